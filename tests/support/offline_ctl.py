"""The commands of chronosctl that need no node."""
import json
import os
import subprocess

from support.ctl import CTL
from support.harness import DEADLINE_S


def ctl(*words, stdin="", cwd=None):
    """Without a server: none listens on this port."""
    environment = {"CHRONOSCTL_SERVER": "127.0.0.1:1", **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
    return subprocess.run([CTL, *map(str, words)], input=stdin, capture_output=True, text=True, env=environment, cwd=cwd, timeout=DEADLINE_S)


def findings(text):
    """Those of validate, for one file."""
    done = ctl("validate", "-", "-o", "json", stdin=text)
    assert done.returncode in (0, 1) and done.stderr == "", (text, done)
    return json.loads(done.stdout)["findings"]
