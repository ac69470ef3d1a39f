# ctest: tier=ci once
"""Applies the correction of each check in each kind of source, and runs the result. PATH leads to stand-in programs."""
import json
import re
import shlex
import shutil
import subprocess
import unittest
from dataclasses import dataclass, field, replace
from pathlib import Path

from support.ctl import DONE, REFUSED, CtlCase
from support.file_node import FileNode, isolate
from support.harness import wait_for
from support.libraries import yaml

ROOT = Path(__file__).resolve().parents[3]
URL, RARE = "http://127.0.0.1:9/cron", "0 0 29 2 *"
IS_ISOLATED = isolate()
STAND_IN = """#!/bin/sh
echo "${0##*/} $*" >>"$CALLS"
[ "$1" != commit ] && [ "$BROKEN" != "${0##*/}" ]
"""
FLAGS = {"command": "--command", "schedule": "--schedule", "timeout": "--run-timeout", "webhook": "--webhook", "body": "--body"}


@dataclass
class Row:
    code: str
    command: str = "work"
    does: str = "work"  # a call of the corrected job, whose failure must fail the run; "": it has no command to run here
    fields: dict = field(default_factory=dict)
    flags: str = ""  # for the fields that FLAGS lacks
    fill: object = None  # for a fix that is an example: makes changed fields of it, as a reader would
    in_crontab: bool = True


def example(*pairs, form="{}"):
    def fill(fix):
        for old, new in zip(pairs[::2], pairs[1::2], strict=True):
            fix = fix.replace(old, new)
        return {"command": form.replace("{}", fix)}
    return fill


def setting(code, fields, flags="", **more):
    return Row(code, **{"does": "", **more}, fields=fields, flags=flags, in_crontab=False)


def request(code, fields, flags="", **more):
    return setting(code, {"command": None, "webhook": URL, **fields}, flags, **more)


