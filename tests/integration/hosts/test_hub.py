# ctest: tier=ci once
"""The node's side of the links to agents, against chronos-swarm: a host that lies gains nothing."""
import json
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path

from support.clock import Clock
from support.harness import Node, TestCase, wait_for
from support.members import Cluster, Member
from support.swarm import Swarm
from support.cases.hub import LISTENS, agents_address, host, log_index, run_on, token


def refusal(word, **options):
    with Swarm(word, once=True, **options) as swarm:
        return swarm.event("refusal")["code"]


class OneNode(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.node = Node(config=LISTENS + "scheduler: {grace: 1m}\nexecutors: {lease_timeout: 2m}\n").start()
        cls.addClassCleanup(cls.node.close)

    def test_a_round_runs_once_on_each_host(self):
        with Swarm(token(self.node, "round"), prefix="round-", hosts=20) as swarm:
            swarm.reach(up=20)
            run = self.node.ended(run_on(self.node, "round", "round-*", all=True))
            self.assertEqual((run["status"], run["hosts"]["success"]), ("success", 20))
            self.assertEqual(swarm.reach(acknowledged=20).counts["assigned"], 20)

    def test_a_movable_run_starts_although_the_grace_period_is_longer_than_the_lease_of_a_host(self):
        with Swarm(token(self.node, "patient"), prefix="patient-") as swarm:
            swarm.reach(up=1)
            self.assertEqual(self.node.ended(run_on(self.node, "patient", "patient-*"))["status"], "success")

    def test_a_clock_that_is_behind_does_not_date_a_run_back(self):
        with Swarm(token(self.node, "slow"), prefix="slow-", started_ms=1000) as swarm:
            swarm.reach(up=1)
            before = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() - 1))
            run = self.node.ended(run_on(self.node, "slow", "slow-*", all=True))
            self.assertGreater(run["started_at"], before)

    def test_a_token_fixes_names_and_uses(self):
        word = token(self.node, "few", uses=1)
        self.assertEqual(refusal(word, prefix="db-"), "name")
        with Swarm(word, prefix="few-") as swarm:
            swarm.reach(up=1)
            proposed = self.node.log().count("hosts join")
            self.assertEqual(refusal(word, prefix="few-x"), "token")
            self.assertEqual(refusal(token(self.node, "thief", names="*"), prefix="few-", key="other"), "name")
            self.assertEqual(self.node.log().count("hosts join"), proposed)

    def test_an_expired_token_admits_nobody(self):
        with Clock() as clock, Node(config=LISTENS, clock=clock) as node:
            word = token(node, "late", expires_in="1h")
            clock.step(3600)
            with Swarm(word, prefix="late-", once=True) as swarm:
                self.assertIn("expired", swarm.event("refusal", code="token")["text"])
            self.assertEqual(node.get("/api/v1/hosts/late-1").status, 404)

    def test_a_stopped_agent_is_absent_for_new_runs_and_keeps_the_others(self):
        word = token(self.node, "stop")
        with Swarm(word, prefix="stop-", hold=True) as swarm:
            swarm.reach(up=1)
            sent = run_on(self.node, "stop-sent", "stop-*")
            wait_for(lambda: self.node.get(f"/api/v1/executions/{sent}").json["status"] == "running", "the run to start")
        patient = run_on(self.node, "stop-patient", "stop-1")
        self.node.create(name="stop-hasty", schedule="@manually", command="true",
                         placement={"hosts": ["stop-*"], "all": True}, rollout={"wait_for_absent": "0s"})
        hasty = self.node.ended(self.node.trigger("stop-hasty")["id"])
        self.assertEqual((hasty["hosts"]["skipped"], hasty["reason"]), (1, "host_absent"))
        self.assertEqual(host(self.node, "stop-1")["status"], "away")
        self.assertEqual(self.node.get(f"/api/v1/executions/{sent}").json["status"], "running")
        with Swarm(word, prefix="stop-", joined=True, boot="other") as rebooted:
            self.assertEqual(self.node.ended(patient)["status"], "success")
            self.assertEqual(rebooted.reach(up=1).counts["refused"], 0)
            self.assertEqual(self.node.execution(sent)["status"], "running")  # the lease still counts

    def test_a_crashed_machine_is_back_when_its_old_link_does_not_answer(self):
        word = token(self.node, "crash")
        with Swarm(word, prefix="crash-", once=True) as before:
            before.reach(up=1).order("deaf")
            with Swarm(word, prefix="crash-", joined=True, boot="other") as after:
                after.reach(up=1).event("refusal", code="duplicate")

    def test_a_run_that_was_assigned_during_a_quick_reboot_is_not_lost(self):
        word = token(self.node, "quick")
        with Swarm(word, prefix="quick-") as swarm:
            swarm.reach(up=1)
        self.node.create(name="quick", schedule="@manually", command="true", placement={"hosts": ["quick-1"]})
        run = self.node.trigger("quick")["id"]
        with Swarm(word, prefix="quick-", joined=True, boot="other"):
            self.assertEqual(self.node.ended(run)["status"], "success")

    def test_an_attempt_that_a_linked_agent_lacks_is_lost(self):
        with Swarm(token(self.node, "lack"), prefix="lack-", hold=True) as swarm:
            swarm.reach(up=1)
            run = run_on(self.node, "lack", "lack-1")
            swarm.reach(assigned=1).order("forget")
            self.assertEqual(self.node.ended(run)["status"], "lost")
            self.assertEqual(swarm.counts["links"], 1)

    def test_each_join_is_in_the_audit_log(self):
        def joins():
            return [(row["target"]["name"], row["after"], row["address"], row["node_id"])
                    for row in self.node.get("/api/v1/audit?action=host.join").json["entries"] if row["target"]["name"].startswith("seen-")]
        word = token(self.node, "seen")
        for _ in range(2):  # a repeat changes nothing
            with Swarm(word, prefix="seen-", hosts=3) as swarm:
                swarm.reach(up=3)
        self.assertCountEqual(joins(), [(f"seen-{n}", {"token": "seen", "replaces": False}, "127.0.0.1", "node-1") for n in (1, 2, 3)])
        with Swarm(self.node.post("/api/v1/hosts/seen-1/replace").json["token"], prefix="seen-", key="new") as swarm:
            swarm.reach(up=1)
        self.assertEqual([name for name, after, *_ in joins() if after["replaces"]], ["seen-1"])

    def test_an_agent_is_refused_by_its_version(self):
        word = token(self.node, "aged")
        self.assertEqual(refusal(word, prefix="aged-", version="0.7.0"), "level")
        self.assertEqual(self.node.get("/api/v1/hosts/aged-1").status, 404)
        for version in ("0.8.0", "0.9.1", "0.10.0", "0.70.0", "1.0.0"):
            with Swarm(word, prefix=f"aged-{version}-", version=version) as swarm:
                swarm.reach(up=1)

        known = {"prefix": "aged-0.8.0-", "joined": True, "version": "0.7.2"}
        with Swarm(word, once=True, **known) as swarm:
            self.assertRegex(swarm.event("refusal", code="level")["text"], "version 0.7.2, but the cluster needs 0.8.0 or later; upgrade")
        self.assertEqual(self.node.delete("/api/v1/hosts/aged-0.8.0-1").status, 204)
        self.assertEqual(refusal(word, **known), "removed")

    def test_the_key_names_the_host_and_is_bound_to_its_machine(self):
        word = token(self.node, "id")
        with Swarm(word, prefix="id-", claim="db-1", once=True) as first:
            self.assertEqual(first.event("welcome")["host"], "id-1")
            self.assertEqual(refusal(word, prefix="id-", joined=True, key="other"), "unknown_key")
            self.assertEqual(refusal(word, prefix="id-", joined=True, machine="clone"), "machine")
            self.assertEqual(refusal(word, prefix="id-", joined=True, boot="clone"), "duplicate")
            self.assertEqual(first.reach(up=1).counts["closed"], 0)
            with Swarm(word, prefix="id-", joined=True) as second:
                second.reach(up=1)
                first.event("refusal", code="superseded")

    def test_a_report_on_a_foreign_run_changes_nothing(self):
        with Swarm(token(self.node, "own"), prefix="own-", hold=True, exit_code=3) as owner, \
                Swarm(token(self.node, "liar"), prefix="liar-") as liar:
            owner.reach(up=1), liar.reach(up=1)
            run = run_on(self.node, "own", "own-1")
            owner.reach(assigned=1)
            liar.order(f"report {run} 1")
            self.node.ended(run_on(self.node, "liar", "liar-1"))  # its link has delivered the lie
            owner.order("finish")
            self.assertEqual(self.node.ended(run)["exit_code"], 3)

    def test_an_attempt_survives_a_new_link_and_can_be_cancelled(self):
        with Swarm(token(self.node, "again"), prefix="again-", hold=True) as swarm:
            swarm.reach(up=1)
            run = run_on(self.node, "again", "again-1")
            swarm.reach(assigned=1).order("drop")
            swarm.reach(links=2, resumed=1)
            self.node.post(f"/api/v1/executions/{run}/cancel")
            self.assertEqual(self.node.ended(run)["status"], "cancelled")
            self.assertEqual(swarm.reach(acknowledged=1).counts["assigned"], 1)

    def test_an_attempt_is_never_sent_to_another_journal(self):
        word = token(self.node, "wiped")
        with Swarm(word, prefix="wiped-", hold=True) as swarm:
            swarm.reach(up=1)
            run = run_on(self.node, "wiped", "wiped-1")
            swarm.reach(assigned=1)
        with Swarm(word, prefix="wiped-", journal="new") as swarm:
            self.assertEqual(self.node.ended(run)["status"], "lost")
            self.assertEqual(swarm.reach(up=1).counts["assigned"], 0)

    def test_floods_reach_neither_the_log_nor_other_hosts(self):
        word = token(self.node, "flood", tags={"role": "web"})
        with ExitStack() as stack:
            calm = stack.enter_context(Swarm(token(self.node, "calm"), prefix="calm-")).reach(up=1)
            liars = {kind: stack.enter_context(Swarm(word, prefix=f"flood-{kind}")).reach(up=1) for kind in ("beats", "reports", "facts")}
            before, lines = log_index(self.node), self.node.log().count("\n")
            for kind, liar in liars.items():
                liar.order(f"flood {kind}")
                liar.reach(flooded=5000)
            wait_for(lambda: host(self.node, "flood-facts1")["system"].startswith("role=db"), "the facts to arrive")
            self.assertEqual(self.node.ended(run_on(self.node, "calm", "calm-1"))["status"], "success")
            self.assertEqual(host(self.node, "flood-facts1")["tags"], {"role": "web"})
            self.assertEqual(calm.counts["closed"], 0)
            self.assertLess(log_index(self.node) - before, 100)
            self.assertLess(self.node.log().count("\n") - lines, 20)

    def test_garbage_ends_only_its_connection(self):
        word = token(self.node, "junk")
        address, port = agents_address(self.node).split(":")
        with socket.create_connection((address, port)), socket.create_connection((address, port)) as browser:
            browser.sendall(b"GET / HTTP/1.1\r\n\r\n")
            with Swarm(word, prefix="junk-") as swarm:
                swarm.reach(up=1).order("garbage")
                swarm.event("refusal", code="protocol")
                swarm.reach(links=2)

    def test_a_host_cannot_fill_the_log_by_reconnecting(self):
        with Swarm(token(self.node, "flap"), prefix="flap-") as swarm:
            def is_refused():
                if swarm.counts.get("up") and swarm.counts["closed"] == len(drops):
                    drops.append(swarm.order("drop"))
                return any(event.get("code") == "busy" for event in swarm.events)
            drops = []
            wait_for(is_refused, "the limit of hellos")

    def test_a_removed_host_is_told(self):
        with Swarm(token(self.node, "gone"), prefix="gone-") as swarm:
            swarm.reach(up=1)
            self.assertEqual(self.node.delete("/api/v1/hosts/gone-1").status, 204)
            swarm.event("refusal", code="removed")
            swarm.reach(refused=2)
            self.assertEqual({event["code"] for event in swarm.events if event["event"] == "refusal"}, {"removed"})


