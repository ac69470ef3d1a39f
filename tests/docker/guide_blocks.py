"""The blocks of docs/guides/container-cron.md, a shell that runs them, and a stand-in for the image of Chronos."""
import os
import re
import shutil
import subprocess
from pathlib import Path

import engine
from engine import WORK, call
from support.harness import BUILD

ROOT = Path(__file__).resolve().parents[2]
GUIDE = (ROOT / "docs/guides/container-cron.md").read_text()
BLOCKS = re.findall(r"```\w+\n(.*?)```", GUIDE, re.DOTALL)
CRONTAB, DOCKERFILE, START, LOOK, _, ALPINE, COMPOSE, JOBS, UP, PREVIEW, SWAP, FOR_ALL, WITH_PROXY = BLOCKS
PLUGINS = ("chronos-shell-guardian", "storage_lmdb.so", *(f"executor_{name}.so" for name in ("shell", "http", "smtp", "container")))
PROGRAMS = ["bin/chronos", "bin/chronosctl", "lib/chronos/chronos-supervisor", "lib/chronos/chronos-docker-jobs",
            *(f"lib/chronos/plugins/{name}" for name in PLUGINS)]
# install.sh brings Compose as a program of its own.
PRELUDE = 'docker() { if [ "$1" = compose ]; then shift; docker-compose "$@"; else command docker "$@"; fi; }\n'


def shell(script):
    environment = {"PATH": os.environ["PATH"], "HOME": str(WORK), "DOCKER_HOST": engine.DOCKER[2], "ALERT_URL": "http://127.0.0.1:1/"}
    done = subprocess.run(["sh", "-ec", PRELUDE + script], cwd=WORK / "shop", env=environment, text=True, check=False, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


def side_of(diff, sign):
    """The old ("-") or the new ("+") text of a block that shows a change."""
    return "".join(line[1:] for line in diff.splitlines(True) if line[0] in (" ", sign))


def changed(text, diff):
    """Applies a block that shows only some lines of the service `cron`."""
    lines = text.splitlines(True)
    at = 0
    for line in diff.splitlines(True):
        if line[0] == "+":
            lines.insert(at, line[1:])
        else:
            at = lines.index(line[1:], at)
        if line[0] == "-":
            del lines[at]
        else:
            at += 1
    return "".join(lines)


def copy(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def make_chronos_image(root):
    """Adds this build and its libraries to a root that has BusyBox."""
    for name in ("mkdir", "chown"):
        (root / "bin" / name).symlink_to("busybox")
    (root / "etc/passwd").write_text("root:x:0:0::/:/bin/sh\n")
    for library in set(re.findall(r"(/\S+) \(0x", call("ldd", *(BUILD / name for name in PROGRAMS)).decode())):
        copy(library, root / library[1:])

    for name in PROGRAMS:
        copy(BUILD / name, root / "usr" / name)
    copy(ROOT / "packaging/container/chronos.yaml", root / "etc/chronos/chronos.yaml")
    (root / "var/lib/chronos").mkdir(mode=0o750, parents=True)
    os.chown(root / "var/lib/chronos", 10001, 10001)

    dockerfile = (ROOT / "packaging/container/Dockerfile").read_text().replace('"/usr/bin/tini", "--", ', "")
    changes = " ".join(f"--change '{line}'" for line in re.findall("^(?:USER|VOLUME|ENTRYPOINT|WORKDIR /var).*", dockerfile, re.MULTILINE))
    shell(f"tar -C {root} -c . | docker import {changes} - {re.search(r'image: (chronos:.*)', COMPOSE)[1]}")
