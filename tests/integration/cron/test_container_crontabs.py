# ctest: tier=ci once sanitized
"""chronos --jobs in place of a container's cron: users, zones, the log, edits, the stop, the port, and validate."""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import unittest

from support.clock import Clock
from support.file_node import FileNode, isolate
from support.harness import BUILD, Receiver, TestCase, instant, wait_for
from support.members import free_port

JOBS = "/api/v1/jobs"
RARE = "0 0 29 2 *"
ZONES = "/usr/share/zoneinfo"


@unittest.skipUnless(isolate(), "needs root, for namespaces")
class Case(TestCase):
    def make(self, *arguments, files=None, **more):
        node = FileNode(*arguments, **more)
        self.addCleanup(node.close)
        for name, text in (files or {}).items():
            (node.work / name).parent.mkdir(exist_ok=True)
            (node.work / name).write_text(text)
        os.mkfifo(node.work / "gate")
        return node

    def logged(self, node, pattern):
        return wait_for(lambda: re.search(pattern, node.log()), pattern)


class Alerts(Case):
    def test_a_line_has_the_rules_of_crontab_lines(self):
        hook = self.enterContext(Receiver())
        alerts = f"""notifiers: [{{name: all, webhook: "{hook.url}", "on": [failed, success], output: true, group_wait: 0s}}]
jobs: [{{name: plain, schedule: "@manually", command: echo hi}}]"""
        node = self.make(f"{RARE} echo Access denied\n{RARE} cat text; echo error: bad; exit 1\n", files={"alerts.yaml": alerts},
                         arguments=["--jobs", "alerts.yaml"]).start()
        for count, (job, text) in enumerate((("plain", ""), ("echo", ""), ("cat", "odd\n"), ("cat", "late\n")), 1):
            (node.work / "text").write_text(text)
            node.output(job)
            wait_for(lambda count=count: len(hook.received) == count, "the message")
        self.assertRegex("\n".join(json.loads(request[-1])["subject"] for request in hook.received),
                         r"^plain succeeded\n(\S+): echo\S+ printed: Access denied\n\1: cat\S+ failed: error: bad\n\1: cat.* another way.*: late$")


class Users(Case):
    def test_a_line_runs_as_its_user_and_gives_the_api_no_rights(self):
        own = f"{RARE} root printenv APP\n"
        node = self.make(own, environment={"APP": "shop"}).start()
        node.reload(f"{RARE} daemon echo $LOGNAME $PATH $PWD $APP && id -un\n" + own)
        [line] = (job["name"] for job in node.jobs() if job["tags"])
        self.assertEqual((node.output(line), node.output("printenv")), ("daemon /usr/bin:/bin /usr/sbin\ndaemon\n", "shop\n"))

        job = node.job(line)
        self.assertIn("can start", node.ctl("job", "check", job["name"]))
        (node.work / "line.json").write_text(node.ctl("job", "get", line, "-o", "json"))
        self.assertIn("daemon /usr/bin:/bin", node.ctl("job", "try", node.work / "line.json", "--yes"))
        for action in ("disable", "enable"):
            node.ctl("job", action, job["name"])
        other = {"name": "other", "schedule": "@manually", "command": "id", "user": "daemon", "tags": job["tags"]}
        for answer in (node.post(JOBS, other), node.post(JOBS + ":try", {**other, "name": job["name"]})):
            self.assertIn("allowed_users", str(answer.json))

    def test_without_root_the_column_needs_its_option(self):
        node = self.make(f"PATH=/missing\n{RARE} nobody /usr/bin/id -un\n").start()
        self.assertEqual(node.job("")["config"]["command"], "nobody /usr/bin/id -un")
        node.arguments.append(self.logged(node, r"nobody is a user and no program.* add ([\w-]+)")[1])
        node.stop()
        self.assertEqual(node.start().output("id"), "nobody\n")

    def test_a_reload_does_not_lose_the_column(self):
        node = self.make(f"{RARE} root true\n{RARE} bin whoami\n").start()
        self.logged(node, "jobs file applied")
        for line in (1, 2):
            node.hang_up("\n" * (line - 1) + f"{RARE} bin whoami\n")
            option = self.logged(node, rf"jobs stay.*crontab:{line}: no line names root.* with ([\w-]+)")[1]
        self.assertEqual(node.output("whoami"), "bin\n")
        node.reload(f"{RARE} date\n")
        node.stop()
        node.write(f"{RARE} bin whoami\n")
        node.arguments.append(option)
        self.assertEqual(node.start().output("whoami"), "bin\n")

    def test_root_is_not_the_default_user(self):
        node = self.make(f"{RARE} root id -un\n", config="executors: {shell: {allowed_users: [daemon], defaults: {user: daemon}}}\n")
        self.assertEqual(node.start().output("id"), "root\n")


