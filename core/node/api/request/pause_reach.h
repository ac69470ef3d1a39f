/* Compares the jobs that a pause holds with the caller's scope. */
#ifndef CHRONOS_NODE_API_REQUEST_PAUSE_REACH_H
#define CHRONOS_NODE_API_REQUEST_PAUSE_REACH_H

#include "state/scheduler/pause_table.h"

enum pause_reach {
    PAUSE_WITHIN,  /* it concerns only jobs of the scope */
    PAUSE_BEYOND,  /* it concerns others, too, but says nothing about them */
    PAUSE_OUTSIDE, /* the caller must not see it */
};
/* Any thread. The document may be borrowed from the view. */
enum pause_reach pause_reach_of_document(struct state_view *view, const struct scope *scope, struct bytes document);
/* Loop thread. Each job that it reads takes 1 of `budget`; without budget, the jobs read so far decide. */
enum pause_reach pause_reach(struct state_view *view, const struct scope *scope, const struct pause *pause,
                             uint32_t *budget);
/* Whether every job with these tags (NULL: none) is in the scope. */
bool pause_tags_are_within(const cJSON *tags, const struct scope *scope);

#endif
