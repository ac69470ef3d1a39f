#include "lib/oidc/metadata.h"

#include <string.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"

static enum status read_url(const cJSON *document, const char *name, char out[PROVIDER_URL_MAX + 1], struct error *err)
{
    const char *url = json_get_string(document, name),
               *problem = url != NULL ? provider_url_check(url, false) : "is missing";
    if (problem == NULL && strlen(url) > PROVIDER_URL_MAX)
        problem = "is too long";
    if (problem != NULL)
        return error_set(err, STATUS_PROVIDER_FAILED, "%s of the identity provider %s", name, problem);
    memcpy(out, url, strlen(url) + 1);
    return STATUS_OK;
}

/* `otherwise`: the answer if the provider has no such list. */
static bool lists(const cJSON *document, const char *name, const char *word, bool otherwise)
{
    const cJSON *list = json_get(document, name), *one;
    if (!cJSON_IsArray(list))
        return otherwise;
    cJSON_ArrayForEach(one, list)
        if (cJSON_IsString(one) && strcmp(one->valuestring, word) == 0)
            return true;
    return false;
}

static enum status read_document(const cJSON *document, const char *issuer, const char *groups_claim,
                                 struct metadata *ret, struct error *err)
{
    static const char scopes[] = "scopes_supported", methods[] = "token_endpoint_auth_methods_supported";
    const char *named = json_get_string(document, "issuer");
    if (named == NULL || strcmp(named, issuer) != 0)
        return error_set(err, STATUS_PROVIDER_FAILED,
                         "the identity provider calls itself \"%.200s\"; write that as "
                         "auth.oidc.issuer",
                         named != NULL ? named : "");
    enum status status = read_url(document, "authorization_endpoint", ret->authorization_endpoint, err);
    if (status == STATUS_OK)
        status = read_url(document, "token_endpoint", ret->token_endpoint, err);
    if (status == STATUS_OK)
        status = read_url(document, "jwks_uri", ret->keys_url, err);
    if (status == STATUS_OK && json_get_string(document, "userinfo_endpoint") != NULL)
        status = read_url(document, "userinfo_endpoint", ret->userinfo_endpoint, err);
    if (status != STATUS_OK)
        return status;
    ret->has_profile_scope = lists(document, scopes, "profile", true);
    ret->has_email_scope = lists(document, scopes, "email", true);
    ret->has_groups_scope = strchr(groups_claim, ' ') == NULL && lists(document, scopes, groups_claim, false);
    ret->posts_secret =
        !lists(document, methods, "client_secret_basic", true) && lists(document, methods, "client_secret_post", false);
    return STATUS_OK;
}

enum status metadata_read(struct bytes text, const char *issuer, const char *groups_claim, struct metadata *ret,
                          struct error *err)
{
    cJSON *document = NULL;
    struct metadata read = {.keys_url = ""};
    if (text.size == 0 || json_parse(text.data, text.size, &document, err) != STATUS_OK || !cJSON_IsObject(document)) {
        cJSON_Delete(document);
        return error_set(err, STATUS_PROVIDER_FAILED,
                         "the discovery document of the identity provider is not a JSON object");
    }
    enum status status = read_document(document, issuer, groups_claim, &read, err);
    cJSON_Delete(document);
    if (status == STATUS_OK)
        *ret = read;
    return status;
}
