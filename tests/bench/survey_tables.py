"""Checks that survey.py has a call for each route, each command of chronosctl and each screen. It reads their tables in the source.

The gate runs this file as `lint.survey`. It needs no build.
"""
import re
import sys

import survey_commands
import survey_routes
import survey_screens
from support.harness import ROOT
from support.largest import ROUTES, full_path, route_of
from survey_calls import Call

CALLS = [*survey_routes.CALLS, *survey_commands.CALLS, *survey_screens.CALLS]
CALLS.sort(key=lambda call: bool(re.search(r"\$member|\$outsider", repr(call))))  # last, because a second node changes what the first one does
UNTIMED = survey_routes.UNTIMED | survey_commands.UNTIMED


def table_in(path: str, begin: str, end: str, entry: str) -> list[str]:
    text = (ROOT / path).read_text().partition(begin)[2].partition(end)[0]
    entries = re.findall(entry, text, re.MULTILINE)
    assert entries, f"{path} has no table that begins with {begin!r}"
    return entries


COMMANDS = table_in("core/ctl/commands.c", "commands[] = {", "};", r"&command_(\w+)")
SCREENS = table_in("core/node/web/page/app.js", "const VIEWS = [", "\n];", r"^  \[/(\^.*\$)/, ")


def entry_of(line: str) -> str:
    """Returns the route, command or screen that the line of a call reaches."""
    first, *words = line.replace("$", "").split()
    if first.startswith("#/"):
        address = first[2:].partition("?")[0]
        return "screen " + next(pattern for pattern in SCREENS if re.match(pattern, address))
    if first == "chronosctl":
        names = ("_".join(words[:count]).replace("-", "_") for count in (3, 2, 1))
        return "command " + next(name for name in names if name in COMMANDS)
    return "route " + " ".join(route_of(first, full_path(words[0])))


def entries_without_call(calls: list[Call]) -> list[str]:
    entries = [*(f"route {method} {path}" for method, path in ROUTES), *(f"command {name}" for name in COMMANDS),
               *(f"screen {pattern}" for pattern in SCREENS)]
    reached = {entry_of(line) for line in (*(call.line for call in calls), *UNTIMED)}
    return [entry for entry in entries if entry not in reached]


def require_complete() -> None:
    if missing := entries_without_call(CALLS):
        sys.exit("\n  ".join(["Add a call to survey_routes.py, survey_commands.py or survey_screens.py in tests/bench for:", *missing]))


if __name__ == "__main__":
    require_complete()
