"""Makes the JSON Schema of `chronosctl schema` from the types of the OpenAPI document. Those have one spelling for each value, which suits
generated clients. This schema adds the spellings that people write in files."""
import json
import re
from pathlib import Path

PREFIX = "#/components/schemas/"
SHARES = Path(__file__).resolve().parents[2] / "core/state/resources/shares.h"
LISTS = {"jobs": "Job", "calendars": "Calendar", "locks": "Lock", "variables": "Variable", "notifiers": "Notifier", "teams": "Team"}
SINGLE = ("exclude", "only", "locks", "notify", "depends_on", "outputs", "skip_exit_codes")  # one value may stand without its list
SCALAR = ["string", "number", "boolean"]
SHARED_PARTS = {r"^(x-|\.)": {}}
NAME = {"type": ["string", "number"], "pattern": "^[A-Za-z0-9_][A-Za-z0-9._-]*$", "maxLength": 128}
LOCAL_TIME = {"type": "string", "pattern": "[0-9]{4}"}  # the node reads many forms, each with a year


def ref(name):
    return {"$ref": f"#/definitions/{name}"}


def plain(value):
    """Without what only OpenAPI needs."""
    if isinstance(value, list):
        return [plain(item) for item in value]
    if not isinstance(value, dict):
        return "#/definitions/" + value.removeprefix(PREFIX) if isinstance(value, str) and value.startswith(PREFIX) else value
    result = {key: plain(item) for key, item in value.items() if key not in ("examples", "x-executor") and (key, item) != ("required", [])}
    if result.get("if") == {"type": "object"}:
        del result["if"]
        result.update(result.pop("then"))
    if isinstance(result.get("description"), str):
        result["description"] = re.sub(r"\[([^]]+)\]\([^)]+\)", r"\1", result["description"])
    if result.get("type") == "object" and result.get("additionalProperties") == {"type": "string"}:
        result["additionalProperties"] = {"type": SCALAR}  # PORT: 8080
    return result


def loosen_option(schema):
    for inner in [*schema.get("properties", {}).values(), schema.get("items")]:
        if inner:
            loosen_option(inner)
    if "enum" in schema:
        words = schema.pop("enum")
        cases = ["".join(f"[{c.upper()}{c.lower()}]" if c.isalpha() else c for c in word) for word in words]
        schema["anyOf"] = [{"enum": words}, {"pattern": f"^({'|'.join(cases).replace('.', '[.]')})$"}]
    elif "iB" in schema.get("pattern", ""):
        schema["type"] = ["string", "integer"]
    elif schema.get("type") == "string" and "pattern" not in schema:
        schema["type"] = SCALAR


def accept_command_file(rule):
    """Adds it to each choice of the job itself that `command` or `argv` satisfies."""
    for key in "anyOf", "oneOf":
        if any({"required": [name]} in rule.get(key, []) for name in ("command", "argv")):
            rule[key].append({"required": ["command_file"]})
    for inner in [*rule.get("allOf", []), rule.get("if"), rule.get("then")]:
        if inner:
            accept_command_file(inner)


def loosen_job(types):
    accept_command_file(types["NewJob"])
    fields = types["NewJob"]["properties"]
    for name in SINGLE:
        field = fields[name]
        choices = field.get("anyOf", [{key: item for key, item in field.items() if key != "description"}])
        fields[name] = {"description": field["description"], "anyOf": [*choices, choices[0]["items"]]}
    for name in "start_at", "end_at":
        fields[name] = {**LOCAL_TIME, "description": fields[name]["description"]}
    fields["command_file"] = {"type": "string", "minLength": 1, "description": "A file with the script, which chronosctl sends as `command`."}
    fields["name"]["type"] = ["string", "number"]
    fields["description"]["type"] = SCALAR
    fields["params"]["additionalProperties"] = {"if": {"type": ["object", "array"]}, "then": ref("Param")}  # a default, or nothing
    fields["params"] |= {"type": ["object", "array"], "items": {"type": "string"}}  # a list names required texts
    types["NewJob"]["patternProperties"].update(SHARED_PARTS)


