/* The only place that reads the wording of Chronos's own messages. Released versions send and store some sentences
 * without codes, and these functions recognize them. The patterns are frozen: they describe released versions, and do
 * not follow later changes of a message. Pure. */
#ifndef CHRONOS_LIB_BASE_MESSAGES_RELEASED_H
#define CHRONOS_LIB_BASE_MESSAGES_RELEASED_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/base/buffer.h"

/* --- responses of nodes --- */

/* These two only improve what chronosctl prints; it shows any other wording as it is. Each returns the size of the
 * phrase at the beginning of `text`, or 0 if there is none. */
size_t released_query_phrase(const char *text, struct bytes *ret_parameter);
/* Appends the advice for users of chronosctl that replaces advice for callers of the REST API. */
size_t released_advice_phrase(const char *text, struct buffer *out);
/* The place in the first sentence of a job's `summary`, without its verb and its time zone. Likewise only for people.
 */
struct bytes released_summary_place(const char *sentence);

/* --- reports of released agents and supervisors --- */

/* The name of the kind of a success's warning (state/warnings/kinds.h). */
const char *released_run_warning_kind(const char *text);

/* --- stored sentences ---
 *
 * These words are part of the results of released feature levels, so the state machine cannot change them. */

/* The whole error of an attempt whose node stopped responding. */
#define NODE_WAS_LOST "the node was lost"
/* The whole cause of the hold of a job that has STEPS_WAITING_MAX waiting steps. */
#define STEPS_QUEUE_UP                                                                                                 \
    "its steps queue up: 10 or more have had to wait at once, because rounds come faster than it runs"

/* In the text of a deadline: the place where it begins to speak of a later step, or NULL. */
char *released_find_late_step(char *text);
/* Whether the text of a blocked step says that the run of its parent was lost. */
bool released_blames_lost_run(const char *text);
/* In a text with the error of a run on hosts: the words "1 of 2 hosts failed: ". Size 0 if it lacks them. */
struct bytes released_find_failed_hosts(const char *text);
/* The error of a backlog or of a host's cron is "HOST: TEXT". These return the size of the host's name, and the text.
 * `host` NULL: any host. An error of another host or form stays whole. */
size_t released_host_size(const char *error);
const char *released_after_host(const char *error, const char *host);
/* Whether the error of a job follows this word of a sentence. */
bool released_introduces_error(const char *word);
/* The text after "at ", which is how a sentence introduces a time; otherwise NULL. */
const char *released_after_preposition(const char *text);
/* In the output of a strict command: the line that its shell has added, with the newline before it, or NULL. */
char *released_find_strict_note(char *output);
/* Whether a supervisor's error says that the user's limits forbid the job's `nice`. The result has no cause for it. */
bool released_denies_priority(const char *error);
/* Whether the error of a message begins with its progress (plugins/progress.h), and whether that names a part that
 * has arrived. */
bool released_has_progress(const char *error);
bool released_has_delivered_part(const char *error);

#endif
