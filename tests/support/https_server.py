"""The base of the mock HTTPS servers on loopback that a node posts to."""

import http.server
import pathlib
import shutil
import tempfile
import threading

from support.ca import Authority

ALLOW = 'http {\n  allow_outbound = {"127.0.0.1"}\n}\n'


class HttpsServer(http.server.ThreadingHTTPServer):
    """Serves `origin` until the block ends.  A node needs `env` to trust it, and ALLOW to reach it."""

    request_queue_size = 64

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="posthorn-https."))
        self.folder.chmod(0o755)  # the node runs as another user
        authority = Authority(self.folder)
        self.env = authority.env
        self.socket = authority.tls("localhost").wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.origin = f"https://localhost:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
        shutil.rmtree(self.folder)
