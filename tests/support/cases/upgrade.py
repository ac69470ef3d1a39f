"""The part of integration/cluster/test_upgrade.py that other tests use too."""
import signal
import subprocess
import threading
from collections import Counter

from support.agents import PROGRAM, Agent
from support.counting import ENVIRONMENT, Counting, is_whole
from support.fleet import Fleet
from support.harness import instant, wait_for
from support.laws.inbox import Inbox
from support.members import QUIET, free_port, write
from support.releases import LEVEL, NEW, NEWEST_RELEASE, UpgradeCase, programs_of, take_snapshot

WRITE_PAUSE_S = 0.05  # without a pause, the speed of the machine decides how many jobs the test must read back


class Writer:
    """Creates jobs one after the other on any node that accepts them. After an unknown outcome it repeats the request with the same
    name."""

    def __init__(self, cluster):
        self.cluster, self.names, self.error = cluster, [], None
        self.is_over = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        try:
            while not self.is_over.wait(WRITE_PAUSE_S):
                name = f"job-{len(self.names)}"
                wait_for(lambda: self.is_written(name), f"{name} to be written")
                self.names.append(name)
        except AssertionError as error:
            self.error = error

    def is_written(self, name):
        for node in self.cluster.running():
            try:
                answer = node.post("/api/v1/jobs", {"name": name, **QUIET})
            except OSError:  # it was stopped
                continue
            if answer.status == 201 or (answer.status == 409 and answer.json["code"] == "NAME_TAKEN"):
                return True
            assert answer.status in (503, 504), answer
        return False

    def go_on(self):
        """Waits until more jobs were written."""
        count = len(self.names)
        wait_for(lambda: len(self.names) > count + 5 or self.error, "more writes")
        if self.error:
            raise self.error

    def stop(self):
        self.is_over.set()
        self.thread.join()
        if self.error:
            raise self.error


class FromRelease(UpgradeCase):
    release = NEWEST_RELEASE

    def setUp(self):
        self.old_node, self.old_agent = programs_of(self.release)