class Owners(Case):
    def image(self, files, *arguments):
        """The files lie over /etc and /var/spool."""
        node = self.make(None, arguments=arguments, environment={"APP": "shop", "SHELL": None})
        for name in ("etc", "var/spool/cron"):
            (node.work / name).mkdir(parents=True)
        for name, text in files.items():
            (node.work / name).parent.mkdir(exist_ok=True)
            (node.work / name).write_text(text)
        node.prefix = ["unshare", "--mount", "sh", "-ec", 'mount -t overlay -o lowerdir=etc:/etc none /etc; mount --bind var/spool /var/spool; exec "$@"', "sh"]
        return node

    def test_only_the_directories_of_cron_name_a_user(self):
        places = ("etc/crontabs/daemon", "var/spool/cron/crontabs/bin", "etc/other/daemon", "etc/crontabs/stranger")
        files = {place: f"ROW={row}\n{RARE} echo $(id -un) $PWD $APP\n" for row, place in enumerate(places)}
        node = self.image(files, "--jobs=/etc/./crontabs/", "--jobs=var/spool/cron", "--jobs=/etc/other").start()
        outputs = {job["config"]["env"]["ROW"]: node.ended(node.trigger(job["name"])["id"])["output"].strip() for job in node.jobs()}
        as_released = f"root {node.work} shop"
        self.assertEqual(outputs, {"0": "daemon /usr/sbin shop", "1": f"bin {os.path.realpath('/bin')}", "2": as_released, "3": as_released})
        self.logged(node, "stranger.*no user has the name")

    def test_a_user_without_a_home(self):
        files = {"etc/passwd": "root:x:0:0::/root:/bin/sh\napp:x:1234:1234::/gone:/bin/false\n",
                 "etc/crontabs/app": f"{RARE} pwd\n", "etc/cron.d/app": "@reboot app id\n"}
        node = self.image(files, "--jobs=/etc/crontabs", "--jobs=/etc/cron.d/app", "--user-column").start()
        self.assertEqual(node.output("pwd"), "/\n")
        self.logged(node, "the lines start in /")
        self.logged(node, "cannot enter the home directory of ..app")

    def test_a_periodic_script_that_is_not_executable(self):
        files = {"etc/periodic/README": "", "etc/periodic/daily/README": "text\n", "etc/periodic/daily/save": "#!/bin/sh\n",
                 "etc/crontabs/root": f"{RARE} run-parts /etc/periodic/daily\n"}
        self.logged(self.image(files, "--jobs=/etc/crontabs").start(), "a job cannot start.*daily/save is not executable")

    def test_validate_knows_the_tilde(self):
        node = self.make(f"{RARE} id\n", files={"a.yaml": "{name: a, schedule: '@daily', command: ./gone, cwd: '~'}"}).start()
        self.assertIn("/root/gone does not exist", node.ctl("validate", "--jobs", node.work / "a.yaml"))

    def test_a_column_chooses_no_other_user(self):
        node = self.image({"etc/crontabs/bin": f"#!/bin/sh\n{RARE} root id\n{RARE} bin whoami\n"}, "--jobs=/etc/crontabs", "--user-column").start()
        self.assertEqual({job["config"]["command"]: job["config"]["user"] for job in node.jobs()}, {"root id": "bin", "whoami": "bin"})
        self.logged(node, "root is a user and no program; the name of this file")

    def test_loading_names_the_differences_from_busybox(self):
        same = ["*/5 8-22/2 2-31/2 */2 mon-fri date +%F # a comment", "0 0 * * 1-7 date", "@daily echo '#'"]
        other = ["PATH=/usr/bin", "A=1", "0 0 */2 * * date", "0 0 * * 7 date", "5/10 * * * * date", "0 0 L * * date", "0 0 1 * 0-6 date", f"{RARE} echo 'a #b'", f"{RARE} rm ./a"]
        node = self.image({"etc/crontabs/root": "\n".join(["SHELL=/bin/sh", *other, *same, ""])}, "--jobs=/etc/crontabs", "--dialect=supercronic").start()
        warned = re.findall(r"line=(\d+) .*(?:BusyBox|start it in HOME)", node.log())
        self.assertEqual(warned, [str(row + 2) for row in range(len(other))])

    def restart_as_advised(self, node, pattern):
        node.arguments += self.logged(node, pattern + r".* use (--dialect \w+)")[1].split()
        node.stop()
        self.assertNotIn("BusyBox", node.start().log())

    def test_scripts_of_root_start_in_another_directory(self):
        scripts = ["run-parts /etc/daily", "/etc/daily/save", "save", "sh /etc/daily/save", "flock /etc/daily save", "php -f /etc/daily/save"]
        others = ["cd /etc && save", "cd $APP; save", "/bin/date", "cat /etc/daily/save"]
        path = "/etc/daily:/usr/bin:/bin"
        files = {"etc/daily/save": "#!/bin/sh\npwd\n", "etc/crontabs/root": f"PATH={path}\n" + "".join(f"{RARE} {line}\n" for line in scripts + others)}
        node = self.image(files, "--jobs=/etc/crontabs")
        (node.work / "etc/daily/save").chmod(0o755)
        node.environment["PATH"] = path
        [name] = (job["name"] for job in node.start().jobs() if job["config"]["command"] == scripts[0])
        self.assertEqual(re.findall(r"line=(\d+) .*BusyBox", node.log()), [str(row + 2) for row in range(len(scripts))])
        self.assertEqual(node.output(name), f"{node.work}\n")
        self.restart_as_advised(node, "in the home directory")
        self.assertEqual(node.output(name), "/root\n")

    def test_busybox_in_a_debian_image(self):
        lines = ["tool", "cd / && date && tool", ". /etc/profile; date; tool", "PATH=/etc/local; /bin/date; tool", "missing"]
        files = {"etc/local/tool": "#!/bin/sh\necho $(id -un) $PWD $APP\n", "etc/column": f"{RARE} root id\n{RARE} bin date; tool\n",
                 "var/spool/cron/crontabs/daemon": "".join(f"{RARE} {line}\n" for line in lines)}
        node = self.image(files, "--jobs=/var/spool/cron/crontabs", "--jobs=/etc/column")
        (node.work / "etc/local/tool").chmod(0o755)
        node.environment["PATH"] = "/etc/local:/usr/bin:/bin"
        [name] = (job["name"] for job in node.start().jobs() if job["config"]["command"] == "tool")
        self.assertEqual(re.findall(r'line=(\d+) .*leads to /etc/local/tool.* (\w+)"', node.log()), [("1", "busybox"), ("2", "busybox"), ("2", "path")])
        self.assertIn("not found", node.output(name))
        node.arguments.pop()
        self.restart_as_advised(node, "only the container's PATH")
        self.assertEqual(node.output(name), "daemon /usr/sbin shop\n")

    def test_the_dialect_of_busybox_in_any_file(self):
        files = {"etc/passwd": "root:x:0:0::/gone:/bin/sh\n", "etc/daemon": f"A=1\n{RARE} echo $(id -un) $PWD $A%\nA=2\n"}
        node = self.image(files, "--jobs=/etc/daemon", "--dialect=busybox").start()
        self.assertEqual((node.output(""), node.job("")["concurrency"]), ("root / 1%\n", "forbid"))
        self.logged(node, "the lines start in /")

    def test_busybox_replaces_the_home_of_the_container(self):
        node = self.image({"etc/crontabs/root": f"{RARE} echo ~ $PWD\n"}, "--jobs=/etc/crontabs", "--dialect=busybox")
        node.environment["HOME"] = "/tmp"
        self.assertEqual(node.start().output(""), "/root /root\n")

    def test_a_zone_that_only_musl_finds(self):
        node = self.image({"etc/zoneinfo/Island": "", "etc/crontabs/root": "0 3 1 7 * date\n"}, "--jobs=/etc/crontabs")
        shutil.copy(f"{ZONES}/Asia/Tokyo", node.work / "etc/zoneinfo/Island")
        node.environment["TZ"] = "Island"
        node.environment.update([self.logged(node.start(), r"use UTC; set (\w+)=([\w/]+)").groups()])
        node.stop()
        self.assertEqual(node.start().job("date")["next_run"][11:16], "18:00")


