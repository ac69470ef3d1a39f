/* The data that a replay takes from the original run. */
#ifndef CHRONOS_NODE_API_JOBS_REPLAY_H
#define CHRONOS_NODE_API_JOBS_REPLAY_H

#include "node/api/request/context.h"

struct job_replay {
    struct id run;
    struct id round;            /* of the run */
    struct trigger_cause cause; /* version, executor and scheduled time of the run */
    struct id call;             /* whose idempotency key the run had; zero: none */
    struct id job;
    uint64_t serial;
    enum placement placement; /* of the job today */
    bool is_on_all_hosts;     /* likewise */
    char job_name[JOB_NAME_TEXT_SIZE], node[NODE_TEXT_SIZE];
    cJSON *document, *present;             /* the job as it was, and as it is */
    cJSON *earlier;                        /* the version of a run with overrides; NULL: it is deleted */
    uint32_t present_version, old_version; /* the second: of the run */
    bool has_succeeded;
    struct buffer params;     /* of the run; `cause` borrows them */
    struct buffer only_hosts; /* likewise */
};
/* Writes the run's own config into `overrides`. `uses_present`: the job's present version replaces that of the run.
 * CONFLICT: it cannot be repeated; NOT_FOUND. Both have a message. */
must_use enum status job_replay_read(struct state_view *view, const struct id *run, bool uses_present,
                                     struct buffer *overrides, struct job_replay *ret, struct error *err);
/* Limits the replay to the hosts that failed in the run. CONFLICT with a message. */
must_use enum status job_replay_keep_failed(struct state_view *view, const struct id *run, struct job_replay *replay,
                                            struct error *err);
/* CONFLICT with a message: the run did not succeed, and its step has succeeded since or is being repeated.
 * *ret_is_resumed: its round has had a resume. */
must_use enum status job_replay_check_repair(struct state_view *view, const struct job_replay *replay,
                                             bool *ret_is_resumed, struct error *err);
void job_replay_deinit(struct job_replay *replay);
/* Appends an object with what would run. Its secrets are not masked. */
void job_replay_preview(const struct job_replay *replay, struct bytes overrides, struct buffer *out);

#endif
