# ctest: tier=ci once
"""chronosctl for daily work: a job's name for its run, --tag, lists of statuses; --watch and top on a pseudo-terminal."""
import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time
import unittest
from urllib.parse import urlsplit

from support.ctl import CTL, NOT_FOUND, RUN_FAILED, USAGE, CtlCase
from support.harness import DEADLINE_S, Node, wait_for

UP, DOWN, RIGHT, HOME, END, ESC = "\x1b[A", "\x1b[B", "\x1bOC", "\x1b[1~", "\x1b[F", "\x1b"


class Session:
    """chronosctl with a pseudo-terminal of 30 lines and `columns`, or with a pipe."""

    def __init__(self, case, *words, has_terminal=True, columns=100):
        self.case, self.written = case, b""
        self.fd, self.other = pty.openpty() if has_terminal else os.pipe()
        if has_terminal:
            fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("HHHH", 30, columns, 0, 0))
        environment = {"TERM": "xterm", **{k: v for k, v in os.environ.items() if k.endswith("SAN_OPTIONS")}}
        self.process = subprocess.Popen([CTL, "-s", case.server, *words], stdin=self.other if has_terminal else subprocess.DEVNULL,
                                        stdout=self.other, env=environment)
        for step in (lambda: os.close(self.fd), lambda: os.close(self.other), self.process.wait, self.process.kill):
            case.addCleanup(step)

    def screen(self):
        """The last complete one, without escape sequences."""
        screens = re.findall(rb"(?s)\x1b\[H(.*?)\x1b\[J", self.written)
        return re.sub(r"\x1b\[[0-9;]*[mK]|\r", "", b"".join(screens[-1:]).decode())

    def until(self, condition):
        end = time.monotonic() + DEADLINE_S
        while not condition():
            self.case.assertLess(time.monotonic(), end, self.screen() or self.written)
            if select.select([self.fd], [], [], 0.1)[0]:
                self.written += os.read(self.fd, 65536)

    def shows(self, pattern, after=""):
        if after:
            os.write(self.fd, after.encode())
        self.until(lambda: re.search(pattern, self.screen(), re.M))
        return self.screen()

    def quit(self):
        os.write(self.fd, b"q")
        self.until(lambda: self.written.endswith(b"\x1b[?25h\x1b[?1049l"))
        self.case.assertEqual(self.process.wait(DEADLINE_S), 0)
        self.case.assertTrue(termios.tcgetattr(self.other)[3] & termios.ECHO)


