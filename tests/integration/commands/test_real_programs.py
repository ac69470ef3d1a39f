# ctest: tier=ci once
"""Real programs, started as people start them: success, failure, timeout, cancel and output, on a node and on a host."""
import itertools
import os
import select
import subprocess
import sys
import unittest

from support.clock import Clock
from support.descriptors import pidfd_kill, pidfd_open
from support.fleet import Fleet
from support.harness import BUILD, Node, TestCase, wait_for
from support.members import free_port

TIMEOUT_S = 600
PLACES = {"node": {}, "host": {"placement": {"hosts": ["web-1"]}}}

# Each program prints to both streams, and exits with $CODE. Without a code it waits for SIGTERM. Its cleanup then lasts
# until the test creates the file $MARK.go. Files with other endings show how far the program has come.
PROGRAMS = {
    "work.sh": """#!/bin/bash
echo out; echo err >&2
[ -z "$CODE" ] || exit "$CODE"
trap ': >"$MARK.cleaning"; until [ -e "$MARK.go" ]; do sleep 0.1; done; echo cleaned >&2; exit 1' TERM
: >"$MARK.ready"
while :; do sleep 0.1; done
""",
    "work.py": """import os, pathlib, signal, sys, time
print("out", flush=True)
print("err", file=sys.stderr)
if os.environ["CODE"]:
    sys.exit(int(os.environ["CODE"]))
mark = os.environ["MARK"]
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
pathlib.Path(mark + ".ready").touch()
signal.sigwait([signal.SIGTERM])
pathlib.Path(mark + ".cleaning").touch()
while not os.path.exists(mark + ".go"):
    time.sleep(0.1)
sys.exit("cleaned")
""",
    "work.js": """const fs = require("fs"), {CODE, MARK} = process.env;
console.log("out");
console.error("err");
if (CODE) process.exit(Number(CODE));
process.on("SIGTERM", () => fs.writeFileSync(MARK + ".cleaning", ""));
setInterval(() => { if (fs.existsSync(MARK + ".go")) { console.error("cleaned"); process.exit(1); } }, 100);
fs.writeFileSync(MARK + ".ready", "");
""",
}
STARTS = {
    "path": {"command": "$DIR/work.sh"},
    "pipe": {"command": "$DIR/work.sh | cat", "strict": True},
    "cd": {"command": "cd $DIR && ./work.sh"},
    "flock": {"command": "flock -n $MARK.lock $DIR/work.sh"},
    "timeout": {"command": "timeout 1000 $DIR/work.sh; exit $?"},
    "setsid": {"command": "setsid -w $DIR/work.sh"},
    "python": {"command": f"{sys.executable} -S $DIR/work.py"},
    "nodejs": {"command": "node $DIR/work.js"},
}


