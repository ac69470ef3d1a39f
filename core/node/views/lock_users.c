#include "node/views/lock_users.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "model/scope.h"
#include "node/job/json_slice.h"
#include "state/rows/members.h"
#include "state/runs/excluded_hours.h"
#include "state/tables.h"

enum status lock_holders_read(struct state_view *view, const char *lock, struct lock_holders *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&holders_table, lock), err);
    ret->count = 0;
    while (ret->count < LOCK_CAPACITY_MAX && rows_next_key(&rows))
        ret->ids[ret->count++] = key_id(&rows.key, 1);
    return rows_end(&rows, STATUS_OK);
}

enum status lock_count_others(struct state_view *view, const char *lock, const struct scope *scope, uint32_t *ret,
                              struct error *err)
{
    struct lock_holders holders;
    *ret = 0;
    if (scope_is_all(scope))
        return STATUS_OK;
    enum status status = lock_holders_read(view, lock, &holders, err);
    for (uint32_t i = 0; i < holders.count && status == STATUS_OK; i++)
        *ret += !scope_has_run(view, &holders.ids[i], scope);
    return status;
}

/* --- the locks of one run --- */

struct run_locks {
    uint64_t serial;
    bool is_waiting;
    size_t size; /* 0: it neither holds nor waits for one */
    enum reason reason;
    char names[JOB_LOCKS_MAX * JOB_NAME_TEXT_SIZE];
};

static void keep_names(struct run_locks *locks, struct bytes names)
{
    locks->size = names.size <= sizeof locks->names ? names.size : 0;
    if (locks->size > 0)
        memcpy(locks->names, names.data, locks->size);
}

/* A run waits for its locks once nothing else is before it: no retry delay, no excluded hours, and no other run of its
 * job. */
static enum status read_run_locks(struct state_view *view, const struct id *execution, struct run_locks *ret,
                                  struct error *err)
{
    struct open_run run;
    struct job_marks marks;
    struct job_spec spec;
    ret->size = 0;
    enum status status = state_get_open(view, execution, &run, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    ret->serial = run.serial;
    ret->reason = run.reason;
    ret->is_waiting = run.phase != PHASE_ASSIGNED && run.phase != PHASE_RUNNING;
    if (!ret->is_waiting)
        keep_names(ret, run.extras.locks);
    if (run_shown_reason(&run) == REASON_EXCLUDED_HOURS)
        return STATUS_OK;
    if (!ret->is_waiting || run.phase == PHASE_APPROVAL ||
        (run.phase == PHASE_BACKOFF && run.next_attempt_ms > view->stamp_ms))
        return STATUS_OK;
    status = state_get_marks(view, run.serial, &marks, err);
    if (status != STATUS_OK || (marks.flags & MARKS_HAS_RULES) == 0 ||
        (run.phase == PHASE_WAITING && marks.active > marks.waiting))
        return status;
    status = state_get_spec(view, run.serial, &spec, err);
    if (status == STATUS_OK)
        keep_names(ret, spec.rules.locks);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- all runs --- */

static bool add_uses(struct lock_uses *uses, const struct id *execution, const struct run_locks *locks)
{
    for (const char *name = NULL; (name = texts_next((struct bytes){locks->names, locks->size}, name)) != NULL;) {
        if (!ARRAY_RESERVE(&uses->items, &uses->capacity, uses->count + 1))
            return false;
        struct lock_use *use = &uses->items[uses->count++];
        *use = (struct lock_use){.execution = *execution, .is_waiting = locks->is_waiting};
        memcpy(use->lock, name, strnlen(name, JOB_NAME_MAX));
    }
    return true;
}

static int by_lock(const void *a, const void *b)
{
    const struct lock_use *x = a, *y = b;
    int order = strcmp(x->lock, y->lock);
    return order != 0 ? order : id_compare(&x->execution, &y->execution);
}

enum status lock_uses_read(struct state_view *view, const struct scope *scope, struct lock_uses *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&open_table), err);
    enum status status = STATUS_OK;
    *ret = (struct lock_uses){.items = NULL};
    for (uint32_t i = 0; i < SCAN_ROWS_MAX && status == STATUS_OK && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 0);
        struct run_locks locks;
        status = read_run_locks(view, &execution, &locks, err);
        if (status != STATUS_OK || locks.size == 0 || !scope_has_job(view, locks.serial, scope))
            continue;
        if (!add_uses(ret, &execution, &locks))
            status = error_no_memory(err);
    }
    if (ret->count > 0)
        qsort(ret->items, ret->count, sizeof *ret->items, by_lock);
    return rows_end(&rows, status);
}

