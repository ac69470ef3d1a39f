#include "engine.h"

#include <poll.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <openssl/crypto.h>

#include <chronos/plugin_error.h>

#include "../curl_multi.h"
#include "../plugin_thread.h"
#include "../run_params.h"
#include "breaker.h"
#include "handles.h"
#include "lookups.h"
#include "outcome.h"
#include "queue.h"
#include "stale_connection.h"
#include "token_requests.h"

enum {
    POLL_MS = 60000,
    PROBE_ACCEPTED_MS = 500, /* a host that keeps the connection of a probe for so long is up */
    NS_PER_MS = 1000000,
};

struct engine {
    struct transfer_settings settings;
    CURLM *multi;
    pthread_t thread;
    struct queue queue; /* used only by the thread, as the next member */
    struct breaker breaker;
    struct line delayed; /* requests that wait for the end of a cooldown or of a probe, outside the queue */
    int64_t review_ns;   /* monotonic: when the next of them may continue */
    struct line probes;  /* requests in flight that probe a host */
    struct line claims;  /* requests that have a connection slot, and wait for their claim */
    struct line streams; /* see stream.h */
    struct single_uses single_uses;
    struct ca_files ca_files;
    struct lookups lookups;
    struct handles handles;
    struct token_requests tokens;

    pthread_mutex_t lock;          /* protects the members below and the list members of transfers */
    struct transfer *first, *last; /* every transfer, oldest first */
    struct transfer *posted;       /* the first one that the thread has not taken yet; NULL: it has all */
    size_t cancelled;              /* cancellations that the thread has not handled yet */
    bool has_grants;               /* claims that the thread has not looked at yet */
    bool stopping;
    bool woken; /* the thread will look at all of this */
};

static pthread_once_t curl_once = PTHREAD_ONCE_INIT;
static CURLcode curl_ready;

/* Never undone, because other code in the process may use libcurl, and the plugin's code stays mapped. */
static void init_curl(void)
{
    curl_ready = curl_global_init(CURL_GLOBAL_DEFAULT);
}

/* ---- The list ---- */

static void list_append(struct engine *e, struct transfer *t)
{
    t->previous = e->last;
    t->next = NULL;
    if (e->last == NULL) {
        e->first = t;
    } else {
        e->last->next = t;
    }
    e->last = t;
    e->posted = e->posted == NULL ? t : e->posted;
}

static void list_remove(struct engine *e, struct transfer *t)
{
    e->posted = e->posted == t ? t->next : e->posted;
    if (t->previous == NULL) {
        e->first = t->next;
    } else {
        t->previous->next = t->next;
    }
    if (t->next == NULL) {
        e->last = t->previous;
    } else {
        t->next->previous = t->previous;
    }
}

/* ---- The thread ---- */

static void join_line(struct line *line, struct transfer *t)
{
    line_append(line, &t->item);
    t->line = line;
}

static void leave_line(struct transfer *t)
{
    if (t->line != NULL) {
        line_remove(t->line, &t->item);
        t->line = NULL;
    }
}

static void release(struct engine *e, struct transfer *t)
{
    stream_unwatch(&t->stream);
    if (t->is_handle_clean) {
        handles_give(&e->handles, t->easy);
    } else {
        curl_easy_cleanup(t->easy);
    }
    transfer_free(t);
}

/* Every run completes here. */
static void complete_run(struct engine *e, struct transfer *t, struct chronos_result *result)
{
    const struct chronos_host *host = e->settings.host;
    char message[PROGRESS_MESSAGE_SIZE], masked[MESSAGE_SIZE];

    if (t->job.bearer != NULL) {
        bearer_mask_result(t->job.bearer, result, masked);
    }
    if (t->job.progress != NULL) {
        progress_report(t->job.progress, result, message);
    }
    (void)pthread_mutex_lock(&e->lock);
    list_remove(e, t);
    e->cancelled -= t->cancel_posted ? 1 : 0;
    (void)pthread_mutex_unlock(&e->lock);
    leave_line(t);
    queue_remove(&e->queue, t);
    (void)host->ops->complete(host, t->token, result); /* NOTFOUND: the host has given up the run in the meantime */
    release(e, t);
}

