/* Old versions of a job, as the state keeps them. */
#ifndef CHRONOS_NODE_JOB_VERSION_H
#define CHRONOS_NODE_JOB_VERSION_H

#include "lib/base/json.h"
#include "state/state.h"

/* The number in a path. NOT_FOUND: it has no number. */
must_use enum status job_version_parse(struct bytes text, uint32_t *ret, struct error *err);
/* NOT_FOUND, with a message, for a version that is not kept. */
must_use enum status job_version_get(struct state_view *view, const struct id *job, uint32_t version,
                                     struct job_row *ret, struct error *err);
/* Parses the document of a version, which may be the present one. NOT_FOUND: retention has deleted it. */
must_use enum status job_version_read(struct state_view *view, uint64_t serial, uint32_t version, cJSON **ret,
                                      struct error *err);

#endif
