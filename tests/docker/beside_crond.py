# ctest: tier=long part=layer by=packaging/tests/release.sh
"""Crontabs under the layer and under BusyBox's crond: `beside_crond.py RELEASE [CRONTAB]...`, as root. Each file is named after its user.

Both must start the same commands, as the same user, in the same directory, with the same PATH and at the same times, unless loading names a difference.
A stand-in for the shell notes each command and executes nothing.
Without files, the lines below are compared, and a named difference must also be real."""
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from bisect import bisect
from datetime import datetime, timezone
from pathlib import Path

from support.bare_root import ARCHITECTURE, isolate
from support.harness import instant, wait_for

BUSYBOX = subprocess.run(["sh", Path(__file__).with_name("busybox.sh")], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
FIRST = int(time.time()) // 60 * 60 + 3630
LAST = FIRST + 70 * 86400
STRIDE_S, COUNT = 25 * 3600, 60  # from each stride on, so many times are compared
SAME = ("*/7 22-6 * * * a", "0 22-6/3 * * fri-mon b", "0 0 2-31/2 */2 * c", "0 0 1,15 * 3 d", "0 0 * * 1-7 e", "0 0 1-31 * 1 f", "0 0 * * */2 g",
        "@weekly h '#'", "@monthly i", r"0 1 * * * date +%F \%T")
DIFFERENT = ("0 0 */2 * * a", "0 0 * * 7 a", "0 0 * * 5-7 a", "5/20 0 * * * a", "0 0 L * * a", "0 0 1 * 0-6 a", "0 0 */1 * 1 a", "0 0 28-5/2 * * a",
             "0 0 * * * a 'b #c'", "APP=other\n0 0 * * * a", "PATH=/sbin:/bin\n0 0 * * * a")
SHELL = """#!/bin/ash
case $2 in 'set -f'*) exit ;; esac # a check of Chronos
printf '%s %s %s %s %s\\n' "$(/bin/busybox id -un)" "$PWD" "$PATH" "$APP" "$2" >>/notes
"""
# Time passes only in crond's sleep. With DRY, a start only prints its time.
CLOCK = r"""#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
static time_t now, last;
__attribute__((constructor)) static void begin(void) { now = atol(getenv("FIRST")); last = atol(getenv("LAST")); unsetenv("LD_PRELOAD"); }
time_t time(time_t *ret) { return ret ? *ret = now : now; }
unsigned sleep(unsigned seconds) { if ((now += seconds) <= last) return 0; while (wait(NULL) > 0) {} exit(0); }
pid_t vfork(void) { if (!getenv("DRY")) return fork(); dprintf(2, "at %ld\n", now); return -1; }
"""


def make_root():
    root = Path(tempfile.mkdtemp(dir=os.environ["BARE_ROOTS"]), "root")
    shutil.copytree(BUSYBOX, root, symlinks=True)
    [layer] = Path(sys.argv[1]).resolve().glob(f"chronos-layer-*-{ARCHITECTURE}.tar.gz")
    subprocess.run(["sh", "-ec", f"""mkdir -p proc dev root tmp etc/crontabs opt/chronos var/spool/cron; mount -t proc proc proc
        touch dev/null notes; chmod 666 notes; mount --bind /dev/null dev/null; tar -C opt/chronos --strip-components=1 -xf '{layer}'
        rm bin/sh; musl-gcc -shared -fPIC -xc - -o clock.so"""], input=CLOCK, text=True, cwd=root, check=True)
    (root / "bin/sh").write_text(SHELL)
    (root / "bin/sh").chmod(0o755)
    return root


def inside(*command, **variables):
    settings = [f"{name}={value}" for name, value in variables.items()]
    return ["chroot", ROOT, "/bin/env", "-i", "PATH=/opt/chronos/bin:/bin", "APP=shop", *settings, *command]


def take_notes():
    notes = set((ROOT / "notes").read_text().splitlines())
    (ROOT / "notes").write_text("")
    return notes


def under_crond():
    def crond(**variables):
        command = inside("crond", "-f", "-L", "/proc/self/fd/2", "-c", "/etc/crontabs", LD_PRELOAD="/clock.so", **variables)
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout

    times = {}
    for moment, command in re.findall(r"at (\d+)\n(?:.*\n)??.*USER \S+ pid +\S+ cmd (.*)", crond(FIRST=FIRST, LAST=LAST, DRY=1)):
        times.setdefault(command, []).append(int(moment))
    for first in {moments[0] for moments in times.values()}:
        crond(FIRST=first - 30, LAST=first)
    return {command: {moment for begin in range(FIRST, LAST, STRIDE_S) for moment in moments[bisect(moments, begin):][:COUNT]}
            for command, moments in times.items()}, take_notes()


def get(path):
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(str(ROOT / "data/chronos-api-0.sock"))
        connection.request("GET", "/api/v1/" + path)
        return json.load(connection.getresponse())


def upcoming(job):
    for begin in range(FIRST, LAST, STRIDE_S):
        page = get(f"jobs/{job}/upcoming?count={COUNT}&from={datetime.fromtimestamp(begin, timezone.utc):%FT%TZ}")
        yield from (int(instant(moment)) for moment in page["upcoming"])


def under_chronos():
    """Also returns the differences that the log names."""
    log, times = ROOT / "log", {}
    command = inside("chronos", "--jobs", "/etc/crontabs", "--dialect", "busybox", "--data-dir", "/data", "--http-address", "none")
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as node:
        try:
            wait_for(lambda: "jobs file applied" in log.read_text() or node.poll() is not None, "the start")
            for job in get("jobs")["jobs"] if node.poll() is None else ():
                times[job["config"]["command"]] = {moment for moment in upcoming(job["name"]) if moment <= LAST}
                subprocess.run(inside("chronosctl", "job", "trigger", job["name"], "--wait"), check=True, capture_output=True)
        finally:
            node.terminate()
    assert node.returncode in (0, 78), log.read_text()
    shutil.rmtree(ROOT / "data", ignore_errors=True)
    return (times, take_notes()), re.findall(r"BusyBox.*|cannot start: /etc/crontabs.*", log.read_text())


def compare(label, user, text):
    (ROOT / "etc/passwd").write_text(f"root:x:0:0::/root:/bin/sh\n{user}:x:1000:1000::/tmp:/bin/sh\n")
    (ROOT / "etc/crontabs" / user).write_text(text)
    theirs, (ours, named) = under_crond(), under_chronos()
    (ROOT / "etc/crontabs" / user).unlink()
    print(f"{label}: {'same' if ours == theirs else 'different'}, {len(theirs[1])} commands", *named, sep="; ", flush=True)
    assert ours == theirs or named, ([command for command, times in theirs[0].items() if ours[0].get(command) != times], ours[1], theirs[1],
                                     (ROOT / "log").read_text())
    return ours == theirs, bool(named)


isolate()
ROOT = make_root()
for path in map(Path, sys.argv[2:]):
    compare(path, path.name, path.read_text())
if not sys.argv[2:]:
    for user in ("shop", "root"):
        assert compare(f"the usual forms of {user}", user, "\n".join(SAME) + "\n") == (True, False)
    for line in DIFFERENT:
        assert compare(repr(line), "root", line + "\n") == (False, True)
