"""A prepared DKIM key and prepared password hashes for the domain and the users of a fixture.

Generating them is most of the cost of a test node, and no command imports them unchanged, so prepared_secrets.c hands them
over.  They have full strength.  As many logins as there are users, with the password of a prepared hash, are not hashed again.
The node verifies all other logins, and generates all further keys and hashes itself.  It derives the key of a sealed
account once for each password and salt.
"""

import contextlib
import ctypes
import functools
import hashlib
import itertools
import os
import pathlib
import subprocess
from collections.abc import Collection, Iterator

from support.cache import cached_file
from support.preload import shared_object

SWITCH = "POSTHORN_TEST_PREPARED"  # tests/real sets it to 1; the demo and the benchmarks use the fixtures without it
ARGON2_COST = (2, 19456, 1)  # passes, KiB and lanes, as in lib/auth/password.h
key_numbers = itertools.cycle(range(8))  # the clusters of one test get different keys


def generate_key(directory: pathlib.Path) -> pathlib.Path:
    subprocess.run(["openssl", "genrsa", "-out", directory / "key", "2048"], check=True, capture_output=True)
    return directory / "key"


@functools.cache
def argon2id(password: bytes) -> str:
    size, salt, encoded = ctypes.c_size_t, os.urandom(16), ctypes.create_string_buffer(128)
    code = ctypes.CDLL("libargon2.so.1").argon2id_hash_encoded(
        *ARGON2_COST, password, size(len(password)), salt, size(len(salt)), size(32), encoded, size(len(encoded)))
    if code != 0:
        raise RuntimeError(f"argon2id_hash_encoded returned {code}")
    return encoded.value.decode()


@contextlib.contextmanager
def environment(base: dict[str, str], passwords: Collection[str], is_founder: bool) -> Iterator[dict[str, str]]:
    """Yields the environment for a node that starts within the context, and then gets a domain and users with `passwords`:
    by commands if it is the founder, and otherwise from its cluster."""
    if base.get(SWITCH) != "1":
        yield base
        return
    prepared = {f"PREPARED_{hashlib.sha256(each).hexdigest()}": argon2id(each) for each in map(str.encode, passwords)}
    prepared["PREPARED_LOGINS"] = str(len(passwords))
    if is_founder:
        prepared["PREPARED_HASHES"] = str(len(passwords))
        prepared["PREPARED_KEY"] = cached_file(f"dkim-{next(key_numbers)}.pem", generate_key).read_text()
    with shared_object("support/prepared_secrets.c") as library:
        yield base | prepared | {"LD_PRELOAD": f"{base.get('LD_PRELOAD', '')} {library}".strip()}
