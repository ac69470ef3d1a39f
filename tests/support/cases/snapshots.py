"""The part of integration/storage/test_snapshots.py that other tests use too."""



def take(node):
    answer = node.post("/api/v1/cluster/snapshot")
    assert answer.status == 201, answer
    return answer.json
