#include "state/results/ledger.h"

#include <string.h>

#include "state/problems/classes.h"
#include "state/results/rows_internal.h"
#include "state/tables.h"

const struct result_range *ledger_find(const struct ledger *ledger, int64_t due_ms)
{
    for (uint32_t i = ledger->count; i > 0 && ledger->ranges[i - 1].last_ms >= due_ms; i--)
        if (ledger->ranges[i - 1].after_ms < due_ms)
            return &ledger->ranges[i - 1];
    return NULL;
}

enum run_status result_range_outcome(const struct result_range *range, int64_t due_ms)
{
    if (range == NULL || due_ms < range->first_ms)
        return RUN_PENDING;
    const bool is_inside = due_ms > range->first_ms && due_ms < range->last_ms;
    return is_inside && range->is_outdated ? RUN_PENDING : range->outcome;
}

int64_t ledger_last_ms(const struct ledger *ledger)
{
    return ledger->count > 0 ? ledger->ranges[ledger->count - 1].last_ms : 0;
}

int64_t ledger_failures_in_row(const struct ledger *ledger)
{
    int64_t count = 0;
    for (uint32_t i = ledger->count; i > 0; i--) {
        const struct result_range *range = &ledger->ranges[i - 1];
        if (range->outcome == RUN_SUCCESS || range->outcome == RUN_PENDING)
            break;
        count += range->failed;
    }
    return count;
}

/* --- adding --- */

static int64_t sum(int64_t a, int64_t b)
{
    const int64_t most = INT64_C(1) << 50;
    return a + b < most ? a + b : most;
}

static void join_next(struct ledger *ledger, uint32_t index)
{
    struct result_range *range = &ledger->ranges[index], *next = range + 1;
    if (range->outcome != next->outcome || range->reason != next->reason) {
        range->outcome = RUN_PENDING;
        range->reason = REASON_NONE;
    }
    range->is_outdated = range->is_outdated || next->is_outdated;
    range->last_ms = next->last_ms;
    range->count = sum(range->count, next->count);
    range->failed = sum(range->failed, next->failed);
    range->skipped = sum(range->skipped, next->skipped);
    memmove(next, next + 1, (--ledger->count - index - 1) * sizeof *next);
}

static bool touches_next(const struct ledger *ledger, uint32_t index)
{
    return ledger->ranges[index].last_ms == ledger->ranges[index + 1].after_ms;
}

static bool are_alike(const struct result_range *a, const struct result_range *b)
{
    return a->outcome == b->outcome && a->reason == b->reason && a->is_outdated == b->is_outdated;
}

/* A gap waits for its report, so it is closed only if nothing else makes space. */
static void tidy(struct ledger *ledger)
{
    uint32_t oldest = 0;
    for (uint32_t i = ledger->count - 1; i > 0; i--) {
        const struct result_range *range = &ledger->ranges[i - 1];
        if (touches_next(ledger, i - 1) && are_alike(range, range + 1))
            join_next(ledger, i - 1);
    }
    if (ledger->count <= LEDGER_RANGES_MAX)
        return;
    while (oldest < LEDGER_RANGES_MAX / 2 && !touches_next(ledger, oldest))
        oldest++;
    if (oldest < LEDGER_RANGES_MAX / 2) {
        join_next(ledger, oldest);
        return;
    }
    ledger->ranges[0].outcome = RUN_PENDING;
    join_next(ledger, 0);
}

static int64_t mean_distance_ms(const struct result_range *range)
{
    const int64_t gaps = range->count > 1 ? range->count - 1 : 1, span_ms = range->last_ms - range->first_ms;
    return span_ms > gaps ? span_ms / gaps : 1;
}

/* The part in (after_ms, last_ms]. Its counts are exact if the due times are evenly spaced. */
static struct result_range part_of(const struct result_range *whole, int64_t after_ms, int64_t last_ms)
{
    struct result_range part = *whole;
    part.after_ms = after_ms;
    part.last_ms = last_ms;
    if (after_ms >= whole->first_ms)
        part.first_ms = after_ms + 1;
    if (part.first_ms == whole->first_ms && last_ms == whole->last_ms)
        return part;
    part.count = (last_ms - part.first_ms) / mean_distance_ms(whole) + 1;
    part.count = part.count < whole->count ? part.count : whole->count;
    part.failed = whole->failed < part.count ? whole->failed : part.count;
    part.skipped = whole->skipped < part.count - part.failed ? whole->skipped : part.count - part.failed;
    return part;
}

struct undone_times ledger_undone(const struct ledger *ledger, int64_t from_ms, int64_t dismissed_ms)
{
    const int64_t after_ms = dismissed_ms >= from_ms ? dismissed_ms : from_ms - 1;
    struct undone_times undone = {.first_ms = 0};
    for (uint32_t i = ledger->count; i > 0 && ledger->ranges[i - 1].last_ms > after_ms; i--) {
        const struct result_range *whole = &ledger->ranges[i - 1];
        struct result_range range = part_of(whole, after_ms, whole->last_ms);
        if (range.first_ms == dismissed_ms + 1) /* which is no due time */
            range.first_ms = range.last_ms - (range.count - 1) * mean_distance_ms(whole);
        if (range.outcome == RUN_SUCCESS || range.outcome == RUN_PENDING)
            break;
        const bool is_missed = range.outcome == RUN_SKIPPED && reason_class(range.reason) == CLASS_PROBLEM;
        undone.failed = sum(undone.failed, range.failed);
        undone.missed = sum(undone.missed, is_missed ? range.count : 0);
        undone.first_ms = is_missed || range.failed > 0 ? range.first_ms : undone.first_ms;
    }
    return undone;
}

