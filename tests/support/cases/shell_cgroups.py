"""The part of integration/commands/test_shell_cgroups.py that other tests use too."""
import os
import re
import signal
import time
from contextlib import suppress
from pathlib import Path

from support.harness import Node, TestCase, wait_for
from support.cases.runs import alive

CONFIG = "scheduler: {grace: 1s}\n"


def children(pid):
    try:
        return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]
    except (FileNotFoundError, ProcessLookupError):  # it ended before the open, or before the read
        return []


def guardian_of(node):
    """The guardian of the newest supervisor: its child, or the keeper's newest child."""
    first, *_, supervisor = children(node.process.pid)
    return (children(supervisor) or children(first))[-1]


def cgroups_are_below(node):
    """None: there are no cgroups."""
    said = wait_for(lambda: re.search(r"each run has a cgroup below ([^ :]+)|runs have no cgroups", node.log()), "the log to say")
    return Path(said[1]) if said[1] else None


def home_of(node):
    """The directory of the runs' cgroups; None: there are no cgroups."""
    parent = cgroups_are_below(node)
    return parent and parent / re.search(r"chronos-runs-\w+", Path(f"/proc/{guardian_of(node)}/cgroup").read_text())[0]


class Case(TestCase):
    """`self.left` contains processes that a test may leave."""

    def setUp(self):
        self.left = []
        self.addCleanup(self.end_left)

    def end_left(self):
        for pid in self.left:
            if alive(pid):
                with suppress(ProcessLookupError):  # it ended just now
                    os.kill(pid, signal.SIGKILL)

    def started(self, **more):
        node = Node(CONFIG, **more)
        self.addCleanup(node.close)
        node.start()
        return node

    def pids(self, path, count):
        def written():
            lines = path.read_text().splitlines() if path.exists() else []
            return [int(line) for line in lines] if len(lines) >= count else None
        found = wait_for(written, f"{count} process ids in {path}")
        self.left += found
        return found

    def begin(self, node, name, command, count, **more):
        """Starts a run whose processes write `count` process ids to $IDS; returns the run and the ids."""
        path = node.work / f"{name}.pids"
        path.touch()
        path.chmod(0o666)
        node.work.chmod(0o755)
        node.create(name=name, schedule="@manually", executor="shell", config={"command": command, "env": {"IDS": str(path)}},
                    **more)
        run = node.trigger(name)
        return run, self.pids(path, count)

    def expect(self, pids, living):
        if living:
            time.sleep(0.3)  # waits, because the test checks that nothing happens
            self.assertEqual([alive(pid) for pid in pids], [True] * len(pids))
        else:
            wait_for(lambda: not any(alive(pid) for pid in pids), f"{pids} to end")

    def own_cgroup(self):
        """A directory for a node's cgroup, in which no other node of this machine cleans up; None: there is no cgroup v2."""
        home = home_of(self.started())
        if home is None:
            return None
        folder = home.parent / f"chronos-test-{os.getpid()}"
        folder.mkdir()
        self.addCleanup(self.remove, folder)
        return folder

    def delegated(self, user):
        """A cgroup that belongs to `user`, like the one that systemd creates for a unit with Delegate= and User=."""
        folder = self.own_cgroup()
        if folder is None:
            self.skipTest("no cgroup v2 here")
        for path in (folder, folder / "cgroup.procs", folder / "cgroup.subtree_control", folder / "cgroup.threads"):
            os.chown(path, user.pw_uid, user.pw_gid)
        return folder

    def remove(self, folder):
        self.end_left()

        def removed():
            for below, _, _ in os.walk(folder, topdown=False):
                try:
                    os.rmdir(below)
                except OSError:
                    pass
            return not folder.exists()
        wait_for(removed, f"{folder} to be empty")


# Starts a process in a new session and, as root, one with another user; the first process waits.
SESSION = "setsid sh -c 'echo $$ >> $IDS; exec sleep 1000' & "
