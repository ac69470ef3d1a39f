# ctest: tier=ci once
"""Checks and trials with real processes. world/test_preflight.py has their rules."""
import json
import os
import random
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from support.agents import LISTENS, Agent, token
from support.ctl import RUN_FAILED, CtlCase
from support.harness import Node, TestCase, wait_for
from support.members import QuickCluster

SEED, SEEDS = int(os.environ.get("CHRONOS_TEST_SEED", 1)), int(os.environ.get("CHRONOS_TEST_SEEDS", 1))
ABSOLUTE = re.compile(r"""(?<![\w/.:*~})])/(?!dev/null)""")
PARTS = ["good", "gone", "./made", "/bin/crlf", "cd /gone", "cd /bin", "./good", "true", "echo : >made", "sh made", "good >/gone/log", "good <made", "set -e",
         "set +e", "exit 0", "! gone", "exec gone", "gone &>log", "PATH=/gone good", "if good", "gone() { :; }", "x=$(echo : >made)", "(gone)", "trap 'exit 0' 0",
         "exit 1", "gone || exit", "cd /bin || exit 1", "sh -c gone", "sh -c 'cd /bin && ./good'", "sh -e lost", "set +o pipefail",
         "(cd /bin)", "{ cd /bin; }", "{ cd /gone && good; }", "(set -e; cd /gone; good)", "{ good; exit 1; }", "(exit 1)", "{ sh made; } >made",
         "sh -ec 'cd /gone; good'"]


def check(node, **job):
    answer = node.post("/api/v1/jobs:check", {"name": "checked", "schedule": "@daily", **job})
    assert answer.status == 200, answer
    return answer.json


def stand_in(path, text="#!/bin/sh\n"):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


def is_stand_in(path):
    return path.is_file() and path.read_bytes() == b"#!/bin/sh\n" and os.access(path, os.X_OK)


