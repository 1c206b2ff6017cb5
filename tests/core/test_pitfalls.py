"""`lint` warns about bootstrap and infrastructure objects with which a host fails or is harmed."""

from typing import Any

import pytest

from fivespot.core.decision.reading import read_machine
from fivespot.core.library.fleet import Fleet, Machine
from fivespot.core.library.linting import lint
from fivespot.core.public.remarks import Level
from tests.support.builders import ABSENT, changed, scheduled_machine

HOST, KIND = "spec.infrastructureSpec.spec", "spec.infrastructureSpec.kind"
K0S_VERSION = "spec.bootstrapSpec.spec.version"
OLD_COMMANDS, COMMANDS = f"{HOST}.customCleanUpCommands", f"{HOST}.cleanUpCommands"
KUBEADM = {"spec.bootstrapSpec.kind": "KubeadmConfig", "spec.version": "v1.34.1"}
V1BETA2 = {"spec.infrastructureSpec.apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2"}
NO_SUDO = {f"{HOST}.useSudo": ABSENT}
REQUIRED = {"spec.killIfCommands": ["java"]}
BOOTSTRAP, TAINT = "spec.bootstrapSpec.spec", "5spot.finos.org/agent-not-ready"

ROWS: list[tuple[dict[str, Any], list[str]]] = [
    ({}, []),
    (REQUIRED, []),
    ({**REQUIRED, **KUBEADM, OLD_COMMANDS: ["kubeadm reset -f"]}, ["spec.bootstrapSpec"]),
    ({**REQUIRED, "spec.reclaim": {"requireAgent": False}}, []),
    (
        {
            **REQUIRED,
            BOOTSTRAP: {"args": [f"--kubelet-extra-args=--register-with-taints={TAINT}:PreferNoSchedule"]},
        },
        ["spec.bootstrapSpec"],
    ),
    ({**REQUIRED, BOOTSTRAP: {"args": [f"--taints=a=b:NoSchedule,{TAINT}=true:NoSchedule"]}}, []),
    ({**REQUIRED, BOOTSTRAP: {"taints": [{"key": TAINT, "effect": "NoSchedule"}]}}, []),
    ({**REQUIRED, BOOTSTRAP: {"files": [{"content": f"- key: {TAINT}\n  effect: NoSchedule"}]}}, []),
    (NO_SUDO, [f"{HOST}.user"]),
    ({**NO_SUDO, f"{HOST}.user": "root"}, []),
    ({**NO_SUDO, f"{HOST}.user": ABSENT}, []),
    ({**NO_SUDO, KIND: "DockerMachine"}, []),
    ({f"{HOST}.sshKeyRef": ABSENT}, [f"{HOST}.sshKeyRef"]),
    ({HOST: {"provisionJob": {"sshCommand": "ssh"}}}, [f"{HOST}.provisionJob"]),
    ({K0S_VERSION: "v1.34.1-k0s.0"}, [K0S_VERSION]),
    ({K0S_VERSION: 1}, []),
    (KUBEADM, [OLD_COMMANDS]),
    ({**KUBEADM, OLD_COMMANDS: ["kubeadm reset -f"]}, []),
    ({**KUBEADM, **V1BETA2, OLD_COMMANDS: ["kubeadm reset -f"]}, [COMMANDS]),
    ({**KUBEADM, **V1BETA2, COMMANDS: ["kubeadm reset -f"]}, []),
    ({**KUBEADM, HOST: {"pool": "desks"}}, []),
    ({"spec.bootstrapSpec.kind": "KubeadmConfig"}, ["spec.version", OLD_COMMANDS]),
    ({"spec.bootstrapSpec.kind": "RKE2Config"}, ["spec.version", OLD_COMMANDS]),
    ({HOST: {"pool": "desks"}, "spec.reclaim": {}}, []),
    ({KIND: "Metal3Machine"}, [KIND]),
    ({**REQUIRED, KIND: "Metal3Machine"}, [KIND]),
    ({KIND: "TinkerbellMachine"}, [KIND, "spec.version"]),
]


def test_each_pitfall_is_a_warning_at_its_field(subtests: pytest.Subtests) -> None:
    for changes, fields in ROWS:
        with subtests.test(str(changes)):
            machine = Machine(view=read_machine(changed(scheduled_machine(), changes)))
            found = [each for each in lint(Fleet(machines=(machine,))) if each.field != "spec.schedule.name"]
            found = [each for each in found if each.code != "MemoryNotReserved"]
            assert [(each.level, each.field) for each in found] == [
                (Level.WARNING, field) for field in fields
            ]
