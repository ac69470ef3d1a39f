#include "node/views/lock_users.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "model/scope.h"
#include "lib/base/text/json_slice.h"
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

struct use_search {
    struct state_view *view;
    const struct scope *scope;
    struct lock_uses *uses;
    uint32_t left; /* rows that the search for waiters may still read */
    struct error *err;
};

static enum status add_use(struct use_search *search, const char *lock, const struct id *execution, bool is_waiting)
{
    struct lock_uses *uses = search->uses;
    if (!ARRAY_RESERVE(&uses->items, &uses->capacity, uses->count + 1))
        return error_no_memory(search->err);

    struct lock_use *use = &uses->items[uses->count++];
    *use = (struct lock_use){.execution = *execution, .is_waiting = is_waiting};
    memcpy(use->lock, lock, strnlen(lock, JOB_NAME_MAX));
    return STATUS_OK;
}

static enum status add_holder(struct use_search *search, const char *lock, const struct id *execution)
{
    struct run_locks locks;
    TRY(read_run_locks(search->view, execution, &locks, search->err));
    if (locks.size == 0 || locks.is_waiting || !scope_has_job(search->view, locks.serial, search->scope))
        return STATUS_OK;
    return add_use(search, lock, execution, false);
}

static enum status add_holders(struct use_search *search)
{
    struct rows rows = rows_of(search->view, KEY(&holders_table), search->err);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < SCAN_ROWS_MAX && status == STATUS_OK && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        status = add_holder(search, key_text(&rows.key, 0), &execution);
    }
    return rows_end(&rows, status);
}

static enum status add_waiter(struct use_search *search, const struct id *execution)
{
    struct run_locks locks;
    TRY(read_run_locks(search->view, execution, &locks, search->err));
    if (locks.size == 0 || !locks.is_waiting)
        return STATUS_OK;

    for (const char *name = NULL; (name = texts_next((struct bytes){locks.names, locks.size}, name)) != NULL;)
        TRY(add_use(search, name, execution, true));
    return STATUS_OK;
}

static enum status add_waiters_of_job(struct use_search *search, uint64_t serial)
{
    struct job_spec spec;
    const enum status found = state_get_spec(search->view, serial, &spec, search->err);
    if (found != STATUS_OK || spec.rules.locks.size == 0 || !scope_has_job(search->view, serial, search->scope)) {
        search->left--;
        return or_absent(found);
    }

    struct rows rows = rows_of(search->view, KEY(&open_by_job_table, serial), search->err);
    enum status status = STATUS_OK;
    for (; search->left > 0 && status == STATUS_OK && rows_next_key(&rows); search->left--) {
        const struct id execution = key_id(&rows.key, 1);
        status = add_waiter(search, &execution);
    }
    return rows_end(&rows, status);
}

/* Visits each job that has open runs. The runs of a job without locks cost nothing. */
static enum status add_waiters(struct use_search *search)
{
    for (uint64_t serial = 0; search->left > 0; serial++) {
        struct rows rows =
            rows_from(search->view, KEY(&open_by_job_table), KEY(&open_by_job_table, serial), search->err);
        const enum status status = rows_first_key(&rows);
        if (status)
            return or_absent(status);

        serial = key_number(&rows.key, 0);
        TRY(add_waiters_of_job(search, serial));
    }
    return STATUS_OK;
}

static int by_lock(const void *a, const void *b)
{
    const struct lock_use *x = a, *y = b;
    int order = strcmp(x->lock, y->lock);
    return order != 0 ? order : id_compare(&x->execution, &y->execution);
}

enum status lock_uses_read(struct state_view *view, const struct scope *scope, struct lock_uses *ret, struct error *err)
{
    struct use_search search = {.view = view, .scope = scope, .uses = ret, .left = SCAN_ROWS_MAX, .err = err};
    *ret = (struct lock_uses){.items = NULL};
    TRY(add_holders(&search));
    TRY(add_waiters(&search));

    if (ret->count > 0)
        qsort(ret->items, ret->count, sizeof *ret->items, by_lock);
    return STATUS_OK;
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
