"""The wall clock of the nodes. The test moves it from one due time to the next, so nothing is due while the test looks."""
from support import clock
from support.harness import instant

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
MONDAY = instant("2035-01-01T00:00:00Z")
TUESDAY, WEDNESDAY = MONDAY + DAY_S, MONDAY + 2 * DAY_S


def at(day, hour, minute=0):
    return day + hour * HOUR_S + minute * MINUTE_S


class Clock(clock.Clock):
    moved_to = 0

    def set(self, moment):
        super().set(moment)
        self.moved_to = moment

    def move_to(self, moment):
        """Never goes back."""
        if moment > self.now():
            self.set(moment)