class Keys(TestCase):
    def test_rotation_sealing_and_the_limit_of_connections(self):
        with tempfile.TemporaryDirectory() as folder:
            keys = Path(folder) / "keys"
            keys.write_text("11" * 32)
            config = f'agents: {{address: "127.0.0.1:0", max_connections: 2, socket: {folder}/s}}\nsecrets: {{key_file: {keys}}}\n'
            with Node(config=config) as node:
                word = token(node, "key")
                with Swarm(word, prefix="key-") as linked:
                    old = linked.event("welcome")["pin"]
                    new = node.post("/api/v1/host-key/rotate").json["digest"].removeprefix("sha256:")[:8]
                    self.assertNotEqual(new, old)
                    linked.event("update", pin=new)
                    with Swarm(word, prefix="key-away") as away:
                        self.assertEqual(away.event("welcome")["pin"], new)
                        self.assertEqual(refusal(None, socket=f"{folder}/s", prefix="local-"), "busy")
                    self.assertIsNone(host(node, "local-1")["token"])
                    node.stop()
                    linked.event("refusal", code="elsewhere")
                dump = subprocess.run([node.program, "store", "dump", node.data_dir], env=node.full_environment(), capture_output=True, text=True)
                self.assertEqual({row["row"] for row in map(json.loads, dump.stdout.splitlines()) if row.get("table") == "fleet"}, {"********"})
                keys.write_text("22" * 32)
                node.start()
                wait_for(lambda: "cannot open the cluster key" in node.log(), "the node to miss the sealing key")

    def test_a_backup_with_the_newer_sealing_key_lets_agents_in_on_a_new_machine(self):
        with tempfile.TemporaryDirectory() as folder:
            keys = Path(folder) / "keys"
            keys.write_text("11" * 32)
            config = LISTENS + f"secrets: {{key_file: {keys}}}\n"
            with Node(config=config) as old:
                word = token(old, "kept")
                with Swarm(word, prefix="kept-") as swarm:
                    swarm.reach(up=1)
                before = log_index(old)
                keys.write_text("22" * 32 + "\n" + "11" * 32)
                old.process.send_signal(signal.SIGHUP)
                wait_for(lambda: old.metric("chronos_raft_applied_index") > before, "the key to be sealed again")
                keys.write_text("22" * 32)
                new = Node(config=config)
                new.arguments = ["--restore-snapshot", old.post("/api/v1/cluster/snapshots").json["file"]]
                with new, Swarm(word, prefix="kept-", joined=True, address=agents_address(new)) as swarm:
                    swarm.reach(up=1)
                    self.assertEqual(new.ended(run_on(new, "kept", "kept-1"))["status"], "success")


