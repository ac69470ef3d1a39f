#!/usr/bin/env python3
# ctest: tier=ci once timeout=300
"""Joining with a token: what a new node receives, what is refused, and the rotation and revocation of keys."""
import re
import shutil
import signal
import socket
import subprocess
import unittest
from pathlib import Path

from support.clock import Clock
from support.harness import DEADLINE_S, wait_for
from support.joining import JoinCase
from support.members import QuickCluster, free_port
from support.cases.sign_in import hang_up, user_line
from support.cases.tls import Authority

ANA = {"name": "ana", "password": "ana's pass phrase"}
AGENTS = 'agents: {address: "127.0.0.1:0"}\n'
OPS = f"chr_{7:064x}"
USES_SECRET = {"name": "dump", "schedule": "@manually", "command": 'test "$P" = invented', "env": {"P": "${var:SHOP}"}}


def secrets_key(machine):
    return (machine.data_dir / "keys/secrets.key").read_text().splitlines()[1]


def set_secret(machine, *flags, code=0):
    return machine.ctl("variable", "set", "SHOP", "--secret", *flags, stdin="invented", code=code)


def listens(address):
    host, port = address.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


def is_without_quorum(machine):
    return bool(machine.peek("cluster/status")) and machine.get("/api/v1/jobs?consistent=true").json.get("code") == "NO_QUORUM"


