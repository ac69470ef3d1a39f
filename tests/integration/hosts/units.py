# ctest: tier=long part=timers full
"""Jobs start units under a real systemd: `sh tests/run.sh long timers`, as root. The host allows no user, and no timer refers to its units."""
import json
import re

from support.guests import AGENT, GuestCase, main
from support.harness import wait_for

HELD = "echo began; echo start >>/root/starts; until [ -e /root/gate-is-open ]; do sleep 0.1; done; echo ended"


def oneshot(script, more=""):
    return service(script, f"Type=oneshot\n{more}")


def service(script, more=""):
    return f"[Service]\nExecStart=/bin/sh -c '{script}'\n{more}\n"


class Units(GuestCase):
    def host(self, **units):
        """Boots a host that lists these units, and makes a job for each. None: it has no such file."""
        self.guest = self.add_guest("db-1")
        for name, text in units.items():
            if text is not None:
                self.guest.path(f"/etc/systemd/system/{name}.service").write_text(text)
        self.guest.path("/etc/chronos/agent.yaml").write_text(f"users: []\nunits: {json.dumps([f'{name}.service' for name in units])}\n")
        self.boot([self.guest])
        for name in filter(str.isidentifier, units):
            self.job(name, name)

    def job(self, name, unit, **fields):
        self.node.create(**{"name": name, "schedule": "@manually", "executor": "systemd", "config": {"unit": f"{unit}.service"},
                            "placement": {"hosts": ["db-1"]}, "retry_policy": {"max_attempts": 1}, **fields})

    def output(self, run):
        return self.node.get(f"/api/v1/runs/{run}/output").body.decode(errors="surrogateescape")

    def ends(self, run, status, output=None, error=None, **members):
        ended = self.node.ended(run)
        self.assertEqual({name: ended.get(name) for name in ("status", *members)}, {"status": status, **members}, ended)
        if error is not None:
            self.assertIn(error, ended["error"])
        if output is not None:
            self.assertEqual(self.output(run), output)

    def gives(self, job, *expected, **members):
        with self.subTest(job):
            self.ends(self.node.trigger(job)["id"], *expected, **members)

    def begin(self, job):
        run = self.node.trigger(job)["id"]
        wait_for(lambda: self.output(run) == "began\n", "the output while it runs")
        return run

    def state(self, unit):
        return self.guest.shell(f"systemctl show --value -p ActiveState {unit}").strip()

    def starts(self):
        return len(self.guest.path("/root/starts").read_text().split())

    def test_each_kind_of_service_gives_its_result_and_output(self):
        count = "echo >>/root/%n; n=$$(wc -l </root/%n); echo try $$n; "
        self.host(
            counted=oneshot(count + "[ $$n != 2 ] || exit 3"),
            simple=service("sleep 1; echo late >&2; exit 4"),
            quick=service("echo quick"),
            notify=service("systemd-notify --ready; sleep 1; echo after", "Type=notify\nNotifyAccess=all"),
            forking=service("(sleep 1; echo child) & echo $$! >/run/forking.pid", "Type=forking\nPIDFile=/run/forking.pid"),
            restarts=service(count + "[ $$n = 3 ]", "Restart=on-failure"),
            oneshot_restarts=oneshot(count + "[ $$n = 2 ]", "Restart=on-failure\nRestartSec=1"),
            gives_up="[Unit]\nStartLimitBurst=2\nStartLimitIntervalSec=1h\n" + service(count + "exit 5", "Restart=on-failure"),
            collected="[Unit]\nCollectMode=inactive-or-failed\n" + oneshot("exit 6"),
            allowed_code=oneshot("exit 7", "SuccessExitStatus=7"),
            before=oneshot("echo main", "ExecStartPre=/bin/false"),
            slow=oneshot("sleep 600", "TimeoutStartSec=1"),
            crashes=service("kill -SEGV $$$$"),
            binary=oneshot(r'printf "a\\377b\\n"'),
            long=oneshot("seq 5000"),
            sandbox=oneshot("id -un; test ! -w /etc", "User=nobody\nProtectSystem=strict"),
            own_journal=oneshot("echo apart", "LogNamespace=jobs"),
            remains=oneshot("echo once", "RemainAfterExit=yes"),
            **{"dump@a\\x2db": "[Unit]\nConditionPathExists=/root/dump\n" + oneshot("echo %I")})
        self.gives("counted", "success", "try 1\n", exit_code=0, reason=None)
        self.gives("counted", "failed", "try 2\n", 'counted.service has failed with the result "exit-code": exit code 3', exit_code=3)
        self.gives("counted", "success", "try 3\n")
        self.gives("simple", "failed", "late\n", exit_code=4)
        self.gives("quick", "success", "quick\n")
        self.gives("notify", "success", "after\n")
        self.gives("forking", "success", "child\n")
        self.gives("restarts", "success", "try 1\ntry 2\ntry 3\n")
        self.gives("oneshot_restarts", "success", "try 1\ntry 2\n")
        self.gives("gives_up", "failed", "try 1\ntry 2\ngives_up.service: Start request repeated too quickly.\n", exit_code=5)
        self.gives("gives_up", "failed", "", "gives_up.service was not started")
        self.gives("collected", "failed", exit_code=6)
        self.gives("allowed_code", "success", exit_code=7)
        self.gives("before", "failed", "", '"exit-code"', exit_code=None)
        self.gives("slow", "timeout", error='"timeout"')
        self.gives("crashes", "failed", error="signal 11")
        self.gives("binary", "success", "a\udcffb\n")
        self.gives("long", "success", "".join(f"{number}\n" for number in range(1, 5001)))
        self.gives("sandbox", "success", "nobody\n")
        self.gives("own_journal", "success", "apart\n")
        self.gives("own_journal", "success", "apart\n")
        self.gives("remains", "success", "once\n")
        self.gives("remains", "failed", "", "RemainAfterExit")
        self.job("dump", "dump@a\\x2db")
        self.gives("dump", "success", reason="skips_rest")
        self.guest.path("/root/dump").touch()
        self.gives("dump", "success", "a-b\n", reason=None)
        wait_for(lambda: "Chronos" not in self.guest.shell("systemctl list-units --all --type=scope"), "the end of each scope")

    def test_a_service_that_does_not_start_says_why(self):
        ran = oneshot("echo ran")
        self.host(condition="[Unit]\nConditionPathExists=/root/mounted\n" + ran, asks=ran + "ExecCondition=/bin/false\n",
                  asserts="[Unit]\nAssertPathExists=/root/mounted\n" + ran, broken=oneshot("exit 1"), depends="[Unit]\nRequires=broken.service\nAfter=broken.service\n" + ran,
                  refuses="[Unit]\nRefuseManualStart=yes\n" + ran, missing=None, masked=None, empty="[Service]\nType=simple\n")
        self.guest.shell("systemctl mask masked.service")
        self.job("below", "condition", schedule=None, depends_on=["condition"])
        skipped = "systemd has skipped {}.service, because a condition is not met\n"
        self.gives("condition", "success", skipped.format("condition"), reason="skips_rest")
        self.gives("asks", "success", skipped.format("asks"), reason="skips_rest")
        self.gives("asserts", "failed", "", "Assertion failed")
        self.gives("depends", "failed", "", "A dependency job for depends.service failed")
        self.gives("refuses", "failed", "", "by dependency only")
        self.gives("missing", "failed", "", "missing.service does not exist")
        self.gives("masked", "failed", "", "masked.service is masked")
        self.gives("empty", "failed", "", "cannot be loaded (bad-setting)")
        self.assertEqual(self.node.executions("below"), [])
        self.guest.path("/root/mounted").touch()
        self.job("own", "asserts", schedule="@every 5s", autonomous=True)
        self.job("own-skips", "asks", schedule="@every 5s", autonomous=True)
        self.ends(wait_for(lambda: self.node.executions("own", status="success"), "an autonomous run")[0]["id"], "success", "ran\n")
        self.ends(wait_for(lambda: self.node.executions("own-skips", status="success"), "an autonomous run")[0]["id"], "success", reason="skips_rest")

    def test_a_failure_has_the_warnings_of_systemd(self):
        self.host(variables=oneshot("true", "EnvironmentFile=/root/missing"), folder=oneshot("true", "WorkingDirectory=/root/missing"))
        for job, line in 2 * [("variables", "Failed to load environment files"), ("folder", "Failed at step CHDIR")]:
            run = self.node.trigger(job)["id"]
            self.ends(run, "failed")
            self.assertEqual(self.output(run).count(line), 1, self.output(run))

    def test_a_timer_that_is_not_enabled_gives_a_disabled_job(self):
        self.host(held=oneshot("true"))
        for name, install in (("on", True), ("off", True), ("static", False)):
            self.guest.path(f"/etc/systemd/system/{name}.timer").write_text("[Timer]\nOnCalendar=yearly\nUnit=held.service\n" + install * "[Install]\nWantedBy=timers.target\n")
        said = self.guest.shell("systemctl -q enable on.timer; chronosctl migrate systemd on off.timer /etc/systemd/system/static.timer >/dev/null")
        self.assertEqual(re.findall(r"(\w+): warning: (?:disabled: )?the timer is not enabled", said), ["off", "static"], said)
        self.assertRegex(said, r"1 of 3 jobs \w+ disabled: off\n")

    def test_a_cancel_or_timeout_stops_the_unit(self):
        self.host(held=oneshot(HELD, "ExecStopPost=/bin/echo cleaned"), deaf=service('trap "" TERM; ' + HELD, "Restart=always\nTimeoutStopSec=1h"),
                  waits="[Unit]\nWants=held.service\nAfter=held.service\n" + oneshot("touch /root/ran"))
        for job, output in (("held", "began\ncleaned\n"), ("deaf", "began\n")):
            run = self.begin(job)
            self.node.post(f"/api/v1/runs/{run}/cancel")
            self.ends(run, "cancelled", output)
            self.assertIn(self.state(job), ("inactive", "failed"))
        self.job("limited", "waits", timeout="5s")
        self.gives("limited", "timeout", "")
        self.guest.path("/root/gate-is-open").touch()
        wait_for(lambda: not self.guest.shell("systemctl list-jobs --no-legend 'held.*' 'waits.*'"), "the end of the dependency")
        self.assertFalse(self.guest.path("/root/ran").exists())

    def test_a_run_takes_no_invocation_of_somebody_else(self):
        self.host(held=oneshot(HELD), polite=service('trap "exit 0" TERM; ' + HELD, "KillMode=mixed"))
        self.guest.shell("systemctl start --no-block held")
        self.gives("held", "failed", "", "already running")
        self.assertEqual(self.state("held"), "activating")
        self.guest.shell("systemctl stop held")

        self.job("twin", "held")
        run = self.begin("held")
        self.gives("twin", "failed", "", "another run has started it")
        self.guest.shell("systemctl restart --no-block held")
        self.ends(run, "failed", "began\n", "held.service was restarted from outside")
        self.guest.shell("systemctl stop held")

        for job in ("held", "polite"):
            run = self.begin(job)
            self.guest.shell(f"systemctl stop {job}")
            self.ends(run, "failed", "began\n", "was stopped from outside")

    def test_a_run_outlives_upgrades_of_agent_and_systemd(self):
        self.host(held=oneshot(HELD))
        run = self.begin("held")
        self.guest.shell(f"cp {AGENT} {AGENT}.new; mv {AGENT}.new {AGENT}; systemctl restart chronos-agent; systemctl daemon-reload; systemctl daemon-reexec")
        self.guest.shell("systemctl stop chronos-agent; touch /root/gate-is-open")
        wait_for(lambda: self.state("held") == "inactive", "the end of the unit")
        self.guest.shell("systemctl start chronos-agent")
        self.ends(run, "success", "began\nended\n")
        self.assertEqual(self.starts(), 1)

    def test_a_shutdown_that_stops_the_unit_first_is_named_as_the_reason(self):
        self.host(held="[Unit]\nAfter=late.service\n" + oneshot(HELD),
                  late="[Unit]\nAfter=chronos-agent.service\n" + oneshot("true", "RemainAfterExit=yes\nExecStop=/bin/sleep 3"))
        self.gives("late", "success")
        run = self.begin("held")
        self.guest.shell("systemctl reboot --no-block")
        self.ends(run, "lost", "began\n", "before the host shut down", reason="shutdown")
        self.assertEqual(self.starts(), 1)


if __name__ == "__main__":
    main()
