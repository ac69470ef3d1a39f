"""Root commands that are due at once, under Debian's cron and on a node's service: `as_cron.py`, as root. Prints one line of JSON.

Both run on one guest with systemd, in turns within each minute, with the same PAM modules. Each turn of the node includes the start of its root
guardian. $COMMANDS (1000) and $ROUNDS (3) change the size. With $SYSTEM and $PACKAGES, as in installed.py, it measures those packages.
`rounds` has, for each round, the last start on the node divided by the last start under cron."""
import json
import os
import statistics
import time

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.guests import main
from support.installed import InstalledCase, Machine

COMMANDS, ROUNDS = int(os.environ.get("COMMANDS", "1000")), int(os.environ.get("ROUNDS", "3"))
COMMAND = "date +%s.%N >>/srv/starts"
PREPARATION_S, LIMIT_S = 15, 120
NODE_SECOND = 30  # cron can start only at the full minute


def give_to_cron(guest: Machine, schedule: str) -> None:
    command = COMMAND.replace("%", "\\%")
    guest.path("/etc/cron.d/due").write_text("".join(f"{schedule} root {command} # {number}\n" for number in range(COMMANDS)))
    guest.shell("systemctl stop chronos; systemctl start cron")


def give_to_node(guest: Machine, schedule: str) -> None:
    jobs = [{"name": f"due-{number}", "schedule": schedule, "user": "root", "command": f"{COMMAND} # {number}"} for number in range(COMMANDS)]
    guest.path("/root/jobs.json").write_text(json.dumps(jobs))
    guest.shell("systemctl stop cron; systemctl start chronos; chronosctl job apply -f jobs.json; systemctl restart chronos")


def next_due(second: int) -> float:
    return ((time.time() + PREPARATION_S - second) // 60 + 1) * 60 + second


def delays_s(guest: Machine, due: float) -> list[float]:
    starts = guest.path("/srv/starts")
    starts.write_text("")
    assert time.time() < due, "the preparation has taken too long"
    while starts.read_text().count("\n") < COMMANDS and time.time() < due + LIMIT_S:
        time.sleep(1)
    delays = [float(text) - due for text in starts.read_text().split()]
    assert len(delays) == COMMANDS, len(delays)
    return delays


def medians(rounds: list[list[float]]) -> dict[str, float]:
    return {name: round(statistics.median(map(figure, rounds)), 3) for name, figure in (("first", min), ("median", statistics.median), ("last", max))}


class Figures(InstalledCase):
    def test(self) -> None:
        guest = self.add_node("bench", 1) if "PACKAGES" in os.environ else self.add_node_of_build("bench")
        guest.shell("ln -sf /usr/share/zoneinfo/UTC /etc/localtime; chronos-setup allow-user root")
        of_cron: list[list[float]] = []
        of_node: list[list[float]] = []
        for _ in range(ROUNDS):
            due = next_due(0)
            give_to_cron(guest, time.strftime("%-M %-H * * *", time.gmtime(due)))
            of_cron.append(delays_s(guest, due))

            due = next_due(NODE_SECOND)
            give_to_node(guest, time.strftime("%-S %-M %-H * * *", time.gmtime(due)))
            of_node.append(delays_s(guest, due))
        by_cron, by_node = medians(of_cron), medians(of_node)
        is_met = all(by_node[name] <= by_cron[name] for name in by_cron)
        ratios = [round(max(node) / max(cron), 2) for node, cron in zip(of_node, of_cron)]
        print(json.dumps({"name": "as_cron_start", "commands": COMMANDS, "unit": "s", "value": by_node, "cron": by_cron, "met": is_met, "rounds": ratios}))


main()
