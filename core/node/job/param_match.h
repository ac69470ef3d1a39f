/* Selects runs by their parameters, in lists and in the search: NAME=VALUE, or a VALUE that any parameter has. Pure. */
#ifndef CHRONOS_NODE_JOB_PARAM_MATCH_H
#define CHRONOS_NODE_JOB_PARAM_MATCH_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { PARAM_QUERY_MAX = 8, PARAM_QUERY_TEXT_SIZE = 1024 };

struct param_query {
    uint32_t count;
    char texts[PARAM_QUERY_MAX][PARAM_QUERY_TEXT_SIZE];
};

/* Whether the run has all values of the query. `run` is its JSON as the caller may see it, so that a filter reveals no
 * private parameter. */
must_use enum status param_query_match(const struct param_query *query, struct bytes run, bool *ret, struct error *err);

#endif
