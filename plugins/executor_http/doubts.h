/* Signs that a response with a good status did not come from the work that the job asks for. A certain sign fails the
 * attempt (outcome.c), and a guess gives it a warning. Pure. */
#ifndef EXECUTOR_HTTP_DOUBTS_H
#define EXECUTOR_HTTP_DOUBTS_H

#include <stdbool.h>
#include <stddef.h>

/* The warning of a body that denies its success (denial.h), which is certain, and of one whose `status` is "error" or
 * "failed", which may be about something else. */
#define DOUBT_OF_REPORTED_FAILURE                                                                                      \
    "the status is good, but the JSON body reports a failure; with assert.json, such a run fails"

/* The last bytes of a body, because PHP writes its error after all that the page has printed. It begins empty. */
enum { BODY_END_SIZE = 4096 };
struct body_end {
    size_t size;
    char data[BODY_END_SIZE];
};
void body_end_add(struct body_end *end, const char *data, size_t size);

/* Each of these returns a warning, or NULL. It is static, or in `room`. The warning about an error has a checksum of
 * the error's text, so that a person who accepts one error still learns of another. */
enum { DOUBT_SIZE = 128 };

/* `data` is the first part of the body. */
const char *doubt_of_body(const char *data, size_t size, char room[DOUBT_SIZE]);
/* Finds a fatal error of PHP. That sign is certain. */
const char *doubt_of_body_end(const struct body_end *end, char room[DOUBT_SIZE]);
/* `value` is that of the header Age. */
const char *doubt_of_age(const char *value);
/* `url` is the target of a redirect. */
const char *doubt_of_target(const char *url);

#endif
