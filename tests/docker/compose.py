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
from guide_blocks import FOR_ALL, GUIDE, PREVIEW, SWAP, UP, WITH_PROXY, changed, make_chronos_image, shell, side_of
from support import uml
from support.cases import container as containers
from support.harness import Receiver, wait_for

VOLUMES = WORK / "docker/volumes"
BACKUP = VOLUMES / "shop_backup/_data"
OFTEN, RARE = "@every 15s", "0 0 0 29 2 *"
THREE = ("shop.db.dump", "shop.cron.report", "shop.cron.prune")
RECIPE = side_of(SWAP, "+")
IDLE = {"network_mode": "none", "command": ["sleep", "9999"], "stop_signal": "SIGKILL", "restart": "always"}  # this Docker has no bridge


def labels(job, **keys):
    return {f"ofelia.{job}.{key.replace('_', '-')}": value for key, value in keys.items()}


def write_project(url, schedule, tick="first", user="root"):
    """The guide's file stays as it is, and a second file adds to it."""
    own = labels("job-run.report", schedule=schedule, container="report", no_overlap="true")
    own |= labels("job-run.prune", schedule=schedule, image="postgres:17", command="work pruned", volume='["shop_backup:/backup"]', network="none",
                  no_overlap="true", pull="false")
    ticks = labels("job-exec.tick", schedule="@every 5s", command=f"sh -c 'echo $$CHRONOS_SCHEDULED_TIME {tick} $$ROLE >> /backup/ticks'",
                   no_overlap="true")  # on a busy machine, runs would pile up and slow the engine further
    services = {
        "db": {**IDLE, "labels": labels("job-exec.dump", schedule=schedule, no_overlap="true")},
        "web": {**IDLE, "image": "postgres:17", "volumes": ["backup:/backup"], "labels": {"ofelia.enabled": "true", **ticks}},
        "report": {"image": "postgres:17", "network_mode": "none", "volumes": ["backup:/backup"], "command": ["work", "reported"]},
        "cron": {"network_mode": "host", "user": user, "labels": own, "environment": [f"ALERT_URL={url}", "TOKEN=hunter2"],
                 "depends_on": {"report": {"condition": "service_completed_successfully"}}}}  # a job fails while Compose's own start runs
    (WORK / "shop/compose.override.yaml").write_text(json.dumps({"services": services}))


def write_file(text):
    (WORK / "shop/compose.yaml").write_text(text)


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
    shell(f"tar -C {root} -c . | docker import --change 'ENTRYPOINT [\"/bin/sh\", \"-c\", \"exit 9\"]' - tool:1")
    shell(f"tar -C {root} -c . | docker import --change 'LABEL chronos.job-exec.own.command=false' - bossy:1")
    (root / "bin/ofelia").write_text("#!/bin/sh\nexec sleep 9999\n")
    (root / "bin/ofelia").chmod(0o755)
    shell(f"tar -C {root} -c . | docker import --change 'ENTRYPOINT [\"/bin/ofelia\"]' --change 'LABEL ofelia.enabled=true' - mcuadros/ofelia")
    make_chronos_image(root)


def setUpModule():
    (WORK / "shop").mkdir(parents=True)
    call("ip", "link", "set", "lo", "up")
    containers.mount_own_folders()
    Path("/run/lib").mkdir()
    Path("/run/lib/modules").symlink_to("/usr/lib/uml/modules")  # where modprobe does not look
    call("modprobe", "-d", "/run", "-a", "bridge", "veth")
    engine.start_docker()
    engine.start_proxy(GUIDE, "10m")
    Path("/run/docker.sock").symlink_to(WORK / "docker.sock")  # /run belongs to this machine for tests
    make_images()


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


class Project(unittest.TestCase):
    def setUp(self):
        self.receiver = self.enterContext(Receiver())
        self.addCleanup(shell, "docker ps --all --quiet | xargs --no-run-if-empty docker rm --force; docker volume prune --force")
        write_file(RECIPE)

    def follow(self, *steps):
        for step in steps:
            print(step.__name__, file=sys.stderr, flush=True)
            step()

    def until(self, condition, what):
        try:
            return wait_for(condition, what)
        except AssertionError as error:
            raise AssertionError(shell("docker ps --all; docker compose logs --no-color --tail 60 cron") + str(ask("problems")) + str(self.receiver.received[-3:])) from error


