"""A root guardian without systemd, and a client that speaks its protocol (plugins/executor_shell/common/guardian_protocol.h).

The guardian has a mount namespace with its own /etc/pam.d. The node's user is `daemon`, and the jobs' user is `nobody`."""
import os
import pwd
import socket
import struct
import subprocess
import threading
from contextlib import contextmanager, suppress
from typing import NamedTuple

from support.harness import BUILD

PROGRAM = BUILD / "lib/chronos/plugins/chronos-shell-guardian"
SPAWN, SIGNAL, DRAIN, SPAWN_LONG, HOLD = 1, 2, 3, 4, 6
STARTED, REFUSED, EXITED, READY = 1, 2, 3, 4
FORK, CHDIR, LIMITS, GROUP, NICE, CONSENT, SESSION, FORBIDDEN_USER = 1, 2, 6, 8, 9, 12, 13, 14
INHERITED, NO_SESSION = 1, 2
REPORT = struct.Struct("<QIiiIiiI28x")


class Report(NamedTuple):
    token: int
    kind: int
    pid: int
    errno: int
    stage: int
    exit_code: int
    signal: int
    signalled: int


@contextmanager
def as_user(name):
    """Sockets, pipes and memory files belong to the effective user who makes them."""
    os.seteuid(pwd.getpwnam(name).pw_uid)
    try:
        yield
    finally:
        os.seteuid(0)


def spec(command, *, user="www-data", group="", cwd="/", name="run", is_script=False, env=(), nice=100, open_files=0, has_outputs=0, flags=0):
    argv = ["/bin/sh", ""] if is_script else ["/bin/sh", "-c", command]
    head = struct.pack("<IIii7QII", len(argv), len(env), -1, nice, 0, 0, open_files, 0, 0, 0, 0, has_outputs, flags)
    return head + "".join(text + "\0" for text in (cwd, user, group, name, command if is_script else "", *argv, *env)).encode()


def request(kind, number=0):
    return struct.pack("<QII", 1, kind, number)


class Machine:
    """The files of root in the directory `work`. The file `sessions` gets a line when a PAM session opens or closes."""

    def __init__(self, work):
        self.users, self.files, self.pam, self.sessions = work / "users", work / "files", work / "pam.d", work / "sessions"
        work.chmod(0o755)
        self.files.mkdir(0o711)
        self.pam.mkdir()
        self.sessions.touch()
        self.users.touch(0o644)
        self.users.write_text("www-data\n")
        (work / "limits").write_text("www-data - nofile 321\n")
        (work / "environment").write_text("PATH=/usr/bin:/bin:/of/pam\nLANG=de_DE.UTF-8\n")
        (work / "note").write_text(f'echo "$PAM_TYPE $PAM_USER$FROM_REQUEST" >>{self.sessions}\n')
        (self.pam / "chronos").write_text(f"""auth required pam_permit.so
            account required pam_succeed_if.so quiet user != games
            session required pam_env.so envfile={work}/environment
            session required pam_limits.so conf={work}/limits
            session required pam_umask.so umask=027 nousergroups
            session required pam_exec.so /bin/sh {work}/note
            """)

    def start_guardian(self, connection, jobs_user="nobody"):
        script = 'mount --bind "$0" /etc/pam.d; exec "$@" 3<&0 </dev/null'
        return subprocess.Popen(["unshare", "--mount", "sh", "-ec", script, self.pam, PROGRAM, "--as-cron", self.users, self.files, "daemon", jobs_user],
                                stdin=connection, stderr=subprocess.PIPE, text=True, start_new_session=True)


@contextmanager
def listening(path, start):
    """As chronos-commands.socket, calls `start` with each connection. Yields the list of the processes that it has returned."""
    def accept():
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    processes.append(start(connection))

    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(str(path))
        os.chown(path, pwd.getpwnam("daemon").pw_uid, -1)
        listener.listen()
        processes, thread = [], threading.Thread(target=accept)
        thread.start()
        try:
            yield processes
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()
            path.unlink(missing_ok=True)  # a closed node has deleted its directory
            for process in processes:
                process.kill()
                process.communicate()


class Client:
    def __init__(self, machine, peer="daemon", **options):
        with as_user(peer):
            self.socket, other = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with other:
            self.process = machine.start_guardian(other, **options)
        self.socket.settimeout(120)
        self.reports = []

    def close(self):
        """Returns what the guardian has logged."""
        self.socket.close()
        return self.process.communicate(timeout=120)[1]

    def send(self, message, *fds):
        socket.send_fds(self.socket, [message], fds)

    def report(self):
        """None: the guardian has ended."""
        self.reports = self.reports or [Report(*fields) for fields in REPORT.iter_unpack(self.socket.recv(4096))]
        return self.reports.pop(0) if self.reports else None

    def begin(self, packed, *more):
        """Returns the first report, and the open output."""
        with as_user("daemon"):
            reader, writer = os.pipe()
        self.send(request(SPAWN) + packed, writer, writer, *more)
        os.close(writer)
        return self.report(), open(reader, errors="replace")

    def run(self, packed, *more):
        """Returns the last report, and the output."""
        report, output = self.begin(packed, *more)
        with output:
            text = output.read()
        return self.report() if report.kind == STARTED else report, text
