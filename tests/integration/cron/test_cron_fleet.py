# ctest: tier=ci once timeout=600
# ctest: tier=long part=scale full -- -k full
"""The inventory, adopt and release through the API and chronosctl, with real agents that each scan a folder of their own. No cron runs."""
import collections
import json
import os
import re
import shlex
import signal
import subprocess
import time
import unittest

from support.agents import LISTENS, USER, token
from support.ctl import CTL, DONE, NOT_FOUND, REFUSED, USAGE, CtlCase
from support.harness import DEADLINE_S, Node, rfc3339, wait_for
from support.manual import Page
from support.cases.cron_fleet import BACKUP, CLEAN, SECRET, Host

GUIDE = Page("guides/fleet-cron.md")
IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
HOSTILE = "echo '\x1b[31m\"<b>\\ \u202e'"


class Fleet(CtlCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.node = Node(config=LISTENS).start()
        cls.server = f"127.0.0.1:{cls.node.port}"
        cls.web = [Host(f"web-{i}", True, backup=BACKUP.replace("4", "5" if i == 3 else "4"), clean=CLEAN) for i in (1, 2, 3)]
        cls.db = Host("db-1", False, odd="1 2 3 4 * {user} " + HOSTILE + "\n", **{"old.bak": "0 0 * * * {user} old\n"})
        (cls.db.root / "etc/cron.d/link").symlink_to("absent")
        cls.empty = Host("empty", True)
        word = token(cls.node)
        for host in (*cls.web, cls.db, cls.empty):
            cls.addClassCleanup(host.close)
            host.join(word).spawn()
        wait_for(lambda: sum(entry["count"] for entry in cls.entries()) == 8, "the inventories")

    def tearDown(self):
        self.assertEqual(self.node.get("/api/v1/cron/jobs").json["jobs"], [])

    @classmethod
    def entries(cls, query=""):
        answer = cls.node.get(f"/api/v1/cron/entries?{query}")
        assert answer.status == 200, answer
        return answer.json["entries"]

    def settle(self):
        wait_for(lambda: not any(group["reason"] == "comment" for entry in self.entries() for group in entry["groups"]), "the scans after a release")

    def ctl(self, *words, code=DONE):
        """An agent may wait 25 seconds for its handover."""
        done = subprocess.run([str(CTL), "-s", self.server, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60 + DEADLINE_S,
                              env={k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")})
        self.assertEqual(done.returncode, code, (words, done.stdout, done.stderr))
        return done.stdout, done.stderr

    def plan(self, **body):
        answer = self.node.post("/api/v1/cron/adopt?dry_run=true", body)
        self.assertEqual(answer.status, 200, answer)
        return answer.json

    def test_list(self):
        common, twin, clean, odd, old = self.entries()
        self.assertEqual([(g["status"], g["hosts"], g["path"], g["line"]) for g in common["groups"]], [("adoptable", ["web-1", "web-2"], "/etc/cron.d/backup", 2)])
        self.assertEqual(len(common["next"]), 3)
        self.assertIn("04:00", common["schedule_description"])
        self.assertEqual(twin["differs"], {"from": common["id"], "hosts": 2, "in": ["schedule"]})
        self.assertEqual([entry for entry in (common, clean, odd, old) if "differs" in entry], [])
        self.assertEqual((clean["count"], clean["env"]["DB_PASSWORD"]), (3, "${cron:DB_PASSWORD}"))
        self.assertEqual((odd["command"], odd["groups"][0]["reason"], old["groups"][0]["reason"]), (HOSTILE, "host_not_allowed", "ignored"))
        for query, expected in (("host=web-3", [twin, clean]), ("host=db-*,nobody", [odd, old]), ("search=backup", [common, twin]), ("kind=timer", []),
                                ("adoptable=false", [odd, old]), ("user=nobody-at-all", [])):
            self.assertEqual([e["id"] for e in self.entries(query)], [e["id"] for e in expected], query)
        self.assertIn("differs", self.entries("host=web-3")[0])
        self.assertEqual(self.node.get(f"/api/v1/cron/entries/{clean['id'][5:13]}").json["id"], clean["id"])

    def test_forecast(self):
        day = (time.time() // 86400 + 2) * 86400
        path = f"/api/v1/forecast?from={rfc3339(day)}&until={rfc3339(day + 86400)}"
        for query, expected in (("", {("backup --all", "web-1, web-2"): 1, ("backup --all", "web-3"): 1, ("clean", "web-1, web-2, web-3"): 24}),
                                ("&host=web-3", {("backup --all", "web-3"): 1, ("clean", "web-3"): 24})):
            runs = [run for run in self.node.get(path + query).json["runs"] if run["name"] != HOSTILE]
            self.assertEqual(collections.Counter((run["name"].removeprefix("/usr/local/bin/"), run["place"]) for run in runs), expected)

    def test_pages(self):
        for name in ("entries", "notes"):
            whole, rows, cursor = self.node.get(f"/api/v1/cron/{name}").json[name], [], ""
            while cursor is not None:
                page = self.node.get(f"/api/v1/cron/{name}?limit=1{cursor}").json
                rows += page[name]
                cursor = page["next_cursor"] and "&cursor=" + page["next_cursor"]
            self.assertEqual([{**row, "next": 0} for row in rows], [{**row, "next": 0} for row in whole])
        self.assertEqual([(note["host"], note["kind"], note["path"]) for note in rows], [("db-1", "special", "/etc/cron.d/link"), ("empty", "no_inventory", None)])

    def test_terminal(self):
        out, err = self.ctl("cron", "list")
        self.assertRegex(out, rf"web-\[1-2\] +{USER} +0 4 \* \* \* +(in \w+|now) +adoptable +/usr/local/bin/backup --all")
        self.assertRegex(out, r"\* \w{8} on web-3 differs from \w{8} on 2 hosts in its schedule")
        self.assertIn("db-1: /etc/cron.d/link: ", err)
        odd = self.out("cron", "list", "--search", "echo", "-o", "name").strip()
        shown, (preview, err) = self.out("cron", "get", odd), self.ctl("cron", "adopt", odd, code=REFUSED)
        self.assertIn("no host can adopt", err)
        for text in (out, shown, preview):
            self.assertIn(r"\x1b[31m", text)
            self.assertNotRegex(text, "[\x1b\u202e]")
        self.assertRegex(preview, r"(?s)Not adopted: agent.yaml does not have allow_adopt: true.*db-1.*Remedy: ")
        self.assertIn("add --yes", self.ctl("cron", "adopt", "--all", code=USAGE)[1])
        self.assertIn("nothing was changed", self.answering("cron", "adopt", "--all", answer="n\n", code=REFUSED)[1])
        self.assertRegex(self.out("cron", "adopt", "--all", "--dry-run"), "(?s)6 lines on 3 hosts become 3 jobs.*All who may read jobs will see these commands")
        self.ctl("cron", "adopt", code=USAGE)
        self.ctl("cron", "adopt", "--all", "--hosts", "wep-*", code=NOT_FOUND)
        self.ctl("cron", "get", "zzzz", code=NOT_FOUND)
        self.assertIn("nothing to release", self.out("cron", "release", "--all"))

    def test_refusals(self):
        for body in ({}, {"entries": []}, {"all": True, "entries": ["abcd"]}, {"all": True, "hosts": []}, {"all": True, "hosts": "web-1"}, {"all": True, "host": ["a"]}):
            self.assertEqual(self.node.post("/api/v1/cron/adopt?dry_run=true", body).status, 422, body)
        self.assertEqual(self.node.post("/api/v1/cron/adopt", {"all": True}).status, 422)
        digest = self.plan(all=True)["digest"]
        self.web[0].write("backup", "# edited\n" + BACKUP)
        self.web[0].rescan()
        wait_for(lambda: self.plan(all=True)["digest"] != digest, "the new inventory")
        self.assertEqual(self.node.post("/api/v1/cron/adopt", {"all": True, "digest": digest}).status, 409)
        self.web[0].write("backup", BACKUP)
        self.web[0].rescan()
        wait_for(lambda: self.plan(all=True)["digest"] == digest, "the old inventory")
        self.node.create(name="plain", schedule="@manually", command="true")
        self.assertEqual(self.node.post("/api/v1/cron/release", {"jobs": ["plain"]}).status, 409)
        self.node.delete("/api/v1/jobs/plain")

    def test_only_administrators(self):
        editor = {"Authorization": "Bearer " + self.node.post("/api/v1/tokens", {"name": "editor", "role": "editor"}).json["token"]}
        for path in ("entries", "entries/" + self.entries()[0]["id"], "notes", "jobs"):
            self.assertEqual(self.node.request("GET", f"/api/v1/cron/{path}", None, editor).status, 403, path)
        for path in ("adopt", "release"):
            self.assertEqual(self.node.request("POST", f"/api/v1/cron/{path}?dry_run=true", {"all": True}, editor).status, 403, path)

    def test_a_full_host(self):
        """With CHRONOS_TEST_SCALE=full it has 10,000 lines, and adopts and releases 1,000."""
        files = 20 if IS_FULL else 3
        host = Host("full", True, **{f"many{i}": "".join(f"0 3 1 1 * {{user}} many {i} {k}\n" for k in range(500)) for i in range(files)})
        self.addCleanup(host.close)
        host.join(token(self.node)).spawn()
        wait_for(lambda: self.out("cron", "list", "--hosts", "full", "-o", "name").count("\n") == files * 500, "the inventory")
        plan = self.plan(all=True, hosts=["full"])
        self.assertEqual((len(plan["entries"]), plan["more"]), (1000, True))
        if IS_FULL:
            before = host.files()
            self.assertIn("Adopted 1000 lines", self.out("cron", "adopt", "--all", "--hosts", "full", "--yes"))
            self.assertIn("as many autonomous jobs as it can have", self.out("cron", "adopt", "--all", "--hosts", "full"))
            self.assertIn("Released 1000 lines", self.out("cron", "release", "--all", "--yes"))
            self.assertEqual(host.files(), before)
            wait_for(lambda: self.node.get("/api/v1/cron/jobs").json["jobs"] == [], "the jobs to be deleted")
        self.node.delete("/api/v1/hosts/full")
        self.assertEqual(self.entries("search=many"), [])

    def follow(self, title, *more):
        """Runs the lines of the section's block that begin with chronosctl."""
        block, = (command for command in GUIDE[title].commands if command.startswith("chronosctl") and command.endswith("\n"))
        return "".join(self.out(*shlex.split(line)[1:], *more) for line in block.splitlines())

    def check_edits(self):
        """All lines are adopted."""
        host, path = self.web[0], self.web[0].root / "etc/cron.d/backup"
        original, name = path.read_text(), self.entries("search=backup")[0]["job"]["name"]
        self.assertNotIn("edited", self.out("cron", "list") + self.out("status"))
        self.ctl("job", "update", name, "--run-timeout", "1h")  # so that the edited line stays a comment
        wait_for(lambda: any(job["name"] == name and job["version"] == 2 for job in host.status()["autonomous"]["jobs"]), "the edit of the job")
        path.write_text(original.replace(": 0 4", ": 0 6"))
        host.write("more", f"0 */1 * * * {USER} /usr/local/bin/clean\n0 0 * * * {USER} tar c x-$(date +%F)\n#chronos:job_{'0' * 25}1: 0 2 * * * {USER} stray\n")
        host.rescan()
        wait_for(lambda: len(self.entries("reason=edited,comment")) == 2, "the edits")
        out = self.out("cron", "list")
        self.assertRegex(out, r"web-1 +\S+ +0 6 \* \* \* .* edited +" + name)
        self.assertIn(f'on web-1: the crontab was edited; the job differs from the line in "schedule", and runs: 0 4 * * * {USER} /usr/local/bin/backup --all\n  Remedy: undo', out)
        self.assertIn("date + [input after %: F)]", out)
        self.assertRegex(out, r"on web-1: cron runs it beside the adopted \w+, so the command runs twice")
        wait_for(lambda: all(words in self.out("status") for words in ("edited", "neither cron nor a job runs a marked line")), "the problems")
        self.ctl("job", "update", name, "--schedule", "0 6 * * *")
        self.assertRegex(self.out("cron", "list", "--reason", "edited,job_edited"), r"\A.*\n\w+ +web-2 .* job_edited .*\n.*the job was edited; .* runs: 0 6 .*\n\Z")
        self.ctl("job", "update", name, "--schedule", "0 4 * * *")
        path.write_text(original)
        path.with_name("more").unlink()
        host.rescan()
        wait_for(lambda: self.entries("reason=edited,job_edited,comment") == [], "the former files")

    def check_warnings(self, name):
        """The job has a line with a password on three hosts."""
        self.assertIn("${cron:DB_PASSWORD}", self.out("job", "export"))
        self.node.create(name="after", depends_on=[name], command="true")
        self.ctl("job", "update", name, "--tag", "team=a")
        self.ctl("job", "trigger", name)
        self.ctl("job", "disable", name)
        self.assertRegex(self.out("cron", "list", "--search", "clean"), r"@hourly +- +adopted")
        self.assertRegex(self.out("cron", "release", name, "--dry-run"), "(?s)stays, without hosts.* will stop: after.*is disabled, but cron will run")
        wait_for(lambda: "only where its line is adopted" in self.out("job", "explain", name, "--host", "db-1"), "the hosts of the run")
        self.assertIn("The job is disabled now.", self.out("job", "explain", name, "--host", "web-1"))
        self.ctl("job", "delete", "after")
        file = self.db.work / "jobs.json"
        file.write_text(json.dumps({"name": "other", "schedule": "@manually", "command": "true", "tags": {"team": "a"}}))
        self.assertIn("would go back to cron on 3 hosts", self.ctl("job", "apply", "-f", str(file), "--prune", "--tag", "team=a", "--dry-run")[1])

    def test_the_guide(self):
        before = [host.files() for host in self.web]
        self.assertIn("chronos agent join", self.follow("If the agent is already installed"))
        listed = self.follow("2. See what is scheduled")
        GUIDE["2. See what is scheduled"].shows("cron list", listed.replace(f" {USER} ", " root "))
        self.assertIn("Adopted 1 line on 1 host.", self.follow("3. Adopt one line on one host", "--yes"))
        self.assertRegex(self.web[0].files()["backup"], r"\n#chronos:job_\w+: 0 4")
        self.assertEqual(self.web[1].files(), before[1])
        request = {"all": True, "digest": self.plan(all=True)["digest"]}
        out = self.follow("4. Adopt the rest", "--yes")
        self.assertRegex(out, r"(?s)5 lines on 3 hosts become 3 jobs.*backup-\w+ \(exists\) +web-2.*Adopted 5 lines on 3 hosts")
        self.assertEqual(self.node.post("/api/v1/cron/adopt", request).status, 200, "a request can be repeated")
        self.assertIn("6 lines are adopted already", self.out("cron", "adopt", "--all"))
        self.check_edits()
        names = re.findall(r"^(?:backup|clean)-\w+", self.follow("5. Use the jobs"), re.M)
        self.assertEqual(len(set(names)), 3)
        clean = self.entries("search=clean")[0]["job"]["name"]
        self.check_warnings(clean)
        self.assertIn("stays on its other hosts", self.out("cron", "release", clean, "--hosts", "web-2", "--yes"))
        self.settle()
        self.assertRegex(self.out("cron", "list"), r"(in \w+|now) +2 adopted, 1 disabled")
        self.assertRegex(self.out("cron", "adopt", "--all", "--yes"), r"(?s)Not adopted: the job of the line is disabled.*web-2.*job enable")
        self.assertEqual(self.web[1].files()["clean"], before[1]["clean"])
        self.assertIn("Released 5 lines on 3 hosts.", self.follow("6. Give it back", "--yes"))
        self.assertEqual([host.files() for host in self.web], before)
        wait_for(lambda: self.node.get("/api/v1/jobs").json["jobs"] == [], "the jobs to be deleted")
        rows = self.node.get("/api/v1/audit?action=cron&limit=20").json["entries"]
        self.assertIn(("cron.release", clean, ["web-2"]), [(row["action"], row["target"]["name"], row["after"]["hosts"]) for row in rows])
        self.assertEqual(sum(row["action"] == "cron.adopt" for row in rows if row["target"]["name"] in names), 4)
        self.assertNotIn(SECRET, json.dumps([rows, self.entries()]))
        self.settle()
        self.check_repeated_key(before)

    def check_repeated_key(self, files):
        """A repetition that comes after the release adopts nothing."""
        adoption = {"path": "/api/v1/cron/adopt", "body": {"all": True, "digest": self.plan(all=True)["digest"]}, "headers": {"Idempotency-Key": "k"}}
        self.assertEqual(self.node.post(**adoption).status, 200)
        self.settle()
        self.assertIn("Released", self.out("cron", "release", "--all", "--yes"))
        wait_for(lambda: self.node.get("/api/v1/jobs").json["jobs"] == [], "the jobs to be deleted")
        again = self.node.post(**adoption)
        self.assertEqual((again.status, again.headers["Idempotency-Replayed"], self.node.get("/api/v1/jobs").json["jobs"]), (200, "true", []))
        self.assertEqual([host.files() for host in self.web], files)
        self.settle()

    def test_hosts_that_do_not_follow_are_named(self):
        word = token(self.node)
        away, edited = (Host(name, True, gone="0 1 * * * {user} gone\n") for name in ("away", "edited"))
        for host in (away, edited):
            self.addCleanup(host.close)
            host.join(word).spawn()
        entry, = wait_for(lambda: [e for e in self.entries("search=gone") if e["count"] == 2], "the inventories")
        away.stop()
        wait_for(lambda: self.node.get("/api/v1/hosts/away").json["status"] != "up", "the host to be away")
        name = self.plan(entries=[entry["id"]])["entries"][0]["job"]["name"]
        self.node.create(name=name, schedule="@manually", command="true")
        second = entry["id"].replace("_", "-")
        self.node.create(name=second, schedule="@manually", command="true")
        self.assertRegex(self.ctl("cron", "adopt", entry["id"], "--yes", code=REFUSED)[1], f"not adopted: .*{second}")
        self.node.delete(f"/api/v1/jobs/{second}")
        edited.process.send_signal(signal.SIGSTOP)  # so that it does not see the edit before the order
        edited.write("gone", "# edited\n0 1 * * * {user} gone\n")
        self.assertIn("have the order", self.out("cron", "adopt", entry["id"], "--yes", "--wait-timeout", "0s"))
        edited.process.send_signal(signal.SIGCONT)
        out, err = self.ctl("cron", "adopt", entry["id"], "--hosts", "away", code=REFUSED)
        self.assertIn("Adopted 0 of 1 line.", out)
        self.assertRegex(err, r"away: cron-\w+ is not adopted: the host is away")
        wait_for(lambda: self.entries("search=gone")[0]["groups"][0]["status"] == "failed", "the adoption to fail", 60)
        self.assertRegex(self.out("cron", "get", entry["id"]), r"failed on edited.*\n  reason: .*changed")
        edited.write("copied", f"#chronos:{self.entries('search=gone')[0]['job']['id']}: 0 2 * * * {USER} stray\n")
        edited.rescan()
        stray, = wait_for(lambda: self.entries("search=stray"), "the copied marker")
        self.assertEqual((stray["job"], stray["groups"][0]["reason"]), (None, "comment"))
        self.assertIn("its line goes back to cron on 2 hosts", self.ctl("job", "delete", second)[1])
        self.assertIn("could do the work twice", self.err("job", "restore", second, code=REFUSED))
        for host in (away, edited):
            self.assertNotIn("#chronos", host.files()["gone"])
            self.assertEqual(self.node.delete(f"/api/v1/hosts/{host.name}").status, 204)
        wait_for(lambda: self.node.get(f"/api/v1/cron/entries/{entry['id']}").status == 404, "the entry to be freed")
        wait_for(lambda: self.node.get("/api/v1/cron/jobs").json["jobs"] == [], "the job to be deleted")
        self.node.delete(f"/api/v1/jobs/{name}")


if __name__ == "__main__":
    unittest.main()
