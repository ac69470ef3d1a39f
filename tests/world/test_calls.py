# ctest: tier=ci
"""Calls through the API and chronosctl."""
import json
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import Receiver, TestCase, instant, wait_for

CALL_KEY_MAX, CALL_GROUP_MAX, CALL_PARAMS_MAX, CALLS_PER_REQUEST_MAX = 128, 64, 16 * 1024, 1000
CALLS = "/api/v1/jobs/remind/calls"
USER = {"user": {"type": "number"}, "tone": {"default": "kind"}}


def keys_of(receiver):
    return [headers["Idempotency-Key"] for _, _, headers, _ in receiver.received]


class OneNode(CtlCase):
    def remind(self, **job):
        return self.node.create(name="remind", schedule="@manually", **(job or {"command": "true"}))

    def add(self, *calls):
        answer = self.node.post(CALLS, {"calls": calls})
        self.assertEqual(answer.status, 202, answer)
        return answer.json["keys"]

    def counts(self):
        return self.job("remind").get("call_counts")

    def wait_counts(self, waiting=0, running=0, failed=0):
        wanted = {"waiting": waiting, "running": running, "failed": failed} if waiting + running + failed else None
        wait_for(lambda: self.counts() == wanted, f"the counts {wanted}")

    def serve_another_job(self):
        """The node has then looked at all earlier calls."""
        self.node.post("/api/v1/jobs/other/calls", {})
        wait_for(lambda: "call_counts" not in self.job("other"), "a later call of another job")

    def explained(self, job, at):
        [answer] = self.node.get(f"/api/v1/jobs/{job}/explain?at={at}").json["answers"]
        return answer["result"], answer["detail"]

    def listed(self, query=""):
        keys, cursor = [], ""
        while cursor is not None:
            page = self.node.get(f"{CALLS}?limit=2{query}" + (f"&cursor={cursor}" if cursor else "")).json
            keys, cursor = keys + [call["key"] for call in page["calls"]], page["next_cursor"]
        return keys

    def test_a_call_is_moved_and_becomes_a_run(self):
        self.remind(params=USER, command='echo "$CHRONOS_PARAM_USER $CHRONOS_PARAM_TONE $CHRONOS_IDEMPOTENCY_KEY"')
        self.node.create(name="below", schedule="@manually", depends_on=["remind"], command="true")
        before = int(self.node.clock.now())
        self.out("call", "create", "remind", "--key", "a:b@c+d", "--delay", "72h", "--group", "acme", "-p", "user=1")
        self.assertTrue(before <= instant(self.node.get(f"{CALLS}/a:b@c+d").json["at"]) - 72 * 3600 <= self.node.clock.now())
        self.assertIn('{"user":1}', self.out("call", "get", "remind", "a:b@c+d"))
        self.assertEqual((self.counts()["waiting"], self.node.metric("chronos_calls_waiting")), (1, 1))
        self.assertEqual(self.explained("remind", self.node.get(f"{CALLS}/a:b@c+d").json["at"])[0], "future")
        self.assertEqual(self.node.metric("chronos_calls_overdue_seconds"), 0)
        self.assertEqual(self.out("call", "create", "remind", "--key", "a:b@c+d", "--delay", "50ms", "-p", "user=4711"), "call a:b@c+d replaced\n")
        self.wait_counts()
        [run] = self.node.executions("remind")
        self.assertEqual((run["trigger"], run["call"]), ("call", {"key": "a:b@c+d", "group": None}))
        self.assertRegex(run["output"], r"^4711 kind call_\w{26}\n$")
        self.assertGreaterEqual(run["started_at"], run["scheduled_time"])
        self.assertRegex(self.out("run", "list", "--call", "a:b@c+d"), run["id"] + r".* call a:b@c\+d ")
        self.assertEqual(self.out("run", "list", "--job", "remind", "--call", "a:b", "-o", "name"), "")
        self.assertRegex(self.ctl("run", "list", "--call", "a:b")[1], "retention .*`chronosctl call get")
        self.assertIn("calls start no dependents", self.explained("below", run["scheduled_time"])[1])
        replay = self.node.ended(self.node.post(f"/api/v1/executions/{run['id']}/replay").json["id"])
        self.assertEqual((replay["status"], replay["params"]), ("success", run["params"]))
        last = self.node.ended(self.node.trigger("remind", params={"user": 2})["id"])
        wait_for(lambda: last["round"] in [step["round"] for step in self.node.executions("below")], "the step below a trigger")
        self.node.ended(self.node.executions("below")[0]["id"])
        self.assertEqual(len(self.node.executions("below")), 1)
        self.node.delete("/api/v1/jobs/below")
        self.problem(self.node.get(f"{CALLS}/a:b@c+d"), 404, "NOT_FOUND")

    def test_a_request_is_checked_as_a_whole(self):
        self.remind(params={"text": {"default": ""}}, command="true")
        for field, call in (("/key", {"key": "k" * (CALL_KEY_MAX + 1)}), ("/key", {"key": "a/b"}), ("/key", {"key": 1}),
                            ("/group", {"group": "g" * (CALL_GROUP_MAX + 1)}), ("/at", {"at": "9999-01-01T00:00:00Z"}),
                            ("/at", {"at": "0001-01-01T00:00:00Z"}), ("/delay", {"delay": 5}), ("/delay", {"delay": "1h", "at": "2030-01-01T00:00:00Z"}),
                            ("/when", {"when": 1}), ("/params/other", {"params": {"other": 1}}),
                            ("/params", {"params": {"text": "x" * CALL_PARAMS_MAX}})):
            answer = self.node.post(CALLS, {"calls": [{"delay": "1h"}, call]})
            self.assertEqual([error["field"] for error in answer.json["errors"]], ["/calls/1" + field], answer)
        self.assertIn("1 to 1000", self.node.post(CALLS, {"calls": [{}] * (CALLS_PER_REQUEST_MAX + 1)}).json["detail"])
        self.assertIn('did you mean "delay"?', self.node.post(CALLS, {"calls": [{"dealy": "1h"}]}).json["errors"][0]["message"])
        self.assertIn("line 3 ", self.err("call", "create", "remind", "-f", "-", stdin='{}\n\n{"key": 1}\n', code=1))
        self.assertIsNone(self.counts())
        longest = {"key": "k" * CALL_KEY_MAX, "group": "g" * CALL_GROUP_MAX, "delay": "1h", "params": {"text": "x" * (CALL_PARAMS_MAX - 7)}}
        self.assertEqual(len(set(self.add(longest, *[{"delay": "1h"}] * (CALLS_PER_REQUEST_MAX - 1)))), CALLS_PER_REQUEST_MAX)
        self.node.create(name="all", schedule="@manually", command="true", placement={"all": True})
        self.problem(self.node.post("/api/v1/jobs/all/calls", {}), 409, "CONFLICT", contains="placement.all")

    def test_the_answer_says_when_the_call_is_due(self):
        self.remind(command="true", enabled=False)
        self.assertRegex(self.ctl("call", "create", "remind", "--at", "2034-01-01T09:00:00Z")[1], "(?s)2034-01-01T09:00:00.* is in the past.*due on 2035-01-01")
        self.assertRegex(self.ctl("call", "create", "remind", "--delay", "72h")[1], "^[^\n]*due on 2035-01-04[^\n]*\n$")

    def test_forms_of_a_file(self):
        self.remind(command="true", enabled=False)
        calls = [{"key": "a", "delay": "3d"}, {"key": "b"}]
        for text in (json.dumps(calls), json.dumps({"calls": calls}, indent=1), "\ufeff" + json.dumps(calls, indent=2), "\r\n".join(json.dumps(call, indent=2) for call in calls)):
            self.assertEqual(self.out("call", "create", "remind", "-f", "-", stdin=text), "calls added: 2\n")
        for text, words in (('[\n{},\n{"key": 1}]', "line 3 .*in quotes"), ("key,delay\na,3d", "line 1 is no JSON object"), ("\n[{},", "line 2 begins a list"),
                            ('{}\n{"key": "a}\\"\n{}', "line 2 is no JSON"), ('{"key": "' + "x" * (16 << 20), "line 1 .*16 MiB"),
                            ("[{}]".encode("utf-16-le").decode(), "line 1: this is UTF-16")):
            self.assertRegex(self.err("call", "create", "remind", "-f", "-", stdin=text, code=1), "(?s)" + words)
        self.assertEqual(self.counts()["waiting"], 2)

    def test_a_repeated_request_adds_nothing(self):
        self.remind()
        first, second = (self.node.post(CALLS, {"delay": "1h"}, headers={"Idempotency-Key": "once"}) for _ in range(2))
        self.assertEqual((second.status, second.json, self.counts()["waiting"]), (202, {"keys": first.json["keys"]}, 1))

    def test_a_repeat_warns_as_a_retry_does(self):
        self.remind(command='sleep "$CHRONOS_PARAM_USER"; false', params={"user": {"default": 0}}, retry_policy={"max_attempts": 1})
        self.add({"key": "a"}, {"key": "b"}, {"key": "c"})
        self.wait_counts(failed=3)
        self.add({"key": "a", "delay": "1h"}, {"key": "b", "params": {"user": 100}})
        self.wait_counts(waiting=1, running=1, failed=3)
        self.node.post("/api/v1/jobs/remind/disable")
        self.assertEqual(self.node.post(f"{CALLS}/drop", {"keys": ["c"]}).json, {"count": 1})
        warnings = self.node.post("/api/v1/jobs/remind/retry?dry_run=true", {}).json["warnings"]
        self.assertEqual(len(warnings), 3, warnings)
        self.assertEqual([line.partition("warning: ")[2] for line in self.ctl("call", "retry", "remind", "--all")[1].splitlines()], warnings)

    def test_overdue_calls_are_seen(self):
        self.remind(command="true", enabled=False)
        self.add({"group": "a", "delay": "1h"}, {"key": "late", "group": "b"}, {"group": "b", "delay": "1h"})
        at = self.node.get(f"{CALLS}/late").json["at"]
        wait_for(lambda: 0 < self.node.metric("chronos_calls_overdue_seconds") <= self.node.clock.now() - instant(at) + 1, "the gauge")
        self.assertEqual(self.explained("remind", at), ("waiting", "The call late has this time, and waits."))
        self.assertIn("No call has this time", self.explained("remind", "2100-01-01T00:00Z")[1])
        self.assertIn("1 of them replaced", self.ctl("call", "create", "remind", "-f", "-", stdin='{"key": "x"}\n' * 2)[1])
        snapshot = str(self.node.work / "calls.snapshot")
        self.out("cluster", "snapshot", "-f", snapshot)
        self.assertRegex(self.out("cluster", "restore", "--check", snapshot), r"calls +\d+ waiting")
        self.assertIn("4 waiting, 0 failed", self.ctl("job", "delete", "remind")[1])
        self.assertEqual(self.node.metric("chronos_calls_overdue_seconds"), 0)

    def test_lists_and_keys_that_look_like_paths(self):
        self.remind()
        lines = [{"key": key, "group": group, "delay": delay} for key, group, delay in
                 (("drop", "b", "1h"), ("repeat", "a", "3h"), ("x", "a", "2h"), ("y", "ab", "1h"), ("z", None, "9h"))]
        self.assertEqual(self.out("call", "create", "remind", "-f", "-", stdin="\n".join(map(json.dumps, lines))), "calls added: 5\n")
        self.assertEqual((self.listed(), self.listed("&group=a")), (["z", "x", "repeat", "y", "drop"], ["x", "repeat"]))
        self.assertEqual(self.node.get(f"{CALLS}/repeat").json["group"], "a")
        self.out("call", "delete", "remind", "drop")
        self.problem(self.node.delete(f"{CALLS}/drop"), 404, "NOT_FOUND")
        self.assertEqual(self.out("call", "list", "remind", "-o", "name").split(), ["z", "x", "repeat", "y"])

    def test_failed_calls_stay_and_send_one_message(self):
        is_broken = True
        with Receiver(lambda path, nth: (400 if is_broken else 200, {}, b"")) as target, Receiver() as chat:
            self.assertLess(self.node.put("/api/v1/notifiers/chat", {"on": ["failed", "recovered"], "webhook": chat.url, "group_wait": "0s"}).status, 300)
            self.addCleanup(self.node.delete, "/api/v1/notifiers/chat")
            self.remind(webhook=target.url, retry_policy={"max_attempts": 1})
            self.add(*({"key": f"k{i}", "group": "ab"[i % 2]} for i in range(6)))
            self.wait_counts(failed=6)
            health = self.job("remind")["health"]
            self.assertEqual(health["state"], "failing")
            self.assertIn("failed calls: 6", health["reason"])
            self.assertEqual(self.listed("&status=failed&group=b"), ["k1", "k3", "k5"])
            again = [self.node.get(f"{CALLS}/k{i}").json["idempotency_key"] for i in (0, 2, 4)]
            self.assertLess(set(again), set(keys_of(target)))
            wait_for(lambda: chat.received, "the message")
            self.assertIn("--status failed", self.ctl("call", "list", "remind")[1])
            self.assertIn("this key has no failed call", self.ctl("call", "retry", "remind", "none", code=5)[1])
            self.assertIn("this group has no failed call", self.ctl("call", "delete", "remind", "--failed", "--group", "none", code=5)[1])
            is_broken = False
            self.assertEqual(self.out("call", "retry", "remind", "--group", "a"), "failed calls retried: 3\n")
            self.wait_counts(failed=3)
            self.assertEqual(sorted(keys_of(target)[6:]), again)
            self.assertEqual(self.node.post(f"{CALLS}/drop", {"keys": ["k5", "none", "k1"]}).json, {"count": 2})
            self.assertEqual(self.node.get("/api/v1/audit?action=call.drop&limit=1").json["entries"][0]["after"],
                             {"all": False, "keys": 3, "first_key": "k5", "calls": 2})
            self.assertEqual(self.job("remind")["health"]["state"], "failing")
            self.assertEqual(self.out("call", "delete", "remind", "--failed"), "failed calls deleted: 1\n")
            self.assertEqual(self.job("remind")["health"]["state"], "ok")
            wait_for(lambda: b"recovered" in chat.received[-1][3], "the recovery")
            self.assertEqual(len(chat.received), 2)
            self.assertIn("or were dropped", json.loads(chat.received[-1][3])["text"])

    def test_more_failed_calls_than_one_entry_takes(self):
        self.remind(command="true", enabled=False, retry_policy={"max_attempts": 1})
        self.add(*[{}] * CALLS_PER_REQUEST_MAX)
        self.add({})
        self.node.patch("/api/v1/jobs/remind", {"params": {"needed": {"type": "text"}}, "command": "false", "enabled": True})
        self.wait_counts(failed=CALLS_PER_REQUEST_MAX + 1)
        self.node.post("/api/v1/jobs/remind/disable")
        repeated = self.node.post(f"{CALLS}/repeat").json
        self.assertEqual((repeated["count"], repeated["warnings"]), (CALLS_PER_REQUEST_MAX + 1, ["remind is disabled, so its calls wait"]))
        self.assertEqual(self.counts(), {"waiting": CALLS_PER_REQUEST_MAX + 1, "running": 0, "failed": 0})
        self.assertEqual([row["after"] for row in self.node.get("/api/v1/audit?action=call.repeat&limit=1").json["entries"]], [{"all": True}])

    def test_limits_of_the_job_and_of_a_group(self):
        gate = self.node.work / "gate"
        self.remind(command=f"until [ -e {gate} ]; do sleep 1; done", max_concurrent=3, calls={"group_max_concurrent": 2})
        self.add(*({"key": f"a{i}", "group": "a"} for i in range(4)))
        self.wait_counts(waiting=2, running=2)
        self.add(*({"key": f"b{i}", "group": "b"} for i in range(3)))
        self.wait_counts(waiting=4, running=3)
        self.assertEqual(self.listed("&status=running"), ["a0", "a1", "b0"])
        self.problem(self.node.delete(f"{CALLS}/a0"), 409, "CONFLICT", contains="cancel the run")
        self.add({"key": "a0", "delay": "1h"})
        self.assertIn("run cancel exec_", self.ctl("call", "delete", "remind", "a0")[1])
        self.assertEqual(len(self.out("run", "list", "--job", "remind", "--call", "b0", "-o", "name").split()), 1)
        wait_for(lambda: self.node.metric("chronos_calls_overdue_seconds") > 0, "calls of full groups to be overdue")
        self.node.patch("/api/v1/jobs/remind", {"max_concurrent": 10})
        self.wait_counts(waiting=3, running=4)
        gate.touch()
        self.wait_counts()
        self.assertEqual([run["status"] for run in self.node.executions("remind")], ["success"] * 7)

    def test_the_rate_of_a_group(self):
        self.remind(command="true", calls={"group_rate": "2/10m"})
        self.node.create(name="other", schedule="@manually", command="true")
        self.add(*[{}] * 3)
        for waiting in (2, 1):
            self.wait_counts(waiting=waiting)
            self.node.clock.step(200)
            self.serve_another_job()
            self.assertEqual(self.counts()["waiting"], waiting)
            self.node.clock.step(100)
        wait_for(lambda: len(self.node.executions("remind", status="success")) == 3, "the last call")

    def test_a_missing_host_skips_only_the_first_calls(self):
        self.remind(command="true", placement={"hosts": ["none"]}, max_concurrent=1)
        self.add(*({"key": f"k{i}", "group": f"g{i}"} for i in range(50)))
        wait_for(lambda: [run for run in self.node.executions("remind") if run["status"] == "skipped"], "a skipped run")
        self.node.create(name="other", schedule="@manually", command="true")
        for _ in range(3):
            self.serve_another_job()
        self.node.clock.step(10)  # SKIPPED_WAIT_MS
        wait_for(lambda: len(self.node.executions("remind", status="skipped")) > 1, "the next skipped run")
        times = sorted(instant(run["completed_at"]) for run in self.node.executions("remind") if run["status"] == "skipped")
        self.assertGreater(min(b - a for a, b in zip(times, times[1:])), 9)
        self.assertEqual(sum(self.counts().values()), 50)

    def test_calls_wait_while_the_job_is_disabled_or_paused(self):
        self.remind()
        self.node.create(name="other", schedule="@manually", command="true")

        def holds():
            self.add({})
            self.serve_another_job()
            self.assertEqual(self.counts(), {"waiting": 1, "running": 0, "failed": 0})
        self.node.post("/api/v1/jobs/remind/disable")
        holds()
        self.node.post("/api/v1/jobs/remind/enable")
        self.wait_counts()
        pause = self.node.post("/api/v1/pauses", {"jobs": ["remind"]}).json
        holds()
        self.node.delete(f"/api/v1/pauses/{pause['id']}")
        self.wait_counts()


