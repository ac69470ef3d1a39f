# ctest: tier=long part=leaving_cron by=packaging/tests/run.sh
"""A server after `chronos-setup import-cron`, in real time: its mail against cron's, edits, reboots, and the upgrade from 0.8.0. As root.

$MAIL_PACKAGES has a folder of Debian packages for each further mail program. $RELEASE_BUILD may name an existing build of 0.8.0.
The relay runs in this process, on the bridge of the guests."""
import email
import email.policy
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from support import everyday_jobs, releases
from support.crontab_edits import check_reports, crontab_problems, install_crontabs, make_edits
from support.everyday_jobs import JOBS, USERS
from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase
from support.libraries import Controller

IMPORT, UNDO = "chronos-setup import-cron --yes", "chronos-setup import-cron --undo --yes"
CRONTABS = "cat /var/spool/cron/crontabs/* /etc/cron.d/*; stat -c '%n %U %G %a' /var/spool/cron/crontabs/* /etc/cron.d/*"
UPGRADE = "dpkg -i /packages/chronos-common_*.deb /packages/chronos_*.deb /packages/chronosctl_*.deb"
MESSAGES = "/var/lib/chronos-jobs/messages"
RELAY = "10.0.0.9"
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /mail-packages/*.deb"
MAIL_PROGRAMS = {
    "postfix": f"""echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections; {INSTALL}
        printf '%s\\n' compatibility_level=3.6 myhostname=box.shop.example myorigin=shop.example 'relayhost=[{RELAY}]' inet_interfaces=loopback-only \\
            inet_protocols=ipv4 mydestination= >/etc/postfix/main.cf
        systemctl restart postfix@-""",
    "exim": f"""sed -i "s/^dc_eximconfig_configtype=.*/dc_eximconfig_configtype=satellite/; s/^dc_smarthost=.*/dc_smarthost={RELAY}/
            s/^dc_other_hostnames=.*/dc_other_hostnames=/; s/^dc_local_interfaces=.*/dc_local_interfaces=127.0.0.1/" /etc/exim4/update-exim4.conf.conf
        update-exim4.conf; systemctl restart exim4""",
    "msmtp": f"""{INSTALL}
        printf '%s\\n' 'account default' 'host {RELAY}' 'from %U@shop.example' 'aliases /etc/msmtp-aliases' >/etc/msmtprc
        printf '%s\\n' 'root: admin@shop.example' 'default: others@shop.example' >/etc/msmtp-aliases; chmod 644 /etc/msmtprc /etc/msmtp-aliases""",
}
VARIABLES = {"root": "", "staff1": "", "postgres": "MAILTO=dba@provider.example,root\nMAILFROM=db@shop.example\n", "www-data": "MAILTO=web@provider.example\n"}


def wait_until(moment):
    wait_for(lambda: time.time() >= moment, "the time", 600)


def minute_after(seconds):
    return int(time.time() + seconds) // 60 * 60 + 60


def schedule_at(moment):
    return time.strftime("%-M %-H * * *", time.gmtime(moment))


class Mail(InstalledCase):
    async def handle_DATA(self, server, session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        addresses = {(envelope.mail_from, recipient, message["From"].addresses[0].addr_spec) for recipient in envelope.rcpt_tos}
        self.mails[session.peer[0]].append((addresses, message))
        return "250 accepted"

    def add_server(self, program, name, number):
        server = self.add_node(name, number)
        everyday_jobs.prepare(server)
        if program != "exim":
            shutil.copytree(Path(os.environ["MAIL_PACKAGES"]) / program, server.path("/mail-packages"))
        server.shell(f"echo shop.example >/etc/mailname; ln -sf /usr/share/zoneinfo/UTC /etc/localtime\n{MAIL_PROGRAMS[program]}", timeout_s=600)
        everyday_jobs.undo(server)
        return server

    def compare(self, program):
        self.mails = {"10.0.0.1": [], "10.0.0.2": []}
        subprocess.run(["ip", "address", "replace", f"{RELAY}/24", "dev", "guests"], check=True)
        relay = Controller(self, RELAY, 25, server_hostname="relay.shop.example")
        relay.start()
        self.addCleanup(relay.stop)
        under_cron, imported = self.add_server(program, "alder", 1), self.add_server(program, "birch", 2)

        due = minute_after(90)
        lines = {user: [job.command for job in JOBS if (job.user or "staff1") == user] + [f"echo word of {user}", f"ls /missing-{user}"] for user in USERS}
        for server in (under_cron, imported):
            for user in USERS:
                text = "".join(f"{schedule_at(due)} {line}\n" for line in lines[user])
                server.path("/root/lines").write_text(f'{VARIABLES[user]}{text}MAILTO=""\n{schedule_at(due)} echo silence\n')
                server.shell(f"crontab -u {user} lines")
            server.shell("systemctl start cron")
        said = imported.shell(IMPORT, timeout_s=600)
        self.assertEqual(said.count("The test mail was sent"), len(USERS) + 1, said)
        self.assertLess(time.time(), due)

        wait_until(due + 5)
        under_cron.wait_until("test $(pgrep -cx cron) = 1")
        by_cron = wait_for(lambda: self.mails_of_cron(), "cron's mails")
        jobs = {(job["config"]["user"], job["config"]["command"]): job["name"] for job in imported.ask("job list")["jobs"]}
        for line, addresses in by_cron.items():
            wait_for(lambda line=line, addresses=addresses: self.addresses_of(jobs[line]) >= addresses, f"the mail about {line} with {addresses}", 120)
            self.assertEqual(self.addresses_of(jobs[line]), addresses, line)
        self.assertEqual([self.addresses_of(jobs[user, "echo silence"]) for user in USERS], [set()] * len(USERS))

        of_jobs = [message for _, message in self.mails["10.0.0.2"] if "sample" not in message["Subject"] and message["Auto-Submitted"]]
        print(f"{program}: {len(by_cron)} lines with mail under cron, {len(of_jobs)} mails after the import", flush=True)
        self.assertLess(len(of_jobs), len(by_cron))

    def mails_of_cron(self):
        """The addresses of each user and command, once the lines that surely print have sent their mail."""
        found = {}
        for addresses, message in list(self.mails["10.0.0.1"]):
            if subject := re.fullmatch(r"Cron <(\S+)@\S+> (.*)", message["Subject"]):
                found.setdefault(subject.groups(), set()).update(addresses)
        is_whole = all((user, line) in found for user in USERS for line in (f"echo word of {user}", f"ls /missing-{user}"))
        return is_whole and found

    def addresses_of(self, job):
        named = re.compile(rf"(?m)^\W*{re.escape(job)} (succeeded|printed|failed)")
        return {one for addresses, message in list(self.mails["10.0.0.2"]) if named.search(message.get_content()) for one in addresses}

    def test_postfix_as_a_null_client(self):
        self.compare("postfix")

    def test_exim(self):
        self.compare("exim")

    def test_msmtp(self):
        self.compare("msmtp")


class Server(InstalledCase):
    def setUp(self):
        super().setUp()
        self.server = self.add_node("alder", 1)
        self.shell = self.server.shell
        self.shell("echo Wants=multi-user.target >>/etc/systemd/system/guest.target; ln -sf /usr/share/zoneinfo/UTC /etc/localtime")

    def add_notifier(self):
        self.shell(f"chronosctl notifier set all --command 'echo \"$CHRONOS_EVENT_TEXT\" >>{MESSAGES}'")

    def messages(self):
        return self.shell(f"cat {MESSAGES} 2>/dev/null || :")

    def reboot(self, until=0):
        server, before = self.server, self.server.process
        downs = len(server.downs)
        server.has_power.clear()
        self.shell("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
        wait_for(lambda: len(server.downs) > downs, "the shutdown")
        wait_until(until)
        server.has_power.set()
        wait_for(lambda: server.process is not before and server.has_booted(), "the boot")
        server.await_ready()

    def await_check(self):
        """Waits until the timer has started a check, and that has succeeded."""
        ended = "systemctl show -P ExecMainExitTimestampMonotonic chronos-crontabs.service"
        before = self.shell(ended)
        wait_for(lambda: self.shell(ended) not in (before, "0\n"), "a check", 60)
        self.assertEqual(self.shell("systemctl show -P ExecMainStatus chronos-crontabs.service"), "0\n")

    def test_nine_edits_and_none(self):
        install_crontabs(self.server)
        self.add_notifier()
        self.shell(IMPORT, timeout_s=600)
        for event in (self.reboot, lambda: self.shell(UPGRADE, timeout_s=600), self.reboot):
            event()
            self.await_check()
        self.assertEqual((crontab_problems(self.server), self.messages()), ({}, ""))
        self.assertEqual(self.shell("journalctl -q -u chronos-crontabs.service"), "")

        make_edits(self.server)
        wait_for(lambda: len(crontab_problems(self.server)) == 9, "nine reports within a minute", 60)
        check_reports(self, crontab_problems(self.server))
        wait_for(lambda: self.messages().count("was edited after its import") >= 9, "their messages")

        self.shell("apt-get remove -y chronos; ! systemctl is-active chronos-crontabs.timer; test ! -e /var/lib/chronos-import", timeout_s=600)
        self.shell(f"{UPGRADE}; systemctl start chronos; ! systemctl is-active chronos-crontabs.timer", timeout_s=600)
        self.server.await_ready()
        self.assertEqual(crontab_problems(self.server), {})

    def install_release(self):
        """Puts the programs of 0.8.0 in place of the installed ones, with new data."""
        built = Path(os.environ.get("RELEASE_BUILD") or releases.build(releases.RELEASE_0_8.commit, "chronosctl"))
        self.shell("systemctl stop chronos; find /var/lib/chronos /var/lib/chronos-member -mindepth 1 -delete; rm /usr/lib/chronos/plugins/*.so")
        for name in ("bin/chronos", "bin/chronosctl", "lib/chronos/chronos-supervisor", *(f"lib/chronos/plugins/{one}.so" for one in releases.PLUGINS)):
            shutil.copy(built / name, self.server.path(f"/usr/{name}"))
        shutil.copy(built / "lib/chronos/plugins/chronos-shell-guardian", self.server.path("/usr/libexec/chronos"))
        self.assertIn("0.8.0", self.shell("systemctl start chronos; chronosctl --version"))
        self.server.await_ready()

    def test_crontabs_that_0_8_0_has_imported(self):
        self.install_release()
        install_crontabs(self.server)
        original = self.shell(CRONTABS)
        self.shell(IMPORT, timeout_s=600)
        marked, jobs = self.shell(CRONTABS), self.server.ask("job list")["jobs"]
        self.shell(UPGRADE, timeout_s=600)
        self.server.await_ready()

        self.assertRegex(self.shell(IMPORT), "(?s)nothing to import.\nMail:\n  The new notifier mail-cluster .*\n9 jobs of this machine alert nobody")
        self.await_check()
        self.assertEqual((self.shell(CRONTABS), crontab_problems(self.server)), (marked, {}))
        self.assertEqual([(job["version"], job["catchup_window"]) for job in self.server.ask("job list")["jobs"]], [(1, "1h")] * len(jobs))

        self.shell(f"cp /etc/cron.d/purged /root/kept; sed -i s/old-secret/new/ /etc/cron.d/purged; {IMPORT}; cp /root/kept /etc/cron.d/purged")
        self.assertEqual(list(crontab_problems(self.server)), ["/etc/cron.d/purged"])
        self.shell(f"echo '0 0 1 1 * root true' >>/etc/cron.d/rewritten; {IMPORT}")
        self.assertEqual(self.shell("grep -rl '^# Chronos' /etc/cron.d /var/spool/cron/crontabs"), "/etc/cron.d/rewritten\n")

        self.assertNotIn("edited", self.shell(UNDO, timeout_s=600))
        self.shell("sed -i '$d' /etc/cron.d/rewritten")
        self.assertEqual((self.shell(CRONTABS), self.server.ask("job list")["jobs"]), (original, []))

    def test_a_reboot_starts_no_two_lines_together(self):
        """The node is back within the minute of the dump, but the boot ends only after the copy is due."""
        self.add_notifier()
        due = minute_after(70)
        for name in ("dump", "copy", "poll"):
            self.shell(f"printf '#!/bin/sh\\necho {name} >>/srv/started\\n' | install /dev/stdin /srv/{name}")
        self.shell(f"printf '%s\\n' '{schedule_at(due)} /srv/dump' '{schedule_at(due + 60)} /srv/copy' '* * * * * /srv/poll' | crontab -; {IMPORT}")
        self.server.path("/etc/systemd/system/slow.service").write_text(
            "[Service]\nType=oneshot\nExecStart=sh -c 'until grep -q copy /srv/started; do sleep 0.1; done'\n[Install]\nWantedBy=multi-user.target\n")
        self.shell("systemctl enable slow.service; systemctl disable cron postgresql nginx")

        wait_until(due - 20)
        self.reboot(until=due + 15)
        self.assertLess(self.server.downs[-1], due)
        self.assertEqual(self.server.runs("dump")[0]["reason"], "booting")
        wait_for(lambda: "dump missed a run" in self.messages(), "the alert", 120)
        wait_until(due + 140)
        self.assertNotIn("dump", self.shell("cat /srv/started"))
        self.assertNotIn("poll", self.messages())
        self.assertIn("catchup_window", self.messages())

        self.shell(re.search("chronosctl retry .*", self.messages())[0])
        self.server.wait_until("grep dump /srv/started")


if __name__ == "__main__":
    main()
