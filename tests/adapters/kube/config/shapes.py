"""Shapes of kubeconfigs, and what kubectl does with each. `$name` is a value of `Bench.values`."""

import json
from collections.abc import Mapping
from typing import Any

import attrs
import yaml

V1 = "client.authentication.k8s.io/v1"
CA, CA_DATA, INSECURE = "certificate-authority", "certificate-authority-data", "insecure-skip-tls-verify"
CERTIFICATE = {"client-certificate": "pki/ann.crt", "client-key": "pki/ann.key"}
PLAIN = "a default Bearer t"
FAR = {"server": "https://0.0.0.0:$port", "tls-server-name": "localhost"}
"""Server a, at an address that does not count as loopback."""


@attrs.frozen
class Shape:
    """Files, environment and flags of a user.

    Attributes:
        result: server, namespace, credentials and proxy of the request; or `refused: ` and a part of our
            message.
        first: the file `one/config`. By default, $KUBECONFIG names it and `two/config`.
        second: the file `two/config`.
        agent: whether the node agent has this feature.
    """

    result: str
    first: str
    second: str | None = None
    env: Mapping[str, str] = attrs.field(factory=dict)
    flags: tuple[str, ...] = ()
    encoding: str = "utf-8"
    agent: bool = True


def config(cluster: Any = (), user: Any = None, context: Any = (), name: str = "x", **top: Any) -> str:
    """Return a kubeconfig for server a and the token t, with changes."""
    return yaml.safe_dump(
        {
            "clusters": [{"name": name, "cluster": {"server": "$a", CA_DATA: "$ca", **dict(cluster)}}],
            "users": [{"name": name, "user": {"token": "t"} if user is None else user}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name, **dict(context)}}],
            "current-context": top.pop("current", name),
            **top,
        },
        sort_keys=False,
    )


def plugin(result: str, cluster: Any = (), user: Any = (), **fields: Any) -> Shape:
    """Return a shape whose plugin `one/login` prints its first argument or $STATUS as the status."""
    usual = {
        "apiVersion": V1,
        "command": "./login",
        "args": ['{"token":"issued"}'],
        "interactiveMode": "Never",
    }
    return Shape(result, config(cluster, {"exec": usual | fields, **dict(user)}), agent=bool(user))


def proxied(way: str, **env: str) -> Shape:
    return Shape(f"{PLAIN} {way}".strip(), config(FAR), env=env)


B = config({"server": "$b"}, {"token": "other"}, {"namespace": "floor"})
Z = config({"server": "$b"}, {"token": "other"}, {"namespace": "floor"}, name="z")
OTHER, ISSUED = "b floor Bearer other", "a default Bearer issued"
EXTENSION = {"name": "client.authentication.k8s.io/exec", "extension": {"audience": "desks"}}

