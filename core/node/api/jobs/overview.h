/* What ?overview=true adds to jobs: their newest runs, their usual duration, the schedule in words, and whether they
 * need attention; and to a list of jobs their pipelines, the numbers by state and all tags. */
#ifndef CHRONOS_NODE_API_JOBS_OVERVIEW_H
#define CHRONOS_NODE_API_JOBS_OVERVIEW_H

#include "lib/schedule/schedule.h"
#include "node/api/request/context.h"
#include "node/index/attention_scan.h"
#include "node/views/rounds/pipelines.h"

/* Appends the members of one job to an open object, each after a comma. `schedule` NULL: this node cannot read it. Any
 * thread. */
must_use enum status job_overview_append(const struct attention_reader *reader, struct state_view *view,
                                         uint64_t serial, const struct schedule *schedule, struct buffer *out,
                                         struct error *err);

struct list_overview {
    struct attention_scan scan;
    struct zone_loader loader;
    struct zone_table *zones;
    struct pipelines pipelines;
    struct buffer tags; /* JSON */
    bool reads_tags;    /* otherwise they are known, or not needed */
    uint64_t edits;     /* of the index of jobs */
    uint64_t tags_took_ns;
};
/* Loop thread, for the caller of the request. NULL: no memory. */
struct list_overview *list_overview_new(struct api *api, bool has_tags);
void list_overview_free(struct list_overview *overview); /* accepts NULL */
/* Any thread: call it before the others. */
must_use enum status list_overview_read(struct list_overview *overview, struct state_view *view, struct error *err);
must_use enum status list_overview_append(struct list_overview *overview, struct state_view *view, uint64_t serial,
                                          struct buffer *out, struct error *err);
/* Loop thread: appends the members of the list, each after a comma. */
void list_overview_finish(struct list_overview *overview, struct api *api, struct buffer *out);

#endif
