"""The part of integration/pipelines/test_hooks.py that other tests use too."""
import os
import re
import subprocess
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, ROOT

MIB = 1 << 20


def key_file(folder):
    """Returns the configuration that names it."""
    path = Path(folder) / "keys"
    path.write_text(f"{1:064x}\n")
    path.chmod(0o600)
    return f"secrets: {{key_file: {path}}}\n"


def follow_guide(page, heading, node, folder, replaced=(), token=None):
    """Saves the job below this heading and runs its first commands; returns the path of the hook, and its secret."""
    guide = (ROOT / f"docs/guides/{page}.md").read_text().split(f"## {heading}\n")[1]
    job, commands = (re.search(rf"```{kind}\n(.*?)```", guide, re.S)[1] for kind in ("yaml", "sh"))
    for old, new in replaced:
        job = job.replace(old, new)
    (folder / re.search(r"`([\w-]+\.yaml)`", guide)[1]).write_text(job)
    environment = {"PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}", "CHRONOSCTL_SERVER": node.address(), **({"CHRONOS_TOKEN": token} if token else {})}
    commands += "chronosctl job get " + re.match(r"name: (.*)", job)[1]
    printed = subprocess.run(["sh", "-ec", commands], cwd=folder, env=environment, stdout=subprocess.PIPE, text=True, check=True, timeout=DEADLINE_S).stdout
    return re.search(r"/hook/\w{20,}", printed)[0], (folder / "secret.txt").read_text().strip()
