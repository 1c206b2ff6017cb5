"""One finished context of a kubeconfig: chosen, checked, and with the content of the files that it names.

The rules are those of client_config.go and validation.go in k8s.io/client-go/tools/clientcmd.
"""

import base64
import os
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote, urlsplit

import attrs

from fivespot.adapters.kube.client.config.files import Entry, Files, Merged, listed_paths, merge
from fivespot.adapters.kube.client.config.plugin import Issued, Plugin, plugin_of
from fivespot.adapters.kube.client.config.proxy import is_loopback, is_proxy_url, is_url, proxy_of_environment
from fivespot.adapters.kube.client.errors import NoCluster, NoKubeconfig
from fivespot.adapters.kube.client.service_account import InCluster
from fivespot.adapters.node.files import is_missing
from fivespot.core.kubernetes.distributions import DISTRIBUTIONS, Distribution
from fivespot.core.texts.phrases import is_one_word, join_first_names


@attrs.frozen
class Pem:
    """Certificates or a key, empty if there are none; and their file, unless they are inline."""

    content: bytes = attrs.field(default=b"", repr=False)
    path: Path | None = None


@attrs.frozen(kw_only=True)
class Context:
    """An API server, the way to it, and the credentials for it.

    Attributes:
        name: the name of the context; empty for the ServiceAccount of a pod.
        origin: the kubeconfig files, or the ServiceAccount; for messages.
        files: all files that were read or looked for.
        proxy: the URL of the proxy, from the kubeconfig or the environment.
        headers: the user and groups to impersonate.
        tls_server_name: the name in the server's certificate, if it is not the URL's host.
        scheme: the word before `token` in the header Authorization.
        token_file: the file from which newer tokens are read later.
        plugin: the exec plugin that issues the credentials; see `with_issued`.
    """

    name: str
    origin: str
    files: Files
    server: str
    namespace: str
    proxy: str | None = attrs.field(repr=False)
    headers: tuple[tuple[str, str], ...]
    tls_server_name: str | None = None
    insecure: bool = False
    authority: Pem = Pem()
    certificate: Pem = Pem()
    key: Pem = Pem()
    scheme: str = "Bearer"
    token: str = attrs.field(default="", repr=False)
    token_file: Path | None = None
    plugin: Plugin | None = None

    def __str__(self) -> str:
        source = f"context {self.name}" if self.name else self.origin
        return f"{source}, server {self.server}"

    def with_issued(self, issued: Issued) -> "Context":
        """Return the context with the token, certificate and key that its exec plugin has printed."""
        return attrs.evolve(
            self, token=issued.token, certificate=Pem(issued.certificate), key=Pem(issued.key)
        )

    @property
    def trusts_system(self) -> bool:
        """Whether the system's authorities verify the server."""
        return not self.authority.content and not self.insecure

    def unusable_tls_error(self, error: Exception) -> NoCluster:
        """Return the error for certificates or a key that OpenSSL refuses."""
        paths = [str(pem.path) for pem in (self.authority, self.certificate, self.key) if pem.path]
        where = ", ".join(dict.fromkeys([self.origin, *paths]))
        return NoCluster(
            f"{where}: a certificate or key cannot be used: {error}; they must be PEM, and belong together"
        )


@attrs.frozen
class ContextChoice:
    """The values of `--context`, `--as` and `--as-group`."""

    context: str | None = None
    acting_as: str | None = None
    groups: tuple[str, ...] = ()


def find_context(kubeconfig: str | None, choice: ContextChoice, pod: InCluster | None) -> Context:
    """Return the context that kubectl would use. This reads files, but runs no plugin.

    Read `kubeconfig`, else $KUBECONFIG, else ~/.kube/config.
    If this process runs in a pod, `pod` has the server and credentials of its ServiceAccount. They are used
    if `kubeconfig` is not given, and no context with a cluster is chosen.

    Raises:
        NoCluster: there is no such context, or it cannot be used. The message names file, field and remedy.
    """
    merged = merge(_kubeconfig_paths(kubeconfig), Files())
    name = choice.context or merged.current
    entry = merged.contexts.get(name) if name else Entry()  # without a name, an empty context
    # If the named context does not exist, `entry` is None. That is an error even in a pod, raised below.
    if pod is not None and not kubeconfig and entry is not None and not entry.text("cluster"):
        namespace = entry.text("namespace") or pod.namespace
        return pod_context(attrs.evolve(pod, namespace=namespace), choice)
    if not merged.existing_paths:
        why = _why_no_kubeconfig(kubeconfig, in_pod=pod is not None)
        raise NoKubeconfig(f"no kubeconfig found: {why}; {kubeconfig_advice()}")
    return resolve(merged, choice)


