"""The part of integration/api/test_events.py that other tests use too."""
import http.client
import json

from support.harness import DEADLINE_S


class Listener:
    """Reads the stream of one node; read() waits for the next message with data."""

    def __init__(self, node, query="", last=None, token=None):
        kind, more = (http.client.HTTPSConnection, {"context": node.tls}) if node.tls else (http.client.HTTPConnection, {})
        self.connection = kind("127.0.0.1", node.port, timeout=DEADLINE_S, **more)
        headers = {**({"Last-Event-ID": last} if last else {}), **({"Authorization": f"Bearer {token}"} if token else {})}
        self.connection.request("GET", "/api/v1/events" + query, headers=headers)
        self.answer = self.connection.getresponse()
        assert self.answer.status == 200, self.answer.read()
        self.last, self.comments = last, 0

    def read(self):
        """The data of the next message; None: the stream has ended."""
        data = None
        while True:
            line = self.answer.readline().decode().rstrip("\n")
            if line.startswith("id: "):
                self.last = line[4:]
            elif line.startswith("data: "):
                data = json.loads(line[6:])
            elif line.startswith(":"):
                self.comments += 1
            elif line == "" and (data is not None or self.answer.isclosed()):
                return data

    def until(self, wanted):
        """All messages up to the first one for which wanted(message) is true, as (id, message)."""
        heard = []
        while not heard or not wanted(heard[-1][1]):
            message = self.read()
            assert message is not None, heard[-3:]
            heard.append((self.last, message))
        return heard

    def close(self):
        self.answer.close()
        self.connection.close()

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.close()


def is_job(name):
    return lambda message: message["topic"] == "job" and message["name"] == name
