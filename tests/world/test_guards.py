# ctest: tier=main
"""The results of `observe_guards` for second guards and for filters. integration/commands/test_guards.py has the shells and the sources of jobs."""
import fcntl
import re
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.world_cases.commands import PLACES

DONE, NOTHING, FAILED, WARNING = "done", "nothing to do", "failed", "warning"
PROBED = "nothing to do, with a warning about the second guard"
PROGRAM = '#!/bin/sh\n[ -z "$2" ] || echo "$2" >&2\nexit $1\n'  # its arguments are its exit code and its message
GUARDS = {
    "[ -d . ] && grep -q a /dev/null && ./work 1": PROBED,
    "[ -d . ] && grep -q a absent 2>/dev/null && ./work 0": FAILED,
    "[ -d . ] && pgrep -x absent && ./work 1": PROBED,
    "[ -d . ] && ! pgrep -x absent && ./work 1": FAILED,
    "[ -d . ] && pidof absent && ./work 1": PROBED,
    "[ -d . ] && ! cmp -s work tar && ./work 1": PROBED,
    "[ -d . ] || exit 0; cmp work /etc/passwd && ./work 1": PROBED,
    "[ -d . ] && cd absent; cmp work /etc/passwd && ./work 1": FAILED,
    "[ -d . ] && echo a | grep -q b && ./work 0": FAILED,
    "[ -d . ] && pgrep -x absent": FAILED,
    "[ -d . ] && pgrep -x absent && pgrep -x other": FAILED,
    "[ -f . ] && pgrep -x absent": NOTHING,
    "[ -f . ] && pgrep -x absent && ./work 0": NOTHING,
    "[ -d . ] && ( [ -f . ] || [ -e absent ] ) && ./work 0": NOTHING,
    "flock -n free -c 'pgrep -x absent && ./work 0'": PROBED,
    "flock -n taken -c 'pgrep -x absent && ./work 0'": NOTHING,
    "( flock -n 7 && grep -q a /dev/null && ./work 0 ) 7>free": PROBED,
    "[ -f absent ] && . ./absent; pgrep -x absent && ./work 0": PROBED,
    "( [ -d . ] && grep -q a /dev/null && ./work 0 ) | grep -v noise": PROBED,
    "pgrep -x absent && ./work 0": FAILED,
    "( pgrep -x absent || [ -f . ] ) && ./work 0": FAILED,
    "[ -d . ] && ./work 0 && grep -q a /dev/null && ./work 0": FAILED,
    "[ -d . ] && ./work 0; [ -s absent ] && ./work 0": FAILED,
    "[ -f . ] && ./work 0; [ -d . ] && ./work 1": FAILED,
    "[ -f . ] && ./work 0; [ -f . ] && ./work 0; flock -n taken ./work 1": NOTHING,
    "L=taken; flock -n $L ./work 1": NOTHING,
    "L=free; flock -n ${L} ./work 1": FAILED,
    "L='free ./work'; flock -n $L 1": FAILED,
    "flock -n -E 75 taken ./work 1 | grep -v noise": NOTHING,
    "flock -n free ./work 1 | grep -v noise": FAILED,
    "./work 0 && flock -n taken ./work 0 | grep -v noise": FAILED,
    "{ flock -n taken ./work 2 || [ $? = 2 ]; } | grep -v noise": NOTHING,
    "( flock -n taken ./work 2 || exit $(($?==2?0:$?)) ) | grep -v noise": NOTHING,
    "( [ -f . ] && ./work 1 ) | grep -v noise": NOTHING,
    "( [ -d . ] && ./work 0 ) | grep -v noise": NOTHING,
    "( [ -d . ] && ./work 1 error ) 2>&1 | grep -v noise": WARNING,
    "flock -n free -c './work 0 | grep -v noise'": NOTHING,
    "flock -n free -c './work 2 error 2>&1 | grep -v noise'": WARNING,
    "flock -n free -c './work 0 | grep -v noise' && ./work 0": FAILED,
}
FILTERS = {
    "./work 0 news": DONE, "./work 0 noise": NOTHING, "./work 2 error": WARNING, "./work 2 noise": FAILED,
    "./tar 1 noise": WARNING, "./tar 1 news": WARNING, "./tar 2 noise": FAILED, "nice ./rsync 24 noise": WARNING, "./rsync 23 noise": FAILED,
    "./tar 1 noise 2>&1 | ./work 3": FAILED, "diff work /etc/passwd": DONE, "diff work absent": WARNING, "pgrep -x absent": NOTHING,
    "{ ./work 2 news || [ $? = 2 ]; }": DONE, "cmp work /etc/passwd": DONE, "cmp work absent": WARNING,
}


