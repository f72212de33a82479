"""Runs modules of web/src/ that need no browser."""

import json
import pathlib
import shutil
import subprocess
import unittest

SOURCES = pathlib.Path(__file__).parents[2] / "web" / "src"


def evaluate(module, expression, given=None):
    """Returns the value of a JavaScript expression, in which `m` is the module and `given` is that argument."""
    if not (shutil.which("node") and shutil.which("esbuild")):
        raise unittest.SkipTest("node or esbuild is not installed")
    source = (f"import * as m from {json.dumps(str(SOURCES / module))}; import fs from 'fs';"
              f"const given = JSON.parse(fs.readFileSync(0)); console.log(JSON.stringify({expression}))")
    code = subprocess.run(["esbuild", "--bundle", "--platform=node", "--format=esm"], input=source, text=True, check=True,
                          stdout=subprocess.PIPE).stdout
    return json.loads(subprocess.run(["node", "--input-type=module", "-e", code], input=json.dumps(given), text=True,
                                     check=True, stdout=subprocess.PIPE).stdout)
