/* Compares the copies of a changed job or host with the present state, in steps. */
#include "state/copies/apply/copies_internal.h"

enum { COST_LOOK = 2, COST_OPEN = 6 };

static enum status ask_for_step(struct apply *a)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    if (status || census.visit_ms != 0)
        return status;
    census.visit_ms = a->now_ms;
    return save_census(a, &census);
}

enum status walk_job_later(struct apply *a, const struct id *job)
{
    enum status status = put_number(a, STATE_COPIES, copies_key(COPIES_JOB_WALK, job, 0), 0);
    return status ? status : ask_for_step(a);
}

static enum status save_host_walk(struct apply *a, uint32_t host, const struct host_walk_row *walk)
{
    host_walk_row_encode(walk, apply_new_row(a));
    return put_new_row(a, STATE_COPIES, copies_host_key(COPIES_HOST_WALK, host, NULL));
}

static enum status load_host_walk(struct apply *a, uint32_t host, struct host_walk_row *ret)
{
    const struct fleet_key key = copies_host_key(COPIES_HOST_WALK, host, NULL);
    struct bytes row;
    enum status status = apply_get(a, STATE_COPIES, FLEET_BYTES(key), &row);
    return status ? status : host_walk_row_decode(row, ret, a->err);
}

enum status walk_host_later(struct apply *a, uint32_t host)
{
    enum status status = save_host_walk(a, host, &(struct host_walk_row){.changed_ms = a->wall_ms});
    return status ? status : ask_for_step(a);
}

enum status host_changed_at(struct job_of_copies *j, uint32_t host, int64_t *ret_ms)
{
    struct host_walk_row walk = {.changed_ms = 0};
    enum status status = load_host_walk(j->a, host, &walk);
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
    struct fleet_key from = looks_at_all ? host_key(*at) : copies_key(COPIES_COPY, &j->id, *at);
    struct found_row next;
    key_add_number(&from, 0, 1);
    enum status status = fleet_seek(&j->view, looks_at_all ? STATE_HOSTS : STATE_COPIES, &from,
                                    looks_at_all ? 0 : 1 + ID_SIZE, false, &next, j->a->err);
    if (!status && next.key.size < 4)
        return error_set(j->a->err, STATUS_CORRUPT, "the key of a host has %zu bytes", next.key.size);
    if (!status)
        *at = (uint32_t)key_number(next.key.bytes + next.key.size - 4, 4);
    return status;
}

static enum status follow_named_host(struct job_of_copies *j)
{
    const char *name = j->spec.rules.is_autonomous ? job_named_host(&j->spec.rules) : NULL;
    struct host_row host;
    enum status status = name != NULL ? state_find_host(&j->view, name, &host, j->a->err) : STATUS_NOT_FOUND;
    return status ? or_absent(status) : follow_pair(j, host.serial);
}

static enum status walk_job(struct apply *a, const struct found_row *walk, int64_t *budget)
{
    const struct id job = found_id(walk);
    uint32_t at = load_le32(walk->row + 1);
    struct job_of_copies j;
    enum status status = copies_open(a, &job, &j);
    if (!status && at == 0)
        status = follow_named_host(&j);
    for (*budget -= COST_OPEN; !status; *budget -= COST_LOOK) {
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
        status = drop_row(a, STATE_COPIES, walk->key);
    } else if (!status) {
        status = put_number(a, STATE_COPIES, walk->key, at);
    }
    return status ? status : copies_settle(&j);
}

/* --- a host --- */

/* Moves the walk to its next job. NOT_FOUND: there is none. `name` NULL: the host is removed. */
static enum status next_job(struct apply *a, uint32_t host, const char *name, struct host_walk_row *walk)
{
    struct state_view view = apply_view(a);
    struct found_row next;
    for (; walk->part < (name != NULL ? WALK_END : WALK_NAMED_JOBS); walk->part++, walk->job = (struct id){{0}}) {
        struct fleet_key from =
            walk->part == WALK_ITS_COPIES
                ? copies_host_key(COPIES_BY_HOST, host, &walk->job)
                : copies_group_key(COPIES_PLACED, walk->part == WALK_NAMED_JOBS ? name : "", &walk->job);
        const size_t front = from.size - ID_SIZE;
        key_add_number(&from, 0, 1);
        enum status status = fleet_seek(&view, STATE_COPIES, &from, front, false, &next, a->err);
        if (status != STATUS_NOT_FOUND) {
            walk->job = found_id(&next);
            return status;
        }
    }
    return STATUS_NOT_FOUND;
}

/* One job. The row moves on first, so that a new request begins the walk again. */
static enum status walk_host(struct apply *a, const struct found_row *found, int64_t *budget)
{
    const uint32_t serial = (uint32_t)key_number(found->key.bytes + 1, 4);
    struct host_walk_row walk;
    struct job_of_copies j;
    struct host_row host;
    *budget -= COST_OPEN;
    enum status status = load_host(a, serial, &host);
    const bool is_removed = status == STATUS_NOT_FOUND;
    if (!or_absent(status))
        status = load_host_walk(a, serial, &walk);
    if (!status)
        status = next_job(a, serial, is_removed ? NULL : host.name, &walk);
    if (status)
        return status == STATUS_NOT_FOUND ? drop_row(a, STATE_COPIES, found->key) : status;
    status = save_host_walk(a, serial, &walk);
    if (!status)
        status = copies_open(a, &walk.job, &j);
    if (status)
        return status;
    status = copy_follow(&j, serial, is_removed ? NULL : &host);
    *budget -= j.changes * COST_CHANGE;
    return status ? status : copies_settle(&j);
}

enum status copies_step(struct apply *a, int64_t budget)
{
    struct found_row walk;
    for (;;) {
        enum status status = first_row(a, STATE_COPIES, copies_key(COPIES_JOB_WALK, NULL, 0), &walk);
        if (status == STATUS_NOT_FOUND)
            status = first_row(a, STATE_COPIES, copies_key(COPIES_HOST_WALK, NULL, 0), &walk);
        if (status || budget <= 0)
            return status ? or_absent(status) : ask_for_step(a);
        status = walk.key.bytes[0] == COPIES_JOB_WALK ? walk_job(a, &walk, &budget) : walk_host(a, &walk, &budget);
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
