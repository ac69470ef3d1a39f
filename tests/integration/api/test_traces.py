# ctest: tier=ci once release
"""Traces: a collector decodes the spans of runs with the official definition of OTLP."""
import gzip
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import Node, Receiver, TestCase, instant, wait_for
from support.laws import detached
from support.members import QuickCluster, free_port, write
from support.packages import need
from support.values import Steps

need("opentelemetry-proto==1.46.2", "rotel==0.0.1a8")  # later releases of rotel need an older Python or a newer glibc
from google.protobuf.json_format import MessageToDict  # noqa: E402
from google.protobuf.unknown_fields import UnknownFieldSet  # noqa: E402
import rotel  # noqa: E402
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest, ExportTraceServiceResponse  # noqa: E402

PARENT = "00-" + "ab" * 16 + "-" + "cd" * 8 + "-01"
ONCE = {"max_attempts": 1}


def attributes(item):
    return {a.key: a.value.string_value if a.value.HasField("string_value") else a.value.int_value for a in item.attributes}


class Collector(Receiver):
    """Keeps the spans of all requests that it accepts. `answer(nth)`: status of the nth request."""

    def __init__(self, answer=lambda nth: 200):
        self.spans, self.resources, self.statuses = [], [], []
        lock = threading.Lock()

        def take(path, nth):
            status = answer(nth)
            method, path, headers, body = self.received[nth - 1]
            with lock:
                self.statuses.append(status)
                if status == 200:
                    headers = {name.lower(): value for name, value in headers.items()}
                    assert (method, path, headers["content-type"]) == ("POST", "/v1/traces", "application/x-protobuf"), (method, path, headers)
                    is_packed = headers.get("content-encoding") == "gzip"
                    request = ExportTraceServiceRequest.FromString(gzip.decompress(body) if is_packed else body)
                    for resource in request.resource_spans:
                        self.resources.append(attributes(resource.resource))
                        self.spans += [span for scope in resource.scope_spans for span in scope.spans]
            return status, {}, b""

        super().__init__(take)

    def config(self, more=""):
        return f"tracing: {{otlp_endpoint: {self.url}{more}}}\n"

    def trace(self, execution, count):
        """The spans of a run, by name, in order of time."""
        def spans():
            found = [s for s in self.spans if s.trace_id == self.trace_id(execution)]
            return found if len(found) >= count else None
        found = wait_for(spans, f"{count} spans")
        assert len(found) == count, [s.name for s in found]
        return sorted(found, key=lambda s: (s.start_time_unix_nano, s.end_time_unix_nano))

    @staticmethod
    def trace_id(execution):
        alphabet, value = "0123456789abcdefghjkmnpqrstvwxyz", 0
        for digit in execution.split("_")[1]:
            value = value * 32 + alphabet.index(digit)
        return value.to_bytes(16, "big")


def named(spans, name):
    return [span for span in spans if span.name == name]


