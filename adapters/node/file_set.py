"""Changes several files together, and takes the change back."""

import contextlib
import os
import shutil
from collections.abc import Mapping
from pathlib import Path

from fivespot.adapters.node.files import backup_path, exists, remove_leftovers, stage_file, staged_path


class FileSet:
    """A change of several files that can be reverted.

    Only `stage` needs disk space and permissions to write; the later steps only rename.

    Args:
        wanted: the new content and mode of each file; None deletes it.
    """

    def __init__(self, wanted: Mapping[Path, tuple[bytes, int] | None]) -> None:
        self._wanted = wanted
        self._existing = {path for path in wanted if os.path.lexists(path)}
        self._new_folders = sorted(
            {folder for path in wanted for folder in path.parents if not exists(folder)}, reverse=True
        )

    def stage(self) -> None:
        """Write the new files beside the old ones, and keep the old ones under a second name.

        Raises:
            OSError: a file cannot be changed. The error has that file's path.
        """
        for path, new in self._wanted.items():
            try:
                remove_leftovers(path)
                if new:
                    content, mode = new
                    _make_folder(path.parent)
                    stage_file(path, content, mode)
                if path in self._existing:
                    _back_up(path)
            except OSError as error:
                raise OSError(error.errno, error.strerror, str(path)) from None

    def commit(self) -> None:
        """Put the new files in place."""
        for path, new in self._wanted.items():
            if new:
                staged_path(path).replace(path)
            else:
                path.unlink(missing_ok=True)

    def revert(self) -> None:
        """Put the old files back, and delete the added files. This also works if `commit` stopped halfway."""
        for path, new in self._wanted.items():
            if path not in self._existing:
                path.unlink(missing_ok=True)
                continue
            is_planned_deletion = new is None
            # `commit` replaces the old file by moving the staged file, so the staged file is gone afterwards.
            if is_planned_deletion or not exists(staged_path(path)):
                backup_path(path).replace(path)

    def close(self) -> None:
        """Delete the temporary files, and the new folders that are empty."""
        for path in self._wanted:
            with contextlib.suppress(OSError):
                remove_leftovers(path)
        for folder in self._new_folders:
            with contextlib.suppress(OSError):
                folder.rmdir()


def _make_folder(folder: Path) -> None:
    """Make a folder that every user can read and only root can change, with any umask."""
    if not exists(folder):
        _make_folder(folder.parent)
        folder.mkdir(0o755)
        folder.chmod(0o755)


def _back_up(path: Path) -> None:
    try:
        os.link(path, backup_path(path), follow_symlinks=False)
    except PermissionError:  # a file system without hard links, or another user's file
        shutil.copy2(path, backup_path(path), follow_symlinks=False)
