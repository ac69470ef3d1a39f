#include "state/retention/deleted_times.h"

#include <string.h>

#include "state/retention/history.h"
#include "state/rounds/values.h"
#include "state/state_internal.h"

/* --- the set of times --- */

uint64_t deleted_times_digest(struct bytes params)
{
    uint64_t digest = 0;
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        digest ^= hash64(hash64(0, value.name, strlen(value.name) + 1), value.text, strlen(value.text));
    return digest;
}

bool deleted_times_have(const struct deleted_times *times, uint64_t values, int64_t due_ms)
{
    for (const struct time_series *series = times->series; series < times->series + times->count; series++) {
        const bool is_within = series->values == values && series->first_ms <= due_ms && due_ms <= series->last_ms;
        if (!is_within)
            continue;
        if (series->step_ms == 0 || (due_ms - series->first_ms) % series->step_ms == 0)
            return true;
    }
    return false;
}

bool deleted_times_may_lack(const struct deleted_times *times, int64_t due_ms)
{
    return times->forgotten_from_ms <= due_ms && due_ms <= times->forgotten_to_ms;
}

static bool extend(struct time_series *series, int64_t due_ms)
{
    const int64_t distance_ms = due_ms - series->last_ms;
    const bool continues = series->step_ms == 0 ? distance_ms > 0 : distance_ms == series->step_ms;
    if (continues) {
        series->step_ms = distance_ms;
        series->last_ms = due_ms;
    }
    return continues;
}

static void forget_oldest(struct deleted_times *times)
{
    const struct time_series *oldest = &times->series[0];
    if (times->forgotten_to_ms == 0 || oldest->first_ms < times->forgotten_from_ms)
        times->forgotten_from_ms = oldest->first_ms;
    if (oldest->last_ms > times->forgotten_to_ms)
        times->forgotten_to_ms = oldest->last_ms;

    times->count--;
    memmove(times->series, times->series + 1, times->count * sizeof *times->series);
}

void deleted_times_add(struct deleted_times *times, uint64_t values, int64_t due_ms)
{
    if (due_ms <= 0 || deleted_times_have(times, values, due_ms))
        return;
    for (uint32_t i = times->count; i > 0; i--)
        if (times->series[i - 1].values == values && extend(&times->series[i - 1], due_ms))
            return;

    if (times->count == DELETED_SERIES_MAX)
        forget_oldest(times);
    times->series[times->count++] = (struct time_series){.values = values, .first_ms = due_ms, .last_ms = due_ms};
}

/* --- the row --- */

enum status deleted_times_read(struct state_view *view, uint64_t serial, bool of_successes, struct deleted_times *ret,
                               struct error *err)
{
    const enum status status = row_get(view, KEY(&deleted_times_table, serial, (uint32_t)of_successes), ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    /* Older levels have deleted failures without a note. */
    struct history_row history;
    TRY(row_get_or_zeros(view, KEY(&histories_table, serial), &history, err));
    *ret = (struct deleted_times){.forgotten_to_ms = of_successes ? 0 : history.deleted_failure_ms};
    return STATUS_OK;
}

static void times_write(const void *row, struct buffer *out)
{
    const struct deleted_times *times = row;
    put_u8(out, ROW_FORMAT);
    put_i64(out, times->forgotten_from_ms);
    put_i64(out, times->forgotten_to_ms);
    for (const struct time_series *series = times->series; series < times->series + times->count; series++) {
        put_u64(out, series->values);
        put_i64(out, series->first_ms);
        put_i64(out, series->last_ms);
        put_i64(out, series->step_ms);
    }
}

static enum status times_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct deleted_times *times = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    const uint8_t format = take_u8(&r);
    r.failed |= format != ROW_FORMAT;
    times->forgotten_from_ms = take_i64(&r);
    times->forgotten_to_ms = take_i64(&r);

    for (times->count = 0; !r.failed && r.at < r.end && times->count < DELETED_SERIES_MAX; times->count++) {
        struct time_series *series = &times->series[times->count];
        series->values = take_u64(&r);
        series->first_ms = take_i64(&r);
        series->last_ms = take_i64(&r);
        series->step_ms = take_i64(&r);
        r.failed |= series->first_ms <= 0 || series->last_ms < series->first_ms || series->step_ms < 0;
    }
    return row_close(&r, key->table->name, err);
}

/* Key: job, and 1 for its successes. */
const struct row_table deleted_times_table = {
    .name = "deleted_times",
    .store = STATE_COPIES,
    .key = {KEY_KIND(227), KEY_U64, KEY_U32},
    ROW_CODEC(struct deleted_times, times),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "two rows of DELETED_SERIES_MAX; its job", &sched_table},
};
