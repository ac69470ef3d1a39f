"""What the tests of the web page share: a browser, a node that asks for a token, and what no page may do."""
import hashlib
import json
import re
from urllib.parse import urlsplit

from support import openapi
from support.browser import Browser
from support.harness import BUILD, Node, TestCase

MARKUP = "<img src=x onerror=alert(1)>"
# Writes to the console which fields the page reads that an answer does not have.
READS = """
const shown = new Map(), told = new Set();
function watch(value, place) {
  if (typeof value !== "object" || value === null) return value;
  if (!shown.has(value)) shown.set(value, new Proxy(value, {get(target, key) {
    if (typeof key === "symbol" || key in target) return typeof target[key] === "function" ? target[key] : watch(target[key], [...place, Array.isArray(target) ? "0" : key]);
    const text = JSON.stringify([...place, key]);
    if (!["then", "toJSON"].includes(key) && !told.has(text)) console.debug("reads " + text);
    told.add(text);
  }}));
  return shown.get(value);
}
const ask = window.fetch, parse = JSON.parse, places = new Map();
JSON.parse = (text, revive) => (places.has(text) && !revive ? watch(parse(text), places.get(text)) : parse(text, revive));
window.fetch = async (url, options) => {
  const answer = await ask(url, options), {json, text} = answer, place = [options?.method || "GET", answer.url, answer.status];
  answer.json = async () => watch(await json.call(answer), place);
  answer.text = () => text.call(answer).then((body) => (places.set(body, place), body));
  return answer;
};
"""


class Guarded(Node):
    """A node that asks for a token."""
    token = "chr_" + "0" * 60

    def __init__(self, users="", port=0):
        super().__init__(environment={"CHRONOS_SERVER_HTTP_ADDRESS": f"127.0.0.1:{port}"})
        self.users = users

    def __enter__(self):
        tokens = self.work / "tokens"
        tokens.write_text(f"ana:{hashlib.sha256(self.token.encode()).hexdigest()}\n")
        tokens.chmod(0o600)
        self.config = f"auth:\n  tokens_file: {tokens}\n{self.users}"
        self.headers = {"Authorization": f"Bearer {self.token}"}
        self.start()
        self.headers = {}
        return self


class PageCase(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.close)
        cls.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=f"(() => {{{READS}}})()")

    def setUp(self):
        self.browser.look(1280)
        self.origins = set()

    def tearDown(self):
        """Nothing but the nodes was asked, nothing violated the policy, and the page read no field that answers never have."""
        self.browser.open("about:blank")
        asked = {re.match(r"(\w+:(?://)?[^/]*)", url)[1] for url in self.browser.requests(self.origins) if not url.startswith(("data:", "blob:"))}
        self.assertLessEqual(asked, self.origins)
        lines = self.browser.console()
        wrong = [line for line in lines if line.startswith(tuple(self.origins)) and "Failed to load resource" not in line]
        self.assertEqual(wrong, [])
        read = [json.loads(json.loads(line[line.index('"reads '):])[6:]) for line in lines if '"reads ' in line]
        self.assertEqual([place for place in read if not self.is_documented(*place)], [])

    @staticmethod
    def is_documented(method, url, status, *keys):
        document = openapi.load(BUILD / "tests/chronos-openapi")
        return document is None or document.has_field(method, urlsplit(url).path, status, keys)

    def show(self, node, view=""):
        self.origins.add(f"http://127.0.0.1:{node.port}")
        self.browser.open("about:blank")
        self.browser.open(f"http://127.0.0.1:{node.port}/#/{view}")
        return self.browser

    def sign_in(self, page, token):
        page.press("Sign out")
        page.write("Token", token)
        page.press("Sign in")
        page.sees("Sign out")