static void enqueue(struct engine *e, struct transfer *t);

/* The attempts that have waited for the token return to the queue, or fail with `failure`. */
static void complete_token_request(struct engine *e, struct transfer *t, const struct chronos_result *failure)
{
    struct token_request *request = t->token_request;
    struct chronos_result result;
    char message[MESSAGE_SIZE];

    leave_line(t);
    queue_remove(&e->queue, t);
    for (struct transfer *attempt; (attempt = token_request_take_waiting(request)) != NULL;) {
        if (request->token != NULL) {
            enqueue(e, attempt);
        } else {
            token_request_explain(request, failure, attempt, &result, message);
            complete_run(e, attempt, &result);
        }
    }
    token_requests_remove(&e->tokens, request);
    release(e, t);
}

static void complete(struct engine *e, struct transfer *t, struct chronos_result *result)
{
    if (t->token_request != NULL) {
        complete_token_request(e, t, result);
    } else {
        complete_run(e, t, result);
    }
}

static void complete_with(struct engine *e, struct transfer *t, int32_t outcome, const char *message)
{
    struct chronos_result result = {
        .struct_size = sizeof(result), .outcome = outcome, .exit_code = -1, .status_code = -1, .message = message};

    complete(e, t, &result);
}

static void log_host(const struct engine *e, int32_t level, const char *origin, const char *what)
{
    const struct chronos_host *host = e->settings.host;
    char text[BREAKER_NAME_SIZE + 200];
    int size = snprintf(text, sizeof(text), "%s %s", origin, what);

    host->ops->log(host, level, text, (uint64_t)size);
}

static void note_result(struct engine *e, const struct transfer *t, enum breaker_scope scope,
                        enum breaker_result result)
{
    char what[160], name[BREAKER_NAME_SIZE];
    const bool was_probing = breaker_is_probing(&e->breaker, transfer_breaker_name(t, scope, name));
    enum breaker_change change = breaker_end(&e->breaker, name, t, result, transfer_now_ns(t));

    if (was_probing || change != BREAKER_SAME) {
        e->review_ns = 0;
    }
    if (change == BREAKER_OPENED) {
        (void)snprintf(what, sizeof(what), "%s requests to this host wait for %.1f s (executors.http.breaker)",
                       scope == SCOPE_HOST ? "does not answer:" : "keeps failing: its",
                       (double)e->breaker.pause_ms / 1000);
        log_host(e, CHRONOS_LOG_WARN, name, what);
    } else if (change == BREAKER_CLOSED) {
        log_host(e, CHRONOS_LOG_INFO, name, "answers again");
    }
}

static const struct breaker_results no_results = {{BREAKER_UNKNOWN, BREAKER_UNKNOWN}};

/* Call it before the hop's origin changes. */
static void note_end(struct engine *e, struct transfer *t, struct breaker_results results)
{
    leave_line(t);
    for (enum breaker_scope scope = 0; scope < SCOPE_COUNT; scope++) {
        if (e->breaker.count > 0 || results.of[scope] == BREAKER_FAILED) {
            note_result(e, t, scope, results.of[scope]);
        }
    }
}

/* `wait_ms` 0: the request waits for the end of a probe. */
static void delay(struct engine *e, struct transfer *t, int64_t wait_ms)
{
    queue_remove(&e->queue, t);
    join_line(&e->delayed, t);

    /* The end of a probe causes a review, unless the breaker has forgotten its host. */
    const int64_t until_ns = transfer_now_ns(t) + (wait_ms > 0 ? wait_ms : e->breaker.pause_ms) * NS_PER_MS;
    if (until_ns < e->review_ns) {
        e->review_ns = until_ns;
    }
}

