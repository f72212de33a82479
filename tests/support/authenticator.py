"""A WebAuthn authenticator and its browser, after sections 5.8.1 and 6.1 of the specification.  openssl(1) signs."""

import base64
import hashlib
import json
import os
import struct
import tempfile

from support.ca import openssl

PRESENT, VERIFIED, BACKUP_ELIGIBLE, BACKED_UP, HAS_CREDENTIAL = 0x01, 0x04, 0x08, 0x10, 0x40
KEYS = {"ES256": ("EC", "-pkeyopt", "group:P-256"), "EdDSA": ("ED25519",), "RS256": ("RSA",),
        "P-384": ("EC", "-pkeyopt", "group:P-384"), "RSA-1024": ("RSA", "-pkeyopt", "bits:1024")}


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Passkey:
    """One credential.  In its methods, `changes` replace members of the client data."""

    def __init__(self, algorithm="ES256", flags=PRESENT | VERIFIED):
        self.algorithm, self.flags = algorithm, flags
        self.key = openssl("genpkey", "-algorithm", *KEYS[algorithm])
        self.id = os.urandom(32)
        self.counter = 0
        self.handle = None

    def data(self, rp_id, flags):
        self.counter += 1
        return hashlib.sha256(rp_id.encode()).digest() + struct.pack(">BI", flags, self.counter)

    @staticmethod
    def client_data(kind, options, browser, changes):
        return json.dumps({"type": kind, "challenge": options["challenge"], "crossOrigin": False,
                           "origin": f"https://{browser.host}:{browser.port}"} | changes).encode()

    def create(self, browser, options, **changes):
        """Returns the members for /api/passkey/add.  The COSE key is an empty map, as the node does not read it."""
        self.handle = options["user"]["id"]
        data = self.data(options["rp"]["id"], self.flags | HAS_CREDENTIAL) + bytes(16) + struct.pack(">H", len(self.id))
        return {"user_handle": self.handle, "authenticator_data": encode(data + self.id + b"\xa0"),
                "client_data": encode(self.client_data("webauthn.create", options, browser, changes)),
                "public_key": encode(openssl("pkey", "-pubout", "-outform", "DER", given=self.key))}

    def sign(self, browser, options=None, **changes):
        """Returns the members for /api/login."""
        options = options or browser.post("/api/passkey/challenge", {})[1]
        data, client = self.data(options["rpId"], self.flags), self.client_data("webauthn.get", options, browser, changes)
        with tempfile.NamedTemporaryFile(buffering=0) as signed:
            signed.write(data + hashlib.sha256(client).digest())
            signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", "/dev/stdin", "-in", signed.name,
                                *(() if self.algorithm == "EdDSA" else ("-digest", "sha256")), given=self.key)
        return {"credential": encode(self.id), "user_handle": self.handle, "client_data": encode(client),
                "authenticator_data": encode(data), "signature": encode(signature)}

    def add(self, browser, name="phone"):
        """Registers the passkey in a browser that has just logged in."""
        status, options = browser.post("/api/passkey/prepare", {})
        assert status == 200, options
        status, answer = browser.post("/api/passkey/add", {"name": name, **self.create(browser, options)})
        assert status == 200, answer
        return self
