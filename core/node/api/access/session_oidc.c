/* Signing in with an identity provider: the browser goes there and comes back to the callback, perhaps of another node,
 * which gives the page a one-time code for POST /session. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/id.h"
#include "lib/base/json_get.h"
#include "node/api/access/provider_calls.h"
#include "node/api/request/change.h"
#include "node/api/request/operation.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "state/audit/grant.h"

#define FLOW_MS INT64_C(600000)
#define COOKIE "chronos_sign_in"

static const char callback[] = "/api/v1/session/oidc/callback", key_name[] = "oidc";

enum { LOCATION_MAX = 16 * 1024, STATE_MAX = 256, REFUSAL_MAX = 128 };

static void call_free(void *data)
{
    struct provider_call *call = data;
    cJSON_Delete(call->identity.account);
    explicit_bzero(call, sizeof *call);
    free(call);
}

static void refuse(struct operation *operation, const struct error *err)
{
    const struct provider_call *call = operation->data;
    browser_sign_in_refuse(operation, &call->browser, err);
}

static void refuse_as(struct operation *operation, enum status code, const char *message)
{
    struct error err;
    (void)error_set(&err, code, "%s", message); /* the next line sends it */
    refuse(operation, &err);
}

/* --- the key of the cookies --- */

/* NOT_FOUND: the state has none yet. */
static enum status read_key(const struct api *api, uint8_t key[FLOW_KEY_SIZE], struct error *err)
{
    struct state_view view;
    struct resource_row row;
    cJSON *document = NULL;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_resource(&view, RESOURCE_SIGN_IN_KEY, key_name, &row, err);
    if (status == STATUS_OK)
        status = json_parse(row.document.data, row.document.size, &document, err);
    state_view_end(&view);
    if (status != STATUS_OK)
        return status;
    const cJSON *text = json_get(document, "key");
    if (!cJSON_IsString(text) || !token_digest_parse((struct bytes){text->valuestring, strlen(text->valuestring)}, key))
        status = error_set(err, STATUS_CORRUPT, "the stored key of sign-ins is damaged");
    cJSON_Delete(document);
    return status;
}

/* If two nodes do it at once, the first key stays. */
static void propose_key(struct operation *operation)
{
    uint8_t key[FLOW_KEY_SIZE];
    char text[TOKEN_DIGEST_TEXT_SIZE], document[TOKEN_DIGEST_TEXT_SIZE + 16];
    struct resource_put put = {.kind = RESOURCE_SIGN_IN_KEY, .expected_version = RESOURCE_VERSION_NONE};
    struct buffer command;
    struct error err;
    random_bytes_secure(key, sizeof key);
    token_digest_format(key, text);
    (void)snprintf(document, sizeof document, "{\"key\":\"%s\"}", text); /* fits */
    memcpy(put.name, key_name, sizeof key_name);
    put.document = (struct bytes){document, strlen(document)};
    buffer_init(&command, ENTRY_SIZE_MAX);
    resource_put_encode(&put, &command);
    enum status status = command.failed != STATUS_OK
                             ? error_no_memory(&err)
                             : operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&command), &err);
    explicit_bzero(key, sizeof key);
    explicit_bzero(text, sizeof text);
    explicit_bzero(document, sizeof document);
    buffer_deinit(&command);
    if (status != STATUS_OK)
        refuse(operation, &err);
}

/* --- the address of the callback --- */

/* Without auth.oidc.redirect_uri it is the address that the browser has asked. */
/* Whether server.public_url has HTTPS and this host, as behind a proxy that ends TLS. */
static bool is_public_https(const struct api *api, struct bytes host)
{
    static const char scheme[] = "https://";
    const char *url = config_in_force(api->config.config)->server.public_url;
    if (url == NULL || strncmp(url, scheme, strlen(scheme)) != 0)
        return false;
    const char *name = url + strlen(scheme);
    return host.size > 0 && strcspn(name, "/") == host.size && strncasecmp(name, host.data, host.size) == 0;
}