/* False: the breaker has delayed the request, or has ended its run. */
static bool pass_breaker(struct engine *e, struct transfer *t, enum breaker_scope scope)
{
    if (t->is_check) {
        return true;
    }

    char name[BREAKER_NAME_SIZE];
    const int64_t wait_ms = breaker_wait_ms(&e->breaker, transfer_breaker_name(t, scope, name), transfer_now_ns(t));

    if (wait_ms > 0 && breaker_has_failed_since(&e->breaker, name, t->failed_probes)) {
        struct chronos_result result;
        char message[MESSAGE_SIZE];
        outcome_of_pause(t, scope, wait_ms, &result, message);
        complete(e, t, &result);
        return false;
    }

    /* After a redirect the timeout runs already, and notifications are urgent and few. Both probe the host at once. */
    if (t->is_claimed || t->is_notification) {
        return true;
    }
    if (wait_ms == 0 && !breaker_is_probing(&e->breaker, name)) {
        return true;
    }
    delay(e, t, wait_ms);
    return false;
}

/* False: the hop is delayed, or its run has ended. */
static bool admit(struct engine *e, struct transfer *t)
{
    if (transfer_is_denied(t)) {
        struct chronos_result result;
        char message[MESSAGE_SIZE];
        outcome_of_denial(t, &result, message);
        complete(e, t, &result);
        return false;
    }

    for (enum breaker_scope scope = 0; scope < SCOPE_COUNT && e->breaker.count > 0; scope++) {
        if (!pass_breaker(e, t, scope)) {
            return false;
        }
    }
    return true;
}

static void enqueue(struct engine *e, struct transfer *t)
{
    if (!admit(e, t)) {
        return;
    }
    transfer_wait(t);
    if (!queue_add(&e->queue, t)) {
        complete_with(e, t, CHRONOS_OUTCOME_FAILED, "no memory for a request");
    }
}

/* A probe may be a report that takes an hour. The other jobs of its host need not wait for that response. */
static void review_probes(struct engine *e, int64_t now_ns)
{
    for (struct line_item *item = e->probes.first, *next; item != NULL; item = next) {
        struct transfer *t = (struct transfer *)item;
        next = item->behind;
        if (transfer_was_sent(t) && now_ns - t->begun_ns >= (int64_t)PROBE_ACCEPTED_MS * NS_PER_MS) {
            leave_line(t);
            note_result(e, t, SCOPE_HOST, BREAKER_ANSWERED);
        }
    }
}

static void review_delayed(struct engine *e, int64_t now_ns)
{
    if (now_ns < e->review_ns) {
        return;
    }

    struct line_item *next = e->delayed.first;
    e->delayed = (struct line){NULL, NULL};
    e->review_ns = INT64_MAX;
    while (next != NULL) {
        struct transfer *t = (struct transfer *)next;
        next = next->behind;
        t->line = NULL;
        enqueue(e, t);
    }
}

/* One more connection than the queue uses is for the lookup. libcurl closes idle connections to stay within the total.
 * Only the queue limits each host, because libcurl would count all hosts behind a proxy as one. */
static bool limit_connections(const struct engine *e)
{
    long total = (long)(e->queue.max_connections + e->queue.notifications) + 1;

    return curl_multi_setopt(e->multi, CURLMOPT_MAX_TOTAL_CONNECTIONS, total) == CURLM_OK &&
           curl_multi_setopt(e->multi, CURLMOPT_MAXCONNECTS, (long)e->queue.max_connections) == CURLM_OK;
}

static const char *cancel_text(int32_t reason)
{
    switch (reason) {
    case CHRONOS_CANCEL_USER:
        return "cancelled on request";
    case CHRONOS_CANCEL_TIMEOUT:
        return "cancelled: the run's timeout ran out";
    case CHRONOS_CANCEL_REPLACED:
        return "cancelled: a newer run replaces it";
    case CHRONOS_CANCEL_SHUTDOWN:
        return "cancelled: the node stops";
    case CHRONOS_CANCEL_LEASE:
        return "cancelled: the node lost its lease";
    case CHRONOS_CANCEL_DELETED:
        return "cancelled: the job was deleted";
    default:
        return "cancelled";
    }
}

