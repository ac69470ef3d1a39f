# ctest: tier=ci
"""A different failure is news, the numbers in messages are true, and a subject says what happened and where."""
import os
import random
import unittest
import uuid

from support.world import Fleet

from support.harness import Receiver, instant, rfc3339
from support.laws.inbox import Inbox
from support.world_cases import on_call, watched
from support.world_cases.problems import DAY_S, HOUR_S, MINUTE_S, ONCE

ALL_HOSTS = {"hosts": ["web-*"], "all": True}
IMPORTED = {"crontab": "box1", "crontab-line": "3fa9c2d41b07"}
FULL, BLOCKED, UNKNOWN = "FATAL: No space left on device", "error: customer is blocked", "error: unknown article"
PROGRESS = "".join(f"read part {i}\n" for i in range(100))


class Case(on_call.Case):
    def setUp(self):
        super().setUp()
        self.notifier("chat", output=True)

    def scripted(self, name="sync", **fields):
        """The job runs the file of its machine or its parameter, or else the file `script`."""
        command = f'cd {self.folder}; for f in "$CHRONOS_NODE_ID" "w${{CHRONOS_PARAM_WHO:-}}" script; do [ ! -e "$f" ] || exec sh "$f"; done'
        self.node.create(name=name, command=command, **{"schedule": "@manually", "retry_policy": ONCE} | fields)

    def script(self, text, code=1, file="script"):
        (self.folder / file).write_text(f"cat <<'END'\n{text}\nEND\nexit {code}\n" if text else f"exit {code}\n")

    def ends(self, text, code=1, job="sync"):
        self.script(text, code)
        self.trigger(job)

    def hour(self):
        self.node.clock.set(self.node.clock.now() + HOUR_S)
        self.node.clock.step(2)

    def errors(self, notifier="chat"):
        """For each message, the error lines of its failures, or else the names of its events."""
        return [[event.get("last_error", event["event"]) for event in message["events"]] for message in self.messages(notifier)]

    def subjects(self, notifier="chat"):
        return [message["subject"] for message in self.messages(notifier)]


