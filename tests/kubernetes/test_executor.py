# ctest: tier=long part=kubernetes peers
"""The executor `kubernetes` against a real API server and its controllers. No pod runs: the tests write the status that a kubelet would."""
import base64
import json

import kube
from support.harness import wait_for
from cases import SECRET, script, template
from executor_cases import PLAIN, RETRY, ApiCase
from executor_cases import Restarts  # noqa: F401 (these cases run here)

NOWHERE = {"nodeSelector": {"node": "none"}}


class Objects(ApiCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node({"objects": None, "strict": "restricted", "of-web": None, "own": None, "full": None}, own_namespace="own",
                       service_accounts=["default", "objects/reports", "objects/absent"],
                       teams={"web": {"namespaces": ["of-web"], "service_accounts": ["default"]}})
        cls.cluster.service_account("objects", "reports")
        cls.cluster.service_account("objects", "admin")
        assert cls.node.put("/api/v1/teams/web", {"tags": {"team": "web"}}).status == 201

    def refused(self, config, error, namespace=None, **fields):
        run = self.start(config, retry_policy=RETRY, **fields)
        return self.ends(run, "failed", "refused", error, namespace, attempt=1)

    def test_a_pod_gets_the_dates_and_a_strict_command(self):
        run = self.start(script("false | cat"), timezone="Asia/Tokyo")
        pod = self.pod(run)
        container, = pod["spec"]["containers"]
        variables = {one["name"]: one.get("value") for one in container["env"]}
        self.assertEqual(variables["CHRONOS_TIMEZONE"], "Asia/Tokyo")
        self.assertRegex(variables["CHRONOS_SCHEDULED_DATE"], r"^\d{4}-\d\d-\d\d$")
        self.assertIn("pipefail", container["command"][-1])
        self.cluster.end_pod(pod)
        self.ends(run, "success", exit_code=0)

    def test_the_job_its_secret_and_its_pod(self):
        run = self.start(script("true", env={"PASSWORD": "a ${var:PASSWORD}"}, resources={"limits": {"memory": "64Mi"}}), timeout="2h")
        pod = self.pod(run)
        (job,), (secret,) = self.objects("jobs", run), self.objects("secrets", run)
        expected = {"backoffLimit": 0, "podReplacementPolicy": "Failed", "ttlSecondsAfterFinished": 7 * 86400, "suspend": False}
        self.assertEqual({name: job["spec"].get(name) for name in expected}, expected)
        self.assertTrue(7200 - 600 < job["spec"]["activeDeadlineSeconds"] <= 7200, job["spec"])
        self.assertEqual((pod["spec"]["restartPolicy"], pod["spec"]["automountServiceAccountToken"]), ("Never", False))
        self.assertEqual(pod["spec"]["containers"][0]["resources"]["limits"], {"memory": "64Mi"})
        self.assertEqual([owner["uid"] for owner in secret["metadata"]["ownerReferences"]], [job["metadata"]["uid"]])
        self.assertEqual([base64.b64decode(value).decode() for value in secret["data"].values()], [f"a {SECRET}"])
        changes = [(event["verb"], event["objectRef"]["resource"]) for event in self.cluster.audit()
                   if event.get("objectRef", {}).get("name") == job["metadata"]["name"] and event["verb"] != "get"]
        self.assertEqual(changes[:2], [("create", "jobs"), ("create", "secrets")])
        self.cluster.end_pod(pod)
        found = self.ends(run, "success", exit_code=0)
        self.assertNotIn("s3cret", json.dumps([job, pod, secret["metadata"], found, self.cluster.audit()]) + self.node.log())

    def test_a_template_passes_through(self):
        config = template(("main", "echo $(A)", {"env": [{"name": "A", "value": "1"}], "workingDir": "/tmp"}), serviceAccountName="reports",
                          terminationGracePeriodSeconds=1234567, securityContext={"runAsUser": 2147483647}, **NOWHERE,
                          volumes=[{"name": "v", "emptyDir": {}}], restartPolicy="OnFailure")
        config["pod_template"]["metadata"] = {"labels": {"app": "a"}, "annotations": {"note": "ä \"b\"\n"}}
        run = self.start(config)
        pod, given = self.pod(run), config["pod_template"]
        for name in ("serviceAccountName", "terminationGracePeriodSeconds", "securityContext", "nodeSelector"):
            self.assertEqual(pod["spec"][name], given["spec"][name])
        main = pod["spec"]["containers"][0]
        self.assertEqual((main["command"][2], main["workingDir"], pod["spec"]["restartPolicy"]), ("echo $(A)", "/tmp", "Never"))
        self.assertIn({"name": "A", "value": "1"}, main["env"])
        self.assertEqual((pod["metadata"]["labels"]["app"], pod["metadata"]["annotations"]["note"]), ("a", "ä \"b\"\n"))
        self.cluster.end_pod(pod)
        self.ends(run, "success")

    def test_the_lists_of_the_node(self):
        self.refused({**PLAIN, "namespace": "kube-system"}, "kube-system", "kube-system")
        self.refused({**PLAIN, "namespace": "own"}, "own", "own")
        self.refused({**PLAIN, "service_account": "admin"}, "admin")
        self.refused({**PLAIN, "namespace": "strict", "service_account": "reports"}, "reports", "strict")
        self.refused(template(("a", "true"), serviceAccountName="admin"), "admin")
        self.refused(template(("a", "true"), serviceAccount="admin"), "admin")  # the older name of that field

    def test_a_team_has_its_own_lists(self):
        self.refused({**PLAIN, "namespace": "objects"}, "objects", tags={"team": "web"})
        run = self.start(PLAIN, tags={"team": "web"})
        self.cluster.end_pod(self.pod(run, "of-web"))
        self.ends(run, "success", namespace="of-web")

    def test_a_secret_stands_only_in_env(self):
        for config in (script("echo ${var:PASSWORD}"), script(["echo", "${var:PASSWORD}"]), template(("a", "echo ${var:PASSWORD}"))):
            with self.subTest(config):
                self.assertEqual(self.node.post("/api/v1/jobs", self.job(config)).status, 422)
        self.assertNotIn("s3cret", json.dumps(self.refused({"image": "${var:PASSWORD}"}, "secret")))

    def test_pod_security(self):
        run = self.start({**PLAIN, "namespace": "strict"})
        self.cluster.end_pod(self.pod(run, "strict"))
        self.ends(run, "success", namespace="strict")
        self.refused({**template(("a", "true"), hostPID=True), "namespace": "strict"}, "PodSecurity", "strict")

    def test_what_the_api_server_refuses(self):
        self.refused(template(("a", "true", {"resources": {"limits": {"memory": "1Mi"}, "requests": {"memory": "2Mi"}}})), "memory limit")
        self.refused(template(("a", "true", {"volumeMounts": [{"name": "missing", "mountPath": "/m"}]})), "missing")
        self.refused(template(("a", "true"), nodeSelektor={}), "nodeSelektor")

    def test_a_retry_is_a_new_job(self):
        run = self.start(PLAIN, retry_policy=RETRY)
        self.cluster.end_pod(self.pod(run), 3)
        self.cluster.end_pod(self.pod(run, attempt=2), 137, reason="OOMKilled")
        self.ends(run, "failed", "out_of_memory", exit_code=137, attempt=2)
        self.assertEqual(self.created_jobs(run), 2)

    def test_a_deleted_job_is_lost_and_not_created_again(self):
        for policy in ("Background", "Foreground"):
            with self.subTest(policy):
                run = self.start(PLAIN, retry_policy=RETRY)
                self.pod(run)
                self.cluster.delete(self.job_path(run), propagationPolicy=policy)
                self.ends(run, "lost", "job_missing")
                self.assertEqual(self.created_jobs(run), 1)

    def test_a_deleted_pod(self):
        run = self.start(PLAIN)
        self.cluster.delete(kube.pod_path(self.pod(run)))
        self.ends(run, "failed", "pod_deleted")

    def test_eviction_by_the_kubelet(self):
        run = self.start(PLAIN)
        self.set_status(self.pod(run), phase="Failed", reason="Evicted", message="The node was low on resource: memory.")
        self.ends(run, "failed", "evicted", "low on resource")

    @kube.long
    def test_a_second_pod(self):
        run = self.start(PLAIN, retry_policy=RETRY)
        pod = self.pod(run)
        self.cluster.stop("kube-controller-manager")  # it would delete one of the two before the executor can see both
        try:
            metadata = {name: pod["metadata"][name] for name in ("namespace", "labels", "ownerReferences", "generateName")}
            self.cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod["spec"]})
            self.while_open(run, lambda _: "deletionTimestamp" in self.objects("jobs", run)[0]["metadata"], "deletion")
        finally:
            self.cluster.start_controllers()
        self.ends(run, "failed", "second_pod", attempt=1)

    def test_outputs_that_may_be_cut(self):
        run = self.start(PLAIN, outputs=["file"])
        self.cluster.end_pod(self.pod(run), message="file=" + "x" * 4091)
        self.ends(run, "failed", "bad_outputs")

    def test_a_cancelled_attempt_ends_when_its_pod_is_gone(self):
        run = self.start(PLAIN)
        pod = self.pod(run)
        self.cluster.patch(kube.pod_path(pod), {"metadata": {"finalizers": ["example.com/hold"]}})
        self.cancel(run)
        self.waits(run, "the pod is being deleted")
        self.cluster.patch(kube.pod_path(pod), {"metadata": {"finalizers": None}})
        self.ends(run, "cancelled")

    def test_it_waits_for_quota(self):
        quota = self.cluster.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q", "namespace": "full"},
                                     "spec": {"hard": {"pods": "0"}}})
        path = kube.path_of(quota) + "/q"
        wait_for(lambda: self.cluster.get(path)["status"].get("used"), "the quota to be in force")
        run = self.start({**PLAIN, "namespace": "full"})
        self.waits(run, "Kubernetes has not created the pod", "exceeded quota")
        self.cluster.delete(path)
        self.cluster.end_pod(self.pod(run, "full"))
        self.ends(run, "success", namespace="full")

    @kube.long
    def test_it_waits_for_its_service_account(self):
        run = self.start({**PLAIN, "service_account": "absent"})
        self.waits(run, "Kubernetes has not created the pod", "absent")
        self.cancel(run)
        self.ends(run, "cancelled")

    @kube.long
    def test_it_waits_for_a_node_and_an_image(self):
        self.cluster.start_scheduler()
        run = self.start(PLAIN)
        self.waits(run, "no Kubernetes node takes the pod", "no nodes available")
        pod = self.pod(run)
        self.cluster.call("POST", kube.pod_path(pod) + "/binding", {"metadata": {"name": pod["metadata"]["name"]}, "target": {"name": "unknown"}})
        self.set_state(pod, "Pending", waiting={"reason": "ImagePullBackOff", "message": "Back-off pulling image"})
        self.waits(run, "the image cannot be pulled", "ImagePullBackOff")
        self.cluster.end_pod(pod)
        self.ends(run, "success")

    def test_start_timeout(self):
        self.ends(self.start({**PLAIN, "start_timeout": "1s"}), "failed", "start_timeout")

    def test_timeout(self):
        self.ends(self.start(PLAIN, timeout="2s"), "timeout")

    @kube.long
    def test_a_lost_log_is_marked(self):
        run = self.start(template(("a", "true"), nodeName="unknown"))  # the API server cannot ask that node for the log
        self.cluster.end_pod(self.pod(run), containerID="containerd://1", startedAt="2026-01-01T00:00:00Z")
        self.ends(run, "success", output_lost=True)
        self.assertIn("[chronos: log lost", self.output(run))


if __name__ == "__main__":
    kube.main()
