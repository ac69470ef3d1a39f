"""The receiver of all notifiers. The path of a request is the name of its notifier."""
import http.server
import json
from dataclasses import dataclass

from support.harness import LocalServer, instant

CLOSING = {"recovered", "deleted", "resolve"}
REMINDER_S = 3600
NOTES = {"approval", "unusual", "warning", "early_warning"}  # they open no alert


@dataclass
class Notice:
    """One event of a message in the JSON form, or one request in the form pagerduty."""
    notifier: str
    alert: str
    job: str  # None in a resolve
    event: str
    details: dict

    @property
    def fields(self):
        """The JSON of the event."""
        return self.details.get("payload", {}).get("custom_details", self.details)


def notices_of(notifier, message):
    if message.get("event_action") == "resolve":
        return [Notice(notifier, message["dedup_key"], None, "resolve", message)]
    if "event_action" in message:
        return [Notice(notifier, message["dedup_key"], message["payload"]["source"], message["payload"].get("class"), message)]
    # A message lists the most serious event first. It has a recovery only if that is the newest event of its alert.
    events = sorted(reversed(message["events"]), key=lambda event: (event["at"], event["event"] == "recovered"))
    return [Notice(notifier, event.get("alert_key", event["job"]), event["job"], event["event"], event) for event in events]


class Inbox(LocalServer):
    """Answers 503 while `refuses(notice)` is true for a notice of the request. Only the others count as received."""

    def __init__(self):
        self.accepted, self.refused, self.messages = [], [], []
        self.refuses = lambda notice: False
        inbox = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.send_response(inbox.take(self.path[1:], json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
                self.send_header("Content-Length", "0")
                self.end_headers()

        super().__init__(Handler)

    def take(self, notifier, message):
        notices = notices_of(notifier, message)
        if any(self.refuses(notice) for notice in notices):
            self.refused += notices
            return 503
        self.messages.append(message)
        self.accepted += notices
        return 200

    def notifier(self, name, form="json", **fields):
        """The document of a notifier that sends to this receiver."""
        key = {"routing_key": "${env:ROUTING_KEY}"} if form == "pagerduty" else {}
        return {"webhook": {"url": f"{self.url}/{name}", "form": form, **key}, "group_wait": "0s", **fields}

    def events(self, notifier):
        """Without `warning`, because the commands of the stage print a traceback in half of their runs, by chance."""
        return [(notice.job, notice.event) for notice in self.accepted if notice.notifier == notifier and notice.event != "warning"]

    def floods(self):
        """The notices about different failures that make a third such message of their job within an hour, and the counts of failed items that
        make a second one. Failures that go with the end of their alert do not count, and neither does the retry of a delivery. A pager gets no
        time with that end, so only the JSON form is checked."""
        ends = [(notice.job, instant(notice.fields["at"])) for notice in self.accepted if notice.event in CLOSING and "at" in notice.fields]
        times = {}
        for notice in self.accepted:
            for mark, most in ("is_different", 2), ("out_of", 1):
                if mark not in notice.details:
                    continue
                at = instant(notice.details["at"])
                if not any(job == notice.job and 0 <= end - at < 1 for job, end in ends):
                    earlier = times.setdefault((notice.notifier, notice.alert, mark), set())
                    if sum(0 < at - other < REMINDER_S for other in earlier) >= most:
                        yield notice
                    earlier.add(at)

    def repetitions(self):
        """The notices that repeat an earlier one about the same run and problem. A reminder counts further failures or hosts, or comes after
        an hour. The retry of a delivery has the same time."""
        told = {}
        for notice in self.accepted:
            event = notice.fields
            if notice.event in CLOSING:
                told = {key: at for key, at in told.items() if key[:2] != (notice.notifier, notice.alert)}
            elif "problem" in event and "execution" in event:
                key = notice.notifier, notice.alert, notice.event, *(event.get(name) for name in ("problem", "execution", "error", "count", "host"))
                at = instant(event["at"])
                if 0 < at - told.get(key, at) < REMINDER_S:
                    yield notice
                told[key] = at

    def open_alerts(self, notifier):
        """The last notice of each alert that nothing has closed."""
        last = {notice.alert: notice for notice in self.accepted if notice.notifier == notifier and notice.event not in NOTES}
        return [notice for notice in last.values() if notice.event not in CLOSING]