class DifferentFailures(Case):
    def test_the_first_goes_at_once_and_later_ones_go_together(self):
        self.notifier("each", output=True, repeat=True)
        self.scripted()
        texts = [UNKNOWN, UNKNOWN, BLOCKED, FULL, UNKNOWN, "error: locked", FULL]
        for text in texts:
            self.ends(f"{text}\ncleaning up")
        self.assertEqual(self.errors(), [[UNKNOWN], [BLOCKED]])
        self.assertEqual(self.subjects(), ["sync failed", "sync failed in another way (3 runs in a row)"])

        self.restart()
        self.minutes(58)
        self.assertEqual(len(self.errors()), 2)
        self.minutes(3)
        self.assertEqual(self.errors()[2:], [[FULL, "error: locked"]])
        self.assertEqual(self.errors("each"), [[text] for text in texts])

        self.hour()
        for text in texts:
            self.ends(text)
        self.hour()
        self.assertEqual(len(self.errors()), 3)

    def test_the_result_and_the_exit_code_count(self):
        self.scripted(timeout="5s")
        for script in "sleep 9", "echo halfway; sleep 9", "exit 1", "exit 28", "exit 1":
            (self.folder / "script").write_text(script)
            self.trigger("sync")
            self.minutes()
            self.hour()
        self.assertEqual([(event["status"], event.get("exit_code")) for event in self.events()], [("timeout", None), ("failed", 1), ("failed", 28)])

    def test_the_http_status_counts_but_not_the_body(self):
        statuses = [500, 500, 404, 500]
        service = self.enterContext(Receiver(lambda path, nth: (statuses.pop(0), {}, b"error " + b"x" * len(statuses))))
        self.node.create(name="sync", schedule="@manually", webhook=service.url + "/", retry_policy=ONCE)
        for _ in range(4):
            self.trigger("sync")
            self.hour()
        self.assertEqual([event["error"].split()[-1] for event in self.events()], ["500", "404"])

    def test_only_the_last_attempt_counts(self):
        self.scripted(retry_policy={"max_attempts": 2, "initial_interval": "10s"})
        for first in FULL, BLOCKED:
            self.ends(first)
            self.script(UNKNOWN)
            self.minutes(2)
        self.assertEqual(self.errors(), [[UNKNOWN]])

    def test_any_new_line_of_a_crontab_line_counts(self):
        self.scripted()
        self.scripted("line", tags=IMPORTED)
        for text in f"order 1 is odd\n{UNKNOWN}", f"order 2 is odd\n{UNKNOWN}", UNKNOWN, f"order 3 is late\n{UNKNOWN}":
            for job in "sync", "line":
                self.ends(text, job=job)
        self.assertEqual([(event["job"], event["last_error"]) for event in self.events()],
                         [("sync", UNKNOWN), ("line", UNKNOWN), ("line", "order 3 is late")])

    def test_the_middle_of_a_long_output_counts(self):
        self.enterContext(Fleet(self.node)).add("web-1")
        places = {"node": {}, "host": {"placement": {"hosts": ["web-1"]}}, "hosts": {"placement": ALL_HOSTS}}
        for name, fields in (places | {"line": {"tags": IMPORTED}}).items():
            self.scripted(name, **fields)
            for text in (UNKNOWN, f"read part 1000\n{UNKNOWN}", f"late\n{UNKNOWN}" if name == "line" else FULL):
                self.ends(f"{PROGRESS}{text}\n{PROGRESS}", job=name)
            self.assertEqual([(event.get("count"), event["last_error"]) for event in self.events() if event["job"] == name],
                             [(None, UNKNOWN), (3, UNKNOWN if name == "line" else FULL)], name)
        self.assertCountEqual(self.problems("job_name", "last_error"), [*((name, FULL) for name in places), ("line", UNKNOWN)])

    def test_the_exception_of_a_long_output_is_masked(self):
        self.api("PUT", "/variables/KEY", {"value": "hunter2-hunter2", "secret": True})
        self.scripted(env={"KEY": "${var:KEY}"})
        self.ends(f'{PROGRESS}  File "a.py", line 1\nDataError: hunter2-hunter2\n[SQL: {"a, " * 300}]\n(Background on this error at: x)')
        self.assertRegex(self.events()[0]["last_error"], r"^DataError: \S+$")
        self.assertNotIn("hunter2", str((self.messages(), self.problems(), self.node.executions("sync"))))

    def test_waiting_failures_go_with_the_recovery_and_the_hour_outlasts_it(self):
        self.scripted()
        for text in UNKNOWN, BLOCKED, FULL, "", UNKNOWN, BLOCKED:
            self.ends(text, 1 if text else 0)
        self.assertEqual(self.errors(), [[UNKNOWN], [BLOCKED], [FULL, "recovered"], [UNKNOWN]])
        self.hour()
        self.assertEqual(self.errors()[4:], [[BLOCKED]])

    def test_a_dismissal_or_a_deletion_ends_the_wait(self):
        for name in "dismissed", "deleted":
            self.scripted(name)
            for text in UNKNOWN, BLOCKED, FULL:
                self.ends(text, job=name)
        self.assertEqual(self.node.request("DELETE", "/api/v1/jobs/deleted").status, 204)
        self.dismiss(self.problems()[0])
        self.hour()
        self.assertEqual(self.errors()[4:], [["deleted"], ["recovered"]])
        watched.Lines.check_store(self)

    def test_a_threshold_hides_no_failure_for_good(self):
        self.scripted(schedule="@yearly", notify_after_failures=3)
        for text in UNKNOWN, BLOCKED:
            self.ends(text)
        self.assertEqual(self.errors(), [])
        for text in UNKNOWN, UNKNOWN, BLOCKED, BLOCKED:
            self.ends(text)
        self.hour()
        self.assertEqual(self.errors(), [[UNKNOWN], [BLOCKED]])

    def test_a_mute_hides_no_failure_for_good(self):
        self.scripted()
        self.ends(UNKNOWN)
        self.mute(10 * MINUTE_S, job="sync")
        for text in BLOCKED, FULL:
            self.ends(text)
        self.assertEqual(self.errors(), [[UNKNOWN]])
        self.minutes(11)
        for text in FULL, BLOCKED:
            self.ends(text)
        self.hour()
        self.assertEqual(self.errors(), [[UNKNOWN], [FULL], [BLOCKED]])

    def test_a_pager_keeps_one_alert_and_gets_no_output(self):
        inbox = self.enterContext(Inbox())
        self.api("PUT", "/notifiers/pager", {"webhook": {"url": f"{inbox.url}/pager", "form": "pagerduty", "routing_key": "R" * 32}, "group_wait": "0s"})
        self.scripted(tags=IMPORTED)
        for text in UNKNOWN, BLOCKED, FULL:
            self.ends(text)
        self.ends("", 0)
        self.assertEqual((len({notice.alert for notice in inbox.accepted}), inbox.open_alerts("pager")), (1, []))
        self.assertNotRegex(str(inbox.messages), "article|blocked|space")

    def test_the_error_line_is_masked_and_outlasts_its_run(self):
        self.api("PUT", "/variables/KEY", {"value": "hunter2-hunter2", "secret": True})
        self.scripted(env={"KEY": "${var:KEY}"})
        for text in UNKNOWN, BLOCKED, "error: bad key hunter2-hunter2":
            self.ends(text)
        waiting = self.node.executions("sync")[0]["id"]
        for _ in range(130):
            self.ends(UNKNOWN)
        self.minutes(30)
        self.api("GET", f"/executions/{waiting}", status=404)
        self.hour()
        self.assertRegex(self.messages()[2]["text"], r"\nError: error: bad key \S+\n")
        self.assertNotIn("hunter2", str(self.messages()))

    def test_each_host_counts(self):
        self.enterContext(Fleet(self.node)).add("web-1", "web-2")
        for name, fields in ("sync", {}), ("alone", {"autonomous": True, "schedule": "* * * * *"}):
            self.script(UNKNOWN, file="web-2")
            self.script(UNKNOWN)
            self.scripted(name, placement=ALL_HOSTS, **fields)
            for text in UNKNOWN, UNKNOWN, FULL, FULL:
                self.script(text, file="web-2")
                if name == "sync":
                    self.trigger(name)
                self.minutes()
            self.assertEqual([event["last_error"] for event in self.events() if event["job"] == name], [UNKNOWN, FULL])