class RealPrograms(TestCase):
    @classmethod
    def setUpClass(cls):
        config = f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\nscheduler: {{grace: 5m}}\n'
        cls.node = cls.enterClassContext(Node(config, clock=cls.enterClassContext(Clock())))
        cls.fleet = cls.enterClassContext(Fleet(cls.node))
        cls.fleet.add("web-1")
        for name, text in PROGRAMS.items():
            (cls.fleet.folder / name).write_text(text)
            (cls.fleet.folder / name).chmod(0o755)

    def start(self, name, **fields):
        self.node.create(name=name, schedule="@manually", timeout=f"{TIMEOUT_S}s", retry_policy={"max_attempts": 1}, **fields)
        return self.node.trigger(name)["id"]

    def start_all(self, case, code=""):
        """Returns the ids of the runs by the names of their jobs."""
        runs = {}
        for start, place in itertools.product(STARTS, PLACES):
            name = f"{case}-{start}-{place}"
            env = {"DIR": str(self.fleet.folder), "MARK": str(self.fleet.folder / name), "CODE": str(code)}
            runs[name] = self.start(name, env=env, **STARTS[start], **PLACES[place])
        return runs

    def await_marks(self, runs, ending):
        for name in runs:
            wait_for((self.fleet.folder / f"{name}.{ending}").exists, f"{name} to be {ending}")

    def assert_cleanups_finish(self, runs, status):
        self.await_marks(runs, "cleaning")
        for name in runs:
            (self.fleet.folder / f"{name}.go").touch()
        for name, identifier in runs.items():
            with self.subTest(name):
                run = self.node.ended(identifier)
                self.assertEqual(run["status"], status, run)
                self.assertLessEqual({"err", "cleaned"}, set(run["output"].split()))

    def test_success_and_failure(self):
        for status, code in ("success", 0), ("failed", 3):
            for name, identifier in self.start_all(status, code).items():
                with self.subTest(name):
                    run = self.node.ended(identifier)
                    self.assertEqual((run["status"], run["exit_code"], sorted(run["output"].split())), (status, code, ["err", "out"]))

    def test_cancel(self):
        runs = self.start_all("cancel")
        self.await_marks(runs, "ready")
        for identifier in runs.values():
            self.node.post(f"/api/v1/executions/{identifier}/cancel")
        self.assert_cleanups_finish(runs, "cancelled")

    def test_timeout(self):
        runs = self.start_all("timeout")
        self.await_marks(runs, "ready")
        self.node.clock.step(TIMEOUT_S)
        self.assert_cleanups_finish(runs, "timeout")

    def test_strict_scripts_keep_their_line_numbers(self):
        first_lines = ("#!/bin/sh", "#!/bin/sh -u", "#!/usr/bin/env sh", "#!/usr/bin/env bash", "\ufeff#!/bin/bash\r",
                       "#!/usr/bin/env -S bash -u", "#!/usr/bin/env -S sh -u", "#!/usr/bin/env -S -u A B=1 bash")
        for (number, line), place in itertools.product(enumerate(first_lines), PLACES):
            with self.subTest(line=line, place=place):
                command = f"{line}\necho $LINENO\nfalse | cat\necho too far\n"
                run = self.node.ended(self.start(f"strict-{number}-{place}", command=command, **PLACES[place]))
                self.assertEqual((run["exit_code"], run["output"]), (1, "2\n"))
                self.assertIn("line 3: false exited with 1; the line after it did not run", run["error"])

    def test_strict_is_not_ignored_by_dash(self):
        """Only newer versions of dash have pipefail."""
        self.assertEqual(self.node.ended(self.start("dash", command="#!/bin/dash\n(exit 3) | cat"))["exit_code"], 3)

    def test_env_file_sees_the_defaults_of_the_command(self):
        file = self.fleet.folder / ".env"
        line = "~/x:$HOME:${HOME:-/tmp}:$USER:$LANG:$SHELL:$PATH"
        file.write_text(f"A={line}")
        for place, fields in PLACES.items():
            run = self.node.ended(self.start(f"home-{place}", command=f"B={line}; echo $A $B", env_file=str(file), **fields))
            self.assertEqual(*run["output"].split())

    def test_a_missing_variable_on_a_host_names_the_alternatives(self):
        run = self.node.ended(self.start("variable", command="true", env={"A": "${env:NOT_SET}"}, **PLACES["host"]))
        self.assertRegex(run["error"], "NOT_SET is not set for jobs on this host.*env_file")


class StubbornPrograms(TestCase):
    """Programs that leave their process group and ignore SIGTERM. The node gets no cgroups if the test can hide them."""

    def setUp(self):
        config = "scheduler: {grace: 1s}\n"
        if subprocess.run("unshare --mount true", shell=True, capture_output=True, check=False).returncode == 0:
            self.node = Node(config, program="unshare")
            self.node.arguments = ["--mount", "sh", "-c", 'umount -a -l -t cgroup2; exec "$@"', "sh", str(BUILD / "bin" / "chronos")]
        else:
            self.node = Node(config)
        self.enterContext(self.node)

    def start(self, name, form):
        """Returns the id of the run, and a descriptor that becomes readable when the program ends."""
        file = self.node.work / name
        program = f"""sh -c 'trap "" TERM; echo $$ >{file}; exec sleep 300'"""
        self.node.create(name=name, schedule="@manually", command=form.format(program))
        run = self.node.trigger(name)["id"]
        process = pidfd_open(int(wait_for(lambda: file.exists() and file.read_text(), f"{name} to start")))
        self.addCleanup(os.close, process)
        return run, process

    def await_end(self, process):
        wait_for(lambda: select.select([process], [], [], 0)[0], "the program to end")

    def test_a_cancel_and_a_crash_kill_only_the_programs_of_their_runs(self):
        forms = ("timeout 300 {}; :", "env -i setsid -w {}; :", "(timeout 300 {} &); sleep 300", "setsid -f {}; sleep 300")
        started = [self.start(f"job-{number}", form) for number, form in enumerate(forms)]
        _, neighbour = self.start("neighbour", forms[0])
        finished, daemon = self.start("daemon", "setsid -f {}")
        self.node.ended(finished)

        for run, _ in started:
            self.node.post(f"/api/v1/executions/{run}/cancel")
        for run, process in started:
            self.assertEqual(self.node.ended(run)["status"], "cancelled")
            self.await_end(process)
        self.assertEqual(select.select([neighbour, daemon], [], [], 0)[0], [])
        pidfd_kill(daemon)

        self.node.crash()
        self.await_end(neighbour)


if __name__ == "__main__":
    unittest.main()
