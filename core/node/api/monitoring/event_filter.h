/* Selects the events for a listener of GET /events, by its query and its caller's scope. */
#ifndef CHRONOS_NODE_API_MONITORING_EVENT_FILTER_H
#define CHRONOS_NODE_API_MONITORING_EVENT_FILTER_H

#include "lib/http/http.h"
#include "node/index/event_ring.h"

struct event_filter {
    unsigned topics;            /* enum event_topic */
    char job[JOB_NAME_MAX + 1]; /* name or id; "": any */
    struct buffer tags;         /* texts "key=value"; owned */
    int64_t every_ms;           /* 0: each event; otherwise one message for each topic and interval */
    struct scope scope;         /* of the caller */
};
/* Leaves the scope at all jobs. After an error there is nothing to free. */
must_use enum status event_filter_parse(const struct http_request *request, struct event_filter *ret,
                                        struct error *err);
void event_filter_deinit(struct event_filter *filter);
bool event_filter_equals(const struct event_filter *a, const struct event_filter *b);

#endif
