"""Importing this gives unittest the functions that it gained in Python 3.11. The main tests support Python 3.9."""
import unittest
from typing import Any, Callable, ContextManager


def enter(manager: ContextManager[Any], add_cleanup: Callable[..., None]) -> Any:
    value = type(manager).__enter__(manager)
    add_cleanup(type(manager).__exit__, manager, None, None, None)
    return value


ADDITIONS = (
    (unittest.TestCase, "enterContext", lambda self, manager: enter(manager, self.addCleanup)),
    (unittest.TestCase, "enterClassContext", classmethod(lambda cls, manager: enter(manager, cls.addClassCleanup))),
    (unittest, "enterModuleContext", lambda manager: enter(manager, unittest.addModuleCleanup)),
)
for owner, name, function in ADDITIONS:
    if not hasattr(owner, name):
        setattr(owner, name, function)
