"""A command that writes numbered lines and a secret until a test ends it, and the checks of what became of it."""
import os
import tempfile
from pathlib import Path

from support.harness import wait_for

SECRET, MASK = "Vb3k-stays-off-the-disk", "********"
ENVIRONMENT = {"TOKEN": SECRET}  # of the node


def script(folder):
    """Exits with the number in FOLDER/end. A start while a process of an earlier one lives is noted in FOLDER/overlap."""
    return f"""exec 9>>{folder}/alive; flock -n 9 || touch {folder}/overlap
echo $CHRONOS_NODE_ID >>{folder}/starts
n=0
until [ -s {folder}/end ]; do n=$((n + 1)); echo "line $n ${{KEY:-}}"; echo $n >>{folder}/lines; sleep 0.05; done
echo "last $n"; exit $(cat {folder}/end)"""


def is_whole(output):
    """Whether no line is missing or doubled, and each secret is masked."""
    *lines, last = output.splitlines() or [""]
    return lines == [f"line {number} {MASK}" for number in range(1, len(lines) + 1)] and last == f"last {len(lines)}"


def files_with_secret(folder):
    found = []
    for path in Path(folder).rglob("*"):
        try:
            found += [path] if path.is_file() and SECRET.encode() in path.read_bytes() else []
        except FileNotFoundError:
            continue  # the node has replaced it meanwhile
    return found


class Counting:
    def __init__(self, case):
        self.folder = Path(case.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        self.config = {"command": script(self.folder), "env": {"KEY": "${env:TOKEN}"}}

    def job(self, name="count", **fields):
        return {"name": name, "schedule": "@manually", "executor": "shell", "config": self.config, **fields}

    def read(self, name):
        path = self.folder / name
        return path.read_text().split() if path.exists() else []

    def starts(self):
        return self.read("starts")

    def goes_on(self, lines=3):
        """Waits for further lines."""
        before = len(self.read("lines"))
        wait_for(lambda: len(self.read("lines")) >= before + lines, "the command to go on")

    def end(self, code=0):
        (self.folder / "end").write_text(str(code))

    def is_alive(self):
        """Whether any of its processes lives: they all inherit a descriptor with a lock."""
        path = self.folder / "alive"
        if not path.exists():
            return False
        status = path.stat()
        file = f"{os.major(status.st_dev):02x}:{os.minor(status.st_dev):02x}:{status.st_ino} "
        return file in Path("/proc/locks").read_text()

    def has_overlapped(self):
        return (self.folder / "overlap").exists()
