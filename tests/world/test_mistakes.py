# ctest: tier=main
"""The checks for classic mistakes: what they find, what they leave alone, and how CI sees them."""
import json
import os
import pathlib
import random
import re
import subprocess
import unittest

from support.world import CtlCase, Fleet, Node, listens

from support.ctl import DONE, REFUSED
from support.offline_ctl import findings

ROOT = pathlib.Path(__file__).resolve().parents[2]
URL = "http://127.0.0.1:9/cron"
LONG = "date\n" * 20
PIPEFAIL = "set -eo pipefail;"


def lenient(command):
    return {"command": command, "strict": False}


def observed(command):
    return {"command": command, "observe_guards": True, "strict": False}


def with_parameter(command, **more):
    return {"command": command, "params": {"customer": {"default": "a"}}, **more}


def retried(command):
    return {"command": command, "timeout": "10m", "retry_policy": {"max_attempts": 3}}


def with_env(command="run", **env):
    return {"command": command, "env": env}


def with_argv(*words):
    return {"executor": "shell", "argv": list(words)}


def mail(**texts):
    return {"executor": "smtp", "config": {"host": "127.0.0.1", "from": "a@example.com", "to": ["b@example.com"], "subject": "a", "body": "b", **texts}}


# The code, a command or the fields of a job, and the corrected text.
MISTAKES = [
    ("shell_syntax", "if check; then backup", "fi"),
    ("shell_syntax", "echo it's done", "'"),
    ("shell_syntax", "tar cf a-$(date +%F.tar b", ")"),
    ("shell_syntax", "for f in *; do gzip $f done", "done"),
    ("shell_syntax", "backup &&", "COMMAND"),
    ("shell_syntax", "backup >", "FILE"),
    ("shell_syntax", "echo backup (daily)", "'('"),
    ("shell_syntax", "first\n&& second", "'&&'"),
    *(("guard_hides_failure", {"command": command, "guarded": True}, fix) for command, fix in (
        ("flock -n lock backup", "observe_guards: true"), ("test -e new && backup", "observe_guards: true"), ("status | grep -q OK", "guarded: false"))),
    ("redirect_typo", "backup >log 2&>1", "backup >log 2>&1"),
    ("escaped_percent", r'backup "$(date "+\%m-\%d")"', 'backup "$(date "+%m-%d")"'),
    ("crontab_fields", "0 2 * * * root backup", "backup"),
    ("argv_without_shell", {"executor": "shell", "argv": ["backup", ">", "log"]}, "command: PROGRAM ARGUMENT ..."),
    *(("shell_hides_failure", lenient(command), "strict: true") for command in (
        "sudo -u postgres pg_dump shop | gzip > a.gz", "#!/bin/bash\nset -e\nmake 2>&1 | tee log", "(cd a && make) | logger", "cat a.sql | psql",
        "tar cf a b\r\necho done\r\n", "if a; then backup; fi; date", "backup; exit 0", "backup; echo $?", LONG + "rsync -a a b\ndate",
        "backup | grep -v noise")),
    ("shell_hides_failure", observed("backup | gzip >a && tar tf a | grep -v noise"), "strict: true"),
    ("shell_hides_failure", {"executor": "shell", "argv": ["/bin/bash", "-c", "make | tee log"]}, PIPEFAIL),
    *(("shell_hides_failure", f"{call} 'dump | gzip'", PIPEFAIL) for call in (
        "bash -lc", "flock lock /bin/sh -c", "flock -w 5 lock -c", "su - app -s /bin/sh -c", "docker exec app sh -c")),
    ("shell_hides_failure", "sh -c 'backup; date'", PIPEFAIL),
    ("export_hides_failure", 'export T="$(login)"; run', "T=$(...); export T"),
    *(("wait_hides_failure", command, "FIRST & a=$!; SECOND & b=$!; wait $a || failed=$?; wait $b || failed=$?; ...; exit ${failed:-0}")
      for command in ("a & b & wait", lenient("a & b & wait"), "for i in 1 2; do a $i & done; wait")),
    *(("script_directory", command, "cwd: /path/to/directory") for command in (
        'cd "$(dirname "$0")"', 'cd "${0%/*}"', 'D="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"', 'cd "$(dirname "$(readlink -f "$0")")"')),
    ("and_hides_failure", "set -e\ncd /srv && make\ndate", "cd /srv && make || exit"),
    ("or_hides_failure", "backup || echo failed", "backup || { echo failed; exit 1; }"),
    *(("dispatcher_skips_minute", {"schedule": "* * * * *", **fields}, "concurrency: allow") for fields in (
        {"command": "cd /srv && php artisan schedule:run >> /dev/null 2>&1"}, {"command": "su app -c 'php artisan schedule:run'", "concurrency": "queue"},
        {"executor": "shell", "argv": ["php", "artisan", "schedule:run"], "schedule": "@every 1m", "concurrency": "replace"})),
    ("background_command", "nohup backup >log 2>&1 &", "nohup backup >log 2>&1"),
    ("background_command", "first & second", "first; second"),
    ("unquoted_url", f"curl -f {URL}?a=1&b=2", "'https://HOST/PATH?a=1&b=2'"),
    ("unquoted_url", f"curl -f {URL}?a=1&b=$USER", '"https://HOST/PATH?a=1&b=2"'),
    ("docker_needs_terminal", "docker exec -u www -it app backup", "docker exec -u www -i app backup"),
    ("docker_needs_terminal", "/usr/bin/docker run -t -i app", "/usr/bin/docker run -i app"),
    ("exec_outlives_timeout", {"command": "docker exec app backup", "timeout": "10m", "retry_policy": {"max_attempts": 2}},
     "docker exec app timeout 600 backup"),
    ("curl_ignores_status", f"curl -s {URL}", "curl --fail ..."),
    ("wget_keeps_copies", f"wget -q {URL} >/dev/null 2>&1", "wget -O /dev/null ..."),
    ("asks_for_input", "apt-get update && apt-get upgrade", "apt-get update && apt-get -y upgrade"),
    ("asks_for_input", "mysqldump -p shop", "mysqldump --defaults-extra-file=FILE ..."),
    ("pgrep_finds_itself", "pgrep -f worker || worker", "#!/bin/bash"),
    *(("stops_own_node", retried(command), "on_node_loss: fail") for command in (
        "rotate && sudo systemctl restart chronos", "service chronos stop", "upgrade && reboot", "shutdown -r now", "pkill chronos")),
    ("unquoted_pattern", "find /srv -name *.log -delete", "find /srv -name '*.log' -delete"),
    ("unquoted_pattern", "find /srv -name *.$USER", 'find /srv -name "*.$USER"'),
    ("env_not_expanded", {"command": "run", "env": {"PATH": "$PATH:/opt/bin"}}, 'export PATH="$PATH:/opt/bin";'),
    ("env_not_expanded", {"command": "run", "env": {"TARGET": "~/dumps"}}, 'export TARGET="$HOME/dumps";'),
    ("env_not_expanded", {"command": "run", "env": {"DIR": "$DIR/a"}, "placement": {"hosts": ["web-*"]}}, 'env: {DIR: "${var:DIR}/a"}'),
    ("env_not_expanded", {"command": "run", "env": {"DIR": "$HOME/$APP"}}, None),
    ("env_reference_on_hosts", {"command": "run", "env": {"A": "${env:A}"}, "placement": {"hosts": ["web-*"]}}, "env_file: /path/to/.env"),
    ("webhook_not_expanded", {"webhook": URL, "headers": {"Authorization": "Bearer $TOKEN"}}, "${var:NAME}"),
    ("every_minute", {"command": "run", "schedule": "* 2 * * *"}, "0 2 * * *"),
    ("every_minute", {"command": "run", "schedule": ["@daily", "0 * */6 * * *"]}, "0 0 */6 * * *"),
    ("every_minute", {"command": "run", "schedule": "* * * * SUN"}, "0 0 * * SUN"),
    ("every_hour", {"command": "run", "schedule": "0 * 1 * *"}, "0 0 1 * *"),
    ("either_day", {"command": "run", "schedule": "30 8 1-7 * 1"}, "30 8 * * 1#1"),
    ("either_day", {"command": "run", "schedule": "0 8 13 * FRI"}, "day_match: all"),
    ("cpu_is_time", {"command": "run", "limits": {"cpu": "500m"}}, "nice: 10"),
    ("url_as_command", f"{URL}?a=1&b=2", "webhook: {url: URL, method: GET}"),
    ("prune_needs_force", "docker image prune -a --filter until=24h", "docker image prune -f -a --filter until=24h"),
    *(("invalid_json", {"webhook": URL, "body": body}, '{"name": "value"}') for body in ("{'a': 1}", '{"a": "b "c""}', "[1,]")),
    ("unknown_parameter", with_parameter("sh -c 'run $CHRONOS_PARAM_CUSTOMR'"), "$CHRONOS_PARAM_CUSTOMER"),
    ("unknown_parameter", with_parameter("run $CHRONOS_PARAM_CUSTOMR"), "$CHRONOS_PARAM_CUSTOMER"),
    ("unknown_parameter", "run $CHRONOS_PARAM_DAY", None),
    ("foreign_template", with_parameter("run {{ params.customer }}"), "$CHRONOS_PARAM_NAME"),
    ("foreign_template", {"command": "run", "env": {"A": "${{ secrets.A }}"}}, "${var:NAME}"),
    *(("ssh_outlives_attempt", fields, "ssh HOST flock -n LOCK_FILE timeout 600 COMMAND") for fields in (
        retried("ssh db1 backup"), retried("timeout 60 ssh -p 22 -t db1 backup"), retried("flock lock -c 'ssh db1 backup'"),
        {**retried(None), "executor": "shell", "argv": ["ssh", "db1", "backup"]}, retried("ssh db1 'backup --all' >log"))),
    *(("ssh_outlives_attempt", fields, "ssh HOST \"flock -n LOCK_FILE timeout 600 sh -c 'COMMAND'\"") for fields in (
        retried("ssh db1 'cd /srv && ./b.sh'"), retried('ssh db1 "cd $HOME && ./b.sh"'), retried("ssh db1 'MODE=full backup'"),
        {**retried(None), "executor": "shell", "argv": ["ssh", "db1", "cd /srv && ./b.sh"]})),
    *(("ssh_outlives_attempt", retried(command), "ssh HOST flock -n LOCK_FILE timeout 600 SCRIPT") for command in (
        "ssh db1 \"cd /srv && ./b.sh 'a b'\"", "ssh db1 cd /srv '&&' ./b.sh", "flock lock -c 'ssh db1 \"cd /srv && ./b.sh\"'")),
    *(("shell_hides_failure", fields, PIPEFAIL) for fields in (
        "ssh db1 'pg_dump shop | gzip > a.gz'", 'ssh -i key -p$PPID db1 -- "pg_dump shop | gzip > a.gz"',
        {"executor": "shell", "argv": ["ssh", "db1", "pg_dump shop | gzip > a.gz"]})),
    ("shell_hides_failure", "ssh db1 'backup; date'", PIPEFAIL),
    ("docker_needs_terminal", "ssh db1 'docker exec -it app backup'", "docker exec -i app backup"),
    ("foreign_template", "load {{ ds }}", "$CHRONOS_SCHEDULED_DATE"),
    ("foreign_template", {"command": "run", "env": {"DAY": "{{.ScheduledTime}}"}}, "$CHRONOS_SCHEDULED_TIME"),
    *(("reference_stays_text", {"command": "run", "env": {"A": value}}, "${var:NAME}") for value in ("${vault:a/b}", "${var:DB-PASS}")),
    ("reference_stays_text", {"command": "run", "params": {"a": {"default": "${var:A}"}}}, None),
    ("value_not_expanded", {"command": "run", "params": {"day": {"default": "$(date +%F)"}}}, None),
    ("value_not_expanded", {"command": "run", "params": {"day": {}}, "each": [{"day": "{{.ScheduledTime}}"}]}, None),
    ("use_repeating_interval", {"command": "run", "schedule": "0 9 * * FRI/2"}, "R/2035-01-05T09:00/P2W"),
    ("use_repeating_interval", {"command": "run", "schedule": "0 9 * 1-6 FRI/3"}, None),
    *(("argv_without_shell", with_argv("touch", word), "command: PROGRAM ARGUMENT ...") for word in ("/srv/b-$(date +%F).tgz", "/srv/$CHRONOS_SCHEDULED_DATE")),
    ("foreign_template", with_argv("gpg", "${{ secrets.KEY }}"), "$CHRONOS_PARAM_NAME"),
    ("foreign_template", "load {{ var.value.x }}", "$CHRONOS_PARAM_NAME"),
    ("foreign_template", "# {{ params.day }}\nload {{ ds }}", "$CHRONOS_SCHEDULED_DATE"),
    *(("foreign_template", with_env(A=value), "${var:NAME}") for value in ("${{ env.KEY }}", "${{ github.sha }}", '${{ secrets["KEY"] }}')),
    *(("foreign_template", mail(body=f"Of {text}\n"), "{{.ScheduledTime}}") for text in ("{{ ds }}", "{{.Date}}", "{{.JobName}} {{.ScheduledDate}}")),
    ("foreign_template", mail(subject="Of {{ params.day }}"), "${param:NAME}"),
    *(("value_not_expanded", mail(**{option: f"Of {text}"}), "{{.ScheduledTime}}")
      for option in ("subject", "body") for text in ("$(date +%F)", "$CHRONOS_SCHEDULED_DATE")),
    *(("env_not_expanded", with_env(TARGET=value), None) for value in ("${BACKUP_KEY:-x}", "`cat /srv/a`")),
    ("invalid_json", {"webhook": URL, "body": '{"d":{{.ScheduledTime}}}'}, '"{{.ScheduledTime}}"'),
    ("webhook_not_expanded", {"webhook": URL, "body": '{"e":"$CHRONOS_SCHEDULED_DATE"}'}, "{{.ScheduledTime}}"),
    ("webhook_not_expanded", {"webhook": URL, "body": '{"t":"${TOKEN}"}'}, "${var:NAME}"),
    ("webhook_not_expanded", {"webhook": URL + "?d=$CHRONOS_SCHEDULED_DATE"}, "{{.ScheduledTime}}"),
    ("unknown_parameter", with_parameter("run $CHRONOS_PARAM_customer"), "$CHRONOS_PARAM_CUSTOMER"),
    ("reference_stays_text", with_env(A="${file:key}"), "${file:/path}"),
    ("unknown_advice", {"command": "run", "ignore_advice": ["every_minut"]}, "every_minute"),
]

