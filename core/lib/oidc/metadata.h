/* The metadata of an identity provider (OpenID Connect Discovery 1.0). */
#ifndef CHRONOS_LIB_OIDC_METADATA_H
#define CHRONOS_LIB_OIDC_METADATA_H

#include <stdbool.h>

#include "lib/auth/provider_url.h"
#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct metadata {
    char authorization_endpoint[PROVIDER_URL_MAX + 1], token_endpoint[PROVIDER_URL_MAX + 1];
    char keys_url[PROVIDER_URL_MAX + 1];
    char userinfo_endpoint[PROVIDER_URL_MAX + 1];              /* "": it has none */
    bool has_profile_scope, has_email_scope, has_groups_scope; /* for some client, perhaps not for this one */
    bool posts_secret;                                         /* it takes the client's secret only in the body */
};

/* Reads the document at <issuer>/.well-known/openid-configuration. `groups_claim` is also the name of the scope that
 * some providers want for it. PROVIDER_FAILED says what is wrong. */
must_use enum status metadata_read(struct bytes text, const char *issuer, const char *groups_claim,
                                   struct metadata *ret, struct error *err);

#endif
