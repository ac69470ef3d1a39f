# ctest: tier=long part=release once release timeout=900
"""The procedures of docs/operation/troubleshooting.md, with its own commands (manual.py)."""
import os
import re
import unittest

from support.harness import wait_for
from support.manual import BACKUP, TROUBLESHOOTING, ManualCase

DATA = "/var/lib/chronos"
MISSED = "missed"  # due times of an outage of more than scheduler.misfire_threshold, which a busy machine can cause


class Starts(ManualCase):
    def refuses(self, host, code, words):
        """The node does not start, and the page's commands show this exit code and message."""
        page = TROUBLESHOOTING["The node does not start"]
        page.says(f"| {code} |")
        host.shell("systemctl restart chronos", code=1)
        self.assertIn(f"status={code}", host.shell(page["systemctl status chronos"], code=3))
        wait_for(lambda: words in host.shell(page["journalctl"]), f'"{words}" in the log')

    def starts(self, host):
        host.shell("systemctl restart chronos")
        self.goes_on()

    def test_the_node_does_not_start(self):
        page, host = TROUBLESHOOTING["The node does not start"], self.one_node()
        config = host.path("/etc/chronos/chronos.yaml")
        right = config.read_text()

        config.write_text(right.replace("min_free", "min_fre"))
        self.refuses(host, 78, page.says('storage.min_fre: unknown key; did you mean "min_free"?'))
        self.assertIn("min_fre", host.shell(page["config validate"].replace("FILE", "/etc/chronos/chronos.yaml"), code=78))
        self.assertIn("min_fre", host.shell(TROUBLESHOOTING["Troubleshooting"]["journalctl"].splitlines()[-1]))

        config.write_text(right.replace("chronos-1", "other"))
        self.refuses(host, 78, page.says('belongs to the node "chronos-1"'))

        config.write_text(right.replace("0.0.0.0", "127.0.0.1"))
        host.shell("systemd-run --unit other systemd-socket-activate -l 127.0.0.1:8080 true")
        wait_for(lambda: "127.0.0.1:8080" in host.shell(page["ss -ltnp"]), "the other program to listen")
        self.refuses(host, 1, page.says("listen on 127.0.0.1:8080: in use by another program"))
        self.assertIn("references: [/etc/chronos/secrets]", host.shell("cat /etc/chronos/installation.yaml"))
        host.shell("systemctl stop other; rm /etc/chronos/installation.yaml /etc/chronos/tokens")

        config.write_text(right.replace("0.0.0.0", "127.0.0.1") + "security: {strict: true}\n")
        self.refuses(host, 78, page.says("security.strict: this node runs commands, but its HTTP API requires no token"))
        host.shell(page["setup tokens"])
        self.starts(host)

        config.write_text(right)
        host.shell(f"systemctl stop chronos; chown -R root: {DATA}/*")
        self.refuses(host, 1, "Permission denied")
        host.shell(page["chown"])
        self.starts(host)
        first_look = TROUBLESHOOTING["Troubleshooting"]
        first_look.shows("cluster status", host.shell("export CHRONOSCTL_LAYOUT=people\n" + first_look["cluster status"]))
        self.account(host, MISSED)

    def test_damaged_data(self):
        page, host = TROUBLESHOOTING["Damaged data"], self.one_node()
        host.shell("chronosctl cluster snapshot")
        for damage, step, remedy in (
                ("truncate -s 5000 state-*/*.*db", "move the directory away, do that first", "mv state-* /root"),
                ("truncate -s 100 snapshots/*", "Do nothing if the database is intact", ""),
                ("find local -type f -exec sh -c 'echo damaged >$0' {} ';'", "Move it away.", "mv local /root"),
                ("echo damaged >chronos-data", "Delete it, because the next start writes it again", "rm chronos-data")):
            page.says(step)
            host.shell(f"systemctl stop chronos; cd {DATA}; {damage}")
            if "state" in damage:
                self.assertIn("state-", host.shell(f"runuser -u chronos -- {page['chronos store check']} {DATA}", code=1))
            host.shell(f"cd {DATA}; {remedy}")
            self.starts(host)
        self.account(host, MISSED)

    def repair(self, host):
        """Returns what the repair says."""
        TROUBLESHOOTING["Damaged data"].says("If it is your only node, [repair it](#repair-a-single-node)")
        page = TROUBLESHOOTING["Repair a single node"]
        self.assertTrue(page["chronos store repair"])
        said = host.shell(page["--to"])
        page.shows("--to", said)
        self.assertIn("tick", host.shell(f"runuser -u chronos -- {page['chronos store dump']} {DATA}-repaired"))
        self.pass_a_due_time()
        host.shell(page["mv "])
        return said

    def test_the_log_of_a_single_node_is_lost(self):
        host = self.one_node()
        host.shell(f"systemctl stop chronos; rm -r {DATA}/log")
        self.refuses(host, 1, TROUBLESHOOTING["The node does not start"].says("is the disk of storage.log_dir mounted?"))
        self.assertIn("jobs: 1", self.repair(host))
        self.account(host, MISSED, "restored")

    def test_the_key_for_secrets_is_lost(self):
        page, host = TROUBLESHOOTING["The key for secrets is lost"], self.one_node()
        host.configure(more="secrets: {key_file: /etc/chronos/secrets.key}\n")
        host.shell("echo hunter22 >password.txt")
        host.shell(page["openssl rand"] + page["variable set"])
        self.create(host, name="needs", command='test "$P" = hunter22', env={"P": "${var:DB_PASSWORD}"})
        self.assertIn("DB_PASSWORD", host.shell("rm /etc/chronos/secrets.key\n" + page["openssl rand"]))
        self.assertIn("DB_PASSWORD", host.shell("chronosctl job trigger needs --wait || true"))
        host.shell(page["variable set"] + "chronosctl job trigger needs --wait")
        self.account(host, MISSED)


