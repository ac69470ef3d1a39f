# ctest: tier=long part=kubernetes peers
"""From CronJobs to Chronos and back: `chronosctl migrate suspend` with a real API server and kubectl."""
import kube

import json
import random
import re
import subprocess
import time
from datetime import datetime, timezone
from pathlib import Path

from support import cron_jobs
from cases import RunCase, await_level, settings
from support.ctl import CTL, CtlCase, DONE, NOT_FOUND, REFUSED
from support.harness import Node, wait_for
from support.libraries import yaml

MARK = "chronos.dev/suspended-for"
NEVER = "0 3 29 2 *"


def text_of(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def seconds_of(text):
    return int(datetime.fromisoformat(text).timestamp())


class Switch(CtlCase):
    def setUp(self):
        self.cluster = kube.shared()
        self.space = self.cluster.namespace(self._testMethodName.replace("_", "-")[:40].strip("-"))
        self.path = f"/apis/batch/v1/namespaces/{self.space}/cronjobs"
        self.addCleanup(self.cluster.delete, self.path)

    def add(self, name, schedule=NEVER, **spec):
        pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": kube.IMAGE, "imagePullPolicy": "Never", "command": ["true"]}]}
        self.cluster.create({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name, "namespace": self.space},
                             "spec": {"schedule": schedule, "jobTemplate": {"spec": {"template": {"spec": pod}}}, **spec}})

    def move(self, *flags):
        manifests = self.cluster.run("kubectl", "get", "cronjobs", "-n", self.space, "-o", "yaml").stdout
        self.out("job", "apply", "-f", "-", stdin=self.out("migrate", "kubernetes", "-", *flags, stdin=manifests))

    def suspend(self, *words, code=DONE, kubeconfig=None, tools=None):
        """The result for each CronJob."""
        environment = {"PATH": str(tools or self.cluster.tools), "HOME": str(self.cluster.work), "KUBECONFIG": str(kubeconfig or self.cluster.admin_kubeconfig)}
        out = self.out("migrate", "suspend", "--namespace", self.space, "-o", "json", *words, code=code, environment=environment)
        return {row["cronjob"].split("/")[1]: row["result"] for row in json.loads(out)["cronjobs"]}

    def suspended(self):
        """The names, and whether each has the annotation."""
        return {one["metadata"]["name"]: MARK in one["metadata"].get("annotations", {})
                for one in self.cluster.get(self.path)["items"] if one["spec"]["suspend"]}

    def test_only_what_has_moved(self):
        for name in "moved", "disabled", "paused", "deleted", "recreated", "copied":
            self.add(name)
        self.add("before", suspend=True)
        self.assertEqual(len(self.suspend(code=REFUSED)), 7)
        self.move()
        self.out("job", "disable", "disabled")
        self.out("job", "enable", "before")
        self.out("pause", "create", "paused")
        self.node.delete("/api/v1/jobs/deleted")
        self.out("job", "create", "--name", "deleted", "--schedule", NEVER, "--command", "true")
        self.out("job", "create", "--name", "copy", "--schedule", NEVER, "--command", "true", "--tag", f"kubernetes-cronjob={self.space}/copied")
        self.cluster.delete(f"{self.path}/recreated")
        self.add("recreated")
        self.assertEqual(self.suspend("--dry-run", "moved"), {"moved": "would be suspended"})
        self.assertEqual(self.suspended(), {"before": False})
        results = self.suspend(code=REFUSED)
        for name, text in {"moved": "suspended", "disabled": "is disabled", "paused": "is paused", "deleted": "no job has the tag",
                           "recreated": "another UID", "copied": "several jobs", "before": "was suspended before"}.items():
            self.assertIn(text, results[name])
        self.assertEqual(self.suspended(), {"before": False, "moved": True})
        self.assertEqual(self.suspend("moved", "nobody", code=NOT_FOUND), {"moved": "is suspended already"})

        self.move("--start-at", "1h")
        self.assertEqual((self.job("moved")["enabled"], self.job("moved").get("start_at")), (True, None))
        self.node.delete("/api/v1/jobs/copy")
        self.assertIn("would be resumed", self.suspend("--undo", "--dry-run")["moved"])
        self.assertEqual((self.suspended(), self.job("moved")["enabled"]), ({"before": False, "moved": True}, True))
        self.suspend("--undo")
        self.assertEqual((self.suspended(), self.job("moved")["enabled"], self.job("copied")["enabled"]), ({"before": False}, False, True))
        self.assertNotIn("annotations", self.cluster.get(f"{self.path}/moved")["metadata"])

    def test_undo_without_the_right_or_the_job(self):
        self.add("a")
        self.move()
        user = self.cluster.service_account(self.space, "ann")
        limited = self.cluster.kubeconfig("ann", {"token": self.cluster.token(self.space, "ann")})
        self.cluster.grant(user, self.space, [{"apiGroups": ["batch"], "resources": ["cronjobs"], "verbs": ["list"]}])
        self.assertIn("forbidden", self.suspend(code=REFUSED, kubeconfig=limited)["a"])
        self.cluster.grant(user, self.space, [{"apiGroups": ["batch"], "resources": ["cronjobs"], "verbs": ["patch", "get"]}])
        self.suspend(kubeconfig=limited)
        self.assertIn("cronjobs/status", self.suspend("--undo", code=REFUSED, kubeconfig=limited)["a"])
        self.assertEqual((self.suspended(), self.job("a")["enabled"]), ({"a": True}, True))

        self.node.delete("/api/v1/jobs/a")
        self.assertIn("nothing runs it", self.suspend(code=REFUSED)["a"])
        self.assertIn("as an operand", self.suspend("--undo", code=REFUSED)["a"])
        self.cluster.grant(user, self.space, [{"apiGroups": ["batch"], "resources": ["cronjobs/status"], "verbs": ["patch", "get"]}])
        self.suspend("--undo", f"{self.space}/a", kubeconfig=limited)
        self.assertEqual(self.suspended(), {})

    def test_what_is_inexact_is_named(self):
        self.add("early", "* * * * *")
        self.move("--start-at", "1h")
        self.assertIn("a longer --wait-timeout", self.suspend(code=REFUSED)["early"])
        self.assertIn("would wait", self.suspend("--dry-run", "--wait-timeout", "2h")["early"])
        self.add("both")
        self.move()
        self.cluster.patch(f"{self.path}/both/status", {"status": {"lastScheduleTime": text_of(time.time() + 60)}})
        self.assertIn("both have run", self.suspend("both")["both"])
        self.add("late", "0 0 1 1 *", concurrencyPolicy="Forbid", startingDeadlineSeconds=10)
        self.move()
        self.cluster.patch(f"{self.path}/late/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
        self.assertEqual(self.suspend("late", "--kube-context", "c"), {"late": "suspended"})  # it did not exist in 2021

    def test_a_change_between_read_and_write(self):
        for name in "touched", "stopped":
            self.add(name)
        self.move()
        wrapper = Path(self.file("kubectl", f'''#!/bin/sh
            real={self.cluster.tools}/kubectl
            if [ "$1 $3" = "patch touched" ]; then $real label -n {self.space} cronjob touched a=b >&2; fi
            if [ "$1 $3" = "patch stopped" ]; then $real patch -n {self.space} cronjob stopped -p '{{"spec": {{"suspend": true}}}}' >&2; fi
            exec $real "$@"'''))
        wrapper.chmod(0o755)
        self.assertEqual(self.suspend(tools=wrapper.parent), {"touched": "suspended", "stopped": "was suspended before"})
        self.assertEqual(self.suspended(), {"touched": True, "stopped": False})

    def test_each_due_time_runs_once(self):
        """The real controller has the first minute, Chronos the second, and the controller the third."""
        self.cluster.start_controllers()
        self.addCleanup(self.cluster.delete, f"/apis/batch/v1/namespaces/{self.space}/jobs")
        wait_for(lambda: time.time() % 60 < 50, "a minute with time left")
        self.add("a", "* * * * *")
        first = int(time.time()) // 60 * 60 + 60

        def of_kubernetes():
            return sorted(int(job["metadata"]["name"].split("-")[1]) * 60 for job in self.cluster.jobs(self.space))

        def of_chronos():
            return [seconds_of(run["scheduled_time"]) for run in self.node.get("/api/v1/jobs/a/executions").json["executions"]]
        self.move("--start-at", text_of(first + 60))
        self.assertEqual(self.suspend(), {"a": "suspended"})
        wait_for(of_chronos, "the run of Chronos")
        self.assertIn(f"after {text_of(first + 60)[:-1]}", self.suspend("--undo")["a"])
        wait_for(lambda: first + 120 in of_kubernetes(), "the third due time")
        self.assertEqual((of_kubernetes(), of_chronos()), ([first, first + 120], [first + 60]))


class Templates(RunCase):
    def test_a_node_accepts_what_comes_of_odd_values(self):
        chance = random.Random(1)
        manifests = [cron_jobs.damaged(chance, cron_jobs.cron_job(f"j{i}", cron_jobs.container(chance, ["run"]))) for i in range(500)]
        manifests.append(cron_jobs.cron_job("banner", {"name": "a", "image": "i", "args": ["echo ********** x"], "env": [{"name": "A", "value": "a ********"}]}))
        jobs = subprocess.run([CTL, "migrate", "kubernetes", "--form", "pod", "-o", "json", "-"], input=cron_jobs.documents(manifests),
                              capture_output=True, text=True).stdout
        with Node(settings(kube.shared(), {"templates": None})) as node:
            await_level(node)
            answers = [node.post("/api/v1/jobs", job) for job in json.loads(jobs)["jobs"]]
        self.assertGreater(len(answers), 300)
        refusals = {json.dumps(answer.json.get("errors") or answer.json) for answer in answers if answer.status != 201}
        self.assertEqual({text for text in refusals if '"a b\\" is not the name of an image' not in text}, set())  # no kubelet could pull it


class WholePod(RunCase):
    """The node has only the configuration and the rights that migrate prints."""

    def test_it_prints_what_the_cron_job_prints(self):
        self.cluster, self.namespace = kube.shared(), "migrated"
        self.cluster.start_guest()
        self.cluster.service_account(self.cluster.namespace(self.namespace), "reports")
        self.cluster.service_account("default", "migrated-node")
        self.cluster.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db", "namespace": self.namespace}, "stringData": {"url": "pg"}})
        common = {"image": kube.IMAGE, "imagePullPolicy": "Never", "volumeMounts": [{"name": "work", "mountPath": "/work"}]}
        pod = {"restartPolicy": "OnFailure", "serviceAccountName": "reports", "volumes": [{"name": "work", "emptyDir": {}}],
               "initContainers": [{"name": "first", "command": ["sh", "-c", "echo ready > /work/state"], **common}],
               "containers": [{"name": "main", "args": ["sh", "-c", 'cat /work/state; echo "$0" "$A"', "$(URL) ${env:X} $$(URL) ${param:P} $${var:Y}"],
                               "env": [{"name": "URL", "valueFrom": {"secretKeyRef": {"name": "db", "key": "url"}}},
                                       {"name": "A", "value": "${file:/x} ${vault:a/b} ${evn:B}"}], **common}]}
        self.cluster.create({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report", "namespace": self.namespace},
                             "spec": {"schedule": NEVER, "jobTemplate": {"spec": {"template": {"spec": pod}}}}})

        def kubectl(*words, **more):
            return self.cluster.run("kubectl", "-n", self.namespace, *words, **more).stdout

        def ctl(*words, stdin):
            done = subprocess.run([CTL, *words], input=stdin, capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout
        manifests = kubectl("get", "cronjobs", "-o", "yaml")
        kubectl("apply", "-f", "-", input=ctl("migrate", "kubernetes", "-", "--rights", "default/migrated-node", stdin=manifests))
        jobs = ctl("migrate", "kubernetes", "-", stdin=manifests)
        printed = yaml.safe_load(re.search("executors: .*", jobs)[0])
        printed["executors"]["kubernetes"]["kubeconfig"] = str(self.cluster.kubeconfig("migrated", {"token": self.cluster.token("default", "migrated-node")}))
        self.node = self.enterContext(Node(yaml.safe_dump(printed)))
        await_level(self.node)
        ctl("--server", f"127.0.0.1:{self.node.port}", "job", "apply", "-f", "-", stdin=jobs)
        self.assertTrue(self.node.get("/api/v1/jobs/report").json["enabled"], jobs)
        run = self.node.trigger("report")["id"]
        self.ends(run, "success")
        kubectl("create", "job", "theirs", "--from", "cronjob/report")
        kubectl("wait", "job/theirs", "--for", "condition=Complete", "--timeout", "240s")
        expected = "ready\npg ${env:X} $(URL) ${param:P} ${var:Y} ${file:/x} ${vault:a/b} ${evn:B}\n"
        self.assertEqual((self.output(run), kubectl("logs", "job/theirs")), (expected, expected))


if __name__ == "__main__":
    kube.main()
