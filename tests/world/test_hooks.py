# ctest: tier=ci
"""Hooks: events of other services become calls (docs/guides/hooks.md)."""
import base64
import hashlib
import hmac
import json
import random
import unittest
import urllib.parse

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import REFUSED, USAGE
from support.harness import wait_for

ROOT_TOKEN = f"chr_{1:064x}"
SECRET, HOUR_S = "a long pass phrase", 3600
HOOK_FILTER_MAX, HOOK_TEXT_MAX, HOOK_DELIVERY_KEPT_HOURS, HOOK_CLOCK_SKEW_S = 16, 256, 72, 300
HOOK_BODY_MAX = 3 << 20
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
SIGNED = {"secret": "${var:HOOK}"}


def digest(body, secret=SECRET):
    return hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()


class Case(CtlCase):
    def new_node(self):
        node = Node()
        (node.work / "keys").write_text(f"{1:064x}\n")
        (node.work / "keys").chmod(0o600)
        node.config = f"{listens()}\nsecrets: {{key_file: {node.work / 'keys'}}}\n"
        return node.require_token(ROOT_TOKEN)

    def ctl(self, *words, token=ROOT_TOKEN, **more):
        return super().ctl(*words, environment={"CHRONOS_TOKEN": token}, **more)

    def api(self, method, path, body=None, token=ROOT_TOKEN):
        return self.node.request(method, f"/api/v1/{path}", body, {"Authorization": f"Bearer {token}"})

    def token(self, name, role, **scope):
        return self.api("POST", "tokens", {"name": name, "role": role, **scope}).json["token"]

    def secret(self, value=SECRET, **more):
        self.assertLess(self.api("PUT", "variables/HOOK", {"value": value, "secret": True, **more}).status, 300)

    def hooked(self, hook=True, name="j", **fields):
        return self.node.create(**{"name": name, "command": "true", "hook": hook, **fields})["hook_url"]

    def send(self, url, body=b"{}", headers=None, status=202):
        """Without a token."""
        answer = self.node.post(url, body, headers={"Authorization": "", **(headers or {})})
        self.assertEqual(answer.status, status, answer)
        return answer

    def runs(self, name="j"):
        self.node.clock.step(1)
        return self.node.executions(name)

    def problems(self, after_s=2):
        self.node.clock.step(after_s)
        return self.api("GET", "problems").json["problems"]

    def refused(self, field, contains, **fields):
        self.problem(self.api("POST", "jobs", {"name": "j", "command": "true", **fields}), 422, "INVALID", contains, field)


