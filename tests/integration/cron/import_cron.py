# ctest: tier=long part=leaving_cron full
"""`chronos-setup import-cron` with kills, edits and lines that must stay, on a guest: `sh tests/run.sh long leaving_cron`, as root.

No line is ever due here. leaving_cron.py has the switch in real time."""
import itertools
import re

from support.guests import main
from support.installed import InstalledCase
from support.networked_guests import line_of

IMPORT, UNDO = "chronos-setup import-cron --yes", "chronos-setup import-cron --undo --yes"
SUDO = 'sudo() { "$@"; }\n'
FILES = "/etc/cron.d/shop /var/spool/cron/crontabs/ann"
LINES = {"uname": 1, "id": 1, "date": 2}  # how often cron runs each
MACHINE = """rm -f /usr/sbin/sendmail /etc/cron.d/* /var/spool/cron/crontabs/*; useradd -m ann
printf '0 0 1 1 * root uname\\n' >/etc/cron.d/shop
printf 'MAILTO=ann\\n0 0 1 1 * id\\n0 0 1 1 * date\\n0 0 1 1 * date\\n' | crontab -u ann -"""


class ImportCron(InstalledCase):
    def setUp(self):
        super().setUp()
        self.node = self.add_node_of_build("alder")
        self.shell = self.node.shell
        self.shell(MACHINE)
        self.original = self.crontabs()

    def crontabs(self):
        return self.shell(f"cat {FILES}; stat -c '%U %G %a' {FILES}; ls -A /etc/cron.d /var/spool/cron/crontabs")

    def schedulers(self):
        """How often cron, and how often Chronos, runs each command."""
        lines = re.findall(r"^0 0 1 1 \* (?:root )?(.*)", self.shell(f"cat {FILES}"), re.M)
        jobs = [job["config"]["command"] for job in self.node.ask("job list")["jobs"] if job["enabled"]]
        return tuple({command: found.count(command) for command in found} for found in (lines, jobs))

    def finish(self, command):
        self.shell(command)
        self.assertEqual(self.schedulers(), ({}, LINES) if command == IMPORT else (LINES, {}))
        if command == UNDO:
            self.assertEqual(self.crontabs(), self.original)

    def is_killed(self, command, call, number):
        trace = self.shell(f"strace -o trace -e trace={call} -e inject={call}:signal=KILL:when={number} {command} >said 2>&1 || true; tail -n 1 trace")
        self.assertRegex(trace, "killed by SIGKILL|exited with 0", self.node.path("/root/said").read_text())
        return "SIGKILL" in trace

    def test_a_kill_at_each_step(self):
        """The program calls wait4 for each command that it runs, and replaces a crontab with renameat2 and unlinkat."""
        seen = set()
        for killed, remedy, call in itertools.product((IMPORT, UNDO), (IMPORT, UNDO), ("wait4", "renameat2", "unlinkat")):
            start = UNDO if killed == IMPORT else IMPORT
            for number in itertools.count(1):
                self.finish(start)
                if killed == IMPORT:
                    self.shell("rm -f /etc/chronos/users; chronosctl notifier delete mail-ann || true")
                if not self.is_killed(killed, call, number):
                    break

                by_cron, by_chronos = self.schedulers()
                self.assertEqual(by_cron.keys() | by_chronos.keys(), LINES.keys(), "a line has no scheduler")
                seen.add((killed, remedy, bool(by_cron.keys() & by_chronos.keys())))
                self.finish(remedy)
        self.assertEqual(len(seen), 8, "each remedy must meet lines with one scheduler, and lines with both")

    def test_a_refusal_changes_nothing(self):
        said = self.shell("echo n | script -qec 'chronos-setup import-cron' /dev/null", 1)
        self.assertRegex(" ".join(said.split()), "The test failed,.* so no mail.*Root gets no mail about problems.*can name several jobs.*Users to allow: root, ann Each administrator.*Nothing has changed")
        self.assertIn("add --yes", self.shell("chronos-setup import-cron", 2))
        self.assertIn("unknown argument --udno", self.shell("chronos-setup import-cron --udno", 2))
        self.assertIn("as root", self.shell(f"runuser -u ann -- {IMPORT}", 1))
        self.assertIn("replace-cron --undo", self.shell(f"install -D /dev/null /var/lib/chronos-agent/replace-cron; {IMPORT}", 1))
        self.shell(f"rm -r /var/lib/chronos-agent; echo '#chronos:job_{'0' * 25}1: @daily root true' >/etc/cron.d/adopted")
        self.assertIn("agent release --all", self.shell(IMPORT, 1))
        self.shell("rm /etc/cron.d/adopted")
        self.assertEqual((self.crontabs(), self.schedulers()), (self.original, (LINES, {})))
        self.assertEqual(self.shell("chronosctl notifier list -o name; chronos-setup allow-user 2>/dev/null"), "")

    def test_lines_that_stay(self):
        files = {"boot": "@reboot root true\n", "masked": "A=********\n@daily root true\n", "cut": "@daily root true", "old.bak": "@daily root true\n",
                 "typo": "@daily root true\n61 * * * * root true\n", "daemon": "@daily chronos true\n", "jobs": "@daily chronos-jobs true\n",
                 "missing": "@daily root /srv/missing\n", "crlf": "@daily root true\r\n"}
        for name, text in files.items():
            self.node.path(f"/etc/cron.d/{name}").write_bytes(text.encode())
        self.shell("chmod 644 /etc/cron.d/*; echo '@daily root true' >/srv/linked; ln -s /srv/linked /etc/cron.d/link; chronos-setup allow-user root")
        said = self.shell(IMPORT)
        for name in (*files, "link"):
            self.assertIn(f"/etc/cron.d/{name}", said[said.index("Stays with cron"):])
        self.assertEqual(self.schedulers(), ({}, LINES))
        self.assertEqual(self.shell("grep -l '#moved' /etc/crontab /etc/cron.d/*"), "/etc/cron.d/shop\n")

    def test_changes_after_the_import(self):
        self.finish(IMPORT)
        for tool in ("echo '0 0 1 1 * root uname' >>/etc/cron.d/shop", "echo '0 0 1 1 * root uname' >/etc/cron.d/shop"):
            self.assertRegex(self.shell(f"{tool}; {IMPORT}"), "Both cron and Chronos.*\n  /etc/cron.d/shop: uname\n.*Ansible")
            self.assertEqual(self.schedulers(), ({}, LINES))

        self.shell("chronosctl job update id --run-timeout 1h; chronosctl job pause uname; chronosctl job delete date")
        self.assertRegex(self.shell(IMPORT), r"Nothing runs these lines.*\n  crontab of ann: `0 0 1 1 \* date`\n")
        self.shell("chronosctl job create after --depends-on id --command true")
        self.assertIn("the job after depends on id", self.shell(UNDO, 1))
        self.assertRegex(self.shell(f"chronosctl job delete after; {UNDO}"), "uname: disabled or paused.*\n  id: edited")
        self.assertEqual((self.crontabs(), self.schedulers()), (self.original, (LINES, {})))

        self.finish(IMPORT)
        self.assertIn("changed or deleted: uname", self.shell(f": >/etc/cron.d/shop; {UNDO}"))
        self.assertEqual(self.schedulers()[1], {"uname": 1})

    def test_the_undo_names_failed_work_before_it_asks(self):
        self.shell(f"echo '0 0 1 1 * root ls /missing' >>/etc/cron.d/shop; {IMPORT}")
        self.shell("chronosctl job trigger ls-missing --wait", 4)
        self.assertRegex(self.shell(UNDO), "failed or missed runs.*\n  /etc/cron.d/shop: ls-missing\n")

    def test_what_would_run_twice_is_named(self):
        said = self.shell(f"sed -i '1i #Ansible: shop' /etc/cron.d/shop; {IMPORT}")
        self.assertRegex(said, "Warnings:\n  /etc/cron.d/shop: Ansible will write its lines again")
        self.assertNotIn("Ansible", self.shell(IMPORT))

        self.shell("chronosctl job clone uname copy; chronosctl job enable copy; chronosctl job update id --remove-tag crontab-line")
        self.assertEqual(set(line_of(self.shell(UNDO), "beside cron").split(": ")[1].split(", ")), {"copy", "id"})
        self.assertEqual(set(self.shell("chronosctl job list -o name").split()), {"copy", "id"})

    def test_an_edit_during_the_question(self):
        edit = "until grep -qs y/N said; do sleep 0.1; done; echo '# new' >>/etc/cron.d/shop; echo y"
        self.shell(f"{{ {edit}; }} | script -qefc 'chronos-setup import-cron' said", 1)
        self.assertIn("has changed meanwhile", self.shell("cat said"))
        self.assertEqual(self.schedulers(), (LINES, {}))

    def test_lines_that_were_moved_by_hand(self):
        self.shell("chronos-setup allow-user root; chronosctl migrate crontab /etc/cron.d/shop --tag crontab=alder | chronosctl job import -f -")
        self.assertIn("does the same work", self.shell(IMPORT, 1))
        self.shell(f"sed -i 's/^/#moved: /' /etc/cron.d/shop; {IMPORT}")
        self.assertEqual(self.schedulers(), ({}, LINES))
        self.shell(SUDO + line_of(self.shell(UNDO), "sed -i"))
        self.assertEqual((self.crontabs(), self.schedulers()), (self.original, (LINES, {})))


if __name__ == "__main__":
    main()
