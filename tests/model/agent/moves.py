"""What can happen to a host and its agent. A move changes a `Scene`, and returns whether it was possible."""

import math
from collections.abc import Callable
from datetime import timedelta
from typing import Final

import attrs

from fivespot.core.names import WAKE_AT_ANNOTATION
from tests.model import moves
from tests.model.agent.scene import Scene
from tests.model.laws import LawBroken
from tests.model.plain_node import moves as desk
from tests.model.plain_node.owner import PROGRAM
from tests.support.agent_host import commands
from tests.support.agent_host.host import Host
from tests.support.agent_host.network import Link, mark_on
from tests.support.agent_host.truth import CHECK_INTERVAL, Blindness, loan_on

type Move = Callable[[Scene], bool]


def _named(name: str, move: Move) -> Move:
    move.__name__ = name
    return move


def in_cluster(move: moves.Move) -> Move:
    """Return a move of the controller's model as one of a scene."""
    return _named(move.__name__, lambda scene: move(scene.life))


def at_once(*some: Move) -> Move:
    """Return a move that makes these with no time between them."""
    return _named(" + ".join(it.__name__ for it in some), lambda scene: all(it(scene) for it in some))


# The owner


def _command(command: Callable[[Host], commands.Answer]) -> Move:
    def move(scene: Scene) -> bool:
        scene.run(command)
        return True

    return _named(f"the owner: {command.__name__}", move)


REQUEST: Final = _command(commands.request)
KEEP: Final = _command(commands.keep)
CANCEL: Final = _command(commands.cancel)


def toggle_owners_program(scene: Scene) -> bool:
    if scene.host.program:
        scene.host.end_program()
        scene.life.desk = attrs.evolve(scene.life.desk, requests=0)
    else:
        scene.host.start_program(PROGRAM)
    return True


def short_program_runs(scene: Scene) -> bool:
    return not scene.host.program and toggle_owners_program(scene) and toggle_owners_program(scene)


def toggle_unlock(scene: Scene) -> bool:
    if scene.host.unlocked:
        scene.host.unlocked = False
    else:
        scene.host.unlock()
    return True


def short_unlock(scene: Scene) -> bool:
    return not scene.host.unlocked and toggle_unlock(scene) and toggle_unlock(scene)


def unlock_is_missed(scene: Scene) -> bool:
    """Unlock the desktop between two runs of the agent."""
    if scene.host.unlocked:
        return False
    scene.host.stop_agent()
    scene.host.unlock()
    return agent_restarts(scene)


def toggle_load(scene: Scene) -> bool:
    host = scene.host
    host.busy_since = host.uptime if host.busy_since == math.inf else math.inf
    return True


# The host


def _toggle_link(scene: Scene, link: Link) -> bool:
    scene.host.link = Link.UP if scene.host.link is link else link
    return True


def toggle_network(scene: Scene) -> bool:
    return _toggle_link(scene, Link.DOWN)


def toggle_lost_responses(scene: Scene) -> bool:
    return _toggle_link(scene, Link.LOSES_RESPONSES)


def toggle_slow_network(scene: Scene) -> bool:
    """Let each call take ten seconds, so that moves and reconciles happen while it is in flight."""
    scene.host.latency = 0 if scene.host.latency else CHECK_INTERVAL
    return True


def call_is_answered(scene: Scene) -> bool:
    """Wait until a slow network has the next call in flight."""
    scene.wait(CHECK_INTERVAL)
    scene.wait(CHECK_INTERVAL)
    return True


def toggle_slow_logind(scene: Scene) -> bool:
    scene.host.logind_is_slow = not scene.host.logind_is_slow
    return True


def _toggle_blindness(fault: Blindness) -> Move:
    def move(scene: Scene) -> bool:
        scene.host.toggle(fault)
        return True

    return _named(f"toggle_{fault.name.lower()}", move)


BLINDNESS: Final = {fault: _toggle_blindness(fault) for fault in Blindness}


def events_are_lost(scene: Scene) -> bool:
    scene.host.lose_events()
    return True


def agent_restarts(scene: Scene) -> bool:
    scene.host.start_agent()
    return True


def _suspend(scene: Scene, seconds: float) -> bool:
    scene.host.asleep = True
    scene.wait(seconds)
    scene.reconcile()
    scene.host.asleep = False
    scene.host.advance(0)
    return True


def host_sleeps_briefly(scene: Scene) -> bool:
    return _suspend(scene, 15)


def host_sleeps(scene: Scene) -> bool:
    """Suspend the host for so long that its Node is not Ready."""
    was_ready = moves.lose_node(scene.life)
    _suspend(scene, 600)
    if was_ready:
        desk.host_wakes(scene.life)
    return True


def host_is_suspended(scene: Scene) -> bool:
    """Suspend the host as logind does: it announces that, and waits for the delay lock."""
    host = scene.host
    facts = scene.facts
    is_heard = host.is_healthy and facts.is_tended and not facts.is_paused and bool(loan_on(host.seen))
    has_timer = host.is_healthy and bool(mark_on(host.seen, WAKE_AT_ANNOTATION))
    host.announce_sleep()
    while host.delay_lock:
        scene.reconcile()
        scene.wait(1)
    if is_heard and scene.facts.has_stoppable_pods:
        raise LawBroken("the host sleeps, and its pods have not been ended")
    if has_timer and (host.timer is None or host.timer <= host.clocks.now):
        raise LawBroken("the host sleeps without a timer")
    host_sleeps(scene)
    host.announce_wake()
    return True


def clock_is_set_back(scene: Scene) -> bool:
    scene.host.clock_error -= timedelta(hours=3)
    return True


# The controller, and time


def toggle_controller(scene: Scene) -> bool:
    scene.controller_runs = not scene.controller_runs
    scene.life.restart()
    return True


def seconds_pass(_scene: Scene) -> bool:
    return True


def hours_pass(scene: Scene) -> bool:
    """Let more time pass than a lease lasts. After each leap, the agent counts the absence again."""
    for _ in range(3):
        scene.wait(45 * 60)
        scene.reconcile()
    return True
