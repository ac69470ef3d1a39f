# ctest: tier=ci once timeout=300
"""The user, group, priority and limits of a job: their effect, and the reasons for refusing them.

Users and groups come from a file of the test, which is mounted over the machine's for the node alone."""
import os
import pwd
import resource
import signal
import subprocess
import unittest

from support.harness import BUILD, Node, TestCase, wait_for
from support.cases.jobs_user import CAPABILITIES, JOBS, LAUNCHER, NODE, status_of
from support.values import Steps

ALICE, BOB, STAFF, OTHERS = 47001, 47002, 47010, 47011
WHO = "id -u; id -g; id -G; pwd; echo $HOME $USER $LOGNAME $SHELL"
ALLOWED = "executors: {shell: {allowed_users: [alice, '%d', ghost]}}\n" % BOB
NO_CAPABILITY = "grep -c -E '^Cap(Inh|Prm|Eff|Amb):.0000000000000000$' /proc/self/status"


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class RunAsCase(TestCase):
    def node(self, config=ALLOWED, before=(), wrapper=""):
        """A node that knows alice and bob. `before`: the command that executes it; `wrapper`: shell text that runs before that."""
        node = Node(config)
        self.addCleanup(node.close)
        node.data_dir.mkdir(mode=0o750)
        self.home = node.work / "alice"
        self.home.mkdir(mode=0o700)
        os.chown(self.home, ALICE, STAFF)
        node.work.chmod(0o755)
        with open("/etc/passwd", encoding="utf-8") as passwd, open("/etc/group", encoding="utf-8") as group:
            (node.work / "passwd").write_text(passwd.read() + f"alice:x:{ALICE}:{STAFF}::{self.home}:/bin/false\n"
                                                              f"bob:x:{BOB}:{STAFF}::/nonexistent:/bin/sh\n")
            (node.work / "group").write_text(group.read() + f"staff-of-test:x:{STAFF}:\nothers-of-test:x:{OTHERS}:alice\n")
        mounts = " && ".join(f"mount --bind {node.work}/{name} /etc/{name}" for name in ("passwd", "group"))
        node.program = "unshare"
        node.arguments = ["--mount", "sh", "-c", f'{mounts} && {wrapper} exec "$@"', "sh", *before, str(BUILD / "bin" / "chronos")]
        return node

    def service(self, config=ALLOWED, wrapper="", daemon=None):
        """Starts as packaging/systemd/chronos.service.in does: the node is `daemon`, jobs are `nobody`."""
        before = ["setpriv", "--reuid", NODE.pw_name, "--regid", str(NODE.pw_gid), "--clear-groups", "--inh-caps", CAPABILITIES, "--ambient-caps",
                  CAPABILITIES, "--bounding-set", CAPABILITIES, "--no-new-privs", str(LAUNCHER), "--jobs-user", JOBS.pw_name, "--", *(daemon or ())]
        node = self.node(config, before, wrapper)
        for path in (node.work, node.data_dir):
            os.chown(path, NODE.pw_uid, NODE.pw_gid)
        return node

    def run_job(self, node, command, **options):
        job = node.create(name=f"job-{len(node.get('/api/v1/jobs').json['jobs'])}", schedule="@manually", executor="shell",
                          config={"command": command, **options})
        return node.ended(node.trigger(job["name"])["id"])

    def said(self, node, command, **options):
        run = self.run_job(node, command, **options)
        self.assertEqual(run["status"], "success", run)
        return run["output"].splitlines()

    def refused(self, node, why, **options):
        answer = node.post("/api/v1/jobs", {"name": "refused", "schedule": "@manually", "executor": "shell", "config": {"command": ":", **options}})
        self.problem(answer, 422, "INVALID", why)


