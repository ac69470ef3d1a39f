#include "model/resource_users.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "state/rows/members.h"
#include "state/tables.h"

static enum status add_user(struct resource_users *users, uint64_t serial, struct error *err)
{
    if (!ARRAY_RESERVE(&users->serials, &users->capacity, users->count + 1))
        return error_no_memory(err);
    users->serials[users->count++] = serial;
    return STATUS_OK;
}

/* No index lists the jobs that name a lock. */
static enum status find_lock_users(struct state_view *view, const char *name, uint32_t most, struct resource_users *ret,
                                   struct error *err)
{
    struct rows rows = rows_of(view, KEY(&sched_table), err);
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && ret->count < most && rows_next_key(&rows)) {
        if (memmem(rows.bytes.data, rows.bytes.size, name, strlen(name)) == NULL)
            continue;
        if (rows_decode_borrowed(&rows, &spec) && texts_have(spec.rules.locks, name))
            status = add_user(ret, spec.serial, err);
    }
    return rows_end(&rows, status);
}

static const struct row_table *users_table_of(enum resource_kind kind)
{
    if (kind == RESOURCE_CALENDAR)
        return &calendar_users_table;
    return kind == RESOURCE_NOTIFIER ? &notifier_users_table : &variable_users_table;
}

enum status resource_users_find(struct state_view *view, enum resource_kind kind, const char *name, uint32_t most,
                                struct resource_users *ret, struct error *err)
{
    enum status status = STATUS_OK;
    *ret = (struct resource_users){.serials = NULL};
    if (kind == RESOURCE_LOCK)
        return find_lock_users(view, name, most, ret, err);
    struct rows rows = rows_of(view, KEY(users_table_of(kind), name), err);
    while (status == STATUS_OK && ret->count < most && rows_next_key(&rows))
        status = add_user(ret, key_number(&rows.key, 1), err);
    return rows_end(&rows, status);
}

void resource_users_deinit(struct resource_users *users)
{
    free(users->serials);
    *users = (struct resource_users){.serials = NULL};
}