def loosen_calendar(schema):
    text = {"type": "string", "minLength": 1}
    for name, description in (("file", "Files of holidays beside this file: iCalendar, CSV, or a list of days."),
                              ("pick", "Takes only the days of `file` whose name or category contains one of these texts."),
                              ("omit", "Leaves out the days of `file` whose name or category contains one of these texts.")):
        schema["properties"][name] = {"description": description, "anyOf": [text, {"type": "array", "maxItems": 64, "items": text}]}
    weekday = "([Ss][Uu][Nn]|[Mm][Oo][Nn]|[Tt][Uu][Ee]|[Ww][Ee][Dd]|[Tt][Hh][Uu]|[Ff][Rr][Ii]|[Ss][Aa][Tt])"
    hours = "[0-9]{2}:[0-9:]+-[0-9]{2}:[0-9:]+"
    schema["properties"]["days"]["items"]["pattern"] += f"|^{weekday}([,-]{weekday})*( {hours})?$|^{hours}$"


def name_resources(types):
    """In a request, the path has the name. An export also has the members of an answer."""
    for kind in LISTS.values():
        if kind == "Job":
            continue
        schema = types[f"New{kind}"]
        schema["properties"] = {"name": {**NAME, "pattern": "^[A-Za-z_][A-Za-z0-9_]*$"} if kind == "Variable" else NAME, **schema["properties"]}
        schema["required"] = ["name", *schema.get("required", [])]
        ignored = sorted(types[kind]["properties"].keys() - schema["properties"].keys() - {"warnings"})
        schema.setdefault("patternProperties", {})[f"^({'|'.join(ignored)})$"] = {}
    types["NewCalendar"]["properties"]["timezone"]["type"] = ["string", "null"]
    types["NewVariable"]["properties"]["value"]["type"] = SCALAR
    types["NewTeam"]["properties"]["shares"].update(additionalProperties={"type": ["integer", "string"], "minimum": 1},
                                                    propertyNames={"enum": re.findall(r'^ +X\(\w+, "(\w+)"', SHARES.read_text(), re.M)})


def item(kind):
    if kind not in ("Job", "Notifier"):
        return ref(f"New{kind}")
    return {"if": ref("OtherExecutor"), "then": {"type": "object", "required": ["name"]}, "else": ref(f"New{kind}")}


def make(document):
    types = {name: plain(schema) for name, schema in document["components"]["schemas"].items()}
    for name, schema in document["components"]["schemas"].items():
        if "x-executor" in schema:
            loosen_option(types[name])
    loosen_job(types)
    loosen_calendar(types["NewCalendar"])
    name_resources(types)
    types["OtherExecutor"] = {"$comment": "chronosctl schema --executor adds to this list", "anyOf": [False]}
    types["Lists"] = {"type": "object", "additionalProperties": False, "patternProperties": {**SHARED_PARTS, "^next_cursor$": {}},
                      "properties": {key: {"type": ["array", "null"], "items": item(kind)} for key, kind in LISTS.items()}}
    has_lists = {"anyOf": [{"required": ["jobs"]}, {"not": {"required": ["name"]}, "anyOf": [{"required": [key]} for key in LISTS]}]}
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "title": "A file of Chronos jobs", "type": ["object", "array", "null"],
              "items": item("Job"), "if": {"type": "object"}, "then": {"if": has_lists, "then": ref("Lists"), "else": item("Job")}, "definitions": {}}
    while missing := sorted(set(re.findall(r'"#/definitions/(\w+)', json.dumps(schema))) - schema["definitions"].keys()):
        schema["definitions"].update({name: types[name] for name in missing})
    return schema


def lines(value, depth=0):
    """One line for each field and each rule, so that changes merge."""
    if depth == 4 or not value or not isinstance(value, (dict, list)) or len(json.dumps(value)) < 100:
        return json.dumps(value, separators=(",", ":"))
    if isinstance(value, list):
        return "[\n" + ",\n".join(lines(one, depth + 1) for one in value) + "\n]"
    return "{\n" + ",\n".join(f"{json.dumps(key)}:{lines(one, depth + 1)}" for key, one in value.items()) + "\n}"


def text(document):
    return lines(make(document)) + "\n"