class Join(JoinCase):
    def test_three_nodes_outlive_the_first(self):
        first = self.machine(AGENTS, auth="  users:\n" + user_line(*ANA.values(), "viewer"))
        first.write_tokens(admin=first.token, ops=OPS)
        set_secret(first.start())
        first.create(**USES_SECRET)
        session = first.post("/api/v1/session", ANA).json["token"]
        second, third = self.grow(first)
        self.assertEqual(third.voters(), ["node-1", "node-2", "node-3"])
        wait_for(lambda: len(third.peek("host-key")["addresses"]) == 3, "all nodes to listen for agents")
        self.assertEqual(len(third.peek("audit?action=node.join")["entries"]), 2)
        self.assertTrue(third.accepts(OPS) and third.accepts(session))

        first.write_tokens(admin=first.token)
        wait_for(lambda: not first.accepts(OPS) and not third.accepts(OPS), "the deleted line to count on all nodes")
        self.assertIn("is running", second.ctl("node", "token", "create", "--replace", "node-1", code=1))
        self.assertIn("node token create", second.ctl("cluster", "join", "node-4", first.link, code=1))

        first.kill9()
        self.settle(second, third)
        self.assertNotIn("no quorum", second.ctl("node", "drain", "node-1"))
        self.assertTrue(third.accepts(first.token))
        self.assertIn("token", third.post("/api/v1/session", ANA).json)
        third.ctl("job", "trigger", "dump", "--wait")

        said = second.ctl("node", "token", "create", "--replace", "node-1")
        self.assertRegex(said, "(?s)variables SHOP.*API tokens admin")
        fourth = self.machine().start()
        self.assertIn('"node-1" joined', fourth.join(said.split("chronosctl node join ")[1].split()[0]))
        self.assertEqual(secrets_key(fourth), secrets_key(first))
        self.assertNotIn("drained", fourth.ctl("node", "list"))
        first.spawn()
        wait_for(lambda: "unknown or revoked" in first.log(), "the old key to be refused")
        wait_for(lambda: first.peek("cluster/status").get("removed"), "the old machine to learn of its removal")

        fourth.ctl("token", "delete", "admin", "admin@node-2")
        for machine in (second, third, fourth):
            wait_for(lambda m=machine: not m.accepts(first.token) and not m.accepts(second.token), "the revocation")
        self.assertTrue(fourth.accepts(fourth.token))

    def test_a_frozen_node_is_replaced(self):
        clock = self.enterContext(Clock())
        first = self.machine(clock=clock).start()
        second, frozen = self.grow(first, clock=clock)
        self.assertNotIn("may not work", first.ctl("node", "delete", "node-9", code=5))
        frozen.process.send_signal(signal.SIGSTOP)
        self.addCleanup(frozen.kill9)

        def warns(machine):
            return "node node-3 is unreachable" in str(machine.patch("/api/v1/cluster/nodes/node-2?dry_run=true", {"drained": True}).json)
        clock.step_until(lambda: warns(first) and warns(second), "a drain to warn")
        self.assertIn("3 of 3 nodes reachable", second.ctl("status"))
        clock.step_until(lambda: first.voters() == second.voters() == ["node-1", "node-2"], "both nodes to notice the silence")
        self.assertRegex(second.ctl("status", "--check"), "(?s)^1 node cannot be reached.*2 of 3 nodes reachable")

        said = second.ctl("node", "token", "create", "--replace", "node-3")
        heir = self.machine(clock=clock).start()
        heir.join(said.split("chronosctl node join ")[1].split()[0])
        self.settle(first, second, heir)

    def test_a_single_node_corrects_its_address(self):
        first, second = self.machine().start(), self.machine().start()
        wrong, busy = (f"127.0.0.1:{port}" for port in (free_port("127.0.0.1"), second.port))
        self.assertIn("[2001:db8::1]", first.ctl("node", "token", "create", "--address", "2001:db8::1", code=1))
        first.ctl("node", "token", "create", "--address", wrong)
        first.stop()
        first.start()
        self.assertIn(f"cannot listen on {busy}", first.ctl("node", "token", "create", "--address", busy, code=1))
        self.assertIn(f"must reach {wrong}", first.ctl("node", "token", "create"))
        self.assertTrue(listens(wrong))

        second.join(first.invite())
        self.assertFalse(listens(wrong))
        self.assertEqual([peer["address"] for peer in second.peek("cluster/status")["peers"]], [first.link, second.link])
        self.assertIn("already reach this node", first.ctl("node", "token", "create", "--address", wrong, code=1))
        first.stop()
        self.settle(first.spawn(), second)

    def test_a_configured_listener_stays(self):
        first = self.machine()
        first.environment["CHRONOS_CLUSTER_RAFT_ADDRESS"] = first.link
        first.start().invite()
        other = f"127.0.0.1:{free_port('127.0.0.1')}"
        self.assertRegex(first.ctl("node", "token", "create", "--address", other, code=1), "cluster.raft.address.*cluster.raft.advertise")
        self.assertTrue(listens(first.link))

    def test_refusals_lead_to_the_recovery(self):
        first = self.machine().start()
        second, third = self.grow(first)
        first.create(name="stays", schedule="@manually", command="true", placement={"node": "node-3"})
        third.kill9()
        wait_for(lambda: len(first.voters()) == 2, "the node to be down")
        heir, token = self.machine().start(), first.invite()
        by_name = heir.join(token, "--name", "node-3", code=1)
        heir.link = third.link
        command = re.search(r"on a member: chronosctl (.*)", heir.join(token, code=1))[1]
        self.assertIn(command, by_name)
        self.assertIn('"node-3" joined', heir.join(re.search(r"chronosctl node join (\S+)", first.ctl(*command.split()))[1]))
        self.settle(first, second, heir)
        first.ctl("job", "trigger", "stays", "--wait")

        for machine in (second, heir):
            machine.kill9()
        for restarts in (False, True):
            if restarts:
                first.kill9()
                first.spawn()
            wait_for(lambda: is_without_quorum(first), "the loss of the quorum")
            for words in (("delete", "node-2"), ("token", "create", "--replace", "node-2")):
                self.assertIn("docs/operation/storage.md#a-majority-of-disks-is-lost", first.ctl("node", *words, "--request-timeout", "1s", code=1))

    def test_a_refusal_changes_nothing(self):
        first, other = self.machine("scheduler: {timezone: Europe/Berlin, grace: 7s}\n").start(), self.machine()
        other.environment["CHRONOS_CLUSTER_RAFT_ADDRESS"] = other.link
        other.start()
        deleted, expired, once = first.invite(), first.invite("--expires-in", "1s"), first.invite("--uses", "1")
        first.ctl("node", "token", "delete", first.ctl("node", "token", "list", "-o", "name").split()[0])
        wait_for(lambda: "expired" in first.ctl("node", "token", "list"), "the token to expire")
        editor = first.post("/api/v1/tokens", {"name": "ci", "role": "editor"}).json["token"]
        self.problem(first.post("/api/v1/node-tokens", {}, headers={"Authorization": f"Bearer {editor}"}), 403, "FORBIDDEN")
        for body in ({"uses": 0}, {"uses": 1.5}, {"expires_in": "25h"}, {"address": "0.0.0.0"}):
            self.problem(first.post("/api/v1/node-tokens", body), 422, "INVALID")

        for token, why in ((deleted, "was deleted"), (expired, "has expired"), (once[:-3], "cut or changed"), ("chronos1_x", "not a node token")):
            self.assertIn(why, other.join(token, code=1))
        self.assertIn("already has a node", other.join(once, "--name", "node-1", code=1))
        other.create(name="mine", schedule="@manually", command="true")
        self.assertIn("has jobs", other.join(once, code=1))
        self.assertFalse((other.data_dir / "keys").exists())

        exposed = self.machine()  # it never listens
        exposed.arguments = ["--join-token", once, "--http-address", "0.0.0.0:1"]
        self.assertEqual(exposed.spawn().wait_exit(), 1)
        self.assertIn("as plain HTTP", exposed.log())

        other.delete("/api/v1/jobs/mine")
        wrong = f"127.0.0.1:{free_port('127.0.0.1')}"
        self.assertIn(f"must reach it at {wrong}", other.ctl("node", "join", once, "--address", wrong, "--wait-timeout", "1s", code=1))
        self.assertRegex(other.join(once), r": scheduler.grace\b(?!,)")  # it inherits the time zone
        self.assertIn("already a member", other.join(once))
        self.assertIn("cluster.raft.advertise", other.ctl("node", "join", once, "--address", wrong, code=1))
        late = self.machine().start()
        self.assertIn("used up", late.join(once, code=1))

        valid = first.invite()
        first.kill9()
        other.kill9()
        shutil.rmtree(first.data_dir)
        first.start().invite()
        self.assertIn("another key than the token names", late.join(valid, code=1))
        other.spawn()
        wait_for(lambda: 'reason="refused: the key' in other.log(), "the stranger to refuse the old member")
        self.assertFalse(wait_for(lambda: other.peek("cluster/status"), "its status")["removed"])

    def test_a_container_joins_at_its_start_and_follows_the_users(self):
        ana = "  users:\n" + user_line(*ANA.values(), "viewer")
        first, second = self.machine(auth=ana).start(), self.machine(has_token=False)
        token = first.invite()
        second.arguments = ["--join-token", token]
        second.environment["CHRONOS_CLUSTER_RAFT_ADDRESS"] = second.link
        second.use_token(first.token)
        self.settle(first, second.start())
        self.assertNotIn(token, Path(f"/proc/{second.process.pid}/cmdline").read_text() + second.log() + first.log())
        self.assertEqual(second.stop(), 0)
        self.settle(first, second.start())
        self.assertFalse(second.accepts(OPS))

        session = second.post("/api/v1/session", ANA).json["token"]
        (first.work / "chronos.yaml").write_text(first.config.replace(ana, ""))
        hang_up(first)
        wait_for(lambda: not second.accepts(session), "the session to end")
        wait_for(lambda: "token" not in second.post("/api/v1/session", ANA).json, "the user to be gone")

    def test_keys_are_rotated_and_revoked(self):
        first = self.machine().start()
        second, third = self.grow(first)
        third.kill9()
        self.settle(first, second)
        self.assertIn('"node-3" is unreachable', set_secret(second, code=1))
        self.assertIn('"node-3" is unreachable', first.ctl("node", "key", "rotate", "node-1", code=1))
        self.settle(first, second, third.start())
        set_secret(second)
        old_key, = {secrets_key(machine) for machine in (first, second, third)}
        third.ctl("variable", "rotate", "--new-key")
        new_key, = {secrets_key(machine) for machine in (first, second, third)}
        self.assertNotEqual(new_key, old_key)

        before = second.pins()
        second.ctl("node", "key", "rotate", "node-1")
        self.assertEqual([name for name, key in second.pins().items() if key != before[name]], ["node-1"])
        first.kill9()
        self.settle(first.start(), second, third)
        first.ctl("node", "delete", "node-3")
        wait_for(lambda: set(second.pins()) == {"node-1", "node-2"}, "the key to be revoked")
        wait_for(lambda: "unknown or revoked" in first.log(), "the removed node to be refused")

    def test_a_token_from_before_a_rotation_advises_a_new_one(self):
        first, late = self.machine().start(), self.machine().start()
        old = first.invite()
        first.ctl("node", "key", "rotate", "node-1")
        advice = re.search(r"`chronosctl (.*?)`", late.join(old, code=1))[1]
        late.join(first.ctl(*advice.split(), "-o", "name").split()[-1])
        self.settle(first, late)

    def test_a_deleted_node_rejoins_with_a_token_of_the_cluster(self):
        first = self.machine().start()
        second, third = self.grow(first)
        third.use_token(first.ctl("token", "create", "ops", "--role", "administrator", "-o", "name").split()[-1])
        wait_for(lambda: third.accepts(third.token), "the node to know the token")
        first.ctl("node", "delete", "node-3")
        wait_for(lambda: third.peek("cluster/status").get("removed"), "the node to learn of its removal")
        self.assertIn("knows no node of that join token", third.join(self.machine().start().invite(), code=1))
        third.join(first.invite())
        self.settle(first, second, third)

    def test_members_follow_a_restored_node(self):
        first = self.machine().start()
        unused = first.invite()
        first.ctl("cluster", "snapshot", "-f", first.work / "backup")
        second, = self.grow(first, 1)
        second.kill9()
        first.kill9()
        first.arguments = ["--restore-snapshot", first.work / "backup"]
        self.settle(first.start(), second.spawn())
        self.assertIn("unknown", self.machine().start().join(unused, code=1))

    def test_the_generated_key(self):
        node = self.machine(AGENTS).start()
        key_file, backup = node.data_dir / "keys/secrets.key", node.work / "backup"
        set_secret(node, "--dry-run")
        self.assertFalse(key_file.exists())
        self.assertIn(str(key_file), set_secret(node))
        node.create(**USES_SECRET)
        node.create(**{**USES_SECRET, "name": "reads", "command": "true", "env": {"P": f"${{file:{key_file}}}"}})
        self.assertEqual(node.ended(node.trigger("reads")["id"])["status"], "failed")
        self.assertIn(str(key_file), node.ctl("cluster", "snapshot", "-f", backup))
        self.assertIn("a restore needs their key", node.ctl("cluster", "restore", "--check", backup))
        found = subprocess.run(["grep", "-rlF", secrets_key(node), node.work], capture_output=True, text=True, timeout=DEADLINE_S)
        self.assertEqual(found.stdout.split(), [str(key_file)])
        node.ctl("host", "key", "rotate", "--seal")
        node.ctl("cluster", "snapshot", "-f", node.work / "sealed")

        plain, sealed = self.machine(AGENTS), self.machine(AGENTS)
        plain.arguments, sealed.arguments = ["--restore-snapshot", backup], ["--restore-snapshot", node.work / "sealed"]
        self.assertIn("lacks the key of some secrets", plain.start().log())
        sealed.start()
        wait_for(lambda: "cannot open the cluster key" in sealed.log(), "the sealed key to be missed")
        self.assertNotIn("cannot open the cluster key", plain.log())
        shutil.copytree(key_file.parent, plain.data_dir / "keys")
        hang_up(plain)
        plain.ctl("job", "trigger", "dump", "--wait")
        self.assertIn("the keys of a node", plain.ctl("job", "trigger", "reads", "--wait", code=4))

        node.stop()
        subprocess.run([node.program, "store", "repair", "--to", node.work / "repaired", node.data_dir], env=node.full_environment(), check=True, capture_output=True)
        self.assertEqual((node.work / "repaired/keys/secrets.key").read_text(), key_file.read_text())

    def test_a_cluster_with_a_ca_generates_a_key_and_makes_no_token(self):
        cluster = QuickCluster(2)
        authority = Authority(cluster.nodes[0].work)
        for serial, node in enumerate(cluster.nodes, 1):
            node.config = node.config.replace("    heartbeat_timeout", authority.sign(node.name, serial) + "\n    heartbeat_timeout")
        cluster.clock.set(cluster.clock.now() + 3600)  # the certificates are newer than the clock
        with cluster:
            follower, = cluster.followers()
            self.assertEqual(follower.put("/api/v1/variables/SHOP", {"value": "invented", "secret": True}).status, 201)
            self.assertEqual(len({secrets_key(node) for node in cluster.nodes}), 1)
            self.problem(follower.post("/api/v1/node-tokens", {"address": "127.0.0.1"}), 409, "CONFLICT", "its own CA")

    def test_the_advice_for_a_damaged_log_and_for_a_given_address(self):
        first = self.machine().start()
        second, third = self.grow(first)
        third.kill9()
        third.link = f"127.0.0.1:{free_port('127.0.0.1')}"
        third.environment |= {"CHRONOS_CLUSTER_RAFT_ADDRESS": third.link, "CHRONOS_CLUSTER_RAFT_ADVERTISE": third.link}
        self.settle(first, second, third.start())

        second.stop()
        with min((second.data_dir / "log").glob("segment-*")).open("r+b") as segment:
            segment.write(300 * b"x")
        self.assertEqual(second.spawn().wait_exit(), 65, second.log())
        command = re.search("`chronosctl (node token .*?)`", second.log())[1].replace("NAME", "node-2")
        self.settle(first, third)
        token = first.ctl(*command.split(), "-o", "name").split()[-1]
        shutil.rmtree(second.data_dir)
        second.start().join(token)
        self.settle(first, second, third)

    def test_an_old_key_is_erased(self):
        first = self.machine("secrets: {key_file: own.key}\n")
        (first.work / "own.key").write_text("ab" * 32 + "\n" + "cd" * 32)
        second, = self.grow(first.start(), 1)
        copies = [machine.data_dir / "keys/secrets.key" for machine in (first, second)]
        first.kill9()
        second.kill9()
        for path in (first.work / "own.key", *copies):
            path.write_text(path.read_text().replace("\n" + "cd" * 32, ""))
        self.settle(first.spawn(), second.spawn())
        set_secret(second)
        self.assertEqual([path.read_text().splitlines()[1:] for path in copies], 2 * [["ab" * 32]])

    def test_a_node_that_was_down_learns_the_key_of_a_new_leader(self):
        first = self.machine("secrets: {key_file: own.key}\n")
        (first.work / "own.key").write_text("ab" * 32)
        second, third = self.grow(first.start())
        third.kill9()
        fourth = self.machine().start()
        fourth.join(second.invite())
        self.assertEqual(secrets_key(fourth), "ab" * 32)
        self.assertIn("copy of secrets.key_file", first.ctl("node", "token", "create"))
        first.ctl("cluster", "transfer-leadership", "node-4")
        self.settle(first, second, third.start(), fourth)


if __name__ == "__main__":
    unittest.main()