static enum status find_redirect(const struct api *api, const struct http_request *request,
                                 char out[PROVIDER_URL_MAX + 1], struct error *err)
{
    const char *configured = users_config(api)->oidc.redirect_uri;
    struct bytes host = http_header_get(request, "Host");
    const bool has_tls = request->peer != NULL && api->config.config->server.tls_cert_file != NULL;
    const bool is_https = has_tls || is_public_https(api, host);
    int size = configured != NULL ? snprintf(out, PROVIDER_URL_MAX + 1, "%s", configured)
                                  : snprintf(out, PROVIDER_URL_MAX + 1, "%s://%.*s%s", is_https ? "https" : "http",
                                             (int)host.size, host.size > 0 ? (const char *)host.data : "", callback);
    if (size > PROVIDER_URL_MAX || provider_url_check(out, true) != NULL)
        return error_set(err, STATUS_MALFORMED, "the Host header names no address to which a browser could return");
    return STATUS_OK;
}

static void append_cookie(struct buffer *out, const char *redirect_uri, const char *value, int64_t age_ms)
{
    const char *host = strstr(redirect_uri, "://") + 3, *path = strchr(host, '/');
    bool is_plain = path != NULL && path[strcspn(path, ";,?")] == '\0';
    buffer_appendf(out, "Set-Cookie: " COOKIE "=%s; Max-Age=%d; Path=%s; HttpOnly; SameSite=Lax%s\r\n", value,
                   (int)(age_ms / 1000), is_plain ? path : "/",
                   strncmp(redirect_uri, "https:", 6) == 0 ? "; Secure" : "");
}

static struct provider_call *call_new(struct api *api, const struct http_request *request, struct error *err)
{
    const struct config *config = users_config(api);
    if (config->oidc.issuer == NULL) {
        (void)error_set(err, STATUS_NOT_FOUND, "this node has no identity provider: auth.oidc.issuer is not set");
        return NULL; /* the caller sends the error */
    }
    struct provider_call *call = calloc(1, sizeof *call);
    if (call == NULL) {
        (void)error_no_memory(err); /* as above */
        return NULL;
    }
    const char *secret = config->oidc.client_secret, *scopes = config->oidc.scopes;
    (void)snprintf(call->client.issuer, sizeof call->client.issuer, "%s", config->oidc.issuer); /* these fit */
    (void)snprintf(call->client.id, sizeof call->client.id, "%s", config->oidc.client_id);
    (void)snprintf(call->client.secret, sizeof call->client.secret, "%s", secret != NULL ? secret : "");
    (void)snprintf(call->client.groups_claim, sizeof call->client.groups_claim, "%s", config->oidc.groups_claim);
    (void)snprintf(call->client.scopes, sizeof call->client.scopes, "%s", scopes != NULL ? scopes : "");
    call->client.needs_email = config->oidc.people_count > 0;
    call->browser = browser_sign_in_of(request);
    provider_recall(api, call);
    if (find_redirect(api, request, call->redirect_uri, err) == STATUS_OK)
        return call;
    call_free(call);
    return NULL;
}

/* --- GET /session/oidc --- */

static void send_away(struct operation *operation, const uint8_t key[FLOW_KEY_SIZE])
{
    const struct provider_call *call = operation->data;
    const struct flow flow = flow_new(cluster_wall_ms(operation->api->config.cluster) + FLOW_MS);
    char cookie[FLOW_COOKIE_SIZE];
    struct flow_texts texts;
    struct buffer headers;
    if (!flow_write(&flow, &texts) || !flow_seal(&flow, key, cookie)) {
        refuse_as(operation, STATUS_INTERNAL, "OpenSSL cannot encrypt the cookie of the sign-in");
        return;
    }
    buffer_init(&headers, LOCATION_MAX);
    append_cookie(&headers, call->redirect_uri, cookie, FLOW_MS);
    buffer_append_string(&headers, "Location: ");
    oidc_authorization_url(&call->client, &call->metadata, call->redirect_uri, &texts, &headers);
    browser_sign_in_redirect(operation, &headers);
}

static void go_on(struct operation *operation);

static void on_discovered(struct operation *operation, enum status status, const struct error *err)
{
    if (status == STATUS_OK)
        go_on(operation);
    else
        refuse(operation, err);
}

