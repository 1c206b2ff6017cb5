"""The proxy for a server, by the rules of Go's net/http (golang.org/x/net/http/httpproxy)."""

import ipaddress
import os
import re
from typing import Final
from urllib.parse import urlsplit

from fivespot.adapters.kube.client.errors import NoCluster

_PORTS: Final = {"http": 80, "https": 443, "socks5": 1080, "socks5h": 1080}
_WITH_PORT: Final = re.compile(r"(\[.*\]|[^:]*):([^:]*)")


def host_and_port(url: str) -> tuple[str, int]:
    """Return the host of a server's or proxy's URL, and its port or that of its scheme."""
    parts = urlsplit(url)
    return parts.hostname or "", parts.port or _PORTS[parts.scheme]


def is_url(text: str, *schemes: str) -> bool:
    """Return whether a text is a URL with a host and one of the schemes.

    It must have no space, no backslash, and no control character from U+0000 to U+001F.
    """
    try:
        return (
            urlsplit(text).scheme in schemes and all(host_and_port(text)) and not re.search(r"[\0- \\]", text)
        )
    except ValueError:
        return False


def is_proxy_url(text: str) -> bool:
    """Return whether a text is the URL of an HTTP, HTTPS or SOCKS5 proxy."""
    schemes = _PORTS.keys()
    return is_url(text, *schemes)


def is_loopback(server: str) -> bool:
    """Return whether a URL names localhost or a loopback address."""
    host, port = host_and_port(server)
    return host == "localhost" or _matches("127.0.0.0/8", host, port) or _matches("::1", host, port)


def proxy_of_environment(server: str) -> str | None:
    """Return the proxy that HTTPS_PROXY or HTTP_PROXY names; None for loopback, and for servers in NO_PROXY.

    Raises:
        NoCluster: the variable's value is not the address of a proxy.
    """
    variable = f"{urlsplit(server).scheme}_proxy"
    proxy = os.environ.get(variable.upper()) or os.environ.get(variable)
    no_proxy = os.environ.get("NO_PROXY") or os.environ.get("no_proxy") or ""
    host, port = host_and_port(server)
    exemptions = (entry.strip() for entry in no_proxy.lower().split(","))
    if not proxy or is_loopback(server) or any(_matches(entry, host, port) for entry in exemptions):
        return None
    url = proxy if "://" in proxy else f"http://{proxy}"
    if not is_proxy_url(url):
        message = f"${variable.upper()} is not the address of a proxy; write one such as http://proxy:3128"
        raise NoCluster(message)
    return url


def _matches(entry: str, host: str, port: int) -> bool:
    """Whether a NO_PROXY entry covers a server: `*`, a network, or an address or domain (port optional)."""
    if entry == "*":
        return True
    if with_port := _WITH_PORT.fullmatch(entry):
        entry_host, entry_port = with_port.groups()
        if entry_port not in ("", str(port)):
            return False
        entry = entry_host.strip("[]")
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return _is_in_domain(host, entry)
    try:
        network = ipaddress.ip_network(entry, strict=False)
    except ValueError:
        return False
    # An IPv6 address such as ::ffff:10.0.0.1 counts as the IPv4 address that it contains.
    return (getattr(address, "ipv4_mapped", None) or address) in network


def _is_in_domain(host: str, pattern: str) -> bool:
    """Whether a domain `pattern` of NO_PROXY covers `host`.

    `example.com` covers that host and its subdomains. `.example.com` and `*.example.com` cover only the
    subdomains.
    """
    domain = pattern.removeprefix("*") if pattern.startswith("*.") else pattern
    return bool(domain) and (host == domain or host.endswith(f".{domain.removeprefix('.')}"))
