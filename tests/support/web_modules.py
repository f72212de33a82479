"""Runs modules of web/src/ that need no browser."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

SOURCES = pathlib.Path(__file__).parents[2] / "web" / "src"
# What modules ask of a browser while they are loaded.
BROWSER = """Object.assign(globalThis, { localStorage: { getItem() {} }, location: { hash: "" }, history: { state: 0 },
  addEventListener() {} });
Object.defineProperty(globalThis, "navigator", { value: { languages: ["en"] } });
"""


def evaluate(module, expression, given=None):
    """Returns the value of a JavaScript expression, in which `m` is the module, or several, and `given` is that argument."""
    if not (shutil.which("node") and shutil.which("esbuild")):
        raise unittest.SkipTest("node or esbuild is not installed")
    names = [module] if isinstance(module, str) else module
    imports = "".join(f"import * as m{i} from {json.dumps(str(SOURCES / name))};" for i, name in enumerate(names))
    source = (f"{imports} import fs from 'fs'; const m = {{{', '.join(f'...m{i}' for i in range(len(names)))}}};"
              f"const given = JSON.parse(fs.readFileSync(0)); console.log(JSON.stringify({expression}))")
    code = subprocess.run(["esbuild", "--bundle", "--platform=node", "--format=esm"], input=source, text=True, check=True,
                          stdout=subprocess.PIPE).stdout
    with tempfile.NamedTemporaryFile("w", suffix=".mjs") as script:
        script.write(BROWSER + code)
        script.flush()
        return json.loads(subprocess.run(["node", script.name], input=json.dumps(given), text=True, check=True,
                                         stdout=subprocess.PIPE).stdout)