class Symptoms(ManualCase):
    def test_no_leader(self):
        page, (one, two, three) = TROUBLESHOOTING["No leader"], self.three_nodes()
        for host in (three, two):
            host.shell("systemctl stop chronos")
        status = page["cluster status"].replace("NODE", "127.0.0.1")
        wait_for(lambda: re.search("Leader: +none", one.shell(status, code=None)), "the node to have no leader")
        refused = one.request("POST", "/api/v1/jobs/tick/trigger")
        TROUBLESHOOTING["A request fails"].says(f"| {refused.status} | `NO_LEADER`, `NO_QUORUM` |")
        self.assertIn(refused.json["code"], ("NO_LEADER", "NO_QUORUM"))

        for host in (one, two):
            self.hosts.network.nft(host.number, "add rule inet faults in tcp dport 7000 drop")
        page.says("Start those that are down.")
        since = len(two.log())
        two.shell("systemctl start --no-block chronos")
        wait_for(lambda: any(page.says("node cannot be reached; retrying") in line and f"{one.address}:7000" in line
                             for line in two.log()[since:].splitlines()), "the log to name the address")
        self.hosts.network.heal()
        three.shell("systemctl start --no-block chronos")
        self.settled([one, two, three])
        self.assertRegex(one.shell(status), "Leader: +chronos-")
        self.account(one, MISSED, "node_lost")

    def test_a_request_fails(self):
        page, host = TROUBLESHOOTING["A request fails"], self.one_node()
        host.shell("useradd -M visitor")
        self.assertIn(BACKUP["If the restore fails"].says("a token is needed"), host.shell("runuser -u visitor chronosctl job list || true"))
        host.shell(f"usermod -a -G {page.says('chronos-admin')} visitor; runuser -u visitor chronosctl job list")
        host.path("/root/job.yaml").write_text('name: other\nschedule: "@manually"\ncommand: date\n')
        self.create(host, name="other")
        self.assertEqual(host.request("POST", "/api/v1/jobs", {"name": "other", "schedule": "@manually", "command": "date"}).json["code"],
                         page.says("NAME_TAKEN"))
        host.shell(page["job apply"] + " -f job.yaml")
        self.assertIn("date", host.shell("chronosctl job get other"))
        self.account(host)

    def test_the_disk_is_full(self):
        page, host = TROUBLESHOOTING["The disk is full"], self.one_node()
        disk = os.statvfs(host.root)
        host.shell(f"mkdir /srv/other; fallocate -l {disk.f_bavail * disk.f_frsize - (1 << 20)} /srv/other/file")
        wait_for(lambda: page.says('"critical"') in host.shell(page["curl"]), "the node to notice")
        self.assertEqual(host.request("POST", "/api/v1/jobs/tick/trigger").json["code"], TROUBLESHOOTING["A request fails"].says("DISK_FULL"))
        self.assertIn("/srv/other", host.shell(page["du -xh"]))
        self.assertIn("/var/lib/chronos/log", host.shell(page["df -h"]))
        self.pass_a_due_time()
        host.shell("rm /srv/other/file")
        page.says("The node notices it within ten seconds")
        self.account(host, MISSED)

    def test_keep_less_on_a_full_disk(self):
        page, host = TROUBLESHOOTING["Lower the retention"], self.one_node()
        reserve = host.path("/var/lib/chronos/" + BACKUP["The data directory"].says("reserve"))
        wait_for(lambda: reserve.exists() and reserve.stat().st_size == 4 << 20, "a quarter of storage.min_free")
        host.shell("systemctl stop chronos; mkdir /srv/other")
        host.shell("cat /dev/zero >/srv/other/file", code=1)
        self.assertIn('"disk":"critical"', host.shell(page["RETENTION=1d"]))
        self.assertIn("RETENTION=1d", host.shell("systemctl show -p Environment chronos"))
        host.shell("rm /srv/other/file")
        host.shell(page["rm /run"])
        self.assertNotIn("RETENTION", host.shell("systemctl show -p Environment chronos"))
        self.account(host, MISSED)

    def test_a_certificate_is_refused(self):
        page, host = TROUBLESHOOTING["A certificate is refused"], self.one_node()
        sign = "faketime -f {}d openssl x509 -req -in https.csr -copy_extensions copy -CA ca.crt -CAkey ca.key -days 1 -out https.crt"
        host.shell(f"""cd /etc/chronos
            openssl req -x509 -newkey ed25519 -nodes -subj /CN=authority -keyout ca.key -out ca.crt
            openssl req -newkey ed25519 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -keyout https.key -out https.csr
            {sign.format(-2)}; chgrp chronos https.key; chmod 640 https.key""")
        config = host.path("/etc/chronos/chronos.yaml")
        plain = config.read_text()
        config.write_text(plain.replace(':8080"', ':8080", tls: {cert_file: /etc/chronos/https.crt, key_file: /etc/chronos/https.key}'))
        host.shell("systemctl restart chronos")

        def call(server="https://127.0.0.1:8080", trust="--ca-file /etc/chronos/ca.crt"):
            return host.shell(f"chronosctl -s {server} {trust} job list", code=None)
        self.assertIn(page.says("the certificate has expired"), call())
        host.shell(f"cd /etc/chronos; {sign.format('+0')}")
        wait_for(lambda: "tick" in call(), "the new certificate")
        self.assertIn(page.says("the certificate is for another name"), call(f"https://{host.address}:8080"))
        self.assertIn("127.0.0.1", host.shell(f"cd /etc/chronos; {page['openssl x509']}"))
        self.assertIn(page.says("the certificate is from an unknown authority"), call(trust=""))
        self.assertIn(page.says("this port speaks HTTPS"), call("http://127.0.0.1:8080", trust=""))
        config.write_text(plain)
        host.shell("systemctl restart chronos")
        self.assertIn(page.says("if it speaks HTTP only, write http://"), call())
        self.account(host, MISSED)