class Reboot(Case):
    def test_once_for_each_start(self):
        def runs():
            return len(node.executions(name))

        text = "@reboot cat gate\n@reboot echo last\n"
        node = self.make(text).start()
        self.logged(node, "text=last")
        self.assertNotIn("check the jobs file", node.log())
        name = node.job("cat")["name"]
        node.reload("@reboot date\n" + text)
        node.reload("@reboot date\n" + text)
        self.assertEqual((runs(), node.executions(node.job("date")["name"])), (1, []))

        node.crash()
        node.start()
        wait_for(lambda: runs() == 2 and node.executions(name)[0]["status"] == "running", "the second run")
        (node.work / "gate").write_text("")
        node.ctl("job", "disable", name)
        node.stop()
        self.logged(node.start(), "@reboot is skipped.*disabled")
        self.assertEqual(runs(), 2)

    def test_a_cluster_skips_only_that_line(self):
        rest = f"{RARE} echo other\n"
        first = self.make("@reboot date\n" + rest, environment={"CHRONOS_CLUSTER_NODE_ID": "a"}).start()
        self.logged(first, "run ended")
        token = first.ctl("node", "token", "create", "--address", f"127.0.0.1:{free_port('127.0.0.1')}", "-o", "name").split()[-1]
        second = self.make("@reboot date\n" + rest, arguments=["--join-token", token], environment={"CHRONOS_CLUSTER_NODE_ID": "b"},
                           config=f"cluster: {{raft: {{address: '127.0.0.1:{free_port('127.0.0.1')}'}}}}\n").start()
        wait_for(lambda: ["crontab:1: a cluster skips @reboot" in problem for problem in first.file_problems()] == [True, True], "the problems")
        self.assertEqual((second.output("echo"), len(first.executions(first.job("date")["name"]))), ("other\n", 1))
        for node in (first, second):
            node.hang_up(rest)
        wait_for(lambda: not first.file_problems(), "the end of the problems")


