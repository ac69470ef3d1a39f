/* One pipeline in the API, apart from what only the loop knows. Any thread but the loop. */
#ifndef CHRONOS_NODE_API_ROUNDS_PIPELINE_H
#define CHRONOS_NODE_API_ROUNDS_PIPELINE_H

#include "node/index/problem_list.h"
#include "node/views/rounds/pipelines.h"
#include "node/views/rounds/round.h"

/* Set the first four members, and zero the others. */
struct pipeline_reader {
    struct round_reader *rounds; /* has the view, the scope, the error and the work so far */
    const struct health_reader *health;
    const struct pipelines *all;
    const struct linked_job *oldest;
    struct problem_list problems; /* from pipeline_read_problems; the worst first */
};
void pipeline_reader_deinit(struct pipeline_reader *p);
must_use enum status pipeline_read_problems(struct pipeline_reader *p);

struct pipeline_form {
    uint32_t steps_max, problems_max;
};
/* After pipeline_read_problems: writes an object without its end. Appends the serials of the visible steps with a
 * schedule to `scheduled`, as uint64_t. */
must_use enum status pipeline_write_open(struct pipeline_reader *p, const char *name, struct pipeline_form form,
                                         struct buffer *out, struct buffer *scheduled);

#endif
