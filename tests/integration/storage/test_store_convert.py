# ctest: tier=ci once timeout=300
"""`chronos store convert` and `chronos store dump`, and the queries of docs/operation/storage.md."""
import json
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from support.cases.store_convert import StoreCase

DOCS = Path(__file__).resolve().parents[3] / "docs" / "operation/storage.md"


class ConvertTest(StoreCase):
    def test_there_and_back(self):
        data = self.node.data_dir
        self.fill()
        before = self.seen()
        self.refused(1, "stop that node first", "convert", "--to", "sqlite", data)
        self.assertEqual(self.node.stop(), 0)
        self.assertIn("uses lmdb already", self.done("convert", "--to", "lmdb", data))
        cluster = re.search(r"cluster +[0-9a-f]{32}\n", self.done("check", data))[0]
        self.assertRegex(self.done("convert", "--to", "sqlite", data), r"moved from lmdb to sqlite; all \d+ rows are equal")
        self.assertTrue((data / "local.old" / "data.mdb").exists() and (data / "state-1.old" / "data.mdb").exists())
        self.assertTrue((data / "local" / "store.db").exists() and (data / "state-1" / "store.db").exists())
        self.use("sqlite")
        self.node.start()
        self.assertEqual(self.seen(), before)
        self.node.create(name="later", schedule="@manually", command="true")
        before = self.seen()
        self.assertEqual(self.node.stop(), 0)
        said = self.done("check", data)
        self.assertIn("no problems found", said)
        self.assertIn(cluster, said)
        # The directory may also come from the configuration.
        self.assertIn("moved from sqlite to lmdb", self.done("convert", "--to=lmdb", CHRONOS_CLUSTER_DATA_DIR=str(data)))
        self.use("lmdb")
        self.node.start()
        self.assertEqual(self.seen(), before)

    def test_defaults_take_no_space(self):
        """If this fails, a default or the order of the fields has changed, and core/lib/base/text/phrases.c needs the new text."""
        def plain_in(pattern):
            files = list(self.node.data_dir.glob(pattern))
            self.assertTrue(files)
            return any(re.search(rb'"dst_gap"|"timeout":"1h"|"catchup_limit"', file.read_bytes()) for file in files)
        self.node.start()
        self.node.create(name="small", schedule="0 3 * * *", command="true")
        self.assertEqual(self.node.stop(), 0)
        self.assertEqual((plain_in("log/segment-*"), plain_in("state-1/data.mdb")), (False, False))
        self.done("convert", "--to", "sqlite", self.node.data_dir)
        self.assertTrue(plain_in("state-1/store.db"))
        self.done("convert", "--to", "lmdb", self.node.data_dir)
        self.assertFalse(plain_in("state-1/data.mdb"))

    def test_interrupted(self):
        data = self.node.data_dir
        self.fill()
        before = self.seen()
        self.assertEqual(self.node.stop(), 0)
        (data / "local.sqlite").mkdir()  # killed while it copied
        (data / "local.sqlite" / "store.db").write_bytes(b"half")
        self.node.start()
        self.assertEqual(self.seen(), before)
        self.assertEqual(self.node.stop(), 0)
        self.done("convert", "--to", "sqlite", data)
        for name, steps in (("state-1", 2), ("local", 1)):  # killed between the steps after the last decision
            (data / name).rename(data / f"{name}.sqlite")
            if steps == 2:
                (data / f"{name}.old").rename(data / name)
        self.use("sqlite")
        self.node.start()
        self.assertEqual(self.seen(), before)
        self.assertTrue((data / "state-1.old").exists() and (data / "local.old").exists())
        self.assertEqual(list(data.glob("*.sqlite")), [])

    def test_log_on_another_disk(self):
        self.node.config = f"storage: {{log_dir: {self.node.work / 'log'}}}\n"
        self.fill()
        before = self.seen()
        self.assertEqual(self.node.stop(), 0)
        self.refused(1, "storage.log_dir", "convert", "--to", "sqlite", self.node.data_dir)
        self.done("convert", "--to", "sqlite", self.node.data_dir, "-f", self.node.work / "chronos.yaml")
        self.use("sqlite")
        self.node.start()
        self.assertEqual(self.seen(), before)

    def test_wrong_usage(self):
        self.refused(2, "--to takes lmdb or sqlite", "convert", "somewhere")
        self.refused(2, "--to takes lmdb or sqlite", "convert", "--to", "oracle")
        self.refused(2, "--to needs a value", "convert", "--to")
        self.refused(2, 'unexpected argument "b"', "dump", "a", "b")
        self.refused(2, "check, convert, dump or repair", "burn")
        self.refused(1, "not a data directory", "dump", self.node.work)
        self.refused(1, "", "dump", self.node.work / "none")


class DumpTest(StoreCase):
    def test_rows_without_secrets(self):
        self.fill()
        self.node.put("/api/v1/variables/password", {"value": "hunter3", "secret": True})
        self.node.put("/api/v1/variables/plain", {"value": "shown"})
        running = self.node.trigger(self.node.create(name="long", schedule="@manually", command="sleep 300")["name"])["id"]
        self.node.kill9()
        said = self.done("dump", self.node.data_dir)
        self.assertNotIn("hunter", said)
        rows = [json.loads(line) for line in said.splitlines()]
        jobs = {row["job"]["name"]: row for row in rows if row["table"] == "jobs"}
        self.assertEqual(set(jobs), {"backup", "broken", "off", "long"})
        self.assertEqual(jobs["backup"]["job"]["config"]["env"], {"KEY": "********"})
        self.assertFalse(jobs["off"]["enabled"])
        self.assertEqual([row["execution"]["status"] for row in rows if row["table"] == "executions"], ["success", "failed", "failed"])
        self.assertEqual([row["id"] for row in rows if row["table"] == "open"], [running])
        self.assertEqual({row["row"] for row in rows if row["table"] == "resources"}, {"********"})


@unittest.skipUnless(shutil.which("sqlite3"), "needs the shell of SQLite")
class QueryTest(StoreCase):
    def test_queries_of_the_documentation(self):
        self.use("sqlite")
        self.fill()
        views, *queries = re.findall(r"```sql\n(.*?)```", DOCS.read_text(), re.DOTALL)
        self.assertEqual(len(queries), 2)
        (self.node.work / "views.sql").write_text(views)

        def ask(query):
            done = subprocess.run(["sqlite3", "-readonly", "-init", "views.sql", str(self.node.data_dir / "state-1" / "store.db"), query],
                                  cwd=self.node.work, capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, done)
            self.assertNotIn("rror", done.stderr)
            return [line.split("|") for line in done.stdout.splitlines()]
        for is_running in (True, False):
            enabled, failed = map(ask, queries)
            self.assertEqual(enabled, [["backup", "0 3 * * *"], ["broken", "@manually"]])
            self.assertEqual([row[1:] for row in failed], [["broken", "3"], ["broken", "3"]])
            if is_running:
                self.assertEqual(self.node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
