/* Shared by the routes of calls. */
#ifndef CHRONOS_NODE_API_CALLS_CALLS_INTERNAL_H
#define CHRONOS_NODE_API_CALLS_CALLS_INTERNAL_H

#include "node/api/request/operation.h"
#include "state/calls/calls.h"

struct called {
    struct id id;
    uint64_t serial;
    bool has_calls;
    char name[JOB_NAME_TEXT_SIZE];
};
/* The job in the path. `ret_spec` is borrowed from the view. NOT_FOUND with a message. */
must_use enum status called_find(const struct api *api, struct state_view *view, const struct route_match *match,
                                 struct called *ret, struct job_spec *ret_spec, struct error *err);
/* The same with a view of its own. */
must_use enum status called_read(const struct api *api, const struct route_match *match, struct called *ret,
                                 struct error *err);

/* Copies a key or a group of at most `max` bytes. INVALID says what they consist of. */
must_use enum status call_name_read(struct bytes text, size_t max, const char *field, char *ret, struct error *err);
must_use enum status call_name_of_json(const cJSON *text, size_t max, const char *field, char *ret, struct error *err);
/* A JSON object; an empty body counts as one. */
must_use enum status calls_parse_body(const struct http_request *request, cJSON **ret, struct error *err);
must_use enum status calls_check_members(const cJSON *object, const char *const *known, struct error *err);

/* Proposes the command, or refuses and ends the operation. `action` NULL: no row in the audit log; otherwise
 * `details`, a JSON object, is its `after`. */
void calls_propose_change(struct operation *operation, const struct called *job, const struct buffer *command,
                          const char *action, struct bytes details);

#endif
