"""The part of integration/cluster/test_upgrade_agents.py that other tests use too."""
import shutil
import time

from support.agents import PROGRAM, USER
from support.harness import Node, TestCase, instant, wait_for
from support.members import free_port
from support.releases import LEVEL, NEW, NEWEST_RELEASE, programs_of, take_snapshot
from support.cases.upgrade import OldFleet

MINUTE_S = 90  # a deadline for what happens once in each minute
# Program: its arguments. Version 0.3.0 masks each line differently, so its last secret has another number there.
LINES = {"rsync": "-u backup:folder --password=hunter2", "curl": "-su ann:first --password=second", "influx": "-t token --password=third"}
PROBE = '#!/bin/sh\necho "$CHRONOS_JOB_ID $CHRONOS_SCHEDULED_TIME $*" >>"$0.ran"\n'
EACH_SECOND = {"schedule": "* * * * * *", "concurrency": "allow", "missed_run_policy": "execute_all"}


class CronFleet(OldFleet):
    def new_agent(self, name):
        agent = super().new_agent(name)
        agent.tab = agent.work / "root/etc/cron.d/tab"
        agent.tab.parent.mkdir(parents=True)
        agent.data_dir.mkdir(mode=0o700)
        (agent.data_dir / "agent.yaml").touch(0o600)
        (agent.data_dir / "agent.yaml").write_text(f"users: [{USER}]\nexecutors: [shell, http]\ncron_root: {agent.work}/root\nallow_adopt: true\n")
        return agent


class AgentsOfRelease(TestCase):
    """A node and two agents of a release."""
    release = NEWEST_RELEASE
    MASKS = {"rsync": "-u backup:folder --password=${cron:1}", "curl": "-su ann:${cron:1} --password=${cron:2}", "influx": "-t ${cron:1} --password=${cron:2}"}

    def setUp(self):
        old_node, old_agent = programs_of(self.release)
        self.node = self.enterContext(Node(f'agents: {{address: "127.0.0.1:{free_port("127.0.0.1")}"}}\n', program=old_node))
        self.fleet = self.enterContext(CronFleet(self.node, old_agent))
        self.fleet.add("web-1", "web-2")

    def api(self, method, path, body=None):
        answer = self.node.request(method, f"/api/v1/{path}", body)
        self.assertLess(answer.status, 300, answer)
        return answer.json if answer.body else None

    def restart_node(self, *arguments):
        self.assertEqual(self.node.stop(), 0)
        self.node.program, self.node.arguments = NEW, list(arguments)
        self.node.start()
        wait_for(lambda: self.api("GET", "cluster/status")["feature_level"] == LEVEL, "the new feature level")
        for agent in self.fleet.agents.values():
            agent.wait_state("connected")

    def edit(self, job, **fields):
        """Returns when each copy has the change."""
        self.api("PATCH", f"jobs/{job}", fields)
        wait_for(lambda: not any(copy["lags"] for copy in self.api("GET", f"jobs/{job}/hosts")["copies"]), f"the copies of {job}")

    def has_no_problem(self):
        try:
            wait_for(lambda: all(one["kind"] == "restore" for one in self.api("GET", "problems")["problems"]), "the end of all problems", MINUTE_S)
        except AssertionError:
            self.fail(self.api("GET", "problems"))

    # --- jobs of the cluster ---

    def note(self, word):
        return f'echo "$CHRONOS_JOB_NAME {word} $CHRONOS_NODE_ID $CHRONOS_SCHEDULED_TIME" >>{self.fleet.folder}/notes'

    def notes(self, job):
        """(word, host, due time)"""
        rows = map(str.split, (self.fleet.folder / "notes").read_text().split("\n")[:-1])
        return [(word, host, instant(due)) for name, word, host, due in rows if name == job]

    def runs_on(self, job, word, *hosts):
        after = time.time()
        wait_for(lambda: {(w, host) for w, host, due in self.notes(job) if due > after} >= {(word, host) for host in hosts}, f"{job} to say {word} on {hosts}")

    # --- adopted lines ---

    def adopt(self, host, program):
        """Adds the line of this program to the host's crontab. Returns its job."""
        agent, probe = self.fleet.agents[host], self.fleet.folder / program
        probe.write_text(PROBE)
        probe.chmod(0o755)
        probe.with_suffix(".ran").touch()
        with open(agent.tab, "a") as tab:
            tab.write(f"* * * * * {USER} {probe} {LINES[program]}\n")
        agent.tab.chmod(0o644)
        self.assertEqual(agent.stop(), 0)
        agent.start()
        wait_for(lambda: self.api("GET", f"cron/entries?search={program}")["entries"], "the inventory")
        which = {"all": True, "search": program}
        self.api("POST", "cron/adopt", {**which, "digest": self.api("POST", "cron/adopt?dry_run=true", which)["digest"]})
        wait_for(lambda: self.statuses() == {"adopted"}, "the adoption", MINUTE_S)
        return next(job["id"] for job in self.api("GET", "jobs")["jobs"] if program in job["config"]["command"])

    def statuses(self):
        return {group["status"] for job in self.api("GET", "cron/jobs")["jobs"] for group in job["groups"]}

    def starts(self, program):
        """(job, due time, arguments)"""
        rows = (row.split(" ", 2) for row in (self.fleet.folder / f"{program}.ran").read_text().split("\n")[:-1])
        return [(job, instant(due), arguments) for job, due, arguments in rows]

    def lines_run(self, jobs):
        """In the next minute, as their jobs and with their secrets. No minute was lost or doubled before."""
        after = time.time()
        for program, job in jobs.items():
            wait_for(lambda p=program: any(due > after for _, due, _ in self.starts(p)), f"a run of {program}", MINUTE_S)
            starts = self.starts(program)
            self.assertEqual(starts, [(job, starts[0][1] + 60 * minute, LINES[program]) for minute in range(len(starts))])
        self.assertEqual(self.statuses(), {"adopted"})
        self.has_no_problem()


