/* What a job expects in the response, apart from the status. Pure. */
#ifndef EXECUTOR_HTTP_ASSERTIONS_H
#define EXECUTOR_HTTP_ASSERTIONS_H

#include <stdbool.h>
#include <stddef.h>

#include <cJSON.h>

#include <chronos/plugin.h>

enum { ANSWER_CHECKED_MAX = 1 << 20 /* bytes of a response that are checked */, ASSERTED_VALUE_MAX = 1024 };
enum { ANSWER_WITH_LIST_MAX = ANSWER_CHECKED_MAX + CHRONOS_LIST_MAX }; /* if an output is a list */

struct assertions {
    char *contains; /* NULL: none */
    cJSON *json;    /* an object: the names are JSON pointers; NULL: none */
};

/* INVALID: not a JSON pointer (RFC 6901), or too long a value. */
int32_t assertion_check(const struct chronos_param *param, struct chronos_error *err);
/* Adds a checked member of assert.json. False: out of memory. */
bool assertions_add(struct assertions *assertions, const struct chronos_param *param);
bool assertions_exist(const struct assertions *assertions);
void assertions_deinit(struct assertions *assertions); /* accepts a zeroed one */

/* The member or element that one token of a JSON pointer names; the token ends at "/" or NUL. NULL: none. */
const cJSON *pointer_child(const cJSON *parent, const char *token);

/* True: the response is as expected. False: `why` says what is missing, without any value, because values may be
 * secret. `answer` has `size` bytes, at most ANSWER_WITH_LIST_MAX, and a NUL after them. */
bool assertions_hold(const struct assertions *assertions, const char *answer, size_t size, char *why, size_t why_size);

#endif