class Events(Case):
    def test_an_error_suggests_no_name_to_a_sender_without_a_token(self):
        text = 'there is no job "bakup"'
        url, quoted = self.hooked({"key": f"/{text}"}, name="backup"), json.dumps(text)
        for path, body in ((url, f"{{{quoted}: 1, {quoted}: 2}}"), ("/api/v1/session", f"{{{quoted}: 1}}")):
            answer = self.node.post(path, body.encode(), headers={"Authorization": "", "Content-Type": "application/json"})
            self.assertIn("bakup", answer.json["detail"])
            self.assertNotIn("backup", json.dumps(answer.json))

    def test_values_pass_params_and_stay_text(self):
        self.secret()
        url = self.hooked({"params": {"text": "/a~1b/1/~0", "id": "/id", "kind": "X-Kind"}}, command='printf "%s|" "$A" "$B" "$C"',
                          params={"text": None, "id": {"type": "number", "max": 1e19}, "kind": "none"},
                          env={"A": "${param:text}", "B": "${param:id}", "C": "${param:kind}"})
        text = "$(echo no) ${var:HOOK} ${param:id} 'é\""
        self.send(url + "/?from=test", {"a/b": [0, {"~": text}], "id": 9007199254740993}, {"X-Kind": "push"})
        self.assertEqual(self.node.execution(self.runs()[0]["id"])["output"], f"{text}|9007199254740993|push|")
        self.send(url, "payload=" + urllib.parse.quote_plus(json.dumps({"a/b": [0, {"~": "a b"}], "id": 1})),
                  {"Content-Type": "application/x-www-form-urlencoded"})
        self.assertEqual(self.node.execution(self.runs()[0]["id"])["output"], "a b|1|none|")
        self.problem(self.send(url, {"a/b": [0, {"~": ""}], "id": "x"}, status=422), 422, "INVALID", field="/params/id")
        self.problem(self.send(url, {"id": 1}, status=422), 422, "INVALID", "is required", "/params/text")
        self.problem(self.send(url, "id=1", status=400), 400, "MALFORMED", "must be JSON")
        self.send(url, "payload=%zz", status=400)
        self.send(url, {"a/b": [0, {"~": "x" * 200000}], "id": 1}, status=413)
        self.assertEqual(len(self.runs()), 2)

    def test_pointers_find_each_value_of_random_documents(self):
        numbers = random.Random(1)
        for _ in range(20):
            pointer, document = "", (value := str(numbers.random()))
            for _ in range(numbers.randint(1, 6)):
                name, index = "".join(numbers.choices("~/01é a", k=numbers.randint(0, 4))), numbers.randint(0, 12)
                part, document = numbers.choice(((name.replace("~", "~0").replace("/", "~1"), {name + "x": 1, name: document}),
                                                 (index, [None] * index + [document])))
                pointer = f"/{part}{pointer}"
            url = self.hooked({"filter": {pointer: value}, "key": pointer}, enabled=False)
            self.assertEqual(self.send(url, document).json["keys"], [value])
            self.api("DELETE", "jobs/j")

    def test_the_filter_answers_with_a_success_and_its_reason(self):
        url = self.hooked({"filter": {"/ref": ["main", "tags/*"], "/draft": False, "X-GitHub-Event": "push"}})
        push = {"x-github-event": "push"}
        for body, headers, reason in (({"ref": "main2", "draft": False}, push, "/ref does not match"), ({"ref": "main"}, push, "/draft is missing"),
                                      ({"ref": ["main"], "draft": False}, push, "/ref is missing"),
                                      ("no JSON", {"X-GitHub-Event": "star"}, "X-GitHub-Event does not match")):
            self.assertIn(reason, self.send(url, body, headers, 200).json["ignored"])
        self.assertIn("ping", self.send(self.hooked(name="all"), headers={"X-GitHub-Event": "ping"}, status=200).json["ignored"])
        self.assertEqual(self.runs() + self.runs("all"), [])
        for ref in ("main", "tags/v1"):
            self.send(url, {"ref": ref, "draft": False}, push)
        self.assertEqual(len(self.runs()), 2)

    def test_a_delivery_id_removes_repeats_for_three_days(self):
        url, other, delivery = self.hooked(), self.hooked(name="other"), {"X-GitHub-Delivery": "72d3162e"}
        self.assertEqual(self.send(url, b"any body", delivery).json["keys"], ["72d3162e"])
        self.assertEqual(self.runs()[0]["call"]["key"], "72d3162e")
        self.api("PATCH", "jobs/j", {"name": "k", "hook": {"key": "new"}})
        url = self.api("POST", "jobs/k/renew-hook-url").json["hook_url"]
        self.node.stop()
        self.node.start()
        for hours, count in ((HOOK_DELIVERY_KEPT_HOURS - 1, 1), (2, 2)):
            self.node.clock.set(self.node.clock.now() + hours * HOUR_S)
            self.send(other, headers=delivery if count == 1 else {"webhook-id": "a b/é"})
            self.assertEqual("Idempotency-Replayed" in self.send(url, headers=delivery).headers, count == 1)
            self.assertEqual((len(self.runs("k")), len(self.runs("other"))), (count, count))

    def test_any_text_is_a_key(self):
        url, texts = self.hooked({"key": "/id"}, enabled=False), ["a/b", "a b", "a_b", "", ".é", "x" * 128, "x" * 129, "x" * 130]
        keys = [self.send(url, {"id": text}).json["keys"][0] for text in texts]
        self.assertEqual((len(set(keys)), keys[2], keys[5]), (len(texts), "a_b", "x" * 128))
        self.assertRegex(keys[0], "^a_b-[0-9a-f]{16}$")
        self.assertEqual(self.send(self.hooked({"key": "a/b"}, name="k")).json["keys"], keys[:1])

    def test_each_result_is_counted_and_logged(self):
        url = self.hooked({"filter": {"/a": 1}, "params": {"p": "/p"}}, params=["p"])
        answers = [self.send(url, {"a": 1, "p": "x"}, {"webhook-id": "1"}).json for _ in range(2)]
        self.assertEqual(["repeated" in answer for answer in answers], [False, True])
        for path, body, status in ((url, {"a": 2}, 200), (url, "no JSON", 400), (url, {"a": 1}, 422), (url + "x", {}, 404)):
            self.send(path, body, status=status)
        page = self.node.get("/metrics").body.decode()
        for result, count in (("accepted", 1), ("repeated", 1), ("ignored", 1), ("refused", 3)):
            self.assertIn(f'chronos_hook_events_total{{result="{result}"}} {count}\n', page)
        for reason in ("came before", "/a does not match the filter", "must be JSON"):
            wait_for(lambda reason=reason: reason in self.node.log(), "the line of the log")

    def test_a_larger_setting_raises_the_limit_of_the_body_only_so_far(self):
        self.node.close()
        self.node = self.enterContext(Node("server: {http: {max_body_bytes: 8MiB}}"))
        url = self.hooked()
        self.send(url, b"x" * HOOK_BODY_MAX)
        self.send(url, b"x" * (HOOK_BODY_MAX + 1), status=413)

    def test_calls_wait_while_the_job_is_disabled_or_paused(self):
        url = self.hooked({"key": "one"}, enabled=False)
        self.assertEqual([self.send(url).json["replaced"] for _ in range(2)], [0, 1])
        self.assertIn("1 call waits, because the job is disabled", self.out("job", "explain", "j"))
        pause = self.api("POST", "pauses", {}).json["id"]
        self.api("POST", "jobs/j/enable")
        self.assertIn("1 call waits, because the job is paused", self.out("job", "explain", "j"))
        self.assertEqual(self.runs(), [])
        self.api("DELETE", f"pauses/{pause}")
        self.assertEqual([run["status"] for run in self.runs()], ["success"])

    def test_a_scope_has_a_share_of_delivery_ids(self):
        self.api("PUT", "teams/a", {"name_prefix": "a-", "shares": {"idempotency_keys": 3}})
        urls, other = [self.hooked(name=f"a-{number}", enabled=False) for number in range(3)], self.hooked(name="b")
        for number in range(3):
            self.send(urls[number % 2], headers={"webhook-id": str(number)})
        self.node.stop()
        self.node.start()
        answer = wait_for(lambda: (one := self.node.post(urls[2], headers={"webhook-id": str(self.node.clock.now())})).status != 202 and one, "a refusal")
        self.problem(answer, 429, "IDEMPOTENCY_KEYS_FULL", "idempotency_keys")
        self.assertLessEqual(self.job("a-2").get("call_counts", {}).get("waiting", 0), 1)  # before the first count
        self.send(urls[0], headers={"webhook-id": "0"})
        self.send(other, headers={"webhook-id": "0"})

    def test_a_hook_works_after_its_job_has_left_the_scope_of_its_writer(self):
        url = self.api("POST", "jobs", {"name": "a-1", "command": "true", "hook": True}, self.token("a", "editor", name_prefix="a-")).json["hook_url"]
        self.send(url, headers={"webhook-id": "1"})
        self.api("PATCH", "jobs/a-1", {"name": "j"})
        self.send(url, headers={"webhook-id": "2"})
        self.assertEqual(len(self.runs()), 2)


