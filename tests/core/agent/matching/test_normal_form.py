"""The normal form without a file system. `tests/adapters/node/test_identity.py` has the rest."""

import pytest

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import Hit, Matcher
from fivespot.core.agent.matching.process import ProcessFacts
from tests.core.agent.corpus import SYSTEMD_POD, facts

VARIANTS = (
    "python3.14t platform-python3.6 python3.6m python3.11-dbg .python3.12-wrapped pypy3.9-c ruby-mri "
    "ruby3.3-mri ruby.ruby2.5 perl5.36-x86_64-linux-gnu tcsh bsd-csh yash bash-static lua5.4 tclsh8.6"
)
TOOLS = "python3-config ruby-lsp node_exporter bash-language-server perldoc javac shfmt ssh vim.basic grep"


def fires(process: ProcessFacts, *entries: str) -> bool:
    return isinstance(Matcher(config_from(entry_patterns(entries))).match(process), Hit)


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
