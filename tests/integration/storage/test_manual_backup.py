# ctest: tier=long part=release once release timeout=900
"""The procedures for backup and restore in docs/operation, with the pages' own commands (manual.py)."""
import re
import time
import unittest

from support.harness import wait_for
from support.hosts import TOKEN
from support.manual import BACKUP, EXAMPLE, NODES, TICK, TICKS, ManualCase

# Due times of an outage of more than scheduler.misfire_threshold, which a busy machine can cause; a run on a node that was killed.
MISSED, LOST = "missed", "node_lost"


class Backups(ManualCase):
    def test_take_and_check(self):
        host, (other,) = self.one_node(), self.hosts.add(1)
        BACKUP["Take a backup"].shows("cluster snapshot", self.take_backup(host))
        self.assertEqual(host.shell("stat -c %a /srv/backup/*").split(), ["600", "600"])
        other.shell(f"rm /etc/chronos/admin.token; echo {TOKEN} >admin.token")
        other.shell(BACKUP["Take a backup"]["CHRONOSCTL_SERVER"] + BACKUP["Take a backup"]["cluster snapshot"])
        self.assertIn("name: tick", other.shell("cat /srv/backup/jobs-*.yaml"))

        page = BACKUP["Check a backup"]
        check = page["chronosctl cluster restore --check /srv"]
        host.shell(f"cp {EXAMPLE} {check.split()[-1]}")
        page.shows(check, host.shell(check))
        self.assertEqual(host.shell(f"{page['chronosctl cluster restore --check']} {EXAMPLE} {page.says('-o name')}"), "tick\n")
        page = BACKUP["Check a snapshot or a data directory"]
        self.assertIn("no problems found", host.shell(page["chronos store check /srv"]))
        self.assertIn("no problems found", host.shell(page["runuser"]))
        host.shell(f"truncate -s -1 {EXAMPLE}")
        host.shell(f"{page['chronos store check']} {EXAMPLE}", code=1)

        own = BACKUP["The data directory"]
        host.shell("systemctl start chronos")
        before = set(host.path("/var/lib/chronos/snapshots").glob("*"))
        self.goes_on()
        host.shell(own["chronosctl cluster snapshot"])
        self.assertTrue(set(host.path("/var/lib/chronos/snapshots").glob("*")) - before)
        self.account(host, MISSED)

    def test_scheduled_backups(self):
        page, host = BACKUP["Scheduled backups"], self.one_node()
        host.configure(more=page["directory:"])
        host.shell(page["install -d"])
        wait_for(lambda: host.request("GET", "/api/v1/jobs/chronos:backup").status == 200, "the job of the backups")
        host.shell(page["job trigger"])
        self.assertRegex(host.shell("stat -c '%n %a' /srv/backup/*"), r"/chronos-[0-9a-f]{8}-\d{8}T\d{6}Z\.snapshot 600\n")
        self.assertIn("success", host.shell(page["run list"]))
        self.assertIn("03:15", host.shell(page["job explain"]))
        self.assertIn("03:15", host.shell(page["job get"]))

        host.shell(r"""
            printf '#!/bin/sh\necho "$@" >/srv/backup/arguments\ncat >/srv/backup/sent\n' | install -D /dev/stdin /srv/bin/aws
            printf '[Service]\nEnvironment=PATH=/srv/bin:/usr/bin\n' >/etc/systemd/system/chronos.service.d/mock.conf""")
        host.configure(more=page["command: aws"])
        host.shell("systemctl daemon-reload; systemctl restart chronos")
        self.goes_on()
        host.shell(page["job trigger"])
        size = host.path("/srv/backup/sent").stat().st_size
        self.assertRegex(host.shell("cat /srv/backup/arguments"), rf"^s3 cp - s3://backups/chronos-\S+\.snapshot --expected-size {size}\n")
        host.shell("chronos store check /srv/backup/sent")
        self.account(host, MISSED)

    def test_try_a_backup(self):
        page, host, (spare,) = BACKUP["Try a backup"], self.one_node(), self.hosts.add(1)
        self.take_backup(host)
        self.copy_backup(host, spare)
        for machine in (spare, host):
            machine.shell(page[f"{EXAMPLE} --check"])
        spare.shell(page[f"chronos --drill {EXAMPLE}\n"].strip() + " >/srv/backup/log 2>&1 &")
        export = wait_for(lambda: re.search("export .*", spare.shell("cat /srv/backup/log")), "the drill to be ready")[0]
        self.assertIn("tick", spare.shell(f"{export}; {page['chronosctl job list']}"))
        self.account(host)
        self.assertFalse(spare.path(TICKS).exists())

    def test_a_job_was_deleted_or_edited_wrongly(self):
        page, host = BACKUP["A job was deleted or edited wrongly"], self.one_node()
        for name in ("deleted", "edited"):
            self.create(host, name=name, description="right")
        self.take_backup(host)
        self.assertEqual(host.request("DELETE", "/api/v1/jobs/deleted").status, 204)
        host.shell(page["job restore"].replace("NAME", "deleted"))
        self.assertEqual(host.get("jobs/deleted")["description"], "right")

        self.assertEqual(host.request("DELETE", "/api/v1/jobs/deleted").status, 204)
        self.assertEqual(host.request("PATCH", "/api/v1/jobs/edited", {"description": "wrong"}).status, 200)
        host.shell(page["job import"])
        self.assertEqual([host.get(f"jobs/{name}")["description"] for name in ("deleted", "edited")], ["right", "wrong"])
        host.shell(page["job import"].replace("--on-conflict skip", page.says("--on-conflict replace")))
        self.assertEqual(host.get("jobs/edited")["description"], "right")
        self.account(host)


