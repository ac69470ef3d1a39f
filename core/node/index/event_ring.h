/* The newest changes of jobs and runs, for listeners of GET /events. Every node derives the same events with the same
 * positions from the changes of the state. Loop thread.
 *
 * An event keeps the row that it came from, and becomes text when the first listener needs it, so a node without
 * listeners only copies rows. */
#ifndef CHRONOS_NODE_INDEX_EVENT_RING_H
#define CHRONOS_NODE_INDEX_EVENT_RING_H

#include "lib/auth/caller.h"
#include "lib/base/buffer.h"
#include "lib/base/map.h"
#include "state/state.h"

enum event_topic {
    TOPIC_JOB = 1,
    TOPIC_RUN = 2,
    TOPIC_CLUSTER = 4,
    TOPIC_ALL = 7,
    TOPIC_HOST = 8, /* this one and the next: only on request */
    TOPIC_ROUND = 16
};

/* Index of a log entry, and the number of the event within it, from 1. */
struct event_position {
    uint64_t index;
    uint32_t number;
};
enum { EVENT_NUMBER_LAST = UINT32_MAX }; /* behind all events of the entry */
int event_position_compare(struct event_position a, struct event_position b);
/* "812-3", or "812" for EVENT_NUMBER_LAST, followed by `suffix`. */
bool event_position_parse(struct bytes text, const char *suffix, struct event_position *ret);

struct event {
    struct event_position position;
    enum event_topic topic;
    enum state_change_kind kind;
    bool is_new; /* JOB: created */
    enum run_status status;
    enum reason reason;
    uint64_t serial;        /* of the job */
    struct id subject;      /* the job, run or round */
    struct bytes row, text; /* owned; `data` NULL: none */
};

struct event_ring {
    struct event *events; /* EVENTS_KEPT_MAX, allocated with the first event */
    uint64_t first, next; /* count up; event n is at n % EVENTS_KEPT_MAX */
    size_t bytes;         /* of rows and texts */
    struct map deleted;   /* serial -> event that has the row of a deleted job */
    struct event_position newest;
    struct event_position lost; /* events up to here are gone */
    uint64_t written;           /* texts made so far */
    /* The end of each id. A restored cluster uses the positions of its origin again, so it has "@" and the time of the
     * restore; any other has "". */
    char id_suffix[24];
};
void event_ring_init(struct event_ring *ring, uint64_t applied_index);
void event_ring_deinit(struct event_ring *ring);
void event_ring_add(struct event_ring *ring, const struct state_change *change); /* ignores other changes */
/* The state was replaced without a list of changes. */
void event_ring_forget(struct event_ring *ring, uint64_t applied_index);
struct event *event_ring_at(const struct event_ring *ring, uint64_t number); /* first <= number < next */
/* *ret is the first event behind the position, or `next`. False: an event behind it is gone. */
bool event_ring_find(const struct event_ring *ring, struct event_position position, uint64_t *ret);

/* The event as a message of the stream: id and data. Valid until the ring changes. Size 0: no memory. */
struct bytes event_text(struct event_ring *ring, struct event *event, struct state_view *view);
/* Whether the job of the event has this name or id ("": any) and all tags, and is in the scope, as it is now; a deleted
 * one as it was at its end. */
bool event_selects(const struct event_ring *ring, const struct event *event, struct state_view *view, const char *job,
                   struct bytes tags, const struct scope *scope);

#endif
