# ctest: tier=ci once release timeout=300
# ctest: tier=long part=everyday by=packaging/tests/run.sh
"""SIGKILL to subsets of the processes around a command, on a guest with systemd: no two copies of the command overlap. Needs root.

The gate tries a few subsets. With packages (`sh tests/run.sh long everyday`) or CHRONOS_TEST_SCALE=full, the test tries all."""
import itertools
import os
import random
import time
from contextlib import contextmanager

from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
HAS_PACKAGES = "SYSTEM" in os.environ
TRIES_ALL = HAS_PACKAGES or os.environ.get("CHRONOS_TEST_SCALE") == "full"
# The processes that clean up stand still for so long. An attempt that ends too early shows meanwhile; a slow machine can only hide it.
STALL_S = 2

NODE = {"daemon": "systemctl show -P MainPID chronos", "keeper": "pgrep -x keeper", "supervisor": "pgrep -x chronos-supervi",
        "guardian": "pgrep -x -u chronos guardian", "root guardian": "pgrep -x -u root guardian", "session": "pgrep -x chronos-session",
        "drain": "pgrep -x chronos-drain"}
AGENT = {"agent": "systemctl show -P MainPID chronos-agent", "run": "pgrep -x chronos-run", "guardian": "pgrep -x -u root guardian"}

# All processes of a copy hold `lock`. The first copy also holds `first`, and works until the test ends it, partly in a session of its own.
WORK = """#!/bin/sh
cd "$1" && exec 9>>lock || exit
flock -n 9 || touch overlap
[ ! -s starts ] || { echo again >>starts; exit; }
exec 8>>first && flock 8
setsid sh -c 'echo first >>starts; until [ -e end ]; do sleep 0.1; done' &
wait"""
NOTE_SESSION = """echo 'echo $PAM_TYPE >>/srv/sessions' >/srv/note
echo 'session required pam_exec.so /bin/sh /srv/note' >>/etc/pam.d/chronos"""
SCANNERS = """useradd -m anna; groupadd scanners; echo '*;*;anna;Al0000-2400;scanners' >>/etc/security/group.conf
echo 'auth optional pam_group.so' >>/etc/pam.d/common-auth"""
JOBS_HOME = "/var/lib/chronos-jobs"


def subsets(names, of_gate):
    if not TRIES_ALL:
        return of_gate
    return [subset for size in range(1, len(names) + 1) for subset in itertools.combinations(names, size)]


@contextmanager
def trying(subset):
    """Unlike subTest, a failure ends the test, because it leaves a command running."""
    try:
        yield
    except AssertionError as error:
        raise AssertionError(f"killed: {', '.join(subset)}; seed {SEED}") from error


class Case(InstalledCase):
    def setUp(self):
        super().setUp()
        self.node = self.add_node("alder", 1) if HAS_PACKAGES else self.add_node_of_build("alder")
        self.shell = self.node.shell
        self.numbers = itertools.count(1)
        self.node.path("/usr/local/bin/work").write_text(WORK)
        self.shell("chmod 755 /usr/local/bin/work")

    def add_drop_in(self, unit, lines):
        self.shell(f"install -D -m 0644 /dev/stdin /etc/systemd/system/{unit}.d/test.conf <<'END'\n[Service]\n{lines}\nEND\nsystemctl daemon-reload")

    def begin(self, flags, command="work {} && echo done"):
        """Returns the name of a new job, and its directory, when its first copy works."""
        name = f"work-{next(self.numbers)}"
        directory = f"{JOBS_HOME}/{name}"
        self.shell(f"install -d -m 777 {directory}")
        self.node.create(name, command.format(directory), f"--max-attempts 10 --retry-interval 100ms {flags}")
        self.shell(f"chronosctl job trigger {name}")
        self.node.wait_until(f"test -s {directory}/starts")
        return name, directory

    def kill(self, processes, subset, name, directory):
        """Kills the subset in a seeded order, while the guardians and the holder of the session are stopped."""
        chance = random.Random(f"{SEED} {subset}")
        pids = {kind: " ".join(self.shell(command).split()) for kind, command in processes.items()}
        stopped = [pids[kind] for kind in ("guardian", "root guardian", "session") if kind in pids]
        killed = [pids[kind] for kind in subset]
        chance.shuffle(stopped)
        chance.shuffle(killed)

        # Some processes end with another one.
        self.shell(f"kill -s STOP {' '.join(stopped)} || :; kill -s KILL {' '.join(killed)} || :")
        is_over = f"""timeout 1 chronosctl job runs {name} -o json | grep '"completed_at": *"'"""
        end = time.monotonic() + STALL_S
        while time.monotonic() < end:
            self.assertFalse(self.node.holds(f"{is_over} && ! flock -n {directory}/first true"), "the attempt is over, and its command still works")
            time.sleep(0.1)
        self.shell(f"kill -s CONT {' '.join(stopped)} || :")

    def check_end(self, name, directory, is_lost):
        if not is_lost:
            self.shell(f"touch {directory}/end")
        self.check_copies(name, directory, ["first", "again"] if is_lost else ["first"])

    def check_copies(self, name, directory, starts):
        self.node.await_ready()
        run = self.node.ended(name)

        self.assertFalse(self.node.holds(f"test -e {directory}/overlap"), "two copies have overlapped")
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(self.shell(f"cat {directory}/starts").split(), starts)

    def check_sessions_close(self, flags):
        """After a timeout, and after a cancellation. The command ignores SIGTERM."""
        self.shell(NOTE_SESSION)
        self.node.create("stubborn", "trap '' TERM; touch /srv/begun; sleep 1000", f"--run-timeout 1s {flags}")
        self.shell("rm -f /srv/sessions; chronosctl job trigger stubborn")  # the check at the save has a session, too
        self.assertEqual(self.node.ended("stubborn")["status"], "timeout")

        self.shell("rm -f /srv/begun; chronosctl job update stubborn --run-timeout 1h; chronosctl job trigger stubborn")
        self.node.wait_until("test -e /srv/begun")
        self.shell(f"chronosctl run cancel {self.node.runs('stubborn')[0]['id']}")
        self.assertEqual(self.node.ended("stubborn")["status"], "cancelled")
        wait_for(lambda: self.shell("cat /srv/sessions").split() == 2 * ["open_session", "close_session"], "the end of both sessions")

    def check_groups_of_pam(self, flags):
        self.assertEqual(self.node.output_of("groups", "id -Gn", f"--user anna {flags}").split(), ["anna", "scanners"])


