#include "node/index/timeline.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "node/index/indexes.h"

enum { ENDED_MAX = 1 << 19 };

static void index_reload(struct indexes *indexes)
{
    struct timeline *timeline = &indexes->timeline;
    minutes_free(timeline->past);
    minutes_free(timeline->due);
    timeline->past = timeline->due = NULL;
    timeline->generation++;
}

static void index_free(struct indexes *indexes)
{
    index_reload(indexes);
    free(indexes->timeline.ended);
}

static void keep_ended(struct timeline *timeline, const struct ended *ended)
{
    if (timeline->ended_count == ENDED_MAX ||
        !ARRAY_RESERVE(&timeline->ended, &timeline->ended_capacity, timeline->ended_count + 1)) {
        timeline->is_ended_lost = true;
        return;
    }
    timeline->ended[timeline->ended_count++] = *ended;
}

bool timeline_count_of(enum run_status status, enum minute_count *ret)
{
    switch (status) {
    case RUN_SUCCESS:
        *ret = MINUTE_SUCCESS;
        return true;
    case RUN_FAILED:
    case RUN_TIMEOUT:
    case RUN_LOST:
        *ret = MINUTE_FAILED;
        return true;
    case RUN_SKIPPED:
        *ret = MINUTE_MISSED;
        return true;
    default:
        return false; /* somebody cancelled it */
    }
}

/* Pauses and calendars leave due times out on purpose. */
bool timeline_is_missed(enum reason reason)
{
    return reason != REASON_PAUSED && reason != REASON_CALENDAR;
}

static bool moves_due_times(struct bytes resource_change)
{
    struct reader r = reader_of(resource_change.data, resource_change.size);
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    return resource_key_read(take_blob(&r), &kind, name) && (kind == RESOURCE_CALENDAR || kind == RESOURCE_PAUSE);
}

static void index_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct timeline *timeline = &indexes->timeline;
    struct ended ended = {
        .index = change->index, .due_time_ms = change->scheduled_ms, .last_ms = change->scheduled_ms, .count = 1};
    (void)slice;
    timeline->resource_edits += change->kind == CHANGE_RESOURCE && moves_due_times(change->row);
    if (change->is_trial || (timeline->past == NULL && timeline->reading == 0))
        return;
    if (change->kind == CHANGE_DROPPED && timeline_is_missed(change->reason)) {
        ended.what = MINUTE_MISSED;
        ended.last_ms = change->completed_ms;
        ended.count = change->count < UINT32_MAX ? (uint32_t)change->count : UINT32_MAX;
    } else if (change->kind != CHANGE_CLOSED || change->trigger == TRIGGER_NOTIFICATION ||
               !timeline_count_of(change->status, &ended.what)) {
        return;
    }
    if (timeline->past != NULL && ended.index > timeline->past_index)
        minutes_spread(timeline->past, ended.due_time_ms, ended.last_ms, ended.what, ended.count);
    if (timeline->reading > 0)
        keep_ended(timeline, &ended);
}

const struct index_ops timeline_ops = {NULL, index_change, index_reload, NULL, index_free};
