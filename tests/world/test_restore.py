# ctest: tier=ci
"""What hosts still do after a restore, and what they have done for the old cluster."""
import unittest


from support.world_cases.restore import Restore  # noqa: F401 (these cases run here)


if __name__ == "__main__":
    unittest.main()
