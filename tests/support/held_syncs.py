"""Makes the syncs of a node hang or take long, and its reads of directories too, with a preloaded library. Writes to the page cache go on,
as on a stalled device."""
import contextlib
import fcntl
import json
import subprocess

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


class Syncs:
    """Make it before the node starts."""

    def __init__(self, node):
        library, self.gate = node.work / "sync.so", node.work / "gate"
        self.gate.touch()
        subprocess.run(["gcc", "-shared", "-fPIC", f'-DGATE="{self.gate}"', f'-DDATA="{node.data_dir}"', "-D_GNU_SOURCE", "-o", library, "-xc", "-", "-ldl"],
                       input=SOURCE, text=True, check=True)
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
