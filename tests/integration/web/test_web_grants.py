# ctest: tier=ci once release
"""The sign-in through a proxy, and the menu of grants. The browser itself sends the proxy's headers."""
import unittest

from support.joining import Machine
from support.web_page import MARKUP, PageCase
from support.cases.sign_in import PROXY_SECRET, hang_up, proxy_headers

BUTTON = "Sign in with your directory account"
SETTINGS = f"  proxy: {{secret: {PROXY_SECRET}, roles: {{staff: viewer, web: {{role: editor, tags: {{team: web}}}}}}}}\n"


class Grants(PageCase):
    def setUp(self):
        super().setUp()
        self.node = self.enterContext(Machine("server: {http: {trusted_proxies: [127.0.0.1]}}\n", SETTINGS))

    def sign_in_as(self, name, groups):
        self.browser.devtools("Network.setExtraHTTPHeaders", headers=proxy_headers(name, groups))
        page = self.show(self.node, "jobs")
        page.press(BUTTON)
        return page

    def test_the_menu_switches_all_tabs(self):
        for team in "web", "data":
            self.node.create(name=f"job-of-{team}", schedule="@manually", command="true", tags={"team": team})
        page = self.sign_in_as("ana", "staff,web")
        page.sees("(?s)job-of-web.*proxy:ana, editor")
        self.assertNotIn("job-of-data", page.text())

        first, second = page.ask("GET", "/window"), page.ask("POST", "/window/new", {"type": "tab"})["handle"]
        page.ask("POST", "/window", {"handle": second})
        page.open(f"http://{self.node.address()}/#/jobs")
        page.sees("proxy:ana, editor")
        page.choose("Work as", "viewer of all jobs")
        page.sees("(?s)job-of-data.*proxy:ana, viewer")
        page.ask("DELETE", "/window")
        page.ask("POST", "/window", {"handle": first})
        page.sees("(?s)job-of-data.*proxy:ana, viewer")

        (self.node.work / "chronos.yaml").write_text(self.node.config.replace("staff: viewer, ", ""))
        hang_up(self.node)
        page.sees("(?s)editor of team=web.*proxy:ana, editor")
        self.assertFalse(page.script("return document.querySelector('header select')"))
        page.press("Sign out")
        page.sees("Sign in to Chronos")

    def test_a_link_to_the_job_of_another_grant(self):
        self.node.create(name="job-of-data", schedule="@manually", command="true", tags={"team": "data"})
        page = self.sign_in_as("ana", "staff,web")
        page.sees("proxy:ana, editor")
        page.open(f"http://{self.node.address()}/#/jobs/job-of-data")
        page.sees("You work as editor of team=web. .* switch in the menu")
        page.choose("Work as", "viewer of all jobs")
        page.sees("No run yet")

    def test_a_sign_in_never_shows_that_it_has_ended(self):
        watch = """new MutationObserver(() => document.body?.textContent.includes("sign-in has ended") && sessionStorage.setItem("ended", "shown"))
                   .observe(document, {childList: true, subtree: true})"""
        script = self.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=watch)
        self.addCleanup(self.browser.devtools, "Page.removeScriptToEvaluateOnNewDocument", **script)
        page = self.sign_in_as("ana", "staff")
        page.sees("proxy:ana, viewer")
        self.assertIsNone(page.script("return sessionStorage.getItem('ended')"))

    def test_an_answer_from_before_the_sign_in_comes_after_it(self):
        hold = """{ const ask = window.fetch;
                    window.fetch = async (url, options) => {
                      const isEarly = url.endsWith("/session") && location.hash.startsWith("#/sign-in/"), answer = await ask(url, options);
                      if (isEarly && answer.status === 401) await new Promise((go) => (window.go = go));
                      return answer;
                    }; }"""
        script = self.browser.devtools("Page.addScriptToEvaluateOnNewDocument", source=hold)
        self.addCleanup(self.browser.devtools, "Page.removeScriptToEvaluateOnNewDocument", **script)
        page = self.sign_in_as("ana", "staff")
        page.sees("proxy:ana, viewer")
        self.assertTrue(page.until("return window.go !== undefined"))
        page.script("window.go()")
        self.node.create(name="later", schedule="@manually", command="true")
        page.sees("(?s)later.*proxy:ana, viewer")

    def test_a_refusal_says_why(self):
        page = self.sign_in_as("eve", MARKUP)
        page.sees("no role for proxy:eve or for the groups .<img src=x")
        page.press("Back to the sign-in")
        page.sees(BUTTON)


if __name__ == "__main__":
    unittest.main(verbosity=2)
