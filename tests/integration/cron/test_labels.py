# ctest: tier=ci once sanitized
"""chronos --jobs docker: and migrate ofelia: problems, faults of the engine and of the helper, and the times that they take.

The engine here only lists containers, so that it can fail at will. tests/docker/compose.py runs the jobs under a real Docker."""
import http.server
import json
import os
import re
import shutil
import signal
import socketserver
import subprocess
import threading
import unittest
from pathlib import Path

from support.clock import Clock
from support.file_node import FileNode, isolate
from support.harness import BUILD, Receiver, TestCase, wait_for
from support.members import free_port

INI = Path(__file__).resolve().parents[2] / "fuzz/corpus/ofelia_ini/shop.ini"
RARE = "0 0 0 29 2 *"


def container(service, labels, number=1, project="shop", **more):
    compose = {"project": project, "service": service, "oneoff": "False"}
    return {"Id": f"{project}{service}{number}", "Names": [f"/{project}-{service}-{number}"], "ImageID": "sha256:0", "Created": number,
            "State": "running", "Labels": {**{f"com.docker.compose.{key}": value for key, value in compose.items()}, **labels}, **more}


def job(name, kind="job-exec", **keys):
    keys = {"schedule": RARE, "command": "date", **keys}
    return {"ofelia.enabled": "true", **{f"ofelia.{kind}.{name}.{key.replace('_', '-')}": value for key, value in keys.items()}}


