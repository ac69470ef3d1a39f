# ctest: tier=main
"""The end of an API token: its warning, its renewal, and what its callers learn."""
import hashlib
import json
import os
import random
import re
import unittest

from support.world import CtlCase, Node

from support.ctl import NOT_FOUND, REFUSED
from support.harness import Receiver, instant, wait_for

ROOT_TOKEN = f"chr_{1:064x}"
HOUR, DAY = 3600, 86400


def bearer(secret):
    return {"Authorization": f"Bearer {secret}"}


class TokenCase(CtlCase):
    def new_node(self):
        return Node(environment=self.environment).require_token(ROOT_TOKEN)

    def ctl(self, *words, secret=ROOT_TOKEN, **more):
        return super().ctl(*words, environment={"CHRONOS_TOKEN": secret}, **more)

    def create(self, name, days, **fields):
        return self.node.post("/api/v1/tokens", {"name": name, "role": "editor", **({"expires_in": f"{days}d"} if days else {}), **fields})

    def used(self, name, days, **fields):
        secret = self.create(name, days, **fields).json["token"]
        self.assertEqual(self.write(secret).status // 100, 2)
        return secret

    def write(self, secret):
        """A change, so that apply checks the secret too."""
        return self.node.post("/api/v1/jobs", {"name": f"a-{self.node.status()['applied_index']}", "schedule": "@manually", "command": "true",
                                               "tags": {"team": "a"}}, headers=bearer(secret))

    def renew(self, name, **body):
        return self.node.post(f"/api/v1/tokens/{name}/renew", body or None)

    def skip(self, seconds):
        """The leader then has looked for problems and for old tokens."""
        self.node.clock.set(self.node.clock.now() + seconds)
        self.node.clock.step(70)

    def warned(self):
        return [one["subject"] for one in self.node.get("/api/v1/problems?limit=1000").json["problems"] if one["kind"] == "token"]

    def follow(self, advice):
        return self.out(*re.search(r"chronosctl (token renew [-\w ]+)", advice)[1].split()).strip()


class Renewal(TokenCase):
    def test_the_warning_and_its_advice(self):
        hook = self.enterContext(Receiver())
        self.out("notifier", "set", "ops", "--webhook", hook.url, "--on", "recommended")
        old = self.used("ci", 30)
        self.used("short", 29)
        self.used("endless", 0)
        self.create("unused", 30)
        self.skip(16 * DAY - HOUR)
        self.assertEqual(self.warned(), [])
        self.skip(HOUR)
        self.assertEqual(self.warned(), ["token ci"])
        wait_for(lambda: b"token ci needs renewal" in b"".join(one[3] for one in hook.received), "the message")
        end = self.node.get("/api/v1/tokens/ci").json["expires_at"]
        self.assertEqual(self.node.metric('chronos_token_expiry_time_seconds{token="ci"}'), int(instant(end)))

        new = self.follow(self.out("status"))
        self.skip(0)
        self.assertEqual((self.warned(), self.write(old).status, self.write(new).status), ([], 201, 201))
        self.assertEqual(self.node.get("/api/v1/session", headers=bearer(old)).json["expires_at"], end)

    def test_a_dismissal_lasts_for_one_lifetime(self):
        self.used("ci", 30)
        self.skip(20 * DAY)
        self.out("problem", "dismiss", self.out("problem", "list", "-o", "name").strip(), "--comment", "later")
        self.skip(20 * DAY)
        self.assertEqual((self.warned(), self.renew("ci").status), ([], 200))
        self.skip(0)
        self.skip(20 * DAY)
        self.assertEqual(len(self.warned()), 1)

    def test_more_tokens_than_problems(self):
        for i in range(103):
            self.node.get("/api/v1/session", headers=bearer(self.create(f"t{i}", 140 - i // 10).json["token"]))
        self.skip(129 * DAY)
        self.assertEqual(len(self.warned()), 100)
        self.assertLess({"token t102", "at least one more token"}, set(self.warned()))

    def test_the_caller_and_the_log_learn_of_the_end(self):
        old = self.used("ci", 1)
        self.skip(DAY)
        self.assertEqual({self.write(old).json["cause"] for _ in range(20)}, {"token_expired"})
        self.assertRegex(self.node.log(), r"a request was refused.*principal\W+ci\b")
        said = self.err("job", "list", secret=old, code=REFUSED)
        self.assertIn('"ci" expired on 2035-01-02', said)
        self.assertEqual(self.write(self.follow(said)).status, 201)
        self.assertEqual(self.write(old).json["cause"], "token_renewed")
        self.assertEqual(self.write(self.follow(self.err("token", "create", "ci", "--role", "editor", code=REFUSED))).status, 201)

    def test_the_rights_stay_and_no_digest_shows(self):
        scope = {"role": "editor", "tags": {"team": "a"}, "name_prefix": "a-"}
        secrets = [self.used("ci", 90, **scope)]
        self.problem(self.node.post("/api/v1/tokens/ci/renew", headers=bearer(secrets[0])), 403, "FORBIDDEN")
        for overlap in ("soon", "-1h", "366d", 5):
            self.assertEqual(self.renew("ci", overlap=overlap).status, 422)
        self.problem(self.renew("root"), 409, "CONFLICT", "auth.tokens_file")

        answers = [self.renew("ci", overlap="1h").json, self.renew("ci").json]
        self.assertEqual(answers[1]["warning_details"][0]["code"], "ends_overlap")
        secrets += [answer.pop("token") for answer in answers]
        session = self.node.get("/api/v1/session", headers=bearer(secrets[-1])).json
        self.assertEqual({key: session[key] for key in scope}, scope)
        shown = json.dumps([answers, self.node.get("/api/v1/audit").json]) + self.node.log()
        for secret in secrets:
            self.assertNotIn(secret, shown)
            self.assertNotIn(hashlib.sha256(secret.encode()).hexdigest(), shown)

    def test_save_overwrites_only_a_token_and_only_after_a_success(self):
        path = self.node.work / "ci.token"
        self.out("token", "create", "ci", "--role", "editor", "--save", path)
        path.chmod(0o640)
        old = path.read_text()
        self.err("token", "renew", "typo", code=NOT_FOUND)
        self.out("token", "create", "other", "--role", "viewer")
        self.assertIn("another token", self.err("token", "renew", "other", "--save", path, code=REFUSED))
        self.err("token", "renew", "ci", "--overlap", "999d", "--save", path, code=REFUSED)
        self.err("token", "renew", "ci", "--save", self.file("env", f"TOKEN={old}"), code=REFUSED)
        self.assertEqual((path.read_text(), self.write(old.strip()).status), (old, 201))
        self.assertIn("The old secret has ended", self.out("token", "renew", "ci", "--save", path))
        self.assertEqual((self.write(path.read_text().strip()).status, path.stat().st_mode & 0o777), (201, 0o640))
        self.out("token", "renew", "ci")
        self.out("token", "renew", "ci", "--save", path)  # over a secret that has ended

    def test_a_new_token_takes_the_name_of_a_renewable_token(self):
        old = self.used("ci", 30)
        self.skip(31 * DAY - HOUR)
        self.assertEqual(self.create("ci", 2).status, 409)
        self.skip(HOUR)
        self.assertEqual(self.node.post("/api/v1/tokens?dry_run=true", {"name": "ci", "role": "viewer"}).status, 200)
        self.assertEqual(self.write(old).json["cause"], "token_expired")
        self.assertEqual(self.create("ci", 2).json["version"], 1)
        self.assertNotIn("cause", self.write(old).json)

    def test_random_lives_follow_the_manual(self):
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", 4))):
            with self.subTest(seed=seed):
                self.play(random.Random(seed), f"seed-{seed}")

    def play(self, chance, name):
        ends, end, days, is_used, is_revoked = {}, 0, 0, False, False  # `ends` has each secret; the newest is last

        def gets_warning():
            return days >= 30 and is_used and not is_revoked

        def is_kept():
            return self.node.clock.now() < end + (30 if gets_warning() else 1) * DAY

        for step in chance.choices(("create", "renew", "use", "revoke", "restart"), (6, 6, 8, 1, 1), k=40):
            now = self.node.clock.now()
            if step == "create":
                wanted = chance.choice((2, 30))
                answer = self.create(name, wanted)
                self.assertEqual(answer.status, 201 if now >= end + DAY else 409)
                if answer.status == 201:
                    days, end, is_used, is_revoked = wanted, now + wanted * DAY, False, False
                    ends[answer.json["token"]] = end
            elif step == "renew":
                overlap = chance.choice((0, 1, 60))
                answer = self.renew(name, overlap=f"{overlap}d")
                self.assertEqual(answer.status, 404 if not is_kept() else 409 if is_revoked else 200)
                if answer.status == 200:
                    ends = {**dict.fromkeys(ends, 0), list(ends)[-1]: min(end, now + overlap * DAY)}
                    end = ends[answer.json["token"]] = now + days * DAY
                    self.assertEqual(round(instant(answer.json["expires_at"]) - instant(answer.json["renewed_at"]), 3), days * DAY)
            elif step == "use":
                for secret in list(ends)[-3:]:
                    self.assertEqual(self.write(secret).status, 201 if now < ends[secret] else 401)
                is_used |= now < end
            elif step == "revoke":
                self.node.delete(f"/api/v1/tokens/{name}")
                ends, end, is_revoked = dict.fromkeys(ends, 0), min(end, now), True
            else:
                self.node.stop()
                self.node.start()

            self.skip(chance.choice((0, 0, 1, 2, 15, 30)) * DAY)
            is_due = gets_warning() and is_kept() and self.node.clock.now() >= end - 14 * DAY
            self.assertEqual(f"token {name}" in self.warned(), is_due)
            self.assertEqual(self.node.get(f"/api/v1/tokens/{name}").json.get("needs_renewal", False), is_due)


if __name__ == "__main__":
    unittest.main()
