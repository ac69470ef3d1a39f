# ctest: tier=ci once timeout=600
"""A removed node stays out until somebody adds it again, and a revoked certificate opens no link."""
import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from support.harness import BUILD, TestCase, wait_for
from support.members import QUIET, Member, QuickCluster, write
from support.cases.tls import Authority

JOIN = "/api/v1/cluster/join"


class Revoker(Authority):
    def revoke(self, path, *serials, ends="491231235959Z"):
        """Writes a revocation list with these serial numbers, atomically."""
        with open(f"{self.folder}/index.txt", "w") as f:
            f.writelines(f"R\t491231235959Z\t240101000000Z\t{serial:04X}\tunknown\t/CN=gone\n" for serial in serials)
        with open(f"{self.folder}/ca.conf", "w") as f:
            f.write(f"[ca]\ndefault_ca = it\n[it]\ndatabase = {self.folder}/index.txt\ndefault_md = sha256\n")
        self.run("ca", "-gencrl", "-config", f"{self.folder}/ca.conf", "-keyfile", self.key, "-cert", self.certificate,
                 "-crl_lastupdate", "240101000000Z", "-crl_nextupdate", ends, "-out", f"{path}.new")
        os.replace(f"{path}.new", path)


class Secure(TestCase):
    """Three nodes with TLS. Each has its own revocation list, so that the test decides which node knows what."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.authority = Revoker(self.folder)
        self.cluster = QuickCluster().with_elections()
        for node in self.cluster.nodes:
            self.secure(node)
        self.addCleanup(self.cluster.__exit__)
        self.cluster.__enter__()

    def crl(self, node):
        return f"{self.folder}/{node.name}.crl"

    def secure(self, node):
        self.authority.revoke(self.crl(node))
        tls = self.authority.sign(node.name, 100 + node.number).replace("}", f", crl_file: {self.crl(node)}}}")
        node.config = node.config.replace("    election_timeout: 1000ms\n", f"    election_timeout: 1000ms\n{tls}\n")
        return node

    def names(self, node):
        return {peer["id"] for peer in node.status()["peers"]}

    def follower(self):
        node = self.cluster.followers()[-1]
        return node, [n for n in self.cluster.nodes if n is not node]

    def ctl(self, node, *arguments):
        return subprocess.run([BUILD / "bin" / "chronosctl", "--server", f"127.0.0.1:{node.port}", *arguments], capture_output=True,
                              text=True, timeout=60)

    def come_back_empty(self, node, others):
        """The node returns with its certificate and an empty disk, like a new machine, and asks the others to admit it."""
        node.stop()
        shutil.rmtree(node.data_dir)
        fresh = self.secure(Member(node.number, peers=others, name=node.name).with_elections())
        self.addCleanup(fresh.close)
        self.cluster.nodes[self.cluster.nodes.index(node)] = fresh.begin()
        node.close()
        return fresh


class Removed(Secure):
    def test_it_stays_out_until_it_is_named(self):
        gone, others = self.follower()
        write(others[0], name="secret", **QUIET)
        wait_for(lambda: others[0].delete(f"/api/v1/cluster/nodes/{gone.name}").status == 204, "the removal") # or BUSY
        fresh = self.come_back_empty(gone, others)
        remedy = f"chronosctl cluster join {fresh.name} {fresh.raft}"
        wait_for(lambda: remedy in fresh.log(), "the node to be told what to do")
        told = "a removed node asks for admission, and is refused"
        wait_for(lambda: any(told in n.log() for n in others), "the cluster to say so")
        for node in others:  # whichever node is the next leader
            node.kill9()
        for node in others:
            node.begin()
        wait_for(lambda: any(told in n.log() for n in others), "it to be refused again")
        self.assertNotIn(fresh.name, self.names(others[0]))
        self.assertEqual(fresh.status()["peers"], [])
        self.problem(fresh.get("/api/v1/jobs"), 503, "NO_LEADER", "no cluster yet")
        joined = self.ctl(others[0], *remedy.split()[1:])
        self.assertEqual(joined.returncode, 0, joined)
        self.cluster.settle()
        self.assertEqual(fresh.get("/api/v1/jobs/secret?consistent=true").status, 200)
        self.assertEqual(max(n.log().count(told) for n in others), 1)  # although the node asked every second

    def test_the_invitation_comes_first(self):
        gone, others = self.follower()
        wait_for(lambda: others[0].delete(f"/api/v1/cluster/nodes/{gone.name}").status == 204, "the removal")
        gone.stop()
        shutil.rmtree(gone.data_dir)
        self.problem(others[0].post(JOIN, {"node_id": gone.name, "address": gone.raft}), 404, "NOT_FOUND", "The node is not refused any more")
        fresh = self.secure(Member(gone.number, peers=others, name=gone.name).with_elections())
        self.addCleanup(fresh.close)
        self.cluster.nodes[self.cluster.nodes.index(gone)] = fresh.begin()
        gone.close()
        self.cluster.settle()
        self.assertNotIn("was removed from the cluster", fresh.log())

    def test_a_lost_disk_takes_one_command(self):
        lost, others = self.follower()
        write(others[0], name="kept", **QUIET)
        fresh = self.come_back_empty(lost, others)
        remedy = f"chronosctl cluster join {fresh.name} {fresh.raft}"
        wait_for(lambda: remedy in fresh.log(), "the node to be told what to do")
        joined = self.ctl(others[1], *remedy.split()[1:])
        self.assertEqual((joined.returncode, joined.stdout), (0, f'node "{fresh.name}" admitted; it votes once it has caught up\n'), joined)
        self.cluster.settle()
        self.assertEqual(fresh.get("/api/v1/jobs/kept?consistent=true").status, 200)


class Revoked(Secure):
    def reload(self, *nodes):
        for node in nodes:
            os.kill(node.process.pid, signal.SIGHUP)

    def reached(self, asked, node):
        return next(p for p in asked.status()["peers"] if p["id"] == node.name)["reachable"]

    def test_its_links_are_closed_and_none_is_made(self):
        out, others = self.follower()
        for node in others:
            self.authority.revoke(self.crl(node), 100 + out.number)
        self.reload(*others)
        for node in others:
            wait_for(lambda: "the certificate of the other node is revoked" in node.log(), "its links to be closed")
            wait_for(lambda: not self.reached(node, out), "the node to be out of reach")
        wait_for(lambda: "certificate revoked" in out.log(), "the node to be told why")
        out.kill9()
        out.begin()  # opens new links to a node that does not have the list
        wait_for(lambda: any("certificate revoked" in n.log().rsplit("links reconnect", 1)[1] for n in others), "it to be refused")
        leader = wait_for(lambda: next((n for n in others if n.status()["is_leader"]), None), "a leader among the others")
        write(leader, name="on", **QUIET)
        self.assertEqual(out.get("/api/v1/jobs/on").status, 404)
        self.assertFalse(any(self.reached(node, out) for node in others))
        self.authority.sign(out.name, 500)  # a new certificate
        self.reload(out)
        self.cluster.settle()
        self.assertEqual(out.get("/api/v1/jobs/on?consistent=true").status, 200)

    def test_a_list_that_nobody_renewed_goes_on(self):
        out, others = self.follower()
        is_old = 'chronos_insecure{what="revocation_list"}'
        self.assertEqual(others[0].metric(is_old), 0)
        for node in others:
            self.authority.revoke(self.crl(node), 100 + out.number, ends="240201000000Z")
        self.reload(*others)
        for node in others:
            wait_for(lambda: not self.reached(node, out), "the node to be out of reach")
            self.assertEqual(node.metric(is_old), 1)
        for node in others:  # the nodes connect again, also after a start
            node.kill9()
        for node in others:
            node.begin()
        wait_for(lambda: any(n.status()["is_leader"] for n in others), "a leader")
        self.assertFalse(any(self.reached(node, out) for node in others))
        for node in others:
            self.assertIn("the revocation list of the node links is out of date", node.log())

    def test_a_damaged_list(self):
        node, others = self.follower()
        with open(self.crl(node), "w") as f:
            f.write("nothing")
        self.reload(node)
        wait_for(lambda: "the node keeps the old one" in node.log(), "the damaged file to be told")
        self.assertTrue(all(self.reached(node, n) for n in others))
        def validate():
            start = node.command()
            return subprocess.run([start[0], "config", "validate", "-f", start[-1]], env=node.full_environment(), cwd=node.work,
                                  capture_output=True, text=True, timeout=60)
        stranger = tempfile.TemporaryDirectory(prefix="chronos-test-")
        self.addCleanup(stranger.cleanup)
        for prepare, says in ((lambda: None, "holds no certificate revocation list (PEM) that can be used: no start line"),
                              (lambda: os.remove(self.crl(node)), "No such file or directory"),
                              (lambda: Revoker(stranger.name).revoke(self.crl(node)), "no CA in ca_file signed it"),
                              (lambda: self.authority.revoke(self.crl(node), 100 + node.number), "the certificate is revoked by crl_file")):
            with self.subTest(says=says):
                prepare()
                done = validate()
                self.assertEqual(done.returncode, 78, done)
                self.assertIn(says, done.stderr)
        self.authority.revoke(self.crl(node))
        self.assertEqual(validate().returncode, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
