# ctest: tier=long part=peers needs=long
"""A Compose project swaps ofelia for Chronos as docs/guides/container-cron.md says, under a real Docker. Part of `tests/run.sh long`.

The steps build on each other. No registry is needed: the images are stand-ins, made of BusyBox, this build and this machine's libraries."""
import http.client
import json
import os
import re
import signal
import socket
import sys
import unittest
from pathlib import Path

import engine
from engine import WORK, call
from guide_blocks import ALERTS, SWAP, UP, make_chronos_image, shell
from support import uml
from support.cases import container as containers
from support.harness import Receiver, wait_for

VOLUMES = WORK / "docker/volumes"
BACKUP = VOLUMES / "shop_backup/_data"
OFTEN, RARE = "@every 15s", "0 0 0 29 2 *"
THREE = ("shop.db.dump", "shop.cron.report", "shop.cron.prune")
IDLE = {"network_mode": "none", "command": ["sleep", "9999"], "stop_signal": "SIGKILL", "restart": "always"}  # this Docker has no bridge


def labels(job, **keys):
    return {f"ofelia.{job}.{key.replace('_', '-')}": value for key, value in keys.items()}


def write_project(url, schedule, tick="first", user="root"):
    """The guide's file stays as it is, and a second file adds to it."""
    own = labels("job-run.report", schedule=schedule, container="report", no_overlap="true")
    own |= labels("job-run.prune", schedule=schedule, image="postgres:17", command="work pruned", volume='["shop_backup:/backup"]', network="none",
                  no_overlap="true")
    ticks = labels("job-exec.tick", schedule="@every 5s", command=f"sh -c 'echo $$CHRONOS_SCHEDULED_TIME {tick} $$ROLE >> /backup/ticks'")
    services = {
        "db": {**IDLE, "labels": labels("job-exec.dump", schedule=schedule, no_overlap="true")},
        "web": {**IDLE, "image": "postgres:17", "volumes": ["backup:/backup"], "labels": {"ofelia.enabled": "true", **ticks}},
        "report": {"image": "postgres:17", "network_mode": "none", "volumes": ["backup:/backup"], "command": ["work", "reported"]},
        "cron": {"network_mode": "host", "user": user, "labels": own, "environment": [f"ALERT_URL={url}", "TOKEN=hunter2"],
                 "depends_on": {"report": {"condition": "service_completed_successfully"}}}}  # a job fails while Compose's own start runs
    (WORK / "shop/compose.override.yaml").write_text(json.dumps({"services": services}))


