/* A correction (feature level 4) is a resume that gives new values of parameters to the steps that it repeats. Until
 * such a step succeeds, it stands for the work with its first values: a failure stays in that problem, and the success
 * closes it. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_CORRECTION_H
#define CHRONOS_STATE_ROUNDS_CORRECTION_H

#include "state/command.h"
#include "state/rounds/inheritance.h"

enum { COMMAND_FIELD_CORRECTION = COMMAND_FIELD_OWN /* of ROUND_RESUME: a row of corrections_table */ };
enum { CORRECTION_COMMENT_MAX = 400 };

/* Numbers are on disk. */
enum step_correction {
    CORRECTION_NONE,
    CORRECTION_OPEN,  /* it has the new values, and stands for the work with its first ones */
    CORRECTION_TAKEN, /* it has the new values, and lacked no work of its own */
};

/* The row of corrections_table: all corrections of a round together. A round that replays corrected work has one
 * without values, for the approval. */
struct correction {
    struct bytes before, after; /* values; borrowed */
    char comment[CORRECTION_COMMENT_MAX + 1], by[PRINCIPAL_TEXT_SIZE];
    /* As in struct job_rules: the approval of jobs above the repeated steps, which was given for other values. */
    int64_t approval_role, approval_timeout_ms, approval_others_only;
    int64_t round_values; /* apply sets it: values_key of the first step before any correction; deadlines keep it */
};
/* Adds it to a complete ROUND_RESUME. */
void correction_encode(const struct correction *correction, struct buffer *command);
/* Adds the approval that the correction of this round needs, if any, to the rules of one of its steps. */
must_use enum status correction_add_approval(struct state_view *view, const struct id *round, struct job_rules *rules,
                                             struct error *err);
/* "region=uss to region=us" */
void correction_describe(const struct correction *correction, char ret[ERROR_TEXT_SIZE]);
/* A correction with only the values that one job gets. */
struct shown_correction {
    struct correction row;
    struct params_split before, after;
};
/* `serial` 0: with all values. NOT_FOUND: the round has none. Call shown_correction_deinit also after an error. */
must_use enum status shown_correction_init(struct shown_correction *ret, struct state_view *view,
                                           const struct id *round, uint64_t serial, struct error *err);
void shown_correction_deinit(struct shown_correction *correction);
/* The same in words: "ann has corrected region=uss to region=us: a typo". `nobody` stands for a missing name. */
enum { CORRECTION_TEXT_SIZE = 3 * ERROR_TEXT_SIZE };
must_use enum status correction_tell(struct state_view *view, const struct id *round, uint64_t serial,
                                     const char *nobody, char ret[CORRECTION_TEXT_SIZE], struct error *err);

/* values_key of the work that the step stands for. `params`: its present ones. */
uint64_t step_work_values(const struct step_row *step, struct bytes params);

#endif
