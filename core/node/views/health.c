#include "node/views/health.h"

#include <stdio.h>
#include <string.h>

#include "model/scope.h"
#include "node/views/private_params.h"
#include "node/views/problems.h"
#include "node/views/quarantine.h"
#include "node/views/shown_state.h"
#include "lib/base/messages/cause.h"
#include "state/runs/ended.h"

#define X(symbol, text) text,
static const char *const names[] = {HEALTH_TABLE(X) NULL};
#undef X

const char *health_name(enum health_state state)
{
    return names[state];
}

bool health_needs_attention(enum health_state state)
{
    return state > HEALTH_PAUSED && state < HEALTH_OK;
}

enum status health_list_parse(const char *text, uint32_t *ret, struct error *err)
{
    uint32_t states = 0;
    for (const char *at = text, *end = NULL; end == NULL || *end != '\0'; at = end + 1) {
        int state = 0;
        end = strchrnul(at, ',');
        while (state < HEALTH_COUNT &&
               (strlen(names[state]) != (size_t)(end - at) || memcmp(names[state], at, (size_t)(end - at)) != 0))
            state++;
        if (end - at == (ptrdiff_t)strlen("failed") && memcmp(at, "failed", strlen("failed")) == 0)
            state = HEALTH_FAILING; /* the word of chronosctl and the page */
        if (state == HEALTH_COUNT)
            return error_set_cause(
                err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "health"),
                "query parameter health is one or more of ok, disabled, paused, held, slow, failed, blocked, "
                "missed and silent, with commas between them");
        states |= 1U << state;
    }
    *ret = states;
    return STATUS_OK;
}

/* --- pauses --- */

bool health_reader_init(struct health_reader *reader, const struct plugin_registry *registry,
                        const struct scheduler *scheduler, int64_t now_ms, const struct scope *scope)
{
    struct pause_table *table = scheduler_pause_table(scheduler);
    const struct pause_list *all = pause_table_list(table);
    *reader = (struct health_reader){.now_ms = now_ms, .scope = scope, .pauses = pause_table_ref(table)};
    reader->zones = scheduler_zone_loader(scheduler);
    reader->registry = registry;
    const bool can_pause_all = all->count > 0 && !scheduler_has_watched_jobs(scheduler);
    for (uint32_t i = 0; i < all->count; i++) {
        const bool is_in_force = pause_is_in_force(all->items[i], now_ms);
        reader->pause_count += is_in_force;
        reader->are_all_paused |= is_in_force && all->items[i]->is_of_all && can_pause_all;
    }
    return true;
}

void health_reader_deinit(struct health_reader *reader)
{
    pause_table_unref(reader->pauses);
    reader->pauses = NULL;
    reader->pause_count = 0;
}

bool health_is_paused(const struct health_reader *reader, struct bytes document, struct pause_found *ret)
{
    struct job_label job;
    if (reader->pause_count == 0 || job_is_notifier(document))
        return false;
    job_label_of_document(document, &job);
    const bool is_paused = pause_table_find(reader->pauses, &job, reader->now_ms, ret);
    job_label_deinit(&job);
    return is_paused;
}

bool job_is_disabled_by_person(const struct job_row *row)
{
    return !row->enabled && row->disabled_reason <= DISABLED_USER;
}

/* --- the verdict --- */

struct worst {
    struct problem problem;
    bool is_there;
    problem_visit visit; /* or NULL */
    void *arg;
};

static bool keep_worst(void *arg, const struct problem *problem)
{
    struct worst *worst = arg;
    if (worst->visit != NULL && !worst->visit(worst->arg, problem))
        return false;
    if (problem_health(problem) == HEALTH_OK)
        return true;
    const uint32_t rank = problem_rank(problem), known = worst->is_there ? problem_rank(&worst->problem) : UINT32_MAX;
    if (rank < known || (rank == known && problem->last_ms > worst->problem.last_ms))
        worst->problem = *problem;
    worst->is_there = true;
    return true;
}

