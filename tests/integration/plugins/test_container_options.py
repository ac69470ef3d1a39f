# ctest: tier=ci once
"""The options `start`, `exec` and `volumes` when a job is saved. test_container.py and tests/docker run such jobs."""
import unittest

from support.cases.owners import guarded
from support.harness import Node, TestCase

CONFIG = "executors: {container: {socket: /nonexistent/engine.sock}}\n"
NEW = [({"start": "backup"}, "start"), ({"exec": "shop/db", "args": ["true"]}, "exec"), ({"image": "alpine", "volumes": ["data:/data:ro"]}, "volumes"),
       ({"image": "alpine", "volumes_from": ["shop/db:ro"]}, "volumes_from")]


def save(node, config, **fields):
    return node.post("/api/v1/jobs?dry_run=true", {"name": "job", "schedule": "@manually", "executor": "container", "config": config, **fields})


class Options(TestCase):
    def test_mistakes_are_refused(self):
        node = self.enterContext(Node(CONFIG))
        for config, _ in NEW:
            self.assertLess(save(node, config).status, 300, config)

        for name in ("a/b/c", "/a", "a/", "../a", "a/..", "a?force=1", "a b"):
            self.problem(save(node, {"start": name}), 422, "INVALID", contains="or PROJECT/SERVICE")
            self.problem(save(node, {"exec": name, "args": ["true"]}), 422, "INVALID", contains="or PROJECT/SERVICE")
        for volume in ("./data:/data", "/data", "data", "data:relative", "a/b:/data", "~/data:/data"):
            self.problem(save(node, {"image": "alpine", "volumes": [volume]}), 422, "INVALID", contains="or the name of a volume")
        for other in ({"image": "alpine"}, {"exec": "app"}, {"args": ["true"]}, {"environment": {"A": "b"}}, {"user": "root"}, {"memory": "1GiB"}):
            self.problem(save(node, {"start": "backup", **other}), 422, "INVALID", contains="cannot be combined with start")
        self.problem(save(node, {"start": "${param:name}"}, params={"name": {"default": "a"}}), 422, "INVALID", field="/config/start")

    def test_new_options_wait_for_the_end_of_an_upgrade(self):
        node = self.enterContext(Node(CONFIG, environment={"CHRONOS_TEST_FEATURE_LEVEL": "9"}))
        for option, value in {"hostname": "a", "volumes_from": ["db"], "env_file": "/a", "pull": "newer"}.items():
            config = {"image": "alpine", option: value}
            self.problem(save(node, config), 422, "INVALID", field=f"/config/{option}")
            self.problem(node.post("/api/v1/jobs?dry_run=true", {"name": "job", "schedule": "@manually", "container": config}), 422, "INVALID", contains="10")
        self.assertLess(save(node, {"image": "alpine", "pull": "always"}).status, 300)

    def test_only_an_administrator_reaches_containers_and_volumes(self):
        node = guarded()
        node.config = node.config.partition("executors:")[0] + CONFIG
        self.enterContext(node)
        editor = node.post("/api/v1/tokens", {"name": "editor", "role": "editor"}).json["token"]
        node.headers = {"Authorization": f"Bearer {editor}"}
        self.assertLess(save(node, {"image": "alpine"}).status, 300)
        for config, option in NEW:
            self.problem(save(node, config), 403, "FORBIDDEN", contains=option)


if __name__ == "__main__":
    unittest.main()
