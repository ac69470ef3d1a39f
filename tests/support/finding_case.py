"""Looks for a finding in each client: the API, `status` and its JSON, the page and the reports, for three tokens.

The jobs of a case belong to the team `ours`. The team `theirs` has no job, and so sees only what concerns everybody."""
import contextlib
import http.server
import json
import os
import re
import subprocess
import threading
import unittest

from support.browser import Browser
from support.findings import of_kind
from support.harness import DEADLINE_S, ROOT, Receiver, rfc3339, wait_for

ROOT_TOKEN = "chr_" + "0" * 60
OURS = {"team": "ours"}
EVERYBODY, OWNERS, ADMINISTRATORS = ("root", "ours", "theirs"), ("root", "ours"), ("root",)
SEVERITIES = ["problem", "warning", "note", "ok"]
TABLE = (ROOT / "core/node/views/findings/kinds.c").read_text()
KINDS = {name: severity.lower() for name, severity in re.findall(r'\.name = "(\w+)", \.severity = SEVERITY_(\w+)', TABLE)}


@contextlib.contextmanager
def page_address(node, headers):
    """Passes the requests of the browser to the node, one at a time and without streams, as a node of the world needs it."""
    lock, is_open = threading.Lock(), [True]

    class Relay(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            with lock:
                if not is_open or self.path.startswith("/api/v1/events"):
                    self.send_error(503)
                    return
                answer = node.request("GET", self.path, None, {**headers, "Accept": self.headers["Accept"], "Accept-Encoding": "identity"})
            self.send_response_only(answer.status)
            self.send_header("Content-Type", answer.headers["Content-Type"])
            self.end_headers()
            with contextlib.suppress(ConnectionError):  # the browser has left the page
                self.wfile.write(answer.body)

        def log_message(self, *ignored):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/"
        finally:
            with lock:
                is_open.clear()
            server.shutdown()


class FindingCase(unittest.TestCase):
    """A subclass sets `node`, which requires ROOT_TOKEN, and calls `make_readers`. Its test of a kind has the name test_KIND."""

    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser())

    def api(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else None

    def job(self, name="backup", command="true", **fields):
        defaults = {"retry_policy": {"max_attempts": 1}} | ({} if "depends_on" in fields else {"schedule": "@manually"})
        return self.node.create(name=name, command=command, tags=OURS, **defaults | fields)

    def run_job(self, name="backup"):
        return self.node.ended(self.node.trigger(name)["id"])

    def make_readers(self):
        self.kind = self._testMethodName.removeprefix("test_")
        self.receiver = self.enterContext(Receiver())
        self.tokens = {"root": ROOT_TOKEN}
        for team in EVERYBODY[1:]:
            self.tokens[team] = self.api("POST", "tokens", {"name": team, "role": "viewer", "tags": {"team": team}})["token"]

    def pass_time(self):
        """Lets some seconds pass on the node's clock."""
        raise NotImplementedError

    def status(self, reader, *words):
        environment = {"PATH": os.environ["PATH"], "CHRONOS_TOKEN": self.tokens[reader], **self.node.clock.environment}
        return subprocess.run([self.node.clock.programs / "bin/chronosctl", "--server", self.node.address(), "status", "--check", *words],
                              env=environment, capture_output=True, text=True, timeout=DEADLINE_S)

    def is_shown(self, words, readers=OWNERS):
        """The finding of this test's kind has these words for these readers, and the others do not get it."""
        wait_for(lambda: any(words in one["text"] for one in of_kind(self.node, self.kind)), f"a finding with {words!r}")
        for reader in EVERYBODY:
            with self.subTest(reader=reader):
                self.check_clients(reader, words, reader in readers)

    def check_clients(self, reader, words, is_expected):
        headers = {"Authorization": f"Bearer {self.tokens[reader]}"}
        attention = self.node.request("GET", "/api/v1/attention", None, headers).json
        verdict = attention["verdict"]
        self.assertEqual([one["severity"] for one in of_kind(attention, self.kind) if words in one["text"]], [KINDS[self.kind]] * is_expected)
        self.assertEqual(verdict["severity"], min([one["severity"] for one in attention["findings"]] + ["ok"], key=SEVERITIES.index))
        self.assertEqual(verdict["headline"] == "No problems", verdict["severity"] in ("note", "ok"))
        if verdict["severity"] != "problem":
            self.assertNotIn("attention", verdict["headline"])
        self.assertEqual(words in json.dumps(attention, ensure_ascii=False), is_expected)

        text, values = self.status(reader), json.loads(self.status(reader, "-o", "json").stdout)
        self.assertEqual(text.returncode, 4 if verdict["severity"] == "problem" else 0, text)
        self.assertTrue(text.stdout.startswith(f"{verdict['headline']} ("), text)
        self.assertEqual(words in text.stdout, is_expected, text)
        self.assertEqual((values["verdict"], [one["text"] for one in of_kind(values, self.kind)]), (verdict, [one["text"] for one in of_kind(attention, self.kind)]))

        if is_expected:  # the page has nothing but this response
            self.check_page(headers, verdict["headline"] if attention["counts"]["jobs"] else "", words)

    def check_page(self, headers, headline, words):
        with page_address(self.node, headers) as address:
            self.browser.open(address)
            is_there = "const text = document.querySelector('main')?.innerText.toLowerCase(); return [...arguments].every((one) => text?.includes(one))"
            self.assertTrue(self.browser.until(is_there, headline.lower(), words.lower()), self.browser.text())
            self.browser.open("about:blank")

    def is_reported(self, lines, readers=OWNERS):
        """The next daily report of these readers matches this pattern, and that of the others does not."""
        at = rfc3339(self.node.clock.now() + 90)[11:16]
        for reader in EVERYBODY:
            self.api("PUT", f"notifiers/report-{reader}", {"webhook": {"url": f"{self.receiver.url}/{reader}"}, "on": ["report"], "report_at": at,
                                                          "timezone": "UTC", "tags": {} if reader == "root" else {"team": reader}})

        def reports():
            self.pass_time()
            found = {path[1:]: json.loads(body)["text"] for _, path, _, body in self.receiver.received if path[1:] in EVERYBODY}
            return len(found) == len(EVERYBODY) and found
        found = wait_for(reports, "the reports")
        self.assertEqual([reader for reader in EVERYBODY if re.search(lines, found[reader])], list(readers), found)
