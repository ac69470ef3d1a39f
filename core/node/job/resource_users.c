#include "node/job/resource_users.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "state/rows/members.h"

enum { SERIAL_SIZE = 8 };

struct search {
    const char *name;
    struct link_key front; /* without a serial */
    uint32_t most;
    struct resource_users *users;
    enum status status;
    struct error *err;
};

static bool add_user(struct search *search, uint64_t serial)
{
    struct resource_users *users = search->users;
    if (!ARRAY_RESERVE(&users->serials, &users->capacity, users->count + 1)) {
        search->status = error_no_memory(search->err);
        return false;
    }
    users->serials[users->count++] = serial;
    return users->count < search->most;
}

static bool collect_linked(void *arg, struct bytes key, struct bytes row)
{
    struct search *search = arg;
    const struct link_key *front = &search->front;
    (void)row;
    return key.size == front->size + SERIAL_SIZE && memcmp(key.data, front->bytes, front->size) == 0 &&
           add_user(search, load_be64((const uint8_t *)key.data + front->size));
}

/* The table `links` has no rows for locks. */
static bool collect_locking(void *arg, struct bytes key, struct bytes row)
{
    struct search *search = arg;
    struct job_spec spec;
    if (key.size != SERIAL_SIZE || memmem(row.data, row.size, search->name, strlen(search->name)) == NULL)
        return true;
    search->status = job_spec_decode(load_be64(key.data), row, &spec, search->err);
    return search->status == STATUS_OK &&
           (!texts_have(spec.rules.locks, search->name) || add_user(search, load_be64(key.data)));
}

enum status resource_users_find(struct state_view *view, enum resource_kind kind, const char *name, uint32_t most,
                                struct resource_users *ret, struct error *err)
{
    const enum link_kind link = kind == RESOURCE_CALENDAR   ? LINK_CALENDAR
                                : kind == RESOURCE_NOTIFIER ? LINK_NOTIFIER
                                                            : LINK_VARIABLE;
    struct search search = {.name = name, .front = link_named(link, name, 0), .most = most, .users = ret, .err = err};
    *ret = (struct resource_users){.serials = NULL};
    search.front.size -= SERIAL_SIZE;
    const enum status status =
        kind == RESOURCE_LOCK
            ? state_walk_table(view, STATE_SCHED, (struct bytes){NULL, 0}, false, collect_locking, &search, err)
            : state_walk_table(view, STATE_LINKS, (struct bytes){search.front.bytes, search.front.size}, false,
                               collect_linked, &search, err);
    return status != STATUS_OK ? status : search.status;
}

void resource_users_deinit(struct resource_users *users)
{
    free(users->serials);
    *users = (struct resource_users){.serials = NULL};
}
