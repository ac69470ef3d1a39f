"""The part of integration/cron/test_migrate_systemd.py that other tests use too."""
import datetime
import re
import subprocess


TIMES = 8
YEAR = 2050  # the expressions name later years, which must be in the future
# timers.py checks that systemd reads it as the job does.
ENVIRONMENT_FILE = r"""# A=comment
; B=comment
PLAIN = two  words $HOME `id` # and "more"
QUOTED='a "b c" $x' "\$d \e"
OPTIONS="--exclude 'Old Photos' \
  * a\\ b"
export IGNORED=1
no assignment
LINES='one
 two'
JOINED=a\ \
b\\
EMPTY=
""" + "WINDOWS=x \r\nLAST=it's"


def times_of_systemd(text, start):
    """None: systemd refuses it."""
    done = subprocess.run(["systemd-analyze", "calendar", f"--iterations={TIMES}", f"--base-time=@{int(start.timestamp())}", "--", text],
                          capture_output=True, text=True, env={"TZ": "UTC", "PATH": "/usr/bin:/bin"})
    found = re.findall(r"(?:Next elapse|Iter\S* #\d+): \w+ (\S+ \S+) UTC", done.stdout)
    return None if "Failed to parse" in done.stderr else [datetime.datetime.fromisoformat(time + "+00:00") for time in found]
