"""An entry matches a file name as people write it, and spares the programs that only begin alike."""

import attrs

from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.matching.match import MISS, Field, Hit, Matcher, Miss
from fivespot.core.agent.matching.process import Exclusion
from tests.core.agent.corpus import SYSTEMD_POD, facts, rscript

MEANT = {
    "Maya": "maya maya.bin MAYA",
    "Nuke": "Nuke15.1 nuke-15.1v3",
    "Mari": "Mari7.0v1",
    "Houdini": "houdini-bin houdiniFX",
    "Katana": "katanaBin",
    "idea": "idea64",
    "matlab": "MATLAB",
    "Firefox": "firefox-esr",
    "GIMP": "gimp-2.10",
    "Krita": "krita-5.2.6-x86_64.appimage",
    "Racer": "racer.x86_64",
    "Café": "CAFÉ café2",
    "Java": "java",
    "nocase:idea": "Idea64",
    "exact:Blender": "blender BLENDER.sh",
}
SPARED = {
    "Node": "node_exporter nodejs node-red",
    "Mari": "mariadbd MariaDB",
    "SSH": "sshd ssh-agent sshfs",
    "Network": "NetworkManager",
    "Steam": "steamwebhelper",
    "Chrome": "google-chrome chrome_crashpad_handler",
    "python": "python3 python3.11",
    "Java": "javac java8",
    "R": "r R4 r.bin",
    "exact:idea": "idea64 idea.bin",
    "argv:Maya": "maya.bin",
    "Maya -batch": "maya.bin",
}


def started(path, *arguments, **rest):
    return facts(path.rpartition("/")[2].encode()[:15], path, (path, *arguments), **rest)


def answer(process, *entries, **options):
    return Matcher(config_from(entry_patterns(entries))).match(process, **options)


def firing(names_by_entry):
    pairs = [(entry, name) for entry, names in names_by_entry.items() for name in names.split()]
    return {(entry, name): answer(started(f"/opt/x/{name}"), entry) != MISS for entry, name in pairs}


def test_name_matches_with_a_version_or_short_ending():
    assert [pair for pair, fires in firing(MEANT).items() if not fires] == []


def test_name_spares_programs_that_begin_alike():
    assert [pair for pair, fires in firing(SPARED).items() if fires] == []


def test_folder_argument_and_applet_are_spared():
    assert answer(started("/home/maya/.dropbox-dist/dropbox"), "Maya") == MISS
    assert answer(started("/usr/bin/sh", "/home/maya/backup.sh"), "Maya") == MISS
    assert answer(started("/usr/bin/grep", "maya.bin"), "Maya") == MISS
    applet = facts("blueman-applet", "/usr/bin/python3.11", "/usr/bin/python3 /usr/bin/blueman-applet")
    assert answer(applet, "python", "Python", "Blueman") == MISS


def test_each_name_of_a_process_counts(subtests):
    wine = "/usr/lib/wine/wine64-preloader"
    for field, process in [
        (Field.EXE, facts("main", "/opt/fit64 (deleted)", "x")),
        (Field.EXE, facts("main", None, "/opt/fit64")),
        (Field.COMM, facts("fit64", "/opt/launcher", "x")),
        (Field.OPERAND, started("/usr/bin/python3", "fit2.py")),
        (Field.OPERAND, started("/usr/bin/python3.14t", "fit2.py")),
        (Field.OPERAND, rscript("fit2.R")),
        (Field.OPERAND, facts("wine64", wine, ["wine64", r"C:\Tools\Fit64.exe"])),
    ]:
        with subtests.test(str(process.argv)):
            assert answer(process, "Fit") == Hit("Fit", field)


def test_cut_comm_counts_only_by_its_full_name():
    def launched(name):
        return facts(name[:15], "/opt/launcher", [name])

    assert answer(launched("davinciresolve-bin"), "DaVinciResolve") == Hit("DaVinciResolve", Field.COMM)
    assert isinstance(answer(launched("substancepainter"), "SubstancePainter"), Hit)
    assert answer(launched("thunderbird-updater"), "Thunderbird") == MISS
    assert answer(facts("thunderbird-upd", None, (), state="Z"), "Thunderbird", announced=True) == MISS


def test_announced_program_counts_after_its_end():
    assert isinstance(answer(facts("maya.bin", None, (), state="Z"), "Maya", announced=True), Hit)


def test_exception_is_loose_only_against_a_loose_match():
    entries = ("Nuke", "except:nuke-x")
    assert answer(started("/opt/Nuke15.1"), *entries) == Hit("Nuke", Field.EXE)
    assert answer(started("/opt/NUKE-X2"), *entries) == Miss(Exclusion.EXCEPTION)
    assert answer(started("/opt/Nuke-X2"), *entries) == Hit("Nuke", Field.EXE_WORD)


def test_exclusions_apply_to_a_loose_match():
    maya = started("/opt/maya.bin", "-batch")
    assert answer(maya, "Maya", "except:argv:-batch") == Miss(Exclusion.EXCEPTION)
    assert answer(attrs.evolve(maya, cgroup=SYSTEMD_POD), "Maya") == Miss(Exclusion.POD)
    script = started("/usr/bin/sh", "/etc/cron.daily/maya")
    assert answer(script, "Maya") == Miss(Exclusion.SYSTEM_JOB)


def test_lasting_match_keeps_its_kind_of_exceptions():
    entries = ("Maya", "except:Render")
    for launcher, lasts in (("/opt/Maya", True), ("/opt/maya2025", False)):
        earlier = answer(started(launcher), *entries)
        assert answer(started("/opt/other"), *entries, earlier=earlier) == earlier
        assert isinstance(answer(started("/opt/render64"), *entries, earlier=earlier), Hit) is lasts
