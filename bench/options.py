"""The options that the benchmark scripts share. Their docstrings describe them."""

import argparse
import os
import pathlib
import signal
import sys

from build import prepare
from results import Results

FOREVER_S = 86_400  # for waits that --timeout ends


def positive(text: str) -> int:
    """An argparse type that also accepts separators, as in 50,000."""
    digits = text.strip().replace(",", "").replace("_", "")
    if not digits.isdecimal() or int(digits) == 0:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive whole number")
    return int(digits)


def directory(text: str) -> pathlib.Path:
    if not pathlib.Path(text).is_dir():
        raise argparse.ArgumentTypeError(f"{text} is not a directory")
    return pathlib.Path(text).resolve()


def output_file(text: str) -> pathlib.Path:
    """An argparse type that checks the directory now, instead of after a long run."""
    path = pathlib.Path(text)
    if path.is_dir() or not os.access(path.parent, os.W_OK):
        raise argparse.ArgumentTypeError(f"cannot write {text}")
    return path.resolve()


def add_common_options(parser: argparse.ArgumentParser, timeout_s: int) -> None:
    parser.add_argument("--quick", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--json", type=output_file, help=argparse.SUPPRESS)
    parser.add_argument("--dir", type=directory, default="/var/tmp", help=argparse.SUPPRESS)
    parser.add_argument("--timeout", type=positive, default=timeout_s, help=argparse.SUPPRESS)


def begin(options: argparse.Namespace) -> Results:
    """Builds the programs and starts the results."""
    caveats = prepare() + ["--quick figures are not to be quoted"] * options.quick
    for number in signal.SIGINT, signal.SIGTERM:  # SystemExit stops the servers, without a traceback
        signal.signal(number, lambda *_: sys.exit("interrupted"))
    return Results.begin(options.dir, caveats, options.json)
