"""A real Kubernetes for tests. A test file ends with `kube.main()`, which needs root, and gets the cluster of its process from `shared()`:

    cluster = kube.shared()          # etcd and the API server
    cluster.start_controllers()      # Jobs get pods, which stay Pending; the garbage collector works
    cluster.start_guest()            # pods run

main() starts the file again in namespaces of its own for network and processes, so the ports are fixed and no process outlives it. Pods
reach that network at OUTSIDE. CHRONOS_TEST_KEEP=1 keeps the folder with the logs.
"""
import base64
import functools
import http.client
import json
import os
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
os.environ.setdefault("CHRONOS_TEST_DEADLINE", "240")  # before harness reads it: a guest on a busy machine is very slow
import guest
from guest import IMAGE, OUTSIDE  # noqa: F401 (the cases use kube.IMAGE)
from support.harness import Answer, wait_for

PORT = 31900
SERVER = f"https://{OUTSIDE}:{PORT}"
ETCD = "http://127.0.0.1:31901"
SKIPPED = 77  # the exit code
START_S = 900
CONTROLLERS = ("job,cronjob,garbagecollector,namespace,serviceaccount,resourcequota,ttl-after-finished,podgc,nodelifecycle,"
               "taint-eviction-controller,root-ca-cert-publisher,statefulset,disruption,endpointslice,persistentvolume-binder,"
               "pvc-protection,pv-protection,clusterrole-aggregation,deployment,replicaset")
AUDIT = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy",
         "rules": [{"level": "None", "userGroups": ["system:masters", "system:nodes"]}, {"level": "Metadata", "omitStages": ["RequestReceived"]}]}

# Marks a case or a class that run.py leaves to `tests/run.sh long`. A test file that is started directly runs all its cases.
long = unittest.skipIf(os.environ.get("CHRONOS_TEST_KUBERNETES") == "short", "only in the long run")


def path_of(document):
    """The collection that an object belongs to."""
    version, kind, namespace = document["apiVersion"], document["kind"].lower(), document["metadata"].get("namespace")
    plural = kind + "es" if kind.endswith("s") else kind[:-1] + "ies" if kind.endswith("y") else kind + "s"
    return f"/{'apis' if '/' in version else 'api'}/{version}{f'/namespaces/{namespace}' if namespace else ''}/{plural}"


