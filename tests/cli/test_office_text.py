"""Sheets and calendar files are read in the encoding in which an office program has saved them."""

import subprocess
import sys

from fivespot.cli.shared.office_text import decoded_office_text, office_text
from tests.cli.init_runs import codes, of_sheet

ROOMS = {
    "cp1252": ["Büro", "Café", "Étage 2", "São Paulo", "Straße 5", "20 m²", "5 €", "9\u201317", "é"],
    "cp1250": ["Płatnik", "Sala główna", "Učebna 3"],
    "cp1251": ["Аудитория 3", "да"],
    "cp1253": ["Γραφείο"],
    "cp932": ["会議室", "○"],
    "gb18030": ["会议室"],
    "cp949": ["회의실"],
}


def sheet(room):
    return f"node,room\r\ndesk-1,{room}\r\n"


def test_tiny_sheet_is_read_in_its_code_page(subtests):
    for code_page, rooms in ROOMS.items():
        for room in rooms:
            for encoding in code_page, "utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be":
                with subtests.test(room=room, encoding=encoding):
                    assert office_text(sheet(room).encode(encoding)) == sheet(room)


def test_only_a_code_page_counts_as_assumed():
    encodings = ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "cp1250")
    assumed = [decoded_office_text(sheet("Łódź").encode(each)).code_page for each in encodings]
    assert assumed == ["", "", "", "", "", "Windows-1250"]
    assert decoded_office_text(b"node\n").code_page == ""


def test_init_names_the_code_page_also_if_it_refuses(tmp_path, subtests):
    for text, status in (("node,room\nd1,Büro\n", 0), ("node,priority\nd1,früh\n", 1), ("Gerät\nd1\n", 1)):
        with subtests.test(text):
            ended = of_sheet(tmp_path, text.encode("cp1252"))
            assert (ended.status, ended.err.count("Windows-1252")) == (status, 1)
            assert "CSV UTF-8" in ended.remark("CodePageAssumed").remedy
            assert "CodePageAssumed" not in codes(of_sheet(tmp_path, text))


def test_valid_utf8_is_read_as_utf8():
    texts = ["", "é", "node\na\n\0\0", "%PDF-,node\n", "# coding: cp1252\nBüro", "a,~{abcd~} +AGE-\n"]
    texts += [sheet(chr(code)) for code in range(0x500)]
    assert [text for text in texts if office_text(text.encode()) != text] == []


def test_last_line_of_a_large_sheet_decides(subtests):
    rows = "desk-1,room 123\n" * 2**19
    for last, encoding in ("é", "utf-8"), ("Büro\n", "cp1252"):
        with subtests.test(encoding):
            assert office_text(f"{rows}{last}".encode(encoding))[len(rows) :] == last


def test_binary_file_is_left_to_the_parser():
    assert office_text(b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR").startswith("\ufffdPNG")


def test_chardet_is_loaded_only_to_read_a_file():
    program = (
        "import sys, fivespot.cli.init.rules.sheet, fivespot.cli.shared.calendars.ics_lines\n"
        "sys.exit('chardet' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", program], check=True)
