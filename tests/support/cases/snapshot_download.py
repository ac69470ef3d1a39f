"""The part of integration/storage/test_snapshot_download.py that other tests use too."""
import base64
import random


PATH = "/api/v1/cluster/snapshots"


def take(node, **more):
    answer = node.post(PATH, **more)
    assert answer.status == 201, answer
    return answer.json


def fill(node, count=100):
    """Writes more than the kernel buffers on both ends of a connection, with content that does not compress."""
    for i in range(count):
        text = base64.b64encode(random.Random(i).randbytes(90_000)).decode()
        node.create(name=f"large-{i}", schedule="@manually", command=f"true {text}")
