/* The current version of a job, which a change starts from. */
#ifndef CHRONOS_NODE_API_JOBS_CURRENT_H
#define CHRONOS_NODE_API_JOBS_CURRENT_H

#include "node/api/request/context.h"

struct job_current {
    struct state_view view;
    struct id id;
    struct job_row row;
    struct job_spec spec;
    struct buffer depends; /* jobs that it depends on, as in struct job_document */
    cJSON *document;
};

/* `reference`: id or name. NOT_FOUND. After an error there is nothing to close. */
must_use enum status job_current_read(const struct state *state, struct bytes reference, struct job_current *ret,
                                      struct error *err);
void job_current_deinit(struct job_current *present);

#endif
