# ctest: tier=ci search=crashes once
"""chronosctl migrate kubernetes, with random CronJobs: a node accepts each job, and an enabled one starts what a kubelet would start."""
import json
import os
import random
import re
import subprocess
import unittest
from pathlib import Path

from support import cron_jobs
from support.ctl import CtlCase, REFUSED, USAGE

SEED = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
SCALE = int(os.environ.get("CHRONOS_TEST_SEEDS", "20"))
# It saves its arguments, and the environment that it was started with.
PROBE = '#!/bin/sh\ncat /proc/$$/cmdline >"$1.argv"; cat /proc/$$/environ >"$1.env"; pwd >"$1.cwd"\n'


class Migrated(CtlCase):
    def apply(self, manifests, code=0):
        """Returns the jobs of the node by name, and the warnings."""
        jobs, said = self.ctl("migrate", "kubernetes", "--form", "command", "-", stdin=cron_jobs.documents(manifests), code=code)
        self.out("job", "apply", "-f", "-", stdin=jobs.replace("/etc/chronos/secrets/default/db/", f"{self.node.work}/"))
        return {job["name"]: job for job in self.node.get("/api/v1/jobs?limit=1000").json["jobs"]}, said

    def seen_by_probe(self, name):
        argv, env, cwd = (self.node.work / f"{name}.{part}" for part in ("argv", "env", "cwd"))
        variables = dict(entry.split("=", 1) for entry in env.read_bytes().decode().split("\0")[:-1])
        seen = argv.read_bytes().split(b"\0"), {key: variables.get(key) for key in cron_jobs.NAMES}, cwd.read_text()
        argv.unlink()
        return seen

    def test_arguments_and_environment(self):
        chance, probe = random.Random(SEED), self.file("probe", PROBE)
        os.chmod(probe, 0o755)
        for key, value in cron_jobs.SECRETS.items():
            os.chmod(self.file(key, value), 0o600)
        containers = {f"j{i}": cron_jobs.container(chance, [probe, f"{self.node.work}/j{i}"]) for i in range(3 * SCALE)}
        jobs, said = self.apply(cron_jobs.cron_job(name, main) for name, main in containers.items())
        runs = {name: self.node.trigger(name)["id"] for name, job in jobs.items() if job["enabled"]}
        succeeded = {name for name, run in runs.items() if self.node.ended(run)["status"] == "success"}
        self.assertGreater(len(succeeded), len(containers) * 0.7, said)
        for name, main in containers.items():
            with self.subTest(seed=SEED, container=json.dumps(main)):
                if name not in runs:
                    self.assertIn(f" {name}: warning: disabled: ", said)
                    continue
                ours = self.seen_by_probe(name) if name in succeeded else None
                argv, env = cron_jobs.started(main)
                done = subprocess.run(argv, env={"PATH": "/usr/bin:/bin", "LANG": "C.UTF-8", **env}, cwd=main["workingDir"], capture_output=True)
                self.assertEqual(ours, self.seen_by_probe(name) if done.returncode == 0 else None)

    def test_a_node_accepts_what_comes_of_odd_values(self):
        chance = random.Random(SEED)
        manifests = [cron_jobs.damaged(chance, cron_jobs.cron_job(f"j{i}", cron_jobs.container(chance, ["run"]))) for i in range(4 * SCALE)]
        jobs, said = self.apply(manifests + [{"kind": "CronJob"}], code=REFUSED)
        self.assertEqual(len(jobs) + said.count("warning: left out: ") - said.count("warning: left out: metadata."), len(manifests) + 1, said)

    def test_limits_of_a_job(self):
        """The largest that a node accepts stays enabled; one more disables the job."""
        def cases(more):
            return {"variables": {"env": [{"name": f"V{i}"} for i in range(1024 + more)]},
                    "name": {"env": [{"name": "V" * (256 + more)}]},
                    "value": {"env": [{"name": "V", "value": "x" * (131069 + more)}]},
                    "arguments": {"args": ["x"] * (4095 + more)},
                    "argument": {"args": ["x" * (131071 + more)]},
                    "script": {"command": ["sh", "-c", "x" * (131071 + more)]},
                    "folder": {"workingDir": "/" * (4095 + more)},
                    "size": {"args": ["x" * (129_800 + 2000 * more)] * 2}}
        manifests = [cron_jobs.cron_job(f"{name}-{more}", {"command": ["run"], **main}) for more in (0, 1) for name, main in cases(more).items()]
        manifests[0]["metadata"]["labels"] = {"k" * 64: "", "long": "v" * 256, **{f"{i:063}": "v" * 255 for i in range(65)}}
        jobs, _ = self.apply(manifests)
        enabled = {f"{name}-{more}": not more for more in (0, 1) for name in cases(0)}
        enabled["arguments-0"] = False  # migrate checks only 1,000 words, but keeps all
        self.assertEqual({name: job["enabled"] for name, job in jobs.items()}, enabled)
        self.assertEqual(json.dumps(jobs["arguments-0"]).count('"x"'), 4095)
        self.assertEqual(len(jobs["variables-0"]["tags"]), 64)

    def test_the_kubelet_gets_the_old_texts_from_a_template(self):
        chance = random.Random(SEED)
        containers = [cron_jobs.container(chance, ["run", "${param:A}${output:a.b}"]) for _ in range(10 * SCALE)]
        manifests = cron_jobs.documents(cron_jobs.cron_job(f"j{i}", main) for i, main in enumerate(containers))
        jobs = json.loads(self.out("migrate", "kubernetes", "--form", "pod", "-o", "json", "-", stdin=manifests))["jobs"]
        self.assertNotRegex(json.dumps(jobs), r"(?<!\$)\$\{(env|var|file|param|output):")
        enabled = [(job, main) for job, main in zip(jobs, containers, strict=True) if job.get("enabled", True)]
        self.assertGreater(len(enabled), len(jobs) * 0.7)
        for job, main in enabled:
            self.assertEqual(cron_jobs.started(job["config"]["pod_template"]["spec"]["containers"][0]), cron_jobs.started(main), SEED)

    def test_rights(self):
        manifests = cron_jobs.documents(cron_jobs.cron_job(name, {"name": "main", "image": "tools"}) for name in "ab")
        page = (Path(__file__).parents[3] / "docs/operation/kubernetes.md").read_text()
        rights = self.out("migrate", "kubernetes", "--rights", "chronos/node", "-", stdin=manifests)
        self.assertEqual(rights.count(re.search(r"^rules:\n(  .*\n)+", page, re.M)[0] + "---"), 1, rights)
        self.assertIn("the namespace of Chronos", self.err("migrate", "kubernetes", "--rights", "default/node", "-", stdin=manifests, code=REFUSED))
        for flag, value in ("--rights", "node"), ("--rights", "a/B"), ("--namespace", "a.b"), ("--form", "x"), ("--start-at", "soon"):
            self.assertIn(flag, self.err("migrate", "kubernetes", flag, value, "-", stdin=manifests, code=USAGE))

    def test_a_template_that_is_too_large(self):
        manifests = cron_jobs.documents([cron_jobs.cron_job("a", {"image": "tools", "args": ["x" * 262_144]})])
        self.assertIn("larger than a job can be", self.err("migrate", "kubernetes", "-", stdin=manifests, code=REFUSED))

    def test_suspend_without_kubectl(self):
        self.assertIn("must be in PATH", self.err("migrate", "suspend", environment={"PATH": str(self.node.work)}, code=REFUSED))


if __name__ == "__main__":
    unittest.main()
