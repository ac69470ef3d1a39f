# ctest: tier=long part=kubernetes peers
"""The executor `kubernetes` with what managed clusters add: credential plugins, a queue, OpenShift's refusals, and rules for labels. No pod runs."""
import json
import signal
import subprocess
import sys
import threading

import kube
import executor_cases
from support.ctl import CTL
from support.harness import DEADLINE_S, Node, wait_for
from cases import ROLE, await_level, numbers, script, settings, template
from executor_cases import PLAIN, RETRY, ApiCase

QUEUE = "kueue.x-k8s.io/queue-name"
QUEUED = {**PLAIN, "labels": {QUEUE: "a"}}
GATE = {"name": "chronos.dev/one-pod"}
# The words of OpenShift 4's admission plugin for a pod with the user 65534.
OPENSHIFT = ('unable to validate against any security context constraint: [provider "anyuid": Forbidden: not usable by user or serviceaccount, '
             "provider restricted-v2: .containers[0].runAsUser: Invalid value: 65534: must be in the ranges: [1000680000, 1000689999], "
             'provider "restricted": Forbidden: not usable by user or serviceaccount]')


class ManagedCase(ApiCase):
    hold = executor_cases.Restarts.hold

    def own_node(self, **options):
        self.namespace = f"managed-{next(numbers)}"
        self.node = self.enterContext(Node(settings(self.cluster, {self.namespace: None}, **options)))
        await_level(self.node)

    def succeeds(self, run):
        self.cluster.end_pod(self.pod(run))
        self.ends(run, "success", attempt=1)

    def check(self, config):
        """The result of `job check`."""
        done = subprocess.run([CTL, "--server", f"127.0.0.1:{self.node.port}", "job", "check", "-f", "-", "-o", "json"], capture_output=True, text=True,
                              input=json.dumps(self.job(config)), timeout=DEADLINE_S)
        result, = json.loads(done.stdout)["jobs"]
        self.assertEqual(done.returncode, 0 if result["can_start"] else 1, done)
        return result

    def check_refuses(self, config, problem):
        self.assertIn(problem, " ".join(self.check(config)["problems"]))


class Kueue(threading.Thread):
    """Does to the Jobs of a namespace what Kueue's reconciler does: it resumes those that are admitted, and suspends the others."""

    def __init__(self, cluster, namespace, manages_all):
        super().__init__()
        self.manages_all = manages_all  # also the Jobs without the label of a queue
        self.cluster, self.namespace, self.admits, self.is_over = cluster, namespace, False, threading.Event()
        self.start()

    def run(self):
        while not self.is_over.wait(0.1):
            for job in self.cluster.jobs(self.namespace):
                is_managed = self.manages_all or QUEUE in job["metadata"]["labels"]
                if is_managed and job["spec"]["suspend"] == (admits := self.admits):
                    path = f"/apis/batch/v1/namespaces/{self.namespace}/jobs/{job['metadata']['name']}"
                    changes = {"metadata": {"resourceVersion": job["metadata"]["resourceVersion"]}, "spec": {"suspend": not admits}}
                    self.cluster.request("PATCH", path, changes, content_type="application/merge-patch+json")

    def close(self):
        self.is_over.set()
        self.join()


