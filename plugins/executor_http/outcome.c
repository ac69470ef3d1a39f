#include "outcome.h"

#include <stdio.h>
#include <string.h>

#include "../accepted_warnings.h"
#include "../system_authorities.h"
#include "answer_outputs.h"
#include "doubts.h"

enum {
    LIMIT_SIZE = 24,
    EARLY_MS = 20,      /* tolerance, because libcurl's timers count whole milliseconds */
    WAIT_SHOWN_MS = 100 /* a timeout's message mentions a wait of at least this time */
};

/* Removes secrets of the job, passwords in URLs and control characters from a message of libcurl. */
static void clean_text(const struct transfer *t, char *text)
{
    for (size_t i = 0; i < SECRETS_MAX; i++) {
        const char *secret = t->job.secrets[i];
        size_t size = secret == NULL ? 0 : strlen(secret);
        for (char *at = text; size > 0 && (at = strstr(at, secret)) != NULL; at += size) {
            memset(at, '*', size);
        }
    }
    for (char *at = text; (at = strstr(at, "://")) != NULL;) {
        at += 3;
        size_t size = strcspn(at, "/ ?#'\"");
        char *sign = memchr(at, '@', size);
        for (; sign != NULL && at < sign; at++) {
            *at = '*';
        }
    }
    for (char *at = text; *at != '\0'; at++) {
        *at = (unsigned char)*at < 0x20 || *at == 0x7f ? ' ' : *at;
    }
}

static bool is_final_error(CURLcode code)
{
    switch (code) {
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_URL_MALFORMAT:
    case CURLE_PEER_FAILED_VERIFICATION: /* a retry cannot help: a person must fix the certificate or file */
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_ISSUER_ERROR:
    case CURLE_BAD_FUNCTION_ARGUMENT:
        return true;
    default:
        return false;
    }
}

bool outcome_is_unreachable(CURLcode code)
{
    return code == CURLE_COULDNT_RESOLVE_HOST || code == CURLE_SSL_CONNECT_ERROR;
}

struct breaker_results outcome_for_breaker(const struct transfer *t, CURLcode code)
{
    long status = 0;

