# ctest: tier=long part=chart peers needs=long
"""The chart packaging/helm, the manifests packaging/kubernetes, and the steps of docs/operation/kubernetes.md."""
import ctypes
import errno
import hashlib
import re
import secrets
import shutil
import socket
import struct
import subprocess
import time
import unittest

import kube
import guest
from support.agents import Agent
from chart import CHART, IMAGE, MANIFESTS, PODS, Calls, Installation, by_name, helm, make_image, render, template
from support.harness import BUILD, ENDED, ROOT, instant, wait_for
from support.libraries import yaml

EXECUTOR = {"executor": {"namespaces": ["jobs"]}, "commands": {"enabled": False}}
OF_A_POD = {"CHRONOS_CLUSTER_NODE_ID": "chronos-4", "CHRONOS_CLUSTER_RAFT_ADVERTISE": "chronos-4.chronos-nodes:7000",
            "CHRONOS_CLUSTER_RAFT_PEERS": ",".join(f"{pod}.chronos-nodes:7000" for pod in PODS)}
EVERYTHING = {
    "replicas": 5, "shutdownSeconds": 600, "commands": {"enabled": False},
    "executor": {"namespaces": ["chart-a"], "serviceAccounts": ["default", "chart-a/reports"], "options": {"default_start_timeout": "2m"},
                 "teams": {"web": {"namespaces": ["chart-b", "chart-a"], "serviceAccounts": ["web"]}}},
    "config": {"storage": {"executions_per_job": 1000000}, "executors": {"http": {"no_proxy": ", ".join(["some.example.org"] * 20)}}},
    "image": {"repository": "example.org/chronos", "tag": "7", "pullPolicy": "Always", "pullSecrets": ["registry"]},
    "ingress": {"enabled": True, "host": "chronos.example.org", "className": "nginx", "tlsSecret": "web", "annotations": {"a": "b"}},
    "agents": {"enabled": True, "publicAddress": "agents.example.org:7100", "service": {"annotations": {"a": "b"}}},
    "service": {"type": "NodePort", "annotations": {"a": "b"}}, "storage": {"size": "1Gi", "className": "fast"},
    "networkPolicy": {"apiFrom": [{"namespaceSelector": {}}], "agentsFrom": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]},
    "podLabels": {"a": "b"}, "podAnnotations": {"a": "b"}, "nodeSelector": {"a": "b"}, "tolerations": [{"operator": "Exists"}],
    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "zone"}]}},
    "priorityClassName": "high", "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "files", "secret": {"secretName": "files"}}], "extraVolumeMounts": [{"name": "files", "mountPath": "/etc/chronos/secrets"}]}


def pod_spec(objects):
    return objects["StatefulSet", "chronos"]["spec"]["template"]["spec"]


def configuration(objects):
    return yaml.safe_load(objects["ConfigMap", "chronos-config"]["data"]["chronos.yaml"])


def essence(objects):
    """Without what only Helm or only kustomize adds: labels of the release, and the hash of the configuration."""
    for found in objects.values():
        labels = found["metadata"].pop("labels", {})
        if found["kind"] == "ConfigMap":
            found["data"]["chronos.yaml"] = yaml.safe_load(found["data"]["chronos.yaml"])
        else:
            found["metadata"]["labels"] = {key: value for key, value in labels.items() if key.endswith(("/name", "/component"))}
        if found["kind"] == "StatefulSet":
            found["spec"]["template"]["metadata"].pop("annotations", None)
    return objects


