"""The short cases, on one cluster: those of all test files here that are not marked `@kube.long`.

The files that need no node come first, since a guest would run their pods. The chart boots the guest with its images.
"""
import os
import sys
import unittest

os.environ["CHRONOS_TEST_KUBERNETES"] = "short"
import kube

FILES = ["test_api", "test_executor", "test_endings", "test_chart", "test_pods"]

if __name__ == "__main__":
    kube.main(lambda: unittest.main(module=None, argv=sys.argv + FILES))
