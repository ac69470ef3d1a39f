/* The client of OAuth 2 that e-mail and webhooks share. Each secret is overwritten before its memory is freed. */
#include "oauth.h"

#include <time.h>

#include <cjson/cJSON.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <chronos/secret_reference.h>

#include "run_params.h"

enum {
    RESPONSE_MAX = 64 * 1024,
    LIFETIME_MAX_S = 86400,
    RESERVE_MS = 60000, /* a token must last until its request arrives */
    MS_PER_S = 1000,
    NS_PER_MS = 1000000,
};

/* ---- The options ---- */

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns a key of oauth.params that the client sets itself, or NULL. */
static const char *find_reserved_field(const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        if (param_is(param, "oauth.params") && words_have("grant_type client_id client_secret scope ", param->key))
            return param->key;
    }
    return NULL;
}

int32_t oauth_check(const struct chronos_run *run, enum oauth_purpose purpose, bool saving, struct chronos_error *err)
{
    const char *url = run_param_text(run, "oauth.token_url");
    if (url == NULL)
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.token_url: is missing");
    const bool is_reference = saving && url[0] == '$' && text_has_secret(url);
    if (!is_reference && !has_prefix(url, "https://"))
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.token_url: write a URL that begins with https://");

    if (run_param(run, "oauth.client_id") == NULL)
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.client_id: is missing");
    if (run_param(run, "oauth.client_secret") == NULL && run_param(run, "oauth.refresh_token") == NULL)
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.client_secret: is missing%s",
                            purpose == OAUTH_FOR_MAIL ? "; give it, oauth.refresh_token, or both" : "");

    const char *reserved = find_reserved_field(run);
    if (reserved != NULL && strcasecmp(reserved, "grant_type") == 0)
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "oauth.params: remove grant_type; it is always client_credentials");
    if (reserved != NULL)
        return plugin_error(err, CHRONOS_INVALID, 0, "oauth.params: remove %s, and set oauth.%s", reserved, reserved);
    return CHRONOS_OK;
}

/* ---- The client ---- */

/* Returns the most bytes that put_encoded writes for a text, which may be NULL, with one separator. */
static size_t encoded_size(const char *text)
{
    return text != NULL ? strlen("%XX") * strlen(text) + 1 : 0;
}

/* Writes a text as a value of a form, and returns the place of its NUL. libcurl's function would leave copies. */
static char *put_encoded(char *out, const char *text)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~";
    for (; *text != '\0'; text++) {
        if (strchr(plain, *text) != NULL)
            *out++ = *text;
        else
            out += snprintf(out, sizeof "%XX", "%%%02X", (unsigned char)*text);
    }
    *out = '\0';
    return out;
}

static char *put_field(char *out, const char *name, const char *value)
{
    out = put_encoded(stpcpy(out, "&"), name);
    return put_encoded(stpcpy(out, "="), value);
}

/* NULL: no memory. */
static char *new_encoded(const char *text)
{
    char *encoded = malloc(encoded_size(text));
    if (encoded != NULL)
        (void)put_encoded(encoded, text);
    return encoded;
}

/* Returns the name that an option has in the form, or NULL if the form lacks it. */
static const char *field_name(const struct chronos_param *param, bool is_basic)
{
    if (param_is(param, "oauth.params"))
        return param->key;

    const bool is_credential = param_is(param, "oauth.client_id") || param_is(param, "oauth.client_secret");
    if (param_is(param, "oauth.scope") || (is_credential && !is_basic))
        return param->name + strlen("oauth.");
    return NULL;
}

/* NULL: no memory. */
static char *new_fields(const struct chronos_run *run, bool is_basic)
{
    size_t size = 1;
    for (uint32_t i = 0; i < run->n_params; i++) {
        const char *name = field_name(&run->params[i], is_basic);
        if (name != NULL)
            size += encoded_size(name) + encoded_size(param_text(&run->params[i]));
    }

    char *fields = calloc(1, size), *end = fields;
    for (uint32_t i = 0; fields != NULL && i < run->n_params; i++) {
        const char *name = field_name(&run->params[i], is_basic);
        if (name != NULL)
            end = put_field(end, name, param_text(&run->params[i]));
    }
    return fields;
}

