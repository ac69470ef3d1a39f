"""For tests of rolling upgrades: builds a release from its commit, and compares the states of nodes. It needs a git clone with its history."""
import ctypes
import fcntl
import functools
import hashlib
import os
import re
import struct
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import NamedTuple

from support.harness import BUILD, ROOT, TestCase, wait_for
from support.members import Cluster

NEW = BUILD / "bin" / "chronos"
LEVEL = int(re.findall(r"\bFEATURE_LEVEL = (\d+)", (ROOT / "core/state/level.h").read_text())[0])  # of this build
PLUGINS = ("storage_lmdb", "executor_shell", "executor_http", "executor_smtp")  # those that a node loads by default
TABLE_META, TABLE_AUDIT = 10, 21
MEND = "run the test in a clone with its history: git fetch --unshallow"


class Release(NamedTuple):
    commit: str
    level: int


RELEASE_0_2 = Release("00c1a181bad66e421c9adfc6b3ad901e5692f7a6", 2)
RELEASE_0_3 = Release("5c9da8ce68977fd74752d2e7d3204939deec2947", 3)
RELEASE_0_4 = Release("9f311b7c53955d5bc9c4ac42045b24624f2ff0ee", 4)
RELEASE_0_5 = Release("5e015ff9055d51638b3285c7f514d71a1ebf79c1", 5)
RELEASE_0_6 = Release("d3c5616012cc4c9502008eba838e9e2f3b814ba1", 6)
RELEASE_0_7 = Release("08b94454defa802d1bba2decbf08676583e04fba", 7)
RELEASE_0_8 = Release("12afcc38d8b8a5ec6fb2a6d5f808eb7e9f978e79", 8)
NEWEST_RELEASE = Release("2d6bda1cc9d299e9ef8e4b6b31ba22f434c903b6", 9)


def git(*arguments):
    done = subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), *arguments], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE)
    if done.returncode != 0:
        raise AssertionError(f"git {' '.join(arguments)}: {done.stderr.decode().strip()} ({MEND})")
    return done


def compile_into(packed, commit, options, targets):
    """Writes an archive of the programs and plugins."""
    jobs = subprocess.check_output(["sh", ROOT / "packaging/parallelism.sh"], text=True).strip()
    with tempfile.TemporaryDirectory(prefix="chronos-release-") as folder:
        git("archive", "-o", f"{folder}/sources.tar", commit)
        steps = (["tar", "-xf", "sources.tar"], ["cmake", "-G", "Ninja", "-B", "build", *options], ["ninja", "-C", "build", "-j", jobs, *targets],
                 ["mkdir", "-p", "build/lib"], ["tar", "-cf", f"{packed}.new", "build/bin", "build/lib"])
        for step in steps:
            done = subprocess.run(step, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            if done.returncode != 0:
                raise AssertionError(f"{commit} cannot be built:\n{done.stdout.decode()[-4000:]}")
    os.rename(f"{packed}.new", packed)


def build(commit, *targets):
    """Builds the node of that commit and further targets, or takes them from the cache.

    Returns a folder with bin/ and lib/, which lasts as long as the test module."""
    return build_only(commit, ["chronos", *targets, *PLUGINS])


def build_only(commit, targets):
    options = ["-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS_DEBUG=-O0", "-DCHRONOS_TESTS=OFF", f"-DCHRONOS_PLUGINS={';'.join(PLUGINS)}"]
    system = [os.uname().machine, Path("/etc/os-release").read_text(), subprocess.check_output(["cc", "--version"])]
    key = hashlib.sha256(repr([git("rev-parse", commit).stdout, options, targets, system]).encode()).hexdigest()
    packed = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / f"chronos-tests/releases/{key}.tar"

    packed.parent.mkdir(parents=True, exist_ok=True)
    with open(packed.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another test may be building the same release
        if not packed.exists():
            compile_into(packed, commit, options, targets)

    folder = unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="chronos-upgrade-"))
    subprocess.run(["tar", "-xf", packed, "-C", folder], check=True)
    return Path(folder) / "build"


@functools.cache
def programs_of(release):
    """The paths of the node and the agent."""
    made = build(release.commit, "chronos-agent")
    return made / "bin/chronos", made / "lib/chronos/chronos-agent"


def take_snapshot(node):
    answer = node.post("/api/v1/cluster/snapshot", timeout=60)
    assert answer.status in (200, 201), answer
    return node.data_dir / "snapshots" / answer.json["id"]


def blocks_of(snapshot):
    """Decompressed; see "Snapshot file" in docs/internals/formats.md."""
    zstd = ctypes.CDLL("libzstd.so.1")
    at = 16 + struct.unpack_from("<I", snapshot, 12)[0]
    while True:
        stored, size = struct.unpack_from("<II", snapshot, at)
        if size == 0:
            return
        block = ctypes.create_string_buffer(size)
        assert zstd.ZSTD_decompress(block, ctypes.c_size_t(size), snapshot[at + 12:], ctypes.c_size_t(stored)) == size
        yield block.raw
        at += 12 + stored


def state_of(node):
    """The rows of a new snapshot as (table, key, row), without the tables that each snapshot changes."""
    assert node.get("/api/v1/jobs?consistent=true").status == 200
    data, rows, at = b"".join(blocks_of(take_snapshot(node).read_bytes())), set(), 0
    while at < len(data):
        table, key_size, row_size = struct.unpack_from("<BHI", data, at)
        key_at, row_at, at = at + 7, at + 7 + key_size, at + 7 + key_size + row_size
        if table not in (TABLE_META, TABLE_AUDIT):
            rows.add((table, data[key_at:row_at], data[row_at:at]))
    return rows


class UpgradeCase(TestCase):
    def found(self, old, extra=""):
        self.cluster = Cluster(extra=extra).with_elections()
        for node in self.cluster.nodes:
            node.program = old

    def at_level(self, level):
        wait_for(lambda: all(n.status()["feature_level"] == level for n in self.cluster.nodes), f"feature level {level}")

    def become(self, node, program):
        self.assertEqual(node.stop(), 0, node.log()[-2000:])
        node.program = program
        node.start()
        self.cluster.settle()

    def lead(self, node):
        if not node.status()["is_leader"]:
            answer = node.post("/api/v1/cluster/transfer-leadership", {"node_id": node.name})
            self.assertEqual(answer.status, 200, answer)
        self.assertIs(self.cluster.settle(), node)

    def states_agree(self, what):
        """In a quiet cluster. Returns the rows."""
        def while_unchanged():
            *states, again = map(state_of, [*self.cluster.nodes, self.cluster.nodes[0]])
            return states[0] == again and states
        first, *others = wait_for(while_unchanged, "a quiet cluster")
        for other in others:
            self.assertEqual(other, first, what)
        return first
