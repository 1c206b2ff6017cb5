"""Sheets and calendar files are read in the encoding in which an office program has saved them."""

import subprocess
import sys

from fivespot.cli.shared.office_text import office_text

ROOMS = {
    "cp1252": ["Büro", "Café", "Étage 2", "São Paulo", "Straße 5", "20 m²", "5 €", "9\u201317", "é"],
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
