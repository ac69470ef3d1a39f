"""The part of integration/hosts/test_agent_downloads.py that other tests use too."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from support.harness import DEADLINE_S

ARCHIVE = "chronos-agent-9.9.9-linux-amd64.tar.gz"
CONTENT = bytes(range(256)) * 4096
SCRIPT = f'# {ARCHIVE} chronos-agent-9.9.9-linux-arm64.tar.gz\necho "$@"\nread -r token\necho "$token"\nexit "${{CODE:-0}}"\n'


def fill(folder, script=SCRIPT):
    folder.mkdir(exist_ok=True)
    (folder / "install.sh").write_text(script)
    (folder / ARCHIVE).write_bytes(CONTENT)


def serve(node, **more):
    """Before the start. Returns the node's folder, which does not exist yet."""
    node.environment |= {"CHRONOS_AGENTS_ADDRESS": "127.0.0.1:0", "CHRONOS_AGENTS_INSTALL_DIRECTORY": str(node.work / "agents"), **more}
    return node.work / "agents"


def on_a_bare_host(line, fetcher="curl", **environment):
    """Runs the line with busybox and one program that downloads. It must leave no file behind."""
    with tempfile.TemporaryDirectory() as tools, tempfile.TemporaryDirectory(prefix="with space ") as temporary:
        for name in ("sh", "mktemp", "rm", "id", "sha256sum"):
            os.symlink(shutil.which("busybox"), f"{tools}/{name}")
        os.symlink(shutil.which("busybox" if fetcher == "wget" else fetcher), f"{tools}/{fetcher}")
        Path(tools, "sudo").write_text('#!/bin/sh\nexec "$@"\n')
        Path(tools, "sudo").chmod(0o755)
        done = subprocess.run([f"{tools}/sh"], input=line, env={"PATH": tools, "TMPDIR": temporary, **environment}, capture_output=True, text=True, timeout=DEADLINE_S)
        assert not os.listdir(temporary)
        return done
