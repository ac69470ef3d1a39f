/* Sends the jobs of a large file many at a time, with POST /jobs:import. A batch only does the plain cases. The caller
 * sends each item without a result alone (send.h), which also reports why it fails. */
#ifndef CHRONOS_CTL_MANIFEST_BATCH_H
#define CHRONOS_CTL_MANIFEST_BATCH_H

#include "ctl/client/invocation.h"
#include "ctl/manifest/manifest.h"

enum {
    BATCH_ITEMS_MIN = 100, /* smaller files use no batches */
    BATCH_JOBS_MAX = 2000,
    BATCH_BYTES_MAX = 512 * 1024, /* half of the default of server.http.max_body_bytes; a larger job goes alone */
};

enum batch_outcome { BATCH_NONE, BATCH_CREATED, BATCH_REPLACED, BATCH_UNCHANGED, BATCH_SKIPPED };
struct batch_result {
    enum batch_outcome outcome;
    bool is_unknown; /* NONE: the response was lost, so the server may have stored the job */
    cJSON *line;     /* of the response; NULL for NONE */
};

struct batch_options {
    const char *on_conflict; /* "fail", "skip" or "replace" */
    bool dry_run;
    bool is_restored; /* see struct item_request */
    bool shows_jobs;  /* each line has the member `job`; otherwise only those of jobs with `ping` are sure to */
    const char *const *members; /* the only ones of `job` that the caller reads, up to a NULL; NULL: all */
    bool (*wants)(const void *arg, size_t at); /* false: leave the item out. NULL: all jobs */
    const void *arg;
};

struct batch;
/* NULL: the file is small, or there is no memory. The other functions accept NULL. Borrows all arguments. */
struct batch *batch_new(struct invocation *invocation, const struct manifest *manifest,
                        const struct batch_options *options);
void batch_free(struct batch *batch);
/* The result of item `at`, which ascends from call to call. If the item was in no batch yet, this sends it with the
 * jobs that follow. The line is borrowed until the next call. */
struct batch_result batch_take(struct batch *batch, size_t at);
/* Whether batch_take has the item's result without a request. */
bool batch_has(const struct batch *batch, size_t at);

#endif