/* Tells the host that the run begins. Returns as claim() of CHRONOS_CLAIM. */
static int32_t ask_host(const struct engine *e, const struct transfer *t)
{
    if (e->settings.claims != NULL) {
        return e->settings.claims->claim(e->settings.host, t->token);
    }
    if (e->settings.defer != NULL) {
        e->settings.defer->begin(e->settings.host, t->token);
    }
    return CHRONOS_OK;
}

/* False: the request waits for its claim, or a cancellation came first and the run has ended. The lock is held during
 * the question, so that a recall either prevents the start or is ignored. */
static bool claim(struct engine *e, struct transfer *t)
{
    (void)pthread_mutex_lock(&e->lock);
    const int32_t answer = t->cancel_posted ? CHRONOS_NOTFOUND : ask_host(e, t);
    const int32_t cancel_reason = t->cancel_reason;
    t->is_claimed = answer == CHRONOS_OK;
    (void)pthread_mutex_unlock(&e->lock);

    if (answer == CHRONOS_OK) {
        transfer_start_timeout(t);
    } else if (answer == CHRONOS_BUSY) {
        join_line(&e->claims, t);
    } else {
        complete_with(e, t, CHRONOS_OUTCOME_CANCELLED, cancel_text(cancel_reason));
    }
    return answer == CHRONOS_OK;
}

static void send_hop(struct engine *e, struct transfer *t)
{
    t->easy = t->easy == NULL ? handles_take(&e->handles) : t->easy;
    if (t->easy == NULL || !transfer_prepare(t) || !limit_connections(e) ||
        curl_multi_add_handle(e->multi, t->easy) != CURLM_OK) {
        note_end(e, t, no_results);
        complete_with(e, t, CHRONOS_OUTCOME_FAILED, "the request could not be set up");
    }
}

static void await_token(struct engine *e, struct transfer *t)
{
    struct transfer *request = NULL;

    queue_remove(&e->queue, t);
    if (!token_requests_join(&e->tokens, t, &request)) {
        complete_with(e, t, CHRONOS_OUTCOME_FAILED, "no memory for a request");
    } else if (request != NULL) {
        request->failed_probes = e->breaker.failed_probes;
        enqueue(e, request);
    }
}

static void begin(struct engine *e, struct transfer *t)
{
    char name[BREAKER_NAME_SIZE];

    if (!admit(e, t)) { /* the host may have failed while this request waited */
        return;
    }
    if (t->job.bearer != NULL && !bearer_choose(t, &e->tokens.cache)) {
        await_token(e, t);
        return;
    }
    if (!t->is_claimed && t->token_request == NULL && !claim(e, t)) {
        return;
    }
    for (enum breaker_scope scope = 0; scope < SCOPE_COUNT && e->breaker.count > 0; scope++) {
        const bool is_probe = !t->is_check && breaker_begin(&e->breaker, transfer_breaker_name(t, scope, name), t);
        if (is_probe && scope == SCOPE_HOST) {
            join_line(&e->probes, t);
        }
    }
    send_hop(e, t);
}

static void review_claims(struct engine *e)
{
    if (e->claims.first == NULL) {
        return;
    }

    (void)pthread_mutex_lock(&e->lock);
    struct line_item *next = e->has_grants ? e->claims.first : NULL;
    e->has_grants = false;
    (void)pthread_mutex_unlock(&e->lock);

    if (next != NULL) {
        e->claims = (struct line){NULL, NULL};
    }
    while (next != NULL) {
        struct transfer *t = (struct transfer *)next;
        next = next->behind;
        t->line = NULL;
        begin(e, t);
    }
}

