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

/* Appends the command to the arena. It has the field for the audit log even if that keeps all rows:
 * such a command leaves no gap in the history of a job. */
static void write_sweep(struct scheduler *s, const struct sweep *sweep, int64_t now_ms)
{
    struct buffer bytes; /* a field can be added only to a command at the beginning of its buffer */
    buffer_init(&bytes, ENTRY_SIZE_MAX);
    sweep_encode(sweep, &bytes);
    sweep_add_audit(&bytes, s->config.audit_retention_ms > 0 ? now_ms - s->config.audit_retention_ms : 0);
    if (s->config.executions_kept > 0)
        sweep_add_kept(&bytes, s->config.executions_kept);
    if (s->config.trends_max_bytes > 0)
        sweep_add_trends(&bytes, s->config.trends_max_bytes);
    if (s->has_excess_owner)
        sweep_add_owner(&bytes, &s->excess.owner);
    buffer_append(&s->arena, bytes.data, bytes.size);
    if (bytes.failed != STATUS_OK)
        s->arena.failed = bytes.failed;
    buffer_deinit(&bytes);
}

/* Decides whose runs the next pass deletes for their size. False: that takes further turns. If the runs of an owner
 * have freed nothing, those of all go, so that the limit always holds. */
static bool find_excess(struct scheduler *s)
{
    const uint64_t limit = s->config.executions_max_bytes;
    const bool has_failed = s->has_excess_owner && s->has_swept_nothing;
    struct state_view view;
    struct error ignored; /* the pass meets it, too */
    enum status status = STATUS_NOT_FOUND;
    s->excess.max_bytes = limit;
    if (limit > 0 && !has_failed && s->config.begin_view != NULL && s->config.begin_view(s->config.arg, &view)) {
        if (state_executions_bytes(&view) <= limit)
            s->excess.max_bytes = 0;
        else if (s->excess_search != NULL || (s->excess_search = excess_search_new()) != NULL)
            status = excess_search_step(s->excess_search, &view, &s->teams, limit, &s->excess, &ignored);
        state_view_end(&view);
    }
    s->has_excess_owner = status == STATUS_OK;
    if (status == STATUS_BUSY)
        return false;
    excess_search_free(s->excess_search);
    s->excess_search = NULL;
    return true;
}

void scheduler_set_retention(struct scheduler *s, const struct scheduler_config *config)
{
    s->config.retention_ms = config->retention_ms;
    s->config.audit_retention_ms = config->audit_retention_ms;
    s->config.executions_per_job = config->executions_per_job;
    s->config.executions_kept = config->executions_kept;
    s->config.executions_max_bytes = config->executions_max_bytes;
    s->config.trends_max_bytes = config->trends_max_bytes;
}

void sweep_propose(struct scheduler *s, int64_t now_ms)
{
    if (s->next_sweep_ms == 0 || s->next_sweep_ms > now_ms + SWEEP_SPACING_MS) /* the clock was set back */
        s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
    if (now_ms >= s->next_sweep_ms && restore_holds_retention(s, now_ms))
        s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
    if (s->sweep_in_flight || now_ms < s->next_sweep_ms || !pass_due(s, now_ms))
        return;
    if (!flight_can_begin(s))
        return;
    if (!s->sweeping && !find_excess(s)) {
        s->again = true;
        return;
    }
    struct flight *flight = flight_begin(s, COMMAND_SWEEP);
    if (flight == NULL)
        return;
    if (!s->sweeping) {
        s->sweeping = s->has_swept_nothing = true;
        s->sweep_from = (struct id){{0}};
        s->ended_since_sweep = 0;
    }
    struct sweep sweep = {.from = s->sweep_from,
                          .before_ms = now_ms - s->config.retention_ms,
                          .per_job = s->config.executions_per_job,
                          .max_bytes = s->excess.max_bytes};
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
    s->has_swept_nothing &= result->sweep_deleted == 0;
    if (s->sweeping)
        return;
    s->next_sweep_ms = now_ms + SWEEP_SPACING_MS;
    if (s->has_excess_owner && (s->has_swept_nothing || s->excess.max_bytes > s->config.executions_max_bytes))
        scheduler_sweep_soon(s); /* the history is still too large */
}

void scheduler_sweep_soon(struct scheduler *s)
{
    s->ended_since_sweep = s->executions;
}
