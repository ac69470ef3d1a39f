"""Nine ordinary edits of imported crontabs, each with its report. For a Machine of installed.py."""
from typing import NamedTuple


class Edit(NamedTuple):
    name: str  # of its user, its crontab and its job
    command: str  # {crontab} runs crontab(1) for that user, and {file} is its file in /etc/cron.d
    cause: str
    advice: str

    @property
    def is_in_etc(self):
        return "{file}" in self.command

    @property
    def label(self):
        return f"/etc/cron.d/{self.name}" if self.is_in_etc else f"crontab of {self.name}"

    def fill(self, text):
        return text.format(crontab=f"crontab -u {self.name}", file=f"/etc/cron.d/{self.name}", source=f"/root/{self.name}.txt", job=self.name)


REPEAT, DELETE, EDIT = "sudo chronos-setup import-cron", "chronosctl job delete {job}", "chronosctl job edit {job}"
BACK, DELETED = "cron has the line of {job} again, so it runs twice", "the line of {job} was deleted, but the job still runs"
EDITS = (
    Edit("deployed", "{crontab} {source}", BACK, REPEAT),
    Edit("rewritten", "install -m 644 {source} {file}", BACK, REPEAT),
    Edit("changed", "{crontab} -l | sed 's/^#moved:[^ ]* 0 0/5 0/' | {crontab} -", "the line of {job} was changed or replaced, so cron runs the new line", DELETE),
    Edit("deleted", "{crontab} -l | sed /^#moved/d | {crontab} -", DELETED, DELETE),
    Edit("emptied", "{crontab} -r", DELETED, DELETE),
    Edit("purged", "rm {file}", DELETED, DELETE),
    Edit("retargeted", "{crontab} -l | sed s/old-secret/new-secret/ | {crontab} -", "the edit of TARGET has no effect on {job}", EDIT),
    Edit("redirected", "{crontab} -l | sed 's/^MAILTO=.*/MAILTO=secret/' | {crontab} -", "the edit of MAILTO has no effect on {job}", f"{REPEAT} --undo && {REPEAT}"),
    Edit("retimed", "{crontab} -l | sed '/^#moved/s/ 0 0 / 5 0 /' | {crontab} -", "the edit of the moved line of {job} has no effect", EDIT),
)


def install_crontabs(machine):
    for edit in EDITS:
        column = f"{edit.name} " if edit.is_in_etc else ""
        machine.path(edit.fill("{source}")).write_text(f'MAILTO=""\nTARGET=old-secret\n0 0 1 1 * {column}/srv/{edit.name} --secret\n@reboot {column}true\n')
        install = "install -m 644 {source} {file}" if edit.is_in_etc else "{crontab} {source}"
        machine.shell(edit.fill("useradd -m {job}; install /bin/true /srv/{job}; " + install))


def make_edits(machine):
    machine.shell("\n".join(edit.fill(edit.command) for edit in EDITS))


def crontab_problems(machine):
    """By the names of their crontabs."""
    problems = (problem for problem in machine.ask("problem list")["problems"] if problem["kind"] == "crontab")
    return {problem["subject"].split(" on node ")[0]: problem for problem in problems}


def check_reports(test, problems):
    test.assertEqual(set(problems), {edit.label for edit in EDITS})
    for edit in EDITS:
        problem = problems[edit.label]
        test.assertIn(edit.fill(edit.cause), problem["cause"])
        test.assertEqual(problem["command"], edit.fill(edit.advice))
        test.assertNotRegex(str(problem), "secret|/srv")
