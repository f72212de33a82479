"""TLS with the key of a test's node, for mocks that speak for it."""

import socket
import ssl
import subprocess

from case import CLIENT_S


def tls_context(node, side, protocol):
    key, certificate = node.data / "node.key", node.folder / "node.crt"
    subprocess.run(["openssl", "req", "-x509", "-key", key, "-subj", "/CN=node", "-out", certificate], check=True)
    context = ssl.SSLContext(side)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(certificate, key)
    context.set_alpn_protocols([protocol])
    return context


def dial_as(node, server, protocol):
    """Returns a connection to the server's peer port."""
    context = tls_context(node, ssl.PROTOCOL_TLS_CLIENT, protocol)
    return context.wrap_socket(socket.create_connection(("127.0.0.1", server.peers_port), CLIENT_S))


def accept_as(node, listener, protocol):
    """Returns the next connection of the listening socket."""
    context = tls_context(node, ssl.PROTOCOL_TLS_SERVER, protocol)
    plain = listener.accept()[0]
    plain.settimeout(CLIENT_S)
    return context.wrap_socket(plain, server_side=True)
