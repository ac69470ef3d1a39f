# ctest: tier=ci
"""A plan of 100 documents or more parses each job only once. Its results must be those of a small plan."""
import json
import re
import unittest
from typing import Any

from support.world_cases.plans import ROOT_TOKEN, PlanCase, entry, job

Json = dict[str, Any]
LARGE = 100
TAGS = {"team": "web"}


def hook(token: str, **fields: Any) -> Json:
    return {"webhook": {"url": "http://127.0.0.1:9/", "auth": {"type": "bearer", "token": token}, **fields}}


# The fields of each job before and after the apply.
EDITS: dict[str, tuple[Json, Json]] = {
    "same": ({}, {"enabled": True}),
    "command": ({}, {"command": 'echo "executor","tags":{}'}),
    "ends": ({"description": "a"}, {"description": "ab", "max_runs": 3}),
    "added": ({}, {"jitter": "5s", "params": {"timeout": {"default": "1"}}}),
    "removed": ({"jitter": "5s", "max_runs": 3}, {"timeout": "1m"}),
    "order": ({"env": {"A": "1", "B": "2"}}, {"env": {"B": "2", "A": "1"}}),
    "schedule": ({}, {"schedule": "0 4 * * *"}),
    "secret": (hook("one"), hook("two")),
    "beside": (hook("one"), hook("one", method="PUT")),
    "executor": ({}, hook("one")),
    "off": ({}, {"enabled": False}),
    "on": ({"enabled": False}, {"description": "again"}),
    "untagged": ({"tags": TAGS}, {}),
    "unnamed": ({"notify": ["chat"]}, {}),
    "warns": ({"schedule": "30 2 * * *", "timezone": "Europe/Berlin"}, {"schedule": "30 2 * * *", "timezone": "Europe/Berlin", "description": "d"}),
    "lock": ({}, {"locks": ["bd"]}),
    "hooked": ({}, {"hook": True}),
    "running": ({"command": "sleep 600"}, {"command": "sleep 601"}),
}


def anonymous(value: Any) -> Any:
    """Removes what the jobs of the two plans cannot have in common."""
    text = re.sub(r'\b(small|large)\b-?|\b(job|exec)_\w+|/hook/[\w-]+|\d{4}-\d\d-\d\dT00:[\d:.]+Z', "", json.dumps(value))
    return json.loads(text)


class LikeSmallOnes(PlanCase):
    def outcome(self, prefix: str, others: int, token: str) -> Json:
        def documents(side: int) -> list[Json]:
            return [*(job(f"{prefix}-{name}", **sides[side]) for name, sides in EDITS.items()), *(job(f"other-{i}") for i in range(others))]

        self.apply(jobs=documents(0), source=prefix)
        self.call("POST", f"jobs/{prefix}-running/trigger", status=[202])
        planned = self.plan(token, jobs=documents(1), source=prefix, show="all")
        applied = self.apply(token, jobs=documents(1), source=prefix, show="all")
        audit = self.call("GET", "audit?limit=1000")["entries"]
        return {name: anonymous({
            "planned": entry(planned, f"{prefix}-{name}"), "applied": entry(applied, f"{prefix}-{name}"), "job": self.call("GET", f"jobs/{prefix}-{name}"),
            "audit": [[one["before"], one["after"]] for one in audit if one["action"] == "job.update" and one["target"]["name"] == f"{prefix}-{name}"],
        }) for name in EDITS}

    def compare(self, token: str) -> Json:
        self.maxDiff = None
        self.apply(notifiers=[{"name": "chat", "command": "true", "tags": TAGS}], locks=[{"name": "db", "capacity": 1}])
        small = self.outcome("small", 0, token)
        self.call("DELETE", "jobs/small-lock")  # Its mistyped lock would count as a known one.
        large = self.outcome("large", LARGE, token)
        for name in EDITS:
            with self.subTest(name):
                self.assertEqual(large[name], small[name])
        return large

    def test_for_an_administrator(self) -> None:
        large = self.compare(ROOT_TOKEN)
        self.assertEqual([name for name in EDITS if large[name]["job"]["version"] == 1], ["same", "order"])
        self.assertEqual(large["ends"]["audit"], [[{"description": "a"}, {"description": "ab", "max_runs": 3}]])
        self.assertEqual(large["secret"]["applied"]["changes"], [{"field": "/config/auth/token", "from": "********", "to": "********"}])
        self.assertTrue(large["secret"]["applied"]["secrets_differ"])
        self.assertNotRegex(json.dumps(large), '"one"|"two"')
        self.assertEqual(large["running"]["applied"]["document"]["running"], 1)

    def test_for_an_editor(self) -> None:
        self.compare(self.token("ci", "editor"))

    def test_fields_name_parents_by_their_names(self) -> None:
        def documents(parents: list[str]) -> list[Json]:
            uses = {"env": {"X": f"${{output:{parents[0]}.x}}"}}
            return [job("a", outputs=["x"]), job("b", outputs=["x"]), {"name": "step", "depends_on": parents, "command": "true", **uses}]

        self.apply(jobs=documents(["a"]))
        for others in (0, LARGE):
            planned = self.plan(ROOT_TOKEN, jobs=[*documents(["b", "a"]), *(job(f"other-{i}") for i in range(others))])
            self.assertEqual(entry(planned, "step")["changes"], [{"field": "/config/env/X", "from": "${output:a.x}", "to": "${output:b.x}"},
                                                                 {"field": "/depends_on", "from": ["a"], "to": ["a", "b"]}])

    def test_an_editor_cannot_change_a_protected_job(self) -> None:
        others = [job(f"other-{i}") for i in range(LARGE)]
        self.apply(jobs=[job("guarded", approval={"role": "administrator"}), *others])
        refused = self.apply(self.token("ci", "editor"), status=422, jobs=[job("guarded"), *others])["refused"]
        self.assertEqual([(one["name"], one["problem"]["status"]) for one in refused], [("guarded", 403)])


if __name__ == "__main__":
    unittest.main()
