# ctest: tier=main
"""Unusual runs on nodes and hosts: the note in lists, overview and status, and the event."""
import json
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.findings import in_need, of_kind
from support.harness import Receiver, wait_for
from support.manual import Page

ROOT_TOKEN = f"chr_{1:064x}"
RUNS_MIN = 7
NOTE = "printed nothing, usually 40 kB"


class Unusual(CtlCase):
    def new_node(self):
        return Node(listens()).require_token(ROOT_TOKEN)

    def command(self, name):
        """It prints 40 kB, unless the file NAME-HOST or NAME-NODE exists."""
        return f"test -e {self.node.work}/{name}-$CHRONOS_NODE_ID || head -c 40000 /dev/zero | tr '\\0' x"

    def break_after_usual_runs(self, name, *hosts):
        for _ in range(RUNS_MIN):
            self.assertNotIn("unusual", self.node.ended(self.node.trigger(name)["id"]))
        for host in hosts:
            (self.node.work / f"{name}-{host}").touch()
        return self.node.ended(self.node.trigger(name)["id"])

    def test_the_sample_of_the_guide(self):
        broken = self.node.work / "broken"
        self.node.create(name="db-backup", schedule="@manually",
                         command=f"if test -e {broken}; then sleep 2; else sleep 3000; {self.command('db-backup')}; fi")
        for _ in range(RUNS_MIN):
            self.node.trigger("db-backup")
            self.node.clock.step(3001)
        broken.touch()
        self.node.ended(self.node.trigger("db-backup")["id"])
        self.node.clock.set(self.node.clock.now() + 7 * 3600 + 60)
        shown = Page("guides/failures.md")["Unusual runs"]["Note:"]
        self.assertIn(shown, self.out("status", environment={"CHRONOS_TOKEN": ROOT_TOKEN}))

    def test_only_runs_with_the_same_values_are_compared(self):
        """The default and `copy` print much, and each other mode nothing."""
        self.node.create(name="dump", schedule="@manually", params={"mode": "full"},
                         command=f"case $CHRONOS_PARAM_MODE in full|copy) {self.command('dump')};; esac")

        def note(mode):
            return self.node.ended(self.node.trigger("dump", params={"mode": mode})["id"]).get("unusual")
        modes = ["full", "copy"] * RUNS_MIN + ["check"] * 2 + [f"rare-{number}" for number in range(9)]
        self.assertEqual({note(mode) for mode in modes}, {None})
        (self.node.work / f"dump-{self.node.get('/api/v1/cluster/status').json['leader_id']}").touch()
        self.assertEqual([note(mode) for mode in ("full", "copy", "check")], [NOTE, NOTE, None])

    def test_it_is_a_note_and_an_event_but_no_failure(self):
        with Receiver() as asking, Receiver() as other:
            for name, fields in (("asking", {"webhook": asking.url, "on": ["unusual"]}), ("other", {"webhook": other.url})):
                self.node.put(f"/api/v1/notifiers/{name}", {"group_wait": "0s", **fields})
            runs = []
            for name in ("dump", "copy"):
                self.node.create(name=name, schedule="@manually", command=self.command(name), tags={"team": name})
                runs.append(self.break_after_usual_runs(name, self.node.get("/api/v1/cluster/status").json["leader_id"]))
                wait_for(lambda: len(asking.received) == len(runs), "the message")
            self.assertEqual(other.received, [])
        self.assertEqual((runs[0]["status"], runs[0]["unusual"], self.job("dump")["health"]["state"]), ("success", NOTE, "ok"))
        message = json.loads(asking.received[0][-1])
        self.assertEqual((message["subject"], message["events"][0]["summary"], message["events"][0]["alert_key"]),
                         ("dump had an unusual run", f"dump had an unusual run: {NOTE}", runs[0]["id"]))

        first = self.node.get("/api/v1/executions?unusual=true&limit=1").json
        second = self.node.get(f"/api/v1/executions?unusual=true&limit=1&cursor={first['next_cursor']}").json
        self.assertEqual(second["executions"] + first["executions"], runs)
        self.assertEqual(self.node.get("/api/v1/jobs/dump/executions?unusual=true").json["executions"], runs[:1])
        self.assertEqual(self.node.get("/api/v1/executions?unusual=perhaps").status, 400)

        found = of_kind(self.node, "unusual")
        self.assertEqual(([item["execution_id"] for item in found], in_need(self.node)), ([runs[1]["id"], runs[0]["id"]], []))
        self.assertRegex("".join(self.ctl("status", environment={"CHRONOS_TOKEN": ROOT_TOKEN})), f"Note: +dump had an unusual run: {NOTE} .ended ")
        self.assertEqual(of_kind(json.loads("".join(self.ctl("status", "-o", "json", environment={"CHRONOS_TOKEN": ROOT_TOKEN}))), "unusual"), found)
        token = self.node.post("/api/v1/tokens", {"name": "tom", "role": "viewer", "tags": {"team": "copy"}}).json["token"]
        for path, member in (("attention", "findings"), ("executions?unusual=true", "executions")):
            answer = self.node.request("GET", f"/api/v1/{path}", headers={"Authorization": f"Bearer {token}"})
            self.assertEqual([item["job_name"] for item in answer.json[member] if "job_name" in item], ["copy"])

        own, foreign = (self.node.get(f"/api/v1/jobs/{name}/trends", headers={"Authorization": f"Bearer {token}"}) for name in ("copy", "dump"))
        self.assertEqual([sum(day[member] for day in own.json["days"]) for member in ("runs", "unusual")], [RUNS_MIN + 1, 1])
        self.assertEqual(foreign.status, 404)
        self.assertIn("1 unusual", self.out("job", "trends", "copy", environment={"CHRONOS_TOKEN": token}))
        self.assertIn(f"; unusual: {NOTE}", self.out("job", "trigger", "dump", "--wait", environment={"CHRONOS_TOKEN": ROOT_TOKEN}))

    def test_each_host_has_its_own_history(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1", "web-2", "web-3")
            fleet.job("all", command=self.command("all"), params={"mode": "full"})
            fleet.job("one", hosts="web-1", all=False, command=self.command("one"))
            (self.node.work / "all-web-3").touch()  # it never prints
            self.assertRegex(self.break_after_usual_runs("all", "web-1", "web-2")["unusual"], rf"^2 hosts \((web-[12]), web-[12]\): \1 {NOTE}$")
            self.assertEqual(self.break_after_usual_runs("one", "web-1")["unusual"], NOTE)
            self.assertNotIn("unusual", self.node.ended(self.node.trigger("all", params={"mode": "check"})["id"]))
            (self.node.work / "all-web-1").unlink()
            self.assertEqual(fleet.run("all")["unusual"], f"web-2 {NOTE}")
            self.assertLess(self.node.delete("/api/v1/hosts/web-2").status, 300)
            self.assertNotIn("unusual", fleet.run("all"))
            fleet.job("own", hosts="web-1", all=False, autonomous=True, schedule="* * * * * *", command=self.command("own"))
            wait_for(lambda: len(self.node.executions("own", status="success")) >= RUNS_MIN, "the usual runs of an autonomous job")
            (self.node.work / "own-web-1").touch()
            self.assertEqual(wait_for(lambda: self.node.executions("own", unusual="true"), "its unusual run")[-1]["unusual"], NOTE)


if __name__ == "__main__":
    unittest.main()
