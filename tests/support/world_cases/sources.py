"""The part of world/test_sources.py that other tests use too."""

from support.world import Node

from support.world_cases.plans import ROOT_TOKEN, PlanCase

WEB, DATA = {"team": "web"}, {"team": "data"}


class SourceCase(PlanCase):
    def new_node(self):
        node = Node()
        key = node.work / "key"
        key.write_text("5a" * 32 + "\n")
        key.chmod(0o600)
        node.config = f"secrets: {{key_file: {key}}}\n"
        return node.require_token(ROOT_TOKEN)

    def deploy(self, *jobs, **more):
        return self.apply(**{"jobs": jobs, "source": "git", "prune": True, **more})

    def review(self, *jobs, **more):
        return self.plan(**{"jobs": jobs, "source": "git", "prune": True, **more})

    def counted(self, *jobs, **more):
        return self.review(*jobs, **more)["summary"]["warnings"]

    def problems(self, token=ROOT_TOKEN):
        return self.call("GET", "problems", token=token)["problems"]
