# ctest: tier=ci
"""One table of scenarios for `concurrency` and retries. Each has the same results on a node, one host, all hosts and an autonomous job."""
import unittest
from collections import namedtuple

from support.world import START, Fleet, Node, listens

from support.harness import TestCase, instant, rfc3339, wait_for
from support.laws.clock import MINUTE_S

PLACES = {
    "node": {},
    "one-host": {"placement": {"hosts": ["one-host"]}},
    "all-hosts": {"placement": {"hosts": ["all-hosts"], "all": True}},
    "autonomous": {"placement": {"hosts": ["autonomous"]}, "autonomous": True},
}
HOSTS = list(PLACES)[1:]

# The job is due at the minutes 1 to 4. `results` has the status and reason of each due time; `starts` has each attempt as due time @ second.
# With `outage`, node and agents are down until the second 270. `edit` is a patch of the job at that second.
# `starts_on_node` can differ, because late commands keep their order there.
Scenario = namedtuple("Scenario", "fields command results starts outage edit starts_on_node", defaults=[False, None, None])


def retries(count, seconds):
    return {"retry_policy": {"max_attempts": count, "initial_interval": f"{seconds}s", "multiplier": 1, "jitter": 0}}


def backlog(edit, results, starts):
    """At the edit, one run is running and three wait."""
    return Scenario({"concurrency": "queue_all"}, "sleep 240", results, starts, edit=edit)


ALL = {"missed_run_policy": "execute_all"}
SCENARIOS = {
    "forbid": Scenario({"concurrency": "forbid"}, "sleep 90", "success skipped/overlap success skipped/overlap", "1@60 3@180"),
    "allow": Scenario({"concurrency": "allow"}, "sleep 150", "success success success success", "1@60 2@120 3@180 4@240"),
    "allow_two": Scenario({"concurrency": "allow", "max_concurrent": 2}, "sleep 150", "success success skipped/max_concurrent success",
                          "1@60 2@120 4@240"),
    "replace": Scenario({"concurrency": "replace"}, "sleep 90", "cancelled/replaced cancelled/replaced cancelled/replaced success",
                        "1@60 2@120 3@180 4@240"),
    "queue": Scenario({"concurrency": "queue"}, "sleep 150", "success success skipped/overlap success", "1@60 2@210 4@360"),
    "queue_all": Scenario({"concurrency": "queue_all"}, "sleep 150", "success success success success", "1@60 2@210 3@360 4@510"),
    "retry_succeeds": Scenario(retries(3, 20), "test $CHRONOS_ATTEMPT = 2", "success success success success",
                               "1@60 1@80 2@120 2@140 3@180 3@200 4@240 4@260"),
    "retries_end": Scenario(retries(2, 20), "false", "failed failed failed failed", "1@60 1@80 2@120 2@140 3@180 3@200 4@240 4@260"),
    "forbid_between_retries": Scenario({"concurrency": "forbid", **retries(2, 90)}, "false", "failed skipped/overlap failed skipped/overlap",
                                       "1@60 1@150 3@180 3@270"),
    "allow_one_between_retries": Scenario({"concurrency": "allow", "max_concurrent": 1, **retries(2, 90)}, "false",
                                          "failed skipped/max_concurrent failed skipped/max_concurrent", "1@60 1@150 3@180 3@270"),
    "queue_between_retries": Scenario({"concurrency": "queue", **retries(2, 150)}, "false", "failed failed skipped/overlap failed",
                                      "1@60 1@210 2@210 2@360 4@360 4@510"),
    "replace_between_retries": Scenario({"concurrency": "replace", **retries(2, 90)}, "false", "failed/replaced failed/replaced failed/replaced failed",
                                        "1@60 2@120 3@180 4@240 4@330"),
    "replace_after_a_timeout": Scenario({"concurrency": "replace", "timeout": "10s", **retries(2, 90)}, "sleep 20",
                                        "timeout/replaced timeout/replaced timeout/replaced timeout/timeout", "1@60 2@120 3@180 4@240 4@340"),
    "replace_during_a_retry": Scenario({"concurrency": "replace", **retries(2, 10)}, "sleep 40; false", "failed/replaced failed/replaced failed/replaced failed",
                                       "1@60 1@110 2@120 2@170 3@180 3@230 4@240 4@290"),
    "edit_to_allow": backlog({"concurrency": "allow"}, "success success success success", "1@60 2@270 3@270 4@270"),
    "edit_to_allow_two": backlog({"concurrency": "allow", "max_concurrent": 2}, "success success skipped/max_concurrent skipped/max_concurrent", "1@60 2@270"),
    "edit_to_forbid": backlog({"concurrency": "forbid"}, "success skipped/overlap skipped/overlap skipped/overlap", "1@60"),
    "edit_to_queue": backlog({"concurrency": "queue"}, "success success skipped/overlap skipped/overlap", "1@60 2@300"),
    "edit_to_replace": backlog({"concurrency": "replace"}, "cancelled/replaced skipped/superseded skipped/superseded success", "1@60 4@270"),
    "disable": backlog({"enabled": False}, "success skipped/disabled skipped/disabled skipped/disabled", "1@60"),
    "catch_up_under_forbid": Scenario({"concurrency": "forbid", **ALL}, "sleep 30", "success success success success", "1@270 2@300 3@330 4@360", True),
    "catch_up_under_queue": Scenario({"concurrency": "queue", **ALL}, "sleep 30", "success success success success", "1@270 2@300 3@330 4@360", True),
    "catch_up_under_allow_two": Scenario({"concurrency": "allow", "max_concurrent": 2, **ALL}, "sleep 30", "success success success success",
                                         "1@270 2@270 3@300 4@300", True, starts_on_node="1@270 2@300 3@330 4@360"),
}


