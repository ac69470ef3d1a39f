/* What attempts need of one version of a job. Dispatchers read it while they have a reference; it never changes. */
#ifndef CHRONOS_EXEC_ATTEMPT_JOB_H
#define CHRONOS_EXEC_ATTEMPT_JOB_H

#include "lib/base/json.h"
#include "state/rows/record.h"

struct params;

struct job {
    struct {
        uint64_t serial, version;
    } key;
    cJSON *document;                        /* has `config`, and perhaps more */
    const cJSON *config;                    /* NULL: none */
    const cJSON *tags;                      /* NULL: none */
    const char *name;                       /* of this version; NULL in a trial */
    struct buffer variables;                /* names, see variables_find */
    struct params *params;                  /* the declared ones; NULL: none */
    struct buffer outputs, skip_exit_codes; /* as in struct run_values */
    struct buffer expect;                   /* likewise */
    bool is_guarded, observes_guards;       /* likewise */
    struct buffer accepted_warnings;        /* likewise */
    bool gathers;                           /* the field `gather` */
    bool has_references;                    /* to parameters or outputs, live or not */
    /* On a host: an object with the names in config.env that come from the login session. Borrowed; NULL: none. */
    const cJSON *session_variables;
    char timezone[ZONE_TEXT_SIZE];
    bool is_step;         /* it has parents and no schedule */
    bool is_of_jobs_file; /* see exec/attempt/jobs_file/ */
    char executor[EXECUTOR_TEXT_SIZE];
    int64_t timeout_ms; /* 0: none */
    uint32_t max_attempts;
    bool outlives_lease; /* on_lease_loss: its runs continue if the node loses its lease */

    uint32_t references;
    size_t text_bytes;
    struct job *newer, *older; /* ordered by last use */
};

void job_unref(struct job *job); /* accepts NULL */

#endif