# fmt: off
SHAPES = {
    "one file": Shape(PLAIN, config()),
    "equal names in two files": Shape(PLAIN, config(), B),
    "two current contexts": Shape(PLAIN, config(), Z),
    "current context in the second file": Shape(OTHER, config(current=""), Z),
    "a file with only the current context": Shape(OTHER, "current-context: z", Z),
    "user in the second file": Shape("a default Bearer other", config(users=None), B),
    "entries are not merged": Shape("a default ann", config(user=CERTIFICATE), B),
    "empty file": Shape(OTHER, "", B),
    "only a comment": Shape(OTHER, "# nothing\n", B),
    "broken second file": Shape("refused: two/config:1", config(), "a: [b"),
    "empty, missing and repeated paths": Shape(PLAIN, config(),
        env={"KUBECONFIG": ":none:one/config::one/config"}),
    "a folder as a file": Shape("refused: two cannot be read",
        config(), env={"KUBECONFIG": "two:one/config"}),
    "the file in the home folder": Shape(PLAIN, config(), env={"KUBECONFIG": ""}, agent=False),
    "--kubeconfig": Shape(OTHER, config(), B, flags=("--kubeconfig=two/config",)),
    "--kubeconfig with a colon": Shape(PLAIN, config(), flags=("--kubeconfig=two/li:nk",)),
    "--context": Shape(OTHER, config(), Z, flags=("--context=z",)),
    "--context without a current one": Shape(PLAIN, config(current=""), flags=("--context=x",)),
    "--context and a deleted current one": Shape(PLAIN, config(current="gone"), flags=("--context=x",)),
    "unknown --context": Shape("refused: no context 'q'", config(), flags=("--context=q",)),
    "no current context": Shape("refused: no current-context", config(current=""), agent=False),
    "unknown cluster": Shape("refused: no cluster is called 'q'", config(context={"cluster": "q"})),
    "context without a user": Shape("open default",
        config({"server": "$open"}, context={"user": None}, users=None)),
    "unknown user": Shape("open default", config({"server": "$open"}, context={"user": "q"})),
    "one name twice": Shape("refused: users[1].name",
        config(users=[{"name": "x", "user": {"token": "t"}}] * 2)),
    "a number as a name": Shape("refused: in quotes", config(name="7").replace("'", "")),
    "a date as a name": Shape(PLAIN, config(name="2026-03-02").replace("'", "")),
    "another kind": Shape("refused: kind", config(apiVersion="v1", kind="Secret")),
    "unknown fields": Shape(PLAIN, config({"colour": 1}, preferences={}, colour=1)),
    "empty fields": Shape(PLAIN, config({CA: "", "proxy-url": "", "tls-server-name": ""}, {"token": "t",
        "exec": None, "username": "", "client-key": "", "auth-provider": None}, {"namespace": ""})),
    "trailing ---": Shape(PLAIN, f"---\n{config()}---\n"),
    "second document": Shape(PLAIN, f"{config()}---\n{B}"),
    "tabs and CRLF": Shape(PLAIN, config().replace("\n", "\t\r\n").replace(": ", ":\t")),
    "JSON with tabs": Shape(PLAIN, json.dumps(yaml.safe_load(config()), indent="\t")),
    "UTF-8 with a mark": Shape(PLAIN, config(), encoding="utf-8-sig"),
    "UTF-16": Shape(PLAIN, config(), encoding="utf-16"),
    "UTF-16, big end first": Shape(PLAIN, f"\ufeff{config()}", encoding="utf-16-be"),
    "server with a path": Shape("a/k8s/c-1 default Bearer t", config({"server": "$a/k8s/c-1/?q=1"})),
    "server without TLS": Shape("open default", config({"server": "http://$far_open"})),
    "server without a scheme": Shape("open default", config({"server": "$far_open"})),
    "relative authority": Shape(PLAIN, config({CA_DATA: None, CA: "pki/ca.crt"})),
    "paths belong to their file": Shape("a default ann", config(user=CERTIFICATE, clusters=[]),
        config({CA_DATA: None, CA: "root.crt"})),
    "paths beside a link": Shape(PLAIN, config({CA_DATA: None, CA: "root.crt"}),
        flags=("--kubeconfig=two/li:nk",)),
    "missing authority": Shape("refused: one/moved.crt", config({CA_DATA: None, CA: "moved.crt"})),
    "authority that is none": Shape("refused: one/token", config({CA_DATA: None, CA: "token"})),
    "two authorities": Shape("refused: remove either", config({CA: "pki/ca.crt"})),
    "the server's certificate as authority": Shape(PLAIN, config({CA_DATA: None, CA: "pki/server.crt"})),
    "the system's authorities": Shape("a default ann", config({CA_DATA: None}, CERTIFICATE),
        env={"SSL_CERT_FILE": "two/root.crt"}),
    "unknown authority": Shape("refused: certificate verify failed", config({CA_DATA: None})),
    "insecure": Shape(PLAIN, config({CA_DATA: None, INSECURE: True})),
    "insecure with an authority": Shape("refused: remove either", config({INSECURE: True})),
    "insecure as a text": Shape("refused: true or false", config({CA_DATA: None, INSECURE: "false"})),
    "wrong server name": Shape("refused: not valid for", config({"tls-server-name": "elsewhere"})),
    "inline certificate and token": Shape("a default ann Bearer t",
        config(user={"client-certificate-data": "$crt", "client-key-data": "$key", "token": "t"})),
    "certificate without a key": Shape("refused: needs its key",
        config(user={"client-certificate": "pki/ann.crt"})),
    "token file": Shape("a default Bearer filed", config(user={"tokenFile": "token"})),
    "token and token file": Shape("a default Bearer filed",
        config(user={"token": "t", "tokenFile": "token"})),
    "token and missing token file": Shape(PLAIN, config(user={"token": "t", "tokenFile": "gone"})),
    "missing token file": Shape("refused: one/gone", config(user={"tokenFile": "gone"})),
    "password": Shape("a default Basic dTpw", config(user={"username": "u", "password": "p"})),
    "oidc": Shape("a default Bearer e30.eyJleHAiOjk5OTk5OTk5OTl9.x",
        config(user={"auth-provider": {"name": "oidc", "config": {"idp-issuer-url": "$b",
        "client-id": "c", "id-token": "e30.eyJleHAiOjk5OTk5OTk5OTl9.x"}}})),
    "removed auth-provider": Shape("refused: use an exec plugin",
        config(user={"auth-provider": {"name": "gcp"}})),
    "impersonation": Shape(f"{PLAIN} bob g,h",
        config(user={"token": "t", "as": "bob", "as-groups": ["g", "h"]})),
    "--as keeps the groups": Shape(f"{PLAIN} eve g",
        config(user={"token": "t", "as": "bob", "as-groups": ["g"]}), flags=("--as=eve",)),
    "--as-group": Shape(f"{PLAIN} eve i,j", config(), flags=("--as=eve", "--as-group=i", "--as-group=j")),
    "--as-group without a user": Shape("refused: add --as", config(), flags=("--as-group=i",)),
    "plugin": plugin(ISSUED),
    "plugin on the PATH": plugin(ISSUED, command="sh", args=["one/login", '{"token":"issued"}']),
    "plugin with variables": plugin(ISSUED, args=None,
        env=[{"name": "STATUS", "value": '{"token":"issued"}'}]),
    "plugin with the cluster": plugin(ISSUED,
        {CA_DATA: None, CA: "pki/ca.crt", "extensions": [EXTENSION], **FAR}, provideClusterInfo=True),
    "plugin of v1beta1": plugin(ISSUED, apiVersion=f"{V1}beta1", interactiveMode=None,
        provideClusterInfo=True, env=[{"name": "LEVEL", "value": "beta1"}]),
    "plugin with certificate and token": plugin("a default ann Bearer issued",
        command="cat", args=["one/issued"]),
    "plugin that prints YAML": plugin("a default ann Bearer issued",
        command="cat", args=["one/issued.yaml"]),
    "plugin that prints JSON with tabs": plugin(ISSUED, args=['{\n\t"token":\t"issued"\n}']),
    "plugin that prints nothing": plugin("refused: did not print an ExecCredential",
        command="true", args=None),
    "plugin beside a token": plugin(PLAIN, user={"token": "t"}),
    "plugin without a mode": plugin("refused: interactiveMode", interactiveMode=None),
    "plugin that needs a terminal": plugin("refused: on a terminal", interactiveMode="Always"),
    "plugin of another version": plugin("refused: did not answer in", apiVersion=f"{V1}beta1"),
    "plugin without credentials": plugin("refused: neither a token", args=["{}"]),
    "failing plugin": plugin("refused: exit status 1", command="false"),
    "missing plugin": plugin("refused: ask the help desk",
        command="no-such-login", installHint="ask the help desk"),
    "proxy-url": Shape(f"{PLAIN} http", config({"proxy-url": "http://$proxy"}), env={"NO_PROXY": "*"}),
    "proxy-url with a login": Shape(f"{PLAIN} http u:p@", config({"proxy-url": "http://u:p%40@$proxy"})),
    "proxy-url without a scheme": Shape("refused: proxy-url", config({"proxy-url": "$proxy"})),
    "SOCKS": Shape(f"{PLAIN} socks", config({"proxy-url": "socks5://$proxy"})),
    "SOCKS with a login": proxied("socks u:p", HTTPS_PROXY="socks5://u:p@$proxy"),
    "SOCKS and an unknown authority": Shape("refused: certificate verify failed",
        config({CA_DATA: None, "proxy-url": "socks5://$proxy"})),
    "HTTPS_PROXY": proxied("http", HTTPS_PROXY="http://$proxy"),
    "https_proxy without a scheme": proxied("http", https_proxy="$proxy"),
    "both spellings": proxied("http", HTTPS_PROXY="$proxy", https_proxy="socks5://$proxy"),
    "proxies of other schemes": proxied("", HTTP_PROXY="$proxy", ALL_PROXY="$proxy"),
    "no proxy for loopback": Shape(PLAIN, config(), env={"HTTPS_PROXY": "$proxy"}),
    "NO_PROXY with a network": proxied("", HTTPS_PROXY="$proxy", NO_PROXY=".svc, 0.0.0.0/8"),
    "NO_PROXY with the port": proxied("", HTTPS_PROXY="$proxy", no_proxy="0.0.0.0:$port"),
    "NO_PROXY with another port": proxied("http", HTTPS_PROXY="$proxy", NO_PROXY="0.0.0.0:1,.0"),
    "NO_PROXY with a star": proxied("", HTTPS_PROXY="$proxy", NO_PROXY="a,*"),
}
# fmt: on
