# ctest: tier=ci once
"""What happens to adopted lines when people change the host. Each agent scans a folder of its own, and the test sets the wall clock. No cron
runs; adoption_changes.py has one."""
import datetime
import json
import shutil
import unittest

from support.agents import LISTENS, USER, Agent, token
from support.clock import Clock
from support.harness import Node, Receiver, TestCase, wait_for

DAY_S = 86400
START = datetime.datetime(2035, 1, 1, 0, 0, 12, tzinfo=datetime.timezone.utc).timestamp()


class Lines(TestCase):
    maxDiff = None

    def setUp(self):
        self.clock = Clock(START)
        self.addCleanup(self.clock.close)
        self.node = Node(config=LISTENS, clock=self.clock).start()
        self.addCleanup(self.node.close)

    def host(self, name, **files):
        host = Agent(name, clock=self.clock)
        self.addCleanup(host.close)
        host.etc = host.work / "root/etc"
        (host.etc / "cron.d").mkdir(parents=True)
        (host.etc / "localtime").symlink_to("/usr/share/zoneinfo/Etc/UTC")
        for file, text in files.items():
            (host.etc / "cron.d" / file).write_text(text)
            (host.etc / "cron.d" / file).chmod(0o644)
        return self.join(host, token(self.node))

    def join(self, host, word):
        host.data_dir.mkdir(mode=0o700)
        (host.data_dir / "agent.yaml").touch(0o600)
        (host.data_dir / "agent.yaml").write_text(f"users: [{USER}]\ncron_root: {host.etc.parent}\nallow_adopt: yes\n")
        return host.join(word).start()

    def wait(self, condition, what):
        """Keeps the clock in the seconds of a handover."""
        def looks():
            if not 11 <= self.clock.now() % 60 < 40:
                self.clock.set(self.clock.now() + (12 - self.clock.now()) % 60)
            return condition()
        return wait_for(looks, what)

    def statuses(self):
        return [group["status"] for job in self.node.get("/api/v1/cron/jobs").json["jobs"] for group in job["groups"] for _ in group["hosts"]]

    def adopt(self, count):
        """Returns the ids of the jobs by the last word of their commands."""
        wait_for(lambda: sum(entry["count"] for entry in self.node.get("/api/v1/cron/entries").json["entries"]) == count, "the inventories")
        digest = self.node.post("/api/v1/cron/adopt?dry_run=true", {"all": True}).json["digest"]
        self.assertEqual(self.node.post("/api/v1/cron/adopt", {"all": True, "digest": digest}).status, 200)
        self.wait(lambda: self.statuses() == ["adopted"] * count, "the adoptions")
        return {job["config"]["command"].split()[-1]: job["id"] for job in self.node.get("/api/v1/jobs").json["jobs"]}

    def read(self, host, file):
        return (host.etc / "cron.d" / file).read_text()

    def write(self, host, file, text):
        (host.etc / "draft").write_text(text)
        (host.etc / "draft").chmod(0o644)
        (host.etc / "draft").rename(host.etc / "cron.d" / file)
        self.assertEqual(host.call("reload").returncode, 0)

    def problems(self, *parts):
        """Waits until the list has one problem for each part of a cause."""
        def matches():
            causes = [problem["cause"] for problem in self.node.get("/api/v1/problems").json["problems"]]
            self.causes = causes
            return len(causes) == len(parts) and all(any(part in cause for cause in causes) for part in parts)
        try:
            self.wait(matches, f"the problems {parts}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.causes}") from None

    def job(self, job):
        return self.node.get(f"/api/v1/jobs/{job}").json

    def copies(self, job):
        return sorted(self.node.get(f"/api/v1/jobs/{job}/hosts").json["copies"], key=lambda copy: copy["host"])

    def run_at(self, job, day, hour):
        """Returns status and reason of the run, and its hosts."""
        due = START - 12 + day * DAY_S + hour * 3600
        stamp = datetime.datetime.fromtimestamp(due, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
        self.clock.set(due)
        run, = wait_for(lambda: [r for r in self.node.executions(job) if r["scheduled_time"].startswith(stamp) and r["status"] not in ("pending", "running")], stamp)
        return run["status"], run.get("reason"), [row["host"] for row in self.node.get(f"/api/v1/executions/{run['id']}/hosts").json["hosts"]]

    def test_only_a_guard_excuses_exit_code_1(self):
        self.host("h", lines=f"0 4 * * * {USER} test -d /absent && false a\n0 5 * * * {USER} test -d / && false b\n")
        jobs = self.adopt(2)
        self.assertEqual(self.run_at(jobs["a"], 0, 4)[:2], ("success", "skips_rest"))
        self.assertEqual(self.run_at(jobs["b"], 0, 5)[0], "failed")

    def test_comments_in_another_encoding(self):
        host = self.host("h", tab="")
        comment = b"# M\xfcller\0\r\n"
        (host.etc / "cron.d/tab").write_bytes(comment + b"0 4 * * * %s true # t\xe4glich\n" % USER.encode())
        self.assertEqual(host.call("reload").returncode, 0)
        self.assertEqual(self.run_at(self.adopt(1)["t?glich"], 0, 4)[0], "success")
        self.assertRegex((host.etc / "cron.d/tab").read_bytes(), b"^" + comment + b"#chronos:.* true # t\xe4glich\n")

    def test_a_small_step_back_repeats_no_minute_of_cron(self):
        notes = self.node.work / "notes"
        host = self.host("h", line=f"0 * * * * {USER} echo ran >>{notes}\n")
        job, = self.adopt(1).values()
        self.clock.set(START - 60)
        self.assertEqual(host.call("reload").returncode, 0)
        wait_for(lambda: "the wall clock was set back" in host.log(), "the agent to see the step")
        self.clock.step(START - 12 - self.clock.now())
        self.assertEqual(host.call("reload").returncode, 0)
        self.assertEqual((self.run_at(job, 0, 1)[0], notes.read_text()), ("success", "ran\n"))

    def test_edited_lines_go_back_to_cron(self):
        text = f"TO=old\nDB_PASSWORD=one\n0 4 * * * {USER} echo a\n0 4 * * * {USER} echo b\n"
        host = self.host("h", two=text, copy=f"0 4 * * * {USER} echo c\n")
        jobs = self.adopt(3)
        marked, single = self.read(host, "two"), self.read(host, "copy")
        self.assertRegex(marked, r"echo b\n# Chronos runs the marked lines [^\n]*\n\Z")
        self.assertEqual(self.node.patch(f"/api/v1/jobs/{jobs['a']}", {"tags": {"team": "x"}}).status, 200)
        self.write(host, "two", marked.replace("=one", "=two"))
        self.write(host, "copy", single + single.splitlines(True)[0].replace("echo c", "echo d"))
        self.problems("copy was edited or copied")
        self.assertEqual(self.read(host, "copy"), f"0 4 * * * {USER} echo c\n0 4 * * * {USER} echo d\n")
        self.assertEqual(self.read(host, "two"), marked.replace("=one", "=two"))
        self.write(host, "copy", single)
        self.write(host, "two", marked.replace("=old", "=new"))
        self.problems("several adopted lines")
        self.assertEqual(self.read(host, "two"), text.replace("=old", "=new"))
        self.assertEqual([self.job(jobs[word])["health"]["state"] for word in "abc"], ["held", "held", "ok"])
        self.assertEqual(self.node.post("/api/v1/cron/release", {"jobs": [jobs["a"], jobs["b"]]}).status, 200)
        self.problems()

    def test_an_edited_line_stays_a_comment_for_a_changed_job(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n")
        job = self.adopt(1)["a"]
        edited = self.read(host, "tab").replace("echo a", "echo b")
        self.node.patch(f"/api/v1/jobs/{job}", {"enabled": False})
        wait_for(lambda: host.status()["autonomous"]["jobs"][0]["version"] == 2, "the edit")
        self.write(host, "tab", edited)
        self.problems("because its job is disabled")
        self.node.patch(f"/api/v1/jobs/{job}", {"enabled": True, "schedule": "0 5 * * *"})
        self.problems("because its job was edited in the cluster")
        self.assertEqual(self.read(host, "tab"), edited)
        self.node.patch(f"/api/v1/jobs/{job}", {"schedule": "0 4 * * *"})
        self.problems("so cron runs it")
        self.assertEqual(self.read(host, "tab"), f"0 4 * * * {USER} echo b\n")

    def test_a_line_that_is_written_again_or_deleted(self):
        line = f"0 4 * * * {USER} echo a\n"
        host = self.host("h", tab=line)
        job = self.adopt(1)["a"]
        marked = self.read(host, "tab")
        self.write(host, "tab", line)
        self.problems("the line is back")
        self.write(host, "tab", "")
        wait_for(lambda: "is gone" in str(self.copies(job)[0]["detail"]), "the host to leave")
        self.problems()
        self.assertEqual(self.run_at(job, 0, 4), ("skipped", "no_line", []))
        self.assertEqual((self.copies(job)[0]["stage"], self.node.get(f"/api/v1/jobs/{job}").json["copies"]["stages"]["stood_down"]), ("dropped", 0))
        self.node.patch(f"/api/v1/jobs/{job}", {"max_silence": "300d"})
        self.problems("the marked line is gone")
        self.write(host, "tab", marked)
        self.problems()
        self.wait(lambda: self.statuses() == ["adopted"], "the return")
        self.assertEqual(self.run_at(job, 1, 4), ("success", None, ["h"]))
        (host.etc / "passwd").write_text("other:x:7:7::/:/bin/sh\n")
        host.call("reload")
        self.problems(f"the user {USER}")
        self.clock.set(self.clock.now() + 31 * DAY_S)
        self.wait(lambda: self.node.get(f"/api/v1/jobs/{job}").status == 404, "the release")

    def test_a_default_notifier_hears_of_deleted_lines_once(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n0 4 * * * {USER} echo b\n")
        jobs = self.adopt(2)
        hook = self.enterContext(Receiver())
        self.node.put("/api/v1/notifiers/ops", {"webhook": hook.url})
        self.assertEqual(self.node.post("/api/v1/pauses", {"jobs": [self.job(jobs["b"])["name"]]}).status, 201)
        self.write(host, "tab", "")
        wait_for(lambda: all(self.copies(job)[0]["stage"] == "dropped" for job in jobs.values()), "the host to leave")
        self.assertEqual(self.run_at(jobs["a"], 0, 4), ("skipped", "no_line", []))
        message, = (json.loads(body) for *_, body in wait_for(lambda: hook.received, "the message"))
        self.assertRegex(message["subject"], r"^h: 2 crontab lines are gone: echo-\w+, echo-\w+$")
        self.assertCountEqual([event["alert_key"] for event in message["events"]], jobs.values())
        self.assertRegex(message["events"][0]["summary"], "has lost its crontab line on h: the marked line is gone")
        self.problems()
        self.run_at(jobs["a"], 1, 4)
        self.assertEqual(len(self.node.get("/api/v1/notifiers/ops/executions").json["executions"]), 1)

    def test_cron_has_the_due_times_before_each_mark(self):
        line = f"0 4 * * * {USER} echo a\n"
        host = self.host("h", tab=line)
        for day in (0, 1):
            wait_for(lambda: self.node.get("/api/v1/cron/entries?adoptable=true").json["entries"], "the line")
            host.stop()
            digest = self.node.post("/api/v1/cron/adopt?dry_run=true", {"all": True}).json["digest"]
            job = self.node.post("/api/v1/cron/adopt", {"all": True, "digest": digest}).json["entries"][0]["job"]["id"]
            self.assertEqual(self.run_at(job, day, 4), ("skipped", "with_cron", []))
            host.start()
            self.wait(lambda: self.statuses() == ["adopted"], "the mark")
            self.problems()
            self.write(host, "tab", line)
            self.problems("the line is back")

    def test_steps_below_a_deleted_or_edited_line_are_a_problem(self):
        host = self.host("h", a=f"0 4 * * * {USER} echo a\n", b=f"0 4 * * * {USER} echo b\n")
        jobs = self.adopt(2)
        marked = self.read(host, "a")
        for word, job in jobs.items():
            self.node.create(name=f"after-{word}", command="true", depends_on=[self.job(job)["name"]])
        self.write(host, "a", "")
        self.write(host, "b", "TO=new\n" + self.read(host, "b"))
        wait_for(lambda: all(self.copies(job)[0]["detail"] for job in jobs.values()), "both jobs to stop")

        def states():
            return [self.job(f"after-{word}")["health"]["state"] for word in "ab"]
        self.run_at(jobs["a"], 0, 4)
        self.problems("was edited", self.job(jobs["a"])["name"], self.job(jobs["b"])["name"])
        self.assertEqual(states(), ["blocked", "blocked"])
        self.write(host, "a", marked)
        self.wait(lambda: self.copies(jobs["a"])[0]["stage"] == "active", "the return")
        self.run_at(jobs["a"], 1, 4)
        wait_for(lambda: states() == ["ok", "blocked"], "the step to run again")

    def test_a_rebuilt_host_runs_its_lines_again(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n")
        job = self.adopt(1)["a"]
        host.stop()
        shutil.rmtree(host.data_dir)
        (host.etc / "cron.d/stray").write_text(f"#chronos:job_{'0' * 25}1: 0 2 * * * {USER} stray\n")
        self.join(host, self.node.post("/api/v1/hosts/h/replace", {}).json["token"])
        wait_for(lambda: [copy["stage"] for copy in host.status().get("autonomous", {}).get("jobs", [])] == ["active"], "the copy")
        self.wait(lambda: self.statuses() == ["adopted"], "its confirmation")
        self.assertEqual(self.run_at(job, 0, 4), ("success", None, ["h"]))
        self.clock.step(10)
        self.problems("runs a marked line in /etc/cron.d/stray")

    def test_the_job_follows_the_time_zone(self):
        def move(host):
            (host.etc / "link").symlink_to("/usr/share/zoneinfo/Asia/Tokyo")
            (host.etc / "link").rename(host.etc / "localtime")
            host.call("reload")
            wait_for(lambda: "T19:00" in host.status()["autonomous"]["jobs"][0]["next_due_at"], "the new time")
        hosts = [self.host(name, tab=f"0 4 * * * {USER} echo a\n") for name in ("a", "b")]
        job = self.adopt(2)["a"]
        move(hosts[0])
        wait_for(lambda: [copy.get("timezone") for copy in self.copies(job)] == ["Asia/Tokyo", None], "the cluster to know")
        self.assertEqual(self.run_at(job, 0, 4), ("success", None, ["b"]))
        self.assertEqual(self.run_at(job, 0, 19), ("success", None, ["a"]))
        move(hosts[1])
        wait_for(lambda: self.job(job)["timezone"] == "Asia/Tokyo", "the job to follow")
        wait_for(lambda: [copy["version"] for copy in self.copies(job)] == [2, 2], "the new version")
        self.assertEqual(self.run_at(job, 1, 19), ("success", None, ["a", "b"]))
        self.problems()

    def test_a_mistake_in_the_settings_stops_no_line(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n")
        job = self.adopt(1)["a"]
        settings = host.data_dir / "agent.yaml"
        good = settings.read_text()
        settings.write_text(good + "users: [")
        self.assertEqual(host.call("reload").returncode, 78)
        self.problems("keeps its last good settings")
        host.stop()
        host.start()
        self.assertEqual(self.run_at(job, 0, 4), ("success", None, ["h"]))
        self.problems("keeps its last good settings")
        settings.write_text(good.replace("/root\n", "/typo\n"))
        self.assertEqual(host.call("reload").returncode, 78)
        self.problems("typo is not a folder")
        settings.write_text(good)
        self.assertEqual(host.call("reload").returncode, 0)
        self.problems()

    def test_another_root_must_have_the_adopted_lines(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n")
        job = self.adopt(1)["a"]
        settings, other = host.data_dir / "agent.yaml", host.work / "other"
        (other / "etc/cron.d").mkdir(parents=True)
        settings.write_text(settings.read_text().replace(str(host.etc.parent), str(other)))
        self.assertEqual(host.call("reload").returncode, 78)
        host.stop()
        host.start()
        self.problems("an adopted line is missing in")
        self.assertEqual(self.run_at(job, 0, 4), ("success", None, ["h"]))
        shutil.copytree(host.etc, other / "etc", symlinks=True, dirs_exist_ok=True)
        self.assertEqual(host.call("reload").returncode, 0)
        self.problems()
        self.assertEqual(self.run_at(job, 1, 4), ("success", None, ["h"]))

        (other / "wrong/etc/cron.d").mkdir(parents=True)
        settings.write_text(settings.read_text().replace(str(other), f"{other}/wrong"))
        self.clock.set(self.clock.now() + (12 - self.clock.now()) % 60)
        self.assertEqual(host.call("release", "--all").returncode, 0)
        self.assertEqual((other / "etc/cron.d/tab").read_text(), f"0 4 * * * {USER} echo a\n")

    def test_a_crontab_that_cannot_be_read_is_not_deleted(self):
        host = self.host("h", tab=f"0 4 * * * {USER} echo a\n")
        job = self.adopt(1)["a"]
        (host.etc / "cron.d").rename(host.etc / "away")
        host.call("reload")
        self.problems("cron.d is missing")
        self.assertEqual(self.run_at(job, 0, 4), ("failed", None, ["h"]))
        (host.etc / "away").rename(host.etc / "cron.d")
        self.assertEqual(self.run_at(job, 1, 4), ("success", None, ["h"]))
        self.problems()


if __name__ == "__main__":
    unittest.main()
