/* Shared by the routes of calls. */
#ifndef CHRONOS_NODE_API_CALLS_CALLS_INTERNAL_H
#define CHRONOS_NODE_API_CALLS_CALLS_INTERNAL_H

#include "node/api/request/change.h"
#include "state/calls/calls.h"

struct called {
    struct id id;
    uint64_t serial;
    bool has_calls;
    bool starts_rounds; /* calls.dependents: its calls leave open runs, without waiting for them */
    char name[JOB_NAME_TEXT_SIZE];
};
/* The job in the path. NOT_FOUND with a message. */
must_use enum status called_find(const struct change *change, struct state_view *view, struct called *ret,
                                 struct job_spec *ret_spec, struct error *err);
/* The same for a read, with a view of its own. */
must_use enum status called_read(const struct api *api, const struct route_match *match, struct called *ret,
                                 struct error *err);

/* Copies a key or a group of at most `max` bytes. INVALID says what they consist of. */
must_use enum status call_name_read(struct bytes text, size_t max, const char *field, char *ret, struct error *err);
must_use enum status call_name_of_json(const cJSON *text, size_t max, const char *field, char *ret, struct error *err);
/* `details`, a JSON object, is the `after` of the audit entry. */
void calls_audit(struct change *change, const struct called *job, struct bytes details);

#endif
