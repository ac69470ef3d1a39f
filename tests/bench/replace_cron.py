"""The agent in place of cron, on one guest with systemd: `replace_cron.py`, as root. Takes eight real minutes, and prints a line of JSON for each figure.

Cron and then the agent run 100 lines for three minutes. The memory is that of keeper, network process, stand-in and its shell, with 1,000 lines."""
import json
import re
import statistics
import time

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.cron_guests import CronGuest, write
from support.guests import AGENT, GuestCase, main
from support.agents import token

ROUNDS, DUE_LINES, IDLE_LINES, TARGET_MIB = 3, 100, 1000, 5
OURS = ("chronos-agent", "chronos-network", "cron-stand-in", "sh")


def sleep_until(second: int) -> None:
    time.sleep((second - time.time()) % 60)


def starts_s(guest: CronGuest) -> dict[str, float]:
    """After the full minute; the medians of the rounds."""
    rounds = []
    for _ in range(ROUNDS):
        write(guest.path("/srv/starts"), "")
        sleep_until(0)
        sleep_until(11)
        rounds.append([float(text) % 60 for text in guest.path("/srv/starts").read_text().split()])
        assert len(rounds[-1]) == DUE_LINES, len(rounds[-1])
    return {name: round(statistics.median(map(figure, rounds)), 3) for name, figure in (("first", min), ("median", statistics.median), ("last", max))}


def anonymous_mib(guest: CronGuest) -> dict[str, float]:
    texts = {name: guest.inside(f"/proc/{pid}/status").read_text() for pid, name in guest.processes().items() if name in OURS}
    return {name: round(int(re.findall(r"RssAnon:\s+(\d+)", text)[0]) / 1024, 2) for name, text in texts.items()}


class Figures(GuestCase):
    def test(self) -> None:
        guest = CronGuest("bench", self.work, ["cron.service", "chronos-agent.service"])
        self.addCleanup(guest.close)
        write(guest.path("/etc/cron.d/due"), "".join(f"* * * * * root date +\\%s.\\%N >>/srv/starts # {number}\n" for number in range(DUE_LINES)))
        self.assertEqual(guest.nspawn(AGENT, "join", token(self.node), "--name", "bench", "--no-start").wait(), 0)
        self.boot([guest])
        by_cron = starts_s(guest)
        guest.shell(f"{AGENT} replace-cron")
        by_agent = starts_s(guest)
        print(json.dumps({"name": "replace_cron_start", "unit": "s", "value": by_agent, "cron": by_cron, "met": all(by_agent[name] <= by_cron[name] for name in by_cron)}), flush=True)
        write(guest.path("/etc/cron.d/due"), "".join(f"{number % 60} {number % 24} 29 2 * root /usr/local/bin/report --customer {number} >>/var/log/report.log 2>&1\n"
                                                     for number in range(IDLE_LINES)))
        sleep_until(0)
        sleep_until(15)
        self.assertEqual(guest.status()["lines"], IDLE_LINES)
        parts = anonymous_mib(guest)
        total = round(sum(parts.values()), 2)
        print(json.dumps({"name": "replace_cron_memory", "unit": "MiB", "value": total, "target": TARGET_MIB, "met": total <= TARGET_MIB, "parts": parts}))


main()
