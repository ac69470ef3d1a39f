/* A set of jobs, chosen by tags and by the beginning of their names. Tokens, teams and tagged resources have one. */
#ifndef CHRONOS_LIB_BASE_SCOPE_H
#define CHRONOS_LIB_BASE_SCOPE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/json.h"
#include "lib/base/limits.h"
#include "lib/base/status.h"

/* All zero: all jobs. */
struct scope {
    char name_prefix[JOB_NAME_MAX + 1]; /* "": any name */
    uint32_t tags_size;
    char tags[SCOPE_TAGS_MAX]; /* "key=value", NUL and so on; a job has all of them */
    bool hides_watched;        /* of a caller: it lacks the watched jobs without tags, which only administrators see */
};
bool scope_is_all(const struct scope *scope);                    /* it has neither tags nor a prefix */
bool scope_sees_all(const struct scope *scope);                  /* and hides no job */
bool scope_equals(const struct scope *a, const struct scope *b); /* as they are written: the order of tags counts */
/* Writes "name prefix etl-, tags team=data, env=prod", and returns `out`. */
enum { SCOPE_TEXT_SIZE = JOB_NAME_MAX + 2 * SCOPE_TAGS_MAX + 32 };
const char *scope_text(const struct scope *scope, char out[SCOPE_TEXT_SIZE]);
/* False: the scope has no space for it. */
must_use bool scope_add_tag(struct scope *scope, const char *key, const char *value);
/* Reads the members `name_prefix` and `tags`; both may be absent or null. False: too large, or a tag is no text. */
must_use bool scope_read(const cJSON *document, struct scope *ret);

/* Whether a job with this name and this JSON object of tags (NULL: none) is in the scope. */
bool scope_matches(const struct scope *scope, const char *name, const cJSON *tags);
/* Whether every job of `inner` is a job of `outer`. */
bool scope_is_within(const struct scope *inner, const struct scope *outer);
/* Whether one is within the other. A caller may use a team or a tagged resource only then: otherwise adding a tag to
 * its own job would give it access to the resources of others. */
bool scopes_are_nested(const struct scope *a, const struct scope *b);

#endif