class ByKey(TestCase):
    """A call whose parameter `code` is not 0 fails, and waits a minute for its retry."""

    def start(self, host=None, **job):
        self.node = self.enterContext(Node(listens() if host else None))
        if host:
            self.fleet = self.enterContext(Fleet(self.node))
            self.fleet.add(host)
        self.log = self.node.work / "log"
        self.log.touch()
        self.node.create(name="remind", schedule="@manually", params={"code": {"default": "0"}, "takes": {"default": "0"}},
                         command=f"echo $CHRONOS_PARAM_CODE >>{self.log}; sleep $CHRONOS_PARAM_TAKES; exit $CHRONOS_PARAM_CODE",
                         **{"retry_policy": {"max_attempts": 3, "initial_interval": "1m"}, **({"placement": {"hosts": [host]}} if host else {}), **job})

    def call(self, key="k", delay="0s", **params):
        answer = self.node.post(CALLS, {"key": key, "delay": delay, "params": {name: str(value) for name, value in params.items()}}).json
        self.node.clock.step(1)
        return answer

    def ends_with(self, *codes):
        self.node.clock.step(300)
        job = self.node.get("/api/v1/jobs/remind").json
        self.assertEqual((tuple(map(int, self.log.read_text().split())), job.get("call_counts"), job["health"]["state"]), (codes, None, "ok"))

    def test_a_delete_and_a_newer_call_end_retries(self):
        for host in None, "web-1":
            with self.subTest(host):
                self.start(host)
                self.call("waits", code=1)
                self.assertEqual(self.node.delete(f"{CALLS}/waits").status, 204)
                self.call("runs", code=2, takes=10)
                self.problem(self.node.delete(f"{CALLS}/runs"), 409, "CONFLICT", contains="no further attempt")
                for takes in 0, 10:
                    self.call(f"old{takes}", code=3, takes=takes)
                    self.call(f"old{takes}")
                self.ends_with(1, 2, 3, 0, 3, 0)
                self.doCleanups()

    def test_a_call_for_later_leaves_the_retries(self):
        self.start()
        self.call(code=1)
        answer = self.call(delay="200s")
        self.assertEqual(answer["replaced"], 0)
        self.assertIn("an older call with this key is still being tried", answer["warnings"][-1])
        self.ends_with(1, 1, 1, 0)

    def test_a_retry_warns_of_a_newer_call(self):
        self.start(retry_policy={"max_attempts": 1})
        self.call(code=1)
        self.call(delay="200s")
        self.assertRegex(self.node.post("/api/v1/jobs/remind/retry").json["warnings"][0], "a newer call with the key .* waits")

    def test_a_call_that_waits_for_its_host_is_moved(self):
        for seconds in 1, 25:  # its run waits; its run was skipped
            with self.subTest(seconds):
                self.start("web-1", rollout={"wait_for_absent": "20s"})
                self.fleet.agents["web-1"].stop()
                self.node.clock.step(60)
                self.call(code=1)
                self.node.clock.step(seconds)
                self.assertEqual(self.call(delay="100s")["replaced"], 1)
                self.fleet.agents["web-1"].start()
                self.ends_with(0)
                self.doCleanups()

    def test_forbid_holds_calls_behind_another_run(self):
        self.start()
        self.node.trigger("remind", params={"takes": "20"})
        self.call()
        self.assertEqual(self.node.get(f"{CALLS}/k").json["status"], "waiting")
        self.ends_with(0, 0)

    def test_a_pipeline(self):
        self.start(retry_policy={"max_attempts": 1})
        broken = self.node.work / "broken"
        self.node.create(name="send", depends_on=["remind"], command=f"test ! -e {broken}")
        self.node.create(name="last", depends_on=["send"], command="true")
        self.assertIn("does not start the jobs that depend", self.call("alone")["warnings"][0])
        self.node.patch("/api/v1/jobs/remind", {"calls": {"dependents": True}})

        def problems():
            return [(one["job_name"], one["kind"]) for one in self.node.get("/api/v1/problems").json["problems"]]

        broken.touch()
        self.assertNotIn("warnings", self.call("a"))
        broken.unlink()
        self.call("b")
        self.assertEqual((problems(), len(self.node.executions("last", status="success"))), ([("send", "times")], 1))
        [problem] = self.node.get("/api/v1/problems").json["problems"]
        answer = self.node.post(f"/api/v1/problems/{problem['id']}/retry", {"force": True})
        self.assertLess(answer.status, 300, answer)
        self.node.clock.step(1)
        self.assertEqual((problems(), len(self.node.executions("last", status="success"))), ([], 2))
        self.call("c", code=1)
        self.assertEqual(problems(), [("remind", "calls")])
        self.problem(self.node.post(f"/api/v1/rounds/{self.node.executions('remind')[0]['round']}/resume", {}), 409, "CONFLICT", contains="repeat the call")
        self.call("c")
        self.ends_with(0, 0, 0, 1, 0)
        self.assertEqual((problems(), len(self.node.executions("last", status="success"))), ([], 3))

    def test_steps_of_calls_with_one_time_do_not_cover_each_other(self):
        self.start(calls={"dependents": True})
        steps = self.node.work / "steps"
        self.node.create(name="send", depends_on=["remind"], command=f"echo >>{steps}; test $(wc -l <{steps}) -gt 2")
        self.node.post(CALLS, {"calls": [{}] * 3})
        self.node.clock.step(1)
        [problem] = self.node.get("/api/v1/problems").json["problems"]
        self.assertEqual(problem["count"], 2)
        answer = self.node.post(f"/api/v1/problems/{problem['id']}/retry", {"force": True})
        self.ends_with(0, 0, 0)
        self.assertEqual((len(self.node.executions("send", status="success")), self.node.get("/api/v1/problems").json["problems"]), (3, []), answer)

    def test_the_failures_of_one_group_stop_no_other(self):
        with Node() as node, Receiver(lambda path, nth: (500 if path == "/bad" else 200, {}, b"")) as target:
            node.create(name="remind", schedule="@manually", params=["user"], webhook=target.url + "/${param:user}", retry_policy={"max_attempts": 1})
            for user in ["bad"] * 11 + ["good"]:
                node.post(CALLS, {"group": user, "params": {"user": user}})
                node.clock.step(0.1)
            good, delayed = node.executions("remind")[:2]
            self.assertEqual((good["status"], len(target.received)), ("success", 11))
            self.assertEqual(delayed["status"], "pending")
            self.assertEqual(node.ended(delayed["id"])["status_code"], 500)


