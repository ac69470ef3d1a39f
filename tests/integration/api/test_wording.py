# ctest: tier=ci once release
"""The node puts results and placements into words and reads typed times. The page and chronosctl show what it says."""
import contextlib
import json
import os
import pty
import subprocess
import unittest
from urllib.parse import urlencode

from support.harness import BUILD, ROOT, Node, Receiver, TestCase

LABELS = {"pending": "waits", "running": "running", "success": "succeeded", "failed": "failed", "timeout": "timed out",
          "cancelled": "cancelled", "lost": "lost", "skipped": "skipped"}
OTHER_LABELS = {("running", "detached"): "waits", ("pending", "not_reported"): "not reported yet",
                ("skipped", "not_reported"): "not reported", ("skipped", "host_silent"): "not reported",
                ("success", "declined"): "declined"}
PAGE = f"""
import {{readFileSync}} from "node:fs";
import {{result, sentence}} from "{ROOT}/core/node/web/page/words.js";
console.log(JSON.stringify(JSON.parse(readFileSync(0)).executions.map((run) => [result(run, 0), sentence(run, 0)])));
"""
ENVIRONMENT = {"HOME": "/nonexistent", "NO_COLOR": "1"}


def on_terminal(command):
    ours, theirs = pty.openpty()
    text = b""
    with subprocess.Popen(command, stdout=theirs, env=ENVIRONMENT), open(ours, "rb", buffering=0) as terminal:
        os.close(theirs)
        with contextlib.suppress(OSError):  # a terminal ends with EIO
            while piece := terminal.read(65536):
                text += piece
    return text.decode()


class Wording(TestCase):
    def test_every_pair_of_status_and_reason(self):
        """No cluster produces all pairs, so a program writes them with the node's code."""
        body = subprocess.check_output([BUILD / "tests/chronos-print-results"])
        runs = json.loads(body)["executions"]
        self.assertEqual({run["status"] for run in runs}, set(LABELS))

        page = json.loads(subprocess.check_output(["node", "--input-type=module", "-e", PAGE], input=body))
        with Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, body)) as server:
            command = [BUILD / "bin/chronosctl", "--server", server.url, "run", "list", "--wide", "--limit", str(len(runs))]
            for_people = on_terminal(command).splitlines()[1:]
            for_scripts = subprocess.check_output(command, env=ENVIRONMENT, text=True).splitlines()[1:]
        self.assertEqual({len(page), len(for_people), len(for_scripts)}, {len(runs)})

        for i, run in enumerate(runs):
            status, reason, words = run["status"], run["reason"], run["result_description"]
            label = OTHER_LABELS.get((status, reason), LABELS[status])
            with self.subTest(status=status, reason=reason):
                self.assertRegex(words["text"], f"^{label}")
                self.assertEqual(page[i][0], words["text"])
                self.assertRegex(page[i][1], f"^report (was |is )?{label}")
                self.assertIn(" declined " if label == "declined" else f" {status} ", for_people[i])
                if reason and reason != status:
                    self.assertIn(" ", words["detail"], "core/state/words/result.c lacks this reason")
                    self.assertIn(words["detail"], for_people[i])
                    self.assertEqual(for_scripts[i].split()[-1], reason)

    def test_a_real_run(self):
        with Node() as node:
            node.create(name="a", schedule="@manually", command="exit 7")
            run = node.ended(node.trigger("a")["id"])["id"]
            one = node.get(f"/api/v1/executions/{run}?overview=true").json
            listed = node.get("/api/v1/executions?overview=true").json["executions"][0]
            words = {"text": "failed: exit code 7", "label": "failed", "detail": "exit code 7", "verb": ""}
            self.assertEqual([one["result_description"], listed["result_description"], *one["attempt_descriptions"]], [words] * 3)

            command = [BUILD / "bin/chronosctl", "--server", f"127.0.0.1:{node.port}", "run", "get", run]
            self.assertRegex(subprocess.check_output(command, env=ENVIRONMENT, text=True), "^a: failed after .*: the process exited with code 7\n")

    def test_placements(self):
        table = {
            "any node": "any",
            "the leader": "leader",
            "each node with zone=b": {"tags": {"zone": "b"}, "all": True},
            "db-1": {"hosts": ["db-1"]},
            "one of a-*, b, c, d": {"hosts": ["a-*", "b", "c", "d"]},
            "each host except vault-1": {"hosts": ["*", "!vault-1"], "all": True},
            "each of web-* with role=web except web-1, web-2": {"hosts": ["!web-1", "web-*", "!web-2"], "tags": {"role": "web"}, "all": True},
            "any host, if it is for team=x": {"hosts": ["*"], "for": {"team": "x"}},
        }
        with Node() as node:
            for i, (words, placement) in enumerate(table.items()):
                node.create(name=f"job-{i}", schedule="@manually", command="true", tags={"team": "x"}, placement=placement)
                self.assertEqual(node.get(f"/api/v1/jobs/job-{i}?overview=true").json["placement_description"], words)

    def test_times(self):
        with Node() as node:
            def read(text, **more):
                evening_before_winter_time = {"from": "2031-10-25T18:00:00Z", "timezone": "Europe/Berlin"}
                return node.get("/api/v1/times?" + urlencode({**evening_before_winter_time, "text": text, **more}))

            self.assertEqual(read("6:00", future="true").json, {"time": "2031-10-26T05:00:00.000Z"})
            self.assertEqual(read("6:00").json, {"time": "2031-10-25T04:00:00.000Z"})
            self.assertEqual(read("in an hour", timezone="Not/There").json, {"time": "2031-10-25T19:00:00.000Z"})
            for refused in (read("6:00", timezone="Not/There"), read("soon"), read("x" * 1000), read("6:00", future="maybe")):
                self.problem(refused, 400, "MALFORMED")


if __name__ == "__main__":
    unittest.main()
