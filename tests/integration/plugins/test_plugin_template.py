# ctest: tier=ci once timeout=300
"""docs/reference/plugins.md step by step: installs the SDK to an empty prefix, copies the templates, builds, checks and loads them, and runs
a job."""
import ipaddress
import json
import os
import re
import shutil
import socketserver
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support.harness import BUILD, ROOT, Node, TestCase, wait_for
from support.manual import Page
from support.offline_ctl import ctl

JOBS = "/api/v1/jobs"


def call(*command, cwd=None, **environment):
    inherited = {k: v for k, v in os.environ.items() if not k.startswith("CHRONOS_")}  # variables of the tests themselves
    done = subprocess.run([str(c) for c in command], cwd=cwd, env={**inherited, **environment}, capture_output=True,
                          text=True)
    assert done.returncode == 0, f"{command}: {done.stdout[-3000:]}\n{done.stderr[-3000:]}"
    return done.stdout


class Cache(socketserver.StreamRequestHandler):
    """The server of the manual's example. With the password "silence", it never responds."""

    def handle(self):
        password, request = self.rfile.readline().decode().split()
        self.server.requests.append(request)
        if password == "silence":
            self.rfile.read()
        else:
            self.wfile.write(b"+done" if password == "open-sesame" else b"-wrong password")


class TemplateTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = Path(tempfile.mkdtemp(prefix="chronos-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.work, ignore_errors=True)
        cls.prefix = cls.work / "prefix"
        call("cmake", "--install", BUILD, "--prefix", cls.prefix)
        cls.templates = cls.prefix / "share" / "chronos" / "templates"

    def copy(self, name, template="executor"):
        """Copies a template to a folder that is not beside the prefix."""
        folder = Path(tempfile.mkdtemp(prefix="chronos-test-")) / name
        self.addCleanup(shutil.rmtree, folder.parent, ignore_errors=True)
        shutil.copytree(self.templates / template, folder)
        return folder

    def build_with_cmake(self, template="executor", plugin="executor_hello.so"):
        folder = self.copy("with_cmake", template)
        call("cmake", "-B", "build", f"-DCMAKE_PREFIX_PATH={self.prefix}", cwd=folder)
        call("cmake", "--build", "build", cwd=folder)
        return folder / "build" / plugin

    def build_with_make(self, template="executor", plugin="executor_hello.so"):
        folder = self.copy("with_make", template)
        call("make", cwd=folder, PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
        return folder / plugin

    def test_what_is_installed(self):
        for path in ("bin/chronos", "bin/chronosctl", "bin/chronos-plugin-check", "include/chronos/plugin.h",
                     "include/chronos/executor.h", "include/chronos/storage.h", "include/chronos/host.h",
                     "include/chronos/simple_executor.h", "include/chronos/simple/entry.h", "include/chronos/ext/check.h",
                     "share/pkgconfig/chronos-plugin.pc", "lib/chronos/chronos-plugin-host", "lib/chronos/chronos-agent", "bin/chronos-setup",
                     "lib/chronos/plugins/chronos-shell-guardian", "libexec/chronos/chronos-agent", "lib/chronos/plugins/storage_lmdb.so",
                     "lib/chronos/plugins/storage_sqlite.so", "lib/chronos/plugins/executor_shell.so",
                     "lib/chronos/plugins/executor_http.so", "lib/chronos/plugins/chronos-list-files",
                     "share/chronos/templates/executor/executor_hello.c",
                     "share/chronos/templates/executor_cpp/executor_hello.cpp",
                     "share/chronos/templates/storage/storage_journal.c"):
            with self.subTest(path=path):
                self.assertTrue((self.prefix / path).is_file())
        shown = call("pkg-config", "--cflags", "--variable=plugindir", "chronos-plugin",
                     PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
        self.assertIn(str(self.prefix), shown)
        self.assertNotIn(str(ROOT), shown + (self.prefix / "share/pkgconfig/chronos-plugin.pc").read_text(),
                         "a path of the source tree was installed")
        for path in self.prefix.rglob("*.cmake"):
            self.assertNotIn(str(ROOT), path.read_text(), path)

    def test_the_links_of_what_is_installed(self):
        pages = list(self.prefix.rglob("*.md"))
        self.assertIn(self.prefix / "share/doc/chronos/docs/guides/getting-started.md", pages)
        for page in pages:
            prose = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
            for link in re.findall(r"\]\(([^)#]+)[^)]*\)", prose):
                with self.subTest(page=page.name, link=link):
                    self.assertTrue("://" in link or (page.parent / link).is_file())

    def test_everything_can_be_removed(self):
        call("cmake", "--install", BUILD, "--prefix", self.prefix)  # the second time, it keeps chronos.yaml
        listed = set((BUILD / "install_manifest.txt").read_text().splitlines())
        self.assertEqual({str(path) for path in self.prefix.rglob("*") if path.is_file()} - listed, set())

    def test_the_template_is_short(self):
        for path in ("executor/executor_hello.c", "executor_cpp/executor_hello.cpp"):
            self.assertLessEqual(len((self.templates / path).read_text().splitlines()), 50, path)

    def test_names_of_your_own(self):
        for template in ("executor", "executor_cpp", "executor_async", "storage"):
            with self.subTest(template=template):
                folder = self.copy("mine", template)
                commands = next(block for block in re.findall(r"```sh\n(.*?)```", (folder / "README.md").read_text(), re.S) if "mv " in block)
                call("sh", "-ec", commands, cwd=folder)
                call("make", cwd=folder, PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
                call("cmake", "-B", "build", f"-DCMAKE_PREFIX_PATH={self.prefix}", cwd=folder)
                plugin = f"{template.partition('_')[0]}_mine.so"
                said = call(self.prefix / "bin" / "chronos-plugin-check", "--component", "mine", "--cases", "descriptor.valid", plugin, cwd=folder)
                self.assertIn('component "mine"', said)

    def test_the_page(self):
        page = Page("reference/plugins.md")
        for title in ("Your first executor", "Your first storage backend"):
            with self.subTest(title):
                section = page[title]
                steps = page["Get the SDK"]["cmake --install"] + section["cp -r"] + section["try.yaml"] + section["job trigger"]
                section.shows("job trigger", self.run_steps(steps))

    def test_the_example_of_one_blocking_function(self):
        section = Page("reference/plugins.md")["One blocking function"]
        (self.work / "executor_cache.c").write_text(section["static void ask"])
        call("sh", "-ec", section["cc -O2"], cwd=self.work, PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
        server = self.enterContext(socketserver.ThreadingUnixStreamServer(str(self.work / "cache.sock"), Cache))
        server.requests = []
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)

        job = {"name": "a", "schedule": "@manually", "executor": "cache", "socket": server.server_address, "password": "open-sesame", "outputs": ["response"]}
        with self.installed_node(f"plugins: {{load: [{{path: {self.work}/executor_cache.so}}]}}\nexecutors: {{cache: {{}}}}\nscheduler: {{grace: 1h}}\n") as node:
            for password, words in (("open-sesame", "can start"), ("another-one", "did not accept PING: -wrong password")):
                self.assertIn(words, ctl("job", "check", "-f", "-", "--server", node.address(), stdin=json.dumps({**job, "password": password})).stdout)
            self.assertEqual(server.requests, ["PING", "PING"])

            node.create(**job)
            self.assertEqual(node.ended(node.trigger("a")["id"])["outputs"], {"response": "done"})
            run = node.trigger("a", config={"password": "silence"})["id"]
            wait_for(lambda: len(server.requests) == 4, "the request")
            node.post(f"/api/v1/executions/{run}/cancel")
            self.assertEqual(node.ended(run)["status"], "cancelled")

    def test_the_page_about_programs(self):
        section = Page("reference/program-executors.md")["Your first executor"]
        self.assertEqual(section["id: hello-python"], (self.templates / "executor_python/hello.yaml").read_text())
        self.assertEqual(section["import json"], (self.templates / "executor_python/hello.py").read_text())
        steps = Page("reference/plugins.md")["Get the SDK"]["cmake --install"] + section["cp -r"] + section["try.yaml"] + section["job trigger"]
        section.shows("job trigger", self.run_steps(steps))

    def test_the_packages(self):
        page, folder = Page("reference/plugins.md"), self.build_with_make().parent
        call("sh", "-ec", "umask 002\n" + page["Package it"]["cpack"], cwd=folder)
        deb, = folder.glob("chronos-executor-hello_1.0.0*.deb")
        rpm, = folder.glob("chronos-executor-hello-1.0.0*.rpm")
        self.assertIn("libc6", call("dpkg-deb", "--field", deb, "Depends"))
        self.assertIn("libc.so.6", call("rpm", "--query", "--package", "--requires", rpm))

        installed = "/opt/chronos-plugins/executor_hello.so"
        self.assertIn(f"path: {installed}", page["Install it on your nodes"]["plugins:"])
        for listing in (call("dpkg-deb", "--contents", deb), call("rpm", "--query", "--package", "--list", "--verbose", rpm)):
            self.assertIn(installed, listing)
            for line in (line for line in listing.splitlines() if "/.build-id" not in line):
                self.assertRegex(line, r"^[d-]rwxr-xr-x +(\d+ +)?root[/ ]+root ")

        for name, command in (("deb", f"dpkg-deb --extract {deb} ."), ("rpm", f"rpm2archive - <{rpm} | tar -xz")):
            root = self.work / name
            root.mkdir(mode=0o755)
            call("sh", "-ec", f"umask 022; {command}", cwd=root)
            self.assertEqual(Path(f"{root}{installed}").read_bytes(), (folder / "executor_hello.so").read_bytes())
            with self.installed_node(f"plugins: {{load: [{{path: {root}{installed}}}]}}\nexecutors: {{hello: {{}}}}\n") as node:
                node.create(name="greet", schedule="@manually", executor="hello")
                self.assertEqual(node.ended(node.trigger("greet")["id"])["status"], "success")

    def run_steps(self, steps):
        """Uses a loopback address of this process, because the page's port may be taken."""
        address = ipaddress.ip_address("127.64.0.0") + os.getpid()
        script = steps.replace("--install build", f"--install {BUILD}").replace("127.0.0.1", str(address))
        ends_the_node = "trap 'kill $!' EXIT\n" + script + "trap - EXIT\n"
        return call("timeout", "120", "sh", "-ec", ends_the_node, HOME=str(self.work))

    def test_with_cmake(self):
        self.follow(self.build_with_cmake())

    def test_with_make(self):
        self.follow(self.build_with_make())

    def test_cpp(self):
        self.follow(self.build_with_make("executor_cpp"))
        self.build_with_cmake("executor_cpp")

    def test_the_asynchronous_example(self):
        self.follow(self.build_with_make("executor_async"))

    def test_check_rules(self):
        """`make check` and `ctest` give the configs for every case of executors."""
        made = call("make", "check", cwd=self.copy("checked"), PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
        self.assertIn(" 0 failed, 0 skipped", made)
        self.assertIn("executor.cancel-force", made)
        self.assertIn("100% tests passed", call("ctest", "--test-dir", self.build_with_cmake().parent))

    def test_storage(self):
        """CTest runs conformance.journal."""
        plugin = self.build_with_make("storage", "storage_journal.so")
        self.build_with_cmake("storage", "storage_journal.so")
        config = f"plugins: {{load: [{{path: {plugin}}}]}}\n"
        with Node(config, program=self.prefix / "bin" / "chronos", environment={"CHRONOS_STORAGE_BACKEND": "journal"}) as node:
            node.create(name="greet", schedule="@manually", command="echo hello")
            self.assertEqual(node.ended(node.trigger("greet")["id"])["status"], "success")
            self.assertEqual(node.stop(), 0)
            node.start()
            self.assertEqual(node.get(f"{JOBS}/greet").json["name"], "greet")
            self.assertEqual(len(node.executions("greet")), 1)
            node.kill9()
            node.start()
            self.assertEqual(len(node.executions("greet")), 1)

    def test_what_is_no_plugin_is_said_once(self):
        done = subprocess.run([self.prefix / "bin" / "chronos-plugin-check", self.prefix / "bin" / "chronosctl"],
                              capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn("0 passed", done.stdout)
        self.assertLess(len(done.stdout.splitlines()), 12, done.stdout)

    def test_make_without_the_sdk(self):
        folder = self.copy("without_sdk")
        environment = {"PATH": os.environ["PATH"], "PKG_CONFIG_LIBDIR": str(folder)}
        done = subprocess.run(["make"], cwd=folder, env=environment, capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("PKG_CONFIG_PATH=<prefix>/share/pkgconfig make", done.stderr)
        subprocess.run(["make", "clean"], cwd=folder, env=environment, capture_output=True, check=True)

    def test_installed_by_its_own_rules(self):
        """`make install` puts the plugin into the default directory, so that the executor's id is enough to load it."""
        folder = self.copy("installed")
        call("make", "install", cwd=folder, PKG_CONFIG_PATH=str(self.prefix / "share" / "pkgconfig"))
        self.assertTrue((self.prefix / "lib/chronos/plugins/executor_hello.so").is_file())
        with self.installed_node("executors: {hello: {}}\n") as node:
            self.assertEqual({e["name"] for e in node.get("/api/v1/executors").json["executors"]}, {"shell", "http", "hello", "smtp", "files", "systemd"})
        (self.prefix / "lib/chronos/plugins/executor_hello.so").unlink()

    def installed_node(self, config):
        return Node(config, program=self.prefix / "bin" / "chronos")

    def follow(self, plugin):
        """Checks, installs and uses the plugin."""
        checked = call(self.prefix / "bin" / "chronosctl", "plugin", "check", "--seed", "1", "--include", "executor.run|host", plugin)
        self.assertNotIn("FAIL", checked)
        self.assertNotIn("storage", checked.split("\n", 1)[1], "cases for other kinds of plugins are left out")
        place = self.work / "opt" / plugin.parent.parent.name / "executor_hello.so"
        call("install", "-D", "-m", "0644", plugin, place)
        # With this grace period, a run that ignores its cancellation outlasts the test.
        config = f"plugins:\n  load:\n    - path: {place}\nexecutors:\n  hello: {{}}\nscheduler: {{grace: 1h}}\n"
        (self.work / "chronos.yaml").write_text(config)
        call(self.prefix / "bin" / "chronos", "config", "validate", "-f", self.work / "chronos.yaml")
        with self.installed_node(config) as node:
            self.use(node)
            self.assertEqual(node.stop(), 0)
            self.assertNotIn("ERROR", node.log())

    def use(self, node):
        listed = {e["name"]: e for e in node.get("/api/v1/executors").json["executors"]}
        self.assertEqual(listed["hello"]["plugin"], "executor_hello")
        options = {o["name"] for o in node.get("/api/v1/executors/hello").json["config"]["options"]}
        self.assertEqual(options, {"name", "delay"})

        node.create(name="greet", schedule="@every 1s", executor="hello", config={"name": "reader", "delay": "100ms"}, concurrency="allow")
        run = node.ended(node.trigger("greet")["id"])
        self.assertEqual(run["status"], "success", run)
        self.assertIn("Hello, reader! This is run " + run["id"], run["output"])
        scheduled = wait_for(lambda: [r for r in node.executions("greet", trigger="schedule") if r["status"] == "success"],
                             "a scheduled run")
        self.assertIn(scheduled[0]["id"], scheduled[0]["output"])
        node.delete(f"{JOBS}/greet")

        for config, field in (({"delay": "soon"}, "/config/delay"), ({"nam": "x"}, "/config/nam"), ({"name": [5]},
                                                                                                    "/config/name")):
            answer = node.post(JOBS, {"name": "bad", "schedule": "@manually", "executor": "hello", "config": config})
            self.problem(answer, 422, "INVALID", field=field)
        answer = node.post(JOBS,
                           {"name": "bad", "schedule": "@manually", "executor": "hello", "config": {"name": "two\nlines"}})
        self.problem(answer, 422, "INVALID", contains="one line")

        node.create(name="slow", schedule="@manually", executor="hello", config={"delay": "10m"}, concurrency="allow",
                    timeout="1h")
        runs = [node.trigger("slow") for _ in range(10)]
        wait_for(lambda: node.get(f"{JOBS}/slow").json["running"] == 10, "ten of them")
        for run in runs:
            self.assertEqual(node.post(f"/api/v1/executions/{run['id']}/cancel").status, 202)
        self.assertEqual({node.ended(r["id"])["status"] for r in runs}, {"cancelled"})
        node.create(name="late", schedule="@manually", executor="hello", config={"delay": "10m"}, timeout="300ms")
        done = node.ended(node.trigger("late")["id"])
        self.assertEqual(done["status"], "timeout")

        many = [node.trigger("slow", config={"delay": "1ms", "name": str(i)}) for i in range(100)]
        for i, run in enumerate(many):
            self.assertIn(f"Hello, {i}!", node.ended(run["id"])["output"])


if __name__ == "__main__":
    unittest.main()