class Zones(Case):
    def test_a_line_follows_date(self):
        def image(localtime):
            return f"mkdir etc; cp /etc/passwd /etc/ld.so.cache etc; echo Etc/UTC >etc/timezone; {localtime} etc/localtime; mount --bind etc /etc"

        copied = image(f"cp {ZONES}/Asia/Tokyo")
        mounted = image(f"ln -s {ZONES}/Etc/UTC") + f"; mount --bind {ZONES}/Asia/Tokyo /etc/localtime"
        no_tzdata = f"mount -t tmpfs none {ZONES}"
        for variable, mounts, utc in ((None, mounted, "18:00"), (None, copied, "18:00"), (None, f"{copied}; {no_tzdata}", "18:00"),
                                      ("CST-8", ":", "19:00"), ("CET-1CEST,M3.5.0,M10.5.0/3", no_tzdata, "01:00"), ("UTC0", copied, "03:00"),
                                      (f":{ZONES}/Asia/Kolkata", ":", "21:30"), ("Asia/Tokyo", no_tzdata, "03:00"), ("CET-1CEST", ":", "01:00")):
            with self.subTest(variable=variable, mounts=mounts):
                node = self.make("0 3 1 7 * date\n", environment={"TZ": variable})
                node.prefix = ["unshare", "--mount", "sh", "-ec", mounts + '; exec "$@"', "sh"]
                self.assertEqual(node.start().job("date")["next_run"][11:16], utc)
                self.assertEqual("TZ names no installed" in node.log(), variable == "Asia/Tokyo")
                node.stop()

    def test_yaml_follows_the_zone_of_the_container(self):
        node = self.make(f"name: a\nschedule: '{RARE}'\ncommand: date\n", "a.yaml", environment={"TZ": "Asia/Tokyo"}).start()
        self.assertEqual(node.job("a")["timezone"], "Asia/Tokyo")


