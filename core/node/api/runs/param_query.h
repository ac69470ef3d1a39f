/* The query parameter `param` of the lists of runs: NAME=VALUE, or a VALUE that any parameter has. */
#ifndef CHRONOS_NODE_API_RUNS_PARAM_QUERY_H
#define CHRONOS_NODE_API_RUNS_PARAM_QUERY_H

#include "lib/http/http.h"

enum { PARAM_QUERY_MAX = 8, PARAM_QUERY_TEXT_SIZE = 1024 };

struct param_query {
    uint32_t count;
    char texts[PARAM_QUERY_MAX][PARAM_QUERY_TEXT_SIZE];
};

/* Call query_check first, which refuses long values. MALFORMED: the request has too many. */
must_use enum status param_query_read(const struct http_request *request, struct param_query *ret, struct error *err);

/* Whether the run has all values of the query. `run` is its JSON as the caller may see it, so that a filter reveals no
 * private parameter. */
must_use enum status param_query_match(const struct param_query *query, struct bytes run, bool *ret, struct error *err);

#endif