    if (t->is_check) {
        return (struct breaker_results){{BREAKER_UNKNOWN, BREAKER_UNKNOWN}};
    }
    if (code == CURLE_OK || t->cut) {
        (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
        const bool has_failed = status >= 500 && !status_set_has(&t->job.success, status);
        return (struct breaker_results){{BREAKER_ANSWERED, has_failed ? BREAKER_FAILED : BREAKER_ANSWERED}};
    }
    if (is_final_error(code) || code == CURLE_OUT_OF_MEMORY || t->denied[0] != '\0') {
        return (struct breaker_results){{BREAKER_UNKNOWN, BREAKER_UNKNOWN}};
    }
    if (!transfer_was_sent(t)) {
        return (struct breaker_results){{BREAKER_FAILED, BREAKER_UNKNOWN}};
    }
    return (struct breaker_results){
        {code == CURLE_OPERATION_TIMEDOUT ? BREAKER_ANSWERED : BREAKER_FAILED, BREAKER_FAILED}};
}

/* "25s" or "1500ms". */
static const char *format_limit(int64_t ms, char out[LIMIT_SIZE])
{
    bool whole = ms % 1000 == 0;

    (void)snprintf(out, LIMIT_SIZE, "%lld%s", (long long)(whole ? ms / 1000 : ms), whole ? "s" : "ms");
    return out;
}

const char *outcome_name_timeout(const struct transfer *t, char out[TIMEOUT_TEXT_SIZE])
{
    char limit[LIMIT_SIZE];

    (void)snprintf(out, TIMEOUT_TEXT_SIZE, "%s (%s)", format_limit(t->job.limit_ms, limit),
                   t->job.timeout_ms > 0 ? "config.timeout" : "timeout of the job");
    return out;
}

/* For CURLE_OPERATION_TIMEDOUT: names the limit for connecting or for the whole attempt, or says that the system has
 * given up. */
static void describe_timeout(const struct transfer *t, char *message)
{
    const char *verb = request_method_name(t->method);
    int64_t now_ns = transfer_now_ns(t) + EARLY_MS * 1000000;
    char limit[TIMEOUT_TEXT_SIZE];

    if (t->token_request != NULL) {
        (void)snprintf(message, MESSAGE_SIZE, "%s %s: no complete answer within %ds", verb, t->origin, OAUTH_REQUEST_S);
    } else if (transfer_has_timer(t) && now_ns >= t->deadline_ns) {
        int size = snprintf(message, MESSAGE_SIZE, "%s %s: no complete answer within %s", verb, t->origin,
                            outcome_name_timeout(t, limit));
        if (t->job.bearer != NULL && t->job.bearer->waited_ms >= WAIT_SHOWN_MS) {
            size += snprintf(message + size, MESSAGE_SIZE - (size_t)size,
                             "; it waited %lld ms of it for an OAuth token", (long long)t->job.bearer->waited_ms);
        }
        if (t->waited_ms >= WAIT_SHOWN_MS) {
            (void)snprintf(message + size, MESSAGE_SIZE - (size_t)size,
                           "; it waited %lld ms of it for a free connection", (long long)t->waited_ms);
        }
    } else if (!transfer_was_sent(t) && now_ns >= t->begun_ns + t->job.connect_timeout_ms * 1000000) {
        (void)snprintf(message, MESSAGE_SIZE, "%s %s: no connection within %s (config.connect_timeout)", verb,
                       t->origin, format_limit(t->job.connect_timeout_ms, limit));
    } else {
        (void)snprintf(message, MESSAGE_SIZE, "%s %s: the connection timed out", verb, t->origin);
    }

    const size_t used = strlen(message);
    (void)snprintf(message + used, MESSAGE_SIZE - used, "; phase at the timeout: %s", transfer_phase(t));
}

/* libcurl repeats host and port, and does not say why. With a proxy, it says which of the two has not answered. */
static void name_reason(struct transfer *t, CURLcode code)
{
    long number = 0;

    if (code == CURLE_COULDNT_CONNECT && t->settings->proxy[0] == '\0' &&
        curl_easy_getinfo(t->easy, CURLINFO_OS_ERRNO, &number) == CURLE_OK && number != 0) {
        (void)snprintf(t->curl_error, sizeof(t->curl_error), "%s", strerror((int)number));
    }
    if (t->ca_file_error != NULL) { /* libcurl only says that a callback has failed */
        (void)snprintf(t->curl_error, sizeof(t->curl_error), "cannot use tls.ca_file %.160s: %s", t->job.ca_file,
                       t->ca_file_error);
    }
}

static const char *error_advice(const struct transfer *t, CURLcode code, const struct chronos_result *result)
{
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        if (t->job.ca_file == NULL && system_authorities_file() == NULL) {
            return "; this system has no CA file: install ca-certificates, or set tls.ca_file";
        }
        if (t->job.ca_file != NULL && t->token_request != NULL) {
            return "; tls.ca_file must also have the CA of the token server";
        }
        return t->job.ca_file == NULL ? "; for a private CA, set tls.ca_file" : "";
    }
    if (t->token_request != NULL) {
        return "";
    }
    if (t->is_notification && (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST)) {
        return "; check url";
    }
    return result->status_code <= 0 && transfer_was_sent(t) ? "; the request may have arrived" : "";
}

void outcome_add_proxy_advice(const struct transfer *t, char *message)
{
    if (t->settings->ignored_proxy == NULL || transfer_was_sent(t)) {
        return;
    }

    const size_t used = strlen(message);
    (void)snprintf(
        message + used, MESSAGE_SIZE - used,
        "; %s has no effect: to use a proxy, set executors.http.proxy (on a node also CHRONOS_EXECUTORS_HTTP_PROXY)",
        t->settings->ignored_proxy);
}

void outcome_of_error(struct transfer *t, CURLcode code, struct chronos_result *result, char *message)
{
    if (t->denied[0] != '\0' && !transfer_was_sent(t)) {
        outcome_of_denial(t, result, message);
        return;
    }
    if (code == CURLE_OPERATION_TIMEDOUT) {
        result->outcome = CHRONOS_OUTCOME_TIMEOUT;
        result->retry = CHRONOS_RETRY_YES;
        describe_timeout(t, message);
        outcome_add_proxy_advice(t, message);
        return;
    }
    result->outcome = CHRONOS_OUTCOME_FAILED;
    result->retry = is_final_error(code) ? CHRONOS_RETRY_NO : CHRONOS_RETRY_YES;
    if (transfer_is_unprocessed(t)) {
        (void)snprintf(message, MESSAGE_SIZE,
                       "%s %s: the server refused the request %d times, and has not processed it",
                       request_method_name(t->method), t->origin, REPEATS_MAX + 1);
        return;
    }
    name_reason(t, code);
    clean_text(t, t->curl_error);
    (void)snprintf(message, MESSAGE_SIZE, "%s %s: %s%s", request_method_name(t->method), t->origin,
                   t->repeat_refused          ? "the server closed the connection without an answer"
                   : t->curl_error[0] != '\0' ? t->curl_error
                                              : curl_easy_strerror(code),
                   error_advice(t, code, result));
    if (!is_final_error(code)) {
        outcome_add_proxy_advice(t, message);
    }
}

