# ctest: tier=long part=leaving_cron by=packaging/tests/run.sh
"""Follows docs/guides/leaving-cron.md as it is printed, from Debian's cron to Chronos and back: `sh tests/run.sh long leaving_cron`, as root.

It takes about six minutes of real time. Each crontab also has a program named `tick`, which records each minute."""
import shlex
import time

from support import everyday_jobs
from support.everyday_jobs import JOBS, USERS
from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase
from support.manual import Page
from support.networked_guests import line_of

GUIDE = Page("guides/leaving-cron.md").between("Import the crontabs", "Paste a crontab")  # the tests of the page paste crontabs
IMPORT = "sudo chronos-setup import-cron\n"
OWNERS = (*USERS, None)  # None is the file in /etc/cron.d, whose lines run as ann
PERIOD_S = 120  # of the everyday jobs
TICK = '#!/bin/sh\necho $(($(date +%s) / 60)) ${CHRONOS_JOB_ID:+not-}cron $PWD $LOGNAME $(locale charmap) $PATH $(umask) $(id -G) >>/srv/ticks/$(id -un)\n'
CRONTABS = "cat /var/spool/cron/crontabs/* /etc/cron.d/*; stat -c '%n %U %G %a' /var/spool/cron/crontabs/* /etc/cron.d/*"


def crontab_of(owner):
    column = "" if owner else "ann "
    lines = ["MAILTO=staff1", f"* * * * * {column}/srv/tick", f"@reboot {column}true"]
    return "\n".join(lines + [f"*/2 * * * * {column}{job.command}" for job in JOBS if job.user == owner]) + "\n"


