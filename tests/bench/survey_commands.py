"""The commands of survey.py: at least one for each command of chronosctl."""
import dataclasses
import json

from survey_calls import everything, one

UNTIMED = {
    "chronosctl executor release": "it needs a plugin that has crashed three times",
    "chronosctl migrate suspend": "it needs Kubernetes",
}

RUN_FAILED, NOT_FOUND, DIFFERENT = 4, 5, 6
TOOL_CALL = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "problems", "arguments": {}}}) + "\n"

OVERVIEW = [
    everything("audit export"),
    one("audit list"),
    one("status"),
    one("top"),
    everything("forecast --for 30d"),
    everything("search absent", result=NOT_FOUND),
    one("search done"),
    one("mcp", TOOL_CALL),
    everything("debug bundle -f $unused_file"),
]

JOBS = [
    everything("job list"),
    everything("job list -o name"),
    one("job list --limit 50"),
    everything("job export"),
    *(one(f"job get {name}") for name in ("$job", "busy", "stuck", "failed-items-item", "on-hosts")),
    *(one(f"job {verb} $job") for verb in ("upcoming", "missed", "trends", "explain", "versions", "check")),
    one("job history busy"),
    everything("job logs loud"),
    one("job logs loud --tail 10"),
    one("job diff $edited_job"),
    one("job validate-schedule '0 9 * * 1-5'"),
    one("job create $new_job --schedule '0 0 29 2 *' --command 'echo report'"),
    one("job update $spare_job --description changed"),
    *(one(f"job {verb} $spare_job") for verb in ("edit", "delete", "disable", "allow-sandbox", "trigger --wait")),
    one("job enable $disabled_job"),
    one("job rename $spare_job $new_job"),
    one("job clone $job $new_job"),
    one("job rollback $versioned_job"),
    one("job restore $deleted_job"),
    one("job renew-ping-url $ping_job"),
    one("job renew-hook-url $hook_job"),
    one("job pause $job", needs="$new_pauses"),
    one("job resume $spare_pipeline", needs="$spare_pause"),
    one("job backfill $spare_pipeline --since $yesterday"),
    one("job try -f $job_file"),
    one("job apply -f $job_file"),
    everything("job diff -f $all_jobs_file --source git", result=DIFFERENT),
    everything("job import -f $batch_file"),
    everything("job apply -f $batch_file", needs="$old_batch"),
    everything("job disable --tag batch=yes", needs="$old_batch"),
    everything("job delete --tag batch=yes --yes", needs="$old_batch"),
    everything("validate $all_jobs_file --executor noop"),
]

RUNS = [
    one("run list"),
    everything("run list --job busy --limit 100000"),
    one("run get $run"),
    one("run get failed-items-item"),
    everything("run output $loud_run"),
    everything("run approvals"),
    *(one(f"run {verb} $waiting_run") for verb in ("cancel", "approve", "refuse")),
    one("run replay $run"),
    one("call create queue --key $name --delay 1h"),
    one("call list queue"),
    one("call get queue call-0-0"),
    one("call delete queue $spare_call"),
    everything("call retry $failed_calls --all"),
]

PIPELINES = [
    everything("pipeline list"),
    one("pipeline get etl-0"),
    one("pipeline get failed-items"),
    one("pipeline trigger $spare_pipeline --wait"),
    one("pipeline pause $spare_pipeline", needs="$new_pauses"),
    one("pipeline resume $spare_pipeline", needs="$spare_pause"),
    one("pipeline backfill $spare_pipeline --since $yesterday"),
    one("round list"),
    one("round get $round"),
    one("round get items"),
    one("round get $failed_items_round"),
    everything("round get items --items"),
    one("round cancel $waiting_run"),
    one("round retry $failed_round"),
    everything("problem list"),
    one("problem list --limit 50"),
    one("problem get $problem"),
    one("problem dismiss $spare_problem -m known"),
    everything("problem dismiss $spare_failed_items-item --all --yes -m known"),
    one("retry $spare_problem"),
    everything("retry failed-items-item --all"),
    everything("retry --tag team=team-0 --yes"),
]

RESOURCES = [
    *(one(f"{kind} list") for kind in ("calendar", "variable", "notifier", "team", "pause", "mute", "token", "session")),
    everything("lock list"),  # both name each job that has the lock
    everything("lock get lock-0"),
    *(one(line) for line in ("calendar get calendar-0", "variable get REGION_0", "notifier get notifier-0", "team get team-0", "pause get $pause")),
    *(one(f"{kind} delete $spare_{kind}") for kind in ("calendar", "lock", "variable", "notifier", "team", "token", "pause", "mute", "session")),
    one("calendar set $new_calendar 12-25"),
    one("calendar dismiss calendar-1"),
    one("lock set $new_lock 2"),
    one("variable set $new_variable a"),
    one("variable rotate"),
    one("notifier set $new_notifier --executor noop --tag team=team-9"),
    one("notifier test notifier-0"),
    one("team set $new_team --max-jobs 10"),
    one("pause create $job", needs="$new_pauses"),
    one("mute create $job --for 1h -m known", needs="$new_mutes"),
    one("token create $new_token --role viewer"),
    one("token renew $spare_token"),
    one("login ana", "$password"),
    one("logout", needs="$login"),
]

HOSTS = [
    everything("host list"),
    *(one(line) for line in ("host get web-1", "host runs web-1", "host token list", "host key get", "host update web-1 --tag rack=$name",
                             "host drain $spare_host", "host replace $spare_host", "host delete $spare_host",
                             "host token create $new_host_token", "host token delete $spare_host_token", "host import $unknown_job --yes",
                             "host drop $unknown_job", "host run web-1 -- true", "run pause $rollout", "run resume $paused_rollout",
                             "run give-up $rollout $away_host", "cron get $entry", "cron release --all --dry-run")),
    *(everything(line) for line in ("host jobs", "job hosts autonomous", "run hosts $hosts_run", "run get $hosts_run", "host run 'web-*' -- true",
                                    "host update 'web-*' --tag rack=$name", "cron list", "cron adopt --all --dry-run", "host key rotate")),
]

CLUSTER = [
    *(one(line) for line in ("cluster status", "cluster settings", "node list", "node key list", "node token list", "executor list",
                             "executor get shell", "plugin list", "version", "node drain $node --undo", "node token delete $node_token_id")),
    one("node token create --address $link", needs="$new_node_tokens"),
    everything("cluster snapshot -f $unused_file"),
    everything("cluster restore $snapshot_file --check"),
    everything("node join $node_token --name $name --address $outsider_link --server $outsider"),
    *(one(line) for line in ("cluster join $member $outsider_link", "node key rotate $member", "cluster transfer-leadership $member",
                             "node delete $member")),
]

WITHOUT_NODE = [
    *(one(line) for line in ("help --all", "completion bash", "schema", "token generate ana", "plugin check $work/executor_noop.so --include host")),
    one("token hash ana", "$token"),
    one("token password ana", "$password"),
    one("context list", needs="$contexts"),
    one("context use here", needs="$contexts"),
    everything("migrate crontab -", "$crontab"),
    everything("migrate dkron -", "$dkron"),
    everything("migrate kubernetes -", "$cron_jobs"),
    everything("migrate ofelia -", "$ofelia"),
    everything("migrate systemd $timers_file"),
]

CALLS = [dataclasses.replace(call, line=f"chronosctl {call.line}")
         for call in (*OVERVIEW, *JOBS, *RUNS, *PIPELINES, *RESOURCES, *HOSTS, *CLUSTER, *WITHOUT_NODE)]