SOUND = [
    "cd -- /srv 2>/dev/null && run", 'cd "/srv/my app" && run', r"cd /srv/my\ app && run", "cd $(dirname /a/b c) && run", "cd - >/dev/null # back",
    {"command": "php artisan schedule:run", "schedule": "* * * * *", "concurrency": "allow"}, {"command": "php artisan schedule:run", "schedule": "@daily"},
    *({"command": command, "schedule": "* * * * *"} for command in (
        "flock -n lock php artisan schedule:run", "php artisan schedule:run-reports", "php artisan queue:work --once", "echo schedule:run")),
    *map(observed, ("backup 2>&1 | sort | grep -v noise", "flock -n lock -c 'backup | grep -v noise'", "{ backup || [ $? = 2 ]; } | grep -v noise",
                    "( backup || exit $(($?==2?0:$?)) ) | grep -v noise")),
    *map(lenient, ("app stop && backup; code=$?; app start; exit $code", LONG + "helper a | sort\nhelper b\ndate", "dpkg -L a | sort", "a | b || true",
                   "[ -x a ] && exec a; b", "cd /srv; ./run", "sleep 30; run", "echo a | mail ops", "status | grep -q ok", "if a | b; then c; fi")),
    "bash -o pipefail -c 'a | b'", "su app -c 'set -o pipefail; a | b'", "sh -ec 'a; b'",
    "flock lock psql -c 'vacuum; analyze'", "bash run.sh -c 'a | b'", "a & p=$!; wait $p", 'echo "usage: $(basename "$0")"', "java $JAVA_OPTS a",
    "run ${CHRONOS_PARAM_DAY:-1} $CHRONOS_OUTPUTS", LONG + "helper a | sort\nhelper b\ndate", "dpkg -L a | sort", "a | b || true", "[ -x a ] && exec a; b",
    *("dump | gzip", "cd /srv/cache; rm -r *", "backup &>> log", "source env && run $TARGET", "app stop; trap 'app start' EXIT; backup", "app stop; backup || failed=$?; app start; exit ${failed:-0}", "backup | grep -v noise",
                  "app stop; sleep 5; app start", "docker stop old; move; docker start new", "export DAY=$(date +%F) N=$((1 + 2)); run",
                  "if a; then app stop; b; c; else app start; fi", "T=$(login); export T; run"),
    {"command": "pkill worker", "guarded": True},
    "cd /srv && ./run >> log 2>&1", "cd /srv; ./run", "sleep 30; run", "run || true", "run; code=$?; rm a; exit $code",
    "echo 'a | b; c &' \"(\" # it's", "echo a | mail ops", "status | grep -q ok", "if a | b; then c; fi", r"run $(date +\%F)",
    "cat <<END\nit's $A | b &\nEND", 'echo "$(echo ")")"', "a=$(case b in b) echo c;; esac)", "case $1 in a|b) run;; (*) other;; esac",
    "#!/usr/bin/env bash\nset -euo pipefail\na=(1 2)\n[[ a =~ (b|c) ]]\nfor ((i=0; i<2; i++)); do a | b &> log; done\nc", "#!/bin/sh -e\na\nb",
    "#!/usr/bin/python3\nprint('a')\nprint(1 | 2)", "for i in 1 2; do run && break; sleep 1; done", "f() { run; }\nf", "set -e\n(cd a && b)\nc",
    'DIR=/srv; run "$DIR" "$HOME" "${LEVEL:-1}" $CHRONOS_JOB_NAME', ". ./env && run $TARGET", '[ -n "$DEBUG" ] || run', "awk '{print $NF}' a",
    "docker exec -t app run", "docker exec app run -it", "docker run -d -it app", f"curl -fsS '{URL}?a=1&b=2'", f"backup && curl {URL}",
    "pgrep worker || worker &", "apt-get upgrade -y", r"find . -name '*.log' -exec gzip {} \;", "(" * 5000 + "a" + ")" * 5000,
    "( " * 1000 + "a" + " )" * 1000, """while a "$(a "(")"; do a ')'; done""",
    {"command": "source a\nb | c &> log\nd", "strict": True},
    {"command": "run $TARGET", "env": {"TARGET": "/srv", "HASH": "$2y$10$ABC", "PRICE": "5$"}},
    {"command": "run $TARGET", "env_file": "/srv/.env"},
    {"command": "run", "schedule": ["* * * * *", "* 9-17 * * 1-5", "0-59 2 * * *", "*/5 2 * * *", "0 * * * 0"]},
    {"command": "run", "schedule": "0 8 13 * FRI", "day_match": "any"},
    {"command": "run", "limits": {"cpu": "30m"}, "retry_policy": {"max_attempts": 5, "initial_interval": "5m"}},
    {"ping": {"grace": "6h"}, "timeout": "10m"},
    {"webhook": URL + "?$top=1", "body": "a=1", "headers": {"content-type": "text/plain"}},
    {"webhook": URL, "body": '{"a": "b=c"}'},
    {"webhook": URL, "body": '{"a": ${param:a}, "b": "${param:a}"}', "params": {"a": {"default": "1"}}},
    {"webhook": URL, "body": "{}\n{}", "headers": {"Content-Type": "application/x-ndjson"}},
    *map(with_parameter, ("run $CHRONOS_PARAM_CUSTOMER", "sh -c 'run $CHRONOS_PARAM_CUSTOMER'")),
    "docker ps --format '{{ .Names }}'", "ssh db1 backup", *map(retried, ("ssh -tt db1 backup", "ssh db1 'timeout 9m backup'", "ssh -V")),
    "ssh db1 'set -o pipefail; dump | gzip'", "ssh db1 'source env && run $TARGET &> log'", "ssh -tt db1 'docker exec -it app backup'",
    "ssh -o 'ProxyCommand a | b' db1 backup",
    "docker system prune -af", "yes | docker volume prune", "docker exec app restic prune",
    f"wget -qO- {URL}", f"wget -N {URL}", f"wget {URL} && load",
    "unbuffer docker exec -it a b", "run\n!", "# was {{ ds }}\nrun # and {{ params.day }}",
    f"chronosctl job create x --schedule @daily --webhook {URL} --body '{{{{.ScheduledTime}}}}'",
    with_argv("sh", "-c", "touch /srv/$CHRONOS_SCHEDULED_DATE"), with_argv("flock", "lock", "-c", "$HOME/run"), with_argv("ssh", "db1", "touch", "$(date +%F)"),
    mail(subject="{{.JobName}} costs $5", body="{{ .ScheduledTime }} {{'{{'}}.Title}} {{other}}"),
    {"webhook": URL, "body": '{"n": {{.Attempt}}, "$set": "$USD", "run": "ls $HOME"}'},
]


