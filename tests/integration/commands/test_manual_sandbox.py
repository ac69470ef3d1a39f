# ctest: tier=ci once release
"""The sandbox of the service explains itself, and the recipe for a crontab in docs/guides/leaving-cron.md works as written (manual.py)."""
import json
import re
import shlex
import unittest

from support.harness import wait_for
from support.manual import ManualCase, Page

RUN_FAILED = 4
RECIPE, SECURITY = Page("guides/leaving-cron.md"), Page("operation/security.md")
BACKUP = "tar czf /var/backups/etc.tgz -C /etc passwd"  # with /etc/passwd, two processes of tar mix their messages
REMEDY = "sudo chronos-setup allow-user root"
SUDO = 'sudo() { "$@"; }\n'  # the shell is root's, and the machine may lack sudo
TOLD = "/var/lib/chronos-jobs/told"
MACHINE = """
rm -f /etc/cron.d/*  # this host has no database of packages, which would claim them
mkdir -p /home /var/spool/cron/crontabs; useradd -m ann; install -d -o root -m 755 /var/backups
printf '#!/bin/sh\\necho once >>done\\n' | install -o ann /dev/stdin /home/ann/work
echo '0 0 1 1 * ~/work >/tmp/work.log' | crontab -u ann -
"""


class Sandbox(ManualCase):
    def warnings(self, command, **more):
        job = {"name": "a", "schedule": "@manually", "command": command, **more}
        answer = self.host.request("POST", "/api/v1/jobs?dry_run=true", job)
        self.assertLess(answer.status, 300, answer)
        return " ".join(answer.json.get("warnings", []))

    def error(self, command, **more):
        return self.host.request("POST", "/api/v1/executors/shell/test", {"config": {"command": command, **more}}).json["error"]

    def restart(self, command="systemctl daemon-reload; systemctl restart chronos"):
        self.host.shell(command)
        wait_for(self.host.is_ready, "the node to be ready")

    def check_warnings(self):
        self.assertIn("sudo needs rights", self.warnings("sudo true"))
        self.assertIn("mail calls sendmail", self.warnings("df | mail root"))
        self.assertIn("a /tmp of their own", self.warnings("date >/tmp/now"))
        self.assertRegex(self.warnings("true", user="ann"), "hides /home/ann from its jobs; .* allow-user ann$")
        self.assertIn("hides /home/ann/app", self.warnings("true", cwd="/home/ann/app"))
        self.assertIn("hides /home/ann/bin", self.warnings("true", env={"PATH": "/bin:/home/ann/bin"}))
        self.assertEqual(self.warnings("true", user="ann", cwd="/"), "")
        self.assertEqual(self.warnings("df / >/dev/null 2>/var/lib/chronos-jobs/log"), "")
        self.assertEqual(self.warnings(BACKUP, placement={"tags": {"host": "other"}}), "")

    def check_errors(self):
        self.assertIn("hides /home/ann/work", self.error("/home/ann/work"))
        self.assertIn("hides /home from", self.error("cat /home/$(echo ann)/work"))
        self.assertIn("allow-user ann", self.error("true", user="ann"))
        self.assertRegex(self.error("cat /etc/shadow"), f'permission was denied, and the job ran as user chronos-jobs; .*"user: root".*{REMEDY}$')
        self.assertIn("ran as user ann", self.error("cat /etc/shadow", user="ann", cwd="/"))
        self.assertIn(REMEDY, self.error("cd /var/backups && tar czf a.tgz -C /etc passwd"))
        # SANDBOX_OUTPUT_LINES and SANDBOX_OUTPUT_BYTES
        self.assertIn("sandbox", self.error("touch /srv/x || seq 9; false"))
        self.assertNotIn("sandbox", self.error("touch /srv/x || seq 10; false"))
        self.assertNotIn("sandbox", self.error("touch /srv/x || printf %4096s x; false"))

    def check_backup(self):
        host = self.host
        notifier = {"executor": "shell", "config": {"command": f'printf %s "$CHRONOS_EVENT_TEXT" >{TOLD}.new; mv {TOLD}.new {TOLD}'}, "group_wait": "0s"}
        self.assertEqual(host.request("PUT", "/api/v1/notifiers/ops", notifier).status, 201)
        self.assertIn(REMEDY, host.shell(f"chronosctl job create --name backup --schedule @manually --notify ops --command {shlex.quote(BACKUP)}"))
        self.assertIn(REMEDY, host.shell("chronosctl job get backup -o yaml | chronosctl job check -f -", 1))
        said = host.shell("chronosctl job trigger backup --wait", RUN_FAILED)
        self.assertIn(REMEDY, said)
        self.assertIn("Read-only file system", said)
        run, = host.get("jobs/backup/executions")["executions"]
        self.assertIn(REMEDY, host.shell(f"chronosctl execution get {run['id']}"))
        self.assertIn(REMEDY, host.shell(f"chronosctl job explain backup --at {run['scheduled_time']}"))
        wait_for(host.path(TOLD).exists, "the notification")
        self.assertIn(run["error"], host.path(TOLD).read_text())

        folder = "/var/backups/chronos-jobs"
        self.restart(SECURITY["Let jobs write to a directory"]["ReadWritePaths"])
        self.assertEqual(self.warnings(BACKUP.replace("/var/backups", folder)), "")
        host.shell(f"chronosctl job update backup --command {shlex.quote(BACKUP.replace('/var/backups', folder))}")
        host.shell(f"chronosctl job trigger backup --wait && test -s {folder}/etc.tgz && chronosctl job delete backup")

    def check_recipe(self):
        host, command = self.host, SUDO + RECIPE["Import the crontabs"]["sudo chronos-setup import-cron\n"].strip()
        self.assertRegex(host.shell(command + " </dev/null", 2), "(?s)crontab of ann: work.*Users to allow: ann.*add --yes")
        self.assertIn("/home/ann/work is not executable", host.shell(f"chmod -x /home/ann/work\n{command} --yes", 1))
        self.assertNotIn("#moved", host.shell("crontab -u ann -l"))
        self.assertEqual(self.jobs(host), set())

        self.assertIn("Moved 1 line", host.shell(f"chmod +x /home/ann/work\n{command} --yes"))
        self.assertRegex(host.shell("crontab -u ann -l"), r"#moved:\w+ 0 0 1 1")
        host.shell("test ! -e /home/ann/done; test ! -e /tmp/work.log; chronosctl job trigger work --wait; test -e /tmp/work.log")
        self.assertEqual(host.shell("cat /home/ann/done"), "once\n")

    def check_summary_with_a_drop_in(self):
        self.host.shell("cp /usr/share/chronos/systemd/run-as.conf /etc/systemd/system/chronos.service.d")
        self.restart()
        self.assertIn("cannot see other users' processes\n", self.host.shell("chronosctl job create a --schedule @manually --command true"))

    def test_from_the_first_job_to_a_moved_crontab(self):
        self.host, = self.hosts.add(1)
        self.host.configure()
        config = self.host.path("/etc/chronos/chronos.yaml")
        others = "".join(line for line in config.read_text().splitlines(True) if not line.startswith("executors:"))
        config.write_text(others + "executors: " + json.dumps({"shell": {"allowed_users": ["ann"]}}) + "\n")
        self.restart(MACHINE + "systemctl start chronos")
        self.check_warnings()
        self.check_errors()
        self.check_backup()
        self.check_recipe()
        self.check_summary_with_a_drop_in()


