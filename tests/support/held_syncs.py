"""Makes the syncs of a node hang or take long, with a preloaded library. Writes to the page cache go on, as on a stalled device."""
import contextlib
import fcntl
import json
import subprocess

SOURCE = """
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
static int held(long call, int fd)
{
    struct stat facts = {0};
    int gate = open(GATE, O_RDONLY | O_CLOEXEC);
    flock(gate, LOCK_SH);
    fstat(gate, &facts);
    close(gate);
    if (facts.st_size > 0)
        usleep(1000 * facts.st_size);
    return syscall(call, fd);
}
int fsync(int fd) { return held(SYS_fsync, fd); }
int fdatasync(int fd) { return held(SYS_fdatasync, fd); }
"""


class Syncs:
    """Make it before the node starts."""

    def __init__(self, node):
        library, self.gate = node.work / "sync.so", node.work / "gate"
        self.gate.touch()
        subprocess.run(["gcc", "-shared", "-fPIC", f'-DGATE="{self.gate}"', "-o", library, "-xc", "-"], input=SOURCE, text=True, check=True)
        node.environment |= {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}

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
