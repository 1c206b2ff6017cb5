"""Find the comments of a manifest, which a command loses if it prints the objects again."""

import os

import yaml

from fivespot.adapters.files.paths import Text, read_file


def has_comments(path: str) -> bool:
    """Return whether a file of YAML has a comment. False for a pipe, which cannot be read a second time."""
    text = read_file(path) if os.path.isfile(path) else None  # noqa: PTH113 - never raises
    if not isinstance(text, Text) or b"#" not in text.content:
        return False
    tokens = yaml.scan(text.content, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    try:
        in_values: int = sum(one.value.count("#") for one in tokens if isinstance(one, yaml.ScalarToken))
    except yaml.YAMLError:  # JSON that is no YAML
        return False
    return text.content.count(b"#") > in_values
