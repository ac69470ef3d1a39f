"""What the tests of the executor share: a node with exactly the rights that the manual lists, and its runs beside their objects."""
import contextlib
import http.server
import itertools
import json
import re
import threading

import kube
from support.harness import ENDED, ROOT, Node, TestCase, wait_for
from support.libraries import yaml

ROLE = yaml.safe_load(re.search(r"```yaml\n(rules:.*?)```", (ROOT / "docs/operation/kubernetes.md").read_text(), re.S)[1])["rules"]
SECRET = "s3cret-$(HOME)-of-chronos"
numbers = itertools.count(1)


def settings(cluster, namespaces, executors=None, **options):
    """Creates the namespaces ({name: level of Pod Security}) and a user for them. Returns YAML for a node that may use them."""
    name = f"chronos-{next(numbers)}"
    user = cluster.service_account("default", name)
    for namespace, security in namespaces.items():
        cluster.grant(user, cluster.namespace(namespace, security), ROLE)
    keys = cluster.work / "secrets.key"
    keys.write_text("0123456789abcdef" * 4)
    keys.chmod(0o600)
    options = {"kubeconfig": str(cluster.kubeconfig(name, {"token": cluster.token("default", name)})), "namespaces": list(namespaces),
               "service_accounts": ["default"], **options}
    return yaml.safe_dump({"executors": {"kubernetes": options, **(executors or {})}, "secrets": {"key_file": str(keys)}})


def await_level(node):
    wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 4, "feature level 4")


def template(*containers, **spec):
    """A config with a pod template. Each container is its name, its script, and perhaps further fields."""
    return {"pod_template": {"spec": {"containers": [container(*parts) for parts in containers], **spec}}}


def container(name, script, more=None):
    return {"name": name, "image": kube.IMAGE, "imagePullPolicy": "Never", "command": ["sh", "-c", script], **(more or {})}


def script(command, **more):
    return {"image": kube.IMAGE, "command": command, **more}


class Gate:
    """Holds requests until open() or the end of its `with`. A pod waits for it with the shell command `wait`."""

    def __init__(self, tls=None, answer=lambda body: b""):
        self.arrivals, self.is_open = [], threading.Event()
        gate = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                content = answer(self.rfile.read(int(self.headers.get("Content-Length") or 0)))
                gate.arrivals.append(self.client_address)
                gate.is_open.wait()
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(content)))
                with contextlib.suppress(OSError):  # the caller may have given up
                    self.end_headers()
                    self.wfile.write(content)

            do_POST = do_GET

            def log_message(self, *ignored):
                pass

        self.server = http.server.ThreadingHTTPServer((kube.OUTSIDE, 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.address = f"{kube.OUTSIDE}:{self.server.server_address[1]}"
        self.wait = f"wget -q -O /dev/null http://{self.address}/"
        self.open = self.is_open.set
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def reached(self, count=1):
        wait_for(lambda: len(self.arrivals) >= count, "a request at the gate")

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.open()
        self.server.shutdown()
        self.server.server_close()


class RunCase(TestCase):
    """A class sets `cluster`, `namespace` and `node`. A run is its id."""

    @classmethod
    def start_node(cls, namespaces, **options):
        cls.namespace = next(iter(namespaces))
        cls.node = cls.enterClassContext(Node(settings(cls.cluster, namespaces, **options)))
        await_level(cls.node)
        cls.set_secret()

    @classmethod
    def set_secret(cls):
        answer = cls.node.put("/api/v1/variables/PASSWORD", {"value": SECRET, "secret": True})
        assert answer.status == 201, answer

    def job(self, config, **fields):
        return {"name": f"job-{next(numbers)}", "schedule": "@manually", "executor": "kubernetes", "config": config, **fields}

    def start(self, config, given=None, **fields):
        return self.node.trigger(self.node.create(**self.job(config, **fields))["id"], **({"params": given} if given else {}))["id"]

    def cancel(self, run):
        answer = self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertLess(answer.status, 300, answer)

    def output(self, run):
        return self.node.get(f"/api/v1/executions/{run}/output?limit=4194304").body.decode()

    def objects(self, kind, run, namespace=None):
        """`kind` is "jobs", "pods" or "secrets"."""
        group = "/apis/batch/v1" if kind == "jobs" else "/api/v1"
        return self.cluster.get(f"{group}/namespaces/{namespace or self.namespace}/{kind}?labelSelector=chronos.dev/run%3D{run}")["items"]

    def while_open(self, run, condition, what):
        """Returns the first true value of condition(the run's JSON); fails at once if the run ends before."""
        found = None

        def check():
            nonlocal found
            found = self.node.execution(run)
            value = condition(found)
            if not value and found["status"] in ENDED:
                raise AssertionError("the run has ended")
            return value
        try:
            return wait_for(check, what)
        except AssertionError as error:
            raise AssertionError(f"no {what}: {error}\n{json.dumps(found)}\n{self.node.log()[-2000:]}") from None

    def pod(self, run, namespace=None, attempt=1):
        def find(_):
            return [pod for pod in self.objects("pods", run, namespace) if pod["metadata"]["labels"]["chronos.dev/attempt"] == str(attempt)]
        return self.while_open(run, find, "pod")[0]

    def job_path(self, run):
        job, = self.objects("jobs", run)
        return f"/apis/batch/v1/namespaces/{self.namespace}/jobs/{job['metadata']['name']}"

    def waits(self, run, *texts):
        self.while_open(run, lambda found: all(text in found.get("waiting_for", "") for text in texts), f"waiting_for with {texts}")

    def prints(self, run, text):
        self.while_open(run, lambda _: text in self.output(run), f"output {text!r}")

    def ends(self, run, status, cause=None, error="", namespace=None, **fields):
        """Checks the result, and that nothing of the run stays in Kubernetes. Returns the run's JSON."""
        found = self.while_open(run, lambda found: found["status"] in ENDED and found, "end")
        expected = {"status": status, "cause": cause, "waiting_for": None, "detached": None, **fields}
        seen = {**found, "attempt": len(found["attempts"])}
        self.assertEqual({name: seen.get(name) for name in expected}, expected, found)
        self.assertIn(error, found.get("error") or "", found)
        for kind in ("jobs", "pods", "secrets"):
            wait_for(lambda: not self.objects(kind, run, namespace), f"the {kind} of the run to be deleted")
        return found