def make_images():
    root = Path("/run/image")
    containers.make_archive()
    for name, text in (("work", '[ ! -e /backup/fail ] && echo "$1"'), ("pg_dumpall", "exec work dumped")):
        (root / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
        (root / "bin" / name).chmod(0o755)
    shell(f"tar -C {root} -c . | docker import - postgres:17")

    wishes = {"ofelia.service": "true", **labels("job-local.steal", schedule="@yearly", command="env"),
              **labels("job-exec.leak", schedule="@yearly", command=r"echo \${var:TOKEN} \${env:TOKEN}")}
    changes = " ".join(f"""--change 'LABEL {key}="{value}"'""" for key, value in wishes.items())
    shell(f"tar -C {root} -c . | docker import {changes} - greedy:1")
    shell(f"tar -C {root} -c . | docker import {changes} --change 'LABEL ofelia.enabled=true' - greedy:2")
    make_chronos_image(root)


def setUpModule():
    (WORK / "shop/jobs").mkdir(parents=True)
    call("ip", "link", "set", "lo", "up")
    containers.mount_own_folders()
    engine.start_docker()
    Path("/run/docker.sock").symlink_to(WORK / "docker.sock")  # /run belongs to this machine for tests
    make_images()
    (WORK / "shop/compose.yaml").write_text("".join(line[1:] for line in SWAP.splitlines(True) if line[0] != "-"))
    (WORK / "shop/jobs/alerts.yaml").write_text(ALERTS)


def ask(path, method="GET", body=None):
    """Uses the socket in the node's volume. None: the node does not respond."""
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        try:
            connection.sock.connect(str(VOLUMES / "shop_cron/_data/chronos-api-8080.sock"))
            connection.request(method, f"/api/v1/{path}", json.dumps(body) if body else None, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return json.load(response) if response.status < 300 else None
        except OSError:
            return None


def runs(job, status):
    return [run for run in (ask(f"jobs/{job}/executions?limit=1000") or {}).get("executions", []) if run["status"] == status]


def jobs():
    return {job["name"]: job for job in (ask("jobs") or {}).get("jobs", []) if job["enabled"]}


def label_problems():
    return [str(problem) for problem in ask("problems")["problems"] if problem["kind"] == "jobs_file"]


def ticks():
    return [line.split() for line in (BACKUP / "ticks").read_text().splitlines()] if (BACKUP / "ticks").exists() else []


class Shop(unittest.TestCase):
    def until(self, condition, what):
        try:
            return wait_for(condition, what)
        except AssertionError as error:
            raise AssertionError(shell("docker ps --all; docker compose logs --no-color --tail 60 cron") + str(ask("problems")) + str(self.receiver.received[-3:])) from error

    def await_ticks(self, count):
        goal = len(ticks()) + count
        self.until(lambda: len(ticks()) >= goal, "further runs")

    def alerts(self, job):
        events = [event for *_, body in self.receiver.received for event in json.loads(body)["events"]]
        return [event for event in events if (event["event"], event["job"]) == ("failed", job)]

    def the_start_needs_root(self):
        write_project(self.receiver.url, RARE, user="10001:10001")
        self.assertRegex(shell("docker compose run --rm -T cron || echo code $?"), "(?s)`user: root`.*code 78")

    def three_jobs_run_and_each_failure_alerts_once(self):
        write_project(self.receiver.url, OFTEN)
        shell(UP)
        for job, output in zip(THREE, ("", "reported\n", "pruned\n")):
            run = self.until(lambda job=job: runs(job, "success"), job)[0]
            self.assertEqual(ask(f"executions/{run['id']}").get("output") or "", output)
        self.until(lambda: (BACKUP / "all.sql").read_text() == "dumped\n", "the dump")
        self.assertEqual((label_problems(), [alert for job in THREE for alert in self.alerts(job)]), ([], []), self.receiver.received)

        (BACKUP / "fail").touch()
        self.until(lambda: all(len(runs(job, "failed")) >= 2 and self.alerts(job) for job in THREE), "the failures")
        self.await_ticks(2)
        self.assertEqual([len(self.alerts(job)) for job in THREE], [1, 1, 1], self.receiver.received)
        (BACKUP / "fail").unlink()

    def a_changed_label_changes_the_job(self):
        ids = {name: job["id"] for name, job in jobs().items()}
        write_project(self.receiver.url, RARE, tick="second")
        shell(UP)
        self.until(lambda: ticks()[-1][1] == "second" and [jobs().get(job, {}).get("schedule") for job in THREE] == [RARE] * 3, "the new labels")
        self.assertEqual({name: job["id"] for name, job in jobs().items()}, ids)

    def the_advice_applies_a_corrected_label(self):
        write_project(self.receiver.url, RARE, tick="it's")
        shell(UP)
        [problem] = self.until(lambda: [one for one in (ask("problems") or {}).get("problems", []) if one["kind"] == "jobs_file"], "the problem")
        write_project(self.receiver.url, RARE, tick="second")
        shell(problem["command"])
        self.until(lambda: "shop.web.tick" in jobs() and not label_problems(), "the job")

    def replicas_and_one_off_containers_give_one_job(self):
        shell(f"{UP.strip()} --scale web=2")
        shell("docker compose run --detach --name once -e ROLE=once --label ofelia.job-exec.extra.schedule=@daily web")
        self.await_ticks(4)
        self.assertEqual((set(jobs()), label_problems()), ({*THREE, "shop.web.tick"}, []))
        self.assertEqual([tick for tick in ticks() if "once" in tick], [])
        shell("docker rm --force once")

    def an_image_gets_no_local_job_and_no_secret(self):
        self.assertIsNotNone(ask("variables/TOKEN", "PUT", {"value": "hunter2"}))
        shell("docker run --detach --network none --name enabled --label ofelia.enabled=true greedy:1 sleep 9999\n"
              "docker run --detach --network none --name alone greedy:2 sleep 9999")
        self.until(lambda: len(label_problems()) == 2, "both problems")
        self.assertEqual(set(jobs()), {*THREE, "shop.web.tick", "enabled.leak"})
        self.assertRegex(str(sorted(label_problems(), key=lambda text: "steal" in text)), "its image sets the label.*enabled.steal does not run")
        ask("jobs/enabled.leak/trigger", "POST")
        [run] = self.until(lambda: runs("enabled.leak", "success"), "the run")
        self.assertEqual(ask(f"executions/{run['id']}")["output"], "${var:TOKEN} ${env:TOKEN}\n")
        shell("docker rm --force enabled alone")
        self.until(lambda: not label_problems(), "the end of the problems")

    def a_restart_of_the_engine_keeps_the_jobs(self):
        before = {name: job["version"] for name, job in jobs().items()}
        os.kill(int((WORK / "docker.pid").read_text()), signal.SIGTERM)
        wait_for(lambda: not (WORK / "docker.pid").exists(), "the end of the engine")
        engine.await_socket(engine.serve("dockerd", "--config-file", WORK / "daemon.json"), socket.AF_UNIX, f"{WORK}/docker.sock")
        self.await_ticks(2)
        self.assertEqual(({name: job["version"] for name, job in jobs().items()}, label_problems()), (before, []))

    def a_stopped_or_removed_container_fails_its_runs(self):
        before = len(self.alerts("shop.web.tick"))
        shell("docker compose stop web")
        self.until(lambda: len(self.alerts("shop.web.tick")) > before, "the alert")
        shell("docker compose rm --force web")
        failed = len(runs("shop.web.tick", "failed"))
        self.until(lambda: len(runs("shop.web.tick", "failed")) >= failed + 3, "runs without a container")

    def down_and_up_keep_the_history(self):
        ids, successes = {name: job["id"] for name, job in jobs().items()}, len(runs("shop.web.tick", "success"))
        shell("docker compose down")
        shell(UP)
        self.await_ticks(2)
        self.assertEqual(({name: job["id"] for name, job in jobs().items()}, label_problems()), (ids, []))
        self.assertGreater(len(runs("shop.web.tick", "success")), successes)
        self.assertIn("shop.db.dump", shell("docker compose exec -T cron chronosctl job list"))

    def no_run_is_doubled(self):
        times = [tick[0] for tick in ticks()]
        self.assertTrue(all(re.match(r"\d{4}-", time) for time in times), times)
        self.assertEqual(sorted(times), sorted(set(times)))

    def test_the_life_of_a_project(self):
        self.receiver = self.enterContext(Receiver())
        self.addCleanup(shell, "docker ps --all --quiet | xargs --no-run-if-empty docker rm --force")
        for step in (self.the_start_needs_root, self.three_jobs_run_and_each_failure_alerts_once, self.a_changed_label_changes_the_job,
                     self.the_advice_applies_a_corrected_label,
                     self.replicas_and_one_off_containers_give_one_job, self.an_image_gets_no_local_job_and_no_secret,
                     self.a_restart_of_the_engine_keeps_the_jobs, self.a_stopped_or_removed_container_fails_its_runs, self.down_and_up_keep_the_history,
                     self.no_run_is_doubled):
            print(step.__name__, file=sys.stderr, flush=True)
            step()


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(engine.run_in_machine(__file__, memory="3G") if uml.is_available() else 0)
