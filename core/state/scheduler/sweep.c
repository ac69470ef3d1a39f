/* Retention: walks the ended runs, oldest first, with one limited command at a time. A walk reads the whole table,
 * so it starts only when an eighth of the table is new, or after an hour. A limit by count can be exceeded by that
 * much. */
#include "state/scheduler/scheduler_internal.h"

enum { SWEEP_SPACING_MS = 1000, SWEEP_HOUR_MS = 60 * 60 * 1000, SWEEP_RETRY_MS = 1000 };

static bool pass_due(const struct scheduler *s, int64_t now_ms)
{
    if (s->sweeping)
        return true;
    if (now_ms < s->next_sweep_ms)
        return false;
    return s->ended_since_sweep > s->executions / 8 || now_ms >= s->next_sweep_ms + SWEEP_HOUR_MS;
}

/* Appends the command to the arena. At feature level 2 it has the field for the audit log even if that keeps all rows:
 * such a command leaves no gap in the history of a job. */
static void write_sweep(struct scheduler *s, const struct sweep *sweep, int64_t now_ms)
{
    struct buffer bytes; /* a field can be added only to a command at the beginning of its buffer */
    buffer_init(&bytes, ENTRY_SIZE_MAX);
    sweep_encode(sweep, &bytes);
    if (s->now.feature_level >= COMMAND_FORMAT_TAGGED)
        sweep_add_audit(&bytes, s->config.audit_retention_ms > 0 ? now_ms - s->config.audit_retention_ms : 0);
    if (s->now.feature_level >= 3 && s->config.executions_kept > 0)
        sweep_add_kept(&bytes, s->config.executions_kept);
    if (s->now.feature_level >= 3 && s->config.trends_max_bytes > 0)
        sweep_add_trends(&bytes, s->config.trends_max_bytes);
    buffer_append(&s->arena, bytes.data, bytes.size);
    if (bytes.failed != STATUS_OK)
        s->arena.failed = bytes.failed;
    buffer_deinit(&bytes);
}

void sweep_propose(struct scheduler *s, int64_t now_ms)
{
    if (s->next_sweep_ms == 0 || s->next_sweep_ms > now_ms + SWEEP_SPACING_MS) /* the clock was set back */
        s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
    if (now_ms >= s->next_sweep_ms && restore_holds_retention(s, now_ms))
        s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
    if (s->sweep_in_flight || now_ms < s->next_sweep_ms || !pass_due(s, now_ms))
        return;
    struct flight *flight = flight_begin(s, COMMAND_SWEEP);
    if (flight == NULL)
        return;
    if (!s->sweeping) {
        s->sweeping = true;
        s->sweep_from = (struct id){{0}};
        s->ended_since_sweep = 0;
    }
    struct sweep sweep = {.from = s->sweep_from,
                          .before_ms = now_ms - s->config.retention_ms,
                          .per_job = s->config.executions_per_job,
                          .max_bytes = s->config.executions_max_bytes};
    write_sweep(s, &sweep, now_ms);
    s->sweep_in_flight = true;
    flight_end(s, flight);
}

void sweep_result(struct scheduler *s, enum status status, const struct apply_result *result, int64_t now_ms)
{
    s->sweep_in_flight = false;
    if (status != STATUS_OK) {
        s->next_sweep_ms = now_ms + SWEEP_RETRY_MS;
        return;
    }
    s->executions -= result->sweep_deleted < s->executions ? result->sweep_deleted : s->executions;
    s->sweep_from = result->sweep_next;
    s->sweeping = !id_is_zero(&result->sweep_next);
    if (!s->sweeping)
        s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
}

void scheduler_sweep_soon(struct scheduler *s)
{
    s->ended_since_sweep = s->executions;
}
