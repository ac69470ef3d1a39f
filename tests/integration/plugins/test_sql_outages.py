# ctest: tier=ci once
# ctest: tier=long part=faults full -- -k minute
# may skip: in `long faults`
"""A statement never runs beside an earlier attempt: behind two pools, after a crash of the node, and through an outage of the network."""
import os
import socket
import subprocess
import sys
import time
import unittest

from support.harness import Node, TestCase, wait_for
from support.members import free_port
from support.postgres import PASSWORD, PgBouncer, Postgres

IS_FULL = os.environ.get("CHRONOS_TEST_SCALE") == "full"
CONFIG = "executors: {sql: {}}\nscheduler: {grace: %s}\nserver: {shutdown_timeout: 1s}\n"
RETRIES = {"max_attempts": 3, "initial_interval": "1s"}
# Sequences keep their counts through a rollback.
SLOW = """DO $$ BEGIN
    PERFORM nextval('tries');
    IF NOT pg_try_advisory_xact_lock(1) THEN PERFORM nextval('overlaps_seen'); END IF;
    PERFORM pg_sleep(1000);
END $$"""
HAPROXY = """defaults
    mode tcp
    timeout connect 1m
    timeout client {silence}
    timeout server {silence}
listen pools
    bind 127.0.0.1:{port}
    balance {balance}
    server first 127.0.0.1:{first} {limit}
    server second 127.0.0.1:{second}
"""