class OldAgents(AgentsOfRelease):
    def test_an_autonomous_job_gets_after(self):
        (self.fleet.folder / "notes").touch()
        self.api("POST", "jobs", {"name": "poll", "command": self.note("own"), "autonomous": True, "placement": {"hosts": ["web-*"], "all": True}, **EACH_SECOND})
        self.restart_node()
        self.runs_on("poll", "own", "web-1", "web-2")
        self.edit("poll", autonomous=False, schedule="@after 2s", missed_run_policy="execute_one", command=self.note("after"))
        for _ in range(2):
            self.runs_on("poll", "after", "web-1", "web-2")
        self.has_no_problem()

    def test_new_commands_are_strict_by_the_new_rules(self):
        """An agent's own `strict` would fail at the closed pipe, and pass the unset variable."""
        results = {"yes | head -1; grep -c none /dev/null": ("success", "y\n0\n"), "false | cat; echo too far": ("failed", ""),
                   "#!/bin/sh\nyes | head -1\necho $LINENO\nfalse\necho too far": ("failed", "y\n3\n"),
                   "exec 2>/dev/null; echo $UNSET": ("failed", ""), "echo '${BASH_VERSION:+a}' \"$CHRONOS_FAILED_STEP\"": ("success", "${BASH_VERSION:+a} \n")}
        fields = {"hosts": "web-1", "all": False}
        self.fleet.job("stored", command="false | cat", **fields)
        self.restart_node()
        self.assertEqual(self.fleet.run("stored")["status"], "success")
        for number, (command, result) in enumerate(results.items()):
            self.assertEqual(self.fleet.job(f"job-{number}", command=command, **fields)["timeout"], "never")
            run = self.fleet.run(f"job-{number}")
            self.assertEqual((run["status"], run["output"] or ""), result, command)

        for name, (command, result) in {"idle": ("[ -e /missing ] && yes | head -1", ("success", "skips_rest")),
                                        "broken": ("[ -e / ] && false | cat", ("failed", None))}.items():
            self.fleet.job(name, command=command, observe_guards=True, **fields)
            run = self.fleet.run(name)
            self.assertEqual((run["status"], run["reason"]), result, name)

        (self.fleet.folder / "notes").touch()
        self.fleet.job("own", command=f"yes | head -1; {self.note('first')}; false | cat; {self.note('second')}", autonomous=True, **EACH_SECOND)
        for _ in range(2):
            self.runs_on("own", "first", "web-1", "web-2")
        self.assertEqual({word for word, _, _ in self.notes("own")}, {"first"})

    def test_edits_and_a_restore(self):
        jobs = {"one": ["web-1"], "all": ["web-1", "web-2"], "own": ["web-1"], "own-all": ["web-1", "web-2"]}
        (self.fleet.folder / "notes").touch()
        for job, hosts in jobs.items():
            self.fleet.job(job, hosts="web-*" if hosts[1:] else "web-1", all=bool(hosts[1:]), command=self.note("old"), autonomous="own" in job, **EACH_SECOND)
        self.restart_node()
        for job, hosts in jobs.items():
            self.runs_on(job, "old", *hosts)
            self.edit(job, command=self.note("new"))
            self.runs_on(job, "new", *hosts)
        for job in ("one", "own"):
            jobs[job] = ["web-2"]
            self.edit(job, placement={"hosts": ["web-2"]})
            self.runs_on(job, "new", "web-2")
        for job, hosts in jobs.items():
            self.edit(job, enabled=False)
            begin, other = time.time(), "all" if job == "one" else "one"
            for _ in range(2):
                self.runs_on(other, "new", "web-2")
            end = time.time()
            self.edit(job, enabled=True)
            self.runs_on(job, "new", *hosts)
            self.assertEqual([note for note in self.notes(job) if begin < note[2] < end], [], job)
        self.has_no_problem()

        self.fleet.job("held")
        self.fleet.hold("held")
        run = self.node.trigger("held")["id"]
        wait_for(lambda: self.fleet.results(run) == dict.fromkeys(self.fleet.agents, ("running", None)), "the starts")
        self.restart_node("--restore-snapshot", shutil.copy(take_snapshot(self.node), self.fleet.folder))
        for job, hosts in jobs.items():
            self.runs_on(job, "new", *hosts)
        self.fleet.release("held")
        wait_for(lambda: self.fleet.results(run) == dict.fromkeys(self.fleet.agents, ("success", None)), "the results of the commands from before the restore")
        self.has_no_problem()
        for job, hosts in jobs.items():
            starts = [(due, hosts[1:] and host) for _, host, due in self.notes(job)]
            self.assertEqual([start for start in starts if starts.count(start) > 1], [], job)

    def test_adopted_lines_keep_their_jobs_and_secrets(self):
        jobs = {"rsync": self.adopt("web-1", "rsync"), "curl": self.adopt("web-1", "curl")}
        self.restart_node()
        jobs["influx"] = self.adopt("web-2", "influx")
        self.edit(jobs["curl"], tags={"team": "web"})
        self.restart_node("--restore-snapshot", shutil.copy(take_snapshot(self.node), self.fleet.folder))
        self.lines_run(jobs)

        for agent in self.fleet.agents.values():
            self.assertEqual(agent.stop(), 0)
            agent.program = PROGRAM
            agent.start()
        self.lines_run(jobs)
        self.assertEqual({job["id"]: job["config"]["command"].split(" ", 1)[1] for job in self.api("GET", "jobs")["jobs"]},
                         {job: self.MASKS[program] for program, job in jobs.items()})
        self.assertCountEqual([entry["job"]["id"] for entry in self.api("GET", "cron/entries")["entries"]], jobs.values())
        self.api("POST", "cron/release", {"all": True})
        wait_for(lambda: not any("#" in agent.tab.read_text() for agent in self.fleet.agents.values()), "the release", MINUTE_S)