def create(node, folder, place, scenario):
    note = f'echo "$CHRONOS_SCHEDULED_TIME" >>{folder}/{place}'
    node.create(name=place, schedule="36-39 * * * *", command=f"{note}; {scenario.command}",
                **PLACES[place], **scenario.fields)


def result(node, run):
    """With all hosts, the policy applies to each host."""
    if "hosts" in run:
        run, = node.get(f"/api/v1/runs/{run['id']}/hosts").json["hosts"]
    return "/".join(filter(None, (run["status"], run["reason"])))


def play(scenario):
    """{place: (results, starts, health)}. A start counts for the ten seconds in which it happens."""
    with Node(listens()) as node, Fleet(node) as fleet:
        fleet.add(*HOSTS)
        starts = {place: [] for place in PLACES}
        for place in PLACES:
            (fleet.folder / place).touch()
            create(node, fleet.folder, place, scenario)
        node.clock.step(START + 30 - node.clock.now())
        if scenario.outage:
            for host in HOSTS:
                fleet.agents[host].stop()
            node.stop()
            node.clock.step(START + 270 - node.clock.now())
            node.start()
            for host in HOSTS:
                fleet.agents[host].start()
        for second in range(270 if scenario.outage else 60, 520, 10):
            node.clock.step(START + second + 1 - node.clock.now())
            for place in PLACES if scenario.edit and second == 270 else ():
                assert node.patch(f"/api/v1/jobs/{place}", scenario.edit).status == 200
            node.clock.step(8)
            for place, seen in starts.items():
                times = (fleet.folder / place).read_text().split()[len(seen):]
                seen += sorted(f"{round(instant(time) - START) // MINUTE_S}@{second}" for time in times)
        wait_for(lambda: all(run["completed_at"] for run in node.executions()), "all runs to end")
        return {place: (" ".join(result(node, run) for run in sorted(node.executions(place), key=lambda run: run["scheduled_time"])),
                        " ".join(starts[place]), node.get(f"/api/v1/jobs/{place}").json["health"]["state"]) for place in PLACES}


class SameOnEachPlacement(TestCase):
    def test_scenarios(self):
        for name, scenario in SCENARIOS.items():
            with self.subTest(name):
                seen = play(scenario)
                starts = dict.fromkeys(HOSTS, scenario.starts) | {"node": scenario.starts_on_node or scenario.starts}
                self.assertEqual({place: outcome[:2] for place, outcome in seen.items()}, {place: (scenario.results, starts[place]) for place in PLACES})
                self.assertEqual({health == "failing" for *_, health in seen.values()}, {"success" not in scenario.results}, seen)


class BesideOtherWork(TestCase):
    """An autonomous job has no locks, and its agent decides no backfill."""

    def setUp(self):
        self.node = self.enterContext(Node(listens()))
        self.enterContext(Fleet(self.node)).add(*HOSTS)
        self.places = [place for place in PLACES if place != "autonomous"]

    def assert_results(self, trigger, results):
        self.node.clock.step(10 * MINUTE_S)
        seen = {place: [(run["status"], run["reason"]) for run in reversed(self.node.executions(place)) if run["trigger"] == trigger] for place in self.places}
        self.assertEqual(seen, dict.fromkeys(self.places, results))

    def test_queue_has_one_place_behind_a_lock(self):
        self.node.create(name="holder", schedule="@manually", command="sleep 270", locks=self.places)
        self.node.trigger("holder")
        for place in self.places:
            self.node.create(name=place, schedule="36-39 * * * *", command="true", concurrency="queue", locks=[place], **PLACES[place])
        self.assert_results("schedule", [("success", None)] * 2 + [("skipped", "overlap")] * 2)

    def test_a_trigger_waits_for_a_backfill(self):
        for place in self.places:
            self.node.create(name=place, schedule="@daily", command="sleep 30", **PLACES[place])
            answer = self.node.post(f"/api/v1/jobs/{place}/backfill", {"from": "2034-12-29T00:00:00Z", "to": "2034-12-31T00:00:00Z"})
            self.assertLess(answer.status, 300, answer)
        self.node.clock.step(10)
        for place in self.places:
            self.node.trigger(place)
        self.assert_results("manual", [("success", None)])

    def test_a_cancel_is_no_dry_run(self):
        self.node.create(name="job", schedule="@manually", command="sleep 30")
        run = self.node.trigger("job")["id"]
        self.assertEqual(self.node.post(f"/api/v1/executions/{run}/cancel?dry_run=true").status, 400)
        self.assertEqual(self.node.ended(run)["status"], "success")


class TriggeredAutonomousJob(TestCase):
    """The cluster assigns a trigger, and the agent decides the due times. Both are in one lane."""

    def play(self, concurrency):
        with Node(listens()) as node, Fleet(node) as fleet:
            fleet.add("autonomous")
            node.create(name="other", schedule="@manually", command="sleep 100", placement={"hosts": ["autonomous"]})
            node.create(name="job", schedule="* * * * *", end_at=rfc3339(START + 90), command="sleep 100", concurrency=concurrency, **PLACES["autonomous"])
            node.clock.step(START + 30 - node.clock.now())
            other, _ = node.trigger("other"), node.trigger("job")
            node.clock.step(5 * MINUTE_S)
            self.assertEqual(node.execution(other["id"])["status"], "success")
            return {run["trigger"]: result(node, run) for run in node.executions("job")}

    def test_a_due_time_meets_the_triggered_run(self):
        for concurrency, manual, schedule in (("forbid", "success", "skipped/overlap"), ("queue", "success", "success"),
                                              ("replace", "cancelled/replaced", "success")):
            with self.subTest(concurrency):
                self.assertEqual(self.play(concurrency), {"manual": manual, "schedule": schedule})


if __name__ == "__main__":
    unittest.main()
