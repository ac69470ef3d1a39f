# ctest: tier=ci once release timeout=300
"""chronos-plugin-check with executors: finds what a careless one does, and passes those of the package."""
import asyncio
import json
import shlex
import shutil
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support.harness import BUILD, ROOT

CHECK = BUILD / "bin" / "chronos-plugin-check"
PLUGINS = BUILD / "lib" / "chronos" / "plugins"
FIXTURES = BUILD / "tests" / "abi" / "plugins"
SOURCE = Path(__file__).with_name("unfit_executor.c")

PATIENCE = 20  # only a call that hangs reaches the limits
FOUND_BY_A_LIMIT = ("SLOW_START", "IGNORES_CANCEL", "OUTPUT_AT_THE_END")


def check(plugin, *arguments, patience=PATIENCE):
    """The exit code and {case: (result, message)}."""
    done = subprocess.run([CHECK, "--json", "--seed", "1", "--timeout-factor", str(patience), *arguments, plugin], capture_output=True, text=True)
    assert done.stdout, done.stderr
    return done.returncode, {case["name"]: (case["result"], case["message"]) for case in json.loads(done.stdout)["cases"]}


class UnfitTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(tempfile.mkdtemp(prefix="chronos-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)

    def plugin(self, fault):
        made = self.folder / f"{fault}.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-pthread", f"-DFAULT={fault}", "-I", ROOT / "sdk" / "include",
                        f"-Wl,--version-script={ROOT}/sdk/cmake/plugin.map", "-o", made, SOURCE], check=True)
        return made

    def test_faults(self):
        for fault, case, sentence in (
                ("ABORTS", "executor.run", "died of signal 6 (Aborted) during start()"),
                ("ENDS_THE_PROCESS", "executor.run", "the process ended with exit code 0 during start()"),
                ("COMPLETES_TWICE", "executor.run", "complete() was called twice for one run"),
                ("COMPLETES_ANOTHER", "executor.run", "complete() names the run 101, which was never started"),
                ("WRITES_TOO_LATE", "executor.run", "output() was called after the run's end"),
                ("NO_MESSAGE", "executor.run", "start() returned INTERNAL without a message"),
                ("NO_SIZE", "executor.run", "set it to sizeof(struct chronos_result)"),
                ("SLOW_START", "executor.quick-calls", "it must return within 50 ms"),
                ("LEAKS", "destroy.leaks", "after destroy"),
                ("IGNORES_CANCEL", "executor.cancel", "complete() was not called"),
                ("OUTPUT_AT_THE_END", "executor.live-output", "the output came only when the run ended")):
            with self.subTest(fault=fault):
                code, cases = check(self.plugin(fault), "--cases", case, "--job", "{}", "--job", '{"stays": true}',
                                    patience=1 if fault in FOUND_BY_A_LIMIT else PATIENCE)
                self.assertEqual((code, cases[case][0]), (1, "failed"), cases)
                self.assertIn(sentence, cases[case][1])

    def test_what_never_completes_fails_and_ends_the_check(self):
        code, cases = check(self.plugin("NEVER_COMPLETES"), patience=1)
        self.assertEqual((code, cases["executor.run"][0]), (1, "failed"))
        self.assertIn("complete() was not called", cases["executor.run"][1])
        self.assertLess(len(cases), 5, "the other cases would wait as long")

    def test_configs(self):
        plugin = self.plugin("NONE")
        code, cases = check(plugin, "--cases", "executor.run,executor.cancel")
        self.assertEqual((code, cases["executor.run"][0]), (0, "passed"), "without --job the config is {}")
        self.assertEqual(cases["executor.cancel"][0], "skipped")
        self.assertIn("second --job", cases["executor.cancel"][1])
        for config, sentence in (('{"stay": true}', 'did you mean "stays"'), ("{", "--job"), ("[]", "is an object")):
            with self.subTest(config=config):
                code, cases = check(plugin, "--cases", "executor.run", "--job", config)
                self.assertEqual(code, 1)
                self.assertIn(sentence, cases["executor.run"][1])
        done = subprocess.run([CHECK, "--cases", "executor.run", "--job", '{"stay": "it\'s"}', plugin], capture_output=True, text=True)
        command = done.stdout.partition("again: ")[2].partition("\n")[0]
        self.assertEqual(shlex.split(command)[-3:], ["--job", '{"stay": "it\'s"}', str(plugin)], done.stdout)


