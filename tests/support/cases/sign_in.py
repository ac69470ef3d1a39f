"""The part of integration/access/test_sign_in.py that other tests use too."""
import html
import http.client
import http.server
import json
import os
import re
import signal
import subprocess
from urllib.parse import urlencode, urljoin, urlsplit

from support.harness import BUILD, DEADLINE_S, ROOT, Node, TestCase, wait_for

IDENTITY = ROOT / "tests" / "identity"
CTL = BUILD / "bin" / "chronosctl"
SANITIZERS = {k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}
SESSION, OIDC, PROXY = "/api/v1/session", "/api/v1/session/oidc", "/api/v1/session/proxy"
CLIENT = {"client_id": "chronos", "client_secret": "a secret: with + signs"}
PROXY_SECRET = "the-secret-that-only-the-proxy-knows"


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def user_line(name, password, role):
    done = subprocess.run([CTL, "token", "password", name, "--role", role], input=password + "\n", capture_output=True, text=True,
                          env={"PATH": os.environ["PATH"], **SANITIZERS}, timeout=DEADLINE_S)
    assert done.returncode == 0 and re.fullmatch(rf"    {name}: {{password_hash: \$y\$\S+, role: {role}}}\n", done.stdout), done
    return done.stdout


def hang_up(node, expected="configuration reloaded"):
    count = node.log().count(expected)
    node.process.send_signal(signal.SIGHUP)
    wait_for(lambda: node.log().count(expected) > count, f'"{expected}" in the log')


class Provider:
    """oidc-provider on loopback."""

    def __init__(self, algorithm, port, redirects):
        package = subprocess.run(["sh", IDENTITY / "install.sh"], capture_output=True, text=True, check=True).stdout.strip()
        older = int(subprocess.run(["node", "--version"], capture_output=True, text=True).stdout[1:].split(".")[0]) < 19
        self.process = subprocess.Popen(["node", *(["--experimental-global-webcrypto"] if older else []),
                                         str(IDENTITY / "provider.mjs"), package, str(port), algorithm, *redirects], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert self.process.stdout.readline() == "ready\n"

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()


class Browser:
    """Keeps cookies, and follows redirects one at a time."""

    def __init__(self):
        self.cookies = {}

    def open(self, url, form=None, port=None):
        """(status, Location as an absolute address or None, body). `port`: a load balancer sends the request there."""
        parts = urlsplit(url)
        connection = http.client.HTTPConnection(parts.hostname, port or parts.port, timeout=DEADLINE_S)
        headers = {"Host": parts.netloc}
        headers |= {"Cookie": "; ".join(f"{k}={v}" for k, v in self.cookies.items())} if self.cookies else {}
        if form is not None:
            headers["Content-Type"] = "application/x-www-form-urlencoded"
        connection.request("GET" if form is None else "POST", f"{parts.path}?{parts.query}" if parts.query else parts.path,
                           urlencode(form) if form is not None else None, headers)
        answer = connection.getresponse()
        body = answer.read().decode()
        for cookie in answer.headers.get_all("Set-Cookie") or []:
            name, value = cookie.split(";")[0].split("=", 1)
            self.cookies[name] = value
            if not value:
                del self.cookies[name]
        connection.close()
        location = answer.headers["Location"]
        return answer.status, location and urljoin(url, location), body

    def walk(self, url, name, until):
        """From the first address of the sign-in, through the provider's forms, to the one that `until` is part of."""
        form = None
        for _ in range(20):
            status, location, body = self.open(url, form)
            form = None
            if location:
                if until in location:
                    return location
                url = location
                continue
            assert status == 200, (status, url, body)
            url = urljoin(url, html.unescape(re.search(r'action="([^"]+)"', body)[1]))
            form = {**dict(re.findall(r'name="(prompt)" value="([^"]+)"', body)), "login": name, "username": name, "password": "any"}
        raise AssertionError(f"no way to {until}")


def sign_in_with_provider(node, name):
    """The new session, or the problem."""
    browser, location = Browser(), f"http://127.0.0.1:{node.port}{OIDC}"
    for _ in range(2):  # a refused scope sends the browser to the provider again
        status, location, body = browser.open(browser.walk(location, name, f"{OIDC}/callback?"))
        if status != 303:
            return json.loads(body)
        if "#/sign-in/" in location:
            return node.post(SESSION, {"code": location.rpartition("/")[2]}).json
    raise AssertionError(f"the browser goes round in circles: {location}")


def proxy_headers(name, groups="", secret=PROXY_SECRET):
    return {"Remote-User": name, "Remote-Groups": groups, "X-Chronos-Proxy-Secret": secret}


def sign_in_as_proxy(node, *person):
    """The new session, or the problem. The test itself is the proxy."""
    answer = node.get(PROXY, headers=proxy_headers(*person))
    return node.post(SESSION, {"code": answer.headers["Location"].rpartition("/")[2]}).json if answer.status == 303 else answer.json


class SingleSignOn(TestCase):
    """One node, `self.node`, at `self.url`; `self.issuer` is the provider."""

    @classmethod
    def start_node(cls):
        cls.node = Node('auth:\n  oidc: {issuer: "http://127.0.0.1:1", client_id: none, roles: {none: viewer}}\n')
        cls.addClassCleanup(cls.node.close)
        cls.node.spawn()
        cls.node.port = int(wait_for(cls.node._port, "the node to listen")[1])
        wait_for(lambda: "the cluster has a new feature level" in cls.node.log(), "the feature level that sessions need")
        cls.url = f"http://127.0.0.1:{cls.node.port}"

    def configure(self, client_id="chronos", **keys):
        oidc = {"issuer": self.issuer, "client_id": client_id, "client_secret": "a secret: with + signs", **keys}
        (self.node.work / "chronos.yaml").write_text(json.dumps({"auth": {"oidc": oidc}}))
        hang_up(self.node)

    def sign_in(self, name):
        """The new session, or the problem that the browser shows."""
        return sign_in_with_provider(self.node, name)

    def assert_role(self, name, role):
        session = self.sign_in(name)
        self.assertEqual(session.get("role"), role, session)
        return bearer(session["token"])

    def assert_refused(self, name, status, words):
        problem = self.sign_in(name)
        self.assertEqual(problem.get("status"), status, problem)
        self.assertRegex(problem["detail"], words)
