"""The work that was done, from a file that the commands write."""
import math
from dataclasses import dataclass

from support.harness import instant

SLOW_S = 25
SCRIPT = """
region=${CHRONOS_PARAM_REGION:-eu}
say() { echo "$1 $job $CHRONOS_SCHEDULED_TIME $region $CHRONOS_NODE_ID $CHRONOS_EXECUTION_ID $CHRONOS_ATTEMPT $INPUT" >>journal; }
read -r fault seconds <"plan-$job"
say start
[ "$seconds" = 0 ] || sleep "$seconds"
case $fault in always | "$region" | "$CHRONOS_NODE_ID" | "attempt-$CHRONOS_ATTEMPT") say failed; exit 1 ;; esac
[ -z "$CHRONOS_OUTPUTS" ] || echo "made=$CHRONOS_SCHEDULED_TIME/$region" >>"$CHRONOS_OUTPUTS"
say success
"""


@dataclass
class Span:
    begin: float
    end: float = math.inf

    def meets(self, other):
        return self.begin <= other.end and other.begin <= self.end

    def has(self, time):
        return self.begin <= time <= self.end


@dataclass
class Attempt:
    """A command can't read the simulated clock. So `started` and `ended` are the spans between two looks at the journal."""
    job: str
    time: float
    region: str
    machine: str
    execution: str
    started: Span
    ended: Span = None
    result: str = None  # success or failed; None while it runs, and if it was killed
    has_foreign_input: bool = False  # its parent made the input for another due time or region

    @property
    def latest_end(self):
        return self.ended.end if self.ended else self.started.end + SLOW_S


class Journal:
    def __init__(self, folder, now):
        self.folder, self.read_at = folder, now
        self.attempts, self.unended = [], {}
        (folder / "script").write_text(SCRIPT)
        self.file = open(folder / "journal", "a+")

    def command(self, job):
        return f"cd {self.folder}; job={job}; . ./script"

    def plan(self, job, fault, is_slow):
        """For attempts that start from now on. `fault` is none, always, attempt-N, a region or a machine."""
        (self.folder / f"plan-{job}").write_text(f"{fault} {SLOW_S if is_slow else 0}\n")

    def read(self, now):
        span, self.read_at = Span(self.read_at, now), now
        for line in self.file.readlines():
            word, job, time, region, machine, execution, number, *given = line.split()
            if word == "start":
                self.attempts.append(Attempt(job, instant(time), region, machine, execution, span))
                self.unended[execution, number, machine] = self.attempts[-1]
                self.attempts[-1].has_foreign_input = given not in ([], [f"{time}/{region}"])
            else:
                attempt = self.unended.pop((execution, number, machine))
                attempt.ended, attempt.result = span, word
