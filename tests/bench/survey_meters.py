"""Makes one call of survey.py, and measures the node and the client.

The node's CPU time is that of all its threads, in nanoseconds, from the call until the node is idle again. So it includes the work that a
call leaves behind, such as the runs of a retry.
"""
import contextlib
import http.client
import os
import re
import shlex
import subprocess
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from processes import cpu_s
from support.browser import Browser
from support.joining import CTL
from survey_calls import Call
from survey_fixtures import Fixtures
from survey_installation import DEADLINE_S, Installation

# Counts the open requests of the page, apart from its stream of events, and notes refusals.
WATCH_REQUESTS = """
sessionStorage.setItem("chronos.token", "%s");
window.requests = {open: 0, bytes: 0, last: 0, refused: []};
const ask = window.fetch;
window.fetch = async (url, options) => {
  if (url.includes("/events")) return ask(url, options);
  requests.open++;
  try {
    const response = await ask(url, options);
    const {size} = await response.clone().blob();
    requests.bytes += size;
    if (!response.ok) requests.refused.push(`${response.status} ${url}`);
    return response;
  } finally {
    requests.open--;
    requests.last = performance.now();
  }
};
"""
PAUSE_MAX_S = 0.015  # between two batches
BACKGROUND_SHARE = 0.02  # of a CPU; heartbeats and timers need less
GO_TO = "Object.assign(requests, {bytes: 0, last: performance.now(), refused: []}); location.hash = arguments[0]"
IS_SHOWN = "return requests.open === 0 && performance.now() - requests.last > 150 && document.querySelector('main *') && requests"


class Client(NamedTuple):
    """The benchmark itself sends a request, so a request has only `kib`, the size of its response."""
    kib: float
    ms: float = 0
    mib: float = 0


class Sample(NamedTuple):
    node_ms: float
    node_mib: float  # the peak of its own memory, above that before the call
    kib: float
    client_ms: float
    client_mib: float


def is_busy(pid: int) -> bool:
    """Whether a thread runs, waits for a CPU, or waits for the disk."""
    for task in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{pid}/task/{task}/stat", "rb", 0) as stat:
            if stat.read(200).rpartition(b") ")[2][:1] in b"RD":
                return True
    return False


def idle_cpu_s(site: Installation) -> float:
    """Waits for a moment in which the node and the hosts have nothing to do, and returns the node's CPU time."""
    pid, begin = site.node.process.pid, time.monotonic()
    while True:
        before = cpu_s(pid)
        if not is_busy(pid) and not is_busy(site.swarm.process.pid) and cpu_s(pid) == before:
            return before

        waited = time.monotonic() - begin
        assert waited < DEADLINE_S, "the node does not become idle"
        time.sleep(min(0.01, 0.001 + waited / 20))


def settled_cpu_s(site: Installation) -> float:
    """As idle_cpu_s, but also waits for work that follows after a short sleep, such as the next batch of runs."""
    now = idle_cpu_s(site)
    while True:
        begin = time.monotonic()
        time.sleep(PAUSE_MAX_S)
        before, now = now, idle_cpu_s(site)
        if now - before < BACKGROUND_SHARE * (time.monotonic() - begin):
            return before


def peak_mib(pid: int) -> float:
    """Returns the peak of the memory without mapped files since the last call."""
    status = dict(re.findall(r"^(VmHWM|RssFile):\s+(\d+)", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE))
    Path(f"/proc/{pid}/clear_refs").write_text("5")
    return (int(status["VmHWM"]) - int(status["RssFile"])) / 1024


class Meter:
    def __init__(self, site: Installation) -> None:
        self.site = site
        self.browser: Browser | None = None

    def measure(self, call: Call) -> Sample:
        site, pid = self.site, self.site.node.process.pid
        with Fixtures(site) as fixtures:
            fixtures.fill(call.needs)
            filled = Call(**fixtures.fill(vars(call)))
            if call.is_screen:
                self.leave_screen()
            else:
                site.trigger("tick")  # an installation changes all the time, so a cache must not depend on an unchanged state

            begin_s = idle_cpu_s(site)
            peak_mib(pid)
            begin_mib = peak_mib(pid)
            client = (self.open_screen if call.is_screen else self.run_command if call.is_command else self.send_request)(filled)
            if call.until:
                getattr(site, call.until)()
            return Sample((settled_cpu_s(site) - begin_s) * 1000, max(0, peak_mib(pid) - begin_mib), *client)

    def send_request(self, call: Call) -> Client:
        method, path = call.line.split()
        is_endless = path.startswith("events")
        with contextlib.closing(http.client.HTTPConnection(call.to or self.site.node.address(), timeout=DEADLINE_S)) as own:
            response = self.site.send(method, path, call.input, call.headers, own if call.to or is_endless else None)
            body = response.read1() if is_endless else response.read()
        assert response.status == call.result if call.result else response.status < 300, f"{response.status} {body[:500]!r}"
        return Client(len(body) / 1024)

    def run_command(self, call: Call) -> Client:
        """GNU time starts the command, because the peak memory of a child of Python includes that of Python."""
        node = self.site.node
        environment = {"PATH": os.environ["PATH"], "HOME": str(node.work), "CHRONOSCTL_SERVER": node.address(), "CHRONOS_TOKEN": node.token,
                       "EDITOR": "sed -i s/@manually/@yearly/"}
        peak = node.work / "peak"
        with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
            given.write((call.input or "").encode())
            given.seek(0)
            line = ["time", "--quiet", "--format=%M", f"--output={peak}", str(CTL), *shlex.split(call.line)[1:]]
            with subprocess.Popen(line, stdin=given, stdout=out, stderr=errors, env=environment, cwd=node.work) as process:
                _, status, usage = os.wait4(process.pid, 0)

            code, size = os.waitstatus_to_exitcode(status), out.tell()
            errors.seek(0)
            out.seek(0)
            assert code == (call.result or 0), f"exit code {code}: {errors.read(500)!r} {out.read(300)!r}"
        return Client(size / 1024, (usage.ru_utime + usage.ru_stime) * 1000, int(peak.read_text()) / 1024)

    def leave_screen(self) -> None:
        """Shows the frame of the page without a screen."""
        if not self.browser:
            self.browser = self.site.enter_context(Browser())
            self.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=WATCH_REQUESTS % self.site.node.token)
            self.browser.open(f"http://{self.site.node.address()}/#/settings")
            self.browser.devtools("Performance.enable")
            self.browser.until(IS_SHOWN, deadline_s=DEADLINE_S)
        self.browser.script(GO_TO, "#/no-screen")
        self.browser.until(IS_SHOWN, deadline_s=DEADLINE_S)

    def open_screen(self, call: Call) -> Client:
        """The client is the main thread of the tab, and its memory is the heap of JavaScript."""
        browser = self.browser
        assert browser

        def metrics() -> dict[str, float]:
            return {one["name"]: one["value"] for one in browser.devtools("Performance.getMetrics")["metrics"]}

        before = metrics()
        browser.script(GO_TO, call.line)
        requests = browser.until(IS_SHOWN, deadline_s=DEADLINE_S)
        after = metrics()
        assert requests and not requests["refused"], requests
        return Client(requests["bytes"] / 1024, (after["ThreadTime"] - before["ThreadTime"]) * 1000, after["JSHeapUsedSize"] / 2**20)
