/* The rows of feature level 3: rounds.h, health.h and alerts.h. */
#include <string.h>

#include "state/health/alerts.h"
#include "state/rounds/rows.h"
#include "state/rows/members.h"
#include "state/rows/record_internal.h"

/* Tags are on disk: append only. */
static const struct member_field round_fields[] = {
    INT(1, round_row, active),           INT(2, round_row, waiting),
    INT(3, round_row, is_kept),          INT(4, round_row, is_restored),
    ID(5, round_row, backfill),          INT(6, round_row, backfill_serial),
    INT(7, round_row, is_listed),        INT(8, round_row, first),
    INT(9, round_row, trigger),          INT(10, round_row, scheduled_ms),
    STRING(11, round_row, triggered_by), ID(12, round_row, link),
    INT(13, round_row, started_ms),      INT(14, round_row, completed_ms),
    INT(15, round_row, resumes),         INT(16, round_row, restarts),
    INT(17, round_row, is_cancelled),    INT(18, round_row, runs),
    INT(19, round_row, lost_parts),      INT(20, round_row, failures),
    INT(21, round_row, is_deleted),      INT(22, round_row, has_params),
    INT(23, round_row, has_people),      INT(24, round_row, value_bytes),
    INT(25, round_row, charged_bytes),   INT(26, round_row, work),
    INT(27, round_row, work_cursor),     INT(28, round_row, cancel_cursor),
    INT(40, round_row, counts[0]),       INT(42, round_row, counts[2]),
    INT(43, round_row, counts[3]),       INT(44, round_row, counts[4]),
    INT(45, round_row, counts[5]),       INT(46, round_row, counts[6]),
    INT(47, round_row, counts[7]),       INT(48, round_row, counts[8]),
    INT(49, round_row, counts[9]),
};
static const struct member_field step_fields[] = {
    INT(1, step_row, scheduled_ms), INT(2, step_row, origin),      INT(3, step_row, source),
    INT(4, step_row, flags),        INT(5, step_row, open),        INT(6, step_row, is_waiting),
    INT(7, step_row, cursor),       INT(8, step_row, results),     INT(9, step_row, followed),
    INT(10, step_row, end.status),  INT(11, step_row, end.reason), INT(12, step_row, end.is_planned),
    INT(13, step_row, end.culprit), INT(14, step_row, end.cause),  INT(15, step_row, run_ms),
    INT(16, step_row, attempts),    ID(17, step_row, execution),   STRING(18, step_row, error),
    STRING(19, step_row, nodes),    INT(20, step_row, delay_ms),   ID(21, step_row, newest_run),
    INT(22, step_row, job_version), INT(23, step_row, started_ms), INT(24, step_row, completed_ms),
    INT(25, step_row, counted),
};
static_assert(STEP_STATUS_COUNT == 10, "each count has a tag");
static const struct member_field values_fields[] = {BYTES(1, values_row, list), ID(2, values_row, from)};
static const struct member_field health_fields[] = {
    INT(1, health_row, troubles),
    INT(2, health_row, failed.since_ms),
    INT(3, health_row, failed.scheduled_ms),
    INT(4, health_row, failed.status),
    INT(5, health_row, failed.reason),
    INT(6, health_row, failed.attempts),
    ID(7, health_row, failed.execution),
    STRING(8, health_row, failed.error),
    STRING(9, health_row, failed.nodes),
    INT(10, health_row, missed.since_ms),
    INT(11, health_row, missed.scheduled_ms),
    INT(12, health_row, missed.reason),
    INT(13, health_row, missed.count),
    INT(14, health_row, missed.is_followed),
    ID(15, health_row, missed.execution),
    INT(16, health_row, blocked.since_ms),
    INT(17, health_row, blocked.scheduled_ms),
    INT(18, health_row, blocked.culprit),
    INT(19, health_row, blocked.cause),
    ID(20, health_row, blocked.execution),
    STRING(21, health_row, blocked.error),
    INT(22, health_row, slow.count),
    ID(23, health_row, slow.execution),
    INT(24, health_row, silent.since_ms),
    INT(25, health_row, held.since_ms),
    STRING(26, health_row, held.why),
    INT(27, health_row, failed_calls),
};
static const struct member_field alert_fields[] = {
    INT(1, alert_row, delivered.troubles),
    INT(2, alert_row, delivered.event),
    STRING(3, alert_row, key),
    STRING(4, alert_row, job_name),
    ID(5, alert_row, message),
    INT(6, alert_row, sending.troubles),
    INT(7, alert_row, sending.event),
    INT(8, alert_row, given_up.event),
    INT(9, alert_row, given_up.stamp_ms),
    INT(10, alert_row, given_up.index),
    INT(11, alert_row, given_up.version),
    INT(12, alert_row, given_up.is_alone),
};

static bool is_below(int64_t value, int64_t count)
{
    return value >= 0 && value < count;
}

