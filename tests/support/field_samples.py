"""Jobs that together give each writable field a value other than its default.

The fields come from GET /api/v1/job-fields, so a new row of the table joins by itself. It needs an entry here only if its type does not
tell a valid value (VALUES), or if it cannot be combined with the other fields of the job "plain" (HOMES)."""
import copy

# Send these requests first.
RESOURCES = [
    ("PUT", "/api/v1/calendars/sample-holidays", {"days": ["2090-12-25"]}),
    ("PUT", "/api/v1/calendars/sample-days", {"days": ["2090-01-05"]}),
    ("PUT", "/api/v1/notifiers/sample-ops", {"command": "true"}),
    ("PUT", "/api/v1/variables/SAMPLE_KEY", {"value": "for signatures"}),
]

DAILY = {"schedule": "@daily", "command": "true"}
ON_HOSTS = {"hosts": ["sample-*", "!sample-vault"], "all": True}
# In the order of their creation.
BASES = {
    "plain": {},
    "step": {"command": "true", "timezone": "UTC"},
    "listing": {**DAILY, "outputs": ["list"]},
    "new-items": {"command": "true", "depends_on": ["sample-listing"], "params": {"path": {}}, "each": "${output:sample-listing.list}"},
    "waiting": {**DAILY, "depends_on": ["sample-parent"]},
    "hosts": DAILY,
    "autonomous": {**DAILY, "placement": ON_HOSTS},
    "sets": {**DAILY, "max_concurrent": 1000},  # only without `each` is that the default
    "hook": {"webhook": "http://127.0.0.1:9/", "method": "PUT", "params": {"commit": {"default": "main"}}},
    "ping": {},
    # These are stored as a map that is empty or has only defaults.
    "bare-hook": {"command": "true", "hook": True},
    "bare-approval": {**DAILY, "approval": True},
    "bare-ping": {"schedule": "@yearly", "ping": {}},
    # These options cannot stand beside `command`.
    "argv": {"schedule": "@manually", "executor": "shell", "argv": ["echo", "on", "1.10"]},
    "reordered": {"schedule": "@manually", "command": {"cwd": "/", "command": "true"}},
}
HOMES = {"own_timezone": "step", "depends_on": "step", "depends_match": "step", "gather": "step", "placement": "hosts", "rollout": "hosts", "autonomous": "autonomous", "each": "sets",
         "hook": "hook", "calls": "hook", "ping": "ping", "every_run_counts": "sets", "start_when": "waiting", "only_new": "new-items"}

VALUES = {
    "/description": "yes: \"quoted\" # größer\nand a second line",
    "/schedule": ["0 3 * * *", "30 15 * * 1-5"],
    "/timezone": "Europe/Berlin",
    "/executor": "shell",
    "/config": {"command": "echo one\necho 'two: 2'\n", "env": {"VERSION": "1.10", "EMPTY": "", "SWITCH": "no"}},
    "/timeout": "2h",
    "/retention": "400d",
    "/tags": {"team": "007"},
    "/placement": ON_HOSTS,
    "/deadline": "06:00",
    "/end_at": "2091-01-01T00:00:00.000Z",
    "/exclude": ["sample-holidays"],
    "/only": ["sample-days"],
    "/notify": ["sample-ops"],
    "/depends_on": [{"job": "sample-plain", "on": "failed"}, "sample-parent"],
    "/params": {"limit": {"type": "number", "default": 0}, "note": {"default": ""}},
    "/each": [{"region": "no"}, {"region": "se"}],
    "/outputs": ["rows", "note?"],
    "/ignore_advice": ["shell_hides_failure"],
    "/accepted_warnings": ["traceback", "output-3f2a9c1b"],
    "/skip_exit_codes": [3],
    "/rollout/at_once": "10%",
    "/rollout/stop_after": 2,
    "/calls/group_rate": "10/s",
    "/hook/secret": "${var:SAMPLE_KEY}",
    "/hook/filter": {"X-GitHub-Event": "push", "/ref": ["refs/tags/*", "true"]},
    "/hook/params": {"commit": "/after"},
}


def sampled(fields):
    """The fields that a request can store. The others are read-only, not stored, or belong to a line of a crontab."""
    return [field for field in fields if field["clone"]]


def value_of(field):
    if field["pointer"] in VALUES:
        return VALUES[field["pointer"]]
    word = f"sample_{field['name']}"
    candidates = {"boolean": [True, False], "choice": field.get("choices"), "integer": [7, 8], "number": [field.get("max")], "duration": ["7m", "8m"],
                  "time": ["2090-01-01T00:00:00.000Z"], "text": [word], "names": [[word]], "list": [[word]], "map": [{"sample": word}]}
    assert field["type"] in candidates, f"add a value for {field['pointer']} to VALUES"
    return next(value for value in candidates[field["type"]] if value != field.get("default"))


def jobs(fields):
    made = {home: {"name": f"sample-{home}", **base} for home, base in {"parent": DAILY, **BASES}.items()}
    groups = {field["pointer"].rpartition("/")[0] for field in fields}
    for field in sampled(fields):
        if field["pointer"] in groups | {"/name"}:
            continue
        top, _, inner = field["pointer"][1:].partition("/")
        job = made[HOMES.get(top, "plain")]
        place = job.setdefault(top, {}) if inner else job
        place[field["name"]] = value_of(field)
    return copy.deepcopy(list(made.values()))