def _kubeconfig_paths(kubeconfig: str | None) -> list[str]:
    if kubeconfig:
        return [kubeconfig]
    if os.environ.get("KUBECONFIG"):
        return listed_paths()
    # pathlib raises for an account without a home.
    return [os.path.expanduser("~/.kube/config")]  # noqa: PTH111


def _why_no_kubeconfig(kubeconfig: str | None, *, in_pod: bool) -> str:
    if kubeconfig:
        return f"{kubeconfig} does not exist"
    variable = os.environ.get("KUBECONFIG")
    why = f"no file in $KUBECONFIG exists ({variable})" if variable else "there is no ~/.kube/config"
    return why if in_pod else f"{why}, and this process does not run in a pod"


def may_have_admin_kubeconfig(distributions: Iterable[Distribution] = DISTRIBUTIONS) -> bool:
    """Whether the kubectl of a distribution such as k3s may find a kubeconfig here that we do not use."""
    paths = [each.admin_kubeconfig for each in distributions if each.admin_kubeconfig]
    return not os.environ.get("KUBECONFIG") and not all(map(is_missing, paths))


def kubeconfig_advice(distributions: Iterable[Distribution] = DISTRIBUTIONS) -> str:
    """Return the advice for a user without a kubeconfig.

    The advice names the admin kubeconfigs that distributions such as k0s have on this host.
    These files are never used unless the user asks: the user may mean another cluster.
    """
    advice = ["name a kubeconfig with --kubeconfig"]
    for distribution in distributions:
        name = distribution.name
        path = distribution.admin_kubeconfig
        if not path:
            continue
        try:
            Path(path).open("rb").close()
        except PermissionError:
            # If this user cannot enter the folder, the file may not exist: a worker Node has no such file.
            has = "has" if os.path.exists(path) else "may have"
            copy_path = f"~/{name.lower()}.kubeconfig"
            command = f'sudo install -m 600 -o "$USER" {path} {copy_path} && export KUBECONFIG={copy_path}'
            advice.append(f"{name} {has} one in {path}, which you cannot read; to use a copy: {command}")
        except OSError:
            continue
        else:
            advice.append(f"{name} has one on this host; to use it: export KUBECONFIG={path}")
    return "; ".join(advice)


def pod_context(pod: InCluster, choice: ContextChoice) -> Context:
    """Return the context of a pod's ServiceAccount. Raise NoCluster if its files cannot be used."""
    merged = Merged()
    merged.add(Entry(pod.kubeconfig, "the ServiceAccount of this pod"))
    context = resolve(merged, attrs.evolve(choice, context=None))
    # The context has no name that the user knows, so messages show its origin instead.
    return attrs.evolve(context, name="", namespace=pod.namespace)


def resolve(merged: Merged, choice: ContextChoice) -> Context:
    """Return the chosen context of merged kubeconfigs. Raise NoCluster if it is missing or cannot be used."""
    name = choice.context or merged.current
    origin = ", ".join(merged.existing_paths)
    if name not in merged.contexts:
        raise NoCluster(f"{origin} {_why_no_context(merged, choice)}")
    entry = merged.contexts[name]
    cluster = merged.clusters.get(entry.text("cluster"))
    if cluster is None:
        known = join_first_names(merged.clusters, 20) or "none"
        raise entry.invalid_field_error(
            "cluster", f"no cluster is called {entry.text('cluster')!r}; there are: {known}"
        )
    if entry.text("namespace") in (".", ".."):
        raise entry.invalid_field_error("namespace", "write the name of a namespace")
    user = merged.users.get(entry.text("user"), Entry())
    server = _server(cluster)
    context = Context(
        name=name,
        origin=origin,
        files=merged.files,
        server=server,
        namespace=entry.text("namespace") or "default",
        proxy=_proxy(cluster) or proxy_of_environment(server),
        headers=_impersonation_headers(user, choice),
    )
    if server.startswith("https:"):
        return _with_credentials(_with_tls(context, cluster), cluster, user)
    # Without TLS, credentials never leave this machine.
    if is_loopback(server) and not context.proxy:
        return _with_credentials(context, cluster, user)
    return context


def _why_no_context(merged: Merged, choice: ContextChoice) -> str:
    """Return the message for a missing context, to follow the names of the kubeconfig files."""
    if not merged.contexts:
        return "has no contexts; name another kubeconfig with --kubeconfig"
    name = choice.context or merged.current
    missing = f"context {name!r}" if name else "current-context"
    # If the user has chosen a context, name no flag: the user may have used another, such as --child-context.
    how = "" if choice.context else " with --context"
    return f"has no {missing}; choose one of these{how}: {join_first_names(merged.contexts, 20)}"


