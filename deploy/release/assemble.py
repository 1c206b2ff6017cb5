"""Assemble and sign the files of a release, from the checkout and the image. `make release` calls this."""

import hashlib
import json
import shutil
import subprocess
import tarfile
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import click

from deploy.release import distributions, image, vex
from deploy.release.distributions import ROOT
from fivespot._version import VERSION


@click.command()
@click.option(
    "--image", "archive", required=True, type=click.Path(exists=True, dir_okay=False, path_type=Path)
)
@click.option("--key", required=True, help="The private key, as cosign names it.")
@click.option("--output", required=True, type=click.Path(file_okay=False, path_type=Path))
def main(archive: Path, key: str, output: Path) -> None:
    """Write a signed release to a folder. If a step fails, the folder is not changed."""
    with TemporaryDirectory() as release, TemporaryDirectory() as scratch:
        _build(archive, Path(release), Path(scratch))
        _sign(Path(release), key)
        output.mkdir(parents=True, exist_ok=True)
        for file in sorted(Path(release).iterdir()):
            click.echo(shutil.copyfile(file, output / file.name))


def _build(archive: Path, release: Path, scratch: Path) -> None:
    root = scratch / "image"
    try:
        suffix = f"{VERSION}-linux-{image.unpack(archive, root)}"
    except (tarfile.TarError, KeyError, ValueError) as error:
        raise click.ClickException(f"{archive} is not one image as `docker save` writes it") from error
    if not any(root.glob(f"{image.PACKAGES}/5spot-{VERSION}.dist-info")):
        raise click.ClickException(f"{archive} does not contain 5-Spot {VERSION}: build the image again")

    saved = shutil.copyfile(archive, release / f"5spot-image-{suffix}.tar")
    tarball = _pack_agent(root / image.AGENT, release / f"5spot-agent-{suffix}.tar.gz")
    wheel = distributions.build("wheel", release)
    distributions.build("sdist", release)
    _run(
        "helm", "package", shutil.copytree(ROOT / "deploy/chart", scratch / "chart"), "--destination", release
    )

    shutil.unpack_archive(wheel, scratch / "wheel", "zip")
    _write_sbom(wheel, "pypi/5spot", f"dir:{scratch / 'wheel'}")
    ssl = image.ssl_component(root / image.AGENT)
    metadata = image.collect_agent_metadata(root, scratch / "agent")
    agent_purl = _write_sbom(tarball, "generic/5spot-agent", f"dir:{metadata}", ssl)
    image_purl = _write_sbom(saved, "generic/5spot-image", f"docker-archive:{saved}", ssl)

    in_agent = image.agent_modules(root)
    products = [
        vex.Product(agent_purl, _sha256(tarball), in_agent),
        vex.Product(image_purl, _sha256(saved), in_agent | image.standard_modules(root)),
    ]
    document = vex.document(products, datetime.now(UTC))
    (release / f"5spot-{VERSION}.openvex.json").write_text(json.dumps(document, indent=2) + "\n")


def _pack_agent(program: Path, tarball: Path) -> Path:
    folder = ROOT / "deploy" / "node-agent"
    with tarfile.open(tarball, "w:gz", compresslevel=6) as archive:
        for file in (program, *sorted(folder.glob("*.service")), folder / "reclaim.toml", ROOT / "LICENSE"):
            # A new entry belongs to root, and not to the user who builds.
            entry = tarfile.TarInfo(f"5spot-agent-{VERSION}/{file.name}")
            entry.size, entry.mtime = file.stat().st_size, int(file.stat().st_mtime)
            entry.mode = 0o755 if file == program else 0o644
            with file.open("rb") as content:
                archive.addfile(entry, content)
    return tarball


def _write_sbom(file: Path, product: str, source: str, *unseen: dict[str, Any]) -> str:
    """Write the SBOM of a file: the packages that syft finds in `source`, and the components `unseen`.

    Return the package URL of `product` (type/name). A scanner matches VEX statements to the SBOM by it.
    """
    purl = f"pkg:{product}@{VERSION}"
    sbom = Path(f"{file}.cdx.json")
    settings = Path(__file__).with_name("syft.yaml")
    named = (f"--source-name={product.partition('/')[2]}", f"--source-version={VERSION}")
    _run("syft", "scan", source, f"--config={settings}", *named, f"--output=cyclonedx-json={sbom}")
    document = json.loads(sbom.read_bytes())
    document["components"] += unseen
    document["metadata"]["component"] |= {
        "purl": purl,
        "hashes": [{"alg": "SHA-256", "content": _sha256(file)}],
    }
    sbom.write_text(json.dumps(document) + "\n")
    return purl


def _sign(release: Path, key: str) -> None:
    sums = release / "SHA256SUMS"
    sums.write_text("".join(f"{_sha256(file)}  {file.name}\n" for file in sorted(release.iterdir())))
    # By default, cosign fetches Sigstore's settings, and publishes the signature in its transparency log.
    offline = ("--use-signing-config=false", "--tlog-upload=false")
    _run("cosign", "sign-blob", *offline, f"--key={key}", f"--bundle={sums}.sigstore.json", sums)


def _sha256(file: Path) -> str:
    with file.open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()


def _run(*command: str | Path) -> None:
    if subprocess.run(command, check=False, stdout=subprocess.DEVNULL).returncode != 0:
        raise click.ClickException(f"`{command[0]} {command[1]}` failed, so no release was written")


if __name__ == "__main__":
    main()
