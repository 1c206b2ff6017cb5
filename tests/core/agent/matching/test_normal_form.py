"""The normal form without a file system. `tests/adapters/node/test_identity.py` has the rest."""

import attrs
import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import Hit, Matcher, MatchResult
from fivespot.core.agent.matching.process import ProcessFacts
from tests.core.agent.corpus import ONLY_MENTIONS_FIT, RUNS_FIT, SYSTEMD_POD, facts, julia, rscript

VARIANTS = (
    "python3.14t platform-python3.6 python3.6m python3.11-dbg .python3.12-wrapped pypy3.9-c ruby-mri "
    "ruby3.3-mri ruby.ruby2.5 perl5.36-x86_64-linux-gnu tcsh bsd-csh yash bash-static lua5.4 tclsh8.6"
)
TOOLS = "python3-config ruby-lsp node_exporter bash-language-server perldoc javac shfmt ssh vim.basic grep"


def result(process: ProcessFacts, *entries: str, earlier: Hit | None = None) -> MatchResult:
    return Matcher(config_from(entry_patterns(entries))).match(process, earlier=earlier)


def fires(process: ProcessFacts, *entries: str, earlier: Hit | None = None) -> bool:
    return isinstance(result(process, *entries, earlier=earlier), Hit)


def started(command: str, **rest: object) -> ProcessFacts:
    name = command.partition(" ")[0]
    return facts(name[:15], f"/usr/bin/{name}", command, **rest)


def under_wine(*argv: str) -> ProcessFacts:
    return facts("wine64", "/usr/lib/wine/wine64", argv)


def test_variant_reveals_its_script_but_a_tool_does_not() -> None:
    revealing = [
        name for name in f"{VARIANTS} {TOOLS}".split() if fires(started(f"{name} train.py"), "train")
    ]
    assert revealing == VARIANTS.split()


def test_unknown_build_is_known_by_its_start() -> None:
    assert fires(facts("python3", "/opt/vendor/runtime", "python3 -u train.py"), "train")


def test_variant_gives_the_interpreter_no_name() -> None:
    assert not fires(started("python3.14t train.py"), "python", "exact:python3")
    assert not fires(started("tcsh train.csh"), "sh")


def test_exclusions_apply_to_the_normal_form() -> None:
    assert not fires(started("tcsh -c train"), "train")
    assert not fires(started("python3.14t train.py", cgroup=SYSTEMD_POD), "train")
    assert not fires(started("python3.14t /etc/cron.daily/train"), "train")
    assert not fires(started("python3.14t train.py --check"), "train", "except:--check")
    assert not fires(started("python3.14t train-log.py"), "train", "except:train-log")


def test_normal_form_takes_no_match_away() -> None:
    assert fires(started("python3.14t train.py"), "python3", "except:train")
    assert fires(started("tcsh -c blender -b"), "blender -b")


def test_windows_path_has_folders(subtests: pytest.Subtests) -> None:
    for entry, argv, expected in (
        ("exact:Moon Farm.exe", [r"C:\Games\MOON FARM.EXE", "-w"], True),
        ("exact:Moon Farm.exe", [r"C:\Games\Halfmoon Farm.exe"], False),
        ("/srv/games/", [r"Z:\srv\games\racer.exe"], True),
        ("/srv/games/", [r"Z:\srv\games-old\racer.exe"], False),
        ("/srv/games/", [r"Z:\srv\games\..\tools\backup.exe"], False),
        ("/srv/games/", [r"C:\windows\notepad.exe", r"Z:\srv\games\notes.txt"], False),
        ("C:\\Games\\", [r"C:\Games\racer.exe"], True),
        ("C:\\Games\\", ["/home/ann/.wine/drive_c/Games/racer.exe"], True),
        ("C:\\Games\\", [r"D:\Games\racer.exe"], False),
    ):
        with subtests.test(f"{entry} {argv}"):
            assert fires(under_wine(*argv), entry) is expected


@pytest.mark.parametrize("entry", ["fit", "exact:fit", "exact:nocase:FIT"])
def test_script_of_r_or_julia_matches_by_name(entry: str) -> None:
    matched = [command for command, it in (RUNS_FIT | ONLY_MENTIONS_FIT).items() if fires(it, entry)]
    assert matched == list(RUNS_FIT)


def test_r_script_matches_as_its_owner_typed_it() -> None:
    process = rscript("/my~+~work/my~+~fit.r --args --fast")
    entries = ["exact:my fit.r", "/my work/", "fit.r --slow", "my fit.r --fast", "exact:fit"]
    assert [fires(process, entry) for entry in entries] == [True, True, False, True, False]


def test_exclusions_apply_to_a_script_of_r() -> None:
    assert fires(rscript("fit-log.R"), "fit")
    assert not fires(rscript("fit-log.R"), "fit", "except:exact:fit-log")
    assert not fires(rscript("fit.R"), "R", "except:argv:fit.R")
    assert not fires(rscript("/etc/cron.daily/fit"), "fit")
    assert not fires(attrs.evolve(rscript("fit.R"), cgroup=SYSTEMD_POD), "fit")


def test_script_of_r_or_julia_takes_no_match_away(subtests: pytest.Subtests) -> None:
    for process, *entries in (
        (facts("Rserve", "/usr/lib/R/bin/Rserve", "Rserve"), "R"),
        (facts("7z", "/opt/julia/libexec/7z", "7z"), "julia"),
        (julia("-L model.jl fit.jl"), "model", "except:fit"),
        (julia("-L model.jl /etc/cron.daily/fit"), "model"),
        (julia("-J app.so fit.jl"), "app"),
        (julia("fit.jl"), "fit", "except:exact:fit"),
        (julia("-t 2 fit.jl"), "julia", "except:fit"),
        (rscript("fit.R"), "R", "except:fit"),
        (started("sh fit.R"), "fit", "except:exact:fit"),
    ):
        with subtests.test(f"{process.argv} {entries}"):
            assert fires(process, *entries)


def test_exception_for_a_script_ends_only_its_own_hit() -> None:
    process, entries = rscript("fit-log.R"), ("fit", "except:fit-log")
    assert fires(process, *entries, earlier=result(started("tcsh fit"), "fit"))
    assert not fires(process, *entries, earlier=result(process, "fit"))