class Month(Case):
    def test_each_distinct_error_arrives_in_at_most_two_messages_an_hour(self):
        seed = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        numbers = random.Random(seed)
        self.enterContext(Fleet(self.node)).add("web-1")
        jobs = {"node": {}, "line": {"tags": IMPORTED}, "hosts": {"placement": ALL_HOSTS}}
        for name, fields in jobs.items():
            self.scripted(name, **fields)

        words = [f"{first} {second}" for first in ("disk", "table", "queue", "login") for second in ("locked", "missing", "broken")]
        happened = {name: [[]] for name in jobs}  # the distinct errors of each problem
        end = self.node.clock.now() + 30 * DAY_S
        while self.node.clock.now() < end:
            name = numbers.choice(list(jobs))
            for _ in range(numbers.randrange(1, 12)):
                word = numbers.choice(words) if numbers.random() < 0.92 else None
                noise = f"{rfc3339(self.node.clock.now())} request {uuid.UUID(int=numbers.getrandbits(128))}"
                self.ends(f"{noise} error: {word}\ncleaned up {numbers.randrange(2000)} files" if word else "", 1 if word else 0, name)
                if not word:
                    happened[name].append([])
                elif word not in happened[name][-1]:
                    happened[name][-1].append(word)
                self.node.clock.set(self.node.clock.now() + numbers.choice((1, 60, 60, 900)))
            if numbers.random() < 0.05:
                self.restart()
            self.node.clock.set(self.node.clock.now() + numbers.choice((0, HOUR_S, DAY_S)))
            self.node.clock.step(2)
        self.hour()

        for name in jobs:
            told, times = [[]], []
            for message in self.messages():
                events = [event for event in message["events"] if event["job"] == name]
                told[-1] += [event["last_error"].split("error: ")[1] for event in events if event["event"] == "failed"]
                if any(event["event"] == "recovered" for event in events):
                    told.append([])
                elif any(event.get("is_different") for event in events):
                    times.append(instant(events[0]["at"]))
            self.assertEqual(list(filter(None, told)), list(filter(None, happened[name])), f"seed {seed}: {name}")
            self.assertGreater(len(times), 10)
            self.assertGreater(min(third - first for first, third in zip(times, times[2:])), HOUR_S, f"seed {seed}: {name}")


