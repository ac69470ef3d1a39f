"""Compares the answers of nodes with the document of GET /api/v1/openapi.json. It is stricter than clients should be: each status and each
field of an answer must be in the document. harness.py calls check() for each request, so every test finds what core/node/api/openapi/openapi.yaml lacks."""
import functools
import json
import re
import subprocess
from pathlib import Path

TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)")
TYPES = {"object": dict, "array": list, "string": str, "boolean": bool, "null": type(None), "integer": int, "number": (int, float)}
CONNECTION = {405, 408, 414, 431, 501, 505}  # the answer "default" of each route
LARGE = 64 * 1024  # bytes; a longer answer would take too long


def _has_type(value, name):
    return isinstance(value, TYPES[name]) and (name == "boolean" or not isinstance(value, bool))


class Document:
    def __init__(self, document):
        self.json = document
        paths = sorted(document["paths"], key=lambda path: path.count("{"))  # a fixed part comes before a parameter
        self.paths = [(re.compile(re.sub(r"\{[^}]+\}", "[^/]+", path.replace(".", r"\."))), path) for path in paths]

    def resolve(self, schema):
        while "$ref" in schema:
            target = self.json
            for part in schema["$ref"][2:].split("/"):
                target = target[part]
            schema = target
        return schema

    def operation(self, method, path):
        """None: the document has no such route."""
        for pattern, name in self.paths:
            if pattern.fullmatch(path):
                return self.json["paths"][name].get("get" if method == "HEAD" else method.lower())
        return None

    def problems(self, method, path, status, media, value):
        """What the document lacks or has wrong. `value`: the JSON of the answer, or None."""
        operation = self.operation(method, path)
        if operation is None or status in CONNECTION:
            return []
        answer = operation["responses"].get(str(status))
        if answer is None:
            return [f"the document lacks the status {status}"]
        content = self.resolve(answer).get("content", {})
        if method == "HEAD" or (not content and not media):
            return []
        if media not in content:
            return [f"the document lacks the type {media!r} of status {status}"]
        return list(self.compare(content[media]["schema"], value, "")) if value is not None else []

    def has_field(self, method, path, status, keys):
        """Whether the JSON of this answer can have the field to which these keys lead; "0" leads into a list."""
        operation = self.operation(method, path)
        answer = operation and operation["responses"].get(str(status), operation["responses"].get("default"))
        schemas = [media["schema"] for media in self.resolve(answer or {}).get("content", {}).values()]
        for key in keys:
            schemas = [inner for schema in schemas for inner in self.inside(schema, key)]
        return bool(schemas)

    def inside(self, schema, key):
        """Yields the schemas of a member."""
        schema = self.resolve(schema)
        for choice in schema.get("anyOf", []):
            yield from self.inside(choice, key)
        kinds = schema.get("type", [] if "anyOf" in schema else ["object", "array"])
        properties, others = schema.get("properties"), schema.get("additionalProperties")
        if "array" in kinds and key == "0":
            yield schema.get("items", {})
        elif "object" not in kinds:
            return
        elif key in (properties or {}):
            yield properties[key]
        elif properties is None or others:
            yield others if isinstance(others, dict) else {}

    def compare(self, schema, value, where):
        """Yields problems; `where` is a JSON pointer into the answer."""
        name = schema.get("$ref", "").rpartition("/")[2]
        schema = self.resolve(schema)
        if "x-type" in schema and value is not None:
            schema = self.json["components"]["schemas"][schema["x-type"]]
        if "anyOf" in schema:
            found = [list(self.compare(choice, value, where)) for choice in schema["anyOf"]]
            if all(found):
                yield from min(found, key=len)
            return
        kinds = schema.get("type", [])
        kinds = [kinds] if isinstance(kinds, str) else kinds
        if kinds and not any(_has_type(value, kind) for kind in kinds):
            yield f"{where} is {value!r:.80}, not {' or '.join(kinds)}"
            return
        if value not in schema.get("enum", schema.get("x-extensible-enum", [value])):
            yield f"{where} is {value!r:.80}, which the document lacks"
        if isinstance(value, str):
            if not re.search(schema.get("pattern", ""), value) or (schema.get("format") == "date-time" and not TIME.fullmatch(value)):
                yield f"{where} is {value!r:.80}, which has another form"
        elif isinstance(value, list):
            for index, item in enumerate(value):
                yield from self.compare(schema.get("items", {}), item, f"{where}/{index}")
        elif isinstance(value, dict):
            yield from self.compare_object(schema, value, where, name)

    def compare_object(self, schema, value, where, name):
        properties, others = schema.get("properties"), schema.get("additionalProperties")
        for key, item in value.items():
            if key in (properties or {}):
                yield from self.compare(properties[key], item, f"{where}/{key}")
            elif isinstance(others, dict):
                yield from self.compare(others, item, f"{where}/{key}")
            elif properties is not None and not others:
                yield f"the document lacks the field {where}/{key} of {name or 'an object'}"
        for key in schema.get("required", []):
            if key not in value:
                yield f"{where} has no {key}"


@functools.cache
def load(program):
    """The document as the program chronos-openapi prints it; None: it is not built, or not from the present sources."""
    sources = Path(__file__).resolve().parents[2] / "core/node/api"
    if not program.exists() or program.stat().st_mtime < max(source.stat().st_mtime for source in sources.rglob("*")):
        return None
    return Document(json.loads(subprocess.run([program], capture_output=True, check=True).stdout))


def check(program, method, path, answer):
    """Fails if the document lacks something of this answer."""
    document = load(program)
    if document is None or len(answer.body) > LARGE or answer.headers["Content-Encoding"]:
        return
    has_fields = re.search(r"[?&]fields=", path)
    path, media = path.split("?")[0], (answer.headers["Content-Type"] or "").split(";")[0]
    value = answer.json if media.endswith("json") and not media.endswith("ndjson") and answer.body else None
    problems = document.problems(method, path, answer.status, media, value)
    if has_fields or (isinstance(value, dict) and value.keys() <= {"id"} and "/jobs" in path):  # or the job was deleted before the answer
        problems = [problem for problem in problems if not re.fullmatch(r"(/jobs/\d+)? has no \w+", problem)]
    assert not problems, f"{method} {path}, status {answer.status}, does not match core/node/api/openapi/openapi.yaml: " + "; ".join(problems[:10])
