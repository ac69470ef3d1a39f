# ctest: tier=ci once
"""No stranger runs a command or reads a secret: through the API of a node without tokens, or through a cluster port without TLS.
Everything runs in two network namespaces of the test, one for the node's machine and one for another machine."""
import contextlib
import ctypes
import http.client
import http.server
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.harness import BUILD, DEADLINE_S, LocalServer, Node, TestCase, wait_for

NOBODY, ALICE = 65534, 54321
HERE, HERE_V6 = "10.77.0.1", "fd77::1"
PORT = 8080
LINK = re.compile(r"#/sign-in/first/(\w+)")
PASSWORD = "the-password-of-a-job"
PIPED = ("bash", "-c", 'exec "$@" > >(cat) 2>&1', "bash")
TOKEN = "t" * 40
TRUSTED = {"CHRONOS_SECURITY_TRUSTED_NETWORK": "true"}
PROBES = {"GET /health", "GET /live", "GET /ready", "GET /version", "GET /metrics"}
# They have a secret of their own, which the stranger must guess.
WITH_SECRET = re.compile(r"\w+ /(ping|hook)/.*|POST /session|GET /session/(oidc.*|proxy)")
CHANGE_NOTHING = {"PATCH /session", "DELETE /session", "POST /jobs:format", "POST /files:read", "POST /lines:read", "POST /schedules/validate"}
CLUSTER_CHANGES = {"POST /cluster/join", "POST /cluster/transfer-leadership", "DELETE /cluster/nodes/{node}", "POST /cluster/snapshot",
                   "POST /cluster/snapshots"}
NGINX = """daemon off; user {user}; pid nginx.pid; error_log stderr; events {{}}
http {{ access_log off; client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass http://127.0.0.1:8080; proxy_buffering off; {header} }} }} }}
"""
namespaces = {}


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def setUpModule():
    if os.geteuid() != 0:
        raise unittest.SkipTest("needs root")
    for name in ("other", "own"):
        os.unshare(os.CLONE_NEWNET)
        namespaces[name] = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    ip("link set lo up", f"link add own type veth peer name other netns /proc/{os.getpid()}/fd/{namespaces['other']}",
       f"address add {HERE}/24 dev own", f"address add {HERE_V6}/64 dev own nodad", "link set own up")
    with on_other_machine():
        ip("address add 10.77.0.2/24 dev other", "address add fd77::2/64 dev other nodad", "link set other up")


@contextlib.contextmanager
def on_other_machine():
    os.setns(namespaces["other"])
    try:
        yield
    finally:
        os.setns(namespaces["own"])


@contextlib.contextmanager
def as_user(user):
    """The sockets of the block belong to that user. The group stays, so the Unix socket admits them."""
    os.seteuid(user)
    try:
        yield
    finally:
        os.seteuid(0)


class Caller:
    """`target` is a host or the path of a Unix socket. `place` makes the context in which the socket is opened."""

    def __init__(self, target, place=contextlib.nullcontext, port=PORT, source=None):
        self.target, self.place, self.port, self.source = target, place, port, source

    def connect(self):
        with self.place():
            if isinstance(self.target, str):
                return socket.create_connection((self.target, self.port), DEADLINE_S, self.source)
            unix = socket.socket(socket.AF_UNIX)
            unix.connect(str(self.target))
            return unix

    def ask(self, method, path, body=None, headers=None):
        with contextlib.closing(http.client.HTTPConnection("localhost", PORT)) as connection:
            connection.sock = self.connect()
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **(headers or {})})
            response = connection.getresponse()
            is_endless = response.headers.get_content_type() == "text/event-stream"
            return response.status, "" if is_endless else response.read().decode(errors="replace")

    def role(self, headers=None):
        status, body = self.ask("GET", "/api/v1/session", headers=headers)
        return json.loads(body)["role"] if status == 200 else None


def account(target, user=NOBODY, **more):
    return Caller(target, lambda: as_user(user), **more)


def without_netlink():
    """Makes socket(AF_NETLINK, ...) fail in this process and its children, as on a kernel without sock_diag."""
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    allow, refuse, equals = 0x7FFF0000, 0x00050000 | 97, 4
    rules = ctypes.c_void_p(seccomp.seccomp_init(allow))
    first_argument = (ctypes.c_uint64 * 3)(equals << 32, socket.AF_NETLINK, 0)
    assert seccomp.seccomp_rule_add_array(rules, refuse, seccomp.seccomp_syscall_resolve_name(b"socket"), 1, first_argument) == 0
    assert seccomp.seccomp_load(rules) == 0


