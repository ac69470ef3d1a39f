"""What the editor of an uninvolved team can read on a node whose own requests have an administrator's token."""
import itertools
import json
import re

TAGS = {"team": "other"}
LISTS = {"job": "jobs", "execution": "executions", "round": "rounds", "problem": "problems", "host": "hosts", "calendar": "calendars",
         "lock": "locks", "notifier": "notifiers", "variable": "variables", "pause": "pauses", "mute": "mutes", "team": "teams", "token": "tokens"}
QUERIES = {"/api/v1/search": "?q=e"}
NO_READS = re.compile(r"/ping/|/events|/session/|openapi|/job-fields|/executors")  # a write, an endless stream, a sign-in, and fixed texts


class OtherTeam:
    def __init__(self, node):
        self.node = node
        assert node.put("/api/v1/teams/other", {}).status == 201
        self.headers = {"Authorization": "Bearer " + node.post("/api/v1/tokens", {"name": "other", "role": "editor", "tags": TAGS}).json["token"]}

    def all(self, kind):
        return self.node.get(f"/api/v1/{kind}").json[kind]

    def paths(self):
        """Each GET route, for each object of the cluster."""
        values = {name: [one.get("name") or one["id"] for one in self.all(kind)] for name, kind in LISTS.items()}
        for pattern, methods in self.node.get("/api/v1/openapi.json").json["paths"].items():
            if "get" in methods and not NO_READS.search(pattern):
                names = re.findall(r"{(\w+)}", pattern)
                for chosen in itertools.product(*(values.get(name, ["1"]) for name in names)):
                    yield pattern.format(**dict(zip(names, chosen))) + QUERIES.get(pattern, "")

    def private_words(self):
        jobs = [self.node.get(f"/api/v1/jobs/{one['id']}").json for one in self.all("jobs")]
        words = [one[field] for one in jobs for field in ("id", "ping_url", "hook_url") if one.get(field)]
        named = jobs + self.all("hosts") + [one for one in self.all("variables") if one["secret"]]
        return words + [one["id"] for one in self.all("executions")] + [f'"{one["name"]}"{end}' for one in named for end in ",]}"]

    def may_use(self, reference):
        job = {"name": "of-other", "tags": TAGS, "schedule": "@manually", "command": "true", "env": {"VALUE": reference}}
        answer = self.node.request("POST", "/api/v1/jobs", job, self.headers)
        assert answer.status in (201, 422), answer
        self.node.delete("/api/v1/jobs/of-other")
        return answer.status == 201

    def findings(self, secrets=()):
        """The private words in its responses, and the references to secrets that its jobs may use."""
        found, words = [], [*secrets, *self.private_words()]
        for path in self.paths():
            text = self.node.request("GET", path, None, self.headers).body.decode()
            found += [f"{path}: {word}" for word in words if word in text and word.strip('",]}') not in path]

        references = set(re.findall(r"\$\{(?:file|env):[^}]+}", json.dumps(self.all("jobs") + self.all("notifiers"))))
        references |= {f"${{var:{one['name']}}}" for one in self.all("variables") if one["secret"]}
        return found + sorted(filter(self.may_use, references))
