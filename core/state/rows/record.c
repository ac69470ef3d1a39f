#include "state/rows/record.h"

#include <string.h>

#include "state/rounds/rows.h"
#include "state/rows/record_internal.h"

#define X(symbol, text) text,
static const char *const run_status_names[] = {RUN_STATUS_TABLE(X)};
static const char *const run_trigger_names[] = {RUN_TRIGGER_TABLE(X)};
static const char *const concurrency_names[] = {CONCURRENCY_TABLE(X)};
static const char *const missed_policy_names[] = {MISSED_POLICY_TABLE(X)};
static const char *const node_loss_names[] = {NODE_LOSS_TABLE(X)};
static const char *const placement_names[] = {PLACEMENT_TABLE(X)};
#undef X
#define X(symbol, text, sentence) text,
static const char *const reason_names[] = {REASON_TABLE(X)};
#undef X
#define X(symbol, text, sentence) sentence,
static const char *const reason_sentences[] = {REASON_TABLE(X)};
#undef X

static const char *name_at(const char *const *names, unsigned count, unsigned index)
{
    assert(index < count);
    return names[index];
}

static bool index_of(const char *const *names, unsigned count, const char *text, unsigned *ret)
{
    for (unsigned i = 0; i < count; i++)
        if (strcmp(names[i], text) == 0) {
            *ret = i;
            return true;
        }
    return false;
}

const char *run_status_name(enum run_status status)
{
    return name_at(run_status_names, RUN_STATUS_COUNT, status);
}

const char *run_trigger_name(enum run_trigger trigger)
{
    return name_at(run_trigger_names, RUN_TRIGGER_COUNT, trigger);
}

const char *reason_name(enum reason reason)
{
    return name_at(reason_names, REASON_COUNT, reason);
}

const char *reason_sentence(enum reason reason)
{
    return name_at(reason_sentences, REASON_COUNT, reason);
}

int64_t run_waits_since(enum run_trigger trigger, int64_t scheduled_ms, const struct id *execution)
{
    bool is_older = trigger == TRIGGER_BACKFILL || trigger == TRIGGER_REPLAY || trigger == TRIGGER_DEPENDENCY ||
                    trigger == TRIGGER_CALL;
    return is_older ? id_time_ms(execution) : scheduled_ms;
}

const char *concurrency_name(enum concurrency concurrency)
{
    return name_at(concurrency_names, CONCURRENCY_COUNT, concurrency);
}

const char *missed_policy_name(enum missed_policy policy)
{
    return name_at(missed_policy_names, MISSED_POLICY_COUNT, policy);
}

const char *node_loss_name(enum node_loss_policy policy)
{
    return name_at(node_loss_names, NODE_LOSS_COUNT, policy);
}

const char *placement_name(enum placement placement)
{
    return name_at(placement_names, PLACEMENT_COUNT, placement);
}

bool run_status_parse(const char *text, enum run_status *ret)
{
    unsigned index;
    if (!index_of(run_status_names, RUN_STATUS_COUNT, text, &index))
        return false;
    *ret = (enum run_status)index;
    return true;
}

bool run_status_is_failure(enum run_status status)
{
    return status == RUN_FAILED || status == RUN_TIMEOUT || status == RUN_LOST;
}

enum run_status run_status_combine(enum run_status a, enum run_status b)
{
    if (run_status_is_failure(a) || run_status_is_failure(b))
        return run_status_is_failure(a) ? a : b;
    if (a == RUN_CANCELLED || b == RUN_CANCELLED)
        return RUN_CANCELLED;
    return a == RUN_SUCCESS || b == RUN_SUCCESS ? RUN_SUCCESS : RUN_SKIPPED;
}

enum reason reason_parse(const char *name)
{
    int reason = name != NULL ? REASON_COUNT - 1 : REASON_NONE;
    while (reason > REASON_NONE && strcmp(reason_name((enum reason)reason), name) != 0)
        reason--;
    return (enum reason)reason;
}

bool reason_loses_time(enum reason reason)
{
    return reason == REASON_MISSED || reason == REASON_CATCHUP_WINDOW || reason == REASON_CATCHUP_LIMIT ||
           reason == REASON_NO_NODE || reason == REASON_CAPACITY || reason == REASON_EXECUTOR_FAILED ||
           reason == REASON_QUEUE_FULL || reason == REASON_RESTORED || reason_is_team(reason) ||
           reason == REASON_NO_HOST || reason == REASON_HOST_ABSENT || reason == REASON_HOST_REMOVED ||
           reason == REASON_HOST_PAUSED || reason == REASON_HOST_DRAINING || reason == REASON_HOST_LOST ||
           reason == REASON_ROLLOUT || reason == REASON_NOT_REPORTED;
}