/* First ends the requests that have waited too long, then begins new ones. In the other order, a late wake-up would
 * send requests that have no time left for a response. */
static void serve_queue(struct engine *e)
{
    const struct chronos_host *host = e->settings.host;
    int64_t now = host->ops->now(host, CHRONOS_CLOCK_MONOTONIC);
    struct chronos_result result;
    char message[MESSAGE_SIZE];
    struct transfer *t;

    review_claims(e);
    review_probes(e, now);
    review_delayed(e, now);
    for (struct transfer *next = queue_find_overdue(&e->queue, now); (t = next) != NULL;) {
        next = t->next_overdue;
        outcome_of_wait(t, &result, message);
        complete(e, t, &result);
    }
    while ((t = token_requests_take_overdue(&e->tokens, now, &result, message)) != NULL) {
        complete(e, t, &result);
    }
    while ((t = queue_take(&e->queue)) != NULL) {
        if (t->deadline_ns != 0) {
            t->waited_ms += (now - t->queued_ns) / 1000000;
        }
        begin(e, t);
    }
}

static int poll_ms(const struct engine *e)
{
    const struct chronos_host *host = e->settings.host;
    const int64_t end_ns = e->tokens.next_end_ns < e->queue.next_end_ns ? e->tokens.next_end_ns : e->queue.next_end_ns;
    const int64_t next_ns = e->review_ns < end_ns ? e->review_ns : end_ns;
    const int most_ms = e->probes.first != NULL ? PROBE_ACCEPTED_MS : POLL_MS;
    int64_t left_ms = (next_ns - host->ops->now(host, CHRONOS_CLOCK_MONOTONIC)) / 1000000;

    return left_ms < 0 ? 0 : left_ms < most_ms ? (int)left_ms + 1 : most_ms;
}

/* The receiver may have acted on the request. Closing the connection lets it notice the end. */
static void abandon(struct engine *e, struct transfer *t, int32_t outcome, const char *message)
{
    const bool has_begun = t->begun && t->line != &e->claims;

    if (has_begun) {
        (void)curl_multi_remove_handle(e->multi, t->easy);
        note_end(
            e, t,
            t->cancel_reason == CHRONOS_CANCEL_TIMEOUT ? outcome_for_breaker(t, CURLE_OPERATION_TIMEDOUT) : no_results);
    }
    const bool awaits_token = t->job.bearer != NULL && t->job.bearer->is_waiting;
    if (!(has_begun || awaits_token) || t->cancel_reason != CHRONOS_CANCEL_TIMEOUT) {
        complete_with(e, t, outcome, message);
        return;
    }

    char phase[MESSAGE_SIZE];
    (void)snprintf(phase, sizeof(phase), "cancelled; phase at the timeout: %s",
                   awaits_token ? "OAuth token" : transfer_phase(t));
    outcome_add_proxy_advice(t, phase);
    struct chronos_result result = {.struct_size = sizeof(result),
                                    .outcome = outcome,
                                    .exit_code = -1,
                                    .status_code = -1,
                                    .message = phase,
                                    .cause = CAUSE_HUNG};
    complete(e, t, &result);
}

/* The next request of the dispatcher; NULL: none. Handles cancellations first, so that a cancelled run never starts. */
static struct transfer *take_posted(struct engine *e, bool *ret_cancelled, bool *ret_stopping)
{
    struct transfer *t = NULL;

    (void)pthread_mutex_lock(&e->lock);
    e->woken = false;
    *ret_stopping = e->stopping;
    *ret_cancelled = e->cancelled > 0;
    if (e->cancelled > 0) {
        for (t = e->first; !t->cancel_posted; t = t->next) {
        }
    } else if (e->posted != NULL) {
        t = e->posted;
        e->posted = t->next;
    }
    (void)pthread_mutex_unlock(&e->lock);
    return t;
}

