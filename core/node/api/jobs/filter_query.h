/* Reads the filter of a list or an export of jobs from the query. */
#ifndef CHRONOS_NODE_API_JOBS_FILTER_QUERY_H
#define CHRONOS_NODE_API_JOBS_FILTER_QUERY_H

#include "lib/http/http.h"
#include "node/index/job_filter.h"

/* The parameters of the filter, for query_check. */
#define JOB_FILTER_PARAMETERS "enabled", "watched", "name", "executor", "q", "tag.", "last_status", "node", "source"
/* Sets all but the scope. MALFORMED. */
must_use enum status job_filter_parse(const struct http_request *request, struct job_filter *ret, struct error *err);

#endif
