# ctest: tier=long part=scale once
"""The leader is killed twice while 2,000 files arrive and are imported. Each file has exactly one round, and is imported once."""
import tempfile
import unittest
from collections import Counter
from pathlib import Path

from support.harness import TestCase, wait_for
from support.members import Cluster

FILES, BATCHES = 2000, 2
DEADLINE_S = 600


class NewFiles(TestCase):
    def test_each_file_has_one_round(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        inbox, journal = folder / "in", folder / "journal"
        inbox.mkdir()
        journal.touch()
        cluster = self.enterContext(Cluster(extra="storage: {executions_per_job: 10000}").with_elections())
        leader = cluster.settle()
        leader.create(name="inbox", schedule="@every 1s", files=f"{inbox}/*")
        leader.create(name="import", depends_on=["inbox"], params=["path"], each="${output:inbox.list}", only_new={"settle": "1s"},
                      on_node_loss="retry", command=f'echo "$CHRONOS_PARAM_PATH $CHRONOS_EXECUTION_ID" >>{journal}')

        def started():
            return cluster.leader().get("/api/v1/jobs/import?overview=true").json["new_items"]["started"]

        # Each kill comes as soon as a list has begun to create its items.
        per_batch = FILES // BATCHES
        for first in range(0, FILES, per_batch):
            for number in range(first, first + per_batch):
                (inbox / f"{number}.csv").touch()
            wait_for(lambda first=first: started() > first, "the first items of the batch", deadline_s=DEADLINE_S)
            leader.kill9()
            cluster.leader()
            leader.start()
            leader = cluster.settle()

        def is_done():
            return started() == FILES and not leader.get("/api/v1/jobs/import/executions?status=pending,running&limit=1").json["executions"]
        wait_for(is_done, "the end of all items", deadline_s=DEADLINE_S)
        lists = len(leader.executions("inbox"))
        wait_for(lambda: len(leader.executions("inbox")) > lists + 3, "further lists")

        runs, paths = leader.executions("import"), sorted(str(file) for file in inbox.iterdir())
        self.assertEqual(sorted(run["params"]["path"] for run in runs), paths)
        self.assertEqual((len({run["round"] for run in runs}), Counter(run["status"] for run in runs)), (FILES, {"success": FILES}))
        self.assertEqual(sorted(line.split()[0] for line in set(journal.read_text().splitlines())), paths)


if __name__ == "__main__":
    unittest.main()