ROWS = [
    Row("shell_syntax", "if other; then work;", fill=example(form="if other; then work; {}")),
    Row("redirect_typo", "work >log 2&>1"),
    Row("redirect_typo", "work 2&1>/dev/null"),
    Row("escaped_percent", r'work "+\%F"', "work +%F", in_crontab=False),
    Row("crontab_fields", "www-data work", in_crontab=False),  # test_container_crontabs.py follows the advice for a line
    Row("url_as_command", URL, "", fill=lambda fix: {"command": fix.replace("URL", URL)} if "curl" in fix else {"command": None, "webhook": URL}),
    setting("argv_without_shell", {"command": None, "executor": "shell", "argv": ["work", ">", "log"]},
            """--executor shell --config '{"argv": ["work", ">", "log"]}'""", does="work",
            fill=lambda fix: {"argv": None, "executor": None, **yaml.safe_load(fix.replace("PROGRAM ARGUMENT ...", "work > log"))}),
    *(setting("shell_hides_failure", {"strict": False}, "--strict=false", command=command, does="work") for command in (
        "work | other", "work | grep -v noise", "work; echo done", "yes | work; echo done", "n=$(grep -c zzz /dev/null); work; echo done")),
    Row("or_hides_failure", "work && echo ok || echo failed"),
    Row("or_hides_failure", "work || curl -f monitor"),
    Row("and_hides_failure", "set -e; make && other; other", "make"),
    Row("or_hides_failure", "work || echo failed"),
    *(Row("shell_hides_failure", f"sh -c '{script}'", fill=example(form=f"bash -c '{{}} {script}'")) for script in ("work | other", "work; other")),
    Row("export_hides_failure", "set -e; export T=$(work); other", fill=example("...", "work", form="set -e; {}; other")),
    Row("wait_hides_failure", "work & other & wait", fill=example("FIRST", "work", "SECOND", "other", " ...;", "")),
    setting("guard_hides_failure", {"guarded": True}, "--guarded", command="test -d . && work", does="work"),
    setting("guard_hides_failure", {"guarded": True}, "--guarded", does="work"),
    Row("background_command", "work &"),
    Row("unquoted_url", f"work {URL}?a=1&b=2", f"work {URL}?a=1&b=2", fill=example("https://HOST/PATH", URL, form="work {}")),
    Row("docker_needs_terminal", "docker exec -it app work", "docker exec -i app work"),
    Row("prune_needs_force", "docker image prune", "docker image prune -f"),
    setting("exec_outlives_timeout", {"timeout": "10m"}, command="docker exec app work", does="docker exec app timeout 600 work"),
    Row("curl_ignores_status", f"curl {URL}", f"curl --fail {URL}", fill=example("...", URL)),
    Row("wget_keeps_copies", f"wget {URL}", f"wget -O /dev/null {URL}", fill=example("...", URL)),
    Row("asks_for_input", "apt-get upgrade", "apt-get -y upgrade"),
    Row("pgrep_finds_itself", "pgrep -f work && work"),
    Row("unquoted_pattern", "find . -name *", "find . -name *"),
    setting("stops_own_node", {"retry_policy": {"max_attempts": 2}}, "--max-attempts 2", command="sv stop chronos", does="sv stop chronos"),
    setting("dispatcher_skips_minute", {"schedule": "* * * * *"}, command="work schedule:run", does="work schedule:run"),
    *(setting(code, {"params": {"place": "a"}}, "--param place=a", command=command, fill=example("NAME", "PLACE", form="work {}")) for code, command in (
        ("unknown_parameter", "work $CHRONOS_PARAM_PLAEC"), ("foreign_template", "work {{ params.place }}"))),
    setting("ssh_outlives_attempt", {"retry_policy": {"max_attempts": 2}}, "--max-attempts 2", command="ssh db1 work",
            fill=example("HOST", "db1", "LOCK_FILE", "lock", "COMMAND", "work")),  # commands/test_ssh.py runs it
    Row("script_directory", 'work "$(dirname "$0")"', "work /usr", fill=lambda fix: {"command": 'work "$PWD"', "cwd": "/usr"}),
    Row("env_not_expanded", 'work "$TO"', "work /home/ann/dumps", {"env": {"TO": "~/dumps"}}),
    Row("env_not_expanded", 'work "$TO/tmp"', "work /srv/shop/tmp", {"env": {"TO": "${SHOP}"}}),
    setting("env_not_expanded", {"env": {"SHOP": "${SHOP}"}}, command='work "$SHOP/tmp"', does="work /srv/shop/tmp"),
    setting("env_reference_on_hosts", {"env": {"A": "${env:A}"}, "placement": {"hosts": ["web"]}}, "--hosts web",
            fill=lambda fix: {"env": None, "env_file": fix.split()[1]}),
    request("webhook_not_expanded", {"headers": {"X-Place": "$PLACE"}}, "--header 'X-Place: $PLACE'",
            fill=lambda fix: {"headers": {"X-Place": fix.replace("NAME", "PLACE")}}),
    Row("every_minute", fields={"schedule": "* 2 29 2 *"}),
    Row("every_hour", fields={"schedule": "0 * 29 2 *"}),
    Row("either_day", "true", "", {"schedule": "0 8 13 2 5"}),
    setting("cpu_is_time", {"limits": {"cpu": "500m"}}, """--config '{"limits": {"cpu": "500m"}}'""", fill=lambda fix: {"limits": None, **yaml.safe_load(fix)}),
    request("invalid_json", {"body": "{'name': 'value'}"}, fill=lambda fix: {"body": fix}),
    setting("reference_stays_text", {"env": {"TO": "${var:THE-PLACE}"}}, fill=lambda fix: {"env": {"TO": fix.replace("NAME", "PLACE")}}),
    setting("use_repeating_interval", {"schedule": "0 9 * * FRI/2"}, fill=lambda fix: {"schedule": fix}),
    setting("unknown_advice", {"ignore_advice": ["every_minut"]}, "--ignore-advice every_minut", fill=lambda fix: {"ignore_advice": [fix]}),
]


def changed(job, fields):
    return {key: value for key, value in {**job, **fields}.items() if value is not None}


def job_of(row):
    return changed({"name": "a", "schedule": RARE, "command": row.command}, row.fields)


def follow(row, message):
    """The job after each quoted text of the message is put where the message says, and the flags among those texts."""
    job, flags, front = job_of(row), [], ""
    texts = re.findall(r"`([^`]*)`", message)
    if row.fill:
        return changed(job, row.fill(texts[-1])), flags
    for text in texts:
        if text.startswith("--"):
            flags += shlex.split(text)
        elif text.startswith("TO="):
            job["env"] = dict([text.split("=")])
        elif re.match(r"\w+: ", text):
            job |= yaml.safe_load(text)
        elif text.startswith("#!") or text.endswith(";"):
            front = text + ("\n" if text.startswith("#!") else " ")
        else:
            job["schedule" if "schedule" in row.fields else "command"] = text
    if "replace guarded" in message:
        del job["guarded"]
    if "remove it there" in message or "--env" in flags:
        job.pop("env", None)
    return changed(job, {"command": front + job["command"]} if front else {}), flags


