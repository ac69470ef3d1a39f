# ctest: tier=ci once release builds timeout=900
"""Takes each step of the table "Changed defaults" in CHANGELOG.md as it is printed, on data that a node of 0.9.0 has written.

Each test also shows that the behaviour changes without the step. The build of 0.9.0 has no container executor, so the rows about
containers use only the new programs."""
import email
import http.server
import json
import os
import re
import shlex
import socketserver
import subprocess
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import parse_qs, urlsplit

from support.clock import Clock
from support.ctl import CTL
from support.file_node import FileNode, isolate
from support.harness import DEADLINE_S, ROOT, Node, Receiver, TestCase, instant, rfc3339, wait_for
from support.laws.stage import await_feature_level
from support.libraries import Controller, yaml
from support.members import free_port
from support.releases import NEWEST_RELEASE, build

type Document = dict[str, Any]

DAY_S = 86400
YEARLY = {"schedule": "@yearly", "command": "true"}
TABLE = (ROOT / "CHANGELOG.md").read_text().partition("\n### Changed defaults\n\n")[2].partition("\n\n")[0]
ROWS = [line.strip("| ").split(" | ") for line in TABLE.splitlines()[2:]]
UNTAKEN = {default: steps for default, _, keep in ROWS if (steps := re.findall(r"`([^`]+)`", keep))}


def take(words: str) -> list[str]:
    """The steps of the only row whose first column has these words."""
    default, = (default for default in UNTAKEN if words in default)
    return UNTAKEN.pop(default)


STRICT, = take("stops at its first error")
OPTIONAL, = take("was strict already")
TIMEOUT, TIMEOUT_SETTING = take("no time limit")
TRUST_SETTING, = take("without tokens")
ZONE, ZONE_SETTING = take("time zone of its first node")
STEP_ZONE, STEP_ZONE_COMMAND = take("zone of its pipeline run")
ZONE_FIELD, = take("gets its dates in UTC")
FORM, = take("sent as a form")
BLANK, PLUS = take("percent-encoded")
BRACES, = take("a mail job")
IGNORE, = take("cannot be right")
START_WHEN, = take("say what it means")
ACCEPT, = take("certain sign of failure")
ENABLE_COMMAND, = take("leaves a job disabled")
BACKFILL_FLAG, = take("A backfill")
LOST_FLAG, LOST_FIELD = take("a lost step")
RESTORE_FLAG, RETRY_COMMAND = take("After a restore")
PAUSE_COMMAND, = take("A pause of all jobs")
PLAIN, PLAIN_COMMAND = take("named like a secret")
EVENTS_COMMAND, = take("A notifier also sends")
PULL_LABEL, = take("tries to pull")
NETWORK_LABEL, = take("network=default")
MOUNT, = take("directory to mount")
SIX_FIELDS, FIVE_FIELDS = take("five fields")
DIRECTORY_LABEL, = take("job-local")
ODD_DAYS, = take("both day fields")
SOCKET_SETTING, = take("DOCKER_HOST")


class Field(NamedTuple):
    """A default that shows in the stored job."""
    step: str
    job: Document
    read: Callable[[Document], object]


FIELDS = {
    "timeout": Field(TIMEOUT, YEARLY, lambda job: job["timeout"]),
    "loss": Field(*take("A lost attempt"), YEARLY, lambda job: job["on_node_loss"]),
    "round": Field(*take("waits for all steps"), YEARLY, lambda job: job.get("concurrency_covers", "run")),
    "hook": Field(*take("events of a hook"), {"command": "true", "hook": True}, lambda job: job["hook"].get("in_order", False)),
    "reboots": Field(*take("reboots one host"), {**YEARLY, "placement": {"hosts": ["web-*"], "all": True}, "rollout": {"reboots": True}},
                     lambda job: [job["rollout"].get(limit, "100%") for limit in ("at_once", "stop_after")]),
    "counts": Field(*take("instead of being skipped"), {**YEARLY, "every_run_counts": True}, lambda job: job["concurrency"]),
    "step": Field(*take("A step inherits"), {"command": "true", "depends_on": ["first"]}, lambda job: job.get("every_run_counts", False)),
    "grace": Field(*take("grace period"), {"schedule": "@yearly", "ping": {"grace": "6h"}}, lambda job: job["timeout"]),
    "backoff": Field(take("retry delay")[0].replace("DELAY", "5m"),
                     {**YEARLY, "retry_policy": {"max_attempts": 5, "initial_interval": "5m", "multiplier": 2}},
                     lambda job: job["retry_policy"]["max_interval"]),
}


