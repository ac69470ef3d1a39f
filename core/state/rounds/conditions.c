#include "state/rounds/conditions.h"

#include <stdlib.h>

/* --- the walk --- */

void link_walk_init(struct link_walk *walk, struct state_view *view, const struct row_table *table, uint64_t serial,
                    struct error *err)
{
    *walk = (struct link_walk){.from = serial, .view = view, .table = table, .err = err};
    map_init(&walk->seen);
    walk->serials = malloc(LINKS_FOLLOWED_MAX * sizeof *walk->serials);
    if (walk->serials == NULL)
        walk->status = error_no_memory(err);
}

static enum status take_link(struct link_walk *walk, uint64_t to, const struct link_row *link)
{
    walk->to = to;
    walk->on = (enum link_on)link->on;
    walk->collected = link->end;
    walk->is_new = map_get(&walk->seen, &to, sizeof to) == NULL;
    if (!walk->is_new)
        return STATUS_OK;
    uint64_t *place = &walk->serials[walk->count++];
    *place = to;
    return map_put(&walk->seen, place, sizeof *place, place, NULL) ? error_no_memory(walk->err) : STATUS_OK;
}

bool link_walk_next(struct link_walk *walk)
{
    while (!walk->status && walk->followed < LINKS_FOLLOWED_MAX) {
        struct rows rows =
            rows_after(walk->view, KEY(walk->table, walk->from), KEY(walk->table, walk->from, walk->to), walk->err);
        struct link_row link;
        walk->status = rows_first(&rows, &link);
        if (!walk->status) {
            walk->followed++;
            walk->status = take_link(walk, key_number(&rows.key, 1), &link);
            return !walk->status;
        }
        if (walk->status == STATUS_NOT_FOUND && walk->next < walk->count) {
            walk->status = STATUS_OK;
            walk->from = walk->serials[walk->next++];
            walk->to = 0;
        }
    }
    return false;
}

enum status link_walk_end(struct link_walk *walk, enum status status)
{
    map_deinit(&walk->seen);
    free(walk->serials);
    return status ? status : or_absent(walk->status);
}

/* --- questions --- */

/* The start of a lost run may be unknown. */
bool step_needs_own_run(int64_t round_trigger, const struct job_rules *rules)
{
    return round_trigger == TRIGGER_CALL || round_trigger == TRIGGER_BACKFILL || rules->every_run_counts;
}

bool step_has_started(const struct step_row *step)
{
    return step->started_ms != 0 || step->end.status == RUN_SUCCESS ||
           run_status_is_failure((enum run_status)step->end.status);
}

enum status state_has_cleanup_below(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                                    struct error *err)
{
    struct link_walk walk;
    struct step_row step;
    enum status status = STATUS_OK;
    *ret = false;
    link_walk_init(&walk, view, &children_table, serial, err);
    while (!status && !*ret && link_walk_next(&walk)) {
        if (walk.on != LINK_ON_ALWAYS)
            continue;
        if (round != NULL)
            status = row_get_or_zeros(view, KEY(&steps_table, round, walk.to), &step, err);
        *ret = !status && (round == NULL || !id_is_zero(&step.newest_run));
    }
    return link_walk_end(&walk, status);
}

enum status state_hides_outputs(struct state_view *view, const struct id *round, uint64_t source, uint64_t reader,
                                bool *ret, struct error *err)
{
    struct values_row outputs;
    struct link_walk walk;
    struct id owner;
    TRY(state_find_round_of_outputs(view, round, source, &owner, err));
    const enum status status = row_get_or_zeros(view, KEY(&round_outputs_table, &owner, source), &outputs, err);
    *ret = !status && outputs.is_of_failure;
    if (!*ret)
        return status;

    /* Each entry of a gathered output has the status of its item. A reader runs only if it has asked for failures, or
     * if a person has started it without some items. */
    struct step_row step;
    TRY(row_get_or_zeros(view, KEY(&steps_table, &owner, source), &step, err));
    *ret = step.summary != SUMMARY_OF_ITEMS;
    link_walk_init(&walk, view, &parents_table, reader, err);
    while (*ret && link_walk_next(&walk))
        *ret = walk.on == LINK_ON_SUCCESS;
    return link_walk_end(&walk, STATUS_OK);
}
