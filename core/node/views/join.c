#include "node/views/join.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "model/dependencies.h"
#include "node/views/private_params.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/joined.h"

enum { ROUNDS_SHOWN_MAX = 10, PARENTS_SHOWN_MAX = 100 };

struct joining {
    struct state_view *view;
    const struct scope *scope; /* of the caller */
    struct json_writer w;
    struct link_list parents;
    int64_t collection; /* `round` of the job's tally */
    uint32_t round_count;
    struct id rounds[ROUNDS_SHOWN_MAX];
    uint64_t serial;
    /* Of a join whose parents have parameters: unused ends, with different values, and those that are being written. */
    uint32_t set_count;
    struct waiting_set {
        uint64_t values;
        struct buffer params;
    } sets[ROUNDS_SHOWN_MAX];
    const struct waiting_set *set;
    struct error *err;
};

static enum status collect_rounds(struct joining *j, uint64_t serial)
{
    struct rows rows = rows_of(j->view, KEY(&waiting_steps_table, serial), j->err);
    while (j->round_count < ROUNDS_SHOWN_MAX && rows_next_key(&rows))
        j->rounds[j->round_count++] = key_id(&rows.key, 1);
    return rows_end(&rows, STATUS_OK);
}

static enum status collect_sets(struct joining *j)
{
    struct rows rows = rows_of(j->view, KEY(&joined_ends_table, j->serial), j->err);
    struct joined_end end;
    enum status status = STATUS_OK;
    while (!status && j->set_count < ROUNDS_SHOWN_MAX && rows_next(&rows, &end)) {
        struct waiting_set *set = j->sets;
        while (set < j->sets + j->set_count && set->values != end.values)
            set++;
        if (!joined_end_is_fresh(&end) || set < j->sets + j->set_count)
            continue;
        j->set_count++;
        set->values = end.values;
        buffer_init(&set->params, ENTRY_SIZE_MAX);
        buffer_append(&set->params, end.params.data, end.params.size);
        status = set->params.failed ? error_no_memory(j->err) : STATUS_OK;
    }
    return rows_end(&rows, status);
}

static enum status find_end_of_set(struct joining *j, uint64_t parent, struct parent_end *ret)
{
    struct rows rows = rows_of(j->view, KEY(&joined_ends_table, j->serial, parent), j->err);
    struct joined_end end;
    while (rows_next(&rows, &end))
        if (joined_end_is_fresh(&end) && (end.values == 0 || j->set->values != 0) &&
            values_agree(end.params, buffer_bytes(&j->set->params)))
            *ret = (struct parent_end){(enum run_status)end.link.end.status, end.link.scheduled_ms, end.execution};
    return rows_end(&rows, STATUS_OK);
}

/* The end of the parent in the round, or (NULL) in the collection. ret->status PENDING: there is none. */
static enum status find_end(struct joining *j, const struct id *round, const struct found_link *parent,
                            struct parent_end *ret)
{
    struct step_row step;
    *ret = (struct parent_end){.status = RUN_PENDING};
    if (j->set != NULL)
        return find_end_of_set(j, parent->serial, ret);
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

static enum status write_params(struct joining *j)
{
    struct params_split split;
    const enum status status = params_split_init(&split, j->view, j->serial, 0, buffer_bytes(&j->set->params), j->err);
    visible_params_write((struct param_reader){j->view, j->scope, j->serial}, &j->w, "params",
                         buffer_bytes(&split.kept));
    params_split_deinit(&split);
    return status;
}

static enum status write_round(struct joining *j, const struct id *round)
{
    json_object_begin(&j->w);
    write_id(&j->w, "round", round);
    enum status status = j->set != NULL && j->set->values != 0 ? write_params(j) : STATUS_OK;
    if (status == STATUS_OK)
        status = write_parents(j, round, true);
    if (status == STATUS_OK)
        status = write_parents(j, round, false);
    json_object_end(&j->w);
    return status;
}

static enum status write_join(struct joining *j, const struct job_tally *tally, struct buffer *out)
{
    j->collection = tally->round;
    enum status status = list_links(j->view, &parents_table, j->serial, DEPENDS_ON_MAX, &j->parents, j->err);
    buffer_append_string(out, ",\"join\":");
    json_array_begin(&j->w);
    for (uint32_t i = 0; i < j->round_count && status == STATUS_OK; i++)
        status = write_round(j, &j->rounds[i]);
    if (status == STATUS_OK && tally->collected > 0)
        status = write_round(j, NULL);
    for (j->set = j->sets; j->set < j->sets + j->set_count && status == STATUS_OK; j->set++)
        status = write_round(j, NULL);
    json_array_end(&j->w);
    free(j->parents.items);
    return status;
}

enum status job_join_append(struct state_view *view, const struct job_spec *spec, const struct scope *scope,
                            struct buffer *out, struct error *err)
{
    struct job_tally tally = {.collected = 0};
    const uint64_t serial = spec->serial;
    if (spec->rules.depends_count < 2 || spec->rules.depends_any)
        return STATUS_OK;
    struct joining j = {.view = view, .scope = scope, .w = json_writer_on(out), .serial = serial, .err = err};
    enum status status = state_get_tally(view, serial, &tally, err);
    if (status == STATUS_OK && (status = collect_rounds(&j, serial)) == STATUS_OK)
        status = collect_sets(&j);
    if (status == STATUS_OK && (j.round_count + j.set_count > 0 || tally.collected > 0))
        status = write_join(&j, &tally, out);
    for (uint32_t i = 0; i < j.set_count; i++)
        buffer_deinit(&j.sets[i].params);
    return status;
}
