"""Debian 12 has Dovecot 2.3, and Debian 13 has 2.4, whose configuration has another syntax."""

import functools
import pathlib
import subprocess

PROGRAM = "/usr/sbin/dovecot"
VERSIONS_24 = "dovecot_config_version = 2.4.0\ndovecot_storage_version = 2.4.0\n"  # a configuration must begin with these


@functools.cache
def is_24():
    return pathlib.Path(PROGRAM).exists() and not subprocess.check_output([PROGRAM, "--version"]).startswith(b"2.3.")


def configuration(common, v23, v24):
    """Returns a whole configuration for the installed version."""
    return VERSIONS_24 + common + v24 if is_24() else common + v23