/* The NUL separates the texts. */
static bool hash_text(EVP_MD_CTX *hash, const char *text)
{
    return EVP_DigestUpdate(hash, text, strlen(text) + 1) == 1;
}

/* False: no memory. */
static bool write_key(const struct chronos_run *run, unsigned char key[OAUTH_KEY_SIZE])
{
    EVP_MD_CTX *hash = EVP_MD_CTX_new();
    if (hash == NULL)
        return false;

    bool ok = EVP_DigestInit_ex(hash, EVP_sha256(), NULL) == 1;
    for (uint32_t i = 0; ok && i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        const bool is_of_tls = has_prefix(param->name, "tls.") || param_is(param, "ca_file");
        if (!is_of_tls && !has_prefix(param->name, "oauth."))
            continue;
        ok &= hash_text(hash, param->name);
        ok &= hash_text(hash, param->key != NULL ? param->key : "");
        ok &= hash_text(hash, param_text(param));
    }
    if (ok)
        ok = EVP_DigestFinal_ex(hash, key, NULL) == 1;
    EVP_MD_CTX_free(hash);
    return ok;
}

/* False: no memory. */
static bool fill_client(struct oauth_client *client, const struct chronos_run *run)
{
    const char *client_auth = run_param_text(run, "oauth.client_auth");
    const bool is_basic = client_auth != NULL && strcmp(client_auth, "basic") == 0;
    if (is_basic) { /* RFC 6749, section 2.3.1, encodes both before base64. */
        client->user = new_encoded(run_param_text(run, "oauth.client_id"));
        client->password = new_encoded(run_param_text(run, "oauth.client_secret"));
        if (client->user == NULL || client->password == NULL)
            return false;
    }

    client->fields = new_fields(run, is_basic);
    bool ok = client->fields != NULL;
    ok &= text_copy(&client->token_url, run_param_text(run, "oauth.token_url"));
    ok &= text_copy(&client->refresh_token, run_param_text(run, "oauth.refresh_token"));
    ok &= write_key(run, client->key);
    return ok;
}

struct oauth_client *oauth_client_new(const struct chronos_run *run, enum oauth_purpose purpose)
{
    struct oauth_client *client = malloc(sizeof *client);
    if (client == NULL)
        return NULL;

    *client = (struct oauth_client){.references = 1, .purpose = purpose};
    if (!fill_client(client, run)) {
        oauth_client_unref(client);
        return NULL;
    }
    return client;
}

struct oauth_client *oauth_client_ref(struct oauth_client *client)
{
    client->references++;
    return client;
}

void oauth_client_unref(struct oauth_client *client)
{
    if (client == NULL || --client->references > 0)
        return;

    text_free_secret(client->token_url);
    text_free_secret(client->fields);
    text_free_secret(client->user);
    text_free_secret(client->password);
    text_free_secret(client->refresh_token);
    free(client);
}

bool oauth_clients_share_token(const struct oauth_client *a, const struct oauth_client *b)
{
    return CRYPTO_memcmp(a->key, b->key, OAUTH_KEY_SIZE) == 0;
}

/* ---- Tokens ---- */

/* `lifetime_ms` 0: unknown. NULL: no memory. */
static struct oauth_token *token_new(const char *text, int64_t lifetime_ms, int64_t now_ms)
{
    struct oauth_token *token = calloc(1, sizeof *token + strlen(text) + 1);
    if (token == NULL)
        return NULL;

    const int64_t reserve_ms = lifetime_ms / 2 < RESERVE_MS ? lifetime_ms / 2 : RESERVE_MS;
    token->references = 1;
    token->has_lifetime = lifetime_ms > 0;
    token->reuse_until_ms = now_ms + lifetime_ms - reserve_ms;
    memcpy(token->text, text, strlen(text) + 1);
    return token;
}

struct oauth_token *oauth_token_ref(struct oauth_token *token)
{
    token->references++;
    return token;
}