# Each has the code of its error.
CANNOT_BE_RIGHT = [
    ("shell_syntax", "[ -f a ] || exit 0\nif check; then backup"), ("shell_syntax", "exec >log\nif check; then backup"),
    ("shell_syntax", with_argv("sh", "-c", "echo it's")), ("redirect_typo", "{ a; } 2>1"),
    *(("escaped_percent", command) for command in (r'date "+\%F"', r"tar cf a-`date '+\%F'`.tar b", r"sleep $((RANDOM \% 60))")),
    ("crontab_fields", "root /usr/bin/backup"), ("url_as_command", URL), ("unquoted_url", f"curl -f {URL}?a=1&b=2"),
    ("argv_without_shell", with_argv("pg_dump", "shop", "|", "gzip")), ("argv_without_shell", with_argv("echo", "a", ">", "/tmp/a")),
    ("docker_needs_terminal", "docker exec -it db psql -d shop"), ("prune_needs_force", "docker system prune -a"),
    ("unknown_parameter", with_parameter('rm -r "/srv/$CHRONOS_PARAM_CUSTOMR"')), ("script_directory", 'cd "$(dirname "$0")" && ./run'),
    *(("foreign_template", command) for command in ("run {{ params.day }}", "run --day '{{ ds }}'", 'grep "${{ secrets.KEY }}" a')),
    *(("foreign_template", with_env(KEY=value)) for value in ("${{ secrets.KEY }}", "${{ env.KEY }}", "/srv/{{ ds }}", "{{.JobName}}")),
    ("foreign_template", with_argv("run", "--day={{ ds }}")), ("foreign_template", {"webhook": URL, "body": '{"day": "{{ ds }}"}'}),
    ("foreign_template", mail(body="Of {{.Date}}")), ("value_not_expanded", mail(subject="Of $(date +%F)")),
    *(("reference_stays_text", with_env(KEY=value)) for value in ("${vault:a/b}", "${var:DB-PASS}", "${evn:KEY}", "${secret:key}",
                                                                  "${secrets:KEY}", "${params.day}", "${param:day}")),
    ("reference_stays_text", {"webhook": URL, "headers": {"Authorization": "Bearer ${vault:a/b}"}}),
    *(("env_not_expanded", with_env(TARGET=value)) for value in ("$HOME/dumps", "$PATH:/opt/bin", "${APP}", "$BACKUP_DIR", "dump-$(date +%F)")),
    ("env_not_expanded", with_env(PGPASSWORD="$DB_PASSWORD")),
    ("webhook_not_expanded", {"webhook": URL, "headers": {"Authorization": "Bearer $TOKEN"}}), ("webhook_not_expanded", {"webhook": URL + "?key=$API_KEY"}),
    *(("invalid_json", {"webhook": URL, "body": body}) for body in ("{'days': 30}", '{"days": 30,}', "{days: 30}", '{"at": "{{.ScheduledTime}}"')),
    ("value_not_expanded", {"command": "run", "params": {"day": {"default": "$(date)"}}}),
    *(("use_repeating_interval", {"command": "run", "schedule": schedule}) for schedule in ("0 9 * * FRI/2", "0 9 * * 6/2", ["@daily", "0 9 * * thu/3"])),
]

