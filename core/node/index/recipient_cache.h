/* Cache of the notifiers that choose each enabled job (node/views/recipients.h), so that the overview and plans do not
 * read all jobs.
 *
 * A table never changes, so requests share it between threads. The loop only notes which jobs have changed since. The
 * next request that needs the table reads those jobs, and leaves a new table behind. It reads all jobs if there is no
 * table yet, or if the names or tags of the notifiers have changed. A table has 32 bytes for each job. */
#ifndef CHRONOS_NODE_INDEX_RECIPIENT_CACHE_H
#define CHRONOS_NODE_INDEX_RECIPIENT_CACHE_H

#include "node/views/recipients.h"

struct job_recipients {
    uint64_t serial;
    struct recipient_set choosing;
    uint64_t filter; /* see recipient_filter */
};

/* It lacks the jobs that lists hide, and those that need no notifier. */
struct recipient_table {
    uint32_t references;     /* loop thread */
    uint64_t notifiers_hash; /* of the names and tags that the sets refer to */
    uint64_t edits;          /* it includes so many edits of jobs */
    uint32_t count, capacity;
    struct job_recipients *items; /* ascending by serial */
};

struct recipient_cache {
    struct recipient_table *table; /* NULL: none */
    uint64_t edits;                /* of jobs, since the start */
    uint64_t *edited;              /* the serials of the newest `edited_count` edits */
    uint32_t edited_count, edited_capacity;
    bool is_closed;
};

/* One request's use of the cache. */
struct recipient_lookup {
    struct recipient_cache *cache; /* NULL: it has not begun */
    struct recipient_table *cached, *made;
    uint64_t edits;
    uint64_t *edited; /* since `cached` */
    uint32_t edited_count;
};

/* Loop thread, before the view of the request begins. */
void recipient_lookup_begin(struct recipient_lookup *lookup, struct recipient_cache *cache);
/* Any thread, once. Gives the table for `recipients`, which are from this view. It is valid until the lookup ends. */
must_use enum status recipient_lookup_read(struct recipient_lookup *lookup, struct state_view *view,
                                           const struct recipients *recipients, const struct recipient_table **ret,
                                           struct error *err);
void recipient_lookup_end(struct recipient_lookup *lookup); /* loop thread; accepts a zeroed one */

#endif
