# ctest: tier=long part=kubernetes peers
"""The executor `kubernetes` when the API server changes credentials, limits, restarts or has many runs. No pod runs."""
import collections
import contextlib
import http.client
import itertools
import signal

import kube
from support.harness import Node, wait_for
from cases import ROLE, RunCase, await_level, numbers, script, settings

PLAIN = script("true")
AWAY = "the Kubernetes API does not answer"
FLOW = "flowcontrol.apiserver.k8s.io/v1"


class Api(RunCase):
    def setUp(self):
        self.cluster = kube.shared()
        self.cluster.start_controllers("--kube-api-qps=500", "--kube-api-burst=500")
        self.namespace = f"api-{next(numbers)}"

    def start_own_node(self, login=None, executors=None):
        """`login` is the user of a kubeconfig. The default is a token with the rights."""
        more = {"kubeconfig": str(self.cluster.kubeconfig(self.namespace, login))} if login else {}
        self.node = self.enterContext(Node(settings(self.cluster, {self.namespace: None}, executors, **more) + "storage: {executions_per_job: 1000}\n"))
        await_level(self.node)

    def requests(self, verb, resource):
        """Those of the node in this namespace, once each."""
        return [event for event in self.cluster.audit() if event["verb"] == verb and event.get("userAgent") == "chronos"
                and event["stage"] == ("ResponseStarted" if verb == "watch" else "ResponseComplete")
                and (event.get("objectRef", {}).get("namespace"), event.get("objectRef", {}).get("resource")) == (self.namespace, resource)]

    def count_created_jobs(self):
        return sum(event["responseStatus"]["code"] == 201 for event in self.requests("create", "jobs"))

    def succeeds(self, run):
        self.cluster.end_pod(self.pod(run))
        self.ends(run, "success", attempt=1)

    @contextlib.contextmanager
    def frozen_node(self):
        self.node.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.node.process.send_signal(signal.SIGCONT)

    def test_a_refused_token_is_read_again_and_a_certificate_may_replace_it(self):
        token = self.cluster.work / f"{self.namespace}.token"
        token.write_text("expired")
        self.start_own_node({"tokenFile": str(token)})
        self.cluster.grant(self.namespace, self.namespace, ROLE)
        run = self.start(PLAIN)
        self.waits(run, AWAY, "refuses the credentials")
        certificate, key = self.cluster.client_certificate(self.namespace)
        self.cluster.kubeconfig(self.namespace, {"client-certificate": str(certificate), "client-key": str(key)})
        self.succeeds(run)
        self.assertEqual({event["user"]["username"] for event in self.requests("create", "jobs") if event["user"]}, {self.namespace})

    @kube.long
    def test_the_token_rotates_while_a_run_lasts(self):
        token, user = self.cluster.work / f"{self.namespace}.token", self.cluster.service_account("default", self.namespace)
        holder = self.cluster.create({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": self.namespace, "namespace": "default"}})
        old = self.cluster.token("default", self.namespace, boundObjectRef={"apiVersion": "v1", "kind": "Secret", "name": self.namespace})
        token.write_text(old)
        self.start_own_node({"tokenFile": str(token)})
        self.cluster.grant(user, self.namespace, ROLE)
        run = self.start(PLAIN)
        self.pod(run)
        token.write_text(self.cluster.token("default", self.namespace))
        self.cluster.delete(f"{kube.path_of(holder)}/{self.namespace}")
        wait_for(lambda: self.cluster.request("GET", "/api", token=old).status == 401, "the old token to be refused")
        self.succeeds(run)
        self.assertNotIn(old, self.node.log())

    @kube.long
    def test_too_many_requests(self):
        self.start_own_node()
        metadata = {"name": self.namespace}
        self.cluster.create({"apiVersion": FLOW, "kind": "PriorityLevelConfiguration", "metadata": metadata, "spec": {
            "type": "Limited", "limited": {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}}})
        self.cluster.create({"apiVersion": FLOW, "kind": "FlowSchema", "metadata": metadata, "spec": {
            "matchingPrecedence": 50, "priorityLevelConfiguration": metadata, "rules": [{
                "subjects": [{"kind": "Group", "group": {"name": "system:serviceaccounts"}}],
                "resourceRules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": [self.namespace]}]}]}})
        self.cluster.grant(self.cluster.service_account(self.namespace, "default"), self.namespace, ROLE)
        token, path = self.cluster.token(self.namespace, "default"), f"/apis/batch/v1/namespaces/{self.namespace}/jobs"
        with contextlib.ExitStack() as uploads:
            def is_full():
                """A level without seats still serves one request at a time. An upload that waits for its body is that one."""
                upload = http.client.HTTPSConnection(kube.OUTSIDE, kube.PORT, context=self.cluster.tls)
                uploads.callback(upload.close)
                upload.request("POST", path, headers={"Authorization": f"Bearer {token}", "Content-Type": "application/json", "Content-Length": "2"})
                return all(self.cluster.request("GET", path, token=token).status == 429 for _ in range(3))
            wait_for(is_full, "the limit")
            run = self.start(PLAIN)
            self.waits(run, "429")
        self.cluster.delete(f"/apis/{FLOW}/flowschemas/{self.namespace}")
        self.succeeds(run)
        self.assertEqual(self.count_created_jobs(), 1)

    @kube.long
    def test_a_restart_fails_no_run_and_doubles_none(self):
        self.start_own_node()
        before = self.start(PLAIN)
        self.pod(before)
        self.cluster.stop("kube-apiserver")
        try:
            during = [self.start(PLAIN) for _ in range(20)]
            for run in during:
                self.waits(run, AWAY)
        finally:
            self.cluster.start_api()
        for run in [before, *during]:
            self.cluster.end_pod(self.pod(run))
        for run in [before, *during]:
            self.ends(run, "success", attempt=1)
        self.assertEqual(self.count_created_jobs(), 21)

    @kube.long
    def test_after_410_the_list_shows_what_the_watch_has_missed(self):
        """A server that has restarted has no events from before."""
        self.start_own_node()
        ended, deleted = self.start(PLAIN), self.start(PLAIN)
        pods = self.pod(ended), self.pod(deleted)
        for run, pod in zip((ended, deleted), pods):
            self.cluster.patch(kube.pod_path(pod) + "/status", {"status": {"conditions": [
                {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "seen"}]}})
            self.waits(run, "seen")
        lists = len(self.requests("list", "pods"))
        with self.frozen_node():
            self.cluster.stop("kube-apiserver")
            self.cluster.start_api()
            self.cluster.end_pod(pods[0], 7)
            self.cluster.delete(kube.pod_path(pods[1]))
            wait_for(lambda: not self.objects("pods", deleted), "the pod to be gone")
            self.cluster.stop("kube-apiserver")
            self.cluster.start_api()
        self.ends(ended, "failed", exit_code=7, attempt=1)
        self.ends(deleted, "failed", "pod_deleted", attempt=1)
        self.assertGreater(len(self.requests("list", "pods")), lists)

    def many_runs(self, count):
        self.start_own_node(executors={"max_concurrent": 2 * count})  # one job gets only a share of these
        job = self.node.create(**self.job({**PLAIN, "start_timeout": "1h"}, concurrency="allow"))["id"]
        runs = [self.node.trigger(job)["id"] for _ in range(count)]
        path = f"/api/v1/namespaces/{self.namespace}/pods?limit=1"
        wait_for(lambda: (page := self.cluster.get(path)) and len(page["items"]) + page["metadata"].get("remainingItemCount", 0) == count,
                 "all pods", kube.START_S)
        for pod in self.cluster.pods(self.namespace):
            self.cluster.end_pod(pod)
        self.assertEqual(collections.Counter(self.node.ended(run)["status"] for run in runs), {"success": count})
        self.assertEqual(self.count_created_jobs(), count)
        wait_for(lambda: not self.cluster.get(f"/apis/batch/v1/namespaces/{self.namespace}/jobs?limit=1")["items"], "the deletions", kube.START_S)

        opened = {event["auditID"] for event in self.requests("watch", "pods")}
        changes = [1 if event["stage"] == "ResponseStarted" else -1 for event in self.cluster.audit() if event["auditID"] in opened]
        self.assertIn(max(itertools.accumulate(changes)), (1, 2), "watches at once; the server logs the end of one after the next has begun")
        self.assertEqual(self.requests("watch", "jobs") + self.requests("watch", "events"), [])
        return collections.Counter((event["verb"], event.get("objectRef", {}).get("resource")) for event in self.cluster.audit()
                                   if event.get("objectRef", {}).get("namespace") == self.namespace and event.get("userAgent") == "chronos")

    def test_runs_share_a_watch(self):
        self.many_runs(5)

    @kube.long
    def test_a_thousand_runs(self):
        print(dict(self.many_runs(1000)))


if __name__ == "__main__":
    kube.main()
