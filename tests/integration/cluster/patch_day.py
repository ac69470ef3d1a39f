# ctest: tier=long part=patch_day by=packaging/tests/run.sh
"""Three installed nodes with default settings reboot over the due times of their nightly jobs: `sh tests/run.sh long patch_day`, as root.

The waits have their real length, so each test takes about ten minutes."""
import re
import subprocess
import time

from support import everyday_jobs
from support.everyday_jobs import JOBS, USERS
from support.guests import main
from support.harness import instant, wait_for
from support.installed import InstalledCase

MESSAGES = "/var/lib/chronos-jobs/messages"
TICKS = "/var/lib/chronos-jobs/ticks"
HOSTNAMES = "/srv/hostnames"  # the imported watchdog and reboot note where they ran
FAILOVER_AFTER_S = 300
OFF_S = 8 * 60
PREPARATION_S = 30  # to edit the schedules, to drain, and to shut down
ADDRESS_UNIT = """[Unit]
Before=network.target
Wants=network.target
[Service]
Type=oneshot
ExecStart=sh -c 'ip address add 10.0.0.{number}/24 dev host0; ip link set host0 up'
"""


def wait_until(moment):
    wait_for(lambda: time.time() >= moment, "the time", 2 * FAILOVER_AFTER_S)


class PatchDay(InstalledCase):
    def setUp(self):
        super().setUp()
        self.servers = [self.add_server(name, number) for number, name in enumerate(("alder", "birch", "cedar"), 1)]
        first = self.servers[0]
        self.join(first, self.servers[1:])
        self.node_of = {server: server.ask("cluster status")["node_id"] for server in self.servers}
        first.shell(f"chronosctl notifier set ops --command 'set -f; echo $CHRONOS_EVENT_TEXT >>{MESSAGES}'")

    def add_server(self, name, number):
        server = self.add_node(name, number)
        everyday_jobs.prepare(server)
        server.path("/etc/systemd/system/address.service").write_text(ADDRESS_UNIT.format(number=number))
        server.shell("echo Wants=address.service multi-user.target >>/etc/systemd/system/guest.target")
        server.shell(f"sudo chronos-setup allow-user {' '.join(USERS)}")
        return server

    def others(self, server):
        return [other for other in self.servers if other is not server]

    def create_jobs(self, server, flags_of_users=""):
        """They have no placement. Returns them by name."""
        jobs = {f"{job.name}-{server.name}": job for job in JOBS}
        for name, job in jobs.items():
            server.create(name, job.command, f"--user {job.user} {flags_of_users}" if job.user else "")
        return jobs

    def make_due(self, server, names):
        """Undoes all earlier work, gives the jobs a nightly schedule, and returns its next time."""
        for each in self.servers:
            everyday_jobs.undo(each)
        due = int(time.time()) + PREPARATION_S
        schedule = time.strftime("%-S %-M %-H * * *", time.gmtime(due))
        server.shell("\n".join(f"chronosctl job update {name} --schedule '{schedule}' --timezone UTC" for name in names))
        return due

    def shut_down(self, server, due):
        downs = len(server.downs)
        server.has_power.clear()
        server.shell("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
        wait_for(lambda: len(server.downs) > downs, f"{server.name} to shut down")
        self.assertLess(server.downs[-1], due)

    def boot(self, server):
        before = server.process
        server.has_power.set()
        wait_for(lambda: server.process is not before and server.has_booted(), f"{server.name} to boot")
        server.await_ready()

    def lines(self, file):
        return [line for server in self.servers if server.path(file).exists() for line in server.path(file).read_text().splitlines()]

    def run_at(self, asked, name, due):
        run, = (run for run in asked.runs(name) if instant(run["scheduled_time"]) == due)
        return asked.ask(f"run get {run['id']}")

    def check_work(self, name, job, due, workers):
        """The job has done its work once, on one of these servers. Returns the run."""
        asked = workers[0]
        asked.ended(name)
        run = self.run_at(asked, name, due)
        output = asked.shell(f"chronosctl run output {run['id']} 2>/dev/null")
        self.assertTrue(run["status"] == "success" or job.may_fail, (run, output))
        self.assertEqual(len(run["attempts"]), 1, run)

        by_node = {self.node_of[worker]: worker for worker in workers}
        self.assertIn(run["node_id"], by_node, run)
        wait_for(lambda: job.is_done(by_node[run["node_id"]], output), f"the effect of {name}, which printed: {output}")
        return run

    def reboot_over_a_due_time(self, server, jobs, off_s, drains):
        node = self.node_of[server]
        earlier = set(self.lines(MESSAGES))
        due = self.make_due(server, jobs)
        if drains:
            server.shell(f"chronosctl node drain {node} --wait")
        self.shut_down(server, due)
        wait_until(server.downs[-1] + off_s)
        self.boot(server)
        if drains:
            server.shell(f"chronosctl node drain {node} --undo")

        for name, job in jobs.items():
            self.check_work(name, job, due, [server])
            self.assertEqual([other.name for other in self.others(server) if job.is_done(other, "")], [], name)

        allowed = [name for name, job in jobs.items() if job.may_fail]
        if not drains:
            allowed += [f"{node} is down", f"{node} is back"]
        for message in set(self.lines(MESSAGES)) - earlier:
            self.assertRegex(message, "|".join(allowed))

    def test_each_machine_reboots(self):
        for server, off_s in zip(self.servers, (45, 45, 200)):
            jobs = self.create_jobs(server)
            self.reboot_over_a_due_time(server, jobs, 45, drains=True)
            self.reboot_over_a_due_time(server, jobs, off_s, drains=False)

    def is_between_ticks(self, server):
        """A tick that is open on a lost machine would hold up the next ticks until its lease ends."""
        newest = server.runs("tick")[0]
        return newest["status"] == "success" and time.time() < instant(newest["scheduled_time"]) + 1

    def test_the_leader_stays_off(self):
        leader = self.servers[0].ask("cluster status")["leader_id"]
        lost, = (server for server in self.servers if self.node_of[server] == leader)
        others = self.others(lost)
        jobs = self.create_jobs(lost, "--failover-after 5m")
        lost.create("stays", "df", "--user root")
        lost.shell("cp /opt/app/sync.sh /opt/app/only-here.sh")
        lost.create("only-here", "/opt/app/only-here.sh")
        lost.create("is-pinned", "df", f"--node {leader}")
        lost.shell(f"chronosctl job create --name tick --schedule '*/2 * * * * *' --command 'date +%s.%N >>{TICKS}'")
        lost.wait_until(f"test -s {TICKS} && chronosctl cluster status | grep 'only-here needs'")
        names = {*jobs, "only-here", "is-pinned", "stays"}
        moving, _, waiting = lost.shell("chronosctl cluster status").partition("These wait")
        named = names & set(re.findall(r"job ([\w-]+)", waiting))
        self.assertEqual(names & set(re.findall(r"job ([\w-]+)", moving)), set(jobs))

        due = self.make_due(lost, names)
        wait_for(lambda: self.is_between_ticks(lost), "the end of a tick")
        subprocess.run(["ip", "link", "set", f"vb-{lost.name}", "down"], check=True)  # it says no goodbye
        lost_at = time.time()
        self.shut_down(lost, due)
        wait_until(lost_at + FAILOVER_AFTER_S)
        ticks = sorted(map(float, self.lines(TICKS)))
        self.assertLess(min(tick for tick in ticks if tick > lost_at + 1) - lost_at, 5)
        self.assertGreater(ticks[-1], time.time() - 5)

        for name, job in jobs.items():
            run = self.check_work(name, job, due, others)
            self.assertGreater(instant(run["started_at"]), lost_at + FAILOVER_AFTER_S - 2, run)
        self.assertEqual({name for name in names if self.run_at(others[0], name, due)["status"] == "pending"}, named)
        wait_for(lambda: all(name in " ".join(self.lines(MESSAGES)) for name in jobs), "a message that names the jobs", 120)

        self.boot(lost)
        for name in named:
            run = lost.ended(name)
            self.assertEqual((run["status"], run["node_id"]), ("success", leader))

    def import_crontabs(self, server):
        """The everyday jobs of users, a watchdog and a nightly reboot. Returns the everyday jobs by name, and the names of the other two."""
        watchdog = f"systemctl is-active -q nginx || systemctl start nginx; hostname >>{HOSTNAMES}"
        reboot = f"hostname >>{HOSTNAMES}; /sbin/shutdown -r now"  # the PATH of cron lacks /sbin
        for user in USERS:
            lines = [f"0 3 1 1 * {job.command}" for job in JOBS if job.user == user]
            lines += [f"* * * * * {watchdog}", f"30 6 1 1 * {reboot}"] if user == "root" else []
            server.path("/root/lines").write_text("\n".join(lines) + "\n")
            server.shell(f"crontab -u {user} lines")
        server.shell("sudo chronos-setup import-cron --yes", timeout_s=600)

        name_of = {one["config"]["command"]: one["name"] for one in server.ask("job list")["jobs"]}
        return {name_of[job.command]: job for job in JOBS if job.user}, name_of[watchdog], name_of[reboot]

    def test_imported_lines_stay_on_their_machine(self):
        home, others = self.servers[0], self.servers[1:]
        jobs, watchdog, reboot = self.import_crontabs(home)
        lines = {*jobs, watchdog, reboot}
        home.create("typed", "hostname", "--user root --failover-after 5m")
        home.create("sandboxed", "hostname")
        home.shell("chronosctl job create --name webhook --schedule @manually --webhook http://localhost/shop.html --method GET")
        moving = ("typed", "sandboxed", "webhook")

        # The nightly line reboots its machine, which is then away over a due time of the watchdog.
        home.has_power.clear()
        self.make_due(home, [reboot])
        wait_for(lambda: home.downs, "the nightly reboot")
        wait_until(home.downs[-1] + 65)
        self.boot(home)
        home.ended(watchdog)
        self.assertEqual([message for message in self.lines(MESSAGES) if f"{watchdog} missed" in message], [])

        due = self.make_due(home, [*jobs, reboot, *moving])
        self.shut_down(home, due)
        wait_until(home.downs[-1] + OFF_S)
        for name in moving:
            run = self.run_at(others[0], name, due)
            self.assertEqual(run["status"], "success", run)
            self.assertNotEqual(run["node_id"], self.node_of[home], run)
        self.assertEqual({self.run_at(others[0], name, due)["reason"] for name in (*jobs, reboot)}, {"catchup_window"})

        messages = " ".join(self.lines(MESSAGES))
        self.assertEqual(set(re.findall(r"(\S+) missed (?:a run|\d+ runs)", messages)) & lines, lines)
        self.assertNotRegex(messages, "cannot start|keeps failing")

        self.boot(home)
        wait_for(lambda: home.runs(watchdog)[0]["status"] == "success", "the watchdog", 120)
        self.assertEqual({home.runs(name)[0]["status"] for name in (*jobs, reboot)}, {"skipped"})
        everyday_jobs.undo(home)  # the boot has emptied /tmp, which is the work of one job

        commands = {problem["job_name"]: problem["command"] for problem in home.ask("problem list")["problems"]}
        for name, job in jobs.items():
            self.assertRegex(commands[name], "^chronosctl retry ")
            home.shell(commands[name])
            run = home.ended(name)
            output = home.shell(f"chronosctl run output {run['id']} 2>/dev/null")
            wait_for(lambda job=job, output=output: job.is_done(home, output), f"the effect of {name}, which printed: {output}")
            self.assertEqual([other.name for other in others if job.is_done(other, "")], [], name)
        self.assertEqual(set(self.lines(HOSTNAMES)), {home.name})
        self.assertEqual([other.downs for other in others], [[], []])


if __name__ == "__main__":
    main()
