"""Write small manifest files."""

from pathlib import Path


def machine(name: str) -> str:
    return f"apiVersion: 5spot.finos.org/v1alpha1\nkind: ScheduledMachine\nmetadata: {{name: {name}}}\n"


def put(path: Path, text: str | bytes) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text.encode() if isinstance(text, str) else text)
    return path
