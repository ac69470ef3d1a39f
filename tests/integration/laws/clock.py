"""The wall clock of the nodes. The test moves it from one due time to the next, so nothing is due while the test looks."""
import functools
import struct
import subprocess
import tempfile
import time
from pathlib import Path

from harness import instant

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
MONDAY = instant("2035-01-01T00:00:00Z")


@functools.cache
def shim_folder():
    folder = tempfile.TemporaryDirectory(prefix="chronos-shim-")
    source = Path(__file__).resolve().parents[1] / "faults" / "shim.c"
    subprocess.run(["gcc", "-O2", "-shared", "-fPIC", "-o", f"{folder.name}/shim.so", source], check=True)
    return folder


class Clock:
    def __init__(self, folder, now):
        self.control = folder / "clock"
        self.ahead_s, self.moved_to = now - time.time(), now
        self.control.write_bytes(struct.pack("qq", int(self.ahead_s * 1e9), 0))
        self.environment = {"LD_PRELOAD": f"{shim_folder().name}/shim.so", "SHIM_CONTROL": str(self.control)}

    def now(self):
        return time.time() + self.ahead_s

    def move_to(self, moment):
        """Never goes back."""
        self.ahead_s, self.moved_to = max(self.ahead_s, moment - time.time()), moment
        with open(self.control, "r+b", buffering=0) as file:  # the file is mapped, so it must not be replaced
            file.write(struct.pack("q", int(self.ahead_s * 1e9)))
