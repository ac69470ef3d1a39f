"""The commands of the jobs. They write what they do into a journal, and files tell them to fail or to wait.

A command knows its job by a key, which stays when the job is renamed."""
import fcntl
import math
from dataclasses import dataclass

from support.harness import instant

HOSTS = ("host-1", "host-2")
SHELL_OPTIONS = ("strict", "env_file")
SCRIPT = """
say() { echo "$1 $key $CHRONOS_EXECUTION_ID $CHRONOS_ATTEMPT $CHRONOS_SCHEDULED_TIME $CHRONOS_NODE_ID ${CHRONOS_FENCING_NUMBER:-0} $values" >>journal; }
values="${CHRONOS_PARAM_REGION:--} ${INPUTS:--}"
result=success fault=
[ ! -e "fault-$key" ] || read -r fault <"fault-$key"
case $fault in always | "attempt-$CHRONOS_ATTEMPT" | "$CHRONOS_NODE_ID") result=failed ;; esac
say start
case $options in *e*) ;; *) say strict ;; esac  # the option, which is false
[ -z "${FROM_FILE:-}" ] || say env_file
[ ! -e "gate-$key" ] || { say held; flock -s 9; } 9<"gate-$key"
[ -z "$CHRONOS_OUTPUTS" ] || echo "made=$CHRONOS_EXECUTION_ID" >>"$CHRONOS_OUTPUTS"
say $result
[ "$fault" != guard ] || { say guard; exit 1; }
case $CHRONOS_EXECUTION_ID in *[0-7]) echo "Traceback (most recent call last):" ;; esac
echo "$key says $result"
[ "$fault" != nothing ] || exit 3
[ $result = success ]
"""


@dataclass
class Attempt:
    """`start` and `end` are line numbers of the journal, so they give the order without a clock."""
    key: str
    execution: str
    time: float
    node: str
    start: int
    fencing_number: int  # 0: none
    region: str = None  # the parameter
    inputs: str = None  # the outputs of other jobs, with commas
    end: float = math.inf
    result: str = None  # success or failed; None while it runs, and if it was killed
    was_held: bool = False
    was_guarded: bool = False  # it has printed nothing
    options: tuple = ()  # those of SHELL_OPTIONS that had an effect


class Commands:
    def __init__(self, folder):
        self.folder = folder
        self.gates = {}
        self.faults = {}
        (folder / "script").write_text(SCRIPT)
        (folder / "job.env").write_text("FROM_FILE=yes\n")
        (folder / "journal").touch()
        (folder / "journal").chmod(0o666)

    def command(self, key):
        return f"cd {self.folder}; key={key} options=$-; . ./script"

    def set_fault(self, key, fault="always"):
        """`fault` is always, nothing (to do: exit code 3), guard (the same as `guarded` has it), attempt-N, the name of a node, or None.

        It holds for attempts that start from now on."""
        self.faults[key] = fault
        (self.folder / f"fault-{key}").write_text(f"{fault or ''}\n")

    def hold(self, key):
        """Attempts of the job wait after their start, until release()."""
        self.gates[key] = open(self.folder / f"gate-{key}", "w")
        fcntl.flock(self.gates[key], fcntl.LOCK_EX)

    def let_new_ones_pass(self, key):
        (self.folder / f"gate-{key}").unlink()

    def release(self, key=None):
        for one in [key] if key else list(self.gates):
            self.gates.pop(one).close()

    def record(self, key, run, result):
        """Notes work that the test has done in place of a command."""
        with open(self.folder / "journal", "a") as journal:
            journal.write("".join(f"{word} {key} {run['id']} 1 {run['scheduled_time']} elsewhere 0 - -\n" for word in ("start", result)))

    def attempts(self, key=None):
        """In the order of their starts."""
        found, newest = [], {}
        for number, line in enumerate((self.folder / "journal").read_text().split("\n")[:-1]):
            word, job, execution, attempt, time, node, fencing, *values = line.split()
            if word == "start":
                found.append(Attempt(job, execution, instant(time), node, number, int(fencing), *(None if value == "-" else value for value in values)))
                newest[execution, attempt, node] = found[-1]
            elif word == "held":
                newest[execution, attempt, node].was_held = True
            elif word in SHELL_OPTIONS:
                newest[execution, attempt, node].options += (word,)
            elif word == "guard":
                newest[execution, attempt, node].was_guarded = True
            else:
                newest[execution, attempt, node].end, newest[execution, attempt, node].result = number, word
        return [attempt for attempt in found if key in (None, attempt.key)]

    def waiting(self):
        """The executions whose newest attempt waits at a gate."""
        newest = {(attempt.execution, attempt.node in HOSTS and attempt.node): attempt for attempt in self.attempts()}
        return {a.execution for a in newest.values() if a.was_held and not a.result and a.key in self.gates}
