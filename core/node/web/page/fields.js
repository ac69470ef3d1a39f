// Job fields (core/model/fields.c) and notifier forms (core/lib/options/forms.c).

// tables: begin (generated: CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs)
export const READ_ONLY = ["id", "version", "disabled_reason", "quarantined", "created_at", "updated_at", "updated_by", "next_run", "last_run", "last_status", "running", "open_runs", "call_counts", "ping_url", "hook_url", "stays_on", "held", "health", "join", "copies", "former_job", "next_job", "handover", "managed_by", "warnings", "warning_details"];
export const NAME_LISTS = ["exclude", "only", "locks", "notify"];
export const FORMS = [
  {"name":"slack","label":"Slack","url":"","member":"url","addressLabel":"URL of the incoming webhook"},
  {"name":"teams","label":"Microsoft Teams","url":"","member":"url","addressLabel":"URL of the workflow"},
  {"name":"pagerduty","label":"PagerDuty","url":"https://events.pagerduty.com/v2/enqueue","member":"routing_key","addressLabel":"Integration key"},
  {"name":"ntfy","label":"ntfy","url":"","member":"url","addressLabel":"URL of the topic"},
  {"name":"discord","label":"Discord","url":"","member":"url","addressLabel":"URL of the webhook"},
  {"name":"telegram","label":"Telegram","url":"","member":"url","addressLabel":"URL of sendMessage, with chat_id"},
];
// tables: end
