/* For executors: gets the access tokens of OAuth 2 (RFC 6749, sections 4.4 and 6), and caches them. Tokens stay in
 * memory, and no message has one. Nothing here has a lock: a client, a cache and its tokens belong to one thread at a
 * time. */
#ifndef PLUGINS_OAUTH_H
#define PLUGINS_OAUTH_H

#include <stdbool.h>

#include <chronos/plugin.h>
#include <curl/curl.h>

enum {
    OAUTH_GRANTS_MAX = 4096,     /* in a cache; a further one replaces the least recently used */
    OAUTH_TOKEN_MAX = 16 * 1024, /* bytes; servers refuse a longer header */
    OAUTH_REQUEST_S = 30,
    OAUTH_KEY_SIZE = 32,
    OAUTH_REFUSAL_SIZE = 256,
};

/* Only an e-mail has the option oauth.refresh_token, and only a webhook has oauth.params and oauth.client_auth. */
enum oauth_purpose { OAUTH_FOR_MAIL, OAUTH_FOR_WEBHOOK };

/* The options `oauth` of a run. It does not change. */
struct oauth_client {
    unsigned references;
    enum oauth_purpose purpose;
    /* A hash of these options, with the secrets, and of the TLS options. Only clients with equal keys share a token. */
    unsigned char key[OAUTH_KEY_SIZE];
    char *token_url;
    char *fields;          /* "&client_id=...&scope=...": the form without its grant */
    char *user, *password; /* for the header Authorization; NULL: the form has them */
    char *refresh_token;   /* NULL: the grant is client_credentials */
};

/* Checks the options `oauth` of a run that has one of them. `saving`: secret references are unresolved. INVALID. */
int32_t oauth_check(const struct chronos_run *run, enum oauth_purpose purpose, bool saving, struct chronos_error *err);
/* For a run that oauth_check accepts. NULL: no memory. */
struct oauth_client *oauth_client_new(const struct chronos_run *run, enum oauth_purpose purpose);
struct oauth_client *oauth_client_ref(struct oauth_client *client);
void oauth_client_unref(struct oauth_client *client); /* accepts NULL */
bool oauth_clients_share_token(const struct oauth_client *a, const struct oauth_client *b);

struct oauth_token {
    unsigned references;
    bool has_lifetime;      /* false: only the runs that have waited for it may use it */
    bool is_dropped;        /* a server has refused it, so no further request may use it */
    bool is_accepted;       /* a server has accepted it */
    int64_t reuse_until_ms; /* by oauth_now_ms; a little before its end */
    char text[];            /* printable ASCII */
};

struct oauth_token *oauth_token_ref(struct oauth_token *token);
void oauth_token_unref(struct oauth_token *token); /* accepts NULL */
/* Returns the time on a clock that cannot be set, and that counts a suspend of the machine. */
int64_t oauth_now_ms(const struct chronos_host *host);

/* Begins zeroed. */
struct oauth_cache {
    struct oauth_grant *first; /* the most recently used */
    size_t count;
};

void oauth_cache_deinit(struct oauth_cache *cache);
/* Returns the client's token, borrowed until the next response. NULL: there is none that may be reused. */
struct oauth_token *oauth_cached_token(struct oauth_cache *cache, const struct oauth_client *client, int64_t now_ms);

/* Begins zeroed. */
struct oauth_request {
    char *form, *response;
    size_t size;       /* of the response */
    bool is_too_large; /* the response counts as empty, and the transfer ends with CURLE_WRITE_ERROR */
};

/* False: no memory. Call oauth_request_deinit in any case. */
bool oauth_request_init(struct oauth_request *request, struct oauth_cache *cache, const struct oauth_client *client);
/* Makes `easy` ask for a token. The caller sets the options of the connection. False: no memory. */
bool oauth_request_prepare(struct oauth_request *request, const struct oauth_client *client, CURL *easy);
void oauth_request_deinit(struct oauth_request *request);

/* Caches the token of a response with this status, and returns it, borrowed until the next response. NULL: `refusal`
 * has a text such as "answered 400 with invalid_scope; correct oauth.scope". */
struct oauth_token *oauth_take_response(const struct oauth_request *request, long status, struct oauth_cache *cache,
                                        const struct oauth_client *client, int64_t now_ms,
                                        char refusal[OAUTH_REFUSAL_SIZE]);

#endif