uint32_t lock_uses_find(const struct lock_uses *uses, const char *lock)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, uses->count, strcmp(uses->items[at].lock, lock) >= 0);
    return at;
}

/* --- a run that waits --- */

static enum status is_full(struct state_view *view, const char *lock, const struct lock_holders *holders, bool *ret,
                           struct error *err)
{
    struct resource_row row;
    enum status status = state_get_resource(view, RESOURCE_LOCK, lock, &row, err);
    struct bytes capacity = status == STATUS_OK ? json_member_text(row.document, "capacity") : (struct bytes){NULL, 0};
    *ret = holders->count >= (capacity.size > 0 ? strtoul(capacity.data, NULL, 10) : 1); /* a brace or comma follows */
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status write_holders(struct state_view *view, const struct lock_holders *holders, const struct scope *scope,
                                 struct json_writer *w, struct error *err)
{
    struct open_run run;
    char id[ID_TEXT_SIZE];
    enum status status = STATUS_OK;
    json_key(w, "holders");
    json_array_begin(w);
    for (uint32_t i = 0; i < holders->count && status == STATUS_OK; i++) {
        if (!scope_has_run(view, &holders->ids[i], scope) ||
            (status = state_get_open(view, &holders->ids[i], &run, err)) != STATUS_OK)
            continue;
        id_format(EXECUTION_ID_PREFIX, &holders->ids[i], id);
        json_object_begin(w);
        json_member_string(w, "job", run.job_name);
        json_member_string(w, "execution", id);
        json_object_end(w);
    }
    json_array_end(w);
    return status;
}

/* The first lock that is full. If none is, an older run waits for one of them: the first is named. */
static enum status find_obstacle(struct state_view *view, struct bytes names, const char **ret,
                                 struct lock_holders *ret_holders, struct error *err)
{
    for (*ret = NULL; (*ret = texts_next(names, *ret)) != NULL;) {
        bool is_found = false;
        enum status status = lock_holders_read(view, *ret, ret_holders, err);
        if (status == STATUS_OK)
            status = is_full(view, *ret, ret_holders, &is_found, err);
        if (status != STATUS_OK || is_found)
            return status;
    }
    *ret = names.data;
    return lock_holders_read(view, *ret, ret_holders, err);
}

enum status lock_wait_append(struct state_view *view, const struct id *execution, const struct scope *scope,
                             struct buffer *out, struct error *err)
{
    struct lock_holders holders;
    struct run_locks locks;
    const char *lock = NULL;
    enum status status = read_run_locks(view, execution, &locks, err);
    if (status != STATUS_OK || locks.size == 0 || !locks.is_waiting || out->failed != STATUS_OK)
        return status;
    if (locks.reason == REASON_NO_NODE || locks.reason == REASON_CAPACITY || locks.reason == REASON_LATE_ORDER ||
        reason_is_team(locks.reason))
        return STATUS_OK; /* a free lock would not let it start */
    status = find_obstacle(view, (struct bytes){locks.names, locks.size}, &lock, &holders, err);
    if (status != STATUS_OK)
        return status;
    struct json_writer w = json_writer_on(out);
    out->size--; /* the closing brace */
    buffer_append_string(out, ",\"waits_for\":");
    json_object_begin(&w);
    json_member_string(&w, "lock", lock);
    status = write_holders(view, &holders, scope, &w, err);
    json_object_end(&w);
    buffer_append_char(out, '}');
    return status;
}