def with_step(document: Document, step: str) -> Document:
    """The document with a line of YAML more. A map adds to the map that the document has."""
    (name, value), = yaml.safe_load(step).items()
    return {**document, name: {**document.get(name, {}), **value} if isinstance(value, dict) else value}


def as_config(setting: str) -> str:
    """The file for a setting such as `a.b: c`."""
    path, _, text = setting.partition(": ")
    for name in reversed(path.split(".")):
        text = f"{{{name}: {text}}}"
    return text + "\n"


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class Case(TestCase):
    node: Node
    old: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.old = build(NEWEST_RELEASE.commit) / "bin/chronos"

    def start_old(self, node: Node) -> None:
        self.node, self.new, node.program = node, node.program, self.old
        self.enterContext(node)
        await_feature_level(node)

    def upgrade(self, setting: str | None = None) -> None:
        """Also restarts a node that is upgraded."""
        self.assertEqual(self.node.stop(), 0)
        self.node.program = self.new
        if setting:
            self.node.config = as_config(setting)
        self.node.start()
        await_feature_level(self.node)

    def ctl(self, line: str, stdin: str = "", code: int = 0) -> str:
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.node.work), "CHRONOSCTL_SERVER": self.node.address()}
        words = shlex.split(line.removeprefix("chronosctl "))
        done = subprocess.run([CTL, *words], input=stdin, env=environment, text=True, capture_output=True, timeout=DEADLINE_S, check=False)
        self.assertEqual(done.returncode, code, done)
        return done.stderr + done.stdout if code else done.stdout

    def apply(self, kind: str = "jobs", code: int = 0, **documents: Document) -> str:
        return self.ctl("job apply -f -", json.dumps({kind: [{"name": name, **document} for name, document in documents.items()]}), code)

    def read(self, path: str) -> Document:
        answer = self.node.get(f"/api/v1/{path}")
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def result(self, job: str) -> str:
        return self.node.ended(self.node.trigger(job)["id"])["status"]


