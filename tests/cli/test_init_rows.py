"""Each row of a sheet becomes a machine, or a message names its line."""

import json
import random
import re
from itertools import product

import pytest

from fivespot.cli.init.rules.columns import COLUMNS
from fivespot.cli.init.rules.sheet import MAX_COLUMNS, BadSheet, LeftOut, read_sheet
from tests.cli.init_runs import init
from tests.cli.running import one_line, run
from tests.support.sizes import seeds


def read(text):
    return read_sheet(text, "hosts.csv", {}, COLUMNS)


def names(text):
    return [row.cells.get("name") for row in read(text).rows]


def test_commented_row_is_left_out(subtests):
    for header, first, comments in (
        (
            "name,address",
            "a,a",
            ("#b,b", " # b,b", '"#b","b"', '#"b","b"', "//b,b", ";b,b", "-- b,b", "####"),
        ),
        ("address,name", "a,a", ("#b,b", "b,#b", "# two words")),
        ("floor,name,address", "1,a,a", ("#1,b,b", "#,b,b", "1,#b,b", "#todo!,b,b", "#TBD,b,b")),
    ):
        for comment in comments:
            with subtests.test(comment):
                sheet = read(f"{header}\n{comment}\n{first}\n")
                assert ([row.line for row in sheet.rows], sheet.left_out) == ([3], {LeftOut.COMMENT: [2]})


def test_marks_in_values_comment_nothing_out():
    assert names("#name,address,note\na,a,#1\nb#2,b,// x\n") == ["a", "b#2"]
    assert names("tag,name,address\n#1042,a,a\n#1043,b,b\n") == ["a", "b"]
    assert names("tag,name,address\n#1042,a,a\n,b,b\n") == ["a", "b"]
    assert names("out,name,address\n#,a,a\n,b,b\n") == ["b"]
    assert names("floor,name,address\n#N/A,a,a\n--,b,b\n-1,c,c\n") == ["a", "b", "c"]


def test_sheet_that_would_lose_a_host_is_refused(subtests):
    for text, words in {
        'name,address,note\na,192.0.2.1,"\nb,192.0.2.2,"\n': ":2: a quote .* line 3",
        'name;note;address\na;";pc-1\nb;";pc-2\n': ":2: a quote .* line 3",
        'note,name,address\n",a,192.0.2.1\n,b,192.0.2.2\n",c,192.0.2.3\n': ":2: a quote .* line 4",
        'name,address,note\na,192.0.2.1,"new\nb,b.example.com,27"\n': ":2: a quote",
        'name,address,note\n#a,a,"\nb,192.0.2.2,"\nc,c\n': ":2: a quote",
        'name,address,"note\na,192.0.2.1,27"\nb,b\n': ":1: a quote",
        'address,note,name\n192.0.2.1,",a\npc,27",b,\n': ":2: a quote",
        'name,address,room,seat,programs\na,a,",",java\n': ":2: two quotes",
        "name,address\na,a\naddress,name\nb,b\n": ":3: this header differs",
    }.items():
        with subtests.test(text), pytest.raises(BadSheet, match=words):
            read(text)


def test_widest_sheet_is_read_to_its_last_column(tmp_path):
    gap = "," * (MAX_COLUMNS - 2)
    done = init(tmp_path, f"name,address{gap}programs\na,192.0.2.1{gap}java\nb,192.0.2.2\n", "-o", "json")
    machines = json.loads(done.out)["items"][1:]
    assert [each["spec"].get("killIfCommands") for each in machines] == [["java"], None]


def test_row_with_a_cell_too_many_is_refused(tmp_path, subtests):
    for delimiter, line in product(",;", (1, 2, 3)):
        with subtests.test(delimiter=delimiter, line=line):
            rows = ["Our,desks", "name,address", "a,192.0.2.1"]
            rows[line - 1] += "," * (MAX_COLUMNS - 1)
            done = init(tmp_path, "\n".join(rows).replace(",", delimiter))
            assert (done.status, done.out) == (1, "")
            assert one_line(done.err, f"hosts.csv:{line}: ", "16,385 cells", "16,384 columns", "export fewer")


