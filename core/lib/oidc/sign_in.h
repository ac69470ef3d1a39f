/* The requests to an identity provider during a sign-in: authorization code with PKCE. They block for seconds, on any
 * thread but the loop's. Call curl_global_init before, through oidc_init. */
#ifndef CHRONOS_LIB_OIDC_SIGN_IN_H
#define CHRONOS_LIB_OIDC_SIGN_IN_H

#include "lib/oidc/claims.h"
#include "lib/oidc/fetch.h"
#include "lib/oidc/flow.h"
#include "lib/oidc/metadata.h"

struct oidc_client {
    char issuer[PROVIDER_URL_MAX + 1], id[PROVIDER_TEXT_MAX + 1], secret[PROVIDER_TEXT_MAX + 1]; /* "": no secret */
    char groups_claim[PROVIDER_TEXT_MAX + 1];
    char scopes[PROVIDER_TEXT_MAX + 1]; /* separated by spaces or commas; "": by the metadata */
    bool skips_groups_scope;            /* of the metadata, because the provider has refused it */
    bool needs_email;
    const atomic_bool *is_cancelled; /* as in struct fetch */
};

/* False: libcurl cannot be initialised. */
must_use bool oidc_init(void);
/* Asks the provider where its endpoints are. PROVIDER_FAILED with a message. */
must_use enum status oidc_discover(const struct oidc_client *client, struct metadata *ret, struct error *err);
/* Appends the address to which the browser goes. With `skips_groups_scope` the state ends in this mark. */
#define OIDC_STATE_WITHOUT_GROUPS "-2"
void oidc_authorization_url(const struct oidc_client *client, const struct metadata *metadata, const char *redirect_uri,
                            const struct flow_texts *texts, struct buffer *out);

struct oidc_grant {
    const char *code, *redirect_uri, *verifier, *nonce;
    int64_t now_s;
};
/* Exchanges the code, checks the ID token, and asks the userinfo endpoint if the token lacks groups or a needed
 * address. A token with groups is enough if that request fails. PROVIDER_FAILED or UNAUTHENTICATED with a message. */
must_use enum status oidc_identify(const struct oidc_client *client, const struct metadata *metadata,
                                   const struct oidc_grant *grant, struct identity *ret, struct error *err);

#endif
