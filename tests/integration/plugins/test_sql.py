# ctest: tier=ci once timeout=300
"""Jobs that run statements on a real PostgreSQL server."""
import json
import re
import unittest

from support.harness import TestCase, wait_for
from support.members import free_port
from support.names import NAME, NodeWithNames, has_names, silent
from support.postgres import PASSWORD, PgBouncer, Postgres
from support.values import NASTY, Steps

CONFIG = "executors: {sql: {}}\n"
RUN = "current_setting('chronos.execution_id')"


class SqlTest(TestCase):
    @classmethod
    def setUpClass(cls):
        cls.database = cls.enterClassContext(Postgres())
        cls.pool = cls.enterClassContext(PgBouncer(cls.database))
        cls.node = cls.enterClassContext(NodeWithNames(CONFIG, environment={
            "DATABASE_PASSWORD": PASSWORD, "SSL_CERT_FILE": f"{cls.database.work}/server.crt"}))

    def run_job(self, name, statement, **config):
        """Creates a job, runs it and returns the run and its output."""
        config = {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}", "statement": statement, **config}
        config = {name: value for name, value in config.items() if value is not None}
        self.node.create(name=name, schedule="@manually", executor="sql", config=config, retry_policy={"max_attempts": 1})
        run = self.node.ended(self.node.trigger(name)["id"])
        return run, self.node.get(f"/api/v1/executions/{run['id']}/output").body.decode()

    def test_rows_are_csv(self):
        run, output = self.run_job("rows", "SELECT 1 AS n, 'a,\"b\"' AS \"t,x\", NULL AS none, '' AS empty UNION ALL SELECT 2, 'ä', 'x', ' y'")
        self.assertEqual((run["status"], output), ("success", 'n,"t,x",none,empty\n1,"a,""b""",,""\n2,ä,x," y"\n'))

    def test_no_rows(self):
        self.assertEqual(self.run_job("no-rows", "SELECT 1 AS n WHERE false")[1], "n\n")

    def test_several_statements_are_one_transaction(self):
        run, output = self.run_job("several", "CREATE TABLE t1 (n int); INSERT INTO t1 VALUES (1), (2); SELECT count(*) FROM t1;")
        self.assertEqual((run["status"], output), ("success", "CREATE TABLE\nINSERT 0 2\ncount\n2\n"))
        run, output = self.run_job("undone", "INSERT INTO t1 VALUES (3); SELECT 1/0; INSERT INTO t1 VALUES (4)")
        self.assertEqual((run["status"], run["error"]), ("failed", "division by zero (22012)"))
        self.assertIn("ERROR:  division by zero", output)
        self.assertEqual(self.database.ask("SELECT count(*) FROM t1"), "2")

    def test_parameters_are_values(self):
        text = "'); DROP TABLE t2; --"
        self.database.ask("CREATE TABLE t2 (t text, n int)")
        run, _ = self.run_job("values", "INSERT INTO t2 VALUES ($1, $2::int + 1)", parameters=[text, "41"])
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(self.database.ask("SELECT t || n FROM t2"), text + "42")

    def test_parameters_and_outputs_of_a_run(self):
        steps, login = Steps(self.node), {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}"}
        statement = "SELECT $1::text AS t, $2::json->>'a' AS j, n, n = 1 AS first, NULL AS none FROM generate_series(1, 3) n LIMIT 1"
        config = {**login, "statement": statement, "parameters": ["${param:text}", '{"a": "${param:text}"}']}
        run = steps.run("sql", config, {"text": NASTY}, outputs=["t", "j", "n", "first"])
        self.assertEqual(run.get("outputs"), {"t": NASTY, "j": NASTY, "n": "1", "first": "true"}, run)
        self.assertEqual(steps.run("sql", {**login, "statement": "SELECT 1 AS a, 1 AS b; SELECT 2 AS b"}, outputs=["a", "b"])["outputs"], {"a": "1", "b": "2"})
        for statement, why in (("SELECT NULL AS a", "its column is NULL"), ("SELECT 1 AS a; SELECT 2 AS a WHERE false", "the result has no rows"),
                               ("SELECT 1 AS b, 2 AS c", "the result has only the columns b, c;"), ("SELECT " + "1 AS long_name, " * 20 + "2", "long_name, ...;"),
                               ("SET work_mem = 4096", "the statement returns no columns")):
            self.assertRegex(steps.run("sql", {**login, "statement": statement}, outputs=["a"])["error"], "output a is missing: .*" + re.escape(why))
        for name, text in ("statement", "SELECT '${param:text}'"), ("url", self.database.url + "${param:text}"):
            with self.assertRaisesRegex(AssertionError, f"/config/{name}"):
                steps.create("sql", {**config, name: text}, {"text": ""})

    def test_the_pointer_rows_gives_all_rows(self):
        steps, login = Steps(self.node), {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}"}

        def run(statement, **config):
            return steps.run("sql", {**login, "statement": statement, **config}, {"text": NASTY + "\x01"}, outputs={"list": "/rows"},
                             name=f"list.{len(steps.given)}")

        done = run("SELECT $1::text AS list, 9007199254740992 + n AS id, n = 1 AS first, NULL AS none FROM generate_series(1, 2) n",
                   parameters=["${param:text}"])
        self.assertEqual((json.loads(done["outputs"]["list"]), done.get("warning")),
                         ([{"list": NASTY + "\x01", "id": str(2**53 + n), "first": n == 1, "none": None} for n in (1, 2)], None))
        self.assertEqual(run("SELECT 1 AS a; SELECT 2 AS b WHERE false")["outputs"], {"list": "[]"})
        self.assertEqual(run("SELECT 1 AS a; SELECT 2 AS b; SET work_mem = 4096")["outputs"], {"list": '[{"b":"2"}]'})
        self.assertIn("the statement returns no columns", run("SET work_mem = 4096")["error"])
        self.assertIn("larger than 16 KiB", run("SELECT generate_series(1, 5000) AS n")["error"])
        self.assertIn("contains a secret", run("SELECT $1::text AS a", parameters=["${env:DATABASE_PASSWORD}"])["error"])
        with self.assertRaisesRegex(AssertionError, "/rows} for all rows"):
            steps.create("sql", {**login, "statement": "SELECT 1"}, outputs={"list": "/rows/0"})

    def test_further_rows_fail_the_run_unless_the_job_has_accepted_them(self):
        steps, rows = Steps(self.node), "SELECT generate_series(1, 4) AS"

        def run(statement, url=self.database.url, **fields):
            return steps.run("sql", {"url": url, "password": "${env:DATABASE_PASSWORD}", "statement": statement}, outputs=["a"],
                             name=f"rows.{len(steps.given)}", **fields)

        for url in self.database.url, self.pool.url:
            for statement in f"{rows} a LIMIT 1", f"SELECT 1 AS a; {rows} b", f"{rows} a; SELECT 1 AS a":
                done = run(statement, url)
                self.assertEqual((done["outputs"], done.get("warning")), ({"a": "1"}, None), statement)
            for statement in f"{rows} a", f"{rows} a; SELECT 1 AS b":
                failed = run(statement, url)
                self.assertEqual((failed["status"], failed.get("outputs")), ("failed", None), statement)
                self.assertRegex(failed["error"], "has 4 rows, but the output a holds one value.*add executor-fd56038c to accepted_warnings")
        for accepted in "executor", "executor-fd56038c":  # the id of the warning of version 0.9.0
            done = run(f"{rows} a", accepted_warnings=[accepted])
            self.assertEqual((done["status"], done["outputs"]), ("success", {"a": "1"}))
            self.assertFalse(self.node.get(f"/api/v1/jobs/{done['job_name']}/attention").json.get("run_warnings"))
        self.assertNotIn("warning", self.run_job("only-rows", f"{rows} a")[0])

    def test_a_warning_of_the_server_is_that_of_the_run(self):
        def warning_id(name, *texts):
            raised = "".join(f"RAISE WARNING '{text}';" for text in texts)
            self.assertIn(f"the server sent a WARNING: {texts[0]}", self.run_job(name, f"DO $$ BEGIN {raised} END $$")[0]["warning"])
            return self.node.get(f"/api/v1/jobs/{name}/attention").json["run_warnings"][0]["warning_id"]

        self.assertEqual(warning_id("said-1", "row 1", "a", "b"), warning_id("said-2", "row 20", "b", "row 3", "a"))
        self.assertNotEqual(warning_id("said-3", "row 1", "a", "b"), warning_id("said-4", "row 1", "a", "c"))
        for number, url in enumerate((self.database.url, self.pool.url)):
            run, _ = self.run_job(f"skipped-{number}", "SET LOCAL ROLE pg_monitor; ANALYZE pg_authid", url=url)
            self.assertEqual(run["status"], "success")
            self.assertIn("pg_authid", run["warning"])
            self.assertNotIn("warning", self.run_job(f"notice-{number}", "DROP TABLE IF EXISTS absent; COMMIT", url=url)[0])

    def test_outputs_are_checked_before_the_commit(self):
        self.database.ask("CREATE TABLE held (t text UNIQUE DEFERRABLE INITIALLY DEFERRED); CREATE PROCEDURE hold(t text, INOUT a text) "
                          "LANGUAGE plpgsql AS $$ BEGIN INSERT INTO held VALUES (t); COMMIT; END $$")
        insert, direct, pool = f"INSERT INTO held VALUES ({RUN}) RETURNING", self.database.url, self.pool.url
        undone, stays = "the transaction is rolled back", "committed, so the run is not retried"
        cases = [(url, *case) for url in (direct, pool) for case in (  # statement, parameters, error, attempts, rows
            (f"{insert} t AS a", None, None, 1, 1),
            (f"{insert} t", None, undone, 2, 0),
            (f"{insert} t; SELECT generate_series(1, 2) AS a", None, undone, 2, 0),
            (f"BEGIN; {insert} t; COMMIT; SELECT generate_series(1, 2) AS a", None, stays, 1, 1),
            (f"{insert} $1::text AS a", ["x"], None, 1, 1),
            (f"{insert} $1::text AS b", ["x"], undone, 2, 0),
            (f"BEGIN; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; {insert} t AS a; COMMIT", None, None, 1, 1),
            (f"BEGIN; {insert} t; COMMIT", None, stays, 1, 1))]
        cases += [(direct, f"BEGIN; {insert} t AS a", None, "left a transaction open", 2, 0),
                  (direct, f"{insert} t AS a; {insert} t", None, "(23505)", 2, 0),
                  (direct, f"{insert} repeat('x', 16381) AS a", None, "16 KiB together; " + undone, 2, 0),
                  (direct, f"{insert} repeat('x', 16380) AS a", None, None, 1, 1),
                  (direct, f"{insert} $1::text AS a", ["${env:DATABASE_PASSWORD}"], stays, 1, 1),
                  (direct, f"CALL hold({RUN}, 'x')", None, None, 1, 1),
                  (direct, f"CALL hold({RUN}, NULL)", None, stays, 1, 1)]
        runs = []
        Steps(self.node)
        for number, (url, statement, values, *_) in enumerate(cases):
            config = {"url": url, "password": "${env:DATABASE_PASSWORD}", "statement": statement, **({"parameters": values} if values else {})}
            self.node.create(name=f"held-{number}", schedule="@manually", executor="sql", config=config, outputs=["a"],
                             retry_policy={"max_attempts": 2, "initial_interval": "1s"})
            runs.append(self.node.trigger(f"held-{number}")["id"])
        runs = [self.node.ended(run) for run in runs]
        stored = self.database.ask("SELECT t FROM held").split()
        for run, (url, statement, _, error, attempts, rows) in zip(runs, cases):
            with self.subTest(url=url, statement=statement):
                self.assertEqual((run["status"], len(run["attempts"]), stored.count(run["id"])), ("failed" if error else "success", attempts, rows), run)
                self.assertIn(error or "", run["error"] or "")
                self.assertNotIn("WARNING", run["output"])

    def test_placeholders_in_parameters(self):
        run, output = self.run_job("filled", "SELECT $1::text, ($2::int[])[2][1], $3::text, $4::json->>'job', '{{.JobName}}'",
                                   parameters=["{{.ExecutionID}}", "{{1,2},{3,4}}", "{{.JobId}}", '{"job": "{{.JobName}}"}'])
        self.assertEqual(output.splitlines()[1], run["id"] + ",3,{{.JobId}},filled,{{.JobName}}")

    def test_references_in_parameters(self):
        self.database.ask("CREATE TABLE t3 (t text, j json)")
        run, _ = self.run_job("quoted", "INSERT INTO t3 VALUES ($1, $2)", parameters=["${env:DATABASE_PASSWORD}", '["${env:DATABASE_PASSWORD}"]'])
        self.assertEqual(run["status"], "success", run)
        self.assertEqual(self.database.ask("SELECT t, j->>0 FROM t3"), f"{PASSWORD}|{PASSWORD}")

    def test_an_error_has_no_secret(self):
        run, output = self.run_job("quoting", "SELECT $1::int", parameters=["${env:DATABASE_PASSWORD}"])
        self.assertEqual(run["error"], 'invalid input syntax for type integer: "********" (22P02)')
        self.assertNotIn(PASSWORD, output)

    def test_files_of_the_node_in_the_url(self):
        front = self.database.url + ("&" if "?" in self.database.url else "?")
        for name in ("sslkey", "sslcert", "sslrootcert", "sslcrl"):
            run, _ = self.run_job(name, "SELECT 1", url=f"{front}{name}={self.node.work}/chronos%2Eyaml")
            self.assertIn(f"url: {name}: it belongs to the node itself", run["error"])

    def test_a_variable_in_the_statement_gets_a_warning(self):
        self.node.put("/api/v1/variables/DAYS", {"value": "7"})
        for name, config in (("text", {"statement": "SELECT ${var:DAYS}"}), ("value", {"statement": "SELECT $1", "parameters": ["${var:DAYS}"]})):
            job = self.node.create(name=f"days-as-{name}", schedule="@manually", executor="sql", config={"url": self.database.url, **config})
            self.assertEqual("into parameters" in str(job.get("warnings")), name == "text", job)

    def test_the_statement_knows_its_run(self):
        run, output = self.run_job("names", "SELECT current_setting('chronos.execution_id'), current_setting('application_name')")
        self.assertEqual(output.splitlines()[1], f"{run['id']},chronos names")
        _, output = self.run_job("key", "SELECT length(current_setting('chronos.idempotency_key')) > 10 AS has_key")
        self.assertEqual(output, "has_key\nt\n")

    def test_the_statement_knows_its_period(self):
        config = {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}", "parameters": ["{{.PreviousDate}}"],
                  "statement": "SELECT $1::date, current_setting('chronos.previous_date')::date, current_setting('chronos.original_date')::date"}
        self.node.create(name="yearly", schedule="@yearly", executor="sql", config=config)
        self.node.post("/api/v1/jobs/yearly/backfill", {"from": "2020-01-01T00:00:00Z", "to": "2020-06-01T00:00:00Z"})
        [run] = wait_for(lambda: self.node.executions("yearly"), "the run of the backfill")
        self.assertEqual(self.node.ended(run["id"])["output"].splitlines()[1], "2019-01-01,2019-01-01,2020-01-01")

    def test_the_statement_knows_its_fencing_number(self):
        config = {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}", "parameters": ["{{.FencingNumber}}"],
                  "statement": "SELECT current_setting('chronos.fencing_number'), $1::bigint"}
        self.node.create(name="fenced", schedule="@manually", executor="sql", config=config, locks=["db"])
        run = self.node.ended(self.node.trigger("fenced")["id"])
        self.assertEqual(run["output"].splitlines()[1], "{0},{0}".format(run["fencing_number"]))

    def test_an_open_transaction_fails(self):
        self.database.ask("CREATE TABLE t4 (t text)")
        for number, (url, value) in enumerate(((self.database.url, "'a'"), (self.pool.url, "'a'"), (self.pool.url, RUN))):
            run, _ = self.run_job(f"open-{number}", f"BEGIN; INSERT INTO t4 VALUES ({value});", url=url)
            self.assertEqual(run["status"], "failed")
            self.assertIn("left a transaction open", run["error"])
            run, output = self.run_job(f"closed-{number}", f"BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t4 VALUES ({value}); COMMIT", url=url)
            self.assertEqual((run["status"], output), ("success", "BEGIN\nINSERT 0 1\nCOMMIT\n"))
            self.assertEqual(self.database.ask("SELECT count(*) FROM t4"), str(number + 1))

    def run_all(self, name, url, forms, times):
        """Starts all runs before it waits, so that they share the sessions of a pool."""
        for number, form in enumerate(forms):
            config = {"url": url, "password": "${env:DATABASE_PASSWORD}", **form}
            self.node.create(name=f"{name}-{number}", schedule="@manually", concurrency="allow", executor="sql", retry_policy={"max_attempts": 1},
                             outputs=config.pop("outputs", []), config=config)
        runs = [self.node.trigger(f"{name}-{number}")["id"] for _ in range(times) for number in range(len(forms))]
        return [self.node.ended(run) for run in runs]

    def test_runs_behind_a_pool_read_their_own_values(self):
        insert = f"INSERT INTO once VALUES (current_setting('chronos.idempotency_key'), {RUN})"
        self.database.ask(f"""CREATE TABLE once (key text PRIMARY KEY, run text); CREATE TABLE watched (); CREATE SEQUENCE starts;
            CREATE FUNCTION note(t text DEFAULT '') RETURNS text LANGUAGE sql AS $$ {insert} RETURNING run $$;
            CREATE FUNCTION notes() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM note(); RETURN NULL; END $$;
            CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON watched INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION notes();
            CREATE PROCEDURE batches(INOUT t text) LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('starts'); COMMIT; PERFORM note(); END $$""")
        watched = "INSERT INTO watched DEFAULT VALUES"
        forms = [{"statement": text} for text in (insert, "SELECT note()", watched, f"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; {watched}",
                                                  "COPY (SELECT note()) TO STDOUT", "BEGIN; ROLLBACK; SELECT note()", "SELECT 1; END; SELECT note()",
                                                  "CALL batches(';')", "-- at night\nDO $$ BEGIN COMMIT; PERFORM note(); END $$;")]
        forms += [{"statement": "SELECT note($1)", "parameters": [""]}, {"statement": "CALL batches($1)", "parameters": [""], "outputs": ["t"]},
                  {"statement": "SELECT note() AS a", "outputs": ["a"]}, {"statement": "COMMIT; SELECT note() AS a", "outputs": ["a"]}]
        runs = self.run_all("pooled", self.pool.url, forms, 3)
        self.assertEqual([(run["job_name"], run["error"]) for run in runs if run["status"] != "success"], [])
        self.assertEqual(sorted(self.database.ask("SELECT run FROM once WHERE key = run").split()), sorted(run["id"] for run in runs))
        self.assertEqual(self.database.ask("SELECT last_value FROM starts"), "6")  # no procedure was begun twice

    def test_other_clients_of_a_pool_read_no_values(self):
        forms = [{"statement": text} for text in ("SELECT 1", "SELECT 1/0", "SELECT 1; SELECT 2", "SELECT 1; SELECT 1/0")]
        runs = self.run_all("tidy", self.pool.url, [*forms, {"statement": "SELECT 1 AS a", "outputs": ["a"]}], 1)
        self.assertEqual([run["status"] for run in runs], ["success", "failed", "success", "failed", "success"])
        for _ in range(6):
            self.assertNotIn(self.database.ask("SELECT current_setting('chronos.execution_id', true)", self.pool.url), [run["id"] for run in runs])

    def test_a_setting_that_stays_in_a_pool_gets_a_warning(self):
        forms = [{"statement": f"SET {scope} work_mem = 4096; SELECT 1"} for scope in ("", "LOCAL")]
        runs = self.run_all("setting", self.pool.url, forms, 1) + self.run_all("own-setting", self.database.url, forms[:1], 1)
        self.assertEqual(["write SET LOCAL" in (run.get("warning") or "") for run in runs], [True, False, False])

    def test_a_pool_that_allows_no_transactions(self):
        forms = [{"statement": f"SELECT {RUN}"}, {"statement": f"SELECT 1; SELECT {RUN}"}, {"statement": f"SELECT {RUN} || $1", "parameters": [""]}]
        for run in self.run_all("statements", self.pool.url.removesuffix("postgres") + "statements", forms, 1):
            self.assertEqual((run["status"], run["output"].split()[-1]), ("success", run["id"]), run)

    def test_results_behind_a_pool(self):
        run, output = self.run_job("pool-rows", f"SELECT {RUN} AS run", url=self.pool.url)
        self.assertEqual(output, f"run\n{run['id']}\n")
        self.assertIn("(42601)", self.run_job("pool-syntax", f"SELEC {RUN}", url=self.pool.url)[0]["error"])
        self.database.ask("CREATE TABLE late (t text UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        run, _ = self.run_job("pool-commit", f"INSERT INTO late VALUES ({RUN} || $1), ({RUN} || $1)", parameters=["a"], url=self.pool.url)
        self.assertIn("(23505)", run["error"])

    def test_statements_that_need_no_transaction(self):
        self.database.ask("CREATE SCHEMA chronos; CREATE TABLE chronos.log (t text); "
                          "CREATE PROCEDURE store(t text) LANGUAGE plpgsql AS $$ BEGIN INSERT INTO chronos.log VALUES (t); COMMIT; END $$")
        for number, (url, statement) in enumerate(((self.pool.url, "VACUUM"), (self.pool.url, "VACUUM chronos.log"), (self.pool.url, "CALL store('a')"),
                                                   (self.database.url, "VACUUM chronos.log"), (self.database.url, f"CALL store({RUN})"))):
            run, output = self.run_job(f"alone-{number}", statement, url=url)
            self.assertEqual((run["status"], output), ("success", statement.split()[0] + "\n"))
        run, _ = self.run_job("not-alone", "INSERT INTO chronos.log VALUES ('b'); COMMIT; VACUUM chronos.log", url=self.pool.url)
        self.assertIn("(25001); it must be the only statement", run["error"])
        self.assertEqual(self.database.ask("SELECT count(*) FROM chronos.log WHERE t = 'b'"), "1")

    def test_notices_and_copy(self):
        _, output = self.run_job("notice", "DO $$ BEGIN RAISE NOTICE 'half done'; END $$; COPY (SELECT generate_series(1, 3)) TO STDOUT")
        self.assertEqual(output, "NOTICE:  half done\nDO\n1\n2\n3\nCOPY 3\n")
        run, _ = self.run_job("copy-in", "CREATE TEMP TABLE c (n int); COPY c FROM STDIN")
        self.assertEqual(run["status"], "failed")
        self.assertIn("a job has no input to copy", run["error"])

    def test_only_a_time_limit_is_a_timeout(self):
        self.assertEqual(self.run_job("limited", "SET statement_timeout = 1; SELECT pg_sleep(100)")[0]["status"], "timeout")
        self.assertEqual(self.run_job("by-others", "SELECT pg_cancel_backend(pg_backend_pid()), pg_sleep(100)")[0]["status"], "failed")

    def test_each_host_has_a_time_limit(self):
        good, closed = f"127.0.0.1:{self.database.port}", f"127.0.0.1:{free_port('127.0.0.1')}"
        with silent() as mute, silent(is_full=True) as full:
            url = f"postgresql://owner@{closed},127.0.0.1:{mute},127.0.0.1:{full},{good}/postgres?connect_timeout=2&target_session_attrs=read-write"
            run, output = self.run_job("failover", "SELECT current_setting('application_name')", url=url, connect_timeout="5m")
            self.assertEqual(run["status"], "success", run)
            self.assertRegex(output, f"port {mute} did not answer.*\n.*port {full} did not answer.*\n.*\nchronos failover\n")
            run, _ = self.run_job("no-answer", "SELECT 1", url=f"postgresql://owner@127.0.0.1:{mute}/postgres", connect_timeout="1s")
            self.assertEqual((run["status"], run["error"]), ("timeout", f"the server at 127.0.0.1, port {mute} did not answer within connect_timeout"))
        run, _ = self.run_job("last-reason", "SELECT 1", url=f"postgresql://nobody@{closed},{good}/postgres")
        self.assertIn("password authentication failed", run["error"])

    @unittest.skipUnless(has_names(), "needs mount namespaces and IPv6")
    def test_each_address_of_a_name_has_a_time_limit(self):
        with silent("::1", self.database.port):
            run, output = self.run_job("second", "SELECT 1", url=self.database.url.replace("127.0.0.1", NAME), connect_timeout="2s")
        self.assertEqual(run["status"], "success", run)
        self.assertIn(f"{NAME} (::1)", output)

    def test_the_authorities_of_the_system(self):
        for number, settings in enumerate(("sslmode=verify-full", "sslrootcert=system")):
            _, output = self.run_job(f"trusted-{number}", "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()", url=f"{self.database.url}?{settings}")
            self.assertEqual(output, "ssl\nt\n")
        run, _ = self.run_job("other-name", "SELECT 1", url=self.database.url.replace("127.0.0.1", "localhost") + "?sslrootcert=system")
        self.assertIn("does not match host name", run["error"])
        run, _ = self.run_job("any-name", "SELECT 1", url=f"{self.database.url}?sslmode=verify-ca")
        self.assertIn("sslrootcert in url names the certificate", run["error"])

    def test_many_rows(self):
        run, output = self.run_job("many", "SELECT repeat('x', 100) AS x FROM generate_series(1, 300000)")
        self.assertEqual((run["status"], output[:5]), ("success", "x\nxxx"))
        self.assertEqual(run["output_bytes"], 2 + 300000 * 101)

    def test_errors_say_what_is_wrong(self):
        wrong = f"postgresql://nobody@127.0.0.1:{self.database.port}/postgres"
        self.assertIn("password authentication failed", self.run_job("password", "SELECT 1", url=wrong)[0]["error"])
        self.assertIn("set password in the job", self.run_job("no-password", "SELECT 1", password=None)[0]["error"])
        self.assertNotIn("password file", self.node.log())
        self.assertIn("Connection refused", self.run_job("closed", "SELECT 1", url="postgresql://owner@127.0.0.1:1/postgres")[0]["error"])
        self.assertEqual(self.run_job("table", "SELECT * FROM missing")[0]["error"], 'relation "missing" does not exist (42P01)')

    def test_cancel_ends_the_statement(self):
        config = {"url": self.database.url, "password": "${env:DATABASE_PASSWORD}", "statement": "SELECT pg_sleep(1000)"}
        self.node.create(name="slow", schedule="@manually", executor="sql", config=config)
        run = self.node.trigger("slow")["id"]
        running = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'chronos slow' AND query LIKE '%sleep%' AND state = 'active'"
        wait_for(lambda: self.database.ask(running) == "1", "the statement to run")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assertEqual(self.node.ended(run)["status"], "cancelled")
        self.assertEqual(self.database.ask(running), "0")

    def test_a_lost_connection_leaves_the_end_open(self):
        ended, _ = self.run_job("ended", "SELECT pg_terminate_backend(pg_backend_pid())")
        self.assertEqual((ended["status"], ended["error"]), ("lost", "terminating connection due to administrator command (57P01); "
                                                                     "the statement may have taken effect or still be running, so the run is not retried"))

    def test_refused_jobs(self):
        for config, contains in (({"url": "host=db password=secret", "statement": "SELECT 1"}, "write an address such as postgresql://"),
                                 ({"url": "postgresql:///name", "statement": "SELECT 1"}, "has no host"),
                                 ({"url": "postgresql://db/name", "statement": "SELECT 1"}, "names no user"),
                                 ({"url": "postgresql://me@db/name?passfile=/etc/x", "statement": "SELECT 1"}, "passfile"),
                                 ({"url": "postgresql://me@db/name?sslmod=x", "statement": "SELECT 1"}, "check the names after the question mark"),
                                 ({"url": "postgresql://me@db/name", "statement": " ;\n"}, "is empty"),
                                 ({"url": "postgresql://me@db/name"}, "statement")):
            answer = self.node.post("/api/v1/jobs", {"name": "refused", "schedule": "@manually", "executor": "sql", "config": config})
            self.problem(answer, 422, "INVALID", contains)

    def test_the_user_is_no_secret(self):
        run, _ = self.run_job("stranger", "SELECT 1", url=self.database.url.replace("owner@", "stranger@"))
        self.assertIn('"stranger"', run["error"])

    def test_a_password_with_signs_in_the_url(self):
        for name, password, warnings in (("at", "p@ss/word99", 1), ("hash", "p#ss?word99", 0)):
            job = self.node.create(name=name, schedule="@manually", sql="SELECT 1", url=f"postgresql://me:{password}@localhost/db?application_name=a@b")
            self.assertEqual(job["config"]["url"], "postgresql://********@localhost/db?application_name=a@b")
            self.assertEqual(str(job.get("warnings")).count("write @ as %40"), warnings, job)
            self.assertNotIn("word99", str(job))

    def test_a_masked_url_can_be_saved_again(self):
        for name, url in (("again", "postgresql://me:secret@localhost/a@b"), ("again-hash", "postgresql://me:se#cret@localhost/a")):
            job = self.node.create(name=name, schedule="@manually", sql="SELECT 1", url=url)
            answer = self.node.put(f"/api/v1/jobs/{name}", {"name": name, "schedule": "@manually", "sql": "SELECT 2", "url": job["config"]["url"]})
            self.assertEqual(answer.status, 200, answer)
        moved = {"name": "again-hash", "schedule": "@manually", "sql": "SELECT 2", "url": "postgresql://********@127.0.0.2/a"}
        self.problem(self.node.put("/api/v1/jobs/again-hash", moved), 422, "INVALID", "another scheme, host or port")

    def test_the_user_belongs_into_the_url(self):
        answer = self.node.post("/api/v1/jobs", {"name": "user", "schedule": "@manually", "sql": "SELECT 1", "url": self.database.url, "user": "me"})
        self.problem(answer, 422, "INVALID", "write the user into")

    def test_short_form_and_masks(self):
        job = self.node.create(name="short", schedule="@manually", sql="SELECT 1 AS one", url=self.database.url.replace("owner@", "owner:secret@"))
        self.assertEqual((job["executor"], job["config"]["statement"]), ("sql", "SELECT 1 AS one"))
        self.assertNotIn("secret", str(job))


if __name__ == "__main__":
    unittest.main()
