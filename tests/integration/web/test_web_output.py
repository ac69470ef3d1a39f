# ctest: tier=long part=release once release timeout=600
"""The log viewer, the search and the trends in a browser."""
import unittest

from support.harness import Node, wait_for
from support.web_page import PageCase

# The numbers of the rows that can be seen in the box.
SEEN = """const box = document.querySelector('.output'), frame = box?.getBoundingClientRect();
const seen = [...box?.querySelectorAll('[data-line]') || []].filter((row) => row.getBoundingClientRect().bottom > frame.top + 1 && row.getBoundingClientRect().top < frame.bottom).map((row) => Number(row.dataset.line));"""


class Output(PageCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = cls.enterClassContext(Node("output:\n  captured_bytes: 64MiB\n"))

    def run_of(self, name, command):
        self.node.create(name=name, schedule="@manually", command=command)
        return self.node.ended(self.node.trigger(name)["id"])["id"]

    def shows_line(self, line):
        self.assertTrue(self.browser.until(f"{SEEN} return seen.includes(arguments[0])", line), self.browser.script(f"{SEEN} return seen"))

    def test_all_that_a_node_keeps(self):
        run = self.run_of("large", "seq 8000000")  # 63 MB
        page = self.show(self.node, f"runs/{run}")
        self.shows_line(8000000)
        self.assertLessEqual(page.script("return document.querySelectorAll('[data-line]').length"), 600)
        page.write("Find in the output", "4567890")
        page.sees("1 of 1 line\\b")
        self.shows_line(4567890)
        self.assertIn("line=4567890", page.script("return location.hash"))
        self.assertRegex(page.script("return [...document.querySelectorAll('.output time')][0].dataset.text"), r"\d\d:\d\d:\d\d")
        page.press("Beginning")
        self.shows_line(1)
        for _ in range(2):  # the reader scrolls on, and keeps the place
            before = page.script(f"document.querySelector('.output').scrollTop = 1e9; {SEEN} return seen")
            self.assertTrue(page.until("return document.querySelector('.output').lastChild.dataset.line > arguments[0] + 200", before[-1]))
            self.shows_line(before[1])  # the first row may show only a fraction of a pixel
            self.shows_line(before[-1])
        page.script("navigator.clipboard.writeText = async () => {}")
        page.press("Copy")
        page.sees("Copied. These are the lines [\\d,]+ to [\\d,]+; the download has all")
        folder = self.node.work / "downloads"
        page.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        page.press("Download")
        wait_for((folder / f"large-{run}.log").exists, "the download")
        self.assertEqual((folder / f"large-{run}.log").stat().st_size, self.node.execution(run)["output_bytes"])

    def test_following(self):
        go = self.node.work / "go"
        self.node.create(name="live", schedule="@manually", command=f"seq 1000; until [ -e {go} ]; do sleep 0.1; done; seq 1001 2000; exec sleep 600")
        run = self.node.trigger("live")["id"]
        page = self.show(self.node, f"runs/{run}")
        self.shows_line(1000)
        page.script("document.querySelector('.output').scrollTop -= 2000")
        page.sees("Follow again")
        page.script("document.querySelector('.output').scrollTop -= 8000")
        page.sees("Line [45]\\d\\d of 1,000")
        line = page.script(f"{SEEN} return seen[3]")
        go.touch()
        page.sees("of 2,000")
        self.shows_line(line)
        page.press("Follow again")
        self.shows_line(2000)
        page.press("Cancel run")
        page.press("Cancel the run")
        self.node.ended(run)

    def test_the_newest_lines_of_a_long_output(self):
        with Node("output:\n  captured_bytes: 64KiB\n") as node:
            steps = [f"{command}; until [ -e {node.work}/{i} ]; do sleep 0.1; done" for i, command in enumerate(("seq 100000; echo first", "echo second"))]
            node.create(name="long", schedule="@manually", command="; ".join(steps) + "; echo last")
            page = self.show(node, f"runs/{node.trigger('long')['id']}")
            page.sees(r"100000\s+first")
            (node.work / "0").touch()
            page.sees(r"100000\s+first\s+second")
            (node.work / "1").touch()
            page.sees(r"The run wrote")
            page.sees(r"99999\s+100000\s+first\s+second\s+last")

    def test_from_a_search_to_the_line(self):
        self.run_of("copy", r"seq 3000; printf '\033[31mNo space\033[0m left\n'; seq 3000")
        page = self.show(self.node, "runs")
        page.write("Text in the output", "no space left")
        page.keys("Enter")
        page.sees("1 line in 1 output")
        page.press("copy")
        self.shows_line(3001)
        self.assertEqual(page.script("return document.querySelector('.here').innerText.trim()"), "No space left")
        self.assertRegex(page.script("return document.title"), "^copy today")
        page.sees(r"Command\s+seq 3000")
        page = self.show(self.node, "search?q=nowhere&job=cop")
        page.press("copy")
        page.sees("Nothing found. Searched .* of 1 run")

    def test_direction_characters_are_visible(self):
        self.node.create(name="pay", schedule="@manually", params=["account"], description="a\u202eb https://example.org שלום",
                         command='echo "to $CHRONOS_PARAM_ACCOUNT" # \u2066')
        run = self.node.post("/api/v1/jobs/pay/trigger", {"params": {"account": "n-\u202e0001"}}).json["id"]
        self.node.ended(run)
        for view, text in ((f"runs/{run}", r"to n-\\u\{202e\}0001"), ("jobs/pay", r"a\\u\{202e\}b \S+ שלום"), ("search?q=0001", r"n-\\u\{202e\}0001")):
            page = self.show(self.node, view)
            page.sees(text)
            self.assertNotRegex(page.script("return document.body.textContent"), "[\u202e\u2066]")
        page = self.show(self.node, "jobs/pay/edit")
        self.assertIn(r"# \u{2066}", page.until("return document.querySelector('textarea[data-invisible]')?.title"))

    def test_another_width_keeps_the_place(self):
        run = self.run_of("wide", "seq -f '%090g' 80; echo error; seq -f '%090g' 80")
        page = self.show(self.node, f"runs/{run}")
        page.sees("error")
        page.script("document.querySelector('.output').scrollTop = document.querySelector('[data-line=\"60\"]').offsetTop; return new Promise((done) => requestAnimationFrame(done))")
        self.addCleanup(page.look, 1280)
        page.look(390)
        self.shows_line(60)

    def test_the_run_of_a_ping(self):
        self.node.create(name="nas", schedule="@manually", ping={"grace": "1m"})
        self.node.get(self.node.get("/api/v1/jobs/nas").json["ping_url"] + "/2")
        page = self.show(self.node, f"runs/{self.node.executions('nas')[0]['id']}")
        page.sees(r"Reported by a ping\s+today")
        self.assertNotRegex(page.text(), "by hand|Duration|Run now|Replay")

    def test_a_run_with_changes_says_so(self):
        self.node.create(name="changed", schedule="@manually", command="echo usual")
        run = self.node.ended(self.node.post("/api/v1/jobs/changed/trigger", {"config": {"command": "echo other"}}).json["id"])["id"]
        self.show(self.node, f"runs/{run}").sees(r"Command of the job\s+echo usual\s+This run was started with changes")

    def test_trends(self):
        self.run_of("report", "echo one")
        self.node.patch("/api/v1/jobs/report", {"command": "exit 1"})
        self.node.ended(self.node.trigger("report")["id"])
        page = self.show(self.node, "jobs/report/trends")
        page.sees("(?s)1 succeeded, 1 failed.*Duration.*Results.*v2: today")
        self.assertTrue(page.until("return document.querySelector('.trend .edit') && document.querySelector('.trend .tick')"))
        page.press("400 days")
        page.until("const link = document.querySelector('.readout a'); link?.click(); return Boolean(link)")
        page.rows(2)


if __name__ == "__main__":
    unittest.main(verbosity=2)
