"""What the tests of the chart share: Helm with values, an image of this build, and the pods of one installation."""
import base64
import collections
import http.client
import http.server
import json
import re
import shutil
import subprocess
import threading

import guest
import kube
from support.harness import BUILD, ENDED, ROOT, Answer, wait_for
from support.libraries import yaml

CHART, MANIFESTS = ROOT / "packaging/helm", ROOT / "packaging/kubernetes"
IMAGE = {"repository": "localhost/chronos", "tag": "1"}
OWN_SECRETS = {"generate": {"tls": False, "tokens": False, "keys": False}}
PODS = ["chronos-0", "chronos-1", "chronos-2"]


def helm(*words, values=None, check=True):
    more = [] if values is None else ["--values", "-"]
    return kube.shared().run("helm", *words, *more, input=json.dumps(values), check=check)


def by_name(text):
    """{(kind, name): object} of YAML documents. Objects in the namespaces for jobs have that namespace as a third part."""
    def key(found):
        namespace = found["metadata"].get("namespace", "chronos")
        return (found["kind"], found["metadata"]["name"], *([] if namespace == "chronos" else [namespace]))
    return {key(found): found for found in yaml.safe_load_all(text) if found}


def template(values, *flags, check=True):
    return helm("template", "chronos", CHART, "--namespace", "chronos", *flags, values={**OWN_SECRETS, **values}, check=check)


def render(**values):
    return by_name(template(values).stdout)


def make_image(root):
    """As the Dockerfile's, but with busybox instead of Debian. Returns it as start_guest() takes it."""
    guest.add_busybox(root)
    shutil.copytree(BUILD / "lib/chronos/plugins", root / "usr/lib/chronos/plugins", ignore=shutil.ignore_patterns("*sql*", "*mqtt*", "*container*"))
    for helper in ("chronos-plugin-host", "chronos-supervisor"):
        shutil.copy(BUILD / "lib/chronos" / helper, root / "usr/lib/chronos")
    (root / "usr/bin").mkdir()
    for program in (BUILD / "bin/chronos", BUILD / "bin/chronosctl", shutil.which("tini")):
        shutil.copy(program, root / "usr/bin")
    programs = [*(root / "usr/bin").iterdir(), *(path for path in (root / "usr/lib/chronos").rglob("*") if path.is_file())]
    for library in set(re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", *programs], capture_output=True, text=True).stdout)):
        copy = root / library.lstrip("/")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, copy)
    for folder in (root, *(path for path in root.rglob("*") if path.is_dir() and path != root / "tmp")):
        folder.chmod(0o755)  # the node refuses plugins in a folder that others can write
    return {"{repository}:{tag}".format(**IMAGE): (root, {"User": "10001:10001"})}


class Calls(http.server.ThreadingHTTPServer):
    """A receiver of webhooks that pods reach. `counts` has the number of calls of each path."""
    request_queue_size = 128

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with self.server.lock:
                self.server.counts[self.path] += 1
            self.send_response(204)
            self.end_headers()

        do_GET = do_POST

        def log_message(self, *ignored):
            pass

    def __init__(self):
        super().__init__((guest.OUTSIDE, 0), self.Handler)
        self.url, self.counts, self.lock = f"http://{guest.OUTSIDE}:{self.server_port}", collections.Counter(), threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Installation:
    """Chronos in one namespace. Its requests need the guest, and `token`."""

    def __init__(self, namespace):
        self.cluster, self.namespace, self.token = kube.shared(), namespace, None

    def helm(self, *words, **more):
        return helm(*words, "--namespace", self.namespace, **more)

    def install(self, values, *flags, check=True):
        """Installs or upgrades, without waiting for the pods."""
        return self.helm("upgrade", "--install", "--create-namespace", "chronos", CHART, *flags, values={"image": IMAGE, **values}, check=check)

    def kubectl(self, *words, **more):
        return self.cluster.run("kubectl", "--namespace", self.namespace, *words, **more).stdout

    def secrets(self):
        return {secret["metadata"]["name"]: {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}
                for secret in self.cluster.secrets(self.namespace) if secret["type"] == "Opaque"}

    def change_secret(self, name, key, text):
        self.cluster.patch(f"/api/v1/namespaces/{self.namespace}/secrets/{name}", {"stringData": {key: text}})

    def pod(self, name):
        return self.cluster.find(f"/api/v1/namespaces/{self.namespace}/pods/{name}")

    def ready(self):
        """{name: pod} of those that a Service would use."""
        return {pod["metadata"]["name"]: pod for pod in self.cluster.pods(self.namespace) if "deletionTimestamp" not in pod["metadata"] and any(
            (condition["type"], condition["status"]) == ("Ready", "True") for condition in pod["status"].get("conditions", []))}

    def containers(self):
        """Differs after each replaced pod and each restarted container."""
        return {name: pod["status"]["containerStatuses"][0]["containerID"] for name, pod in self.ready().items()}

    def settle(self):
        """Waits for the rollout, and for three voters."""
        self.kubectl("rollout", "status", "statefulset/chronos", f"--timeout={kube.START_S}s")
        wait_for(lambda: len(self.ready()) == 3 and sum(peer["voter"] for peer in self.call("GET", "/cluster/status")["peers"]) == 3, "three voters")

    def request(self, pod, method, path, body=None, token=None):
        connection = http.client.HTTPConnection(pod["status"]["podIP"], 8080, timeout=120)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Content-Type": "application/json", "Authorization": f"Bearer {token or self.token}"})
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            connection.close()

    def ask(self, method, path, body=None):
        """Asks a ready pod below /api/v1, and again after 503, as clients do."""
        def once():
            pod = next(iter(self.ready().values()), None)
            answer = pod and self.request(pod, method, "/api/v1" + path, body)
            return answer if answer and answer.status != 503 else None
        return wait_for(once, f"an answer to {method} {path}")

    def call(self, method, path, body=None):
        answer = self.ask(method, path, body)
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json if answer.body else None

    def run(self, name, **job):
        """Creates the job, runs it once, and returns the ended run."""
        self.call("POST", "/jobs", {"name": name, "schedule": "@manually", **job})
        run = self.call("POST", f"/jobs/{name}/trigger")["id"]
        return wait_for(lambda: (found := self.call("GET", f"/executions/{run}"))["status"] in ENDED and found, f"the run of {name} to end")

    def runs(self, job):
        found, cursor = [], ""
        while True:
            page = self.call("GET", f"/executions?job={job}&limit=100{cursor}")
            found += page["executions"]
            if not page.get("next_cursor"):
                return found
            cursor = f"&cursor={page['next_cursor']}"

    def logs(self):
        return "".join(f"--- {pod}\n{self.kubectl('logs', '--tail=30', pod, check=False)}" for pod in PODS)

    def remove(self):
        self.helm("uninstall", "chronos", "--ignore-not-found")
        self.kubectl("delete", "pods,persistentvolumeclaims", "--all", "--wait=false")
