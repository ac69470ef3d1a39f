/* How many runs were due in each minute, with their results, and how many will be due. The first request reads the
 * history; from then on the node counts in memory. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_TIMELINE_H
#define CHRONOS_NODE_INDEX_TIMELINE_H

#include "node/index/minutes.h"
#include "state/state.h"

enum { TIMELINE_DAYS = 7, TIMELINE_BUCKETS_MAX = 1000 };

struct ended {
    uint64_t index; /* of the log entry */
    int64_t due_time_ms, last_ms;
    enum minute_count what;
    uint32_t count;
};

/* Counts of the minutes from TIMELINE_DAYS ago to as many days ahead. */
struct timeline {
    struct minutes *past;              /* NULL: not read yet */
    struct minutes *due;               /* NULL: not computed yet */
    uint64_t past_index;               /* `past` has what ended up to this log entry, and the changes since */
    int64_t due_from_ms, due_until_ms; /* the times that `due` has */
    uint64_t due_edits;                /* of jobs and resources, at that time */
    uint64_t resource_edits;           /* of calendars and pauses */
    uint32_t reading;                  /* requests that read the history at present */
    uint64_t generation;               /* of the state: counts up when it is replaced */
    struct ended *ended;               /* what has ended since the first of them began */
    uint32_t ended_count, ended_capacity;
    bool is_ended_lost; /* there was no memory for it */
};

/* Any thread. False: the timeline does not count a run with this status. */
bool timeline_count_of(enum run_status status, enum minute_count *ret);
bool timeline_is_missed(enum reason reason); /* of a due time that got no run */

#endif