class Templates(unittest.TestCase):
    maxDiff = None

    def test_lint(self):
        helm("lint", "--strict", CHART, values={**EVERYTHING, "monitoring": {"enabled": True}})

    def test_the_manifests_are_the_chart_without_its_extras(self):
        text = kube.shared().run("kubectl", "kustomize", MANIFESTS).stdout + "---\n" + (MANIFESTS / "monitor.yaml").read_text()
        plain = by_name(re.sub(r"chronos-config-\w+", "chronos-config", text))
        del plain["Namespace", "chronos"]
        chart = render(secretVariables=False, config={"secrets": None}, monitoring={"enabled": True, "rules": False})
        self.assertEqual(essence(chart), essence(plain))

    def test_copies_are_up_to_date(self):
        self.assertEqual((CHART / "files/chronos.rules.yml").read_text(), (ROOT / "configs/prometheus/chronos.rules.yml").read_text())
        documented = re.search(r"^rules:\n(.*?)^```", (ROOT / "docs/operation/kubernetes.md").read_text(), re.M | re.S)[1]
        self.assertEqual(yaml.safe_load((CHART / "files/rights.yaml").read_text()), yaml.safe_load(documented))
        version = re.search(r"project\(chronos VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_bad_values_are_refused_by_name(self):
        def references(value):
            return {**EXECUTOR, "config": {"secrets": {"references": value}}}
        own_team = {"teams": {"web": {"namespaces": ["chronos"], "serviceAccounts": []}}}
        for values, message in (
                ({"replicas": 2}, "replicas"),
                ({"ingres": {}}, "ingres"),
                ({"executor": {"namespaces": ["Jobs"]}}, "executor/namespaces/0"),
                ({"ingress": {"enabled": True}}, "needs ingress.host"),
                ({"agents": {"enabled": True}}, "needs agents.publicAddress"),
                ({"config": {"cluster": {"raft": {"bootstrap": True}}}}, "remove config.cluster.raft.bootstrap;"),
                ({"executor": {"options": {"namespaces": ["a"]}}}, "remove executor.options.namespaces"),
                ({"executor": {"options": {"start_timeout": "1m"}}}, "use executor.options.default_start_timeout"),
                ({"generate": {}}, "without a cluster"),
                ({**EXECUTOR, "executor": own_team}, "jobs may not run in chronos"),
                ({"executor": EXECUTOR["executor"]}, "commands.shareExecutorRights"),
                (references([]), "lets jobs read the pod's token"),
                (references(["/etc/chronos/secrets", "/run/secrets/"]), "lets jobs read the pod's token")):
            with self.subTest(values):
                done = template(values, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)

    def test_the_executor_refuses_an_old_kubernetes(self):
        self.assertIn("needs Kubernetes 1.29", template(EXECUTOR, "--kube-version", "v1.28.9-eks-1", check=False).stderr)

    def test_commands_get_the_token_only_on_request(self):
        shared = render(executor=EXECUTOR["executor"], commands={"shareExecutorRights": True})
        self.assertEqual(list(configuration(shared)["executors"]), ["kubernetes"])
        self.assertIs(pod_spec(shared)["automountServiceAccountToken"], True)

    def test_a_team_in_the_namespace_default(self):
        objects = render(executor={"teams": {"web": {"namespaces": ["default"]}}}, commands={"enabled": False})
        self.assertEqual({key[0] for key in objects} & {"Role", "Namespace"}, {"Role"})
        self.assertEqual(configuration(objects)["executors"]["kubernetes"]["teams"], {"web": {"namespaces": ["default"], "service_accounts": ["default"]}})

    def test_another_cluster_needs_no_rights_in_this_one(self):
        objects = render(executor={"namespaces": ["jobs"], "options": {"kubeconfig": "/etc/other/config"}}, commands={"enabled": False})
        self.assertEqual({key[0] for key in objects} & {"Role", "RoleBinding", "ServiceAccount", "Namespace"}, set())
        self.assertIs(pod_spec(objects)["automountServiceAccountToken"], False)

    def test_monitoring_and_https(self):
        objects = render(monitoring={"enabled": True, "labels": {"release": "p"}, "endpoint": {"interval": "5s"}},
                         config={"server": {"http": {"tls": {"cert_file": "/a", "key_file": "/b"}}}})
        rules, monitor = objects["PrometheusRule", "chronos"], objects["ServiceMonitor", "chronos"]
        self.assertEqual(rules["spec"], yaml.safe_load((ROOT / "configs/prometheus/chronos.rules.yml").read_text()))
        self.assertEqual([found["metadata"]["labels"]["release"] for found in (rules, monitor)], ["p", "p"])
        self.assertLessEqual({"interval": "5s", "scheme": "https"}.items(), monitor["spec"]["endpoints"][0].items())
        self.assertEqual(pod_spec(objects)["containers"][0]["readinessProbe"]["httpGet"]["scheme"], "HTTPS")


def refuse_ipv6():
    """As a kernel without IPv6, on x86-64: a seccomp filter fails socket(AF_INET6, ...) with EAFNOSUPPORT."""
    load, unless, answer = 0x20, 0x15, 0x06
    steps = [(load, 0, 0, 0), (unless, 0, 3, 41), (load, 0, 0, 16), (unless, 0, 1, socket.AF_INET6),
             (answer, 0, 0, 0x50000 | errno.EAFNOSUPPORT), (answer, 0, 0, 0x7fff0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    assert ctypes.CDLL(None).prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0


class Releases(unittest.TestCase):
    """With the API server alone."""

    def installation(self, namespace):
        chronos = Installation(kube.shared().namespace(namespace, "restricted"))
        self.addCleanup(chronos.remove)
        return chronos

    def validate(self, chronos):
        """Lets this build check the configuration, with the Secrets as files."""
        folder = chronos.cluster.work / chronos.namespace
        for name, files in chronos.secrets().items():
            for file, text in files.items():
                path = folder / name.removeprefix("chronos-") / file
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
                path.chmod(0o440)
        text = chronos.cluster.get(f"/api/v1/namespaces/{chronos.namespace}/configmaps/chronos-config")["data"]["chronos.yaml"]
        (folder / "chronos.yaml").write_text(text.replace("/etc/chronos", str(folder)))
        done = subprocess.run([BUILD / "bin/chronos", "config", "validate", "-f", folder / "chronos.yaml"], capture_output=True, text=True, env=OF_A_POD)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return yaml.safe_load(text)

    @kube.long
    def test_the_ports_with_and_without_ipv6(self):
        chronos = self.installation("chart-ports")
        chronos.install({"agents": EVERYTHING["agents"]})
        self.validate(chronos)
        folder = chronos.cluster.work / chronos.namespace

        def accepts(host, port):
            with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as client:
                return client.connect_ex((host, port)) == 0
        for kernel, hosts in ((None, ["::1", "127.0.0.1"]), (refuse_ipv6, ["127.0.0.1"])):
            with subprocess.Popen([BUILD / "bin/chronos", "--config", folder / "chronos.yaml", "--data-dir", folder / "data"], env=OF_A_POD,
                                  preexec_fn=kernel, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
                try:
                    wait_for(lambda: node.poll() is not None or all(accepts(host, port) for host in hosts for port in (7000, 7100, 8080)), "the ports")
                    self.assertEqual((node.poll(), accepts("::1", 8080)), (None, kernel is None))
                finally:
                    node.kill()

    def test_all_values_together(self):
        chronos = self.installation("chart-all")
        self.assertNotRegex(chronos.install(EVERYTHING).stderr, "unknown field|PodSecurity")
        rights = yaml.safe_load((CHART / "files/rights.yaml").read_text())
        for namespace in ("chart-a", "chart-b"):
            [role] = chronos.cluster.get(f"/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/roles")["items"]
            self.assertEqual(role["rules"], rights)
            labels = chronos.cluster.get(f"/api/v1/namespaces/{namespace}")["metadata"]["labels"]
            self.assertEqual(labels["pod-security.kubernetes.io/enforce"], "baseline")
        token = chronos.cluster.token("chart-all", "chronos")
        for path, status in (("namespaces/chart-b/pods", 200), ("namespaces/chart-b/secrets", 403), ("namespaces/chart-all/pods", 403), ("pods", 403)):
            self.assertEqual(chronos.cluster.request("GET", f"/api/v1/{path}", token=token).status, status, path)
        config = self.validate(chronos)
        self.assertEqual((config["server"]["public_url"], config["executors"]["shell"]), ("https://chronos.example.org", False))
        self.assertEqual(config["executors"]["kubernetes"]["teams"], {"web": {"namespaces": ["chart-b", "chart-a"], "service_accounts": ["web"]}})

    def test_secrets_outlive_the_release(self):
        chronos = self.installation("chart-secrets")
        chronos.install({})
        made = chronos.secrets()
        self.assertEqual(set(made), {"chronos-admin", "chronos-ca", "chronos-keys", "chronos-tls", "chronos-tokens"})
        self.assertEqual(made["chronos-tokens"], {"tokens": f"admin:{hashlib.sha256(made['chronos-admin']['token'].encode()).hexdigest()}\n"})
        made["chronos-tokens"]["tokens"] = f"other:{'0' * 64}\n"
        chronos.change_secret("chronos-tokens", "tokens", made["chronos-tokens"]["tokens"])
        notes = chronos.install({"executor": {"namespaces": ["default"], "createNamespaces": False}, "commands": {"shareExecutorRights": True}}).stdout
        self.assertIn("commands can use the token", notes)
        self.assertIn("the namespace default does not enforce Pod Security", notes)
        chronos.helm("rollback", "chronos", "1")
        chronos.helm("uninstall", "chronos")
        self.assertEqual(chronos.secrets(), made)

        chronos.cluster.delete("/api/v1/namespaces/chart-secrets/secrets/chronos-tls")
        chronos.install({})
        again = chronos.secrets()
        old, new = made.pop("chronos-tls"), again.pop("chronos-tls")
        self.assertEqual(again, made)
        self.assertEqual([key for key in sorted(old) if old[key] == new[key]], ["ca.crt"])

        chronos.cluster.delete("/api/v1/namespaces/chart-secrets/secrets/chronos-keys")
        self.assertIn("the Secret chronos-keys is missing", chronos.install({}, check=False).stderr)


class WithPods(unittest.TestCase):
    """Each case continues where the one before ended."""

    @classmethod
    def setUpClass(cls):
        cluster = kube.shared()
        cluster.start_guest(services=True, images=None if "guest" in cluster.processes else make_image(cluster.work / "chronos-image"))
        cls.chronos = Installation(cls.NAMESPACE)
        cls.addClassCleanup(cls.chronos.remove)

    def run(self, result=None):
        known = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > known:
            print(self.chronos.kubectl("get", "pods,events"), self.chronos.logs(), flush=True)


@kube.long
class Chart(WithPods):
    NAMESPACE = "chart"
    VALUES = {"config": {"storage": {"executions_per_job": 10000}},
              "agents": {"enabled": True, "publicAddress": f"{guest.ADDRESS}:31100", "service": {"type": "NodePort", "nodePort": 31100}}}

    def test_1_install(self):
        chronos = self.chronos
        chronos.cluster.namespace(self.NAMESPACE, "restricted")
        chronos.install(self.VALUES)
        chronos.token = chronos.secrets()["chronos-admin"]["token"]
        chronos.settle()
        chronos.call("PUT", "/variables/PASSWORD", {"value": "kept-over-upgrades", "secret": True})
        run = chronos.run("look", command="cat /etc/chronos/tokens/*; ls /var/run/secrets/kubernetes.io || echo no token")
        self.assertIn("no token", run["output"])
        self.assertNotIn(chronos.token, run["output"])

    def test_2_a_host_joins(self):
        def is_forwarded():
            with socket.socket() as probe:
                probe.settimeout(10)
                return probe.connect_ex((guest.ADDRESS, 31100)) == 0
        chronos = self.chronos
        wait_for(is_forwarded, "kube-proxy to learn of the ready pods")
        wait_for(lambda: chronos.call("GET", "/host-key")["addresses"], "the address for agents")
        token = chronos.call("POST", "/host-tokens", {"name": "web", "names": "*"})["token"]
        with Agent("web-1").join(token):
            run = chronos.run("on-host", command="echo $CHRONOS_NODE_ID", placement={"hosts": ["web-1"]})
        self.assertEqual((run["status"], run["output"]), ("success", "web-1\n"))

    def test_3_the_budget_allows_one_eviction(self):
        def evict(pod):
            return self.chronos.cluster.request("POST", f"/api/v1/namespaces/chart/pods/{pod}/eviction",
                                                {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}).status
        budget = "/apis/policy/v1/namespaces/chart/poddisruptionbudgets/chronos"
        wait_for(lambda: self.chronos.cluster.get(budget)["status"]["disruptionsAllowed"] == 1, "the budget to count three pods")
        before = self.chronos.containers()
        self.assertEqual([evict("chronos-2"), evict("chronos-1")], [201, 429])
        self.wait_for_new("chronos-2", before)

    def wait_for_new(self, pod, before):
        wait_for(lambda: self.chronos.containers().get(pod, before[pod]) != before[pod], f"a new {pod}")
        self.chronos.settle()

    def test_4_no_due_time_is_lost_or_doubled(self):
        """The leader's pod is deleted, then all pods are upgraded. A receiver outside the cluster counts what really ran."""
        chronos, receiver = self.chronos, Calls()
        self.addCleanup(receiver.close)
        jobs = [f"load-{number}" for number in range(5)]
        for job in jobs:
            chronos.call("POST", "/jobs", {"name": job, "schedule": "* * * * * *", "concurrency": "allow", "missed_run_policy": "execute_all",
                                           "webhook": {"url": f"{receiver.url}/{job}/{{{{.ExecutionID}}}}"}})
            self.addCleanup(chronos.call, "DELETE", f"/jobs/{job}")
        began, before = time.time(), chronos.containers()
        leader = chronos.call("GET", "/cluster/status")["leader_id"]
        chronos.kubectl("delete", "pod", leader, "--wait=false")
        self.wait_for_new(leader, before)
        before, made = chronos.containers(), chronos.secrets()
        chronos.install({**self.VALUES, "shutdownSeconds": 31})
        chronos.settle()
        ended = time.time()
        self.assertEqual(set(before.values()) & set(chronos.containers().values()), set())
        self.assertEqual(chronos.secrets(), made)
        wanted = list(range(int(began) + 1, int(ended)))
        for job in jobs:
            def finished(job=job):
                runs = [run for run in chronos.runs(job) if instant(run["scheduled_time"]) <= wanted[-1] + 1]
                return max(instant(run["scheduled_time"]) for run in runs) > wanted[-1] and all(run["status"] in ENDED for run in runs) and runs
            runs = [run for run in wait_for(finished, f"the runs of {job}") if instant(run["scheduled_time"]) in wanted]
            self.assertEqual(sorted(instant(run["scheduled_time"]) for run in runs), wanted)
            self.assertEqual({(run["status"], receiver.counts[f"/{job}/{run['id']}"]) for run in runs}, {("success", 1)})
        print(f"{len(jobs) * len(wanted)} due times while four pods were replaced", flush=True)

    def test_5_changed_secrets_need_no_signal(self):
        chronos, token = self.chronos, secrets.token_hex(24)

        def expiry(pod):
            text = chronos.request(pod, "GET", "/metrics", token=token).body.decode()
            return float(re.search(r'^chronos_tls_certificate_expiry_time_seconds{what="node_links"} (\S+)$', text, re.M)[1])
        before, folder = chronos.containers(), chronos.cluster.work / "renewed"
        folder.mkdir()
        for file, text in chronos.secrets()["chronos-ca"].items():
            (folder / file).write_text(text)
        subprocess.run(["sh", MANIFESTS / "certificates.sh", folder, "30"], check=True)
        chronos.cluster.patch("/api/v1/namespaces/chart/secrets/chronos-tls",
                              {"stringData": {file: (folder / file).read_text() for file in ("tls.crt", "tls.key")}})
        chronos.change_secret("chronos-tokens", "tokens", f"new:{hashlib.sha256(token.encode()).hexdigest()}\n")
        for name, pod in chronos.ready().items():
            log = f"/api/v1/namespaces/chart/pods/{name}/log?tailLines=20"  # requests with an unknown token would be throttled
            wait_for(lambda log=log: b"tokens reloaded" in chronos.cluster.request("GET", log).body, "the new tokens file")
            self.assertEqual(chronos.request(pod, "GET", "/api/v1/jobs", token=token).status, 200)
            self.assertEqual(chronos.request(pod, "GET", "/api/v1/jobs").status, 401)
            wait_for(lambda pod=pod: expiry(pod) < time.time() + 31 * 86400, "the new certificate")
        chronos.token = token
        self.assertEqual(chronos.containers(), before)

    def test_6_a_job_through_the_service_account(self):
        chronos = self.chronos
        chronos.install({**self.VALUES, "executor": {"namespaces": ["chart-jobs"], "podSecurity": "restricted"}, "commands": {"enabled": False}})
        chronos.settle()
        run = chronos.run("pod", executor="kubernetes", config={
            "image": guest.IMAGE, "command": 'echo "${#PASSWORD} bytes"; exit 7', "env": {"PASSWORD": "${var:PASSWORD}"}})
        self.assertEqual((run["status"], run["exit_code"], run["output"]), ("failed", 7, "18 bytes\n"), run)
        wait_for(lambda: not chronos.cluster.jobs("chart-jobs"), "the Kubernetes Job to be deleted")
        requests = [event for event in chronos.cluster.audit() if event["user"]["username"] == "system:serviceaccount:chart:chronos"]
        self.assertIn(("create", "jobs"), {(event["verb"], event["objectRef"]["resource"]) for event in requests if "objectRef" in event})
        self.assertEqual([event["requestURI"] for event in requests if event["responseStatus"]["code"] == 403], [])

    def test_7_jobs_cannot_read_the_token(self):
        self.assertEqual(self.chronos.ask("POST", "/jobs", {"name": "command", "schedule": "@manually", "command": "true"}).status // 100, 4)
        receiver = Calls()
        self.addCleanup(receiver.close)
        run = self.chronos.run("hook", webhook={"url": receiver.url, "headers": {"X": "${file:/var/run/secrets/kubernetes.io/serviceaccount/token}"}})
        self.assertEqual((run["status"], receiver.counts), ("failed", {}))
        self.assertIn("does not allow it", run["error"])


@kube.long
class Manifests(WithPods):
    NAMESPACE = "chronos"

    def test_1_install(self):
        chronos, work = self.chronos, self.chronos.cluster.work
        folder = shutil.copytree(MANIFESTS, work / "manifests")
        settings = yaml.safe_load((folder / "kustomization.yaml").read_text())
        settings["images"][0].update(newName=IMAGE["repository"], newTag=IMAGE["tag"])
        (folder / "kustomization.yaml").write_text(yaml.safe_dump(settings))
        chronos.kubectl("apply", "-f", folder / "namespace.yaml")
        subprocess.run(["sh", folder / "certificates.sh", work / "certificates"], check=True)
        chronos.kubectl("create", "secret", "generic", "chronos-tls", *(f"--from-file={work}/certificates/{f}" for f in ("tls.crt", "tls.key", "ca.crt")))
        line = subprocess.check_output([BUILD / "bin/chronosctl", "token", "generate", "admin", "--save", work / "admin.token"], text=True)
        chronos.kubectl("create", "secret", "generic", "chronos-tokens", "--from-file=tokens=/dev/stdin", input=line)
        chronos.token = (work / "admin.token").read_text().strip()
        chronos.kubectl("apply", "-k", folder)
        chronos.settle()
        self.assertEqual(chronos.run("before", command="echo hello")["output"], "hello\n")

    def test_2_the_chart_takes_them_over(self):
        chronos = self.chronos
        made, before = chronos.secrets(), chronos.containers()
        chronos.install({}, "--take-ownership", "--force-conflicts")
        chronos.settle()
        self.assertEqual(set(before.values()) & set(chronos.containers().values()), set())
        self.assertEqual({name: files for name, files in chronos.secrets().items() if name != "chronos-keys"}, made)
        self.assertEqual([run["status"] for run in chronos.runs("before")], ["success"])


if __name__ == "__main__":
    kube.main()
