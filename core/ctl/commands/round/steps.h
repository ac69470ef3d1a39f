/* The steps of a round as a graph, read from an answer of the API. Pure. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_STEPS_H
#define CHRONOS_CTL_COMMANDS_ROUND_STEPS_H

#include <cjson/cJSON.h>

#include "ctl/client/listing.h"
#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct step_list {
    uint32_t *items; /* indexes of steps, ascending */
    uint32_t count;
};

struct drawn_step {
    const cJSON *json;
    const char *name, *status; /* never NULL */
    struct step_list parents, children;
    /* Siblings follow each other, and have the same parents and children. A step without any has its own index. */
    uint32_t first_sibling, last_sibling;
    int64_t duration_ms; /* so far; -1: it has not started */
    int64_t offset_ms;   /* of its start, without the times in which no step ran */
    bool is_folded;
};

struct drawn_steps {
    struct drawn_step *items;
    uint32_t count;
    int64_t busy_ms; /* the time in which any step ran */
    uint32_t *edges;
};

/* Borrows from `round`. Ignores a parent that does not come before its step. False: out of memory. */
must_use bool drawn_steps_init(struct drawn_steps *steps, const cJSON *round, int64_t now_ms);
void drawn_steps_deinit(struct drawn_steps *steps);
/* Sets is_folded in a large round, so that about STEPS_SHOWN_MAX rows remain. Those that need attention stay. */
enum { STEPS_SHOWN_MAX = 50 };
void drawn_steps_fold(struct drawn_steps *steps);

bool step_has_failed(const cJSON *step);
bool step_awaits_approval(const cJSON *step);
bool step_is_deleted(const cJSON *step);
const char *step_name(const cJSON *step);
const char *step_symbol(const cJSON *step); /* of its status; also for a round */
void cell_step_name(struct cell *cell);
const char *deadline_words(const cJSON *deadline); /* its state: "at risk" */
/* Appends "4 success, 1 failed" for `counts` of a round. */
void step_counts_append(const cJSON *counts, struct buffer *out);
/* Appends what the status does not say: error, reason, attempts, outputs. Escapes nothing. */
void step_details_append(const cJSON *step, struct buffer *out);
/* Append "a=1", and "a=1, b=x", for parameters or outputs. They escape nothing. */
void step_value_append(const cJSON *value, struct buffer *out);
void step_values_append(const cJSON *values, struct buffer *out);

#endif