class Signatures(Case):
    def test_github_and_gitea(self):
        self.secret()
        url, body = self.hooked({**SIGNED, "filter": {"/a": 1}}), b'{"a": 1}'
        for headers in ({}, {"X-Hub-Signature-256": "sha256=" + digest(body, "other")}, {"X-Gitea-Signature": digest(body)[:-2]},
                        {"X-Hub-Signature-256": "sha256=" + digest(body + b" ")}, {"X-GitHub-Event": "ping"}):
            self.assertNotIn(digest(body), self.send(url, body, {"X-GitHub-Delivery": "1", **headers}, 401).body.decode())
        self.send(url, body, {"X-Hub-Signature-256": "sha256=" + digest(body), "X-GitHub-Delivery": "1"})
        self.send(url, body, {"X-GitHub-Delivery": "1"}, 401)
        form = b"payload=" + urllib.parse.quote_plus(body).encode()
        for signed, status in ((form, 202), (body, 202), (b"{}", 401)):
            self.send(url, form, {"X-Hub-Signature-256": "sha256=" + digest(signed), "X-GitHub-Delivery": "1"}, status)
        self.secret("new")
        self.send(url, body, {"X-Gitea-Signature": digest(body)}, 401)
        self.send(url, body, {"X-Gitea-Signature": digest(body, "new")})
        self.assertEqual(len(self.runs()), 2)

    def test_standard_webhooks(self):
        def signed(key, name="msg_1", age_s=0):
            timestamp = str(int(self.node.clock.now()) - age_s)
            signature = base64.b64encode(hmac.digest(key, f"{name}.{timestamp}.{{}}".encode(), "sha256")).decode()
            return {"webhook-id": name, "webhook-timestamp": timestamp, "webhook-signature": f"v1a,xx v1,{'A' * 43}= v1,{signature}"}
        key = bytes(range(24))
        self.secret("whsec_" + base64.b64encode(key).decode())
        url = self.hooked(SIGNED)
        for headers in (signed(b"other"), signed(key, age_s=HOOK_CLOCK_SKEW_S + 1), signed(key, age_s=-HOOK_CLOCK_SKEW_S - 2), {**signed(key), "webhook-id": "msg_2"}):
            self.send(url, headers=headers, status=401)
        for number in range(2):
            self.send(url, headers={**signed(key, age_s=HOOK_CLOCK_SKEW_S - 1), "X-GitHub-Delivery": str(number)})
        self.secret()
        self.send(url, headers=signed(SECRET.encode(), "msg_2"))
        self.assertEqual(len(self.runs()), 2)
        encoded = base64.b64encode(key[:16]).decode()
        for secret in encoded, encoded.rstrip("="), "whsec_" + encoded.rstrip("="):
            self.secret(secret)
            self.send(url, headers=signed(key[:16]))
            self.send(url, headers=signed(b""), status=401)

    def test_the_secret_is_a_variable_that_the_job_may_use(self):
        self.refused("/hook/secret", "there is no variable", hook=SIGNED)
        for text in (SECRET, "${env:HOOK}", "${var:HOOK}x", ""):
            self.refused("/hook/secret", "must be ${var:NAME}", hook={"secret": text})
        self.secret(tags={"team": "a"})
        self.refused("/hook/secret", "serves only jobs", hook=SIGNED)
        url = self.hooked(SIGNED, tags={"team": "a"})
        self.assertEqual(self.api("DELETE", "variables/HOOK").status, 409)
        self.assertEqual(self.api("PATCH", "jobs/j", {"hook": True}).json["hook"], {**SIGNED, "in_order": True})
        self.secret("", tags={"team": "a"})
        self.assertNotIn(b"HOOK", self.send(url, headers={"X-Gitea-Signature": digest(b"{}", "")}, status=503).body)
        self.assertIn('"HOOK" is empty', self.problems()[0]["cause"])


