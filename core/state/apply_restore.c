/* RESTORE: ends everything that was running in the old cluster, so that the new one does not continue it. */
#include <string.h>

#include "state/rounds_internal.h"

static enum status end_run(struct apply *a, struct bytes key)
{
    struct id execution;
    struct open_run run;
    struct job_marks marks;
    if (key.size != sizeof execution.bytes)
        return error_set(a->err, STATUS_CORRUPT, "a key of open has %zu bytes instead of %zu", key.size,
                         sizeof execution.bytes);
    memcpy(execution.bytes, key.data, key.size);
    enum status status = load_open(a, &execution, &run);
    if (status == STATUS_NOT_FOUND)
        return STATUS_OK; /* the failure of an earlier run has disabled its job */
    if (!status)
        status = need_marks(a, run.serial, &marks);
    if (status)
        return status;
    struct run_end end = plain_end(a, RUN_LOST, REASON_RESTORED);
    status = finish_run(a, &run, true, &marks, &end);
    return status ? status : store_marks(a, run.serial, &marks);
}

static enum status set_mark(struct apply *a, struct bytes key)
{
    struct job_marks marks;
    if (key.size != SERIAL_KEY_SIZE)
        return error_set(a->err, STATUS_CORRUPT, "a key of marks has %zu bytes instead of %d", key.size,
                         SERIAL_KEY_SIZE);
    uint64_t serial = load_be64(key.data);
    enum status status = need_marks(a, serial, &marks);
    if (status || marks.mark_ms >= a->now_ms)
        return status;
    marks.mark_ms = a->now_ms;
    return store_marks(a, serial, &marks);
}

static enum status forget_node(struct apply *a, struct bytes key)
{
    return apply_delete(a, STATE_NODES, key);
}

static enum status note_origin(struct apply *a, const struct restore *restore)
{
    uint8_t row[META_RESTORED_SIZE];
    memcpy(row, restore->cluster.bytes, ID_SIZE);
    memcpy(row + ID_SIZE, restore->digest, RESTORE_DIGEST_SIZE);
    return apply_put(a, STATE_META, (struct bytes){meta_restored, strlen(meta_restored)},
                     (struct bytes){row, sizeof row});
}

/* The steps of a round end one by one, so their events stay. Messages are owed again. */
static enum status forget_event(struct apply *a, struct bytes bytes)
{
    struct event_key key = {{0}};
    struct event_row event;
    memcpy(key.bytes, bytes.data, bytes.size < sizeof key.bytes ? bytes.size : sizeof key.bytes);
    enum status status = load_event(a, &key, &event);
    return status || !id_is_zero(&event.round) ? status : apply_delete(a, STATE_EVENTS, bytes);
}

/* What belonged to runs that have just ended. */
static enum status forget_open_work(struct apply *a)
{
    const struct bytes all = {NULL, 0};
    enum status status = apply_delete_range(a, STATE_HOLDERS, all, all);
    if (!status)
        status = apply_delete_range(a, STATE_BACKFILLS, all, all);
    if (!status)
        status = apply_each_key(a, STATE_EVENTS, forget_event);
    return status ? status : rounds_restore(a);
}

enum status apply_restore(struct apply *a)
{
    struct restore restore = take_restore(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = apply_each_key(a, STATE_OPEN, end_run);
    if (!status && !restore.keep_marks)
        status = apply_each_key(a, STATE_MARKS, set_mark);
    if (!status && !restore.keep_marks)
        status = forget_clock(a);
    if (!status)
        status = apply_each_key(a, STATE_NODES, forget_node);
    if (!status)
        status = forget_open_work(a);
    if (!status)
        status = idempotency_forget(a); /* a request to the old cluster may be repeated to the new one */
    return status ? status : note_origin(a, &restore);
}
