/* Searches upwards through the jobs that a job depends on. */
#include <stdlib.h>

#include "lib/base/map.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/rounds/apply/rounds_internal.h"

enum {
    SOURCE_DEPTH_MAX = 100,
    WIDE_PARENTS_MIN = 16, /* a job with so many remembers the parent that has decided a search */
};

enum status is_fallback(struct apply *a, const struct job_spec *spec, bool *ret)
{
    const uint64_t serial = spec->serial;
    struct link_row link = {.on = 0};
    uint64_t parent;
    enum status status = spec->rules.depends_count == 1 && spec_has_schedule(spec)
                             ? next_link(a, &parents_table, serial, 0, &parent)
                             : STATUS_NOT_FOUND;
    if (!status)
        status = need_parent_link(a, serial, parent, &link);
    *ret = link.on == LINK_ON_FAILED;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status find_source(struct apply *a, uint64_t serial, uint64_t *ret)
{
    enum status status = STATUS_OK;
    *ret = 0;
    for (int depth = 0; depth < SOURCE_DEPTH_MAX && !status && *ret == 0; depth++) {
        struct job_spec spec;
        status = load_spec(a, serial, &spec);
        if (!status && spec_has_schedule(&spec))
            *ret = serial;
        else if (!status)
            status = next_link(a, &parents_table, serial, 0, &serial);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- reach: a depth-first search without recursion, because chains can be long --- */

struct visit {
    uint64_t serial, parent; /* `parent`: the one that was looked at last */
    struct visit *below;
    uint64_t hint; /* the parent that is looked at before all others; 0: none, or that is done */
    bool is_any, is_wide, is_reached;
};

struct search {
    const struct step *from;
    struct map visits; /* by serial */
    struct visit *top; /* NULL: `is_reached` is the answer */
    bool is_reached;   /* of the job that was judged last */
    bool is_judged;    /* that job is a parent of `top`, and has not counted for it yet */
};

/* Each parent's end may search from a join again, and would pass all parents up to the one that decides: quadratic
 * work. So the row from the job's first parent to the job names that one, in `source`. */
static enum status load_hint_row(struct apply *a, uint64_t serial, struct row_key *ret_key, struct link_row *ret)
{
    uint64_t first = 0;
    enum status status = next_link(a, &parents_table, serial, 0, &first);
    if (status)
        return status;
    *ret_key = *KEY(&children_table, first, serial);
    return apply_get(a, ret_key, ret);
}

static enum status load_hint(struct apply *a, struct visit *visit)
{
    struct row_key key;
    struct link_row link = {.source = 0};
    enum status status = load_hint_row(a, visit->serial, &key, &link);
    if (!status && link.source > 0) /* if that job is no parent any more, the next one is as good */
        status = next_link(a, &parents_table, visit->serial, (uint64_t)link.source - 1, &visit->hint);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status save_hint(struct apply *a, const struct visit *visit)
{
    struct row_key key;
    struct link_row link = {.on = 0};
    enum status status = load_hint_row(a, visit->serial, &key, &link);
    return status ? status : apply_put(a, &key, &(struct link_row){.on = link.on, .source = (int64_t)visit->parent});
}

static enum status push(struct apply *a, struct search *search, const struct job_spec *spec)
{
    const uint64_t serial = spec->serial;
    struct visit *visit = malloc(sizeof *visit);
    if (visit != NULL)
        *visit = (struct visit){.serial = serial,
                                .below = search->top,
                                .is_any = spec->rules.depends_any != 0,
                                .is_wide = spec->rules.depends_count >= WIDE_PARENTS_MIN};
    if (visit == NULL || map_put(&search->visits, &visit->serial, sizeof serial, visit, NULL) != STATUS_OK) {
        free(visit);
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the search of a round");
    }
    search->top = visit;
    search->is_judged = false;
    return visit->is_wide ? load_hint(a, visit) : STATUS_OK;
}

/* Judges the job if that needs no look at its parents, and otherwise begins with them. */
static enum status enter(struct apply *a, struct search *search, uint64_t serial)
{
    const struct visit *known = map_get(&search->visits, &serial, sizeof serial);
    struct job_spec spec;
    struct step step;
    search->is_judged = true;
    search->is_reached = known != NULL ? known->is_reached : serial == (uint64_t)search->from->row.origin;
    if (known != NULL || search->is_reached || search->visits.count >= LINKS_FOLLOWED_MAX)
        return STATUS_OK;
    enum status status = load_step(a, &search->from->round, serial, &step);
    search->is_reached = !status && step.row.origin == search->from->row.origin;
    if ((status && status != STATUS_NOT_FOUND) || search->is_reached)
        return status;
    bool is_apart = false;
    status = load_spec(a, serial, &spec);
    if (!status)
        status = is_fallback(a, &spec, &is_apart);
    if (status || is_apart || spec.rules.depends_count == 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return push(a, search, &spec);
}

/* One parent decides an `any` job if it is reached, and a join if it is not. Otherwise the last one does. */
static enum status advance(struct apply *a, struct search *search)
{
    struct visit *top = search->top;
    const uint64_t hint = top->hint;
    top->hint = 0;
    if (hint != 0)
        return enter(a, search, hint);
    bool is_decided = search->is_judged && search->is_reached == top->is_any;
    enum status status =
        is_decided ? STATUS_NOT_FOUND : next_link(a, &parents_table, top->serial, top->parent, &top->parent);
    if (status != STATUS_NOT_FOUND)
        return status ? status : enter(a, search, top->parent);
    top->is_reached = search->is_reached;
    search->is_judged = true;
    search->top = top->below;
    return is_decided && top->is_wide && top->parent != 0 ? save_hint(a, top) : STATUS_OK;
}

enum status round_reaches(struct apply *a, const struct step *from, uint64_t serial, bool *ret)
{
    struct search search = {.from = from};
    struct visit *visit;
    map_init(&search.visits);
    enum status status = enter(a, &search, serial);
    while (!status && search.top != NULL)
        status = advance(a, &search);
    for (uint32_t cursor = 0; (visit = map_next(&search.visits, &cursor)) != NULL;)
        free(visit);
    map_deinit(&search.visits);
    *ret = search.is_reached;
    return status;
}