class Senders(Case):
    def test_each_sender_proves_the_secret_and_names_its_delivery(self):
        key, body = "whsec_AAECAwQFBgcICQoLDA0ODw==", b'{"id":"e1","event_id":"e1"}'
        senders = {"gitlab": {"X-Gitlab-Token": key, "Idempotency-Key": "e1"},
                   "bearer": {"Authorization": f"bearer {key}", "X-Hub-Signature-256": "sha256=", "X-Gitea-Delivery": "e1"},
                   "bitbucket": {"X-Hub-Signature": "sha256=" + digest(body, key), "X-Request-UUID": "e1", "X-Request-Id": "of-a-proxy"}}
        # The Python libraries of Stripe, Slack and Svix have made these signatures.
        signed_at = 2051226000
        timed = {"stripe": {"Stripe-Signature": f"t={signed_at},v1={'0' * 64},v1=4909737a271d3ac38f2e7bf3e8d49ba8f95604d368671e04cbdbdbe12c5ff685", "X-GitHub-Delivery": "unsigned"},
                 "slack": {"X-Slack-Request-Timestamp": str(signed_at), "X-Slack-Signature": "v0=638793ba784a1a9330ed7a6a9344ae61a9dce83625c7e25478b27ab0ad2b31d5"},
                 "svix": {"svix-id": "e1", "svix-timestamp": str(signed_at), "svix-signature": "v1,4LnCCXT0HQSTaqVQFySt168c8ciXx01pjWg0GjiQW4s="}}
        self.node.clock.set(signed_at)
        for name, headers in (senders | timed).items():
            self.secret(key.replace("AAEC", "BBEC"))
            url = self.hooked(SIGNED, name)
            self.send(url, body, headers, 401)
            self.secret(key)
            for _ in range(2):
                self.send(url, body, headers)
            self.assertEqual([run["call"]["key"] for run in self.runs(name)], ["e1"], name)
        self.node.clock.step(HOOK_CLOCK_SKEW_S)
        for name, headers in timed.items():
            self.send(self.job(name)["hook_url"], body, headers, 401)

    def test_test_events_make_no_call(self):
        url, slack = self.hooked(), {"X-Slack-Signature": "v0="}
        self.send(url, headers={"X-Event-Key": "diagnostics:ping"}, status=200)
        self.send(url, {"type": "v2.core.event_destination.ping"}, {"Stripe-Signature": "t=1"}, 200)
        self.send(url, "ssl_check=1", slack | FORM, 200)
        self.send(url, {"type": "app_rate_limited"}, slack, 200)
        self.assertEqual(self.send(url, {"type": "url_verification", "challenge": 'a"b'}, slack, 200).json["challenge"], 'a"b')
        self.assertEqual(self.runs(), [])

    def test_unsigned_connection_tests_neither_open_nor_close_a_problem(self):
        self.secret()
        url = self.hooked(SIGNED)
        for count in 0, 1:
            self.send(url, {"test": True}, {"X-Event-Key": "diagnostics:ping"}, 200)
            self.send(url, "token=x&ssl_check=1", FORM, 200)
            self.assertEqual((len(self.problems(10)), self.runs()), (count, []))
            self.send(url, headers={"X-Event-Key": "diagnostics:ping", "X-Hub-Signature": "sha256=00"}, status=401)
        self.send(url, {"link": "?a&ssl_check=1&b"}, status=401)

    def test_random_forms_and_damaged_fields_that_the_hook_does_not_read(self):
        url, numbers = self.hooked({"params": {"p": "/p", "whole": "body"}, "key": "X-Key"}, params=["p", "whole"], enabled=False), random.Random(1)
        for number in range(20):
            value, junk = "".join(numbers.choices(["\\", "u0000", *'=&"+%é😀'], k=8)), "".join(numbers.choices("\0\ud83d\ude00\\u", k=6))
            for body in urllib.parse.urlencode({"a": 1, "p": value}), '{"a": 1, ' + json.dumps({"a": junk, "p": value})[1:]:
                self.send(url, body, {**FORM, "X-Key": str(number)})
                self.assertEqual(self.api("GET", f"jobs/j/calls/{number}").json["params"], {"p": value, "whole": body})
        for body in r'{"p": "\u0000"}', '{"p": 1, "p": 2}', "p=%ff", "p=1&p=2":
            self.send(url, body, FORM, 400)

    def test_a_filter_negates(self):
        self.ctl("job", "create", "--name", "j", "--command", "true", "--hook-filter", "/deleted!=true")
        url = self.api("PATCH", "jobs/j", {"hook": {"filter": {"/ref": {"not": ["wip/*", 1]}}}}).json["hook_url"]
        for body, status in ({}, 202), ({"deleted": False, "ref": "main"}, 202), ({"deleted": True}, 200), ({"ref": "wip/a"}, 200), ({"ref": 1}, 200):
            self.send(url, body, status=status)
        self.refused("/hook/filter/~1a", "{not: TEXTS}", name="k", hook={"filter": {"/a": {"no": "x"}}})