class Cluster:
    """Each start_ method returns when its part works, and does nothing if that part runs. `work` has the logs."""

    def __init__(self):
        self.tools = Path(os.environ["CHRONOS_TEST_KUBERNETES_PROGRAMS"])
        self.work = Path(tempfile.mkdtemp(prefix="cluster-"))
        self.processes = {}
        self.admin_token, kubelet_token = secrets.token_hex(16), secrets.token_hex(16)
        # One key and certificate serve as the authority, for all servers, for calls of the kubelet, and for service accounts.
        self.ca_file = self.work / "tls.crt"
        self.openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -days 2 -subj /CN=test -addext "
                     f"subjectAltName=IP:{OUTSIDE},IP:{guest.ADDRESS},IP:10.96.0.1,IP:127.0.0.1,DNS:kubernetes.default.svc")
        self.tls = ssl.create_default_context(cafile=self.ca_file)
        (self.work / "tokens.csv").write_text(f"{self.admin_token},admin,admin,system:masters\n{kubelet_token},system:node:guest,guest,system:nodes\n")
        (self.work / "audit.json").write_text(json.dumps(AUDIT))
        self.admin_kubeconfig = self.kubeconfig("admin", {"token": self.admin_token})
        self.kubeconfig("kubelet", {"token": kubelet_token})

    # --- processes ---

    def openssl(self, words):
        subprocess.run(["openssl", *words.split()], cwd=self.work, capture_output=True, check=True)

    def spawn(self, name, command):
        with open(self.work / f"{name}.log", "ab") as log:  # GOGC: fewer garbage collections
            self.processes[name] = subprocess.Popen(command, cwd=self.work, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                    start_new_session=True, env={**os.environ, "GOGC": "400"})

    def launch(self, program, words, flags=()):
        self.spawn(program, [self.tools / program, *words.split(), *flags])

    def stop(self, name):
        """Kills "kube-apiserver", "kube-controller-manager", "kube-scheduler" or "guest". All but the guest can start again."""
        process = self.processes.pop(name)
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def wait_until(self, condition, what):
        def check():
            for name, process in self.processes.items():
                assert process.poll() is None, f"{name} ended:\n{(self.work / f'{name}.log').read_text(errors='replace')[-3000:]}"
            try:
                return condition()
            except OSError:
                return False
        wait_for(check, what, START_S)

    def start_api(self, *flags):
        """`flags` are further flags of kube-apiserver."""
        if "etcd" not in self.processes:
            self.launch("etcd", f"--data-dir etcd --unsafe-no-fsync --listen-client-urls {ETCD} --advertise-client-urls {ETCD} "
                                "--listen-peer-urls http://127.0.0.1:31902")
        if "kube-apiserver" in self.processes:
            return
        self.launch("kube-apiserver", f"""--etcd-servers {ETCD} --bind-address {OUTSIDE} --advertise-address {OUTSIDE} --secure-port {PORT}
            --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens.csv --client-ca-file tls.crt
            --authorization-mode Node,RBAC --enable-admission-plugins OwnerReferencesPermissionEnforcement
            --service-account-key-file tls.crt --service-account-signing-key-file tls.key --service-account-issuer {SERVER}
            --kubelet-client-certificate tls.crt --kubelet-client-key tls.key --kubelet-certificate-authority tls.crt
            --kubelet-preferred-address-types InternalIP --service-cluster-ip-range 10.96.0.0/24
            --audit-policy-file audit.json --audit-log-path audit.log""", flags)
        self.wait_until(lambda: self.request("GET", "/readyz").status == 200 and self.find("/api/v1/namespaces/default"), "the API server")

    def start_controllers(self, *flags):
        if "kube-controller-manager" in self.processes:
            return
        self.launch("kube-controller-manager", f"""--kubeconfig admin.conf --leader-elect=false --secure-port 0 --root-ca-file tls.crt
            --controllers {CONTROLLERS} --controller-start-interval 0 --flex-volume-plugin-dir volume-plugins""", flags)
        self.wait_until(lambda: self.find("/api/v1/namespaces/default/serviceaccounts/default"), "the controllers")

    def start_scheduler(self):
        """Without a node, it marks each pod as unschedulable."""
        if "kube-scheduler" not in self.processes:
            self.launch("kube-scheduler", "--kubeconfig admin.conf --leader-elect=false --secure-port 0")

    def start_guest(self, services=False, images=None):
        """Boots the node "guest", once for each cluster. It has the images IMAGE and localhost/nobody:1 (the same with another user), and
        `images`: {name: (root folder, configuration such as {"Entrypoint": [...]})}. `services` adds kube-proxy, DNS and volumes."""
        if "guest" in self.processes:
            assert not images and (not services or "coredns" in self.processes), "the guest runs already, without these"
            return
        self.spawn("guest", guest.prepare(self.work, self.tools.parent, services, images or {}))
        self.start_scheduler()
        self.start_controllers()
        if services:
            self.start_services()
        self.wait_until(self.guest_takes_pods, "the guest to take pods")

    def start_services(self):
        (self.work / "Corefile").write_text(
            f"cluster.local:{guest.DNS_PORT} {{\nbind {OUTSIDE}\nkubernetes cluster.local {{\nkubeconfig admin.conf c\n}}\n}}\n")
        self.launch("coredns", "-conf Corefile")
        for document in guest.service_objects():
            self.create(document)
        self.wait_until((self.work / "services-work").exists, "the rules of kube-proxy")

    def guest_takes_pods(self):
        node = self.find("/api/v1/nodes/guest")
        return node and not node["spec"].get("taints") and any(
            (condition["type"], condition["status"]) == ("Ready", "True") for condition in node["status"].get("conditions", []))

    # --- requests, as the administrator ---

    def request(self, method, path, body=None, token=None, content_type="application/json"):
        connection = http.client.HTTPSConnection(OUTSIDE, PORT, timeout=120, context=self.tls)
        try:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": f"Bearer {token or self.admin_token}", "Content-Type": content_type})
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())
        finally:
            connection.close()

    def call(self, method, path, body=None, **more):
        answer = self.request(method, path, body, **more)
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json

    def get(self, path):
        return self.call("GET", path)

    def find(self, path):
        """The object, or None."""
        answer = self.request("GET", path)
        assert answer.status in (200, 404), f"GET {path}: {answer}"
        return answer.json if answer.status == 200 else None

    def create(self, document):
        return self.call("POST", path_of(document), document)

    def patch(self, path, changes):
        """A JSON merge patch."""
        return self.call("PATCH", path, changes, content_type="application/merge-patch+json")

    def delete(self, path, **options):
        return self.call("DELETE", path, {"propagationPolicy": "Background", **options})

    def jobs(self, namespace):
        return self.get(f"/apis/batch/v1/namespaces/{namespace}/jobs")["items"]

    def pods(self, namespace):
        return self.get(f"/api/v1/namespaces/{namespace}/pods")["items"]

    def secrets(self, namespace):
        return self.get(f"/api/v1/namespaces/{namespace}/secrets")["items"]

    def end_pod(self, pod, exit_code=0, **terminated):
        """Writes the status that a kubelet would write when all containers have ended, such as reason="OOMKilled"."""
        state = {"terminated": {"exitCode": exit_code, "reason": "Error" if exit_code else "Completed", **terminated}}
        statuses = [{"name": container["name"], "image": container["image"], "imageID": "", "ready": False, "restartCount": 0, "state": state}
                    for container in pod["spec"]["containers"]]
        return self.patch(pod_path(pod) + "/status", {"status": {"phase": "Failed" if exit_code else "Succeeded", "containerStatuses": statuses}})

    def audit(self):
        """The audit events of all users but administrators and nodes. A watch has two: ResponseStarted and ResponseComplete."""
        return [json.loads(line) for line in (self.work / "audit.log").read_text().split("\n")[:-1]]

    def run(self, program, *words, input=None, check=True):
        """Runs "kubectl" or "helm", and returns the CompletedProcess with text."""
        done = subprocess.run([self.tools / program, *words], input=input, capture_output=True, text=True,
                              env={**os.environ, "KUBECONFIG": str(self.admin_kubeconfig), "HOME": str(self.work)})
        assert done.returncode == 0 or not check, f"{program} {words}: {done.stdout}{done.stderr}"
        return done

    # --- namespaces and users ---

    def namespace(self, name, security=None):
        """Creates it, with its service account "default". `security` is a level of Pod Security Admission."""
        labels = {"pod-security.kubernetes.io/enforce": security} if security else {}
        self.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
        self.service_account(name, "default")
        return name

    def service_account(self, namespace, name):
        """Creates it if it is missing, and returns its user name."""
        answer = self.request("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts", {"metadata": {"name": name}})
        assert answer.status in (201, 409), answer
        return f"system:serviceaccount:{namespace}:{name}"

    def token(self, namespace, account, **spec):
        """A new token of the service account. `spec` is that of a TokenRequest."""
        return self.call("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token",
                         {"spec": {"expirationSeconds": 86400, **spec}})["status"]["token"]

    def client_certificate(self, user):
        """Returns the paths of the certificate and its key."""
        self.openssl(f"req -x509 -CA tls.crt -CAkey tls.key -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN={user} "
                     f"-keyout user-{user}.key -out user-{user}.crt -addext basicConstraints=CA:FALSE")
        return self.work / f"user-{user}.crt", self.work / f"user-{user}.key"

    def grant(self, user, namespace, rules):
        """Gives the user a Role with these rules, and waits until it is in force."""
        rbac, metadata = "rbac.authorization.k8s.io", {"name": f"role-{secrets.token_hex(4)}", "namespace": namespace}
        self.create({"apiVersion": f"{rbac}/v1", "kind": "Role", "metadata": metadata, "rules": rules})
        self.create({"apiVersion": f"{rbac}/v1", "kind": "RoleBinding", "metadata": metadata, "subjects": [{"kind": "User", "name": user}],
                     "roleRef": {"apiGroup": rbac, "kind": "Role", "name": metadata["name"]}})
        resource, _, subresource = rules[0]["resources"][0].partition("/")
        question = {"spec": {"user": user, "resourceAttributes": {"namespace": namespace, "group": rules[0]["apiGroups"][0], "resource": resource,
                                                                  "subresource": subresource, "verb": rules[0]["verbs"][0]}}}
        wait_for(lambda: self.call("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", question)["status"]["allowed"], "the Role")

    def kubeconfig(self, name, user, server=SERVER):
        """Writes NAME.conf and returns its path. `user` is such as {"token": ...}. The context is "c"."""
        path = self.work / f"{name}.conf"
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": user}],
            "clusters": [{"name": "c", "cluster": {"server": server, "certificate-authority-data": base64.b64encode(self.ca_file.read_bytes()).decode()}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}))
        path.chmod(0o600)
        return path