bool reason_is_team(enum reason reason)
{
    return reason == REASON_TEAM_LIMIT || reason == REASON_TEAM_NODES;
}

bool reason_is_overlap(enum reason reason)
{
    return reason == REASON_OVERLAP || reason == REASON_MAX_CONCURRENT || reason == REASON_SUPERSEDED ||
           reason == REASON_REPLACED;
}

struct step_end step_end_of(uint64_t serial, enum run_status status, enum reason reason)
{
    if (status == RUN_SUCCESS)
        return (struct step_end){.status = status, .reason = reason};
    return (struct step_end){
        .status = status,
        .reason = reason,
        .is_planned = reason == REASON_CALENDAR || reason == REASON_MAX_RUNS || reason == REASON_CLOCK_AHEAD,
        .culprit = (int64_t)serial,
        .cause = reason};
}

bool run_status_terminal(enum run_status status)
{
    return status != RUN_PENDING && status != RUN_RUNNING;
}

/* At most a year in milliseconds, so that no product below overflows. */
static const int64_t delay_max_ms = INT64_C(366) * 24 * 3600 * 1000;
enum { MULTIPLIER_MAX = 1000 * 1000, THOUSAND = 1000 };

static int64_t clamp(int64_t value, int64_t low, int64_t high)
{
    return value < low ? low : value > high ? high : value;
}

int64_t job_retry_delay_ms(const struct job_retry *retry, uint32_t failures, const struct id *execution)
{
    assert(failures >= 1);
    int64_t cap = clamp(retry->max_interval_ms, 0, delay_max_ms);
    int64_t delay = clamp(retry->initial_interval_ms, 0, cap);
    int64_t multiplier = clamp(retry->multiplier_thousandths, 0, MULTIPLIER_MAX);
    for (uint32_t i = 1; i < failures && i < ATTEMPTS_MAX && delay < cap; i++)
        delay = clamp(delay * multiplier / THOUSAND, 0, cap);
    int64_t jitter = retry->jitter_thousandths < THOUSAND ? retry->jitter_thousandths : THOUSAND;
    int64_t spread = delay * jitter / THOUSAND; /* the jitter changes the delay by at most this, up or down */
    if (spread == 0)
        return delay;
    uint64_t random = hash64(failures, execution->bytes, sizeof execution->bytes);
    return clamp(delay - spread + (int64_t)(random % (uint64_t)(2 * spread + 1)), 0, cap);
}

void put_id(struct buffer *b, const struct id *id)
{
    buffer_append(b, id->bytes, sizeof id->bytes);
}

struct id take_id(struct reader *r)
{
    struct id id;
    take_raw(r, id.bytes, sizeof id.bytes);
    return id;
}

bool take_bool(struct reader *r)
{
    return take_enum(r, 2) == 1;
}

uint8_t take_enum(struct reader *r, unsigned count)
{
    uint8_t value = take_u8(r);
    if (value < count)
        return value;
    r->failed = true;
    return 0;
}

enum status row_open(struct reader *r, const char *what, struct error *err)
{
    uint8_t format = take_u8(r);
    if (r->failed)
        return error_set(err, STATUS_CORRUPT, "a row of %s is empty", what);
    if (format != ROW_FORMAT)
        return error_set(err, STATUS_CORRUPT, "a row of %s has format %u, written by a newer version of Chronos", what,
                         (unsigned)format);
    return STATUS_OK;
}

enum status row_open_tagged(struct reader *r, const char *what, struct reader *ret_fields, struct error *err)
{
    *ret_fields = reader_of(NULL, 0);
    if (r->at == r->end || *r->at != ROW_FORMAT_TAGGED)
        return row_open(r, what, err);
    (void)take_u8(r); /* just seen */
    *ret_fields = take_fields(r);
    return STATUS_OK;
}

enum status row_close(const struct reader *r, const char *what, struct error *err)
{
    if (reader_done(r))
        return STATUS_OK;
    return error_set(err, STATUS_CORRUPT, "a row of %s is damaged, or another version of Chronos wrote it: %s", what,
                     r->failed ? "it is too short or holds an impossible value" : "there are bytes after its end");
}

bool run_is_old(const struct open_run *run)
{
    return run->trigger == TRIGGER_BACKFILL || (run->extras.round_flags & ROUND_IS_OLD) != 0;
}
