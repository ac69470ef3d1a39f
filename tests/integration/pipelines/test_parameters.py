# ctest: tier=ci once
"""The job fields of pipelines: declarations, references between jobs, and the values of triggers, replays and backfills."""
import hashlib
import json
import time
import unittest

from support.ctl import REFUSED, CtlCase
from support.harness import Node, rfc3339, wait_for

ROOT_TOKEN = f"chr_{1:064x}"
JOB_PARAMS_MAX = JOB_OUTPUTS_MAX = 64
JOB_VALUE_USES_MAX = 256
AWKWARD = 'a "b" \'c\'\n$(id) ${file:/etc/hostname} ${param:region} {{.JobName}} <b>é'
CHAIN = """
- name: {0}-load
  depends_on: [{0}-clean]
  env: {{FILE: "${{output:{0}.top.{2}}}", REGION: "${{param:region}}"}}
  command: echo "$FILE $REGION"
- name: {0}-clean
  depends_on: [{0}.top]
  command: "true"
- name: {0}.top
  schedule: "@manually"
  params:
    region: {{choices: [eu, us], default: eu}}
  outputs: [{1}]
  command: echo "{1}=day.csv" >>"$CHRONOS_OUTPUTS"
"""


class Parameters(CtlCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node()
        tokens = cls.node.work / "tokens"
        tokens.write_text(f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        cls.node.config = f"auth: {{tokens_file: {tokens}}}\n"
        cls.node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
        cls.node.start()
        cls.server = f"127.0.0.1:{cls.node.port}"

    def ctl(self, *words, **more):
        return super().ctl(*words, **{"environment": {"CHRONOS_TOKEN": ROOT_TOKEN}, **more})

    def token(self, name, **fields):
        return {"Authorization": "Bearer " + self.node.post("/api/v1/tokens", {"name": name, **fields}).json["token"]}

    def send(self, name, *parents, headers=None, query="", **fields):
        when = {"depends_on": list(parents)} if parents else {"schedule": "@manually"}
        work = {} if {"webhook", "ping"} & set(fields) else {"command": "true"}
        return self.node.post(f"/api/v1/jobs{query}", {"name": name, **work, **when, **fields}, headers=headers)

    def make(self, name, *parents, **fields):
        answer = self.send(name, *parents, **fields)
        self.assertEqual(answer.status, 201, answer)
        return answer.json

    def edit(self, name, /, **patch):
        return self.node.patch(f"/api/v1/jobs/{name}", patch)

    def refused(self, answer, field, contains):
        self.problem(answer, 422, "INVALID", contains=json.dumps(contains)[1:-1], field=field)

    def chain(self, prefix, declared="file", used="file"):
        return self.file(f"{prefix}.yaml", CHAIN.format(prefix, declared, used))

    def newest(self, job, count=1):
        runs = wait_for(lambda: len(found := self.node.executions(job)) == count and found, f"{count} runs of {job}")
        return self.node.ended(runs[0]["id"])

    def test_fields_have_a_normal_form(self):
        job = self.make("normal", params={"a": 5}, outputs="file", skip_exit_codes=[9, "3", 9], approval="yes", changing=["x"])
        self.assertEqual([job.get(key) for key in ("params", "outputs", "skip_exit_codes", "approval", "changing")],
                         [{"a": {"type": "text", "default": "5"}}, ["file"], [3, 9], {"role": "operator"}, None])
        strict = {"role": "editor", "timeout": "4h", "others_only": True}
        self.assertEqual(self.edit("normal", approval={**strict, "timeout": "240m"}).json["approval"], strict)
        self.assertEqual(self.edit("normal", approval=True).json["approval"], strict)
        for given, shown in (("10/1s", "10/s"), ("5/600s", "5/10m"), ("1/h", "1/h")):
            self.assertEqual(self.edit("normal", approval=False, calls={"group_rate": given}).json["calls"], {"group_rate": shown})
        job = self.edit("normal", params={"a": None}, outputs=[], skip_exit_codes=[], calls={"group_rate": None}).json
        self.assertFalse({"params", "outputs", "skip_exit_codes", "approval", "calls"} & set(job))

    def test_wrong_fields_and_combinations(self):
        alone = {"placement": {"hosts": ["db-1"]}, "autonomous": True}
        hook = {"webhook": "http://127.0.0.1:9/"}
        for field, contains, fields in (
                ("/params/a", "needs a default", {"params": ["a"], "schedule": "@daily"}),
                ("/params/a/default", "must be a number", {"params": {"a": {"type": "number", "default": "x"}}}),
                ("/params", "64", {"params": [f"p{i}" for i in range(JOB_PARAMS_MAX + 1)]}),
                ("/outputs", "64", {"outputs": [f"o{i}" for i in range(JOB_OUTPUTS_MAX + 1)]}),
                ("/outputs", "only a webhook", {"outputs": {"a": "/a"}}),
                ("/outputs", "needs a JSON pointer", {"outputs": ["a"], **hook}),
                ("/outputs", "all", {"outputs": ["a"], "placement": "all"}),
                ("/outputs", "autonomous", {"outputs": ["a"], **alone}),
                ("/params", "ping", {"params": {"a": "x"}, "ping": {}, "schedule": "@daily"}),
                ("/skip_exit_codes", "1 to 255", {"skip_exit_codes": [0]}),
                ("/skip_exit_codes", "1 to 255", {"skip_exit_codes": 256}),
                ("/skip_exit_codes", "no exit codes", {"skip_exit_codes": [3], **hook}),
                ("/approval/role", "operator", {"approval": {"role": "viewer"}}),
                ("/approval", "autonomous", {"approval": True, **alone}),
                ("/calls/group_rate", "10/s", {"calls": {"group_rate": 10}}),
                ("/calls/group_rate", "10/s", {"calls": {"group_rate": "0/s"}}),
                ("/calls", "takes no calls", {"calls": {"group_max_concurrent": 1}, "approval": True}),
                ("/parameters", "params", {"parameters": {}})):
            with self.subTest(fields):
                self.refused(self.send("wrong", **fields), field, contains)

    def test_references_are_checked_at_saving(self):
        self.make("checked", params={"region": "eu"}, outputs=["file"])
        self.make("aside", outputs=["file"])
        for field, contains, fields in (
                ("/env/A", 'no job "aside" runs before', {"env": {"A": "${output:aside.file}"}}),
                ("/env/A", 'declares no output "path"', {"env": {"A": "${output:checked.path}"}}),
                ("/env/A", 'the parameter "zone"', {"env": {"A": "${param:zone}"}}),
                ("/config/command", "$CHRONOS_PARAM_NAME", {"command": "echo ${param:region}"}),
                ("/config/env", "nearly a reference", {"env": {"A": "${params:region}"}}),
                ("/config/url", "host", {"webhook": "http://${param:region}.example.org/"})):
            with self.subTest(fields):
                self.refused(self.send("wrong", "checked", **fields), field, contains)
        for contains, parents, fields in (("plain text", (), {"command": "echo ${param:region}"}),
                                          ("zone: has no default", ("checked",), {"params": ["region", "zone"]}),
                                          ("own schedule", ("checked",), {"env": {"A": "${param:region}"}, "schedule": "@daily", "start_when": "either"})):
            self.assertIn(contains, "".join(self.send("warned", *parents, query="?dry_run=true", **fields).json["warnings"]))
        self.assertNotIn("warnings", self.make("escaped", "checked", command="echo '$${param:zone}' ${param:-x} ${output:0:2}"))

    def test_number_of_references(self):
        names = [f"o{i}" for i in range(JOB_OUTPUTS_MAX)]
        parents = [self.make(f"many-{i}", outputs=names)["name"] for i in range(JOB_VALUE_USES_MAX // JOB_OUTPUTS_MAX)]
        text = "".join(f"${{output:{parent}.{name}}}" for parent in parents for name in names)
        self.make("many", *parents, env={"A": text}, params={f"p{i}": "" for i in range(JOB_PARAMS_MAX)})
        self.refused(self.edit("many", env={"B": "${param:p0}"}), "/config/env/B", "256")

    def test_a_rename_changes_only_the_name(self):
        self.ctl("job", "apply", "-f", self.chain("named"))
        hook = self.make("named-hook", "named.top", webhook="http://127.0.0.1:9/${output:named.top.file}", enabled=False,
                         config={"headers": {"Authorization": "Bearer abcdefgh"}})
        self.assertEqual(self.node.put("/api/v1/jobs/named-hook", hook).status, 200)  # the mask stays with its URL
        self.edit("named.top", name="renamed")
        self.make("named.top", outputs=["file"])
        self.edit("named-load", env={"MORE": "${output:renamed.file}"})
        views = [self.node.get(f"/api/v1/{path}") for path in (
            "jobs/named-load", "jobs?name=named-load", "jobs:export?name=named-load", "jobs/named-load/versions",
            "jobs/named-load/versions/1")] + [self.node.patch("/api/v1/jobs/named-load?dry_run=true", {})]
        for view in views:
            self.assertIn(b"${output:renamed.file}", view.body)
            self.assertNotIn(b"${output:job_", view.body)
        self.assertEqual(self.node.post("/api/v1/jobs/named-load/rollback/1").status, 200)
        self.node.trigger("renamed")
        self.assertEqual(self.newest("named-load")["output"], "day.csv eu\n")

    def test_edits_keep_the_references_below(self):
        self.ctl("job", "apply", "-f", self.chain("kept"))
        self.refused(self.edit("kept.top", outputs=["path"]), "/outputs", 'the job "kept-load" uses the output "file"')
        self.refused(self.edit("kept.top", params=None), "/params", 'uses the parameter "region"')
        self.refused(self.edit("kept-clean", depends_on=[]), "/depends_on", '"kept-load" uses')
        self.refused(self.edit("kept-load", depends_on=[]), "/config/env/FILE", "runs before")
        self.assertEqual(self.edit("kept-clean", params={"region": "us"}).status, 200)
        self.assertEqual(self.edit("kept.top", params=None).status, 200)
        self.assertEqual(self.edit("kept-load", depends_on=["kept-clean", "kept.top"]).status, 200)
        self.assertEqual(self.edit("kept-clean", depends_on=[]).status, 200)

    def test_one_file_renames_an_output(self):
        for command in (("apply",), ("import", "--on-conflict", "replace")):
            with self.subTest(command):
                name = command[0]
                self.assertEqual(self.ctl("job", *command, "--dry-run", "-f", self.chain(name))[1], "")
                self.assertIn('no output "fiel"', "".join(self.ctl("job", *command, "--dry-run", "-f", self.chain(name, used="fiel"), code=REFUSED)))
                self.ctl("job", *command, "-f", self.chain(name))
                self.assertEqual(self.out("job", "apply", "-f", self.chain(name)).count("unchanged"), 3)
                self.assertIn('declares no output "file"', "".join(self.ctl("job", *command, "-f", self.chain(name, "path"), code=REFUSED)))
                self.assertEqual(self.job(f"{name}.top")["outputs"], ["file"])
                self.assertEqual(self.ctl("job", *command, "--dry-run", "-f", self.chain(name, "path", "path"))[1], "")
                self.ctl("job", *command, "-f", self.chain(name, "path", "path"))
                self.assertEqual(self.job(f"{name}-load")["config"]["env"]["FILE"], f"${{output:{name}.top.path}}")

    def test_a_rest_import_renames_an_output(self):
        def lines(name):
            jobs = [{"name": "rest-load", "depends_on": ["rest"], "command": "true", "env": {"A": f"${{output:rest.{name}}}"}},
                    {"name": "rest", "schedule": "@manually", "command": "true", "outputs": [name]}]
            return "".join(json.dumps(job) + "\n" for job in jobs).encode()
        for name in ("file", "path"):
            for query in ("&dry_run=true", ""):
                answer = self.node.post(f"/api/v1/jobs:import?on_conflict=replace{query}", lines(name),
                                        headers={"Content-Type": "application/x-ndjson"})
                self.assertEqual((answer.status, b"errors" in answer.body, b"warnings" in answer.body), (200, False, False), answer)
        self.assertEqual(self.job("rest-load")["config"]["env"], {"A": "${output:rest.path}"})

    def test_an_operator_gives_values(self):
        operator = self.token("operator", role="operator")
        self.make("greet", command='printf %s "$CHRONOS_PARAM_TEXT"', params={"text": None, "region": "eu", "n": {"type": "number", "max": 9, "default": 1}})
        for field, contains, params in (("/params/text", "required", {}), ("/params/n", "at most 9", {"text": "", "n": 10}),
                                        ("/params/txet", "the job has text, region, n", {"txet": ""})):
            self.refused(self.node.post("/api/v1/jobs/greet/trigger", {"params": params}, headers=operator), field, contains)
        self.assertEqual(self.node.executions("greet"), [])
        self.node.post("/api/v1/jobs/greet/trigger", {"params": {"text": AWKWARD, "n": "2"}, "dependents": False}, headers=operator)
        run, params = self.newest("greet"), {"text": AWKWARD, "n": 2, "region": "eu"}
        self.assertEqual((run["output"], run["params"]), (AWKWARD, params))
        self.assertIn("$(id)", self.node.get("/api/v1/audit?action=job.trigger").body.decode())
        self.edit("greet", params={"region": "us"})
        self.assertEqual(self.node.post(f"/api/v1/executions/{run['id']}/replay?dry_run=true").json["params"], params)
        self.ctl("run", "replay", run["id"], "--no-dependents")
        self.assertEqual(self.newest("greet", 2)["params"], params)

    def test_case_does_not_count_in_names(self):
        self.make("case-top", command='echo "orderid=$CHRONOS_PARAM_USERID" >>"$CHRONOS_OUTPUTS"', params={"userId": None, "region": "eu"}, outputs=["orderId"])
        self.node.create(name="case-load", depends_on=["case-top"], params={"REGION": "asia"}, env={"A": "${param:userId} ${output:case-top.orderId}"},
                         command='echo "$A"; env | grep PARAM_REGION')
        self.ctl("job", "trigger", "case-top", "-p", "userId=7", "-p", "Region=us")
        self.assertEqual(self.newest("case-top")["params"], {"region": "us", "userId": "7"})
        self.assertEqual(self.newest("case-load")["output"], "7 7\nCHRONOS_PARAM_REGION=us\n")
        self.assertEqual(list(self.node.get("/api/v1/jobs/case-load/params").json["params"]), ["REGION", "userId"])
        self.ctl("job", "trigger", "case-load", "--wait", "-p", "userId=8", "--with-output", "case-top.orderId=9")

    def test_a_trigger_in_the_middle(self):
        self.ctl("job", "apply", "-f", self.chain("middle"))
        self.assertEqual(self.node.get("/api/v1/jobs/middle-load/params").json, {
            "params": {"region": {"type": "text", "choices": ["eu", "us"], "default": "eu", "job": "middle.top"}}, "outputs": ["middle.top.file"]})
        trigger = ("job", "trigger", "middle-load", "--wait", "--with-output")
        self.assertIn("a=b.csv eu\n", self.out(*trigger, "middle.top.file=a=b.csv"))
        self.assertIn("x us\n", self.out(*trigger, "middle.top.file=x", "-p", "region=us"))
        for words, contains in ((("middle.top.file=x", "-p", "region=mars"), "must be one of eu, us"), (("file=x",), "JOB.NAME"),
                                (("middle.top.path=x",), "declares no output"), (("middle-load.file=x",), "runs before")):
            self.assertIn(contains, self.err(*trigger, *words, code=REFUSED))
        self.node.trigger("middle-load", outputs={"middle.top.file": "y"}, config={"env": {"REGION": "${output:middle.top.file}"}})
        self.assertEqual(self.newest("middle-load", 3)["output"], "y y\n")

    def test_a_trigger_repairs_a_round_with_equal_parameters(self):
        self.make("repaired", params=["user"], command="false")
        self.make("repaired-next", "repaired")
        failed = self.node.trigger("repaired", params={"user": "ann"})
        self.newest("repaired-next")
        self.edit("repaired", command="true")
        self.refused(self.node.post("/api/v1/jobs/repaired/trigger"), "/params/user", "is required")
        self.node.trigger("repaired", params={"user": "ann"})
        self.assertEqual(self.newest("repaired-next", 2)["round"], failed["id"])

    def test_a_backfill_gives_parameters(self):
        self.make("filled", schedule="0 * * * *", enabled=False, params={"region": {"choices": ["eu", "us"], "default": "eu"}})
        now = time.time() // 3600 * 3600
        fill = ("job", "backfill", "filled", "--since", rfc3339(now - 7200), "--until", rfc3339(now - 3600), "-p")
        self.assertIn("must be one of", self.err(*fill, "region=mars", code=REFUSED))
        self.ctl(*fill, "region=us")
        self.newest("filled", 2)
        self.assertEqual([run["params"] for run in self.node.executions("filled")], [{"region": "us"}] * 2)

    def test_other_parameters_of_a_backfill_change_its_key(self):
        job = self.make("keyed", schedule="0 * * * *", enabled=False, params={"Region": "eu", "size": "1"}, command='printf %s "$CHRONOS_IDEMPOTENCY_KEY"')
        due = rfc3339(time.time() // 3600 * 3600 - 3600)
        for count, (params, hashed) in enumerate((({}, None), ({"region": "eu"}, None), ({"region": "us"}, b"region=us\0"),
                                                  ({"region": "us", "size": "1"}, b"region=us\0"), ({"size": "2"}, b"size=2\0")), 1):
            answer = self.node.post("/api/v1/jobs/keyed/backfill", {"from": due, "to": due, "params": params, "include_done": True})
            self.assertEqual(answer.status, 202, answer)
            run = self.newest("keyed", count)
            digest = ":" + hashlib.sha256(hashed).hexdigest()[:16] if hashed else ""
            self.assertEqual(run["output"], f"{job['id']}:{run['scheduled_time']}{digest}")

    def test_a_resumed_step_that_waits_is_not_blocked(self):
        self.make("mended", command="false")
        self.make("mended-next", "mended", approval=True)
        self.node.trigger("mended")
        self.newest("mended-next")
        self.assertEqual(self.node.get("/api/v1/jobs/mended-next").json["health"]["state"], "blocked")
        self.edit("mended", config={"command": "true"})
        self.ctl("round", "retry", "mended")
        wait_for(lambda: any(run["reason"] == "approval" for run in self.node.executions("mended-next")), "the wait for approval")
        self.assertEqual(self.node.get("/api/v1/jobs/mended-next").json["health"]["state"], "ok")

    def test_outputs_stay_within_a_scope(self):
        editor = self.token("editor", role="editor", name_prefix="own-")
        self.make("foreign", outputs=["key"], params={"region": "eu"})
        self.make("own-first", "foreign", outputs=["file"], env={"A": "${output:foreign.key}"})
        self.make("foreign-last", "own-first", env={"A": "${output:own-first.file}"})
        self.refused(self.send("own-next", "own-first", headers=editor, env={"A": "${output:foreign.key}"}), "/env/A", "no job")
        self.assertEqual(self.node.patch("/api/v1/jobs/own-first", {"timeout": "1m"}, headers=editor).status, 200)
        answer = self.node.patch("/api/v1/jobs/own-first", {"outputs": [], "changing": ["foreign-last"]}, headers=editor)
        self.refused(answer, "/outputs", "outside of your scope")
        self.assertNotIn(b"foreign-last", answer.body)
        self.assertIsNone(self.node.get("/api/v1/jobs/own-first/params", headers=editor).json["params"]["region"]["job"])
        self.assertEqual(self.node.get("/api/v1/jobs/foreign/params", headers=editor).status, 404)

    def test_only_administrators_loosen_the_rules_of_a_privileged_job(self):
        self.make("privileged", nice=-1, params={"unit": {"choices": ["nginx"]}})
        answer = self.node.patch("/api/v1/jobs/privileged", {"params": {"unit": {"choices": None}}}, headers=self.token("eve", role="editor"))
        self.problem(answer, 403, "FORBIDDEN", contains="parameters")

    def test_flags(self):
        self.ctl("job", "create", "-n", "flagged", "--schedule", "@manually", "--command", "true", "--param", "a=x=y", "--param", "b",
                 "--outputs", "file", "--skip-exit-code", "3", "--approval-others-only", "--approval-timeout", "4h")
        job = self.job("flagged")
        self.assertEqual([job[key] for key in ("params", "outputs", "skip_exit_codes", "approval")], [
            {"a": {"type": "text", "default": "x=y"}, "b": {"type": "text"}}, ["file"], [3], {"role": "operator", "timeout": "4h", "others_only": True}])
        self.assertRegex(self.out("job", "get", "flagged"), 'Params +a +text; default "x=y"\n +b +required text\n')
        self.ctl("job", "update", "flagged", "--param", "a-", "--outputs", "", "--skip-exit-code", "", "--approval=false", "--group-rate", "2/m",
                 "--group-max-concurrent", "3", "--webhook", "http://127.0.0.1:9/")
        self.ctl("job", "update", "flagged", "--outputs", "id=/data/id", "--group-rate", "")
        job = self.job("flagged")
        self.assertEqual([job.get(key) for key in ("params", "outputs", "approval", "calls")],
                         [{"b": {"type": "text"}}, {"id": "/data/id"}, None, {"group_max_concurrent": 3}])


if __name__ == "__main__":
    unittest.main()
