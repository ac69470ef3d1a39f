"""Runs a separate Linux for a test: Debian's user-mode-linux boots the files of this machine within seconds, as one process. It has only
cgroup v2, with the controllers for memory, processes and processors, whatever this machine has."""
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from support import packages, scratch

# Uses this machine's files, except /run, which contains temporary files. It has no network, so it needs the user's cache of packages.
INIT = """#!/bin/sh
export PATH={path} LC_ALL=C.UTF-8 TMPDIR=/run XDG_CACHE_HOME='{cache}' {environment}
mount -t proc proc /proc && mount -t sysfs sysfs /sys && mount -t tmpfs -o mode=755 tmpfs /run && mount -t cgroup2 cgroup2 /sys/fs/cgroup &&
    ip link set lo up && cd /run && {command} >{folder}/said 2>&1
echo $? >{folder}/code
poweroff -f
"""
# libuv 1.45 and later map the rings of io_uring. User-mode-linux 6.12 frees their pages too often after a fork, and then panics.
NO_IO_URING = "sysctl.kernel.io_uring_disabled=2"
# Each system call of the machine waits twice for a processor, so a busy host slows it tenfold. This ends before ctest ends the test.
HANGS_AFTER_S = 840


def is_available():
    """Debian has it only for PCs."""
    return os.uname().machine == "x86_64"


def run(command, environment=None, memory="1G", deadline_s=HANGS_AFTER_S):
    """Runs `command` as root; returns the exit code and the output."""
    program = shutil.which("linux.uml")
    if program is None:
        raise FileNotFoundError("linux.uml: `sh packaging/install-dependencies.sh ci` installs user-mode-linux")
    with tempfile.TemporaryDirectory(prefix="chronos-machine-") as folder:
        init = Path(folder) / "init"
        init.write_text(INIT.format(folder=folder, path=os.environ["PATH"], cache=packages.USER_CACHE, command=" ".join(f"'{word}'" for word in command),
                                    environment=" ".join(f"{name}='{value}'" for name, value in (environment or {}).items())))
        init.chmod(0o755)
        with open(Path(folder) / "console", "wb") as console:
            machine = subprocess.Popen([program, f"mem={memory}", "rootfstype=hostfs", "rootflags=/", "rw", f"init={init}", "con=null",
                                        "con0=null,fd:1", f"uml_dir={folder}", NO_IO_URING], stdin=subprocess.DEVNULL, stdout=console,
                                       stderr=console, start_new_session=True,
                                       env={**os.environ, "TMPDIR": scratch.fastest()})  # for the file that is its memory
            try:
                machine.wait(deadline_s)
            except subprocess.TimeoutExpired:
                written = [path.read_text(errors="replace")[-3000:] for path in (Path(folder) / "said", Path(folder) / "console") if path.exists()]
                raise AssertionError("the machine hangs:\n" + "\n".join(written)) from None
            finally:
                if machine.poll() is None:
                    os.killpg(machine.pid, 9)  # its threads are processes of the same group
                    machine.wait()
        code, said = Path(folder) / "code", Path(folder) / "said"
        if not code.exists():
            console = (Path(folder) / "console").read_text(errors="replace")
            since_init = console.partition(" as init process")[2]  # the first message names the cause of a panic
            raise AssertionError("the machine ended before the command:\n" + (since_init[:6000] or console[-3000:]))
        return int(code.read_text()), said.read_text(errors="replace")
