"""The servers of one run of bench/run, each created when a row first needs it."""

import contextlib
import pathlib
import tempfile

import dovecot24
import inbound
import servers
from cyrus import Cyrus
from results import POSTHORN, Results

COLUMNS = {  # by the name on the command line, in the order of measurement
    "dovecot": "Dovecot 2.3",
    "dovecot-2.4": "Dovecot 2.4",
    "dovecot-fts": "Dovecot 2.3, Xapian",
    "cyrus": "Cyrus",
    "postfix": "Postfix",
    "posthorn": POSTHORN,
}
OPTIONAL = ("dovecot-2.4", "dovecot-fts")

Server = servers.Posthorn | servers.Dovecot | servers.Postfix | Cyrus


class Lineup(contextlib.ExitStack):
    """Leaving the context stops the servers and deletes their mail."""

    def __init__(self, results: Results, directory: pathlib.Path, trixie: pathlib.Path) -> None:
        super().__init__()
        self.results = results
        self.trixie = trixie.resolve()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="posthorn-bench.", dir=directory)))
        self.folder.chmod(0o755)  # the servers run as other users
        self.started: dict[tuple[str, str], Server | None] = {}  # None: it failed to start
        self.configurations: dict[str, str] = {}

    def construct(self, name: str, variant: str, folder: pathlib.Path) -> Server:
        if name == "posthorn":
            return servers.Posthorn(name, folder, inbound.POSTHORN_SETTINGS if variant == "inbound" else "")
        if name == "postfix":
            return (inbound.PostfixStack if variant == "inbound" else servers.Postfix)(name, folder)
        if name == "cyrus":
            return Cyrus(name, folder)
        if name == "dovecot-2.4":
            dovecot24.prepare(self.trixie)
            return dovecot24.Dovecot24(name, folder, variant, self.trixie)
        settings = servers.DOVECOT_INDEX if name == "dovecot-fts" else servers.DOVECOT_VARIANTS[variant]
        return servers.Dovecot(name, folder, settings.replace("{folder}", str(folder)))

    def create(self, name: str, variant: str) -> Server:
        """Returns a new server, which the caller starts and stops."""
        folder = self.folder / f"{name}-{variant}".removesuffix("-")
        folder.mkdir()
        server = self.construct(name, variant, folder)
        version, versions = server.version().strip(), self.results.versions
        versions[COLUMNS[name]] = max(version, versions.get(COLUMNS[name], ""), key=len)  # PostfixStack adds its milters
        self.configurations[folder.name] = server.config_text()
        return server

    def running(self, name: str, variant: str) -> Server:
        """Returns a running server that rows share. Only Dovecot has variants."""
        key = name, variant if name.startswith("dovecot") else ""
        if key not in self.started:
            self.started[key] = None
            server = self.create(*key)
            self.callback(self.stop, server)
            server.start()
            self.started[key] = server
        if self.started[key] is None:
            raise RuntimeError("the server did not start")
        return self.started[key]

    def stop(self, server: Server) -> None:
        with self.results.attempt(f"stopping {server.name}"):
            server.stop()