class Order(Case):
    def running(self, name="j"):
        return sorted(run["call"]["key"] for run in self.runs(name) if run["status"] == "running")

    def test_an_explicit_policy_runs_one_event_at_a_time(self):
        for policy in "forbid", "queue", "replace":
            url = self.hooked({"key": "/id"}, policy, concurrency=policy, command="sleep 10")
            for key in "zbab":
                self.assertNotIn("warnings", self.send(url, {"id": key}).json)
                self.assertEqual(self.running(policy), ["z"])
            for keys in ["a"], ["b"], []:
                self.node.clock.step(9)
                self.assertEqual(self.running(policy), keys)
            self.assertEqual([run["status"] for run in self.runs(policy)], ["success"] * 3)

    def test_calls_of_the_api_do_not_wait_and_an_edit_frees_events(self):
        url = self.hooked({"key": "/id"}, concurrency="forbid", command="sleep 60")
        for key in "ab":
            self.send(url, {"id": key})
        self.api("POST", "jobs/j/calls", {"calls": [{"key": "x"}, {"key": "y"}]})
        self.assertEqual(self.running(), list("axy"))
        self.ctl("job", "update", "j", "--concurrency", "allow")
        self.assertEqual(self.running(), list("abxy"))

    def test_the_order_follows_edits_and_survives_an_export(self):
        self.assertFalse(self.node.create(name="j", command="true", hook=True).get("warnings"))
        for flags, hook in ((("--description", "a"), {"in_order": True}), (("--concurrency", "allow"), {}), (("--concurrency", "forbid"), {"in_order": True}),
                            (("--max-concurrent", "3"), {})):
            self.ctl("job", "update", "j", *flags)
            self.ctl("job", "apply", "-f", self.file("j.yaml", self.ctl("job", "export")[0]))
            self.assertEqual(self.job("j")["hook"], hook, flags)


