"""The part of integration/access/test_owners.py that other tests use too."""
import hashlib
import os

from support.harness import Node

ROOT_TOKEN = f"chr_{1:064x}"


def guarded(**more):
    node = Node(**more)
    for name, text in (("tokens", f"root:{hashlib.sha256(ROOT_TOKEN.encode()).hexdigest()}"), ("keys", "0123456789abcdef" * 4)):
        (node.work / name).write_text(text + "\n")
        (node.work / name).chmod(0o600)
    node.config = (f"auth: {{tokens_file: {node.work}/tokens}}\nsecrets: {{key_file: {node.work}/keys}}\n"
                   + ("executors: {shell: {allowed_users: [nobody]}}\n" if os.geteuid() == 0 else ""))
    node.headers = {"Authorization": f"Bearer {ROOT_TOKEN}"}
    return node
