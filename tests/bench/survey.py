"""Times each route, each command of chronosctl and each screen, in a usual installation and in one with ten times the data.

    python3 -B tests/bench/survey.py [--seed 1] [NAME...]

Each NAME selects the calls that contain this text, such as 'GET jobs', 'chronosctl' or '#/'. The table has the worst growth first.
The exit code says whether everything could be measured.
"""
import argparse
import sys
from typing import NamedTuple

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from processes import cpu_s
from survey_calls import Call
from survey_installation import Installation
from survey_meters import Meter, Sample
from survey_tables import CALLS, UNTIMED, require_complete

SCALES = (1, 10)
REPETITIONS_MIN, REPETITIONS_MAX = 2, 7
ENOUGH_MS = 100  # of CPU time in the repetitions of a call, with its fixtures
FLOOR_MS = 0.1  # what the node needs to wake up; below it, a growth means nothing
HEADING = f"{'aim':>4} {'node ms':>17} {'growth':>6} {'+MiB':>11} {'client ms':>17} {'growth':>6} {'MiB':>11} {'KiB sent':>13}  call"


class Row(NamedTuple):
    call: Call
    usual: Sample
    large: Sample

    @property
    def node_growth(self) -> float:
        return max(self.large.node_ms, FLOOR_MS) / max(self.usual.node_ms, FLOOR_MS)

    @property
    def client_growth(self) -> float:
        return self.large.client_ms / self.usual.client_ms if self.usual.client_ms else 0

    @property
    def gap(self) -> float:
        """Above 1, the call misses its aim."""
        return max(self.node_growth, self.client_growth) / self.call.aim

    def __str__(self) -> str:
        _, usual, large = self
        node = f"{usual.node_ms:8.2f} {large.node_ms:8.2f} {self.node_growth:6.1f} {usual.node_mib:5.1f} {large.node_mib:5.1f}"
        client = f"{usual.client_ms:8.1f} {large.client_ms:8.1f} {self.client_growth:6.1f} {usual.client_mib:5.0f} {large.client_mib:5.0f}"
        return (f"{'!' if self.gap > 1 else ' '} {self.call.aim:2} {node} {client if usual.client_ms else '':36} "
                f"{usual.kib:6.0f} {large.kib:6.0f}  {self.call.name}")


def summarise(samples: list[Sample]) -> Sample:
    """The lowest CPU times, because background work and a busy machine only add to them, and the highest memory."""
    return Sample(*(min(column) if name.endswith("_ms") else max(column) for name, column in zip(Sample._fields, zip(*samples))))


def measure(call: Call, meters: list[Meter]) -> Row:
    """The installations take turns, so that a change of the machine's load affects both."""
    def nodes_ms() -> float:
        return sum(cpu_s(meter.site.node.process.pid) for meter in meters) * 1000

    samples: list[list[Sample]] = [[] for _ in meters]
    begin_ms = nodes_ms()
    for repetition in range(1, REPETITIONS_MAX + 1):
        for meter, own in zip(meters, samples):
            own.append(meter.measure(call))
        spent_ms = nodes_ms() - begin_ms + sum(one.client_ms for own in samples for one in own)
        if repetition >= REPETITIONS_MIN and spent_ms > ENOUGH_MS:
            break
    return Row(call, *map(summarise, samples))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    require_complete()
    calls = [call for call in CALLS if any(name in call.name for name in options.names or [""])]
    if not calls:
        parser.error("no call contains such a text")

    rows, failures = [], []
    with Installation(options.seed, SCALES[0]) as usual, Installation(options.seed, SCALES[1]) as large:
        usual.start()
        large.start()
        meters = [Meter(usual), Meter(large)]
        for call in calls:
            try:
                rows.append(measure(call, meters))
                print(rows[-1], file=sys.stderr, flush=True)
            except AssertionError as error:
                failures.append(call.name)
                print(f"failed: {call.name}: {error}", file=sys.stderr, flush=True)

    print(HEADING, *sorted(rows, key=lambda row: -row.gap), sep="\n")
    print(f"\nWith the seed {options.seed}, {sum(row.gap > 1 for row in rows)} of {len(rows)} calls miss their aim (!).")
    for line, reason in UNTIMED.items():
        print(f"Not timed: {line}, because {reason}.")
    if failures:
        sys.exit("These calls have failed: " + ", ".join(failures))


if __name__ == "__main__":
    main()
