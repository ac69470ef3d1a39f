/* The field `ping` of a job's document, and the key of its ping_url or hook_url. */
#ifndef CHRONOS_MODEL_PING_H
#define CHRONOS_MODEL_PING_H

#include "model/document.h"
#include "model/read_member.h"
#include "state/resources/team.h"

/* Gives a job with `ping.every` the equivalent schedule. False: out of
 * memory. */
must_use bool ping_set_schedule(cJSON *input, const struct fields *document, struct warnings *warnings);
/* Reads the object `ping`, after the schedule. */
void ping_read(const struct fields *document, const struct job_defaults *defaults, struct job_document *job,
               struct json_writer *out);
/* A patch gives either a schedule or `ping.every`, and removes the other one from the job. */
void ping_drop_replaced(cJSON *base, const cJSON *patch);

/* Whether the job has a key, and the same kind of URL after this change. `before` NULL: a new job. */
bool ping_key_stays(const struct job_spec *before, const struct job_spec *after);
/* The key that the job has after this change: its own, or else the one in the document, if it can be used. "":
 * it needs a new one, or none. Warns if the document has another key. `before` NULL: a new job. */
void ping_key_find(const struct state *state, const struct job_spec *before, const struct job_document *job,
                   char out[PING_KEY_MAX + 1], struct warnings *warnings);
void ping_key_make(char out[PING_KEY_MAX + 1]);
/* A job that leaves its team for `team` (NULL: none) keeps its URL, because a new one would cut its sender off. */
void ping_warn_of_move(const struct teams *teams, const cJSON *stored, const struct team *team,
                       struct warnings *warnings);

#endif
