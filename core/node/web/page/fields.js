// Job fields (core/model/fields.c), notifier forms (core/lib/options/forms.c) and events (core/state/rows/events.c).

// tables: begin (generated: CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs)
export const READ_ONLY = ["id", "version", "disabled_reason", "quarantined", "created_at", "updated_at", "updated_by", "next_run", "last_run", "last_status", "running", "open_runs", "call_counts", "ping_url", "hook_url", "stays_on", "round_timezone", "held", "health", "join", "copies", "former_job", "next_job", "handover", "managed_by", "warnings", "warning_details"];
export const NAME_LISTS = ["exclude", "only", "locks", "notify"];
export const FORMS = [
  {"name":"slack","label":"Slack","url":"","member":"url","addressLabel":"URL of the incoming webhook"},
  {"name":"teams","label":"Microsoft Teams","url":"","member":"url","addressLabel":"URL of the workflow"},
  {"name":"pagerduty","label":"PagerDuty","url":"https://events.pagerduty.com/v2/enqueue","member":"routing_key","addressLabel":"Integration key"},
  {"name":"ntfy","label":"ntfy","url":"","member":"url","addressLabel":"URL of the topic"},
  {"name":"discord","label":"Discord","url":"","member":"url","addressLabel":"URL of the webhook"},
  {"name":"telegram","label":"Telegram","url":"","member":"url","addressLabel":"URL of sendMessage, with chat_id"},
];
export const EVENTS = [
  {"name":"failed","label":"fails","noun":"failures","isDefault":true,"isResolved":true},
  {"name":"recovered","label":"succeeds again","noun":"recoveries","isDefault":true,"isResolved":true},
  {"name":"missed","label":"is missed","noun":"missed runs","isDefault":true,"isResolved":true},
  {"name":"running_too_long","label":"runs too long","noun":"long runs","isDefault":true,"isResolved":true},
  {"name":"silent","label":"does no work for too long","noun":"silence","isDefault":true,"isResolved":true},
  {"name":"held","label":"cannot be scheduled or placed","noun":"held jobs","isDefault":true,"isResolved":true},
  {"name":"deadline_at_risk","label":"is likely to miss its deadline","noun":"deadlines at risk","isDefault":true,"isResolved":true},
  {"name":"deadline_missed","label":"misses its deadline","noun":"missed deadlines","isDefault":true,"isResolved":true},
  {"name":"approval","label":"waits for approval","noun":"approvals","isDefault":true,"isResolved":false},
  {"name":"early_warning","label":"will not be able to start","noun":"early warnings","isDefault":true,"isResolved":false},
  {"name":"warning","label":"succeeds, but with a warning","noun":"warnings","isDefault":true,"isResolved":false},
  {"name":"blocked","label":"is skipped because of another job","noun":"skipped steps","isDefault":false,"isResolved":true},
  {"name":"unusual","label":"succeeds, but with an unusual duration or amount of output","noun":"unusual runs","isDefault":false,"isResolved":false},
  {"name":"success","label":"succeeds, with its output","noun":"successes","isDefault":false,"isResolved":false},
];
// tables: end
