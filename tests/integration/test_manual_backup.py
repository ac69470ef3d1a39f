# ctest: once release timeout=900
"""The procedures of docs/backup.md, with the page's own commands (manual.py)."""
import unittest

from harness import wait_for
from hosts import TOKEN
from manual import BACKUP, EXAMPLE, TICKS, ManualCase

# Due times of an outage of more than scheduler.misfire_threshold, which a busy machine can cause; a run on a node that was killed.
MISSED, LOST = "missed", "node_lost"


class Backups(ManualCase):
    def test_take_and_check(self):
        host, (other,) = self.one_node(), self.hosts.add(1)
        self.take_backup(host)
        self.assertEqual(host.shell("stat -c %a /srv/backup/*").split(), ["600", "600"])
        other.shell(f"rm /etc/chronos/admin.token; echo {TOKEN} >admin.token")
        other.shell(BACKUP["Take a backup"]["CHRONOSCTL_SERVER"] + BACKUP["Take a backup"]["cluster snapshot"])
        self.assertIn("name: tick", other.shell("cat /srv/backup/jobs-*.yaml"))

        page = BACKUP["Check a file or a disk"]
        check = page["chronosctl cluster restore --check /srv"]
        host.shell(f"cp {EXAMPLE} {check.split()[-1]}")
        self.assertIn(page.says("no problems found"), host.shell(check))
        self.assertEqual(host.shell(f"{page['chronosctl cluster restore --check']} {EXAMPLE} {page.says('-o name')}"), "tick\n")
        self.assertIn("no problems found", host.shell(page["chronos store check /srv"]))
        self.assertIn("no problems found", host.shell(page["runuser"]))
        host.shell(f"truncate -s -1 {EXAMPLE}")
        host.shell(f"{page['chronos store check']} {EXAMPLE}", code=1)

        own = BACKUP["Snapshots"]
        host.shell("systemctl start chronos")
        before = set(host.path("/var/lib/chronos/snapshots").glob("*"))
        self.goes_on()
        host.shell(own["chronosctl cluster snapshot"])
        self.assertTrue(set(host.path("/var/lib/chronos/snapshots").glob("*")) - before)
        self.account(host, MISSED)

    def test_by_itself(self):
        page, host = BACKUP["By itself"], self.one_node()
        host.configure(more=page["directory:"])
        host.shell(page["install -d"])
        wait_for(lambda: host.request("GET", "/api/v1/jobs/chronos:backup").status == 200, "the job of the backups")
        host.shell(page["job trigger"])
        self.assertRegex(host.shell("stat -c '%n %a' /srv/backup/*"), r"/chronos-[0-9a-f]{8}-\d{8}T\d{6}Z\.snapshot 600\n")
        self.assertIn("success", host.shell(page["execution list"]))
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
        spare.path("/srv/backup/spare.yaml").write_text(page["# spare.yaml"])
        start, look = page["--restore-snapshot"].splitlines()
        spare.shell(f"cd /srv/backup; {start} >log 2>&1 &")
        wait_for(lambda: "tick" in spare.shell(look, code=None), "the jobs of the backup")
        wait_for(lambda: page.says("no_node") in spare.shell("chronosctl execution list -o json"), "a run to wait")
        self.account(host)
        self.assertFalse(spare.path(TICKS).exists())

    def test_a_job_was_deleted_or_edited_wrongly(self):
        page, host = BACKUP["A job was deleted or edited wrongly"], self.one_node()
        for name in ("deleted", "edited"):
            self.create(host, name=name, description="right")
        self.take_backup(host)
        self.assertEqual(host.request("DELETE", "/api/v1/jobs/deleted").status, 204)
        self.assertEqual(host.request("PATCH", "/api/v1/jobs/edited", {"description": "wrong"}).status, 200)
        host.shell(page["job import"])
        self.assertEqual([host.get(f"jobs/{name}")["description"] for name in ("deleted", "edited")], ["right", "wrong"])
        host.shell(page["job import"].replace("--on-conflict skip", page.says("--on-conflict replace")))
        self.assertEqual(host.get("jobs/edited")["description"], "right")
        self.account(host)


class Disasters(ManualCase):
    def test_nodes_are_down_then_one_disk_is_lost(self):
        page, hosts = BACKUP["At 3 a.m."], self.three_nodes()
        for host in hosts:
            host.shell("systemctl kill -s KILL chronos; systemctl stop chronos")
        self.pass_a_due_time()
        page.says("start them, in any order")
        for host in reversed(hosts):
            host.shell("systemctl start --no-block chronos")
        leader = self.settled(hosts)
        for host in hosts:
            self.assertRegex(host.shell(page["cluster status"]), f"Leader: +{leader.name}")

        BACKUP["One disk lost"].says("(high-availability.md#replace-a-node)")
        self.replace(hosts[2], hosts[0])
        self.settled(hosts)
        self.account(hosts[2], MISSED, LOST)

    def test_only_an_export_is_left(self):
        page, hosts = BACKUP["Only an export is left"], self.three_nodes()
        self.take_backup(hosts[0])
        for host in hosts:
            self.lose_disk(host)
        self.pass_a_due_time()
        hosts[0].shell(page["bootstrap.conf"])
        page.says("Then start the others")
        for host in hosts[1:]:
            host.shell("systemctl start --no-block chronos")
        self.settled(hosts)
        self.account(hosts[2])


if __name__ == "__main__":
    unittest.main(verbosity=2)
