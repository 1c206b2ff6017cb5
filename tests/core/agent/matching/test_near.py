"""Near misses."""

import attrs
import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.config.file import AgentConfig
from fivespot.core.agent.matching.near import NearMiss, NearMisses, Nearness
from fivespot.core.agent.matching.process import AgentIdentity, ProcessFacts
from tests.core.agent.corpus import SYSTEMD_POD, facts

NEAR = NearMisses(
    AgentConfig(match_commands=("java", "intellij-idea-ultimate"), match_argv_substrings=("blender",))
)
JAVA = facts("java", "/usr/bin/java", "java -jar a.jar")
WRAPPED = facts("sudo", "/usr/bin/sudo", "sudo /usr/bin/java -version")


@pytest.mark.parametrize(
    ("process", "expected"),
    [
        (facts("my-Java", "/opt/x/my-Java", "my-Java"), NearMiss("java", Nearness.CASE)),
        (facts("run", "/opt/run", "run --app=Blender"), NearMiss("blender", Nearness.CASE)),
        (
            facts("intellij-idea-u", "/opt/intellij-idea-ultra", "intellij-idea-ultra"),
            NearMiss("intellij-idea-ultimate", Nearness.TRUNCATED),
        ),
        (WRAPPED, NearMiss("java", Nearness.WRAPPER)),
        (facts("sh", "/bin/dash", ["sh", "-c", "exec java -jar x"]), NearMiss("java", Nearness.WRAPPER)),
        (attrs.evolve(JAVA, cgroup=SYSTEMD_POD), NearMiss("java", Nearness.POD)),
        (facts("java64", "/opt/bin/java64", "java64"), NearMiss("java", Nearness.NUMBER)),
        (facts("main", "/opt/bin/Java21", "main"), NearMiss("java", Nearness.NUMBER)),
        (attrs.evolve(facts("java64", "/bin/java64", "java64"), cgroup=SYSTEMD_POD), None),
        (facts("javac", "/usr/bin/javac", "javac java8"), None),
        (JAVA, None),
        (facts("grep", "/usr/bin/grep", "grep java"), None),
        (facts("sudo", "/usr/bin/sudo", "sudo ls"), None),
        (facts("Java", None, (), is_kernel_thread=True), None),
        (facts("bash", "/bin/bash", (), state="R"), None),
    ],
)
def test_near_miss_is_explained(process: ProcessFacts, expected: NearMiss | None) -> None:
    assert NEAR.of(process) == expected


def test_agent_itself_is_no_near_miss() -> None:
    assert (
        NEAR.of(WRAPPED, AgentIdentity(pid=WRAPPED.pid, family=frozenset({(WRAPPED.pid, WRAPPED.started)})))
        is None
    )


def remedy(command: str, *entries: str, **rest: object) -> str | None:
    exe = command.partition(" ")[0]
    near = NearMisses(config_from(entry_patterns(entries))).of(
        facts(exe.rpartition("/")[2], exe, command, **rest)
    )
    return near and near.remedy and near.remedy.entry


def test_file_of_the_listed_name_is_a_near_miss() -> None:
    runs = {
        "octave-cli -q fit.m": "argv:fit.m",
        "deno run /x/fit.ts": "argv:fit.ts",
        "java -jar groovy.jar fit.groovy": "argv:fit.groovy",
        "q ./fit": "argv:fit",
        "sim --script=fit.sim": "argv:fit.sim",
        "julia --thr 2 fit.jl": "argv:fit.jl",
    }
    assert {command: remedy(command, "exact:fit") for command in runs} == runs


def test_viewer_or_data_is_no_near_miss() -> None:
    commands = [
        "vim fit.m",
        "gvim fit.m",
        "less fit.m",
        "mupdf fit.pdf",
        "make fit",
        "q fit/a.q",
        "q fit-2.q",
    ]
    commands += ["sh /usr/lib/R/bin/BATCH fit.R", "python3 o.py fit.m", "q --out=/d/fit", "q fit.s3cr3tt0ken"]
    assert [command for command in commands if remedy(command, "exact:fit")] == []


def test_argv_is_advised_only_if_it_would_match() -> None:
    assert remedy("octave Fit.m", "nocase:fit") == "argv:Fit.m"
    assert remedy("octave fit.m", "fit", "except:octave") is None
    assert remedy("octave fit.m", "fit", cgroup=SYSTEMD_POD) is None
    assert remedy("octave ./go", "go") is None


def test_nocase_is_not_advised_for_a_folder() -> None:
    assert remedy("/usr/bin/google-chrome", "Chrome") == "nocase:Chrome"
    assert remedy("/usr/bin/blender -b", "Blender -b") == "nocase:Blender -b"
    assert remedy("python3 /home/ann/matlab/plot.py", "MATLAB") is None
