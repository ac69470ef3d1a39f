/* Gives the times in a node's sentence the form for people. Nodes store some sentences, and scripts read
 * them, so only the client can do this.
 *
 * Pass only the node's own words, never a setting, the output or the error of a job. A sentence can quote these, or
 * give advice, so it stays unchanged from its first quotation, command, flag or report of a failure. */
#ifndef CHRONOS_CTL_TERMINAL_SENTENCE_H
#define CHRONOS_CTL_TERMINAL_SENTENCE_H

#include "ctl/client/invocation.h"

/* Without an open card and any of these fields, times are shown in the zone of this machine. */
struct sentence_zone {
    const char *name;     /* of the zone */
    const char *job;      /* without `name`: the node is asked for the zone of this job */
    bool has_local_times; /* a time without an offset is in the zone `name` */
};

/* Replaces the contents of `room`, and returns its text. Returns `text` itself in the plain layout, for NULL, and
 * without memory. Escapes nothing. */
const char *sentence_reword(const struct invocation *invocation, const char *text, struct sentence_zone zone,
                            struct buffer *room);
/* The zone of the job that a run, a problem or a similar response belongs to. */
struct sentence_zone sentence_zone_of(const cJSON *object);

#endif