@kube.long
class Queue(ManagedCase):
    def start_queue(self, **options):
        self.own_node(**options)
        self.kueue = Kueue(self.cluster, self.namespace, manages_all=options.get("queue", False))
        self.addCleanup(self.kueue.close)

    def started_pod(self, run, attempt=1):
        """Returns the attempt's pod once a scheduler could take it."""
        return wait_for(lambda: GATE not in (pod := self.pod(run, attempt=attempt))["spec"].get("schedulingGates", []) and pod, "the gate to open")

    def opened_gates(self):
        return [event["objectRef"]["name"] for event in self.cluster.audit() if event["verb"] == "patch" and event.get("userAgent") == "chronos"
                and (event["objectRef"].get("namespace"), event["objectRef"]["resource"]) == (self.namespace, "pods")]

    def evict_and_admit_again(self, run, pod):
        """While no node runs. Returns the second pod."""
        self.kueue.admits = False
        wait_for(lambda: not self.cluster.find(kube.pod_path(pod)), "the eviction")
        self.kueue.admits = True
        return wait_for(lambda: self.objects("pods", run), "a second pod")[0]

    def test_a_run_waits_for_its_admission(self):
        self.start_queue()
        run = self.start({**QUEUED, "env": {"A": "b"}}, timeout="1h")
        self.waits(run, "no queue has admitted")
        (job,), (_,) = self.objects("jobs", run), self.objects("secrets", run)
        self.assertEqual((job["spec"]["suspend"], job["metadata"]["labels"][QUEUE], job["status"].get("startTime")), (True, "a", None))
        self.kueue.admits = True
        self.cluster.end_pod(self.started_pod(run))
        self.ends(run, "success", attempt=1, output_lost=None)

    def test_the_node_leaves_each_job_to_the_queue_and_keeps_other_gates(self):
        self.start_queue(queue=True)
        self.kueue.admits = True
        other = {"name": "kueue.x-k8s.io/topology"}
        run = self.start(template(("a", "true"), schedulingGates=[other]))
        pod = self.started_pod(run)
        self.assertEqual(pod["spec"]["schedulingGates"], [other])
        self.cluster.end_pod(pod)
        self.ends(run, "success")

    def test_a_cancel_and_a_start_timeout_in_the_queue(self):
        self.start_queue()
        run = self.start(QUEUED)
        self.waits(run, "no queue has admitted")
        self.cancel(run)
        self.ends(run, "cancelled")
        self.ends(self.start({**QUEUED, "start_timeout": "3s"}), "failed", "start_timeout", "no queue has admitted")
        self.assertEqual(self.opened_gates(), [])

    def test_an_eviction_ends_the_attempt_and_its_retry_waits_again(self):
        self.start_queue()
        self.kueue.admits = True
        run = self.start(QUEUED, retry_policy=RETRY)
        first = self.started_pod(run)
        self.kueue.admits = False
        self.while_open(run, lambda found: len(found["attempts"]) == 2, "retry")
        self.waits(run, "no queue has admitted")
        self.kueue.admits = True
        second = self.started_pod(run, attempt=2)
        self.cluster.end_pod(second)
        found = self.ends(run, "success", attempt=2)
        self.assertEqual(found["attempts"][0]["cause"], "evicted")
        self.assertEqual(set(self.opened_gates()), {pod["metadata"]["name"] for pod in (first, second)})

    def test_no_second_pod_starts_after_an_eviction_that_no_node_saw(self):
        self.start_queue()
        self.kueue.admits = True
        run = self.start(QUEUED, on_node_loss="fail")
        first = self.started_pod(run)
        self.node.kill9()
        try:
            self.assertEqual(self.evict_and_admit_again(run, first)["spec"]["schedulingGates"], [GATE])
        finally:
            self.node.start()
        self.ends(run, "failed", "evicted", "its queue", attempt=1, output_lost=True)
        self.assertEqual(set(self.opened_gates()), {first["metadata"]["name"]})

    def test_an_eviction_before_the_start_costs_no_attempt(self):
        self.start_queue(queue=True)
        run = self.start(PLAIN, on_node_loss="fail")
        self.waits(run, "no queue has admitted")
        self.node.kill9()
        try:
            self.kueue.admits = True
            second = self.evict_and_admit_again(run, wait_for(lambda: self.objects("pods", run), "a pod")[0])
        finally:
            self.node.start()
        self.cluster.end_pod(self.started_pod(run))
        self.ends(run, "success", attempt=1)
        self.assertEqual(set(self.opened_gates()), {second["metadata"]["name"]})

    def test_the_queue_admits_before_the_handle_is_committed(self):
        self.start_queue()
        self.kueue.admits = True
        gate = self.hold("CREATE", "batch", "jobs")
        run = self.start(QUEUED, on_node_loss="fail")
        gate.reached()
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            gate.open()
            pod, = wait_for(lambda: self.objects("pods", run), "a pod")
            self.assertEqual(pod["spec"]["schedulingGates"], [GATE])
        finally:
            self.node.kill9()
            self.node.start()
        self.cluster.end_pod(self.started_pod(run))
        self.ends(run, "success", attempt=1)
        self.assertEqual((self.created_jobs(run), set(self.opened_gates())), (1, {pod["metadata"]["name"]}))

    def test_a_takeover_follows_the_pod_that_has_started(self):
        self.start_queue()
        self.kueue.admits = True
        run = self.start(QUEUED, on_node_loss="fail")
        pod = self.started_pod(run)
        self.node.kill9()
        try:
            self.cluster.end_pod(pod, 7)
        finally:
            self.node.start()
        self.ends(run, "failed", exit_code=7, attempt=1)

    def test_a_pod_that_somebody_deletes_is_not_evicted(self):
        self.start_queue()
        self.kueue.admits = True
        run = self.start(QUEUED)
        self.cluster.delete(kube.pod_path(self.started_pod(run)))
        self.ends(run, "failed", "pod_deleted")

    def test_a_queue_that_the_node_does_not_know(self):
        self.own_node()
        run = self.start(PLAIN)
        self.pod(run)
        self.cluster.patch(self.job_path(run), {"spec": {"suspend": True}})
        self.ends(run, "failed", "evicted", "set executors.kubernetes.queue")

    def test_the_role_of_an_older_version(self):
        user = f"user-{next(numbers)}"
        certificate, key = self.cluster.client_certificate(user)
        self.start_queue(kubeconfig=str(self.cluster.kubeconfig(user, {"client-certificate": str(certificate), "client-key": str(key)})))
        self.cluster.grant(user, self.namespace, [{**rule, "verbs": ["list", "watch"]} if rule["resources"] == ["pods"] else rule for rule in ROLE])
        self.assertEqual(self.check(PLAIN)["problems"], [])
        self.succeeds(self.start(PLAIN))
        self.kueue.admits = True
        self.ends(self.start(QUEUED), "failed", "refused", 'cannot patch resource "pods"')


