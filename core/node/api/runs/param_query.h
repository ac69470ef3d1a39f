/* The query parameter `param` of the lists of runs and of the search. */
#ifndef CHRONOS_NODE_API_RUNS_PARAM_QUERY_H
#define CHRONOS_NODE_API_RUNS_PARAM_QUERY_H

#include "lib/http/http.h"
#include "node/job/param_match.h"

/* Call query_check first, which refuses long values. MALFORMED: the request has too many. */
must_use enum status param_query_read(const struct http_request *request, struct param_query *ret, struct error *err);

#endif
