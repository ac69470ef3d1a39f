#!/usr/bin/env python3
"""Checks that docs/reference/api.md and the output of `chronosctl schema` match the OpenAPI document: `reference.py PATH/chronos-openapi`.
With CHRONOS_TEST_WRITE_DOCS it writes both files."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import files_schema

ROOT = Path(__file__).resolve().parents[2]
REFERENCE = ROOT / "docs" / "reference"
MARK = "<!-- The rest is generated from core/node/api/openapi/openapi.yaml: CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs -->"
# Title, and a pattern for the paths. A route belongs to the last section that matches.
SECTIONS = [("The node", ""), ("Jobs", "/v1/job"), ("Schedules", "/v1/(schedules|times)"), ("Calendars", "/v1/calendars"), ("Locks", "/v1/locks"),
            ("Pauses", "/v1/pauses"), ("Runs", "/(executions|runs|search)"), ("Notifiers", "/v1/notifiers"), ("Variables", "/v1/variables"),
            ("Overview", "/v1/(attention|timeline|forecast|events)"), ("Sessions", "/v1/session"), ("Tokens", "/v1/tokens"), ("Teams", "/v1/teams"),
            ("Audit log", "/v1/audit"), ("Executors", "/v1/executors"), ("The cluster", "/v1/cluster"), ("Pings", "^/ping"), ("Hooks", "^/hook"),
            ("Problems and mutes", "/v1/(problems|mutes)"), ("Pipelines and approvals", "/v1/(pipelines|rounds|approvals)"),
            ("Plans and sources", "/v1/(plans|sources|drift|files)"), ("Hosts and agents", "/v1/host"), ("Crontab lines", "/v1/cron")]
JOB_TYPES = {"Job", "NewJob", "JobPatch", "RetryPolicy", "Ping"}  # jobs.md has most of their fields, from the same table
WITH_EXAMPLE = {"Job", "NewJob", "JobPatch", "Run", "NewBackfill", "NewCalendar", "NewPause", "NewNotifier", "NewToken", "NewNode",
                "ScheduleQuestion", "Executor", "ExecutorTest", "ExecutorTestResult"}  # the document makes up the other examples
CONFIGS = {f"{name}Config" for name in "Shell Http Smtp Sql Mqtt Container Kubernetes Ssh Systemd".split()}  # the pages of the executors have them
ON_EACH_GET = {"consistent", "X-Chronos-Min-Index"}


def link(title):
    return f"[{title}](#{re.sub(r'[^a-z0-9_ -]', '', title.lower()).replace(' ', '-')})"


def last_part(reference):
    return reference["$ref"].rsplit("/", 1)[1]


def bounds(schema, low, high, unit=""):
    low, high = schema.get(low), schema.get(high)
    if high is None:
        return f" (at least {low:,})" if low and not unit else ""
    return f" ({low:,} to {high:,}{unit})" if low else f" (up to {high:,}{unit})"


def type_text(schema):
    if "$ref" in schema:
        return "map" if last_part(schema) in CONFIGS else link(last_part(schema))
    if "x-type" in schema:
        return f"{link(schema['x-type'])} or null"
    if "anyOf" in schema:
        return " or ".join(map(type_text, schema["anyOf"]))
    if words := schema.get("enum") or schema.get("x-extensible-enum"):
        return ", ".join("null" if word is None else f"`{word}`" for word in words)
    kind = schema.get("type", "any")
    if isinstance(kind, list):
        return " or ".join(type_text({**schema, "type": one}) for one in kind)
    if kind == "array":
        return f"list{bounds(schema, 'minItems', 'maxItems')} of {type_text(schema['items'])}"
    if kind == "object" and schema.get("additionalProperties"):
        return f"map{bounds(schema, 'minProperties', 'maxProperties')} of {type_text(schema['additionalProperties'])}"
    if kind == "string" and schema.get("format") == "date-time":
        return "time"
    if kind == "string":
        return "duration" if "([0-9]+ms)?" in schema.get("pattern", "") else "text" + bounds(schema, "minLength", "maxLength", " bytes")
    return kind + (bounds(schema, "minimum", "maximum") if kind in ("integer", "number") else "")


def prose(text):
    """Marks names such as next_run and ******** as code."""
    text = re.sub(r'`[^`]*`|(\*+|\b\w[\w.]*(?:[_=]\w+)+)', lambda match: f"`{match[1]}`" if match[1] else match[0], text)
    return text.replace("|", "\\|")


def table(first, rows):
    return "\n".join([f"| {first} | type | meaning |", "|---|---|---|",
                      *(f"| `{name}`{mark} | {type_text(schema)} | {prose(about)} |" for name, mark, schema, about in rows)])


def parameter_table(first, parameters):
    return table(first, [(one["name"], " (required)" if one.get("required") else "", one["schema"],
                          one.get("description") or one["schema"].get("description", "")) for one in parameters])


def content_text(content):
    return " or ".join(dict.fromkeys(type_text(one["schema"]) if re.search("[/+]json$", media) else f"`{media}`"
                                     for media, one in content.items()))


def answer_text(status, answer):
    about = "" if answer["description"] in ("done", "created", "accepted") else f"({prose(answer['description'])})"
    return " ".join(filter(None, [status, content_text(answer.get("content", {})), about]))


def route(title, operation, shared, tables):
    """`tables` has the title of the first route with each table of parameters."""
    role = f"Role: {operation['security'][0]['token'][0]}." if operation["security"] else "Needs no token."
    yield f"### {title}"
    yield " ".join(filter(None, [prose(operation["summary"]) + ".", role,
                                 operation.get("description")]))
    parameters = operation.get("parameters", [])
    answers = {status: one for status, one in operation["responses"].items() if "$ref" not in one}
    body = operation.get("requestBody", {})
    common = [last_part(one).removesuffix("_parameter") for one in parameters if "$ref" in one and last_part(one) in shared]
    facts = {link("Common parameters"): ", ".join(f"`{name}`" for name in common),
             "Body" if body.get("required") else "Optional body": content_text(body.get("content", {})),
             "Response": "; ".join(answer_text(*one) for one in answers.items()),
             "Response headers": ", ".join(dict.fromkeys(f"`{name}`" for one in answers.values() for name in one.get("headers", {}))),
             "Action in the audit log": ", ".join(f"`{action}`" for action in operation.get("x-audit-actions", []))}
    yield "\n".join(f"- {name}: {text}" for name, text in facts.items() if text)
    if own := [one for one in parameters if "$ref" not in one]:
        text = parameter_table("query", own)
        yield text if tables.setdefault(text, title) == title or len(own) < 3 else f"Query: as for {link(tables[text])}."


def routes(document):
    components, tables, sections = document["components"], {}, {title: [] for title, _ in SECTIONS}
    common = {name: one for name, one in components["parameters"].items() if one["in"] != "path"}
    titles = sorted(sections, key=lambda title: title == "The node")
    yield "\n".join(f"- {link(title)}" for title in titles)
    yield "## Common parameters"
    yield "`{job}` in a path is the id or the name of a job. To avoid reading outdated data, add the query parameter `consistent` or the header `X-Chronos-Min-Index` to any `GET` request."
    for place in ("query", "header"):
        yield parameter_table(place, [one for one in common.values() if one["in"] == place])
    yield parameter_table("response header", [{"name": name, **one} for name, one in components["headers"].items()])
    for path, methods in document["paths"].items():
        section = [title for title, pattern in SECTIONS if re.search(pattern, path)][-1]
        sections[section] += [(f"`{method.upper()} {path}`", operation) for method, operation in methods.items()]
    for section in titles:
        yield f"## {section}"
        for title, operation in sections[section]:
            yield from route(title, operation, common.keys() - ON_EACH_GET, tables)


def fields(name, schema, earlier):
    """Leaves out the fields that jobs.md or an earlier type has."""
    properties = schema["properties"]
    if name in JOB_TYPES:
        tables = re.findall(r"<!-- (?:fields|answers): begin.*?: end -->", (REFERENCE / "jobs.md").read_text(), re.S)
        known = set(re.findall(r"^\| `(?:\w+\.)?(\w+)` \|", "".join(tables), re.M))
        yield "See [Jobs](jobs.md#fields)."
    else:
        bases = [other for other, its in earlier.items() if len(its) > 8 and all(properties.get(key) == its[key] for key in its)]
        base = max(bases, key=lambda other: len(earlier[other]), default=None)
        known = earlier.get(base, {})
        if base:
            yield f"Has the fields of {link(base)}."
    earlier[name] = properties
    if rows := [(key, "" if key in schema.get("required", []) else "?", one, one.get("description", ""))
                for key, one in properties.items() if key not in known]:
        yield table("field", rows)


def types(schemas):
    earlier = {}
    yield "## Types"
    yield "A field with `?` can be absent."
    for name, schema in schemas.items():
        if name in CONFIGS:
            continue
        yield f"### {name}"
        if "properties" in schema:
            yield from fields(name, schema, earlier)
        else:
            text = f"text that matches `{schema['pattern']}`" if "pattern" in schema else type_text(schema)
            text = ": ".join(filter(None, [text, schema.get("description")]))
            if "enum" in schema or "x-extensible-enum" in schema:
                text = f"The possible values are {text}."
            yield text + (" Later versions can add values." if "x-extensible-enum" in schema else "")
        if name in WITH_EXAMPLE:
            yield f"```json\n{json.dumps(schema['examples'][0], indent=2)}\n```"


def main():
    document = json.loads(subprocess.run([sys.argv[1]], stdout=subprocess.PIPE, check=True).stdout)
    by_hand, _ = (REFERENCE / "api.md").read_text().split(MARK)
    page = "\n\n".join([by_hand + MARK, *routes(document), *types(document["components"]["schemas"])]) + "\n"
    for file, text in (REFERENCE / "api.md", page), (ROOT / "core/ctl/validate/files.schema.json", files_schema.text(document)):
        if "CHRONOS_TEST_WRITE_DOCS" in os.environ and file.read_text() != text:
            file.write_text(text)
        if file.read_text() != text:
            return f"{file.relative_to(ROOT)} is out of date; `CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs` writes it"
    return 0


sys.exit(main())
