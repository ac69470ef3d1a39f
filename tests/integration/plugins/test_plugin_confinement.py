# ctest: tier=ci part=threads once
# may skip: needs Landlock
# may skip: needs a mount namespace
"""The process of a plugin cannot read or change the keys, tokens and data of its node or agent, and can use all other files."""
import ctypes
import hashlib
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.cases.faulty import SOURCES, FaultyCase
from support.clock import Clock
from support.harness import Node, wait_for
from support.members import free_port
from support.offline_ctl import ctl

CREATE_RULESET, ASK_FOR_VERSION = 444, 1
LANDLOCK_VERSION = ctypes.CDLL(None).syscall(CREATE_RULESET, None, 0, ASK_FOR_VERSION)
HAS_LANDLOCK = LANDLOCK_VERSION >= 2
DENIED = "Permission denied"
REFUSED = "path: a plugin may not use the keys, settings or data of Chronos; choose another path"
# As ProtectSystem=strict: only the directories before "--" stay writable.
READ_ONLY = """set -e
while [ "$1" != -- ]; do mount --bind "$1" "$1"; last=$1; shift; done; shift
until [ "$last" = / ]; do last=$(dirname "$last"); ! mountpoint -q "$last" || mount -o remount,bind,ro "$last"; done
exec "$@"
"""
OWN_MOUNTS = ["unshare", "--map-root-user", "--mount"]
LOOK_S = 5
WITHOUT_MOUNT_IDS = """
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>
int statx(int directory, const char *name, int flags, unsigned mask, void *facts)
{
    return syscall(SYS_statx, directory, name, flags, mask & ~0x4000u, facts); /* as before Linux 6.8 */
}
"""


class ConfinementCase(FaultyCase):
    def begin_with(self, node):
        self.node = self.start(node)
        self.create(node, "act", {})
        return node

    def act(self, job="act", **config):
        """Returns the run's error, or None."""
        return self.node.ended(self.node.trigger(job, config={key: str(value) for key, value in config.items()})["id"])["error"]

    def read(self, path, **more):
        self.assertTrue(os.path.isfile(path), path)
        return self.act(do="read", path=f"@{path}", **more)

    def data_files(self, directory):
        files = [path for path in directory.rglob("*") if path.is_file()]
        self.assertTrue(files)
        return files

    def check_options(self, node):
        """For a node whose private files the kernel does not fully protect."""
        private = self.data_files(node.data_dir)[0]
        link = self.directory / "link"
        link.symlink_to(node.data_dir)
        for path in (private, f"file://{private}", private.relative_to(node.work), "chronos.yaml", node.data_dir, link / "new",
                     node.data_dir / ".." / "chronos.yaml"):
            self.assertEqual(self.act(do="read", path=path), REFUSED, path)
        self.assertEqual(len(self.pids("act")), 0)

        for text in ("/", ".", "data", "data/topic", "/etc/passwd", node.work, f"{node.data_dir}2", node.data_dir / ".pgpass"):
            self.assertIsNone(self.act(path=text), text)

    def need_mounts(self):
        if subprocess.run([*OWN_MOUNTS, "true"], capture_output=True).returncode != 0:
            self.skipTest("needs a mount namespace")

    def in_mounts_of_node(self, script, *arguments):
        enter = ["nsenter", "--user", "--mount", "--preserve-credentials", "--target", str(self.node.process.pid)]
        subprocess.run([*enter, "sh", "-ec", script, "sh", *arguments], check=True)

    def check_second_mounts(self, node, error):
        """The data directory, a part of it and the directory above it are also mounted elsewhere. One mount comes after the start."""
        self.need_mounts()
        self.assertEqual(self.start(node).stop(), 0)
        (node.data_dir / "keys").mkdir(exist_ok=True)
        (node.data_dir / "keys/example.key").touch()
        disk = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-"))) / "a disk"
        for name in ("whole", "part", "above", "other/late"):
            (disk / name).mkdir(parents=True)
        (disk / "report").touch()
        script = 'mount --bind "$1" "$2/whole" && mount --bind "$1/keys" "$2/part" && mount --bind "$1/.." "$2/above" && shift 2 && exec "$@"'
        node.command = lambda command=node.command: [*OWN_MOUNTS, "sh", "-c", script, "sh", node.data_dir, disk, *command()]
        self.begin_with(node)

        def read(path):
            return self.act(do="read", path=f"@{disk / path}" if error == DENIED else disk / path)

        for path in ("whole/keys/example.key", "part/example.key", f"above/{node.data_dir.name}/keys/example.key", "above/chronos.yaml"):
            self.assertEqual(read(path), error, path)
        self.assertIsNone(read("report"))

        self.in_mounts_of_node('mount --bind "$1" "$2"', node.data_dir, disk / "other/late")
        self.assertEqual(read("other/late/keys/example.key"), error)

    def notes(self):
        return [text for text in self.node.get("/api/v1/cluster/status").json.get("warnings", []) if "unconfined" in text]


