# ctest: tier=ci once
"""Lists and exports of chronosctl that have many pages and do not stay in its memory: their order, and each way to fail."""
import contextlib
import http.server
import json
import os
import resource
import signal
import subprocess
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from support.ctl import CTL, REFUSED, USAGE, CtlCase
from support.harness import DEADLINE_S, LocalServer, Node

COUNT = 60
NAMES = [f"j{i:02}" for i in range(COUNT - 1)] + ["the-last-job-has-the-longest-name"]
FORMATS = ("table", "name", "json", "yaml")
Reply = tuple[int, bytes] | None  # None: the connection ends in the middle of the page
Change = Callable[[bytes], Reply]


class ShortPages(LocalServer):
    """A proxy that asks the node for short pages. `change` gets each page but the first."""

    def __init__(self, node: Node, change: Change = lambda page: (200, page), rows: int = 25) -> None:
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                with contextlib.closing(node.connect(DEADLINE_S)) as connection:
                    connection.request("GET", self.path.replace("limit=1000", f"limit={rows}"), headers={"Accept": self.headers["Accept"]})
                    answer = connection.getresponse()
                    page = answer.read()
                reply = change(page) if "cursor=" in self.path else (answer.status, page)
                status, body = reply or (200, page)
                self.send_response(status)
                if "X-Chronos-Next-Cursor" in answer.headers:
                    self.send_header("X-Chronos-Next-Cursor", answer.headers["X-Chronos-Next-Cursor"])
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body if reply else body[:len(body) // 2])

        super().__init__(Handler)


def at_the_end(change: Change) -> Change:
    return lambda page: change(page) if b'"next_cursor":null' in page else (200, page)


def with_last_job(**fields: Any) -> Change:
    def change(page: bytes) -> Reply:
        parsed = json.loads(page)
        parsed["jobs"][-1].update(fields)
        return 200, json.dumps(parsed, indent=1).encode()
    return at_the_end(change)


def nested(depth: int) -> Any:
    return [nested(depth - 1)] if depth > 0 else 1


class LongLists(CtlCase):
    """The jobs are 2 MB, so their rows and their export go to temporary files."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        command = "".join(f": line {i} \u4f60\u597d {'x' * 300}\n" for i in range(100))
        for name in NAMES:
            cls.node.create(name=name, schedule="@manually", command=command)
        for child, parents in (("j01", ["j50", "j20"]), ("j50", ["j30"]), ("j40", ["j00"])):
            assert cls.node.request("PATCH", f"/api/v1/jobs/{child}", {"depends_on": parents}).status == 200

    def tearDown(self) -> None:
        """The tests share the jobs."""

    def start(self, *words: str, server: str = "", **more: Any) -> "subprocess.Popen[bytes]":
        environment = {"PATH": os.environ["PATH"], "CHRONOSCTL_SERVER": server or self.server}
        return self.enterContext(subprocess.Popen([str(CTL), *words], env=environment, **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **more}))

    def test_pages_and_temporary_files_do_not_show(self) -> None:
        scratch = self.node.work / "scratch"
        scratch.mkdir()
        with ShortPages(self.node) as proxy:
            for words in (*(("list", "-o", form) for form in FORMATS), ("export",), ("export", "-o", "json")):
                whole = self.out("job", *words, environment={"TMPDIR": "/dev/null/none"})
                self.assertEqual(self.out("job", *words, server=proxy.address, environment={"TMPDIR": str(scratch)}), whole, words)
        self.assertEqual(list(scratch.iterdir()), [])

        self.assertEqual(json.loads(self.out("job", "list", "-o", "json")), self.node.get("/api/v1/jobs?limit=1000").json)
        self.assertEqual(self.out("job", "list", "-o", "name").split(), NAMES)
        head, *rows = self.out("job", "list").splitlines()
        self.assertEqual(head.index("SCHEDULE"), len(NAMES[-1]) + 2)
        self.assertEqual([row.index(" yes ") + 1 for row in rows], [head.index("ENABLED")] * COUNT)

    def test_an_export_has_each_job_after_its_upstream_jobs(self) -> None:
        def exported(*words: str) -> list[str]:
            return [job["name"] for job in json.loads(self.out("job", "export", "-o", "json", *words))["jobs"]]

        first = ["j00", "j20", "j30", "j50", "j01"]
        self.assertEqual(exported(), first + [name for name in NAMES if name not in first])
        self.assertEqual(exported("--name-prefix", "j0"), NAMES[:10])

    def test_a_failure_on_the_last_page_prints_nothing_and_keeps_the_file(self) -> None:
        kept = self.file("kept.yaml", "old")
        failures: list[tuple[Change, str]] = [
            (lambda page: (500, b""), "500"),
            (lambda page: (200, page[:len(page) // 2]), "not JSON"),
            (lambda page: (200, page.replace(b'"name":"the-last', b'"name":the"-last')), "not JSON"),
        ]
        for change, words in failures:
            with self.subTest(words), ShortPages(self.node, at_the_end(change)) as proxy:
                for command in (*(("list", "-o", form) for form in FORMATS), ("export",), ("export", "-f", kept)):
                    self.assertIn(words, self.err("job", *command, server=proxy.address, code=REFUSED), command)
        self.assertEqual(Path(kept).read_text(), "old")

    def test_a_page_that_is_cut_off_is_read_again_and_counts_once(self) -> None:
        cuts = [None]
        with ShortPages(self.node, lambda page: cuts.pop() if cuts else (200, page)) as proxy:
            self.assertEqual(self.out("job", "export", server=proxy.address), self.out("job", "export"))
        self.assertEqual(cuts, [])

    def test_a_fault_that_shows_only_while_the_last_job_is_written(self) -> None:
        with ShortPages(self.node, at_the_end(lambda page: (200, page.replace(b'"enabled":true', b'"enabled":tru')))) as proxy:
            for form in ("json", "yaml"):
                self.assertIn("not JSON", self.err("job", "export", "-o", form, server=proxy.address, code=REFUSED))

    def test_other_exports_print_nothing_either(self) -> None:
        node = self.enterContext(Node())  # A run would change the tables of the other tests.
        for name in "abc":
            node.create(name=name, schedule="@manually", command="true")
            node.post(f"/api/v1/jobs/{name}/trigger")
        with ShortPages(node, lambda page: (500, b""), rows=2) as proxy:
            for words in (("audit", "export"), ("run", "list", "-o", "csv", "--limit", "5000")):
                self.assertIn("500", self.err(*words, server=proxy.address, code=REFUSED))

    def test_a_full_disk(self) -> None:
        def limit_files() -> None:
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))

        kept = Path(self.file("full.yaml", "old"))
        process = self.start("job", "export", "-f", str(kept), preexec_fn=limit_files)
        self.assertIn(b"File too large", process.communicate(timeout=DEADLINE_S)[1])
        self.assertEqual((process.returncode, kept.read_text(), list(kept.parent.glob("full.yaml.*"))), (REFUSED, "old", []))

        with open("/dev/full", "wb") as full:
            for words in (("export",), ("list", "-o", "json")):
                process = self.start("job", *words, stdout=full)
                self.assertEqual(process.communicate(timeout=DEADLINE_S)[1], b"chronosctl: cannot write the output: No space left on device\n")
                self.assertEqual(process.returncode, REFUSED)

    def test_a_slow_reader_needs_no_server(self) -> None:
        with ShortPages(self.node) as proxy:
            process = self.start("job", "export", server=proxy.address, bufsize=0)
            assert process.stdout is not None
            first = process.stdout.read(1)
        rest, errors = process.communicate(timeout=DEADLINE_S)
        self.assertEqual((process.returncode, errors, (first + rest).decode()), (0, b"", self.out("job", "export")))

    def test_a_closed_pipe_ends_it_silently(self) -> None:
        for words in (("export",), ("list", "-o", "json")):
            process = self.start("job", *words)
            assert process.stdout is not None and process.stderr is not None
            process.stdout.readline()
            process.stdout.close()
            self.assertEqual((process.wait(DEADLINE_S), process.stderr.read()), (-signal.SIGPIPE, b""))

    def test_an_export_is_refused_exactly_if_import_could_not_read_it(self) -> None:
        with ShortPages(self.node, with_last_job(extra=nested(13))) as proxy:
            deepest = self.out("job", "export", server=proxy.address)
        self.assertIn("extra", self.ctl("job", "import", "--dry-run", "-f", "-", stdin=deepest, code=REFUSED)[1])
        self.assertIn("nested deeper", self.err("job", "import", "-f", "-", stdin=deepest.replace("- 1\n", "- - 1\n"), code=USAGE))

        with ShortPages(self.node, with_last_job(extra=nested(14))) as proxy:
            self.assertIn(f'"{NAMES[-1]}" is nested deeper', self.err("job", "export", server=proxy.address, code=REFUSED))
            self.assertIn('"extra"', self.out("job", "export", "-o", "json", server=proxy.address))

    def test_an_export_is_refused_if_no_node_would_take_its_import(self) -> None:
        """The file would fit, but the request would not."""
        def lengthen(page: bytes) -> Reply:
            return 200, page.replace(b'"description":"', b'"description":"' + b"x" * 1_900_000)

        with ShortPages(self.node, lengthen, rows=5) as proxy:
            self.assertIn("export in parts", self.err("job", "export", "-o", "json", server=proxy.address, code=REFUSED))


if __name__ == "__main__":
    unittest.main()
