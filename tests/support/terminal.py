"""Runs a command as a person does: its standard output and error are a pseudo-terminal."""
import os
import re
import select
import subprocess
import termios
import unicodedata

from support.harness import DEADLINE_S

UNWRAPPED = 1000  # columns; the places at which lines wrap would vary with times and paths


class Terminal:
    def __init__(self, command, columns=80, **options):
        self.fd, other = os.openpty()
        termios.tcsetwinsize(other, (24, columns))
        self.process = subprocess.Popen(command, **{"stdin": subprocess.DEVNULL, "stdout": other, "stderr": other, **options})
        os.close(other)
        self.written = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.fd)

    @property
    def text(self):
        """Without colours, and without the progress bars that were erased."""
        return re.sub(r"(?m)\x1b\[[0-9;]*m|^.*\r\x1b\[K", "", self.written.decode(errors="replace")).replace("\r\n", "\n")

    def read(self):
        """False at the end."""
        assert select.select([self.fd], [], [], 3 * DEADLINE_S)[0], f"the command hangs after:\n{self.text}"
        try:
            self.written += os.read(self.fd, 65536)
        except OSError:  # a terminal ends with EIO
            return False
        return True

    def until(self, words):
        while words not in self.text:
            assert self.read(), f"the command has ended without {words!r}:\n{self.text}"

    def end(self):
        while self.read():
            pass
        return subprocess.CompletedProcess(self.process.args, self.process.wait(DEADLINE_S), self.text)


def run_on_terminal(command, columns=80, **options):
    with Terminal(command, columns, **options) as terminal:
        return terminal.end()


def width(line):
    return sum(2 if unicodedata.east_asian_width(character) in "WF" else 1 for character in line)
