# ctest: tier=long part=kubernetes peers
"""How attempts of the executor `kubernetes` end when takeovers, timeouts and deletions meet. No pod runs."""
import base64
import json
import ssl
import urllib.request

import kube
import executor_cases
from support.harness import wait_for
from cases import Gate, script, template
from executor_cases import PLAIN, RETRY

LONG_AGO = "2020-01-01T00:00:00Z"


class EndingCase(executor_cases.ApiCase):
    def forbid(self, namespace, resource):
        """Returns the path of a quota that allows none of the resource."""
        quota = self.cluster.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q", "namespace": namespace},
                                     "spec": {"hard": {resource: "0"}}})
        path = kube.path_of(quota) + "/q"
        wait_for(lambda: self.cluster.get(path)["status"].get("used"), "the quota to be in force")
        return path


class Endings(EndingCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node({"endings": None, "no-pods": None}, max_followed_logs=1)

    def test_a_start_timeout_survives_a_takeover(self):
        config = {**template(("a", "true")), "start_timeout": "1s"}
        config["pod_template"]["metadata"] = {"finalizers": ["example.com/hold"]}
        run = self.start(config, retry_policy={**RETRY, "initial_interval": "1h", "max_interval": "1h"})
        self.waits(run, "the pod is being deleted")
        self.assertEqual(self.node.stop(), 0)
        try:
            for pod in self.objects("pods", run):
                self.cluster.patch(kube.pod_path(pod), {"metadata": {"finalizers": None}})
        finally:
            self.node.start()
        first = self.while_open(run, lambda found: [attempt for attempt in found["attempts"] if attempt.get("cause")], "result")[0]
        self.assertEqual((first["outcome"], first["cause"]), ("failed", "start_timeout"))
        self.assertIn("did not start within start_timeout (1s): ", first["error"])
        self.cancel(run)  # it waits for its retry

    @kube.long
    def test_a_timeout_names_the_wait(self):
        self.forbid("no-pods", "pods")
        run = self.start({**PLAIN, "namespace": "no-pods"}, timeout="10s")
        self.assertIn("it was waiting: Kubernetes has not created the pod", self.ends(run, "timeout", None, "exceeded quota", "no-pods")["error"])

    @kube.long
    def test_a_complete_job_whose_pod_no_node_saw_end_is_lost(self):
        run = self.start(PLAIN, retry_policy=RETRY)
        pod, path = self.pod(run), self.job_path(run)
        self.assertEqual(self.node.stop(), 0)
        try:
            self.cluster.end_pod(pod)
            wait_for(lambda: self.cluster.get(path)["status"].get("completionTime"), "the Job to be complete")
            self.cluster.delete(kube.pod_path(pod))
            wait_for(lambda: not self.objects("pods", run), "the pod to be gone")
        finally:
            self.node.start()
        found = self.ends(run, "lost", "pod_deleted", attempt=1, output_lost=True)
        self.assertFalse(found.get("reason"))  # the plugin has not failed

    @kube.long
    def test_a_pod_seen_being_deleted_is_no_success(self):
        run = self.start(template(("a", "true"), nodeName="unknown"))
        pod = self.pod(run)
        self.cluster.delete(kube.pod_path(pod))
        self.waits(run, "the pod is being deleted")
        self.cluster.end_pod(pod, finishedAt=LONG_AGO)  # by the clock of its node, it ended before the deletion
        self.ends(run, "failed", "pod_deleted")

    def start_kubelet(self):
        """The node "logs", on which each log is the line "hello"."""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.cluster.ca_file, self.cluster.work / "tls.key")
        kubelet = self.enterContext(Gate(tls, lambda _: b"2026-01-01T00:00:00.000000000Z hello\n"))
        kubelet.open()
        self.cluster.call("POST", "/api/v1/nodes", {"metadata": {"name": "logs"}, "status": {
            "addresses": [{"type": "InternalIP", "address": kube.OUTSIDE}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet.server.server_address[1]}}}})
        self.addCleanup(self.cluster.delete, "/api/v1/nodes/logs")

    @kube.long
    def test_the_log_of_a_dead_node_is_marked(self):
        self.start_kubelet()
        run = self.start(template(("a", "true"), nodeName="logs"), retry_policy=RETRY)
        pod = self.pod(run)
        self.set_state(pod, "Running", running={})
        self.prints(run, "hello")
        self.set_status(pod, phase="Failed", conditions=[{"type": "DisruptionTarget", "status": "True", "reason": "DeletionByPodGC"}])
        self.ends(run, "lost", "node_lost", attempt=1, output_lost=True)
        self.assertEqual(self.output(run), "hello\n[chronos: log lost: the pod's node is gone]\n")

    @kube.long
    def test_a_cancel_fetches_a_log_that_is_not_followed(self):
        self.start_kubelet()
        followed, other = (self.start(template(("a", "true"), nodeName="logs")) for _ in range(2))
        self.set_state(self.pod(followed), "Running", running={})
        self.prints(followed, "hello")
        self.waits(other, "the pod is starting")
        self.set_state(self.pod(other), "Running", running={})
        self.while_open(other, lambda found: not found.get("waiting_for"), "start")
        self.assertEqual(self.output(other), "")
        for run, is_cut in ((other, True), (followed, None)):
            self.cancel(run)
            self.waits(run, "the pod is being deleted")
            self.prints(run, "hello")
            self.cluster.delete(kube.pod_path(self.pod(run)), gracePeriodSeconds=0)
            found = self.ends(run, "cancelled")
            if is_cut:
                self.assertTrue(found["output_lost"])
                self.assertRegex(self.output(run), r"^hello\n\[chronos: log lost: the log was not followed")


