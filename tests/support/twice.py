"""Double clicks on a slow network, and which changes in the page's scripts they have reached."""
import json
import re
from typing import Any, NamedTuple

from support.browser import ELEMENT, FIND, Browser
from support.harness import Node

# Where the outcome is: "beside" its button, or a "bar" across the lower edge, from under which each row can scroll.
OUTCOME = """
const box = document.querySelector(".said").getBoundingClientRect(), {clientWidth, clientHeight} = document.documentElement;
if (box.left <= 0 && box.right >= clientWidth && Math.abs(box.bottom - clientHeight) <= 1) return "bar";
return document.querySelector(".said.anchored") ? "beside" : JSON.stringify(box);
"""
LATENCY_MS = 200
# POSTs that change nothing.
QUESTION = r"dry_run|schedules/validate|jobs:format|jobs:check|files:read|lines:read|crontabs:convert|plans$"
# Keeps a list of the changes that the page has sent. The list outlasts a reload.
RECORD = """
const ask = window.fetch;
window.fetch = async (url, options = {}) => {
  const {method = "GET", headers = {}} = options;
  if (["GET", "HEAD"].includes(method) || new RegExp("%s").test(url)) return ask(url, options);
  const edit = (change) => {
    const all = JSON.parse(sessionStorage.getItem("changes") ?? "[]");
    const result = change(all);
    sessionStorage.setItem("changes", JSON.stringify(all));
    return result;
  };
  const request = `${method} ${url.replace(/.*\\/api\\/v1\\//, "")}`;
  const at = edit((all) => all.push({request, key: headers["Idempotency-Key"] ?? "", status: null, was_disabled: false})) - 1;
  const response = await ask(url, options).catch((error) => error);
  const isDisabled = window.pressed?.ariaDisabled === "true";
  edit((all) => Object.assign(all[at], {status: response.status ?? 0, was_disabled: isDisabled}));
  if (response instanceof Error) throw response;
  return response;
};
""" % QUESTION
CHANGES = 'JSON.parse(sessionStorage.getItem("changes") ?? "[]")'
# Returns the middle of the button. The button of a menu stands for its items.
AIM = """
window.pressed = arguments[0].closest(".menu")?.firstElementChild ?? arguments[0];
const {left, top, width, height} = arguments[0].getBoundingClientRect();
return [left + width / 2, top + height / 2];
"""
METHOD = re.compile(r'[(\[,]"(?:POST|PUT|PATCH|DELETE)",')  # as an argument, or in a list of arguments


class Change(NamedTuple):
    request: str  # "POST jobs/a/trigger"
    key: str
    status: int | None  # 0: no response
    was_disabled: bool  # the button, when the response came


def record_changes(page: Browser) -> None:
    page.devtools("Page.addScriptToEvaluateOnNewDocument", source=f"(() => {{{RECORD}}})()")


def changes_of(page: Browser) -> list[Change]:
    """The changes that this tab has sent to this node."""
    return [Change(**one) for one in json.loads(page.script(f"return JSON.stringify({CHANGES})"))]


def set_latency(page: Browser, ms: int) -> None:
    page.devtools("Network.emulateNetworkConditions", offline=False, latency=ms, downloadThroughput=-1, uploadThroughput=-1)


def aim(page: Browser, name: str, selector: str = "button:enabled") -> tuple[float, float]:
    """Waits until the page has loaded what could move the button, and returns the button's position."""
    while True:
        button = {ELEMENT: page.find(FIND, name, selector)}
        position = page.script(AIM, button)
        page.ask("POST", "/execute/async", {"script": "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))", "args": []})
        if page.script("return pressed.isConnected") and page.script(AIM, button) == position:
            return position[0], position[1]


def click(page: Browser, position: tuple[float, float], count: int) -> None:
    """`count` is 2 for the second click of a double click."""
    for kind in "mousePressed", "mouseReleased":
        page.devtools("Input.dispatchMouseEvent", type=kind, x=position[0], y=position[1], button="left", clickCount=count)


def double_click(page: Browser, name: str, selector: str = "button:enabled") -> list[Change]:
    """Double-clicks a button on a slow network, and returns the changes that it has sent."""
    position = aim(page, name, selector)
    before = len(changes_of(page))
    set_latency(page, LATENCY_MS)
    click(page, position, 1)
    click(page, position, 2)

    ended = f"const all = {CHANGES}; return all.length > arguments[0] && all.every((one) => one.status !== null)"
    assert page.until(f'{ended} && window.pressed?.ariaDisabled !== "true"', before), f"{name!r} has sent nothing, or stays disabled:\n{page.text()}"
    set_latency(page, 0)
    return changes_of(page)[before:]


class Senders:
    """The places in the page's scripts that send a change. The browser's coverage tells whose function has run."""

    def __init__(self, page: Browser) -> None:
        self.page = page
        self.places: dict[tuple[str, int], str] = {}  # the text at each place, by script and offset
        self.reached: set[tuple[str, int]] = set()
        page.devtools("Profiler.enable")

    def begin(self, node: Node) -> None:
        """Call it before the page is opened."""
        self.page.devtools("Profiler.startPreciseCoverage", callCount=True, detailed=False)
        if self.places:
            return
        for script in "app.js", "later.js":
            source = node.get(f"/web/{script}").body.decode()
            for found in METHOD.finditer(source):
                text = source[found.start() + 1:found.end() + 200]
                offset = len(source[:found.start() + 1].encode("utf-16-le")) // 2
                if not re.search(QUESTION, re.split(r"[,)]", source[found.end():found.end() + 200])[0]):
                    self.places[script, offset] = text

    def collect(self) -> None:
        """Call it before the page is closed."""
        scripts: list[dict[str, Any]] = self.page.devtools("Profiler.takePreciseCoverage")["result"]
        for script in scripts:
            ranges = [one for function in script["functions"] for one in function["ranges"]]
            for name, offset in self.places.keys() - self.reached:
                around = [one for one in ranges if f"/web/{name}" in script["url"] and one["startOffset"] <= offset < one["endOffset"]]
                if around and min(around, key=lambda one: one["endOffset"] - one["startOffset"])["count"] > 0:
                    self.reached.add((name, offset))

    def left(self) -> list[str]:
        """The text at each place that has not run. Both scripts contain some modules, with other minified names."""
        def without_names(text: str) -> str:
            return re.sub(r"(?<![\w$])[\w$]{1,3}(?![\w$])|[(),.]", "", text)[:40]

        in_later = {without_names(self.places[place]) for place in self.reached if place[0] == "later.js"}
        left = [(place[0], text) for place, text in self.places.items() if place not in self.reached]
        return [text for script, text in left if script == "later.js" or without_names(text) not in in_later]
