/* The field `hook` of a job. node/api/calls/hook.c applies it to requests. A source is a JSON pointer into the body of
 * a request, or the name of a header. */
#ifndef CHRONOS_MODEL_HOOK_FIELDS_H
#define CHRONOS_MODEL_HOOK_FIELDS_H

#include "model/document.h"
#include "model/values.h"
#include "model/read_member.h"

#define HOOK_WHOLE_BODY "body" /* a further source, for parameters */

/* Drops `hook: false`, turns numbers into texts, sets `in_order` unless events may overlap, and gives "@manually"
 * to a job that only its hook starts. False: out of memory. */
must_use bool hook_prepare(cJSON *input, const cJSON *stored);
/* Prepares the stored job for a patch, so that `in_order` follows a new `concurrency` or `max_concurrent`. */
void hook_drop_implied(cJSON *base, const cJSON *patch);
/* The values of a filter's entry of the form {not: VALUES}; NULL: the entry has another form. */
cJSON *hook_filter_excluded(const cJSON *entry);
/* Checks the field and writes it. Call it after pipeline_read. Reports errors. */
void hook_read(const struct fields *document, struct job_document *job, const struct job_target *to);
/* The variable that the secret of `hook` names. False: it names none. */
bool hook_secret_name(const cJSON *hook, char ret[JOB_NAME_TEXT_SIZE]);

/* The scope in `hook_scope` of job_rules. The first result is borrowed from `out`. */
enum { HOOK_SCOPE_SIZE = JOB_NAME_MAX + 1 + SCOPE_TAGS_MAX };
struct bytes hook_scope_encode(const struct scope *scope, char out[HOOK_SCOPE_SIZE]);
struct scope hook_scope_decode(struct bytes bytes);

#endif
