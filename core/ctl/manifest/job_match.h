/* What the server adds to a job, and the secrets that it masks. */
#ifndef CHRONOS_CTL_MANIFEST_JOB_MATCH_H
#define CHRONOS_CTL_MANIFEST_JOB_MATCH_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

/* Removes the members that only the server sets; `job apply` and `job import` accept the rest. */
void job_strip(cJSON *job);
/* Lists the fields that job_strip removes, except those of `kept`. Both lists end with NULL. */
enum { JOB_STRIPPED_MAX = 128 };
void job_list_stripped(const char *const *kept, const char *ret[JOB_STRIPPED_MAX]);

/* Appends the places of masks without a stored secret, such as "config/auth/password, config/headers/X-Key", and
 * returns their number. A mask may be the whole value or a part of it, such as the password in a URL. `present` is the
 * current job, or NULL: a mask there means that a secret is stored. Needed because the server masks every text of an
 * executor that it does not have, and could later take such a mask for a value. */
int job_append_masked(struct buffer *out, const cJSON *job, const cJSON *present);
/* The same for values with ${env:NAME} or ${file:/path}. */
int job_append_references(struct buffer *out, const cJSON *job);

#endif