class Corrections(CtlCase):
    environment = {"SHOP": "/srv/shop"}

    def setUp(self):
        super().setUp()
        self.node.put("/api/v1/variables/PLACE", {"value": "/srv"})
        self.bin = self.node.work / "stand-ins"
        self.bin.mkdir(exist_ok=True)
        for name in "work other git make rsync docker curl wget apt-get pgrep find sv mail".split():
            (self.bin / name).write_text(STAND_IN)
            (self.bin / name).chmod(0o755)
        for name in ("sh", "bash", "grep", "mkdir", "rm", "yes"):
            (self.bin / name).unlink(missing_ok=True)
            (self.bin / name).symlink_to(shutil.which(name))

    def save(self, job):
        """The stored form of the job, and its advice, which can be a refusal."""
        response = self.node.post("/api/v1/jobs?dry_run=true", job)
        refusals = [{**one, "code": one["cause"]} for one in response.json.get("errors", []) if one.get("advice")]
        if refusals:
            return self.save({**job, "ignore_advice": [one["code"] for one in refusals]})[0], refusals
        self.assertEqual(response.status, 200, response)
        return response.json, [one for one in response.json.get("warning_details", []) if one.get("advice")]

    def assert_works(self, row, config):
        for broken, status in (("", "success"), (row.does.split()[0], "failed")) if row.does else ():
            calls = Path(self.file("calls", ""))
            env = {**config.get("env", {}), "PATH": str(self.bin), "HOME": "/home/ann", "CALLS": str(calls), "BROKEN": broken}
            run = self.node.post("/api/v1/executors/shell/test", {"config": {"cwd": str(self.bin), **config, "env": env}}).json
            self.assertEqual(run["status"], status, (config, run))
            self.assertIn(row.does, [line.strip() for line in calls.read_text().splitlines()], config)

    def assert_corrected(self, row, job):
        stored, advice = self.save(job)
        self.assertEqual(advice, [], job)
        self.assert_works(row, stored.get("config"))

    def test_each_check_has_a_row(self):
        self.assertEqual(set(re.findall(r"{(?:CHECK|REFUSE)\w*\((?:\w+, )?(\w+)\)", (ROOT / "core/model/mistakes/mistakes.c").read_text())), {row.code for row in ROWS} | {"value_not_expanded"})  # it has no text to apply

    def test_in_yaml(self):
        for row in ROWS:
            with self.subTest(row.code, command=row.command):
                advice, = self.save(job_of(row))[1]
                self.assertEqual(advice["code"], row.code)
                self.assert_corrected(row, follow(row, advice["message"])[0])

    def test_no_correction_is_offered_if_none_is_safe(self):
        advice, = self.save(job_of(Row("", "for i in 1 2; do work || echo failed; done")))[1]
        self.assertEqual((advice.get("fix"), "`" in advice["message"]), (None, False), advice)

    def test_in_flags(self):
        def create(row, job, more, code=DONE):
            words = [f"{FLAGS[key]}={job[key]}" for key in job if key in FLAGS] + [f"--env={key}={value}" for key, value in job.get("env", {}).items()]
            return self.ctl("job", "create", "a", "--dry-run", "-o", "json", *words, *shlex.split(row.flags), *more, code=code)

        for row in ROWS:
            with self.subTest(row.code, command=row.command):
                code = REFUSED if "cause" in self.save(job_of(row))[1][0] else DONE
                message, = (line for line in create(row, job_of(row), [], code)[1].splitlines() if row.code in line)
                self.assertNotRegex(message, r"`\w+: ")
                if row.code in ("cpu_is_time", "argv_without_shell", "guard_hides_failure") or "strict" in row.fields:  # the advised flag replaces those of the row
                    row = replace(row, flags="", fill=None)
                job, flags = follow(row, message.replace("PROGRAM ARGUMENT ...", "work > log"))
                if row.fill:
                    self.assert_corrected(row, job)
                    continue
                out, err = create(row, job, flags)
                self.assertNotRegex(err, r"\[\w+\]")
                self.assert_works(row, json.loads(out).get("config"))

    @unittest.skipUnless(shutil.which("node"), "needs Node.js")
    def test_on_the_page(self):
        module = self.file("edits.mjs", (ROOT / "core/node/web/page/edits.js").read_text() + """
            import {readFileSync} from "node:fs";
            console.log(JSON.stringify(JSON.parse(readFileSync(0, "utf8")).map(([job, advice]) => corrected(job, advice))));""")
        saved = [self.save(job_of(row)) for row in ROWS]
        forms = [({key: job[key] for key in ("name", "schedule", "executor", "config", "timeout", "retry_policy", "ping")
                   if key in job and ("ping" not in job or key in ("name", "schedule", "ping"))}, advice[0]) for job, advice in saved]
        results = json.loads(subprocess.run(["node", module], input=json.dumps(forms), capture_output=True, text=True, check=True).stdout)
        offered = [(row, job) for row, job in zip(ROWS, results, strict=True) if job]
        self.assertTrue(offered)
        for row, job in offered:
            with self.subTest(row.code, command=row.command):
                self.assert_corrected(row, job)

    @unittest.skipUnless(IS_ISOLATED, "needs root, for namespaces")
    def test_in_a_crontab(self):
        def load(jobs):
            """Each job has four lines. Returns the configs and the advice, both by the number of the row."""
            text = "".join(f"ROW={number}\nSHELL={job.get('env', {}).get('SHELL', '/bin/sh')}\nTO={job.get('env', {}).get('TO', 'none')}\n"
                           f"{job['schedule']} {job['command']}\n" for number, job in jobs.items())
            node = FileNode(f"PATH={self.bin}\n{text}", arguments=["--dialect", "cron"], environment={"HOME": "/home/ann"})
            try:
                configs = {int(job["config"]["env"]["ROW"]): job["config"] for job in node.start().jobs()}
                wait_for(lambda: "jobs file applied" in node.log(), "the log")
                found = re.findall(r'reason="(.*\])" file=\S*crontab line=(\d+)', node.log())
            finally:
                node.close()
            return configs, {list(jobs)[(int(line) - 2) // 4]: reason for reason, line in found}

        jobs = {number: job_of(row) for number, row in enumerate(ROWS) if row.in_crontab}
        advice = load(jobs)[1]
        self.assertEqual({number: text.split("[")[-1] for number, text in advice.items()}, {number: ROWS[number].code + "]" for number in jobs})
        self.assertEqual({ROWS[number].code for number in jobs if "`" not in advice[number]},
                         {"pgrep_finds_itself", "script_directory", "either_day", "env_not_expanded"})

        configs, advice = load({number: follow(ROWS[number], text)[0] for number, text in advice.items() if "`" in text})
        self.assertEqual(advice, {})
        for number, config in configs.items():
            with self.subTest(ROWS[number].code, command=ROWS[number].command):
                self.assert_works(ROWS[number], config)


@unittest.skipUnless(IS_ISOLATED, "needs root, for namespaces")
class WholeFiles(unittest.TestCase):
    def start(self, text, name="crontab"):
        """The advice as the log shows it."""
        self.node = FileNode(text, name, ["--dialect", "cron"], environment={"HOME": "/usr", "SHOP": "/srv/shop"})
        self.addCleanup(self.node.close)
        self.node.start()
        wait_for(lambda: "jobs file applied" in self.node.log(), "the log")
        return re.findall(r'reason="(.*\])" file=', self.node.log())

    def outputs_after(self, text):
        self.assertEqual(self.start(text), [])
        return sorted(self.node.output(job["name"]).strip() for job in self.node.jobs())

    def test_a_corrected_variable_reaches_all_lines(self):
        lines = f'\n{RARE} echo "$T/tmp"\n{RARE} echo "$T/log" $HOME\n'
        fix, = {text.split("`")[1] for text in self.start("APP=x\nT=$HOME/${APP}" + lines)}
        self.assertEqual(self.outputs_after(fix + lines), ["/usr/x/log /usr", "/usr/x/tmp"])

    def test_a_dispatcher_needs_the_dialect_of_cron(self):
        text = "* * * * * true schedule:run\n"
        with FileNode(text) as node:
            wait_for(lambda: "jobs file applied" in node.log(), "the log")
            flags, = re.findall(r"`(.*)` \[dispatcher_skips_minute\]", node.log())
        with FileNode(text, arguments=flags.split()) as node:
            wait_for(lambda: "jobs file applied" in node.log(), "the log")
            self.assertEqual([job["concurrency"] for job in node.jobs()], ["allow"])
            self.assertNotIn("dispatcher_skips_minute", node.log())

    def test_the_log_shows_no_correction_that_it_must_escape(self):
        commands = ('work "a b" 2>1', r"find . -name *.log -exec gzip {} \;", "find . -name *.$USER", f"work {URL}?a=1&b=$USER")
        advice = self.start("".join(f"{RARE} {command}\n" for command in commands))
        self.assertEqual([text.split("`")[1::2] for text in advice], [["2>&1"], ["-name '*.log'"], [], []])

        advice, = self.start(yaml.safe_dump(job_of(Row("", fields={"env": {"TO": "~/a"}}))), "jobs.yaml")
        self.assertIn("command: the text that chronosctl validate shows", advice)
        self.assertIn('`export TO="$HOME/a";`', self.node.ctl("validate", self.node.file, names_server=False))


if __name__ == "__main__":
    unittest.main()