@kube.long
class OpenShift(ManagedCase):
    def refuse_fixed_users(self):
        """As the constraint restricted-v2, in its words."""
        group, metadata = "admissionregistration.k8s.io/v1", {"name": self.namespace}
        self.cluster.create({"apiVersion": group, "kind": "ValidatingAdmissionPolicy", "metadata": metadata, "spec": {
            "matchConstraints": {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.namespace}},
                                 "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]},
            "validations": [{"expression": "object.spec.containers.all(c, c.?securityContext.runAsUser.orValue(1000680000) >= 1000680000)",
                             "message": OPENSHIFT, "reason": "Forbidden"}]}})
        self.cluster.create({"apiVersion": group, "kind": "ValidatingAdmissionPolicyBinding", "metadata": metadata,
                             "spec": {"policyName": self.namespace, "validationActions": ["Deny"]}})
        wait_for(lambda: self.check({**PLAIN, "user": "1"})["problems"], "the policy to be in force")

    def test_the_default_user_is_refused_with_the_fix(self):
        self.own_node()
        self.refuse_fixed_users()
        self.check_refuses(PLAIN, 'default_user to "image"')
        found = self.ends(self.start(PLAIN, retry_policy=RETRY), "failed", "refused", 'default_user to "image"', attempt=1)
        self.assertIn("must be in the ranges: [1000680000, 1000689999]", found["error"])

    def test_the_fix(self):
        self.own_node(default_user="image")
        self.refuse_fixed_users()
        self.assertEqual(self.check(PLAIN)["problems"], [])
        self.succeeds(self.start(PLAIN))


@kube.long
class Checks(ManagedCase):
    def test_labels(self):
        self.own_node(default_labels={"tier": "low", "site": "a"}, fixed_labels={"example.org/owner": "ops"})
        run = self.start({**PLAIN, "labels": {"tier": "high", "empty": ""}})
        expected = {"tier": "high", "site": "a", "empty": "", "example.org/owner": "ops", "chronos.dev/run": run}
        for found in (self.pod(run), *self.objects("jobs", run)):
            self.assertLessEqual(expected.items(), found["metadata"]["labels"].items())
        self.succeeds(run)
        other = {**PLAIN, "labels": {"example.org/owner": "me"}}
        self.check_refuses(other, "fixed_labels")
        self.ends(self.start(other), "failed", "refused", "fixed_labels")

    def test_job_check_asks_the_server_and_stores_nothing(self):
        self.own_node(service_accounts=["default", "absent"])
        self.cluster.patch(f"/api/v1/namespaces/{self.namespace}", {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}})
        self.check_refuses(template(("a", "true"), nodeSelektor={}), "nodeSelektor")
        self.check_refuses({**PLAIN, "service_account": "absent"}, '"absent" not found')
        self.check_refuses(template(("a", "true"), hostPID=True), "violates PodSecurity")
        good = self.check(script("true", env={"A": "b"}))
        self.assertEqual(good["problems"], [])
        self.assertEqual(good["result"], "unknown")
        self.assertEqual([self.cluster.jobs(self.namespace), self.cluster.pods(self.namespace), self.cluster.secrets(self.namespace)], [[], [], []])

    def test_job_check_does_not_wait_for_a_server_that_hangs(self):
        self.own_node()
        gate = self.hold("CREATE", "batch", "jobs")
        answer = self.node.post("/api/v1/jobs:import?dry_run=true", {"jobs": [self.job(PLAIN)]})
        self.assertEqual((answer.status, gate.arrivals), (200, []), answer)
        self.check_refuses(PLAIN, "does not answer within 4s")

    def test_a_credential_plugin(self):
        name = f"plugin-{next(numbers)}"
        user, token, plugin = self.cluster.service_account("default", name), self.cluster.work / f"{name}.token", self.cluster.work / name
        plugin.write_text(f"#!{sys.executable}\nimport json, os\n"
                          "print(json.dumps({**json.loads(os.environ['KUBERNETES_EXEC_INFO']), 'status': {'token': open(os.environ['FILE']).read()}}))\n")
        plugin.chmod(0o755)
        self.own_node(kubeconfig=str(self.cluster.kubeconfig(name, {"exec": {
            "apiVersion": "client.authentication.k8s.io/v1beta1", "command": str(plugin), "env": [{"name": "FILE", "value": str(token)}]}})))
        self.cluster.grant(user, self.namespace, ROLE)
        run = self.start(PLAIN)
        self.waits(run, "ended with exit code 1: FileNotFoundError")
        token.write_text("revoked")
        self.waits(run, "refuses the credentials")
        token.write_text(self.cluster.token("default", name))
        self.succeeds(run)
        self.assertNotIn(token.read_text(), self.node.log())


if __name__ == "__main__":
    kube.main()