class TeamUserTest(RunAsCase):
    def test_every_command_of_a_team_runs_as_its_user(self):
        node = self.service().start()
        mine = {"tags": {"team": "web"}}
        self.assertEqual(node.put("/api/v1/teams/web", {"user": "alice"}).status, 201)
        editor = {"Authorization": "Bearer " + node.post("/api/v1/tokens", {"name": "web", "role": "editor", **mine}).json["token"]}

        def who(job, **body):
            return node.ended(node.trigger(job, **body)["id"])["output"].strip()

        node.create(name="plain", schedule="@manually", command="id -un", **mine)
        node.create(name="own", schedule="@manually", command="id -un", user="bob", **mine)
        node.create(name="other", schedule="@manually", command="id -un")
        self.assertEqual([who("plain"), who("own"), who("other")], ["alice", "bob", JOBS.pw_name])
        self.assertEqual([who(job, config={"user": None}) for job in ("plain", "own")], ["alice", "alice"])
        tried = node.post("/api/v1/executors/shell/test", {"config": {"command": "id -un"}}, headers=editor)
        self.assertEqual(tried.json["output"], "alice\n")
        node.put("/api/v1/notifiers/note", {"executor": "shell", "config": {"command": f"id -un >{self.home}/note"}, **mine})
        node.post("/api/v1/notifiers/note/test")
        wait_for(lambda: (self.home / "note").exists() and (self.home / "note").read_text() == "alice\n", "the notifier's command")

        self.assertEqual(node.patch("/api/v1/jobs/other", mine).status, 200)
        self.assertEqual(who("other"), "alice")
        node.put("/api/v1/teams/web", {"user": "nobody-else"})
        run = node.ended(node.trigger("plain")["id"])
        self.assertEqual(run["status"], "failed")
        self.assertIn("allowed_users", run["error"])
        node.delete("/api/v1/teams/web")
        self.assertEqual(who("plain"), JOBS.pw_name)


