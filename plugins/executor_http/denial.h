/* Finds out whether a body is a JSON object whose `ok` or `success` is false. It reads the body as it arrives, so the
 * size does not matter. Pure. */
#ifndef EXECUTOR_HTTP_DENIAL_H
#define EXECUTOR_HTTP_DENIAL_H

#include <stdbool.h>
#include <stddef.h>

/* Begin with a zeroed struct. */
struct denial {
    bool is_found;
    bool is_over; /* the rest of the body does not matter */
    bool is_in_string, is_escaped;
    size_t depth;
    size_t size;                             /* of `member` */
    char member[sizeof "\"success\":false"]; /* the beginning of the present top-level member, without blanks */
};

void denial_read(struct denial *denial, const char *data, size_t size);

#endif