class Crowd(TestCase):
    def test_callers_that_stall_do_not_keep_an_agent_waiting(self):
        """The node has nine places for handshakes. At one second for each caller, the queue would take a minute."""
        with Node(config='agents: {address: "127.0.0.1:0", max_connections: 8}\n') as node, ExitStack() as stack:
            word = token(node, "web")
            for number in range(540):
                caller = stack.enter_context(socket.create_connection(tuple(agents_address(node).split(":"))))
                caller.sendall(b"\x16\x03\x01"[:number % 4])
            with Swarm(word, prefix="web-") as swarm:
                swarm.reach(up=1)


class Restart(TestCase):
    def test_a_run_that_was_assigned_after_node_and_host_have_rebooted_is_not_lost(self):
        with Node(config=LISTENS) as node:
            word = token(node, "web")
            with Swarm(word, prefix="web-", once=True) as swarm:
                swarm.reach(up=1)
                node.kill9()
            run = run_on(node.start(), "web", "web-1")
            with Swarm(word, prefix="web-", joined=True, boot="other", address=agents_address(node)):
                self.assertEqual(node.ended(run)["status"], "success")


class Copies(TestCase):
    def test_a_drill_and_a_held_twin_serve_no_agents(self):
        with tempfile.TemporaryDirectory() as folder, Cluster(size=1, extra=LISTENS) as production:
            node, = production.nodes
            word = token(node, "web")
            with Swarm(word, prefix="web-") as swarm:
                swarm.reach(up=1)
            snapshot = node.post("/api/v1/cluster/snapshots").json["file"]

            drill = Node(f'agents: {{address: "127.0.0.1:0", socket: {folder}/s}}\n', environment={"TMPDIR": folder})
            self.addCleanup(drill.close)
            drill.arguments = ["--drill", snapshot]
            drill.spawn()
            wait_for(lambda: "CHRONOSCTL_SERVER=" in drill.log(), "the drill to be ready")
            listening = subprocess.run(["ss", "-Htlnp"], capture_output=True, text=True, check=True).stdout
            self.assertIn(f"pid={node.process.pid},", listening)
            self.assertNotIn(f"pid={drill.process.pid},", listening)
            self.assertFalse(Path(folder, "s").exists())
            self.assertEqual(drill.stop(), 0)

            copy = Member(21, peers=[node], extra=LISTENS)
            copy.arguments = ["--restore-snapshot", snapshot]
            with copy:
                wait_for(lambda: copy.status()["pauses"], "the copy to hold its jobs")
                self.assertEqual(refusal(word, prefix="web-", joined=True, address=agents_address(copy)), "held")
                with Swarm(word, prefix="web-", joined=True) as swarm:
                    swarm.reach(up=1)