class JobFiles(Case):
    def setUp(self) -> None:
        self.start_old(Node())

    def test_fields(self) -> None:
        def values(suffix: str) -> Document:
            return {name: field.read(self.read(f"jobs/{name}{suffix}")) for name, field in FIELDS.items()}

        def apply(suffix: str, has_step: bool) -> None:
            self.apply(**{name + suffix: with_step(field.job, field.step) if has_step else field.job for name, field in FIELDS.items()})

        self.apply(first={**YEARLY, "every_run_counts": True})
        apply("", has_step=False)
        apply("-kept", has_step=True)
        old = values("")
        self.assertEqual(values("-kept"), old)

        self.upgrade()
        self.assertEqual(values(""), old)
        for suffix in "-kept", "-new":
            apply(suffix, has_step=True)
            self.assertEqual(values(suffix), old)

        # Two of the defaults concern only new jobs.
        for suffix, unchanged in ("", ["round", "step"]), ("-changed", []):
            apply(suffix, has_step=False)
            self.assertEqual([name for name, value in values(suffix).items() if value == old[name]], unchanged)

    def test_results_and_requests(self) -> None:
        receiver = self.enterContext(Receiver(lambda path, _: (200, {}, b'{"ok": false}' if path == "/refusal" else b"")))
        plain = {"pipe": {"command": "false | cat"}, "refusal": {"webhook": f"{receiver.url}/refusal"}, "form": {"webhook": receiver.url, "body": "a=1&b=2"}}
        plain = {name: {"schedule": "@manually", **job} for name, job in plain.items()}
        kept = {name: with_step(plain[name], step) for name, step in {"pipe": STRICT, "refusal": ACCEPT, "form": FORM}.items()}

        def behaviour(jobs: dict[str, Document]) -> list[str]:
            self.apply(**jobs)
            return [*map(self.result, jobs), receiver.received[-1][2]["Content-Type"]]

        old = behaviour(plain)
        self.assertEqual(behaviour(kept), old)
        self.upgrade()
        self.assertEqual(behaviour(kept), old)
        self.assertEqual(behaviour(plain), ["failed", "failed", "success", "application/x-www-form-urlencoded"])

    def test_an_unset_variable(self) -> None:
        commands = {"plain": "echo $FLAGS", "kept": "echo " + OPTIONAL.replace("NAME", "FLAGS")}
        self.apply(**{name: {"schedule": "@manually", "command": command, "strict": True} for name, command in commands.items()})
        self.assertEqual([*map(self.result, commands)], ["success", "success"])
        self.upgrade()
        self.assertEqual([*map(self.result, commands)], ["failed", "success"])

    def test_a_plus_in_a_query(self) -> None:
        def received() -> dict[str, list[str]]:
            self.assertEqual(self.result("search"), "success")
            return parse_qs(urlsplit(receiver.received[-1][1]).query)

        receiver = self.enterContext(Receiver())
        self.apply("variables", PLAIN={"value": f"red{PLUS}shoes"}, KEPT={"value": f"red{BLANK}shoes"})
        self.apply(search={"schedule": "@manually", "webhook": receiver.url + "/?plain=${var:PLAIN}&kept=${var:KEPT}"})
        self.assertEqual(received(), {"plain": ["red shoes"], "kept": ["red shoes"]})
        self.upgrade()
        self.assertEqual(received(), {"plain": ["red+shoes"], "kept": ["red shoes"]})

    def test_placeholders_in_a_mail(self) -> None:
        class Mailbox:
            async def handle_DATA(self, _server: object, _session: object, envelope: Any) -> str:
                subjects.append(email.message_from_bytes(envelope.content)["Subject"])
                return "250 OK"

        def send(subject: str) -> None:
            config = {"host": f"127.0.0.1:{server.port}", "tls": "none", "from": "a@example.com", "to": ["b@example.com"], "subject": subject}
            self.apply(mail={"schedule": "@manually", "executor": "smtp", "config": config})
            self.assertEqual(self.result("mail"), "success")

        subjects: list[str] = []
        server = Controller(Mailbox(), hostname="127.0.0.1", port=free_port("127.0.0.1"), server_hostname="mail.test", ready_timeout=60)
        server.start()
        self.addCleanup(server.stop)

        send("{{.JobName}}")
        self.upgrade()
        send("{{.JobName}}")
        send(BRACES + ".JobName}}")
        self.assertEqual(subjects, ["{{.JobName}}", "mail", "{{.JobName}}"])

    def test_refusals(self) -> None:
        mistake, both = {**YEARLY, "schedule": "0 9 * * FRI/2"}, {**YEARLY, "depends_on": ["first"]}
        self.apply(first=YEARLY, mistake=mistake, both=both)
        self.upgrade()
        self.apply(mistake=mistake, both=both)

        code = re.findall(r"ignore.advice\W+(\w+)", self.apply(code=1, new_mistake=mistake))[0]
        self.assertIn("start_when", self.apply(code=1, new_both=both))
        self.apply(new_mistake=with_step(mistake, IGNORE.replace("CODE", code)), new_both=with_step(both, START_WHEN))

    def test_the_zone_of_a_step(self) -> None:
        """Monday 07:00 in Tokyo is Sunday in UTC."""
        step = {"depends_on": ["first"], "command": "true", "exclude": ["sundays"]}
        steps = {"plain": step, "by_file": step, "by_command": step}

        def planned() -> list[str]:
            return [name for name in steps if self.read(f"forecast?job={name}&until={rfc3339(int(time.time()) + 8 * DAY_S)}")["runs"]]

        self.apply("calendars", sundays={"days": ["SUN"]})
        self.apply(first={"schedule": "0 7 * * MON", "timezone": "Asia/Tokyo", "command": "true"}, **steps)
        self.assertEqual(planned(), [])
        self.upgrade()
        self.apply(by_file=with_step(step, STEP_ZONE))
        self.ctl(STEP_ZONE_COMMAND.replace("JOB", "by_command"))
        self.assertEqual(planned(), ["plain"])

    def test_the_dates_of_a_step(self) -> None:
        def zone(step: Document) -> str:
            self.apply(step=step)
            earlier = len(self.node.executions("step"))
            self.assertEqual(self.result("first"), "success")
            wait_for(lambda: len(self.node.executions("step")) > earlier, "the step")
            return self.node.ended(self.node.executions("step")[0]["id"])["output"].strip()

        kept = {"depends_on": ["first"], "command": "echo $CHRONOS_TIMEZONE"}
        plain = {**kept, ZONE_FIELD: "UTC"}
        self.apply(first={**YEARLY, "timezone": "Asia/Tokyo", "concurrency": "allow"})
        self.assertEqual(zone(plain), "Asia/Tokyo")
        self.upgrade()
        self.assertEqual([zone(plain), zone(kept)], ["UTC", "Asia/Tokyo"])

    def test_a_disabled_job(self) -> None:
        def is_enabled_by_an_apply() -> bool:
            self.ctl("job disable backup")
            self.apply(backup=YEARLY)
            return self.read("jobs/backup")["enabled"]

        self.apply(backup=YEARLY)
        self.assertTrue(is_enabled_by_an_apply())
        self.upgrade()
        self.assertFalse(is_enabled_by_an_apply())
        self.ctl(ENABLE_COMMAND.replace("JOB", "backup"))
        self.assertTrue(self.read("jobs/backup")["enabled"])

    def test_variables(self) -> None:
        variable, names = {"value": "fifteen-minutes"}, ("TOKEN_A", "TOKEN_B")

        def readable() -> list[bool]:
            return [self.read(f"variables/{name}").get("value") == variable["value"] for name in names]

        self.apply("variables", TOKEN_A=variable, TOKEN_B=variable)
        self.assertEqual(readable(), [True, True])
        self.upgrade()
        self.assertEqual(readable(), [False, False])
        self.apply("variables", TOKEN_A=with_step(variable, PLAIN))
        self.ctl(PLAIN_COMMAND.replace("NAME", "TOKEN_B").replace("VALUE", variable["value"]))
        self.assertEqual(readable(), [True, True])

    def test_notifiers(self) -> None:
        def events() -> set[str]:
            return set(self.read("notifiers/ops")["on"])

        self.apply("notifiers", ops={"command": "true"})
        old = events()
        self.upgrade()
        self.assertEqual(events(), old | {"early_warning", "warning"})
        self.ctl(EVENTS_COMMAND.replace("NAME", "ops"))
        self.assertEqual(events(), old)


