# ctest: tier=main
"""Who may name a systemd unit, and what a host that does not list it says. integration/hosts/units.py starts units under a real systemd."""
import json
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import REFUSED
from support.harness import wait_for

JOBS = "/api/v1/jobs"


def job(unit="backup.service", **fields):
    return {"name": "backup", "schedule": "@manually", "executor": "systemd", "config": {"unit": unit}, "placement": {"hosts": ["db-1"]}, **fields}


class Units(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("db-1", **{"for": {"team": "db"}})
        self.agent = self.fleet.agents["db-1"]

    def allow(self, *units):
        (self.agent.data_dir / "agent.yaml").write_text(f"users: []\ninventory: false\nunits: {json.dumps(units)}\n")
        self.agent.call("reload")
        wait_for(lambda: self.node.get("/api/v1/hosts/db-1").json["units"][:1] == list(units[:1]), "the units of the host")

    def warnings(self, **fields):
        return self.node.post(f"{JOBS}?dry_run=true", job(**fields)).json.get("warnings", [])

    def check(self, **more):
        return self.out("job", "check", "-f", self.file("job.json", json.dumps(job())), **more)

    def test_an_edit_moves_no_run_that_keeps_another_unit(self):
        self.fleet.add("db-2")
        for name, unit, host in (("same", "backup.service", "db-2"), ("other", "other.service", "db-1")):
            self.node.post(JOBS, job(name=name, approval=True))
            run = self.node.trigger(name)["id"]
            edited = job(unit, name=name, approval=True, placement={"hosts": ["db-2"]})
            self.out("job", "apply", "--source", name, "-f", self.file("job.json", json.dumps(edited)))
            self.assertEqual(self.node.post(f"/api/v1/executions/{run}/approve", {}).status, 200)
            self.node.clock.step(1)
            self.assertEqual(self.node.executions(name)[0]["host"], host)

    def test_the_short_form(self):
        answer = self.node.post(JOBS, {"name": "short", "schedule": "@manually", "unit": "a.service", "placement": {"hosts": ["db-1"]}}).json
        self.assertEqual((answer["executor"], answer["config"]), ("systemd", {"unit": "a.service"}))

    def test_a_unit_that_is_not_listed_is_refused_with_the_line_to_add(self):
        line = '"units: [backup.service]"'
        self.assertIn(line, *self.warnings())
        self.assertIn(f"add {line} to agent.yaml on db-1", self.check(code=REFUSED))
        self.node.create(**job(retry_policy={"max_attempts": 3}))
        run = self.fleet.run("backup")
        self.assertEqual(run["status"], "failed")
        self.assertIn(f"add {line} to {self.agent.data_dir}/agent.yaml", run["error"])
        self.allow("backup.service.service", "a-backup.service")
        self.assertIn('add "backup.service" to units in', self.fleet.run("backup")["error"])
        self.allow("backup.service", "dump@a\\x2db.service")
        self.assertEqual(self.agent.status()["units"], ["backup.service", "dump@a\\x2db.service"])
        self.assertEqual(self.warnings(name="other"), [])
        self.assertIn("a systemd unit gets no parameters", *self.warnings(name="other", params={"day": {"default": "1"}}))
        self.assertIn("systemd does not check its target", self.check())

    def test_a_job_that_no_host_allows_is_a_problem_before_its_first_run(self):
        def held():
            self.node.clock.step(3)
            return {name for name in ("backup", "dump", "call") if self.node.get(f"{JOBS}/{name}").json["health"]["state"] == "held"}
        self.node.create(**job(schedule="@daily"))
        self.node.create(name="dump", schedule="@daily", command="true", user="postgres", placement={"hosts": ["db-*"], "all": True})
        self.node.create(name="call", schedule="@daily", webhook={"url": "http://127.0.0.1/"}, placement={"hosts": ["db-*"]})
        self.assertEqual(held(), {"backup", "dump", "call"})
        listed = self.out("problem", "list")
        for cause in ("units: [backup.service]", 'allows "postgres"', 'has "http"'):
            self.assertIn(cause, listed)
        self.node.stop()
        self.node.start()
        self.assertEqual(held(), {"backup", "dump", "call"})
        self.node.patch(f"{JOBS}/dump", {"config": {"user": None}})
        self.assertEqual(held(), {"backup", "call"})
        self.allow("backup.service")
        self.assertEqual(held(), {"call"})

    def test_an_autonomous_job_is_refused_too(self):
        self.node.create(**job(schedule="* * * * *", autonomous=True))
        failed = wait_for(lambda: self.node.executions("backup", status="failed"), "a failure")
        self.assertIn('add "units: [backup.service]"', failed[0]["error"])

    def test_an_autonomous_run_with_nothing_to_do_starts_no_job_below(self):
        """An unmet condition takes the way of `guarded`."""
        self.node.create(name="guarded", schedule="* * * * *", command="exit 1", guarded=True, autonomous=True, placement={"hosts": ["db-1"]})
        self.node.create(name="below", command="true", depends_on=["guarded"])
        self.assertEqual(wait_for(lambda: self.node.executions("guarded", status="success"), "a run")[0]["reason"], "skips_rest")
        self.assertEqual(self.node.executions("below"), [])

    def test_a_list_that_is_too_long_for_the_cluster_gives_no_warning(self):
        self.allow(*(f"task-{number}.service" for number in range(100)), "backup.service")
        self.assertEqual(self.node.get("/api/v1/hosts/db-1").json["units"][-1], "...")
        self.assertEqual(self.warnings(), [])
        self.assertIn("systemd does not check its target", self.check())

    def test_agent_yaml_takes_only_whole_names_up_to_its_limit(self):
        self.allow("backup.service")
        for units, error in ((["backup"], "whole name"), (["*.service"], "whole name"), ({"a.service": 1}, "whole name"),
                             ([f"{'x' * 200}-{number}.service" for number in range(80)], "the limit is 16 KiB")):
            (self.agent.data_dir / "agent.yaml").write_text(f"units: {json.dumps(units)}\n")
            self.assertNotEqual(self.agent.program("reload").wait(), 0)
            self.assertIn(error, self.agent.status()["reload_error"])
            self.assertEqual(self.agent.status()["units"], ["backup.service"])

    def test_a_job_gives_one_name_and_nothing_else(self):
        for unit in ("backup", "backup.timer", "-H.service", "b*.service", "a@.service", "../a.service", "a b.service", "a.service,b.service", "${env:U}.service"):
            self.problem(self.node.post(JOBS, job(unit)), 422, "INVALID", field="/config/unit")
        for option, value in (("env", {"A": "b"}), ("argv", ["a"]), ("cwd", "/"), ("user", "root")):
            self.problem(self.node.post(JOBS, job(config={"unit": "a.service", option: value})), 422, "INVALID", field=f"/config/{option}")
        self.problem(self.node.post(JOBS, job(outputs=["file"])), 422, "INVALID", field="/outputs")
        self.problem(self.node.post(JOBS, job(placement=None)), 422, "INVALID", "placement.hosts")
        self.problem(self.node.post("/api/v1/executors/systemd/test", {"config": {"unit": "a.service"}}), 422, "INVALID", "only for jobs on hosts")
        self.problem(self.node.put("/api/v1/notifiers/n", {"executor": "systemd", "config": {"unit": "a.service"}}), 422, "INVALID", "only for jobs on hosts")

    def test_the_config_of_a_trigger_does_not_get_past_the_list(self):
        self.allow("backup.service")
        self.out("job", "create", "backup", "--schedule", "@manually", "--executor", "systemd", "--config", '{"unit": "backup.service"}', "--hosts", "db-1")
        for unit, error in (("other.service", "does not allow it"), ("backup.service other.service", "whole name")):
            self.assertIn(error, self.node.ended(self.node.trigger("backup", config={"unit": unit})["id"])["error"])

    def test_only_an_administrator_chooses_unit_and_hosts(self):
        self.assertEqual(self.node.put("/api/v1/teams/db", {"user": "nobody"}).status, 201)
        word = self.node.post("/api/v1/tokens", {"name": "db", "role": "editor", "tags": {"team": "db"}}).json["token"]
        editor = {"headers": {"Authorization": f"Bearer {word}"}}
        document = job(tags={"team": "db"}, placement={"hosts": ["db-1"], "for": {"team": "db"}})
        self.problem(self.node.post(JOBS, document, **editor), 403, "FORBIDDEN", "unit")
        self.allow("backup.service")
        self.assertEqual(self.node.post(JOBS, document).json.get("warnings", []), [])
        for patch in ({"config": {"unit": "other.service"}}, {"placement": {"hosts": ["*"]}}):
            self.problem(self.node.patch(f"{JOBS}/backup", patch, **editor), 403, "FORBIDDEN", "unit")
        self.problem(self.node.post(f"{JOBS}/backup/trigger", {"config": {"unit": "other.service"}}, **editor), 403, "FORBIDDEN", "unit")
        self.assertEqual(self.node.patch(f"{JOBS}/backup", {"schedule": "@yearly"}, **editor).status, 200)


if __name__ == "__main__":
    unittest.main()