static enum status impossible(const char *table, struct error *err)
{
    return error_set(err, STATUS_CORRUPT, "a row of %s holds an impossible value", table);
}

/* --- rounds --- */

static bool has_serial_first(enum round_key_kind kind)
{
    return kind == ROUND_KEY_WAITING || kind == ROUND_KEY_LISTED;
}

struct round_key round_key(enum round_key_kind kind, const struct id *round, uint64_t serial)
{
    struct round_key key = {{(uint8_t)kind}};
    memcpy(key.bytes + 1 + (has_serial_first(kind) ? SERIAL_KEY_SIZE : 0), round->bytes, ID_SIZE);
    store_be64(key.bytes + 1 + (has_serial_first(kind) ? 0 : ID_SIZE), serial);
    return key;
}

bool round_key_read(struct bytes key, enum round_key_kind *ret_kind, struct id *ret_round, uint64_t *ret_serial)
{
    const uint8_t *at = key.data;
    if (key.size != sizeof(struct round_key) || *at < ROUND_KEY_STEP || *at >= ROUND_KEY_END)
        return false;
    *ret_kind = (enum round_key_kind)at[0];
    memcpy(ret_round->bytes, at + 1 + (has_serial_first(*ret_kind) ? SERIAL_KEY_SIZE : 0), ID_SIZE);
    *ret_serial = load_be64(at + 1 + (has_serial_first(*ret_kind) ? 0 : ID_SIZE));
    return true;
}

struct round_key round_key_step(const struct id *round, uint64_t serial)
{
    return round_key(ROUND_KEY_STEP, round, serial);
}

struct round_key round_key_waiting(uint64_t serial, const struct id *round)
{
    return round_key(ROUND_KEY_WAITING, round, serial);
}

enum run_status round_status(const struct round_row *row)
{
    const int64_t *counts = row->counts;
    if (row->active > 0)
        return RUN_RUNNING;
    if (counts[RUN_FAILED] + counts[RUN_TIMEOUT] + counts[RUN_LOST] > 0)
        return RUN_FAILED;
    if (counts[RUN_CANCELLED] > 0)
        return RUN_CANCELLED;
    return counts[RUN_SKIPPED] > 0 || counts[RUN_SUCCESS] == 0 ? RUN_SKIPPED : RUN_SUCCESS;
}

int64_t round_step_count(const struct round_row *row)
{
    int64_t count = 0;
    for (int i = 0; i < STEP_STATUS_COUNT; i++)
        count += row->counts[i];
    return count;
}

void round_row_encode(const struct round_row *row, struct buffer *out)
{
    put_fields_row(out, row, round_fields, COUNT(round_fields));
}

enum status round_row_decode(struct bytes row, struct round_row *ret, struct error *err)
{
    struct round_row round = {.active = 0};
    enum status status = take_fields_row(row, "rounds", &round, round_fields, COUNT(round_fields), err);
    if (!status &&
        (round.active < 0 || round.waiting < 0 || !is_below(round.trigger, RUN_TRIGGER_COUNT) || round.work_cursor < 0))
        return impossible("rounds", err);
    if (!status)
        *ret = round;
    return status;
}

void step_row_encode(const struct step_row *row, struct buffer *out)
{
    put_fields_row(out, row, step_fields, COUNT(step_fields));
}

bool step_end_is_possible(const struct step_end *end)
{
    return is_below(end->status, RUN_STATUS_COUNT) && is_below(end->reason, REASON_COUNT) &&
           is_below(end->cause, REASON_COUNT);
}

enum status step_row_decode(struct bytes row, struct step_row *ret, struct error *err)
{
    struct step_row step = {.open = 0};
    enum status status = take_fields_row(row, "rounds", &step, step_fields, COUNT(step_fields), err);
    if (!status &&
        (step.open < 0 || !is_below(step.counted, STEP_STATUS_COUNT + 1) || !step_end_is_possible(&step.end)))
        return impossible("rounds", err);
    if (!status)
        *ret = step;
    return status;
}

bool step_has_result(const struct step_row *step)
{
    return step->open == 0 && !step->is_waiting;
}

int step_status(const struct step_row *step)
{
    if (!step_has_result(step))
        return step->open > 0 ? RUN_PENDING : STEP_WAITING;
    if (step->end.status != RUN_SKIPPED)
        return (int)step->end.status;
    return step->end.is_planned                         ? STEP_NOT_PLANNED
           : step->end.reason == REASON_ROUND_CANCELLED ? RUN_CANCELLED
                                                        : RUN_SKIPPED;
}

void values_row_encode(const struct values_row *row, struct buffer *out)
{
    put_fields_row(out, row, values_fields, COUNT(values_fields));
}

enum status values_row_decode(struct bytes row, struct values_row *ret, struct error *err)
{
    struct values_row values = {.list = {NULL, 0}};
    enum status status = take_fields_row(row, "rounds", &values, values_fields, COUNT(values_fields), err);
    if (!status)
        *ret = values;
    return status;
}