class ReleasedTest(unittest.TestCase):
    """Plugins that were built with the headers of a release."""
    def built(self, kind):
        releases = sorted((ROOT / "tests" / "abi").glob("v*"))
        self.assertTrue(releases)
        return [FIXTURES / f"{release.name}_{kind}.so" for release in releases]

    def passes(self, plugin, *arguments):
        code, cases = check(plugin, *arguments)
        self.assertEqual({name: case for name, case in cases.items() if case[0] == "failed"}, {}, plugin)
        self.assertEqual((code, cases["descriptor.valid"][0]), (0, "passed"))

    def test_executors(self):
        for plugin in self.built("executor"):
            self.passes(plugin, "--job", '{"name": "reader"}')

    def test_storage(self):
        """These stores are in memory, so the cases that open one again are left out."""
        for plugin in self.built("storage"):
            self.passes(plugin, "--include", r"^(file|entry|descriptor|extension|host|destroy|files)\.|"
                                             r"^storage\.(limits|order|cursors|borrowed|not-found|abort|readers|stat)$")

    def test_what_no_headers_had(self):
        for name, sentence in (("plugin_size", "too short"), ("component_size", "too short"), ("ops_size", "too short"),
                               ("option_stride", "too short"), ("provisional", "build it from this kit's headers")):
            with self.subTest(name):
                code, cases = check(FIXTURES / f"bad_{name}.so", "--cases", "descriptor.valid")
                self.assertEqual(code, 1)
                self.assertIn(sentence, cases["descriptor.valid"][1])


class Servers:
    """A web and a mail server on loopback ports. Both answer one kind of request, and never end the other."""
    def __init__(self):
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever)
        self.thread.start()
        self.http, self.smtp = (self.serve(handler) for handler in (self.answer_http, self.answer_smtp))

    def serve(self, handler):
        server = asyncio.run_coroutine_threadsafe(asyncio.start_server(handler, "127.0.0.1", 0, backlog=1000), self.loop).result(10)
        return server.sockets[0].getsockname()[1]

    def stop(self):
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()

    async def answer_http(self, reader, writer):
        try:
            while line := await reader.readline():
                size = 0
                while (header := await reader.readline()).strip():
                    if header.lower().startswith(b"content-length:"):
                        size = int(header.split(b":")[1])
                await reader.readexactly(size)
                if b"/stays" in line:
                    writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nbegun\n")
                    await reader.read()
                    break
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\ndone\n")
        except (ConnectionError, asyncio.IncompleteReadError):
            pass  # a cancelled request
        writer.close()

    async def answer_smtp(self, reader, writer):
        try:
            writer.write(b"220 mail.test\r\n")
            while line := await reader.readline():
                if b"stays@" in line:
                    continue
                if line.startswith(b"DATA"):
                    writer.write(b"354 go on\r\n")
                    while await reader.readline() not in (b".\r\n", b""):
                        pass
                writer.write(b"221 bye\r\n" if line.startswith(b"QUIT") else b"250 ok\r\n")
        except ConnectionError:
            pass  # a cancelled mail
        writer.close()


class ShippedTest(unittest.TestCase):
    """CTest runs conformance.shell."""
    def passes(self, plugin, short, long):
        code, cases = check(PLUGINS / plugin, "--job", json.dumps(short), "--job", json.dumps(long))
        self.assertEqual({name: case for name, case in cases.items() if case[0] != "passed"}, {})
        self.assertEqual(code, 0)

    def test_http_and_smtp(self):
        servers = Servers()
        self.addCleanup(servers.stop)
        with self.subTest("http"):
            url = f"http://127.0.0.1:{servers.http}/"
            self.passes("executor_http.so", {"url": url}, {"url": url + "stays"})
        with self.subTest("smtp"):
            mail = {"host": "127.0.0.1", "port": servers.smtp, "tls": "none", "from": "chronos@example.com"}
            self.passes("executor_smtp.so", {**mail, "to": ["ops@example.com"]}, {**mail, "to": ["stays@example.com"]})


if __name__ == "__main__":
    unittest.main()
