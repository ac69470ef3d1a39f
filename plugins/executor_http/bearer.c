/* A request is sent again only after the API has stated that its token is invalid (RFC 6750, section 3.1). Any other
 * 401 may come from a service behind the API, after a part of the work. */
#include "bearer.h"

#include "../run_params.h"
#include "headers.h"
#include "transfer.h"

enum { STATUS_UNAUTHORIZED = 401, STATUS_FORBIDDEN = 403 };

struct bearer *bearer_new(const struct chronos_run *run)
{
    struct bearer *bearer = calloc(1, sizeof *bearer);
    if (bearer == NULL)
        return NULL;

    struct chronos_error ignored = {.struct_size = sizeof ignored};
    int32_t status = CHRONOS_NOMEM;
    bearer->client = oauth_client_new(run, OAUTH_FOR_WEBHOOK);
    if (bearer->client != NULL)
        status = url_origin(bearer->client->token_url, bearer->token_origin, ORIGIN_SIZE, &ignored);
    if (status != CHRONOS_OK) {
        bearer_free(bearer);
        return NULL;
    }
    return bearer;
}

void bearer_free(struct bearer *bearer)
{
    if (bearer == NULL)
        return;

    oauth_client_unref(bearer->client);
    oauth_token_unref(bearer->token);
    oauth_token_unref(bearer->awaited);
    free(bearer);
}

/* ---- The request ---- */

static void write_output(void *arg, const char *data, size_t size)
{
    const struct transfer *t = arg;
    const struct chronos_host *host = t->settings->host;
    (void)host->ops->output(host, t->token, CHRONOS_STREAM_STDOUT, data, size); /* TOOBIG: the host only counts. */
}

/* Returns the token that the next hop may use, or NULL. */
static struct oauth_token *find_token(const struct transfer *t, struct oauth_cache *cache)
{
    const struct bearer *bearer = t->job.bearer;
    struct oauth_token *awaited = bearer->awaited;
    if (t->is_check) /* It asks whether the server gives a token now. */
        return awaited;

    const int64_t now_ms = oauth_now_ms(t->settings->host);
    struct oauth_token *cached = oauth_cached_token(cache, bearer->client, now_ms);
    if (cached != NULL || awaited == NULL)
        return cached;

    const bool is_old = awaited->has_lifetime && now_ms >= awaited->reuse_until_ms;
    return is_old || awaited->is_dropped ? NULL : awaited;
}

bool bearer_choose(struct transfer *t, struct oauth_cache *cache)
{
    struct bearer *bearer = t->job.bearer;
    bearer->is_called_invalid = false;
    bearer->is_sent = strcmp(t->origin, t->job.origin) == 0;
    if (!bearer->is_sent)
        return true;

    struct oauth_token *token = find_token(t, cache);
    if (token == NULL)
        return false;

    struct oauth_token *previous = bearer->token;
    token_mask_end(&bearer->mask);
    bearer->token = oauth_token_ref(token);
    bearer->mask = (struct token_mask){.token = token->text, .sink = write_output, .arg = t};
    bearer->is_fresh = token == bearer->awaited && !token->is_accepted;
    oauth_token_unref(previous);
    return true;
}

bool bearer_set_header(struct transfer *t)
{
    static const char front[] = "Authorization: Bearer ";
    const char *token = t->job.bearer->token->text;
    char *line = malloc(sizeof front + strlen(token));
    if (line == NULL)
        return false;

    (void)stpcpy(stpcpy(line, front), token);
    header_drop(&t->job.headers, "Authorization");
    const struct curl_slist *longer = curl_slist_append(t->job.headers, line); /* The list is never empty. */
    text_free_secret(line);
    return longer != NULL;
}

/* ---- The response ---- */

void bearer_read_header(struct bearer *bearer, const char *line, size_t size)
{
    static const char name[] = "WWW-Authenticate:";
    static const char *const forms[] = {"error=\"invalid_token\"", "error=invalid_token"};
    if (size < strlen(name) || strncasecmp(line, name, strlen(name)) != 0)
        return;

    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        bearer->is_called_invalid |= memmem(line, size, forms[i], strlen(forms[i])) != NULL;
}

/* Returns true for a 401 to a token that may have been revoked. */
static bool refuses_cached_token(const struct transfer *t, long status)
{
    const struct bearer *bearer = t->job.bearer;
    const bool is_refusal = status == STATUS_UNAUTHORIZED && !status_set_has(&t->job.success, status);
    return is_refusal && bearer->is_sent && !bearer->is_fresh;
}

bool bearer_will_renew(const struct transfer *t, long status)
{
    const struct bearer *bearer = t->job.bearer;
    const bool may_renew = bearer->is_called_invalid && !bearer->has_renewed && !t->cut;
    return may_renew && refuses_cached_token(t, status);
}

bool bearer_note_status(struct transfer *t, long status)
{
    struct bearer *bearer = t->job.bearer;
    const bool renews = bearer_will_renew(t, status);

    bearer->has_renewed |= renews;
    bearer->token->is_dropped |= refuses_cached_token(t, status);
    bearer->token->is_accepted |= bearer->is_sent && status != STATUS_UNAUTHORIZED;
    return renews;
}

static void advise_on_refusal(const struct transfer *t, struct chronos_result *result, char *message)
{
    const char *advice = "; check oauth.scope, oauth.params and the permissions of the client";
    if (refuses_cached_token(t, result->status_code)) {
        advice = " to a cached token; the next attempt gets a new one";
        result->retry = CHRONOS_RETRY_YES;
    }
    (void)snprintf(message, MESSAGE_SIZE, "%s %s answered %d%s", request_method_name(t->method), t->origin,
                   (int)result->status_code, advice);
}

/* Unsets the outputs that contain the token. Returns the name of one of them, or NULL. */
static const char *unset_outputs_with_token(struct run_outputs *outputs, const char *token)
{
    const char *name = NULL;
    for (size_t i = 0; i < outputs->count; i++) {
        const struct run_output_value *output = &outputs->items[i];
        if (output->value == NULL || !token_is_in(token, output->value, output->size))
            continue;
        name = output->name;
        explicit_bzero(output->value, output->size);
        run_outputs_set(outputs, name, strlen(name), NULL, 0);
    }
    return name;
}

void bearer_amend_result(struct transfer *t, struct chronos_result *result, char *message)
{
    const struct bearer *bearer = t->job.bearer;
    const bool is_refusal = result->status_code == STATUS_UNAUTHORIZED || result->status_code == STATUS_FORBIDDEN;
    if (is_refusal && bearer->is_sent && !status_set_has(&t->job.success, result->status_code))
        advise_on_refusal(t, result, message);

    const char *name = unset_outputs_with_token(&t->job.outputs, bearer->token->text);
    if (name == NULL)
        return;

    run_outputs_give(&t->job.outputs, result);
    result->outcome = CHRONOS_OUTCOME_FAILED;
    result->retry = CHRONOS_RETRY_NO; /* The API would do its work again, with the same result. */
    result->cause = NULL;
    result->message = message;
    (void)snprintf(message, MESSAGE_SIZE,
                   "%s %s answered %d, but the output %.70s contains the access token, which each viewer could read; "
                   "take another part of the response",
                   request_method_name(t->method), t->origin, (int)result->status_code, name);
}

void bearer_mask_result(struct bearer *bearer, struct chronos_result *result, char *room)
{
    token_mask_end(&bearer->mask);
    if (bearer->token == NULL || result->message == NULL)
        return;

    token_mask_text(bearer->token->text, result->message, room, MESSAGE_SIZE);
    result->message = room;
}