class Disasters(ManualCase):
    def test_nodes_are_down_then_one_disk_is_lost(self):
        page, hosts = BACKUP["Restore lost data"], self.three_nodes()
        for host in hosts:
            host.shell("systemctl kill -s KILL chronos; systemctl stop chronos")
        self.pass_a_due_time()
        page.says("start them, in any order")
        for host in reversed(hosts):
            host.shell("systemctl start --no-block chronos")
        leader = self.settled(hosts)
        for host in hosts:
            self.assertRegex(host.shell(page["cluster status"]), f"Leader: +{leader.name}")

        page.says("(cluster.md#replace-a-lost-machine)")
        NODES["Replace a lost machine"].says("(#replace-a-node-without-a-token)")
        self.replace(hosts[2], hosts[0])
        self.settled(hosts)
        self.account(hosts[2], MISSED, LOST)

    def test_a_majority_of_disks_is_lost(self):
        page, (left, *lost) = BACKUP["A majority of disks is lost"], self.three_nodes()
        self.create(left, name="newer-than-any-backup")
        for host in lost:
            self.lose_disk(host)
        wait_for(lambda: not left.is_ready(), "the node to have no leader")
        left.shell(page["cluster snapshot"])
        self.restore(left, lost, "/srv/backup/last")
        self.assertEqual(self.jobs(lost[0]), {"tick", "newer-than-any-backup"})
        self.account(left, "restored", LOST)

    def test_a_majority_with_join_tokens_is_lost(self):
        left, emptied, gone, new = hosts = self.hosts.add(4)

        def join(command, host):
            host.shell(re.search(r"chronosctl node join \S+", left.shell(command))[0])

        for host in hosts:
            host.configure()
            host.shell("systemctl start chronos")
            wait_for(host.is_ready, "the node to be ready")
        for host in (emptied, gone):
            join(NODES["Add nodes"]["token create"], host)
        self.settled([left, emptied, gone])
        self.create(left, **TICK)
        self.goes_on()
        for host in (emptied, gone):
            self.lose_disk(host)
        left.shell(BACKUP["A majority of disks is lost"]["cluster snapshot"])
        self.restore(left, file="/srv/backup/last")
        self.goes_on()

        replace = BACKUP["Restore a snapshot"]["--replace"]
        emptied.shell("systemctl start chronos")
        self.logs(emptied, "was a member of a cluster")
        join(replace, emptied)
        self.settled([left, emptied])
        join(replace.replace(emptied.name, gone.name), new)
        self.settled([left, emptied, new])
        self.assertEqual(self.jobs(new), {"tick"})

    def back_up_and_go_on(self, host):
        """Returns the earliest time that a restore may drop."""
        begin = self.goes_on()
        self.take_backup(host)
        self.create(host, name="after-the-backup")
        self.goes_on()
        return begin

    def check_restored(self, hosts, begin):
        end = time.time()
        for host in hosts:
            self.assertEqual(self.jobs(host), {"tick"})
        dropped = [t for t, reason in self.account(hosts[-1], "restored").items() if reason == "restored"]
        self.assertTrue(dropped and begin - 1 <= min(dropped) and max(dropped) <= end, (begin, dropped, end))

    def test_restore(self):
        first, *others = hosts = self.three_nodes()
        begin = self.back_up_and_go_on(first)
        self.restore(first, others)
        self.assertIn("restored", first.shell(BACKUP["After a restore"]["job missed"].replace("JOB", "tick")))
        self.assertIn(first.name, first.shell(BACKUP["After a restore"]["chronosctl status"], code=None))
        first.shell(BACKUP["After a restore"]["job backfill"].replace("JOB", "tick"))
        for host in others:
            self.assertEqual(len(list(host.path("/var/lib/chronos").glob("before-restore-*"))), 1)
        self.check_restored(hosts, begin)

    def test_restore_at_a_new_address(self):
        old, *others = self.three_nodes()
        begin = self.back_up_and_go_on(old)
        self.lose_disk(old)
        old.move(21)
        BACKUP["Restore a snapshot"].says("Their `cluster.raft.peers` must list the restored node")
        for host in (old, *others):
            host.configure([old, *others])
        self.restore(old, others)
        self.check_restored([old, *others], begin)

    def test_restore_without_the_packages(self):
        host = self.one_node()
        begin = self.back_up_and_go_on(host)
        self.lose_disk(host)
        self.pass_a_due_time()
        host.shell("cp /etc/chronos/chronos.yaml chronos-1.yaml; cp /etc/chronos/installation.yaml .")
        host.shell(BACKUP["Restore a snapshot"]["chronos-1.yaml"].replace("FILE", EXAMPLE) + " >log 2>&1 &")
        self.settled([host])
        self.check_restored([host], begin)

    def test_only_an_export_is_left(self):
        page, hosts = BACKUP["Only an export is left"], self.three_nodes()
        self.take_backup(hosts[0])
        for host in hosts:
            self.lose_disk(host)
        self.pass_a_due_time()
        hosts[0].shell(page["bootstrap.conf"])
        page.says("Then start the other nodes")
        for host in hosts[1:]:
            host.shell("systemctl start --no-block chronos")
        self.settled(hosts)
        self.account(hosts[2])

    def test_a_restore_was_a_mistake(self):
        page, (first, *others) = BACKUP["A restore was a mistake"], self.three_nodes()
        first.shell(f"chronosctl job create --name long --schedule @manually --node {first.name} --command 'seq 200000'")
        first.shell("chronosctl job trigger long --wait")
        run, = first.get("jobs/long/executions")["executions"]
        first.shell(f"chronosctl run logs {run['id']} >before; grep -x 50000 before")
        self.back_up_and_go_on(first)
        self.restore(first, others)
        first.shell("chronosctl job trigger long --wait")
        self.goes_on()
        page.says("Stop all nodes.")
        for host in (first, *others):
            host.shell("systemctl stop chronos")
        newest = max(path.name for path in first.path("/var/lib/chronos").glob("before-restore-*"))
        first.shell(re.sub(r"before-restore-\d+", newest, page["mkdir restored"]))
        page.says("(troubleshooting.md#a-single-node-or-all-nodes)")
        first.shell(BACKUP["A single node, or all nodes"]["--as-restore"])
        for host in others:
            host.shell("systemctl start --no-block chronos")
        self.assertEqual(self.jobs(self.settled([first, *others])), {"tick", "long", "after-the-backup"})
        self.account(first, "restored")
        first.shell(BACKUP["A single node, or all nodes"]["rm -r"])
        self.assertEqual(first.shell("find /var/lib/chronos* -name restored"), "")
        first.shell(f"chronosctl run logs {run['id']} | cmp - before")

    def test_a_single_node_went_back(self):
        host = self.one_node()
        host.shell("systemctl stop chronos; cp -a /var/lib/chronos /var/lib/yesterday; systemctl start chronos")
        self.goes_on()
        host.shell("systemctl stop chronos; rm -r /var/lib/chronos/*; mv /var/lib/yesterday/* /var/lib/chronos")
        self.pass_a_due_time()
        host.shell(BACKUP["A single node, or all nodes"]["--as-restore"])
        self.assertIn("restored", self.account(host, "restored").values())

    def test_two_clusters_run(self):
        page, old, (new,) = BACKUP["Two clusters run"], self.three_nodes(), self.hosts.add(1)
        self.take_backup(old[0])
        self.copy_backup(old[0], new)
        new.configure([new, *old])
        self.restore(new)
        for host in (new, *old):
            wait_for(lambda: "same origin" in host.shell(page["cluster status"], code=None), f"the warning on {host.name}")
        wait_for(lambda: new.get("cluster/status")["pauses"], "the pause")
        self.goes_on()
        self.assertFalse(new.path(TICKS).exists())
        for host in old:
            host.shell(page["mv /var"])
            host.configure([new, *old])
        new.shell(page["pause delete"])
        page.says("follow steps 2 and 3 of [Replace a node]")
        for count, host in enumerate(old, 1):
            host.shell("systemctl start chronos")
            new.shell(NODES["Replace a node without a token"]["cluster join"].replace("chronos-3 10.0.0.3", f"{host.name} {host.address}"))
            self.settled([new, *old[:count]])
            host.shell(page["rm -r"])
        self.account(new, "restored", "paused")


class Whole(unittest.TestCase):
    """The last class by its name."""

    def test_each_procedure_ran(self):
        for title in ("Storage, backup and restore", "Retention", "If the restore fails", "A disk was rolled back", "Exit code 80"):
            BACKUP[title].says("")  # they only explain, or lead to other sections
        for title in ("Change the backend", "Move the log to its own disk", "Print the state", "Read the state with SQLite"):
            del BACKUP.sections[title]  # the subjects of test_store_convert.py and advice_installed.py
        self.assertEqual(BACKUP.untested(), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
