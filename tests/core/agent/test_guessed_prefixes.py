"""Advice on an unknown prefix never reverses its meaning."""

import re

from fivespot.core.agent.config.mistakes import mistakes, prefix_note

MEANT = {
    "except:": "ignore: Ignore: exclude: excl: skip: no: not: never: ! exept: excpet: excepts: EXCEPT:",
    "exact:": "Exact: exactly: exakt: exat:",
    "nocase:": "ignorecase: ignore-case: icase: case_insensitive: no-case: nocas:",
    "argv:": "arg: args: agrv: cmdline:",
}
UNCLEAR = (
    "exe: exec: executable: script: service: cmd: program: app: name: process: path: regex: "
    "allow: deny: keep: accept: expect: case: inexact: noexcept:"
)


def advised(text: str) -> list[str]:
    return re.findall('"(.*?)"', text)


def warning(entry: str) -> str:
    ((_, text),) = mistakes(("steam", entry))
    return text


def test_synonym_or_slip_gets_the_known_prefix(subtests):
    for known, guesses in MEANT.items():
        for guess in guesses.split():
            with subtests.test(guess):
                assert advised(warning(f"{guess}blender")) == [f"{known}blender"]


def test_other_prefix_gets_both_meanings_and_then_the_title(subtests):
    for guess in UNCLEAR.split():
        with subtests.test(guess):
            assert advised(warning(f"{guess}blender")) == [
                "blender",
                "except:blender",
                f"argv:{guess}blender",
            ]


def test_title_with_a_blank_keeps_it():
    assert advised(warning("agent: main")) == ["main", "except:main", "argv:agent: main"]


def test_known_prefixes_stay_in_the_advice():
    assert advised(warning("nocase:exe:Gimp")) == [
        "nocase:Gimp",
        "except:nocase:Gimp",
        "nocase:argv:exe:Gimp",
    ]
    assert advised(warning("except:exe:gimp")) == ["except:gimp", "except:argv:exe:gimp"]


def test_prefix_before_a_list_applies_to_each_program():
    assert advised(warning("ignore:gradle,kotlin")) == ["except:gradle", "except:kotlin"]
    assert advised(warning("!/bin/a, /bin/b")) == ["except:/bin/a", "except:/bin/b"]
    assert advised(warning("cmd:a, b")) == ["a", "b", "except:a", "except:b", "argv:cmd:a, b"]


def test_title_that_ends_like_a_file_gets_argv():
    assert advised(warning("ray::My Doc (1).exe")) == ["argv:ray::My Doc (1).exe"]


def test_prefix_before_a_path_or_command_gets_advice(subtests):
    for entry, better in {
        "path:/usr/bin/emacs": ["/usr/bin/emacs", "except:/usr/bin/emacs", "argv:path:/usr/bin/emacs"],
        "exe:/opt/x/": ["/opt/x/", "except:/opt/x/", "argv:exe:/opt/x/"],
        "cmd:blender -b": ["blender -b", "except:blender -b", "argv:cmd:blender -b"],
        "ignore:/usr/bin/emacs": ["except:/usr/bin/emacs"],
        "ignore:argv:fit.R": ["except:argv:fit.R"],
        "!argv:fit.R": ["except:argv:fit.R"],
        "Except:/usr/bin/emacs": ["except:/usr/bin/emacs"],
    }.items():
        with subtests.test(entry):
            assert (advised(warning(entry)), prefix_note(entry)) == (better, "")
            assert [each for each in better if mistakes(("steam", each))] == []


def test_prefix_before_a_blank_gets_only_a_note(subtests):
    for entry, better in {
        "cmd: /bin/ed": ["/bin/ed", "except:/bin/ed", "argv:cmd: /bin/ed"],
        "skip: java": ["except:java", "argv:skip: java"],
    }.items():
        with subtests.test(entry):
            assert (mistakes(("steam", entry)), advised(prefix_note(entry))) == ((), better)
            assert [*filter(prefix_note, better)] == []


def test_drive_url_and_title_get_no_note():
    entries = (
        "C:/Games/x.exe",
        "https://example.com/app",
        "file:///opt/x",
        "nginx: master",
        "ray::IDLE x",
    )
    assert [*filter(prefix_note, (*entries, "exact:/usr/bin/emacs", "java -cp a:/b", "exe:blender"))] == []
