"""The credentials load kr8s without its HTTP client, and change no other import."""

import sys
from base64 import b64encode
from pathlib import Path

import pytest

from tests.agent.kubeconfigs import kubeconfig
from tests.support.certs import CertificateAuthority
from tests.support.shipped import output_of

pytestmark = pytest.mark.quick(0)

CREDENTIALS = "import sys, fivespot.adapters.kube.client.credentials\n"
UNUSED = "print({'box', 'cryptography', 'httpx', 'httpx_ws', 'jsonpath'} & sys.modules.keys())"


def printed(program: str, *arguments: str | Path, folder: Path | None = None) -> str:
    return output_of(sys.executable, "-c", program, *arguments, cwd=folder).splitlines()[-1]


def test_tls_context_needs_no_http_client_of_kr8s(tmp_path: Path) -> None:
    pair = CertificateAuthority().client("kim")
    user = {
        "client-certificate-data": b64encode(pair.certificate).decode(),
        "client-key-data": b64encode(pair.key).decode(),
    }
    program = (
        f"{CREDENTIALS}import asyncio\n"
        "from fivespot.adapters.kube.client.credentials import Credentials\n"
        "from fivespot.adapters.kube.client.config.context import ContextChoice, find_context\n"
        "asyncio.run(Credentials.load(find_context(sys.argv[1], ContextChoice(), None)))\n"
        f"{UNUSED}"
    )
    assert printed(program, kubeconfig(tmp_path / "config", "https://127.0.0.1", **user)) == "set()"


def test_kr8s_still_gets_a_dependency_that_it_uses() -> None:
    program = f"{CREDENTIALS}from kr8s.objects import Node; print(Node('desk-7', api=object()).metadata.name)"
    assert printed(program) == "desk-7"


def test_mode_and_filter_of_the_process_are_restored() -> None:
    program = (
        f"import sys; own = lambda *_: True; sys.set_lazy_imports_filter(own)\n{CREDENTIALS}"
        "print(sys.get_lazy_imports(), sys.get_lazy_imports_filter() is own)"
    )
    assert printed(program) == "normal True"


def test_only_named_imports_of_the_package_are_lazy(tmp_path: Path) -> None:
    modules = {
        "package": "import unused, used",
        "other": "import shared",
        "unused": "",
        "used": "",
        "shared": "",
    }
    for name, source in modules.items():
        (tmp_path / f"{name}.py").write_text(source)
    program = (
        "import sys; from fivespot.adapters.kube.client.lazy_imports import lazy_dependencies\n"
        "with lazy_dependencies('package', {'unused', 'shared'}): import package, other\n"
        f"print([name for name in {[*modules]} if name not in sys.modules])"
    )
    assert printed(program, folder=tmp_path) == "['unused']"
