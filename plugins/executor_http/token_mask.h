/* Hides an access token in a response, because the host's masker does not know it. Each character of the token may be
 * plain, or escaped as in JSON, a URL or HTML. A token that was cut is hidden if TOKEN_PREFIX_MIN characters are left.
 * The time is linear in the size of the response. Pure. */
#ifndef EXECUTOR_HTTP_TOKEN_MASK_H
#define EXECUTOR_HTTP_TOKEN_MASK_H

#include <stdbool.h>
#include <stddef.h>

#define TOKEN_MASK "********"
enum { TOKEN_PREFIX_MIN = 16, TOKEN_MASK_BUFFER_SIZE = 2048 };

typedef void (*token_mask_sink)(void *arg, const char *data, size_t size);

/* The caller sets the first three fields, and zeroes the others. */
struct token_mask {
    const char *token;    /* borrowed; not empty. It may change after token_mask_end */
    token_mask_sink sink; /* gets the masked bytes; NULL: nobody */
    void *arg;
    bool has_whole_token; /* has been found */
    size_t matched;       /* characters of the token that the last mask hides, while more may follow; otherwise 0 */
    size_t held;          /* bytes in `buffer` */
    char buffer[TOKEN_MASK_BUFFER_SIZE];
};

/* Holds back at most some hundred bytes, and only of a line that is not complete. */
void token_mask_write(struct token_mask *mask, const char *data, size_t size);
void token_mask_end(struct token_mask *mask); /* writes what it has held back */

bool token_is_in(const char *token, const char *data, size_t size);
/* Writes the masked text, cut to `out_size` with its NUL. */
void token_mask_text(const char *token, const char *text, char *out, size_t out_size);

#endif
