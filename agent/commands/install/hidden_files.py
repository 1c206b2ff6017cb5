"""Finds the files that the agent's service would need, but that its unit hides from it."""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress

from fivespot.adapters.kube.client.config.files import Entry, Files, merge
from fivespot.adapters.kube.client.errors import NoCluster
from fivespot.adapters.node.files import read_file
from fivespot.adapters.node.links import read_link, real_path, steps_of
from fivespot.adapters.node.service import CONFIG_PATH
from fivespot.core.agent.install.units import HIDDEN_FOLDERS


def hidden_file_problem(kubeconfigs: Sequence[str], text: bytes | None) -> str:
    """Return an error message if systemd would hide a file that the service needs; else an empty text.

    The files checked are the `kubeconfigs`, the files that they refer to, and the program list. `text` is the
    content that `install` will write to the program list; None if it writes no list.
    """
    for path, what, remedy in _needed_files(kubeconfigs, text):
        if folder := _hiding_folder(path):
            return f"the service cannot read {what}, because systemd hides {folder} from it; {remedy}"
    return ""


def _needed_files(kubeconfigs: Sequence[str], new_list: bytes | None) -> Iterator[tuple[str, str, str]]:
    """Yield each file that the service needs: its path, its description, and the remedy if it is hidden."""
    for path in kubeconfigs:
        remedy = f"copy it to a folder such as {CONFIG_PATH.parent}, and name the copy"
        yield path, f"the kubeconfig {path}", f"{remedy} with --kubeconfig"
        for field, named in _named_files(path):
            yield named, f"{named}, the {field} of {path}", f"{remedy} in the kubeconfig"
    if new_list is not None:
        # CONFIG_PATH may be a link into a hidden folder. To change the list, `install` replaces the link by a
        # file, so then only the folder of CONFIG_PATH can be hidden.
        stays_unchanged = read_file(CONFIG_PATH) == new_list
        list_path = CONFIG_PATH if stays_unchanged else CONFIG_PATH.parent
        yield str(list_path), f"the list {CONFIG_PATH}", "replace the link by a copy"


def _named_files(kubeconfig: str) -> Iterator[tuple[str, str]]:
    """Yield the field name and the path of each file that the agent's context in a kubeconfig refers to.

    An invalid kubeconfig is no error here, because a join may replace it.
    """
    with suppress(NoCluster):
        merged = merge([kubeconfig], Files())
        # Without a current context, take the first one by name.
        context_name = merged.current or min(merged.contexts, default="")
        context = merged.contexts.get(context_name, Entry())
        cluster = merged.clusters.get(context.text("cluster"), Entry())
        user = merged.users.get(context.text("user"), Entry())
        fields = {"certificate-authority": cluster, "client-certificate": user, "client-key": user}
        # If the kubeconfig also has an inline token, the agent can do without the token file.
        if not user.text("token"):
            fields["tokenFile"] = user
        for field, entry in fields.items():
            if path := entry.path(field):
                yield field, str(path)


def _hiding_folder(path: str) -> str:
    """Return the folder of HIDDEN_FOLDERS that `path` leads through, also by way of links; else empty."""
    visited = steps_of(os.fsencode(path))
    # Resolve the hidden folders, too: /home may be a link to /var/home.
    return next(
        (folder for folder in HIDDEN_FOLDERS if real_path(os.fsencode(folder), read_link) in visited), ""
    )
