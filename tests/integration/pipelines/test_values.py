# ctest: tier=ci once
"""Parameters and outputs in commands, webhooks and a plugin in its own process, on a node and on a host. The tests of SQL, MQTT,
containers and users have the cases for those."""
import json
import os
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree
from urllib.parse import parse_qs, unquote, urlsplit

from support.agents import LISTENS
from support.fleet import Fleet
from support.harness import ROOT, Node, Receiver, TestCase, wait_for
from support.values import NASTY, Steps

SECRET = "open-sesame-4711"
ANSWER = ('\ufeff { "skip": [1, "]}\\"", {"a": null}], "data" : {"id": 12345678901234567890, "a/b": [true, { "x": 1.50 }], "text": %s},'
          ' "none": null, "top": -1e3, "nul": "a\\u0000b"}' % json.dumps(NASTY)).encode()
LONG_LIST = json.dumps([{"who": f"c{number}", "note": "x" * ((4 << 20) // 5 - 32)} for number in range(5)])
WRITE = 'printf "text<<END\\n%s\\nEND\\n" "$CHRONOS_PARAM_TEXT" >>"$CHRONOS_OUTPUTS"'


def released_executor():
    """An executor of ABI 1.0 as "old", with rubbish in the members of its result that hosts did not read."""
    text = (ROOT / "tests/abi/v0.2.0/executor.c").read_text().replace('"hello"', '"old"').replace("executor_hello", "executor_old")
    before, call, after = text.partition("host->complete(")
    return before + "result.attributes = (void *)8; result.n_attributes = 1; " + call + after


class ValuesTest(TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        plugin, old, template = folder + "/executor_hello.so", folder + "/executor_old.so", (ROOT / "sdk/templates/executor/executor_hello.c").read_text()
        for path, headers, source in (plugin, "sdk/include", template), (old, "tests/abi/v0.2.0", released_executor()):
            subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-I{ROOT}/{headers}", "-o", path, "-xc", "-"], input=source, text=True, check=True)
        cls.receiver = cls.enterClassContext(Receiver(lambda path, nth: (200, {}, b"ok" if path == "/plain" else ANSWER)))
        cls.node = cls.enterClassContext(Node(LISTENS + f"plugins: {{load: [{{path: {plugin}}}, {{path: {old}}}]}}\nexecutors: {{hello: {{}}, old: {{}}}}\n",
                                              environment={"SECRET": SECRET, "TRAP": '${param:text}"'}))
        cls.fleet = cls.enterClassContext(Fleet(cls.node))
        cls.fleet.add("web-1")
        cls.steps = Steps(cls.node)

    def sent(self, given=None, **config):
        run = self.steps.run("http", {"url": self.receiver.url, **config}, given or {"text": NASTY})
        self.assertEqual(run["status"], "success", run)
        _, target, headers, body = self.receiver.received[-1]
        return target, headers, body.decode()

    def failure(self, run):
        self.assertEqual((run["status"], run.get("outputs")), ("failed", None), run)
        return run["error"]

    def written(self, text, **fields):
        return self.steps.run("shell", {"command": 'cat >"$CHRONOS_OUTPUTS"', "stdin": text}, **{"outputs": ["a"], **fields})

    def test_a_command_gets_values_as_they_are(self):
        config = {"command": 'printf "%s|" "$CHRONOS_PARAM_TEXT" "$COPY" "$CHRONOS_PARAM_N"', "env": {"COPY": "${param:text}$${param:text}"}}
        run = self.steps.run("shell", config, {"text": NASTY, "n": 5})
        self.assertEqual(run["output"], f"{NASTY}|{NASTY}${{param:text}}|5|")

    def test_a_request_keeps_its_structure(self):
        target, headers, body = self.sent({"text": NASTY, "n": 5, "tree": {"a": [NASTY]}, "digits": "12"},
                                          url=self.receiver.url + "/a/${param:text}/{{.Attempt}}?q=${param:text}&r=1", headers={"X-Text": "<${param:text}>"},
                                          body='{"in": "${param:text}", "out": ${param:text}, "n": ${param:n}, "tree": ${param:tree}, "digits": ${param:digits},'
                                               ' "own": {{.Attempt}}, "trap": "${env:TRAP}"}')
        url = urlsplit(target)
        self.assertEqual(([unquote(part) for part in url.path.split("/")], parse_qs(url.query)), (["", "a", NASTY, "1"], {"q": [NASTY], "r": ["1"]}))
        self.assertEqual(headers["X-Text"].encode("latin-1").decode(), "<" + "".join(c if c >= " " else " " for c in NASTY) + ">")
        self.assertEqual(json.loads(body), {"in": NASTY, "out": NASTY, "n": 5, "tree": {"a": [NASTY]}, "digits": "12", "own": 1, "trap": '${param:text}"'})

    def test_other_bodies(self):
        form = self.sent(headers={"content-type": "application/x-www-form-urlencoded"}, body="a=${param:text}&b=1")[2]
        self.assertEqual(parse_qs(form), {"a": [NASTY], "b": ["1"]})
        element = xml.etree.ElementTree.fromstring(self.sent(headers={"Content-Type": "text/xml"}, body='<a b="${param:text}">${param:text}</a>')[2])
        self.assertEqual((element.get("b"), element.text), (NASTY, NASTY))
        self.assertEqual(json.loads(self.sent(body="[${param:text}, 1]")[2]), [NASTY, 1])
        self.assertEqual(self.sent({"a": "{", "b": "{.JobID}}"}, body="x ${param:a}${param:b} {${param:b}")[2], "x {{.JobID}} {{.JobID}}")

    def test_a_value_cannot_leave_its_segment(self):
        before = len(self.receiver.received)
        for path, value in ("/a/${param:x}/b", ".."), ("/a/.${param:x}", "."), ("/a/${param:x}?b", ""):
            self.assertIn("segment of the path", self.failure(self.steps.run("http", {"url": self.receiver.url + path}, {"x": value})))
        self.assertEqual(len(self.receiver.received), before)
        self.assertEqual(self.sent({"x": ".."}, url=self.receiver.url + "/a${param:x}?b=/${param:x}")[0], "/a..?b=/..")

    def test_references_are_not_masked(self):
        config = {"url": self.receiver.url + "/?token=${param:x}", "headers": {"Cookie": "id=${param:x}"}, "auth": {"type": "bearer", "token": "${param:x}"},
                  "body": '{"password": ${param:x}, "api_key": "${param:x}"}'}
        self.assertEqual(self.steps.create("http", config, {"x": ""})["config"], config)
        self.assertEqual(self.sent({"x": "a\nb"}, **config)[1]["Authorization"], "Bearer a b")

    def test_refused_places(self):
        url, x = self.receiver.url, "${param:x}"
        for executor, config, field in (
                ("shell", {"command": "echo " + x}, "command"), ("shell", {"argv": [x]}, "argv/0"), ("shell", {"command": "sh", "stdin": x}, "stdin"),
                ("shell", {"argv": ["echo", x]}, "argv/1"), ("shell", {"command": ":", "cwd": "/" + x}, "cwd"),
                ("shell", {"command": ":", "env": {x: "a"}}, "env/" + x), ("http", {"url": url + x}, "url"), ("http", {"url": "${env:SECRET}" + x}, "url"),
                ("http", {"url": url, "headers": {"host": x}}, "headers/host"), ("http", {"url": url, "tls": {"ca_file": "/" + x}}, "tls/ca_file"),
                ("http", {"url": url, "body": x, "headers": {"Content-Type": "multipart/form-data; boundary=b"}}, "body")):
            answer = self.node.post("/api/v1/jobs", {"name": "refused", "schedule": "@manually", "params": {"x": {"default": "a"}}, "executor": executor, "config": config})
            self.problem(answer, 422, "INVALID", field="/config/" + field)
            if field.startswith(("command", "argv", "stdin")):
                self.assertIn("use $CHRONOS_PARAM_NAME, or env for an output", json.dumps(answer.json))

    def test_references_are_text_until_a_job_above_declares_a_value(self):
        first = self.steps.create("shell", {"command": ":"}, name="late")
        self.steps.below(first, "shell", {"command": 'echo "$A"', "env": {"A": "${output:late.a}"}}, name="late-env",
                         ignore_advice=["reference_stays_text"])
        self.steps.below(first, "shell", {"command": "echo '${param:x}'"}, name="late-command")
        runs = self.steps.round(first, "late-env", "late-command")
        self.assertEqual([run["output"] for run in runs], ["${output:late.a}\n", "${param:x}\n"])
        self.assertEqual(self.node.patch("/api/v1/jobs/late", {"outputs": ["a"], "config": {"command": 'echo a=1 >"$CHRONOS_OUTPUTS"'}}).status, 200)
        env, command = self.steps.round(first, "late-env", "late-command")
        self.assertEqual(env["output"], "1\n")
        self.assertIn("command: a parameter or output here", self.failure(command))

    def test_the_file_of_outputs(self):
        run = self.written("\ufeffa=x=<<y\r\n\nother=1\na=x=<<y\r\nb<<E\n1\n\nE \nE\nc=", outputs=["a", "b", "c"])
        self.assertEqual(run["outputs"], {"a": "x=<<y", "b": "1\n\nE ", "c": ""})
        self.assertEqual(len(self.written("a=" + "x" * 16380)["outputs"]["a"]), 16380)
        for text, words in (("b=1", "output a is missing"), ("a=1\nrest", "line 2 of $CHRONOS_OUTPUTS"), ("a<<E\n1", "last line is missing"),
                            ("a=1\nA=2", "line 2 of $CHRONOS_OUTPUTS gives an output a second"), ("a=1\na<<E\n2\nE", "second, different value"),
                            ("a=" + "x" * 16381, "larger than 16 KiB")):
            self.assertIn(words, self.failure(self.written(text)))
        huge = self.steps.run("shell", {"command": '{ echo a=1; yes "" | head -c 5000000; } >"$CHRONOS_OUTPUTS"'}, outputs=["a"])
        self.assertIn("larger than 4 MiB", self.failure(huge))

    def test_the_file_is_private_and_goes_with_the_run(self):
        run = self.steps.run("shell", {"command": 'stat -c %a "$CHRONOS_OUTPUTS"; echo "a=$CHRONOS_OUTPUTS" >>"$CHRONOS_OUTPUTS"'}, outputs=["a"])
        self.assertEqual((run["output"], os.path.exists(run["outputs"]["a"])), ("600\n", False))
        self.assertEqual(self.steps.run("shell", {"command": "echo ${CHRONOS_OUTPUTS-none}"})["output"], "none\n")

    def test_a_link_or_fifo_in_the_place_of_the_file_is_not_read(self):
        other = self.fleet.folder / "other"
        other.write_text("a=1")
        for make in f"ln -s {other}", "mkfifo":
            run = self.steps.run("shell", {"command": f'rm "$CHRONOS_OUTPUTS"; {make} "$CHRONOS_OUTPUTS"; printf %s "$CHRONOS_OUTPUTS"'}, outputs=["a"])
            self.assertIn("output a is missing", self.failure(run))
            self.assertEqual((os.path.lexists(run["output"]), other.exists()), (False, True))

    def test_what_is_not_published(self):
        for command, words in (('printf "a=1\\nrest/of/it" >"$CHRONOS_OUTPUTS"; exit 1', "code 1"), ('printf "a=\\377" >"$CHRONOS_OUTPUTS"', "not UTF-8"),
                               ('echo "a=<$S>" >"$CHRONOS_OUTPUTS"', "output a contains a secret"), ('echo "a=<$S>" >"$CHRONOS_OUTPUTS"; exit 1', "code 1")):
            run = self.steps.run("shell", {"command": command, "env": {"S": "${env:SECRET}"}}, outputs=["a"])
            self.assertIn(words, self.failure(run))
            self.assertNotIn(SECRET, json.dumps(run))

    def test_a_failure_has_the_outputs_that_it_wrote(self):
        for placement in None, {"hosts": ["web-1"]}:
            run = self.steps.run("shell", {"command": 'echo a=1 >"$CHRONOS_OUTPUTS"; exit 1'}, outputs=["a", "b"], placement=placement)
            self.assertEqual((run["status"], run["outputs"], run["exit_code"]), ("failed", {"a": "1"}, 1))
        run = self.steps.run("http", {"url": self.receiver.url}, outputs={"gone": "/data/gone", "top": "/top"})
        self.assertEqual((run["status"], run["outputs"]), ("failed", {"top": "-1e3"}))

    def test_optional_outputs_of_a_webhook(self):
        run = self.steps.run("http", {"url": self.receiver.url}, outputs={"gone?": "/data/gone", "none?": "/none", "top?": "/top"})
        self.assertEqual((run["status"], run["outputs"]), ("success", {"top": "-1e3"}))

    def test_a_default_is_escaped_and_may_be_a_secret(self):
        first = self.steps.create("shell", {"command": ":"}, outputs=["a?"])
        key = f"output:{first['name']}.a"
        user = self.steps.below(first, "http", {"url": f"{self.receiver.url}/${{{key}:-x/y}}", "body": f"[${{{key}:-0}}, ${{{key}:-no, none}}, ${{{key}:-}}]",
                                                "auth": {"type": "bearer", "token": f"${{{key}:-hunter2}}"}})
        self.assertNotIn("hunter2", json.dumps(user))
        self.steps.round(first, user["name"])
        _, target, headers, body = self.receiver.received[-1]
        self.assertEqual((target, headers["Authorization"], json.loads(body)), ("/x%2Fy", "Bearer hunter2", [0, "no, none", ""]))

    def test_outputs_of_a_webhook(self):
        first = self.steps.create("http", {"url": self.receiver.url}, outputs={"id": "/data/id", "text": "/data/text", "tree": "/data/a~1b/1", "yes": "/data/a~1b/0"})
        body = "[%s]" % ", ".join(f"${{output:{first['name']}.{name}}}" for name in ("id", "text", "tree", "yes"))
        [run] = self.steps.round(first, self.steps.below(first, "http", {"url": self.receiver.url, "body": body})["name"])
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(json.loads(self.receiver.received[-1][3]), [12345678901234567890, NASTY, {"x": 1.5}, True])
        self.assertEqual(self.steps.run("http", {"url": self.receiver.url}, outputs={"top": "/top"})["outputs"], {"top": "-1e3"})
        for path, pointer, words in ("/", "/data/gone", "nothing"), ("/", "/none", "null"), ("/", "/nul", "NUL"), ("/plain", "/a", "not JSON"):
            self.assertRegex(self.failure(self.steps.run("http", {"url": self.receiver.url + path}, outputs={"a": pointer})), f"output a is missing.*{words}")

    def test_an_output_that_the_round_lacks(self):
        first = self.steps.create("shell", {"command": "exit 1"}, outputs=["a"])
        for placement in None, {"hosts": ["web-1"]}:
            self.steps.below(first, "shell", {"command": ":", "env": {"A": f"${{output:{first['name']}.a}}"}}, name=f"lacks-{bool(placement)}".lower(),
                             depends_on=[{"job": first["name"], "on": "any"}], placement=placement)
        for run in self.steps.round(first, "lacks-false", "lacks-true"):
            self.assertIn(f"no output {first['name']}.a", self.failure(run))
            [answer] = self.steps.node.get(f"/api/v1/jobs/{run['job_id']}/explain?at={run['scheduled_time']}").json["answers"]
            self.assertIn(f"no output {first['name']}.a", answer["detail"])

    def test_a_run_gets_more_than_half_a_mebibyte_of_outputs(self):
        write, chain = {"command": 'printf a=%016000d 0 >"$CHRONOS_OUTPUTS"'}, []
        for _ in range(33):
            chain.append(self.steps.below(chain[-1], "shell", write, outputs=["a"]) if chain else self.steps.create("shell", write, outputs=["a"]))
        user = self.steps.below(chain[-1], "shell", {"command": "env | sed -n 's/^PART_[0-9]*=//p' | tr -d '\\n' | wc -c",
                                                     "env": {f"PART_{i}": f"${{output:{job['name']}.a}}" for i, job in enumerate(chain)}})
        self.assertEqual(self.steps.round(chain[0], user["name"])[0]["output"], "528000\n")

    def test_an_inherited_value_must_fit_the_own_declaration(self):
        first = self.steps.create("shell", {"command": ":"}, {"region": "mars"})
        below = self.steps.below(first, "shell", {"command": ":"}, params={"region": {"choices": ["eu"], "default": "eu"}})
        self.assertIn('"region"', self.failure(self.steps.round(first, below["name"])[0]))

    def test_a_plugin_in_its_own_process(self):
        run = self.steps.run("hello", {"name": "${param:x}"}, {"x": '"${env:SECRET}" $(a)'}, outputs=["greeting"])
        self.assertEqual(run["outputs"], {"greeting": f'Hello, "${{env:SECRET}}" $(a)! This is run {run["id"]}.'})
        self.assertIn("output other is missing", self.failure(self.steps.run("hello", {}, outputs=["other"])))

    def test_from_a_host_to_a_node_and_back(self):
        host = {"hosts": ["web-1"]}
        trace = '; echo "$TRACEPARENT" | cut -d- -f2'
        first = self.steps.create("shell", {"command": WRITE + '; printf "big=%015000d" 0 >>"$CHRONOS_OUTPUTS"' + trace}, {"text": NASTY},
                                  outputs=["text", "big"], placement=host)
        second = self.steps.below(first, "shell", {"command": 'printf "copy<<END\\n%s\\nEND" "$A" >"$CHRONOS_OUTPUTS"' + trace,
                                                   "env": {"A": f"${{output:{first['name']}.text}}"}}, outputs=["copy"])
        third = self.steps.below(second, "shell", {"command": 'printf %s "$CHRONOS_PARAM_TEXT$A$CHRONOS_NODE_ID"' + trace,
                                                   "env": {"A": f"${{output:{second['name']}.copy}}"}}, placement=host)
        runs = self.steps.round(first, first["name"], second["name"], third["name"])
        self.assertEqual(runs[0]["outputs"], {"text": NASTY, "big": "0" * 15000})
        self.assertRegex(runs[0]["output"], "^[0-9a-f]{32}\n$")
        self.assertEqual([run["output"] for run in runs[1:]], [runs[0]["output"], 2 * NASTY + "web-1" + runs[0]["output"]])

    def test_outputs_outlive_the_agent(self):
        gate, agent = self.fleet.folder / "go", self.fleet.agents["web-1"]
        os.mkfifo(gate)
        run = self.steps.trigger(self.steps.create("shell", {"command": f'cat {gate} >"$CHRONOS_OUTPUTS"'}, outputs=["a"], placement={"hosts": ["web-1"]}))
        wait_for(lambda: self.node.execution(run)["status"] == "running", "the run")
        agent.kill9()
        gate.write_text("a=1")
        agent.start()
        self.assertEqual(self.node.ended(run).get("outputs"), {"a": "1"})

    def assert_has_items(self, run):
        """Each item of LONG_LIST has run."""
        self.assertEqual(self.node.ended(run)["status"], "success")
        ended = wait_for(lambda: (found := self.node.get(f"/api/v1/rounds/{run}").json)["completed_at"] and found, "the end of the round")
        self.assertEqual(ended["items"]["counts"], {"success": 5})

    def list_source(self, executor, config, **fields):
        source = self.steps.create(executor, config, **fields)
        self.steps.below(source, "shell", {"command": "true"}, params=["who"], each=f"${{output:{source['name']}.list}}")
        return source

    def test_a_webhook_gives_a_list_of_four_mebibytes(self):
        url = self.enterContext(Receiver(lambda path, nth: (200, {}, f'{{"data": {LONG_LIST}}}'.encode()))).url
        self.assert_has_items(self.steps.trigger(self.list_source("http", {"url": url}, outputs={"list": "/data"})))

    def test_a_list_of_four_mebibytes_outlives_the_daemon(self):
        self.node = self.enterContext(Node(LISTENS))  # a new start changes its ports
        self.steps, fleet = Steps(self.node), self.enterContext(Fleet(self.node))
        fleet.add("web-1")
        for name, daemon, placement in ("agent", fleet.agents["web-1"], {"hosts": ["web-1"]}), ("node", self.node, None):
            with self.subTest(name):
                gate = fleet.folder / name
                os.mkfifo(gate)
                run = self.steps.trigger(self.list_source("shell", {"command": f'cat {gate} >"$CHRONOS_OUTPUTS"'}, outputs=["list"], placement=placement))
                with gate.open("w") as writer:  # it opens once the command runs
                    daemon.kill9()
                    writer.write(f"list={LONG_LIST}")
                daemon.start()
                self.assert_has_items(run)

    def test_several_commands_get_large_arrays_at_once(self):
        """Their orders are larger than COPIED_ORDER_MAX, and small ones lie between them."""
        url = self.enterContext(Receiver(lambda path, nth: (200, {}, json.dumps({"text": "x" * 15000}).encode()))).url
        source = self.steps.create("shell", {"command": '{ echo "list<<END"; seq 60; echo END; } >"$CHRONOS_OUTPUTS"'}, outputs=["list"])
        each = self.steps.below(source, "http", {"url": url}, params=["who"], each=f"${{output:{source['name']}.list}}", outputs={"text": "/text"})
        large = {"command": 'tr -cd x <"$TEXTS" | wc -c', "input_files": {"TEXTS": f"${{output:{each['name']}.text}}"}}
        names = [self.steps.below(each, "shell", config, gather=True)["name"] for config in [large, {"command": "echo small"}] * 3]
        self.assertEqual([run["output"] for run in self.steps.round(source, *names)], ["900000\n", "small\n"] * 3)

    def test_an_input_file_is_private_and_goes_with_the_run(self):
        config = {"command": 'stat -c %a "$ROWS"; echo "$ROWS"; cat "$ROWS"', "input_files": {"ROWS": "${param:text}"}}
        mode, path, text = self.steps.run("shell", config, {"text": NASTY})["output"].split("\n", 2)
        self.assertEqual((mode[-1], text), ("0", NASTY))
        wait_for(lambda: not os.path.exists(path), "the removal")

    def test_skip_exit_codes_need_no_outputs_and_no_retry(self):
        for placement in None, {"hosts": ["web-1"]}:
            run = self.steps.run("shell", {"command": "exit 3"}, skip_exit_codes=[3], outputs=["a"], placement=placement, retry_policy={"max_attempts": 3})
            self.assertEqual((run["status"], run["reason"], run["exit_code"], run.get("error"), len(run["attempts"])), ("success", "skips_rest", 3, None, 1))
        self.assertEqual(self.steps.run("shell", {"command": "exit 4"}, skip_exit_codes=[3])["status"], "failed")

    def test_skip_exit_codes_are_those_of_the_version_that_runs(self):
        for placement in None, {"hosts": ["web-1"]}:
            run = self.steps.run("shell", {"command": "exit 3"}, skip_exit_codes=[3], placement=placement)
            self.assertEqual(self.node.patch(f"/api/v1/jobs/{run['job_id']}", {"skip_exit_codes": None}).status, 200)
            replay = self.node.ended(self.node.post(f"/api/v1/executions/{run['id']}/replay").json["id"])
            self.assertEqual((replay["status"], replay["reason"]), ("success", "skips_rest"))

    def test_a_plugin_of_a_release(self):
        run = self.steps.run("old", {"name": "${param:x}"}, {"x": "${env:SECRET}"})
        self.assertIn("Hello, ${env:SECRET}!", run["output"])
        self.assertIn("output greeting is missing", self.failure(self.steps.run("old", {}, outputs=["greeting"])))

    def test_an_autonomous_job_has_its_defaults(self):
        job = self.steps.create("shell", {"command": 'printf %s "$A"; exit 3', "env": {"A": "${param:text}"}}, params={"text": {"default": NASTY}},
                                skip_exit_codes=[3], schedule="@every 1s", placement={"hosts": ["web-1"]}, autonomous=True,
                                ignore_advice=["reference_stays_text", "value_not_expanded"])
        self.addCleanup(self.node.delete, f"/api/v1/jobs/{job['id']}")
        run = self.steps.ended(job["name"], lambda run: run["status"] != "skipped")
        self.assertEqual((run["status"], run["reason"], run["output"]), ("success", "skips_rest", NASTY))


if __name__ == "__main__":
    unittest.main()
