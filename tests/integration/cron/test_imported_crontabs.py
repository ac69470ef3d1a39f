# ctest: tier=ci once release timeout=600
"""What a server keeps through `chronos-setup import-cron`: its mail, its PAM rules, and a check of later edits. On a guest; needs root.

No line is ever due here, and the test starts the check itself. imported_server.py has the timer and real mail servers."""
import email
import re

from support.crontab_edits import EDITS, check_reports, crontab_problems, install_crontabs, make_edits
from support.guests import main
from support.harness import wait_for
from support.installed import InstalledCase
from support.networked_guests import line_of

IMPORT, UNDO = "chronos-setup import-cron --yes", "chronos-setup import-cron --undo --yes"
SUDO = 'sudo() { "$@"; }\n'
SENDMAIL = '#!/bin/sh\n{ echo "$(id -un) $*"; cat; } >/srv/mail/.$$ && mv /srv/mail/.$$ /srv/mail/$$\n'


class ImportedCrontabs(InstalledCase):
    def setUp(self):
        super().setUp()
        self.node = self.add_node_of_build("alder")
        self.shell = self.node.shell
        self.shell("rm -f /usr/sbin/sendmail")

    def check(self):
        self.shell("systemctl start chronos-crontabs.service")
        return crontab_problems(self.node)

    def dismiss(self, problem):
        self.shell(re.search("`(.*)`", problem["cause"])[1].replace("PROBLEM", problem["id"]))

    def test_edits(self):
        install_crontabs(self.node)
        self.shell(f"! systemctl is-active chronos-crontabs.timer; {IMPORT}; systemctl restart chronos; systemctl is-active chronos-crontabs.timer")
        self.node.await_ready()
        self.assertRegex(self.shell("crontab -u deleted -l"), r'\A# Chronos runs .*\n# Chronos is the place .*\nMAILTO=""\n')
        self.assertEqual(self.shell("stat -c '%a %U' /var/lib/chronos-import; grep -r secret /var/lib/chronos-import || :"), "700 root\n")

        self.shell("chronosctl job update retimed --schedule @yearly --env TARGET=other; echo '@daily root true' >>/etc/cron.d/purged")
        self.assertEqual(self.check(), {})

        make_edits(self.node)
        before = self.shell("cat /etc/cron.d/* /var/spool/cron/crontabs/*; chronosctl job export")
        self.assertIn("crontab of retargeted: the edit of TARGET has no effect", self.shell("chronos-setup import-cron", 2))
        check_reports(self, crontab_problems(self.node))
        problems = self.check()
        check_reports(self, problems)
        self.assertEqual(self.shell("cat /etc/cron.d/* /var/spool/cron/crontabs/*; chronosctl job export"), before)

        for edit in EDITS:
            command = problems[edit.label]["command"]
            if "job edit" in command:
                self.shell(f"EDITOR='sed -i s/old-secret/new-secret/' {command}")
                self.dismiss(problems[edit.label])
            elif "--undo" in command:
                self.shell(f"chronosctl problem dismiss {problems[edit.label]['id']} --comment known")
            elif "job delete" in command:
                self.shell(command)
        self.shell(SUDO + problems["crontab of deployed"]["command"] + " --yes")
        self.assertIn("# Chronos runs", self.shell("cat /etc/cron.d/rewritten"))
        self.assertEqual((crontab_problems(self.node), self.check()), ({}, {}))

        self.shell("crontab -u retargeted -l | sed 's/^MAILTO=.*/MAILTO=ann/' | crontab -u retargeted -")
        problem, = self.check().values()
        self.assertRegex(problem["cause"], "^the edit of MAILTO has no effect on retargeted [^;]*$")

        self.shell(f"{UNDO}; ! systemctl is-active chronos-crontabs.timer; test ! -e /var/lib/chronos-import")
        self.assertEqual((crontab_problems(self.node), self.shell("grep -r Chronos /etc/cron.d /var/spool/cron/crontabs || :")), ({}, ""))

    def test_comments_in_another_encoding(self):
        self.shell(r"rm -f /etc/cron.d/*; printf '# M\374ller\0\r\n0 0 1 1 * root uname # t\344glich\n0 0 1 1 * root echo \344\n' | tee /root/before >/etc/cron.d/shop")
        self.assertIn("UTF-8", self.shell(f"{IMPORT} 2>&1"))
        self.assertEqual([job["config"]["command"] for job in self.node.ask("job list")["jobs"]], ["uname # t?glich"])
        self.assertEqual(self.check(), {})
        self.shell(f"{UNDO}; cmp /root/before /etc/cron.d/shop")

    def test_lines_keep_the_meaning_of_this_cron(self):
        files = {"zone": "CRON_TZ=Asia/Tokyo\n0 0 1 1 * root date\n", "user": "0 0 1 1 * root echo /srv/$USER/$UNSET\n", "mistake": "0 0 1 1 * root uname 2>1\n",
                 "masked": "A=********\n0 0 1 1 * root true\n", "crlf": "0 0 1 1 * root true\r\n"}
        self.shell("rm -f /etc/cron.d/*")
        for name, text in files.items():
            self.node.path(f"/etc/cron.d/{name}").write_bytes(text.encode())
        said = self.shell(f"chronos-setup allow-user root; {IMPORT}")
        self.assertIn("/etc/cron.d/crlf:1: the line ends in CR LF", said)
        jobs = {job["name"]: job for job in self.node.ask("job list")["jobs"]}
        self.assertEqual(self.shell("cd /etc/cron.d; grep -l ^#moved *").split(), ["mistake", "user", "zone"])
        self.assertNotEqual(jobs["date"]["timezone"], "Asia/Tokyo")
        self.assertNotIn("ignore_advice", jobs["uname"])
        self.assertIn("/srv//\n", self.shell("chronosctl run output $(chronosctl job trigger echo --wait -o name)"))
        self.assertEqual(self.check(), {})
        self.shell(UNDO)
        self.assertEqual({name: self.node.path(f"/etc/cron.d/{name}").read_bytes().decode() for name in files}, files)

    def mails(self, words):
        """The call of sendmail, the sender and the recipients of each mail with these words."""
        texts = (path.read_text().split("\n", 1) for path in self.node.path("/srv/mail").glob("[0-9]*"))
        return [(call, *map(email.message_from_string(text).get, ("From", "To"))) for call, text in texts if words in text]

    def test_mail(self):
        self.node.path("/usr/sbin/sendmail").write_text(SENDMAIL)
        self.node.path("/root/lines").write_text('0 0 1 1 * whoami\nMAILTO=ops@example.org\nMAILFROM=cron@example.org\n0 0 1 1 * uname\n'
                                                 'MAILTO=""\n0 0 1 1 * date\nMAILTO=$USER\n0 0 1 1 * hostname\n')
        self.shell("chmod 755 /usr/sbin/sendmail; mkdir -m 1777 /srv/mail; useradd -m ann; crontab -u ann lines")
        plan = self.shell("chronos-setup import-cron", 2)
        self.assertRegex(plan, "lose the mail.*\n  hostname: MAILTO")
        self.assertRegex(plan, "crontab of ann: the owner can no longer edit these commands.*Replace cron")
        self.assertEqual((self.mails(""), self.shell("chronosctl notifier list -o name")), ([], ""))

        said = self.shell(IMPORT)
        self.assertEqual((said.count("The test mail was sent"), self.shell("chronos-setup allow-user")), (3, "ann\n"))
        self.shell("for job in date hostname whoami uname; do chronosctl job trigger $job --wait; done")
        call = "ann -FCronDaemon -i -B8BITMIME -oem "
        self.assertEqual(wait_for(lambda: self.mails("whoami"), "the owner's mail"), [(call + "ann", "root (Cron Daemon)", "ann")])
        self.assertEqual(wait_for(lambda: self.mails("uname"), "the mail for MAILTO"), [(call + "ops@example.org", "cron@example.org", "ops@example.org")])
        self.assertEqual(self.mails("date printed"), [])

        self.shell("crontab -u ann -r")
        self.check()
        wait_for(lambda: len(self.mails("was edited after its import")) == 2, "the mails about the crontab")
        self.assertIn((call + "root", "root (Cron Daemon)", "root"), self.mails("was edited after its import"))

        self.assertIn("2 jobs of this machine alert nobody", said)
        self.assertEqual(self.shell(SUDO + line_of(said, "List them").split(":", 1)[1] + " -o name").split(), ["date", "hostname"])
        self.shell(SUDO + line_of(said, "Get alerts").split(":", 1)[1].replace("ADDRESS", "ops@example.org").replace("SERVER", "localhost"))
        self.assertNotIn("nobody", self.shell(IMPORT))

    def test_mail_of_root(self):
        self.node.path("/usr/sbin/sendmail").write_text(SENDMAIL)
        self.shell("chmod 755 /usr/sbin/sendmail; mkdir -m 1777 /srv/mail; rm -f /etc/cron.d/*; echo '0 0 1 1 * seq 100000; false' | crontab -")
        self.assertIn("mail-cluster mails problems of nodes and of the cluster to root, through sendmail as root", self.shell(IMPORT))
        self.assertNotIn("Mail:", self.shell(IMPORT))
        self.shell("chronosctl notifier delete mail-cluster")  # as after an import by 0.9.0
        self.assertIn("mail-cluster: The test mail was sent", self.shell(IMPORT))

        self.shell("for one in root cluster; do chronosctl notifier set mail-$one --group-wait 0s; done; chronosctl job trigger $(chronosctl job list -o name)")
        wait_for(lambda: self.mails("".join(f"\n{number}" for number in range(1, 100001))), "the whole output")
        self.shell("crontab -l | sed s/false/true/ | crontab -")
        self.check()
        wait_for(lambda: self.mails("was edited after its import"), "the mail about the crontab")
        sent = [len(self.node.ask(f"run list --job notifier:mail-{one}")["executions"]) for one in ("root", "cluster")]
        self.assertEqual(sent, [2, 2], "a test, and either the failure or the edit")

        self.assertIn("no more mail about the cluster: mail-cluster", self.shell(UNDO))
        self.assertEqual(self.shell("chronosctl notifier list -o name"), "mail-root\n")

    def test_further_edits(self):
        self.node.path("/usr/sbin/sendmail").write_text(SENDMAIL)
        self.node.path("/etc/cron.d/two").write_text('TARGET=a\nMAILTO=""\n0 0 1 1 * root date\nMAILTO=ann\n0 0 1 1 * root nproc\n')
        self.shell(f"chmod 755 /usr/sbin/sendmail; mkdir -m 1777 /srv/mail; {IMPORT}")
        self.shell("chronosctl notifier set mail-ann --group-wait 1s")

        self.shell("mv /etc/cron.d/two /etc/cron.d/two.off")
        self.assertIn("were deleted", self.check()["/etc/cron.d/two"]["cause"])
        self.shell("mv /etc/cron.d/two.off /etc/cron.d/new")
        self.assertEqual(self.check(), {})

        def edit(script):
            self.shell(f"sed -i '{script}' /etc/cron.d/new")
            return self.check()["/etc/cron.d/new"]

        edit("s/TARGET=a/TARGET=b/")
        wait_for(lambda: self.mails("TARGET has no effect on date, nproc"), "the mail through the second job")
        problem = edit("/date/s/^#moved:[^ ]* //")
        wait_for(lambda: self.mails("cron has the line of date again"), "the mail about a further edit")

        self.dismiss(problem)
        self.assertNotIn("TARGET", self.shell(f"echo '0 0 1 1 * root uname' >>/etc/cron.d/new; {IMPORT}"))
        self.assertEqual((self.shell("grep -c ^#moved /etc/cron.d/new"), self.check()), ("3\n", {}))
        self.assertNotRegex(self.shell("cat /var/lib/chronos-import/crontabs.json"), r'("\w{16}":true),[^}]*\1|("\w{16}":true),\2')

        edit("/nproc/s/^#moved:[^ ]* 0/5/")
        advice = re.search("the command runs twice.*`(.*)`", self.shell(IMPORT))[1]
        self.assertIn("the line of nproc was changed or replaced", self.check()["/etc/cron.d/new"]["cause"])
        self.shell(f"{SUDO}{advice}; {IMPORT}")
        self.assertEqual((self.shell("chronosctl job list -o name").split(), self.check()), (["date", "nproc", "uname"], {}))

        self.shell('sudo() { "$@" --yes; }\n' + edit("s/MAILTO=ann/MAILTO=bob/")["command"])
        self.shell("chronosctl notifier set mail-bob --group-wait 1s; chronosctl job trigger uname --wait")
        self.assertEqual([to for *_, to in wait_for(lambda: self.mails("uname printed"), "the output")], ["bob"])
        self.assertEqual(self.check(), {})

    def test_pam(self):
        self.shell("useradd -m leaver; useradd -m ann; for user in leaver ann; do echo '0 0 1 1 * true' | crontab -u $user -; done")
        self.assertNotIn("PAM", self.shell("chronos-setup import-cron", 2))
        self.shell("echo 'account  required pam_access.so' >>/etc/pam.d/cron; echo -:leaver:cron >>/etc/security/access.conf")
        self.shell("echo 'cron;*;ann;Al0000-2400;floppy' >>/etc/security/group.conf")
        plan = self.shell("chronos-setup import-cron", 2)
        self.assertRegex(plan, r"Stays with cron:\n  true\S* \(crontab of leaver\): cron's PAM file refuses the user")
        self.assertIn("Users to allow: ann\n", plan)
        self.assertIn("`account required pam_access.so`: only the PAM file /etc/pam.d/cron has this", plan)
        self.assertIn("/etc/security/group.conf: a rule names the PAM service of cron", plan)

    def test_cronie(self):
        """The stand-in has the words by which Chronos recognises cronie."""
        self.shell("rm -r /usr/sbin/cron /var/spool/cron/crontabs; printf '# CRON_TZ /var/spool/cron\\n' | install /dev/stdin /usr/sbin/crond")
        self.shell("install /bin/true /usr/sbin/sendmail; useradd web; mkdir /home/web; echo 'EXTRA_OPTS=\"-m off\"' >/etc/default/cron")
        crontab = self.node.path("/var/spool/cron/web")
        lines = [f"0 0 1 1 * echo {number} {900 * 'x'}\n" for number in range(40)]
        crontab.write_text("".join(lines))
        self.shell("chown web /var/spool/cron/web; chmod 600 /var/spool/cron/web")
        self.assertRegex(self.shell(IMPORT), "crontab of web: cronie would refuse it.*PART=2 after every 25 lines.*\nThere is nothing to import")
        self.assertEqual(crontab.read_text(), "".join(lines))

        crontab.write_text("".join([*lines[:25], "PART=2\n", *lines[25:]]))
        self.assertRegex(self.shell("chronos-setup import-cron", 2), "Cron sends no mail here, because its option -m off.* 40 jobs")


if __name__ == "__main__":
    main()
