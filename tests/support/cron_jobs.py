"""Random CronJobs, and what a kubelet starts for them, for the tests of `chronosctl migrate kubernetes`."""
import copy
import json
import re

NAMES = ["A", "B", "DB_URL", "a", "TOKEN", "my.var", "two words", "IFS"]
PIECES = ["$", "$$", "$(", ")", "(", "$()", "$(nobody)", "$(" + "x" * 300 + ")", "${A}", "$A", "${env:HOME}", "$${", "${file:/x}", "{var:x}", "}",
          "'", '"', "`", "\\", " ", "  ", "\t", "\n", "\n\n", "\r\n", "#", " #", ": ", "-", "%", "~", ";", "é", "\u2028", "\x85", "\ufeff", "\x01",
          "x", "yes", "010", "null", "{{.JobName}}"]
SECRETS = {"plain": "s3cret-value", "odd": "it's $(A) \"$$\" ${env:HOME}\n *"}
ODD_VALUES = [None, True, False, 0, -1, 7, 1.5, 2 ** 31, 2 ** 63 - 1, "", "x", "true", "5", "a=b", "a\nb", "********", "${env:A}", "/${var:A}", "/" * 5000,
              "CHRONOS_JOB_ID", "x" * 300, "\0", [], {}, [""], ["x"], [5], [None], [{}], {"x": "y"}, {"": 1}]


def text(random, names, most=5):
    return "".join(f"$({random.choice(names)})" if random.random() < 0.35 else random.choice(PIECES) for _ in range(random.randint(0, most)))


def container(random, program):
    """It starts `program`, a list of words, directly or in a script."""
    names = NAMES if random.random() < 0.4 else NAMES[:5]
    env = [{"name": random.choice(names), "value": text(random, names)} if random.random() < 0.8 else
           {"name": random.choice(names), "valueFrom": {"secretKeyRef": {"name": "db", "key": random.choice(list(SECRETS))}}}
           for _ in range(random.randint(0, 6))]
    words = program + [text(random, names) for _ in range(random.randint(0, 4))]
    if random.random() < 0.4:
        here = f"{' '.join(program)} \"$(cat <<'END'\n{text(random, names, 8)}\nEND\n)\"".replace("$(cat", "$$(cat")
        words = [random.choice(["sh", "/bin/sh", "bash"]), random.choice(["-c", "-c", "-ec"]), here]
    cut = random.randint(1, len(words))
    return {"name": "main", "image": "tools", "command": words[:cut], "args": words[cut:], "env": env, "workingDir": random.choice(["/", "/usr"])}


def cron_job(name, main):
    return {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name, "namespace": "default", "labels": {"app": "web"}},
            "spec": {"schedule": "0 3 29 2 *", "timeZone": "UTC", "suspend": False, "concurrencyPolicy": "Allow", "startingDeadlineSeconds": 60,
                     "jobTemplate": {"spec": {"backoffLimit": 0, "activeDeadlineSeconds": 600, "parallelism": 1, "template": {
                         "spec": {"restartPolicy": "Never", "activeDeadlineSeconds": 300, "containers": [main]}}}}}}


def places(value):
    """(list or object, key) of each value at each depth."""
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        yield value, key
        yield from places(value[key])


def damaged(random, manifest):
    """A copy in which one value is an odd one."""
    manifest = copy.deepcopy(manifest)
    parent, key = random.choice([place for place in places(manifest) if place[1] != "kind"])
    parent[key] = random.choice(ODD_VALUES)
    return manifest


def documents(manifests):
    return "".join(f"---\n{json.dumps(manifest)}\n" for manifest in manifests)


def expand(value, variables):
    """"Define Dependent Environment Variables" in the manual of Kubernetes: $$ is $, and an unknown $(NAME) stays."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]), value)


def started(main):
    """Arguments and environment. A variable sees those before it, an argument sees all; secrets are not expanded."""
    env = {}
    for entry in main["env"]:
        env[entry["name"]] = expand(entry["value"], env) if "value" in entry else SECRETS[entry["valueFrom"]["secretKeyRef"]["key"]]
    return [expand(word, env) for word in main["command"] + main["args"]], env
