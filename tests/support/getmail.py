"""Runs Debian's getmail without a race of its own; COMMAND replaces the program's name.

getmail 6.18 installs its SIGCHLD handler only after it has forked the delivery.  If that child exits first, as it may on a busy
machine, getmail waits for minutes and never records what it has fetched.
"""

import os
import runpy
import shutil

COMMAND = ("/usr/bin/python3", "-P", __file__)


def main():
    import getmailcore.baseclasses  # only Debian's Python has it

    if getmailcore.__version__.startswith("6.18."):
        forking = getmailcore.baseclasses.ForkingBase
        forking._prepare_child = lambda _: None
        forking._wait_for_child = lambda _, pid: os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    runpy.run_path(shutil.which("getmail"), run_name="__main__")


if __name__ == "__main__":
    main()