/* Fills the newest gap that the range reaches. False: there is none. */
static bool fill_gap(struct ledger *ledger, const struct result_range *range)
{
    for (uint32_t i = ledger->count + 1; i-- > 0;) {
        struct result_range *next = &ledger->ranges[i];
        const int64_t after_ms = i > 0 && next[-1].last_ms > range->after_ms ? next[-1].last_ms : range->after_ms;
        const int64_t last_ms = i < ledger->count && next->after_ms < range->last_ms ? next->after_ms : range->last_ms;
        if (last_ms <= after_ms || last_ms < range->first_ms)
            continue;
        memmove(next + 1, next, (ledger->count++ - i) * sizeof *next);
        *next = part_of(range, after_ms, last_ms);
        tidy(ledger);
        return true;
    }
    return false;
}

/* After a clock was set back, a host decides times again, or between earlier ones. No failure may hide there. */
static bool contradict(struct ledger *ledger, const struct result_range *range)
{
    const struct result_range *found = ledger_find(ledger, range->last_ms);
    if (found == NULL)
        return false;
    struct result_range *known = &ledger->ranges[found - ledger->ranges];
    if (range->last_ms < known->first_ms) {
        known->after_ms = range->last_ms;
        return false;
    }
    if (!run_status_is_failure(range->outcome) || known->failed > 0)
        return false;
    known->outcome = RUN_PENDING;
    known->reason = REASON_NONE;
    known->failed = 1;
    known->count++;
    return true;
}

bool ledger_add(struct ledger *ledger, struct result_range range)
{
    if (range.after_ms <= 0 || range.after_ms >= range.first_ms)
        range.after_ms = range.first_ms - 1;
    if (range.outcome != RUN_PENDING) {
        range.failed = run_status_is_failure(range.outcome) ? range.count : 0;
        range.skipped = range.outcome == RUN_SKIPPED ? range.count : 0;
    }
    bool is_new = contradict(ledger, &range);
    while (fill_gap(ledger, &range))
        is_new = true;
    return is_new;
}

bool ledger_add_outdated(struct ledger *ledger, struct result_range range, int64_t edited_ms)
{
    const bool has_run = range.outcome != RUN_PENDING && range.outcome != RUN_SKIPPED;
    if (!has_run || range.last_ms <= edited_ms)
        return ledger_add(ledger, range);

    bool is_new = false;
    if (range.first_ms <= edited_ms) {
        const struct result_range before = part_of(&range, range.after_ms, edited_ms);
        is_new = ledger_add(ledger, before);
        range.after_ms = edited_ms;
        range.first_ms = edited_ms + 1;
        range.count = range.count > before.count ? range.count - before.count : 1;
    }
    range.is_outdated = true;
    return ledger_add(ledger, range) || is_new;
}

/* --- the row --- */

enum { OUTDATED_BIT = 0x80 }; /* in the byte of the outcome */

static void ledger_encode(const struct ledger *ledger, struct buffer *out)
{
    put_u8(out, ROW_FORMAT);
    for (const struct result_range *range = ledger->ranges; range < ledger->ranges + ledger->count; range++) {
        put_i64(out, range->after_ms);
        put_i64(out, range->first_ms);
        put_i64(out, range->last_ms);
        put_i64(out, range->count);
        put_i64(out, range->failed);
        put_i64(out, range->skipped);
        put_u8(out, (uint8_t)(range->outcome | (range->is_outdated ? OUTDATED_BIT : 0)));
        put_u8(out, (uint8_t)range->reason);
    }
}

static void take_outcome(struct reader *r, struct result_range *range)
{
    const uint8_t byte = take_u8(r);
    const int outcome = byte & ~OUTDATED_BIT;
    r->failed |= outcome >= RUN_STATUS_COUNT;
    range->outcome = r->failed ? RUN_PENDING : (enum run_status)outcome;
    range->is_outdated = (byte & OUTDATED_BIT) != 0;
}

static enum status ledger_decode(struct bytes row, struct ledger *ret, struct error *err)
{
    struct reader r = reader_of(row.data, row.size);
    enum status status = row_open(&r, "fleet", err);
    for (ret->count = 0; !status && !r.failed && r.at < r.end && ret->count < LEDGER_RANGES_MAX; ret->count++) {
        struct result_range *range = &ret->ranges[ret->count];
        range->after_ms = take_i64(&r);
        range->first_ms = take_i64(&r);
        range->last_ms = take_i64(&r);
        range->count = take_i64(&r);
        range->failed = take_i64(&r);
        range->skipped = take_i64(&r);
        take_outcome(&r, range);
        range->reason = (enum reason)take_enum(&r, REASON_COUNT);
        r.failed |= range->after_ms < (ret->count > 0 ? range[-1].last_ms : 0) || range->first_ms <= range->after_ms ||
                    range->last_ms < range->first_ms ||
                    (uint64_t)(range->count | range->failed | range->skipped) >> 52 != 0;
    }
    return status ? status : row_close(&r, "fleet", err);
}

enum status state_get_ledger(struct state_view *view, uint64_t job, uint32_t host, struct ledger *ret,
                             struct error *err)
{
    ret->count = 0;
    return or_absent(row_get(view, KEY(&ledgers_table, job, host), ret, err));
}

CODEC_OF(ledger);

/* --- tables --- */

/* Key: job, host. */
const struct row_table ledgers_table = {
    .name = "ledgers",
    .store = STATE_FLEET,
    .key = {KEY_KIND(16), KEY_U64, KEY_U32},
    ROW_CODEC(struct ledger, ledger),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "HOSTS_MAX for its job; the copy on its host", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};
