# ctest: tier=ci
"""What a command gets on each placement: `strict`, `env_file` and the variables of its run. Also the log line of a failure."""
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.harness import Receiver
from support.world_cases.commands import ASSIGNED, PLACES

HOUR_S = 3600


class Commands(CtlCase):
    def new_node(self):
        return Node(listens())

    def setUp(self):
        super().setUp()
        self.fleet = self.enterContext(Fleet(self.node))
        self.fleet.add("web-1")
        self.folder = self.fleet.folder

    def create(self, name, **fields):
        schedule = {} if "depends_on" in fields else {"schedule": "@manually"}
        return self.node.create(**{"name": name, "retry_policy": {"max_attempts": 1}, **schedule, **fields})

    def run_once(self, name, **fields):
        self.create(name, **fields)
        return self.fleet.run(name)

    def note(self, text):
        return f'echo "{text}" >>{self.folder}/$CHRONOS_JOB_NAME'

    def notes(self, name):
        return (self.folder / name).read_text().splitlines()

    def test_strict_and_env_file_on_each_placement(self):
        (self.folder / ".env").write_text("A=file\nB=file\nC=$B/c\n")
        command = f'{self.note("$A $B $C")}\n(exit 3) | cat\n{self.note("too far")}'
        for name, place in PLACES.items():
            self.create(name, schedule="@hourly", command=command, cwd=str(self.folder), env_file=".env", env={"A": "job"}, **place)
        self.node.clock.step(HOUR_S / 2)
        for name in PLACES:
            with self.subTest(name):
                self.assertEqual(self.notes(name), ["job file file/c"])
                self.assertEqual([run["status"] for run in self.node.executions(name)], ["failed"])
                self.assertEqual(self.node.log().count(f"run failed job={name} "), 1)

    def test_options_that_cannot_work_are_refused(self):
        for config, words in (({"command": "true", "env_file": ".env"}, "absolute path"),
                              ({"command": "true", "env_file": "~/.env", "cwd": "/srv"}, "absolute path"),
                              ({"command": "true", "env_file": "/${param:a}", "params": {"a": {"default": "a"}}}, "env_file"),
                              ({"command": "true", "env_file_secrets": ["A"]}, "needs env_file")):
            response = self.node.post("/api/v1/jobs", {"name": "job", "schedule": "@manually", "executor": "shell", **config})
            self.assertEqual(response.status, 422, config)
            self.assertIn(words, response.body.decode())

    def test_secrets_of_env_file_are_masked(self):
        file = self.folder / ".env"
        file.write_text("API_TOKEN=first-word\nDATABASE_URL=postgres://app:second-word@db/app\nLICENCE=third-word\nSTAGE=production\n")
        for name in "node", "host":
            run = self.run_once(name, command="echo $API_TOKEN second-word $LICENCE $STAGE", env_file=str(file),
                                env_file_secrets=["LICENCE"], **PLACES[name])
            self.assertEqual(run["output"], "******** ******** ******** production\n")

    def run_with_file(self, name, text, command="echo started", **fields):
        (self.folder / ".env").write_text(text)
        return self.run_once(name, command=command, env_file=str(self.folder / ".env"), **fields)

    def test_short_names_and_connection_strings_are_masked(self):
        secret, plain = ["SSHPASS", "DBPASS", "PGPASS", "MYSQLPASS", "DBPWD", "dbpass_2"], ["BYPASS", "OLDPWD", "PGPASSFILE", "SSH_ASKPASS"]
        text = "".join(f"{name}=a-{name}-z\n" for name in secret + plain) + "GO=u:first-word@tcp(h)/d\nDB=postgres://u:p%40ss%2Fw%2frd@h/d"
        run = self.run_with_file("job", text, "echo first-word p@ss/w/rd " + " ".join(f"a-{name}-z" for name in secret + plain))
        self.assertEqual(run["output"].split(), ["********"] * 8 + [f"a-{name}-z" for name in plain])

    def test_the_urls_of_services_are_masked_and_settings_are_not(self):
        chats = ["https://discord.com/api/webhooks/1/invented", "https://api.telegram.org/bot1:invented/sendMessage", "https://chat.example.org/hooks/" + "a1" * 13]
        urls = [*chats, "https://ntfy.sh/invented", "https://discord.com/channels/1"]
        text = "".join(f"U{number}={url}\n" for number, url in enumerate(urls)) + "SESSION_DRIVER=database"
        run = self.run_with_file("job", text, "echo $U0 $U1 $U2 $U3 $U4 $SESSION_DRIVER")
        self.assertEqual(run["output"].split(), ["********"] * 4 + [urls[4], "database"])

        job = self.node.create(name="shown", schedule="@manually", command="true", env={f"U{number}": url for number, url in enumerate(urls)})
        self.assertEqual([url for url in urls if url not in job["config"]["env"].values()], chats)

    def test_a_misspelled_secret_prevents_the_start(self):
        run = self.run_with_file("job", "LICENCE=first-word", env_file_secrets=["LICENSE"])
        self.assertIn("does not set LICENSE", run["error"])
        self.assertFalse(run["output"])

    def test_an_unknown_variable_is_named_unless_it_may_be_in_a_password(self):
        cases = {"A=$WORD/x": True, "A=db://${WORD}@h": True, "A=db://u:$WORD@h": False, "A=pa$WORD": False, "DBPASS=$WORD": False, "B=$WORD": False}
        for number, (line, is_named) in enumerate(cases.items()):
            error = self.run_with_file(f"job-{number}", line, env_file_secrets=["B"])["error"]
            self.assertIn("uses WORD," if is_named else "uses a variable,", error)

    def test_an_unusable_env_file_fails_the_run(self):
        (self.folder / "damaged").write_text("A=1\nB\n")
        (self.folder / "link").symlink_to(f"{self.node.data_dir}/own")
        (self.folder / "link").write_text("A=1\n")
        for name, words in ("missing", "No such file"), ("damaged", "damaged: line 2: "), ("link", "belongs to the node"):
            self.assertIn(words, self.run_once(name, command="true", env_file=str(self.folder / name))["error"])

    def test_date_and_last_success_on_each_placement(self):
        command = self.note("$CHRONOS_TIMEZONE $CHRONOS_SCHEDULED_DATE ${TZ-none} ${CHRONOS_LAST_SUCCESS_TIME-none}")
        command += "; [ $CHRONOS_SCHEDULED_TIME != 2035-01-01T00:50:00.000Z ]"
        for name, place in PLACES.items():
            self.create(name, schedule="*/10 * * * *", timezone="Atlantic/Cape_Verde", command=command, **place)
        self.node.clock.step(20 * 60)
        self.fleet.agents["web-1"].stop()
        self.fleet.agents["web-1"].start()
        self.node.clock.step(20 * 60)

        expected = ["2034-12-31 none none", "2034-12-31 none 2035-01-01T00:40:00.000Z",
                    "2035-01-01 none 2035-01-01T00:40:00.000Z", "2035-01-01 none 2035-01-01T01:00:00.000Z"]
        for name in PLACES:
            self.assertEqual(self.notes(name), [f"Atlantic/Cape_Verde {line}" for line in expected], name)

    def test_a_backfill_gets_no_later_success(self):
        self.create("job", schedule="@daily", command=self.note("$CHRONOS_SCHEDULED_DATE ${CHRONOS_LAST_SUCCESS_TIME-none}"))
        self.fleet.run("job")
        self.ctl("job", "backfill", "job", "--since", "2034-12-29 00:00", "--until", "2034-12-30 01:00")
        self.node.clock.step(60)
        self.assertEqual(self.notes("job"), ["2035-01-01 none", "2034-12-29 none", "2034-12-30 2034-12-29T00:00:00.000Z"])

    def test_each_value_of_a_parameter_has_its_own_last_success(self):
        self.create("job", params={"region": {"default": "eu"}}, command=self.note("${CHRONOS_LAST_SUCCESS_TIME-none}"))
        times = []
        for region in "eu", "us", "eu", "us":
            times.append(self.node.ended(self.node.trigger("job", params={"region": region})["id"])["scheduled_time"])
            self.node.clock.step(1)
        self.assertEqual(self.notes("job"), ["none", "none", *times[:2]])

    def test_env_overrides_these_variables(self):
        run = self.run_once("job", command="env | grep TIMEZONE", env={"CHRONOS_TIMEZONE": "mine"})
        self.assertEqual(run["output"], "CHRONOS_TIMEZONE=mine\n")

    def test_handlers_get_the_failed_step_and_the_date_of_the_pipeline(self):
        command = self.note("${CHRONOS_FAILED_STEP-none} ${CHRONOS_FAILED_EXIT_CODE-none} $CHRONOS_SCHEDULED_DATE")
        for name, place in ASSIGNED.items():
            with self.subTest(name):
                self.create(name, command="exit 7", timezone="America/Lima", **place)
                self.create(f"{name}-load", command="true", depends_on=[name])
                self.create(f"{name}-handler", command=command, depends_on=[{"job": name, "on": "failed"}], **place)
                self.create(f"{name}-cleanup", command=command, depends_on=[{"job": f"{name}-load", "on": "always"}], timezone="Asia/Tokyo")
                self.node.trigger(name)
                self.node.clock.step(5)
                self.node.patch(f"/api/v1/jobs/{name}", {"command": "true"})
                self.node.trigger(name)
                self.node.clock.step(5)
                self.assertEqual(self.notes(f"{name}-handler"), [f"{name} 7 2034-12-31"])
                self.assertEqual(self.notes(f"{name}-cleanup"), [f"{name} 7 2035-01-01", "none none 2035-01-01"])

    def test_a_timeout_without_output_names_buffering(self):
        self.assertIn("PYTHONUNBUFFERED", self.run_once("silent", command="sleep 60", timeout="1s")["error"])
        self.assertNotIn("buffer", self.run_once("talks", command="echo a; sleep 60", timeout="1s")["error"])

    def test_the_log_has_final_failures_up_to_a_limit(self):
        self.run_once("retried", command="exit 3", retry_policy={"max_attempts": 3, "initial_interval": "1s"})
        self.assertEqual(self.node.log().count("run failed"), 1)
        self.create("job", command="false")
        for _ in range(62):
            self.fleet.run("job")
        self.assertEqual(self.node.log().count("run failed"), 60)
        self.node.clock.step(60)
        self.fleet.run("job")
        self.assertRegex(self.node.log(), "run failed job=job .* exit_code=1 .* suppressed=3")

    def test_a_webhook_encodes_its_query_and_warns_of_a_lost_post(self):
        def respond(path, _):
            return (int(path[1:]), {"Location": "/target"}, b"") if path[1:].isdigit() else (200, {}, b"ok")

        with Receiver(respond) as receiver:
            self.run_once("query", webhook=receiver.url + "/load?city=München&a=%20")
            self.assertEqual(receiver.received[0][1], "/load?city=M%C3%BCnchen&a=%20")
            for status in 301, 302, 303, 307:
                run = self.run_once(f"moved-{status}", webhook=f"{receiver.url}/{status}", body="a", follow_redirects=True)
                self.assertEqual((run["status"], "GET" in run.get("warning", "")), ("success", status < 303))


class LimitedReferences(CtlCase):
    def new_node(self):
        return Node("secrets: {references: [TOKEN]}\n")

    def test_env_file_must_be_listed(self):
        file = self.node.work / ".env"
        file.write_text("A=1\n")
        job = self.node.create(name="job", schedule="@manually", command="true", env_file=str(file))
        self.assertEqual([warning["code"] for warning in job["warning_details"]], ["reference_not_allowed"])
        self.assertIn("secrets.references", self.node.ended(self.node.trigger("job")["id"])["error"])


if __name__ == "__main__":
    unittest.main()
