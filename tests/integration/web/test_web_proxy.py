# ctest: tier=ci once release
"""The web page below a path of nginx."""
import base64
import contextlib
import hashlib
import re
import shutil
import subprocess
import unittest

from support.harness import Node, wait_for
from support.members import free_port
from support.web_page import Guarded, PageCase

# For /NAME/web/app.js, the node gets /web/app.js from the first location, and //web/app.js from the second.
CONFIG = """
daemon off; master_process off; pid nginx.pid;
events {{}}
http {{
  access_log off; proxy_buffering off;
  client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
  server {{
    listen 127.0.0.1:{port};
    location /stripped {{ rewrite ^/stripped/?(.*) /$1 break; proxy_pass http://127.0.0.1:{node}; }}
    location /doubled {{ proxy_pass http://127.0.0.1:{node}/; }}
    location / {{ return 204; }}
  }}
}}
"""


@contextlib.contextmanager
def nginx(node):
    port = free_port("127.0.0.1")
    (node.work / "nginx.conf").write_text(CONFIG.format(port=port, node=node.port))
    with subprocess.Popen([shutil.which("nginx") or "/usr/sbin/nginx", "-p", node.work, "-c", "nginx.conf", "-e", "stderr"]) as process:
        try:
            wait_for((node.work / "nginx.pid").exists, "nginx")
            yield f"http://127.0.0.1:{port}"
        finally:
            process.terminate()


class Proxy(PageCase):
    def test_the_policy_allows_the_inline_script(self):
        with Node() as node:
            page = node.get("/", headers={"Accept": "text/html"})
            [script] = re.findall(rb"(?s)<script>(.*?)</script>", page.body)
            self.assertIn(f"'sha256-{base64.b64encode(hashlib.sha256(script).digest()).decode()}'", page.headers["Content-Security-Policy"])

    def test_without_the_last_slash(self):
        page = self.browser
        for path in ("stripped", "doubled"):
            with self.subTest(path), Guarded() as node, nginx(node) as origin:
                self.origins.add(origin)
                page.open(f"{origin}/{path}#/manual/guides/secrets")
                page.write("Token", node.token)
                page.press("Sign in")
                page.sees("(?s)variable set.*ana, administrator")
                self.assertEqual(page.script("return location.pathname"), f"/{path}/")
                self.assertTrue(page.until("return getComputedStyle(document.querySelector('header')).position === 'fixed'"), "the style sheet")
                page.open("about:blank")
                page.console()  # the browser reports the files that it has not found at first


if __name__ == "__main__":
    unittest.main(verbosity=2)
