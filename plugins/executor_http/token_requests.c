/* An attempt is in the line `waiting` of at most one request, and its field `line` then points there. */
#include "token_requests.h"

#include "../run_params.h"
#include "headers.h"
#include "outcome.h"

enum { NS_PER_MS = 1000000 };

/* ---- Requests ---- */

/* Returns a transfer to the token server, with the attempt's team and TLS options. NULL: no memory. */
static struct transfer *new_transfer(const struct transfer *attempt)
{
    struct transfer *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;

    t->settings = attempt->settings;
    t->method = METHOD_POST;
    t->has_teams = attempt->has_teams;
    t->is_notification = attempt->is_notification || attempt->is_check; /* Neither waits for a cooldown. */
    memcpy(t->team, attempt->team, sizeof t->team);
    (void)snprintf(t->job_id, sizeof t->job_id, "token requests");
    memcpy(t->origin, attempt->job.bearer->token_origin, ORIGIN_SIZE);
    memcpy(t->job.origin, t->origin, ORIGIN_SIZE);
    t->job.connect_timeout_ms = CONNECT_TIMEOUT_MS;
    t->job.skip_verify = attempt->job.skip_verify;

    bool ok = text_copy(&t->job.ca_file, attempt->job.ca_file);
    ok &= text_copy(&t->job.client_cert, attempt->job.client_cert);
    ok &= text_copy(&t->job.client_key, attempt->job.client_key);
    ok &= header_add(&t->job.headers, "Accept", "application/json");
    ok &= header_add(&t->job.headers, "User-Agent", USER_AGENT);
    if (!ok) {
        transfer_free(t);
        return NULL;
    }
    return t;
}

/* NULL: no memory. */
static struct token_request *add_request(struct token_requests *requests, const struct transfer *attempt)
{
    struct token_request *request = calloc(1, sizeof *request);
    if (request == NULL)
        return NULL;
    request->client = oauth_client_ref(attempt->job.bearer->client);
    request->next = requests->first;
    requests->first = request;

    if (oauth_request_init(&request->request, &requests->cache, request->client))
        request->transfer = new_transfer(attempt);
    if (request->transfer == NULL) {
        token_requests_remove(requests, request);
        return NULL;
    }
    request->transfer->token_request = request;
    return request;
}

void token_requests_remove(struct token_requests *requests, struct token_request *request)
{
    struct token_request **link = &requests->first;
    while (*link != request)
        link = &(*link)->next;
    *link = request->next;

    oauth_request_deinit(&request->request);
    oauth_token_unref(request->token);
    oauth_client_unref(request->client);
    free(request);
}

void token_request_finish(struct token_requests *requests, struct token_request *request, CURLcode code,
                          struct chronos_result *result, char message[MESSAGE_SIZE])
{
    struct transfer *t = request->transfer;
    *result = (struct chronos_result){.struct_size = sizeof *result, .message = message};
    if (code != CURLE_OK) {
        request->is_unreachable = outcome_is_unreachable(code);
        outcome_of_error(t, code, result, message);
        return;
    }

    long status = 0;
    char refusal[OAUTH_REFUSAL_SIZE];
    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    struct oauth_token *token = oauth_take_response(&request->request, status, &requests->cache, request->client,
                                                    oauth_now_ms(t->settings->host), refusal);
    if (token != NULL) {
        request->token = oauth_token_ref(token);
        return;
    }

    outcome_of_status(t, status, result, message); /* No status means success for this transfer. */
    if (result->retry == CHRONOS_RETRY_NO)
        (void)snprintf(message, MESSAGE_SIZE, "POST %s %s", t->origin, refusal);
}

/* ---- Waiting attempts ---- */

/* Returns the time at which an attempt that begins to wait reaches its timeout. */
static int64_t wait_end_ns(const struct transfer *attempt, int64_t now_ns)
{
    if (attempt->deadline_ns != 0)
        return attempt->deadline_ns;
    if (attempt->job.limit_ms == 0)
        return INT64_MAX;
    return now_ns + (attempt->job.limit_ms - attempt->job.bearer->waited_ms) * NS_PER_MS;
}

