# ctest: tier=ci once
"""Nobody gets a `user` or a config that he could not set himself, and what a scope keeps of deleted and moved jobs."""
import unittest

from support.cases.rights import Rights  # noqa: F401 (these cases run here)

if __name__ == "__main__":
    unittest.main()
