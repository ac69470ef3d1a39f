# ctest: tier=ci once
"""chronosctl job check, on a node without a sandbox. test_manual_sandbox.py has the service."""
import json
import os
import unittest

from support.ctl import NOT_FOUND, REFUSED, RUN_FAILED, USAGE, CtlCase
from support.harness import rfc3339, wait_for


class Check(CtlCase):
    has_clock = True

    def test_it_names_what_is_missing_and_runs_nothing(self):
        script = str(self.file("script", "#!/no/python\n"))
        os.chmod(script, 0o755)
        folder = os.path.dirname(script)
        cases = {
            "good": ({"command": f"touch {folder}/done | cat >{folder}/log && {folder}/made-later", "env": {"PASSWORD": "a secret"}}, None),
            "quoted": ({"executor": "shell", "argv": ["true", "$(touch done)"], "cwd": folder}, None),
            "guarded": ({"command": "test -x /no/such && /no/such"}, None),
            "hook": ({"webhook": "http://127.0.0.1:1/"}, None),
            "hook-file": ({"executor": "http", "config": {"url": "http://127.0.0.1:1/", "headers": {"Authorization": "Bearer ${file:/no/key}"}}}, "/no/key"),
            "hook-env": ({"executor": "http", "config": {"url": "http://127.0.0.1:1/${env:NO_SUCH}"}}, "NO_SUCH"),
            "child": ({"command": "true", "schedule": "@manually", "depends_on": ["hook"]}, None),
            "program": ({"command": "true; no-such-program"}, "no-such-program is not in PATH"),
            "odd-name": ({"executor": "shell", "argv": ["./it's $(touch done)"], "cwd": folder}, "it's $(touch done) does not exist"),
            "shell": ({"command": "#!/no/bash\ntrue"}, "/no/bash does not exist"),
            "interpreter": ({"command": f"cd {folder} && ./script"}, "needs /no/python"),
            "script": ({"command": "nice -n 5 sh job.sh", "cwd": folder}, f"{folder}/job.sh does not exist"),
            "syntax": ({"command": "if true; then echo a", "ignore_advice": ["shell_syntax"]}, "correct the syntax"),
            "cwd": ({"command": "true", "cwd": "/no/such"}, 'cannot enter the directory "/no/such"'),
            "log": ({"command": "true >>/no/such/log"}, "cannot write to /no/such/log"),
            "secret": ({"command": "true", "env": {"A": "${env:NO_SUCH}"}}, "NO_SUCH"),
            "placement": ({"command": "true", "placement": {"tags": {"host": "web"}}}, "no node has"),
            "disabled": ({"command": "true", "enabled": False, "tags": {"migrate": "unfinished"}}, "migrate has disabled it"),
            "refused": ({"command": "true", "timeout": "soon"}, "does not accept"),
        }
        self.node.create(name="good", schedule="@manually", command="false")
        jobs = json.dumps([{"name": name, "schedule": "@daily", **job} for name, (job, _) in cases.items()])
        results = json.loads(self.out("job", "check", "-f", "-", "-o", "json", stdin=jobs, code=REFUSED))["jobs"]
        self.assertEqual({result["name"] for result in results}, set(cases))
        for result in results:
            problem = cases[result["name"]][1]
            self.assertEqual(result["can_start"], problem is None, result)
            self.assertIn(problem or "", " ".join(result["problems"]))
            self.assertEqual(result["result"] == "unknown", result["name"] in ("good", "guarded", "hook"), result)
        self.assertFalse({"done", "log"} & set(os.listdir(folder)))
        self.assertEqual(self.out("job", "list", "-o", "name"), "good\n")
        self.assertEqual(self.out("execution", "list", "-o", "name"), "")

    def test_jobs_that_are_not_meant_to_run_now(self):
        end = rfc3339(int(self.clock.now()) + 600)
        ending = {"name": "b", "schedule": "* * * * * *", "command": "no-such", "end_at": end, "tags": {"migrate": "unfinished"}}
        self.node.create(**ending)
        self.clock.step(600)
        wait_for(lambda: not self.job("b")["enabled"], "the end of the job")
        jobs = json.dumps([{"name": "a", "schedule": "@daily", "command": "no-such", "enabled": False}, ending,
                           {"name": "p", "schedule": "@daily", "command": "true"},
                           {"name": "c", "schedule": "@manually", "command": "true", "depends_on": ["p"]}])
        self.assertEqual(sorted(self.out("job", "check", "-f", "-", stdin=jobs).splitlines()),
                         [f'job "{name}" is disabled or has ended; not checked' for name in "ab"] + [f'job "{name}" can start' for name in "cp"])

    def test_jobs_that_migrate_has_disabled(self):
        pod = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"command": ["cat", "x"]}]}}
        items = [{"kind": "CronJob", "metadata": {"name": name}, "spec": {"schedule": "@daily", "suspend": name == "b", "jobTemplate": {"spec": {"template": pod}}}}
                 for name in "ab"]
        jobs, err = self.ctl("migrate", "kubernetes", "--tag", "team=ops", "-o", "json", "-", stdin=json.dumps(items))
        self.assertEqual((err.count("note: "), err.count("warning: ")), (2, 2), err)
        self.assertTrue(err.endswith("2 of 2 jobs are disabled: a, b\n"), err)
        self.assertEqual([job["tags"] for job in json.loads(jobs)["jobs"]], [{"team": "ops", "migrate": "unfinished"}, {"team": "ops"}])
        self.assertEqual(self.out("job", "check", "-f", "-", "-o", "name", stdin=jobs, code=REFUSED), "a\n")
        enabled = json.dumps({**json.loads(jobs)["jobs"][0], "enabled": True})
        self.assertIn("/nonexistent/set-cwd", self.out("job", "check", "-f", "-", stdin=enabled, code=REFUSED))

    def test_the_name_of_a_stored_job(self):
        self.node.create(name="backup", schedule="@yearly", command="no-such-program", env={"PASSWORD": "a secret"})
        self.assertIn("no-such-program is not in PATH", self.out("job", "check", "backup", code=REFUSED))
        self.assertIn('there is no job "bakup"', self.err("job", "check", "backup", "bakup", code=NOT_FOUND))
        self.assertIn("or the name of a job", self.err("job", "check", code=USAGE))
        self.assertIn("no-such-program is not in PATH", self.out("job", "check", "-f", "-", stdin=self.out("job", "get", "backup", "-o", "json"), code=REFUSED))

    def test_a_pause_of_all_jobs(self):
        job = "{name: a, schedule: '@manually', command: 'true'}"
        self.assertEqual(self.out("job", "check", "-f", "-", stdin=job), 'job "a" can start\n  warning: it runs only when you trigger it\n')
        self.out("pause", "create", "--all", "--for", "1h")
        self.assertEqual(self.out("job", "check", "-f", "-", "-o", "name", stdin=job, code=REFUSED), "a\n")
        self.out("pause", "delete", *self.out("pause", "list", "-o", "name").split())

    def test_no_word_about_a_sandbox(self):
        command = "echo '/var/backups/x: Read-only file system'; exit 1; sudo x >/var/backups/x"
        self.assertEqual(self.ctl("job", "create", "--name", "a", "--schedule", "@manually", "--command", command)[1], "")
        self.assertNotIn("sandbox", self.out("job", "trigger", "a", "--wait", code=RUN_FAILED))


if __name__ == "__main__":
    unittest.main()
