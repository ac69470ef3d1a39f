"""Runs the procedures of a page of the manual on hosts.py, while a job is due each second and writes its due time to a file.

A test takes each command from the page by some of its words, and each message or step in prose with says(). The last test of a page fails
if a section has no test, or if no test took one of its commands. A `text` block directly after another block is the output of that
block, which shows() compares with the real output.
"""
import math
import re
import shutil
import textwrap
import time
from collections import Counter

from support.harness import ENDED, ROOT, TestCase, instant, wait_for
from support.hosts import Hosts
from support.shown_output import missing_line

BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.M | re.S)
# The file holidays.ics that the guide on calendars names.
HOLIDAYS = "BEGIN:VCALENDAR\nVERSION:2.0\n" + "".join(
    f"BEGIN:VEVENT\nDTSTART;VALUE=DATE:{day}\nSUMMARY:{name}\nCATEGORIES:Public holiday\nEND:VEVENT\n"
    for day, name in (("20900101", "New Year"), ("20900416", "Easter Sunday"))) + "END:VCALENDAR\n"
COMMAND = re.compile(r"(chronos|chronosctl|chronos-setup|systemctl|journalctl|runuser|curl|openssl|chown|chmod|install|mkdir|cp|mv|rm|du|df|ss|/usr/\S+) .*|timedatectl")
EXAMPLE = "/srv/backup/snapshot-2027-01-15"
TICKS = "/var/lib/chronos-jobs/ticks"
# A run whose node is lost is not repeated, so that no line of the file may come twice.
TICK = {"name": "tick", "schedule": "* * * * * *", "concurrency": "allow", "on_node_loss": "fail",
        "command": f"echo $CHRONOS_SCHEDULED_TIME >>{TICKS}"}


class Section:
    def __init__(self, title, text):
        self.title, self.is_tested = title, False
        prose = BLOCK.sub("", text)
        self.text = " ".join(text.split())
        spans = [" ".join(span.split()).replace("\\|", "|") for span in re.findall(r"`([^`]+)`", prose)]
        self.commands = {span for span in spans if COMMAND.fullmatch(span)}
        self.outputs, previous = {}, None
        for block in BLOCK.finditer(text):
            language, body = block[2], textwrap.dedent(block[3])
            if language == "text" and previous and not text[previous.end():block.start()].strip():
                self.outputs[textwrap.dedent(previous[3])] = body
            else:
                self.commands |= {body} if language else set(re.findall(r"^\$ (.*)", body, re.M))
            previous = block
        self.taken = set()

    def __getitem__(self, words):
        """The command or block that is `words`, or else the only one that contains them."""
        found = [c for c in self.commands if c == words] or [c for c in self.commands if words in c]
        assert len(found) == 1, f'"{self.title}" has {len(found)} commands with "{words}": {found}'
        self.taken.add(found[0])
        return found[0]

    def shows(self, words, printed):
        """Checks the output that the page shows for the block with these words."""
        line = missing_line(self.outputs[self[words]], printed)
        assert line is None, f'"{self.title}" shows the line "{line}", but the command printed:\n{printed}'

    def says(self, words):
        assert words in self.text, f'"{self.title}" does not say "{words}"'
        return words


class Page:
    """The sections of one page, or of several pages about one subject."""

    def __init__(self, *names):
        text = "".join((ROOT / "docs" / name).read_text() for name in names)
        outside = BLOCK.sub(lambda block: " " * len(block[0]), text)  # comments in blocks look like headings
        headings = list(re.finditer(r"^#+ (.*)", outside, re.M))
        ends = [heading.start() for heading in headings[1:]] + [len(text)]
        self.sections = {heading[1]: Section(heading[1], text[heading.end():end]) for heading, end in zip(headings, ends)}
        assert len(names) == 1 or len(self.sections) == len(headings), f"{names} have a heading twice"

    def __getitem__(self, title):
        self.sections[title].is_tested = True
        return self.sections[title]

    def between(self, first, end):
        """Keeps the sections from the heading `first` up to the heading `end`, for a test that follows one part of a page."""
        titles = list(self.sections)
        self.sections = {title: self.sections[title] for title in titles[titles.index(first):titles.index(end)]}
        return self

    def untested(self):
        return [f"the section {s.title}" for s in self.sections.values() if not s.is_tested] + [
            f"{s.title}: {command}" for s in self.sections.values() for command in sorted(s.commands - s.taken)]


BACKUP, TROUBLESHOOTING, NODES = Page("operation/storage.md"), Page("operation/troubleshooting.md"), Page("operation/cluster.md")
# These procedures are kinds of restore, so test_manual_backup.py answers for them.
BACKUP.sections |= {title: TROUBLESHOOTING.sections.pop(title)
                    for title in ("A disk was rolled back", "A single node, or all nodes", "Exit code 80", "Two clusters run")}


