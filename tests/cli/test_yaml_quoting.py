"""kubectl reads each string of our YAML output as that string."""

import itertools
import json
import subprocess

import pytest
import yaml

from fivespot.adapters.files.scalars import Loader
from fivespot.cli.shared.printing.output import yaml_text

MISREAD = [
    *("0_B1", "0_x1F", "0_o7", "0b-1", "0b_+1", "-_1", "+._5", ".5_0", "1_e3", "1e_3", "1e1_0", "12e4"),
    *("0X0000000000000000001", "0O0000000000000000000000007", "y", "N", "~", "Null", ".inf"),
    *("2026-1-2", "2026-1-2T3:4:5Z", "2026-01-02 3:4:5"),
]
NAMES = ["Zoë Müller", "Łódź", "Αίθουσα 3", "Кабинет", "渡辺", "회의실", "غرفة", "कमरा"]
HARD = [
    *NAMES,
    *(
        "yes",
        "On",
        "1e3",
        "Kim 😀",
        "𠮷田",
        "👩\u200d💻",
        "C:\\new",
        "\\U0001F600",
        "a: b # c",
        "---",
        "...",
        "<<",
        "=",
    ),
    *(f"{edge}a{edge}b{edge}" for edge in "\0\a\t\n\r\x1b \x7f\x85\x9f\xa0\u2028\u2029\ufeff\uffff'\"\\"),
    # Each character gets to the place at which a line is folded.
    *(
        ("x" * shift + word * 60)
        for shift in range(6)
        for word in ("ab ", "a  ", "ü 😀 ", "a\n ", "\t a", "' \\ ")
    ),
    "x" * 2000,
]


def test_text_that_looks_like_another_type_is_quoted():
    assert [text for text in MISREAD if yaml_text([text])[2] not in "'\""] == []


def test_ordinary_text_stays_plain():
    texts = ["desk-1", "0_B2", "1_OG", "8Gi", "15m", "10.20.1.1", "3rd floor", "5spot.finos.org/v1beta1"]
    assert yaml_text(texts) == "".join(f"- {text}\n" for text in texts)


def test_names_in_other_scripts_stay_readable():
    assert yaml_text(NAMES) == "".join(f"- {name}\n" for name in NAMES)


def test_our_reader_gets_hard_texts_back():
    entries = [{text: text} for text in HARD]
    assert yaml.load(yaml_text(entries), Loader) == entries


@pytest.mark.skipif(not yaml.__with_libyaml__, reason="this PyYAML has no libyaml")
def test_writer_is_libyaml():
    """PyYAML's own writer, which is several times slower, ends a lone scalar with `...`."""
    assert yaml_text("desk-1") == "desk-1\n"


@pytest.mark.slow
def test_kubectl_reads_generated_texts_unchanged(control_plane_programs, tmp_path):
    letters = itertools.chain.from_iterable(itertools.product("018_.+-eBbxo:", repeat=n) for n in range(5))
    texts = [*MISREAD, *HARD, *map("".join, letters)]
    manifest = {"apiVersion": "example.com/v1", "kind": "Texts", "metadata": {"name": "all"}}
    done = subprocess.run(
        [control_plane_programs / "kubectl", "annotate", "--local", "-f", "-", "a=b", "-o", "json"],
        input=yaml_text({**manifest, "spec": [{text: text} for text in texts]}),
        env={"HOME": str(tmp_path)},
        capture_output=True,
        text=True,
        check=True,
    )
    read = json.loads(done.stdout)["spec"]
    assert [text for text, found in zip(texts, read, strict=True) if found != {text: text}] == []
