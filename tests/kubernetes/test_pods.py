# ctest: tier=long part=kubernetes peers
"""The executor `kubernetes` with pods that really run, in the guest."""
import base64

import kube
from support.harness import wait_for
from support.members import Cluster
from cases import SECRET, Gate, RunCase, await_level, container, script, settings, template
from support.values import NASTY

# If the kubelet takes seconds to end the stream of a container that it then removes, the node cannot know that the log is whole, and says so.
STOPPED = r"^up\nstopping\n(\[chronos: log lost: the kubelet answers: unable to retrieve container logs .*\]\n)?\Z"
UNTIL_STOPPED = 'trap "echo stopping; exit 1" TERM; echo up; sleep 9999 & wait'


def numbers(first, last):
    return "".join(f"{number}\n" for number in range(first, last + 1))


class PodCase(RunCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = kube.shared()
        cls.cluster.start_guest()


class Failover(PodCase):
    def setUp(self):
        self.namespace = self._testMethodName.replace("_", "-")
        self.nodes = Cluster().with_elections()
        extra = settings(self.cluster, {self.namespace: "restricted"}, {"lease_timeout": "10s"})
        for node in self.nodes.nodes:
            node.config = node.config.replace("executors:\n  shell: {}\n", extra)
        self.enterContext(self.nodes)
        self.node = self.nodes.leader()
        await_level(self.node)

    def survives(self, end_node):
        """The node of the run ends between two halves of the output."""
        gate, last = self.enterContext(Gate()), self.enterContext(Gate())
        run = self.start(script(f"seq 1 3000; {gate.wait}; seq 3001 6000; echo $CHRONOS_FENCING_NUMBER; {last.wait}; exit 7"), locks=["db"],
                         on_node_loss="fail")
        self.prints(run, numbers(1, 3000))
        before, pod = self.while_open(run, lambda found: not found.get("detached") and found, "node"), self.pod(run)
        victim = self.lead(next(node for node in self.nodes.nodes if node.name == before["node_id"]))
        end_node(victim)
        self.node = self.nodes.settle()
        self.while_open(run, lambda found: found.get("node_id") not in (None, victim.name) and not found.get("detached"), "takeover")
        self.assertEqual([found["metadata"]["uid"] for found in self.objects("pods", run)], [pod["metadata"]["uid"]])
        gate.open()
        # On a starved node, containerd drops what it has not written when the container ends.
        log = f"{kube.pod_path(pod)}/log?tailLines=1"
        wait_for(lambda: self.cluster.request("GET", log).body == b"%d\n" % before["fencing_number"], "Kubernetes to have the whole log")
        last.open()
        self.ends(run, "failed", exit_code=7, attempt=1, output_lost=None, started_at=before["started_at"], fencing_number=before["fencing_number"])
        self.assertEqual(self.output(run), numbers(1, 6000) + f"{before['fencing_number']}\n")
        self.assertEqual(len(gate.arrivals), 1)

    def lead(self, node):
        def leads():
            leader = self.nodes.settle()
            if leader is not node:
                leader.post("/api/v1/cluster/transfer-leadership", {"node_id": node.name})
            return leader is node
        wait_for(leads, f"{node.name} to lead")
        return node

    def test_the_leader_is_killed(self):
        self.survives(lambda node: node.kill9())

    @kube.long
    def test_the_leader_is_stopped(self):
        self.survives(lambda node: self.assertEqual(node.stop(), 0))


class Pods(PodCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.start_node({"pods": "baseline"}, max_followed_logs=2)

    def running(self, config=None, **fields):
        run = self.start(config or script(UNTIL_STOPPED), **fields)
        self.prints(run, "up\n")
        return run

    def test_secrets_parameters_and_outputs(self):
        text = NASTY + " $(CHRONOS_ATTEMPT) $$(PASSWORD)"
        command = ('echo "$CHRONOS_ATTEMPT $(id -u) ${#PASSWORD} $PASSWORD"; printf %s "$CHRONOS_PARAM_TEXT" | base64 -w0; echo; '
                   'test "$TEXT" = "$CHRONOS_PARAM_TEXT" && echo "file=a b" >>"$CHRONOS_OUTPUTS"')
        run = self.start(script(command, env={"PASSWORD": "${var:PASSWORD}", "TEXT": "${param:text}"}), {"text": text}, params=["text"],
                         outputs=["file"])
        self.ends(run, "success", exit_code=0, outputs={"file": "a b"})
        first, second = self.output(run).splitlines()
        self.assertEqual(first.split()[:3], ["1", "65534", str(len(SECRET))])
        self.assertNotIn("s3cret", first)
        self.assertEqual(base64.b64decode(second).decode(), text)

    def test_a_text_is_strict(self):
        command = 'echo "$(yes | head -1)"\nfalse | cat\necho too far'
        strict, plain = self.start(script(command)), self.start(script(command, strict=False))
        self.assertIn("line 2: false exited with 1; the line after it did not run", self.ends(strict, "failed", exit_code=1)["error"])
        self.ends(plain, "success")
        self.assertEqual((self.output(strict), self.output(plain)), ("y\n", "y\ntoo far\n"))

    @kube.long
    def test_out_of_memory(self):
        run = self.start(script(["dd", "if=/dev/zero", "of=/dev/null", "bs=100M", "count=1"], resources={"limits": {"memory": "32Mi"}}))
        self.ends(run, "failed", "out_of_memory", exit_code=137)

    @kube.long
    def test_a_program_that_does_not_exist(self):
        self.ends(self.start(script(["/no/such/program"])), "failed", "start_failed", "/no/such/program")

    @kube.long
    def test_cancel(self):
        gate = self.enterContext(Gate())
        run = self.running(template(("a", f'trap "{gate.wait}; echo stopping; exit 1" TERM; echo up; sleep 9999 & wait'),
                                    terminationGracePeriodSeconds=600))
        self.cancel(run)
        gate.reached()
        self.waits(run, "the pod is being deleted")
        gate.open()
        self.node.ended(run)
        self.assertEqual(self.objects("pods", run), [])
        self.ends(run, "cancelled")
        self.assertRegex(self.output(run), STOPPED)

    @kube.long
    def test_timeout(self):
        run = self.running(timeout="60s")
        self.ends(run, "timeout")
        self.assertRegex(self.output(run), STOPPED)

    @kube.long
    def test_a_deleted_pod_is_no_success(self):
        run = self.running(script(UNTIL_STOPPED.replace("exit 1", "exit 0")))
        self.cluster.delete(kube.pod_path(self.pod(run)))
        self.ends(run, "failed", "pod_deleted")

    @kube.long
    def test_a_drain_evicts(self):
        run = self.running()
        pod = self.pod(run)
        self.cluster.call("POST", kube.pod_path(pod) + "/eviction",
                          {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod["metadata"]["name"]}})
        self.ends(run, "failed", "evicted")

    @kube.long
    def test_a_deleted_job(self):
        run = self.running()
        self.cluster.delete(self.job_path(run))
        self.ends(run, "lost", "job_missing")

    @kube.long
    def test_waits(self):
        absent = self.start(script("true", image="localhost/absent:1", pull="never"))
        large = self.start(script("true", resources={"requests": {"memory": "1Ti"}}, start_timeout="45s"))
        late = self.start(template(("a", "echo $A", {"envFrom": [{"configMapRef": {"name": "late"}}]})))
        self.waits(large, "no Kubernetes node takes the pod", "Insufficient memory")
        self.waits(absent, "the image cannot be pulled", "ErrImageNeverPull")
        self.waits(late, "the pod is starting", "late")
        self.cluster.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "late", "namespace": self.namespace}, "data": {"A": "b"}})
        self.cancel(absent)
        self.ends(absent, "cancelled")
        self.ends(late, "success", output="b\n")
        self.ends(large, "failed", "start_timeout", "Insufficient memory")

    @kube.long
    def test_a_failed_init_container(self):
        run = self.start(template(("main", "echo never"), initContainers=[container("prepare", "echo no database; exit 4")]))
        self.ends(run, "failed", "init_failed", "prepare")
        self.assertIn("no database\n", self.output(run))

    @kube.long
    def test_sidecars(self):
        native = self.start(template(("main", "echo done"), initContainers=[container("proxy", UNTIL_STOPPED, {"restartPolicy": "Always"})]))
        self.ends(native, "success", output="done\n")
        plain = self.start({**template(("proxy", UNTIL_STOPPED), ("main", "echo done")), "container": "main"})
        self.ends(plain, "success", output="done\n")
        both = self.start(template(("first", "echo done"), ("second", "echo broken; exit 5")))
        self.ends(both, "failed", error="second", exit_code=5)
        self.assertRegex(self.output(both), r"(?s)^done\n.*broken\n")

    @kube.long
    def test_outputs_beyond_the_termination_message(self):
        run = self.start(script('for i in $(seq 1000); do echo "file=$i"; done >>"$CHRONOS_OUTPUTS"'), outputs=["file"])
        self.ends(run, "failed", "bad_outputs")

    @kube.long
    def test_long_lines_and_an_unfinished_one(self):
        run = self.start(script("head -c 100000 /dev/zero | tr '\\0' x; echo; echo; printf end"))
        self.ends(run, "success")
        self.assertEqual(self.output(run), "x" * 100000 + "\n\nend")

    @kube.long
    def test_logs_that_are_not_followed_are_fetched_at_the_end(self):
        gate = self.enterContext(Gate())
        runs = [self.start(script(f"echo {number}; {gate.wait}; echo end")) for number in range(3)]
        gate.reached(3)
        wait_for(lambda: sum(bool(self.output(run)) for run in runs) == 2, "two live logs")
        gate.open()
        for number, run in enumerate(runs):
            self.ends(run, "success", output=f"{number}\nend\n", output_lost=None)

    @kube.long
    def test_the_api_server_is_away(self):
        first, second = self.enterContext(Gate()), self.enterContext(Gate())
        run = self.start(script(f"seq 1 2000; {first.wait}; seq 2001 4000; {second.wait}; seq 4001 6000"))
        self.prints(run, numbers(1, 2000))
        self.cluster.stop("kube-apiserver")
        try:
            first.open()
            second.reached()
            later = self.start(script("echo later"))
            self.waits(later, "the Kubernetes API does not answer")
        finally:
            self.cluster.start_api()
        self.prints(run, numbers(1, 4000))
        second.open()
        self.ends(run, "success", attempt=1, output_lost=None)
        self.assertEqual(self.output(run), numbers(1, 6000))
        self.ends(later, "success", attempt=1, output="later\n")

    @kube.long
    def test_z_the_node_dies(self):
        """The last case, since the guest does not come back."""
        lost, cancelled = self.running(), self.running()
        self.cluster.stop("guest")
        self.cancel(cancelled)
        self.waits(cancelled, "the pod is being deleted")
        self.cluster.delete("/api/v1/nodes/guest")
        self.ends(cancelled, "cancelled")
        self.ends(lost, "lost", "node_lost", output_lost=True)
        self.assertRegex(self.output(lost), r"^up\n\[chronos: log lost")


if __name__ == "__main__":
    kube.main()