static bool is_retried_status(long status)
{
    return status == 408 || status == 425 || status == 429 || status >= 500;
}

static const char *redirect_advice(const struct transfer *t, long status)
{
    if (!is_redirect_status(status)) {
        return "";
    }
    if (t->redirects == REDIRECTS_MAX) {
        return " after 10 redirects, which is the limit";
    }
    if (t->job.follow_redirects) {
        return "";
    }

    char *target = NULL;
    (void)curl_easy_getinfo(t->easy, CURLINFO_REDIRECT_URL, &target);
    if (target != NULL && doubt_of_target(target) != NULL) {
        return "; it redirects to a login page, so the job needs credentials, such as an Authorization header";
    }
    if (status == 302 || status == 303) {
        return "; redirects are not followed (follow_redirects); if this URL redirects after its work is done, add the status to success_codes; if it has moved, correct url";
    }
    if (t->method == METHOD_POST && status == 301) {
        return "; put the target of the redirect into url, because follow_redirects would turn the POST into a GET";
    }
    return "; redirects are not followed (follow_redirects)";
}

static const char *status_advice(const struct transfer *t, long status)
{
    if (status == 405) {
        return "; set method to one that this URL accepts";
    }
    if (!t->is_notification) {
        return redirect_advice(t, status);
    }
    switch (status) {
    case 400:
        return "; check form, and the address in url or routing_key";
    case 401:
    case 403:
        return "; check the token in url, auth or headers";
    case 404:
    case 410:
        return "; check url";
    default:
        return redirect_advice(t, status);
    }
}

/* A job with assertions has said itself what a good response is. */
static void note_doubt(const struct transfer *t, const char *doubt, struct chronos_result *result,
                       char message[MESSAGE_SIZE])
{
    const bool is_unchecked = !t->is_notification && !assertions_exist(&t->job.assertions);
    if (is_unchecked) {
        result->cause = CHRONOS_CAUSE_WARNING;
        result->message = message;
        (void)snprintf(message, MESSAGE_SIZE, "%s", doubt);
    }
}

void outcome_add_warning(const struct transfer *t, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    char room[DOUBT_SIZE];
    const char *doubt = t->doubt != NULL ? t->doubt : doubt_of_body_end(&t->body_end, room);
    if (doubt != NULL && result->outcome == CHRONOS_OUTCOME_SUCCESS) {
        note_doubt(t, doubt, result, message);
        return;
    }
    if (t->post_lost_to == 0) {
        return;
    }
    if (result->outcome == CHRONOS_OUTCOME_SUCCESS) {
        result->cause = CHRONOS_CAUSE_WARNING;
        result->message = message;
        message[0] = '\0';
    }

    const size_t size = strlen(message);
    (void)snprintf(
        message + size, MESSAGE_SIZE - size,
        "%sa %ld redirect turned the POST into a GET without a body; if its target needs the POST, put the target into url",
        size > 0 ? "; " : "", t->post_lost_to);
}

void outcome_of_status(struct transfer *t, long status, struct chronos_result *result, char *message)
{
    if (status_set_has(&t->job.success, status)) {
        result->outcome = CHRONOS_OUTCOME_SUCCESS;
        result->message = NULL;
        return;
    }
    result->outcome = CHRONOS_OUTCOME_FAILED;
    result->retry = is_retried_status(status) ? CHRONOS_RETRY_YES : CHRONOS_RETRY_NO;
    result->retry_after_ms = is_retried_status(status) ? t->retry_after_ms : 0;
    (void)snprintf(message, MESSAGE_SIZE, "%s %s answered %ld%s", request_method_name(t->method), t->origin, status,
                   status_advice(t, status));
}

#define REPORTS_FAILURE "its body reports a failure (ok or success is false); the output has the response"

/* Returns whether the job has accepted the warning, and otherwise writes the error. */
static bool accepts_failure(const struct transfer *t, const char *warning, const char *failure, char *why, size_t size)
{
    char id[EXECUTOR_WARNING_ID_SIZE];

    if (warning_is_accepted(t->job.accepted_warnings, warning)) {
        return true;
    }
    (void)snprintf(why, size, "%s" ACCEPT_ADVICE ", or describe a good response in assert", failure,
                   executor_warning_id(warning, id));
    return false;
}

