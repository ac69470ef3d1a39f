"""Makes the syncs of a node hang or take long, and its reads of directories too, with a preloaded library. Writes to the page cache go on,
as on a stalled device. A second library holds the event loop."""
import contextlib
import fcntl
import json
import re
import socket
import subprocess
from pathlib import Path

from support.harness import wait_for

SOURCE = """
#include <dlfcn.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
/* Returns the milliseconds that a sync takes. */
static long pass_gate(void)
{
    struct stat facts = {0};
    int gate = open(GATE, O_RDONLY | O_CLOEXEC);
    flock(gate, LOCK_SH);
    fstat(gate, &facts);
    close(gate);
    return facts.st_size;
}
int fsync(int fd) { usleep(1000 * pass_gate()); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { usleep(1000 * pass_gate()); return syscall(SYS_fdatasync, fd); }
void *opendir(const char *path)
{
    if (strncmp(path, DATA, strlen(DATA)) == 0)
        pass_gate();
    return ((void *(*)(const char *))dlsym(RTLD_NEXT, "opendir"))(path);
}
"""

LOOP_SOURCE = """
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>
/* An empty gate means an uninterruptible sleep, which the kernel gives the parent of vfork. */
static void pass_gate(void)
{
    if (gettid() != getpid() || strcmp(program_invocation_short_name, "chronos") != 0)
        return;
    int gate = open(GATE, O_RDONLY | O_CLOEXEC);
    if (flock(gate, LOCK_SH | LOCK_NB) != 0 && lseek(gate, 0, SEEK_END) == 0) {
        pid_t child = vfork();
        if (child == 0)
            _exit(flock(gate, LOCK_SH));
        waitpid(child, NULL, 0);
    }
    flock(gate, LOCK_SH);
    close(gate);
}
#define HELD(name) int name(int fd, void *events, int most, int ms, void *mask) \\
    { pass_gate(); return ((int (*)(int, void *, int, int, void *))dlsym(RTLD_NEXT, #name))(fd, events, most, ms, mask); }
HELD(epoll_wait)
HELD(epoll_pwait)
"""


def preload(node, name, source):
    """Returns the library's gate."""
    library, gate = node.work / f"{name}.so", node.work / f"{name}-gate"
    gate.touch()
    subprocess.run(["gcc", "-shared", "-fPIC", f'-DGATE="{gate}"', f'-DDATA="{node.data_dir}"', "-D_GNU_SOURCE", "-o", library, "-xc", "-", "-ldl"],
                   input=source, text=True, check=True)
    node.environment |= {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    return gate


class Loop:
    """Make it before the node starts, in place of Syncs."""

    def __init__(self, node):
        self.node, self.gate = node, preload(node, "loop", LOOP_SOURCE)

    @contextlib.contextmanager
    def held(self, by_disk=True):
        """The loop stops after its next turn, as it does at an evicted page of a disk that hangs, or else as in a very long turn."""
        self.gate.write_bytes(b"" if by_disk else b"1")
        with open(self.gate) as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            with socket.create_connection(("127.0.0.1", self.node.port)):
                waiter = re.compile(rf"-> FLOCK .*:{self.gate.stat().st_ino} ")
                wait_for(lambda: waiter.search(Path("/proc/locks").read_text()), "the loop to wait")
            yield


class Syncs:
    """Make it before the node starts."""

    def __init__(self, node):
        self.gate = preload(node, "sync", SOURCE)

    @contextlib.contextmanager
    def held(self):
        with open(self.gate) as gate:
            fcntl.flock(gate, fcntl.LOCK_EX)
            yield

    def take(self, milliseconds):
        self.gate.write_bytes(bytes(milliseconds))


def alerts(receiver, event="held"):
    """The causes in the messages that a webhook notifier has delivered, by their titles."""
    events = [one for *_, body in receiver.received for one in json.loads(body)["events"]]
    return {one["job"]: one.get("error") for one in events if one["event"] == event}