/* False: the instance must end. */
static bool take_inbox(struct engine *e)
{
    bool cancelled, stopping;

    for (;;) {
        struct transfer *t = take_posted(e, &cancelled, &stopping);
        if (t == NULL || stopping) {
            return !stopping;
        }
        if (cancelled) {
            abandon(e, t, CHRONOS_OUTCOME_CANCELLED, cancel_text(t->cancel_reason));
        } else {
            t->failed_probes = e->breaker.failed_probes;
            enqueue(e, t);
        }
    }
}

static void hop_ended(struct engine *e, CURL *easy, CURLcode code)
{
    struct transfer *t = NULL;
    struct chronos_result result;
    char message[MESSAGE_SIZE];
    long version = 0;

    (void)curl_multi_remove_handle(e->multi, easy);
    if (lookups_end(&e->lookups, easy)) {
        return;
    }
    (void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&t);
    /* libcurl misses an empty response if it has retried another stream of that connection. */
    const bool lacks_response = !t->has_response && !t->is_check;
    if (code == CURLE_OK && lacks_response) {
        code = CURLE_GOT_NOTHING;
    }
    if (transfer_repeat(t, code)) {
        send_hop(e, t);
        return;
    }
    if (t->token_request != NULL && t->token_request->request.is_too_large) {
        code = CURLE_OK; /* the status decides */
    }
    (void)curl_easy_getinfo(easy, CURLINFO_HTTP_VERSION, &version);
    queue_note_end(t, version, transfer_now_ns(t));
    note_end(e, t, outcome_for_breaker(t, code));
    if (t->token_request != NULL) {
        token_request_finish(&e->tokens, t->token_request, code, &result, message);
        complete(e, t, &result);
    } else if (!transfer_finish(t, code, &result, message)) {
        complete(e, t, &result);
    } else if (queue_is_for(t)) {
        begin(e, t); /* it keeps its connection slot */
    } else {
        queue_remove(&e->queue, t);
        enqueue(e, t);
    }
}

static void collect_ended(struct engine *e)
{
    int left;

    for (CURLMsg *m = curl_multi_info_read(e->multi, &left); m != NULL; m = curl_multi_info_read(e->multi, &left)) {
        if (m->msg == CURLMSG_DONE) {
            hop_ended(e, m->easy_handle, m->data.result);
        }
    }
}

static void begin_lookup(struct engine *e)
{
    CURL *easy = lookups_begin(&e->lookups);

    if (easy != NULL && curl_multi_add_handle(e->multi, easy) != CURLM_OK) {
        (void)lookups_end(&e->lookups, easy);
    }
}

static void *thread_main(void *arg)
{
    static const char trouble[] = "libcurl has a temporary error; trying again";
    struct engine *e = arg;
    const struct chronos_host *host = e->settings.host;
    int running;

    (void)pthread_setname_np(pthread_self(), "http"); /* a name for debugging tools */
    while (take_inbox(e)) {
        CURLMcode failed = curl_multi_perform(e->multi, &running);
        collect_ended(e);
        serve_queue(e);
        begin_lookup(e);
        if (failed == CURLM_OK) {
            failed = curl_multi_poll(e->multi, NULL, 0, poll_ms(e), NULL);
        }
        if (failed != CURLM_OK) { /* out of memory or descriptors: do not retry in a tight loop */
            host->ops->log(host, CHRONOS_LOG_ERROR, trouble, sizeof(trouble) - 1);
            (void)poll(NULL, 0, 100);
        }
    }
    /* The host destroys an instance when it has completed or given up every run: these are the latter. */
    while (e->first != NULL) {
        abandon(e, e->first, CHRONOS_OUTCOME_LOST, "the HTTP executor was stopped");
    }
    while (e->tokens.first != NULL) {
        abandon(e, e->tokens.first->transfer, CHRONOS_OUTCOME_LOST, "the HTTP executor was stopped");
    }
    return NULL;
}

/* ---- From the dispatcher ---- */

