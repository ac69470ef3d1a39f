// Job fields (core/model/fields.c) and notifier forms (core/lib/options/forms.c).
// CONTROLS: what the editor shows under "More".

// tables: begin (generated: CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs)
export const READ_ONLY = ["id", "version", "disabled_reason", "quarantined", "created_at", "updated_at", "updated_by", "next_run", "last_run", "last_status", "running", "open_runs", "call_counts", "ping_url", "hook_url", "held", "health", "join", "copies", "former_job", "next_job", "handover", "managed_by", "warnings", "warning_details"];
export const NAME_LISTS = ["exclude", "only", "locks", "notify"];
export const CONTROLS = [
  {"name":"missed_run_policy","label":"Runs that were missed in an outage","choices":{"execute_one":"Run the latest later","execute_all":"Run all later","ignore":"Skip them"}},
  {"name":"after_last","label":"After its last due time or run","choices":{"disable":"Disable it","delete":"Delete it in any case","delete_on_success":"Delete it if that run succeeded"}},
  {"name":"warn_after","label":"Notify if a run takes longer than","help":"Such as 10m."},
  {"name":"max_silence","label":"Notify if no run succeeds for","help":"Such as 25h."},
];
export const FORMS = [
  {"name":"slack","label":"Slack","url":"","member":"url","addressLabel":"URL of the incoming webhook"},
  {"name":"teams","label":"Microsoft Teams","url":"","member":"url","addressLabel":"URL of the workflow"},
  {"name":"pagerduty","label":"PagerDuty","url":"https://events.pagerduty.com/v2/enqueue","member":"routing_key","addressLabel":"Integration key"},
  {"name":"ntfy","label":"ntfy","url":"","member":"url","addressLabel":"URL of the topic"},
  {"name":"discord","label":"Discord","url":"","member":"url","addressLabel":"URL of the webhook"},
  {"name":"telegram","label":"Telegram","url":"","member":"url","addressLabel":"URL of sendMessage, with chat_id"},
];
// tables: end
