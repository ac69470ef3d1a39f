# ctest: tier=ci timeout=600
"""Calendars, locks, pauses and notifiers on real nodes: what they do to runs, and that they survive a change of leader."""
import time
import unittest

from support.harness import Node, Receiver, TestCase, instant, rfc3339, wait_for
from support.members import QuickCluster

EACH_SECOND = {"schedule": "* * * * * *", "command": "true"}


def dropped(node, job, reason):
    """Number of due times that got no run for this reason."""
    return sum(r["count"] for r in node.get(f"/api/v1/jobs/{job}/missed").json["missed"] if r["reason"] == reason)


class Resources(TestCase):
    def test_lists_have_pages(self):
        with Node() as node:
            for number in range(5):
                self.assertEqual(node.put(f"/api/v1/locks/l{number}", {"capacity": number + 1}).status, 201)
            self.assertEqual(node.put("/api/v1/calendars/l9", {}).status, 201)
            first = node.get("/api/v1/locks?limit=3").json
            self.assertEqual([lock["capacity"] for lock in first["locks"]], [1, 2, 3])
            second = node.get(f"/api/v1/locks?limit=3&cursor={first['next_cursor']}").json
            self.assertEqual([lock["name"] for lock in second["locks"]], ["l3", "l4"])
            self.assertIsNone(second["next_cursor"])
            self.problem(node.get(f"/api/v1/calendars?cursor={first['next_cursor']}"), 400, "MALFORMED")
            self.assertEqual([c["name"] for c in node.get("/api/v1/calendars").json["calendars"]], ["l9"])

    def test_the_largest_calendar(self):
        """CALENDAR_DAYS_MAX, CALENDAR_WEEKLY_MAX and CALENDAR_PERIODS_MAX at once; one more of each is refused."""
        days = [f"{2000 + n // 336}-{n // 28 % 12 + 1:02}-{n % 28 + 1:02}" for n in range(10000)]
        days = [f"{day}/{day}" for day in days]
        weekly = [{"days": "MON,WED,FRI", "from": f"{n // 3:02}:{n % 3 * 20:02}:00", "to": f"{n // 3:02}:{n % 3 * 20 + 10:02}:00"}
                  for n in range(64)]
        periods = [{"from": rfc3339(86400 * n), "to": rfc3339(86400 * n + 3600)} for n in range(1000)]
        with Node() as node:
            largest = {"timezone": "America/Argentina/ComodRivadavia", "days": days, "weekly": weekly, "periods": periods}
            answer = node.put("/api/v1/calendars/largest", largest)
            self.assertEqual(answer.status, 201, answer)
            self.assertEqual(node.get("/api/v1/calendars/largest").json["days"], days)
            for field in ("days", "weekly", "periods"):
                larger = {field: largest[field] + largest[field][:1]}
                self.problem(node.put("/api/v1/calendars/larger", larger), 422, "INVALID", field=f"/{field}")

    def test_pause(self):
        """By name, by tags and of all jobs. Triggers work; what was due meanwhile is dropped."""
        with Node() as node:
            node.create(name="a", tags={"team": "a", "kind": "x"}, **EACH_SECOND)
            node.create(name="b", tags={"team": "b", "kind": "x"}, **EACH_SECOND)
            wait_for(lambda: node.executions("a") and node.executions("b"), "runs of both")
            pause = node.post("/api/v1/pauses", {"tags": {"team": "a", "kind": "x"}, "reason": "disk"}).json
            confirmed = time.time()  # a time that is due while the request is under way may still run
            self.assertEqual(node.metric("chronos_paused"), 1)
            status = node.get("/api/v1/cluster/status").json
            self.assertEqual([p["id"] for p in status["pauses"]], [pause["id"]])
            self.assertIn(pause["id"], " ".join(status["warnings"]))
            wait_for(lambda: dropped(node, "a", "paused") >= 2, "dropped slots")
            self.assertEqual(dropped(node, "b", "paused"), 0)
            self.assertEqual(node.ended(node.trigger("a")["id"])["status"], "success")
            self.assertEqual(node.delete(f"/api/v1/pauses/{pause['id']}").status, 204)
            ended = instant(node.get(f"/api/v1/pauses/{pause['id']}").json["until"])
            wait_for(lambda: any(instant(r["scheduled_time"]) > ended for r in node.executions("a")), "a run after the pause")
            self.assertFalse([r for r in node.executions("a") if r["trigger"] != "manual" and
                              confirmed <= instant(r["scheduled_time"]) < ended])
            self.assertEqual(node.metric("chronos_paused"), 0)

    def test_pause_holds_through_a_change_of_leader(self):
        with QuickCluster().with_elections() as cluster:
            leader = cluster.leader()
            follower = next(n for n in cluster.nodes if n is not leader)
            until = cluster.clock.now() + 600
            pause = follower.post("/api/v1/pauses", {"until": rfc3339(until)})
            self.assertEqual(pause.status, 201, pause)
            leader.create(name="a", **EACH_SECOND)  # after the pause, so that no time is due while its request is under way
            follower.put("/api/v1/locks/disk", {"capacity": 3})
            leader.kill9()
            cluster.settle()
            new = cluster.leader()
            self.assertEqual(new.get("/api/v1/locks/disk?consistent=true").json["capacity"], 3)
            self.assertEqual(new.metric("chronos_paused"), 1)
            before = dropped(new, "a", "paused")
            wait_for(lambda: dropped(new, "a", "paused") > before, "the new leader to drop a slot")
            cluster.clock.step(until - cluster.clock.now())
            wait_for(lambda: any(instant(r["scheduled_time"]) >= until - 0.001 for r in new.executions("a")), "a run after the pause")
            during = [r["scheduled_time"] for r in new.executions("a") if instant(r["scheduled_time"]) < until - 0.001]
            self.assertEqual(during, [])

    def test_notifiers(self):
        with Receiver() as receiver, Node() as node:
            node.create(name="good", schedule="@manually", command="true")
            answer = node.put("/api/v1/notifiers/ops", {"webhook": receiver.url + "/hook", "group_wait": "0s"})
            self.assertEqual(answer.status, 201, answer)
            slack = node.put("/api/v1/notifiers/slack?dry_run=true", {"webhook": receiver.url, "form": "slack"})
            self.assertEqual(slack.json["config"]["form"], "slack")
            self.assertEqual([j["name"] for j in node.get("/api/v1/jobs").json["jobs"]], ["good"])
            self.assertEqual([j["name"] for j in node.get("/api/v1/jobs?sort=created_at").json["jobs"]], ["good"])
            self.assertEqual(node.metric("chronos_jobs"), 1)
            self.assertEqual([n["name"] for n in node.get("/api/v1/notifiers").json["notifiers"]], ["ops"])
            sent = node.post("/api/v1/notifiers/ops/test", headers={"Idempotency-Key": "once"})
            self.assertEqual(sent.status, 202, sent)
            again = node.post("/api/v1/notifiers/ops/test", headers={"Idempotency-Key": "once"})
            self.assertEqual(again.json["id"], sent.json["id"])
            self.assertEqual(node.ended(sent.json["id"])["status"], "success")
            self.assertEqual([r[1] for r in receiver.received], ["/hook"])
            node.create(name="bad", schedule="@manually", command="false")
            node.trigger("bad")
            wait_for(lambda: len(receiver.received) == 2, "the message about the failed run")
            runs = wait_for(lambda: (lambda all: len(all) == 2 and all)(
                node.get("/api/v1/notifiers/ops/executions").json["executions"]), "both messages")
            self.assertEqual({r["trigger"] for r in runs}, {"notification"})
            wait_for(lambda: node.metric('chronos_messages_total{status="success"}') == 2, "the count of messages")
            self.assertEqual(node.metric('chronos_runs_total{status="success"}'), 0)

    def test_a_first_time_that_is_far_away(self):
        with Node() as node:
            node.put("/api/v1/calendars/holidays", {"days": ["12-25"]})
            job = node.create(name="far", schedule="R2/2094-12-25T00:00:00Z/P1D", end_at="2095-01-01T00:00:00Z",
                              exclude=["holidays"], command="true")
            self.assertEqual(job["next_run"], "2094-12-26T00:00:00.000Z")
            self.assertIn("2094-12-26T00:00:00.000Z", str(node.get("/api/v1/jobs/far/upcoming").json))


if __name__ == "__main__":
    unittest.main(verbosity=2)