# These look like a mistake that is refused, and can be right. Some get advice.
MAY_BE_RIGHT = [
    "docker inspect -f '{{.State.Status}} {{ .Config.Env }}' app", "nomad alloc status -t '{{.JobID}}' a", "jq '{a: {b: .c}}' a | awk '{{print $0}}'",
    "sed 's/{{ params.day }}/1/' a.tpl", "grep -rn '${{ secrets.' .github", "ansible all -a 'echo {{ vars.a }}'", "echo '{{ ds }}' >dag.sql",
    "cat >ci.yml <<'END'\nkey: ${{ secrets.KEY }}\nEND", "run # was {{ params.day }}", "#!/usr/bin/python3\nprint('{{ params.day }}')",
    "if true; then\n((a <<= 2))\nfi", "a &\\\n& b",
    "unpack; exit\n(binary ' data", '#!/bin/sh\nexec tclsh "$0"\nputs (a', "(( 2>1 )) && [[ 2>1 ]]", "ssh router 'show (all'", "root analysis.C",
    r"printf '+\%'", r"""echo '0 2 * * * run $(date "+\%F")' | crontab -""", r"""grep "+\%" a""", f"curl -f {URL}?a=1&wait", f"curl -f {URL}?a=1&pid=$!; wait $pid",
    "if [ -t 0 ]; then docker exec -it app run; fi", "docker run -it --cpus 2 -d app", "docker system prune $FLAGS", "docker system prune <answers",
    "yes | { docker image prune; docker volume prune; }", "docker system prune --help", '#!/bin/sh\nflock -n "$(readlink -f "$0")" dirname a',
    'CHRONOS_PARAM_A=1; run "$CHRONOS_PARAM_A"', ': "${CHRONOS_PARAM_A:=1}"; run "$CHRONOS_PARAM_A"',
    {"command": '[ -z "$CHRONOS_PARAM_A" ] || run "$CHRONOS_PARAM_A"', "strict": False}, {"command": "run $CHRONOS_PARAM_A", "env_file": "/srv/.env"},
    'HERE=$(dirname "$0")\n/srv/backup', '#!/bin/sh\nexec flock lock "$(dirname "$0")/$(basename "$0")" locked',
    "echo ${val:i:1} ${file:start:3} ${op:n} ${output:at:2}",
    with_argv("grep", ">", "genes.fasta"), with_argv("tr", "|", ","), with_argv("check", "disk", ">", "90"), with_argv("load", "--separator", "||", "a"),
    *(with_env(PASSWORD=value) for value in ("$ECRET99", "a-$XY9/b", "$2y$10$ABC/DE", "$argon2id$v=19$m=64,t=3$AB$CD", "x_$(k9", "$ANSIBLE_VAULT;1.1")),
    with_env(TOPIC="$SYS/broker/#"), with_env(LD_LIBRARY_PATH="$ORIGIN/../lib"), with_env(AWS_CONFIG_FILE="~/.aws/config"), with_env(NAMES="$A1 $HOME"),
    with_env(BORG_PASSCOMMAND="cat $HOME/key"), with_env('ssh db1 "ls $TARGET"', TARGET="$HOME/dumps"), with_env('rsync a "db1:$TO"', TO="$HOME/a"),
    with_env(ANSIBLE_REMOTE_TMP="$HOME/.ansible/tmp"), with_env(npm_config_cache="${HOME}/.npm"), mail(body="Run: tar cf $(date +%F).tar a"),
    {"webhook": URL, "body": '{"source":{"query":{"match":{"a":"{{params.q}}"}}}}'}, lenient("run\n!"),
    with_env(TEMPLATE="Hello {{ params.name }}"), with_env(LOG="${date:yyyy/MM}"), with_env(OTEL="$${env:PORT:-80}"),
    *({"webhook": URL + rest} for rest in ("?$filter=a%20eq%201&$top=5", "/$count", "?Qualifier=$LATEST", "/$web/a")),
    *({"webhook": URL, "body": body} for body in ("[ALERT] disk full", "{ user { id } }", '{"a": 1}\n{"a": 2}\n')),
    {"webhook": URL, "body": '{"a": 1, ${param:more}}', "params": {"more": {"default": '"b": 2'}}},
    {"command": 'eval "$CHRONOS_PARAM_A"', "params": {"a": {"default": "tar cf $(date +%F) b"}}},
    *({"command": "run", "schedule": schedule} for schedule in ("0 9 * * MON/2", "0 9 * * */2", "0 9 * * 1-5/2", "0 9 * * FRI/1", "0 9 * * MON,FRI/2")),
]


