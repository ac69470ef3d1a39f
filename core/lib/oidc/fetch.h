/* One HTTPS request to an identity provider. Blocks for at most 10 seconds. Any thread. */
#ifndef CHRONOS_LIB_OIDC_FETCH_H
#define CHRONOS_LIB_OIDC_FETCH_H

#include <stdatomic.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct fetch {
    const char *url;
    const char *form;                /* body of a POST; NULL: a GET */
    const char *username, *password; /* NULL: no basic authentication */
    const char *bearer;              /* NULL: no token */
    const atomic_bool *is_cancelled; /* true ends the request within a second; NULL: nothing does */
};
/* Appends the body of a 200, at most PROVIDER_ANSWER_MAX bytes. Follows no redirect. PROVIDER_FAILED with a message;
 * UNAUTHENTICATED if the provider answers 400 to 403, as for a code that is not valid. */
must_use enum status fetch(const struct fetch *request, struct buffer *out, struct error *err);
/* Appends the text, escaped for a query or a form. */
void fetch_escape(struct buffer *out, const char *text);

#endif
