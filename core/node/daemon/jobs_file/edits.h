/* A line with an edited command is a new job, so `concurrency` does not keep it from overlapping with the old line.
 * Each node notes which job replaces which before any node applies the file, and holds the runs of the new job. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_EDITS_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_EDITS_H

#include "model/files/items.h"
#include "state/state.h"

struct scheduler;

/* Begins zeroed. */
struct line_edits {
    struct line_edit {
        char job[JOB_NAME_TEXT_SIZE], predecessor[JOB_NAME_TEXT_SIZE];
        struct id logged; /* the last run whose wait is in the log */
    } * items;
    uint32_t count, capacity;
    cJSON *due_times; /* by the name of an edited line: the first time of its old version that is not decided */
};

/* Call it before each plan. `renames` are those of line_names.h. `waiting` is the scheduler if it decides no due time
 * until the plan has ended; otherwise NULL. */
must_use enum status line_edits_find(struct line_edits *edits, struct state_view *view, const struct manifest *manifest,
                                     const cJSON *renames, struct scheduler *waiting, struct error *err);
/* Call it after the plan is applied. */
void line_edits_log_missed(const struct line_edits *edits, const struct state *state);
/* True while any node has an older run of a predecessor. */
bool line_edits_hold(struct line_edits *edits, const struct state *state, const struct open_run *run);
void line_edits_deinit(struct line_edits *edits);

#endif