bool token_requests_join(struct token_requests *requests, struct transfer *attempt, struct transfer **ret_new)
{
    struct bearer *bearer = attempt->job.bearer;
    struct token_request *request = requests->first;
    while (request != NULL && !oauth_clients_share_token(request->client, bearer->client))
        request = request->next;

    *ret_new = NULL;
    if (request == NULL) {
        request = add_request(requests, attempt);
        if (request == NULL)
            return false;
        *ret_new = request->transfer;
    }

    line_append(&request->waiting, &attempt->item);
    attempt->line = &request->waiting;
    bearer->is_waiting = true;
    bearer->wait_begun_ns = transfer_now_ns(attempt);
    bearer->wait_until_ns = wait_end_ns(attempt, bearer->wait_begun_ns);
    if (bearer->wait_until_ns < requests->next_end_ns)
        requests->next_end_ns = bearer->wait_until_ns;
    return true;
}

static void end_wait(struct transfer *attempt)
{
    struct bearer *bearer = attempt->job.bearer;
    line_remove(attempt->line, &attempt->item);
    attempt->line = NULL;
    bearer->is_waiting = false;
    bearer->waited_ms += (transfer_now_ns(attempt) - bearer->wait_begun_ns) / NS_PER_MS;
}

struct transfer *token_request_take_waiting(struct token_request *request)
{
    struct transfer *attempt = (struct transfer *)request->waiting.first;
    if (attempt == NULL)
        return NULL;

    end_wait(attempt);
    if (request->token != NULL) {
        oauth_token_unref(attempt->job.bearer->awaited);
        attempt->job.bearer->awaited = oauth_token_ref(request->token);
    }
    return attempt;
}

static void write_unsent(const struct transfer *attempt, int32_t outcome, const char *reason,
                         struct chronos_result *result, char message[MESSAGE_SIZE])
{
    *result = (struct chronos_result){.struct_size = sizeof *result,
                                      .outcome = outcome,
                                      .exit_code = -1,
                                      .status_code = -1,
                                      .retry = CHRONOS_RETRY_YES,
                                      .message = message};

    const char *consequence = "the request itself was not sent";
    if (attempt->is_check)
        consequence = "no request can be sent";
    else if (attempt->begun_ns != 0)
        consequence = "no further request was sent";
    (void)snprintf(message, MESSAGE_SIZE, "no OAuth token, so %s: %.500s", consequence, reason);
}

void token_request_explain(const struct token_request *request, const struct chronos_result *failure,
                           const struct transfer *attempt, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    write_unsent(attempt, CHRONOS_OUTCOME_FAILED, failure->message, result, message);
    result->retry = attempt->is_check && request->is_unreachable ? CHRONOS_RETRY_NO : failure->retry;
    result->retry_after_ms = failure->retry_after_ms;
}

/* Returns an attempt that has reached its timeout. If there is none, it sets `next_end_ns`. */
static struct transfer *find_overdue(struct token_requests *requests, int64_t now_ns)
{
    int64_t next_end_ns = INT64_MAX;
    for (const struct token_request *request = requests->first; request != NULL; request = request->next) {
        for (struct line_item *item = request->waiting.first; item != NULL; item = item->behind) {
            struct transfer *attempt = (struct transfer *)item;
            const int64_t end_ns = attempt->job.bearer->wait_until_ns;
            if (end_ns <= now_ns)
                return attempt;
            if (end_ns < next_end_ns)
                next_end_ns = end_ns;
        }
    }
    requests->next_end_ns = next_end_ns;
    return NULL;
}

struct transfer *token_requests_take_overdue(struct token_requests *requests, int64_t now_ns,
                                             struct chronos_result *result, char message[MESSAGE_SIZE])
{
    if (now_ns < requests->next_end_ns)
        return NULL;
    struct transfer *attempt = find_overdue(requests, now_ns);
    if (attempt == NULL)
        return NULL;

    char limit[TIMEOUT_TEXT_SIZE], reason[MESSAGE_SIZE];
    (void)snprintf(reason, sizeof reason, "%s gave none within %s", attempt->job.bearer->token_origin,
                   outcome_name_timeout(attempt, limit));
    end_wait(attempt);
    write_unsent(attempt, CHRONOS_OUTCOME_TIMEOUT, reason, result, message);
    return attempt;
}
