/* The API names a hook "hook:" with the id of its job. People get the job's name instead. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_HOOK_NAMES_H
#define CHRONOS_CTL_COMMANDS_ROUND_HOOK_NAMES_H

#include <cjson/cJSON.h>

#include "ctl/client/invocation.h"

/* Rewrites each hook in a response that says who has acted, as "the hook of deploy". A job that the caller cannot read
 * gives "a hook". Changes nothing in the output for scripts, and reports no error. */
void hook_names_insert(struct invocation *invocation, cJSON *response);

/* The same as the `edit` of a row_list, for an entry of the audit log or an approval. The caller deletes `known`. */
struct hook_names {
    struct invocation *invocation;
    cJSON *known; /* NULL at first */
};
void hook_names_edit(void *hook_names, cJSON *row);

#endif