class Settings(Case):
    def test_the_timeout_of_all_jobs(self) -> None:
        def timeout() -> str:
            self.apply(backup=YEARLY)
            return self.read("jobs/backup")["timeout"]

        self.start_old(Node(as_config(TIMEOUT_SETTING)))
        old = timeout()
        self.upgrade()
        self.assertEqual(timeout(), old)
        self.node.config = None
        self.upgrade()
        self.assertEqual((old, timeout()), ("1h", "never"))

    def test_the_client_of_a_proxy(self) -> None:
        def status() -> int:
            return self.node.put("/api/v1/locks/database", {"capacity": 2}, headers={"X-Forwarded-For": "192.0.2.1"}).status

        self.start_old(Node())
        self.assertEqual(status(), 201)
        self.upgrade()
        self.assertEqual(status(), 401)
        self.upgrade(TRUST_SETTING)
        self.assertEqual(status(), 200)

    def test_the_zone_of_a_cluster(self) -> None:
        in_tokyo = {"TZ": "Asia/Tokyo"}

        def zone(job: Document) -> str:
            self.apply(backup=job)
            return self.read("jobs/backup")["timezone"]

        self.start_old(Node(environment=in_tokyo))
        self.assertEqual(zone(YEARLY), "UTC")
        self.upgrade()
        self.assertEqual(zone(YEARLY), "UTC")

        self.node = self.enterContext(Node(environment=in_tokyo))
        await_feature_level(self.node)
        self.assertEqual([zone(YEARLY), zone(with_step(YEARLY, ZONE))], ["Asia/Tokyo", "UTC"])
        self.upgrade(ZONE_SETTING)
        self.assertEqual(zone(YEARLY), "UTC")


