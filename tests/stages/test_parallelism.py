"""packaging/parallelism.sh on a host with 64 CPUs, under the limits of containers."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "packaging/parallelism.sh"
GIB = 1 << 30


def parallelism(cgroups: str, limits: dict[str, object], *arguments: str, memory: int = 256 * GIB, cpus: int = 64) -> int:
    files = {f"sys/fs/cgroup/{name}": value for name, value in limits.items()}
    files.update({"proc/self/cgroup": cgroups, "proc/meminfo": f"MemTotal: {memory // 1024} kB", "nproc": f"#!/bin/sh\necho {cpus}"})
    with tempfile.TemporaryDirectory() as root:
        for name, value in files.items():
            Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            Path(root, name).write_text(f"{value}\n")
        Path(root, "nproc").chmod(0o755)
        environment = {"SYSTEM_ROOT": root, "PATH": f"{root}:{os.environ['PATH']}"}
        return int(subprocess.check_output(["sh", SCRIPT, *arguments], env=environment, stderr=subprocess.STDOUT))


class Parallelism(unittest.TestCase):
    def test_without_limits(self) -> None:
        self.assertEqual(parallelism("0::/", {"cpu.max": "max 100000", "memory.max": "max"}), 16)
        self.assertEqual(parallelism("0::/", {}, "4"), 4)
        self.assertEqual(parallelism("0::/", {}, cpus=3), 3)
        self.assertEqual(parallelism("0::/", {}, memory=GIB), 2)

    def test_cgroup_v2(self) -> None:
        self.assertEqual(parallelism("0::/", {"cpu.max": "200000 100000"}), 2)
        self.assertEqual(parallelism("0::/", {"cpu.max": "50000 100000"}), 1)
        self.assertEqual(parallelism("0::/", {"cpu.max": "800000 100000", "memory.max": 2 * GIB}), 4)
        self.assertEqual(parallelism("0::/pod/a:b", {"pod/memory.high": GIB, "pod/a:b/memory.max": 4 * GIB}), 2)

    def test_cgroup_v1_with_the_paths_of_the_host(self) -> None:
        cgroups = "4:memory:/docker/3f9c\n2:cpu,cpuacct:/docker/3f9c"
        for quota, memory, expected in ((-1, 2**63 - 4096, 16), (150000, 8 * GIB, 3), (-1, GIB, 2)):
            self.assertEqual(parallelism(cgroups, {"cpu,cpuacct/cpu.cfs_quota_us": quota, "cpu,cpuacct/cpu.cfs_period_us": 50000,
                                                   "memory/memory.limit_in_bytes": memory}), expected)


if __name__ == "__main__":
    unittest.main()
