/* Signing in through an authenticating proxy, which names the person and the groups in headers.
 *
 * No other route reads those headers. They count only from a trusted proxy that also sends auth.proxy.secret, because
 * jobs run on the proxy's machine and can use its address. The secret never goes into a message or the state. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <openssl/crypto.h>

#include "lib/auth/proxy_account.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/api/access/browser_sign_in.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "state/audit/grant.h"
#include "state/level.h"

/* The data of the operation. */
struct proxy_sign_in {
    struct browser_sign_in browser;
    struct session person;
};

static void proxy_sign_in_free(void *data)
{
    struct proxy_sign_in *sign_in = data;
    cJSON_Delete(sign_in->person.account);
    explicit_bzero(sign_in, sizeof *sign_in);
    free(sign_in);
}

/* Finds the only header with this name; `data` NULL: there is none. Of two headers, one may be the client's own. */
static enum status read_header(const struct http_request *request, const char *name, struct bytes *ret,
                               struct error *err)
{
    size_t count = 0;
    *ret = (struct bytes){NULL, 0};
    for (size_t i = 0; i < request->header_count; i++) {
        const struct http_header *header = &request->headers[i];
        if (header->name.size != strlen(name) || strncasecmp(header->name.data, name, header->name.size) != 0)
            continue;
        *ret = header->value;
        count++;
    }
    if (count > 1)
        return error_set(err, STATUS_MALFORMED, "there is more than one header %s; the proxy must replace the client's",
                         name);
    return STATUS_OK;
}

/* --- whether the sender is the proxy --- */

/* Compares digests, so that the time reveals neither the content nor the length of the secret. */
static enum status check_secret(struct bytes sent, const char *secret, struct error *err)
{
    uint8_t of_sent[TOKEN_DIGEST_SIZE], of_secret[TOKEN_DIGEST_SIZE];
    if (sent.size == 0)
        return error_set(err, STATUS_UNAUTHENTICATED,
                         "the header " PROXY_SECRET_HEADER " is missing; open this page through the proxy, which must "
                         "send auth.proxy.secret in that header");

    TRY(token_digest(sent, of_sent, err));
    TRY(token_digest((struct bytes){secret, strlen(secret)}, of_secret, err));
    if (CRYPTO_memcmp(of_sent, of_secret, sizeof of_sent) != 0)
        return error_set(err, STATUS_UNAUTHENTICATED, "the header " PROXY_SECRET_HEADER " is not auth.proxy.secret");
    return STATUS_OK;
}

static enum status check_sender(const struct config *config, const struct http_request *request, struct error *err)
{
    if (config->proxy.secret == NULL)
        return error_set(err, STATUS_NOT_FOUND, "no proxy signs people in on this node: auth.proxy.secret is not set");
    if (!request->is_from_proxy)
        return error_set(err, STATUS_UNAUTHENTICATED,
                         "the request did not come from an address in server.http.trusted_proxies; a change of that "
                         "list needs a restart of the node");

    struct bytes sent;
    TRY(read_header(request, PROXY_SECRET_HEADER, &sent, err));
    return check_secret(sent, config->proxy.secret, err);
}

/* Counts a sender without proof like a wrong password. The right secret never waits, because a job at the proxy's
 * address could otherwise lock out anybody by naming that person's address in X-Forwarded-For. */
static void refuse_sender(struct api *api, const struct http_request *request, const struct error *err)
{
    uint64_t wait_ns = 0;
    if (err->code == STATUS_UNAUTHENTICATED) {
        const uint64_t now_ns = api_monotonic_ns(api);
        const struct limiter_key guesses =
            limiter_assign_sign_in(api->wrong_tokens, request->peer, PROXY_NAME_PREFIX, now_ns);
        wait_ns = limiter_take_wrong(api->wrong_tokens, &guesses, now_ns);
        api->unauthenticated_count++;
    }
    browser_sign_in_refuse_request(api, request, wait_ns, err);
}

/* --- the person --- */

static enum status read_person(const struct config *config, const struct http_request *request, struct session *ret,
                               struct error *err)
{
    struct bytes name, groups;
    TRY(read_header(request, config->proxy.user_header, &name, err));
    TRY(read_header(request, config->proxy.groups_header, &groups, err));
    const char *flaw = proxy_name_check(name);
    if (flaw != NULL)
        return error_set(err, STATUS_MALFORMED, "the header %s, in which the proxy names the person, %s",
                         config->proxy.user_header, flaw);