/* Call it with the lock held. True: call curl_multi_wakeup, which costs as much as the rest of a start. */
static bool must_wake(struct engine *e)
{
    bool sleeps = !e->woken;

    e->woken = true;
    return sleeps;
}

int32_t engine_start(struct engine *e, const struct chronos_run *run, struct http_job *job, struct chronos_error *err)
{
    struct transfer *t = transfer_new(&e->settings, run, job);

    if (t == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a request");
    }
    if (e->settings.defer != NULL) {
        e->settings.defer->defer(e->settings.host, t->token);
    }
    (void)pthread_mutex_lock(&e->lock);
    list_append(e, t);
    bool sleeps = must_wake(e);
    (void)pthread_mutex_unlock(&e->lock);
    if (sleeps) {
        (void)curl_multi_wakeup(e->multi); /* fails only for an invalid handle */
    }
    return CHRONOS_OK;
}

static int32_t review_origin(struct engine *e, const char *origin, struct chronos_error *err)
{
    char denied[ADDRESS_TEXT_SIZE] = "";
    int32_t status = CHRONOS_OK;

    if (!networks_deny_origin(&e->settings.networks, origin, denied)) {
        status = lookups_ask(&e->lookups, origin, denied);
    }
    if (status == CHRONOS_BUSY) {
        (void)curl_multi_wakeup(e->multi);
        return plugin_error(err, CHRONOS_BUSY, 0, "the host's name is being looked up");
    }
    if (denied[0] == '\0') {
        return CHRONOS_OK;
    }
    return plugin_error(err, CHRONOS_INVALID, 0, "this node denies webhooks to %s%s", denied, networks_advice(denied));
}

int32_t engine_review(struct engine *e, const struct chronos_run *run, struct chronos_error *err)
{
    char origin[ORIGIN_SIZE], token_origin[ORIGIN_SIZE];

    if (!http_job_origins(run, origin, token_origin)) {
        return CHRONOS_OK; /* its run says what is wrong */
    }
    const int32_t status = review_origin(e, origin, err);
    return status != CHRONOS_OK || token_origin[0] == '\0' ? status : review_origin(e, token_origin, err);
}

void engine_resume_claims(struct engine *e)
{
    (void)pthread_mutex_lock(&e->lock);
    e->has_grants = true;
    const bool sleeps = must_wake(e);
    (void)pthread_mutex_unlock(&e->lock);
    if (sleeps) {
        (void)curl_multi_wakeup(e->multi);
    }
}

void engine_cancel(struct engine *e, uint64_t token, int32_t reason)
{
    (void)pthread_mutex_lock(&e->lock);
    struct transfer *t = e->first;
    while (t != NULL && t->token != token) {
        t = t->next;
    }
    if (t != NULL && !t->cancel_posted && !(t->is_claimed && reason == CHRONOS_CANCEL_RECALL)) {
        t->cancel_posted = true;
        t->cancel_reason = reason;
        e->cancelled++;
    }
    (void)pthread_mutex_unlock(&e->lock);
    if (t != NULL) {
        (void)curl_multi_wakeup(e->multi);
    }
}

/* ---- Setup ---- */

/* Returns the name of a variable that gives other programs a proxy while this executor has none, or NULL. */
static const char *find_ignored_proxy(const char *proxy)
{
    static const char *const names[] = {"https_proxy", "HTTPS_PROXY", "http_proxy",
                                        "HTTP_PROXY",  "all_proxy",   "ALL_PROXY"};

    for (size_t i = 0; proxy[0] == '\0' && i < sizeof(names) / sizeof(names[0]); i++) {
        const char *value = getenv(names[i]);
        if (value != NULL && value[0] != '\0') {
            return names[i];
        }
    }
    return NULL;
}

/* Returns true if the plugin can give libcurl the CAs of a connection. libcurl must use the same OpenSSL. It also must
 * not speak TLS with a proxy, because it does not say whether a handshake is for the proxy or for the server. */