def listens(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


class Outages(TestCase):
    def setUp(self):
        self.database = self.enterContext(Postgres())
        self.database.ask("CREATE SEQUENCE tries; CREATE SEQUENCE overlaps_seen; CREATE TABLE invoices (number bigint)")
        self.addCleanup(self.database.ask, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")

    def count(self, sequence):
        return int(self.database.ask(f"SELECT CASE WHEN is_called THEN last_value ELSE 0 END FROM {sequence}"))

    def sleepers(self):
        return int(self.database.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))

    def two_pools(self, balance, limit="", silence="1h"):
        """Returns the URL of a load balancer before them."""
        first, second = (self.enterContext(PgBouncer(self.database)).port for _ in range(2))
        port, file = free_port("127.0.0.1"), self.database.work / "haproxy.cfg"
        file.write_text(HAPROXY.format(port=port, balance=balance, first=first, second=second, limit=limit, silence=silence))
        balancer = self.enterContext(subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", file]))
        self.addCleanup(balancer.terminate)
        wait_for(lambda: listens(port), "HAProxy")
        return f"postgresql://owner@127.0.0.1:{port}/postgres"

    def pools_that_lose_each_cancel(self):
        """The first pool has the statement, so each further connection reaches the second."""
        return self.two_pools("first", "maxconn 1")

    def start(self, url, grace, statement=SLOW, **fields):
        self.node = self.enterContext(Node(CONFIG % grace, environment={"DATABASE_PASSWORD": PASSWORD}))
        config = {"url": url, "password": "${env:DATABASE_PASSWORD}", "statement": statement}
        self.node.create(name="slow", schedule="@manually", executor="sql", config=config, retry_policy=RETRIES, **fields)
        run = self.node.trigger("slow")["id"]
        wait_for(lambda: self.count("tries") > 0, "the statement")
        return run

    def test_a_cancel_finds_the_right_pool(self):
        run = self.ended(self.start(self.two_pools("roundrobin"), "1h", timeout="3s"))
        self.assertEqual((run["status"], len(run["attempts"]), run["error"]), ("timeout", 3, "timed out after 3s (timeout of the job)"))
        self.assertEqual((self.count("overlaps_seen"), self.sleepers()), (0, 0))

    def ended(self, run):
        return self.node.ended(run)

    def assert_unconfirmed(self, run, status):
        self.assertEqual((run["status"], len(run["attempts"]), self.count("tries")), (status, 1, 1), run)
        self.assertIn("the statement may still be running", run["error"])

    def test_an_unconfirmed_timeout_is_not_retried(self):
        run = self.ended(self.start(self.pools_that_lose_each_cancel(), "1s", timeout="5s"))
        self.assert_unconfirmed(run, "timeout")
        self.assertIn("timed out after 5s", run["error"])

    def test_an_unconfirmed_cancel_says_so(self):
        run = self.start(self.pools_that_lose_each_cancel(), "1s")
        self.node.post(f"/api/v1/executions/{run}/cancel")
        self.assert_unconfirmed(self.ended(run), "cancelled")

    def test_an_unconfirmed_statement_is_not_repeated_after_a_restart(self):
        run = self.start(self.pools_that_lose_each_cancel(), "1s")
        self.node.stop()
        self.node.start()
        self.assert_unconfirmed(self.ended(run), "lost")

    def assert_in_doubt(self, run):
        self.assertEqual((run["status"], len(run["attempts"]), self.count("tries")), ("lost", 1, 1), run)
        self.assertIn("may have taken effect or still be running, so the run is not retried", run["error"])
        self.assertEqual([problem["job_name"] for problem in self.node.get("/api/v1/problems").json["problems"]], ["slow"])

    def test_a_statement_whose_connection_is_cut_is_not_repeated(self):
        self.assert_in_doubt(self.ended(self.start(self.two_pools("first", silence="2s"), "1s", on_node_loss="retry")))

    def test_a_statement_that_the_pool_gives_up_is_not_repeated(self):
        pool = self.enterContext(PgBouncer(self.database, "query_timeout = 2"))
        self.assert_in_doubt(self.ended(self.start(pool.url, "1s")))

    def test_a_statement_whose_session_is_ended_is_not_repeated(self):
        run = self.start(self.database.url, "1s")
        wait_for(self.sleepers, "the statement to sleep")
        self.database.ask("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
        self.assert_in_doubt(self.ended(run))

    def test_only_a_text_that_has_committed_nothing_is_retried(self):
        insert, fail = "INSERT INTO invoices VALUES (1)", "PERFORM 1 / 0"
        self.database.ask(f"CREATE PROCEDURE commits() LANGUAGE plpgsql AS $$ BEGIN {insert}; COMMIT; {fail}; END $$;"
                          f"CREATE PROCEDURE fails() LANGUAGE plpgsql AS $$ BEGIN {insert}; {fail}; END $$")
        commits = [f"BEGIN; {insert}; COMMIT; SELECT 1 / 0", f"BEGIN; {insert}; END; SELECT 1 / 0", "CALL commits()",
                   f"DO $$ BEGIN {insert}; COMMIT; {fail}; END $$"]
        others = [f"{insert}; SELECT 1 / 0", f"BEGIN; {insert}; SELECT 1 / 0; COMMIT", f"BEGIN; {insert}; ROLLBACK; SELECT 1 / 0", "CALL fails()",
                  f"DO $$ BEGIN {insert}; {fail}; END $$"]
        urls = {"direct": self.database.url, "pool": self.enterContext(PgBouncer(self.database)).url}
        node = self.enterContext(Node(CONFIG % "1s", environment={"DATABASE_PASSWORD": PASSWORD}))
        for name, url in urls.items():
            for number, statement in enumerate(commits + others):
                with self.subTest(name, statement=statement):
                    self.database.ask("TRUNCATE invoices")
                    node.create(name=f"{name}-{number}", schedule="@manually", executor="sql",
                                config={"url": url, "password": "${env:DATABASE_PASSWORD}", "statement": statement},
                                retry_policy={"max_attempts": 2, "initial_interval": "1s"})
                    run = node.ended(node.trigger(f"{name}-{number}")["id"])
                    seen = run["status"], len(run["attempts"]), self.database.ask("SELECT count(*) FROM invoices"), "not retried" in run["error"]
                    self.assertEqual(seen, ("failed", 1, "1", True) if statement in commits else ("failed", 2, "0", False), run["error"])

    def test_a_crash_of_the_node_ends_its_statement(self):
        self.start(self.database.url, "1s")
        self.node.kill9()
        wait_for(lambda: self.sleepers() == 0, "the server to end the statement")

    def test_a_pool_gets_no_setting(self):
        pool = self.enterContext(PgBouncer(self.database))
        statement = "SELECT nextval('tries'), current_setting('client_connection_check_interval') AS checks"
        self.assertIn("1,0", self.ended(self.start(pool.url, "1s", statement))["output"])

    @unittest.skipUnless(IS_FULL, "in `long faults`")
    def test_a_connection_survives_a_minute_without_network(self):
        """The outage begins just before the first probe, when the connection has been silent for longest."""
        run = self.start(self.database.url, "1s", "INSERT INTO invoices SELECT number FROM nextval('tries') number, pg_sleep(100 + 0 * number)")
        rule = f"tcp dport {self.database.port} counter drop; tcp sport {self.database.port} drop"
        time.sleep(28)
        subprocess.run(["nft", f"table ip outage {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}"], check=True)
        time.sleep(60)
        self.assertNotIn("packets 0 ", subprocess.check_output(["nft", "list table ip outage"], text=True))
        subprocess.run(["nft", "delete table ip outage"], check=True)

        ended = self.ended(run)
        self.assertEqual((ended["status"], len(ended["attempts"]), self.database.ask("SELECT count(*) FROM invoices")), ("success", 1, "1"))


if __name__ == "__main__":
    if IS_FULL and "IN_NAMESPACE" not in os.environ:  # the rules of nft stay in a network of this test
        os.execvp("unshare", ["unshare", "--net", "sh", "-c", 'ip link set lo up && IN_NAMESPACE=1 exec "$@"', "sh", sys.executable, "-B", *sys.argv])
    unittest.main()
