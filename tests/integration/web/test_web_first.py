# ctest: tier=long part=release once release
"""The first minutes in the web page, in Chromium: the link of a new container, a token, and the examples."""
import unittest

from support.harness import Node
from support.cases.agent_downloads import fill, on_a_bare_host, serve
from support.cases.first_sign_in import bearer, container, link
from support.web_page import PageCase


class FirstMinutes(PageCase):
    def test_from_the_link_to_a_token(self):
        with container() as node:
            view = link(node)[0].split("#/")[1]
            self.show(node, view).sees("works once")  # a preview that runs scripts
            page = self.show(node, view)
            page.press("Sign in")
            page.sees("(?s)you need a token.*No jobs yet")
            page.press("Create a token")
            page.press("Create the token")
            page.sees("shown only once")
            token = page.script("return document.querySelector('pre').innerText")
            self.assertEqual(node.get("/api/v1/session", headers=bearer(token)).json["role"], "administrator")
            page.press("Overview")
            page.sees("No jobs yet")
            self.assertNotIn("you need a token", page.text())
            self.show(node, view).press("Sign in")
            page.sees("This link was used or has ended")

    def test_each_example_runs(self):
        with Node() as node:
            for name, output in (("hello", "Hello from node-1"), ("disk-space", "Filesystem"), ("steps", "step 3 of 3")):
                page = self.show(node)
                page.press(f"Create and run {name}")
                page.sees(f"(?s)succeeded.*{output}")
                node.delete(f"/api/v1/jobs/{name}?cancel=true")

    def test_a_host_token_has_the_line_that_installs(self):
        node = Node()
        folder = serve(node)
        with node:
            for name, words in (("a", "cannot serve it: node node-1: no agent archives"), ("b", "downloads the agent from the nodes")):
                page = self.show(node, "host-tokens/new")
                page.write("Name of the token", name)
                page.press("Create the token")
                page.sees(words)
                fill(folder)
            join, install = page.script("return [...document.querySelectorAll('pre')].map((line) => line.innerText)")
            self.assertEqual(on_a_bare_host(install).stdout.split()[-1], join.split()[-1])


if __name__ == "__main__":
    unittest.main()
