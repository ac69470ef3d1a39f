/* Finds the members in which two versions of a job differ. An edit changes few members, and parsing a whole document
 * costs as much as checking it, so this compares the normalised texts and parses only the members that differ. Any
 * thread. */
#ifndef CHRONOS_NODE_JOB_DIFFERENCES_H
#define CHRONOS_NODE_JOB_DIFFERENCES_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/plugin/registry.h"

struct state_view;

struct job_side {
    struct bytes text; /* the whole document; borrowed */
    /* An object with the members whose text the other side lacks, in their order. With "config" it also has "executor",
     * whose schema says what is secret. A member that only one side has here is missing in the other document. */
    cJSON *members;
    cJSON *masked; /* `members` without the secrets that editors may not see; it may be the same tree */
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

/* Finds out whether the documents differ, but only in secrets that editors see as masks. Call it before
 * job_side_complete. */
must_use enum status job_differences_are_masked(struct job_differences *differences,
                                                const struct plugin_registry *registry, bool *ret, struct error *err);
/* Sets `masked`, and adds to both trees what documents do not store: "enabled", and "depends_on" as depends_list writes
 * it for `view` and `depends`. False: out of memory. */
must_use bool job_side_complete(struct job_side *side, const struct plugin_registry *registry, bool enabled,
                                struct state_view *view, struct bytes depends);

#endif
