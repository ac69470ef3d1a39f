# ctest: tier=ci once sanitized
"""A node's connection to its root guardian: when it opens and closes, and what a run says if the guardian cannot start it."""
import subprocess
import sys
import unittest
from functools import partial

from support.clock import Clock
from support.consent_list import ConsentList
from support.harness import Node, wait_for
from support.root_guardian import READY, REPORT, Machine, listening
from support.cases.homes import create, run
from support.cases.jobs_user import JOBS, ServiceCase


class RootLinkTest(ServiceCase):
    def setUp(self):
        super().setUp()
        self.clock = self.enterContext(Clock())
        self.node = self.service(node=Node(clock=self.clock))
        self.consent = ConsentList(self.node, JOBS.pw_name)
        self.machine = Machine(self.consent.path.parent)
        self.consent.write("root", "games")
        self.node.start()
        create(self.node, "job", "id -un", user="root", preflight=False)

    def listening(self, start=None):
        return listening(self.consent.socket, start or self.machine.start_guardian)

    def step_to_end(self, begun):
        self.clock.step_until(lambda: self.node.executions("job")[0]["status"] in ("success", "failed"), "the end of the run")
        return self.node.ended(begun["id"])

    def test_a_guardian_lives_only_while_runs_need_it(self):
        with self.listening() as guardians:
            self.run_command(self.node, "true")
            self.assertEqual(guardians, [])
            self.assertEqual([run(self.node, "job")["output"] for _ in range(2)], ["root\n"] * 2)
            first, = guardians
            self.clock.step_until(lambda: first.poll() == 0, "the end of the idle guardian", step_s=5)
            self.assertEqual(run(self.node, "job")["output"], "root\n")

    def test_a_run_says_why_it_did_not_start(self):
        self.assertIn("systemctl enable --now chronos-commands.socket", self.step_to_end(self.node.trigger("job"))["error"])
        with self.listening(partial(self.machine.start_guardian, jobs_user="daemon")):
            self.assertIn("journalctl -u 'chronos-commands@*'", self.step_to_end(self.node.trigger("job"))["error"])
        with self.listening():
            create(self.node, "locked", user="games", preflight=False)
            self.assertIn('PAM refuses the user "games"', run(self.node, "locked")["error"])

    def test_a_connecting_run_waits_for_a_slow_restart(self):
        def start(connection):
            """As the unit, it refuses while no daemon runs."""
            return self.machine.start_guardian(connection, jobs_user=jobs_user)

        jobs_user = "daemon"
        with self.listening(start) as guardians:
            begun = self.node.trigger("job")
            wait_for(lambda: guardians, "a connection")
            self.node.kill9()
            self.clock.step(14)
            refused = len(guardians)
            wait_for(lambda: len(guardians) > refused + 1, "further connections")

            self.node.start()
            jobs_user = "nobody"
            ended = self.node.ended(begun["id"])
            self.assertEqual((ended["status"], len(ended["attempts"])), ("success", 1), ended)

    def test_a_run_waits_while_the_guardian_has_another_version(self):
        def start(connection):
            if guardians:
                return self.machine.start_guardian(connection)
            connection.send(REPORT.pack(999, READY, *[0] * 6))
            return subprocess.Popen([sys.executable, "-c", "import os; exit(len(os.read(0, 1)))"], stdin=connection)

        with self.listening(start) as guardians:
            begun = self.node.trigger("job")
            self.assertEqual(wait_for(lambda: guardians, "a connection")[0].wait(), 0, "it has got a request")
            self.clock.step_until(lambda: len(guardians) == 2, "the next attempt")
            ended = self.node.ended(begun["id"])
            self.assertEqual((ended["status"], ended["output"]), ("success", "root\n"))


if __name__ == "__main__":
    unittest.main()
