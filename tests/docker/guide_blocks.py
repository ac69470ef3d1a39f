"""The blocks of docs/guides/container-cron.md, and a shell that runs them."""
import os
import re
import shutil
import subprocess
from pathlib import Path

import engine
from engine import WORK

ROOT = Path(__file__).resolve().parents[2]
BLOCKS = re.findall(r"```\w+\n(.*?)```", (ROOT / "docs/guides/container-cron.md").read_text(), re.DOTALL)
CRONTAB, DOCKERFILE, START, LOOK, _, ALPINE, COMPOSE, JOBS, UP = BLOCKS
# Debian 12 has Compose only as a program of its own.
PRELUDE = 'docker() { if [ "$1" = compose ]; then shift; docker-compose "$@"; else command docker "$@"; fi; }\n'


def shell(script):
    environment = {"PATH": os.environ["PATH"], "HOME": str(WORK), "DOCKER_HOST": engine.DOCKER[2], "ALERT_URL": "http://127.0.0.1:1/",
                   "COMPOSE_HTTP_TIMEOUT": "600"}
    done = subprocess.run(["sh", "-ec", PRELUDE + script], cwd=WORK / "shop", env=environment, text=True, check=False, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    return done.stdout


def copy(source, target):
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)
