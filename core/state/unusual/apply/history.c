/* Keeps the histories that runs are compared with. */
#include <string.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/trends/apply_internal.h"
#include "state/unusual/apply_internal.h"
#include "state/unusual/rows_internal.h"

enum {
    EARLIER_RUNS_MAX = 35,      /* that a new history begins with */
    HOSTS_WITH_HOURS_MAX = 500, /* hosts of larger rounds get one row each, instead of up to 25 */
    STRANGERS_MAX = 64,         /* after so many runs without a history, earlier uses count half */
};

struct subject {
    uint64_t job; /* with its set of values: see struct usual_sets */
    uint32_t host;
    bool has_hours;
};

/* --- the limit in bytes (level 4) --- */

enum { HISTORY_BYTES = 420, HOUR_BYTES = 230 }; /* of the rows, with keys and index */

/* The history of a job's defaults does not count, so that other jobs cannot take its place. */
static bool counts_for_size(const struct apply *a, uint64_t job, uint32_t host)
{
    return has_rule(a, RULE_ALL_EXPIRES) && (host != 0 || job >> USUAL_SET_SHIFT != 0);
}

/* NOT_FOUND: they do not fit. */
static enum status add_bytes(struct apply *a, uint64_t job, uint32_t host, int64_t bytes)
{
    struct usual_size size;
    if (!counts_for_size(a, job, host))
        return STATUS_OK;
    const enum status status = apply_get_or_zeros(a, KEY(&usual_size_table), &size);
    if (status)
        return status;
    size.bytes += bytes;
    if (bytes > 0 && size.max_bytes > 0 && size.bytes > size.max_bytes)
        return STATUS_NOT_FOUND;
    return size.bytes > 0 ? apply_put(a, KEY(&usual_size_table), &size) : apply_drop(a, KEY(&usual_size_table));
}

enum status usual_follow_limit(struct apply *a)
{
    const uint64_t limit = sweep_trends_max_bytes(a);
    const int64_t max_bytes = limit <= INT64_MAX ? (int64_t)limit : 0;
    struct usual_size size;
    const enum status status = apply_get(a, KEY(&usual_size_table), &size);
    if (status || size.max_bytes == max_bytes)
        return or_absent(status);
    size.max_bytes = max_bytes;
    return apply_put(a, KEY(&usual_size_table), &size);
}

/* --- one run --- */

static enum status save_hour(struct apply *a, struct subject s, int64_t due_ms, const struct usual_hour *before,
                             const struct usual_hour *hour)
{
    static const struct usual_hour none;
    if (memcmp(before, hour, sizeof *hour) == 0)
        return STATUS_OK;
    const enum status status =
        memcmp(before, &none, sizeof none) == 0 ? add_bytes(a, s.job, s.host, HOUR_BYTES) : STATUS_OK;
    return status ? or_absent(status)
                  : apply_put(a, KEY(&usual_hours_table, s.job, s.host, usual_hour_of(due_ms)), hour);
}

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
    if (history.runs_in_hour == 0 && (status = add_bytes(a, s.job, s.host, HISTORY_BYTES)))
        return or_absent(status);
    if (s.host != 0 && history.runs_in_hour == 0)
        status = apply_put_key(a, KEY(&usual_by_host_table, s.host, s.job));
    if (status || (has_hours && (status = load_hours(a, s, run->due_ms, &hours))))
        return status;
    const struct usual_hour before = hours.own;
    const struct usual_verdict verdict = usual_judge(&history, &hours, run);
    usual_describe(run, &verdict, ret);
    if (has_hours)
        status = save_hour(a, s, run->due_ms, &before, &hours.own);
    if (status)
        return status;
    return apply_put(a, key, &history);
}

/* --- the begin of a history --- */

bool usual_is_comparable(enum run_trigger trigger, bool has_own_work)
{
    return trigger != TRIGGER_BACKFILL && trigger != TRIGGER_NOTIFICATION && trigger != TRIGGER_CALL && !has_own_work;
}

static bool read_earlier(const struct execution_row *row, struct usual_run *ret)
{
    *ret = (struct usual_run){row->scheduled_ms, {ended_duration_ms(row), ended_output_bytes(row)}};
    return row->status == RUN_SUCCESS && row->trigger != TRIGGER_REPLAY &&
           usual_is_comparable(row->trigger, execution_has_own_work(row)) && ended_reason(row) == REASON_NONE &&
           !ended_was_retried(row);
}

