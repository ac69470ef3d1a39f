/* Compares a job in a file with the job on the server, which adds fields and masks secrets. */
#ifndef CHRONOS_CTL_MANIFEST_JOB_MATCH_H
#define CHRONOS_CTL_MANIFEST_JOB_MATCH_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

/* Removes the members that only the server sets; `job apply` and `job import` accept the rest. */
void job_strip(cJSON *job);

/* `wanted`: the file's job as the server would store it; `present`: the current job. Removes the server's members from
 * both. Secrets are masked in both. */
bool job_is_equal(cJSON *wanted, cJSON *present);
/* True if the file has a value where the server shows a mask: the client cannot tell whether the two differ. `shown` is
 * the job as the server shows it. */
bool job_gives_secret(const cJSON *file, const cJSON *shown);

/* Appends the places of masks without a stored secret, such as "config/auth/password, config/headers/X-Key", and
 * returns their number. A mask may be the whole value or a part of it, such as the password in a URL. `present` is the
 * current job, or NULL: a mask there means that a secret is stored. Needed because the server masks every text of an
 * executor that it does not have, and could later take such a mask for a value. */
int job_append_masked(struct buffer *out, const cJSON *job, const cJSON *present);
/* The same for values with ${env:NAME} or ${file:/path}. */
int job_append_references(struct buffer *out, const cJSON *job);

#endif
