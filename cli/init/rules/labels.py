"""The labels of a row, and those that a row inherits from the pattern."""

import contextlib
import re
from collections.abc import Collection, Iterator, Sequence
from typing import Final

import attrs

from fivespot.cli.init.rules.columns import COLUMNS, label_pairs
from fivespot.cli.init.rules.pattern import FleetPattern, with_value, without
from fivespot.cli.init.rules.sheet import SheetRow, column_name, filled_columns
from fivespot.cli.init.rules.spelling import is_placeholder, label_key
from fivespot.core.kubernetes.bodies import value_at
from fivespot.core.public.remarks import Remark, info, warning
from fivespot.core.texts.object_names import as_label
from fivespot.core.texts.phrases import join_first_names

_METADATA_PATHS: Final = (
    "metadata.labels",
    "metadata.annotations",
    "spec.machineTemplate.labels",
    "spec.machineTemplate.annotations",
    *(
        f"spec.{part}Spec.metadata.{kind}"
        for part in ("bootstrap", "infrastructure")
        for kind in ("labels", "annotations")
    ),
)
_NEVER_SHARED: Final = re.compile(
    r"(?i)(.*/)?(floor|room|desk|seat|rack|location|owner|user|serial|asset-tag|hostname)"
)
"""Keys that describe one desk. A file of one machine cannot show that."""


def label_cells(row: SheetRow, label_columns: Sequence[str]) -> list[tuple[str, str]]:
    """Return key and raw text of each label in a spreadsheet row.

    The labels come from the `label_columns`, and then from the `key=value` pairs in the column `labels`.
    """
    pairs = [(label_key(name), row.cells[name]) for name in label_columns if name in row.cells]
    with contextlib.suppress(ValueError):  # a malformed cell is reported elsewhere, with all refused cells
        pairs += label_pairs(row.cells.get("labels", "")).items()
    return pairs


def is_label(text: str) -> bool:
    """Return whether a cell's text becomes a label value.

    All texts do, except placeholders such as `n/a`. A placeholder of letters only, such as `none`, does
    become a value, since it may be meant as one.
    """
    return not is_placeholder(text) or (text.isascii() and text.isalpha())


def labels_of(row: SheetRow, label_columns: Sequence[str]) -> dict[str, str]:
    """Return the labels that the cells of a row set."""
    return {key: as_label(text) for key, text in label_cells(row, label_columns) if is_label(text)}


def inherited_columns(pattern: FleetPattern, rows: Sequence[SheetRow]) -> list[str]:
    """Return the sheet's filled columns that are named like a label of the pattern.

    `5spot init` reads them as labels without `--label`, so that each host gets its own value.
    """
    keys = pattern.machine["metadata"].get("labels", {})
    filled = filled_columns(rows).difference(COLUMNS)
    return sorted(name for name in filled if label_key(name) in keys)


def without_host_metadata(
    pattern: FleetPattern, rows: Sequence[SheetRow], label_columns: Sequence[str], keys: Collection[str]
) -> tuple[FleetPattern, list[Remark]]:
    """Return the pattern without the labels and annotations of its own host, and notes.

    A label or annotation is removed if:

    * it describes only the pattern's host, as `floor` does;
    * the sheet has a column for its key: each row supplies its own value, or none with an empty cell;
    * its key is in `keys`, the values of `--label`: each Node supplies its own value.
    """
    replaced_keys = {key for row in rows for key, _ in label_cells(row, label_columns)}.union(keys)
    columns = filled_columns(rows)
    machine = pattern.machine
    pairs_to_report = set()
    removed_pairs = set()
    for place in _METADATA_PATHS:
        place_path = place.split(".")
        for key, value in (value_at(pattern.machine, *place_path) or {}).items():
            path = (*place_path, key)
            if key not in replaced_keys and not _describes_only_its_host(pattern, path, value, columns):
                continue
            machine = without(machine, *path)
            removed_pairs.add(f"{key}={value}")
            if place != "metadata.labels":
                pairs_to_report.add(f"{key}={value} in {place}")
            elif key not in replaced_keys:  # a label that gets each host's own value needs no note
                pairs_to_report.add(f"{key}={value}")
    notes = []
    if pairs_to_report:
        text = f"the copies do not get {join_first_names(pairs_to_report, 20)}"
        remedy = "set labels with --label or the column labels" if rows else ""
        notes.append(info("HostMetadataNotCopied", "", text, remedy))
    # The spec may have a removed pair as text, as in a kubelet's `--node-labels`.
    spec = str(machine["spec"])
    if found := [pair for pair in removed_pairs if re.search(rf"\b{re.escape(pair)}(?![\w.-])", spec)]:
        text = f"the pattern's spec contains {join_first_names(found)}, and so do the copies"
        notes.append(warning("HostLabelInSpec", "", text, "remove it there"))
    if kept := [f"{key}={value}" for key, value in machine["metadata"].get("labels", {}).items()]:
        text = f"every machine gets the pattern's labels {join_first_names(kept, 20)}"
        notes.append(info("LabelsCopied", "", text))
    return attrs.evolve(pattern, machine=machine), notes


def host_name_warnings(pattern: FleetPattern, rows: Sequence[SheetRow]) -> Iterator[Remark]:
    """Warn if the name or the address of a pattern for Cluster API is in a field that is copied unchanged."""
    machine = with_value(pattern.machine, COLUMNS["address"].field, "")
    if all("ssh_secret" in row.cells for row in rows):  # no copy keeps the pattern's Secret
        machine = with_value(machine, COLUMNS["ssh_secret"].field, "")
    for word in dict.fromkeys(pattern.identity):
        if word and not pattern.is_plain and re.search(rf"\b{re.escape(word)}\b", str(machine["spec"])):
            text = f"the pattern's spec contains {word}, and so do the copies"
            yield warning("HostNameInSpec", word, text, "for a key of each host, add the column ssh_secret")


def _describes_only_its_host(
    pattern: FleetPattern, path: Sequence[str], value: str, columns: Collection[str]
) -> bool:
    key = path[-1]
    key_without_prefix = key.rpartition("/")[2]
    return (
        _NEVER_SHARED.fullmatch(key) is not None
        # The sheet has a column for the key, other than the standard `COLUMNS`.
        or column_name(key_without_prefix) in set(columns).difference(COLUMNS)
        or value in pattern.identity  # the value is the machine's name or host
        # Another machine in the pattern's file has another value, or none.
        or any(value_at(other, *path) != value for other in pattern.others)
    )