@kube.long
class Sweep(EndingCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node({"sweep": None})

    def make_old(self, path):
        """The API server lets nobody change creationTimestamp, so this writes to the test's etcd."""
        job = self.cluster.get(path)
        job["metadata"]["creationTimestamp"] = LONG_AGO
        del job["metadata"]["resourceVersion"]
        entry = {"key": f"/registry/jobs/{self.namespace}/{job['metadata']['name']}", "value": json.dumps(job)}
        body = json.dumps({name: base64.b64encode(text.encode()).decode() for name, text in entry.items()})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(kube.ETCD + "/v3/kv/put", body.encode()).close()
        self.assertEqual(self.cluster.get(path)["metadata"]["creationTimestamp"], LONG_AGO)

    def suspended(self, name, suspend=True, **pod):
        job = self.cluster.create({"apiVersion": "batch/v1", "kind": "Job",
                                   "metadata": {"name": name, "namespace": self.namespace, "labels": {"chronos.dev/suspended": "true"}},
                                   "spec": {"suspend": suspend, "template": template(("a", "true"), restartPolicy="Never", **pod)["pod_template"]}})
        return f"{kube.path_of(job)}/{name}"

    def test_it_deletes_only_old_jobs_that_no_attempt_uses(self):
        quota = self.forbid("sweep", "secrets")
        run = self.start(script("true", env={"A": "b"}))
        self.waits(run, "exceeded quota")
        orphan, young = self.suspended("orphan"), self.suspended("young")
        admitted = self.suspended("admitted", False, schedulingGates=[{"name": "chronos.dev/one-pod"}])
        self.node.kill9()  # a node sweeps soon after its start
        try:
            self.make_old(orphan)
            self.make_old(admitted)
            self.make_old(self.job_path(run))
        finally:
            self.node.start()
        wait_for(lambda: not self.cluster.find(orphan) and not self.cluster.find(admitted), "the sweep")
        self.cluster.delete(quota)
        self.cluster.end_pod(self.pod(run))
        self.ends(run, "success", attempt=1)
        self.assertNotIn("deletionTimestamp", self.cluster.get(young)["metadata"])


if __name__ == "__main__":
    kube.main()
