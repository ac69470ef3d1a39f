"""The part of kubernetes/test_executor.py that other tests use too."""
import base64
import json
import signal
import ssl

import kube
from support.harness import wait_for
from cases import Gate, RunCase, script, template

RETRY = {"max_attempts": 2, "initial_interval": "100ms"}
PLAIN = script("true")


class ApiCase(RunCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = kube.shared()
        cls.cluster.start_controllers()

    def set_status(self, pod, **status):
        self.cluster.patch(kube.pod_path(pod) + "/status", {"status": status})

    def set_state(self, pod, phase, **state):
        self.set_status(pod, phase=phase, containerStatuses=[{"name": pod["spec"]["containers"][0]["name"], "image": kube.IMAGE, "imageID": "",
                                                              "ready": False, "restartCount": 0, "state": state}])

    def created_jobs(self, run):
        """How many Kubernetes Jobs the API server has created under the name of the run's job."""
        prefix = self.node.execution(run)["job_name"] + "-"
        return sum(event["verb"] == "create" and event["responseStatus"]["code"] == 201 and event["objectRef"]["resource"] == "jobs"
                   and event["objectRef"].get("name", "").startswith(prefix) for event in self.cluster.audit() if "objectRef" in event)


@kube.long
class Restarts(ApiCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node({"restarts": None})

    def hold(self, operation, group, resource):
        """An admission webhook that holds such requests in the namespace at a gate."""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.cluster.ca_file, self.cluster.work / "tls.key")

        def allow(body):
            review = json.loads(body)
            review["response"] = {"uid": review.pop("request")["uid"], "allowed": True}
            return json.dumps(review).encode()
        gate = self.enterContext(Gate(tls, allow))
        hook = {"name": "hold.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
                "clientConfig": {"url": f"https://{gate.address}/", "caBundle": base64.b64encode(self.cluster.ca_file.read_bytes()).decode()},
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.namespace}},
                "rules": [{"operations": [operation], "apiGroups": [group], "apiVersions": ["v1"], "resources": [resource]},
                          {"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["podtemplates"]}]}
        document = self.cluster.create({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
                                        "metadata": {"generateName": "hold-"}, "webhooks": [hook]})
        self.addCleanup(self.cluster.delete, f"{kube.path_of(document)}/{document['metadata']['name']}")
        gate.open()
        probe = {"metadata": {"name": "probe"}, "template": template(("a", "true"))["pod_template"]}
        wait_for(lambda: self.cluster.call("POST", f"/api/v1/namespaces/{self.namespace}/podtemplates?dryRun=All", probe) and gate.arrivals,
                 "the webhook to be in force")
        gate.is_open.clear()
        gate.arrivals.clear()
        return gate

    def dies_after(self, request, has_happened):
        """The API server carries out the request, and the node dies before it reads the answer."""
        gate = self.hold(*request)
        run = self.start(script("true", env={"A": "${var:PASSWORD}"}), on_node_loss="fail")
        gate.reached()
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            gate.open()
            wait_for(lambda: has_happened(run), "the request to take effect")
        finally:
            self.node.kill9()
            self.node.start()
        pod = self.pod(run)
        self.assertEqual([len(self.objects(kind, run)) for kind in ("jobs", "secrets", "pods")], [1, 1, 1])
        self.cluster.end_pod(pod, 7)
        self.ends(run, "failed", exit_code=7, attempt=1)
        self.assertEqual(self.created_jobs(run), 1)

    def test_the_node_dies_after_creating_the_job(self):
        self.dies_after(("CREATE", "batch", "jobs"), lambda run: [job for job in self.objects("jobs", run) if job["spec"]["suspend"]])

    def test_the_node_dies_after_creating_the_secret(self):
        self.dies_after(("CREATE", "", "secrets"), lambda run: self.objects("secrets", run))

    def test_the_node_dies_after_resuming_the_job(self):
        self.dies_after(("UPDATE", "batch", "jobs"), lambda run: self.objects("pods", run))

    def test_changes_while_no_node_runs(self):
        ended, deleted, replaced, podless = runs = [self.start(PLAIN, on_node_loss="fail") for _ in range(4)]
        pods = {run: self.pod(run) for run in runs}
        self.assertEqual(self.node.stop(), 0)
        try:
            self.cluster.end_pod(pods[ended], 9)
            self.cluster.delete(kube.pod_path(pods[podless]))
            self.cluster.delete(self.job_path(deleted))
            path = self.job_path(replaced)
            self.cluster.delete(path)
            other = self.cluster.create({"apiVersion": "batch/v1", "kind": "Job",
                                         "metadata": {"name": path.rpartition("/")[2], "namespace": self.namespace},
                                         "spec": {"suspend": True, "template": template(("a", "true"), restartPolicy="Never")["pod_template"]}})
            for run in (deleted, replaced, podless):
                wait_for(lambda: not self.objects("pods", run), "the pod to be gone")
        finally:
            self.node.start()
        self.ends(ended, "failed", exit_code=9, attempt=1)
        self.ends(podless, "failed", "pod_deleted")
        for run in (deleted, replaced):
            self.ends(run, "lost", "job_missing")
        found = self.cluster.get(path)
        self.assertEqual((found["metadata"]["uid"], found["metadata"].get("deletionTimestamp"), found["spec"]["suspend"]),
                         (other["metadata"]["uid"], None, True))
        self.cluster.delete(path)

    def test_the_job_ends_without_chronos(self):
        run = self.start(PLAIN, timeout="20s")
        self.pod(run)
        path = self.job_path(run)
        self.node.kill9()
        try:
            wait_for(lambda: "DeadlineExceeded" in json.dumps(self.cluster.get(path)["status"]), "Kubernetes to end the Job")
        finally:
            self.node.start()
        self.ends(run, "timeout", attempt=1)