enum step_verdict step_verdict(enum link_on on, const struct step_end *parent)
{
    bool has_failed = run_status_is_failure((enum run_status)parent->status);
    if (parent->reason == REASON_SKIPS_REST)
        return VERDICT_NOT_PLANNED;
    if (on == LINK_ON_FAILED)
        return has_failed ? VERDICT_RUNS : VERDICT_NOT_PLANNED;
    if (parent->status == RUN_SUCCESS || (on == LINK_ON_ANY && has_failed))
        return VERDICT_RUNS;
    return parent->is_planned ? VERDICT_NOT_PLANNED : VERDICT_BLOCKED;
}

const char *step_end_words(const struct step_end *end)
{
    static const char *const ends[RUN_STATUS_COUNT] = {[RUN_PENDING] = "did not run in this round",
                                                       [RUN_RUNNING] = "is running",
                                                       [RUN_SUCCESS] = "succeeded",
                                                       [RUN_FAILED] = "failed",
                                                       [RUN_TIMEOUT] = "timed out",
                                                       [RUN_CANCELLED] = "was cancelled",
                                                       [RUN_LOST] = "was lost",
                                                       [RUN_SKIPPED] = "was skipped"};
    if (end->reason == REASON_SKIPS_REST)
        return "ended with one of its skip_exit_codes";
    if (end->reason == REASON_ROUND_CANCELLED)
        return ends[RUN_CANCELLED];
    if (end->status == RUN_SKIPPED && end->reason == REASON_DISABLED)
        return "was disabled";
    if (end->status == RUN_SKIPPED && end->reason == REASON_PAUSED)
        return "was paused";
    if (end->reason == REASON_REFUSED || end->reason == REASON_APPROVAL_TIMEOUT)
        return end->reason == REASON_REFUSED ? "was refused" : "was not approved in time";
    if (end->status == RUN_SKIPPED && reason_loses_time((enum reason)end->reason))
        return "missed its due time";
    return ends[end->status];
}

/* --- health --- */

enum job_event trouble_worst(int64_t troubles)
{
    static const enum job_event order[] = {EVENT_HELD,    EVENT_RUNNING_TOO_LONG, EVENT_FAILED,
                                           EVENT_BLOCKED, EVENT_MISSED,           EVENT_SILENT};
    for (size_t i = 0; i < COUNT(order); i++)
        if ((troubles >> order[i] & 1) != 0)
            return order[i];
    return EVENT_NONE;
}

void node_list_json(struct json_writer *w, const char *key, const char *nodes)
{
    json_key(w, key);
    json_array_begin(w);
    for (const char *end; (end = strchr(nodes, ' ')) != NULL; nodes = end + 1)
        json_string_bytes(w, nodes, (size_t)(end - nodes));
    json_array_end(w);
}

int64_t health_untold(const struct health_row *row)
{
    return (row->missed.reason == REASON_RESTORED ? TROUBLE_MISSED : 0) |
           (row->blocked.cause == REASON_RESTORED ? TROUBLE_BLOCKED : 0);
}

void health_row_encode(const struct health_row *row, struct buffer *out)
{
    put_fields_row(out, row, health_fields, COUNT(health_fields));
}

enum status health_row_decode(struct bytes row, struct health_row *ret, struct error *err)
{
    struct health_row health = {.troubles = 0};
    enum status status = take_fields_row(row, "health", &health, health_fields, COUNT(health_fields), err);
    if (!status && (health.troubles <= 0 || !is_below(health.failed.status, RUN_STATUS_COUNT) ||
                    !is_below(health.failed.reason, REASON_COUNT) || !is_below(health.missed.reason, REASON_COUNT) ||
                    !is_below(health.blocked.cause, REASON_COUNT)))
        return impossible("health", err);
    if (!status)
        *ret = health;
    return status;
}

/* --- alerts --- */

struct alert_key alert_key(uint64_t notifier, uint64_t job)
{
    struct alert_key key;
    store_be64(key.bytes, notifier);
    store_be64(key.bytes + SERIAL_KEY_SIZE, job);
    return key;
}

void alert_row_encode(const struct alert_row *row, struct buffer *out)
{
    put_fields_row(out, row, alert_fields, COUNT(alert_fields));
}

enum status alert_row_decode(struct bytes row, struct alert_row *ret, struct error *err)
{
    struct alert_row alert = {.key = ""};
    enum status status = take_fields_row(row, "alerts", &alert, alert_fields, COUNT(alert_fields), err);
    if (!status && (!is_below(alert.delivered.event, EVENT_COUNT) || !is_below(alert.sending.event, EVENT_COUNT) ||
                    !is_below(alert.given_up.event, EVENT_COUNT)))
        return impossible("alerts", err);
    if (!status)
        *ret = alert;
    return status;
}
