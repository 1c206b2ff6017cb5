"""The entry that `match` shows for a running program."""

from hypothesis import example, given, seed
from hypothesis import strategies as st

from fivespot.cli.init.rules.columns import program_entries
from fivespot.core.agent.config.commands import config_from, entry_patterns
from fivespot.core.agent.config.file import AgentConfig, Scope
from fivespot.core.agent.config.mistakes import may_be_list, mistakes
from fivespot.core.agent.matching.match import NO_AGENT_PROCESS, Hit, Matcher
from fivespot.core.agent.matching.proc_stat import Usage
from fivespot.core.agent.matching.suggestion import Suggestion, largest, suggestion_for
from tests.core.agent.corpus import CORPUS, JVM, SYSTEMD_POD, facts, julia, rscript

EXECUTABLES = {"java": f"{JVM}/bin/java", "python3": "/usr/bin/python3.11"}


def started(command, **rest):
    argv = command.split() if isinstance(command, str) else command
    name = argv[0].rpartition("/")[2]
    exe = argv[0] if "/" in argv[0] else EXECUTABLES.get(name, f"/usr/bin/{name}")
    return facts(name.encode()[:15], exe, argv, **rest)


def matcher_of(*entries, base=None):
    return Matcher(config_from(entry_patterns(entries), base))


def suggested(process, *entries, base=None):
    return suggestion_for(process, Usage(), matcher_of(*entries, base=base), NO_AGENT_PROCESS)


def test_entry_names_the_file_or_what_it_interprets(subtests):
    notebook = facts("jupyter-noteboo", "/usr/bin/python3.11", "/usr/bin/python3 /usr/bin/jupyter-notebook")
    for entry, process in [
        ("soffice.bin", started("/usr/lib/libreoffice/program/soffice.bin --calc plan.ods")),
        ("firefox-esr", facts("Web Content", "/usr/lib/firefox-esr/firefox-esr (deleted)", "x")),
        ("gimp", started("gimp-2.10")),
        ("Nuke", started("/opt/Nuke15.1")),
        ("idea64", started("/opt/ide/idea64")),
        ("qemu-system-x86_64", started("qemu-system-x86_64")),
        ("pricer", started("java -Xmx4g -jar /srv/pricer-1.2.jar")),
        ("java-8.jar", started("java -jar java-8.jar")),
        ("ij.ImageJ", started("java -cp ij.jar -Xmx500m ij.ImageJ")),
        ("jupyter-notebook", notebook),
        ("train.py", started("python3 -u train.py data.csv")),
        ("http.server", started("python3 -m http.server")),
        ("srv.js", started("node --max-old-space-size=900 srv.js")),
        ("job.sh", started("sh job.sh")),
        ("job.pl", started("perl -w -- job.pl")),
        ("model.R", rscript("model.R")),
        ("fit.jl", julia("--project -t 4 fit.jl")),
        ("Game.exe", facts("Game.exe", "/usr/lib/wine/wine64-preloader", [r"C:\Games\Game.exe"])),
        ("argv:fit[2].py", started("python3 fit[2].py")),
        ("argv:Go Kart.x86_64", started(["/games/Go Kart.x86_64"])),
        ("argv:Go Kart", started(["/games/Go Kart-1.2"])),
        ("argv:Robot!.x86_64", started(["/games/Run, Robot!.x86_64"])),
    ]:
        with subtests.test(entry):
            found = suggested(process)
            assert (found.entry, found.is_too_wide) == (entry, False)


def test_doubtful_script_leaves_only_the_interpreter(subtests):
    for process in [
        started("python3 -c secret"),
        started("python3 -W secret"),
        started("python3 secret"),
        started(["python3", "secret\x1b.py"]),
        started("pypy --jit secret.py train.py"),
        started("node --tls-keylog /keys/secret.js srv.js"),
        started("php -d secret.py index.php"),
        started("fish -C secret.sh"),
        started("java @options.txt secret"),
        started("java @options.txt -jar secret.jar"),
        started("tclsh -pw=x secret.sh"),
        started("python3 a,b.py"),
        facts("secret", "/usr/bin/node", "node --name secret"),
        facts("secret", "/usr/bin/python3.11", ["secret: worker", "secret.py"]),
        facts("secret", "/usr/bin/busybox", ["secret"]),
        facts("secret", "/usr/lib/wine/wine64", ["secret"]),
    ]:
        with subtests.test(str(process.argv)):
            found = suggested(process)
            assert (found.entry.encode(), found.is_too_wide) == (process.exe.rpartition(b"/")[2], True)


def test_title_of_a_compiled_program_is_not_shown():
    for argv in (["secret"], ["python3", "secret.py"], ["secret.exe"], ["server", "--name", "secret"]):
        assert suggested(facts("secret", "/opt/server", argv)).entry == "server"


def test_process_that_is_no_owners_program_has_no_entry(subtests):
    everywhere = AgentConfig(scope=Scope.ALL)
    for process in [
        started("blender", cgroup=SYSTEMD_POD),
        started("blender", ancestor_cgroups=(SYSTEMD_POD,)),
        started("blender", state="Z"),
        started("sh /etc/cron.daily/index.sh"),
        started("java -cp a.jar org.gradle.GradleDaemon"),
        facts("5spot-agent", "/usr/bin/python3.11", "python3 /usr/local/bin/5spot-agent"),
        facts("secret", None, "secret"),
        started("/opt/game\x1b"),
        *map(started, ("k3s", "dockerd", "containerd-shim-runc-v2", "kubelet", "kube-apiserver", "rke2")),
        *map(started, ("/var/lib/k0s/bin/kine", "/snap/microk8s/7/bin/k8s-dqlite", "k0s-v1.37.2+k0s.0")),
    ]:
        with subtests.test(str(process.argv)):
            assert suggested(process, "except:GradleDaemon", base=everywhere) is None


def assert_fires_and_fits_a_sheet(process):
    if found := suggested(process):
        assert isinstance(matcher_of(found.entry).match(process), Hit)
        assert program_entries(found.entry) == [found.entry]
        assert (mistakes((found.entry,)), may_be_list(found.entry)) == ((), False)


def test_entries_of_the_corpus_fire_and_fit_a_sheet():
    for row in CORPUS:
        assert_fires_and_fits_a_sheet(row.facts)


@seed(1)
@given(
    st.lists(st.sampled_from([*"[](){}*,;:'\" #=-$\u200b\n", "fit", "-1.2", "exact:"]), min_size=1).map(
        "".join
    )
)
@example("ray::IDLE")
def test_entry_for_any_name_fires_and_fits_a_sheet(name):
    assert_fires_and_fits_a_sheet(started([f"/opt/{name}"]))
    assert_fires_and_fits_a_sheet(started(["python3", f"/opt/{name}.py"]))


def ranked(*programs):
    suggestions = [Suggestion(name, False, b"", Usage(uid, size)) for name, uid, size in programs]
    return [each.entry for each in largest(suggestions)]


def test_largest_come_first_and_system_accounts_last():
    system = [("Xorg", 0, 90), ("ftp", 65534, 80), ("cache", 61184, 70), ("sh", 999, 60)]
    people = [("sh", 1000, 1), ("gimp", 1000, 5), ("gimp", 1001, 2), ("code", 70000, 3), ("R", None, 4)]
    assert ranked(*system, *people) == ["gimp", "R", "code", "sh", "Xorg", "ftp", "cache"]


def test_only_the_ten_largest_are_shown():
    programs = [(f"p{size}", 1000, size) for size in range(13)]
    assert ranked(*programs) == [f"p{size}" for size in range(12, 2, -1)]