class Work(Case):
    """The new node follows a stepped clock."""

    def setUp(self) -> None:
        self.clock = self.enterContext(Clock())
        self.start_old(Node("storage: {executions_kept: 0}\n", clock=self.clock))

    def test_a_backfill_of_forgotten_times(self) -> None:
        def planned(flag: str = "") -> int:
            return len(json.loads(self.ctl(f"job backfill bill --since {since} --until {until} {flag} --dry-run -o json"))["slots"])

        today = self.clock.now() // DAY_S * DAY_S
        since, until = rfc3339(today - 3 * DAY_S), rfc3339(today - 1)
        self.apply(bill={"schedule": "0 12 * * *", "command": "true", "enabled": False})
        self.assertEqual(self.node.post("/api/v1/jobs/bill/backfill", {"from": since, "to": until}).status, 202)
        wait_for(lambda: [run["status"] for run in self.node.executions("bill")] == ["success"] * 3, "the backfill")

        self.upgrade()
        self.clock.set(today + 10 * DAY_S)
        self.clock.step_until(lambda: len(self.node.executions("bill")) < 3, "retention", step_s=300)
        self.assertEqual((planned(), planned(BACKFILL_FLAG)), (0, 3))

    def test_calls_after_a_restore(self) -> None:
        def restore(*flags: str) -> None:
            self.node = Node()
            self.node.arguments = ["--restore-snapshot", str(snapshot), *flags]
            self.enterContext(self.node)
            await_feature_level(self.node)
            self.ctl("job enable remind")

        def await_success() -> None:
            wait_for(lambda: "success" in [run["status"] for run in self.node.executions("remind")], "the call to run")

        snapshot = self.node.work / "snapshot"
        self.apply(remind={"schedule": "@manually", "command": "true", "enabled": False})
        self.ctl("call create remind")
        self.ctl(f"cluster snapshot -f {snapshot}")

        restore(RESTORE_FLAG)
        await_success()
        restore()
        wait_for(lambda: self.read("jobs/remind/calls?status=failed")["calls"], "the call to wait for a retry")
        self.ctl(RETRY_COMMAND.replace("JOB", "remind"))
        await_success()

    def test_the_retry_of_a_lost_round(self) -> None:
        """A restore loses the runs that wait for approval."""
        snapshot = self.node.work / "snapshot"
        self.apply(**{name: {"schedule": "@manually", "command": "true", "approval": True} for name in ("pay", "bill")})
        by_flag, by_field = (self.node.trigger(name)["id"] for name in ("pay", "bill"))
        self.ctl(f"cluster snapshot -f {snapshot}")

        self.node = Node()
        self.node.arguments = ["--restore-snapshot", str(snapshot)]
        self.enterContext(self.node)
        await_feature_level(self.node)
        wait_for(lambda: all(self.read(f"rounds/{run}")["completed_at"] for run in (by_flag, by_field)), "the end of the rounds")
        self.assertIn(LOST_FLAG, self.ctl(f"round retry {by_flag}", code=1))
        self.ctl(f"round retry {by_flag} {LOST_FLAG}")
        self.assertEqual(self.node.post(f"/api/v1/rounds/{by_field}/resume", with_step({}, LOST_FIELD)).status, 202)
        wait_for(lambda: len(self.read("approvals")["approvals"]) == 2, "the new runs")

    def test_a_maintenance_window(self) -> None:
        def is_skipped(job: str) -> bool:
            return bool(self.read(f"jobs/{job}/missed")["missed"])

        yearly = {**YEARLY, "schedule": f"0 0 1 {time.gmtime(time.time() + 70 * DAY_S).tm_mon} *"}
        self.apply(plain=yearly, kept=yearly)
        due = instant(self.read("jobs/plain")["next_run"])
        self.upgrade()
        self.ctl("pause create --all")
        self.ctl(PAUSE_COMMAND.replace("JOB", "kept"))

        self.clock.set(due)
        self.clock.step_until(lambda: is_skipped("plain") and is_skipped("kept"), "the due times")
        self.ctl("pause delete " + " ".join(pause["id"] for pause in self.read("pauses")["pauses"]))
        problems = self.clock.step_until(lambda: self.read("problems")["problems"], "the problem")
        self.assertEqual([problem["job_name"] for problem in problems], ["plain"])


