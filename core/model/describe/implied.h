/* Fields whose default follows from other fields, and that a stored job has only where they apply: the type of a form,
 * the pace of reboots, and `concurrency_covers`.
 *
 * The parser writes each of them into a new job. So a stored or exported job that omits one is from before feature
 * level 10, and keeps the earlier meaning (earlier_defaults.h). Jobs are in the long form. Pure. */
#ifndef CHRONOS_MODEL_DESCRIBE_IMPLIED_H
#define CHRONOS_MODEL_DESCRIBE_IMPLIED_H

#include <cjson/cJSON.h>

#include "lib/base/status.h"

enum implied_origin {
    ORIGIN_FILE,   /* a person has written the input */
    ORIGIN_PATCH,  /* it is the stored job with some changes */
    ORIGIN_EXPORT, /* it is a job as a cluster has stored it once, perhaps with some changes */
};
struct implied_context {
    const cJSON *stored; /* the job that the input replaces; NULL: none */
    enum implied_origin origin;
    bool has_rounds; /* it is a job, and its cluster knows `concurrency_covers` */
};

/* Adds the fields that `input` omits. False: out of memory. */
must_use bool implied_add(cJSON *input, const struct implied_context *context);
/* Adds the fields that a stored job omits, with their earlier values. False: out of memory. */
must_use bool implied_spell_out(cJSON *job);

#endif
