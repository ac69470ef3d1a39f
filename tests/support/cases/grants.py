"""One person of an identity provider is a member of the teams a and b. Each grant must have exactly the rights of a token with the same role and
scope. The subclass starts the provider."""
import itertools
import json
import re

from support.harness import wait_for
from support.cases import rights
from support.cases.pauses_of_teams import JOBS
from support.cases.sign_in import CLIENT, OIDC, SESSION, bearer, hang_up, sign_in_with_provider

ANA = "ana.a.b.staff"  # in the groups a, b and staff
A, B, STAFF = "editor of team=a", "editor of team=b", "operator of all jobs"
ROLES = {"b": {"role": "editor", "tags": {"team": "b"}}, "a": {"role": "editor", "tags": {"team": "a"}}, "staff": "operator"}
# They take no token, concern the session itself, or never end.
LEFT_OUT = re.compile(r"/ping/|/hook/|/session$|/session/|/events$")


class Grants(rights.Rights):
    """The cases of Rights run with three sessions of that person in place of tokens."""

    @classmethod
    def start_provider(cls, redirect_uri):
        """Returns the issuer."""
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.issuer = cls.start_provider(f"http://127.0.0.1:{cls.node.port}{OIDC}/callback")
        cls.configure(ROLES)
        cls.tokens = {A: cls.a, B: cls.b, STAFF: cls.operator}
        cls.a, cls.b, cls.operator = cls.session(A), cls.session(B), cls.session(STAFF)

    @classmethod
    def configure(cls, roles):
        auth = {"tokens_file": str(cls.node.work / "tokens"), "oidc": {"issuer": cls.issuer, **CLIENT, "roles": roles}}
        (cls.node.work / "chronos.yaml").write_text(json.dumps({"auth": auth}))
        hang_up(cls.node)

    @classmethod
    def session(cls, grant):
        made = sign_in_with_provider(cls.node, ANA)
        assert (made.get("grant"), made.get("grants")) == (A, [A, B, STAFF]), made
        answer = cls.node.patch(SESSION, {"grant": grant}, headers=bearer(made["token"]))
        assert answer.status == 204, answer
        return bearer(made["token"])

    def add_things(self, team):
        """Returns the values of the parameters in paths."""
        name, tags = f"of_team_{team}", {"team": team}
        self.node.create(**rights.job(name, team, command="false"))
        run = self.node.ended(self.node.trigger(name)["id"])["id"]
        for kind, document in ("calendars", {"days": ["12-25"]}), ("locks", {"capacity": 1}), ("variables", {"value": "1"}), ("notifiers", {"command": "true"}):
            self.must(self.root, "PUT", f"/api/v1/{kind}/{name}", {**document, "tags": tags})
        problem = wait_for(lambda: self.must(self.root, "GET", f"/api/v1/problems?job={name}")["problems"], "the problem")[0]["id"]
        pause = self.pause(self.tokens[f"editor of team={team}"], jobs=[name])
        return {**dict.fromkeys(("job", "calendar", "lock", "variable", "notifier"), name), "execution": run, "round": run, "problem": problem, "pause": pause}

    def test_each_route(self):
        things = {A: self.add_things("a"), B: self.add_things("b")}
        paths = self.must(self.root, "GET", "/api/v1/openapi.json")["paths"]
        routes = [(method.upper(), path) for path, methods in paths.items() for method in methods if not LEFT_OUT.search(path)]
        for (grant, session), owner, (method, pattern) in itertools.product(((A, self.a), (B, self.b), (STAFF, self.operator)), things, routes):
            path = re.sub(r"\{(\w+)\}", lambda found, values=things[owner]: values.get(found[1], "1"), pattern)
            is_foreign = grant not in (owner, STAFF) and things[owner].keys() & re.findall(r"\{(\w+)\}", pattern)
            body = None if method == "GET" or is_foreign else {"zzzzzz": 1}  # an unknown field keeps an allowed change from taking effect
            ours, theirs = (self.node.request(method, path, body, headers=who) for who in (session, self.tokens[grant]))
            self.assertEqual(ours.status, theirs.status, (grant, method, path, ours, theirs))
            if is_foreign:
                self.assertGreaterEqual(ours.status, 400, (grant, method, path, ours))
            elif grant not in (owner, STAFF):
                self.assertNotIn(things[owner]["job"], ours.body.decode(), (grant, method, path))

    def test_the_role_of_one_grant_never_joins_the_scope_of_another(self):
        self.node.create(**rights.job("joined", "c"))
        who = self.session(A)
        for grant, status in (STAFF, 403), (B, 404), (A, 404):
            self.must(who, "PATCH", SESSION, {"grant": grant})
            self.assertEqual(self.node.patch(f"{JOBS}/joined", {"description": "new"}, headers=who).status, status)
            self.problem(self.node.post("/api/v1/tokens", {"name": "mine", "role": "viewer"}, headers=who), 403, "FORBIDDEN")
        self.problem(self.node.patch(SESSION, {"grant": "editor of all jobs"}, headers=who), 422, "INVALID", field="/grant")
        self.problem(self.node.patch(SESSION, {"grant": A}, headers=self.tokens[A]), 422, "INVALID", field="/grant")

    def test_the_audit_log_names_the_person_and_the_grant(self):
        who = self.session(B)
        self.must(who, "POST", JOBS, rights.job("audited", "b"))
        self.must(who, "POST", "/api/v1/executors/shell/test", {"config": {"command": "true"}})
        entries = self.must(self.root, "GET", "/api/v1/audit?limit=4")["entries"][::-1]
        self.assertEqual({entry["principal"] for entry in entries}, {f"oidc:{ANA}"})
        self.assertEqual([(entry["action"], entry["grant"]) for entry in entries],
                         [("session.create", A), ("session.update", A), ("job.create", B), ("executor.test", B)])
        self.assertEqual((entries[1]["before"], entries[1]["after"]), ({"grant": A}, {"grant": B}))

    def test_another_grant_is_not_another_person(self):
        self.node.create(**rights.job("asks", approval={"others_only": True}))
        run = self.must(self.a, "POST", f"{JOBS}/asks/trigger")["id"]
        self.node.await_approvals("asks")
        self.problem(self.node.post(f"{rights.RUNS}/{run}/approve", headers=self.operator), 403, "FORBIDDEN")
        self.must(self.tokens[STAFF], "POST", f"{rights.RUNS}/{run}/approve")

    def test_a_key_of_another_grant_neither_repeats_nor_shows_the_work(self):
        first, again, other = (self.node.post(JOBS, rights.job("keyed"), headers={**who, "Idempotency-Key": "k"}) for who in (self.a, self.a, self.b))
        self.assertEqual((again.json["id"], again.headers["Idempotency-Replayed"]), (first.json["id"], "true"))
        self.problem(other, 422, "IDEMPOTENCY_KEY_REUSED")

    def test_a_reload_or_a_switch_ends_streams(self):
        self.addCleanup(self.configure, ROLES)
        who = self.session(A)
        with self.events(who) as stream:
            self.must(who, "PATCH", SESSION, {"grant": B})
            stream.read()

        self.configure({**ROLES, "a": {**ROLES["a"], "role": "viewer"}})
        self.assertEqual([self.must(who, "GET", SESSION)[key] for key in ("grant", "grants")], [B, [B, STAFF]])

        with self.events(who) as stream, self.events(self.operator) as other:
            self.configure({name: ROLES[name] for name in ("a", "staff")})
            stream.read()
            self.assertEqual(self.must(who, "GET", SESSION)["grant"], A)
            self.node.create(**rights.job("heard"))
            while b'"job"' not in (line := other.readline()):
                self.assertTrue(line, "the stream of a grant that has stayed has ended")