def document(fields, **more):
    return {"name": "a", "schedule": "@yearly", **({"command": fields} if isinstance(fields, str) else fields), **more}


class Mistakes(CtlCase):
    def advice(self, fields, **more):
        """As warnings or as errors."""
        response = self.node.post("/api/v1/jobs?dry_run=true", document(fields, **more))
        if response.status == 422 and all(one.get("advice") for one in response.json["errors"]):
            return [{**one, "code": one["cause"]} for one in response.json["errors"]]
        self.assertEqual(response.status, 200, response)
        return [warning for warning in response.json.get("warning_details", []) if warning.get("advice")]

    def test_each_mistake_gets_its_advice_unless_the_job_ignores_it(self):
        for code, fields, fix in MISTAKES:
            with self.subTest(fields):
                self.assertEqual([(one["code"], one.get("fix")) for one in self.advice(fields)], [(code, fix)])
                self.assertEqual(self.advice(fields, ignore_advice=[code]), [])

    def test_the_parameters_of_earlier_jobs_count(self):
        self.node.create(**document(with_parameter("true"), name="first"))
        self.node.create(name="second", depends_on=["first"], command="true")
        commands = {"run $CHRONOS_PARAM_CUSTOMER": [], "run $CHRONOS_PARAM_DAY": ["unknown_parameter"]}
        for command, codes in commands.items():
            self.assertEqual([one["code"] for one in self.advice(command, schedule=None, depends_on=["second"])], codes)

        later = {"name": "later", "depends_on": ["new"], "command": "run $CHRONOS_PARAM_CUSTOMER"}
        path = self.file("jobs.json", json.dumps([later, document(with_parameter("true"), name="new")]))
        for command in ["validate"], ["job", "apply", "--dry-run"], ["job", "apply"]:
            self.assertNotIn("unknown_parameter", "".join(self.ctl(*command, "-f", path)), command)

    def test_a_container_gets_the_advice_of_a_command(self):
        def codes(executor, **config):
            path = self.file("job.json", json.dumps(document({"executor": executor, "config": config, "params": {"customer": {"default": "a"}}})))
            return [one["code"] for one in findings(pathlib.Path(path).read_text())]

        for script, expected in (("pg_dump shop | gzip > a.gz", ["shell_hides_failure"]), ("backup; date", ["shell_hides_failure"]),
                                 ("source env && run $PGDATA", [])):
            self.assertEqual(codes("container", exec="db", args=["sh", "-c", script]), expected)
            self.assertEqual(codes("container", image="db", entrypoint=["/bin/sh", "-c"], args=[script]), expected)
            self.assertEqual(codes("kubernetes", image="db", command=["sh", "-c", script]), expected)
        self.assertEqual(codes("container", exec="db", args=["bash", "-o", "pipefail", "-c", "pg_dump shop | gzip > a.gz"]), [])
        self.assertEqual(codes("container", exec="db", args=["pg_dump", "shop", ">", "a"]), ["argv_without_shell"])

    def test_a_job_can_ignore_advice_about_values(self):
        fields = {"command": "dump | gzip", "strict": False, "params": {"day": {"default": "$(date)"}}}
        for ignored, codes in (([], ["value_not_expanded"]), (["value_not_expanded"], ["shell_hides_failure"])):
            self.assertEqual([one["code"] for one in self.advice(fields, ignore_advice=ignored)], codes)

    def test_sound_jobs_get_no_advice(self):
        for fields in SOUND:
            with self.subTest(str(fields)[:200]):
                self.assertEqual(self.advice(fields), [])

    def test_each_check_has_an_example_and_a_row_in_the_manual(self):
        codes = set(re.findall(r"{(?:CHECK|REFUSE)\w*\((?:\w+, )?(\w+)\)", (ROOT / "core/model/mistakes/mistakes.c").read_text()))
        self.assertEqual(codes, {code for code, _, _ in MISTAKES})
        tables = (ROOT / "docs/guides/preflight.md").read_text().split("## Advice on classic mistakes")[1]
        self.assertEqual(codes, set(re.findall(r"(?m)^\| `(\w+)`", tables)))
        refusing = set(re.findall(r"{REFUSE\w*\((?:\w+, )?(\w+)\)", (ROOT / "core/model/mistakes/mistakes.c").read_text()))
        self.assertEqual(refusing, set(re.findall(r"(?m)^\| `(\w+)`, \*\*refused", tables)))
        self.assertEqual(refusing, {code for code, _ in CANNOT_BE_RIGHT})

    def test_advice_shows_no_secret(self):
        for fields in ("PGPASSWORD=hunter2 psql &", "run --password a&hunter2", lenient("run --token a;hunter2 | b"),
                       "docker exec -it -e TOKEN=hunter2 app run", "psql postgres://a:hunter2@db/shop || echo failed", f"wget {URL}/hunter2 &",
                       f"curl {URL}?a=1&k=hunter2", "{ a; } hunter2", {"command": "run", "env": {"PASSWORD": "$HUNTER2"}},
                       {"command": "run", "env": {"DB": "postgres://a:hunter2@db/$NAME"}}, {"webhook": URL, "body": "{'token': 'hunter2'}"},
                       lenient("app stop; run; app start --password hunter2"), "sh -c 'mysqldump -phunter2 | gzip'"):
            with self.subTest(fields):
                advice = self.advice(fields)
                self.assertTrue(advice)
                self.assertNotIn("hunter2", json.dumps(advice).lower())

    def test_a_correction_that_stops_names_what_it_skips(self):
        for fields in ("cd /a && make; rm b; umount /a", "export T=$(login); rm b; umount /a"):
            self.assertRegex(self.advice(fields)[0]["message"], "skips .*: rm, umount")
        self.assertEqual(self.advice("run", ignore_advice=["cleanup_skipped"]), [])

    def test_an_edit_gets_advice(self):
        self.node.create(**document(lenient("run")))
        self.assertIn("[either_day]", self.ctl("job", "update", "a", "--schedule", "30 8 1-7 * 1")[1])
        self.assertIn("line 2: tar can fail", self.ctl("job", "update", "a", "--command", "date\ntar cf a b\ndate")[1])
        self.assertEqual(self.ctl("job", "update", "a", "--ignore-advice", "line_hides_failure")[1], "")

    def test_a_notifier_gets_no_advice_because_it_cannot_ignore_any(self):
        self.assertNotIn("hides", self.ctl("notifier", "set", "ops", "--command", "send || echo failed", "--dry-run")[1])

    def test_ci_fails_on_advice_only_on_request(self):
        path = self.file("job.json", json.dumps(document(lenient("dump | gzip"))))
        for level, code in (("advice", REFUSED), ("warning", DONE)):
            self.assertEqual(self.node.get("/api/v1/jobs/a").status, 404)
            for command in (["validate"], ["job", "diff"], ["job", "apply", "--dry-run"], ["job", "apply"]):
                self.assertIn("[shell_hides_failure]", "".join(self.ctl(*command, "-f", path, "--fail-on", level, code=code)))
        self.assertEqual(json.loads(self.out("validate", path, "-o", "json"))["warnings"], 0)

        path = self.file("job.json", json.dumps(document(lenient("dump | gzip"), description="the advice is not new")))
        self.ctl("job", "apply", "-f", path, "--fail-on", "advice")

    def test_bash_agrees_with_each_syntax_error(self):
        """Builds valid scripts, and damages every second one."""
        forms = ["@ ; @", "@ \n @", "@ && @", "@ || @", "@ | @", "( @ )", "{ @ ; }", "if @ ; then @ ; else @ ; fi", "while @ ; do @ ; done",
                 "for i in a b ; do @ ; done", "case a in b ) @ ;; esac", "a $( @ )", 'a "$( @ )"', "a ' ) ' > b 2>&1", 'a " ( " \\; done']
        first = int(os.environ.get("CHRONOS_TEST_SEED", 1))
        for seed in range(first, first + int(os.environ.get("CHRONOS_TEST_SEEDS", 200))):
            chance = random.Random(seed)
            script = "@"
            for _ in range(4):
                script = script.replace("@", chance.choice(forms), 1)
            words = script.replace("@", "run").split(" ")
            if seed % 2:
                del words[chance.randrange(len(words))]
            script = " ".join(words)
            if "shell_syntax" in [one["code"] for one in self.advice(script)]:
                self.assertTrue(subprocess.run(["bash", "-n", "-c", script], capture_output=True).stderr, f"seed {seed}: {script}")


