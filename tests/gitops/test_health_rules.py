"""The rules of deploy/gitops in real Lua and cel-go, on statuses that the controllers produce.

The evaluation follows util/lua/lua.go of argoproj/argo-cd, and runtime/cel/status_evaluator.go of fluxcd/pkg.
"""

import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from fivespot.core.api.codec import encode
from fivespot.core.api.kinds import KINDS
from fivespot.core.api.providers import ProviderStatus
from fivespot.core.errors import InvalidSpec
from fivespot.core.provider.kinds import PROVIDER_KINDS
from fivespot.core.provider.publish import compute_publication
from tests.cli.running import ROOT
from tests.core.provider.neighbours import Neighbours, abstains, spec_ref
from tests.model.model import NOW
from tests.model.situations import SITUATIONS, machine_in
from tests.support import builders
from tests.support.controlplane import binaries
from tests.support.gobuild.programs import skip_or_fail

RULES = ROOT / "deploy" / "gitops"
SCRIPTS = yaml.safe_load((RULES / "argocd.yaml").read_text())["data"]
CHECKS = yaml.safe_load((RULES / "flux.yaml").read_text())["spec"]["healthCheckExprs"]
GOOD, BAD, BUSY = ("current", "Healthy"), ("failed", "Degraded"), ("inProgress", "Progressing")
EARLY = ("inProgress", "Degraded")
Object = dict[str, Any]


def _stored(manifest: Object, status: Any) -> Object:
    return builders.changed(
        manifest, {"metadata.generation": status.observed_generation, "status": encode(status)}
    )


def _published(manifest: Object, refusal: InvalidSpec | None = None, *, was: bool | None = None) -> Object:
    (read,) = (entry.read for entry in PROVIDER_KINDS if entry.kind.name == manifest["kind"])
    members = Neighbours({"expired": abstains()})
    made = compute_publication(refusal or read(manifest["spec"]), members, 1, ProviderStatus(active=was), NOW)
    return _stored(manifest, made.status)


def _cases() -> Iterator[tuple[str, Object, tuple[str, str]]]:
    """Yield objects, each with a name and with its health in Flux and in Argo CD."""
    special = {"before its schedule": EARLY, "paused": ("inProgress", "Suspended")}
    for name, (state, _, _) in SITUATIONS.items():
        health = special.get(name, {"True": GOOD, "False": BAD, "Unknown": BUSY}[state])
        yield name, _stored(builders.scheduled_machine(), machine_in(name).status), health
    active = _stored(builders.scheduled_machine(), machine_in("in").status)
    yield "edited", builders.changed(active, {"metadata.generation": 99}), BUSY
    yield "empty status", active | {"status": {}}, BUSY
    # No expression can ask whether a variable exists. Flux keeps waiting after an error.
    yield "new", builders.changed(active, {"status": builders.ABSENT}), ("error", "Progressing")
    ready_only = {"status.conditions": [{"type": "Ready", "status": "True"}]}
    yield "of an older controller", builders.changed(active, ready_only), BUSY
    answering = _published(builders.time_based())
    for entry in PROVIDER_KINDS:
        provider = answering | {"kind": entry.kind.name}
        yield f"{entry.name} answers", provider, GOOD
        yield f"{entry.name} refused", _published(provider, InvalidSpec("spec", 1, "no")), BAD
    yield "switched off", _published(builders.manual(active=False)), GOOD
    yield "abstains", _published(builders.manual(until="2020-01-01T00:00:00Z", then="Abstain")), GOOD
    yield "all members abstain", _published(builders.composite(firstOf=[spec_ref("expired")])), GOOD
    yield "before its members", _published(builders.composite()), EARLY
    yield "members lost", _published(builders.composite(), was=True), BAD


def _key(api_version: str, kind: str) -> str:
    return f"resource.customizations.health.{api_version.partition('/')[0]}_{kind}"


def _lua(value: Any) -> str:
    if isinstance(value, list):
        value = dict(enumerate(value, 1))
    if isinstance(value, dict):
        return "{" + ", ".join(f"[{_lua(key)}] = {_lua(item)}" for key, item in value.items()) + "}"
    return json.dumps(value, ensure_ascii=False)


def test_every_kind_has_both_rules() -> None:
    ours = {(kind.api_version, kind.name) for kind in KINDS}
    assert {(check["apiVersion"], check["kind"]) for check in CHECKS} == ours
    assert SCRIPTS.keys() == {_key(*kind) for kind in ours}


@pytest.mark.quick(0)
def test_argo_cd_rates_each_situation() -> None:
    lua = shutil.which("lua5.4") or skip_or_fail("no Lua: install the distribution's package lua5.4")
    cases = list(_cases())
    program = ['debug.setmetatable("", nil)']
    for _, found, _ in cases:
        script = _lua(SCRIPTS[_key(found["apiVersion"], found["kind"])])
        program.append(f'health = load({script}, "health", "t", {{obj = {_lua(found)}, ipairs = ipairs}})()')
        program.append("assert(#health.message > 0) print(health.status)")
    answers = subprocess.check_output([lua, "-"], input="\n".join(program), text=True).split()
    for (name, _, (_, expected)), answer in zip(cases, answers, strict=True):
        assert answer == expected, name


@pytest.mark.slow
@pytest.mark.usefixtures("control_plane_programs")
def test_flux_rates_each_situation() -> None:
    cases, order = list(_cases()), ("inProgress", "failed", "current")
    checks = {check["kind"]: check for check in CHECKS}
    questions = [
        {"expression": checks[found["kind"]].get(name, "false"), "object": found}
        for _, found, _ in cases
        for name in order
    ]
    # The API server contains cel-go. With its module and flags, Go has compiled the library already.
    module = binaries.module()
    printed = subprocess.check_output(
        [module.go(print), "run", "-trimpath", "-mod=readonly", Path(__file__).with_name("cel.go")],
        cwd=module.folder,
        env=os.environ | {"CGO_ENABLED": "0", "GOWORK": "off"},
        input=json.dumps(questions),
        text=True,
    )
    answers = iter(printed.split())
    for name, found, (expected, _) in cases:
        results = [{"true": step, "false": None, "error": "error"}[next(answers)] for step in order]
        stale = found.get("status", {}).get("observedGeneration") not in (
            None,
            found["metadata"]["generation"],
        )
        assert ("inProgress" if stale else next(filter(None, results), "inProgress")) == expected, name