class Refusals(Case):
    def setUp(self):
        super().setUp()
        self.secret()
        self.url = self.hooked({**SIGNED, "filter": {"X-Kind": {"not": "star"}}, "params": {"n": "/n"}}, params={"n": {"type": "number"}})

    def deliver(self, name, value, status, secret=SECRET, kind="push"):
        return self.send(self.url, {"n": value}, {"X-Gitlab-Token": secret, "Idempotency-Key": name, "X-Kind": kind}, status)

    def test_bad_signatures_count_until_a_valid_event(self):
        self.deliver("a", "x", 200, kind="star")
        self.assertEqual(self.problems(), [])
        self.deliver("a", 1, 401, "wrong")
        self.assertEqual([(one["kind"], one["job_name"], one["health"]) for one in self.problems()], [("hook", "j", "failing")])
        self.deliver("b", 1, 202)
        self.assertEqual(self.problems(), [])

    def test_a_lost_event_counts_until_it_is_redelivered_or_dismissed(self):
        self.deliver("a", "x", 422)
        self.deliver("b", 1, 202)
        self.assertIn("delivery a: /params/n", self.problems()[0]["cause"])
        self.node.stop()
        self.node.start()
        self.deliver("a", 1, 202)
        self.assertEqual(self.problems(), [])
        for name in "cd":
            self.deliver(name, "x", 422)
            (problem,) = self.problems()
            self.assertEqual(problem["count"], 1)
            self.assertLess(self.api("POST", f"problems/{problem['id']}/dismiss", {"comment": "seen"}).status, 300)
            self.assertEqual(self.problems(), [])

    def test_a_body_that_the_server_refuses_counts_unless_it_is_filtered(self):
        for kind, count in ("star", 0), ("push", 1):
            self.send(self.url, None, {"X-Gitlab-Token": SECRET, "X-Kind": kind, "Content-Length": str(HOOK_BODY_MAX)}, 413)
            self.assertEqual(len(self.problems()), count)
        self.send(self.url, b"no chunk\r\n", {"X-Gitlab-Token": SECRET, "Transfer-Encoding": "chunked"}, 400)
        self.assertEqual(self.problems()[0]["count"], 2)
        self.api("DELETE", "jobs/j")
        self.assertEqual(self.problems(), [])

    def test_a_flood_causes_few_writes(self):
        indexes = []
        for number in range(100):
            self.deliver("", 1, 401, "wrong")
            indexes.append(int(self.deliver(str(number), "x", 422).headers["X-Chronos-Applied-Index"]))
            self.node.clock.step(0.5)
        self.assertLess(indexes[-1] - indexes[0], 15)
        self.assertEqual([problem["count"] for problem in self.problems(300)], [100])


