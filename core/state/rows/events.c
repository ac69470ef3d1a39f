/* The table of events. Apply reads `name`, `role`, `is_urgent`, `lacks_result` and `key_bit`, so these members of a
 * released event never change. */
#include "state/rows/events.h"

#include <assert.h>
#include <string.h>

_Static_assert(EVENT_COUNT < 32, "the command OWE and the troubles of a job have a bit for each event");

/* clang-format off */
static const struct event_type types[EVENT_COUNT] = {
    [EVENT_NONE]       = {.name = "", .choice = SENT_WITH_OTHER, .severity = "error"},
    [EVENT_DEPENDENTS] = {.name = "dependents", .level = 2, .choice = SENT_NEVER},
    [EVENT_LAST]       = {.name = "last", .level = 2, .choice = SENT_NEVER},
    [EVENT_START]      = {.name = "start", .level = 2, .choice = SENT_NEVER},

    [EVENT_FAILED] = {
        .name = "failed", .level = 2, .choice = SENT_BY_DEFAULT, .closed_by = EVENT_RECOVERED, .severity = "error",
        .position = 1, .label = "fails", .noun = "failures"},
    [EVENT_RECOVERED] = {
        .name = "recovered", .level = 2, .choice = SENT_BY_DEFAULT, .role = CLOSES_ALERT, .severity = "info",
        .position = 2, .label = "succeeds again", .noun = "recoveries"},
    [EVENT_MISSED] = {
        .name = "missed", .level = 2, .choice = SENT_BY_DEFAULT, .closed_by = EVENT_RECOVERED, .severity = "error",
        .position = 3, .label = "is missed", .noun = "missed runs"},
    [EVENT_RUNNING_TOO_LONG] = {
        .name = "running_too_long", .level = 2, .choice = SENT_BY_DEFAULT, .closed_by = EVENT_RECOVERED,
        .severity = "warning",
        .position = 4, .label = "runs too long", .noun = "long runs"},
    [EVENT_SILENT] = {
        .name = "silent", .level = 2, .choice = SENT_BY_DEFAULT, .closed_by = EVENT_RECOVERED, .severity = "error",
        .position = 5, .label = "does no work for too long", .noun = "silence"},
    [EVENT_HELD] = {
        .name = "held", .level = 3, .choice = SENT_BY_DEFAULT, .closed_by = EVENT_RECOVERED, .severity = "error",
        .position = 6, .label = "cannot be scheduled or placed", .noun = "held jobs"},
    [EVENT_DEADLINE_AT_RISK] = {
        .name = "deadline_at_risk", .level = 3, .choice = SENT_BY_DEFAULT, .role = IS_NOTE,
        .closed_by = EVENT_RECOVERED, .is_urgent = true, .severity = "warning", .lacks_result = true,
        .position = 7, .label = "is likely to miss its deadline", .noun = "deadlines at risk"},
    [EVENT_DEADLINE_MISSED] = {
        .name = "deadline_missed", .level = 3, .choice = SENT_BY_DEFAULT, .role = IS_NOTE,
        .closed_by = EVENT_RECOVERED, .is_urgent = true, .severity = "error", .lacks_result = true,
        .position = 8, .label = "misses its deadline", .noun = "missed deadlines"},
    [EVENT_APPROVAL] = {
        .name = "approval", .level = 3, .choice = SENT_BY_DEFAULT, .role = IS_NOTE, .severity = "info",
        .position = 9, .label = "waits for approval", .noun = "approvals"},
    [EVENT_EARLY_WARNING] = {
        .name = "early_warning", .level = 5, .choice = SENT_BY_DEFAULT, .role = IS_NOTE,
        .is_urgent = true, .severity = "info", .lacks_result = true, .key_bit = ALERT_OF_WARNING,
        .position = 10, .label = "will not be able to start", .noun = "early warnings"},
    [EVENT_WARNING] = {
        .name = "warning", .level = 8, .choice = SENT_BY_DEFAULT, .role = IS_NOTE,
        .severity = "info", .lacks_result = true, .key_bit = ALERT_OF_RUN_WARNING,
        .position = 11, .label = "succeeds, but with a warning", .noun = "warnings"},
    [EVENT_BLOCKED] = {
        .name = "blocked", .level = 3, .choice = SENT_ON_REQUEST, .closed_by = EVENT_RECOVERED, .severity = "error",
        .position = 12, .label = "is skipped because of another job", .noun = "skipped steps"},
    [EVENT_UNUSUAL] = {
        .name = "unusual", .level = 3, .choice = SENT_ON_REQUEST, .role = IS_NOTE, .severity = "info",
        .position = 13, .label = "succeeds, but with an unusual duration or amount of output", .noun = "unusual runs"},
    [EVENT_SUCCESS] = {
        .name = "success", .level = 5, .choice = SENT_ON_REQUEST, .role = IS_NOTE, .severity = "info",
        .position = 14, .label = "succeeds, with its output", .noun = "successes"},
    [EVENT_REPORT] = {
        .name = "report", .level = 5, .choice = SENT_ON_REQUEST, .role = IS_NOTE, .severity = "info",
        .lacks_result = true},

    [EVENT_DELETED] = {
        .name = "deleted", .level = 3, .choice = SENT_WITH_OTHER, .role = CLOSES_ALERT, .severity = "info"},
    [EVENT_HOSTS_LOST] = {
        .name = "hosts_lost", .level = 3, .choice = SENT_WITH_OTHER, .closed_by = EVENT_HOSTS_BACK,
        .severity = "error"},
    [EVENT_HOSTS_BACK] = {
        .name = "hosts_back", .level = 3, .choice = SENT_WITH_OTHER, .role = CLOSES_ALERT, .severity = "info"},
};
/* clang-format on */

const struct event_type *job_event_type(enum job_event kind)
{
    assert(kind < EVENT_COUNT);
    return &types[kind];
}

const char *job_event_name(enum job_event kind)
{
    return job_event_type(kind)->name;
}

enum job_event job_event_parse(const char *name)
{
    for (int kind = EVENT_NONE + 1; kind < EVENT_COUNT; kind++)
        if (strcmp(types[kind].name, name) == 0)
            return (enum job_event)kind;
    return EVENT_NONE;
}

bool job_event_is_message(enum job_event kind)
{
    return job_event_type(kind)->choice != SENT_NEVER;
}

bool job_event_is_note(enum job_event kind, bool names_problem)
{
    return job_event_type(kind)->role == IS_NOTE && !names_problem;
}

bool job_event_closes_alert(enum job_event kind)
{
    return job_event_type(kind)->role == CLOSES_ALERT;
}

bool job_event_is_warning(enum job_event kind)
{
    return job_event_type(kind)->key_bit != 0;
}