static bool can_share_cas(const char *proxy)
{
    char own[64];
    (void)snprintf(own, sizeof(own), "OpenSSL/%s", OpenSSL_version(OPENSSL_VERSION_STRING));
    const char *used = curl_version_info(CURLVERSION_NOW)->ssl_version;
    const bool has_same_library = used != NULL && strcmp(used, own) == 0;

    return has_same_library && strncasecmp(proxy, "https://", strlen("https://")) != 0;
}

int32_t engine_new(const struct chronos_host *host, const struct engine_options *options, struct engine **ret,
                   struct chronos_error *err)
{
    (void)pthread_once(&curl_once, init_curl);
    if (curl_ready != CURLE_OK) {
        return plugin_error(err, CHRONOS_INTERNAL, 0, "libcurl cannot be set up: %s", curl_easy_strerror(curl_ready));
    }
    struct engine *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the HTTP executor");
    }
    e->settings = (struct transfer_settings){.host = host,
                                             .proxy = options->proxy == NULL ? "" : options->proxy,
                                             .no_proxy = options->no_proxy == NULL ? "" : options->no_proxy,
                                             .streams = &e->streams,
                                             .single_uses = &e->single_uses,
                                             .networks = options->networks,
                                             .defer = host->ops->get_extension(host, CHRONOS_DEFER),
                                             .claims = host->ops->get_extension(host, CHRONOS_CLAIM)};
    e->settings.watch_fd = stale_connection_open_watch();
    if (e->settings.watch_fd < 0) {
        const int reason = errno;
        free(e);
        return plugin_error(err, CHRONOS_IO, reason, "watch the HTTP executor's connections");
    }
    e->settings.ca_files = can_share_cas(e->settings.proxy) ? &e->ca_files : NULL;
    e->settings.ignored_proxy = find_ignored_proxy(e->settings.proxy);
    e->breaker = (struct breaker){.failures_max = options->breaker_failures, .pause_ms = options->breaker_pause_ms};
    queue_init(&e->queue, (size_t)options->max_connections, (size_t)options->max_connections_per_host, &e->breaker);
    e->multi = curl_multi_new();
    if (e->multi == NULL || !limit_connections(e)) {
        (void)plugin_error(err, CHRONOS_NOMEM, 0, "libcurl cannot be set up");
        goto fail_multi;
    }
    (void)pthread_mutex_init(&e->lock, NULL);
    lookups_init(&e->lookups, &e->settings);
    int failed = plugin_thread_start(&e->thread, thread_main, e);
    if (failed != 0) {
        (void)plugin_error(err, CHRONOS_IO, failed, "start the HTTP executor's thread");
        goto fail_lock;
    }
    *ret = e;
    return CHRONOS_OK;

fail_lock:
    lookups_deinit(&e->lookups);
    (void)pthread_mutex_destroy(&e->lock);
fail_multi:
    (void)curl_multi_cleanup(e->multi);
    (void)close(e->settings.watch_fd);
    free(e);
    return err->code;
}

void engine_free(struct engine *e)
{
    (void)pthread_mutex_lock(&e->lock);
    e->stopping = true;
    (void)pthread_mutex_unlock(&e->lock);
    (void)curl_multi_wakeup(e->multi);
    (void)pthread_join(e->thread, NULL);
    (void)pthread_mutex_destroy(&e->lock);
    if (e->lookups.easy != NULL) {
        (void)curl_multi_remove_handle(e->multi, e->lookups.easy);
    }
    lookups_deinit(&e->lookups);
    handles_deinit(&e->handles);
    oauth_cache_deinit(&e->tokens.cache);
    ca_files_deinit(&e->ca_files);
    (void)curl_multi_cleanup(e->multi);
    (void)close(e->settings.watch_fd);
    breaker_deinit(&e->breaker);
    networks_deinit(&e->settings.networks);
    free(e);
}