@unittest.skipUnless(HAS_LANDLOCK, "needs Landlock")
class WithLandlock(ConfinementCase):
    def test_the_files_of_the_node(self):
        node = self.new_node()
        key = self.directory / "secrets.key"
        key.touch(0o600)
        key.write_text(os.urandom(32).hex() + "\n")
        node.config += f"secrets: {{key_file: {key}}}\n"
        self.begin_with(node)

        for path in (key, node.work / "chronos.yaml", *self.data_files(node.data_dir)):
            self.assertEqual(self.read(path), DENIED, path)
        (self.programs / "link").symlink_to(key)
        self.assertEqual(self.read(self.programs / "link"), DENIED)
        self.assertEqual(self.act(do="link", path=f"@{key}", target=self.programs / "key"), "Invalid cross-device link")
        self.assertEqual((len(set(self.pids("act"))), self.notes()), (1, []))

    def test_changes_on_a_protected_system(self):
        self.need_mounts()
        node = self.new_node()
        other, home, own = node.work / "other", node.data_dir / ".cache", node.data_dir / "own"
        other.mkdir()
        self.start(node)
        self.assertEqual(node.stop(), 0)
        home.mkdir()
        own.mkdir()
        key = node.data_dir / "keys" / "example.key"
        key.parent.mkdir(mode=0o700, exist_ok=True)
        key.write_text("whole")
        node.config = "executors:\n" + self.settings(options=f", own: {own}")
        writable = [self.directory, other, node.data_dir]
        node.command = lambda command=node.command: [*OWN_MOUNTS, "sh", "-c", READ_ONLY, "sh", *writable, "--", *command()]
        self.begin_with(node)

        for do in ("read", "write", "delete", *(["truncate"] if LANDLOCK_VERSION >= 3 else [])):
            self.assertEqual(self.act(do=do, path=key), DENIED, do)
        for do in ("write", "mkdir"):
            self.assertEqual(self.act(do=do, path=key.with_name("new")), DENIED, do)
        (home / "forged").touch()
        self.assertEqual(self.act(do="rename", path=home / "forged", target=key), DENIED)
        self.assertEqual(self.act(do="rename", path=key.parent, target=node.data_dir / ".keys"), DENIED)
        self.assertEqual(key.read_text(), "whole")

        for directory in (other, home, own):
            self.change_files_in(directory)
        self.assertIsNone(self.act(do="write", path="/dev/null"))

    def change_files_in(self, directory):
        file, folder = directory / "file", directory / "folder"
        for do, path in (("write", file), ("truncate", file), ("mkdir", folder), ("rename", file), ("delete", folder / "file"), ("delete", folder)):
            self.assertIsNone(self.act(do=do, path=path, target=folder / "file"), (do, path))

    def test_changes_below_a_writable_directory(self):
        node = self.begin_with(self.new_node())
        self.check_options(node)
        self.change_files_in(node.work)

    def test_second_mounts(self):
        self.check_second_mounts(self.new_node(), DENIED)

    def allow_only_one_process(self):
        self.plugin = self.compile("single.so", f'-DONLY_ONE_PROCESS="{self.directory}/port"')

    def test_second_mounts_stop_even_a_process_without_a_successor(self):
        self.allow_only_one_process()
        self.check_second_mounts(self.new_node(), DENIED)

    def check_mounting_again(self, node):
        """A new tmpfs gets the device and inode numbers of the one before it, as a disk does."""
        self.need_mounts()
        disk = node.work / "disk"
        disk.mkdir()
        node.command = lambda command=node.command: [*OWN_MOUNTS, *command()]
        self.begin_with(node)
        for first_step in ("", 'umount "$1"'):
            self.in_mounts_of_node(f'{first_step}\nmount -t tmpfs disk "$1"\ntouch "$1/report"', disk)
            for _ in range(2):
                self.assertIsNone(self.act(do="read", path=f"@{disk}/report"), first_step)
        self.assertEqual(len(set(self.pids("act"))), 2)

    def test_a_disk_that_is_mounted_again(self):
        self.check_mounting_again(self.new_node())

    def test_a_disk_that_is_mounted_again_on_an_older_kernel(self):
        library = self.programs / "without_mount_ids.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, "-xc", "-"], input=WITHOUT_MOUNT_IDS, text=True, check=True)
        node = self.new_node()
        node.environment["LD_PRELOAD"] = str(library)
        self.check_mounting_again(node)

    def test_a_replaced_plugin_keeps_its_old_code(self):
        """The file lies beside chronos.yaml, where only a rule for the file itself lets a process read it."""
        node = self.new_node()
        file = node.work / "faulty.so"
        file.write_bytes(self.plugin.read_bytes())
        node.config = node.config.replace(str(self.plugin), str(file))
        self.begin_with(node)
        self.assertIsNone(self.act())

        file.unlink()
        file.write_text("not loadable")
        self.assertIsNone(self.read(file))
        self.assertEqual(len(set(self.pids("act"))), 2)

        file.unlink()
        self.create(node, "crashes", {}, on_node_loss="fail")
        self.assertIn("signal 6", self.act("crashes", do="crash"))
        self.assertIsNone(self.act())

    def test_a_process_stays_until_its_successor_works(self):
        self.allow_only_one_process()
        clock = self.enterContext(Clock())
        node = Node("executors:\n" + self.settings(), clock=clock)
        self.addCleanup(node.close)
        self.begin_with(node)
        self.assertIsNone(self.act())

        (node.work / "new").touch()
        self.assertEqual((self.read(node.work / "new"), self.act(), len(set(self.pids("act")))), (DENIED, None, 1))
        self.assertEqual(self.read(self.data_files(node.data_dir)[0]), DENIED)

        def problems():
            return [one["subject"] for one in node.get("/api/v1/problems").json["problems"] if one["kind"] == "plugin"]
        self.assertEqual(clock.step_until(problems, "the problem", LOOK_S), ["a fresh process of plugin single.so on node node-1"])

        (self.directory / "port").unlink()
        self.assertIsNone(self.read(node.work / "new"))
        clock.step_until(lambda: not problems(), "the end of the problem", LOOK_S)

    def test_a_replaced_plugin_on_an_agent(self):
        node = self.begin_with(self.new_node())
        self.plugin = self.compile("replaced.so")

        def digest():
            return hashlib.sha256(self.plugin.read_bytes()).hexdigest()
        old = digest()
        pinned = self.agent(node, "pinned", f", sha256: '{old}'")
        self.agent(node, "free")
        for name in ("pinned", "free"):
            self.create(node, name, {}, placement={"hosts": [name]})
            self.assertIsNone(self.act(name))

        self.compile("replaced.so", "-DCHECK=work")
        self.assertIsNone(self.act("free"))
        settings = pinned.data_dir / "agent.yaml"
        self.assertIn(f"correct the pin; after a change of {settings}, reload the agent", self.act("pinned"))
        settings.write_text(settings.read_text().replace(old, digest()))
        pinned.process.send_signal(signal.SIGHUP)
        wait_for(lambda: self.act("pinned") is None, "the new pin to count")

    def test_other_files(self):
        node = self.new_node()
        (node.work / "a").mkdir()
        (node.work / "b").mkdir()
        self.begin_with(node)
        (node.work / "a/new").touch()
        for path in ("/etc/passwd", "/proc/self/status", node.log_path, node.work / "a/new"):
            self.assertIsNone(self.read(path), path)
        self.assertIsNone(self.act(do="link", path=node.work / "a/new", target=node.work / "b/new"))
        self.assertEqual(len(set(self.pids("act"))), 1)

        # No rule covers these, so each needs a fresh process. A run in the old one continues.
        self.create(node, "long", {"gate": str(self.directory / "gate")})
        long = self.begin(node, "long")
        elsewhere = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="chronos-test-")))
        for path in (elsewhere / "file", node.work / "beside", node.data_dir / ".pgpass"):
            path.touch()
            self.assertIsNone(self.act(do="read", path=path), path)
        (node.work / "draft").touch()
        (node.work / "draft").replace(node.work / "beside")
        self.assertIsNone(self.read(node.work / "beside"))

        (self.directory / "gate").touch()
        self.assertEqual((node.ended(long)["status"], len(self.pids("long"))), ("success", 1))
        wait_for(lambda: sum(os.path.exists(f"/proc/{pid}") for pid in set(self.pids("act"))) == 1, "the old processes to end")

    def test_a_file_that_the_settings_name(self):
        node = self.begin_with(self.new_node())
        own = node.data_dir / "own.pem"
        own.touch()
        self.assertEqual(self.read(own), DENIED)

        for named, error in ((own, None), ("data/own.pem", None), (node.data_dir, DENIED), ("/", DENIED)):
            self.assertEqual(node.stop(), 0)
            node.config = "executors:\n" + self.settings(options=f", own: {named}")
            self.start(node)
            self.assertEqual(self.read(own), error, named)

    def test_an_administrator_turns_it_off(self):
        node = self.begin_with(self.new_node(entry=", confine: false"))
        self.assertIsNone(self.read(self.data_files(node.data_dir)[0]))
        self.assertEqual(self.notes(), [])

        run = node.ended(node.trigger("act", config={"do": "privileges"})["id"])
        own = next(line.split()[1] for line in Path("/proc/self/status").read_text().splitlines() if line.startswith("NoNewPrivs"))
        self.assertEqual(run["output"], f"no_new_privs={own}", "sudo needs that")

    def test_on_an_agent(self):
        node = self.begin_with(self.new_node())
        for name, entry, error in (("web-1", "", DENIED), ("web-2", ", confine: false", None)):
            agent = self.agent(node, name, entry)
            self.create(node, name, {}, placement={"hosts": [name]})
            for path in (agent.data_dir / "identity", agent.data_dir / "agent.yaml"):
                self.assertEqual(self.read(path, job=name), error, path)
            self.assertIsNone(self.read("/etc/passwd", job=name))
            self.assertEqual(self.act(name, path=agent.data_dir / "identity"), error and REFUSED)


