# ctest: tier=main
"""What readers see of users' text: no secret after colours are dropped, and no character that controls or reorders."""
import json
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import Receiver, wait_for

SECRET = "shop-0123456789"
COLOURED = r'''printf 'key: \033[1;31m%s\033[m%s\n' "${PASSWORD%%-*}" "-${PASSWORD#*-}" '''
ORDINARY = "שלום مرحبا 👩\u200d👧"


class ShownText(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.hook = self.enterContext(Receiver(lambda path, nth: (200, {}, b"")))

    def notifier(self, name, **config):
        answer = self.node.request("PUT", f"/api/v1/notifiers/{name}", {
            "on": ["failed"], "group_wait": "0s", "output": True, "executor": "http", "config": {"url": f"{self.hook.url}/{name}", "method": "POST", **config}})
        self.assertEqual(answer.status, 201, answer)

    def message(self, name):
        """As JSON without escapes for characters beyond ASCII."""
        body = wait_for(lambda: [body for _, path, _, body in self.hook.received if path == f"/{name}"], "a message")[0]
        return json.dumps(json.loads(body), ensure_ascii=False)

    def run_of(self, name, command, **fields):
        self.node.create(name=name, schedule="@manually", command=command, env={"PASSWORD": SECRET}, **fields)
        return self.node.ended(self.node.trigger(name)["id"])

    def test_no_reader_joins_a_coloured_secret(self):
        self.notifier("plain")
        self.enterContext(Fleet(self.node)).add("web-1")
        for name, fields in (("on-node", {}), ("on-host", {"placement": {"hosts": ["web-1"]}})):
            self.assertEqual(self.run_of(name, f"{COLOURED}; exit 3", **fields)["output"], "key: \x1b[1;31m********\x1b[m\n")
        self.assertEqual(self.out("search", "key:").count("key: ********"), 2)
        self.assertIn("  key: ********", self.message("plain"))

    def test_an_output_with_a_coloured_secret_is_refused(self):
        run = self.run_of("hands-on", f'{COLOURED} | sed "s/key: /line=/" >>"$CHRONOS_OUTPUTS"', outputs=["line"])
        self.assertIn("contains a secret", run["error"])

    def test_each_form_shows_control_and_direction_characters(self):
        forms = {"plain": {}, "slack": {"form": "slack"}, "teams": {"form": "teams"}, "pagerduty": {"form": "pagerduty", "routing_key": "k" * 32},
                 "template": {"body": '{"text": "{{.EventSubject}} {{.EventOutput}}"}', "headers": {"Content-Type": "application/json"}}}
        for name, config in forms.items():
            self.notifier(name, **config)
        self.node.create(name="pay", schedule="@manually", params=["account"], command=rf"printf '\033[31mno\033[m \302\2332J\a {ORDINARY}\r\n.'; exit 3")
        self.node.post("/api/v1/jobs/pay/trigger", {"params": {"account": "n-\u202e0001"}})
        for name in forms:
            text = self.message(name)
            self.assertNotRegex(text, r"[\x9b\u202e]|\\u00|\\r", name)
            self.assertIn(r"n-\\u{202e}0001", text, name)
            self.assertIn(rf"no \\u{{009b}}2J\\x07 {ORDINARY}", text, name)

    def test_escapes_do_not_make_a_message_too_large(self):
        self.notifier("plain")
        self.run_of("noisy", r"head -c 900 /dev/zero | tr '\0' '\1'; echo end; exit 3")
        output = json.loads(self.message("plain"))["events"][0]["output"]
        self.assertTrue(output.endswith(r"\x01end") and len(output) < 1200, output)

    def test_a_name_that_suggests_a_secret_gets_a_warning(self):
        def warned(**fields):
            answer = self.node.post("/api/v1/jobs?dry_run=true", {"name": "login", "schedule": "@manually", "command": "true", **fields})
            self.assertLess(answer.status, 300, answer)
            return [one.split(":")[0] for one in answer.json.get("warnings", []) if "suggests a secret" in one]
        self.assertEqual(warned(params=["password", "user", "token_file"]), ["params/password"])
        self.assertEqual(warned(params={"apiKey": {"default": ""}, "new_password": {"type": "boolean"}, "auth": {"choices": ["a", "b"]}}), ["params/apiKey"])
        self.assertEqual(warned(outputs=["token", "file"]), ["outputs/token"])


if __name__ == "__main__":
    unittest.main()
