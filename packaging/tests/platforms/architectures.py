"""Data moves between two architectures, and they form one cluster: `architectures.py OTHER_BUILD`, beside the build in CHRONOS_BUILD."""
import sys
import tempfile
import unittest
from pathlib import Path

from support.harness import BUILD, Node, TestCase
from support.members import Cluster, write

PROGRAMS = [BUILD / "bin" / "chronos", Path(sys.argv.pop(1)) / "bin" / "chronos"]
ELF_MACHINE = slice(18, 20)


def job(name):
    return {"name": name, "schedule": "0 4 29 2 *", "timezone": "Europe/Berlin", "command": f"echo Grüße from {name}"}


class Architectures(TestCase):
    def setUp(self):
        self.assertEqual(len({program.read_bytes()[ELF_MACHINE] for program in PROGRAMS}), 2)

    def run_job(self, node, name):
        run = node.ended(node.trigger(name)["id"])
        self.assertEqual(run["status"], "success", run)
        return run

    def assert_has(self, node, runs):
        for name, run in runs.items():
            self.assertEqual(node.get(f"/api/v1/executions/{run['id']}?consistent=true").json, run)
            self.assertEqual(node.get(f"/api/v1/executions/{run['id']}/output").body.decode(), f"Grüße from {name}\n")

    def test_a_data_directory_moves_both_ways(self):
        for backend in ("lmdb", "sqlite"):
            with self.subTest(backend), tempfile.TemporaryDirectory() as data:
                runs = {}
                for turn, program in enumerate(PROGRAMS * 2):
                    with Node(data_dir=data, program=program, environment={"CHRONOS_STORAGE_BACKEND": backend}) as node:
                        self.assert_has(node, runs)
                        node.create(**job(f"job-{turn}"))
                        runs[f"job-{turn}"] = self.run_job(node, f"job-{turn}")
                        if turn < 2:  # the later turns leave the log for the next one to read
                            self.assertEqual(node.stop(), 0)

    def test_both_lead_one_cluster(self):
        for first in (0, 1):
            cluster = Cluster()
            for number, node in enumerate(cluster.nodes):
                node.program = PROGRAMS[(first + (number > 0)) % 2]
            with self.subTest(first), cluster:
                write(cluster.leader(), **job("shared"))
                runs = {"shared": self.run_job(cluster.leader(), "shared")}
                for node in cluster.nodes:
                    self.assert_has(node, runs)


unittest.main()
