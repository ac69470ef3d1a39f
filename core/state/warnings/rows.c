/* The tables of warnings, and the search for a job's warning. */
#include "lib/base/cleanup.h"
#include "state/state_internal.h"
#include "state/warnings/warnings.h"

/* Tags are on disk: append only. */
static const struct member_field warning_fields[] = {
    STRING(1, run_warning, id),           STRING(2, run_warning, text),        ID(3, run_warning, execution),
    INT(4, run_warning, due_ms),          INT(5, run_warning, completed_ms),   INT(6, run_warning, since_ms),
    STRING(7, run_warning, place),        INT(8, run_warning, is_on_host),     INT(9, run_warning, output_group),
    INT(10, run_warning, breaks_silence), INT(11, run_warning, passed_due_ms), INT(12, run_warning, alert_kind),
};

static bool warning_is_possible(const void *row)
{
    const struct run_warning *warning = row;
    return warning_id_kind(warning->id) != WARNING_NONE && (uint64_t)warning->alert_kind < WARNING_KIND_COUNT;
}

const struct row_table run_warnings_table = {
    .name = "run_warnings",
    .store = STATE_COPIES,
    .key = {KEY_KIND(213), KEY_U64, KEY_U32, KEY_U64},
    ROW_FIELDS(run_warning, warning_fields),
    .is_possible = warning_is_possible,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "RUN_WARNINGS_OF_JOB_MAX for its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table silent_runs_table = {
    .name = "silent_runs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(214), KEY_U64, KEY_U32, KEY_RANGE(2, 0, UINT16_MAX)},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "65,536 for a place of its job; its job, or its host", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* The row is 0. */
const struct row_table silent_by_host_table = {
    .name = "silent_by_host",
    .store = STATE_COPIES,
    .key = {KEY_KIND(215), KEY_U32, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_INDEX | LIMIT_OWNER, "the silent runs of its job on its host", &silent_runs_table},
    .needs = {&sched_table, {1}, NULL},
};

/* The row is a hash of the id of that success. */
const struct row_table suspect_runs_table = {
    .name = "suspect_runs",
    .store = STATE_COPIES,
    .key = {KEY_KIND(216), KEY_U64, KEY_U32, KEY_U64},
    ROW_NUMBER,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "SUSPECT_SETS_MAX for a place of its job; its job, or its host", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

/* NOT_FOUND: a person has disabled the job. A job that has disabled itself after its last run keeps its warning. */
static enum status find_active_job(struct state_view *view, uint64_t job, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, job, &spec, err));
    if (spec.enabled)
        return STATUS_OK;

    struct job_marks marks;
    TRY(state_get_marks(view, job, &marks, err));
    return (marks.flags & MARKS_DISABLED_ITSELF) != 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

enum { ANY_ALERT = -1 };

enum status run_warning_find_of_alert(struct state_view *view, uint64_t job, int64_t alert_kind,
                                      struct run_warning *ret, uint32_t *ret_count, struct error *err)
{
    uint32_t count = 0;
    struct run_warning warning;
    struct rows rows = rows_of(view, KEY(&run_warnings_table, job), err);
    while (rows_next(&rows, &warning)) {
        if (alert_kind != ANY_ALERT && warning.alert_kind != alert_kind)
            continue;
        if (count == 0 || warning.since_ms > ret->since_ms)
            *ret = warning;
        count++;
    }
    TRY(rows_end(&rows, STATUS_OK));

    if (ret_count != NULL)
        *ret_count = count;
    return count > 0 ? find_active_job(view, job, err) : STATUS_NOT_FOUND;
}

enum status run_warning_find(struct state_view *view, uint64_t job, struct run_warning *ret, uint32_t *ret_count,
                             struct error *err)
{
    return run_warning_find_of_alert(view, job, ANY_ALERT, ret, ret_count, err);
}
