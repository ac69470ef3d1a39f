#include "state/retention/own.h"

#include "state/rounds/conditions.h"
#include "state/rounds/holds.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 100 };

static enum status add_job_above(struct state_view *view, uint64_t above, uint64_t step, struct own_retention *ret,
                                 struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, above, &spec, err));
    if (spec.rules.retention_ms <= ret->ms)
        return STATUS_OK;

    bool is_own;
    TRY(state_is_own_step(view, above, step, &is_own, err));
    if (is_own)
        ret->ms = spec.rules.retention_ms;
    return STATUS_OK;
}

enum status own_retention_find(struct state_view *view, uint64_t serial, struct own_retention *ret, struct error *err)
{
    struct job_spec spec;
    *ret = (struct own_retention){.reads = 1};
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status)
        return or_absent(status);

    ret->ms = spec.rules.retention_ms;
    if (ret->ms > 0 || spec.rules.depends_count == 0)
        return STATUS_OK;

    struct link_walk above;
    link_walk_init(&above, view, &parents_table, serial, err);
    for (; !status && ret->reads <= LINKS_READ_MAX && link_walk_next(&above); ret->reads++)
        if (above.is_new)
            status = add_job_above(view, above.to, serial, ret, err);
    return link_walk_end(&above, status);
}