static void on_key(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    bool is_there = outcome->status == STATUS_OK &&
                    (outcome->result.status == STATUS_EXISTS || outcome->result.status == STATUS_TOO_MANY);
    if (is_there || operation_check(outcome, "the key of sign-ins was refused", &err) == STATUS_OK)
        go_on(operation);
    else
        refuse(operation, &err);
}

static void go_on(struct operation *operation)
{
    struct provider_call *call = operation->data;
    uint8_t key[FLOW_KEY_SIZE];
    struct error err;
    enum status status = STATUS_OK;
    if (!call->has_metadata) {
        call->called = on_discovered;
        status = provider_call_start(operation, &err);
        if (status != STATUS_OK)
            refuse(operation, &err);
        return;
    }
    status = read_key(operation->api, key, &err);
    if (status == STATUS_OK)
        send_away(operation, key);
    else if (status != STATUS_NOT_FOUND)
        refuse(operation, &err);
    else if (call->tries++ == 0)
        propose_key(operation);
    else if (call->tries < CHANGE_RETRIES_MAX) /* the key is committed, but not yet in this node's state */
        operation_retry_later(operation, go_on);
    else
        refuse_as(operation, STATUS_NOT_READY, "this node is still catching up");
    explicit_bzero(key, sizeof key);
}

/* Takes the call. */
static void begin_sign_in(struct api *api, const struct http_request *request, struct provider_call *call)
{
    struct operation *operation = operation_begin(api, request, on_key, call, call_free);
    if (operation != NULL)
        go_on(operation);
}

static void handle_session_oidc(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct provider_call *call = call_new(api, request, &err);
    (void)match;
    if (call == NULL)
        browser_sign_in_refuse_request(api, request, 0, &err);
    else
        begin_sign_in(api, request, call);
}

/* --- the callback --- */

static struct bytes find_cookie(const struct http_request *request)
{
    struct bytes header = http_header_get(request, "Cookie");
    static const char name[] = COOKIE "=";
    const char *at = header.data, *end = header.size > 0 ? at + header.size : at;
    while (at != NULL && at < end) {
        const char *stop = memchr(at, ';', (size_t)(end - at));
        stop = stop != NULL ? stop : end;
        while (at < stop && *at == ' ')
            at++;
        if ((size_t)(stop - at) >= sizeof name - 1 && memcmp(at, name, sizeof name - 1) == 0)
            return (struct bytes){at + sizeof name - 1, (size_t)(stop - at) - (sizeof name - 1)};
        at = stop + 1;
    }
    return (struct bytes){NULL, 0};
}

/* "" if it is absent or cannot be read. */
static void read_parameter(const struct http_request *request, const char *name, char *out, size_t size)
{
    enum status status = STATUS_OK;
    if (!http_query_get(request, name, out, size, &status) || status != STATUS_OK)
        out[0] = '\0';
}

/* Fills in the texts, and what the state says of the scopes. UNAUTHENTICATED: this browser did not begin the sign-in,
 * or too long ago. */