class LeavingCron(InstalledCase):
    def follow(self, section, words):
        return self.server.shell(GUIDE[section][words], timeout_s=600)

    def answer(self, section, words):
        """Runs the command on a terminal, and says yes."""
        return self.server.shell(f"echo y | script -qec {shlex.quote(GUIDE[section][words])} /dev/null", timeout_s=600)

    def ticks(self, owner):
        return [line.split(" ", 2) for line in self.server.path(f"/srv/ticks/{owner or 'ann'}").read_text().splitlines()]

    def mail(self, _):
        return self.server.shell("grep -v '^Subject: Cron' /var/mail/staff1 || true")

    def output(self, job):
        name, = (one["name"] for one in self.server.ask("job list")["jobs"] if one["config"]["command"] == job.command)
        if not self.server.runs(name):
            return ""
        run = self.server.ended(name)
        self.assertTrue(run["status"] == "success" or job.may_fail, run)
        return self.server.shell(f"chronosctl run output {run['id']} 2>/dev/null")

    def check_next_round(self, output_of):
        wait_for(lambda: 45 < time.time() % PERIOD_S < 100, "the time between two rounds", PERIOD_S)
        this_round = time.time() // PERIOD_S
        everyday_jobs.undo(self.server)
        wait_for(lambda: time.time() // PERIOD_S > this_round, "the next round", PERIOD_S)
        for job in JOBS:
            wait_for(lambda job=job: job.is_done(self.server, output_of(job)), f"the effect of {job.name}")

    def test_there_and_back(self):
        server = self.server = self.add_node("alder", 1)
        everyday_jobs.prepare(server)
        server.path("/srv/tick").write_text(TICK)
        server.shell("useradd -m ann; chmod 755 /srv/tick; mkdir -m 1777 /srv/ticks")
        for owner in OWNERS:
            server.path("/root/lines").write_text(crontab_of(owner))
            server.shell(f"crontab -u {owner} lines" if owner else "install -m 644 lines /etc/cron.d/shop")
        server.shell("systemctl start cron exim4")
        before = server.shell(CRONTABS)
        self.check_next_round(self.mail)

        said = self.answer("Import the crontabs", IMPORT)
        self.assertIn("The test mail was sent.", said)
        GUIDE["Mail"].says("same recipients and the same sender")
        GUIDE["If a crontab changes"].says("Twice a minute")  # imported_server.py tests these two sections
        GUIDE["Repeat the import"].says("Repeat the command")
        self.assertIn("There is nothing to import.", self.answer("Import the crontabs", IMPORT))
        self.assertEqual(len(server.ask("job list")["jobs"]), len(JOBS) + len(OWNERS))
        self.assertEqual(server.shell(CRONTABS).count("\n@reboot"), len(OWNERS))
        self.check_next_round(self.output)
        wait_for(lambda: "nginx runs" in self.mail(None), "the notifier's mail with the output of a successful run")
        self.assertNotIn("tick", self.follow("Import the crontabs", "run list"))

        self.answer("Go back", "--undo")
        self.assertEqual((server.shell(CRONTABS), server.ask("job list")["jobs"]), (before, []))
        wait_for(lambda: all(self.ticks(owner)[-1][1] == "cron" for owner in OWNERS), "the next minute", PERIOD_S)
        for owner in OWNERS:
            minutes, schedulers, surroundings = zip(*self.ticks(owner))
            self.assertEqual(list(map(int, minutes)), list(range(int(minutes[0]), int(minutes[-1]) + 1)), owner)
            self.assertEqual((set(schedulers), len(set(surroundings))), ({"cron", "not-cron"}, 1), surroundings)
        self.assertEqual(GUIDE.untested(), [])

    def test_each_machine_of_a_cluster_keeps_its_lines(self):
        nodes = [self.add_node(name, number) for number, name in enumerate(("alder", "birch", "cedar"), 1)]
        self.join(nodes[0], nodes[1:])
        for node in nodes:
            node.shell("chronos-setup allow-user root; echo '0 0 1 1 * hostname' | crontab -")
        nodes[1].shell("install /bin/true /srv/only-here; echo '0 0 1 1 * root /srv/only-here' >/etc/cron.d/shop")
        for node in reversed(nodes):
            node.shell("chronos-setup import-cron --yes")
        of_cluster = "chronosctl notifier list -o name | grep mail-cluster"
        self.assertEqual(nodes[0].shell(of_cluster), "mail-cluster\n")

        for name, node in (("hostname", nodes[2]), ("hostname-2", nodes[1]), ("hostname-3", nodes[0])):
            self.assertIn(node.name, nodes[0].shell(f"chronosctl job trigger {name} --wait").split())
        nodes[0].shell("chronosctl job trigger only-here --wait")
        nodes[1].path("/etc/cron.d/copy").write_text(nodes[0].shell("crontab -l").replace("hostname", "root hostname"))
        nodes[1].shell("chmod 644 /etc/cron.d/copy; chronos-setup import-cron --undo --yes")
        self.assertEqual(nodes[1].shell("chronosctl job list -o name").split(), ["hostname", "hostname-3"])
        self.assertEqual(nodes[1].shell(of_cluster), "mail-cluster\n")

        restore = line_of(nodes[2].shell("apt-get remove -y chronos chronosctl"), "sed -i")
        self.assertEqual(nodes[2].shell(f"{restore}; crontab -l"), "0 0 1 1 * hostname\n")

    def test_mail_and_homes_in_a_cluster(self):
        alder, birch, cedar = (self.add_node(name, number) for number, name in enumerate(("alder", "birch", "cedar"), 1))
        self.join(alder, [birch, cedar])
        cedar.shell("systemctl start exim4; useradd -m ann; printf 'MAILTO=ann\\n0 0 1 1 * hostname\\n' | crontab -u ann -")
        alder.shell("systemctl start exim4; useradd -m ann; chronos-setup allow-user ann")
        self.assertIn("another node sends the mail", cedar.shell("chronos-setup import-cron --yes"))
        cedar.wait_until("grep 'sample failed' /var/mail/ann")

        # Another node sends the mail only while the machine is away.
        cedar.shell("systemctl stop chronos")
        alder.wait_until("chronosctl notifier test mail-ann --wait && grep 'sample failed' /var/mail/ann")
        alder.wait_until("chronosctl notifier test mail-cluster --wait")
        cedar.shell("systemctl start chronos")
        cedar.await_ready()
        cedar.shell("chronosctl job trigger hostname --wait")
        cedar.wait_until("grep 'hostname printed' /var/mail/ann")

        cedar.shell("crontab -u ann -l | sed s/=ann/=bob/ | crontab -u ann -")
        alder.wait_until("chronosctl problem list | grep 'crontab of ann'")
        alder.shell("chronosctl node delete chronos-3")
        alder.wait_until("chronosctl problem list >problems && ! grep 'crontab of ann' problems")
        cedar.wait_until("chronosctl status | grep 'was removed'")
        self.join(alder, [cedar])
        said = cedar.shell("chronos-setup import-cron")
        self.assertNotIn("already runs", said)
        cedar.shell(line_of(said, "To run one here").split(": ")[1].replace("JOB", "hostname"))
        self.assertIn("cedar", cedar.shell("chronosctl job trigger hostname --wait").split())
        self.assertIn("already runs 1 line", cedar.shell("chronos-setup import-cron"))


if __name__ == "__main__":
    main()
