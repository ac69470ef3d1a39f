#!/usr/bin/env python3
# ctest: tier=ci once
"""chronosctl covers the API: it has a flag for each field of a job, and commands for missed slots, nodes and executors."""
import json
import unittest

from support.ctl import NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import wait_for

MADE = ("--schedule", "@manually", "--command", "true")


class Flags(CtlCase):
    def test_a_flag_for_each_field(self):
        self.out("job", "create", "--name", "all", *MADE, "--dst-gap", "skip", "--dst-overlap", "both", "--day-match", "vixie",
                 "--catchup-window", "unlimited", "--catchup-limit", "7", "--on-node-loss", "fail", "--on-lease-loss", "continue",
                 "--run-timeout", "10m", "--max-attempts", "3", "--retry-interval", "2s", "--retry-max-interval", "5m",
                 "--retry-multiplier", "1.5", "--retry-jitter", "0")
        wanted = {"dst_gap": "skip", "dst_overlap": "both", "day_match": "vixie", "catchup_window": "unlimited", "catchup_limit": 7,
                  "on_node_loss": "fail", "on_lease_loss": "continue", "timeout": "10m",
                  "retry_policy": {"max_attempts": 3, "initial_interval": "2s", "max_interval": "5m", "multiplier": 1.5, "jitter": 0}}
        job = self.job("all")
        self.assertEqual({k: job[k] for k in wanted}, wanted)
        self.out("job", "update", "all", "--retry-jitter", "0.5")
        self.assertEqual(self.job("all")["retry_policy"], {**wanted["retry_policy"], "jitter": 0.5})
        self.assertIn("--retry-jitter: must be", self.err("job", "update", "all", "--retry-jitter", "4", code=REFUSED))
        self.assertIn("--on-node-loss: must be", self.err("job", "update", "all", "--on-node-loss", "no", code=REFUSED))

    def test_lists_by_runs(self):
        for name, command in (("fine", "true"), ("broken", "exit 3")):
            self.out("job", "create", "--name", name, "--schedule", "@manually", "--command", command, "--tag", f"of={name}")
            self.node.ended(self.node.trigger(name)["id"])
        self.assertEqual(self.out("job", "list", "--sort", "last_run", "-o", "name"), "broken\nfine\n")
        self.assertEqual(self.out("job", "list", "--last-status", "failed", "--node", "node-1", "-o", "name"), "broken\n")
        runs = self.out("execution", "list", "--node", "node-1", "--limit", "1000", "-o", "csv")
        self.assertEqual([line.split(",")[2] for line in runs.splitlines()], ["job_name", "broken", "fine"])
        self.assertEqual(self.out("execution", "list", "--tag", "of=fine", "-o", "csv").count("\n"), 2)
        self.assertEqual(self.out("execution", "list", "--limit", "1", "-o", "csv"), "".join(runs.splitlines(True)[:2]))
        self.assertEqual(self.out("execution", "list", "--reason", "overlap", "-o", "csv"), runs.splitlines(True)[0])
        self.assertIn("works only with run list", self.err("job", "list", "-o", "csv", code=USAGE))

    def test_a_timeout_alone_is_a_change(self):
        self.out("job", "create", "--name", "slow", *MADE)
        self.out("job", "update", "slow", "--run-timeout", "2m")
        self.assertEqual(self.job("slow")["timeout"], "2m")
        self.assertIn("needs a field to change", self.err("job", "update", "slow", "--request-timeout", "5s", code=USAGE))

    def test_flags_of_every_command_go_with_a_file(self):
        token = self.file("token", "x" * 40)
        job = self.file("job.yaml", "name: filed\nschedule: '@manually'\ncommand: 'true'\n")
        self.out("job", "create", "-f", job, "--token-file", token, "--request-timeout", "9s")
        self.assertEqual(self.job("filed")["timeout"], "never")

    def test_a_single_node_has_no_successor(self):
        self.assertIn("no other node", self.err("cluster", "transfer-leadership", code=REFUSED))

    def test_day_match_of_a_schedule(self):
        schedule = ("job", "validate-schedule", "0 0 1 * 1", "--count", "1", "-o", "json")
        self.assertNotEqual(json.loads(self.out(*schedule))["description"],
                            json.loads(self.out(*schedule, "--day-match", "all"))["description"])


class Lists(CtlCase):
    has_clock = True

    def test_missed_slots(self):
        self.out("job", "create", "--name", "often", "--schedule", "@every 1s", "--command", "true", "--missed-run-policy", "ignore")
        wait_for(lambda: self.node.executions("often"), "a run")
        self.node.stop()
        self.clock.step(600)
        self.node.start()
        type(self).server = f"127.0.0.1:{self.node.port}"
        rows = wait_for(lambda: json.loads(self.out("job", "missed", "often", "-o", "json"))["missed"], "missed slots")
        self.assertEqual(rows[-1]["reason"], "ignore_missed")
        lines = self.out("job", "missed", "often", "--limit", "1").splitlines()
        self.assertEqual((lines[0].split(), len(lines)), (["FIRST", "LAST", "SLOTS", "REASON", "DECIDED", "WHY"], 2))
        self.err("job", "missed", "none", code=NOT_FOUND)

    def test_runs_by_trigger(self):
        self.out("job", "create", "--name", "by-hand", *MADE)
        run = self.out("job", "trigger", "by-hand", "-o", "name")
        self.assertEqual(self.out("execution", "list", "--job", "by-hand", "--trigger", "manual", "-o", "name"), run)
        self.assertEqual(self.out("execution", "list", "--job", "by-hand", "--trigger", "schedule", "-o", "name"), "")
        self.assertIn("--trigger is one of schedule, manual, catchup, ", self.err("execution", "list", "--trigger", "x", code=USAGE))

    def test_executors(self):
        self.assertEqual(self.out("executor", "list", "-o", "name").split(), ["shell", "http", "smtp", "files", "systemd"])
        self.assertIn("webhook", self.out("executors", "list"))
        self.assertRegex(self.out("executor", "get", "shell"), r"(?m)^env +map of string ")
        self.assertRegex(self.out("executor", "get", "shell"), r"(?m)^cwd .*the user.s home. Default: that home")
        self.assertEqual(json.loads(self.out("executor", "get", "http", "-o", "json"))["name"], "http")
        self.assertIn("chronosctl executor list shows all", self.err("executor", "get", "none", code=NOT_FOUND))


if __name__ == "__main__":
    unittest.main()