class Node(Case):
    def setUp(self):
        super().setUp()
        self.shell(f"{SCANNERS}; chronos-setup allow-user root anna")
        end_runs = self.shell("systemctl cat chronos-commands@.service | grep ^ExecStopPost=")
        self.add_drop_in("chronos-commands@.service", f"ExecStopPost=\nExecStopPost=/bin/sleep {STALL_S}\n{end_runs}")
        self.node.drop_in("quick.conf", "RestartSec=100ms\\nEnvironment=CHRONOS_SCHEDULER_GRACE=1s")
        self.node.await_ready()

    def try_subset(self, subset, flags, is_lost, processes=NODE):
        name, directory = self.begin(flags)
        self.kill(processes, subset, name, directory)
        if "keeper" in subset and "daemon" not in subset:
            self.shell("systemctl restart chronos")  # only that starts another keeper
        self.check_end(name, directory, is_lost)

    def test_a_command_of_root(self):
        of_gate = [("session",), ("daemon", "supervisor", "session", "drain"), ("supervisor", "guardian", "root guardian", "session")]
        self.node.create("server", "sleep 100000 & echo $! >/srv/server", "--user root")
        self.node.create("inside", "true")  # a killed guardian gets its successor with the next run
        for subset in subsets(NODE, of_gate):
            with trying(subset):
                self.shell("chronosctl job trigger inside --wait; chronosctl job trigger server --wait")
                self.node.wait_until(NODE["drain"])
                self.try_subset(subset, "--user root", is_lost=bool({"supervisor", "root guardian", "session"} & set(subset)))
                self.shell("kill $(cat /srv/server)")  # the background program of a finished command has stayed

    def test_a_command_in_the_sandbox(self):
        processes = {name: NODE[name] for name in ("daemon", "keeper", "supervisor", "guardian")}
        for subset in subsets(processes, [("supervisor", "guardian")]):
            with trying(subset):
                self.try_subset(subset, "", bool({"supervisor", "guardian"} & set(subset)), processes)

    def test_work_that_logind_has_moved_out_of_the_cgroup(self):
        self.shell(f"systemctl start dbus systemd-logind; chmod o+x {JOBS_HOME}")
        processes = {name: NODE[name] for name in ("root guardian", "session")}
        for subset in subsets(processes, [("root guardian", "session")]):
            with trying(subset):
                name, directory = self.begin("--user root", "exec su - anna -c 'work {}'")
                self.shell("grep /session- /proc/$(pgrep -u anna -x work)/cgroup")
                self.kill(processes, subset, name, directory)
                self.check_end(name, directory, is_lost=True)

    def test_the_session(self):
        self.check_groups_of_pam("")
        self.check_sessions_close("--user root")

        self.shell(": >/srv/sessions")
        name, directory = self.begin("--user root")
        self.shell(f"kill -s KILL $({NODE['supervisor']})")
        self.check_end(name, directory, is_lost=True)
        self.assertEqual(self.shell("cat /srv/sessions").split(), 3 * ["open_session", "close_session"])  # the check, and both attempts


class Agent(Case):
    ON_HOST = "--hosts alder"

    def setUp(self):
        super().setUp()
        self.node.drop_in("quick.conf", "Environment=CHRONOS_SCHEDULER_GRACE=1s")
        self.node.await_ready()
        self.add_drop_in("chronos-agent.service", "RestartSec=100ms")
        self.shell(f"{SCANNERS}; chronos agent join --local --allow-user root --allow-user anna")

    def test_a_command_and_its_session(self):
        for subset in subsets(AGENT, [("run",), ("run", "guardian")]):
            with trying(subset):
                # The cluster does not repeat this attempt, but the queued run starts as soon as it is over.
                name, directory = self.begin(f"--user root --concurrency queue --on-node-loss fail {self.ON_HOST}")
                self.kill(AGENT, subset, name, directory)
                self.shell(f"chronosctl job trigger {name}")
                if subset == ("agent",):
                    self.shell(f"touch {directory}/end")
                self.check_copies(name, directory, ["first", "again"])

        self.check_groups_of_pam(self.ON_HOST)
        self.check_sessions_close(f"--user root {self.ON_HOST}")


if __name__ == "__main__":
    main()
