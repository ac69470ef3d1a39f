# ctest: tier=long part=scale once release timeout=3600
"""The monthly bill on three nodes and a real PostgreSQL: each customer gets one bill, and finance one right total.

The leader changes twice: while it creates the items, and in the middle of the work. Twenty customers fail, nineteen are retried, and one
is skipped. No table has a unique key, so a doubled statement shows. TEST_CUSTOMERS sets the size, by default 10,000."""
import os
import unittest

from support.harness import BUILD, Node, TestCase, wait_for
from support.members import Cluster
from support.postgres import PASSWORD, Postgres

CUSTOMERS = int(os.environ.get("TEST_CUSTOMERS", "10000"))
BROKEN = [CUSTOMERS // 20 * number for number in range(1, 21)]
DEADLINE_S = 2400
TABLES = f"""
CREATE TABLE customers AS SELECT n AS id, 'Customer no. ' || n AS name, 'accounts@customer-' || n || '.example.com' AS mail FROM generate_series(1, {CUSTOMERS}) n;
CREATE TABLE orders AS SELECT id AS customer, id AS total FROM customers WHERE id NOT IN ({", ".join(map(str, BROKEN))});
CREATE INDEX ON orders (customer);
CREATE TABLE bills (customer int, amount int);
CREATE TABLE mails (address text);
CREATE TABLE totals (billed int, skipped int, amount bigint);
"""
TOTAL = """INSERT INTO totals SELECT count(*) FILTER (WHERE item->>'status' = 'success'), count(*) FILTER (WHERE item->>'status' = 'skipped'),
sum((item->>'value')::int) FROM json_array_elements($1::json) item"""


class MonthlyBill(TestCase):
    def setUp(self):
        self.database = self.enterContext(Postgres())
        self.database.ask(TABLES)
        self.cluster = self.enterContext(Cluster(extra="executors: {sql: {}}\n").with_elections())
        self.node = self.cluster.followers()[0]  # it runs the statements, and is never killed

    def api(self, method, path, body=None):
        answer = self.node.request(method, "/api/v1" + path, body)
        self.assertLess(answer.status, 300, answer)
        return answer.json

    def create(self, name, sql, *parameters, **fields):
        values = {"parameters": list(parameters)} if parameters else {}
        self.api("POST", "/jobs", {"name": name, "url": self.database.url, "password": PASSWORD, "sql": sql, "placement": {"node": self.node.name},
                                   **values, **fields})

    def create_pipeline(self):
        parallel = {"concurrency": "allow", "max_concurrent": 10}
        self.create("customers", "SELECT id, name, mail FROM customers ORDER BY id", schedule="@manually", every_run_counts=True, outputs={"list": "/rows"})
        self.create("extract", "SELECT sum(total) AS amount FROM orders WHERE customer = $1", "${param:id}",
                    depends_on=["customers"], params=["id", "name", "mail"], each="${output:customers.list}", outputs=["amount"])
        self.create("bill", "INSERT INTO bills VALUES ($1, $2)", "${param:id}", "${output:extract.amount}", depends_on=["extract"], **parallel)
        self.create("send", "INSERT INTO mails VALUES ($1)", "${param:mail}", depends_on=["bill"], **parallel)
        self.create("total", TOTAL, "${output:extract.amount}", depends_on=["extract", "send"], gather=True)

    def change_leader(self):
        leader = self.cluster.leader()
        if leader is self.node:
            self.api("POST", "/cluster/transfer-leadership", {})
            wait_for(lambda: not leader.status()["is_leader"], "the transfer")
        else:
            leader.kill9()
            self.cluster.leader()
            leader.begin()

    def newest_round(self):
        """From the list, which has the counts of the items without reading them."""
        return next(iter(self.api("GET", "/rounds?limit=1")["rounds"]), {})

    def end(self):
        return wait_for(lambda: (found := self.newest_round())["completed_at"] and found, "the end of the round", DEADLINE_S)

    def test_each_customer_gets_one_bill(self):
        self.create_pipeline()
        parent = self.api("POST", "/jobs/customers/trigger")["id"]
        wait_for(lambda: self.newest_round().get("items"), "the first items")
        self.change_leader()
        wait_for(lambda: self.newest_round()["items"]["counts"].get("success", 0) > CUSTOMERS // 3, "a third of the bills", DEADLINE_S)
        self.change_leader()

        self.assertEqual(self.end()["items"]["counts"], {"success": CUSTOMERS - 20, "failed": 20})
        self.assertEqual(sorted(int(one["params"]["id"]) for one in self.api("GET", "/problems?job=extract")["problems"]), BROKEN)
        self.assertEqual(self.database.ask("SELECT count(*) FROM totals"), "0")

        left_out, *repaired = BROKEN
        self.database.ask(f"INSERT INTO orders SELECT id, id FROM customers WHERE id IN ({', '.join(map(str, repaired))})")
        [item] = self.api("GET", f"/rounds/{parent}/items?param=id={left_out}")["items"]
        self.api("POST", f"/rounds/{item['id']}/skip", {"comment": "billed by hand"})
        self.end()
        self.api("POST", f"/rounds/{parent}/resume", {})

        ended = self.end()
        billed, amount = CUSTOMERS - 1, CUSTOMERS * (CUSTOMERS + 1) // 2 - left_out
        self.assertEqual((ended["status"], ended["items"]["counts"]), ("success", {"success": billed, "skipped": 1}))
        self.assertEqual(self.database.ask("SELECT count(*), count(DISTINCT customer), sum(amount) FROM bills"), f"{billed}|{billed}|{amount}")
        self.assertEqual(self.database.ask("SELECT count(*), count(DISTINCT address) FROM mails"), f"{billed}|{billed}")
        self.assertEqual(self.database.ask("SELECT * FROM totals"), f"{billed}|1|{amount}")
        self.assertEqual([one for one in self.api("GET", "/problems")["problems"] if one.get("job_name")], [])


class AllItemsFail(TestCase):
    def test_each_item_has_a_problem_and_one_retry_closes_all(self):
        plugin = BUILD / "tests/abi/plugins/executor_noop.so"
        node = self.enterContext(Node(f"plugins: {{load: [{{path: {plugin}, isolation: in_process}}]}}\nexecutors: {{noop: {{}}}}\n"))
        node.create(name="list", schedule="@manually", outputs=["ids"], command=f'{{ echo "ids<<END"; seq {CUSTOMERS}; echo END; }} >"$CHRONOS_OUTPUTS"')
        node.create(name="bill", depends_on=["list"], params=["id"], each="${output:list.ids}", executor="noop", config={"fail": True},
                    retry_policy={"max_attempts": 1})
        parent = node.trigger("list")["id"]

        def end():
            """Returns the counts of the items, and the number of problems."""
            ended = wait_for(lambda: (found := node.get("/api/v1/rounds?limit=1").json["rounds"][0])["completed_at"] and found, "the end", DEADLINE_S)
            return ended["items"]["counts"], node.get("/api/v1/problems?job=bill&limit=1").json["total"]

        self.assertEqual(end(), ({"failed": CUSTOMERS}, CUSTOMERS))
        self.assertEqual(node.patch("/api/v1/jobs/bill", {"config": {"fail": False}}).status, 200)
        self.assertLess(node.post(f"/api/v1/rounds/{parent}/retry", {}).status, 300)
        self.assertEqual(end(), ({"success": CUSTOMERS}, 0))


if __name__ == "__main__":
    unittest.main()