/* A job on nodes has no rows until a run is not slight. They begin with the runs that retention has kept. */
static enum status learn_earlier(struct apply *a, struct subject s, uint64_t values, struct id at)
{
    struct usual_run runs[EARLIER_RUNS_MAX];
    char ignored[USUAL_NOTE_SIZE];
    enum status status = STATUS_OK;
    int count = 0;
    for (int i = 0, skips = 0; i - skips < EARLIER_RUNS_MAX && i < HISTORY_SEARCH_MAX; i++) {
        struct execution_row execution;
        status = apply_get(a, KEY(&executions_table, &at), &execution);
        if (status)
            break;
        count += values_key(execution.params) == values && read_earlier(&execution, &runs[count]);
        skips += execution.is_counted_skip;
        at = execution.previous;
    }
    for (status = or_absent(status); count > 0 && !status;)
        status = judge(a, s, &runs[--count], ignored);
    return status;
}

/* --- the end of a history --- */

/* The prefix of the hours also covers the history. */
static enum status forget(struct apply *a, uint64_t job, uint32_t host)
{
    const struct row_key *prefix = KEY(&usual_hours_table, job, host);
    uint64_t count = 0;
    enum status status = apply_delete_range(a, prefix, prefix, UINT64_MAX, &count);
    if (!status && count > 0)
        status = add_bytes(a, job, host, -HISTORY_BYTES - (int64_t)(count - 1) * HOUR_BYTES);
    if (status)
        return status;
    return apply_drop(a, KEY(&usual_by_host_table, host, job));
}

static enum status forget_on_all_hosts(struct apply *a, uint64_t job)
{
    struct rows rows = apply_rows(a, KEY(&usual_hours_table, job));
    rows.has_all_tables = true;
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = forget(a, job, (uint32_t)key_number(&rows.key, 1));
    return rows_end(&rows, status);
}

/* `hour` wraps after 7 years, and may be ahead of the clock. */
static bool is_unused(const struct apply *a, const struct usual_history *history)
{
    const uint16_t hours = (uint16_t)(a->wall_ms / (3600 * 1000) - history->hour);
    return hours > TRENDS_DAYS_MAX * 24 && hours <= INT16_MAX;
}

enum status usual_expire(struct apply *a, const struct sweep *sweep, struct rows *rows)
{
    const uint64_t job = key_number(&rows->key, 0);
    const uint32_t host = (uint32_t)key_number(&rows->key, 1);
    struct usual_history history;
    struct usual_size size = {.bytes = 0};
    (void)sweep;
    if (!rows_decode(rows, &history))
        return rows->status;
    const enum status status =
        counts_for_size(a, job, host) ? apply_get_or_zeros(a, KEY(&usual_size_table), &size) : STATUS_OK;
    const bool is_too_much = size.max_bytes > 0 && size.bytes > size.max_bytes;
    return status || !(is_too_much || is_unused(a, &history)) ? status : forget(a, job, host);
}

/* --- sets of values (level 4) --- */

static uint64_t job_with_set(uint64_t serial, int index)
{
    return serial | (uint64_t)(index + 1) << USUAL_SET_SHIFT;
}

/* -1: the values have no place. */
static int find_set(const struct usual_sets *sets, uint64_t values)
{
    for (int i = 0; i < USUAL_SETS; i++)
        if (sets->items[i].uses > 0 && (uint64_t)sets->items[i].values == values)
            return i;
    return -1;
}

/* Each run with other values takes one use from the least used set, and gets its place when none is left. So many rare
 * sets compete for one place. -1: it gets none. */
static int make_place(struct usual_sets *sets)
{
    const bool halves = ++sets->strangers >= STRANGERS_MAX;
    int least = 0;
    for (int i = 0; i < USUAL_SETS; i++) {
        if (halves)
            sets->items[i].uses = (sets->items[i].uses + 1) / 2;
        if (sets->items[i].uses < sets->items[least].uses)
            least = i;
    }
    sets->strangers = halves ? 0 : sets->strangers;
    return sets->items[least].uses == 0 || --sets->items[least].uses == 0 ? least : -1;
}

