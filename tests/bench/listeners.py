"""Measures what listeners of GET /api/v1/events cost a node.

    python3 -B tests/bench/listeners.py [--listeners 1000] [--rounds 5] [--edits 500] [--per-second 100]

Each round makes the same edits of a job twice: with one listener, and with all of them. Prints one line of JSON: `ratio` is the processor time
of the node with all listeners divided by that with one, the median of the rounds; `rounds` has all ratios. `us_per_listener_and_event` is the
difference for each event that one more listener gets. `texts_per_event` shows how often an event was serialised. Every listener must get every
event, or the exit code is 1.
"""
import argparse
import json
import os
import selectors
import socket
import statistics
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent

import measured_build  # noqa: F401 (it refuses a build without optimisation)
from support.harness import Node, wait_for # noqa: E402

REQUEST = b"GET /api/v1/events?topic=job HTTP/1.1\r\nHost: localhost\r\n\r\n"
EVENT = b'"topic":"job"'


class Listeners:
    """Reads all streams in one thread and counts the events of each."""

    def __init__(self, port, count):
        self.selector, self.events, self.ends = selectors.DefaultSelector(), [0] * count, [b""] * count
        self.sockets = [socket.create_connection(("127.0.0.1", port)) for _ in range(count)]
        for number, connection in enumerate(self.sockets):
            connection.sendall(REQUEST)
            self.selector.register(connection, selectors.EVENT_READ, number)
        self.is_over = False
        self.thread = threading.Thread(target=self.read)
        self.thread.start()

    def read(self):
        while not self.is_over:
            for key, _ in self.selector.select(0.1):
                data = key.fileobj.recv(1 << 16)
                if not data:
                    self.selector.unregister(key.fileobj)
                text = self.ends[key.data] + data  # a piece can end inside the text that is counted
                self.events[key.data] += text.count(EVENT)
                self.ends[key.data] = text[-len(EVENT) + 1:]

    def close(self):
        self.is_over = True
        self.thread.join()
        for connection in self.sockets:
            connection.close()


def cpu_s(node):
    fields = Path(f"/proc/{node.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(node, count, options):
    """Processor time of the node while the listeners hear the edits."""
    listeners = Listeners(node.port, count)
    try:
        wait_for(lambda: node.metric("chronos_event_listeners") == count, "the listeners")
        before, texts, begin = cpu_s(node), node.metric("chronos_events_written_total"), time.monotonic()
        for edit in range(options.edits):
            answer = node.patch("/api/v1/jobs/a", {"description": f"{begin} {edit}"})
            assert answer.status == 200, answer
            time.sleep(max(0, begin + (edit + 1) / options.per_second - time.monotonic()))
        wait_for(lambda: min(listeners.events) >= options.edits, "every listener to hear every event")
        return cpu_s(node) - before, (node.metric("chronos_events_written_total") - texts) / options.edits
    finally:
        listeners.close()
        wait_for(lambda: node.metric("chronos_event_listeners") == 0, "the listeners to be gone")


def main():
    parser = argparse.ArgumentParser(description="Measures what listeners cost.")
    parser.add_argument("--listeners", type=int, default=1000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--edits", type=int, default=500)
    parser.add_argument("--per-second", type=int, default=100)
    options = parser.parse_args()
    ratios, extra, texts = [], [], []
    with Node() as node:
        node.create(name="a", schedule="@manually", command="true")
        for _ in range(options.rounds):
            one, _ = measure(node, 1, options)
            all_of_them, written = measure(node, options.listeners, options)
            ratios.append(round(all_of_them / one, 2))
            extra.append((all_of_them - one) * 1e6 / options.edits / (options.listeners - 1))
            texts.append(written)
    print(json.dumps({"name": "listeners", "listeners": options.listeners, "ratio": statistics.median(ratios), "rounds": ratios,
                      "us_per_listener_and_event": round(statistics.median(extra), 2), "texts_per_event": max(texts)}))


if __name__ == "__main__":
    main()