class Guards(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.count = 0
        for name in "work", "tar", "rsync":
            (self.fleet.folder / name).write_text(PROGRAM)
            (self.fleet.folder / name).chmod(0o755)
        fcntl.flock(self.enterContext((self.fleet.folder / "taken").open("w")), fcntl.LOCK_EX)

    def run_command(self, command, strict=False, **fields):
        """By default, the job is as that of a crontab line."""
        self.count += 1
        command = command.replace("flock", "/usr/bin/flock")  # that of the world can only wait
        self.node.create(name=f"job-{self.count}", schedule="@manually", command=command, cwd=str(self.fleet.folder), observe_guards=True,
                         strict=strict, retry_policy={"max_attempts": 1}, **fields)
        return self.fleet.run(f"job-{self.count}")

    def result(self, command, **fields):
        run = self.run_command(command, **fields)
        self.assertNotRegex(run.get("output") or "", "nothing to do|probe", command)
        if run["status"] != "success":
            return run["status"]
        if "after the first guard" in run.get("warning", ""):
            self.assertEqual(run["reason"], "skips_rest", command)
            return PROBED
        return WARNING if run.get("warning") else NOTHING if run["reason"] else DONE

    def test_guards(self):
        self.assertEqual({command: self.result(command) for command in GUARDS}, GUARDS)

    def test_guards_of_a_strict_command(self):
        """A failure before a filter is no mere warning, except in the shell of `flock -c`."""
        expected = {command: FAILED if result == WARNING and " -c " not in command else result for command, result in GUARDS.items()}
        self.assertEqual({command: self.result(command, strict=True) for command in GUARDS}, expected)

    def test_the_owner_accepts_each_second_guard_once(self):
        self.fleet.add("web-1")
        state = self.fleet.folder / "state"
        for place, fields in {**PLACES, "streams": {"streams": "separate"}}.items():
            with self.subTest(place):
                state.write_text("-")
                name = self.run_command("[ -s state ] && grep -q new state && grep -q complete state && ./work 0", **fields)["job_name"]

                def warnings(name=name):
                    return self.node.get(f"/api/v1/jobs/{name}/attention").json.get("run_warnings", [])

                warning, = warnings()
                self.assertEqual(warning["warning_kind"], "second_guard")
                self.out("job", "update", name, "--add-accepted-warning", warning["warning_id"])
                self.fleet.run(name)
                self.assertEqual(warnings(), [])

                state.write_text("new")
                self.fleet.run(name)
                self.assertEqual([one["warning_kind"] for one in warnings()], ["second_guard"])

    def test_filters(self):
        for fields in {}, {"streams": "separate"}:
            self.assertEqual({command: self.result(f"{command} 2>&1 | grep -v noise", **fields) for command in FILTERS}, FILTERS)

    def test_a_failure_in_the_middle_of_long_output_is_a_warning(self):
        self.assertEqual(self.result("{ seq 300000; exit 2; } | { cat; seq 300000; } | grep -v noise"), WARNING)

    def test_a_taken_lock_before_a_filter_is_no_failure_with_strict(self):
        self.assertEqual([self.result(f"flock -n {lock} ./work 1 | grep -v noise", strict=True) for lock in ("taken", "free")], [NOTHING, FAILED])

    def test_a_host_has_the_same_results(self):
        self.fleet.add("web-1")
        lines = {"./work 2 error": WARNING, "./tar 1 noise": WARNING, "./work 2 noise": FAILED, "flock -n taken ./work 1": NOTHING}
        for place in "host", "autonomous":
            self.assertEqual({command: self.result(f"{command} 2>&1 | grep -v noise", **PLACES[place]) for command in lines}, lines, place)

    def test_the_advice_accepts_only_that_exit_code(self):
        for start in "./work", "flock -n free ./work":
            for message, key, accepted in ("noise", "error", NOTHING), ("news", "warning", DONE):
                said = self.run_command(f"{start} 3 {message} 2>&1 | grep -v noise")[key]
                self.assertIn("a command before grep exited with code 3", said)
                advice, = re.findall("`(.*?)`", said)
                results = [self.result(advice.replace("COMMAND", f"{start} {code} {message} 2>&1") + " | grep -v noise") for code in (3, 0, 4)]
                self.assertEqual(results, [accepted, accepted, FAILED if key == "error" else WARNING], advice)

    def test_no_advice_accepts_a_program_that_cannot_start(self):
        for program, cause in ("./absent", "127: a program was not found"), ("./taken", "126: a program could not be executed"):
            said = self.run_command(f"{program} 2>&1 | grep noise")["error"]
            self.assertIn(cause, said)
            self.assertNotIn("harmless", said)

    def test_the_advice_can_be_followed_twice(self):
        command = "./work $CODE 2>&1"
        for code in 3, 4:
            said = self.run_command(f"{command} | grep -v noise", env={"CODE": str(code)})["error"]
            self.assertIn(f"exited with code {code}", said)
            command = said.split("`")[1].replace("COMMAND", command)
        self.assertEqual([self.result(f"{command} | grep -v noise", env={"CODE": code}) for code in "03415"], [NOTHING] * 3 + [FAILED] * 2)

    def test_the_correction_for_an_earlier_command_keeps_the_observation(self):
        def advice(command, strict):
            job = {"name": "a", "schedule": "@yearly", "command": command, "observe_guards": True, "strict": strict}
            return [one["fix"] for one in self.node.post("/api/v1/jobs?dry_run=true", job).json.get("warning_details", []) if one.get("advice")]

        lines = {"./work $A; ./work $B 2>&1 | grep -v noise": {("0", "0"): NOTHING, ("0", "2 error"): FAILED, ("1", "0"): FAILED},
                 "[ -e $B ] && ./work $A; flock -n taken ./work 0": {("0", "absent"): NOTHING, ("1", "."): FAILED}}
        for line, expected in lines.items():
            self.assertEqual((advice(line, False), advice(line, True)), (["strict: true"], []), line)
            self.assertEqual({(a, b): self.result(line, strict=True, env={"A": a, "B": b}) for a, b in expected}, expected, line)


if __name__ == "__main__":
    unittest.main()