class UserTest(RunAsCase):
    def expect_users(self, node):
        groups = f"{STAFF} {OTHERS}"
        self.assertEqual(self.said(node, WHO, user="alice"), [str(ALICE), str(STAFF), groups, str(self.home), f"{self.home} alice alice /bin/sh"])
        self.assertEqual(self.said(node, WHO, user=str(ALICE), group="others-of-test", cwd="/", env={"HOME": "/tmp"}),
                         [str(ALICE), str(OTHERS), f"{OTHERS} {STAFF}", "/", "/tmp alice alice /bin/sh"])
        self.assertEqual(self.said(node, "id -u; pwd; " + NO_CAPABILITY, user="bob"), [str(BOB), "/", "4"])  # allowed by number
        self.assertEqual(self.said(node, "echo x > /dev/stdout; echo y > file; stat -c %u file", user="alice"), ["x", str(ALICE)])
        node.create(name="beside", schedule="@manually", command="id -un", user="alice")
        self.assertEqual(node.ended(node.trigger("beside")["id"])["output"], "alice\n")
        self.refused(node, "\\\"nobody-else\\\" is not in executors.shell.allowed_users", user="nobody-else")
        self.refused(node, "\\\"games\\\" is not in executors.shell.allowed_users", user="games")
        self.refused(node, "there was no user \\\"ghost\\\" when this node read its configuration", user="ghost")
        self.refused(node, "\\\"alice\\\" is not in a group \\\"shadow\\\"", user="alice", group="shadow")

    def test_root(self):
        """Without a launcher, like cron."""
        node = self.node().start()
        self.expect_users(node)
        self.assertEqual(self.said(node, "id -u"), ["0"])
        self.assertEqual(self.said(node, "id -u; pwd", user="root"), ["0", pwd.getpwuid(0).pw_dir])

    def test_service(self):
        node = self.service().start()
        self.expect_users(node)
        self.assertEqual(self.said(node, "id -un"), [JOBS.pw_name])
        self.assertEqual(self.said(node, "id -un", user=JOBS.pw_name), [JOBS.pw_name])

    def test_root_of_the_service(self):
        """Root has no capabilities, and so cannot read protected files, also without the unit's NoNewPrivileges=."""
        for left_out in ((), ("--no-new-privs",)):
            node = self.service("executors: {shell: {allowed_users: [root]}}\n")
            node.arguments = [word for word in node.arguments if word not in left_out]
            node.start()
            self.assertEqual(self.said(node, "id -u; " + NO_CAPABILITY, user="root"), ["0", "4"])

    def test_the_list_of_the_launcher(self):
        node = self.node()
        line = [BUILD / "bin" / "chronos", *node.command()[-2:], "--print"]
        done = subprocess.run([*line, "executors.shell.allowed_users"], capture_output=True, text=True, check=True, env=node.full_environment())
        self.assertEqual(done.stdout, f"alice\n{BOB}\nghost\n")
        done = subprocess.run([*line, "executors.shell.defaults"], capture_output=True, text=True, check=True, env=node.full_environment())
        self.assertEqual(done.stdout, "")
        done = subprocess.run([*line, "auth.tokens_file"], capture_output=True, text=True, check=False, env=node.full_environment())
        self.assertEqual((done.returncode, "only options of executors" in done.stderr), (2, True))

    def test_end(self):
        """Processes of any user end with the run and with the node."""
        for start in (self.node, self.service):
            node = start().start()
            for way in ("cancel", "guardian", "kill"):
                node.create(name=way, schedule="@manually", executor="shell",
                            config={"command": f"sleep 1000 & echo $! $$ > {way}; mv {way} {way}.pids; wait", "user": "alice"},
                            on_node_loss="fail")
                run = node.trigger(way)
                pids = wait_for(lambda path=self.home / f"{way}.pids": path.exists() and path.read_text().split(), "the job to begin")
                if way == "cancel":
                    node.post(f"/api/v1/executions/{run['id']}/cancel")
                    self.assertEqual(node.ended(run["id"])["status"], "cancelled")
                elif way == "guardian":
                    os.kill(int(status_of(pids[1])["PPid"]), signal.SIGKILL)
                else:
                    node.crash()
                wait_for(lambda pids=pids: not any(os.path.exists(f"/proc/{pid}/cwd/.") for pid in pids), "its processes to end")

    def test_a_home_that_cannot_be_entered(self):
        """A command may delete the files in its working directory."""
        for start in (self.node, self.service):
            node = start().start()
            self.home.chmod(0)
            os.chown(self.home, 0, 0)
            run = self.run_job(node, "pwd", user="alice")
            self.assertEqual((run["status"], run["output"]), ("failed", ""), run)
            self.assertIn(f'cannot enter "{self.home}", the home of the user: Permission denied', run["error"])
            self.home.rmdir()
            self.assertIn("No such file or directory", self.run_job(node, "pwd", user="alice")["error"])
            self.assertEqual(self.said(node, "pwd", user="alice", cwd="/tmp"), ["/tmp"])

    def test_outputs_of_another_user(self):
        for node in self.service().start(), self.node().start():
            steps = Steps(node)
            for user in {}, {"user": "alice"}:
                command = 'echo "a=$(stat -c %a "$CHRONOS_OUTPUTS")" >>"$CHRONOS_OUTPUTS" && cat "$CHRONOS_OUTPUTS"'
                run = steps.run("shell", {"command": command, **user}, outputs=["a"])
                self.assertRegex(run.get("outputs", {}).get("a", ""), "^6[06]0$", run)  # with an ACL, the group shows its mask

    def test_a_script(self):
        """Only the job's user can read the file for the interpreter, even on a file system without access control lists."""
        hidden = "mount -t tmpfs -o mode=755 none /run && mkdir /run/chronos && mount -t %s -o mode=777 none /run/chronos &&"
        for kind in "tmpfs", "ramfs":
            node = self.service(wrapper=hidden % kind).start()
            node.work.chmod(0o777)
            script = f'#!/bin/sh\necho "$0" >{node.work}/path.new && mv {node.work}/path.new {node.work}/path\nuntil test -e {node.work}/gate; do sleep 0.05; done'
            node.create(name="script", schedule="@manually", executor="shell", config={"command": script, "user": "alice"})
            run = node.trigger("script")["id"]
            wait_for((node.work / "path").exists, "the script to start")
            path = (node.work / "path").read_text().strip()
            self.assertTrue(path.startswith("/run/chronos/"), path)

            enter = ["nsenter", "--mount", "--target", str(node.process.pid), "setpriv", "--regid", str(STAFF), "--clear-groups", "--reuid"]
            readers = [uid for uid in (ALICE, BOB, JOBS.pw_uid) if subprocess.run([*enter, str(uid), "cat", path], capture_output=True).returncode == 0]
            (node.work / "gate").touch()
            self.assertEqual((readers, node.ended(run)["status"]), ([ALICE], "success"), kind)

    def test_a_daemon_that_allows_itself_more(self):
        """The keeper has read the list before the daemon started. Here its list is empty, and the daemon's is not."""
        script = 'case "$*" in *--print*) ;; *) exec "$@" ;; esac'
        node = self.service(daemon=["/bin/sh", "-c", script, "sh"]).start()
        run = self.run_job(node, "id", user="alice")
        self.assertEqual((run["status"], "was not in executors.shell.allowed_users when the service started" in str(run)), ("failed", True), run)

    def test_without_the_right(self):
        node = self.node(before=["setpriv", "--reuid", NODE.pw_name, "--regid", str(NODE.pw_gid), "--clear-groups"])
        for path in (node.work, node.data_dir):
            os.chown(path, NODE.pw_uid, NODE.pw_gid)
        node.start()
        self.refused(node, "this node runs as daemon and may not start jobs as \\\"alice\\\"", user="alice")
        self.refused(node, f"nice: this node may not go below {os.nice(0)}", nice=os.nice(0) - 1)
        self.assertEqual(self.said(node, "id -un; nice", user="daemon", nice=19), ["daemon", "19"])

    def test_capabilities(self):
        """A capability of the service itself reaches no job."""
        given = "-all,+net_bind_service"
        node = self.node(before=["setpriv", "--reuid", NODE.pw_name, "--regid", str(NODE.pw_gid), "--clear-groups", "--inh-caps", given,
                                 "--ambient-caps", given])
        for path in (node.work, node.data_dir):
            os.chown(path, NODE.pw_uid, NODE.pw_gid)
        self.assertEqual(self.said(node.start(), NO_CAPABILITY), ["4"])


