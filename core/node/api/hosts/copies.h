/* What other requests say about the copies of autonomous jobs. Loop thread, unless noted. */
#ifndef CHRONOS_NODE_API_HOSTS_COPIES_H
#define CHRONOS_NODE_API_HOSTS_COPIES_H

#include "node/api/request/context.h"
#include "model/document.h"

/* What decides whether the copies of one job lag. */
struct copy_basis {
    struct job_copies all;
    uint64_t stamp; /* 0: the job is deleted or unknown */
};
must_use enum status copy_basis_read(const struct api *api, struct state_view *view, const struct id *job,
                                     struct copy_basis *ret, struct error *err);
const struct host_entry *copy_host(const struct api *api, const struct copy_entry *copy); /* NULL: it is removed */
/* Dropping as soon as the job is deleted or released; apply changes the rows later, in steps. */
enum copy_stage copy_shown_stage(const struct copy_basis *basis, const struct copy_entry *copy);
bool copy_lags(const struct copy_basis *basis, const struct copy_entry *copy, const struct host_entry *host);

struct copy_counts {
    int64_t stages[COPY_STAGE_COUNT];
    int64_t all, lagging, handovers; /* `all` is without the dropped ones */
};
/* Of all jobs. After a change of many jobs, `lagging` can be that of an earlier call for some of them. */
void copies_count(const struct api *api, struct copy_counts *ret);
/* Appends `,"copies":{...}` if there are any, and the scope has all jobs. */
void copies_append_counts(const struct api *api, const struct scope *scope, struct buffer *out);
/* Appends `,"copies":{...}` and `,"handover":{...}` of a job, where they apply. */
must_use enum status copies_append_of_job(const struct api *api, struct state_view *view, const struct scope *scope,
                                          const struct id *job, bool is_autonomous, struct buffer *out,
                                          struct error *err);

/* Warns if the job has copies on absent hosts, which a change does not reach. */
void copies_warn_of_absent(const struct api *api, const struct scope *scope, const struct id *job,
                           struct warnings *warnings);
/* All warnings for a new job or version. */
void copies_warn_of_job(const struct api *api, const struct scope *scope, const struct id *id,
                        const struct job_spec *spec, bool is_import, struct warnings *warnings);
/* For a new pause with this stored document. */
void copies_warn_of_pause(const struct api *api, struct state_view *view, const struct scope *scope,
                          struct bytes document, struct warnings *warnings);

enum reported_work {
    REPORTED_NOTHING,
    REPORTED_DONE,   /* a host has reported a success, or is absent and has not reported yet */
    REPORTED_UNDONE, /* a host has failed or skipped it, whatever the others have done */
};
/* Sets out[i] to what the hosts say about due_times[i], which ascend. Any thread. */
must_use enum status copies_find_done(struct state_view *view, const struct id *job, uint64_t serial,
                                      const int64_t *due_times, uint32_t count, enum reported_work *out,
                                      struct error *err);

#endif
