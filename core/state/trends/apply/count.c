/* Adds runs and edits to the row of their day. */
#include "state/trends/apply_internal.h"

struct day {
    struct row_key key;
    size_t size; /* as trends_bytes counts it; 0: the row is new */
    struct trend_row row;
};

static enum status load_day(struct apply *a, uint64_t serial, uint32_t day, struct day *ret)
{
    struct bytes bytes;
    ret->key = *KEY(&trends_table, day, serial);
    enum status status = row_get_bytes(&a->view, &ret->key, &bytes, a->err);
    if (status) {
        ret->size = 0;
        trend_row_init(&ret->row);
        return or_absent(status);
    }
    ret->size = ret->key.size + bytes.size;
    status = trend_row_decode(bytes, &ret->row, a->err);
    return status ? key_wrap_error(&ret->key, a->err) : STATUS_OK;
}

static enum status save_day(struct apply *a, const struct day *day)
{
    enum status status = apply_put(a, &day->key, &day->row);
    a->state->work.trends_bytes += day->key.size + apply_written(a).size;
    a->state->work.trends_bytes -= day->size;
    return status;
}

static uint32_t day_of_run(const struct open_run *run)
{
    const bool is_old = run_is_old(run) || (run->extras.round_flags & RUN_REPEATS_CALL) != 0;
    return trend_day_of(is_old ? id_time_ms(&run->execution) : run->scheduled_ms);
}

static bool can_be_late(const struct open_run *run)
{
    return (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP || run->trigger == TRIGGER_CALL) &&
           run->started_ms != 0 && (run->extras.round_flags & (ROUND_IS_OLD | STEP_IS_RESUMED | RUN_REPEATS_CALL)) == 0;
}

static void add_result(const struct apply *a, struct trend_row *row, const struct open_run *run,
                       const struct run_end *end)
{
    row->results[end->status]++;
    row->unusual += end->unusual != NULL;
    for (uint32_t i = 0; i < run->history_count; i++)
        if (sketch_clamp(run->history[i].usage.peak_memory_bytes) > row->peak_memory_bytes)
            row->peak_memory_bytes = sketch_clamp(run->history[i].usage.peak_memory_bytes);
    const bool is_idle = end->reason == REASON_SKIPS_REST && has_rule(a, RULE_IDLE_RUNS);
    if (end->status != RUN_SUCCESS || end->reason == REASON_DECLINED || is_idle)
        return;
    if (end->duration_ms >= 0)
        sketch_add(&row->measures[TREND_DURATION], end->duration_ms);
    if (run->extras.on_hosts != ON_ALL_HOSTS) /* there each host has its own output */
        sketch_add(&row->measures[TREND_OUTPUT],
                   end->output_bytes < INT64_MAX ? (int64_t)end->output_bytes : INT64_MAX);
    if (run->history_count > 0 && run->history[run->history_count - 1].usage.cpu_ms > 0)
        sketch_add(&row->measures[TREND_CPU], run->history[run->history_count - 1].usage.cpu_ms);
}

enum status trends_count_run(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    const uint32_t number = day_of_run(run);
    struct day day;
    if (!has_rule(a, RULE_TRENDS) || run->trigger == TRIGGER_NOTIFICATION || number < trends_first_day(a))
        return STATUS_OK;
    enum status status = load_day(a, run->serial, number, &day);
    if (status)
        return status;
    add_result(a, &day.row, run, end);
    if (can_be_late(run))
        sketch_add(&day.row.measures[TREND_LATE],
                   run->started_ms > run->scheduled_ms ? run->started_ms - run->scheduled_ms : 0);
    return save_day(a, &day);
}

enum status trends_recount_run(struct apply *a, const struct open_run *run, const struct run_end *end,
                               enum run_status before)
{
    const uint32_t number = day_of_run(run);
    struct day day;
    if (before == end->status || number < trends_first_day(a))
        return STATUS_OK;
    enum status status = load_day(a, run->serial, number, &day);
    if (status || day.row.results[before] == 0) /* its row was deleted */
        return status;
    day.row.results[before]--;
    add_result(a, &day.row, run, end);
    return save_day(a, &day);
}

enum status trends_mark_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    (void)before;
    const bool is_notifier = strncmp(after->name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0;
    const uint32_t today = trend_day_of(a->wall_ms);
    struct day day;
    if (!has_rule(a, RULE_TRENDS) || today == TRENDS_DAY_DELETED || is_notifier)
        return STATUS_OK;
    enum status status = load_day(a, after->serial, today, &day);
    if (status)
        return status;
    day.row.edit_count += day.row.edit_count < TREND_EDITS_MAX;
    day.row.edits[day.row.edit_count - 1] = (struct trend_edit){(int64_t)sketch_clamp(a->wall_ms), after->version};
    return save_day(a, &day);
}