class Remedy(ManualCase):
    """Each test runs the commands of a message as they are printed, and the job then does its work."""
    COMMAND = "tar czf /var/backups/etc.tgz /etc"

    def setUp(self):
        super().setUp()
        self.host, = self.hosts.add(1)
        self.host.configure()
        self.host.shell("hostname Web-1.example.org; mkdir /home /var/backups; systemctl start chronos")

    def create(self, command, flags="", name="backup", code=0):
        return self.host.shell(f"chronosctl job create --name {name} --schedule @manually --command {shlex.quote(command)} {flags}", code)

    def failure(self, name="backup"):
        return self.host.shell(f"chronosctl job trigger {name} --wait", RUN_FAILED)

    def commands_in(self, said):
        self.assertNotRegex(said, "ReadWritePaths|run-as.conf|agent|allowed_users")
        self.assertIn("web-1", said.lower())
        commands, = set(re.findall(r": (sudo chronos.*)", said))
        return commands

    def follow(self, said, user="root"):
        commands = self.commands_in(said)
        self.assertEqual(commands.split()[-1], user, said)
        return self.host.shell(SUDO + commands)

    def test_a_program_on_a_node_without_a_shell(self):
        folder = self.host.path("/opt/chronos-plugins")
        folder.mkdir(mode=0o755, parents=True)
        (folder / "dump").write_text("#!/bin/sh\nid -un >/var/backups/dump\n")
        (folder / "dump.yaml").write_text("id: dump\nsummary: A dump\nprogram: dump\nerror: last_line\noptions: {user: {}}\n")
        config = self.host.path("/etc/chronos/chronos.yaml")
        others = "".join(line for line in config.read_text().splitlines(True) if not line.startswith("executors:"))
        config.write_text(others + "executors: {shell: false, dump: {}}\nplugins: {load: [{path: /opt/chronos-plugins/dump.yaml}]}\n")
        self.host.shell("chmod 755 /opt/chronos-plugins/dump; systemctl restart chronos")
        wait_for(lambda: self.host.is_ready() and self.host.get("cluster/status")["feature_level"] >= 9, "the node to be ready")

        said = self.host.shell("chronosctl job create --name backup --schedule @manually --executor dump --config '{\"user\": \"data\"}'")
        self.assertRegex(said, "(?s)as chronos-jobs.*sandbox")
        self.follow(self.failure())
        self.host.shell("chronosctl job trigger backup --wait")
        self.assertEqual(self.host.shell("cat /var/backups/dump"), "root\n")

    def check_backup(self):
        self.host.shell("chronosctl job trigger backup --wait; tar -C / --compare -f /var/backups/etc.tgz etc/shadow")
        self.create("touch /var/backups/other", name="other")
        self.assertIn("Read-only file system", self.failure("other"))

    def test_the_warning_and_the_failure(self):
        warning = self.create(self.COMMAND)
        self.assertEqual(self.commands_in(self.failure()), self.commands_in(warning))
        self.follow(warning)
        self.check_backup()

        said = self.create("cp -a /etc /root/copy", name="second")
        self.assertNotIn("allow-user", said)
        self.assertNotIn("sandbox", self.follow(said) + self.host.shell("chronosctl job get second"))
        self.host.shell("chronosctl job trigger second --wait; test -s /root/copy/shadow")

    def test_a_script_that_is_denied(self):
        self.host.path("/srv/backup").write_text("set -e; tar czf /tmp/etc.tgz /etc; mv /tmp/etc.tgz /var/backups\n")
        self.create("sh /srv/backup")
        self.follow(self.failure())
        self.check_backup()

        self.create("echo 'ann@db: Permission denied (publickey).'; false", name="login")
        self.assertNotIn("root", self.failure("login"))
        self.create(f"touch /etc/{200 * 'x'}", name=128 * "a")  # RUN_ERROR_MAX would cut the commands
        self.assertIn('give it "user: root"', self.failure(128 * "a"))
        for said in (self.create(self.COMMAND, "--placement all", name="each"), self.failure("each")):
            self.assertIn(f"run on each node: {REMEDY} &&", said)

    def test_the_failure_of_a_trigger_with_its_own_command(self):
        self.create("touch /var/backups/saved")
        self.host.shell("""chronosctl job trigger backup --config '{"command": "echo x >/etc/given"}' --wait >/root/said 2>&1 || true""")
        said = self.host.shell("cat /root/said")
        self.assertRegex(said, "sandbox.*/etc/given")
        self.assertNotIn("/var/backups", said)

    def test_the_user_root(self):
        self.follow(self.create(self.COMMAND, "--user root", code=1))
        self.assertNotIn("sandbox", self.create(self.COMMAND, "--user root"))
        self.check_backup()

        self.host.shell("echo A=1 >/root/env")
        for name, flags in (("file", "--env-file /root/env"), ("reference", "--env 'A=${file:/root/env}'")):
            self.create("true", f"--user root {flags}", name=name)
            said = self.failure(name)
            self.assertIn("the node reads this file as its own user", said)
            self.assertNotIn("allow-user", said)
        self.host.shell("install -D -m 0640 -g chronos /root/env /etc/chronos/secrets/env; chronosctl job update file --env-file /etc/chronos/secrets/env")
        self.host.shell("chronosctl job trigger file --wait")

    def test_the_least_privileged_user(self):
        """The home of www-data is missing, so its jobs also need a cwd."""
        self.host.shell(MACHINE + """install -d -o www-data /srv/app/cache; install -d -o ann -m 700 /srv/ann; echo x >/tmp/input
            echo 'touch cache/tick' >/srv/app/cron.sh; echo 'touch /srv/app/cache/green; echo done' >/srv/app/green.sh""")
        for name, command, user, effect in (
                ("home", "/home/ann/work", "ann", "/home/ann/done"),
                ("relative", "cd /srv/app && sh cron.sh", "www-data", "/srv/app/cache/tick"),
                ("green", "sh /srv/app/green.sh", "www-data", "/srv/app/cache/green"),
                ("owners", "cp -r /srv/ann /srv/app/cache/copy", "root", "/srv/app/cache/copy"),
                ("tmp", "cp /tmp/input /tmp/output", "nobody", "/tmp/output"),
                ("own", "cat /tmp/input >kept", "chronos-jobs", "/var/lib/chronos-jobs/kept")):
            with self.subTest(name):
                self.assertIn("cannot see homes, other users' processes or the machine's /tmp", self.create(command, name=name))
                self.assertIn("cannot see", self.host.shell(f"chronosctl job get {name}"))
                self.follow(self.host.shell(f"chronosctl job trigger {name} --wait", 0 if name == "green" else RUN_FAILED), user)
                self.assertNotIn("sandbox", self.host.shell(f"chronosctl job trigger {name} --wait; test -e {effect}; chronosctl job get {name}"))

    def test_a_notifier_a_trial_and_a_call(self):
        host, command = self.host, "echo x >>/var/log/alerts"
        self.create(command, name="n2")
        warning = host.shell(f"chronosctl notifier set n2 --on missed --command '{command}'")
        failure = host.shell("chronosctl notifier test n2 --wait", RUN_FAILED)
        self.assertEqual(self.commands_in(failure), self.commands_in(warning))
        host.shell(SUDO + self.commands_in(warning))
        host.shell("chronosctl notifier test n2 --wait; test -s /var/log/alerts")
        self.assertNotIn("user", host.get("jobs/n2")["config"])

        draft = f"name: n2\nschedule: '@manually'\ncommand: {command}\n"
        said = host.shell(f"echo {shlex.quote(draft)} | chronosctl job try -f -", RUN_FAILED)
        self.assertNotIn("job update", said)
        draft += re.search('give it "(.*?)"', said)[1]
        host.shell(f"echo {shlex.quote(draft)} | chronosctl job try -f -")

        def call(key):
            self.assertLess(host.request("POST", "/api/v1/jobs/n2/calls", {"key": key}).status, 300)
            return wait_for(lambda: host.get(f"jobs/n2/executions?call={key}&status=failed,success")["executions"], "the call")[0]
        self.follow(call("a")["error"])
        self.assertEqual(call("b")["status"], "success")

    def test_an_env_file_that_the_node_cannot_read(self):
        host, config = self.host, self.host.path("/etc/chronos/chronos.yaml")
        host.shell(MACHINE + "chronos-setup allow-user ann")
        others = config.read_text()
        for name, path, listed in (("unlisted", "/home/ann/.env", ""), ("hidden", "/home/ann/b.env", ", /home/ann"), ("closed", "/srv/.env", ", /srv")):
            config.write_text(others + f"secrets: {{references: [/etc/chronos/secrets{listed}]}}\n")
            host.shell(f"echo A=1 | install -o ann -m 600 /dev/stdin {path}; systemctl restart chronos")
            wait_for(host.is_ready, "the node to be ready")
            said = self.create('test "$A" = 1', f"--user ann --env-file {path}", name=name)
            self.assertNotIn("the node reads", host.shell(SUDO + re.search(": (sudo .*)", said)[1]))
            host.shell(f"chronosctl job trigger {name} --wait")

    def test_advice_changes_only_one_job(self):
        """Like a real one, this `mail` needs a setgid program."""
        host = self.host
        host.shell(MACHINE + """chronos-setup allow-user ann; install -d -g mail -m 770 /srv/spool; install -g mail -m 2755 /usr/bin/tee /srv/drop
            printf '#!/bin/sh\\n/srv/drop /srv/spool/sent\\n' | install -D /dev/stdin /srv/bin/mail""")
        self.follow(self.create("echo hi | mail -s x root", "--env PATH=/srv/bin:/bin", name="mail"), "nobody")
        host.shell("chronosctl job trigger mail --wait; grep hi /srv/spool/sent")

        self.create("umask 077; date >/tmp/dump", "--user ann", name="dump")
        host.shell("chronosctl job trigger dump --wait")
        warning = self.create("cat /tmp/dump", "--depends-on dump", name="step")
        self.assertEqual(self.commands_in(self.failure("step")), self.commands_in(warning))
        self.follow(warning, "ann")
        host.shell("chronosctl job trigger step --wait")

        for name, command, flags in (("inside", "date >/tmp/a; date >~/a", ""), ("relative", "cat a | mail root", ""),
                                     ("below", "cat /tmp/a", "--depends-on inside")):
            self.assertRegex(self.create(command, flags, name), "all jobs without a user .* each editor .* allow-user chronos-jobs")

        search = re.search("(?s)will fail.*: (sudo .*)", host.shell("chronos-setup deny-user ann"))[1]
        wait_for(lambda: set(re.findall(r'job "(\w+)" cannot start\n.*allow-user ann', host.shell(SUDO + search, 1))) == {"dump", "step"},
                 "the jobs of ann")

    def test_hints_outside_the_sandbox(self):
        host = self.host
        host.shell(MACHINE + "chronos-setup allow-user ann")
        self.create("cat /etc/shadow || true", "--user ann", name="green")
        self.assertIn('printed "Permission denied", but continued\n', host.shell("chronosctl job trigger green --wait"))

        self.create("true", """--user ann --config '{"nice": -5}'""", name="nice")
        said = self.failure("nice")
        self.assertNotRegex(said, "sandbox|root")
        config = json.dumps({"nice": int(re.search(r'"nice: (\d+)"', said)[1])})
        host.shell(f"chronosctl job update nice --config '{config}'; chronosctl job trigger nice --wait")

        self.create("wc /etc/shadow", "--user ann")
        said = self.failure()
        self.assertNotIn("sandbox", said)
        self.follow(said)
        host.shell("chronosctl job trigger backup --wait")

    def test_the_summary_names_the_nodes_without_a_consent(self):
        other, = self.hosts.add(1)
        other.configure()
        token = re.search(r"node join (\S+)", self.host.shell("chronosctl node token create"))[1]
        other.shell(f"systemctl start chronos; chronosctl node join {token}")
        self.create("true")

        def summary():
            return self.host.get("jobs/backup?overview=true").get("sandbox_summary", "")
        wait_for(lambda: "on chronos-1, chronos-2, so by default it cannot see homes" in summary(), "both nodes")
        other.shell("chronos-setup allow-user chronos-jobs")
        wait_for(lambda: "on chronos-1, so it cannot see homes" in summary(), "only the first node")

    def test_a_check_and_a_team(self):
        job = {"name": "log", "schedule": "@manually", "command": "date >/var/log/a.log"}
        place, = self.host.request("POST", "/api/v1/jobs:check", job).json["places"]
        self.assertNotIn("writable", place["message"])
        self.follow(place["message"])
        place, = self.host.request("POST", "/api/v1/jobs:check", job | {"user": "root"}).json["places"]
        self.assertEqual(place["result"], "ok", place)

        self.follow(self.host.shell("mkdir /var/www; chronosctl team set web --user www-data"), "www-data")
        self.assertNotIn("sandbox", self.create("date >/tmp/web", "--tag team=web", name="web"))
        self.host.shell("chronosctl job trigger web --wait; test $(stat -c %U /tmp/web) = www-data")


if __name__ == "__main__":
    unittest.main()