class Listing(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        engine = self.server
        image = re.search("/images/(.*)/json", self.path)
        body = json.dumps({"Config": {"Labels": engine.images[image[1]]}} if image else engine.containers).encode()
        engine.paths.append(self.path)
        engine.polls += "/containers/" in self.path
        self.send_response(engine.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *ignored):
        pass


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class Case(TestCase):
    def make(self, *containers, source="docker:", files=None):
        self.clock = self.enterContext(Clock())
        self.node = node = FileNode(files, "jobs.yaml", ["--jobs", source], clock=self.clock)
        self.addCleanup(node.close)
        self.socket = node.work / "engine.sock"
        node.config = f"executors: {{container: {{socket: {self.socket}}}}}\n"
        self.engine = engine = socketserver.UnixStreamServer(str(self.socket), Listing)
        engine.containers, engine.images, engine.status, engine.polls = list(containers), {"sha256:0": None}, 200, 0
        engine.paths = []
        threading.Thread(target=engine.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(engine.server_close)
        self.addCleanup(engine.shutdown)
        return node

    def names(self):
        return sorted(job["name"] for job in self.node.jobs() if job["enabled"])

    def problems(self):
        found = self.node.get("/api/v1/problems?limit=1000").json["problems"]
        return {re.search(r"\(labels: (.*?)\)", str(problem))[1]: problem for problem in found if problem["kind"] == "jobs_file"}

    def await_state(self, names, subjects=()):
        try:
            self.clock.step_until(lambda: self.names() == sorted(names) and set(self.problems()) == set(subjects), "the jobs and problems")
        except AssertionError:
            self.assertEqual((self.names(), set(self.problems())), (sorted(names), set(subjects)), self.node.log())
            raise
        return {subject: str(problem) for subject, problem in self.problems().items()}

    def await_polls(self, count):
        goal = self.engine.polls + count
        self.clock.step_until(lambda: self.engine.polls >= goal, "the polls")

    def refusal(self, node):
        done = subprocess.run(node.command(), cwd=node.work, env=node.full_environment(), capture_output=True, text=True, check=False)
        self.assertIn(done.returncode, (64, 78, 2), done)
        return done.stderr


class Labels(Case):
    def test_a_bad_label_spoils_only_its_job_and_each_sends_an_alert(self):
        receiver = self.enterContext(Receiver())
        labels = job("good") | job("minute", schedule="0 61 * * * *") | job("pipe", command="a | b") | job("taken") | job("typo", no_overlaps="true")
        labels |= job("zone", schedule="CRON_TZ=Mars/Base @daily") | job("local", "job-local") | job("other", container="vault")
        files = f"jobs: [{{name: shop.db.taken, schedule: '@manually', command: date}}]\nnotifiers: [{{name: ops, webhook: '{receiver.url}'}}]\n"
        node = self.make(container("db", labels), files=files).start()
        running = ["shop.db.good", "shop.db.taken"]
        causes = {"shop.db.minute": "61 is out of range", "shop.db.pipe": "sh -c", "shop.db.taken": "jobs.yaml has a job", "shop.db.zone": "timezone",
                  "shop.db.typo": "no-overlaps", "shop.db.local": "only labels on the container of Chronos", "shop.db.other": "another container"}
        problems = self.await_state(running, causes)
        for subject, cause in causes.items():
            self.assertIn(cause, problems[subject])
            self.clock.step_until(lambda subject=subject: f"(labels: {subject})" in str(receiver.received), subject)
            self.assertEqual(self.problems()[subject]["command"], "docker compose up --detach --no-deps db")
        self.assertIn("Try: docker compose up --detach --no-deps db", str(receiver.received))
        self.assertNotRegex(str(receiver.received), "cannot apply|dismiss")
        self.assertNotIn("docker-jobs.json", node.log())
        self.problem(node.delete("/api/v1/jobs/shop.db.good"), 409, "CONFLICT", "labels")

        # A restart and a reload keep the problems, so they send no second alert.
        ids = {problem["id"] for problem in self.problems().values()}
        node.stop()
        node.start().reload(files + "\n")
        self.assertEqual({problem["id"] for problem in self.problems().values()}, ids)

        self.engine.containers = [container("db", job("minute") | job("good", timeout="soon"))]
        self.assertIn("timeout", self.await_state(["shop.db.minute", "shop.db.taken"], ["shop.db.good"])["shop.db.good"])

    def test_defaults_further_keys_and_refused_keys(self):
        labels = job("plain", schedule="0 0 3 * * *", tty="true", save_folder="/logs", privileged="false")
        labels |= job("own", timeout="1h", no_overlap="true", user="app", environment='["A=1", "B=2"]')
        labels |= {"chronos.job-exec.own.timeout": "10m", "chronos.job-exec.own.max-attempts": "3"}
        refused = ("privileged", "env-from")
        for key in refused:
            labels |= job(key, **{key: "true"})
        node = self.make(container("db", labels))
        node.environment |= {"TZ": "Asia/Tokyo"}
        node.start()
        problems = self.await_state(["shop.db.own", "shop.db.plain"], [f"shop.db.{key}" for key in refused])
        for key in refused:
            self.assertIn(f"{key} is not supported", problems[f"shop.db.{key}"])
        for note in ("tty has no effect", "save-folder has no effect"):
            self.assertRegex(node.log(), f"WARN.*shop.db.plain: .*{note}")

        plain, own = node.job("shop.db.plain"), node.job("shop.db.own")
        self.assertEqual((plain["schedule"], plain["timezone"], plain["timeout"]), ("0 0 3 * * *", "Asia/Tokyo", "365d"))
        self.assertEqual((own["timeout"], own["retry_policy"]["max_attempts"], own["concurrency"], own["config"]["user"], list(own["config"]["environment"])),
                         ("10m", 3, "forbid", "app", ["A", "B"]))

    def test_five_fields_are_a_problem_until_it_is_dismissed(self):
        group = {"ofelia.group": "shop"}
        node = self.make(container("db", job("dump", schedule="0 0 1 * *") | group), source="docker:label=ofelia.group=shop").start()
        self.assertRegex(self.await_state(["shop.db.dump"], ["schedules of shop"])["schedules of shop"], r'00:00.*"0 0 0 1 \* \*".*01:00.*"0 0 1 \* \* \*"')
        node.ctl("problem", "dismiss", "--comment", "meant as in cron", self.problems()["schedules of shop"]["id"])
        self.engine.containers.append(container("web", job("sync", schedule="*/5 * * * *") | group))
        self.await_state(["shop.db.dump", "shop.web.sync"])
        node.stop()
        node.start()
        self.await_polls(2)
        self.assertEqual(self.problems(), {})

    def test_replicas_one_off_containers_and_filters(self):
        one_off = container("web", job("sync", command="third") | {"com.docker.compose.oneoff": "True"}, 3)
        node = self.make(container("web", job("sync", command="first")), container("web", job("sync", command="second"), 2, State="exited"), one_off,
                         container("web", job("sync"), project="blog"), source="docker:label=com.docker.compose.project=shop").start()
        self.await_state(["shop.web.sync"])
        found = node.job("shop")
        self.assertEqual({key: found["config"][key] for key in ("exec", "args", "user")}, {"exec": "shop/web", "args": ["second"], "user": "0"})
        self.assertEqual((found["concurrency"], found["on_node_loss"], found["retry_policy"]["max_attempts"]), ("allow", "fail", 1))

        before = (node.data_dir / "docker-jobs.json").stat()
        self.engine.containers.reverse()
        self.await_polls(3)
        self.assertEqual((node.data_dir / "docker-jobs.json").stat().st_ino, before.st_ino)

        self.engine.containers = [container("web", job("sync"), project="blog")]
        self.await_state(["shop.web.sync"], ["the filter"])

    def test_an_image_cannot_enable_itself(self):
        node = self.make(container("web", job("sync"), ImageID="sha256:1"))
        self.engine.images["sha256:1"] = job("sync")
        node.start()
        enable, disable = re.findall(r"`(chronos\S+)=(\w+)`", self.await_state([], ["container shop/web"])["container shop/web"])[:2]
        for (key, value), names in ((enable, ["shop.web.sync"]), (disable, [])):
            self.engine.containers[0]["Labels"][key] = value
            self.await_state(names)

    def test_a_container_without_enabled_has_a_problem(self):
        labels = job("sync")
        labels["ofelia.enable"] = labels.pop("ofelia.enabled")
        self.make(container("web", labels)).start()
        enable, disable = re.findall(r"`(ofelia\S+)=(\w+)`", self.await_state([], ["container shop/web"])["container shop/web"])[:2]
        for (key, value), names in ((enable, ["shop.web.sync"]), (disable, [])):
            self.engine.containers = [container("web", job("sync") | {key: value})]
            self.await_state(names)

    def test_docker_host_names_the_socket_of_labels_and_runs(self):
        node = self.make(container("db", job("dump")))
        config, node.config = node.config, ""
        node.environment |= {"DOCKER_HOST": f"unix://{self.socket}"}
        node.start()
        self.await_state(["shop.db.dump"])
        node.ended(node.trigger("shop.db.dump")["id"])
        self.assertTrue([path for path in self.engine.paths if "filters" in path and "service" in path], self.engine.paths)
        node.stop()

        node.environment |= {"DOCKER_HOST": "tcp://user:hunter2@127.0.0.1:1"}
        refusal = self.refusal(node)
        self.assertIn("remove DOCKER_HOST", refusal)
        self.assertNotIn("hunter2", refusal)
        node.config = config
        node.start()

    def test_another_scheduler_is_reported_if_it_reads_the_same_labels(self):
        def ofelia(name, options, state="running"):
            return container(name, {}, project="old", State=state, Command=f"/sbin/tini /usr/bin/ofelia daemon {options}")
        self.make(container("db", job("dump")), ofelia("all", "--docker"), ofelia("stopped", "--docker", "exited"), ofelia("ini", "--config /a.ini"),
                  ofelia("blog", "--docker -f label=com.docker.compose.project=blog"), container("cron", {}, Command="chronos --jobs docker:"),
                  container("chores", {"deck-chores.a.command": "date"})).start()
        self.await_state(["shop.db.dump"], ["scheduler old-all-1", "scheduler shop-cron-1", "container shop/chores"])

    def test_keys_for_messages_are_a_problem_until_the_advised_notifier_exists(self):
        keys = {"smtp_host": "localhost", "smtp_user": "cron", "smtp_password": "hunter2", "email_from": "a@shop.test",
                "email_to": "b@shop.test,c@shop.test", "slack_webhook": "https://localhost/hunter2"}
        node = self.make(container("db", job("dump", **keys)), files="jobs: []\n")
        node.environment |= {"SMTP_PASSWORD": "x", "SLACK_URL": "http://127.0.0.1:1/"}
        node.start()
        self.await_state(["shop.db.dump"], ["keys for mail", "keys for Slack"])
        advice = re.findall("`(notifiers: .*?)`", json.dumps(list(self.problems().values())))
        self.assertNotIn("hunter2", node.log() + str(self.problems()))
        node.reload("\n---\n".join(sorted(set(advice))) + "\n")
        self.await_state(["shop.db.dump"])
        self.assertEqual(len(node.get("/api/v1/notifiers").json["notifiers"]), 2)


class Faults(Case):
    def test_a_removed_container_keeps_its_jobs_for_an_hour_and_then_has_a_problem(self):
        db = container("db", job("dump"))
        node = self.make(db, container("web", job("sync"))).start()
        self.await_state(["shop.db.dump", "shop.web.sync"])
        first = node.job("shop.db")["id"]
        self.engine.containers = [container("web", {})]
        self.await_state(["shop.db.dump"])

        node.stop()
        self.clock.step(1800)
        node.start()
        self.await_polls(2)
        self.assertEqual((self.names(), self.problems()), (["shop.db.dump"], {}))
        self.clock.step(1800)
        self.await_state([], ["removal of shop/db"])
        self.engine.containers = [db]
        self.await_state(["shop.db.dump"])
        self.assertEqual(node.job("shop.db")["id"], first)

    def test_the_first_plan_after_an_upgrade_keeps_a_job_with_a_new_option(self):
        node = self.make(container("db", job("dump")))
        node.environment |= {"CHRONOS_TEST_FEATURE_LEVEL": "9"}
        node.start().stop()
        del node.environment["CHRONOS_TEST_FEATURE_LEVEL"]
        node.prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hostname && exec "$@"', node.work / ("a" * 64) / "hostname"]
        node.prefix[-1].parent.mkdir()
        node.prefix[-1].touch()
        self.engine.containers.append(container("cron", job("prune", "job-run", image="alpine"), Id="a" * 64))
        node.start()
        self.await_state(["shop.cron.prune", "shop.db.dump"])
        self.assertNotIn("does not run", node.log())

    def test_a_silent_engine_keeps_the_jobs_even_through_a_restart(self):
        node = self.make(container("db", job("dump"))).start()
        self.await_state(["shop.db.dump"])
        self.engine.status = 500
        self.assertIn("status 500", self.await_state(["shop.db.dump"], ["the engine"])["the engine"])
        problem = self.problems()["the engine"]["id"]
        node.stop()
        node.start()
        self.assertEqual((self.names(), self.problems()["the engine"]["id"]), (["shop.db.dump"], problem))
        self.engine.status = 200
        self.await_state(["shop.db.dump"])

    def test_many_bad_labels_hide_no_other_problem(self):
        labels = {key: value for number in range(120) for key, value in job(f"bad{number}", command="a | b").items()}
        self.make(container("db", labels)).start()
        self.clock.step_until(lambda: "more problems" in self.problems(), "the problem that counts the rest")
        self.assertIn(f"{120 - len(self.problems()) + 1} more problems", str(self.problems()["more problems"]))

        self.engine.status = 500
        self.clock.step_until(lambda: "the engine" in self.problems(), "the problem of the engine")

    def test_a_helper_that_ends_or_hangs_is_replaced(self):
        node = self.make(container("db", job("dump"))).start()
        for number in (signal.SIGKILL, signal.SIGSTOP):
            os.kill(int(subprocess.check_output(["pgrep", "-P", str(node.process.pid), "chronos-docker"])), number)
            self.engine.containers = [container("db", job(number.name))]
            self.await_state([f"shop.db.{number.name}"])

    def test_a_start_without_labels_ends_their_problems(self):
        node = self.make(container("db", job("pipe", command="a | b")), files="jobs: []\n").start()
        self.await_state([], ["shop.db.pipe"])
        node.stop()
        del node.arguments[:2]
        node.start()
        self.await_state([])

    def test_a_node_with_labels_joins_no_cluster_and_reports_one_that_forms(self):
        node = self.make(container("db", job("dump"))).start()
        token = node.ctl("node", "token", "create", "--address", f"127.0.0.1:{free_port('127.0.0.1')}", "-o", "name").split()[-1]
        config = node.config + f"cluster: {{raft: {{address: '127.0.0.1:{free_port('127.0.0.1')}'}}}}\n"
        second = FileNode("jobs: []\n", "jobs.yaml", ["--jobs", "docker:", "--join-token", token], config=config, clock=self.clock,
                          environment={"CHRONOS_CLUSTER_NODE_ID": "second"})
        self.addCleanup(second.close)
        self.assertIn("only on a single node", self.refusal(second))
        del second.arguments[:2]
        second.start()
        self.assertIn("only on a single node", str(wait_for(self.problems, "the problem")["the cluster"]))
        self.assertEqual(self.names(), ["shop.db.dump"])

    def test_the_start_names_what_is_wrong(self):
        node = self.make(container("db", job("dump"))).start()
        self.assertIn("another node uses this data directory", self.refusal(node))
        node.stop()

        node.prefix = ["setpriv", "--bounding-set", "-dac_override"]
        self.socket.chmod(0)
        self.assertIn("`user: root`", self.refusal(node))
        self.socket.unlink()
        self.assertIn(f"`/var/run/docker.sock:{self.socket}`", self.refusal(node))
        node.arguments[1] = "docker:name=db"
        self.assertIn("docker:label=KEY=VALUE", self.refusal(node))
        for slip in (["--jobs", "docker"], ["daemon", "--docker"]):
            node.arguments = slip
            advice = re.findall("`(.*?)`", self.refusal(node))[-1].split()
            self.assertEqual(advice, ["--jobs", "docker:"])
        node.arguments = advice
        node.environment |= {"CHRONOS_CLUSTER_RAFT_PEERS": "127.0.0.1:7001", "CHRONOS_CLUSTER_RAFT_ADDRESS": "127.0.0.1:7000"}
        self.assertIn("only on a single node", self.refusal(node))


class Ini(Case):
    def ctl(self, *words):
        environment = {**os.environ, "DOCKER_HOST": f"unix://{self.socket}"}
        return subprocess.run([BUILD / "bin/chronosctl", *words], cwd=self.node.work, env=environment, capture_output=True, text=True, check=False)

    def test_each_reader_proposes_the_conversion_and_its_result_runs(self):
        node = self.make(source="ofelia.ini")
        shutil.copy(INI, node.work / "ofelia.ini")
        outputs = [self.ctl(*words, "ofelia.ini") for words in (["validate"], ["validate", "--jobs"], ["migrate", "crontab"])]
        self.assertNotIn(0, [done.returncode for done in outputs])
        [advice] = {re.search("`(chronosctl migrate ofelia .*?)`", text)[1] for text in (self.refusal(node), *(done.stdout + done.stderr for done in outputs))}
        done = subprocess.run(f"{BUILD}/bin/{advice.replace('FILE', 'ofelia.ini')}", shell=True, cwd=node.work, capture_output=True, text=True, check=True)
        self.assertIn("host: mail.shop.test", done.stderr)
        self.assertNotIn("cret", done.stderr + (node.work / "jobs.yaml").read_text())

        (node.work / "jobs").mkdir()
        for name in ("ofelia.ini", "jobs.yaml"):
            (node.work / name).rename(node.work / "jobs" / name)
        node.arguments[1] = "jobs"
        node.start()
        wait_for(lambda: re.search("WARN.*ofelia.ini.*migrate ofelia", node.log()), "the warning about the skipped file")
        self.assertEqual(self.names(), ["dump", "ping", "prune", "report"])
        self.assertEqual(node.output("ping"), "${var:TOKEN}\n")
        self.assertEqual((node.job("report")["schedule"], node.job("report")["config"]["start"]), ("@every 1h30m", "report"))
        self.assertEqual((node.job("prune")["timezone"], node.job("dump")["concurrency"]), ("Europe/Berlin", "forbid"))

    def test_a_job_that_cannot_be_converted_is_named(self):
        node = self.make()
        (node.work / "a.ini").write_text('[job-service-run "swarm"]\nschedule = @daily\n[job-local "odd"]\nschedule = 0 3 * * *\ncommand = date\nhue = red\n')
        done = self.ctl("migrate", "ofelia", "a.ini", "-o", "json")
        self.assertEqual((done.returncode, [(job["name"], job["enabled"]) for job in json.loads(done.stdout)["jobs"]]), (1, [("odd", False)]))
        for text in ("a.ini:1: .*Swarm", '"hue"', "ofelia 0.3"):
            self.assertRegex(done.stderr, text)

    def test_a_node_accepts_each_written_file(self):
        node = self.make(container("db", job("dump", schedule="0 0 1 * *") | job("bad", schedule="0 61 * * * *")), source="jobs.json")
        (node.work / "a.ini").write_text('[job-run "relative"]\nschedule = @daily\nimage = a\nvolume = ./a:/a\n'
                                         '[job-local "never"]\nschedule = 0 0 0 31 2 *\ncommand = date\n'
                                         '[job-local "fork"]\nschedule = @daily\ncommand = upload ${BUCKET}\n')
        node.config = ""
        node.environment |= {"DOCKER_HOST": f"unix://{self.socket}"}
        for source, names, warnings in (("a.ini", ["never"], r"(?s)left out.*relative.*volumes.*\$\{env:BUCKET\}"), ("docker:", ["shop.db.dump"], "left out: shop.db.bad")):
            done = self.ctl("migrate", "ofelia", source, "-o", "json")
            self.assertEqual(done.returncode, 1, done)
            self.assertRegex(done.stderr, warnings)
            (node.work / "jobs.json").write_text(done.stdout)
            node.start()
            self.await_state(names)
            node.stop()

        done = self.ctl("migrate", "ofelia", "docker:", "--dry-run")
        self.assertRegex(done.stdout, r"shop.db.dump +0 0 1 \* \* +\d+-\d\d-01 00:00:00 +[\d-]+ 01:00:00 +differs")
        self.assertIn("the recipe for one project", done.stderr)

    def test_a_command_for_an_existing_container_has_a_warning(self):
        node = self.make()
        (node.work / "a.ini").write_text('[job-run "a"]\nschedule = @daily\ncontainer = report\ncommand = date\n')
        done = self.ctl("migrate", "ofelia", "a.ini", "-o", "json")
        self.assertEqual(json.loads(done.stdout)["jobs"][0]["container"], {"start": "report"})
        self.assertIn("command has no effect", done.stderr)

    def test_a_slip_spoils_only_its_job_and_is_named(self):
        node = self.make()
        (node.work / "a.ini").write_text('[job-local "a"]\nschedule = @daily\ncomand = date\n[job-local "b"]\nschedule = @daily\ncommand = date\nno_overlap = true\n')
        done = self.ctl("migrate", "ofelia", "a.ini", "-o", "json")
        self.assertEqual([(job["name"], job["enabled"]) for job in json.loads(done.stdout)["jobs"]], [("b", False)])
        self.assertRegex(done.stderr, '(?s)"comand".*"no_overlap"')
        (node.work / "compose.yaml").write_text("services:\n  db: {image: db}\n")
        self.assertIn("--jobs docker:", self.ctl("migrate", "ofelia", "compose.yaml").stderr)


if __name__ == "__main__":
    unittest.main()