void oauth_token_unref(struct oauth_token *token)
{
    if (token == NULL || --token->references > 0)
        return;

    explicit_bzero(token->text, strlen(token->text));
    free(token);
}

static int64_t system_ms(clockid_t clock)
{
    struct timespec now = {0};
    (void)clock_gettime(clock, &now); /* Linux has both clocks. */
    return (int64_t)now.tv_sec * MS_PER_S + now.tv_nsec / NS_PER_MS;
}

int64_t oauth_now_ms(const struct chronos_host *host)
{
    /* The host's monotonic clock stops during a suspend. */
    const int64_t awake_ms = system_ms(CLOCK_MONOTONIC);
    const int64_t suspended_ms = system_ms(CLOCK_BOOTTIME) - awake_ms;
    return host->ops->now(host, CHRONOS_CLOCK_MONOTONIC) / NS_PER_MS + suspended_ms;
}

/* ---- The cache ---- */

struct oauth_grant {
    struct oauth_grant *next;
    unsigned char key[OAUTH_KEY_SIZE];
    struct oauth_token *token;
    char *refresh_token; /* that the server has given in place of the configured one; NULL: none */
};

/* Returns the client's grant, which becomes the most recently used one, or NULL. */
static struct oauth_grant *find_grant(struct oauth_cache *cache, const struct oauth_client *client)
{
    for (struct oauth_grant **link = &cache->first; *link != NULL; link = &(*link)->next) {
        struct oauth_grant *grant = *link;
        if (CRYPTO_memcmp(grant->key, client->key, OAUTH_KEY_SIZE) != 0)
            continue;

        *link = grant->next;
        grant->next = cache->first;
        cache->first = grant;
        return grant;
    }
    return NULL;
}

static void delete_grant(struct oauth_cache *cache, struct oauth_grant **link)
{
    struct oauth_grant *grant = *link;
    *link = grant->next;
    cache->count--;

    oauth_token_unref(grant->token);
    text_free_secret(grant->refresh_token);
    free(grant);
}

/* Returns the client's grant, and adds an empty one if it has none. NULL: no memory. */
static struct oauth_grant *need_grant(struct oauth_cache *cache, const struct oauth_client *client)
{
    struct oauth_grant *grant = find_grant(cache, client);
    if (grant != NULL)
        return grant;

    grant = calloc(1, sizeof *grant);
    if (grant == NULL)
        return NULL;
    memcpy(grant->key, client->key, OAUTH_KEY_SIZE);
    grant->next = cache->first;
    cache->first = grant;
    cache->count++;

    struct oauth_grant **last = &grant->next;
    while (*last != NULL && (*last)->next != NULL)
        last = &(*last)->next;
    if (*last != NULL && cache->count > OAUTH_GRANTS_MAX)
        delete_grant(cache, last);
    return grant;
}

struct oauth_token *oauth_cached_token(struct oauth_cache *cache, const struct oauth_client *client, int64_t now_ms)
{
    const struct oauth_grant *grant = find_grant(cache, client);
    if (grant == NULL || grant->token == NULL)
        return NULL;

    struct oauth_token *token = grant->token;
    const bool is_reusable = token->has_lifetime && !token->is_dropped && now_ms < token->reuse_until_ms;
    return is_reusable ? token : NULL;
}

void oauth_cache_deinit(struct oauth_cache *cache)
{
    while (cache->first != NULL)
        delete_grant(cache, &cache->first);
}

/* ---- The request ---- */

static size_t on_response(char *data, size_t one, size_t size, void *arg)
{
    struct oauth_request *request = arg;
    (void)one; /* always 1 */
    if (size > RESPONSE_MAX - request->size) {
        request->is_too_large = true;
        return 0;
    }

    memcpy(request->response + request->size, data, size);
    request->size += size;
    return size;
}