class WithoutLandlock(ConfinementCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.wrapper = cls.programs / "without_landlock"
        subprocess.run(["cc", "-o", cls.wrapper, SOURCES / "without_landlock.c"], check=True)

    def filtered_node(self, **more):
        node = self.new_node(**more)
        node.program, node.arguments = self.wrapper, [str(node.program)]
        return node

    def begin_filtered(self, **more):
        node = self.begin_with(self.filtered_node(**more))
        self.assertIsNone(self.read(self.data_files(node.data_dir)[0]))

    def test_an_option_names_a_private_path(self):
        self.check_options(self.begin_with(self.filtered_node()))

    def test_second_mounts(self):
        self.check_second_mounts(self.filtered_node(), REFUSED)

    def test_a_refused_run_of_a_suspect_job_leaves_no_process(self):
        node = self.begin_with(self.filtered_node())
        self.create(node, "suspect", {}, on_node_loss="fail")
        self.assertIn("signal 6", self.act("suspect", do="crash"))
        self.assertEqual(self.act("suspect", path=node.data_dir), REFUSED)

        command = ["pgrep", "--count", "-P", str(node.process.pid), "chronos-plugin"]
        wait_for(lambda: int(subprocess.check_output(command)) == 1, "only the shared process to be left")

    def test_a_check_names_a_private_path(self):
        self.plugin = self.compile("checks.so", "-DCHECK=work")
        node = self.begin_with(self.filtered_node())
        self.create(node, "key", {"path": str(node.data_dir / "keys")})
        self.assertIn(REFUSED, ctl("job", "check", "key", "--server", node.address()).stdout)

    def test_a_path_that_the_settings_name(self):
        node = self.filtered_node(options=", own: data/own.pem")
        self.assertEqual(self.start(node).stop(), 0)
        (node.data_dir / "own.pem").touch()
        self.begin_with(node)
        self.assertIsNone(self.act(do="read", path=node.data_dir / "own.pem"))

    def test_the_status_names_the_plugin(self):
        self.begin_filtered()
        wait_for(self.notes, "the note")
        done = ctl("cluster", "status", "--server", self.node.address())
        self.assertEqual(done.returncode, 0)
        self.assertIn("node node-1 has no Landlock, so these unconfined plugins can read its keys and data: faulty;", done.stdout)

    def test_the_status_names_a_host(self):
        node = self.node = self.new_node(entry=", confine: false")
        node.config = node.config.replace("127.0.0.1:0", f"127.0.0.1:{free_port('127.0.0.1')}")
        self.start(node)
        agent = self.agent(node, "web-1", wrapper=[self.wrapper])
        self.agent(node, "decided", ", confine: false", wrapper=[self.wrapper])
        if HAS_LANDLOCK:
            self.agent(node, "confined")
        if os.geteuid() == 0:
            self.agent(node, "other-user", wrapper=[self.wrapper], user="nobody")
        wait_for(lambda: all(host["node_id"] for host in node.get("/api/v1/hosts").json["hosts"]) and self.notes(), "the note")
        self.assertEqual(len(self.notes()), 1, self.notes())
        self.assertIn("host web-1 has no Landlock, so its unconfined plugins can read the agent's key and data;",
                      ctl("cluster", "status", "--server", node.address()).stdout)

        settings = agent.data_dir / "agent.yaml"
        settings.write_text(settings.read_text().replace(f"{self.plugin}", f"{self.plugin}, confine: false"))
        agent.process.send_signal(signal.SIGHUP)
        wait_for(lambda: not self.notes(), "the end of the note")

    def test_no_note_after_a_decision(self):
        self.begin_filtered(entry=", confine: false")
        self.assertIsNone(self.act(path=self.node.data_dir))
        self.assertEqual(self.notes(), [])

    def test_a_wrong_value(self):
        node = self.new_node(entry=", confine: off").spawn()
        self.assertEqual(node.wait_exit(), 78)
        self.assertIn('plugins.load.0.confine: "off" is not true or false', node.log())


if __name__ == "__main__":
    unittest.main()