static enum status check_state(const struct api *api, const struct http_request *request, const char *state,
                               struct provider_call *call, struct error *err)
{
    const size_t size = FLOW_TEXT_SIZE - 1;
    uint8_t key[FLOW_KEY_SIZE];
    struct flow flow = {.end_ms = 0};
    enum status status = read_key(api, key, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    call->client.skips_groups_scope = strlen(state) > size && strcmp(state + size, OIDC_STATE_WITHOUT_GROUPS) == 0;
    bool is_known = status == STATUS_OK && flow_open(find_cookie(request), key, &flow) &&
                    flow.end_ms > cluster_wall_ms(api->config.cluster) && flow_write(&flow, &call->texts) &&
                    (strlen(state) == size || call->client.skips_groups_scope) &&
                    CRYPTO_memcmp(state, call->texts.state, size) == 0;
    explicit_bzero(key, sizeof key);
    explicit_bzero(&flow, sizeof flow);
    return is_known ? STATUS_OK
                    : error_set(err, STATUS_UNAUTHENTICATED,
                                "this browser did not begin the sign-in, or more than 10 minutes ago; sign in again");
}

/* Fills in code and texts. */
static enum status read_return(const struct api *api, const struct http_request *request, struct provider_call *call,
                               struct error *err)
{
    char state[STATE_MAX];
    read_parameter(request, "code", call->code, sizeof call->code);
    read_parameter(request, "state", state, sizeof state);
    if (call->code[0] == '\0' || state[0] == '\0')
        return error_set(err, STATUS_MALFORMED, "the identity provider sends the parameters code and state");
    return check_state(api, request, state, call, err);
}

/* The provider has sent `error`. Takes the call.
 *
 * Keycloak lists the scopes of all its clients, and refuses those that Chronos was not given. So the browser goes there
 * once more, without the scope of the groups. */
static void take_refusal(struct api *api, const struct http_request *request, struct provider_call *call,
                         const char *refusal)
{
    char state[STATE_MAX], words[HTTP_TARGET_MAX] = "";
    struct error err;
    read_parameter(request, "state", state, sizeof state);
    bool is_known = check_state(api, request, state, call, &err) == STATUS_OK;
    bool is_scope = strcmp(refusal, "invalid_scope") == 0;
    if (is_known && is_scope && call->client.scopes[0] == '\0' && !call->client.skips_groups_scope) {
        call->client.skips_groups_scope = true;
        begin_sign_in(api, request, call);
        return;
    }
    call_free(call);
    if (!is_known) { /* a link must not make the node show or log any text */
        browser_sign_in_refuse_request(api, request, 0, &err);
        return;
    }
    read_parameter(request, "error_description", words, sizeof words);
    (void)error_set(&err, STATUS_UNAUTHENTICATED, "the identity provider did not sign you in: %s%s%s%s", refusal,
                    is_scope ? " (set auth.oidc.scopes to scopes that it allows this client)" : "",
                    words[0] != '\0' ? ": " : "", words); /* sent below */
    browser_sign_in_refuse_request(api, request, 0, &err);
}

static void on_ticket(struct operation *operation, const struct outcome *outcome)
{
    const struct provider_call *call = operation->data;
    struct buffer headers;
    struct error err;
    if (operation_check(outcome, "the sign-in was refused", &err) != STATUS_OK) {
        refuse(operation, &err);
        return;
    }
    buffer_init(&headers, LOCATION_MAX);
    append_cookie(&headers, call->redirect_uri, "", 0);
    browser_sign_in_append_location(&call->browser, &headers);
    browser_sign_in_redirect(operation, &headers);
}

static void explain_email(const struct provider_call *call, struct buffer *out)
{
    const char *email = json_get_string(call->identity.account, "email");
    if (email != NULL)
        buffer_appendf(out, "auth.oidc.people has no role for %s", email);
    else
        buffer_appendf(out, "the identity provider names no verified e-mail address of %s (claim email_verified)",
                       call->identity.name);
}

static void explain_groups(const struct provider_call *call, struct buffer *out)
{
    const cJSON *groups = json_get(call->identity.account, "groups"), *group;
    if (groups->child != NULL) {
        buffer_appendf(out, "auth.oidc.roles has no role for the groups of %s: ", call->identity.name);
        cJSON_ArrayForEach(group, groups)
            buffer_appendf(out, "%s\"%s\"", group != groups->child ? ", " : "", group->valuestring);
    } else if (call->identity.omits_groups) {
        buffer_appendf(out,
                       "the identity provider omits the groups of %s, as Entra ID does above 200 groups; let it send "
                       "only the groups that are assigned to the application, or use app roles with "
                       "auth.oidc.groups_claim: roles",
                       call->identity.name);
    } else {
        buffer_appendf(out,
                       "the identity provider names no groups of %s in the claim \"%s\"; let it add the claim to the "
                       "ID token",
                       call->identity.name, call->client.groups_claim);
        if (call->client.skips_groups_scope)
            buffer_appendf(out, ", or allow this client the scope \"%s\"", call->client.groups_claim);
    }
}

/* Returns FORBIDDEN. The list of groups comes last, because a long message is cut. */
static enum status refuse_account(const struct api *api, const struct provider_call *call, struct error *err)
{
    const bool has_roles = users_config(api)->oidc.role_count > 0;
    auto_buffer struct buffer why = {.limit = PROVIDER_ANSWER_MAX};
    if (call->client.needs_email)
        explain_email(call, &why);
    if (call->client.needs_email && has_roles)
        buffer_append_string(&why, ", and ");
    if (has_roles)
        explain_groups(call, &why);
    return error_set(err, STATUS_FORBIDDEN, "%s", why.size > 0 ? why.data : "this account has no role");
}

/* Keeps only the groups and the address that give a grant, and refuses an account without any. Below LEVEL_GRANTS a
 * grant with a scope does not count, because a node of version 0.9.0 could have a plain role for the same group. */
static enum status check_account(const struct api *api, struct provider_call *call, struct error *err)
{
    struct grants grants;
    struct grant_table table = users_grant_table(api, SESSION_PROVIDER);
    grants_find(&table, call->identity.account, &grants);
    if (grants.count == 0)
        return refuse_account(api, call, err);

