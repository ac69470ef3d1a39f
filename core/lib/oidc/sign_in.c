#include "lib/oidc/sign_in.h"

#include <string.h>

#include <curl/curl.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/oidc/id_token.h"

bool oidc_init(void)
{
    return curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

enum status oidc_discover(const struct oidc_client *client, struct metadata *ret, struct error *err)
{
    struct buffer url, answer;
    size_t size = strlen(client->issuer);
    buffer_init(&url, 2 * PROVIDER_URL_MAX);
    buffer_init(&answer, PROVIDER_ANSWER_MAX);
    buffer_append(&url, client->issuer, size - (client->issuer[size - 1] == '/'));
    buffer_append_string(&url, "/.well-known/openid-configuration");
    enum status status =
        url.failed != STATUS_OK
            ? error_no_memory(err)
            : fetch(&(struct fetch){.url = url.data, .is_cancelled = client->is_cancelled}, &answer, err);
    if (status == STATUS_UNAUTHENTICATED)
        status = err->code = STATUS_PROVIDER_FAILED; /* no user was refused yet */
    if (status == STATUS_OK)
        status = metadata_read(buffer_bytes(&answer), client->issuer, client->groups_claim, ret, err);
    buffer_deinit(&url);
    buffer_deinit(&answer);
    return status;
}

static void append_field(struct buffer *out, const char *name, const char *value)
{
    buffer_append_char(out, '&');
    buffer_append_string(out, name);
    buffer_append_char(out, '=');
    fetch_escape(out, value);
}

static void append_scope(struct buffer *out, const char *scope)
{
    buffer_append_string(out, "%20");
    fetch_escape(out, scope);
}

static void append_given_scopes(struct buffer *out, const struct oidc_client *client)
{
    char words[sizeof client->scopes], *rest = NULL;
    memcpy(words, client->scopes, sizeof words);
    for (const char *word = strtok_r(words, " ,", &rest); word != NULL; word = strtok_r(NULL, " ,", &rest))
        if (strcmp(word, "openid") != 0)
            append_scope(out, word);
}

static void append_offered_scopes(struct buffer *out, const struct oidc_client *client, const struct metadata *metadata)
{
    if (metadata->has_profile_scope)
        append_scope(out, "profile");
    if (metadata->has_email_scope)
        append_scope(out, "email");
    if (metadata->has_groups_scope && !client->skips_groups_scope)
        append_scope(out, client->groups_claim);
}

void oidc_authorization_url(const struct oidc_client *client, const struct metadata *metadata, const char *redirect_uri,
                            const struct flow_texts *texts, struct buffer *out)
{
    buffer_append_string(out, metadata->authorization_endpoint);
    buffer_append_string(
        out, strchr(metadata->authorization_endpoint, '?') != NULL ? "&response_type=code" : "?response_type=code");
    append_field(out, "client_id", client->id);
    append_field(out, "redirect_uri", redirect_uri);
    append_field(out, "scope", "openid");
    if (client->scopes[0] != '\0')
        append_given_scopes(out, client);
    else
        append_offered_scopes(out, client, metadata);
    append_field(out, "state", texts->state);
    buffer_append_string(out, client->skips_groups_scope ? OIDC_STATE_WITHOUT_GROUPS : "");
    append_field(out, "nonce", texts->nonce);
    append_field(out, "code_challenge", texts->challenge);
    append_field(out, "code_challenge_method", "S256");
}

/* The answer of a request as a JSON object. */
static enum status ask(const struct fetch *request, cJSON **ret, struct error *err)
{
    struct buffer answer;
    cJSON *document = NULL;
    buffer_init(&answer, PROVIDER_ANSWER_MAX);
    enum status status = fetch(request, &answer, err);
    if (status == STATUS_OK && (answer.size == 0 || json_parse(answer.data, answer.size, &document, err) != STATUS_OK ||
                                !cJSON_IsObject(document)))
        status = error_set(err, STATUS_PROVIDER_FAILED, "the identity provider answered without a JSON object");
    if (answer.data != NULL)
        explicit_bzero(answer.data, answer.size);
    buffer_deinit(&answer);
    if (status == STATUS_OK)
        *ret = document;
    else
        cJSON_Delete(document);
    return status;
}

/* Client and secret go into the header or the body, as the provider likes (RFC 6749 2.3.1). */
static enum status exchange(const struct oidc_client *client, const struct metadata *metadata,
                            const struct oidc_grant *grant, cJSON **ret, struct error *err)
{
    struct buffer form, name, secret;
    const bool in_header = client->secret[0] != '\0' && !metadata->posts_secret;
    buffer_init(&form, PROVIDER_ANSWER_MAX);
    buffer_init(&name, PROVIDER_ANSWER_MAX);
    buffer_init(&secret, PROVIDER_ANSWER_MAX);
    buffer_append_string(&form, "grant_type=authorization_code");
    append_field(&form, "code", grant->code);
    append_field(&form, "redirect_uri", grant->redirect_uri);
    append_field(&form, "code_verifier", grant->verifier);
    if (!in_header)
        append_field(&form, "client_id", client->id);
    if (!in_header && client->secret[0] != '\0')
        append_field(&form, "client_secret", client->secret);
    fetch_escape(&name, client->id);
    fetch_escape(&secret, client->secret);
    enum status status = form.failed != STATUS_OK || name.failed != STATUS_OK || secret.failed != STATUS_OK
                             ? error_no_memory(err)
                             : ask(&(struct fetch){.url = metadata->token_endpoint,
                                                   .form = form.data,
                                                   .username = in_header ? name.data : NULL,
                                                   .password = in_header ? secret.data : NULL,
                                                   .is_cancelled = client->is_cancelled},
                                   ret, err);
    buffer_deinit(&form);
    buffer_deinit(&name);
    buffer_deinit(&secret);
    return status;
}

static enum status read_claims(const struct oidc_client *client, const struct metadata *metadata,
                               const struct oidc_grant *grant, const char *token, cJSON **ret, struct error *err)
{
    cJSON *keys = NULL;
    const struct id_token_expected expected = {
        .issuer = client->issuer, .client_id = client->id, .nonce = grant->nonce, .now_s = grant->now_s};
    enum status status =
        ask(&(struct fetch){.url = metadata->keys_url, .is_cancelled = client->is_cancelled}, &keys, err);
    if (status == STATUS_OK)
        status = id_token_read((struct bytes){token, strlen(token)}, keys, &expected, ret, err);
    cJSON_Delete(keys);
    return status;
}

/* Many providers put the groups there, and not into the ID token. With `is_optional`, a failed request is OK
 * and leaves *ret alone. */
static enum status read_userinfo(const struct oidc_client *client, const struct metadata *metadata, const char *token,
                                 const cJSON *claims, bool is_optional, cJSON **ret, struct error *err)
{
    cJSON *more = NULL;
    enum status status =
        ask(&(struct fetch){.url = metadata->userinfo_endpoint, .bearer = token, .is_cancelled = client->is_cancelled},
            &more, err);
    if (status != STATUS_OK && is_optional)
        return STATUS_OK;
    if (status == STATUS_OK && strcmp(json_get_text(more, "sub"), json_get_text(claims, "sub")) != 0)
        status = error_set(err, STATUS_UNAUTHENTICATED, "the userinfo of the identity provider is for another user");
    if (status == STATUS_OK)
        *ret = more;
    else
        cJSON_Delete(more);
    return status;
}

enum status oidc_identify(const struct oidc_client *client, const struct metadata *metadata,
                          const struct oidc_grant *grant, struct identity *ret, struct error *err)
{
    cJSON *tokens = NULL, *claims = NULL, *more = NULL;
    enum status status = exchange(client, metadata, grant, &tokens, err);
    if (status == STATUS_OK)
        status = read_claims(client, metadata, grant, json_get_text(tokens, "id_token"), &claims, err);
    const char *access = json_get_text(tokens, "access_token");
    bool has_groups = claim_find(claims, client->groups_claim) != NULL;
    bool is_enough = has_groups && (!client->needs_email || claim_verified_email(claims) != NULL);
    if (status == STATUS_OK && !is_enough && metadata->userinfo_endpoint[0] != '\0' && access[0] != '\0' &&
        access[strcspn(access, "\r\n")] == '\0')
        status = read_userinfo(client, metadata, access, claims, has_groups, &more, err);
    if (status == STATUS_OK && !identity_of(claims, more, client->groups_claim, ret))
        status = error_no_memory(err);
    cJSON_Delete(tokens);
    cJSON_Delete(claims);
    cJSON_Delete(more);
    return status;
}