def restart_engine():
    os.kill(int((WORK / "docker.pid").read_text()), signal.SIGTERM)
    wait_for(lambda: not (WORK / "docker.pid").exists(), "the end of the engine")
    engine.await_socket(engine.serve("dockerd", "--config-file", WORK / "daemon.json"), socket.AF_UNIX, f"{WORK}/docker.sock")


class Shop(Project):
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
        write_file(changed(RECIPE, FOR_ALL))
        shell(UP)
        self.until(lambda: ask("variables/TOKEN", "PUT", {"value": "hunter2"}), "the scheduler for all projects")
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
        restart_engine()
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
        self.follow(self.the_start_needs_root, self.three_jobs_run_and_each_failure_alerts_once, self.a_changed_label_changes_the_job,
                    self.the_advice_applies_a_corrected_label,
                    self.replicas_and_one_off_containers_give_one_job, self.an_image_gets_no_local_job_and_no_secret,
                    self.a_restart_of_the_engine_keeps_the_jobs, self.a_stopped_or_removed_container_fails_its_runs, self.down_and_up_keep_the_history,
                    self.no_run_is_doubled)


POLITE = ["sh", "-c", "trap 'exit 0' TERM; echo ready; sleep 9999 & wait"]
OWN_LABELS = {
    **labels("job-run.keys", schedule=RARE, image="tool:1", entrypoint="sh -c", hostname="backup", working_dir="/tmp", env_file="/etc/job.env",
             environment="B=label", volumes_from="db:ro", network="backend", pull="false",
             command="'echo $$HOSTNAME $$PWD $$A $$B; busybox ls -d /backup; busybox ip -o -4 address show eth0'"),
    **labels("job-run.short", schedule=RARE, image="postgres:17", command="echo", volume="backup:/backup", network="none", pull="false"),
    **labels("job-run.new", schedule=RARE, image="postgres:17", command=f'sh -c "{POLITE[2]}"', network="none", pull="false"),
    **labels("job-run.existing", schedule=RARE, container="slow"),
    **labels("job-local.where", schedule=RARE, command="sh -c 'echo $$PWD $$A'", env_file="/etc/job.env")}
DB_LABELS = {
    **labels("job-exec.nightly", schedule="0 0 1 * *", command="true"), **labels("job-exec.own", schedule=RARE, command="echo own"),
    **labels("job-exec.unknown", schedule=RARE, command="true", max_runtime="1h"),
    **labels("job-exec.reader", schedule=RARE, command="env", env_file="/etc/job.env")}