class LimitsTest(RunAsCase):
    def test_as_started(self):
        """Jobs do not get the changes that the daemon makes to its own process."""
        node = self.node(wrapper="umask 027; ulimit -Sn 1000; trap '' HUP;").start()
        hup = 1 << signal.SIGHUP - 1
        said = self.said(node, "umask; ulimit -Sn; ulimit -Hn; grep -E '^Sig(Blk|Ign)' /proc/self/status | cut -f2")
        self.assertEqual(said, ["0027", "1000", str(resource.getrlimit(resource.RLIMIT_NOFILE)[1]), "0" * 16, f"{hup:016x}"])

    def test_limits(self):
        node = self.node().start()
        self.assertEqual(self.said(node, "ulimit -n; nice", nice=5, limits={"open_files": 50}), ["50", "5"])
        forks = "exec sh -c \"trap 'kill 0' EXIT; for i in 1 2 3 4 5 6 7 8; do sleep 600 & done\""  # bash would wait for a free place
        run = self.run_job(node, forks, user="alice", limits={"processes": 4})
        self.assertIn("fork", run["output"], run)
        run = self.run_job(node, "while :; do :; done", limits={"cpu": "1s"})
        self.assertEqual(run["status"], "failed", run)
        run = self.run_job(node, "python3 -c 'x = bytearray(1 << 30)'", limits={"memory": "100MiB"})
        self.assertEqual(run["status"], "failed", run)

    def test_above_the_hard_limit(self):
        node = self.node(before=["setpriv", "--bounding-set", "-sys_resource"], wrapper="ulimit -n 5000;").start()
        self.refused(node, "limits.open_files: is above the hard limit of this node, 5000", limits={"open_files": 5001})
        self.assertEqual(self.said(node, "ulimit -n", limits={"open_files": 5000}), ["5000"])

    def test_defaults(self):
        config = ("executors:\n  shell:\n    allowed_users: [alice, bob]\n    defaults:\n      user: alice\n      group: others-of-test\n      nice: 4\n"
                  "      umask: \"007\"\n      cwd: /tmp\n      limits: {open_files: 77}\n")
        node = self.node(config).start()
        what = "id -u; id -g; nice; umask; pwd; ulimit -n"
        self.assertIn("jobs run as the user alice", node.log())
        self.assertEqual(self.said(node, what), [str(ALICE), str(OTHERS), "4", "0007", "/tmp", "77"])
        self.assertEqual(self.said(node, what, user="bob", nice=5, umask="022", cwd="/", limits={"open_files": 78}),
                         [str(BOB), str(STAFF), "5", "0022", "/", "78"])
        self.refused(node, "\\\"root\\\" is not in executors.shell.allowed_users", user="root")

    def test_defaults_that_no_job_could_have(self):
        node = self.node("executors: {shell: {defaults: {user: alice}}}\n").spawn()
        self.assertNotEqual(node.wait_exit(), 0)
        self.assertIn('executors.shell.defaults.user: "alice" is not in executors.shell.allowed_users', node.log())


if __name__ == "__main__":
    unittest.main()
