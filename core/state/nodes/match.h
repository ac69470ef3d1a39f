/* Whether a node meets the conditions of a placement.
 *
 * `placement: {node: NAME}` is stored as the job's first tag "=NAME", which no real tag can be. So each rule for
 * tags also holds for a pinned job. */
#ifndef CHRONOS_STATE_NODES_MATCH_H
#define CHRONOS_STATE_NODES_MATCH_H

#include "state/rows/record.h"

struct team;

#define NODE_NAME_TAG "="

const char *tag_named_node(const char *tag);              /* NULL: it is a real tag */
const char *spec_named_node(const struct job_spec *spec); /* NULL: the job is not pinned */

bool node_names_have(const char *names, const char *name); /* each of `names` is followed by a space */
bool node_has_tag(const struct node_row *node, const char *tag);
bool node_has_executor(const struct node_row *node, const char *executor);
/* Whether the node has the tags of the job and of its team, which may be NULL. */
bool node_is_selected(const struct node_row *node, const struct job_spec *spec, const struct team *team);

#endif