/* Counts the run, and moves the subject to the history of its values. NOT_FOUND: they have none. */
static enum status use_set(struct apply *a, struct subject *s, uint64_t values, const struct id *run, bool *ret_is_new)
{
    const struct row_key *key = KEY(&usual_sets_table, s->job);
    struct usual_sets sets;
    enum status status = apply_get_or_zeros(a, key, &sets);
    if (status)
        return status;
    const bool is_counted = id_compare(&sets.newest, run) == 0;
    int index = find_set(&sets, values);
    *ret_is_new = index < 0 && !is_counted && (index = make_place(&sets)) >= 0;
    if (*ret_is_new)
        status = forget_on_all_hosts(a, job_with_set(s->job, index));
    if (index >= 0 && !is_counted)
        sets.items[index] = (struct usual_set){(int64_t)values, sets.items[index].uses + 1};
    sets.newest = *run;
    if (!status && !is_counted)
        status = apply_put(a, key, &sets);
    if (status || index < 0)
        return status ? status : STATUS_NOT_FOUND;
    s->job = job_with_set(s->job, index);
    return STATUS_OK;
}

/* --- runs --- */

enum status usual_judge_run(struct apply *a, const struct open_run *run, const struct run_end *end,
                            struct job_marks *marks, char *ret)
{
    struct subject subject = {run->serial, 0, true};
    const bool is_new = (marks->flags & MARKS_HAS_USUAL) == 0;
    struct usual_run now = {run->scheduled_ms, {end->duration_ms, (int64_t)(end->output_bytes & INT64_MAX)}};
    if ((is_new && usual_is_slight(&now)) || end->status != RUN_SUCCESS || end->reason != REASON_NONE ||
        marks->deleted || run->history_count == 0 || run_is_old(run) ||
        !usual_is_comparable(run->trigger, run_has_own_work(run)))
        return STATUS_OK;
    const struct attempt_record *last = &run->history[run->history_count - 1];
    if (run->history_count > 1) /* without the failed attempts and the waits */
        now.values[USUAL_DURATION] = last->started_ms != 0 ? last->completed_ms - last->started_ms : -1;
    if (last->is_output_lost)
        now.values[USUAL_OUTPUT] = -1;
    marks->flags |= MARKS_HAS_USUAL;
    const uint64_t values = values_key(run->extras.params);
    bool is_new_set = false;
    enum status status = is_new ? learn_earlier(a, subject, 0, run->previous) : STATUS_OK;
    if (!status && values != 0)
        status = use_set(a, &subject, values, &run->execution, &is_new_set);
    if (!status && is_new_set)
        status = learn_earlier(a, subject, values, run->previous);
    return status ? or_absent(status) : judge(a, subject, &now, ret);
}

enum status usual_judge_host_run(struct rollout *r, const struct host_run *run, const struct run_report *report)
{
    struct subject subject = {(uint64_t)r->row.serial, r->row.is_all ? run->host : 0,
                              rollout_total(&r->row) <= HOSTS_WITH_HOURS_MAX};
    const struct usual_run now = {
        r->row.scheduled_ms,
        {run->duration_ms, report->is_output_lost ? -1 : (int64_t)(report->output_bytes & INT64_MAX)}};
    char note[USUAL_NOTE_SIZE] = "";
    struct job_marks marks;
    bool is_new_set = false;
    if (run->outcome != RUN_SUCCESS || run->reason != REASON_NONE || (r->row.round_flags & ROUND_IS_OLD) != 0 ||
        r->row.has_overrides)
        return STATUS_OK;
    enum status status = load_marks(r->a, subject.job, &marks);
    if (status || marks.deleted)
        return or_absent(status);
    if (r->row.values != 0 && (status = use_set(r->a, &subject, (uint64_t)r->row.values, &r->id, &is_new_set)))
        return or_absent(status);
    status = judge(r->a, subject, &now, note);
    return status || note[0] == '\0' ? status : unusual_add_host(r->a, &r->id, r->row.is_all ? run->name : NULL, note);
}

/* --- jobs and hosts that leave --- */

enum status usual_forget_job(struct apply *a, uint64_t job)
{
    const struct row_key *sets = KEY(&usual_sets_table, job);
    bool has_sets = false;
    enum status status = unusual_forget_told(a, job);
    if (!status)
        status = forget_on_all_hosts(a, job);
    if (!status)
        status = apply_exists(a, sets, &has_sets);
    for (int i = 0; has_sets && i < USUAL_SETS && !status; i++)
        status = forget_on_all_hosts(a, job_with_set(job, i));
    return status || !has_sets ? status : apply_delete(a, sets);
}

enum status usual_forget_host(struct apply *a, uint32_t host)
{
    struct rows rows = apply_rows(a, KEY(&usual_by_host_table, host));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = forget(a, key_number(&rows.key, 1), host);
    return rows_end(&rows, status);
}