class Differential(CtlCase):
    """Whenever the check says `cannot_start`, the run fails, or hides that a program did not start.

    All paths lead into an empty directory, and PATH has only stand-ins."""

    def is_refused(self, command, prepare, **options):
        with tempfile.TemporaryDirectory() as root:
            prepare(Path(root))
            env = {"PATH": f"{root}/bin"} | dict.fromkeys(("HOME", "LABDB", "ROOT_DIR", "PROYECTO"), root)
            config = {"command": ABSOLUTE.sub(root + "/", command), "cwd": root, "env": env, **options}
            files = set(Path(root).rglob("*"))
            found = check(self.node, ignore_advice=["crontab_fields", "shell_syntax"], **config)
            self.assertEqual(set(Path(root).rglob("*")), files, command)
            if found["result"] != "cannot_start":
                return False
            run = self.node.post("/api/v1/executors/shell/test", {"config": config}).json
            message = found["places"][0]["message"]
            if "the job hides this failure" in message:
                program = Path(root, "bin", message.split()[0])
                self.assertFalse(is_stand_in(program), (command, message))
            else:
                self.assertEqual(run["status"], "failed", (command, options, found))
            return True

    def test_the_commands_of_crontabs(self):
        commands = Path(__file__).with_name("preflight_commands.txt").read_text().splitlines()
        for seed in range(SEED, SEED + SEEDS):
            draw, refused = random.Random(seed), 0
            for command in commands:
                def prepare(root, command=command, draw=draw):
                    for word in sorted(set(re.findall(r"[\w/][\w/.-]*", command)), reverse=True):
                        path = root / (word.lstrip("/") if "/" in word else f"bin/{word}")
                        if draw.random() < 0.6 and not path.exists() and not any(above.is_file() for above in path.parents):
                            stand_in(path)
                refused += self.is_refused(command, prepare)
            self.assertGreater(refused, len(commands) // 5, f"seed {seed}")

    def test_the_deleted_script_of_a_crontab_line_is_found(self):
        """The main script is the first program with a literal path. A variable in `cd` makes a relative path unknown."""
        count = 0
        for line in Path(__file__).with_name("preflight_commands.txt").read_text().splitlines():
            main = re.match(r"(?:cd (/\S*) && )?(\.?/\S+)", line)
            if not main:
                continue
            with self.subTest(line), tempfile.TemporaryDirectory() as root:
                for path in re.findall(r"(?<=[ >])/\S+/[\w.-]+(?= |$)", line):
                    stand_in(Path(root + path))
                script = Path(f"{root}{main[1] or ''}/{main[2]}")
                stand_in(script)
                command = ABSOLUTE.sub(root + "/", line)
                self.assertEqual(check(self.node, command=command)["result"], "ok")
                script.unlink()
                self.assertEqual(check(self.node, command=command)["result"], "cannot_start")
                count += 1
        self.assertEqual(count, 10)

    def test_usual_ways_to_call_a_script(self):
        def prepare(root):
            stand_in(root / "bin/good")
            for name in ("sh", "bash", "flock", "python3"):
                (root / "bin" / name).symlink_to(f"/usr/bin/{name}")

        for command in ("bash -eu /gone", "python3 -u /gone.py", "sh -c 'cd /bin && ./gone'", "flock -n /lock -c 'gone --all'",
                        "cd /gone || exit 1; good", "cd /bin || exit\n./gone", "bash -c 'set -euo pipefail; gone | good; good'"):
            with self.subTest(command):
                self.assertTrue(self.is_refused(command, prepare))
        self.assertTrue(self.is_refused("gone | good >dump", prepare))
        self.assertFalse(self.is_refused("source /bin/good && good", prepare))
        has_source = subprocess.run("command -v source", shell=True, capture_output=True).returncode == 0
        self.assertEqual(self.is_refused("source /bin/good && good", prepare, strict=False), not has_source)

        for command, why in (("ls >/gone/log || true", "hides this failure"), ("cd /gone || true; ls", "hides this failure"), ("ls; gone", "an earlier step"),
                             ("echo >/tmp/made-beside | sh /tmp/made-beside", "an earlier step"),
                             ("bash -n gone", "which script"), ("sh $SCRIPT", "which script"), ("nice $PROGRAM", "only when the command runs")):
            place, = check(self.node, command=command)["places"]
            self.assertEqual((place["result"], why in place["message"]), ("unknown", True), place)

    def test_a_script_behind_a_wrapper(self):
        with tempfile.TemporaryDirectory() as root:
            for name in ("sudo", "su", "runuser", "nice", "flock", "chroot", "xargs", "good"):
                stand_in(Path(root, name))

            def results(form):
                return [check(self.node, command=form.replace("@", f"{root}/{name}"), env={"PATH": root})["result"] for name in ("good", "gone")]

            for form in ("sudo -Hu ann @", "sudo -i -u ann nice -n5 @", "su - ann -c '@ a'", "su -c @ ann", "runuser -u ann -- @", "time @", "command @",
                         "flock --verbose -w 5 /lock/$USER @"):
                self.assertEqual(results(form), ["ok", "cannot_start"], form)
            for form in ("sudo --new a @", "chroot /srv @", "sudo $OPTIONS @", "eval @", "echo $(@)", "sudo only-in-its-path @", "sudo -i ./relative @",
                         "su -c ./relative - ann", f"{root}/nice @"):
                self.assertEqual(results(form), ["unknown"] * 2, form)
            self.assertEqual(results("xargs -r @"), ["unknown", "unknown"])

    def test_a_file_among_the_arguments_is_found_or_named(self):
        with tempfile.TemporaryDirectory() as root:
            for name in "java uv run-parts wrap python3 env su docker tar good good.py good.jar".split():
                stand_in(Path(root, name))

            def place(command):
                return check(self.node, command=command, cwd=root, env={"PATH": root})["places"][0]

            for form in ("java -Xmx1g -jar @.jar", "uv run @.py", "uv run python3 -u @.py", "run-parts --report ./@", f"wrap --id 7 {root}/@"):
                good, gone = (place(form.replace("@", name)) for name in ("good", "gone"))
                self.assertEqual((good["result"], gone["result"]), ("ok", "unknown"), form)
                self.assertIn(f"{root}/gone", gone["message"])
            for command in ("python3 -m gone", "uv run gone", "env -S 'python3 gone.py'", "env -C /gone good", "PATH=/gone good", "su --command=gone ann",
                            "su ann --command=gone", "docker exec app gone", "cd $APP && ./good", "cd $APP && ./gone"):
                found = place(command)
                self.assertEqual((found["result"], root in found["message"]), ("unknown", False), command)
            self.assertEqual([place(command)["result"] for command in ("tar cf /new.tar .", "python3 -m a | gone")], ["ok", "cannot_start"])

    def test_a_traceback_in_a_success_gets_a_warning(self):
        self.node.create(name="scrape", schedule="@manually", command=f"{sys.executable} -c '1/0' || true")
        self.assertIn("Python printed a traceback", "".join(self.ctl("job", "trigger", "scrape", "--wait")))

    def test_a_script_in_a_group_or_behind_an_interpreter(self):
        with tempfile.TemporaryDirectory() as root:
            for name in ("bash", "busybox", "node", "cat", "flock", "good", "module.js"):
                stand_in(Path(root, name))

            def place(command):
                return check(self.node, command=command, cwd=root, env={"PATH": root})["places"][0]

            for form in ("bash -o pipefail -c '@ | cat'", "bash -euo pipefail @", f"cd / && (cd {root} && @)", "{ @; } >log", "busybox sh @", "node @",
                         "@ || { echo failed; exit 1; }", "@ || (echo failed; exit 1)", "@ && { cat; }", "flock -n @ @"):
                with self.subTest(form):
                    good, gone = (place(form.replace("@", name)) for name in ("./good", "./gone"))
                    self.assertEqual((good["result"], gone["result"]), ("ok", "cannot_start"))
                    self.assertNotIn("hides", gone["message"])
            for command in ("node module", "(cd /); ./good"):
                self.assertEqual(place(command)["result"], "ok", command)
            for command in ("gone || (exit 1); cat", "gone || { cat && exit 1; }", "gone || { echo exit 1; }", "gone || { exit 1; } | cat"):
                self.assertRegex(place(command)["message"], "hides|unless", command)

    def test_a_command_that_works_is_not_refused(self):
        def prepare(root):
            stand_in(root / "far/away/good")
            stand_in(root / "bin/good")
            (root / "link").symlink_to("far/away")
            for name in ("sh", "bash", "flock", "cat"):
                (root / "bin" / name).symlink_to(shutil.which(name))

        for command in ("cd /link && cd ../bin && ./good", "cd /link/../bin && ./good", "bash -c 'cd /link/../away'", "cd /link && ../away/good",
                        'flock new sh -c "cat <new"', "flock -w 9 new -c 'cat <new'", "(cat <new) 9>new"):
            with self.subTest(command):
                self.assertFalse(self.is_refused(command, prepare))

    def check_command(self, command, code, **options):
        job = json.dumps({"name": "backup", "schedule": "@daily", "command": command, **options})
        return self.ctl("job", "check", "-f", "-", stdin=job, code=code)[0]

    def test_a_missing_program_cannot_start_even_if_the_job_hides_the_failure(self):
        for command in ("gone | gzip", "gone; echo done", "gone || echo failed", "gone || exit 0", "gone &", "true | gone | cat", "sh -c gone | cat",
                        "gone >/no/directory/log; echo done", "gone || { echo failed | mail root; }", "gone || (logger failed); ls",
                        "gone || curl http://127.0.0.1:1/fail", "gone || other-gone", "nice gone && ls || true", "sh /gone.sh | cat",
                        "gone | while read a; do ls || ls; done || true", "gone\nls || ls"):
            with self.subTest(command):
                self.assertRegex(self.check_command(command, code=1, strict=False), r"cannot start\n.*gone.*the job hides this failure")
                self.assertRegex(self.check_command(command, code=1), r"cannot start\n.*(gone|/no/directory)")

    def test_a_fallback_may_do_the_work_of_a_missing_program(self):
        for command in ("gone || ls", "gone || other-gone || ls", "gone | cat || { echo again; ls; }", "gone ||\n  A=b /bin/ls", "gone || $OTHER",
                        "sh -c gone || ls", "gone | while read a; do :; done || ls", "/gone/wget URL || curl URL", "gone || . /etc/profile"):
            with self.subTest(command):
                self.assertRegex(self.check_command(command, code=0), r"unknown\n.*gone.*unless the command after \|\| does its work")

    def test_random_lists(self):
        def prepare(root):
            stand_in(root / "bin/good")
            stand_in(root / "bin/crlf", "#!/bin/sh\r\n")
            (root / "bin/sh").symlink_to("/bin/sh")

        for seed in range(SEED, SEED + SEEDS):
            draw, refused = random.Random(seed), 0
            for _ in range(80):
                first = "".join(draw.choice(PARTS) + draw.choice(["; ", "\n", " && ", " &&\n", " || ", " | ", " & "]) for _ in range(draw.randrange(3)))
                refused += self.is_refused(first + draw.choice(PARTS), prepare, strict=draw.random() < 0.3)
            self.assertGreater(refused, 5, f"seed {seed}")


class OneNode(CtlCase):
    def try_job(self, code=0, **job):
        return self.ctl("job", "try", "-f", "-", stdin=json.dumps({"name": "tried", "schedule": "@daily", **job}), code=code)

    def test_a_trial_says_where_it_runs_and_prints_its_output(self):
        out, err = self.try_job(command="echo hello; exit 3", timeout="5m", code=RUN_FAILED)
        self.assertRegex(err, "The trial is a real run on the node .*, for at most 5m")
        self.assertRegex(out, "^hello\n.* ended .*\n  failed")
        self.assertEqual(self.out("job", "list", "-o", "name"), "")

    def test_a_trial_is_the_first_request_of_a_new_node(self):
        for _ in range(5):
            with Node() as node:
                trial = node.post("/api/v1/jobs:try", {"name": "first", "schedule": "@daily", "command": "true"})
                self.assertIn("id", trial.json)

    def timeout_of(self, **job):
        return self.node.ended(self.node.post("/api/v1/jobs:try", {"name": "slow", "schedule": "@daily", **job}).json["id"])["error"]

    def test_a_timeout_says_where_the_run_hung(self):
        error = self.timeout_of(command="sleep 987 | cat", timeout="3s")
        self.assertRegex(error, r"processes at the timeout: bash \(\w+, [\d.]+ s CPU\) > \[.*sleep \(")
        self.assertNotIn("987", error)
        with socket.create_server(("127.0.0.1", 0)) as silent:
            for scheme, phase in (("http", "response"), ("https", "TLS")):
                self.assertIn(f"phase at the timeout: {phase}", self.timeout_of(webhook=f"{scheme}://127.0.0.1:{silent.getsockname()[1]}", timeout="3s"))

    def test_a_webhook_that_cannot_connect_says_so(self):
        with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.create_connection(full.getsockname()):
            self.assertIn("phase at the timeout: connect", self.timeout_of(webhook=f"http://127.0.0.1:{full.getsockname()[1]}", timeout="2s"))

    def test_the_check_of_a_webhook_verifies_its_certificate_and_sends_nothing(self):
        pem, key = str(self.file("server.pem", "")), str(self.file("server.key", ""))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-out", pem, "-keyout", key], check=True, capture_output=True)
        context, received = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), []
        context.load_cert_chain(pem, key)

        def serve(server):
            """An unknown certificate can cause a second handshake, with the system's directory of CAs."""
            while received[-1:] != [b"last"]:
                try:
                    with context.wrap_socket(server.accept()[0], server_side=True) as link:
                        received.append(link.recv(100))
                except OSError:
                    received.append(b"")

        with socket.create_server(("127.0.0.1", 0)) as server:
            threading.Thread(target=serve, args=[server], daemon=True).start()
            for options, result in (({}, "cannot_start"), ({"tls": {"ca_file": pem}}, "ok")):
                found = check(self.node, webhook={"url": f"https://127.0.0.1:{server.getsockname()[1]}/", **options})
                self.assertEqual(found["result"], result, found)
            with ssl.create_default_context(cafile=pem).wrap_socket(socket.create_connection(server.getsockname()), server_hostname="127.0.0.1") as last:
                last.sendall(b"last")
                wait_for(lambda: b"last" in received, "the end of all connections")
        self.assertIn(received, ([b"", b"", b"last"], [b"", b"", b"", b"last"]))