bool oauth_request_init(struct oauth_request *request, struct oauth_cache *cache, const struct oauth_client *client)
{
    const struct oauth_grant *grant = find_grant(cache, client);
    const bool is_rotated = grant != NULL && grant->refresh_token != NULL;
    const char *refresh_token = is_rotated ? grant->refresh_token : client->refresh_token;

    request->response = malloc(RESPONSE_MAX);
    request->form = malloc(sizeof "grant_type=client_credentials&refresh_token=" + encoded_size(refresh_token) +
                           strlen(client->fields));
    if (request->form == NULL)
        return false;

    char *end = stpcpy(request->form, "grant_type=");
    if (refresh_token != NULL)
        end = put_field(stpcpy(end, "refresh_token"), "refresh_token", refresh_token);
    else
        end = stpcpy(end, "client_credentials");
    (void)stpcpy(end, client->fields);
    return request->response != NULL;
}

bool oauth_request_prepare(struct oauth_request *request, const struct oauth_client *client, CURL *easy)
{
    bool ok = curl_easy_setopt(easy, CURLOPT_URL, client->token_url) == CURLE_OK;
    ok &= curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE, (long)strlen(request->form)) == CURLE_OK;
    ok &= curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->form) == CURLE_OK;
    ok &= curl_easy_setopt(easy, CURLOPT_TIMEOUT, (long)OAUTH_REQUEST_S) == CURLE_OK;
    ok &= curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_response) == CURLE_OK;
    ok &= curl_easy_setopt(easy, CURLOPT_WRITEDATA, request) == CURLE_OK;
    if (client->user != NULL) {
        ok &= curl_easy_setopt(easy, CURLOPT_USERNAME, client->user) == CURLE_OK;
        ok &= curl_easy_setopt(easy, CURLOPT_PASSWORD, client->password) == CURLE_OK;
    }
    return ok;
}

void oauth_request_deinit(struct oauth_request *request)
{
    text_free_secret(request->form);
    if (request->response != NULL)
        explicit_bzero(request->response, request->size);
    free(request->response);
    *request = (struct oauth_request){.size = 0};
}

/* ---- The response ---- */

/* NULL unless it is printable ASCII, because a control character would add a header, or a field to a login. */
static const char *token_in(const cJSON *response, const char *name)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(response, name));
    if (text == NULL || text[0] == '\0' || strlen(text) > OAUTH_TOKEN_MAX)
        return NULL;

    for (const char *at = text; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~')
            return NULL;
    return text;
}

/* Returns the access token, or NULL if there is none, or if it is of another type. Some servers name no type. */
static const char *bearer_token_in(const cJSON *response)
{
    const char *type = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(response, "token_type"));
    if (type != NULL && strcasecmp(type, "bearer") != 0)
        return NULL;
    return token_in(response, "access_token");
}

/* 0: the response names none. Some servers send the number as a text. */
static int64_t lifetime_ms_in(const cJSON *response)
{
    const cJSON *field = cJSON_GetObjectItemCaseSensitive(response, "expires_in");
    long long seconds = 0;
    if (cJSON_IsNumber(field))
        seconds = field->valueint;
    else if (cJSON_IsString(field))
        seconds = strtoll(field->valuestring, NULL, 10);

    if (seconds <= 0)
        return 0;
    return (seconds < LIFETIME_MAX_S ? seconds : LIFETIME_MAX_S) * MS_PER_S;
}

