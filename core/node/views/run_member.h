/* Searches the stored text of a run without parsing it, for lists that read thousands of runs. This is faster than
 * lib/base/text/json_slice.h, which walks all members before the wanted one. */
#ifndef CHRONOS_NODE_VIEWS_RUN_MEMBER_H
#define CHRONOS_NODE_VIEWS_RUN_MEMBER_H

#include "state/state.h"

#define RUN_MEMBER_CALL_KEY "call\":{\"key"

/* The text of `reason`, `node_id` or RUN_MEMBER_CALL_KEY, which need no escapes; size 0: null. */
struct bytes run_member(struct bytes json, const char *name);
/* The node of the job's last run, which `last_status` in `marks` is of; "": it had none, or retention has deleted it.
 */
must_use enum status last_run_node(struct state_view *view, const struct job_marks *marks, char ret[NODE_TEXT_SIZE],
                                   struct error *err);

#endif
