"""Node and agent read the time, and wait for it, only through lib/base/system_clock.h and lib/base/timer.h, so that tests can step it.
The released programs do not have the clock of the tests.

    clock_check.py ROOT PROGRAM...
"""
import re
import sys
from pathlib import Path

READS = re.compile(r"\b(clock_gettime|gettimeofday|uv_now|uv_hrtime|time(?=\((NULL|&)))\(")
WAITS = re.compile(r"\b(uv_timer_start|uv_timer_again|uv_run|timerfd_create|pthread_cond_timedwait|nanosleep|usleep|sleep|ppoll)\("
                   r"|\bpoll\((?![^;{]*, (0|-1)\))")
COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
ALLOWED = {
    "lib/base/system_clock.c": "is the interface",
    "lib/base/timer.c": "is the interface",
    "lib/base/turn.c": "measures the processor time of turns",
    "lib/base/process/cgroup.c": "waits for the kernel to remove killed processes",
    "lib/plugin/loop.c": "has the timers of plugins",
}


def problems(core: Path) -> list[str]:
    found = []
    for path in sorted(core.rglob("*.[ch]")):
        name = str(path.relative_to(core))
        if name in ALLOWED:
            continue
        code = COMMENT.sub("", path.read_text())
        patterns = [READS] if name.startswith("ctl/") else [READS, WAITS]  # chronosctl waits for a server or a terminal
        found += [f"core/{name} calls {match[0]}...): use lib/base/system_clock.h or lib/base/timer.h"
                  for pattern in patterns for match in pattern.finditer(code)]
    return found


def main() -> int:
    root, *programs = sys.argv[1:]
    found = problems(Path(root) / "core")
    found += [f"{program} has the clock of the tests" for program in programs if b"STEPPED_CLOCK" in Path(program).read_bytes()]
    for line in found:
        print(line)
    return len(found) > 0


if __name__ == "__main__":
    sys.exit(main())
