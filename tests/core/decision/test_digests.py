"""Digests on a Python that refuses BLAKE2, and a controller that moves to or from it."""

from contextlib import nullcontext

import pytest

from fivespot.core.decision.cluster_api.manifest import creations
from fivespot.core.decision.digests import changed_spec_fields
from fivespot.core.decision.reading import read_machine
from fivespot.core.names import CREATED_FROM_ANNOTATION
from tests.model.observations import GONE, at_rest, kinds, look, machine, standing, young_capi
from tests.releases.stored import objects_of
from tests.support.builders import scheduled_machine
from tests.support.fips import without_blake2


def test_digests_of_a_release_stay():
    stored = {item["kind"]: item for item in objects_of("2c9c839") if item["metadata"]["name"] == "active"}
    view = read_machine(stored["ScheduledMachine"])
    assert view.made_of == stored["Machine"]["metadata"]["annotations"][CREATED_FROM_ANNOTATION]
    assert view.digest == view.status.spec_check.digest


@pytest.mark.parametrize("error", [AttributeError, TypeError, ValueError])
def test_edit_is_noticed_without_blake2(error):
    with without_blake2(error):
        before = machine()
        after = machine(clusterName="other", version="v1.32.0")
    creates = creations(before.metadata, before.spec, before.made_of, "v1beta2")
    changed = [changed_spec_fields(after.made_of, it.manifest["metadata"]["annotations"]) for it in creates]
    assert changed == [("clusterName",), ("clusterName",), ("clusterName", "version")]
    assert before.digest != after.digest


def test_written_reset_is_outdated_by_an_edit_of_the_bootstrap():
    def with_folder(folder):
        fields = {"args": [f"--data-dir={folder}"]}
        return machine(bootstrapSpec=scheduled_machine()["spec"]["bootstrapSpec"] | {"spec": fields})

    before = with_folder("/a/k0s")
    host = creations(before.metadata, before.spec, before.made_of, "v1beta2")[1].manifest
    assert changed_spec_fields(with_folder("/b/k0s").made_of, host["metadata"]["annotations"]) == (
        "bootstrapSpec",
    )


@pytest.mark.parametrize(("earlier", "later"), [(nullcontext, without_blake2), (without_blake2, nullcontext)])
def test_digest_of_the_other_kind_replaces_no_machine(earlier, later):
    with earlier():
        joining = young_capi(annotations={CREATED_FROM_ANNOTATION: machine().made_of})
    with later():
        assert kinds(look(at_rest(standing(machine(), capi_machine=joining, node=GONE)))) == []
