/* Reads the body of a resume. Any thread. */
#ifndef CHRONOS_NODE_API_ROUNDS_RESUME_BODY_H
#define CHRONOS_NODE_API_ROUNDS_RESUME_BODY_H

#include "lib/base/messages/field_errors.h"
#include "node/views/rounds/round.h"

enum { RESUME_FROM_MAX = 1000, RESUME_COMMENT_MAX = 1000 /* bytes */ };

/* Starts zeroed. */
struct resume_body {
    struct resume_request request; /* points into the following members */
    uint64_t from[RESUME_FROM_MAX];
    struct resume_mark marks[RESUME_MARKS_MAX];
    struct buffer outputs[RESUME_MARKS_MAX];
};

/* `json`: an object, or NULL. Jobs must be in the reader's scope. Adds to `errors`. */
void resume_body_read(struct resume_body *body, const cJSON *json, struct round_reader *r, struct field_errors *errors);
/* Marks the lost steps whose node has reported a success later, so that they do not run twice. With `from`, it does
 * nothing, because the caller has chosen the steps. */
must_use enum status resume_body_mark_late_successes(struct resume_body *body, struct round_reader *r);
void resume_body_deinit(struct resume_body *body);

#endif