    table.ignores_scoped = cluster_feature_level(api->config.cluster) < LEVEL_GRANTS;
    grants_find(&table, call->identity.account, &grants);
    if (grants.count == 0)
        return error_set(err, STATUS_CONFLICT,
                         "each role of %s has a scope, which needs feature level %d; upgrade all nodes",
                         call->identity.name, LEVEL_GRANTS);
    return grants_trim_account(&table, call->identity.account) ? STATUS_OK : error_no_memory(err);
}

static enum status admit_person(struct operation *operation, struct error *err)
{
    struct provider_call *call = operation->data;
    struct session person = {.account = call->identity.account};
    memcpy(person.name, call->identity.name, sizeof person.name);
    memcpy(operation->origin.principal, person.name, sizeof person.name);
    TRY(check_account(operation->api, call, err));
    return browser_sign_in_propose(operation, &call->browser, &person, on_ticket, err);
}

static void on_identified(struct operation *operation, enum status status, const struct error *err)
{
    struct api *api = operation->api;
    struct provider_call *call = operation->data;
    struct error refusal;
    if (status != STATUS_UNAUTHENTICATED)
        limiter_forgive(api->wrong_tokens, &call->address, api_monotonic_ns(api));
    if (status != STATUS_OK)
        refuse(operation, err);
    else if (admit_person(operation, &refusal) != STATUS_OK)
        refuse(operation, &refusal);
}

static void handle_session_oidc_callback(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct provider_call *call = call_new(api, request, &err);
    char refusal[REFUSAL_MAX];
    (void)match;
    read_parameter(request, "error", refusal, sizeof refusal);
    if (call != NULL && refusal[0] != '\0') {
        take_refusal(api, request, call, refusal);
        return;
    }
    if (call == NULL || read_return(api, request, call, &err) != STATUS_OK) {
        if (call != NULL)
            call_free(call);
        browser_sign_in_refuse_request(api, request, 0, &err);
        return;
    }
    call->called = on_identified;
    call->address = limiter_key_address(request->peer);
    uint64_t wait_ns = limiter_take_wrong(api->wrong_tokens, &call->address, api_monotonic_ns(api));
    if (wait_ns > 0) { /* made-up codes would keep others waiting for the provider */
        call_free(call);
        (void)error_set(&err, STATUS_TOO_MANY, "the identity provider has refused too many codes from this address");
        browser_sign_in_refuse_request(api, request, wait_ns, &err);
        return;
    }
    struct operation *operation = operation_begin(api, request, NULL, call, call_free);
    if (operation != NULL && provider_call_start(operation, &err) != STATUS_OK)
        refuse(operation, &err);
}

const struct route oidc_routes[] = {
    {METHOD_GET, "/api/v1/session/oidc", handle_session_oidc, ROUTE_SIGN_IN, NULL},
    {METHOD_GET, "/api/v1/session/oidc/callback", handle_session_oidc_callback, ROUTE_SIGN_IN, NULL},
    {.pattern = NULL},
};
