"""Runs Debian's cron at any time of day: in a mount namespace with one crontab, that of root, and with its own clock."""
import glob
import os
import signal
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from support.harness import wait_for

PREPARE = """
mount -t tmpfs none /run && mount -t tmpfs none /etc/cron.d && mount -t tmpfs none /var/spool/cron && mount --bind /dev/null /etc/crontab &&
mount --bind "$1/pam" /etc/pam.d/cron && mkdir -m 1730 /var/spool/cron/crontabs && cp "$1/crontab" /var/spool/cron/crontabs/root &&
chmod 600 /var/spool/cron/crontabs/root && install -m 644 "$1/system" /etc/cron.d && shift && exec env "$@" /usr/sbin/cron -f
"""
PAM = "auth required pam_permit.so\naccount required pam_permit.so\nsession required pam_permit.so\n"


class Cron:
    """`folder` must exist. The clock starts at `now`, in seconds since 1970. `system` has the lines of a file in /etc/cron.d."""

    def __init__(self, folder, crontab, now, timezone="Europe/Berlin", system=""):
        folder = Path(folder)
        (folder / "pam").write_text(PAM)
        (folder / "crontab").write_text(crontab)
        (folder / "system").write_text(system)
        clock = glob.glob("/usr/lib/*/faketime/libfaketime.so.1")[0]
        variables = [f"LD_PRELOAD={clock}", f"FAKETIME={now - time.time():+.3f}", f"TZ={timezone}"]
        self.process = subprocess.Popen(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", PREPARE, "sh", str(folder), *variables],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def _children(self, pid):
        try:
            return Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        except (FileNotFoundError, ProcessLookupError):  # it ended before the open, or before the read
            return []

    def is_idle(self):
        """True if no process that cron has started is running."""
        return not any(self._children(pid) for pid in self._children(self.process.pid))

    def wait_started(self, condition, what):
        """Waits for the condition and for the end of everything that cron has started."""
        def done():
            assert self.process.poll() is None, self.process.stderr.read()
            return condition() and self.is_idle()
        wait_for(done, what, 90)

    def close(self):
        for pid in self._children(self.process.pid):  # cron, and with it the processes that it has started
            with suppress(ProcessLookupError):  # it ended just now
                os.kill(int(pid), signal.SIGKILL)
        self.process.wait()
        self.process.stderr.close()