class Engine(http.server.BaseHTTPRequestHandler):
    """Has the node's own container with `labels`, in the Compose project `shop`. It refuses each new container, and keeps its `host_config`."""
    OWN_ID = "a" * 64
    server: Any

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        labels = {"com.docker.compose.project": "shop", "com.docker.compose.service": "cron", "com.docker.compose.oneoff": "False", **self.server.labels}
        own = {"Id": self.OWN_ID, "Names": ["/shop-cron-1"], "ImageID": "sha256:0", "Created": 1, "State": "running", "Labels": labels}
        found = {"/_ping": {}, "/containers/json": [own], f"/containers/{self.OWN_ID}/json": {"Id": self.OWN_ID, "Config": {"Labels": labels}},
                 "/images/sha256:0/json": {"Config": {}}, "/images/app/json": {"Config": {}},
                 "/networks/bridge": {"Name": "bridge"}, "/networks/shop_default": {"Name": "shop_default"}}
        path = re.sub(r"^/v[\d.]+", "", urlsplit(self.path).path)
        if path == "/containers/create":
            self.server.host_config = json.loads(body)["HostConfig"]
        status, response = (200, found[path]) if path in found else (404, {"message": "not found"})
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    do_POST = do_DELETE = do_GET

    def log_message(self, *ignored: Any) -> None:
        pass


