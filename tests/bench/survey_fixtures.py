"""What a call of survey.py uses up or leaves behind. Each repetition makes its fixtures anew and removes them, outside the measured time.

`$new_KIND` is an unused name, and `$spare_KIND` the name of a thing that the call may change or delete. Each other fixture is a property below.
"""
import contextlib
import itertools
import json
import re
from functools import cached_property
from pathlib import Path
from typing import Any

from support.harness import rfc3339
from support.joining import Machine
from support.swarm import Swarm
from survey_installation import DAY, DEADLINE_S, FAILS, ON_ALL_HOSTS, Document, Installation, fan_out, job, new_machine

DOCUMENTS: dict[str, Document] = {
    "job": {"schedule": "@manually", "executor": "noop"}, "calendar": {"days": ["12-25"]}, "lock": {"capacity": 2}, "variable": {"value": "a"},
    "notifier": {"executor": "noop", "config": {}, "tags": {"team": "team-9"}}, "team": {"max_jobs": 10}, "token": {"role": "viewer"},
    "host_token": {}}
numbers = itertools.count()


class Fixtures(contextlib.ExitStack):
    def __init__(self, site: Installation) -> None:
        super().__init__()
        self.site, self.name = site, f"spare-{next(numbers)}"
        self.made: dict[str, Any] = {}

    def fill(self, value: Any) -> Any:
        """Replaces each `$name`. A text that is only a `$name` can become a list or a document."""
        if isinstance(value, dict):
            return {key: self.fill(member) for key, member in value.items()}
        if isinstance(value, list):
            return [self.fill(member) for member in value]
        if not isinstance(value, str):
            return value
        if re.fullmatch(r"\$\w+", value):
            return self.value_of(value[1:])
        return re.sub(r"\$(\w+)", lambda found: self.value_of(found[1]), value)

    def value_of(self, name: str) -> Any:
        if name in self.site.values:
            return self.site.values[name]
        age, _, kind = name.partition("_")
        if age not in ("new", "spare") or kind not in DOCUMENTS:
            return getattr(self, name)
        if name not in self.made:
            self.made[name] = self.resource(kind, exists=age == "spare")
        return self.made[name]

    # --- helpers ---

    def afterwards(self, method: str, path: str, body: Any = None) -> None:
        """The request may fail, because the call may have done the same."""
        self.callback(lambda: self.site.send(method, path, body).read())

    def resource(self, kind: str, exists: bool) -> str:
        collection, name = kind.replace("_", "-") + "s", f"spare_{next(numbers)}"
        self.afterwards("DELETE", f"{collection}/{name}" + "?cancel=true" * (kind == "job"))
        if exists and kind in ("job", "token", "host_token"):
            self.site.ask("POST", collection, {"name": name, **DOCUMENTS[kind]})
        elif exists:
            self.site.ask("PUT", f"{collection}/{name}", DOCUMENTS[kind])
        return name

    def create(self, *jobs: Document) -> str:
        """Returns the name of the first job."""
        for one in jobs:
            self.afterwards("DELETE", f"jobs/{one['name']}?cancel=true")
        self.site.create(list(jobs))
        return jobs[0]["name"]

    def write(self, name: str, text: str) -> str:
        path = self.site.node.work / name
        path.write_text(text)
        return str(path)

    def delete_new(self, collection: str) -> str:
        def ids() -> set[str]:
            return {one["id"] for one in self.site.ask("GET", collection)[collection.replace("-", "_")]}
        before = ids()
        self.callback(lambda: [self.site.send("DELETE", f"{collection}/{one}").read() for one in ids() - before])
        return ""

    # --- jobs and runs ---

    @cached_property
    def versioned_job(self) -> str:
        self.site.ask("PATCH", f"jobs/{self.create(job(self.name))}", {"description": "second version"})
        return self.name

    @cached_property
    def disabled_job(self) -> str:
        return self.create(job(self.name, schedule=self.site.daily(), enabled=False))

    @cached_property
    def deleted_job(self) -> str:
        self.site.ask("DELETE", f"jobs/{self.create(job(self.name))}")
        return self.name

    @cached_property
    def ping_job(self) -> str:
        return self.create(job(self.name, ping={"every": "1d"}))

    @cached_property
    def hook_job(self) -> str:
        return self.create(job(self.name, hook={}))

    @cached_property
    def spare_pipeline(self) -> str:
        return self.create(job(self.name, schedule=self.site.daily()), job(f"{self.name}-step", depends_on=[self.name]))

    @cached_property
    def waiting_run(self) -> str:
        """Waits for approval. Its job is `$name`."""
        return self.site.trigger(self.create(job(self.name, approval=True), job(f"{self.name}-step", depends_on=[self.name])))

    @cached_property
    def backfill(self) -> str:
        """Does not end. Its job is `$name`."""
        self.create(job(self.name, schedule=self.site.daily(), approval=True))
        return self.site.ask("POST", f"jobs/{self.name}/backfill", {"from": rfc3339(self.site.now - 5 * DAY), "to": rfc3339(self.site.now)})["id"]

    @cached_property
    def spare_problem(self) -> str:
        self.site.wait_for_round(self.site.trigger(self.create(job(self.name, config=FAILS))))
        return self.site.ask("GET", f"problems?job={self.name}")["problems"][0]["id"]

    @cached_property
    def spare_failed_items(self) -> str:
        """The first job of a round in which all items have failed."""
        self.site.wait_for_round(self.site.trigger(self.create(*fan_out(self.name, 100 * self.site.scale, FAILS))))
        return self.name

    @cached_property
    def failed_item(self) -> str:
        return self.site.ask("GET", "jobs/failed-items-item/executions?limit=1")["executions"][0]["id"]

    @cached_property
    def spare_failed_item(self) -> str:
        return self.site.ask("GET", f"jobs/{self.spare_failed_items}-item/executions?limit=1")["executions"][0]["id"]

    @cached_property
    def spare_call(self) -> str:
        self.afterwards("DELETE", f"jobs/queue/calls/{self.name}")
        self.site.ask("POST", "jobs/queue/calls", {"key": self.name, "delay": "1h"})
        return self.name

    @cached_property
    def failed_calls(self) -> str:
        """A job whose calls have all failed."""
        count = 100 * self.site.scale
        self.create(job(self.name, config=FAILS, concurrency="allow", max_concurrent=100))
        self.site.ask("POST", f"jobs/{self.name}/calls", {"calls": [{"key": f"call-{i}"} for i in range(count)]})
        self.site.wait(lambda: len(self.site.ask("GET", f"jobs/{self.name}/calls?status=failed&limit=1000")["calls"]) == count, "the failed calls")
        return self.name

    # --- many jobs, and files ---

    @cached_property
    def all_jobs(self) -> list[Document]:
        return self.site.jobs

    @cached_property
    def all_jobs_file(self) -> str:
        return self.write("all.json", json.dumps(self.all_jobs))

    @cached_property
    def batch(self) -> list[Document]:
        """A tenth as many jobs as the installation has, with the tag batch=yes. They do not exist."""
        self.afterwards("POST", "plans:apply", {"jobs": [], "prune": True, "prune_tags": {"batch": "yes"}})
        return [{**one, "name": f"batch-{one['name']}", "tags": {**one["tags"], "batch": "yes"}} for one in self.all_jobs[:100 * self.site.scale]]

    @cached_property
    def old_batch(self) -> str:
        """Creates the batch, with other descriptions."""
        self.site.create([{**one, "description": "old"} for one in self.batch])
        return ""

    @cached_property
    def batch_lines(self) -> str:
        return "\n".join(map(json.dumps, self.batch))

    @cached_property
    def batch_file(self) -> str:
        return self.write("batch.json", json.dumps(self.batch))

    @cached_property
    def job_file(self) -> str:
        return self.write("job.json", json.dumps(job(self.value_of("new_job"))))

    @cached_property
    def snapshot(self) -> str:
        return self.site.ask("POST", "cluster/snapshots")["id"]

    @cached_property
    def snapshot_file(self) -> str:
        path = self.site.node.work / "snapshot"
        path.write_bytes(self.site.ask("GET", f"cluster/snapshots/{self.snapshot}"))
        return str(path)

    @cached_property
    def unused_file(self) -> str:
        path = self.site.node.work / self.name
        self.callback(path.unlink, missing_ok=True)
        return str(path)

    @cached_property
    def contexts(self) -> str:
        path = self.site.node.work / ".config/chronos/config.yaml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"contexts: {{here: {{server: '{self.site.node.address()}'}}}}\n")
        self.callback(Path.unlink, path)
        return ""

    # --- the jobs of other schedulers ---

    def repeated(self, text: str, separator: str = "") -> str:
        return separator.join(text.replace("NUMBER", str(i)) for i in range(100 * self.site.scale))

    @cached_property
    def crontab(self) -> str:
        return self.repeated("17 3 * * * /usr/local/bin/task-NUMBER --quiet\n")

    @cached_property
    def dkron(self) -> str:
        one = {"name": "task-NUMBER", "schedule": "@daily", "executor": "shell", "executor_config": {"command": "task NUMBER"}}
        return f"[{self.repeated(json.dumps(one), ',')}]"

    @cached_property
    def ofelia(self) -> str:
        return self.repeated('[job-local "task-NUMBER"]\nschedule = @daily\ncommand = task NUMBER\n')

    @cached_property
    def cron_jobs(self) -> str:
        pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "task", "image": "task:NUMBER"}]}}
        one = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "task-NUMBER", "namespace": "tasks"},
               "spec": {"schedule": "17 3 * * *", "jobTemplate": {"spec": {"template": pod}}}}
        return self.repeated(json.dumps(one), "\n---\n")

    @cached_property
    def timers_file(self) -> str:
        return self.write("timers.txt", self.repeated("# /etc/systemd/system/task-NUMBER.timer\n[Timer]\nOnCalendar=daily\n\n"
                                                      "# /etc/systemd/system/task-NUMBER.service\n[Service]\nExecStart=/bin/task NUMBER\n\n"))

    # --- pauses, mutes, sessions and secrets ---

    @cached_property
    def new_pauses(self) -> str:
        return self.delete_new("pauses")

    @cached_property
    def new_mutes(self) -> str:
        return self.delete_new("mutes")

    @cached_property
    def spare_pause(self) -> str:
        """Holds both steps of `$spare_pipeline`."""
        self.delete_new("pauses")
        return self.site.ask("POST", "pauses", {"jobs": [self.spare_pipeline, f"{self.spare_pipeline}-step"]})["id"]

    @cached_property
    def spare_mute(self) -> str:
        return self.site.ask("POST", "mutes", self.fill({"job": "$job", "until": "$tomorrow", "comment": "known"}))["id"]

    @cached_property
    def session_token(self) -> str:
        return self.site.sign_in()["token"]

    @cached_property
    def spare_session(self) -> str:
        self.site.sign_in()
        return self.site.ask("GET", "sessions")["sessions"][0]["id"]

    @cached_property
    def proxy_token(self) -> str:
        """Of a person with two grants."""
        response = self.site.send("GET", "session/proxy", headers=self.fill(PROXY_HEADERS))
        response.read()
        return self.site.ask("POST", "session", {"code": response.headers["Location"].rpartition("/")[2]})["token"]

    @cached_property
    def login(self) -> str:
        self.site.node.ctl("login", "ana", stdin=self.value_of("password"))
        return ""

    @cached_property
    def finished_rotation(self) -> str:
        self.site.node.ctl("variable", "rotate")
        return ""

    # --- hosts ---

    @cached_property
    def swarm(self) -> Swarm:
        """One more host."""
        token = self.site.ask("POST", "host-tokens", {"name": self.name})["token"]
        self.afterwards("DELETE", f"host-tokens/{self.name}?remove_hosts=true")
        return self.enter_context(Swarm(token, verbose=False, prefix=f"{self.name}-", once=True)).reach(DEADLINE_S, up=1)

    @cached_property
    def spare_host(self) -> str:
        assert self.swarm
        return f"{self.name}-1"

    @cached_property
    def away_host(self) -> str:
        self.swarm.order("away")
        self.site.wait(lambda: self.site.ask("GET", f"hosts/{self.spare_host}")["status"] != "up", "the host to leave")
        return self.spare_host

    @cached_property
    def rollout(self) -> str:
        """A run that has ended on all hosts but `$away_host`."""
        run = self.site.trigger(self.create(job(self.name, command="true", placement={"hosts": ["web-*", self.away_host], "all": True})))
        self.site.wait(lambda: len(self.site.ask("GET", f"executions/{run}/hosts?status=pending,running")["hosts"]) == 1, "the other hosts")
        return run

    @cached_property
    def paused_rollout(self) -> str:
        self.site.ask("POST", f"executions/{self.rollout}/pause")
        return self.rollout

    @cached_property
    def unknown_job(self) -> str:
        """A job that only `$spare_host` has, as after a restore."""
        self.swarm.order("invent 1")
        copy = self.site.wait(lambda: self.site.ask("GET", f"host-jobs?host={self.spare_host}&stage=unknown")["copies"], "the unknown job")[0]
        self.afterwards("DELETE", f"jobs/{copy['job_id']}")
        return copy["job_id"]

    @cached_property
    def fetched_job(self) -> str:
        self.site.ask("POST", "host-jobs/import?dry_run=true", {"job": self.unknown_job, "host": self.spare_host})
        return self.unknown_job

    @cached_property
    def spare_autonomous_job(self) -> str:
        return self.create(job(self.name, **ON_ALL_HOSTS, schedule=self.site.daily(), autonomous=True))

    # --- a second node ---

    @cached_property
    def new_node_tokens(self) -> str:
        return self.delete_new("node-tokens")

    @cached_property
    def invitation(self) -> Document:
        self.delete_new("node-tokens")
        return self.site.ask("POST", "node-tokens", {"address": self.site.node.link})

    @cached_property
    def node_token(self) -> str:
        return self.invitation["token"]

    @cached_property
    def node_token_id(self) -> str:
        return self.invitation["id"]

    @cached_property
    def machine(self) -> Machine:
        """An empty node. If it joins, it does so as `$name`."""
        machine = new_machine()
        machine.use_token(self.site.node.token)
        machine.write_tokens(admin=machine.token)
        self.enter_context(machine)
        self.callback(self.remove_member)
        return machine

    def remove_member(self) -> None:
        if len(self.site.node.voters()) > 1:
            if self.site.ask("GET", "cluster/status")["leader_id"] == self.name:
                self.site.node.ctl("cluster", "transfer-leadership", self.value_of("node"))
            self.site.node.ctl("node", "delete", self.name)

    @cached_property
    def outsider(self) -> str:
        return self.machine.address()

    @cached_property
    def outsider_link(self) -> str:
        return self.machine.link

    @cached_property
    def member(self) -> str:
        self.machine.join(self.node_token, "--name", self.name)
        self.site.wait_for_member()
        return self.name


PROXY_HEADERS = {"X-Chronos-Proxy-Secret": "$proxy_secret", "Remote-User": "ben", "Remote-Groups": "staff,web"}