def _server(cluster: Entry) -> str:
    text = cluster.text("server")
    url = text if "://" in text else f"http://{text}"
    if not is_url(url, "http", "https") or "@" in urlsplit(url).netloc:
        raise cluster.invalid_field_error("server", "write an address such as https://api.example.com:6443")
    return urlsplit(url)._replace(query="", fragment="").geturl()


def _proxy(cluster: Entry) -> str:
    url = cluster.text("proxy-url")
    if url and not is_proxy_url(url):
        raise cluster.invalid_field_error(
            "proxy-url", "write a URL that begins with http://, https:// or socks5://"
        )
    return url


def _impersonation_headers(user: Entry, choice: ContextChoice) -> tuple[tuple[str, str], ...]:
    """Return the headers of "User impersonation" in kubernetes.io/docs/reference/access-authn-authz."""
    name = choice.acting_as or user.text("as")
    extra = user.part("as-user-extra")
    fields = [("User", name), ("Uid", user.text("as-uid"))]
    fields += [("Group", group) for group in choice.groups or user.texts("as-groups")]
    for key in extra.fields:
        escaped_key = quote(str(key), safe="", errors="replace")
        fields += [(f"Extra-{escaped_key}", value) for value in extra.texts(key)]
    headers = tuple((f"Impersonate-{header}", value) for header, value in fields if value)
    if headers and not name:
        raise NoCluster("groups, a uid and extra fields can only be impersonated with a user; add --as USER")
    for _, value in headers:
        if not value.isprintable():
            raise NoCluster(f"{value!r} cannot be impersonated; remove its control characters")
    return headers


def _with_tls(context: Context, cluster: Entry) -> Context:
    authority = _pem(cluster, "certificate-authority", context.files)
    insecure = cluster.flag("insecure-skip-tls-verify")
    if insecure and authority.content:
        raise cluster.invalid_field_error(
            "insecure-skip-tls-verify", "remove either this or the certificate authority"
        )
    name = cluster.text("tls-server-name") or None
    return attrs.evolve(context, authority=authority, insecure=insecure, tls_server_name=name)


def _with_credentials(context: Context, cluster: Entry, user: Entry) -> Context:
    certificate = _pem(user, "client-certificate", context.files)
    key = _pem(user, "client-key", context.files) if certificate.content else Pem()
    # OpenSSL would ask for the password of an encrypted key on the terminal.
    if certificate.content and (not key.content or b"ENCRYPTED" in key.content):
        raise user.invalid_field_error(
            "client-key", "the client certificate needs its key, without a password"
        )
    context = attrs.evolve(context, certificate=certificate, key=key)
    token = _token(user, context.files)
    plugin = plugin_of(user, cluster, context.authority.content)
    if user.text("username"):
        if token:
            raise user.invalid_field_error("username", "remove either this or the token")
        pair = f"{user.text('username')}:{user.text('password')}"
        return attrs.evolve(context, scheme="Basic", token=base64.b64encode(pair.encode()).decode())
    if token or certificate.content:
        return attrs.evolve(context, token=token, token_file=user.path("tokenFile"))
    return attrs.evolve(context, plugin=plugin)


def _token(user: Entry, files: Files) -> str:
    """Return the token in `tokenFile`, else `token`, else that of the auth-provider oidc; else ""."""
    field_to_blame = "token"
    token = user.text("token")
    provider = user.part("auth-provider")
    if provider.fields:
        token = token or provider.part("config").text("id-token")
        if provider.text("name") != "oidc" or not token:
            raise user.invalid_field_error(
                "auth-provider", "only oidc with an id-token is supported; use an exec plugin"
            )
    if path := user.path("tokenFile"):
        field_to_blame = "tokenFile"
        try:
            token = _read_named_file(user, "tokenFile", path, files).decode(errors="replace")
        except NoCluster:
            if not token:
                raise
    if not is_one_word(token.strip()):
        raise user.invalid_field_error(field_to_blame, "a token is one word of printable ASCII")
    return token.strip()


def _pem(entry: Entry, field: str, files: Files) -> Pem:
    path = entry.path(field)
    inline = entry.text(f"{field}-data")
    if path and inline:
        raise entry.invalid_field_error(field, f"remove either this or {field}-data")
    if path:
        return Pem(_read_named_file(entry, field, path, files), path)
    try:
        return Pem(base64.b64decode("".join(inline.split()), validate=True))
    except ValueError:
        raise entry.invalid_field_error(f"{field}-data", "write the PEM text in base64") from None


def _read_named_file(entry: Entry, field: str, path: Path, files: Files) -> bytes:
    try:
        content = files.read(path)
    except OSError as error:
        remedy = f"{path} cannot be read: {error.strerror}; check the path and its permissions"
        raise entry.invalid_field_error(field, remedy) from error
    if not content.strip():
        raise entry.invalid_field_error(field, f"{path} is empty; restore it")
    return content
