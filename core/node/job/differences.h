/* Finds the members in which two versions of a job differ. An edit changes few members, and parsing a whole document
 * costs as much as checking it, so this compares the normalised texts and parses only the members that differ. Any
 * thread. */
#ifndef CHRONOS_NODE_JOB_DIFFERENCES_H
#define CHRONOS_NODE_JOB_DIFFERENCES_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/plugin/registry.h"

struct job_side {
    struct bytes text; /* the whole document; borrowed */
    /* An object with the members whose text the other side lacks, in their order. With "config" it also has "executor",
     * whose schema says what is secret. A member that only one side has here is missing in the other document. */
    cJSON *members;
    cJSON *masked; /* private */
};

struct job_differences {
    struct job_side before, after;
    bool are_equal; /* the order of members does not count */
    cJSON *whole;   /* private */
};

/* Call job_differences_deinit in any case. */
must_use enum status job_differences_find(struct bytes before, struct bytes after, struct job_differences *ret,
                                          struct error *err);
void job_differences_deinit(struct job_differences *differences); /* accepts a zeroed one */

/* Returns the whole new document, with its members in any order. It borrows from `differences`, and from `before`, the
 * tree of the old document. NULL: out of memory. */
const cJSON *job_differences_apply(struct job_differences *differences, const cJSON *before);

/* Returns `members` with the secrets masked that editors may not see: `members` itself, or a copy that the side owns.
 * Each later call returns the same tree. NULL: out of memory. */
cJSON *job_side_mask(struct job_side *side, const struct plugin_registry *registry);
/* Adds a member that documents do not store, such as "enabled", to both trees. Call job_side_mask before. Borrows
 * `name`. Takes `value`, which may be NULL. False: out of memory. */
must_use bool job_side_add(struct job_side *side, const char *name, cJSON *value);

#endif
