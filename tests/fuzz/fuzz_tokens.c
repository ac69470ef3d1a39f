/* Any data as a file of tokens: it is accepted, or refused with a message. Accepted tokens are found by their
 * digest. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/auth/tokens.h"
#include "lib/base/limits.h"

/* Checks every sequence of 64 digits that the parser could have accepted: a token with this digest has a valid name. */
static uint32_t count_found(const struct tokens *tokens, const char *text, size_t size)
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    uint32_t count = 0;
    for (size_t at = 0; at + 2 * TOKEN_DIGEST_SIZE <= size; at++) {
        if (!token_digest_parse((struct bytes){text + at, 2 * TOKEN_DIGEST_SIZE}, digest))
            continue;
        const char *name = tokens_find(tokens, digest);
        CHECK(name == NULL || token_name_is_valid((struct bytes){name, strlen(name)}));
        count += name != NULL;
    }
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tokens *tokens = NULL;
    struct error err = {.message = ""};
    if (tokens_parse("tokens", (struct bytes){data, size}, &tokens, &err) != STATUS_OK) {
        CHECK(tokens == NULL && strncmp(err.message, "tokens:", 7) == 0);
        return 0;
    }
    const struct error *flaw = tokens_flaw(tokens);
    CHECK(flaw != NULL ? strncmp(flaw->message, "tokens:", 7) == 0 : tokens_count(tokens) > 0);
    CHECK(tokens_count(tokens) <= TOKENS_MAX);
    CHECK(count_found(tokens, (const char *)data, size) >= tokens_count(tokens));
    tokens_free(tokens);
    return 0;
}
