/* Read typed members of an object from a user. Each function reads one member and reports a problem with its JSON
 * pointer. A member that is null counts as absent. */
#ifndef CHRONOS_MODEL_READ_MEMBER_H
#define CHRONOS_MODEL_READ_MEMBER_H

#include "state/state.h"
#include "lib/base/json.h"
#include "lib/base/messages/field_errors.h"

struct fields {
    const cJSON *object;
    const char *prefix; /* pointer of the object: "" or "/retry_policy" */
    struct field_errors *errors;
    uint64_t absent; /* an inverted Bloom filter of the names in the object; 0 until fields_index */
};

/* Makes field_get quick for absent members. The object must not gain a member afterwards. */
void fields_index(struct fields *fields);

/* NULL if the member is absent. */
const cJSON *field_get(const struct fields *fields, const char *key);
/* Reports an error for "<prefix>/<key>". */
void field_refuse(const struct fields *fields, const char *key, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* These return the fallback if the member is absent or invalid. */
const char *field_string(const struct fields *fields, const char *key, const char *fallback);
bool field_bool(const struct fields *fields, const char *key, bool fallback);
int64_t field_time(const struct fields *fields, const char *key); /* 0: absent or invalid */
/* These have their limits and words in the table of job fields (fields.h). */
int64_t field_int(const struct fields *fields, const char *key, int64_t fallback);
uint32_t field_thousandths(const struct fields *fields, const char *key, uint32_t fallback); /* a decimal */
int64_t field_duration(const struct fields *fields, const char *key, int64_t fallback_ms);   /* "unlimited" gives 0 */
uint32_t field_choice(const struct fields *fields, const char *key, uint32_t fallback);      /* index of the word */

/* Reports each member that is in neither of the two NULL-terminated lists, and suggests the nearest name. */
void fields_check_known(const struct fields *fields, const char *const *known, const char *const *more);
/* As fields_check_known. Accepts `silent` fields without suggesting them, and prefers the hint of `advise`
 * (advice.h) to a similar name. */
struct field_names {
    const char *const *known, *const *more, *const *silent;
    const char *(*advise)(const char *name, const char *const *known, const char *const *more); /* may be NULL */
};
void fields_check_names(const struct fields *fields, const struct field_names *names);

/* Appends "/<part>" to a pointer, escaped as in RFC 6901; leaves out what does not fit. */
void pointer_append(char *pointer, size_t size, const char *part);

#endif
