/* The groups of commands, their order in the help, and the flags of every command. */
#include "ctl/commands/commands.h"
#include "ctl/commands/pipeline/pipelines.h"
#include "ctl/commands/round/round.h"

static const struct flag global_flags[] = {
    {"server", 's', FLAG_TEXT, "URL[,URL...]",
     "servers, tried in order (default: $CHRONOSCTL_SERVER, then http://127.0.0.1:8080)"},
    {"context", 0, FLAG_TEXT, "NAME", "context in ~/.config/chronos/config.yaml (default: set by context use)"},
    {"ca-file", 0, FLAG_TEXT, "FILE",
     "CA certificate for https:// servers, PEM (default: $CHRONOSCTL_CA_FILE, then the system's)"},
    {"cert-file", 0, FLAG_TEXT, "FILE",
     "client certificate and key, PEM, if the server needs one (default: $CHRONOSCTL_CERT_FILE)"},
    {"token-file", 0, FLAG_TEXT, "FILE", "file with the token to send (default: the token in $CHRONOS_TOKEN)"},
    {"output", 'o', FLAG_TEXT, "FORMAT",
     "table (default), json, yaml or name; run list also has csv, and job diff and job apply have markdown"},
    {"watch", 'w', FLAG_SWITCH, NULL, "refresh the output of list, get, status and similar commands at each change"},
    {"request-timeout", 0, FLAG_DURATION, "DURATION", "timeout for one request, including retries (default 30s)"},
    {"no-color", 0, FLAG_SWITCH, NULL, "print without colours, as with $NO_COLOR"},
    {"help", 'h', FLAG_SWITCH, NULL, "print help with examples"},
    END_OF_FLAGS,
};

const struct flag wide_flags[] = {WIDE_FLAG, END_OF_FLAGS};

static const struct group groups[] = {
    {"job", {"jobs"}, "Jobs and their schedules. JOB is a name, an id, or a prefix of an id."},
    {"run",
     {"runs", "execution", "executions", "exec"},
     "Runs of jobs. RUN is an id, its beginning, its last eight characters, or the name of a job. A job's name selects its newest run. If the job has an unresolved failure, the name selects the failed run instead."},
    {"pipeline",
     {"pipelines"},
     "A pipeline is a group of jobs that depend on each other. JOB can be any job of the pipeline."},
    {"round",
     {"rounds"},
     "A round is one run of a pipeline. For the argument ROUND, give either the name of a job or the id of any run in the round. A job's name selects its newest round. If the job has an unresolved failure, the name selects the failed round instead."},
    {"problem",
     {"problems"},
     "A problem reports failed or missed runs. It can also report a lasting fault, such as an offline host. PROBLEM is an id, or a prefix "
     "of an id."},
    {"host",
     {"hosts", "agent", "agents"},
     "Machines with an agent. HOSTS is a name, a pattern such as 'web-*', or a list such as 'db-1,web-[01-20]'."},
    {"cron",
     {NULL},
     "Work with the hosts' crontab lines and systemd timers. ENTRY is an id from cron list, or a prefix of an id."},
    {"call",
     {"calls"},
     "A call is a queued request to run a job once. A job can have many calls, each with its own time and parameters."},
    {"calendar",
     {"calendars"},
     "A calendar lists days or hours, such as holidays. A job can avoid these times, or run only at these times."},
    {"lock", {"locks"}, "A lock is a mutex or semaphore that keeps different jobs from overlapping."},
    {"variable",
     {"variables", "var", "secret", "secrets"},
     "Values that jobs share. To use a value, write ${var:NAME} in a job's options."},
    {"notifier", {"notifiers"}, "Notifiers send notifications when jobs fail, recover, or do not run."},
    {"pause", {"pauses"}, "A pause is a maintenance window in which jobs skip their scheduled runs."},
    {"mute", {"mutes"}, "A mute silences the alerts about jobs for a time. The jobs keep running."},
    {"cluster", {NULL}, "The cluster and its leader. NODE is a node_id."},
    {"node", {"nodes"}, "The members of the cluster. NODE is a node_id."},
    {"executor", {"executors"}, "Plugins that run jobs. EXECUTOR is a name, such as shell."},
    {"plugin", {"plugins"}, "A plugin is a shared library that adds executors or storage backends."},
    {"context", {"contexts"}, "A context is a cluster connection saved in ~/.config/chronos/config.yaml."},
    {"debug", {NULL}, "Collect diagnostics for a bug report or a support request."},
    {"migrate", {NULL}, "Convert the jobs of other schedulers. Use - as FILE to read standard input."},
    {"token", {"tokens"}, "Tokens for the HTTP API. NAME says which person or program uses the token."},
    {"team", {"teams"}, "Give a group of jobs its own limits, system user and nodes."},
    {"session", {"sessions"}, "List or end the sessions of users who are signed in."},
    {"audit", {NULL}, "The audit log records who changed what, when and from where."},
};

