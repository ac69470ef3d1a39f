/* Filters that several lists share: statuses of runs, and tags of jobs. */
#ifndef CHRONOS_NODE_API_REQUEST_LIST_FILTERS_H
#define CHRONOS_NODE_API_REQUEST_LIST_FILTERS_H

#include "lib/http/http.h"
#include "state/state.h"

/* A set of statuses has the bit 1 << status for each one. */
enum {
    STATUSES_ALL = (1 << RUN_STATUS_COUNT) - 1,
    STATUSES_OPEN = 1 << RUN_PENDING | 1 << RUN_RUNNING,
    STATUSES_FAILURE = 1 << RUN_FAILED | 1 << RUN_TIMEOUT | 1 << RUN_LOST,
};

/* Reads "failed,timeout". *ret is 0 if the parameter is absent or empty. MALFORMED names the `allowed` statuses. */
must_use enum status query_statuses(const struct http_request *request, const char *name, uint32_t allowed,
                                    uint32_t *ret, struct error *err);

enum { QUERY_TAGS_BYTES = 4096 };

struct query_tags {
    size_t size;
    char texts[QUERY_TAGS_BYTES]; /* "key=value", each with its NUL */
};
/* Reads all parameters tag.KEY=VALUE. MALFORMED: they do not fit. */
must_use enum status query_tags_read(const struct http_request *request, struct query_tags *ret, struct error *err);
/* Whether the job has all of the tags. A deleted job has none. */
bool query_tags_select(const struct query_tags *tags, struct state_view *view, uint64_t serial);

#endif