    ret->kind = SESSION_PROXY;
    (void)snprintf(ret->name, sizeof ret->name, PROXY_NAME_PREFIX "%.*s", (int)name.size, (const char *)name.data);
    users_mark(config->proxy.secret, ret->mark);
    ret->account = proxy_account_new(name, groups, config->proxy.groups_separator);
    return ret->account != NULL ? STATUS_OK : error_no_memory(err);
}

/* Version 0.9.0 cannot read the row of such a session. */
static enum status check_level(const struct api *api, struct error *err)
{
    const uint32_t level = cluster_feature_level(api->config.cluster);
    TRY(feature_level_check_floor(level, err));
    if (level < LEVEL_GRANTS)
        return error_set(err, STATUS_CONFLICT, "a sign-in through a proxy needs feature level %d; upgrade all nodes",
                         LEVEL_GRANTS);
    return STATUS_OK;
}

/* Returns FORBIDDEN. The list of groups comes last, because a long message is cut. */
static enum status refuse_account(const struct config *config, const struct session *person, struct error *err)
{
    const cJSON *groups = json_get(person->account, "groups"), *group;
    if (groups->child == NULL)
        return error_set(err, STATUS_FORBIDDEN, "auth.proxy has no role for %s, and the header %s names no groups",
                         person->name, config->proxy.groups_header);

    auto_buffer struct buffer list = {.limit = ENTRY_SIZE_MAX};
    cJSON_ArrayForEach(group, groups)
        buffer_appendf(&list, "%s\"%s\"", group != groups->child ? ", " : "", group->valuestring);
    if (list.failed)
        return error_no_memory(err);
    return error_set(err, STATUS_FORBIDDEN, "auth.proxy has no role for %s or for the groups %s", person->name,
                     list.data);
}

static void on_code(struct operation *operation, const struct outcome *outcome)
{
    const struct proxy_sign_in *sign_in = operation->data;
    struct error err;
    if (operation_check(outcome, "the sign-in was refused", &err) != STATUS_OK) {
        browser_sign_in_refuse(operation, &sign_in->browser, &err);
        return;
    }

    struct buffer headers;
    buffer_init(&headers, HTTP_HEADER_BYTES_MAX);
    browser_sign_in_append_location(&sign_in->browser, &headers);
    browser_sign_in_redirect(operation, &headers);
}

static enum status admit_person(struct operation *operation, const struct http_request *request, struct error *err)
{
    const struct api *api = operation->api;
    struct proxy_sign_in *sign_in = operation->data;
    struct session *person = &sign_in->person;
    TRY(read_person(users_config(api), request, person, err));
    memcpy(operation->origin.principal, person->name, sizeof person->name);
    TRY(check_level(api, err));

    struct grants grants;
    const struct grant_table table = users_grant_table(api, SESSION_PROXY);
    grants_find(&table, person->account, &grants);
    if (grants.count == 0)
        return refuse_account(users_config(api), person, err);
    if (!grants_trim_account(&table, person->account))
        return error_no_memory(err);

    return browser_sign_in_propose(operation, &sign_in->browser, person, on_code, err);
}

static void handle_session_proxy(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    if (check_sender(users_config(api), request, &err) != STATUS_OK) {
        refuse_sender(api, request, &err);
        return;
    }

    struct proxy_sign_in *sign_in = calloc(1, sizeof *sign_in);
    if (sign_in == NULL) {
        (void)error_no_memory(&err); /* the next line sends it */
        browser_sign_in_refuse_request(api, request, 0, &err);
        return;
    }

    sign_in->browser = browser_sign_in_of(request);
    struct operation *operation = operation_begin(api, request, NULL, sign_in, proxy_sign_in_free);
    if (operation != NULL && admit_person(operation, request, &err) != STATUS_OK)
        browser_sign_in_refuse(operation, &sign_in->browser, &err);
}

const struct route proxy_routes[] = {
    {METHOD_GET, "/api/v1/session/proxy", handle_session_proxy, ROUTE_SIGN_IN, NULL},
    {.pattern = NULL},
};
