"""A test CA, trusted only by nodes that are started with serve_env=authority.env."""

import ssl
import subprocess

KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "90")


def openssl(*words, given=b""):
    return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True).stdout


class Authority:
    def __init__(self, folder):
        """The directory must be world-readable, because the node runs as another user."""
        self.folder = folder
        self.ca = folder / "ca.pem"
        self.env = {"SSL_CERT_FILE": str(self.ca)}
        openssl("req", "-x509", *KEY, "-subj", "/CN=a CA for tests", "-addext", "keyUsage=critical,keyCertSign",
                "-keyout", folder / "ca.key", "-out", self.ca)

    def certify(self, name, *others):
        """Issues a server certificate for these names; returns the files (certificate, key)."""
        key, pem = self.folder / f"{name}.key", self.folder / f"{name}.pem"
        names = ",".join(f"DNS:{each}" for each in (name, *others))
        openssl("req", "-x509", "-CA", self.ca, "-CAkey", self.folder / "ca.key", *KEY, "-subj", f"/CN={name}",
                "-addext", f"subjectAltName={names}", "-addext", "basicConstraints=critical,CA:FALSE",
                "-keyout", key, "-out", pem)
        return pem, key

    def tls(self, name):
        """Returns a server TLS context with a certificate for the name."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.certify(name))
        return context
