#include "node/views/join.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "node/job/dependencies.h"
#include "state/tables.h"

enum { ROUNDS_SHOWN_MAX = 10, PARENTS_SHOWN_MAX = 100 };

struct joining {
    struct state_view *view;
    struct json_writer w;
    struct link_list parents;
    int64_t collection; /* `round` of the job's tally */
    uint32_t round_count;
    struct id rounds[ROUNDS_SHOWN_MAX];
    struct error *err;
};

static enum status collect_rounds(struct joining *j, uint64_t serial)
{
    struct rows rows = rows_of(j->view, KEY(&waiting_steps_table, serial), j->err);
    while (j->round_count < ROUNDS_SHOWN_MAX && rows_next_key(&rows))
        j->rounds[j->round_count++] = key_id(&rows.key, 1);
    return rows_end(&rows, STATUS_OK);
}

/* The end of the parent in the round, or (NULL) in the collection. ret->status PENDING: there is none. */
static enum status find_end(struct joining *j, const struct id *round, const struct found_link *parent,
                            struct parent_end *ret)
{
    struct step_row step;
    *ret = (struct parent_end){.status = RUN_PENDING};
    if (round == NULL) {
        if (parent->collection != 0 && parent->collection == j->collection)
            *ret = parent->end;
        return STATUS_OK;
    }
    enum status status = state_get_step(j->view, round, parent->serial, &step, j->err);
    if (status == STATUS_OK && step_has_result(&step))
        *ret = (struct parent_end){(enum run_status)step.end.status, step.scheduled_ms, step.execution};
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void write_id(struct json_writer *w, const char *key, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    bool is_there = id != NULL && !id_is_zero(id);
    if (is_there)
        id_format(EXECUTION_ID_PREFIX, id, text);
    json_member_string(w, key, is_there ? text : NULL);
}

static void write_end(struct json_writer *w, const char *name, const struct parent_end *end)
{
    json_object_begin(w);
    json_member_string(w, "job", name);
    json_member_string(w, "status", run_status_name(end->status));
    json_member_time(w, "scheduled_time", end->scheduled_ms);
    write_id(w, "execution", &end->execution);
    json_object_end(w);
}

static enum status write_parents(struct joining *j, const struct id *round, bool have_ended)
{
    enum status status = STATUS_OK;
    json_key(&j->w, have_ended ? "has" : "waits_for");
    json_array_begin(&j->w);
    for (uint32_t i = 0, shown = 0; i < j->parents.count && shown < PARENTS_SHOWN_MAX && status == STATUS_OK; i++) {
        struct parent_end end;
        struct job_spec spec;
        status = find_end(j, round, &j->parents.items[i], &end);
        if (status != STATUS_OK || (end.status != RUN_PENDING) != have_ended)
            continue;
        status = state_get_spec(j->view, j->parents.items[i].serial, &spec, j->err);
        if (status == STATUS_OK && have_ended)
            write_end(&j->w, spec.name, &end);
        else if (status == STATUS_OK)
            json_string(&j->w, spec.name);
        shown++;
    }
    json_array_end(&j->w);
    return status;
}

static enum status write_round(struct joining *j, const struct id *round)
{
    json_object_begin(&j->w);
    write_id(&j->w, "round", round);
    enum status status = write_parents(j, round, true);
    if (status == STATUS_OK)
        status = write_parents(j, round, false);
    json_object_end(&j->w);
    return status;
}

enum status job_join_append(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct joining j = {.view = view, .w = json_writer_on(out), .err = err};
    struct job_tally tally = {.collected = 0};
    struct job_spec spec;
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status != STATUS_OK || spec.rules.depends_count < 2 || spec.rules.depends_any)
        return status;
    status = state_get_tally(view, serial, &tally, err);
    if (status == STATUS_OK)
        status = collect_rounds(&j, serial);
    if (status != STATUS_OK || (j.round_count == 0 && tally.collected == 0))
        return status;
    j.collection = tally.round;
    status = list_links(view, &parents_table, serial, DEPENDS_ON_MAX, &j.parents, err);
    buffer_append_string(out, ",\"join\":");
    json_array_begin(&j.w);
    for (uint32_t i = 0; i < j.round_count && status == STATUS_OK; i++)
        status = write_round(&j, &j.rounds[i]);
    if (status == STATUS_OK && tally.collected > 0)
        status = write_round(&j, NULL);
    json_array_end(&j.w);
    free(j.parents.items);
    return status;
}
