"""The source of `chronos --jobs docker:` with 200 containers that do not change, under a real Docker: `labels.py [CONTAINERS [SECONDS]]`.

Prints lines of JSON. The aims: less than 1 % of a core, and no write. The engine runs in user-mode Linux, whose system calls are slow, so the
figure is an upper bound. Each container has a job, and is created but not started."""
import json
import os
import re
import subprocess
import sys
import time
import unittest
from pathlib import Path

import measured_build  # noqa: F401 (it refuses a build without optimisation)

sys.path.append(str(Path(__file__).resolve().parents[1] / "docker"))
import engine
from support.cases import container as containers
from support.file_node import FileNode
from support.harness import wait_for

CORE_PERCENT = 1
COUNT, SECONDS = (int(os.environ.get(name, default)) for name, default in (("CONTAINERS", 200), ("SECONDS_MEASURED", 120)))


def report(name: str, value: float, unit: str, met: bool | None = None) -> None:
    print(json.dumps({"name": f"labels_{name}", "value": round(value, 3), "unit": unit, "containers": COUNT, **({} if met is None else {"met": met})}))


def create(number: int) -> None:
    labels = {"com.docker.compose.project": "shop", "com.docker.compose.service": f"app{number}", "com.docker.compose.oneoff": "False",
              "com.docker.compose.config-hash": "0" * 64, "com.docker.compose.container-number": "1", "ofelia.enabled": "true",
              "ofelia.job-exec.dump.schedule": "0 0 0 29 2 *", "ofelia.job-exec.dump.command": "sh -c 'dump > /backup/all.sql'"}
    engine.call(*engine.DOCKER, "create", "--network", "none", *(f"--label={key}={value}" for key, value in labels.items()), "empty", "none")


def cpu_s(pid: int) -> float:
    user, system = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def files(node: FileNode) -> set[tuple[Path, int, int]]:
    """Without `alive`, which each node touches."""
    paths = [path for path in (node.log_path, *node.data_dir.rglob("*")) if path.name != "alive"]
    return {(path, path.stat().st_ino, path.stat().st_mtime_ns) for path in paths}


def measure() -> None:
    engine.WORK.mkdir()
    engine.call("ip", "link", "set", "lo", "up")
    containers.mount_own_folders()
    engine.start_docker()
    engine.call(*engine.DOCKER, "import", "-", "empty", text=engine.call("tar", "-c", "-C", engine.WORK, "daemon.json"))
    for number in range(COUNT):
        create(number)

    with FileNode(None, arguments=["--jobs", "docker:"], config=f"executors: {{container: {{socket: {engine.WORK}/docker.sock}}}}\n") as node:
        wait_for(lambda: len(node.jobs()) == COUNT, "the jobs")
        time.sleep(15)  # the node checks the new jobs
        pids = {"source": int(subprocess.check_output(["pgrep", "-P", str(node.process.pid), "chronos-docker"])), "node": node.process.pid,
                "engine": int((engine.WORK / "docker.pid").read_text())}
        before, written = {name: cpu_s(pid) for name, pid in pids.items()}, files(node)
        time.sleep(SECONDS)
        for name, pid in pids.items():
            percent = 100 * (cpu_s(pid) - before[name]) / SECONDS
            report(f"{name}_cpu", percent, "% of a core", percent < CORE_PERCENT if name == "source" else None)
        changed = files(node) - written
        report("written", len(changed), "files", not changed)
        report("source_memory", int(re.findall(r"RssAnon:\s+(\d+)", Path(f"/proc/{pids['source']}/status").read_text())[0]) / 1024, "MiB")


if os.environ.get("IN_MACHINE"):
    try:
        measure()
    finally:
        unittest.doModuleCleanups()
else:
    sizes = dict(zip(("CONTAINERS", "SECONDS_MEASURED"), sys.argv[1:]))
    del sys.argv[1:]
    sys.exit(engine.run_in_machine(__file__, memory="2G", **sizes))
