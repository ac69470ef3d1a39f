"""statements_check.py finds each kind of wrong statement, and accepts the right ones: `tests/lib/test_statements.py BIN`."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAMS = sys.argv.pop(1)
FILES = {"core/state/rows.c": '--known --help', "packaging/tests/rpm.sh": "", "tests/test_a.py": "def test_limit(self):", "tests/v1.0/a.h": ""}
SHOWN = "<!-- test: tests/test_a.py test_limit -->"
NOT_FOR = "## What it is not for\n\n| you need | limit |\n|---|---|\n"
RIGHT = [
    "`core/state/`, `core/*/rows.c`, `state/rows.c`, `tests/vX.Y/`, `tests/rpm.sh`, `/usr/share/docs/none` and `--known`",
    "`chronosctl job list|get`, `chronosctl host token create web --uses 5`, `chronosctl COMMAND --help` and `chronosctl run list -o json`",
    "`chronosctl job update a --run-timeout 1h`, `chronosctl host run web-1 -- ls --all` and `journalctl -u chronos --since today`",
    "```sh\nchronosctl job create --command 'ls --all' | grep --count x   # not --this\nsudo chronos agent join TOKEN --allow-user root\n```",
    "```\nchronosctl prints this\n```",
    f"Chronos does not\nfly. {SHOWN}",
    f"{NOT_FOR}| wings | none {SHOWN} |",
]
WRONG = {
    "`docs/adr/`": "1: there is no docs/adr/",
    "`rounds/rows.c`": "1: there is no rounds/rows.c",
    "```sh\ntrue\nsh tests/none.sh\n```": "3: there is no tests/none.sh",
    "`chronosctl fly`": "1: there is no command `chronosctl fly`",
    "`chronosctl job list|fly`": "1: there is no command `chronosctl job fly`",
    "`chronosctl host token fly`": "1: there is no command `chronosctl host token fly`",
    "`chronosctl job\nlist --at-once 1`": "1: `chronosctl job list` has no flag --at-once",
    "```sh\ntrue && chronosctl status \\\n  -Z\n```": "2: `chronosctl status` has no flag -Z",
    "```console\n$ chronosctl status --fly\n```": "2: `chronosctl status` has no flag --fly",
    "`sudo chronos agent fly`": "1: there is no command `chronos agent fly`",
    "`chronos store fly`": "1: there is no command `chronos store fly`",
    "`chronos --fly`": "1: `chronos` has no flag --fly",
    "`--fly 3`": "1: no program has the flag --fly",
    f"Chronos cannot fly.\n\n{SHOWN}": "1: name the test that shows this limit: <!-- test: FILE NAME -->",
    f"{NOT_FOR}| wings | none |\n| fins | none {SHOWN} |": "5: name the test that shows this limit: <!-- test: FILE NAME -->",
    "Chronos doesn't fly. <!-- test: tests/test_a.py test_lim -->": "1: tests/test_a.py has no test test_lim",
}


class Statements(unittest.TestCase):
    maxDiff = None

    def check(self, texts):
        """The exit code and the lines, with a page for each text."""
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {**FILES, **{f"packaging/{number:02}.md": text + "\n" for number, text in enumerate(texts)}}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        done = subprocess.run([sys.executable, "-B", Path(__file__).with_name("statements_check.py"), root, PROGRAMS], stdout=subprocess.PIPE, text=True)
        return done.returncode, done.stdout.splitlines()

    def test_right_statements(self):
        self.assertEqual(self.check(RIGHT), (0, [f"the paths, commands, flags and limits in {len(RIGHT)} pages exist"]))

    def test_wrong_statements(self):
        self.assertEqual(self.check(WRONG), (1, [f"packaging/{number:02}.md:{error}" for number, error in enumerate(WRONG.values())]))


if __name__ == "__main__":
    unittest.main()