class Field(Case):
    def test_mistakes_are_refused(self):
        for field, contains, hook in (("/hook", "must be true", "github"), ("/hook/filters", "filter", {"filters": {}}),
                                      ("/hook/filter/ref", "JSON pointer", {"filter": {"ref": "x"}}), ("/hook/filter/~1a", "at the end", {"filter": {"/a": "*x"}}),
                                      ("/hook/filter/~1a", "1 to 16", {"filter": {"/a": []}}), ("/hook/filter/X-A", "no reference", {"filter": {"X-A": "${var:A}"}}),
                                      ("/hook/filter", "at most 16", {"filter": {f"/{number}": 1 for number in range(HOOK_FILTER_MAX + 1)}}),
                                      ("/hook/params/q", "no such parameter", {"params": {"q": "/q"}}), ("/hook/params/p", "JSON pointer", {"params": {"p": "after"}}),
                                      ("/hook/params/p", "JSON pointer", {"params": {"p": "/" * (HOOK_TEXT_MAX + 1)}}), ("/hook/key", "no reference", {"key": "${var:A}"})):
            self.refused(field, contains, hook=hook, params={"p": "x"})
        self.refused("/hook/params", "has no default", hook=True, params=["p"])
        self.hooked({"filter": {f"/{number}".ljust(HOOK_TEXT_MAX, "x"): ["x" * HOOK_TEXT_MAX] * HOOK_FILTER_MAX for number in range(HOOK_FILTER_MAX)}})

    def test_a_job_without_calls_gets_the_advice_of_a_parent(self):
        for fields in ({"approval": True}, {"placement": "all"}, {"placement": {"hosts": ["*"], "all": True}}):
            self.refused("/hook", "calls: {dependents: true}", hook=True, **fields)
        url = self.hooked(calls={"dependents": True})
        self.problem(self.api("PATCH", "jobs/j", {"approval": True}), 422, "INVALID", field="/hook")
        self.node.create(name="on-all", command="true", depends_on=["j"], placement={"hosts": ["*"], "all": True})
        self.node.create(name="approved", command="true", depends_on=["j"], approval=True)
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            self.send(url)
            self.node.await_approvals("approved")
            self.assertEqual([run["status"] for run in self.runs("on-all")], ["success"])

    def test_the_url_stays_until_it_is_renewed(self):
        url = self.hooked()
        self.assertEqual(self.api("PUT", "jobs/j", {"name": "j", "command": "false", "hook": {}}).json["hook_url"], url)
        self.assertEqual(self.api("POST", "jobs/j/renew-hook-url", token=self.token("o", "operator")).status, 403)
        self.problem(self.api("POST", "jobs/j/renew-ping-url"), 409, "CONFLICT", "no ping_url")
        self.send(url.replace("/hook/", "/ping/"), status=404)
        new = self.out("job", "renew-hook-url", "j").split()[-1]
        self.send(url, status=404)
        self.send(url := new[new.index("/hook/"):])
        self.assertEqual(self.job("j")["version"], 2)
        self.assertNotIn("hook_url", self.api("PATCH", "jobs/j", {"hook": False}).json)
        self.send(url, status=404)
        self.problem(self.api("POST", "jobs/j/renew-hook-url"), 409, "CONFLICT", "no hook_url")

    def test_the_sender_of_pings_starts_no_runs(self):
        ping = self.node.create(name="j", schedule="@daily", ping={})["ping_url"]
        self.send(ping.replace("/ping/", "/hook/"), status=404)
        url = self.api("PATCH", "jobs/j", {"command": "true", "hook": True}).json["hook_url"]
        self.send(ping.replace("/ping/", "/hook/"), status=404)
        self.send(url)

    def test_only_operators_see_the_url(self):
        self.secret()
        job = {"name": "j", "command": "true", "hook": SIGNED}
        url, viewer = self.node.create(**job)["hook_url"], self.token("v", "viewer")
        self.send(url, headers={"X-Gitea-Signature": digest(b"{}")})
        self.send(url, status=401)
        self.send(url + "/more", status=404)
        self.assertEqual(self.node.put(url, {}).status, 405)
        new = self.api("POST", "jobs/j/renew-hook-url").json["hook_url"]
        self.send(url, status=404)
        run = self.runs()[0]["id"]
        texts = [self.api("GET", path, token=viewer) for path in ("jobs", "jobs/j", "jobs?fields=name,hook_url", "jobs/j/versions", "jobs:export")]
        texts += [self.api("POST", "plans", {"jobs": [one]}, viewer) for one in (job, {**job, "description": "new"})]
        texts += [self.api("GET", "audit"), self.api("GET", f"executions/{run}"), self.node.get("/metrics")]
        self.assertEqual([answer.status for answer in texts], [200] * len(texts))
        for text in [self.node.log(), *(answer.body.decode() for answer in texts)]:
            for secret in (url[6:], new[6:], SECRET):
                self.assertNotIn(secret, text)
        self.assertIn(f"hook:{self.job('j')['id']}", self.node.log())
        self.assertEqual(self.api("GET", "jobs/j", token=self.token("o", "operator")).json["hook_url"], new)

    def test_no_url_reaches_a_log(self):
        path = self.file("j.yaml", "{name: j, command: 'true', hook: true}")
        for form in ("table", "json"):
            for words in (("apply", "-f", path), ("diff", "-f", path), ("disable", "j"), ("delete", "j"), ("import", "-f", path), ("delete", "j")):
                self.assertNotIn("/hook/", "".join(self.ctl("job", *words, "-o", form)), words)
        path = self.file("p.yaml", "{name: p, schedule: '@daily', ping: {grace: 5m}}")
        self.assertNotIn("/ping/", self.out("job", "apply", "-f", path, "--source", "git"))
        self.assertIn("/ping/", self.out("job", "disable", "p"), "scripts for released versions read it")

    def test_the_author_is_warned(self):
        path = self.file("j.yaml", "[{name: j, command: 'true', hook: true}, {name: child, command: 'true', depends_on: [j]}]")
        self.assertIn("events of the hook of j do not start this job", self.ctl("job", "apply", "-f", path)[1])
        self.assertIn("do not start the jobs that depend", self.ctl("job", "update", "j", "--hook-key", "k")[1])
        self.assertEqual(self.ctl("job", "update", "j", "--hook=false")[1].count("stops working"), 1)
        self.assertEqual(self.ctl("job", "rollback", "j", "1")[1].count("gets a new URL"), 1)
        self.assertIn("name it .yaml", self.err("job", "apply", "-f", self.file("j.json", "name: j"), code=USAGE))

    def test_flags_and_files(self):
        self.secret()
        created = self.out("job", "create", "--name", "j", "--command", "true", "--param", "p", "--hook-param", "p=/p", "--hook-filter", "/a=1",
                           "--hook-secret", "${var:HOOK}", "--hook-key", "k")
        url = self.job("j")["hook_url"]
        self.assertIn("`chronosctl job get j`", created)
        self.assertIn(f"http://{self.node.address()}{url}", self.out("job", "get", "j"))
        self.assertEqual(json.loads(self.out("job", "get", "j", "-o", "json"))["hook_url"], f"http://{self.node.address()}{url}")
        self.assertEqual(self.job("j")["hook"], {**SIGNED, "filter": {"/a": "1"}, "params": {"p": "/p"}, "in_order": True, "key": "k"})
        self.ctl("job", "update", "j", "--hook", "--hook-secret", "", "--remove-hook-filter", "/a")
        self.assertEqual(self.job("j")["hook"], {"params": {"p": "/p"}, "in_order": True, "key": "k"})
        plain, warning = self.ctl("job", "export")
        self.assertNotIn(url, plain)
        self.assertIn("--hook-urls keeps it", warning)
        plain, whole = self.file("plain.yaml", plain), self.file("whole.yaml", self.out("job", "export", "--hook-urls"))
        self.ctl("validate", whole)
        self.ctl("job", "diff", "-f", plain)
        for path in (whole, plain):
            self.ctl("job", "delete", "j")
            shown = self.out("job", "import", "-f", path)
            self.assertEqual(self.job("j")["hook_url"] == url, path == whole)
            self.assertEqual("new hook URL" in shown, path == plain)
        self.ctl("job", "delete", "j")
        self.server = self.node.address()
        self.assertIn("/hook/", self.on_a_terminal("job", "apply", "-f", plain, environment={"CHRONOS_TOKEN": ROOT_TOKEN}).decode())
        self.ctl("job", "update", "j", "--hook=false")
        self.ctl("job", "renew-hook-url", "j", code=REFUSED)


if __name__ == "__main__":
    unittest.main()