/* clang-format off */
static const struct command *const commands[] = {
    &command_job_list, &command_job_get, &command_job_create, &command_job_update, &command_job_edit,
        &command_job_apply, &command_job_check, &command_job_try, &command_job_export, &command_job_import, &command_job_delete,
        &command_job_trigger, &command_job_logs, &command_job_enable, &command_job_disable, &command_job_renew_ping_url,
        &command_job_renew_hook_url, &command_job_pause, &command_job_resume, &command_job_rename, &command_job_clone,
        &command_job_upcoming, &command_job_history, &command_job_missed, &command_job_trends, &command_job_explain,
        &command_job_backfill, &command_job_hosts, &command_job_allow_sandbox,
        &command_job_versions, &command_job_diff, &command_job_rollback, &command_job_restore, &command_job_validate_schedule,
    &command_run_list, &command_run_get, &command_run_output, &command_run_cancel,
        &command_run_approvals, &command_run_approve, &command_run_refuse,
        &command_run_replay, &command_run_hosts, &command_run_pause, &command_run_resume, &command_run_give_up,
    &command_pipeline_list, &command_pipeline_get, &command_pipeline_trigger, &command_pipeline_pause,
        &command_pipeline_resume, &command_pipeline_backfill,
    &command_round_list, &command_round_get, &command_round_cancel, &command_round_retry,
    &command_problem_list, &command_problem_get, &command_problem_dismiss,
    &command_host_list, &command_host_get, &command_host_run, &command_host_runs, &command_host_jobs,
        &command_host_import, &command_host_drop, &command_host_update,
        &command_host_drain, &command_host_delete, &command_host_replace, &command_host_token_create,
        &command_host_token_list, &command_host_token_delete, &command_host_key_get, &command_host_key_rotate,
    &command_cron_list, &command_cron_get, &command_cron_adopt, &command_cron_release,
    &command_call_create, &command_call_list, &command_call_get, &command_call_retry, &command_call_delete,
    &command_calendar_list, &command_calendar_get, &command_calendar_set, &command_calendar_dismiss,
    &command_calendar_delete,
    &command_lock_list, &command_lock_get, &command_lock_set, &command_lock_delete,
    &command_variable_list, &command_variable_get, &command_variable_set, &command_variable_delete,
        &command_variable_rotate,
    &command_notifier_list, &command_notifier_get, &command_notifier_set, &command_notifier_test,
        &command_notifier_delete,
    &command_pause_list, &command_pause_get, &command_pause_create, &command_pause_delete,
    &command_mute_list, &command_mute_create, &command_mute_delete,
    &command_cluster_status, &command_cluster_settings, &command_cluster_join, &command_cluster_transfer_leadership,
        &command_cluster_snapshot, &command_cluster_restore,
    &command_node_list, &command_node_drain, &command_node_delete,
    &command_node_join, &command_node_token_create, &command_node_token_list, &command_node_token_delete,
    &command_node_key_list, &command_node_key_rotate,
    &command_executor_list, &command_executor_get, &command_executor_release,
    &command_plugin_check, &command_plugin_list,
    &command_context_list, &command_context_use,
    &command_debug_bundle,
    &command_migrate_crontab, &command_migrate_dkron, &command_migrate_kubernetes, &command_migrate_ofelia, &command_migrate_systemd, &command_migrate_suspend,
    &command_token_create, &command_token_list, &command_token_renew, &command_token_delete,
    &command_team_list, &command_team_get, &command_team_set, &command_team_delete,
    &command_session_list, &command_session_delete,
    &command_audit_list, &command_audit_export,
    &command_token_generate, &command_token_hash, &command_token_password,
    &command_status, &command_top, &command_forecast, &command_retry, &command_search, &command_validate, &command_schema,
        &command_mcp,
        &command_login, &command_logout, &command_version, &command_help,
        &command_completion,
};
/* clang-format on */

/* --- the program's own help, which fits on a screen of 24 lines --- */

static const struct daily_command daily[] = {
    {&command_status, "Show whether anything is wrong"},
    {&command_job_list, "List jobs"},
    {&command_job_get, "Show a job, and when it runs next"},
    {&command_job_create, "Create a job"},
    {&command_job_update, "Change a job"},
    {&command_job_trigger, "Run a job now"},
    {&command_job_logs, "Print the output of a job's newest run"},
    {&command_job_explain, "Say why a job did not run"},
    {&command_run_list, "List runs"},
    {&command_retry, "Run again what failed"},
    {NULL, NULL},
};

static const struct heading headings[] = {
    {"Jobs", "job run problem pipeline round call top forecast search"},
    {"Settings", "notifier mute calendar pause lock variable"},
    {"Hosts", "host cron migrate"},
    {"Cluster", "cluster node executor plugin debug"},
    {"Access", "login logout context token team session audit"},
    {"Tools", "validate schema mcp completion version help"},
    {NULL, NULL},
};

const struct command_set chronosctl_commands = {
    .program = "chronosctl",
    .groups = groups,
    .group_count = sizeof groups / sizeof *groups,
    .commands = commands,
    .command_count = sizeof commands / sizeof *commands,
    .global_flags = global_flags,
    .daily = daily,
    .headings = headings,
    .exit_codes = "Exit codes: 0 done, 1 refused by the server or failed, 2 wrong usage, 3 no server reached,\n"
                  "4 the run did not succeed (--wait, host run) or there is a problem (status --check), 5 not found,\n"
                  "6 there are differences (job diff -f).\n",
};

const struct command_set setup_commands = {
    .program = "chronos-setup",
    .commands = (const struct command *const[]){&command_import_cron},
    .command_count = 1,
    .global_flags = global_flags,
};
