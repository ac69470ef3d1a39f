# ctest: tier=long part=documents
"""Runs tests of the node, and collects each job, calendar, lock, variable and notifier that it refuses in them. `chronosctl validate` and
the JSON Schema must refuse each one too, unless a list below has the reason. `wrong_documents.py FILE` takes an earlier collection."""
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.documents import schema_errors
from support.harness import BUILD, ROOT
from support.offline_ctl import findings

TESTS = (r"^(unit\.job_(document|rules)|world\.(after|approval|autonomous|calls|conditions|deadlines|fields|hosts_rollout|inputs|notifier_choice|"
         r"outputs_file|ping|pipelines|private_params|retry|rules|sets|units)|integration\.(api|bad_input|commands|edits|expect|job_check|"
         r"kubernetes_config|lists|mqtt|parameters|placement|resources|rights|schedules|sql|values|variables)\.lmdb)$")
# {reason: a pattern for "field: message"}
ONLY_A_NODE = {
    "the version of the nodes": r"feature level|all nodes are upgraded|upgrade all nodes",
    "the executors and the configuration of the node": r"this node does not have the executor|chronos\.yaml|this node has no |allowed_users of this node"
                                                       r"|the links between the nodes have no TLS",
    "a stored secret": r"stored value|stored secret|the path is masked only|can become false only with the value",
    "the stored job: a host has made it, or it is adopted": r"cannot be set; chronos agent|cron release|cannot be added to a job",
    "the scope of the token": r"outside of (the|your) scope",
    "the path of the request, which a file does not have": r"must be the one in the path",
    "another document in the cluster": r"there is no (calendar|notifier|job|variable|lock)|^/(exclude|only): leaves no time"
                                       r"|runs before this one|declares no output|nor one before it declares|serves only jobs with|has the same jobs"
                                       r"|uses the (parameter|output)|dependencies in all|makes a cycle|the cluster only watches",
    "a time in the past, which a stored job may keep": r"is not after now|is in the past|^/end_at: the schedule has no time before it",
}
NO_SCHEMA = {
    "the range of a duration, a size or a time": r"must be from \d+\w* to \d+[a-z]|must be after 1970|est interval is|9d\" is not a duration|must be between \d+[A-Za-z]"
                                                 r"|a duration (from|of at least) \d|calls in 1s to 24h|^/shares/\w+: must be",
    "two values must be compared": r"must be after start_at|must be at least initial_interval|is in \"exclude\", too|is given twice|must be shorter than|no run could succeed"
                                   r"|ends before it begins|from and to are equal|begins after its end",
    "dates must be computed": r"none of the months has|the schedule has no time|(must be|is not) a time such as|must be a day such as",
    "the time zones of the machine": r"is not a known time zone",
    "a size in bytes": r"is larger than \d+ [KM]iB|is longer than \d+ (bytes|KiB)|ha(s|ve) more than \d+ bytes|is too large",
    "values must fit the parameters of the job": r"^/each/|^/hook/params\S*: (the job has no such|gives no value)|^/params/\w+/(default|min|max|choices: a choice)",
    "the places of references in a text": r"parameters? (or|and) outputs?|stands for a secret in a crontab|names a variable|can name \d+ variables|with no reference",
    "rare forms of cron, which a pattern does not follow": r"0 is out of range|is larger than the field's range|W alone|\"a\" is not a number"
                                                           r"|^/weekly/\d+: day-of-week|\"@[A-Z]\w+\" is not a known macro",
    "the syntax of a regular expression": r"^/params/\w+/pattern",
    "a key or a line that no editor would write": r"its key must|each one line of",
    "a classic mistake, which needs a parser": r"or set ignore_advice",
    "the executor checks it in code": r"^/config: ",
}


def collect():
    names = re.findall(r"Test +#\d+: (\S+)", subprocess.run(["ctest", "--test-dir", BUILD, "-N"], stdout=subprocess.PIPE, text=True, check=True).stdout)
    chosen = "|".join(re.escape(name) for name in names if re.match(TESTS, name))
    with tempfile.NamedTemporaryFile("r") as file:
        subprocess.run(["ctest", "--test-dir", BUILD, "-j4", "--output-on-failure", "-R", f"^({chosen})$"], cwd=ROOT, check=True,
                       env={**os.environ, "CHRONOS_TEST_REFUSED": file.name})
        return file.read()


def file_of(refusal):
    """The request as the content of a file; None: it has no document."""
    route = re.fullmatch(r"POST /api/v1/(jobs)(?:\?.*)?|PUT /api/v1/(jobs|calendars|locks|variables|notifiers|teams)/([^/?]+)(?:\?.*)?", refusal["request"])
    if route is None or not refusal["errors"]:
        return None
    kind, value = route[1] or route[2], json.loads(refusal["body"])
    return {kind: [{"name": route[3], **value} if kind != "jobs" and isinstance(value, dict) else value]}


def judge(name, cases, are_refused, reasons):
    """Prints the counts, and each case without a reason. Returns their number."""
    counts = Counter()
    for (text, errors), is_refused in zip(cases, are_refused):
        found = [next((reason for reason, pattern in reasons.items() if re.search(pattern, error)), None) for error in errors]
        counts["refused" if is_refused else found[0] if all(found) else "WITHOUT A REASON"] += 1
        if not is_refused and not all(found):
            print(f"{name} accepts {text:.300}\n  the node: {errors[found.index(None)]:.200}")
    print(f"{name}, of {len(cases)} documents:", *(f"{count:5} {reason}" for reason, count in counts.most_common()), sep="\n")
    return counts["WITHOUT A REASON"]


def main():
    refusals = map(json.loads, (Path(sys.argv[1]).read_text() if len(sys.argv) > 1 else collect()).splitlines())
    cases = sorted({json.dumps(value): [f"{error['field']}: {error['message']}" for error in refusal["errors"]]
                    for refusal in refusals if (value := file_of(refusal))}.items())
    assert len(cases) > 100, "the tests have noted too few refusals"
    with ThreadPoolExecutor(2) as pool:
        by_validate = [any(one["level"] == "error" for one in found) for found in pool.map(findings, [text for text, _ in cases])]
    by_schema = schema_errors([json.loads(text) for text, _ in cases])
    return judge("validate", cases, by_validate, ONLY_A_NODE) + judge("the schema", cases, by_schema, {**ONLY_A_NODE, **NO_SCHEMA}) > 0


sys.exit(main())