class Swap(Project):
    """A project with the keys of ofelia and its fork."""

    def write_override(self, **cron):
        (WORK / "shop/job.env").write_text("A=file\nB=file\n")
        (WORK / "shop/compose.override.yaml").write_text(json.dumps({"networks": {"backend": {"ipam": {"config": [{"subnet": "10.77.0.0/24"}]}}}, "services": {
            "db": {**IDLE, "image": "bossy:1", "labels": DB_LABELS},
            "slow": {"image": "postgres:17", "networks": ["backend"], "command": POLITE},
            "cron": {"network_mode": "host", "labels": OWN_LABELS, "volumes": ["./job.env:/etc/job.env:ro"],
                     "environment": {"ALERT_URL": self.receiver.url, "TZ": "UTC"}, **cron}}}))

    def begin(self, job):
        return self.until(lambda: ask(f"jobs/{job}/trigger", "POST"), job)["id"]

    def ended(self, run):
        return self.until(lambda: (found := ask(f"executions/{run}")) and found["status"] not in ("pending", "running") and found, "the end of the run")

    def begin_until_ready(self, job):
        run = self.begin(job)
        self.until(lambda: any("ready" in shell(f"docker logs --since 30s {one}") for one in shell("docker ps --quiet --filter ancestor=postgres:17").split()), job)
        return run

    def the_preview_shows_the_times_and_the_recipe(self):
        write_file(side_of(SWAP, "-"))
        self.write_override(stop_signal="SIGKILL")
        shell("docker compose create; docker compose start db cron")
        text = shell(PREVIEW.strip() + " || echo code $?")
        self.assertRegex(text, r"shop.db.nightly +0 0 1 \* \* +\d+-\d\d-01 00:00:00 +[\d-]+ 01:00:00 +differs")
        for part in ("shop.cron.keys", '"max-runtime"', "the recipe for one project: `--jobs docker:label=com.docker.compose.project=shop`", "code 1"):
            self.assertIn(part, text)

    def the_recipe_runs_only_its_own_project(self):
        write_file(RECIPE)
        self.write_override()
        for number in 1, 2:  # as podman-compose labels them
            own = {"com.docker.compose.project": "blog", "com.docker.compose.service": "web", "com.docker.compose.container-number": number,
                   "io.podman.compose.config-hash": "0", "ofelia.enabled": "true", **labels("job-exec.send", schedule="@yearly", command="true")}
            flags = " ".join(f"--label {key}={value}" for key, value in own.items())
            shell(f"docker run --detach --network none --stop-signal KILL --name blog_web_{number} {flags} --entrypoint sleep tool:1 9999")
        shell("docker compose up --detach cron")
        self.until(lambda: len(label_problems()) == 3 if ask("problems") else None, "the problems")
        self.assertEqual(set(jobs()), {f"shop.{name}" for name in ("db.dump", "db.nightly", "db.own", "cron.keys", "cron.short", "cron.new", "cron.existing", "cron.where")})
        for pattern in ('unknown does not run.*"max-runtime"', "reader does not run.*env-file", 'as in cron.*"0 0 0 1 . .".*ofelia 0.3.*"0 0 1 . . ."'):
            self.assertRegex(str(label_problems()), pattern)
        self.until(lambda: "schedules of shop" in str(self.receiver.received), "the alert of the Compose file")
        [ambiguous] = [one["id"] for one in ask("problems")["problems"] if "ambiguous" in one["cause"]]
        shell(f"docker compose exec -T cron chronosctl problem dismiss --comment meant {ambiguous}")

    def the_keys_apply(self):
        keys, short, where, own = (self.ended(self.begin(f"shop.{name}")) for name in ("cron.keys", "cron.short", "cron.where", "db.own"))
        self.assertRegex(keys.get("output") or "", r"^backup /tmp file label\n/backup\n.*inet 10\.77\.0\.", keys)
        self.assertEqual((short["error"], where["output"], own["output"]), ("no such volume: backup; for the Compose volume, write shop_backup", "/ file\n", "own\n"))

    def a_restart_of_the_engine_is_no_success(self):
        run = self.begin_until_ready("shop.cron.new")
        restart_engine()
        self.assertRegex(str(self.ended(run).get("error")), "the container was stopped while it ran")

    def down_is_no_success(self):
        run = self.begin_until_ready("shop.cron.existing")
        shell("docker compose down")
        write_file(changed(changed(RECIPE, FOR_ALL), WITH_PROXY))  # for the next step
        self.write_override(extra_hosts=["proxy:127.0.0.1"])
        call("chown", "-R", "10001:10001", VOLUMES / "shop_cron/_data")  # as if it had never run as root
        shell("docker compose create; docker compose start db cron; docker start blog_web_1 blog_web_2")
        self.assertRegex(str(self.ended(run).get("error")), "the container was stopped while it ran")

    def one_scheduler_serves_all_projects_through_the_proxy(self):
        self.until(lambda: "blog.web.send" in jobs(), "the job of the other project")
        self.assertEqual([name for name in jobs() if "blog" in name], ["blog.web.send"])
        ended = [self.ended(self.begin(name)) for name in ("blog.web.send", "shop.cron.keys")]
        self.assertEqual([run["status"] for run in ended], ["success"] * 2, ended)
        self.assertNotIn("ambiguous", str(label_problems()))

    def test_the_swap(self):
        self.follow(self.the_preview_shows_the_times_and_the_recipe, self.the_recipe_runs_only_its_own_project, self.the_keys_apply,
                    self.a_restart_of_the_engine_is_no_success, self.down_is_no_success, self.one_scheduler_serves_all_projects_through_the_proxy)


if __name__ == "__main__":
    if os.environ.get("IN_MACHINE"):
        unittest.main()
    sys.exit(engine.run_in_machines(__file__, [["Shop"], ["Swap"]], memory="3G") if uml.is_available() else 0)
