# ctest: tier=long part=release once release timeout=3600
# ctest: tier=long part=requests full
"""Each route of core/node/api answers the largest input that it takes. A new route needs a case in largest.py."""
import unittest

from support.harness import TestCase
from support.largest import ADMIN, Caller, fill, new_node, send_all


class Largest(TestCase):
    def test_each_route_gives_the_expected_answer(self):
        with new_node() as node:
            fill(Caller(node, "admin", ADMIN))
            self.assertEqual(node.stop(), 0)
            send_all(node.start())
            self.assertEqual(node.stop(), 0)


if __name__ == "__main__":
    unittest.main()
