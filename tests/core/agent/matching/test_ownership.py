"""Whose process it is, and what a launcher or a hanging read leaves of a match."""

import attrs
import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.matching.match import MISS, Field, Hit, Matcher, Miss
from fivespot.core.agent.matching.near import NearMiss, NearMisses, Nearness
from fivespot.core.agent.matching.process import Exclusion
from fivespot.core.agent.owner.by_hand import refusal
from tests.core.agent.corpus import CGROUPFS_POD, DOCKER, SESSION, SYSTEMD_POD, facts

INIT = b"0::/init.scope\n"


def listing(*entries: str) -> AgentConfig:
    return config_from(entry_patterns(entries))


def service(name: str) -> bytes:
    return f"0::/system.slice/{name}\n".encode()


@pytest.mark.parametrize("pod", [SYSTEMD_POD, CGROUPFS_POD])
def test_container_of_a_borrower_does_not_count(pod: bytes) -> None:
    java = facts("java", "/bin/java", "java", cgroup=DOCKER, ancestor_cgroups=(DOCKER, pod, INIT))
    assert Matcher(listing("java")).match(java) == Miss(Exclusion.POD)
    assert NearMisses(listing("java")).of(java) == NearMiss("java", Nearness.POD_DESCENDANT)
    assert isinstance(Matcher(attrs.evolve(listing("java"), scope=Scope.ALL)).match(java), Hit)
    assert "not one in a pod" in refusal(java, is_allowed=True, group="fivespot")


@pytest.mark.parametrize("ancestors", [(service("containerd.service"), INIT), (b"",), ()])
def test_container_of_the_owner_counts(ancestors: tuple[bytes, ...]) -> None:
    java = facts("java", "/bin/java", "java", cgroup=DOCKER, ancestor_cgroups=ancestors)
    assert Matcher(listing("java")).match(java) == Hit("java", Field.EXE)


@pytest.mark.parametrize("cgroup", [SESSION, service("cron.service")])
@pytest.mark.parametrize(
    ("entry", "script"),
    [
        ("chromium", "/var/lib/dpkg/info/chromium.postinst"),
        ("argv:chromium", "/var/lib/dpkg/info/chromium:amd64.prerm"),
        ("chromium", "/tmp/chromium.config.aB3xYz"),
        ("argv:chromium", "/var/lib/dpkg/tmp.ci/preinst chromium"),
        ("bash", "/var/tmp/rpm-tmp.Xy12ab 1"),
        ("chrome", "/etc/cron.daily/google-chrome"),
    ],
)
def test_script_of_the_system_does_not_count(entry: str, script: str, cgroup: bytes) -> None:
    shell = facts("sh", "/usr/bin/bash", f"/bin/sh {script}", cgroup=cgroup)
    assert Matcher(listing(entry)).match(shell) == Miss(Exclusion.SYSTEM_JOB)
    assert NearMisses(listing(entry)).of(shell) == NearMiss(entry.removeprefix("argv:"), Nearness.SYSTEM_JOB)


@pytest.mark.parametrize("unit", ["apt-daily-upgrade", "dnf-automatic-install", "packagekit"])
def test_program_that_an_upgrade_runs_does_not_count(unit: str) -> None:
    java = facts("java", "/bin/java", "java -jar ca.jar", cgroup=service(f"{unit}.service"))
    assert Matcher(listing("java")).match(java) == Miss(Exclusion.SYSTEM_JOB)


@pytest.mark.parametrize(
    ("entry", "arguments", "unit"),
    [
        ("render", "sh /home/ann/render.sh", "cron.service"),
        ("render", "sh /home/ann/etc/cron.daily/render", "cron.service"),
        ("render", "sh /tmp/render.config.sh", "cron.service"),
        ("render", "sh render.sh /etc/cron.daily/x", "slurmstepd.scope/job_7/step_0"),
        ("/etc/cron.daily/render", "sh /etc/cron.daily/render", "cron.service"),
    ],
)
def test_job_of_the_owner_counts(entry: str, arguments: str, unit: str) -> None:
    shell = facts("sh", "/usr/bin/dash", arguments, cgroup=service(unit))
    assert isinstance(Matcher(listing(entry)).match(shell), Hit)


def test_earlier_hit_counts_unless_excluded() -> None:
    hit, program = Hit("Rscript", Field.EXE), facts("R", "/usr/lib/R/bin/exec/R", "R --file=model.R")
    assert Matcher(listing("Rscript")).match(program) == MISS
    assert Matcher(listing("Rscript")).match(program, earlier=hit) == hit
    assert Matcher(listing("Rscript", "except:R")).match(program, earlier=hit) == Miss(Exclusion.EXCEPTION)


@pytest.mark.parametrize(
    ("entries", "counts"),
    [
        (["jupyter-noteboo"], True),
        (["jupyter-notebook-server"], True),
        (["/usr/bin/python3"], True),
        (["python3", "except:--index"], True),
        (["python3", "except:jupyter-noteboo"], False),
        (["java", "python3 train.py"], False),
    ],
)
def test_hanging_process_is_matched_by_its_names(entries: list[str], *, counts: bool) -> None:
    hanging = facts("jupyter-noteboo", "/usr/bin/python3", [], state="D", read_hangs=True)
    assert isinstance(Matcher(listing(*entries)).match(hanging), Hit if counts else Miss)
