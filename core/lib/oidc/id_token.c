#include "lib/oidc/id_token.h"

#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/oidc/keys.h"

struct parts {
    struct bytes header, claims, signature; /* base64url */
    struct bytes signed_text;               /* the first two, with the dot */
};

static enum status wrong(struct error *err, const char *what)
{
    return error_set(err, STATUS_UNAUTHENTICATED, "the ID token of the identity provider %s", what);
}

static bool split(struct bytes token, struct parts *ret)
{
    const char *begin = token.data, *end = begin + token.size;
    const char *first = token.size > 0 ? memchr(begin, '.', token.size) : NULL;
    const char *second = first != NULL ? memchr(first + 1, '.', (size_t)(end - first - 1)) : NULL;
    if (second == NULL || memchr(second + 1, '.', (size_t)(end - second - 1)) != NULL)
        return false;
    ret->header = (struct bytes){begin, (size_t)(first - begin)};
    ret->claims = (struct bytes){first + 1, (size_t)(second - first - 1)};
    ret->signature = (struct bytes){second + 1, (size_t)(end - second - 1)};
    ret->signed_text = (struct bytes){begin, (size_t)(second - begin)};
    return true;
}

/* NULL: it is no JSON object. */
static cJSON *read_object(struct bytes text)
{
    struct buffer json;
    struct error ignored; /* the caller says which part it is */
    cJSON *object = NULL;
    buffer_init(&json, ID_TOKEN_MAX);
    if (base64_read(BASE64_URL, text, &json) && json.size > 0 &&
        json_parse(json.data, json.size, &object, &ignored) != STATUS_OK)
        object = NULL;
    buffer_deinit(&json);
    if (cJSON_IsObject(object))
        return object;
    cJSON_Delete(object);
    return NULL;
}

static enum status check_signature(const struct parts *parts, const cJSON *keys, struct error *err)
{
    struct buffer signature;
    cJSON *header = read_object(parts->header);
    const char *algorithm = json_get_string(header, "alg");
    enum status status = STATUS_OK;
    buffer_init(&signature, ID_TOKEN_MAX);
    if (algorithm == NULL || (strcmp(algorithm, "RS256") != 0 && strcmp(algorithm, "ES256") != 0))
        status = wrong(err, "is signed neither with RS256 nor with ES256");
    else if (json_get(header, "crit") != NULL)
        status = wrong(err, "has extensions that Chronos does not know");
    else if (!base64_read(BASE64_URL, parts->signature, &signature) ||
             !keys_verify(keys, algorithm, json_get_string(header, "kid"), parts->signed_text,
                          buffer_bytes(&signature)))
        status = wrong(err, "is not signed with any of the provider's keys");
    buffer_deinit(&signature);
    cJSON_Delete(header);
    return status;
}

/* One of several audiences is enough if the token was issued to this client. */
static bool is_for(const cJSON *claims, const char *client_id)
{
    const cJSON *audience = json_get(claims, "aud"), *one;
    const char *party = json_get_string(claims, "azp");
    bool is_named = cJSON_IsString(audience) && strcmp(audience->valuestring, client_id) == 0;
    if (cJSON_IsArray(audience))
        cJSON_ArrayForEach(one, audience)
            is_named = is_named || (cJSON_IsString(one) && strcmp(one->valuestring, client_id) == 0);
    if (party != NULL)
        return is_named && strcmp(party, client_id) == 0;
    return is_named && (cJSON_IsString(audience) || cJSON_GetArraySize(audience) == 1);
}

/* Whether the claim is a time from `from_s` to `to_s`. */
static bool is_between(const cJSON *claims, const char *name, int64_t from_s, int64_t to_s)
{
    const cJSON *value = json_get(claims, name);
    return cJSON_IsNumber(value) && value->valuedouble >= (double)from_s && value->valuedouble <= (double)to_s;
}

static enum status check_claims(const cJSON *claims, const struct id_token_expected *expected, struct error *err)
{
    const char *issuer = json_get_string(claims, "iss"), *nonce = json_get_string(claims, "nonce"),
               *subject = json_get_string(claims, "sub");
    const int64_t now_s = expected->now_s, latest_s = INT64_C(1) << 40;
    if (issuer == NULL || strcmp(issuer, expected->issuer) != 0)
        return wrong(err, "is from another issuer than auth.oidc.issuer");
    if (!is_for(claims, expected->client_id))
        return wrong(err, "is for another client than auth.oidc.client_id");
    if (!is_between(claims, "exp", now_s - ID_TOKEN_LEEWAY_S + 1, latest_s))
        return wrong(err, "has expired; check for clock skew between both machines");
    if (!is_between(claims, "iat", 0, now_s + ID_TOKEN_LEEWAY_S) ||
        (json_get(claims, "nbf") != NULL && !is_between(claims, "nbf", 0, now_s + ID_TOKEN_LEEWAY_S)))
        return wrong(err, "is not valid yet; check for clock skew between both machines");
    if (nonce == NULL || strcmp(nonce, expected->nonce) != 0)
        return wrong(err, "belongs to another sign-in");
    if (subject == NULL || subject[0] == '\0')
        return wrong(err, "names nobody");
    return STATUS_OK;
}

enum status id_token_read(struct bytes token, const cJSON *keys, const struct id_token_expected *expected, cJSON **ret,
                          struct error *err)
{
    struct parts parts;
    if (token.size > ID_TOKEN_MAX || !split(token, &parts))
        return wrong(err, "is not a signed JWT of at most 64 KiB");
    enum status status = check_signature(&parts, keys, err);
    if (status != STATUS_OK)
        return status;
    cJSON *claims = read_object(parts.claims);
    status = claims != NULL ? check_claims(claims, expected, err) : wrong(err, "has no claims");
    if (status == STATUS_OK)
        *ret = claims;
    else
        cJSON_Delete(claims);
    return status;
}
