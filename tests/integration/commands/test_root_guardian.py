# ctest: tier=ci once sanitized
"""The root guardian, with requests that no node would send: they get the allowed users, and nothing of root."""
import errno
import fcntl
import os
import pwd
import random
import signal
import socket
import tempfile
import unittest
from pathlib import Path

from support import root_guardian as protocol
from support.descriptors import memfd_create
from support.harness import TestCase, wait_for
from support.root_guardian import Client, Machine, as_user, request, spec
from support.cases.runs import alive


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class Case(TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.machine = Machine(self.work)
        self.client = Client(self.machine)
        self.addCleanup(self.client.close)
        self.assertEqual(self.client.report().kind, protocol.READY)

    def output(self, command, *fds, **options):
        report, output = self.client.run(spec(command, **options), *fds)
        self.assertEqual((report.kind, report.exit_code), (protocol.EXITED, 0), (report, output))
        return output.strip()

    def refusal(self, *fds, **options):
        report, _ = self.client.run(spec("true", **options), *fds)
        self.assertEqual(report.kind, protocol.REFUSED, options)
        return report.stage, report.errno

    def kept(self, fd):
        self.addCleanup(os.close, fd)
        return fd

    def memory_file(self, data=b"", owner="daemon"):
        with as_user(owner):
            fd = self.kept(memfd_create("test"))
        os.pwrite(fd, data, 0)
        return fd

    def pipe(self, owner="daemon"):
        with as_user(owner):
            return [self.kept(fd) for fd in os.pipe()]


class ConsentTest(Case):
    def test_only_the_user_of_the_node_connects(self):
        for options in ({"peer": "nobody"}, {"peer": "root"}, {"jobs_user": ""}, {"jobs_user": "daemon"}):
            other = Client(self.machine, **options)
            self.assertIsNone(other.report(), options)
            self.assertIn("refusing", other.close())

    def test_other_users_get_no_process_and_no_file(self):
        before = self.machine.files.stat().st_mtime_ns
        for user in ("root", "0", "", " ", "www", "www-data ", "www-data\n", "nobody", "daemon"):
            self.assertEqual(self.refusal(user=user, is_script=True), (protocol.CONSENT, errno.EACCES))
        self.assertEqual(self.machine.files.stat().st_mtime_ns, before)
        self.assertEqual(self.machine.sessions.read_text(), "")

    def test_each_run_reads_the_list(self):
        self.assertEqual(self.output("id -un"), "www-data")
        self.machine.users.write_bytes(b"\xef\xbb\xbfroot\r\n# www-data\r\nwww-data no\r\n  backup\tinherited # reports")
        self.assertEqual(self.output("id -un", user="root"), "root")
        self.assertEqual(self.output("id -un", user="backup", flags=protocol.INHERITED), "backup")
        self.assertEqual(self.refusal(), (protocol.CONSENT, errno.EACCES))
        self.machine.users.unlink()
        self.assertEqual(self.refusal(user="root"), (protocol.CONSENT, errno.EACCES))

    def test_a_list_that_others_can_change_allows_nobody(self):
        for path in (self.machine.users, self.work):
            for owner, mode in ((0, 0o775), (0, 0o757), (pwd.getpwnam("daemon").pw_uid, 0o755)):
                os.chown(path, owner, 0)
                path.chmod(mode)
                self.assertEqual(self.refusal(), (protocol.CONSENT, errno.EPERM))
            os.chown(path, 0, 0)
        self.output("true")
        self.machine.users.symlink_to(self.machine.users.rename(self.work / "other"))
        self.assertEqual(self.refusal(), (protocol.CONSENT, errno.EPERM))

    def test_no_list_allows_an_inherited_root_or_the_user_of_the_node(self):
        self.machine.users.write_text("www-data\nroot inherited\n00 inherited\ndaemon\n")
        for user, stage in (("www-data", protocol.CONSENT), ("root", protocol.CONSENT), ("00", protocol.FORBIDDEN_USER)):
            self.assertEqual(self.refusal(user=user, flags=protocol.INHERITED)[0], stage)
        self.assertEqual(self.refusal(user="daemon")[0], protocol.FORBIDDEN_USER)


class RequestTest(Case):
    def test_options_have_only_the_rights_of_the_user(self):
        (self.work / "private").mkdir(0o700)
        self.assertEqual(self.refusal(group="root"), (protocol.GROUP, errno.EACCES))
        self.assertEqual(self.refusal(nice=-20), (protocol.NICE, errno.EACCES))
        self.assertEqual(self.refusal(open_files=322), (protocol.LIMITS, errno.EPERM))
        self.assertEqual(self.refusal(cwd=f"{self.work}/private"), (protocol.CHDIR, errno.EACCES))
        self.assertEqual(self.output("id -Gn; grep CapPrm /proc/self/status").split(), ["www-data", "CapPrm:", "0" * 16])

    def test_files_have_generated_names_and_belong_to_the_user(self):
        outputs = self.memory_file()
        said = self.output('stat -c "%n %U %a" $0 $CHRONOS_OUTPUTS; echo a=b >$CHRONOS_OUTPUTS; cat /proc/self/cgroup', outputs,
                           is_script=True, name="../planted", env=["CHRONOS_OUTPUTS="], has_outputs=1)
        self.assertRegex(said, rf"^{self.machine.files}/[\w-]+ www-data 500\n{self.machine.files}/[\w-]+ www-data 600\n")
        self.assertNotIn("planted", said)
        self.assertEqual(os.pread(outputs, 100, 0), b"a=b\n")
        self.assertEqual(list(self.machine.files.iterdir()), [])

    def test_a_directory_that_others_can_change_gets_no_script(self):
        self.machine.files.chmod(0o777)
        self.refusal(is_script=True)
        self.assertIn("only root can change", Client(self.machine).close())

    def test_only_pipes_and_memory_files_of_the_node_are_used(self):
        os.mkfifo(self.work / "fifo", 0o600)
        os.chown(self.work / "fifo", pwd.getpwnam("daemon").pw_uid, 0)
        named = [self.kept(os.open(path, os.O_RDWR)) for path in (self.machine.users, self.work / "fifo")]
        _, pipe = self.pipe()
        for fd in (*named, self.pipe("root")[1], self.memory_file(spec("true"), "root")):
            mode = os.fstat(fd).st_mode
            for message in ((request(protocol.SPAWN) + spec("true"), fd, pipe), (request(protocol.SPAWN) + spec("true"), pipe, fd),
                            (request(protocol.SPAWN_LONG), fd, pipe, pipe)):
                self.client.send(*message)
                self.assertEqual(self.client.report().errno, errno.EBADF)
            self.assertEqual(self.refusal(fd), (protocol.FORK, errno.EBADF))
            self.assertEqual(self.refusal(fd, env=["CHRONOS_OUTPUTS="], has_outputs=1), (protocol.FORK, errno.EBADF))
            self.assertEqual(os.fstat(fd).st_mode, mode)

    def test_a_long_request_with_input(self):
        reader, writer = self.pipe()
        self.client.send(request(protocol.SPAWN_LONG), self.memory_file(spec("cat /dev/stdin >/dev/stdout")), writer, writer, self.memory_file(b"text"))
        self.assertEqual([self.client.report().kind for _ in range(2)], [protocol.STARTED, protocol.EXITED])
        self.assertEqual(os.read(reader, 100), b"text")

    def test_damaged_requests_start_nothing_as_root_and_leak_no_descriptor(self):
        def descriptors():
            return os.listdir(f"/proc/{self.client.process.pid}/fd")
        seed = int(os.environ.get("CHRONOS_TEST_SEED", "1"))
        chance, before, extra = random.Random(seed), descriptors(), self.memory_file()
        said = set()
        for _ in range(300):
            packed = bytearray(spec("id -un", flags=protocol.NO_SESSION, name="x" * 20))
            at = chance.randrange(packed.index(b"/bin/sh"))  # the command stays harmless
            packed[at:at + chance.choice((1, 1, 1, 2, 500))] = [chance.choice((0, 1, 255, chance.randrange(256)))]
            said.add(self.client.run(bytes(packed), *[extra] * chance.choice((0, 0, 0, 1, 2, 4, 9)))[1])
        self.assertIn("www-data\n", said, seed)
        self.assertNotIn("root\n", said, seed)
        wait_for(lambda: descriptors() == before, "the descriptors of the start")

    def test_only_a_file_of_the_node_is_locked(self):
        def is_locked(path):
            self.output("true")  # the guardian has handled the request
            with path.open("r+") as file:
                try:
                    fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except OSError:
                    return True
            return False

        for owner in ("root", "daemon"):
            path = self.work / f"guard-of-{owner}"
            path.touch()
            os.chown(path, pwd.getpwnam(owner).pw_uid, 0)
            self.client.send(request(protocol.HOLD), self.kept(os.open(path, os.O_RDONLY)))
            self.assertEqual(is_locked(path), owner == "daemon")

    def test_root_reads_no_output_of_background_programs(self):
        own, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with own, other:
            inode = os.fstat(other.fileno()).st_ino
            self.client.send(request(protocol.DRAIN), other.fileno())

            def status_of_drain():
                for process in Path("/proc").glob("[0-9]*"):
                    try:
                        if (process / "comm").read_text() == "chronos-drain\n" and (process / "fd/3").stat().st_ino == inode:
                            return (process / "status").read_text()
                    except OSError:  # it has ended
                        continue
                return None
            self.assertIn("Uid:" + f"\t{pwd.getpwnam('daemon').pw_uid}" * 4, wait_for(status_of_drain, "the drain"))


class SessionTest(Case):
    WHOLE = "open_session www-data\nclose_session www-data\n"

    def begin(self, before=""):
        """Returns the holder of the session, and a program of the command."""
        report, output = self.client.begin(spec(before + "sh -c 'echo $$; exec sleep 1000' & wait"))
        return report.pid, int(self.enterContext(output).readline())

    def test_pam_overrides_defaults_and_the_job_overrides_pam(self):
        command = "ulimit -n; umask; echo $PATH $LANG $HOME $LOGNAME"
        self.assertEqual(self.output(command).split(), ["321", "0027", "/usr/bin:/bin:/of/pam", "de_DE.UTF-8", "/var/www", "www-data"])
        self.assertEqual(self.output(command, open_files=50, env=["PATH=/bin", "LANG=C", "HOME=/"]).split(), ["50", "0027", "/bin", "C", "/", "www-data"])

    def test_the_session_encloses_the_command_and_sees_none_of_its_variables(self):
        self.assertEqual(self.output(f"cat {self.machine.sessions}", env=["FROM_REQUEST=1"]), "open_session www-data")
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_checks_and_the_user_of_jobs_open_no_session(self):
        self.machine.users.write_text("www-data\nnobody inherited\n")
        self.output("true", flags=protocol.NO_SESSION)
        self.assertEqual(self.output("id -un; echo $LANG", user="nobody", flags=protocol.INHERITED), "nobody\nC.UTF-8")
        self.assertEqual(self.machine.sessions.read_text(), "")

    def test_pam_refuses_an_account(self):
        self.machine.users.write_text("games\n")
        for flags in (0, protocol.NO_SESSION):
            report, output = self.client.run(spec("true", user="games", flags=flags))
            self.assertEqual((report.kind, report.stage), (protocol.REFUSED, protocol.SESSION))
            self.assertIn('PAM refuses the user "games"', output)

    def test_the_result_is_that_of_the_command(self):
        for command, expected in (("exit 7", (7, 0)), ("kill -USR1 -$$", (-1, signal.SIGUSR1)), ("kill -KILL $$", (-1, signal.SIGKILL))):
            report, _ = self.client.run(spec(command))
            self.assertEqual((report.exit_code, report.signal), expected)

    def test_no_descriptor_is_inherited(self):
        self.assertEqual(self.output("ls /proc/$$/fd; true").split(), ["0", "1", "2"])
        holder, _ = self.begin()
        self.assertNotIn(os.readlink(f"/proc/{self.client.process.pid}/fd/3"), map(os.readlink, Path(f"/proc/{holder}/fd").iterdir()))

    def test_a_cancellation_reaches_the_command_before_the_session_closes(self):
        _, program = self.begin("trap 'exit 9' TERM; ")
        self.client.send(request(protocol.SIGNAL, signal.SIGSEGV))  # no job can choose it
        self.client.send(request(protocol.SIGNAL, signal.SIGTERM))
        report = self.client.report()
        self.assertEqual((report.exit_code, report.signalled), (9, 1))
        wait_for(lambda: not alive(program), "the end of the program")
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_sigkill_ends_the_command_and_then_the_session(self):
        _, program = self.begin("trap '' TERM; ")
        self.client.send(request(protocol.SIGNAL, signal.SIGTERM))
        self.client.send(request(protocol.SIGNAL, signal.SIGKILL))
        report = self.client.report()
        self.assertEqual((report.signal, report.signalled, alive(program)), (signal.SIGKILL, 1, False))
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_a_session_that_does_not_close_does_not_keep_a_killed_run(self):
        self.begin()
        (self.work / "note").write_text("exec sleep 1000")
        self.client.send(request(protocol.SIGNAL, signal.SIGKILL))
        self.assertEqual(self.client.report().signal, signal.SIGKILL)

    def test_the_end_of_the_connection_ends_the_command_and_the_session(self):
        processes = self.begin()
        self.client.close()
        self.assertFalse(any(map(alive, processes)))
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_a_starting_guardian_spares_a_session_that_is_being_closed(self):
        self.begin()
        closing, started, note = self.work / "closing", self.work / "started", self.work / "note"
        note.write_text(f"touch {closing}; until [ -e {started} ]; do sleep 0.01; done; {note.read_text()}")
        self.client.socket.close()
        wait_for(closing.exists, "the closing of the session")
        other = Client(self.machine)
        self.addCleanup(other.close)
        other.report()
        started.touch()
        self.client.close()
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_the_death_of_the_guardian_ends_the_command_and_the_session(self):
        processes = self.begin()
        self.client.process.kill()
        self.assertIsNone(self.client.report())
        wait_for(lambda: not any(map(alive, processes)), "the end of the command")
        self.assertEqual(self.machine.sessions.read_text(), self.WHOLE)

    def test_the_death_of_the_holder_ends_the_command_before_the_report(self):
        holder, program = self.begin("setsid ")
        os.kill(holder, signal.SIGKILL)
        report = self.client.report()
        self.assertEqual((report.kind, report.signal, alive(program)), (protocol.EXITED, signal.SIGKILL, False))

    def test_background_programs_outlive_a_command_that_was_killed_alone(self):
        report, output = self.client.run(spec("sleep 1000 >/dev/null 2>&1 & echo $!; kill -KILL $$"))
        self.addCleanup(os.kill, int(output), signal.SIGKILL)
        self.client.close()
        self.assertEqual((report.signal, alive(int(output))), (signal.SIGKILL, True))


if __name__ == "__main__":
    unittest.main()
