"""The part of world/test_commands.py that other tests use too."""



ON_HOST = {"placement": {"hosts": ["web-1"]}}
ASSIGNED = {"node": {}, "nodes": {"placement": "all"}, "host": ON_HOST, "hosts": {"placement": {"hosts": ["web-*"], "all": True}}}
PLACES = {**ASSIGNED, "autonomous": {**ON_HOST, "autonomous": True}}