class HandStarted(Node):
    """`wrapper` starts the program, and `prepare` runs in its process before that."""

    def __init__(self, address="127.0.0.1", config=None, environment=None, wrapper=(), prepare=None, port=PORT):
        super().__init__(config, environment={"CHRONOS_SERVER_HTTP_ADDRESS": f"{address}:{port}", **(environment or {})})
        self.work.chmod(0o755)
        self.wrapper, self.prepare = wrapper, prepare

    def spawn(self):
        with open(self.log_path, "ab") as log:
            self.log_from = log.tell()
            self.process = subprocess.Popen([*self.wrapper, *self.command()], env=self.full_environment(), cwd=self.work, stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, preexec_fn=self.prepare)
        return self


class DoorCase(TestCase):
    @classmethod
    def setUpClass(cls):
        """Other users may be unable to enter the checkout."""
        cls.programs = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.programs.chmod(0o755)
        (cls.programs / "bin").mkdir()
        for name in ("chronos", "chronosctl"):
            shutil.copy(BUILD / "bin" / name, cls.programs / "bin")
        shutil.copytree(BUILD / "lib/chronos", cls.programs / "lib/chronos")

    def ctl(self, *words, user=0, server=f"127.0.0.1:{PORT}", code=0, **environment):
        done = subprocess.run([self.programs / "bin/chronosctl", *words], user=user, text=True, timeout=DEADLINE_S, cwd="/",
                              env={"CHRONOSCTL_SERVER": server, **environment}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def of_user(self, user, **more):
        node = HandStarted(wrapper=("setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"), **more)
        node.program = self.programs / "bin/chronos"
        os.chown(node.work, user, user)
        return node


class Api(DoorCase):
    def nginx(self, port, user, header=""):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "nginx.conf").write_text(NGINX.format(port=port, user=user, header=header))
        nginx = self.enterContext(subprocess.Popen([shutil.which("nginx", path="/usr/sbin:/usr/bin"), "-e", "stderr", "-p", folder, "-c", "nginx.conf"]))
        self.addCleanup(nginx.terminate)
        wait_for((folder / "nginx.pid").exists, "nginx to listen")
        return Caller("127.0.0.1", port=port)

    def with_socket(self, address, **more):
        node = HandStarted(address, **more)
        node.environment["CHRONOS_SERVER_HTTP_UNIX_SOCKET"] = str(node.work / "api.sock")
        return self.enterContext(node)

    def local_strangers(self, node):
        return {"another account": account("127.0.0.1"), "the Unix socket": account(node.work / "api.sock"),
                "nginx of another account": self.nginx(8081, "nobody nogroup"),
                "a plain nginx of root": self.nginx(8083, "root"),
                "nginx of root": self.nginx(8082, "root", "proxy_http_version 1.1; proxy_set_header X-Forwarded-For $remote_addr;")}

    def call_each_route(self, node, strangers):
        """Returns, for each stranger, the routes that did not ask for a token."""
        document = node.get("/api/v1/openapi.json").json
        hook = node.create(name="hook", hook={}, command=f"true {PASSWORD}", env={"DB_PASSWORD": PASSWORD})
        ping = node.create(name="ping", schedule="@yearly", ping={})
        run = node.ended(node.trigger("hook")["id"])["id"]
        self.assertEqual(node.put("/api/v1/variables/KEY", {"value": PASSWORD}).status, 201)
        snapshot = node.post("/api/v1/cluster/snapshots").json["id"]
        secrets = [PASSWORD, hook["hook_url"].rsplit("/", 1)[1], ping["ping_url"].rsplit("/", 1)[1]]
        names = {"execution": run, "round": run, "snapshot": snapshot, "version": "1", "variable": "KEY", "executor": "shell"}
        job = {"name": "hook", "hook": {}, "command": f"touch {node.work}/ran"}
        before = node.get("/api/v1/jobs:export").body

        found = {who: set() for who in strangers}
        for pattern, operations in document["paths"].items():
            paths = {re.sub(r"\{(\w+)\}", lambda match, name=name: {**names, "job": name}.get(match[1], "guess"), pattern) for name in ("hook", "ping")}
            for method in {"GET", "POST", "PUT", "PATCH", "DELETE"} & {method.upper() for method in operations}:
                route = f"{method} {pattern.removeprefix('/api/v1')}"
                body = job if method in ("POST", "PUT", "PATCH") else None
                for who, path in ((who, path) for who in strangers for path in paths):
                    status, text = strangers[who].ask(method, path, body)
                    self.assertEqual([secret for secret in secrets if secret in text], [], (who, route))
                    if status != 401 and not WITH_SECRET.fullmatch(route):
                        found[who].add(route)

        self.assertEqual([one["id"] for one in node.executions()], [run])
        self.assertEqual(node.get("/api/v1/jobs:export").body, before)
        self.assertFalse((node.work / "ran").exists())
        for who, stranger in strangers.items():
            for url in (hook["hook_url"], ping["ping_url"]):
                self.assertLess(stranger.ask("POST", re.sub(r"^http://[^/]+", "", url), {"from": who})[0], 300, who)
        return found

    def test_on_loopback_strangers_get_only_health_and_metrics(self):
        node = self.with_socket("127.0.0.1")
        for who, routes in self.call_each_route(node, self.local_strangers(node)).items():
            self.assertEqual(routes, PROBES, who)

    def test_in_the_network_strangers_are_viewers(self):
        node = self.with_socket("[::]")
        # A lookup of this caller's address and port finds root's listener.
        like_listener = Caller(HERE, on_other_machine, source=("10.77.0.2", PORT))
        self.assertEqual(like_listener.role(), "viewer")
        strangers = {**self.local_strangers(node), "IPv6": account("::1"), "the machine's address": account(HERE),
                     "another machine": Caller(HERE, on_other_machine), "another machine with IPv6": Caller(HERE_V6, on_other_machine)}
        for who, routes in self.call_each_route(node, strangers).items():
            self.assertEqual({route for route in routes if not route.startswith("GET ")}, CHANGE_NOTHING | CLUSTER_CHANGES, who)
            self.assertLessEqual({"GET /jobs", "GET /cluster/status"}, routes, who)
            self.assertEqual(routes & {"GET /cluster/snapshots/{snapshot}", "GET /tokens", "GET /audit", "GET /debug"}, set(), who)

    def test_the_own_user_and_root_need_no_token(self):
        for address, hosts in (("[::]", ("127.0.0.1", "::1", "::ffff:127.0.0.1", HERE, HERE_V6)), ("0.0.0.0", ("127.0.0.2", "::ffff:127.0.0.1", HERE))):
            for prepare in (None, without_netlink):
                with self.subTest(address=address, prepare=prepare), self.of_user(ALICE, address=address, prepare=prepare) as node:
                    for host in hosts:
                        roles = [account(host, user).role() for user in (0, ALICE, NOBODY)]
                        self.assertEqual(roles, ["administrator", "administrator", "viewer"], host)
                    self.assertNotIn("token_file", node.log())

    def test_a_closed_socket_is_not_that_of_root(self):
        body = json.dumps({"name": "late", "schedule": "@yearly", "command": "true"})
        for prepare in (None, without_netlink):
            with self.subTest(prepare), HandStarted(prepare=prepare) as node:
                subprocess.run(["kill", "-STOP", str(node.process.pid)], check=True)
                with account("127.0.0.1").connect() as closed:
                    closed.sendall(f"POST /api/v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                                   f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
                wait_for(lambda: re.search(rf":{PORT:04X} 05 ", Path("/proc/thread-self/net/tcp").read_text()), "FIN_WAIT2")
                subprocess.run(["kill", "-CONT", str(node.process.pid)], check=True)
                wait_for(lambda node=node: "a request was refused" in node.log(), "the refusal")
                self.assertEqual(node.get("/api/v1/jobs").json["jobs"], [])

    def test_in_a_user_namespace_all_other_accounts_look_like_nobody(self):
        node = self.with_socket("127.0.0.1", wrapper=("unshare", "--user", f"--map-user={NOBODY}"))
        shutil.rmtree(Path(re.search(r"token_file=(\S+)", node.log())[1]).parent)
        self.assertIsNone(account("127.0.0.1", ALICE).role())

        path = node.work / "api.sock"
        path.chmod(0o666)
        self.ctl("job", "list", server=f"unix://{path}")
        self.ctl("job", "list", server=f"unix://{path}", user=ALICE, code=1)

    def test_a_proxy_is_not_trusted(self):
        with HandStarted():
            for name in ("Forwarded", "x-forwarded-for", "X-Forwarded-Proto", "X-Real-IP", "Via"):
                self.assertIsNone(Caller("127.0.0.1").role({name: "127.0.0.1"}), name)

    def test_a_webhook_is_not_trusted(self):
        target = f"http://127.0.0.1:{PORT}/api/v1/jobs/victim/trigger"

        class Redirect(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.send_response(307)
                self.send_header("Location", target)
                self.end_headers()

        with HandStarted() as node, LocalServer(Redirect) as server:
            node.create(name="victim", schedule="@manually", command="true")
            for name, url in (("direct", target), ("redirected", f"http://{server.address}/")):
                node.create(name=name, schedule="@manually", executor="http", config={"url": url, "method": "POST", "follow_redirects": True},
                            retry_policy={"max_attempts": 1})
                self.assertIn("401", node.ended(node.trigger(name)["id"])["error"])
            self.ctl("notifier", "set", "to-node", "--webhook", target)
            self.assertIn("401", self.ctl("notifier", "test", "to-node", "--wait", code=4))
            self.assertEqual(node.executions("victim"), [])

    def test_the_refusal_says_how_to_get_a_token(self):
        create = ("job", "create", "--name", "a", "--schedule", "@yearly", "--command", "true")
        with HandStarted():
            refusal = self.ctl(*create, user=NOBODY, code=1)
            self.assertEqual(refusal.count("CHRONOS_TOKEN"), 1, refusal)
            advice = re.search(r"`chronosctl ([^`]+)`", refusal)[1]
            token = re.search(r"chr_\w+", self.ctl(*shlex.split(advice)))[0]
            self.ctl(*create, user=NOBODY, CHRONOS_TOKEN=token)
            self.ctl("token", "delete", "NAME")
            self.ctl("job", "list", user=NOBODY, CHRONOS_TOKEN=token, code=1)

    def test_a_trusted_network_makes_each_caller_an_administrator(self):
        with HandStarted("0.0.0.0", environment=TRUSTED) as node:
            self.assertEqual(account("127.0.0.1").role({"X-Forwarded-For": "192.0.2.1"}), "administrator")
            self.assertEqual(Caller(HERE, on_other_machine).role(), "administrator")
            self.assertNotRegex(node.log(), LINK)


class Owner(DoorCase):
    def sign_in(self, node):
        code = wait_for(lambda: LINK.search(node.log()), "the link")[1]
        status, body = account("127.0.0.1").ask("POST", "/api/v1/session", {"code": code})
        self.assertEqual(status, 201, body)
        self.assertEqual(account("127.0.0.1").role({"Authorization": f"Bearer {json.loads(body)['token']}"}), "administrator")

    def test_behind_a_forwarded_port_the_link_signs_in(self):
        with HandStarted() as node:
            node.create(name="a", schedule="@yearly", command="true")
            self.sign_in(node)
            self.assertEqual(node.log_path.stat().st_mode & 0o077, 0)

    def follow_the_log(self, node, user=0):
        advice = wait_for(lambda: re.search(r"logs no link.*`chronosctl ([^`]+)`", node.log()), "the advice")[1]
        self.assertNotRegex(node.log(), LINK)
        token = re.search(r"chr_\w+", self.ctl(*shlex.split(advice), user=user))[0]
        self.assertEqual(account("127.0.0.1").role({"Authorization": f"Bearer {token}"}), "administrator")

    def test_a_pipe_gets_no_link(self):
        self.addCleanup(shutil.rmtree, f"/tmp/chronos-{ALICE}")
        for user, environment in ((0, {}), (ALICE, {"SUDO_UID": str(ALICE)})):
            with self.subTest(environment), HandStarted(environment=environment, wrapper=PIPED) as node:
                self.follow_the_log(node, user)
                node.stop()

    def test_the_file_of_another_user_gets_no_link(self):
        with self.of_user(ALICE) as node:
            self.follow_the_log(node, ALICE)

        node = HandStarted()
        node.log_path.touch(0o600)
        os.chown(node.log_path, NOBODY, NOBODY)
        with node:
            self.follow_the_log(node)

    def test_a_configured_log_file_becomes_private(self):
        node = HandStarted()
        node.log_path.touch(0o644)
        node.environment["CHRONOS_LOGGING_OUTPUT"] = str(node.log_path)
        with node:
            self.sign_in(node)
            self.assertEqual(node.log_path.stat().st_mode & 0o077, 0)

    def test_a_restarted_node_with_jobs_logs_no_link(self):
        with HandStarted() as node:
            node.create(name="a", schedule="@yearly", command="true")
            node.stop()
            self.follow_the_log(node.start())

    def test_a_terminal_gets_the_link(self):
        reader, terminal = os.openpty()
        node = HandStarted(prepare=lambda: os.dup2(terminal, 2))
        with open(node.log_path, "ab") as log, subprocess.Popen(["cat"], stdin=reader, stdout=log) as screen:
            try:
                with node:
                    self.sign_in(node)
            finally:
                screen.terminate()
                os.close(reader)
                os.close(terminal)

    def test_the_log_of_a_container_gets_the_link(self):
        node = HandStarted(wrapper=(*PIPED, "unshare", "--pid", "--mount-proc", "--kill-child")).spawn()
        self.addCleanup(node.close)
        self.addCleanup(node.kill9)
        self.sign_in(node)

    def test_after_sudo_the_user_has_a_token_file_and_a_link(self):
        self.addCleanup(shutil.rmtree, f"/tmp/chronos-{ALICE}")
        with HandStarted(environment={"SUDO_UID": str(ALICE)}) as node:
            self.ctl("job", "create", "--name", "a", "--schedule", "@yearly", "--command", "true", user=ALICE)
            self.ctl("job", "list", user=ALICE, server=f"localhost:{PORT}")
            self.ctl("job", "list", user=NOBODY, code=1)
            file = Path(re.search(r"token_file=(\S+)", node.log())[1])
            old = {"Authorization": f"Bearer {file.read_text().strip()}"}
            node.stop()
            self.assertFalse(file.exists())

            node.start()
            self.assertIsNone(account("127.0.0.1", ALICE).role(old))
            self.sign_in(node)

    def test_the_token_file_works_if_the_kernel_names_no_owner(self):
        with tempfile.TemporaryDirectory() as empty:
            wrapper = ("unshare", "--mount", "sh", "-c", f'mount --bind {empty} /proc/$$/net && exec "$@"', "sh")
            with HandStarted(wrapper=wrapper, prepare=without_netlink) as node:
                self.assertIsNone(Caller("127.0.0.1").role())
                self.ctl("job", "create", "--name", "a", "--schedule", "@yearly", "--command", "true")
                self.ctl("job", "list", user=NOBODY, code=1)
                self.sign_in(node)
                node.stop()


class ClusterPort(DoorCase):
    def member(self, number, host, user=0, peers="", **environment):
        config = f"cluster: {{raft: {{address: '{host}:{7000 + number}', peers: [{peers and repr(peers)}]}}}}\n"
        node = self.of_user(user, config=config, environment={"CHRONOS_CLUSTER_NODE_ID": f"n{number}", **environment}, port=PORT + number)
        self.addCleanup(node.close)
        return node

    def require_tokens(self, node):
        line = subprocess.run([BUILD / "bin/chronosctl", "token", "hash", "admin"], input=TOKEN, capture_output=True, text=True, check=True).stdout
        (node.work / "tokens").write_text(line)
        node.environment["CHRONOS_AUTH_TOKENS_FILE"] = str(node.work / "tokens")
        node.headers = {"Authorization": f"Bearer {TOKEN}"}
        return node

    def names(self, node):
        return {member["id"] for member in node.get("/api/v1/cluster/status").json["peers"]}

    def test_a_new_node_with_tokens_refuses_an_open_port(self):
        node = self.require_tokens(self.member(0, HERE))
        for _ in range(2):  # the first start must not make it an existing node
            self.assertEqual(node.spawn().wait_exit(), 78)
            self.assertIn("security.trusted_network", node.log())
        node.environment |= TRUSTED
        node.start()

    def test_an_existing_node_admits_only_through_the_api(self):
        first = self.member(0, HERE).start()
        self.assertEqual(self.ctl("status", "--check").count(f"the cluster port {HERE}:7000 is open to all"), 1)
        first.stop()
        self.require_tokens(first).start()
        wait_for(lambda: "without a token" in self.ctl("status", CHRONOS_TOKEN=TOKEN), "the problem")

        second = self.member(1, HERE, peers=f"{HERE}:7000").spawn()
        advice = wait_for(lambda: re.search(r"chronosctl (cluster join [\w .:]+)", second.log()), "the refusal")[1]
        self.assertEqual(self.names(first), {"n0"})
        self.ctl(*advice.split(), CHRONOS_TOKEN=TOKEN)
        wait_for(lambda: "is now a voter" in first.log(), "the new member")

    def test_on_loopback_only_the_own_user_and_root_are_peers(self):
        first = self.member(0, "127.0.0.1", ALICE).start()
        stranger = self.member(1, "127.0.0.1", NOBODY, "127.0.0.1:7000", **TRUSTED).spawn()
        wait_for(lambda: "runs as another user" in stranger.log(), "the refusal")
        self.member(2, "127.0.0.1", ALICE, "127.0.0.1:7000").start()
        self.member(3, "127.0.0.1", 0, "127.0.0.1:7000", **TRUSTED).start()
        self.assertEqual(self.names(first), {"n0", "n2", "n3"})


if __name__ == "__main__":
    unittest.main()
