"""The worlds of the agent. Each checks all laws, and has the moves that endanger one of them."""

from tests.model import moves as cluster
from tests.model.agent import moves
from tests.model.agent.moves import CANCEL, KEEP, REQUEST, at_once, in_cluster, seconds_pass
from tests.model.agent.walk import Start, World
from tests.model.plain_node import moves as desk
from tests.support.agent_host.truth import Blindness

_ACTIVE = in_cluster(cluster.ACTIVE)
_INACTIVE = in_cluster(cluster.INACTIVE)
_POD = in_cluster(desk.pod_arrives)
_PODS_END = in_cluster(cluster.pods_end)
_BUDGET = in_cluster(cluster.toggle_budget)
_CONSENT = in_cluster(desk.toggle_consent)
_REGISTERS = in_cluster(desk.node_registers_open)
_LONG_WINDOW = at_once(_ACTIVE, in_cluster(cluster.ENDS_LATE))

CLOSED = Start(("node", "unlock", "away", "longer", "awake", "wakes"))
LENT = CLOSED.then(seconds_pass, seconds_pass, _LONG_WINDOW, seconds_pass, _POD)
DRAINING = LENT.then(_BUDGET, _INACTIVE)
WAITING = CLOSED.then(moves.toggle_unlock, _LONG_WINDOW)
JUST_LEFT = WAITING.then(moves.toggle_unlock)
WITH_TIMER = WAITING.then(_INACTIVE, in_cluster(cluster.OPENS_SOON), moves.toggle_unlock)
WITHOUT_AWAY_FOR = Start(("node", "awake"))
WITH_LOAD = Start(("node", "unlock", "away", "load")).then(seconds_pass, seconds_pass, seconds_pass)
MACHINE = Start(("unlock", "awake")).then(
    _ACTIVE, *map(in_cluster, (cluster.provision, cluster.join, cluster.pods_appear))
)

WORLDS = {
    "answers about pods": World(
        {"lent": LENT},
        (
            *(REQUEST, KEEP, _INACTIVE, _PODS_END, in_cluster(desk.pod_that_skips_drains_arrives)),
            *(moves.toggle_controller, moves.toggle_network, moves.toggle_lost_responses),
        ),
    ),
    "answers without consent": World(
        {
            "lent": LENT,
            "draining": DRAINING,
            "kept": CLOSED.then(KEEP),
            "registered again": LENT.then(_REGISTERS),
        },
        (REQUEST, KEEP, _CONSENT, _REGISTERS, moves.agent_restarts),
    ),
    "requests without a network": World(
        {
            "lent, offline": LENT.then(moves.toggle_network),
            "just left, offline": JUST_LEFT.then(moves.toggle_network),
            "with a timer, offline": WITH_TIMER.then(moves.toggle_network),
            "kept, offline": WITH_TIMER.then(moves.toggle_controller, KEEP, moves.toggle_network),
        },
        (
            *(REQUEST, KEEP, CANCEL, moves.short_unlock, moves.short_program_runs, moves.agent_restarts),
            *(moves.toggle_network, at_once(moves.agent_restarts, moves.toggle_network)),
        ),
    ),
    "calls in flight": World(
        {
            "lent, slow": LENT.then(moves.toggle_slow_network),
            "just left, slow": JUST_LEFT.then(moves.toggle_slow_network, moves.toggle_slow_logind),
            "with a timer, slow": WITH_TIMER.then(moves.toggle_slow_network),
        },
        (
            *(KEEP, CANCEL, at_once(KEEP, moves.call_is_answered, CANCEL), moves.short_program_runs),
            *(moves.toggle_lost_responses, moves.toggle_slow_network),
        ),
    ),
    "locks and outages": World(
        {"lent": LENT, "waiting": WAITING, "just left": JUST_LEFT},
        (
            *(moves.hours_pass, moves.toggle_controller, moves.toggle_network, moves.toggle_unlock),
            *(REQUEST, moves.host_sleeps, moves.agent_restarts),
        ),
    ),
    "locks that are refused, and wrong clocks": World(
        {"lent, without awayFor": WITHOUT_AWAY_FOR.then(_ACTIVE), "a Machine": MACHINE},
        (
            *(at_once(moves.toggle_network, moves.clock_is_set_back), moves.hours_pass),
            *(moves.BLINDNESS[Blindness.NO_LOGIND], moves.agent_restarts),
        ),
    ),
    "owners beside pods": World(
        {
            "closed": WITH_LOAD.then(_BUDGET),
            "closed, without awayFor": WITHOUT_AWAY_FOR.then(_BUDGET),
            "closed, paused": CLOSED.then(in_cluster(cluster.toggle_pause)),
            "draining": DRAINING,
        },
        (
            *(moves.toggle_unlock, moves.toggle_owners_program, moves.toggle_load, _POD, _ACTIVE),
            moves.unlock_is_missed,
        ),
    ),
    "blind agents": World(
        {"away": WITH_LOAD},
        (
            *(*moves.BLINDNESS.values(), moves.events_are_lost, in_cluster(cluster.toggle_program)),
            *(moves.host_sleeps_briefly, moves.agent_restarts, moves.short_program_runs, _ACTIVE),
        ),
    ),
    "orderly suspends": World(
        {
            "lent": LENT,
            "draining": DRAINING,
            "waiting": WAITING,
            "lent, without awayFor": WITHOUT_AWAY_FOR.then(_ACTIVE, _POD),
            "a Machine": MACHINE,
        },
        (moves.host_is_suspended, moves.toggle_network, moves.toggle_controller, KEEP),
    ),
    "a Machine in a drain": World(
        {"draining": MACHINE.then(_BUDGET, _INACTIVE)}, (REQUEST, moves.toggle_controller, moves.hours_pass)
    ),
    "a Machine of Cluster API": World(
        {"a Machine": MACHINE},
        (
            *(REQUEST, KEEP, moves.toggle_unlock, moves.toggle_owners_program, moves.hours_pass),
            *(moves.toggle_network, moves.toggle_controller, moves.agent_restarts, moves.host_sleeps),
        ),
    ),
}