class Log(Case):
    def test_scripts_that_cannot_start(self):
        faults = {"absent": "does not exist", "plain": "is not executable", "windows": "has Windows line endings", "read": "has Windows line endings"}
        node = self.make("".join(f"* * * * * {start}\n" for start in ("./good", "./absent", "./plain", "./windows", "sh read")),
                         files={"good": "#!/bin/sh\n", "plain": "#!/bin/sh\n", "windows": "#!/bin/sh\r\n", "read": "date\r\n"})
        for name in ("good", "windows"):
            (node.work / name).chmod(0o755)
        notes = subprocess.run([BUILD / "bin/chronosctl", "validate", "--fail-on", "advice", "crontab"], cwd=node.work, text=True, check=True,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        self.assertEqual(len(node.start().jobs()), 5)
        for name, fault in faults.items():
            self.assertRegex(notes, f"note: .*/{name} {fault}")
            self.logged(node, f"a job cannot start.*/{name} {fault}")
        self.assertNotIn("/good ", notes + node.log())

    def test_the_error_and_the_warning_of_a_webhook(self):
        receiver = self.enterContext(Receiver(lambda path, nth: (200, {"Content-Type": "application/json"}, b'{"status":"error"}')))
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        webhooks = {"refused": 'url: "http://127.0.0.1:9/hush?key=hush"', "doubted": f'url: "{receiver.url}"',
                    "hangs": f'url: "https://127.0.0.1:{silent.getsockname()[1]}/hush", connect_timeout: 100ms'}
        text = "jobs:\n" + "".join(f'- {{name: {name}, schedule: "{RARE}", webhook: {{{options}}}}}\n' for name, options in webhooks.items())
        node = self.make(text, name="jobs.yaml", environment={"https_proxy": "http://me:hush@127.0.0.1:9"}).start()
        self.logged(node, "jobs file applied")
        for name in webhooks:
            node.trigger(name)
        self.logged(node, "run ended +job=refused .*error=.*Connection refused.*CHRONOS_EXECUTORS_HTTP_PROXY")
        self.logged(node, "run ended +job=hangs status=timeout .*error=.*CHRONOS_EXECUTORS_HTTP_PROXY")
        self.logged(node, "run ended +job=doubted status=success .*warning=")
        self.assertNotIn("hush", node.log())

    def test_an_edit_over_the_due_time(self):
        clock = self.enterContext(Clock(instant("2031-01-01T02:00:00Z")))
        node = self.make("0 3 * * * echo keep 7\n0 3 * * * date\n0 9 * * * id -u\n0 3 * * * pwd\n", clock=clock, arguments=["--dialect", "cron"]).start()
        node.stop()
        node.write("0 3 * * * echo keep 14\n0 3 * * * date\n0 9 * * * id -g\n0 1 * * * pwd\n")
        clock.set(instant("2031-01-01T03:01:00Z"))
        self.logged(node.start(), "run ended +job=date")
        self.logged(node, "run ended +job=pwd")
        missed = dict(re.findall(r'due time missed.* job=([a-z]+).* due=2031-01-01T03:00.*"chronosctl (.*)"', node.log()))
        self.assertEqual((set(missed), node.log().count("due time missed")), ({"echo"}, 1))
        node.ctl(*missed["echo"].split())
        self.logged(node, 'text="keep 14"')

    def test_the_log_says_where_a_strict_command_has_stopped(self):
        files = {"jobs/a.yaml": "{name: a, schedule: '@manually', command: 'false | cat; echo b'}\n"}
        node = self.make(None, files=files, arguments=["--jobs=jobs"]).start()
        node.output("a")
        self.logged(node, 'run ended +job=a status=failed .*error="false exited with 1; the command after it did not run')

    def test_jobs_skipped_files_and_results(self):
        files = {"jobs/a": f"{RARE} date\n", "jobs/named.txt": f"{RARE} false\n", "jobs/Backup": f"A=1\n{RARE} id\n", "jobs/README": "Jobs\n",
                 "jobs/.old": "", "jobs/run": "#!/bin/sh\n"}
        node = self.make(None, files=files, arguments=["--jobs=jobs", "--jobs=jobs/named.txt", "--jobs=./jobs/a"]).start()
        self.assertEqual(len(node.jobs()), 2)
        self.assertEqual(re.findall(r"file skipped +file=jobs/(\S+)", node.log()), [".old", "README", "run"])
        self.assertEqual(re.findall(r"WARN.*file=jobs/(\S+).*skipped", node.log()), ["Backup"])
        self.logged(node, r'job loaded +name=date\S+ schedule="0 0 29 2 \*" timezone=UTC next_run=\d+-02-29T00:00\S+ file=jobs/a:1')
        node.output("date")
        node.output("false")
        self.logged(node, r"run ended +job=date\S+ status=success")
        self.logged(node, r"run ended +job=false\S+ status=failed reason=.*code 1")
        self.logged(node, r"run failed +job=false\S+ .*exit_code=1")

        (node.work / "jobs/new.txt").write_text(f"{RARE} id\n")
        self.logged(node, 'file=jobs/new.txt reason="this crontab is skipped')
        self.assertEqual(node.log().count("file=jobs/Backup"), 1)
        self.assertNotIn("line=0", node.log())

    def test_a_waiting_run_skips_due_times_and_ends_with_its_line(self):
        node = self.make(f"{RARE} sh send 1\n", files={"send": "echo $1 >>events; [ $1 != 1 ] || cat gate\n"}).start()
        self.logged(node, "jobs file applied")
        first = node.trigger(node.job("")["name"])
        wait_for((node.work / "events").exists, "the first run")

        def edit(schedule, command):
            node.reload(f"{schedule} {command}\n")
            return next(job["name"] for job in node.jobs() if job["config"].get("command") == command)

        name = edit("* * * * * * *", "sh send 2")
        self.logged(node, f"run skipped +job={name} .*previous run")
        self.assertIn(" 1 running", node.ctl("status"))
        triggered = node.trigger(edit(RARE, "sh send 3"))
        self.logged(node, f"job={name} .*disabled")
        wait_for(lambda: node.execution(triggered["id"]).get("reason") == "overlap", "the wait")
        node.reload("# nothing\n")
        self.assertEqual(node.ended(triggered["id"])["status"], "cancelled")
        (node.work / "gate").write_text("")
        node.ended(first["id"])
        node.stop()
        self.assertEqual((node.work / "events").read_text(), "1\n")

    def test_a_line_that_is_edited_twice_waits_and_others_do_not(self):
        def text(batch):
            return f"{RARE} sh send --batch {batch}\n"

        node = self.make(text(1), files={"send": "echo start $2 >>events; [ $2 != 1 ] || cat gate; echo end $2 >>events\n"}).start()
        node.trigger(node.job("")["name"])
        wait_for((node.work / "events").exists, "the first run")
        node.reload(text(2))
        node.reload(f"{RARE} echo other\n" + text(3))
        [edited] = (job for job in node.jobs() if job["config"]["command"].endswith("--batch 3"))
        run = node.trigger(edited["name"])
        self.logged(node, "an edited line waits")
        self.assertEqual(node.output("echo"), "other\n")
        (node.work / "gate").write_text("")
        node.ended(run["id"])
        self.assertEqual((node.work / "events").read_text(), "start 1\nend 1\nstart 3\nend 3\n")


class Stop(Case):
    def stopping(self, url, **more):
        files = {"alerts.yaml": f"notifiers: [{{name: ops, webhook: '{url}', group_wait: 1h}}]\n"}
        self.clock = self.enterContext(Clock(instant("2031-01-01T03:00:00Z")))
        node = self.make(f"{RARE} echo began; cat gate; exit 3\n30 3 * * * touch due\n", files=files, arguments=["--jobs", "alerts.yaml"],
                         clock=self.clock, **more).start()
        [job] = (job for job in node.jobs() if job["schedule"] == RARE)
        node.trigger(job["name"])
        self.logged(node, "text=began")
        node.process.send_signal(signal.SIGTERM)
        self.logged(node, "waiting for runs")
        self.assertEqual(node.get("/ready").status, 503)  # the node has read its clock for the stop
        return node

    def test_a_failure_is_sent_and_no_run_starts(self):
        receiver = self.enterContext(Receiver())
        node = self.stopping(receiver.url)
        self.clock.step(31 * 60)
        (node.work / "gate").write_text("")
        self.assertEqual(node.wait_exit(), 0)
        self.assertIn(b"exited with code 3", b"".join(request[3] for request in receiver.received))
        self.assertFalse((node.work / "due").exists())

    def test_a_second_signal_reaches_the_script(self):
        receiver = self.enterContext(Receiver())
        files = {"alerts.yaml": f"notifiers: [{{name: ops, webhook: '{receiver.url}'}}]\n"}
        for number, arguments in ((signal.SIGQUIT, []), (signal.SIGTERM, ["--jobs", "alerts.yaml"])):
            node = self.make(f"{RARE} trap 'echo cleaned; exit 0' TERM; echo began; cat gate & wait\n", files=files, arguments=arguments).start()
            run = node.trigger(node.job("")["name"])
            self.logged(node, "text=began")
            node.process.send_signal(number)
            self.logged(node, "waiting for runs.*server.shutdown_timeout")
            self.logged(node, f"unfinished run at the stop.*job={run['job_name']}")
            node.process.send_signal(number)
            self.assertEqual(node.wait_exit(), 1)
            self.assertIn("text=cleaned", node.log())
            self.assertNotEqual(node.start().ended(run["id"])["status"], "success")
            self.assertEqual(len(node.get("/api/v1/problems").json["problems"]), 1)
        self.assertTrue(receiver.received)

    def test_neither_a_run_nor_a_receiver_holds_it_for_ever(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        node = self.stopping(f"http://127.0.0.1:{silent.getsockname()[1]}/", environment={"CHRONOS_SERVER_SHUTDOWN_TIMEOUT": "10m"})
        self.clock.step(601)
        self.logged(node, "sending the waiting alerts")
        self.assertEqual(node.wait_exit(), 0)
        self.assertRegex(node.log(), "alerts are not delivered.* notifier=ops")


class Guest(Case):
    def test_the_application_has_the_port(self):
        self.enterContext(socket.create_server(("127.0.0.1", 8080)))
        node = self.make(f"{RARE} echo one\n", environment={"CHRONOS_SERVER_HTTP_ADDRESS": None}).start()
        self.assertIn("echo", node.ctl("job", "list", names_server=False))
        advice = self.logged(node, r"default port is not available.*?add (\S+) (\w+)").groups()
        node.stop()

        node = self.make(f"{RARE} echo one\n", arguments=advice).start()
        self.assertEqual(node.output("echo"), "one\n")
        self.assertNotRegex(node.log(), "default port|sign-in")
        with open("/proc/net/tcp") as table:
            self.assertEqual(table.read().count(":0000 0A "), 1)
        self.assertEqual(self.make("# none\n", arguments=["--http-address", "127.0.0.1:8080"]).spawn().wait_exit(), 1)

    def test_variables_of_the_image(self):
        names = ["CHRONOS_VERSION", "CHRONOS_URL", "CHRONOS_SHA256", "CHRONOS_HOME"]
        node = self.make("# none\n", environment=dict.fromkeys(names, "1")).start()
        self.assertEqual(re.findall(r"warning: (\w+): unknown", node.log()), names)
        self.assertIn("the files have no jobs", node.log())
        for text, name in (("# none\n", "CHRONOS_LOGING_LEVEL"), ("# none\n", "CHRONOS_AUTH_SOMETHING_ELSE"), (None, "CHRONOS_VERSION")):
            self.assertEqual(self.make(text, environment={name: "1"}).spawn().wait_exit(), 78, name)

    def test_a_variable_without_its_section(self):
        for name in ("DATA_DIR", "TIMEZONE"):
            node = self.make("# none\n", environment={f"CHRONOS_{name}": "UTC"})
            self.assertEqual(node.spawn().wait_exit(), 78)
            self.logged(node, rf'did you mean "CHRONOS_\w+_{name}"')

    def test_validate(self):
        yaml = "{name: a, schedule: '@daily', command: 'backup || echo failed'}\n"
        files = {"good": "A=1\n* * * * * root psql $DATABASE_URL\n", "percent": "* * * * * date +\\%F\n", "zone": "CRON_TZ=Mars\n@daily date\n",
                 "bare": "* * * * * root\n", "later": "@daily date\nA=1\n",
                 "user": "@daily nobody date\n", "yaml": yaml, "jobs/a.yaml": yaml, "jobs/crontab": "#\n61 * * * * date\n", "only/a": "@daily date\n"}
        work = self.make(None, files=files).work
        for words, code, wanted in (("good --fail-on warning", 0, ""), ("percent", 1, "percent:1.*--dialect busybox"),
                                    ("percent --dialect busybox", 0, ""), ("percent --dialect cron", 0, ""),
                                    ("later", 1, "later:1.*--dialect busybox"), ("later --dialect busybox", 0, ""),
                                    ("zone", 1, "zone:2.*Mars"), ("user", 0, "--user-column"), ("user --user-column --fail-on warning", 0, ""),
                                    ("yaml", 0, "or_hides_failure"), ("jobs/a.yaml --jobs --fail-on advice", 1, ""), ("only", 0, ""),
                                    ("bare", 1, "bare:1.*no command"), ("user", 0, r"\A[^`]*add --user-column to --jobs[^`]*\Z"),
                                    ("jobs", 0, "add --jobs"), ("jobs --jobs", 1, "jobs/crontab:2.*61")):
            done = subprocess.run([BUILD / "bin/chronosctl", "validate", *words.split()], cwd=work, env={**os.environ, "TZ": "UTC"}, text=True,
                                  check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.assertEqual((done.returncode, bool(re.search(wanted, done.stdout))), (code, True), (words, done.stdout))


if __name__ == "__main__":
    unittest.main()
