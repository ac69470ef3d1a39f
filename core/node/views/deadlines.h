/* Deadlines and expected ends as the API shows them. Those of jobs outside the scope are left out. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_DEADLINES_H
#define CHRONOS_NODE_VIEWS_DEADLINES_H

#include "lib/auth/caller.h"
#include "lib/base/json.h"
#include "state/deadlines/outlook.h"

struct shown_deadline {
    struct deadline_key key;
    enum deadline_state state;                   /* VOID: there is none */
    int64_t due_ms, at_ms, expected_ms, done_ms; /* the last two: 0 if unknown */
    bool has_round;                              /* false: the due time had no run */
    uint64_t culprit;                            /* see struct outlook */
    const char *cause;                           /* see outlook_cause */
    bool is_problem;                             /* in deadline_alarms: the list of problems has it for this scope */
};

/* For one view. Its `outlook.err` gets the errors. */
struct deadline_reader {
    struct outlook_reader outlook;
    const struct scope *scope;
    bool has_any;               /* the state has deadlines */
    struct shown_deadline last; /* the runs of a round follow each other in lists */
};
void deadline_reader_init(struct deadline_reader *r, struct state_view *view, const struct scope *scope, int64_t now_ms,
                          struct error *err);

/* Adds `expected_at` and `deadline` to the JSON of a run at the end of `out`. */
must_use enum status deadline_append_to_run(struct deadline_reader *r, const struct id *execution, struct buffer *out);
/* Write these members of a round, and `deadline` of one of its steps. */
must_use enum status deadline_write_of_round(struct deadline_reader *r, const struct id *round, bool is_open,
                                             struct json_writer *w);
must_use enum status deadline_write_of_step(struct deadline_reader *r, const struct deadline_key *key,
                                            struct json_writer *w);

/* The deadlines that are at risk or missed, one for a job and its values, among the first DEADLINE_ALARMS_READ_MAX that
 * were reported. */
enum { DEADLINES_LISTED = 50, DEADLINE_ALARMS_READ_MAX = 10000 };
struct deadline_alarms {
    uint32_t at_risk, missed;
    uint32_t count;
    struct shown_deadline items[DEADLINES_LISTED]; /* missed ones first, then the earliest */
};
must_use enum status deadline_alarms_read(struct deadline_reader *r, struct deadline_alarms *ret);
/* Writes "load has failed", and returns `out`. It names only a job in the scope. NULL: the cause is unknown. */
const char *deadline_describe_cause(struct deadline_reader *r, const struct shown_deadline *shown,
                                    char out[ERROR_TEXT_SIZE]);

#endif
