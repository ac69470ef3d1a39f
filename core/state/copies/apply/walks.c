/* Compares the copies of a changed job or host with the present state, in steps. */
#include "state/copies/apply/copies.h"
#include "state/copies/apply/copies_internal.h"
#include "state/copies/keys_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/watched/apply/watched_internal.h"

enum { COST_LOOK = 2, COST_OPEN = 6 };

enum status walk_job_later(struct apply *a, const struct id *job)
{
    enum status status = apply_put_key(a, KEY(&job_walks_table, job));
    return status ? status : ask_for_census_step(a);
}

static enum status save_host_walk(struct apply *a, uint32_t host, const struct host_walk_row *walk)
{
    return apply_put(a, KEY(&host_walks_table, host), walk);
}

enum status walk_host_later(struct apply *a, uint32_t host)
{
    enum status status = save_host_walk(a, host, &(struct host_walk_row){.changed_ms = a->wall_ms});
    return status ? status : ask_for_census_step(a);
}

enum status host_changed_at(struct job_of_copies *j, uint32_t host, int64_t *ret_ms)
{
    struct host_walk_row walk = {.changed_ms = 0};
    enum status status = apply_get(j->a, KEY(&host_walks_table, host), &walk);
    *ret_ms = walk.changed_ms;
    return or_absent(status);
}

/* --- a job --- */

static enum status follow_pair(struct job_of_copies *j, uint32_t serial)
{
    struct host_row host;
    enum status status = load_host(j->a, serial, &host);
    return or_absent(status) ? status : copy_follow(j, serial, status ? NULL : &host);
}

/* The copies of a removed host are left to its own walk. NOT_FOUND: there is no further host. */
static enum status next_host(struct job_of_copies *j, uint32_t *at)
{
    const bool looks_at_all = j->spec.rules.is_autonomous && j->spec.rules.on_all_hosts && !is_adopted(j);
    struct row_key next;
    enum status status = looks_at_all
                             ? apply_next_key(j->a, KEY(&hosts_table), KEY(&hosts_table, *at), &next)
                             : apply_next_key(j->a, KEY(&copies_table, &j->id), KEY(&copies_table, &j->id, *at), &next);
    if (status)
        return status;
    *at = (uint32_t)key_number(&next, looks_at_all ? 0 : 1);
    return STATUS_OK;
}

enum status follow_named_host(struct job_of_copies *j)
{
    const char *name = j->spec.rules.is_autonomous ? job_named_host(&j->spec.rules) : NULL;
    struct host_row host;
    enum status status = name != NULL ? state_find_host(&j->a->view, name, &host, j->a->err) : STATUS_NOT_FOUND;
    return status ? or_absent(status) : follow_pair(j, host.serial);
}

static int64_t cost_of_job(const struct job_of_copies *j)
{
    return cost_of_patterns(j->a, j->spec.rules.hosts.size);
}

static enum status walk_job(struct apply *a, const struct row_key *walk, int64_t *budget)
{
    const struct id job = key_id(walk, 0);
    struct job_of_copies j;
    uint32_t at;
    enum status status = apply_need(a, walk, &at);
    if (status)
        return status;
    status = copies_open(a, &job, &j);
    if (!status && at == 0)
        status = follow_named_host(&j);
    for (*budget -= COST_OPEN; !status; *budget -= COST_LOOK + cost_of_job(&j)) {
        status = next_host(&j, &at);
        if (!status)
            status = follow_pair(&j, at);
        if (*budget <= j.changes * COST_CHANGE)
            break;
    }
    *budget -= j.changes * COST_CHANGE;
    if (status == STATUS_NOT_FOUND) {
        /* A forced handover has ended at once, so nothing needs the flag any more. */
        j.all.is_forcing = 0;
        status = apply_drop(a, walk);
    } else if (!status) {
        status = apply_put_number(a, walk, at);
    }
    return status ? status : copies_settle(&j);
}

/* --- a host --- */

/* Moves the walk to its next job. NOT_FOUND: there is none. `name` NULL: the host is removed. */
static enum status next_job(struct apply *a, uint32_t host, const char *name, struct host_walk_row *walk)
{
    for (; walk->part < (name != NULL ? WALK_END : WALK_NAMED_JOBS); walk->part++, walk->job = (struct id){{0}}) {
        const struct row_key jobs =
            walk->part == WALK_ITS_COPIES
                ? *KEY(&copies_by_host_table, host)
                : copies_group_key(&placed_jobs_table, walk->part == WALK_NAMED_JOBS ? name : "");
        struct row_key at = jobs;
        enum status status = apply_next_key(a, &jobs, key_add(&at, &walk->job), &at);
        if (status == STATUS_OK)
            walk->job = key_id(&at, 1);
        if (status != STATUS_NOT_FOUND)
            return status;
    }
    return STATUS_NOT_FOUND;
}

/* One job. The row moves on first, so that a new request begins the walk again. */
static enum status walk_host(struct apply *a, const struct row_key *found, int64_t *budget)
{
    const uint32_t serial = (uint32_t)key_number(found, 0);
    struct host_walk_row walk;
    struct job_of_copies j;
    struct host_row host;
    *budget -= COST_OPEN;
    enum status status = load_host(a, serial, &host);
    const bool is_removed = status == STATUS_NOT_FOUND;
    if (!or_absent(status))
        status = apply_get(a, found, &walk);
    if (!status)
        status = next_job(a, serial, is_removed ? NULL : host.name, &walk);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_drop(a, found) : status;
    status = save_host_walk(a, serial, &walk);
    if (!status)
        status = copies_open(a, &walk.job, &j);
    if (status)
        return status;
    status = copy_follow(&j, serial, is_removed ? NULL : &host);
    *budget -= j.changes * COST_CHANGE + cost_of_job(&j);
    return status ? status : copies_settle(&j);
}

enum status copies_step(struct apply *a, int64_t budget)
{
    struct row_key walk;
    for (;;) {
        enum status status = apply_first_key(a, KEY(&watched_edits_table), &walk);
        if (status == STATUS_NOT_FOUND)
            status = apply_first_key(a, KEY(&job_walks_table), &walk);
        if (status == STATUS_NOT_FOUND)
            status = apply_first_key(a, KEY(&host_walks_table), &walk);
        if (status || budget <= 0)
            return status ? or_absent(status) : ask_for_census_step(a);
        status = (walk.table == &job_walks_table    ? walk_job
                  : walk.table == &host_walks_table ? walk_host
                                                    : watched_spread_edit)(a, &walk, &budget);
        if (status)
            return status;
    }
}

static bool has_same_labels(const struct host_row *x, const struct host_row *y)
{
    return x != NULL && y != NULL && texts_equal(x->tags, y->tags) && texts_equal(x->scopes, y->scopes);
}

enum status copies_follow_host(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    const uint32_t serial = after != NULL ? after->serial : before->serial;
    struct host_walk_row walk = {.part = WALK_ITS_COPIES};
    enum status status = tombstones_follow_host(a, before, after);
    if (status || has_same_labels(before, after))
        return status;
    status = next_job(a, serial, after != NULL ? after->name : NULL, &walk);
    return status ? or_absent(status) : walk_host_later(a, serial);
}