class Traces(TestCase):
    def test_a_webhook_with_a_retry(self):
        with Collector() as collector, Receiver(lambda path, nth: (503 if nth == 1 else 200, {}, b"")) as hook:
            with Node(collector.config()) as node:
                node.create(name="web", schedule="@manually", executor="http", config={"url": hook.url},
                            retry_policy={"max_attempts": 2, "initial_interval": "100ms", "jitter": 0})
                run = node.post("/api/v1/jobs/web/trigger", headers={"traceparent": PARENT}).json
                run = node.ended(run["id"])
                spans = collector.trace(run["id"], 6)
        [root], attempts, waits = named(spans, "web"), named(spans, "attempt"), named(spans, "wait")
        self.assertEqual((len(attempts), len(waits), len(named(spans, "decision"))), (2, 2, 1))
        # The receiver continues the attempt's span.
        for attempt, (_, _, headers, _) in zip(attempts, hook.received):
            self.assertEqual(headers["traceparent"], f"00-{root.trace_id.hex()}-{attempt.span_id.hex()}-01")
        self.assertEqual(root.parent_span_id, b"")
        self.assertEqual({span.parent_span_id for span in spans if span is not root}, {root.span_id})
        self.assertEqual(len({span.span_id for span in spans}), 6)
        [link] = root.links
        self.assertEqual((link.trace_id.hex(), link.span_id.hex(), link.flags), ("ab" * 16, "cd" * 8, 1))
        self.assertEqual([MessageToDict(a.status) for a in attempts],
                         [{"message": run["attempts"][0]["error"], "code": "STATUS_CODE_ERROR"}, {}])
        self.assertEqual([attributes(a)["http.response.status_code"] for a in attempts], [503, 200])
        self.assertEqual([a.kind for a in attempts], [3, 3])
        known = attributes(root)
        self.assertEqual({key: known[f"chronos.{key}"] for key in ("job.name", "execution.id", "trigger", "status", "job.version")},
                         {"job.name": "web", "execution.id": run["id"], "trigger": "manual", "status": "success", "job.version": 1})
        self.assertEqual([len(UnknownFieldSet(span)) for span in spans], [0] * 6)
        self.assertEqual(collector.resources[0]["service.name"], "chronos")
        self.assertEqual(collector.resources[0]["service.instance.id"], "node-1")
        # Without gaps from the decision to the end.
        steps = [named(spans, "decision")[0], waits[0], attempts[0], waits[1], attempts[1]]
        for before, after in zip(steps, steps[1:]):
            self.assertEqual(before.end_time_unix_nano, after.start_time_unix_nano)
        self.assertEqual(root.end_time_unix_nano, int(round(instant(run["completed_at"]) * 1000)) * 10**6)

    def test_one_trace_covers_a_round(self):
        with Collector() as collector, Node(collector.config()) as node:
            steps = Steps(node)
            first = steps.create("shell", {"command": ":"}, name="a")
            steps.below(steps.below(first, "shell", {"command": ":"}, name="b"), "shell", {"command": "echo $TRACEPARENT"}, name="c", depends_on=["a", "b"])
            [run] = steps.round(first, "c")
            spans = collector.trace(run["round"], 12)
        [a], [b], [c] = (named(spans, name) for name in "abc")
        self.assertEqual([span.parent_span_id for span in (a, b, c)], [b"", a.span_id, b.span_id])
        [attempt] = [span for span in named(spans, "attempt") if span.parent_span_id == c.span_id]
        self.assertEqual(run["output"], f"00-{a.trace_id.hex()}-{attempt.span_id.hex()}-01\n")

    def test_a_due_command_that_fails(self):
        with Collector() as collector, Node(collector.config()) as node:
            node.create(name="cmd", schedule="@every 1s", command="echo $TRACEPARENT; exit 3", max_runs=1, retry_policy=ONCE)
            run = wait_for(lambda: [r for r in node.executions("cmd") if r["status"] == "failed"], "the run")[0]
            spans = collector.trace(run["id"], 4)
        [root], [attempt], [decision] = named(spans, "cmd"), named(spans, "attempt"), named(spans, "decision")
        self.assertEqual(run["output"].strip(), f"00-{root.trace_id.hex()}-{attempt.span_id.hex()}-01")
        due = int(round(instant(run["scheduled_time"]) * 1000)) * 10**6
        self.assertEqual((root.start_time_unix_nano, decision.start_time_unix_nano), (due, due))
        self.assertEqual((attributes(attempt)["process.exit.code"], attempt.kind, root.status.code), (3, 1, 2))
        self.assertEqual(len(root.links), 0)

    def test_an_attempt_has_its_cause(self):
        with Collector() as collector, tempfile.TemporaryDirectory(prefix="chronos-test-") as folder:
            (Path(folder) / "result").write_text("137 out_of_memory")
            with Node(collector.config() + "executors:\n" + detached.config(Path(folder))) as node:
                wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] >= 3, "the feature level")
                node.create(name="pod", schedule="@manually", executor="detached", config={"folder": folder}, retry_policy=ONCE)
                run = node.ended(node.trigger("pod")["id"])
                [attempt] = named(collector.trace(run["id"], 4), "attempt")
        self.assertEqual(attributes(attempt)["chronos.cause"], "out_of_memory")

    def test_no_run_is_traced_at_rate_0(self):
        with Collector() as collector, Node(collector.config(", sample_rate: 0")) as node:
            node.create(name="a", schedule="@manually", command="echo $TRACEPARENT")
            run = node.ended(node.trigger("a")["id"])
            self.assertRegex(run["output"], "-00\n$")
            self.assertEqual(node.stop(), 0)  # sends what waits
        self.assertEqual(collector.received, [])

    def test_a_collector_that_is_busy_gets_each_span_once(self):
        with Clock() as clock, Collector(lambda nth: 503 if nth <= 2 else 200) as collector, Node(collector.config(), clock=clock) as node:
            node.create(name="a", schedule="@manually", command="true")
            runs = [node.ended(node.trigger("a")["id"]) for _ in range(5)]
            clock.step_until(lambda: node.metric("chronos_trace_spans_sent_total") == 20, "the count of sent spans")
            for run in runs:
                collector.trace(run["id"], 4)
            self.assertEqual(node.metric("chronos_trace_spans_waiting"), 0)
            self.assertIn("traces cannot be sent", node.log())
            self.assertIn("traces are sent again", node.log())
        self.assertEqual(len(collector.spans), 20)

    def test_a_collector_that_refuses(self):
        with Collector(lambda nth: 400) as collector, Node(collector.config()) as node:
            node.create(name="a", schedule="@manually", command="true")
            node.ended(node.trigger("a")["id"])
            wait_for(lambda: node.metric("chronos_trace_spans_dropped_total") == 4, "the count of dropped spans")
            self.assertIn("the collector refuses traces", node.log())

    def test_retry_after_and_partial_success(self):
        protobuf, times = {"Content-Type": "application/x-protobuf"}, []
        partial = ExportTraceServiceResponse(partial_success={"rejected_spans": 3, "error_message": "too old"}).SerializeToString()
        status = b"\x08\x08\x12\x09slow down"  # google.rpc.Status with code and message

        def answer(path, nth):
            times.append(clock.now())
            return (429, {**protobuf, "Retry-After": "30"}, status) if nth == 1 else (200, protobuf, partial)

        with Clock() as clock, Receiver(answer) as collector, Node(f"tracing: {{otlp_endpoint: {collector.url}}}\n", clock=clock) as node:
            node.create(name="a", schedule="@manually", command="true")
            node.ended(node.trigger("a")["id"])
            clock.step_until(lambda: node.metric("chronos_trace_spans_dropped_total") == 3, "the count of refused spans")
            self.assertEqual((node.metric("chronos_trace_spans_sent_total"), len(times)), (1, 2))
            self.assertGreater(times[1] - times[0], 29.99)  # the first pause of its own is 1 s
            self.assertRegex(node.log(), "(?s)status 429: slow down.*the collector refuses some spans.*status 200: too old")

    def test_runs_do_not_wait_for_a_collector_that_hangs(self):
        release = threading.Event()
        self.addCleanup(release.set)
        with Collector(lambda nth: release.wait() and 200) as collector, Node(collector.config()) as node:
            collector.server.handle_error = lambda *ignored: None  # the node has left
            node.create(name="a", schedule="@manually", command="true")
            node.ended(node.trigger("a")["id"])
            wait_for(lambda: collector.received, "a request that hangs")
            self.assertEqual(node.ended(node.trigger("a")["id"])["status"], "success")
            self.assertEqual(node.stop(), 0)
            self.assertIn("the collector has not accepted all spans", node.log())

    def test_through_the_collector_of_others(self):
        program = Path(rotel.__file__).with_name("rotel-agent")
        http, grpc = (f"127.0.0.1:{free_port('127.0.0.1')}" for _ in range(2))
        with Collector() as behind:
            agent = subprocess.Popen([program, "start", "--otlp-http-endpoint", http, "--otlp-grpc-endpoint", grpc, "--exporter", "otlp",
                                      "--otlp-exporter-protocol", "http", "--otlp-exporter-endpoint", behind.url],
                                     stdout=subprocess.DEVNULL)
            try:
                with Node(f"tracing: {{otlp_endpoint: http://{http}}}\n") as node:
                    node.create(name="a", schedule="@manually", command="exit 1", retry_policy=ONCE)
                    run = node.ended(node.trigger("a")["id"])
                    spans = behind.trace(run["id"], 4)
            finally:
                agent.kill()
                agent.wait()
        self.assertEqual(sorted(span.name for span in spans), ["a", "attempt", "decision", "wait"])
        self.assertEqual(attributes(named(spans, "a")[0])["chronos.status"], "failed")

    def test_a_cluster_sends_each_run_once(self):
        with Collector() as collector, QuickCluster(extra=collector.config()) as cluster:
            write(cluster.leader(), name="a", schedule="@manually", command="true")
            follower = cluster.followers()[0]
            wait_for(lambda: follower.get("/api/v1/jobs/a").status == 200, "the job on a follower")
            runs = [follower.ended(follower.trigger("a")["id"]) for _ in range(4)]
            for run in runs:
                collector.trace(run["id"], 4)
            self.assertEqual(len(collector.spans), 16)


if __name__ == "__main__":
    unittest.main()
