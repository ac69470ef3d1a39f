# ctest: tier=long part=messages peers
"""Sends notifications to a real ntfy, and with XOAUTH2 to the submission service of a real Dovecot. The token server is a mock, at which
Dovecot checks each token. Needs root, so this test is part of `tests/run.sh long`."""
import http.server
import json
import ssl
import subprocess
import tempfile
import threading
import unittest
import urllib.parse
import urllib.request
from pathlib import Path

from support.ctl import DONE, RUN_FAILED, CtlCase
from support.harness import wait_for
from support.libraries import Controller, Mailbox
from support.members import free_port
from support.cases.postfix import is_listening

DOVECOT = """protocols = submission
listen = 127.0.0.1
hostname = mail.example.com
base_dir = {work}/run
state_dir = {work}/state
log_path = {work}/log
default_internal_user = daemon
default_internal_group = daemon
default_login_user = nobody
mail_location = maildir:{work}/home
ssl = required
ssl_cert = <{work}/cert.pem
ssl_key = <{work}/key.pem
auth_mechanisms = xoauth2
auth_failure_delay = 0
login_trusted_networks = 127.0.0.1
submission_relay_host = 127.0.0.1
submission_relay_port = {relay}
passdb {{
  driver = oauth2
  args = {work}/oauth2.conf
}}
userdb {{
  driver = static
  args = uid=65534 gid=65534 home={work}/home
}}
service submission-login {{
  inet_listener submission {{
    port = {port}
  }}
}}
"""
USER, SECRET = "cron@example.com", "a+secret &=x"


class Provider(http.server.BaseHTTPRequestHandler):
    """Each refresh token works once."""

    def respond(self):
        server = self.server
        if self.command == "GET":
            return (200, {"email": USER}) if self.path.partition("=")[2] in server.valid else (401, {"error": "invalid_token"})
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if form["client_secret"] != SECRET:
            return 401, {"error": "invalid_client"}
        if form["grant_type"] == "refresh_token" and form["refresh_token"] != f"refresh-{server.issued}":
            return 400, {"error": "invalid_grant"}
        server.issued += 1
        token = f"access-{server.issued}-" + "x" * 2000  # as long as those of Microsoft
        server.valid.add(token)
        return 200, {"access_token": token, "refresh_token": f"refresh-{server.issued}", "expires_in": server.lifetime}

    def do_POST(self):
        status, content = self.respond()
        body = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    def log_message(self, *ignored):
        pass


class Servers(CtlCase):
    environment = {"CHRONOS_SERVER_PUBLIC_URL": "https://cron.example.org"}

    def setUp(self):
        self.home = Path(subprocess.check_output(["sh", Path(__file__).with_suffix(".sh")], text=True).strip())
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = free_port("127.0.0.1")

    def serve(self, *words):
        process = self.enterContext(subprocess.Popen(words))
        self.addCleanup(process.terminate)
        wait_for(lambda: process.poll() is not None or is_listening(self.port), "the server to listen")
        self.assertIsNone(process.poll())

    def test_ntfy(self):
        (self.work / "ntfy.yml").write_text(f"listen-http: 127.0.0.1:{self.port}\nlog-level: warn\n")
        self.serve(self.home / "ntfy/bin/ntfy", "serve", "--config", self.work / "ntfy.yml")
        topic = f"http://127.0.0.1:{self.port}/alerts"

        def fail(name):
            self.node.create(name=name, schedule="@manually", params=["who"], command=f"echo '**{'€' * 250}'; false")
            return self.node.ended(self.node.post(f"/api/v1/jobs/{name}/trigger", {"params": {"who": "Zoë\nEmail: x"}}).json["id"])["id"]

        def messages():
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(topic + "/json?poll=1") as response:
                return [json.loads(line) for line in response]
        for i in range(8):
            fail(f"job-{i}")
        self.out("notifier", "set", "phone", "--ntfy", topic, "--last-lines", "--group-wait", "0s", "--on", "failed")
        long, = wait_for(messages, "a message")
        self.assertEqual((long["title"], long.get("attachment"), long.get("content_type")), ("8 runs failed", None, None))
        self.assertIn("The rest is too long", long["message"])
        run = fail("backup")
        short, = wait_for(lambda: messages()[1:], "a second message")
        self.assertRegex(short["title"], "(?s)backup.*Zoë.*failed")
        self.assertEqual(short["click"], f"https://cron.example.org/#/runs/{run}")
        self.out("notifier", "delete", "phone")

    def start_provider(self):
        work = self.work
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-keyout", work / "key.pem", "-out", work / "cert.pem"], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(work / "cert.pem", work / "key.pem")
        provider = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider))
        provider.socket = context.wrap_socket(provider.socket, server_side=True)
        provider.valid, provider.issued, provider.lifetime, provider.url = set(), 0, 3600, f"https://127.0.0.1:{provider.server_port}"
        threading.Thread(target=provider.serve_forever).start()
        self.addCleanup(provider.shutdown)
        return provider

    def start_dovecot(self, provider):
        """It has fixed paths below /usr, so its files lie over /usr in a mount namespace of its own."""
        work = self.work
        (work / "home").mkdir()
        work.chmod(0o755)
        (work / "home").chmod(0o777)
        relay = Controller(Mailbox(work / "relay"), "127.0.0.1", free_port("127.0.0.1"), server_hostname="relay.example.com")
        relay.start()
        self.addCleanup(relay.stop)
        (work / "dovecot.conf").write_text(DOVECOT.format(work=work, port=self.port, relay=relay.port))
        (work / "oauth2.conf").write_text(f"tokeninfo_url = {provider.url}/info?token=\ntls_ca_cert_file = {work}/cert.pem\n")
        self.serve("unshare", "--mount", "sh", "-c", 'mount -t overlay -o "lowerdir=$0/usr:/usr" overlay /usr && exec /usr/sbin/dovecot -F -c "$1"',
                   self.home, work / "dovecot.conf")

    def test_xoauth2(self):
        provider = self.start_provider()
        self.start_dovecot(provider)

        def send(code=DONE, user=USER, **more):
            oauth = {"token_url": provider.url + "/token", "client_id": "chronos", "client_secret": SECRET, **more}
            config = {"host": "127.0.0.1", "port": self.port, "ca_file": str(self.work / "cert.pem"), "from": USER, "user": user, "oauth": oauth}
            self.out("notifier", "set", "mail", "--email", "ops@example.org", "--config", json.dumps(config))
            printed = "".join(self.ctl("notifier", "test", "mail", "--wait", code=code))
            self.assertNotRegex(printed + self.out("notifier", "get", "mail") + self.node.log(), r"access-\d|refresh-\d|a\+secret")
            self.out("notifier", "delete", "mail")
            return printed
        for is_revoked, lifetime, issued in ((False, 3600, 1), (False, 3600, 1), (True, 0, 2), (False, 3600, 3)):
            provider.lifetime, provider.valid = lifetime, set() if is_revoked else provider.valid
            send(refresh_token="refresh-0")
            self.assertEqual(provider.issued, issued)
        send()
        self.assertEqual(["sample failed" in mail.read_text() for mail in self.work.glob("relay/new/*")], [True] * 5)
        self.assertIn("method=XOAUTH2", (self.work / "log").read_text())
        self.assertIn("oauth.client_secret", send(RUN_FAILED, client_secret="mistaken"))
        self.assertIn("oauth.refresh_token", send(RUN_FAILED, refresh_token="outdated"))
        self.assertIn("check user", send(RUN_FAILED, user="other@example.com"))


if __name__ == "__main__":
    unittest.main()