class Daily(CtlCase):
    def create(self, name, command="true", **fields):
        fields = {"retry_policy": {"max_attempts": 1}, **({} if "depends_on" in fields else {"schedule": "@manually"}), **fields}
        self.node.create(name=name, command=command, **fields)

    def ran(self, name, **body):
        answer = self.node.post(f"/api/v1/jobs/{name}/trigger", body)
        return self.node.ended(answer.json["id"])["id"]

    def gate(self, name):
        """A command that waits, and the function that lets it go on."""
        path = self.node.work / f"{name}.fifo"
        os.mkfifo(path)
        return f"cat {path}", lambda text: path.write_text(text)

    def names(self, *words):
        return self.out(*words, "-o", "name").split()

    def test_a_job_stands_for_its_run(self):
        self.create("backup", "seq 3")
        self.assertIn('job "backup" has no run that has started', self.err("job", "logs", "backup", code=NOT_FOUND))
        bad = self.ran("backup", config={"command": "echo disk full; exit 3"})
        good = self.ran("backup")
        out, err = self.ctl("job", "logs", "backup")
        self.assertEqual(out, "1\n2\n3\n")
        self.assertRegex(err, f"^chronosctl: run {good} started .* on node-1: success\n$")
        out, err = self.ctl("job", "logs", "backup", "--status", "failed,timeout")
        self.assertEqual(out, "disk full\n")
        self.assertRegex(err, f"{bad} .*: failed, .*3")
        self.assertEqual(self.out("run", "output", "--job", "backup", "--tail", "2"), "2\n3\n")
        self.assertEqual(self.out("job", "logs", "backup", "-f", "-n", "1"), "3\n")
        self.assertEqual(self.out("job", "logs", "backup", "-n", "9"), "1\n2\n3\n")
        self.assertEqual(self.names("run", "get", "backup"), [good])
        self.assertEqual(self.names("run", "list", "backup", "--status", "failed,lost", "--status", "success"), [good, bad])
        self.assertEqual(self.names("run", "list", "--status", "failed,running", "--job", "backup"), [bad])
        self.assertIn("--status is one of", self.err("run", "list", "--status", "failed,bad", code=USAGE))
        self.assertEqual(self.names("job", "list", "--last-status", "lost,success"), ["backup"])
        self.assertEqual(self.names("job", "list", "--last-status", "lost,failed"), [])
        self.assertIn("running or waiting", self.err("run", "cancel", "backup", code=NOT_FOUND))
        self.assertIn("\n1\n2\n3\nSucceeded", self.out("run", "replay", "backup", "--wait"))

    def test_a_running_run_comes_before_those_that_wait(self):
        self.create("slow", "echo begun; sleep 600", concurrency="queue")
        first = self.node.trigger("slow")["id"]
        wait_for(lambda: self.node.get(f"/api/v1/executions/{first}/output").body == b"begun\n", "the output")
        wait_for(lambda: self.node.executions("slow", status="running"), "the report of the start")
        second = self.node.trigger("slow")["id"]
        self.assertEqual(self.names("run", "get", "slow"), [first])
        self.assertEqual(self.out("job", "logs", "slow"), "begun\n")
        self.assertEqual(self.names("run", "cancel", "--job", "slow"), [second, first])

    def test_a_wait_outlasts_the_restart_of_its_node(self):
        node = Node()
        node.environment["CHRONOS_SERVER_HTTP_UNIX_SOCKET"] = address = str(node.work / "api.sock")
        with node:
            node.create(name="slow", schedule="@manually", command="false", retry_policy={"max_attempts": 2, "initial_interval": "1h", "max_interval": "1h"})
            waiting = self.enterContext(subprocess.Popen([CTL, "-s", f"unix://{address}", "--request-timeout", "10m", "job", "trigger", "slow", "--wait"],
                                                         stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
            self.addCleanup(waiting.kill)
            self.assertTrue(any("will be retried" in line for line in waiting.stdout))
            node.kill9()
            node.start()
            node.post(f"/api/v1/executions/{node.executions('slow')[0]['id']}/cancel")
            waiting.communicate(timeout=DEADLINE_S)
            self.assertEqual(waiting.returncode, RUN_FAILED)

    def test_calls_of_several_statuses(self):
        self.create("remind", "false")
        self.out("call", "create", "remind", "--key", "later", "--at", "in 2h")
        self.out("call", "create", "remind", "--key", "now")
        wait_for(lambda: self.names("call", "list", "remind", "--status", "failed"), "the failure")
        self.assertEqual(self.names("call", "list", "remind", "--status", "failed,running,waiting"), ["now", "later"])

    def test_new_ping_urls_by_tag(self):
        old = {name: self.node.create(name=name, ping={"every": "1d"}, tags={"team": name[0]})["ping_url"] for name in ("a1", "a2", "b1")}
        self.create("a3", tags={"team": "a"})
        new = re.findall(r"\S*/ping/\S+", self.out("job", "renew-ping-url", "--tag", "team=a"))
        self.assertEqual([self.node.post(urlsplit(url).path).status for url in (*old.values(), *new)], [404, 404, 200, 200, 200])

    def test_tags(self):
        tag = ["--tag", "team=a"]
        self.create("a1", tags={"team": "a"})
        self.create("a2", tags={"team": "a"}, depends_on=["a1"], approval=True)
        self.create("b1", tags={"team": "b"})
        self.assertEqual(self.names("job", "disable", *tag), ["a1", "a2"])
        self.assertEqual([self.job(name)["enabled"] for name in ("a1", "a2", "b1")], [False, False, True])
        self.assertEqual(self.names("job", "enable", *tag), ["a1", "a2"])
        self.err("job", "disable", code=USAGE)
        self.err("job", "disable", "b1", *tag, code=USAGE)
        self.assertIn("no job matches", self.err("job", "disable", "--tag", "team=c", code=NOT_FOUND))
        self.assertIn("no job with ping", self.err("job", "renew-ping-url", *tag, code=NOT_FOUND))
        self.assertIn("no adopted job", self.err("cron", "release", *tag, code=NOT_FOUND))

        first = self.ran("a1")
        waiting = wait_for(lambda: self.names("run", "approvals", *tag), "the approval")
        self.assertEqual(self.names("run", "approvals", "--tag", "team=b"), [])
        self.assertEqual(self.names("round", "list", *tag, "--status", "pending,running"), [first])
        self.assertEqual(self.names("round", "list", "--tag", "team=b"), [])
        self.err("run", "cancel", "--tag", "team=b", code=NOT_FOUND)
        self.assertEqual(self.names("run", "refuse", *tag), waiting)

        pause = self.names("pause", "create", *tag)
        self.err("pause", "delete", "--tag", "team=b", code=NOT_FOUND)
        self.assertEqual(self.names("pause", "delete", *tag), pause)
        self.assertIn("--yes deletes 2 jobs", self.err("job", "delete", *tag, code=USAGE))
        self.assertEqual(self.answering("job", "delete", *tag, "-o", "name", answer="y\n")[0], "a2\na1\n")
        self.assertEqual(self.names("job", "list"), ["b1"])

    def test_a_job_with_a_tested_notifier(self):
        self.out("job", "create", "nightly", "--schedule", "@daily", "--command", "true")
        words = ["notifier", "set", "ops", "--job", "nightly", "--test", "--command"]
        self.assertIn("was sent\n", self.out(*words, "true"))
        self.assertRegex(self.ctl(*words, "exit 7", code=RUN_FAILED)[1], "was not sent: .* 7")
        self.assertEqual(self.job("nightly")["notify"], ["ops"])
        self.assertEqual(self.node.get("/api/v1/notifiers/ops").json["tags"], {"notify": "ops"}, "it does not cover all jobs")
        self.out("job", "update", "nightly", "--command", "false")
        self.assertRegex(self.out("audit", "list", "nightly"), r"job\.update +job nightly +config/command: true -> false\n")
        self.out("job", "delete", "nightly")
        self.out("notifier", "delete", "ops")

    def test_colours(self):
        self.create("paint", r"printf '\033[1;31mred\nstill\033[m \033[8mseen\033[2J\r\n'; exit 1")
        self.ran("paint")
        shown = self.on_a_terminal("job", "logs", "paint")
        self.assertTrue(shown.startswith(b"\x1b[0;1;31mred\x1b[0m\r\n\x1b[0;1;31mstill\x1b[0m seen\r\n"), shown)
        self.assertTrue(self.on_a_terminal("job", "logs", "paint", "--no-color").startswith(b"red\r\nstill seen\r\n"))
        wait_for(lambda: " still seen\n" in self.out("status"), "the last line")

    def test_logs_name_a_backfill_and_a_replay(self):
        self.create("old", schedule="0 0 1 1 *")
        self.ctl("job", "backfill", "old", "--since", "2025-12-30", "--until", "2026-01-03")
        run = wait_for(lambda: self.names("run", "list", "old", "--status", "success"), "the backfill")[0]
        self.assertIn(f"{run} (backfill, due 2026-01-01T00:00:00Z) started", self.ctl("job", "logs", "old")[1])
        self.ctl("run", "replay", run, "--wait")
        self.assertIn("(replay, due 2026-01-01T00:00:00Z) started", self.ctl("job", "logs", "old")[1])

    def test_rounds_and_trends_have_the_figures_of_the_run(self):
        self.create("small", "sleep 0.02; seq 3")
        run = self.node.ended(self.node.trigger("small")["id"])
        self.assertEqual(self.node.get(f"/api/v1/rounds/{run['id']}").json["steps"][0]["duration_ms"], run["duration_ms"])
        self.assertIn(" 6 B ", self.out("job", "trends", "small"))

    def test_watch(self):
        self.assertIn("--watch is for commands that show", self.err("job", "trigger", "x", "--watch", code=USAGE))
        self.err("job", "get", "watched", "--watch", code=NOT_FOUND)
        command, release = self.gate("watched")
        self.create("watched", command)
        terminal = Session(self, "run", "list", "watched", "--watch")
        pipe = Session(self, "job", "list", "-w", "-o", "name", has_terminal=False)
        terminal.shows("^JOB +RESULT")
        pipe.until(lambda: pipe.written == b"watched\n")
        self.node.trigger("watched")
        terminal.shows("watched +running")
        release("")
        self.create("other")
        terminal.shows("watched +succeeded")
        narrow = Session(self, "run", "list", "watched", "--watch", columns=80)
        narrow.shows(r"^JOB .* RUN ID\nwatched .* \w{8}$")
        narrow.quit()
        pipe.until(lambda: pipe.written == b"watched\n\nother\nwatched\n")
        self.node.delete("/api/v1/jobs/watched")
        terminal.shows("chronosctl: .*watched")
        terminal.quit()

    def test_top(self):
        command, release = self.gate("busy")
        self.create("broken", "echo disk full; exit 1")
        self.create("busy", rf"seq 100; printf '\t%0100d end\n' 0; {command}")
        self.create("yearly", schedule="0 0 1 1 *")
        failed = self.ran("broken")
        running = self.node.trigger("busy")["id"]
        top = Session(self, "top")
        lines = top.shows(r"(?s)^> broken [^\n]*: failed.*^  busy +running .*^  yearly +in .*^  broken +failed").split("\n")
        self.assertEqual(len(lines), 30)
        top.shows(f"(?s)run get {failed}.*^  Full run id +{failed}", "\n")
        top.shows("^disk full$", "l")
        top.shows("^> broken", ESC)
        top.shows("^> busy", DOWN)
        self.assertNotRegex(top.shows(f"(?s)run output {running}.*^100\n {{8}}0{{92}}$", "l"), "(?m)^1$")
        top.shows("0 end$", RIGHT)
        release("x" * 20 + "finished\n")
        top.shows("^finished$")
        top.shows("^1-28 of 102", HOME)
        top.shows("^75-102 of 102", END)
        top.shows("Esc, Backspace", "?")
        top.shows(r"(?s)^  ENDED.*^> busy +success", "\x7f")  # the selection has followed its run
        top.shows("^> yearly", UP)
        top.shows("^  Schedule +0 0 1 1", "\r")
        top.quit()


if __name__ == "__main__":
    unittest.main()
