# ctest: tier=ci once release timeout=900
# ctest: tier=long part=adoption full parallel CHRONOS_TEST_CRON=debian
# ctest: tier=long part=adoption full parallel CHRONOS_TEST_CRON=cronie
# ctest: tier=long part=second_peers full CHRONOS_TEST_CRON=debian-13
"""Adopts and releases the lines of a real cron, in real minutes. All cases look at one course of events: cron runs a minute, the agents run at
least one, and cron runs another.

    CHRONOS_TEST_SCALE=full        twenty hosts whose agents are killed, and all crontabs
    CHRONOS_TEST_CRONTABS=FOLDER   crontabs in FOLDER/system and FOLDER/user, in place of those in adoption_crontabs/. Their commands do not run
    CHRONOS_TEST_CRON=NAME         downloads `cronie`, or the cron of `debian-13`, and uses it in place of this machine's
"""
import email
import os
import re
import shutil
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.agents import LISTENS, token
from support.cron_hosts import SPOOL, CronHost, fetch_cron
from support.harness import DEADLINE_S, Node, TestCase, wait_for

IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
CRONTABS = Path(os.environ.get("CHRONOS_TEST_CRONTABS", Path(__file__).parent / "adoption_crontabs"))
# Where an agent is killed during the adoption, and during the release; see kill_at_step.c.
STEPS = [("exchange", "exchange"), ("exchanged", "exchanged"), *(zip([2, 4, 6, 8, 10, 12, *range(14, 20), *range(22, 28)], range(1, 19)) if IS_FULL else [])]
MINUTES_S = 120 + DEADLINE_S  # an order may just miss the seconds of a handover
TICK = b"# every minute\nMAILTO=\"\"\n\n  * * * * *\troot  /run/probe tick $$ ; :\n#* * * * * root old\n"
SECRET = "tiger-lily-4711"
RARE = f'MAILTO=""\nDB_PASSWORD={SECRET}\n0 0 29 2 * root echo rare $DB_PASSWORD ${{#DB_PASSWORD}}\n'.encode()
ENTRY = re.compile(rb"^([ \t]*)(?:@\w+|[0-9*]\S*(?:[ \t]+\S+){4})([ \t]+)(.*)$", re.MULTILINE)


def with_probes(path, is_system):
    """Each line runs in each minute, and its command becomes a comment after a probe. Returns the text and its users."""
    users, numbers = {"root"}, iter(range(1000))

    def replace(match):
        user, command = match[3].split(None, 1) if is_system else (b"", match[3])
        users.add(user.decode() or path.name)
        return b"%s* * * * *%s%s /run/probe %s-%d $$; : # %s" % (match[1], match[2], user, path.name.encode(), next(numbers), command)
    return ENTRY.sub(replace, path.read_bytes()), users


def minute_now():
    return int(time.time()) // 60


def sleep_until(second):
    """The events follow the wall clock, as cron does."""
    time.sleep((second - time.time()) % 60)


@unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/usr/sbin/cron"), "needs root and Debian's cron")
class Adoption(TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.node = Node(config=LISTENS).start()
        cls.addClassCleanup(cls.node.close)
        cls.hosts, cls.fetched = [], None
        if package := {"cronie": "cronie", "debian-13": "cron"}.get(os.environ.get("CHRONOS_TEST_CRON")):
            folder = tempfile.mkdtemp(prefix="chronos-fetched-")
            cls.addClassCleanup(shutil.rmtree, folder)
            cls.fetched = fetch_cron(package, Path(folder))
        cls.killed = [cls.add_ticking(f"killed-{step}") for step, _ in STEPS]
        cls.local, cls.restored, cls.removed = (cls.add_ticking(name) for name in ("local", "restored", "removed"))
        cls.varied = cls.add_varied()
        try:
            cls.let_cron_run()
            cls.adopt()
            cls.edit_and_delete()
            cls.release()
        except BaseException:
            print(*(f"--- {host.name} {host.kills}\n{host.agent.log()[-1500:]}" for host in cls.hosts if host.agent), sep="\n")
            print(cls.node.get("/api/v1/cron/jobs").body.decode()[:4000])
            raise

    @classmethod
    def add_host(cls, name, users=()):
        cls.hosts.append(CronHost(name, users, cls.fetched))
        cls.addClassCleanup(cls.hosts[-1].close)
        return cls.hosts[-1]

    @classmethod
    def add_ticking(cls, name):
        host = cls.add_host(name)
        host.write("/etc/cron.d/tick", TICK)
        return host

    @classmethod
    def add_varied(cls):
        takes_all = IS_FULL or "CHRONOS_TEST_CRONTABS" in os.environ
        paths = [path for path in sorted(CRONTABS.glob("*/*")) if path.parent.name in ("system", "user") and (takes_all or path.name in ("ann", "input"))]
        files = {path: with_probes(path, path.parent.name == "system") for path in paths}
        host = cls.add_host("varied", set().union(*(users for _, users in files.values())))
        for path, (text, _) in files.items():
            host.write(f"{'/etc/cron.d' if path.parent.name == 'system' else SPOOL}/{path.name}", text)
        host.write("/etc/cron.d/rare", RARE)
        return host

    # --- the course of events ---

    @classmethod
    def wait_minute(cls, minute):
        """Until each line has run in that minute, and the handover is about to open."""
        time.sleep(max(0, minute * 60 + 7 - time.time()))
        for host in cls.hosts:
            wait_for(lambda: min((starts[-1].minute for starts in host.starts().values()), default=0) >= minute, f"the lines of {host.name}")

    @classmethod
    def let_cron_run(cls):
        word = token(cls.node)
        for host in cls.hosts:
            host.start(word)
        for host in cls.hosts:
            host.agent.wait_state("connected")
        cls.crons_minute = minute_now() + 1
        cls.wait_minute(cls.crons_minute)

    @classmethod
    def post(cls, path, body):
        answer = cls.node.post(f"/api/v1/cron/{path}", body)
        assert answer.status == 200, answer
        return answer.json

    @classmethod
    def statuses(cls):
        jobs = cls.node.get("/api/v1/cron/jobs").json["jobs"]
        return [(name, group["status"]) for job in jobs for group in job["groups"] for name in group["hosts"]]

    @classmethod
    def adopt(cls):
        def has_inventories():
            entries = cls.node.get("/api/v1/cron/entries?kind=crontab&limit=500").json["entries"]
            return len({name for entry in entries for group in entry["groups"] for name in group["hosts"]}) == len(cls.hosts)
        wait_for(has_inventories, "the inventories")
        for host, (step, _) in zip(cls.killed, STEPS):
            host.kill_agent_at(step)
        cls.post("adopt", {"all": True, "digest": cls.post("adopt?dry_run=true", {"all": True})["digest"]})
        wait_for(lambda: {status for _, status in cls.statuses()} == {"adopted"}, "the adoptions", MINUTES_S)
        for host in cls.killed:
            host.kill_agent_at(None)
        cls.agents_minute = minute_now() + 1
        cls.wait_minute(cls.agents_minute)
        others = len(cls.node.get("/api/v1/cron/jobs").json["jobs"]) - 1
        wait_for(lambda: len({run["job_id"] for run in cls.node.executions(status="success")}) == others, "the results of all but the rare job")
        cls.seen_by_cluster = cls.node.get("/api/v1/jobs").body + cls.node.get("/api/v1/cron/entries").body

    @classmethod
    def edit_and_delete(cls):
        def host_run():
            run = cls.node.ended(cls.node.trigger(job)["id"])["id"]
            result = cls.node.get(f"/api/v1/executions/{run}/hosts").json["hosts"][0]
            return {**result, "output": cls.node.get(f"/api/v1/executions/{run}/output?host=varied").body.decode()}
        job = cls.node.get("/api/v1/cron/entries?search=echo+rare").json["entries"][0]["job"]["id"]
        cls.triggered = host_run()
        answer = cls.node.patch(f"/api/v1/jobs/{job}", {"user": "nobody"})
        assert answer.status == 200, answer
        cls.edited = host_run()
        assert cls.node.delete(f"/api/v1/jobs/{job}").status < 300

    @classmethod
    def release(cls):
        if not 7 <= time.time() % 60 < 50:  # a restored line must not race with the minute
            sleep_until(7)
        cls.restored.write("/etc/cron.d/tick", TICK)
        for host, (_, step) in zip(cls.killed, STEPS):
            host.kill_agent_at(step)
        with ThreadPoolExecutor() as pool:
            command = pool.submit(cls.local.agent.call, "release", "--all")
            cls.post("release", {"all": True, "hosts": ["killed-*", "varied"]})
            assert cls.node.delete("/api/v1/hosts/removed").status < 300
            cls.command = command.result()
        wait_for(lambda: not any(host.markers() for host in cls.hosts), "the releases", MINUTES_S)
        cls.last_minute = minute_now() + 1
        cls.wait_minute(cls.last_minute)

    # --- what they show ---

    def test_each_minute_runs_once(self):
        for host in self.hosts:
            for name, starts in host.starts().items():
                with self.subTest(host=host.name, line=name, kills=host.kills):
                    minutes = [start.minute for start in starts if start.minute <= self.last_minute]
                    self.assertEqual(minutes, list(range(minutes[0], self.last_minute + 1)), host.agent.log())
                    if host is not self.varied:
                        self.assertRegex("".join("a" if s.is_by_agent() else "c" for s in starts if s.minute in minutes), "^c+a+c+$")

    def test_agents_were_killed_at_both_handovers(self):
        for host in self.killed[:2]:
            self.assertEqual(len(host.kills), 2, host.name)
        print("kills:", *(f"{host.name} {host.kills}" for host in self.killed), sep="\n  ")

    def test_crontabs_are_as_before(self):
        for host in self.hosts:
            self.assertEqual({path: host.describe(path) for path in host.crontabs}, host.crontabs, host.name)
            self.assertEqual(list(host.root.glob("**/.chronos-*")), [])

    def test_jobs_stand_down_where_the_line_came_back(self):
        self.assertEqual((self.command.returncode, self.command.stderr), (0, ""))
        self.assertIn("Gave the lines of /etc/cron.d/tick back to cron.", self.command.stdout)
        wait_for(lambda: sorted(self.statuses()) == [("local", "stood_down"), ("restored", "stood_down")], "two copies that stand down")
        self.assertIn(b"the line is back in /etc/cron.d/tick", self.node.get("/api/v1/cron/jobs").body)

    def test_jobs_get_what_cron_gave(self):
        lines = self.varied.starts()
        self.assertGreaterEqual(len(lines), 5)
        for name, starts in lines.items():
            with self.subTest(name):
                adopted = next(start for start in starts if start.minute == self.agents_minute)
                self.assertEqual((starts[0].is_by_agent(), adopted.is_by_agent()), (False, True))
                self.assertEqual(adopted.surroundings(), starts[0].surroundings())
        print(len(lines), "lines compared")

    def test_a_triggered_run_gets_and_masks_the_secret(self):
        self.assertEqual(self.triggered["status"], "success", self.triggered)
        self.assertRegex(self.triggered["output"], rf"rare (?!{SECRET})\S+ {len(SECRET)}")

    def test_the_host_limits_the_user_of_an_edited_job(self):
        self.assertIn('this host does not allow "nobody"', self.edited["error"])

    def mails(self, minute):
        def essence(text):
            call, message = text.split("\n", 1)
            parsed = email.message_from_string(message)
            subject = re.sub(r"(Cron <.*?>) +(/run/probe \S+).*", r"\1 \2", parsed["Subject"])  # the rest may have masks
            return call, parsed["From"], parsed["To"], subject, parsed.get_payload(decode=True)
        return sorted(map(essence, self.varied.mails(minute)))

    def test_jobs_mail_as_cron_did(self):
        by_cron = self.mails(self.crons_minute) or self.fail("cron has sent no mail")
        self.assertEqual(self.mails(self.agents_minute), by_cron)
        self.assertEqual(self.killed[0].mails(self.agents_minute), [])

    @unittest.skipIf("CHRONOS_TEST_CRONTABS" in os.environ, "other crontabs")
    def test_secrets_stay_on_the_host(self):
        self.assertIn(b"${cron:DB_PASSWORD}", self.seen_by_cluster)
        self.assertNotIn(SECRET.encode(), self.seen_by_cluster)
        self.assertNotIn(SECRET, "".join(self.varied.mails(self.agents_minute)))
        for folder in (self.node.data_dir, self.varied.agent.data_dir):
            self.assertEqual([path for path in Path(folder).glob("**/*") if path.is_file() and SECRET.encode() in path.read_bytes()], [])


if __name__ == "__main__":
    unittest.main()
