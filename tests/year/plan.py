"""When nodes and agents stop and start."""
import itertools
import random
from dataclasses import dataclass

from due_times import DAY, HOUR, MINUTE
from jobs import HOSTS, NODES

NOON = 12 * HOUR  # the jobs that wait are due
AFTERNOON = 13 * HOUR + 30 * MINUTE  # no run waits for a host any more, and no job is due for two hours
# No process restarts after this day, because a restart would hide a leak.
LAST_DAY_OF_RESTARTS = 190


@dataclass(frozen=True)
class Outage:
    """These nodes or agents are down for the due times after `begin` and before `end`. At noon, their commands are running."""
    names: tuple[str, ...]
    is_kill: bool
    begin: int
    end: int


def outages(rng: random.Random, begin: int, days: int) -> list[Outage]:
    """Each kind comes once in the first 18 days, and then in random order with longer gaps."""
    kinds = [(NODES, True, NOON, 0), (HOSTS, True, NOON, 0), (NODES, False, AFTERNOON, 0), (HOSTS, False, AFTERNOON, 0),
             (NODES, True, AFTERNOON, 1), (HOSTS, False, AFTERNOON, 2), ((), False, AFTERNOON, 2), (HOSTS, True, AFTERNOON, 1),
             (NODES, False, AFTERNOON, 1), ((), True, AFTERNOON, 1)]
    planned: list[Outage] = []
    day = 0
    for number in itertools.count():
        if number > 0 and number % len(kinds) == 0:
            rng.shuffle(kinds)
        names, is_kill, time, length = kinds[number % len(kinds)]
        if day + length >= min(days, LAST_DAY_OF_RESTARTS):
            break
        moment = begin + day * DAY + time
        planned.append(Outage((rng.choice(names),) if names else NODES, is_kill, moment, moment + length * DAY))
        day += length + (1 if number < len(kinds) else rng.randint(4, 12))
    return planned
