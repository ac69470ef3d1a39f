/* Keeps the histories that runs are compared with. */
#include <stdlib.h>
#include <string.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/selection.h"
#include "state/runs/ended.h"
#include "state/unusual/apply_internal.h"
#include "state/unusual/rows_internal.h"

enum {
    EARLIER_RUNS_MAX = 35,      /* that a new history begins with */
    HOSTS_WITH_HOURS_MAX = 500, /* hosts of larger rounds get one row each, instead of up to 25 */
};

struct subject {
    uint64_t job;
    uint32_t host;
    bool has_hours;
};

/* --- one run --- */

static enum status load_hours(struct apply *a, struct subject s, int64_t due_ms, struct usual_hours *ret)
{
    const unsigned hour = usual_hour_of(due_ms);
    enum status status = apply_get_or_zeros(a, KEY(&usual_hours_table, s.job, s.host, hour), &ret->own);
    if (status || !usual_needs_neighbours(&ret->own, due_ms))
        return status;
    status = apply_get_or_zeros(a, KEY(&usual_hours_table, s.job, s.host, (hour + 23) % 24), &ret->before);
    if (status)
        return status;
    return apply_get_or_zeros(a, KEY(&usual_hours_table, s.job, s.host, (hour + 1) % 24), &ret->after);
}

/* While all runs are slight, the first few say all there is to know. */
static enum status judge(struct apply *a, struct subject s, const struct usual_run *run, char ret[USUAL_NOTE_SIZE])
{
    const struct row_key *key = KEY(&usual_histories_table, s.job, s.host);
    struct usual_history history;
    enum status status = apply_get_or_zeros(a, key, &history);
    const bool is_slight = !status && !history.is_noticeable && usual_is_slight(run);
    if (status || (is_slight && history.series[USUAL_DURATION].count >= USUAL_RUNS_MIN))
        return status;
    const bool has_hours = s.has_hours && !is_slight;
    struct usual_hours hours = {.own.days[0].day = 0};
    if (s.host != 0 && history.runs_in_hour == 0)
        status = apply_put_key(a, KEY(&usual_by_host_table, s.host, s.job));
    if (status || (has_hours && (status = load_hours(a, s, run->due_ms, &hours))))
        return status;
    const struct usual_hour before = hours.own;
    const struct usual_verdict verdict = usual_judge(&history, &hours, run);
    usual_describe(run, &verdict, ret);
    if (has_hours && memcmp(&before, &hours.own, sizeof before) != 0)
        status = apply_put(a, KEY(&usual_hours_table, s.job, s.host, usual_hour_of(run->due_ms)), &hours.own);
    if (status)
        return status;
    return apply_put(a, key, &history);
}

/* --- the begin of a history --- */

bool usual_is_comparable(enum run_trigger trigger, struct bytes overrides)
{
    return trigger != TRIGGER_BACKFILL && trigger != TRIGGER_NOTIFICATION && trigger != TRIGGER_CALL &&
           overrides.size == 0;
}

static bool read_earlier(const struct execution_row *row, struct usual_run *ret)
{
    *ret = (struct usual_run){row->scheduled_ms, {ended_duration_ms(row), ended_output_bytes(row)}};
    return row->status == RUN_SUCCESS && row->trigger != TRIGGER_REPLAY &&
           usual_is_comparable(row->trigger, row->overrides) && ended_reason(row) == REASON_NONE &&
           !ended_was_retried(row);
}

/* A job on nodes has no rows until a run is not slight. They begin with the runs that retention has kept. */
static enum status learn_earlier(struct apply *a, struct subject s, struct id at)
{
    struct usual_run runs[EARLIER_RUNS_MAX];
    char ignored[USUAL_NOTE_SIZE];
    enum status status = STATUS_OK;
    int count = 0;
    for (int i = 0; i < EARLIER_RUNS_MAX; i++) {
        struct execution_row execution;
        status = apply_get(a, KEY(&executions_table, &at), &execution);
        if (status)
            break;
        count += read_earlier(&execution, &runs[count]);
        at = execution.previous;
    }
    for (status = or_absent(status); count > 0 && !status;)
        status = judge(a, s, &runs[--count], ignored);
    return status;
}

/* --- runs --- */

enum status usual_judge_run(struct apply *a, const struct open_run *run, const struct run_end *end,
                            struct job_marks *marks, char *ret)
{
    const struct subject subject = {run->serial, 0, true};
    const bool is_new = (marks->flags & MARKS_HAS_USUAL) == 0;
    struct usual_run now = {run->scheduled_ms, {end->duration_ms, (int64_t)(end->output_bytes & INT64_MAX)}};
    if ((is_new && usual_is_slight(&now)) || end->status != RUN_SUCCESS || end->reason != REASON_NONE ||
        marks->deleted || run->history_count == 0 || run_is_old(run) ||
        !usual_is_comparable(run->trigger, run->overrides))
        return STATUS_OK;
    const struct attempt_record *last = &run->history[run->history_count - 1];
    if (run->history_count > 1) /* without the failed attempts and the waits */
        now.values[USUAL_DURATION] = last->started_ms != 0 ? last->completed_ms - last->started_ms : -1;
    if (last->is_output_lost)
        now.values[USUAL_OUTPUT] = -1;
    marks->flags |= MARKS_HAS_USUAL;
    enum status status = is_new ? learn_earlier(a, subject, run->previous) : STATUS_OK;
    return status ? status : judge(a, subject, &now, ret);
}

enum status usual_judge_host_run(struct rollout *r, const struct host_run *run, const struct run_report *report)
{
    const struct subject subject = {(uint64_t)r->row.serial, r->row.is_all ? run->host : 0,
                                    rollout_total(&r->row) <= HOSTS_WITH_HOURS_MAX};
    const struct usual_run now = {
        r->row.scheduled_ms,
        {run->duration_ms, report->is_output_lost ? -1 : (int64_t)(report->output_bytes & INT64_MAX)}};
    char note[USUAL_NOTE_SIZE] = "";
    struct job_marks marks;
    if (run->outcome != RUN_SUCCESS || run->reason != REASON_NONE || (r->row.round_flags & ROUND_IS_OLD) != 0)
        return STATUS_OK;
    enum status status = load_marks(r->a, subject.job, &marks);
    if (status || marks.deleted)
        return or_absent(status);
    status = judge(r->a, subject, &now, note);
    return status || note[0] == '\0' ? status : unusual_add_host(r->a, &r->id, r->row.is_all ? run->name : NULL, note);
}

/* --- the end of a history --- */

/* The prefix of the hours also covers the history. */
static enum status forget(struct apply *a, uint64_t job, uint32_t host)
{
    enum status status = apply_delete_all(a, KEY(&usual_hours_table, job, host));
    if (status)
        return status;
    return apply_drop(a, KEY(&usual_by_host_table, host, job));
}

enum status usual_forget_job(struct apply *a, uint64_t job)
{
    struct rows rows = apply_rows(a, KEY(&usual_hours_table, job));
    rows.has_all_tables = true;
    enum status status = unusual_forget_told(a, job);
    while (!status && rows_next_key(&rows))
        status = forget(a, job, (uint32_t)key_number(&rows.key, 1));
    return rows_end(&rows, status);
}

enum status usual_forget_host(struct apply *a, uint32_t host)
{
    struct rows rows = apply_rows(a, KEY(&usual_by_host_table, host));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = forget(a, key_number(&rows.key, 1), host);
    return rows_end(&rows, status);
}