class VanishedData(ManualCase):
    def test_the_jobs_and_their_history_are_saved(self):
        page, host = TROUBLESHOOTING["The data directory has vanished"], self.one_node()
        host.shell(page["status --check"])
        host.shell(f"rm -r {DATA}/*")
        self.logs(host, "the data directory has vanished")
        self.assertIn("has vanished", host.shell(page["status --check"], code=4))

        host.shell("mkdir -p /srv/backup; cd /srv/backup\n" + page["job export"])
        self.assertIn("name: tick", host.shell("cat /srv/backup/jobs.yaml"))
        self.restore(host, file="/srv/backup/last.snapshot")
        self.assertEqual(self.jobs(host), {"tick"})
        self.goes_on()


class Whole(unittest.TestCase):
    """The last class by its name."""

    def test_each_procedure_ran(self):
        # The hosts share this machine's clock. test_clocks.py, test_clock_steps.py and test_timezones.py cause these symptoms.
        for words in ("timedatectl", "chronosctl job get"):
            self.assertTrue(TROUBLESHOOTING["The time is wrong"][words])
        self.assertTrue(TROUBLESHOOTING["Report a bug"]["gdb"])  # not run: it repairs nothing, and needs a debugger
        self.assertTrue(TROUBLESHOOTING["A disk hangs or is slow"]["status --check"])  # faults/failing_disks.py runs it
        self.assertEqual(TROUBLESHOOTING.untested(), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
