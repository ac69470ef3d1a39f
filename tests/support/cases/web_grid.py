"""What the browser tests of pipelines share: the grid of customers by nights as text, and the audit of a view."""
import subprocess
from pathlib import Path

from support.cases.web_views import CHECK
from support.harness import ROOT
from support.web_page import PageCase

TEXTS = "return [...document.querySelectorAll(arguments[0])].map((one) => one.innerText.trim())"
# Each row of the grid as its label, and the last word of each cell.
GRID = """
const word = (cell) => (cell.title || cell.firstChild.title).split(" ").at(-1);
return [...document.querySelectorAll(".nights tbody tr")].map((row) => [row.cells[0].innerText, ...[...row.cells].slice(1).map(word)].join(" "));
"""


class GridCase(PageCase):
    def go(self, view, text):
        self.browser.script("location.hash = arguments[0]", f"#/{view}")
        self.browser.sees(text)

    def grid_begins(self, *rows):
        is_equal = f"const rows = (() => {{{GRID}}})(); return arguments[0].every((row, i) => row === rows[i])"
        self.assertTrue(self.browser.until(is_equal, rows), self.browser.script(GRID))

    def audit(self):
        """axe-core finds nothing, markup has stayed text, no label is rotated, and a phone has space for the view."""
        page = self.browser
        if not page.script("return 'axe' in window"):
            axe = subprocess.run(["sh", ROOT / "tests/web/install.sh"], capture_output=True, text=True, check=True).stdout.strip()
            page.script(Path(axe).read_text())
        for width, is_dark in (390, True), (1366, False):
            page.look(width, 768, dark=is_dark)
            self.assertTrue(page.until("return document.documentElement.scrollWidth <= arguments[0]", width), width)
            self.assertEqual(page.ask("POST", "/execute/async", {"script": CHECK, "args": [None]}), [], width)
        self.assertFalse(page.script("return document.querySelector('img, [onerror]')"))
        self.assertTrue(page.script("return [...document.querySelectorAll('th *')].every((one) => getComputedStyle(one).writingMode === 'horizontal-tb')"))

    def setUp(self):
        super().setUp()
        self.browser.look(1366, 768)
        self.browser.devtools("Page.setBypassCSP", enabled=True)  # axe-core makes elements of text. Markup in the page would run, too
