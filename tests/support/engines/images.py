"""Stand-ins for the engines' images. User, home and the first process are those of the real Dockerfiles."""

import shutil
from pathlib import Path

from tests.support.engines.programs import EnginePrograms, image_name
from tests.support.node.images import pack_tree

_PASSWD = """\
root:x:0:0::/root:/bin/sh
spark:x:185:185::/nonexistent:/bin/sh
ray:x:1000:100::/home/ray:/bin/sh
nobody:x:65534:65534::/nonexistent:/bin/false
"""


def mounts(programs: EnginePrograms) -> list[Path]:
    """Return the folders of this machine that the images need, at their own paths."""
    return [
        *map(Path, ("/usr", "/etc/alternatives", "/etc/java-17-openjdk")),
        *programs.environments.values(),
    ]


def pack(engine: str, programs: EnginePrograms, folder: Path) -> Path:
    """Write an engine's image into a folder, and return the archive."""
    environment, root = programs.environments[engine], folder / f"{engine}-image"
    for name in ("etc", "tmp", "home/ray", "opt/spark/work-dir"):
        (root / name).mkdir(parents=True)
        (root / name).chmod(0o1777)
    for name in ("bin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    (root / "etc/passwd").write_text(_PASSWD)
    config = {"Env": [f"PATH={environment}/bin:/usr/bin"]}
    if engine == "dask":
        config |= {"Entrypoint": ["tini", "-g", "--"]}
    elif engine == "ray":
        # Ubuntu's useradd gives a home this mode, and the image has its Python there.
        home = root / "home/ray"
        home.chmod(0o750)
        shutil.chown(home, 1000, 100)
        (home / "anaconda3").symlink_to(environment)
        variables = ["PATH=/home/ray/anaconda3/bin:/usr/bin", "HOME=/home/ray"]
        config |= {"User": "1000", "WorkingDir": "/home/ray", "Env": variables}
    else:
        (package,) = environment.glob("lib/*/site-packages/pyspark")
        for name in ("bin", "jars", "python"):
            (root / "opt/spark" / name).symlink_to(package / name)
        shutil.copy(Path(__file__).with_name("spark.sh"), root / "opt")
        config |= {
            "User": "spark",
            "WorkingDir": "/opt/spark/work-dir",
            "Entrypoint": ["sh", "/opt/spark.sh"],
        }
        # Java's second compiler would take most of a small machine.
        quick_start = "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1"
        config["Env"] += ["SPARK_HOME=/opt/spark", f"JAVA_HOME={programs.java}", quick_start]
    pack_tree(root, archive := folder / f"{engine}.tar", image_name(engine), config)
    return archive
