/* The commands of chronosctl, and the flags that several of them share. Each command is defined with its flags and help
 * beside the function that runs it. ctl/commands.c lists the groups and the order of the commands. */
#ifndef CHRONOS_CTL_COMMANDS_COMMANDS_H
#define CHRONOS_CTL_COMMANDS_COMMANDS_H

#include "ctl/client/invocation.h"

extern const struct command command_call_create, command_call_list, command_call_get, command_call_delete,
    command_call_retry;
extern const struct command_set chronosctl_commands;
/* Only `import-cron`, which chronos-setup starts. The help and the completion of chronosctl do not have it. */
extern const struct command_set setup_commands;
extern const struct command command_import_cron;

extern const struct command command_job_list, command_job_get, command_job_create, command_job_update, command_job_edit,
    command_job_apply, command_job_check, command_job_try, command_job_export, command_job_import, command_job_delete,
    command_job_trigger, command_job_enable, command_job_disable, command_job_renew_ping_url,
    command_job_renew_hook_url, command_job_upcoming, command_job_missed, command_job_trends, command_job_explain,
    command_job_backfill, command_job_versions, command_job_diff, command_job_rollback, command_job_validate_schedule;
extern const struct command command_job_history, command_job_allow_sandbox;
extern const struct command command_run_list, command_run_get, command_run_output, command_run_cancel,
    command_run_replay, command_run_hosts, command_run_pause, command_run_resume, command_run_give_up;
extern const struct command command_round_list, command_round_get, command_round_cancel, command_round_retry;
extern const struct command command_problem_list, command_problem_get, command_problem_dismiss;
extern const struct command command_host_list, command_host_get, command_host_run, command_host_runs,
    command_host_update, command_host_drain, command_host_delete, command_host_replace, command_host_token_create,
    command_host_token_list, command_host_token_delete, command_host_key_get, command_host_key_rotate;
extern const struct command command_job_hosts, command_host_jobs, command_host_import, command_host_drop;
extern const struct command command_cron_list, command_cron_get, command_cron_adopt, command_cron_release;
extern const struct command command_calendar_list, command_calendar_get, command_calendar_set, command_calendar_dismiss,
    command_calendar_delete;
extern const struct command command_lock_list, command_lock_get, command_lock_set, command_lock_delete;
extern const struct command command_variable_list, command_variable_get, command_variable_set, command_variable_delete,
    command_variable_rotate;
extern const struct command command_notifier_list, command_notifier_get, command_notifier_set, command_notifier_test,
    command_notifier_delete;
extern const struct command command_pause_list, command_pause_get, command_pause_create, command_pause_delete;
extern const struct command command_mute_list, command_mute_create, command_mute_delete;
extern const struct command command_node_join, command_node_token_create, command_node_token_list,
    command_node_token_delete, command_node_key_list, command_node_key_rotate;
extern const struct command command_cluster_status, command_cluster_join, command_cluster_transfer_leadership,
    command_cluster_settings, command_cluster_snapshot, command_cluster_restore;
extern const struct command command_node_list, command_node_drain, command_node_delete;
extern const struct command command_executor_list, command_executor_get, command_executor_release;
extern const struct command command_plugin_check, command_plugin_list;
extern const struct command command_context_list, command_context_use;
extern const struct command command_debug_bundle;
extern const struct command command_migrate_crontab, command_migrate_dkron, command_migrate_kubernetes,
    command_migrate_ofelia, command_migrate_suspend, command_migrate_systemd;
extern const struct command command_token_create, command_token_list, command_token_renew, command_token_delete,
    command_token_generate, command_token_hash, command_token_password;
extern const struct command command_team_list, command_team_get, command_team_set, command_team_delete;
extern const struct command command_session_list, command_session_delete;
extern const struct command command_audit_list, command_audit_export;
extern const struct command command_validate, command_schema;
extern const struct command command_status, command_top, command_login, command_logout, command_version, command_help,
    command_completion;

extern const struct command command_job_logs, command_job_pause, command_job_resume, command_job_rename,
    command_job_clone, command_job_restore;

extern const struct flag wide_flags[]; /* only --wide */
extern const struct flag backfill_flags[];

/* clang-format off */
#define END_OF_FLAGS {.name = NULL}
#define WIDE_FLAG {"wide", 0, FLAG_SWITCH, NULL, "show more columns and exact times"}
#define DRY_RUN_FLAG {"dry-run", 0, FLAG_SWITCH, NULL, "check only, change nothing"}
#define WAIT_FLAG {"wait", 0, FLAG_SWITCH, NULL, "wait for the run and print its output; exit code 4 unless it succeeds"}
#define NO_DEPENDENTS_FLAG {"no-dependents", 0, FLAG_SWITCH, NULL, "do not start dependent jobs"}
#define PARAM_FLAG {"param", 'p', FLAG_LIST, "NAME=VALUE", "value of a parameter; repeatable"}
#define JOB_FILES_FLAG {"file", 'f', FLAG_LIST, "FILE", "YAML or JSON file with jobs, or a directory; - is standard input; repeatable"}
#define DOCUMENTS_FLAG \
    {"file", 'f', FLAG_LIST, "FILE", "YAML or JSON file that replaces it; - is standard input; repeatable"}
#define JOB_TAG_FLAG \
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "only jobs with this tag; repeatable, all must match"}
#define TAG_INSTEAD_FLAG \
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "all jobs with this tag, instead of names; repeatable, all must match"}
#define RUN_TAG_FLAG \
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "only runs of jobs with this tag; repeatable, all must match"}
#define JOB_FILTER_FLAGS \
    JOB_TAG_FLAG, \
    {"enabled", 0, FLAG_SWITCH, NULL, "only enabled jobs"}, \
    {"disabled", 0, FLAG_SWITCH, NULL, "only disabled jobs"}, \
    {"name-prefix", 'n', FLAG_TEXT, "PREFIX", "only names with this prefix"}, \
    {"source", 0, FLAG_TEXT, "NAME", "only jobs that this source manages"}, \
    {"executor", 0, FLAG_TEXT, "NAME", "only jobs of this executor"}
#define SCOPE_FLAGS \
    {"tag", 0, FLAG_LIST, "KEY=VALUE", \
     "only jobs with this tag may use it; repeatable (default: unchanged, or the token's)"}, \
    {"shared", 0, FLAG_SWITCH, NULL, "remove its tags, so that all jobs may use it"}
#define PAUSE_TERMS_FLAGS \
    {"until", 0, FLAG_TEXT, "TIME", "end, such as 18:00 or \"monday 06:00\", in this machine's time zone"}, \
    {"for", 0, FLAG_DURATION, "DURATION", "duration, instead of --until"}, \
    {"since", 0, FLAG_TEXT, "TIME", "start (default: now)"}, \
    {"comment", 'm', FLAG_TEXT, "TEXT", "a comment that says why"}
#define CLOCK_FLAGS \
    {"dst-gap", 0, FLAG_TEXT, "POLICY", "time that DST skips: fire (default; runs at the end of the gap) or skip"}, \
    {"dst-overlap", 0, FLAG_TEXT, "POLICY", "time that DST repeats: first (default), second or both"}, \
    {"day-match", 0, FLAG_TEXT, "POLICY", "which must match if both day of month and weekday are set: any (default), all or vixie"}
/* clang-format on */

/* approvals.c */
extern const struct command command_run_approvals, command_run_approve, command_run_refuse;
extern const struct command command_retry;
extern const struct command command_forecast, command_search, command_mcp;

#endif
