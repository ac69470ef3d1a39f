# ctest: tier=ci
"""Tests the checks of acknowledged writes and triggers."""
import unittest
from types import SimpleNamespace

from documents import Document, Documents
from operators import Operators

CLUSTER = SimpleNamespace(nodes=[SimpleNamespace(number=1)], gate=None)


class OfDocuments(unittest.TestCase):
    def problems(self, document, found):
        """`found`: descriptions by name on the second node; the first one has what was acknowledged."""
        documents = Documents(CLUSTER, 0, threads=1)
        documents.documents[0] = {document.name: document}
        right = {} if document.text is None else {document.name: document.text}
        nodes = [SimpleNamespace(name=name, read_list=lambda *_, jobs=jobs: [{"name": n, "description": d} for n, d in jobs.items()])
                 for name, jobs in (("one", right), ("two", found))]
        return documents.check(nodes)

    def test_as_acknowledged(self):
        self.assertEqual(self.problems(Document("document-1", "a"), {"document-1": "a", "other": "b"}), [])
        self.assertEqual(self.problems(Document("document-1"), {}), [])

    def test_lost_old_or_back(self):
        for text, found in (("a", {}), ("b", {"document-1": "a"}), (None, {"document-1": "a"})):
            with self.subTest(text=text):
                self.assertEqual(len(self.problems(Document("document-1", text), found)), 1)

    def test_created_by_nobody(self):
        self.assertEqual(len(self.problems(Document("document-1", "a"), {"document-1": "a", "document-2": "b"})), 1)

    def test_in_doubt(self):
        for found, count in (({"document-1": "a"}, 0), ({"document-1": "b"}, 0), ({"document-1": "c"}, 1), ({}, 1)):
            with self.subTest(found=found):
                self.assertEqual(len(self.problems(Document("document-1", "a", asked="b", in_doubt=True), found)), count)


class OfTriggers(unittest.TestCase):
    def problems(self, answered, found):
        operators = Operators(CLUSTER, 0)
        operators.executions = set(answered)
        return operators.check([{"id": one} for one in found])

    def test_each_once(self):
        self.assertEqual(self.problems("ab", "ab"), [])

    def test_lost_or_twice(self):
        self.assertEqual(len(self.problems("ab", "a")), 1)
        self.assertEqual(len(self.problems("a", "ab")), 1)


if __name__ == "__main__":
    unittest.main()
