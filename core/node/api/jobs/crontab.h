/* POST /crontabs:convert: the jobs of a pasted crontab. It stores and logs nothing. Any thread. */
#ifndef CHRONOS_NODE_API_JOBS_CRONTAB_H
#define CHRONOS_NODE_API_JOBS_CRONTAB_H

#include "node/api/jobs/jobs.h"

/* Appends the response to the request with this body. */
must_use enum status crontab_convert_request(const struct api *api, const struct caller *caller, int64_t now_ms,
                                             struct bytes body, struct state_view *view, struct buffer *out,
                                             struct error *err);

#endif
