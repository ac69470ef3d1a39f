/* Searches upwards through the jobs that a job depends on. */
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "state/apply/rounds/rounds_internal.h"

enum { SOURCE_DEPTH_MAX = 100 };

enum status is_fallback(struct apply *a, const struct job_spec *spec, bool *ret)
{
    const uint64_t serial = spec->serial;
    struct link_row link = {.on = 0};
    uint64_t parent;
    enum status status = spec->rules.depends_count == 1 && spec_has_schedule(spec)
                             ? next_link(a, LINK_PARENT, serial, 0, &parent)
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
        status = glance_spec(a, serial, &spec);
        if (!status && spec_has_schedule(&spec))
            *ret = serial;
        else if (!status)
            status = next_link(a, LINK_PARENT, serial, 0, &serial);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- reach: a depth-first search without recursion, because chains can be long --- */

struct visit {
    uint64_t serial, parent; /* `parent`: the one that was looked at last */
    struct visit *below;
    bool is_any, is_reached;
};

struct search {
    const struct step *from;
    struct map visits; /* by serial */
    struct visit *top; /* NULL: `is_reached` is the answer */
    bool is_reached;   /* of the job that was judged last */
    bool is_judged;    /* that job is a parent of `top`, and has not counted for it yet */
};

static enum status push(struct apply *a, struct search *search, uint64_t serial, bool is_any)
{
    struct visit *visit = malloc(sizeof *visit);
    if (visit != NULL)
        *visit = (struct visit){.serial = serial, .below = search->top, .is_any = is_any};
    if (visit == NULL || map_put(&search->visits, &visit->serial, sizeof serial, visit, NULL) != STATUS_OK) {
        free(visit);
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the search of a round");
    }
    search->top = visit;
    search->is_judged = false;
    return STATUS_OK;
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
    status = glance_spec(a, serial, &spec);
    if (!status)
        status = is_fallback(a, &spec, &is_apart);
    if (status || is_apart || spec.rules.depends_count == 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return push(a, search, serial, spec.rules.depends_any != 0);
}

/* One parent decides an `any` job if it is reached, and a join if it is not. Otherwise the last one does. */
static enum status advance(struct apply *a, struct search *search)
{
    struct visit *top = search->top;
    bool is_decided = search->is_judged && search->is_reached == top->is_any;
    enum status status =
        is_decided ? STATUS_NOT_FOUND : next_link(a, LINK_PARENT, top->serial, top->parent, &top->parent);
    if (status != STATUS_NOT_FOUND)
        return status ? status : enter(a, search, top->parent);
    top->is_reached = search->is_reached;
    search->is_judged = true;
    search->top = top->below;
    return STATUS_OK;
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
