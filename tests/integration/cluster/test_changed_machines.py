# ctest: tier=ci once release timeout=900
"""Installed machines that joined with a token get new addresses, are cloned, lose their data, and return after a restore (manual.py).
Each repair comes from the manual or from a message."""
import re
import subprocess
import unittest

from support.harness import wait_for
from support.manual import BACKUP, NODES, TICK, ManualCase, Page

TLS = Page("operation/tls.md")


def warnings(host):
    answer = host.request("GET", "/api/v1/cluster/status")
    return {one["code"] for one in answer.json.get("warning_details", [])} if answer.status == 200 else set()


def problems(host, kind):
    return [one["subject"] for one in host.get("problems")["problems"] if one["kind"] == kind]


class ChangedMachines(ManualCase):
    def join(self, member, command, *hosts):
        line = re.search(r"chronosctl node join \S+", member.shell(command))[0]
        return [host.shell(line) for host in hosts]

    def cluster(self):
        first, *others = hosts = self.hosts.add(3)
        for host in hosts:
            host.configure(more="agents: {address: '0.0.0.0:7100'}\n")
            host.shell("systemctl start chronos")
            wait_for(host.is_ready, "the node to be ready")
        printed = self.join(first, NODES["Add nodes"]["token create"], *others)
        NODES["Add nodes"].shows("node join", printed[0])
        self.create(self.settled(hosts), **TICK)
        self.goes_on()
        return hosts

    def advice(self, host, pattern):
        return wait_for(lambda: re.findall(pattern, host.log()), f"advice of {host.name}")[-1]

    def have_moved(self, hosts):
        for host in hosts:
            stored = host.path("/var/lib/chronos/keys/member.json")
            wait_for(lambda h=host, s=stored: f'"advertise":"{h.address}:7000"' in s.read_text(), f"{host.name} to store its address")
        self.settled(hosts)

    def check_no_time_ran_twice(self):
        ticks = self.ticks()
        self.assertCountEqual(ticks, set(ticks))

    def test_new_addresses(self):
        first, second, third = hosts = self.cluster()
        second.move(22)
        third.move(23)
        self.have_moved(hosts)
        wait_for(lambda: f"{third.address}:7100" in first.get("host-key")["addresses"], "the address for agents")

        for host in hosts:
            host.shell("systemctl kill -s KILL chronos; systemctl stop chronos")
        for host in hosts:
            host.move(10 + host.number)
            host.shell("systemctl start chronos")
        command = self.advice(first, r"chronosctl cluster join \S+ [\d.:]+")
        self.assertEqual(command, NODES["New IP addresses"]["cluster join"].strip())
        second.shell(command)
        third.shell(command)
        self.have_moved(hosts)
        self.goes_on()

    def test_a_clone_and_a_removed_node_join_anew(self):
        hosts = self.cluster()
        clone, = self.hosts.add(1)
        clone.configure()
        original = self.settled(hosts)
        other = next(host for host in hosts if host is not original)
        original.shell("systemctl stop chronos")
        subprocess.run(["cp", "-aT", original.path("/var/lib/chronos"), clone.path("/var/lib/chronos")], check=True)
        original.shell("systemctl start chronos")
        self.settled(hosts).shell(f"chronosctl cluster transfer-leadership {original.name}")

        clone.shell("systemctl start chronos")
        command = self.advice(clone, r"is a clone of a member.*`(.*)`")
        wait_for(lambda: problems(other, "node_clone") == [f"node {original.name}"], "the problem", 90)
        original.shell("systemctl stop chronos")
        clone.shell("systemctl restart chronos")
        wait_for(lambda: "node_clone" in warnings(clone), "the clone to remember")
        original.shell("systemctl start chronos")
        self.settled(hosts)
        self.assertNotIn("a node has a new address", "".join(host.log() for host in hosts))

        self.assertEqual(command, NODES["A cloned machine"]["token create"].strip())
        self.join(other, command, clone)
        self.settled([*hosts, clone])
        other.shell(NODES["Remove a node"]["node delete"])
        wait_for(lambda: clone.get("cluster/status")["removed"], "the node to learn of its removal")
        self.join(other, command, clone)
        self.settled([*hosts, clone])
        wait_for(lambda: not problems(other, "node_clone"), "the problem to end")
        self.check_no_time_ran_twice()

    def test_an_emptied_node_waits(self):
        first, second, _ = hosts = self.cluster()
        self.lose_disk(first)
        first.shell("systemctl start chronos; systemctl restart chronos")
        command = self.advice(first, r"was a member of a cluster.*`(.*)`")
        self.assertEqual(command, NODES["An emptied data directory"]["--replace"].strip())
        self.assertEqual(first.get("cluster/status")["peers"], [])
        self.join(second, command, first)
        self.settled(hosts)
        self.take_backup(first)

        for host in hosts:
            self.lose_disk(host)
        first.shell(BACKUP["Only an export is left"]["bootstrap.conf"])
        self.assertIn("tick", self.jobs(first))
        for host in hosts[1:]:
            host.shell("systemctl start chronos")
        self.join(first, NODES["Add nodes"]["token create"], *hosts[1:])
        self.settled(hosts)

    def lose_majority(self):
        *lost, third = hosts = self.cluster()
        for host in lost:
            host.shell("systemctl kill -s KILL chronos; systemctl stop chronos")
        third.shell(BACKUP["A majority of disks is lost"]["cluster snapshot"])
        self.restore(third, file="/srv/backup/last")
        return hosts

    def start_emptied(self, host):
        """As after an installation, the file of each machine has the same name. Returns the advice in its log."""
        file = host.path("/etc/chronos/chronos.yaml")
        file.write_text(file.read_text().replace(host.name, "chronos-1"))
        host.shell("rm -r /var/lib/chronos/*; systemctl start chronos")
        return self.advice(host, r"was a member of a cluster.*`(.*)`")

    def check_names(self, hosts):
        peers = self.settled(hosts).get("cluster/status")["peers"]
        self.assertEqual({peer["id"]: peer["address"] for peer in peers}, {host.name: f"{host.address}:7000" for host in hosts})

    def test_emptied_nodes_keep_their_names_after_a_restore(self):
        first, second, third = hosts = self.lose_majority()
        self.start_emptied(second)
        self.join(third, "chronosctl node token create", second)
        self.join(second, self.start_emptied(first), first)
        self.check_names(hosts)

    def test_a_new_machine_takes_no_name_of_another_lost_node(self):
        first, second, third = hosts = self.lose_majority()
        command = self.start_emptied(second)
        second.shell("rm /var/lib/chronos-member/*")
        self.join(third, command, second)
        self.join(third, self.start_emptied(first), first)
        self.check_names(hosts)

    def test_lost_nodes_are_deleted_and_then_kept(self):
        *lost, third = hosts = self.lose_majority()
        for host in lost:
            command = NODES["Remove a node"]["node delete"].replace("chronos-4", host.name)
            third.shell(command)
            self.assertIn("no member", third.shell(f"{command.strip()} 2>&1", code=None))
        wait_for(lambda: [key["node_id"] for key in third.get("cluster/keys")["nodes"]] == [third.name], "the revocation")

        page, kept = BACKUP["Two clusters run"], lost[0]
        for host in lost:
            host.shell("systemctl start chronos")
        wait_for(lambda: kept.is_ready() and kept.get("pauses")["pauses"], "the old cluster to pause")
        third.shell(page["mv /var"])
        kept.shell(page["pause delete"])
        third.shell("systemctl start chronos")  # as a reboot does
        self.goes_on()
        self.join(kept, NODES["An emptied data directory"]["--replace"].replace("chronos-1", third.name), third)
        third.shell(page["rm -r"])
        self.check_names(hosts)
        self.goes_on()
        self.assertEqual([pause["state"] for pause in kept.get("pauses")["pauses"]], ["ended"])
        self.check_no_time_ran_twice()

    def test_lost_nodes_return_after_a_restore(self):
        *lost, third = hosts = self.lose_majority()
        fresh = self.hosts.add(2)
        for host, old in zip(fresh, lost):
            host.name = old.name  # a new key for the name revokes the old key
            host.configure()
            host.shell("systemctl start chronos")
        self.join(third, "chronosctl node token create", *fresh)

        for host in lost:
            host.shell("systemctl start chronos")
        wait_for(lambda: any("all jobs are paused" in host.log() for host in lost), "the old cluster to pause")
        subjects = wait_for(lambda: problems(third, "node_returned"), "the problem", 90)
        self.assertIn(subjects[0], [f"machine {host.address} (seen by {third.name})" for host in lost])
        self.assertEqual(third.get("pauses")["pauses"], [])
        self.goes_on()
        self.check_no_time_ran_twice()

        for number, host in enumerate(lost, 4):
            self.join(third, "chronosctl node token create", host)
            host.name = f"chronos-{number}"
        self.settled(hosts + fresh)
        wait_for(lambda: not problems(third, "node_returned"), "the problem to end", 90)

    def test_all_disks_were_rolled_back(self):
        first, *others = hosts = self.cluster()
        for host in hosts:
            host.shell("systemctl kill -s KILL chronos; systemctl stop chronos")
        first.shell(BACKUP["A single node, or all nodes"]["--as-restore"])
        for host in others:
            host.shell("systemctl start chronos")
        self.settled(hosts)
        self.goes_on()

    def test_root_needs_no_options_with_https(self):
        host, = self.hosts.add(1)
        page = TLS["Encrypt the API"]
        host.shell(page["openssl req"] + page["install -m"])
        page.says("change `server.http.address` to `0.0.0.0:8080`")
        host.configure(more=page["cert_file"])
        host.shell(page["systemctl restart chronos"])
        host.shell(re.search("until curl.*", Page("operation/upgrade.md")["A cluster"]["until curl"])[0])
        host.shell("chronosctl job create --name local --schedule @manually --command true")
        self.assertIn("local", host.shell("chronosctl -s https://10.0.0.1:8080 --ca-file ca.crt --token-file /etc/chronos/admin.token job list"))
        self.assertIn("token", host.shell("runuser -u chronos -- chronosctl job list 2>&1 || true"))


if __name__ == "__main__":
    unittest.main()