class ManualCase(TestCase):
    def setUp(self):
        self.hosts = Hosts()
        self.addCleanup(self.hosts.close)
        self.addCleanup(self.show_logs)

    def show_logs(self):
        result = self._outcome.result
        if any(test is self for test, _ in result.failures + result.errors):
            for host in filter(lambda h: h.process.poll() is None and h.has_booted(), self.hosts.all):
                print(f"--- {host.name}\n{host.log()[-5000:]}", flush=True)

    # --- the cluster before the bad day ---

    def one_node(self, more=""):
        host, = self.hosts.add(1)
        host.configure(more=more)
        host.shell("systemctl start chronos")
        self.create(host, **TICK)
        self.goes_on()
        return host

    def three_nodes(self):
        hosts = self.hosts.add(3)
        for host in hosts:
            host.configure(hosts, bootstrap_expect=3)
            host.shell("systemctl start --no-block chronos")
        self.create(self.settled(hosts), **TICK)
        self.goes_on()
        return hosts

    def settled(self, hosts):
        """Waits until these hosts are ready and are the voters of one cluster; returns the leader."""
        def leader():
            if not all(host.is_ready() for host in hosts):
                return None
            states = [host.get("cluster/status") for host in hosts]
            members = {(h.name, True) for h in hosts}
            if any({(p["id"], p["state"] in ("Leader", "Follower")) for p in s["peers"]} != members for s in states):
                return None
            return next((h for h in hosts if {s["leader_id"] for s in states} == {h.name}), None)
        return wait_for(leader, f"{[h.name for h in hosts]} to be one cluster")

    def create(self, host, **job):
        wait_for(host.is_ready, f"{host.name} to be ready")
        answer = host.request("POST", "/api/v1/jobs", {"schedule": "@manually", "command": "true", **job})
        self.assertEqual(answer.status, 201, answer)

    def jobs(self, host):
        return {job["name"] for job in host.get("jobs?consistent=true")["jobs"]}

    def logs(self, host, words):
        wait_for(lambda: words in host.log(), f'"{words}" in the log of {host.name}')

    def lose_disk(self, host):
        host.shell("systemctl kill -s KILL chronos; systemctl stop chronos; rm -r /var/lib/chronos/*")

    # --- due times ---

    def ticks(self):
        """The due times that have run, on any host."""
        files = [host.path(TICKS) for host in self.hosts.all]
        return [round(instant(line)) for file in files if file.exists() for line in file.read_text().split("\n")[:-1]]

    def goes_on(self):
        """Waits for the run of a time that is not due yet, and returns that time."""
        now = time.time()
        return wait_for(lambda: max((t for t in self.ticks() if t > now), default=None), "the job to run")

    def pass_a_due_time(self):
        """An outage without a due time would show nothing."""
        time.sleep(1.1 - time.time() % 1)

    def account(self, host, *reasons):
        """Checks that no due time ran twice, and that each one since the creation of the job has run or has one of these reasons.
        Returns the reasons by time."""
        last = self.goes_on()

        def ended_runs():
            runs = [r for r in host.get("jobs/tick/executions?limit=1000&consistent=true")["executions"] if instant(r["scheduled_time"]) <= last]
            return all(run["status"] in ENDED for run in runs) and runs
        runs, ticks = wait_for(ended_runs, "the runs to end"), Counter(self.ticks())
        self.assertEqual([t for t, count in ticks.items() if count > 1], [], "these times ran twice")
        told = [(round(instant(r["scheduled_time"])), "success" if r["status"] == "success" else r["reason"]) for r in runs]
        for gap in host.get("jobs/tick/missed?limit=1000")["missed"]:
            told += [(t, gap["reason"]) for t in range(round(instant(gap["first"])), round(instant(gap["last"])) + 1)]
        history = dict(told)
        self.assertEqual(len(history), len(told), f"the history has a time twice: {sorted(told)}")
        self.assertEqual([t for t in history if history[t] == "success" and t not in ticks], [], "these runs succeeded and wrote nothing")
        due = range(math.floor(instant(host.get("jobs/tick")["created_at"])) + 1, last + 1)
        self.assertEqual({t: history.get(t) for t in due if t not in ticks and history.get(t) not in reasons}, {},
                         f"these times did not run, and their reason is none of {reasons}")
        return history

    # --- procedures that others refer to ---

    def take_backup(self, host):
        """The files get the date of the page's examples. Returns what the commands printed."""
        printed = host.shell(BACKUP["Take a backup"]["cluster snapshot"])
        host.shell("cd /srv/backup; mv snapshot-* snapshot-2027-01-15; mv jobs-*.yaml jobs-2027-01-15.yaml")
        return printed

    def copy_backup(self, source, target):
        shutil.copytree(source.path("/srv/backup"), target.path("/srv/backup"))

    def restore(self, first, others=(), file=EXAMPLE):
        page = BACKUP["Restore a snapshot"]
        for host in (first, *others):
            host.shell(page["systemctl stop chronos"])
        self.pass_a_due_time()
        first.shell(page["restore.conf"].replace(EXAMPLE, file))
        self.logs(first, page.says("founded a new cluster out of a snapshot"))
        self.logs(first, page.says("became leader"))
        self.assertIn("tick", first.shell(page["chronosctl job list"]))
        self.assertIn("tick", first.shell(page["chronosctl run list"]))
        page.says("Start the other nodes.")
        for host in others:
            host.shell("systemctl start --no-block chronos")
        self.settled([first, *others])
        first.shell(page["rm -r"])

    def replace(self, host, member):
        """For a host that still runs, as chronos-3."""
        page = NODES["Replace a node without a token"]
        host.shell(page["chronos-old"])
        host.shell(page["systemctl start chronos"])
        self.logs(host, page.says("not admitted to the cluster yet"))
        member.shell(page["cluster join"])
