/* Copies that are newer than their job, after a restore. The job is held, because its hosts do not run what it says. */
#include <stdlib.h>

#include "state/copies/read.h"
#include "state/scheduler/hosts_internal.h"
#include "state/tables.h"

/* The entry of the host 0 counts the others of its job. */
struct newer {
    struct id job;
    uint32_t host, count;
};
enum { NEWER_KEY_SIZE = offsetof(struct newer, count) };

static struct newer *find(const struct fleet *fleet, const struct id *job, uint32_t host)
{
    return map_get(&fleet->newer, &(struct newer){.job = *job, .host = host}, NEWER_KEY_SIZE);
}

static void count(struct fleet *fleet, const struct id *job, uint32_t host, int step)
{
    struct newer *entry = find(fleet, job, host);
    if (entry == NULL) {
        entry = must_have(malloc(sizeof *entry));
        *entry = (struct newer){.job = *job, .host = host};
        must_be(map_put(&fleet->newer, entry, NEWER_KEY_SIZE, entry, NULL));
    }
    entry->count += (uint32_t)step;
    if (entry->count == 0)
        free(map_remove(&fleet->newer, entry, NEWER_KEY_SIZE));
}

static void follow(struct fleet *fleet, const struct id *job, uint32_t host, bool is_newer)
{
    if (is_newer == (find(fleet, job, host) != NULL))
        return;
    count(fleet, job, host, is_newer ? 1 : -1);
    count(fleet, job, 0, is_newer ? 1 : -1);
    fleet->version++;
}

void newer_change(struct fleet *fleet, const struct state_change *change)
{
    struct copy_row copy = {.stage = COPY_DROPPED};
    struct error err;
    if (change->row.size > 0)
        must_be(row_decode_at(KEY(&copies_table, &change->execution, change->host), change->row, &copy, &err));
    follow(fleet, &change->execution, change->host, copy.stage == COPY_NEWER);
}

enum status newer_load(struct fleet *fleet, struct state_view *view, struct error *err)
{
    struct copy_census census;
    struct copy_row copy = {.host = 0};
    enum status status = state_get_copy_census(view, &census, err);
    for (int64_t found = 0; !status && found < census.counts[COPY_NEWER]; found += copy.stage == COPY_NEWER) {
        const struct id after = copy.job;
        status = state_next_copy(view, copy.host != 0 ? &after : NULL, copy.host, 1U << COPY_NEWER, &copy, err);
        if (!status)
            follow(fleet, &copy.job, copy.host, copy.stage == COPY_NEWER);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

bool newer_has_job(const struct fleet *fleet, const struct id *job)
{
    return find(fleet, job, 0) != NULL;
}

bool newer_is_elsewhere(const struct fleet *fleet, const struct id *job, uint32_t host)
{
    const struct newer *all = find(fleet, job, 0);
    return all != NULL && (host == 0 || all->count > 1 || find(fleet, job, host) == NULL);
}