/* The check of a job without `assert`. */
static bool is_free_of_failure(const struct transfer *t, char *why, size_t size)
{
    char room[DOUBT_SIZE];
    const char *php_error = doubt_of_body_end(&t->body_end, room);
    if (php_error != NULL) {
        return accepts_failure(t, php_error, "its body ends with a fatal error of PHP; the output has the response",
                               why, size);
    }

    /* A long body has the warning about its field `error` instead. */
    const bool accepts_error = t->doubt == t->doubt_room && warning_is_accepted(t->job.accepted_warnings, t->doubt);
    if (accepts_error || !t->denial.is_found) {
        return true;
    }
    return accepts_failure(t, DOUBT_OF_REPORTED_FAILURE, REPORTS_FAILURE, why, size);
}

/* False: `why` says what is wrong with the body. Slack's API, for example, refuses a message with the status 200. */
static bool is_good_body(const struct transfer *t, long status, const char *body, char *why, size_t size)
{
    if (assertions_exist(&t->job.assertions)) {
        return assertions_hold(&t->job.assertions, body, t->answer_size, why, size);
    }
    if (!t->is_notification) {
        /* A job that lists a status such as 409 in success_codes expects the body of an error. */
        return status >= 300 || is_free_of_failure(t, why, size);
    }
    if (t->denial.is_found) {
        (void)snprintf(why, size, REPORTS_FAILURE);
        return false;
    }
    return true;
}

void outcome_of_content(struct transfer *t, long status, struct chronos_result *result, char *message)
{
    char why[300] = "there is no memory to check the answer";
    const char *answer = t->answer_size == 0 ? "" : t->answer;

    if (result->outcome != CHRONOS_OUTCOME_SUCCESS) {
        return;
    }
    const bool holds = !t->answer_lost && is_good_body(t, status, answer, why, sizeof(why));
    const bool has_outputs =
        !t->answer_lost && answer_outputs_take(&t->job.outputs, answer, t->answer_size, why, holds ? sizeof(why) : 0);
    run_outputs_give(&t->job.outputs, result);
    if (holds && has_outputs) {
        return;
    }
    result->outcome = CHRONOS_OUTCOME_FAILED;
    result->retry = CHRONOS_RETRY_YES;
    result->message = message;
    (void)snprintf(message, MESSAGE_SIZE, "%s %s answered %ld, but %s", request_method_name(t->method), t->origin,
                   status, why);
}

/* A hop that was not sent. */
static struct chronos_result unsent(int32_t retry, int64_t retry_after_ms, const char *message)
{
    return (struct chronos_result){.struct_size = sizeof(struct chronos_result),
                                   .outcome = CHRONOS_OUTCOME_FAILED,
                                   .exit_code = -1,
                                   .status_code = -1,
                                   .retry = retry,
                                   .retry_after_ms = retry_after_ms,
                                   .message = message};
}

void outcome_of_denial(const struct transfer *t, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    *result = unsent(CHRONOS_RETRY_NO, 0, message);
    (void)snprintf(message, MESSAGE_SIZE, "%s %s: this node denies webhooks to %s%s", request_method_name(t->method),
                   t->origin, t->denied, networks_advice(t->denied));
}

void outcome_of_pause(const struct transfer *t, enum breaker_scope scope, int64_t wait_ms,
                      struct chronos_result *result, char message[MESSAGE_SIZE])
{
    char limit[LIMIT_SIZE];

    *result = unsent(CHRONOS_RETRY_YES, wait_ms, message);
    (void)snprintf(message, MESSAGE_SIZE,
                   "%s %s: the request was not sent, because the last ones %sto this host failed, and so did the "
                   "probe that it waited for; the next probe may begin in %s (executors.http.breaker)",
                   request_method_name(t->method), t->origin,
                   scope == SCOPE_HOST || t->token_request != NULL ? ""
                   : t->call_group[0] == '\0'                      ? "of this job "
                                                                   : "of this group ",
                   format_limit((wait_ms + 999) / 1000 * 1000, limit));
}

void outcome_of_wait(const struct transfer *t, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    bool host = t->held_by == LIMIT_HOST;
    long long waited_ms = (t->wait_until_ns - t->queued_ns) / 1000000;

    *result = unsent(CHRONOS_RETRY_YES, 0, message);
    if (t->held_by == LIMIT_PROBE) {
        (void)snprintf(message, MESSAGE_SIZE,
                       "%s %s: the request was not sent, because the last ones to this host failed, and the one that "
                       "tries it again had no answer within %lld ms (executors.http.breaker)",
                       request_method_name(t->method), t->origin, waited_ms);
        return;
    }
    (void)snprintf(message, MESSAGE_SIZE,
                   "%s %s: the request was not sent, because all connections %s were in use for %lld ms (%s)",
                   request_method_name(t->method), t->origin, host ? "to this host" : "of this node", waited_ms,
                   host ? "max_connections_per_host, at most half of max_connections" : "max_connections");
}
