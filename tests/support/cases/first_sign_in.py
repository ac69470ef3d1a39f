"""The part of integration/access/test_first_sign_in.py that other tests use too."""
import re

from support.harness import ROOT, Node, wait_for

CONFIG = (ROOT / "packaging/container/chronos.yaml").read_text()
LINK = re.compile(r'link="?(http://127\.0\.0\.1:\d+/#/sign-in/first/(\w+))')


def container(clock=None, **environment):
    node = Node(CONFIG, environment=environment, clock=clock)
    node.environment["CHRONOS_AUTH_TOKENS_FILE"] = str(node.work / "tokens")
    return node


def link(node):
    """The link of this start, and its code."""
    return wait_for(lambda: LINK.search(node.log()), "the link").groups()


def bearer(token):
    return {"Authorization": f"Bearer {token}"}
