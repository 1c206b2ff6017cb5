"""Which certificates our TLS clients accept: the same on each Python.

As for kubectl and curl, an intermediate certificate may serve as the authority, and an authority needs no
extension for its key usage. Python's default context, which aiohttp and asyncio use, refuses the first before
3.13, and the second from then on. So each client brings a context from here.
"""

import ssl


def client_context(*, trusts_system: bool) -> ssl.SSLContext:
    """Return a context that verifies a server's chain, name and dates. The caller may add authorities."""
    return configure_trust(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), trusts_system=trusts_system)


def configure_trust(tls: ssl.SSLContext, *, trusts_system: bool) -> ssl.SSLContext:
    """Give a new `SSLContext` our rules, and with `trusts_system` the system's authorities. Return it."""
    tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if trusts_system:
        tls.load_default_certs()
    return tls
