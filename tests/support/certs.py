"""Certificates of clients, and the keys of a control plane."""

from collections.abc import Sequence

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from fivespot.cli.sandbox.apiserver import certs
from fivespot.cli.sandbox.apiserver.certs import Credential


def key_pair() -> Credential:
    """Return a key pair with a bare public key, to sign and verify ServiceAccount tokens."""
    key = certs.new_key()
    public = key.public_key().public_bytes(
        serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    return Credential(certificate=public, key=certs.pem(key))


class CertificateAuthority(certs.CertificateAuthority):
    """A certificate authority for servers and clients."""

    def client(self, user: str, groups: Sequence[str] = ()) -> Credential:
        """Return a certificate that authenticates a client to Kubernetes as `user` in `groups`."""
        # Use one attribute set per group. In a common set, the encoding would sort the groups.
        attributes = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in groups]
        attributes.append(x509.NameAttribute(NameOID.COMMON_NAME, user))
        return self._issue(x509.Name(attributes), ExtendedKeyUsageOID.CLIENT_AUTH)