class Elsewhere(TestCase):
    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_team_cannot_load_the_file_of_another_team(self):
        with Node("executors: {shell: {allowed_users: [daemon, nobody]}}\n") as node, tempfile.TemporaryDirectory(dir="/tmp") as directory:
            for team, user in (("data", "daemon"), ("web", "nobody"), ("ops", "root")):
                self.assertLess(node.put(f"/api/v1/teams/{team}", {"user": user, "tags": {"team": team}}).status, 300)
            file = Path(directory, ".env")
            file.write_text("A=1\n")
            shutil.chown(directory, "daemon")
            for owner, group, mode, above, is_refused in (("daemon", "root", 0o600, 0o755, True), ("root", "daemon", 0o640, 0o755, True),
                                                          ("root", "root", 0o644, 0o700, True), ("daemon", "root", 0o644, 0o755, False),
                                                          ("root", "root", 0o600, 0o755, False)):
                shutil.chown(file, owner, group)
                file.chmod(mode)
                os.chmod(directory, above)
                for use in ({"env_file": str(file)}, {"env": {"A": f"${{file:{file}}}"}}):
                    results = [check(node, command="true", cwd="/", tags={"team": team}, **use)["result"] for team in ("data", "web")]
                    self.assertEqual(results, ["ok", "cannot_start" if is_refused else "ok"], (owner, group, mode, use))

    def test_each_node_checks_and_a_trial_runs_on_the_chosen_ones(self):
        with QuickCluster() as cluster:
            node = cluster.followers()[0]
            wait_for(lambda: check(node, command="/no/such")["counts"]["cannot_start"] == 3, "a check on all nodes")
            job = {"name": "everywhere", "schedule": "@daily", "command": "true"}
            for query, placement, names in (("on=chronos-2", "any", "2"), ("all=false", "all", "1"), ("all=true", "all", "123")):
                runs = node.post(f"/api/v1/jobs:try?{query}", {**job, "placement": placement}).json["executions"]
                self.assertEqual([node.ended(run)["node_id"] for run in runs], [f"chronos-{name}" for name in names])

    def test_the_leader_ends_the_warning_of_a_dead_node(self):
        with QuickCluster(extra="  lease_timeout: 1h") as cluster:
            def warns_of_running_nodes(step_s):
                cluster.step(step_s)
                check(cluster.leader(), command="true")  # it ends after the automatic checks, which further steps would time out
                warnings = cluster.leader().get("/api/v1/attention").json.get("early_warnings", [])
                return {warning["node_id"] for warning in warnings} == {node.name for node in cluster.running()}

            cluster.leader().create(name="backup", schedule="0 0 29 2 *", command="/no/such")
            wait_for(lambda: warns_of_running_nodes(4), "three warnings")
            cluster.followers()[0].kill9()
            wait_for(lambda: cluster.leader().metric("chronos_raft_peers_reachable") == 2, "the end of its link")
            wait_for(lambda: warns_of_running_nodes(30), "two warnings")
            self.assertEqual(check(cluster.leader(), command="true")["counts"], {"ok": 2, "cannot_start": 0, "unknown": 1})

    def test_a_host_checks_as_the_user_of_the_job(self):
        with Node(LISTENS) as node, tempfile.TemporaryDirectory() as private:
            stand_in(Path(private) / "run", f"#!/bin/sh\ntouch {private}/ran\n")
            agent = Agent("db-1").join(token(node))
            cases = {"daemon": '"daemon"'}
            if os.geteuid() == 0:
                (agent.data_dir / "agent.yaml").write_text("users: [root, nobody, deleted-user]\n")
                cases |= {"nobody": f"the user nobody may not enter {private}", "deleted-user": "has no user"}
            with agent:
                job = {"command": f"{private}/run", "cwd": "/", "placement": {"hosts": ["db-1"]}}
                self.assertEqual(check(node, **job)["result"], "ok")
                for user, message in cases.items():
                    place, = check(node, user=user, **job)["places"]
                    self.assertEqual((place["result"], message in place["message"]), ("cannot_start", True), place)
            self.assertEqual(os.listdir(private), ["run"])


if __name__ == "__main__":
    unittest.main()