/* Returns the error's code with advice. The server's own text can quote the request, so only known codes pass. */
static const char *advice_for(const char *error, const struct oauth_client *client)
{
    static const struct {
        const char *error, *usual, *with_refresh_token, *for_webhook;
    } rows[] = {
        {"invalid_client", "invalid_client; correct oauth.client_id or oauth.client_secret",
         .for_webhook = "invalid_client; correct oauth.client_id or oauth.client_secret, or change oauth.client_auth"},
        /* Keycloak answers so to a wrong secret. */
        {"unauthorized_client",
         .usual =
             "unauthorized_client; correct oauth.client_id or oauth.client_secret, or allow that client this grant"},
        {"invalid_grant", "invalid_grant; check oauth.client_id, oauth.scope and the permissions of that client",
         .with_refresh_token = "invalid_grant; oauth.refresh_token has expired or was revoked, so get a new one"},
        {"unsupported_grant_type", "unsupported_grant_type; set or remove oauth.refresh_token",
         .for_webhook = "unsupported_grant_type; check oauth.token_url, and allow the grant client_credentials there"},
        {"invalid_scope", .usual = "invalid_scope; correct oauth.scope"},
        {"invalid_request", "invalid_request; check oauth.token_url and oauth.scope",
         .for_webhook = "invalid_request; check oauth.scope, oauth.params and oauth.client_auth"},
        {"invalid_target", "invalid_target; correct oauth.scope",
         .for_webhook = "invalid_target; correct the resource or audience in oauth.params"},
        {"access_denied", "access_denied; check oauth.client_secret and the permissions of that client",
         .for_webhook = "access_denied; check oauth.client_secret, oauth.params and the permissions of that client"},
    };

    for (size_t i = 0; error != NULL && i < sizeof rows / sizeof *rows; i++) {
        if (strcmp(error, rows[i].error) != 0)
            continue;
        if (client->refresh_token != NULL && rows[i].with_refresh_token != NULL)
            return rows[i].with_refresh_token;
        if (client->purpose == OAUTH_FOR_WEBHOOK && rows[i].for_webhook != NULL)
            return rows[i].for_webhook;
        return rows[i].usual;
    }
    return "no bearer token; check oauth.token_url and oauth.scope";
}

static void write_refusal(const cJSON *response, long status, const struct oauth_client *client,
                          char refusal[OAUTH_REFUSAL_SIZE])
{
    /* Microsoft adds a number to an error, and documents it with the prefix AADSTS. */
    const cJSON *number = cJSON_GetArrayItem(cJSON_GetObjectItemCaseSensitive(response, "error_codes"), 0);
    char detail[sizeof " (AADSTS2147483647)"] = "";
    if (cJSON_IsNumber(number) && number->valueint > 0)
        (void)snprintf(detail, sizeof detail, " (AADSTS%d)", number->valueint);

    (void)snprintf(refusal, OAUTH_REFUSAL_SIZE, "answered %ld%s with %s", status, detail,
                   advice_for(token_in(response, "error"), client));
}

/* Keeps a new refresh token. After invalid_grant, the next request uses the configured one again. */
static void rotate_refresh_token(const cJSON *response, struct oauth_cache *cache, const struct oauth_client *client)
{
    const char *error = token_in(response, "error"), *rotated = token_in(response, "refresh_token");
    const bool is_refused = error != NULL && strcmp(error, "invalid_grant") == 0;
    if (rotated == NULL && !is_refused)
        return;

    struct oauth_grant *grant = need_grant(cache, client);
    if (grant == NULL)
        return;
    text_free_secret(grant->refresh_token);
    (void)text_copy(&grant->refresh_token, rotated); /* Without memory, the configured one is used. */
}

/* NULL: no memory. */
static struct oauth_token *cache_token(struct oauth_cache *cache, const struct oauth_client *client,
                                       struct oauth_token *token)
{
    struct oauth_grant *grant = need_grant(cache, client);
    if (grant == NULL) {
        oauth_token_unref(token);
        return NULL;
    }

    oauth_token_unref(grant->token);
    grant->token = token;
    return token;
}

static void delete_response(cJSON *response)
{
    const cJSON *field;
    cJSON_ArrayForEach(field, response)
        if (cJSON_IsString(field))
            explicit_bzero(field->valuestring, strlen(field->valuestring));
    cJSON_Delete(response);
}

struct oauth_token *oauth_take_response(const struct oauth_request *request, long status, struct oauth_cache *cache,
                                        const struct oauth_client *client, int64_t now_ms,
                                        char refusal[OAUTH_REFUSAL_SIZE])
{
    cJSON *response = cJSON_ParseWithLength(request->response, request->is_too_large ? 0 : request->size);
    if (client->refresh_token != NULL)
        rotate_refresh_token(response, cache, client);

    const char *text = bearer_token_in(response);
    struct oauth_token *token = NULL;
    if (text != NULL && status >= 200 && status < 300)
        token = cache_token(cache, client, token_new(text, lifetime_ms_in(response), now_ms));
    if (token == NULL)
        write_refusal(response, status, client, refusal);

    delete_response(response);
    return token;
}