class UnderLoad(FromRelease):
    def due_times(self):
        return sorted(instant(run["scheduled_time"]) for run in self.cluster.running()[0].executions(self.tick))

    def works(self, what):
        """Due times are decided, runs end, and every node can read what the others write."""
        before = len(self.due_times())
        wait_for(lambda: len(self.due_times()) >= before + 3, f"due times: {what}")
        self.writer.go_on()
        for node in self.cluster.running():
            job = write(node, name=f"{what}, on {node.name}".replace(" ", "-").replace(",", ""), **QUIET)
            run = node.trigger(job["id"])["id"]
            for other in self.cluster.running():
                self.assertEqual(other.get(f"/api/v1/jobs/{job['id']}?consistent=true").status, 200, what)
                self.assertEqual(other.ended(run)["status"], "success", what)

    def snapshot_is_read(self, writer, program):
        checked = subprocess.run([program, "store", "check", take_snapshot(writer)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(checked.returncode, 0, checked.stdout.decode())

    def verdict(self, ran):
        """Nothing is lost or repeated."""
        self.cluster.nodes[0].end_schedule(self.tick)
        self.writer.stop()
        self.cluster.settle()
        due_times = self.due_times()
        self.assertEqual(due_times, [due_times[0] + i for i in range(len(due_times))])
        runs = [run["id"] for run in self.cluster.nodes[0].executions(self.tick)]
        for node in self.cluster.nodes:
            for run in runs:
                self.assertEqual(node.ended(run)["status"], "success")
        self.assertEqual(Counter(ran.read_text().split()), Counter(runs))
        for node in self.cluster.nodes:
            for name in self.writer.names:
                self.assertEqual(node.get(f"/api/v1/jobs/{name}?consistent=true").status, 200, f"{name} on {node.name}")
        print(f"{len(runs)} due times and {len(self.writer.names)} writes, none lost or doubled", flush=True)

    def is_refused(self, node, program):
        """A downgrade is impossible once the feature level has risen."""
        self.at_level(LEVEL)
        self.assertEqual(node.stop(), 0, node.log()[-2000:])
        node.program = program
        node.spawn()
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn(f"the cluster is at feature level {LEVEL}", node.log())

    def test_node_by_node(self):
        self.found(self.old_node)
        first, second, third = self.cluster.nodes
        with self.cluster:
            ran = first.work / "ran"
            self.tick = write(first, name="tick", schedule="@every 1s", executor="shell", concurrency="allow",
                              config={"command": f'echo "$CHRONOS_EXECUTION_ID" >> {ran}'})["id"]
            self.writer = Writer(self.cluster)
            try:
                self.works("all old")
                self.become(third, NEW)
                self.lead(second)
                self.works("the old one leads")
                self.lead(third)
                self.works("the new one leads")
                self.snapshot_is_read(third, self.old_node)
                self.snapshot_is_read(second, NEW)
                self.lead(first)
                self.become(first, NEW)  # hands leadership over, to an old node or the new one
                self.lead(second)
                self.works("an old one leads two new ones")
                self.become(second, NEW)
                self.works("all new")
                self.is_refused(second, self.old_node)
                second.program = NEW
                second.start()
                self.cluster.settle()
                self.works("all new again")
                self.verdict(ran)
            finally:
                self.writer.is_over.set()
                self.writer.thread.join()


class WithCommands(FromRelease):
    """New daemons take over the commands of the release's supervisors."""

    def begin(self, name, node, **fields):
        command = Counting(self)
        write(node, **command.job(name, **{"placement": {"node": node.name}, **fields}))
        run = node.trigger(name)["id"]
        command.goes_on()
        return run, command

    def test_commands_outlive_the_upgrade(self):
        self.found(self.old_node)
        for node in self.cluster.nodes:
            node.environment |= {**ENVIRONMENT, "SERVICE_RESTART_SIGNAL": "SIGINT"}
        with self.cluster:
            self.at_level(self.release.level)
            bound = [self.begin(f"bound-{node.name}", node) for node in self.cluster.nodes]
            leased = [self.begin(f"leased-{node.name}", node, locks=[node.name]) for node in self.cluster.nodes]
            leased.append(self.begin("plain", self.cluster.leader(), placement="any"))
            unwanted_run, unwanted_command = self.begin("unwanted", self.cluster.leader())
            old_supervisors = {pid for node in self.cluster.nodes for pid in node.supervisors()}
            self.assertEqual(len(old_supervisors), 3)

            for node in self.cluster.nodes:
                node.process.send_signal(signal.SIGINT)  # as `systemctl restart`
                self.assertEqual(node.wait_exit(), 0)
                node.program = NEW
                node.start()
                self.cluster.settle()
            self.at_level(LEVEL)

            # At the new level, a daemon adopts commands with a longer lease beside those of the old supervisor.
            leased.append(self.begin("patient", self.cluster.leader(), placement="any", failover_after="10m"))
            for node in self.cluster.nodes:
                node.process.send_signal(signal.SIGINT)
                self.assertEqual(node.wait_exit(), 0)
                node.start()
                self.cluster.settle()
            self.assertLess(old_supervisors, {pid for node in self.cluster.nodes for pid in node.supervisors()})

            node = self.cluster.leader()
            wait_for(lambda: node.post(f"/api/v1/executions/{unwanted_run}/cancel").status != 503, "a leader to take the cancel")
            self.assertEqual(node.ended(unwanted_run)["status"], "cancelled")
            wait_for(lambda: not unwanted_command.is_alive(), "the cancelled command to end")
            for run, command in bound + leased:
                command.goes_on()
                command.end()
                done = node.ended(run)
                self.assertEqual((done["status"], len(done["attempts"]), len(command.starts())), ("success", 1, 1), done)
                self.assertTrue(is_whole(node.get(f"/api/v1/executions/{run}/output").body.decode()))
            wait_for(lambda: all(old_supervisors.isdisjoint(one.supervisors()) for one in self.cluster.nodes), "the old supervisors to end")


class WithAlerts(FromRelease):
    """Problems from before the upgrade stay, and their alerts continue."""
    OPENED = [("blocked", "blocked"), ("failing", "failed"), ("hopeless", "failed"), ("missed", "missed")]
    PROBLEMS = {"failing": "failing", "hopeless": "failing", "missed": "missed"}  # the problem of `failing` includes `blocked`
    NEW_FIELDS = ()  # of jobs, which need the next feature level

    def problems(self):
        problems = self.cluster.leader().get("/api/v1/problems?consistent=true").json["problems"]
        return {problem["job_name"]: (problem["id"], problem["health"]) for problem in problems}

    def dismiss(self, job):
        return self.cluster.leader().post(f"/api/v1/problems/{self.problems()[job][0]}/dismiss", {"comment": "nobody needs it"})

    def await_events(self, *events):
        """Since the last call, the receiver has got exactly these."""
        wait_for(lambda: len(self.inbox.accepted) >= self.seen + len(events), f"the events {events}")
        self.assertCountEqual(self.inbox.events("chat")[self.seen:], events)
        self.seen += len(events)

    def nothing_was_sent(self, marker):
        """The leader sends what it owes before the failure of a new job."""
        node = self.cluster.leader()
        write(node, name=marker, schedule="@manually", command="false")
        node.trigger(marker)
        self.await_events((marker, "failed"))
        self.assertEqual(node.delete(f"/api/v1/jobs/{marker}").status, 204)
        self.await_events((marker, "deleted"))

    def recovers(self, job, action, change, *jobs_below):
        node = self.cluster.leader()
        self.assertEqual(node.patch(f"/api/v1/jobs/{job}", change).status, 200)
        self.assertEqual(node.post(f"/api/v1/jobs/{job}/{action}").status // 100, 2)
        self.await_events(*((name, "recovered") for name in (job, *jobs_below)))

    def refuses_new_features(self, node):
        for fields in self.NEW_FIELDS:
            answer = node.post("/api/v1/jobs", {"name": "early", "command": "true", **fields})
            self.assertIn(f"needs feature level {self.release.level + 1}", answer.json["errors"][0]["message"])

    def test_no_message_for_the_upgrade_and_each_alert_closes(self):
        self.found(self.old_node)
        first, second, third = self.cluster.nodes
        with self.cluster, Inbox() as self.inbox:
            self.at_level(self.release.level)
            self.seen = 0
            notifier = self.inbox.notifier("chat", on=["failed", "missed", "blocked", "recovered"])
            self.assertEqual(first.put("/api/v1/notifiers/chat", notifier).status, 201)
            write(first, name="failing", schedule="@manually", command="false")
            write(first, name="blocked", depends_on=["failing"], command="true")
            write(first, name="hopeless", schedule="@manually", command="false")
            write(first, name="missed", schedule="@manually", command="true", approval={"timeout": "1s"})
            for job in ("failing", "hopeless", "missed"):
                first.trigger(job)
            self.await_events(*self.OPENED)
            wait_for(lambda: all(run["status"] == "success" for run in first.get("/api/v1/notifiers/chat/executions").json["executions"]), "the delivery")

            self.become(third, NEW)
            self.lead(third)
            problems = self.problems()
            self.assertEqual({job: health for job, (_, health) in problems.items()}, self.PROBLEMS)
            self.refuses_new_features(third)
            self.nothing_was_sent("at-the-old-level")

            self.become(first, NEW)
            self.become(second, NEW)
            self.at_level(LEVEL)
            self.assertEqual(self.problems(), problems)
            self.nothing_was_sent("at-the-new-level")

            self.assertEqual(self.dismiss("hopeless").status, 200)
            self.await_events(("hopeless", "recovered"))
            self.recovers("missed", "trigger", {"approval": None})
            self.recovers("failing", "retry", {"command": "true"}, "blocked")
            self.assertEqual((self.problems(), self.inbox.open_alerts("chat")), ({}, []))
            self.states_agree("after the recoveries")


class OldFleet(Fleet):
    def __init__(self, node, program):
        super().__init__(node)
        self.program = program

    def new_agent(self, name):
        return Agent(name, program=self.program)


class WithAgents(FromRelease):
    """The agents are of the release until the end."""

    def runs(self, job, **filters):
        return self.cluster.leader().executions(job, **filters)

    def replaced_between_retries(self):
        """The status of such a run."""
        node = self.cluster.leader()
        first = node.trigger("replaced")["id"]
        wait_for(lambda: node.execution(first)["reason"] == "retry", "the wait for a retry")
        second = node.trigger("replaced")["id"]
        status = node.ended(first)["status"]
        wait_for(lambda: node.execution(second)["reason"] == "retry", "the second run to fail")
        self.assertLess(node.post(f"/api/v1/executions/{second}/cancel").status, 300)
        node.ended(second)
        return status

    def works(self, level, what):
        self.at_level(level)
        self.fleet.node = self.cluster.leader()
        for host in self.fleet.agents:
            self.fleet.await_status(host, "up")
        run = self.fleet.run("everywhere")
        self.assertEqual(self.fleet.results(run["id"]), dict.fromkeys(self.fleet.agents, ("success", None)), what)
        self.assertCountEqual(self.fleet.started(run["id"]), self.fleet.agents, what)
        self.assertEqual(self.replaced_between_retries(), "failed", what)
        count = len(self.runs("own", status="success"))
        wait_for(lambda: len(self.runs("own", status="success")) > count, f"a result of the autonomous job: {what}")

    def each_due_time_ran_once(self):
        node = self.cluster.leader()
        self.assertEqual(node.patch("/api/v1/jobs/own", {"schedule": "0 0 29 2 *"}).status, 200)
        wait_for(lambda: all(run["status"] == "success" for run in self.runs("own")), "the result of each due time")
        runs = self.runs("own")
        times = sorted(instant(run["scheduled_time"]) for run in runs)
        self.assertEqual(times, [times[0] + second for second in range(len(times))])
        for run in runs:
            self.assertEqual(self.fleet.started(run["id"]), ["web-1"], run)

    def test_nodes_and_then_agents(self):
        self.found(self.old_node)
        first, second, third = self.cluster.nodes
        for node in self.cluster.nodes:
            node.environment["CHRONOS_AGENTS_ADDRESS"] = f"{node.host}:{free_port(node.host)}"
        with self.cluster, OldFleet(first, self.old_agent) as self.fleet:
            wait_for(lambda: len(first.get("/api/v1/host-key").json["addresses"]) == 3, "the addresses of all nodes")
            self.fleet.add("web-1", "web-2")
            self.fleet.job("everywhere")
            self.fleet.job("replaced", hosts="web-2", all=False, command="false", concurrency="replace",
                           retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"})
            self.become(third, NEW)
            self.lead(third)
            self.fleet.run("everywhere")
            self.assertEqual(self.replaced_between_retries(), "failed")
            self.states_agree("old and new nodes")
            self.fleet.job("own", hosts="web-1", all=False, autonomous=True, schedule="* * * * * *", concurrency="allow", missed_run_policy="execute_all")
            self.lead(second)
            self.works(self.release.level, "an old node leads")
            self.become(first, NEW)
            self.lead(third)
            self.works(self.release.level, "a new node leads")
            self.become(second, NEW)
            self.works(LEVEL, "old agents")
            for agent in self.fleet.agents.values():
                self.assertEqual(agent.stop(), 0)
                agent.program = PROGRAM
                agent.start()
            self.works(LEVEL, "new agents")
            self.each_due_time_ran_once()
