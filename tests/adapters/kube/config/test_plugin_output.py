"""What an exec plugin may print. `shapes.py` compares whole logins with kubectl."""

import traceback
from datetime import UTC, datetime

import pytest

from fivespot.adapters.kube.client.config.files import Entry
from fivespot.adapters.kube.client.config.plugin import Issued, plugin_of
from fivespot.adapters.kube.client.errors import NoCluster

V1 = "client.authentication.k8s.io/v1"
TOKEN = "s3cret"
HEAD = f"apiVersion: {V1}\nkind: ExecCredential\n"


def issued(output: bytes) -> Issued:
    user = Entry({"exec": {"apiVersion": V1, "command": "login", "interactiveMode": "Never"}})
    plugin = plugin_of(user, Entry(), b"")
    assert plugin is not None
    return plugin.parse_credentials(0, output)


def test_yaml_with_an_unquoted_expiry_is_read() -> None:
    read = issued(
        f"---\n{HEAD}status:\n  token: {TOKEN}\n  expirationTimestamp: 2027-03-01T09:00:00Z".encode()
    )
    assert (read.token, read.expires) == (TOKEN, datetime(2027, 3, 1, 9, tzinfo=UTC))


def test_refusal_never_has_the_token(subtests: pytest.Subtests) -> None:
    statuses = [
        *("{token: %s", "{token: '%s}", "{token: *%s}", "{token: !%s a}", "{token: [%s]}", "%s"),
        *(
            "{token: !!int %s}",
            "{token: !!bool %s}",
            "{token: %s two}",
            "{token: a, expirationTimestamp: %s}",
        ),
        *("{token: %s\x07}", "{token: %s\udcff}", "{[%s]: a}"),
    ]
    for output in "%s", "- %s", "%s: a", "apiVersion: %s", *(f"{HEAD}status: {it}" for it in statuses):
        with subtests.test(ascii(output)):
            with pytest.raises(NoCluster) as refused:
                issued((output % TOKEN).encode(errors="surrogateescape"))
            assert TOKEN not in "".join(traceback.format_exception(refused.value))
