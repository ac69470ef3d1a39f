/* All stored pauses in memory, found by the names of their jobs. The work for one job does not grow with the names in
 * the pauses of others. Loop thread, unless noted. */
#ifndef CHRONOS_STATE_SCHEDULER_PAUSE_TABLE_H
#define CHRONOS_STATE_SCHEDULER_PAUSE_TABLE_H

#include "state/jobs/selection.h"
#include "state/resources/pause.h"

/* Ordered by `from_ms`, then by id. */
struct pause_list {
    struct pause **items;
    uint32_t count, capacity;
};

/* A name that pauses list. */
struct paused_name {
    struct pause_list pauses;
    char text[];
};

struct pause {
    int64_t from_ms, until_ms; /* INT64_MAX: it has no end */
    uint64_t tag_bits;         /* Bloom filter of `tags` and those of the owner */
    uint64_t filter;           /* the same number: the same `tags` and the same scope of the owner */
    bool is_of_all;
    bool is_named;  /* it holds only jobs of `names` */
    bool in_flight; /* its deletion */
    uint32_t name_count;
    struct paused_name **names;
    cJSON *tags; /* NULL: none */
    struct pause_owner owner;
    char id[];
};
bool pause_is_in_force(const struct pause *pause, int64_t at_ms);

struct pause_table;
struct pause_table *pause_table_new(void); /* NULL: out of memory */
/* Any thread. Both accept NULL. */
struct pause_table *pause_table_ref(struct pause_table *table);
void pause_table_unref(struct pause_table *table);

/* Adds or replaces a pause. NO_MEMORY may leave it out. */
must_use enum status pause_table_put(struct pause_table *table, const char *id, const struct resource_row *row);
void pause_table_remove(struct pause_table *table, const char *id);
/* In all pauses. An empty `name` removes it from them. */
must_use enum status pause_table_rename(struct pause_table *table, struct bytes before, struct bytes name);
struct pause *pause_table_get(const struct pause_table *table, const char *id); /* NULL: there is none */

/* These take NULL for an empty table. */
const struct pause_list *pause_table_list(const struct pause_table *table);
/* False: from this time on, the name and tags of a job make no difference. */
bool pause_table_chooses(const struct pause_table *table, int64_t from_ms);

/* Any thread. Finds the pause in force that began last among those of the job. `ret` may be NULL. */
struct pause_found {
    char id[ID_TEXT_SIZE];
    int64_t from_ms;
    bool is_of_all;
};
bool pause_table_find(struct pause_table *table, const struct job_label *job, int64_t at_ms, struct pause_found *ret);

/* Any thread. If each pause in force has a list of jobs, appends the names of all lists of the table to `out`, each
 * once and with a NUL. False: a pause in force may hold any job. */
bool pause_table_append_names(struct pause_table *table, int64_t at_ms, struct buffer *out);

/* Iterates over the spans of time in which a job is paused. Pauses that overlap or touch form one span. The table must
 * not change meanwhile. */
struct pause_sweep {
    int64_t from_ms, until_ms; /* the present span */
    /* private */
    struct job_label job;
    uint64_t tag_bits, filter;
    bool is_chosen; /* by `filter` */
    const struct pause_list *lists[2];
    uint32_t at[2];
};
/* Takes the label. `table` may be NULL. */
void pause_sweep_begin(struct pause_sweep *sweep, const struct pause_table *table, const struct job_label *job);
/* Moves to the first span that ends after `at_ms`, which must not go back. False: there is none. */
bool pause_sweep_to(struct pause_sweep *sweep, int64_t at_ms);
/* Whether a pause that names the job is in force at this time. */
bool pause_sweep_is_named(struct pause_sweep *sweep, int64_t at_ms);
void pause_sweep_end(struct pause_sweep *sweep);

#endif