class Counts(Case):
    def pipeline(self, count):
        self.node.create(name="list", schedule="@manually", outputs=["list"], command=f'{{ echo "list<<END"; seq {count}; echo END; }} >>"$CHRONOS_OUTPUTS"')
        self.job("extract", depends_on=["list"], params=["who"], each="${output:list.list}")
        self.node.create(name="load", depends_on=["extract"], command=f"test ! -e {self.folder}/load$CHRONOS_PARAM_WHO")

    def play(self, *files):
        self.fails(*files)
        self.trigger("list")
        self.minutes()

    def counts(self, notifier="chat"):
        return [event["summary"].split(";")[0] for event in self.events(notifier) if "out_of" in event]

    def test_the_count_comes_once_an_hour_and_only_if_it_has_changed(self):
        self.notifier("each", repeat=True)
        self.notifier("slow", group_wait="30s")
        self.pipeline(30)
        self.play("extract")
        self.assertEqual(self.counts(), ["extract: 30 of 30 items failed"])
        self.assertRegex(self.subjects()[-1], "^(extract: 30 of 30 items failed|30 runs failed)")
        self.assertEqual(self.subjects("slow"), ["30 runs failed: extract"])

        told = len(self.messages())
        self.hour()
        self.play("extract")
        self.hour()
        self.assertEqual(len(self.messages()), told)

        for failing in 20, 15, 12:
            self.play(*(f"w{who}" for who in range(1, failing + 1)))
        self.assertEqual(self.counts()[1:], ["extract: 20 of 30 items failed"])
        self.restart()
        self.hour()
        self.assertEqual((self.counts()[2:], self.counts("each")), (["extract: 12 of 30 items failed"], []))
        self.assertEqual(self.out(*self.events()[-1]["command"].split()[1:]).count("prob_"), 12)

    def test_each_step_has_its_count_unless_all_its_items_are_named(self):
        self.pipeline(20)
        self.play("w1", "w2", *(f"load{who}" for who in range(3, 21)))
        self.assertEqual(self.counts(), ["load: 18 of 20 items failed"])

    def test_sets_are_counted_too(self):
        self.fails("sync")
        self.job("sync", params=["who"], each=[{"who": str(who)} for who in range(15)], schedule="36 0 * * *")
        self.minutes(2)
        self.assertEqual(self.counts(), ["sync: 15 of 15 sets failed"])

    def test_a_late_message_has_the_number_of_problems(self):
        self.pipeline(15)
        self.mute(10 * MINUTE_S, job="extract")
        self.play("extract")
        self.minutes(10)
        self.assertRegex("\n".join(self.subjects()), r"^extract \(who=\d+\) failed; extract has 15 problems$")

    def test_a_step_has_not_succeeded_again_while_an_item_is_blocked(self):
        self.pipeline(2)
        self.play("w1", "load2")
        self.play("w1")
        self.restart()
        self.hour()
        self.assertNotIn("recovered", [event["event"] for event in self.events()])
        self.play()
        self.assertEqual(self.subjects()[-2:], ["extract succeeded again", "load succeeded again"])


class Subjects(Case):
    def test_a_crontab_line_names_its_machine_and_what_it_has_printed(self):
        self.notifier("chat", output=True, on=["failed", "recovered", "success"], skip_empty=True)
        self.enterContext(Fleet(self.node)).add("web-1")
        self.scripted(tags=IMPORTED, placement={"hosts": ["web-1"]})
        self.ends("dump: Got error: 1045: Access denied\nbye", 0)
        self.ends(FULL)
        self.ends("/var is 97% full", 0)
        self.assertEqual(self.subjects(), ["web-1: sync printed: dump: Got error: 1045: Access denied", f"web-1: sync failed: {FULL}",
                                           "web-1: 1 job printed something, 1 job recovered"])

    def test_a_success_that_is_sent_for_its_output_has_printed(self):
        self.notifier("mail", on=["success"], skip_empty=True)
        self.notifier("all", on=["success"])
        self.scripted()
        self.ends("dump: Access denied", 0)
        self.assertEqual(self.subjects("mail") + self.subjects("all"), ["sync printed: dump: Access denied", "sync succeeded"])

    def test_a_line_without_a_run_names_the_machine_of_its_crontab(self):
        self.scripted(tags=IMPORTED, max_silence="1m")
        self.minutes(3)
        self.assertRegex(self.subjects()[0], "^box1: sync has done no work")

    def test_the_due_time_is_in_the_zone_of_the_job(self):
        self.script(FULL)
        self.scripted(schedule="36 1 * * *", timezone="Europe/Berlin", every_run_counts=True)
        self.minutes(2)
        self.assertEqual(self.subjects(), ["sync (due 2035-01-01 01:36:00 Europe/Berlin) failed"])

    def test_a_test_says_what_it_is(self):
        self.out("notifier", "test", "chat")
        self.assertEqual(self.subjects(), ["Test of the notifier: this is a sample alert"])


class Causes(Case):
    def test_problems_are_grouped_by_their_error(self):
        for name, text in ("a", FULL), ("b", BLOCKED), ("c", f"starting\n{FULL}"):
            self.scripted(name)
            self.ends(f"{text}\ncleaning up", job=name)
        self.assertCountEqual(self.problems("job_name", "last_error"), [("a", FULL), ("b", BLOCKED), ("c", FULL)])
        self.assertRegex(self.out("status"), rf"(?s)2 problems with the same error: [^\n]*\n  [ac] [^\n]*, [ac] .*\n  error: {FULL}\n")


if __name__ == "__main__":
    unittest.main()