class Refusals(CtlCase):
    BAD = document({"command": "docker system prune", "env": {"DAY": "{{ ds }}"}, "schedule": "0 9 * * FRI/2", "concurrency_covers": "run"})
    CODES = ["prune_needs_force", "foreign_template", "use_repeating_interval"]

    def new_node(self):
        return Node(listens())

    def causes(self, response):
        self.assertIn(response.status, (200, 201, 422), response)
        return [one["cause"] for one in response.json.get("errors", [])]

    def patch(self, fields):
        return self.causes(self.node.request("PATCH", "/api/v1/jobs/a", fields))

    def store_bad_job(self):
        """As an earlier release has stored it."""
        self.node.create(**self.BAD, ignore_advice=self.CODES)
        self.assertEqual(self.patch({"ignore_advice": None}), [])

    def test_a_job_that_cannot_be_right_is_refused_unless_it_is_meant(self):
        for code, fields in CANNOT_BE_RIGHT:
            with self.subTest(fields):
                error, = self.node.post("/api/v1/jobs", document(fields)).json["errors"]
                self.assertEqual((error["cause"], error["advice"]), (code, True))
                self.assertTrue(error["message"].endswith(f"ignore_advice: [{code}]"), error)
                self.assertIn(("error", code), [(one["level"], one["code"]) for one in findings(json.dumps(document(fields)))])
                meant = self.node.post("/api/v1/jobs?dry_run=true", document(fields, ignore_advice=[code]))
                self.assertEqual(self.causes(meant), [])
                self.assertNotIn(code, [one["code"] for one in meant.json.get("warning_details", [])])

    def test_a_job_that_may_be_right_is_saved(self):
        for fields in MAY_BE_RIGHT:
            with self.subTest(fields):
                self.assertEqual(self.causes(self.node.post("/api/v1/jobs?dry_run=true", document(fields))), [])

    def test_each_command_refuses_it(self):
        path = self.file("jobs.json", json.dumps(document("docker system prune")))
        for command in ["validate"], ["job", "apply", "--dry-run"], ["job", "apply"], ["job", "import"], ["job", "create"], ["job", "try"]:
            self.assertIn("ignore_advice: [prune_needs_force]", "".join(self.ctl(*command, "-f", path, code=REFUSED)), command)
        create = "job", "create", "a", "--schedule", "@daily", "--command", 'cd "$(dirname "$0")"'
        self.assertRegex(self.err(*create, code=REFUSED), "`--cwd /path/to/directory`; or add --ignore-advice script_directory")
        self.ctl(*create, "--ignore-advice", "script_directory")

    def test_host_run_refuses_it_too(self):
        with Fleet(self.node) as fleet:
            fleet.add("web-1")
            self.assertIn("redirect_typo", self.err("host", "run", "web-1", "--", "true 2>1", code=REFUSED))
            self.ctl("host", "run", "web-1", "--cwd", str(self.node.work), "--ignore-advice", "redirect_typo", "--", "true 2>1")

    def test_an_executor_for_mail_needs_no_plugin(self):
        self.assertIn('write "executor": "smtp"', self.node.post("/api/v1/jobs", document({"executor": "email"})).json["detail"])

    def test_only_an_edit_of_the_mistake_is_refused(self):
        self.store_bad_job()
        for fields in {"description": "new"}, {"env": {"OTHER": "1"}}, {"timezone": "Asia/Tokyo"}, {"strict": False}:
            self.assertEqual(self.patch(fields), [], fields)
        self.assertEqual(self.patch({"command": "docker system prune -a"}), ["prune_needs_force"])
        self.assertEqual(self.patch({"env": {"OTHER": "${{ secrets.OTHER }}"}}), ["foreign_template"])
        self.assertEqual(self.patch({"schedule": "0 10 * * FRI/2"}), ["use_repeating_interval"])

        whole = self.node.get("/api/v1/jobs/a").json
        self.assertEqual(self.causes(self.node.put("/api/v1/jobs/a", whole)), [])
        whole["config"]["command"] += " -a"
        self.assertEqual(self.causes(self.node.put("/api/v1/jobs/a", whole)), ["prune_needs_force"])

    def test_a_stored_job_can_be_applied_tried_cloned_rolled_back_and_exported(self):
        self.store_bad_job()
        self.ctl("job", "apply", "-f", self.file("jobs.json", json.dumps({**self.BAD, "description": "new"})), "--fail-on", "advice")
        self.assertEqual(self.causes(self.node.post("/api/v1/jobs:try?dry_run=true", self.BAD)), [])
        self.ctl("job", "clone", "a", "b")
        self.assertEqual(self.patch({"command": "true"}), [])
        self.ctl("job", "rollback", "a", "2")

        export = self.file("export.yaml", self.out("job", "export"))
        self.ctl("validate", export)
        for name in "a", "b":
            self.ctl("job", "delete", name, "--yes")
        self.assertIn("[prune_needs_force]", "".join(self.ctl("job", "import", "-f", export)))

    def test_the_export_of_a_new_job_is_no_excuse(self):
        self.node.create(**document("true"))
        copy = {**json.loads(self.out("job", "get", "a", "-o", "json")), "name": "b", "id": None}
        copy["config"]["command"] = 'gpg --passphrase "${{ secrets.KEY }}" -c f'
        self.assertIn("ignore_advice: [foreign_template]", "".join(self.ctl("job", "apply", "-f", self.file("b.json", json.dumps(copy)), code=REFUSED)))

    def test_a_correction_fits_its_place(self):
        for fields, words in ((with_env(A="${vars:KEY}"), "exactly var:"), (with_env(A="${VAR:KEY}"), "exactly var:"), (with_env(A="${var:A-B}"), "only letters"),
                              (with_argv("run", "{{ ds }}"), "command in place of argv"), (with_argv("gpg", "${{ secrets.KEY }}"), "command in place of argv"),
                              ({"command": "run", "schedule": "0 9 * 1-6 FRI/3"}, "months")):
            self.assertIn(words, self.node.post("/api/v1/jobs", document(fields)).json["errors"][0]["message"])

    def test_a_reference_with_a_wrong_separator_gets_a_warning(self):
        for value in "${secrets.KEY}", "${var.KEY}", "${var: KEY}":
            for fields, codes in (with_env(A=value), ["reference_stays_text"]), (f"echo '{value}' >main.tf", []):
                details = self.node.post("/api/v1/jobs?dry_run=true", document(fields)).json.get("warning_details", [])
                self.assertEqual([one["code"] for one in details if one["code"] == "reference_stays_text"], codes, fields)

    def store_pipeline(self, command):
        """Returns its file with another name for the parameter."""
        jobs = [document("true", params={"day": {"default": "x"}}), {"name": "b", "depends_on": ["a"], **lenient(command)}]
        self.ctl("job", "apply", "-f", self.file("jobs.json", json.dumps(jobs)))
        jobs[0]["params"] = {"date": {"default": "x"}}
        return jobs

    def test_a_parameter_that_a_later_command_reads_is_in_use(self):
        jobs = self.store_pipeline('echo "/data/$CHRONOS_PARAM_DAY"')
        self.assertEqual(self.patch({"params": {"day": None}}), ["value_in_use"])
        for changed in jobs, jobs[:1], [jobs[0], {**jobs[1], "description": "new"}]:
            for command in "diff", "apply":
                self.assertIn('the parameter "day"', "".join(self.ctl("job", command, "-f", self.file("jobs.json", json.dumps(changed)), code=REFUSED)))

        jobs[1]["command"] = 'echo "/data/$CHRONOS_PARAM_DATE"'
        self.ctl("job", "apply", "-f", self.file("jobs.json", json.dumps(jobs)), "--fail-on", "advice")

    def test_a_parameter_that_a_later_command_can_do_without_gets_a_warning(self):
        jobs = self.store_pipeline('echo "${CHRONOS_PARAM_DAY:-today}"')
        self.assertIn('the parameter "day"', "".join(self.ctl("job", "apply", "--dry-run", "-f", self.file("jobs.json", json.dumps(jobs)))))
        warnings = self.node.patch("/api/v1/jobs/a", {"params": {"day": None}}).json["warning_details"]
        self.assertIn("parameter_missing", [one["code"] for one in warnings])

    def test_a_viewer_can_review_a_stored_job_whose_mistake_is_masked(self):
        job = document(with_env(TOKEN="${vault:a/b}x"))
        self.node.create(**job, ignore_advice=["reference_stays_text"])
        self.assertEqual(self.patch({"ignore_advice": None}), [])
        viewer = self.node.post("/api/v1/tokens", {"name": "review", "role": "viewer"}).json["token"]
        plan = self.node.post("/api/v1/plans", {"jobs": [job]}, headers={"Authorization": f"Bearer {viewer}"})
        self.assertEqual(plan.json["refused"], [])

    def test_a_step_can_read_a_parameter_that_the_same_file_adds(self):
        self.node.create(**document("true", name="first"))
        jobs = [document(with_parameter("true"), name="first"), {"name": "later", "depends_on": ["first"], "command": "run $CHRONOS_PARAM_CUSTOMER"}]
        lines = "".join(json.dumps(job) + "\n" for job in jobs).encode()
        response = self.node.post("/api/v1/jobs:import?dry_run=true&on_conflict=replace", lines, headers={"Content-Type": "application/x-ndjson"})
        self.assertNotIn(b"unknown_parameter", response.body)
        jobs[1]["command"] += "S"
        self.assertIn("unknown_parameter", "".join(self.ctl("job", "apply", "-f", self.file("jobs.json", json.dumps(jobs)), code=REFUSED)))

    def test_a_crontab_line_is_never_refused(self):
        lines = ["TARGET=$HOME/dumps", "KEY=${vault:a/b}", "0 9 * * 5/2 docker system prune", "@daily if check; then backup", f"@daily curl -f {URL}?a=1&b=2",
                 '@daily cd "$(dirname "$0")" 2>1', "@daily docker exec -it app run {{ params.day }} $CHRONOS_PARAM_DAY", f"@daily {URL}"]
        crontab = self.file("crontab", "\n".join(lines) + "\n")
        self.ctl("validate", "--jobs", crontab)
        migrated, said = self.ctl("migrate", "crontab", crontab)
        self.assertIn("keeps the mistake prune_needs_force", said)
        self.ctl("job", "apply", "-f", self.file("jobs.yaml", migrated))

        job = {"name": "a", "schedule": "@daily", "command": "docker system prune", "timeout": "365d", "on_node_loss": "fail"}
        self.assertEqual(self.node.post("/api/v1/jobs", job).status, 422)
        self.assertIn("[prune_needs_force]", str(self.node.post("/api/v1/jobs", {**job, "tags": {"crontab-line": "1"}}).json["warnings"]))

    def test_a_job_of_dkron_keeps_its_mistake(self):
        jobs = [{"name": "a", "schedule": "@daily", "retries": 2, "executor": "shell",
                 "executor_config": {"shell": "true", "command": "docker system prune"}}]
        migrated, said = self.ctl("migrate", "dkron", self.file("dkron.json", json.dumps(jobs)))
        self.assertIn("keeps the mistake prune_needs_force", said)
        self.ctl("job", "apply", "-f", self.file("jobs.yaml", migrated))

    def test_a_correct_new_job_passes_fail_on_warning(self):
        files = {"variables": [{"name": "KEY", "secret": True}], "jobs": [
            *(document(with_env(KEY="${var:KEY}"), name=f"at-{minute}", schedule=f"{minute} 2 * * *", timezone="Europe/Berlin") for minute in (0, 30)),
            document("run", name="list", schedule="*/7 * * * *", outputs=["all"]),
            {"name": "first", "depends_on": ["list"], "params": ["item"], "each": "${output:list.all}", "command": "run"},
            {"name": "second", "depends_on": ["first"], "command": "run"},
            {"name": "report", "depends_on": [{"job": "second", "on": "any"}], "gather": True, "command": "run"}]}
        path = self.file("jobs.json", json.dumps(files))
        for command in ["validate"], ["job", "diff"], ["job", "apply"]:
            self.assertNotIn("on: any", "".join(self.ctl(*command, "-f", path, "--fail-on", "warning")))


if __name__ == "__main__":
    unittest.main()
