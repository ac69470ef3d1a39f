"""The part of integration/hosts/test_hub.py that other tests use too."""
import re


LISTENS = 'agents: {address: "127.0.0.1:0"}\n'


def token(node, name, **fields):
    answer = node.post("/api/v1/host-tokens", {"name": name, "names": f"{name}-*", "uses": 100, **fields})
    assert answer.status == 201, answer
    return answer.json["token"]


def host(node, name):
    return node.get(f"/api/v1/hosts/{name}").json


def run_on(node, name, hosts, **placement):
    node.create(name=name, schedule="@manually", command="true", placement={"hosts": [hosts], **placement})
    return node.trigger(name)["id"]


def log_index(node):
    return node.metric("chronos_raft_commit_index")


def agents_address(node):
    return re.findall(r'public_address="?([0-9.:]+)', node.log())[-1]
