"""Build and verify a release with the documented commands, with a throwaway key, offline."""

import json
import re
import shutil
import tarfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
import yaml

from deploy.release.vex import VULNERABLE_MODULES
from fivespot._version import VERSION
from tests.cli.running import ROOT
from tests.docs.sections import environment_with, script, section
from tests.support.shipped import output_of

pytestmark = [pytest.mark.xdist_group("release"), pytest.mark.ci(0)]

VERIFY = script("threat-model.md", "Verify a release")
PAGE = "../deploy/release/README.md"
Run = Callable[..., str]


@pytest.fixture(scope="module")
def offline(tools: Path, image: Path) -> Run:
    """Runs a command in an empty network namespace. `make release` takes the image of the other tests."""
    environment = environment_with(tools) | {"COSIGN_PASSWORD": "throwaway", "IMAGE_ARCHIVE": str(image)}
    return partial(output_of, "unshare", "--map-root-user", "--net", env=environment)


@pytest.fixture(scope="module")
def built(offline: Run, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the keys, dist/, and the record of all connections in `trace`."""
    folder = tmp_path_factory.mktemp("release")
    for name in (
        "Makefile",
        "pyproject.toml",
        ".venv",
        "adapters",
        "agent",
        "build",
        "core",
        "deploy",
        "src",
    ):
        (folder / name).symlink_to(ROOT / name)
    # make must not reinstall the environment in which the other tests run.
    output_of("touch", "--date=2000-01-01", folder / "constraints.txt")
    traced = (
        "strace",
        "--follow-forks",
        "--seccomp-bpf",
        "--trace=connect",
        "--output-append-mode",
        "--output=trace",
    )
    offline(*traced, *script(PAGE, "Building a release"), cwd=folder)
    offline(*traced, *VERIFY, cwd=folder)
    return folder


@pytest.fixture
def download(built: Path, tmp_path: Path) -> Path:
    """A folder with links to the release, and a copy of the public key."""
    (tmp_path / "dist").mkdir()
    for file in (built / "dist").iterdir():
        (tmp_path / "dist" / file.name).symlink_to(file)
    shutil.copy(built / "cosign.pub", tmp_path)
    return tmp_path


def one(folder: Path, pattern: str) -> Path:
    (found,) = (folder / "dist").glob(pattern)
    return found


def test_checksums_cover_the_files_of_the_manual(built: Path) -> None:
    files = {file.name for file in (built / "dist").iterdir()}
    signed = set(one(built, "SHA256SUMS").read_text().split()[1::2])
    assert files - signed == {"SHA256SUMS", "SHA256SUMS.sigstore.json"}
    table = section(PAGE, "The files of a release")
    named = {one(built, name.replace("amd64", "*")).name for name in re.findall("`(5spot-.*?)`", table)}
    assert named == {name for name in signed if not name.endswith(".cdx.json")}


def test_build_and_verification_try_no_connection(built: Path) -> None:
    assert "AF_INET" not in (built / "trace").read_text()


@pytest.mark.parametrize(
    ("pattern", "error"), [("5spot-agent-*.gz", "gz: FAILED"), ("SHA256SUMS", "failed to verify")]
)
def test_changed_byte_is_refused(offline: Run, download: Path, pattern: str, error: str) -> None:
    file = one(download, pattern)
    content = bytearray(file.read_bytes())
    content[20] ^= 1
    file.unlink()
    file.write_bytes(content)
    with pytest.raises(AssertionError, match=error):
        offline(*VERIFY, cwd=download)


def test_other_key_is_refused(offline: Run, download: Path) -> None:
    offline("cosign", "generate-key-pair", cwd=download)
    with pytest.raises(AssertionError, match="failed to verify"):
        offline(*VERIFY, cwd=download)


def test_agent_of_the_tarball_reads_its_sample(offline: Run, download: Path) -> None:
    offline(*script(PAGE, "The files of a release"), cwd=download)
    assert (download / f"5spot-agent-{VERSION}" / "5spot-reclaim-agent.service").is_file()


def test_packaged_chart_equals_the_folder(offline: Run, built: Path) -> None:
    template = ("helm", "template", "--set=monitoring.enabled=true,nodeAgent.enabled=true,nodeAgent.mode=pod")
    assert offline(*template, one(built, "*.tgz")) == offline(*template, ROOT / "deploy" / "chart")


@pytest.mark.parametrize(
    ("pattern", "present", "absent"),
    [
        ("*.whl", {"5spot"}, {"attrs"}),
        (
            "5spot-image-*",
            {"5spot", "aiohttp", "libc6", "libssl3t64", "libssl-dev"},
            {"pip", "bash", "pytest"},
        ),
        (
            "5spot-agent-*",
            {"5spot", "attrs", "jeepney", "pyyaml", "libssl-dev", "libpython3.11-dev"},
            {"aiohttp", "gcc"},
        ),
    ],
)
def test_sbom_lists_the_contents(built: Path, pattern: str, present: set[str], absent: set[str]) -> None:
    components = json.loads(one(built, f"{pattern}.cdx.json").read_text())["components"]
    assert {each["name"] for each in components if each.get("version")} & (present | absent) == present


@pytest.mark.parametrize("pattern", ["5spot-image-*", "5spot-agent-*"])
def test_sbom_names_the_source_of_ssl(built: Path, pattern: str) -> None:
    components = json.loads(one(built, f"{pattern}.cdx.json").read_text())["components"]
    (found,) = (each for each in components if each.get("purl", "").endswith("#Modules/_ssl.c"))
    assert f"_{found['version']}.orig.tar" in found["description"]


def test_vex_names_only_code_that_is_absent(built: Path) -> None:
    files = dict(line.split() for line in one(built, "SHA256SUMS").read_text().splitlines())
    statements = json.loads(one(built, "*.openvex.json").read_text())["statements"]
    assert statements, "OpenVEX requires a statement"
    for statement in statements:
        (product,) = statement["products"]
        with tarfile.open(one(built, files[product["hashes"]["sha-256"]])) as archive:
            # Neither a layer nor a zip compresses the names of its files.
            content = b"".join(archive.extractfile(member).read() for member in archive if member.isfile())
        path = VULNERABLE_MODULES[statement["vulnerability"]["name"]].replace(".", "/")
        names = ("http/client.py", f"{path}.py", f"{path}/__init__.py")
        assert [name for name in names if name.encode() in content] == ["http/client.py"]


def test_vex_names_the_products_of_the_sboms(built: Path) -> None:
    subjects = [
        json.loads(one(built, f"5spot-{name}-*.cdx.json").read_text())["metadata"]["component"]
        for name in ("agent", "image")
    ]
    statements = json.loads(one(built, "*.openvex.json").read_text())["statements"]
    products = [product for statement in statements for product in statement["products"]]
    assert {(each["@id"], each["hashes"]["sha-256"]) for each in products} == {
        (each["purl"], each["hashes"][0]["content"]) for each in subjects
    }


def test_release_without_a_key_names_the_variable(offline: Run, built: Path) -> None:
    with pytest.raises(AssertionError, match="COSIGN_KEY=FILE"):
        offline("make", "release", "COSIGN_KEY=", cwd=built)


def test_workflow_is_valid_and_calls_our_targets(tools: Path) -> None:
    (workflow,) = (ROOT / ".github" / "workflows").iterdir()
    output_of(tools / "actionlint", workflow)
    called = set(" ".join(re.findall("(?:run: make|[.]ci/run) ([a-z -]+)", workflow.read_text())).split())
    targets = set(re.findall("^([a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))
    assert {"test", "test-packaging", "release"} <= called <= targets


def test_signing_job_uses_no_action_and_waits_for_tests() -> None:
    jobs = yaml.safe_load((ROOT / ".github/workflows/build.yaml").read_text())["jobs"]
    (signing,) = (job for job in jobs.values() if "secrets." in str(job))
    assert [step["uses"] for step in signing["steps"] if "uses" in step] == []
    assert set(signing["needs"]) == {"test", "packaging"}