def test_cell_of_several_lines_stays_one_row(subtests):
    for text in (
        'name,address,note\na,192.0.2.1,"ask Kim,\nor Lee, upstairs, left"\n',
        'note,name,address\n"one\ntwo",a,192.0.2.1\n',
        'name,address,programs\na,192.0.2.1,"java\nblender"\n',
        'name,address,programs\na,192.0.2.1,"java, blender.exe\nsteam, excel.exe"\n',
        'name,address,programs\na,192.0.2.1,"java,blender\nsteam,python3,word"\n',
    ):
        with subtests.test(text):
            assert (names(text), read(text).left_out) == (["a"], {LeftOut.CONTINUED: [3]})


def random_sheet(chance):
    """Return the lines of a sheet, and for the line of each host its name; None if it is commented out."""
    delimiter, columns = chance.choice(",;\t|"), chance.sample(["name", "address", "note", "room"], 4)
    odd = ['"', '"', '27"', '"new', '""', '"a\nb"', f'"a{delimiter}b"', "#7", "#N/A", "'"]
    header = delimiter.join(columns)
    lines, hosts = [header], {}
    for number in range(1, 7):
        if chance.random() < 0.15:
            lines.append(chance.choice(["", header, "# east wing", delimiter * 3]))
        cells = {name: chance.choice(odd) if chance.random() < 0.15 else "x" for name in columns}
        address = chance.choice([f"192.0.2.{number}", f"pc{number}", "wifi" + "x" * number])
        cells |= {"name": f"desk-{number}", "address": address}
        mark = chance.choice(["#", "# ", "//"]) if chance.random() < 0.15 else ""
        mark = "" if "\n" in cells[columns[0]] else mark  # It would comment out only the first line.
        above = chance.random() < 0.1 and len(lines) == 1
        at = 0 if above else len(lines)
        hosts[at + 1] = None if mark else cells["name"]
        lines[at:at] = (mark + delimiter.join(map(cells.get, columns))).split("\n")
    return lines, hosts


@pytest.mark.quick(0)
def test_init_accounts_for_each_row(tmp_path, subtests):
    printed = 0
    for seed in seeds(25, 120):
        lines, hosts = random_sheet(random.Random(seed))
        with subtests.test(seed=seed, lines=lines):
            done = init(tmp_path, "\n".join(lines), "-o", "json")
            if done.status:
                assert (done.status, done.out) == (1, "")
                assert re.search(r"hosts.csv:\d+: ", done.err)
                continue
            printed += 1
            machines = {it["metadata"]["name"] for it in json.loads(done.out)["items"][1:]}
            explained = {
                line
                for found in re.findall(r"[Ll]ines? ([\d, -]+) (?:is|are) \w", done.err)
                for first, last in re.findall(r"(\d+)(?:-(\d+))?", found)
                for line in range(int(first), int(last or first) + 1)
            }
            assert machines <= set(hosts.values())
            assert [
                line for line, name in hosts.items() if name not in machines and line not in explained
            ] == []
    assert printed >= 5


def test_other_alphabet_is_refused_with_column_and_a_z(tmp_path, subtests):
    sheet = tmp_path / "hosts.csv"
    for column, cell, is_alphabet in [
        ("room", "Зал 2", True),
        ("room", "Büro" * 20, False),
        ("labels", "floor=Зал", True),
        ("labels", "этаж=2", True),
        ("name", "стол", True),
        ("namespace", "東京", True),
        ("ssh_secret", "ключ", True),
    ]:
        with subtests.test(cell):
            row = {"name": "a", "address": "10.0.0.1", "room": "Büro", column: cell}
            sheet.write_text(f"{','.join(row)}\n{','.join(row.values())}\n", encoding="utf-8")
            done = run("init", sheet, "--cluster", "night", "--label", "room")
            assert (done.status, done.out) == (1, "")
            assert f"hosts.csv:2: {column}: " in done.err
            assert ("a-z" in done.err) == is_alphabet