class ShortHistory(TestCase):
    def test_explain_does_not_deny_a_call_whose_run_is_deleted(self):
        with Node(config="storage:\n  executions_per_job: 2\n") as node:
            node.create(name="remind", schedule="@manually", command="true", enabled=False)
            node.post(CALLS, {"key": "first"})
            at = node.get(f"{CALLS}/first").json["at"]
            node.post("/api/v1/jobs/remind/enable")
            wait_for(lambda: "call_counts" not in node.get("/api/v1/jobs/remind").json, "the first call")
            node.post(CALLS, {"calls": [{"delay": "5ms"}] * 20})
            wait_for(lambda: not node.get("/api/v1/executions?call=first").json["executions"], "retention")
            [answer] = node.get(f"/api/v1/jobs/remind/explain?at={at}").json["answers"]
            self.assertEqual(answer["result"], "unknown")
            self.assertIn("executions_per_job", answer["detail"])


class OnAHost(TestCase):
    def test_calls_run_side_by_side_with_their_keys(self):
        with Node(config=listens()) as node, Fleet(node) as fleet:
            fleet.add("web-1")
            node.create(name="remind", schedule="@manually", command="echo $CHRONOS_IDEMPOTENCY_KEY", placement={"hosts": ["web-1"]}, enabled=False)
            node.post(CALLS, {"calls": [{}] * 3})
            keys = [call["idempotency_key"] for call in node.get(CALLS).json["calls"]]
            node.post("/api/v1/jobs/remind/enable")
            wait_for(lambda: "call_counts" not in node.get("/api/v1/jobs/remind").json, "all calls")
            self.assertEqual(sorted((run["status"], run["output"].strip()) for run in node.executions("remind")), [("success", key) for key in keys])


if __name__ == "__main__":
    unittest.main()
