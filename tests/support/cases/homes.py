"""The part of integration/cluster/test_homes.py that other tests use too."""



def create(node, name, command="true", **fields):
    return node.create(name=name, command=command, **{"schedule": "@manually", **fields})


def run(node, name):
    return node.ended(node.trigger(name)["id"])


def place(node, name, placement):
    answer = node.patch(f"/api/v1/jobs/{name}", {"placement": placement})
    assert answer.status == 200, answer


def create_at(node, name, home, **fields):
    """As the manual gives a job another home."""
    create(node, name, placement={"node": home}, **fields)
    assert run(node, name)["node_id"] == home
    place(node, name, "any")