class Failover(TestCase):
    def test_each_node_refuses_a_proved_clone_and_admits_the_host_after_its_crash(self):
        with Cluster(extra=LISTENS) as cluster:
            wait_for(lambda: len(cluster.leader().get("/api/v1/host-key").json["addresses"]) == 3, "three addresses")
            first, other = cluster.followers()
            word = token(first, "web")
            copy = {"prefix": "web-", "joined": True, "boot": "copy"}
            with Swarm(word, prefix="web-", address=agents_address(first), once=True) as real:
                real.reach(up=1)

                def is_reported():
                    self.assertEqual(refusal(word, **copy, address=agents_address(first)), "duplicate")
                    return [problem["kind"] for problem in other.get("/api/v1/problems").json["problems"]] == ["clone"]
                wait_for(is_reported, "the problem")
                real.order("deaf")
                with Swarm(word, prefix="web-", joined=True, boot="next", address=agents_address(first)) as rebooted:
                    rebooted.reach(up=1)

            wait_for(lambda: all(host(node, "web-1")["status"] != "up" for node in cluster.nodes), "the end of the link")
            self.assertEqual([refusal(word, **copy, address=agents_address(node)) for node in cluster.nodes], 3 * ["duplicate"])

    def test_agents_keep_the_runs_of_a_killed_node_and_leave_one_without_a_leader(self):
        with Cluster(extra=LISTENS).with_elections() as cluster:
            wait_for(lambda: len(cluster.leader().get("/api/v1/host-key").json["addresses"]) == 3, "three addresses")
            dying, other = cluster.leader(), cluster.followers()[0]
            with Swarm(token(dying, "web"), prefix="web-", hosts=6, hold=True) as swarm:
                swarm.reach(up=6)
                run = run_on(other, "web", "web-*", all=True)
                swarm.reach(assigned=6)
                dying.kill9()
                swarm.reach(resumed=1, up=6).order("finish")
                self.assertEqual(other.ended(run)["hosts"]["success"], 6)
                self.assertEqual(swarm.reach(acknowledged=6).counts["assigned"], 6)
            with Swarm(token(other, "last"), prefix="last-", address=agents_address(other), once=True) as swarm:
                swarm.reach(up=1)
                next(node for node in cluster.nodes if node not in (dying, other)).kill9()
                self.assertIn("no leader", swarm.event("refusal", code="elsewhere")["text"])


if __name__ == "__main__":
    unittest.main()
