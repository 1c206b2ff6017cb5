"""The message for a small mistake in a name or a file suggests its correction."""

from tests.cli.floors import on_floors
from tests.cli.running import run, written
from tests.support import builders


def following(kind, **more):
    machine = builders.scheduled_machine(schedule=builders.reference("x", kind=kind))
    return machine, builders.provider(kind, "x") | more


def test_misspelt_kind_is_only_a_note(tmp_path, subtests):
    for kind, meant in [
        ("CapitalMarketSchedule", "CapitalMarketsSchedule"),
        ("CapitalMarketsSpotSchedule", "CapitalMarketsSchedule"),
        ("TimebasedSpotShedule", "TimeBasedSpotSchedule"),
        ("ManualSchedule", "ManualSpotSchedule"),
    ]:
        with subtests.test(kind):
            done = run("lint", "--strict", written(tmp_path, *following(kind)))
            assert (done.status, done.remark("KindNotBuiltIn").remedy) == (0, f"did you mean {meant}?")


def test_misspelt_kind_is_named_with_or_without_object(tmp_path):
    machine, provider = following("ManualSchedule")
    for documents in ([machine], [machine, provider]):
        for command in ("lint", "simulate"):
            assert "KindNotBuiltIn" in run(command, written(tmp_path, *documents)).codes()


def test_kind_of_a_third_party_gets_no_guess(tmp_path):
    kinds = ("LockSpotSchedule", "LoadBasedSpotSchedule", "EnergyMarketsSchedule", "SpotSchedule")
    for documents in (*map(following, kinds), following("AnnualSpotSchedule", status={"active": False})):
        for command in ("lint", "simulate"):
            assert "KindNotBuiltIn" not in run(command, written(tmp_path, *documents)).codes()


def test_simulate_suggests_only_a_near_schedule(tmp_path):
    for name, is_near in (("nihgts", True), ("exams", False)):
        machine = builders.scheduled_machine(schedule=builders.reference(name))
        done = run("simulate", "-o", "json", written(tmp_path, machine, builders.time_based("nights")))
        assert done.remark("ProviderNotFound").remedy.endswith("did you mean nights?") == is_near


@on_floors
def test_cluster_suggests_only_a_near_machine(floors):
    assert floors.run("explain tokyo/dsek-1").err.endswith("with -n, or did you mean desk-1?\n")
    assert floors.run("explain tokyo/printer").err.endswith("with -n\n")
    floors.server.authorizer = lambda _, asked: asked.verb != "list"
    done = floors.run("explain tokyo/dsek-1")
    assert (done.status, done.err.endswith("with -n\n")) == (1, True)


def test_active_of_another_type_is_named(tmp_path):
    for active in ("false", 0, None, False):
        path = written(tmp_path, *following("LockSpotSchedule", status={"active": active}))
        for command in (["lint", "--strict"], ["simulate"]):
            done = run(*command, path)
            is_wrong = type(active) in (str, int)
            assert ("AnswerNotBoolean" in done.codes()) == is_wrong
            assert done.status == int(is_wrong and "--strict" in command)
        assert ("controller running" in done.out) == (active is None)
