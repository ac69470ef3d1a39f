"""What dkron 4.0.9 starts or sends for a job: a model of its executors shell and http, and seeded jobs for them."""
import base64
import json
import re
from urllib.parse import quote, unquote, unquote_to_bytes

PIECES = ["a", "b c", "2", "é", " ", "\t", "\n", "\r\n", "'", "''", '"', '""', "\\", "\\\\", "$", "$(", ")", "`", "(", ";", "&", "|", ">", "2>&1", "#", "*",
          "%", "=", ":", "~", "${env:HOME}", "$${x}", "{{.JobName}}", "{{.Name}}", "{{{", "}}", "{{'{{'}}", "\u00a0", "\x01", "yes", "null", "- ", ": "]


def text(random, most=5, without=""):
    pieces = [piece for piece in PIECES if not set(piece) & set(without)]
    return "".join(random.choices(pieces, k=random.randint(0, most)))


def words(line):
    """The arguments of a command without a shell (go-shellwords 1.0.12); None if dkron refuses it."""
    found, word, inside = [], None, set()
    characters = iter(line)
    for c in characters:
        if c == "\\" and "'" not in inside:
            c = next(characters, None)
            if c is None:
                return None
        elif c in " \t\r\n" and not inside:
            found, word = found + [word], None
            continue
        elif c in ";&|<>" and not inside:
            word = None if c == ">" and re.match("[0-9]", word or "") else word
            break
        elif c in "'\"" and inside <= {c, "`"}:
            inside ^= {c}
            c = ""
        elif c in "`)" and inside <= {c}:
            inside ^= {c}
        elif c == "(" and inside <= {")"}:
            if inside or not (word or "").endswith("$"):
                return None
            inside.add(")")
        word = (word or "") + c
    return None if inside else [word for word in found + [word] if word is not None]


def process(job):
    """Arguments, the job's own variables, and standard input; None if dkron cannot start it."""
    config = job["executor_config"]
    is_script = config.get("shell") in ("1", "t", "T", "true", "True", "TRUE")
    arguments = ["/bin/sh", "-c", config["command"]] if is_script else words(config["command"])
    variables = dict(item.split("=", 1) for item in config["env"].split(",") if "=" in item)
    return arguments and (arguments, {**variables, "ENV_JOB_NAME": job["name"]}, base64.b64decode(config["payload"]))


def shell_job(random, name, program):
    is_script = random.random() < 0.3
    if is_script:
        first = random.choice(["", "#!/bin/false\n"])
        command = f"{first}{program} '{text(random, 8, chr(39))}'" + random.choice(["", "\r", "\r\n"])
    else:
        command = f"{program} " + " ".join(text(random, 3) for _ in range(random.randint(0, 3)))
    variables = [random.choice(["A", "B", "_c", "ENV_JOB_NAME", "LANG"]) + "=" + text(random) for _ in range(random.randint(0, 3))]
    return {"name": name, "schedule": "@manually", "executor": "shell",
            "executor_config": {"command": command, "shell": random.choice(["true", "True", "1"] if is_script else ["", "false", "yes"]),
                                "cwd": "/", "env": ",".join(variables), "payload": base64.encodebytes(text(random, 20).encode()).decode()}}


def request(job):
    """Method, target, the job's own headers in lower case, and body."""
    config = job["executor_config"]
    login, path, query = re.fullmatch(r"http://(?:([^/]*)@)?[^/]*([^?#]*)([^#]*).*", config["url"]).groups()
    if not re.fullmatch(r"[\w\-.~$&+,/:;=@!'()*\[\]%]*", path, re.ASCII):
        path = quote(unquote_to_bytes(path), safe="$&+,/:;=@")
    headers = {}
    if login is not None:
        headers["authorization"] = "Basic " + base64.b64encode(unquote(login if ":" in login else login + ":").encode()).decode()
    for line in json.loads(config["headers"]):
        name, value = line.split(":")[:2]
        headers[name.lower()] = value.strip()
    return config["method"], path + query, headers, config["body"].encode()


def http_job(random, name, address):
    control = "\t\r\n\x01"
    method = random.choice(["GET", "HEAD", "POST", "POST", "PUT", "PATCH", "DELETE"])
    login = random.choice(["", "", "ann@", "ann:@", "ann:a%40b%20%24%7Benv:A%7D@", "a@b:c:d@"])
    path = text(random, 3, control + "%#") + random.choice(["", "%2F", "%c3%a9", "/x/"])
    query = random.choice(["", "?q=" + text(random, 3, control + " é\u00a0#"), "#part"])
    headers = [random.choice(["X-A", "x-a", "Authorization", "Accept", "User-Agent"]) + ":" + text(random, 2, "\r\n\x01:") + "v" + text(random, 2, "\r\n\x01")
               for _ in range(random.randint(0, 3))]
    headers.append("content-type: " + random.choice(["application/json", "text/plain", "application/x-www-form-urlencoded"]))
    return {"name": name, "schedule": "@manually", "executor": "http",
            "executor_config": {"method": method, "url": f"http://{login}{address}/{name}/{path}{query}", "headers": json.dumps(headers),
                                "body": "" if method in ("GET", "HEAD") else text(random, 8)}}
