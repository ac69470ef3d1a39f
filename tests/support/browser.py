"""Chromium for tests, driven over WebDriver as a person uses it: by texts, labels and keys.

It speaks with Debian's chromedriver (packages chromium-headless-shell and chromium-driver) without a further library. The browser resolves no name and
so reaches nothing but this machine.
"""
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

from support.harness import DEADLINE_S
from support.members import free_port

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the key of elements in WebDriver's JSON
KEYS = {"Enter": "\ue007", "Tab": "\ue004", "Escape": "\ue00c", "Right": "\ue014", "Left": "\ue012", "Space": " ", "PageDown": "\ue00f"}
ARGUMENTS = ["--disable-gpu", "--disable-quic", "--disable-dev-shm-usage", "--no-first-run", "--disable-background-networking",
             "--disable-component-update", "--disable-sync", "--disable-extensions", "--hide-scrollbars", "--lang=en",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
# What a person would press: a visible control with this name. The name may leave out a due time.
FIND = """
const [name, selector] = arguments;
if ([...document.querySelectorAll("[aria-busy=true]")].some((e) => e.checkVisibility())) return null; // controls are about to move
if (document.querySelector("dialog[open] [aria-disabled=true]")) return null; // the dialog waits for a response
const text = (e) => (e.getAttribute("aria-label") || e.innerText || e.value || "").trim();
const all = [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility() && [text(e), text(e).split(", due ")[0]].includes(name));
if (!all[0] || all[0].ariaDisabled === "true") return null;
all[0].scrollIntoView({block: "center"}); // a message at the lower edge may cover it
return all[0];
"""
FIELD = """
const [name] = arguments;
if (document.querySelector("dialog[open] [aria-disabled=true]")) return null;
const label = [...document.querySelectorAll("label")].find((e) => e.innerText.trim().startsWith(name));
const field = label ? label.control : [...document.querySelectorAll("input, textarea, select")].find((e) => e.placeholder === name || e.getAttribute("aria-label") === name);
return field || null;
"""

# Waits in the page, because each request to the driver costs more than a look.
WAIT = """
const given = [...arguments], done = given.pop(), end = Date.now() + given.pop();
function ask() {
%s
}
(function look() {
  const found = ask(...given);
  if (found || Date.now() > end) done(found);
  else setTimeout(look, 50);
})();
"""


class Browser:
    def __init__(self, width=1280, height=900):
        self.work = Path(tempfile.mkdtemp(prefix="chronos-browser-"))
        self.log = self.work / "driver.log"
        with open(self.log, "wb") as log:
            # With port 0, the driver takes a port that is free for IPv6, and fails if a connection has that port for IPv4.
            self.driver = subprocess.Popen([shutil.which("chromedriver"), f"--port={free_port('127.0.0.1')}"], stdout=log, stderr=log, stdin=subprocess.DEVNULL, cwd=self.work)
        self.session = None
        try:
            port = self.port()
            self.root = f"http://127.0.0.1:{port}"
            arguments = [*ARGUMENTS, f"--user-data-dir={self.work / 'profile'}", f"--window-size={width},{height}"]
            if os.geteuid() == 0:
                arguments.append("--no-sandbox")  # Chromium does not start as root otherwise
            options = {"binary": shutil.which("chromium-headless-shell"), "args": arguments, "perfLoggingPrefs": {"enablePage": False}}
            wanted = {"browserName": "chrome-headless-shell", "goog:chromeOptions": options, "timeouts": {"script": int(3000 * DEADLINE_S)},
                      "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
            self.session = self.send("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        except BaseException:
            self.close()
            raise

    def port(self):
        """Waits in real time, also in a test of the world."""
        end = time.monotonic() + DEADLINE_S
        while not (found := re.search(r"started successfully on port (\d+)", log := self.log.read_text())):
            assert self.driver.poll() is None and time.monotonic() < end, log
            time.sleep(0.01)
        return found[1]

    def close(self):
        if self.session:
            self.send("DELETE", f"/session/{self.session}")
        self.driver.terminate()
        self.driver.wait()
        shutil.rmtree(self.work, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *ignored):
        self.close()

    def send(self, method, path, body=None):
        data = json.dumps(body or {}).encode() if method == "POST" else None
        request = urllib.request.Request(self.root + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=2 * DEADLINE_S) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{path}: {json.load(error)['value']['message'][:1000]}") from None

    def ask(self, method, path, body=None):
        return self.send(method, f"/session/{self.session}{path}", body)

    # --- what a person does ---

    def open(self, url):
        self.ask("POST", "/url", {"url": url})

    def script(self, text, *arguments):
        return self.ask("POST", "/execute/sync", {"script": text, "args": list(arguments)})

    def until(self, script, *arguments, deadline_s=DEADLINE_S):
        """Waits until the script returns something true, also while the page is opened anew; returns the last value."""
        end = time.monotonic() + deadline_s
        while True:
            left_ms = max(0, int(1000 * (end - time.monotonic())))
            try:
                return self.ask("POST", "/execute/async", {"script": WAIT % script, "args": [*arguments, left_ms]})
            except AssertionError as error:
                # The driver reports a new page so; or as a timeout, long before it is over, if the script was about to begin.
                if not re.search("unloaded|script timeout", str(error)) or not left_ms:
                    raise

    def find(self, script, *arguments):
        found = self.until(script, *arguments)
        assert found, f"{arguments[0]!r} is not in the page:\n{self.text()}"
        return found[ELEMENT]

    def press(self, name, selector="button, a, label, summary"):
        """Presses the button or link with this text or label."""
        self.ask("POST", f"/element/{self.find(FIND, name, selector)}/click")

    def press_moving(self, name):
        """For a button that late responses move, so that a click at its position can miss. Waits until it is enabled."""
        button = {ELEMENT: self.find(FIND, name, "button:enabled")}
        self.script("arguments[0].focus(); arguments[0].click()", button)

    def write(self, label, text):
        """Replaces the text of a field."""
        self.script("arguments[0].focus(); arguments[0].select()", {ELEMENT: self.find(FIELD, label)})
        self.devtools("Input.insertText", text=text)

    def edit(self, command):
        """Cuts or pastes where the focus is, as the keyboard does."""
        self.devtools("Input.dispatchKeyEvent", type="keyDown", commands=[command])

    def choose(self, label, text):
        field = self.find(FIELD, label)
        self.script("const [field, text] = arguments; const option = [...field.options].find((one) => one.text === text);"
                    "Object.getOwnPropertyDescriptor(HTMLSelectElement.prototype, 'value').set.call(field, option.value);"
                    "field.dispatchEvent(new Event('change', {bubbles: true}))", {ELEMENT: field}, text)

    def attach(self, label, path):
        """Chooses a file in a field."""
        self.ask("POST", f"/element/{self.find(FIELD, label)}/value", {"text": str(path)})

    def keys(self, *names):
        """Types on the keyboard, wherever the focus is."""
        actions = [{"type": kind, "value": KEYS.get(name, name)} for name in names for kind in ("keyDown", "keyUp")]
        self.ask("POST", "/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": actions}]})

    # --- what a person sees ---

    def text(self):
        return self.script("return document.body.innerText")

    def sees(self, pattern, deadline_s=DEADLINE_S):
        """Waits until the page shows a text that matches."""
        flags, source = ("s", pattern[4:]) if pattern.startswith("(?s)") else ("", pattern)
        if not self.until("return new RegExp(arguments[0], arguments[1]).test(document.body.innerText)", source, flags, deadline_s=deadline_s):
            raise AssertionError(f"the page does not show {pattern!r}:\n{self.text()}\n{self.console()}")

    def rows(self, count):
        """Waits until the table has so many rows."""
        shown = "return document.querySelectorAll('tbody tr').length"
        assert self.until(f"{shown} === arguments[0]", count), f"{self.script(shown)} rows instead of {count}"

    def focused(self):
        return self.script("const e = document.activeElement; return (e.getAttribute('aria-label') || e.innerText || e.id || e.tagName).trim()")

    def look(self, width, height=900, dark=False):
        """A screen of this size, that of a phone below 600 pixels, in a colour scheme."""
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
        media = {"prefers-color-scheme": "dark" if dark else "light", "prefers-reduced-motion": "reduce"}
        self.devtools("Emulation.setEmulatedMedia", features=[{"name": name, "value": value} for name, value in media.items()])

    def picture(self, path):
        data = self.devtools("Page.captureScreenshot", format="png", captureBeyondViewport=True)["data"]
        Path(path).write_bytes(base64.b64decode(data))

    # --- what a developer sees ---

    def devtools(self, command, **parameters):
        return self.ask("POST", "/goog/cdp/execute", {"cmd": command, "params": parameters})

    def console(self):
        """New messages of the console: errors, and violations of the content security policy."""
        return [entry["message"] for entry in self.ask("POST", "/se/log", {"type": "browser"})]

    def requests(self, origins):
        """The addresses that pages of these origins have asked since the last call."""
        events = [json.loads(entry["message"])["message"] for entry in self.ask("POST", "/se/log", {"type": "performance"})]
        sent = [event["params"] for event in events if event["method"] == "Network.requestWillBeSent"]
        return [one["request"]["url"] for one in sent if one["documentURL"].startswith(tuple(origins))]
