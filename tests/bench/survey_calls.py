"""What survey.py times: one request, one command of chronosctl, or one screen of the web page.

`$name` in any text of a call is a value of the installation (survey_installation.py), or a fixture that is made for each repetition
(survey_fixtures.py).
"""
from dataclasses import dataclass, field
from typing import Any

ONE_AIM, EVERYTHING_AIM = 2, 12  # the largest growth for ten times the data


@dataclass(frozen=True)
class Call:
    """`line` is "METHOD path", "chronosctl words" or "#/address". A path without a first slash follows /api/v1/."""
    line: str
    aim: int
    input: Any = None  # the body of a request, or the standard input of a command
    result: int | None = None  # the expected status or exit code, if that is no success
    needs: str = ""  # fixtures that the line does not name
    headers: dict[str, str] = field(default_factory=dict)
    to: str = ""  # the address of another node that gets the request
    until: str = ""  # the method of the installation that waits for the rest of the work
    note: str = ""  # tells calls with the same line apart

    @property
    def name(self) -> str:
        return f"{self.line} ({self.note})" if self.note else self.line

    @property
    def is_command(self) -> bool:
        return self.line.startswith("chronosctl ")

    @property
    def is_screen(self) -> bool:
        return self.line.startswith("#/")


def one(line: str, input: Any = None, **more: Any) -> Call:
    """A call that returns or changes one thing or one page. The page must be full in the usual installation."""
    return Call(line, ONE_AIM, input, **more)


def everything(line: str, input: Any = None, **more: Any) -> Call:
    """A call that returns, changes, searches or sums up all jobs, runs, items, hosts or output."""
    return Call(line, EVERYTHING_AIM, input, **more)
