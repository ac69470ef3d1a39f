/* Gets the access tokens for XOAUTH2 (RFC 6749, sections 4.4 and 6). Tokens stay in memory, and never reach a message
 * or the output. The caller holds the sender's lock while it uses the cache. */
#ifndef EXECUTOR_SMTP_OAUTH_H
#define EXECUTOR_SMTP_OAUTH_H

#include "smtp_job.h"

enum { OAUTH_GRANTS_MAX = 128 }; /* more than there are notifiers; a further one replaces the oldest */

/* Begins zeroed. */
struct oauth_cache {
    struct oauth_grant {
        char *settings[OAUTH_SETTING_COUNT];
        char *access_token;
        char *refresh_token; /* that the server has given in place of the configured one; NULL: none */
        int64_t expires_s;
    } grants[OAUTH_GRANTS_MAX];
    unsigned next;
};
void oauth_cache_deinit(struct oauth_cache *cache);
/* NULL: there is none that is still valid. It is borrowed until the next response. */
const char *oauth_cached_token(struct oauth_cache *cache, const struct smtp_job *job, int64_t now_s);

/* Begins zeroed. */
struct oauth_request {
    char *form, *response;
    size_t size; /* of the response */
};
/* Makes `easy` ask for a token. False: no memory. Call _deinit in any case. */
bool oauth_request_init(struct oauth_request *request, struct oauth_cache *cache, const struct smtp_job *job,
                        CURL *easy);
void oauth_request_deinit(struct oauth_request *request);
/* Caches the token and returns it. NULL: *ret_advice says what the response has, and which setting to change. */
const char *oauth_take_response(const struct oauth_request *request, struct oauth_cache *cache,
                                const struct smtp_job *job, int64_t now_s, const char **ret_advice);
/* The number that Microsoft adds to an error, and documents with the prefix AADSTS; 0: the response has none. */
int oauth_error_number(const struct oauth_request *request);

#endif
