"""200 jobs with the notifier of the guide: one flaps, one breaks for good, the database is down for an hour, and a new leader takes over.
The gate plays the day on which all that happens, and CHRONOS_TEST_SCALE=full the whole week."""
import os
import re
import shlex
import unittest
from pathlib import Path

from world import START

import test_on_call
from test_problems import DAY_S, HOUR_S, MINUTE_S

GUIDE = Path(__file__).parents[2] / "docs/guides/notifications.md"
DAYS = 7 if os.environ.get("CHRONOS_TEST_SCALE") == "full" else 1
STEP_S = 5 * MINUTE_S
OUTAGE = range(2 * HOUR_S, 3 * HOUR_S)


class Week(test_on_call.Case):
    def test_each_lasting_failure_in_few_messages(self):
        self.out("notifier", "delete", "chat")
        events, calm = re.findall(r"notifier set mail (--on \S+|--notify-after.*)", GUIDE.read_text())[:2]
        self.out("notifier", "set", "mail", "--webhook", self.hook.url + "/mail", *shlex.split(f"{events} {calm}"))
        daily = {f"daily-{i}": HOUR_S + i % 96 * STEP_S for i in range(194)}
        schedules = {name: f"{second // 60 % 60} {second // HOUR_S} * * *" for name, second in daily.items()}
        schedules |= {"flaps": "*/20 * * * *", "breaks": "@hourly", "often": "*/15 * * * *", **{f"hourly-{i}": f"{i * 20} * * * *" for i in range(3)}}
        for name, schedule in schedules.items():
            self.job(name, f"[ -e {self.folder}/database ] && exit 1;", schedule=schedule, timezone="UTC")

        midnight = START - START % DAY_S
        for second in range(int(START - midnight) + STEP_S, DAYS * DAY_S + 4 * HOUR_S, STEP_S):
            self.fails(*["database"] * (second in OUTAGE), *["flaps"] * (second // 1200 % 2), *["breaks"] * (second > 12 * HOUR_S))
            self.node.clock.set(midnight + second)
            self.node.clock.step(2)
            if second in (3 * HOUR_S, 4 * HOUR_S):
                self.restart()

        lasting = {"breaks", "often", "flaps", *(name for name, second in daily.items() if second in OUTAGE)}
        told = {kind: sorted(event["job"] for event in self.events("mail") if event["event"] == kind) for kind in ("failed", "recovered")}
        self.assertEqual(told, {"failed": sorted(lasting), "recovered": sorted(lasting - {"breaks"})})
        subjects = [message["subject"] for message in self.messages("mail")]
        print(f"{len(subjects)} messages in {DAYS} days:", *subjects, sep="\n  ")
        self.assertLessEqual(len(subjects), 20)


if __name__ == "__main__":
    unittest.main()