class Containers(Case):
    def start_with_labels(self, **jobs: list[str]) -> FileNode:
        """Each job is a `job-run` with these labels."""
        self.node = node = FileNode(None, arguments=["--jobs", "docker:"])
        node.config = f"executors: {{container: {{socket: {node.work}/engine.sock}}}}\n"
        hostname = node.work / Engine.OWN_ID / "hostname"  # a node finds its own container by the source of this mount
        hostname.parent.mkdir()
        hostname.touch()
        node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hostname && exec "$@"', hostname]

        self.engine = engine = self.enterContext(socketserver.ThreadingUnixStreamServer(f"{node.work}/engine.sock", Engine))
        engine.labels = dict(f"ofelia.job-run.{name}.{label}".split("=") for name, labels in jobs.items() for label in ["image=app", PULL_LABEL, *labels])
        threading.Thread(target=engine.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(engine.shutdown)

        self.enterContext(node)
        wait_for(lambda: len(node.jobs()) == len(jobs), "the jobs")
        return node

    def host_config(self, job: str) -> Document:
        self.result(f"shop.cron.{job}")
        return vars(self.engine).pop("host_config")

    def convert(self, ini: str) -> str:
        """An ini file has the keys of labels, and the same conversion."""
        return subprocess.run([CTL, "migrate", "ofelia", "-"], input=ini, text=True, capture_output=True, timeout=DEADLINE_S, check=True).stdout

    def test_labels(self) -> None:
        def converted(pull: str, directory: str) -> list[str]:
            ini = f'[job-run "new"]\nschedule=@daily\nimage=app\n{pull}\n[job-local "local"]\nschedule=@daily\ncommand=date\n{directory}\n'
            return re.findall(r"\b(?:pull|cwd): ([\w/]+)", self.convert(ini))

        self.assertEqual(converted("", ""), ["newer", "/"])
        self.assertEqual(converted(PULL_LABEL, DIRECTORY_LABEL.replace("PATH", "/var/lib/chronos")), ["/var/lib/chronos"])

    def test_the_day_fields_of_a_label(self) -> None:
        def weekdays(name: str, days: str) -> set[int]:
            self.ctl("job apply -f -", self.convert(f'[job-local "{name}"]\nschedule=0 0 3 {days} * MON\ncommand=date\n'))
            runs = self.read(f"forecast?job={name}&until={rfc3339(int(time.time()) + 22 * DAY_S)}")["runs"]
            return {time.gmtime(instant(run["due"])).tm_wday for run in runs}

        self.node = self.enterContext(Node())
        await_feature_level(self.node)
        self.assertEqual((weekdays("plain", "*/2"), weekdays("kept", ODD_DAYS)), ({0}, set(range(7))))

    def test_the_network_of_a_label(self) -> None:
        self.start_with_labels(plain=["schedule=@yearly", "network=default"], kept=["schedule=@yearly", NETWORK_LABEL])
        self.assertEqual([self.host_config(job)["NetworkMode"] for job in ("plain", "kept")], ["shop_default", "bridge"])

    def test_the_mount_of_a_label(self) -> None:
        """Docker creates a missing directory of `Binds`, and refuses one of `Mounts`."""
        self.start_with_labels(plain=["schedule=@yearly", "volume=/srv/out:/out"], kept=["schedule=@yearly", f"volume={MOUNT}"])
        self.assertEqual([self.host_config(job).get("Binds") or [] for job in ("plain", "kept")], [[], [MOUNT]])

    def test_a_label_with_five_fields(self) -> None:
        node = self.start_with_labels(kept=[f"schedule={SIX_FIELDS}"], plain=[f"schedule={FIVE_FIELDS}"])
        problem, = wait_for(node.file_problems, "the problem")
        self.assertIn("plain", problem)
        self.assertNotIn("kept", problem)
        self.assertEqual(node.job("shop.cron.kept")["next_run"], node.job("shop.cron.plain")["next_run"])

    def test_the_engine(self) -> None:
        def error() -> str:
            return node.ended(node.trigger("report")["id"])["error"]

        self.node = node = FileNode("{name: report, schedule: '@manually', container: report}\n", "jobs.yaml")
        self.new = node.program
        node.environment = {"DOCKER_HOST": f"unix://{node.work}/new.sock"}
        self.enterContext(node)
        self.assertIn("new.sock", error())
        self.upgrade(SOCKET_SETTING.replace("PATH", f"{node.work}/old.sock"))
        self.assertIn("old.sock", error())


class Table(TestCase):
    def test_each_step_is_taken(self) -> None:
        self.assertEqual(UNTAKEN, {})


if __name__ == "__main__":
    unittest.main()
