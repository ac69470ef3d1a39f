#include "state/retention/own.h"

#include "state/rounds/conditions.h"
#include "state/rounds/holds.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 100 };

struct search {
    struct state_view *view;
    const struct own_retention_cache *cache; /* NULL: none */
    uint64_t serial;
    struct own_retention *found;
    bool is_unset; /* as in the cache */
};

static bool is_known_unset(const struct search *search, uint64_t serial)
{
    if (search->cache == NULL)
        return false;

    const struct cached_retention *item = &search->cache->items[serial % OWN_RETENTIONS_CACHED];
    return item->serial == serial && item->is_unset;
}

static enum status add_job_above(struct search *search, uint64_t above, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(search->view, above, &spec, err));
    search->is_unset &= spec.rules.retention_ms == 0;
    if (spec.rules.retention_ms <= search->found->ms)
        return STATUS_OK;

    bool is_own;
    TRY(state_is_own_step(search->view, above, search->serial, &is_own, err));
    if (is_own)
        search->found->ms = spec.rules.retention_ms;
    return STATUS_OK;
}

static enum status add_jobs_above(struct search *search, struct error *err)
{
    struct link_walk above;
    link_walk_init(&above, search->view, &parents_table, search->serial, err);

    enum status status = STATUS_OK;
    bool are_parents_unset = true;
    for (; !status && search->found->reads <= LINKS_READ_MAX && link_walk_next(&above); search->found->reads++) {
        const bool is_parent = above.from == search->serial;
        if (!is_parent && are_parents_unset)
            break;

        const bool is_unset = is_known_unset(search, above.to);
        are_parents_unset &= is_unset;
        if (above.is_new && !is_unset)
            status = add_job_above(search, above.to, err);
    }

    search->is_unset &= search->found->reads <= LINKS_READ_MAX; /* Otherwise it has not seen all jobs. */
    return link_walk_end(&above, status);
}

static enum status find(struct search *search, struct error *err)
{
    struct job_spec spec;
    *search->found = (struct own_retention){.reads = 1};
    const enum status status = state_get_spec(search->view, search->serial, &spec, err);
    if (status)
        return or_absent(status);

    search->found->ms = spec.rules.retention_ms;
    search->is_unset = spec.rules.retention_ms == 0;
    if (!search->is_unset || spec.rules.depends_count == 0)
        return STATUS_OK;
    return add_jobs_above(search, err);
}

enum status own_retention_find(struct state_view *view, uint64_t serial, struct own_retention *ret, struct error *err)
{
    return find(&(struct search){.view = view, .serial = serial, .found = ret}, err);
}

enum status own_retention_find_cached(struct state_view *view, struct own_retention_cache *cache, uint64_t serial,
                                      struct own_retention *ret, struct error *err)
{
    struct cached_retention *item = &cache->items[serial % OWN_RETENTIONS_CACHED];
    if (item->serial == serial) {
        *ret = (struct own_retention){.ms = item->ms, .reads = 1};
        return STATUS_OK;
    }

    struct search search = {.view = view, .cache = cache, .serial = serial, .found = ret};
    TRY(find(&search, err));
    *item = (struct cached_retention){.serial = serial, .ms = ret->ms, .is_unset = search.is_unset};
    return STATUS_OK;
}