static enum status name_parent(const struct health_reader *reader, struct state_view *view, uint64_t culprit,
                               struct job_health *health, struct error *err)
{
    struct job_spec spec;
    if (!scope_has_job(view, culprit, reader->scope))
        return STATUS_OK;
    const enum status status = state_get_spec(view, culprit, &spec, err);
    if (status == STATUS_OK)
        memcpy(health->parent, spec.name, sizeof health->parent);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void describe(struct state_view *view, const struct scope *scope, const struct problem_owner *owner,
                     const struct problem *problem, struct job_health *health)
{
    enum job_event event;
    const struct problem_part *part = problem_shown_part(problem, &event);
    const bool is_counted = problem_is_work(problem->key.kind) && event != EVENT_BLOCKED;
    struct execution_row run;
    struct error ignored; /* a call outlives its run */
    health->state = problem_health(problem);
    health->since_ms = problem->since_ms;
    health->count = !is_counted ? 1 : part->count < UINT32_MAX ? (uint32_t)part->count : UINT32_MAX;
    if (problem->key.kind != PROBLEM_CALLS || state_get_execution(view, &part->execution, &run, &ignored) == STATUS_OK)
        health->execution = part->execution;
    if (health->state == HEALTH_FAILING)
        memcpy(health->nodes, problem->nodes, sizeof health->nodes);
    problem_cause(view, owner, problem, health->reason);
    const struct param_reader reader = {view, scope, problem->key.serial};
    char values[sizeof problem->values];
    memcpy(values, problem->values, sizeof values);
    private_params_cut_list(reader, values);
    private_params_cut_text(reader, health->reason);
    const size_t size = strlen(health->reason);
    if (problem->key.kind <= PROBLEM_TIMES && values[0] != '\0')
        (void)snprintf(health->reason + size, sizeof health->reason - size, " (%s)", values);
    health->is_quarantined = problem->key.kind == PROBLEM_STOPPED && part->reason == REASON_QUARANTINED;
    if (health->is_quarantined) {
        health->since_ms = quarantine_since(view, owner->serial);
        health->count = JOB_STRIKES_MAX;
    }
}

enum status job_health_walk(const struct health_reader *reader, struct state_view *view, struct problem_owner *owner,
                            problem_visit visit, void *arg, struct job_health *ret, struct error *err)
{
    struct worst worst; /* not cleared, because it is large */
    worst.is_there = false;
    worst.visit = visit;
    worst.arg = arg;
    *ret = owner->switched;
    if (ret->state != HEALTH_OK)
        return visit != NULL ? problems_walk(reader, view, owner, visit, arg, err) : STATUS_OK;
    const enum status status = problems_walk(reader, view, owner, keep_worst, &worst, err);
    if (status == STATUS_OK && owner->is_acknowledged) {
        *ret = (struct job_health){.state = HEALTH_DISABLED, .count = 1, .is_acknowledged = true};
        (void)stpcpy(ret->reason, "it has disabled itself; enable it");
        return STATUS_OK;
    }
    if (status != STATUS_OK || !worst.is_there)
        return status;
    describe(view, reader->scope, owner, &worst.problem, ret);
    if (ret->state != HEALTH_BLOCKED)
        return STATUS_OK;
    return name_parent(reader, view, (uint64_t)worst.problem.blocked.culprit, ret, err);
}

/* The status of a declined run is `success`, so the job's last status does not tell. */
static enum status read_decline(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    enum { OPEN_RUNS_READ_MAX = 4 };
    struct job_marks marks;
    TRY(state_get_marks(view, serial, &marks, err));

    struct id at = marks.newest;
    struct open_run open;
    for (int i = 0; i < OPEN_RUNS_READ_MAX; i++) {
        if (state_get_open(view, &at, &open, err) != STATUS_OK)
            break;
        at = open.previous;
    }

    struct execution_row run;
    TRY(state_get_execution(view, &at, &run, err));
    *ret = run.status == RUN_SUCCESS && ended_reason(&run) == REASON_DECLINED;
    return STATUS_OK;
}

static enum status read_health(const struct health_reader *reader, struct state_view *view, struct problem_owner *owner,
                               struct job_health *ret, struct error *err)
{
    TRY(job_health_walk(reader, view, owner, NULL, NULL, ret, err));
    if (!owner->is_watched)
        return STATUS_OK;
    return or_absent(read_decline(view, owner->serial, &ret->is_declined, err));
}

enum status job_health_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                            struct job_health *ret, struct error *err)
{
    struct problem_owner owner;
    const enum status status = problem_owner_read(reader, view, serial, &owner, err);
    *ret = owner.switched;
    TRY(status);
    return read_health(reader, view, &owner, ret, err);
}

/* --- writing --- */

void job_health_write_fields(const struct job_health *health, struct json_writer *w)
{
    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &health->execution, id);
    json_member_string(w, "state", names[health->state]);
    json_member_string(w, "reason", health->reason);
    json_member_time(w, "since", health->since_ms);
    json_member_string(w, "execution", id_is_zero(&health->execution) ? NULL : id);
    if (health->nodes[0] != '\0')
        node_list_json(w, "nodes", health->nodes);
    if (health->parent[0] != '\0')
        json_member_string(w, "parent", health->parent);
    if (health->is_declined)
        json_member_bool(w, "declined", true);
    if (health->pause[0] != '\0')
        json_member_string(w, "pause", health->pause);
}

void job_health_json(const struct job_health *health, struct json_writer *w)
{
    json_object_begin(w);
    job_health_write_fields(health, w);
    json_object_end(w);
}

enum status job_health_append(const struct health_reader *reader, struct state_view *view, const struct job_spec *spec,
                              struct buffer *out, struct error *err)
{
    struct job_health health; /* large, so it is written only once */
    uint64_t serial = 0;
    if (view == NULL) {
        health = (struct job_health){.state = HEALTH_OK};
    } else {
        struct problem_owner owner;
        TRY(problem_owner_of_job(reader, view, spec, &owner, err));
        const enum status status = read_health(reader, view, &owner, &health, err);
        if (status != STATUS_OK)
            return or_absent(status);
        serial = spec->serial;
    }

    buffer_append_string(out, ",\"health\":");
    if (health.state == HEALTH_OK && !health.is_declined) { /* most jobs of a list */
        buffer_append_string(out, "{\"state\":\"ok\",\"reason\":\"\",\"since\":null,\"execution\":null");
    } else {
        struct json_writer w = json_writer_on(out);
        json_object_begin(&w);
        job_health_write_fields(&health, &w);
    }
    TRY(shown_state_append(reader, view, serial, &health, out, err));
    buffer_append_char(out, '}');
    return STATUS_OK;
}
