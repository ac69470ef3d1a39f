# ctest: tier=long part=upgrade
"""Scripts get the standard output and the exit codes of the newest release. `long upgrade` runs this, because it builds that client."""
import re
import shlex
import subprocess
import unittest

from support.ctl import CTL
from support.harness import DEADLINE_S, Node, TestCase, wait_for
from support.releases import LEVEL, NEW, NEWEST_RELEASE, build_only, programs_of
from support.shown_output import steady_lines

SCRIPT = """
job create backup --schedule '0 4 29 2 *' --timezone Europe/Berlin --command 'echo done'
job create sync --schedule @manually --command 'echo disk full; exit 3' --description データベース
job create export-of-all-invoices-and-orders-for-the-tax-office-and-for-the-auditors --schedule @manually --command true
job create slow --schedule @manually --command 'echo begun; exec sleep 60' --run-timeout 1s
job create backup --schedule @daily --command true
job explain backup --at '2020-01-01 04:00'
job trigger backup --wait
job trigger sync --wait
job list
job list --wide
job list -o name
job get backup
job get sync
job get backup -o yaml
job upcoming backup
job history sync
job logs sync
job explain sync
run list
run list --wide
run get sync
run get zzzzzzzz
problem list
status --check
job update sync --command 'echo mended'
retry sync --wait
job update backup --schedule '0 5 29 2 *'
job pause backup
status
job resume backup
job resume backup
job disable backup
job enable backup
job clone backup copy
job export
job delete backup copy
job get backup
job list --nothing
job trigger slow --wait
job get slow
""".strip().splitlines()

# The changes since the release that the changelog announces: a pattern for its output, and the replacement.
CORRECTED = [
    (r"(?m)^Runs: ", "Alerts: 4 jobs alert nobody; see chronosctl job list --alerts-nobody\nRuns: "),
]


def steady(text):
    return steady_lines(re.sub(r"(?m)(^duration_ms:|^usage:|processes at the timeout:).*|[\d.]+ starts/s", r"\1", text))


class ReleasedClient(TestCase):
    maxDiff = None

    def play(self, program, client, level):
        node = Node()
        node.program = program
        with node:
            wait_for(lambda: node.get("/api/v1/cluster/status").json["feature_level"] == level, "the feature level")
            return [subprocess.run([client, "-s", node.address(), *shlex.split(line)], env={}, stdin=subprocess.DEVNULL,
                                   capture_output=True, text=True, timeout=DEADLINE_S) for line in SCRIPT]

    def test_the_daily_commands(self):
        client = build_only(NEWEST_RELEASE.commit, ["chronosctl"]) / "bin/chronosctl"
        released = self.play(programs_of(NEWEST_RELEASE)[0], client, NEWEST_RELEASE.level)
        for pattern, replacement in CORRECTED:
            self.assertTrue(any(re.search(pattern, old.stdout) for old in released), pattern)
            for old in released:
                old.stdout = re.sub(pattern, replacement, old.stdout)

        for line, old, new in zip(SCRIPT, released, self.play(NEW, CTL, LEVEL), strict=True):
            with self.subTest(line):
                self.assertEqual((new.returncode, steady(new.stdout)), (old.returncode, steady(old.stdout)))


if __name__ == "__main__":
    unittest.main()