def pod_path(pod):
    return f"/api/v1/namespaces/{pod['metadata']['namespace']}/pods/{pod['metadata']['name']}"


@functools.cache
def shared():
    """The cluster of this process, with the API server running. It ends with the process."""
    cluster = Cluster()
    cluster.start_api()
    return cluster


def skip(reason):
    print(f"SKIPPED: {Path(sys.argv[0]).name} needs a real Kubernetes, but {reason}")
    sys.exit(SKIPPED)


def install():
    if os.geteuid() != 0:
        skip("only root can make its network namespace")
    done = subprocess.run(["sh", HERE / "install.sh"], capture_output=True, text=True)
    if done.returncode == SKIPPED:
        *details, reason = done.stderr.splitlines()
        sys.stderr.writelines(line + "\n" for line in details)
        skip(reason)
    if done.returncode != 0:
        sys.exit(done.stderr)
    return done.stdout.strip()


def start_in_namespaces():
    """However this process ends, process 1 of the namespace is killed, and with it all others. It is a shell, which reaps orphans."""
    programs, folder = install(), tempfile.mkdtemp(prefix="chronos-kube-")
    os.chmod(folder, 0o755)
    signal.signal(signal.SIGTERM, lambda *ignored: sys.exit(143))
    try:
        return subprocess.call([*"setpriv --pdeathsig KILL unshare --net --pid --fork --kill-child --mount-proc sh -c".split(), '"$@"; exit', "sh",
                                sys.executable, "-B", *sys.argv], env={**os.environ, "CHRONOS_TEST_KUBERNETES_PROGRAMS": programs, "TMPDIR": folder})
    finally:
        if os.environ.get("CHRONOS_TEST_KEEP"):
            print(f"The logs are in {folder}")
        else:
            shutil.rmtree(folder, ignore_errors=True)


def main(function=unittest.main):
    if "CHRONOS_TEST_KUBERNETES_PROGRAMS" not in os.environ:
        sys.exit(start_in_namespaces())
    assert os.getppid() == 1, "CHRONOS_TEST_KUBERNETES_PROGRAMS is set outside the test's namespaces"
    for words in ("link set lo up", "tuntap add tap0 mode tap", f"address add {OUTSIDE}/24 dev tap0", "link set tap0 up",
                  f"route add {guest.PODS} via {guest.ADDRESS}"):
        subprocess.run(["ip", *words.split()], check=True)
    function()
