#include "exec/trace/exporter.h"

#include <curl/curl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/trace/otlp.h"
#include "exec/trace/otlp_answer.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/wake.h"

enum {
    REQUEST_SPANS = 512,
    GATHER_MS = 1000, /* a request waits so long for more spans */
    RETRY_MS = 1000,
    RETRY_MS_MAX = 30 * 1000,
    RETRY_AFTER_S_MAX = 300,      /* a wrong header must not end the traces */
    ANSWER_BYTES_MAX = 64 * 1024, /* that are read */
    REASON_SIZE = 256,
    CONNECT_MS = 5000,
    ANSWER_MS = 10 * 1000,
    REQUEST_BYTES_MAX = 16 << 20,
};

/* WARNED: the collector has taken all spans, and has a remark. PARTLY: it has refused some. */
enum sending { SENT, WARNED, PARTLY, LATER, REFUSED };

struct exporter {
    char *url;
    struct buffer resource;
    struct wake wake;
    pthread_t thread;
    atomic_int_least64_t stop_at_ms; /* monotonic; 0: no stop is requested */

    /* Under the mutex of `wake`. Spans have consecutive numbers. */
    struct waiting_span {
        char *data;
        size_t size;
    } spans[TRACE_SPANS_MAX];
    uint64_t first, next; /* numbers of the oldest one that waits, and of the next one that comes */
    uint64_t sent, dropped;

    /* Of the thread. */
    CURL *curl;
    struct curl_slist *headers;
    struct buffer request;
    char answer[ANSWER_BYTES_MAX];
    size_t answer_size;
    enum sending last; /* of the last request */
};

/* --- the queue, with the mutex held --- */

static struct waiting_span *span_at(struct exporter *exporter, uint64_t number)
{
    return &exporter->spans[number % TRACE_SPANS_MAX];
}

/* Removes the spans before this number. Returns how many there were. */
static uint64_t remove_until(struct exporter *exporter, uint64_t number)
{
    uint64_t begin = exporter->first;
    for (; exporter->first < number; exporter->first++)
        free(span_at(exporter, exporter->first)->data);
    return exporter->first - begin;
}

void exporter_add(struct exporter *exporter, struct bytes span)
{
    char *copy = malloc(span.size);
    if (copy != NULL)
        memcpy(copy, span.data, span.size);
    wake_lock(&exporter->wake);
    if (copy != NULL && exporter->next - exporter->first == TRACE_SPANS_MAX)
        exporter->dropped += remove_until(exporter, exporter->first + 1);
    if (copy != NULL)
        *span_at(exporter, exporter->next++) = (struct waiting_span){copy, span.size};
    else
        exporter->dropped++;
    uint64_t waiting = exporter->next - exporter->first;
    if (waiting == 1 || waiting == REQUEST_SPANS)
        wake_signal(&exporter->wake);
    wake_unlock(&exporter->wake);
}

void exporter_stats(struct exporter *exporter, struct exporter_stats *ret)
{
    wake_lock(&exporter->wake);
    *ret = (struct exporter_stats){exporter->sent, exporter->dropped, (uint32_t)(exporter->next - exporter->first)};
    wake_unlock(&exporter->wake);
}

/* --- requests --- */

/* Returns the number after the last span in the request. */
static uint64_t write_request(struct exporter *exporter)
{
    struct buffer *out = &exporter->request;
    size_t size = 0;
    uint64_t end = exporter->next;
    if (end - exporter->first > REQUEST_SPANS)
        end = exporter->first + REQUEST_SPANS;
    for (uint64_t i = exporter->first; i < end; i++)
        size += otlp_span_full_size(span_at(exporter, i)->size);
    buffer_clear(out);
    otlp_request_begin(buffer_bytes(&exporter->resource), size, out);
    for (uint64_t i = exporter->first; i < end; i++) {
        const struct waiting_span *span = span_at(exporter, i);
        otlp_span_head(span->size, out);
        buffer_append(out, span->data, span->size);
    }
    return end;
}

static size_t keep_answer(char *data, size_t one, size_t size, void *arg)
{
    struct exporter *exporter = arg;
    size_t room = sizeof exporter->answer - exporter->answer_size, kept = size < room ? size : room;
    (void)one; /* always 1 */
    memcpy(exporter->answer + exporter->answer_size, data, kept);
    exporter->answer_size += kept;
    return size;
}

/* Ends a transfer that would delay the end of the node. */
static int on_progress(void *arg, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
    struct exporter *exporter = arg;
    int64_t stop_at_ms = atomic_load(&exporter->stop_at_ms);
    (void)a, (void)b, (void)c, (void)d;
    return stop_at_ms != 0 && clock_monotonic_ms() >= stop_at_ms;
}

static bool set_up(struct exporter *exporter)
{
    exporter->curl = curl_easy_init();
    exporter->headers = curl_slist_append(NULL, "Content-Type: application/x-protobuf");
    return exporter->curl != NULL && exporter->headers != NULL &&
           curl_easy_setopt(exporter->curl, CURLOPT_URL, exporter->url) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_HTTPHEADER, exporter->headers) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_PROXY, "") == CURLE_OK && /* none, whatever the environment says */
           curl_easy_setopt(exporter->curl, CURLOPT_USERAGENT, "chronos/" CHRONOS_VERSION) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_WRITEFUNCTION, keep_answer) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_WRITEDATA, exporter) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_XFERINFOFUNCTION, on_progress) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_XFERINFODATA, exporter) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_NOPROGRESS, 0L) == CURLE_OK &&
#if LIBCURL_VERSION_NUM >= 0x075700
           curl_easy_setopt(exporter->curl, CURLOPT_QUICK_EXIT, 1L) == CURLE_OK && /* not even for a name server */
#endif
           curl_easy_setopt(exporter->curl, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS) == CURLE_OK &&
           curl_easy_setopt(exporter->curl, CURLOPT_TIMEOUT_MS, (long)ANSWER_MS) == CURLE_OK;
}

struct result {
    enum sending sending;
    uint64_t rejected;      /* spans, with PARTLY */
    int64_t retry_after_ms; /* with LATER; 0: the collector names no time */
    char why[REASON_SIZE];  /* "": the node stops */
};

/* Logs changes only. */
static void report(struct exporter *exporter, const struct result *result)
{
    static const char *const warnings[] = {[WARNED] = "the collector accepts traces with a warning",
                                           [PARTLY] = "the collector refuses some spans",
                                           [LATER] = "traces cannot be sent; the newest spans wait",
                                           [REFUSED] = "the collector refuses traces"};
    if (result->sending == exporter->last || result->why[0] == '\0')
        return;
    if (result->sending != SENT)
        LOG_WARN(warnings[result->sending], LOG_STRING("url", exporter->url), LOG_STRING("reason", result->why),
                 LOG_HINT("check tracing.otlp_endpoint and the log of the collector"));
    else if (exporter->last != WARNED)
        LOG_INFO("traces are sent again", LOG_STRING("url", exporter->url));
    exporter->last = result->sending;
}

static int64_t retry_after_ms(CURL *curl)
{
    curl_off_t seconds = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds); /* stays 0; libcurl reads dates, too */
    return seconds < 0 ? 0 : 1000 * (seconds < RETRY_AFTER_S_MAX ? seconds : RETRY_AFTER_S_MAX);
}

/* The page of a proxy is no protobuf message. */
static struct bytes protobuf_body(const struct exporter *exporter)
{
    const char *type = NULL;
    (void)curl_easy_getinfo(exporter->curl, CURLINFO_CONTENT_TYPE, &type); /* stays NULL */
    return (struct bytes){exporter->answer,
                          type != NULL && strcasestr(type, "protobuf") != NULL ? exporter->answer_size : 0};
}

static void read_answer(const struct exporter *exporter, struct result *ret)
{
    long status = 0;
    (void)curl_easy_getinfo(exporter->curl, CURLINFO_RESPONSE_CODE, &status); /* stays 0 */
    const bool is_success = status >= 200 && status < 300;
    /* These statuses ask for a repetition (OTLP, "Failures"). */
    const bool is_busy = status == 429 || status == 502 || status == 503 || status == 504;
    const struct bytes body = protobuf_body(exporter);
    const struct otlp_answer answer = is_success ? otlp_success_read(body) : otlp_failure_read(body);
    const int size = (int)utf8_cut(answer.message.data, answer.message.size, REASON_SIZE - 32);
    if (is_success)
        ret->sending = answer.rejected > 0 ? PARTLY : size > 0 ? WARNED : SENT;
    else
        ret->sending = is_busy ? LATER : REFUSED;
    ret->rejected = answer.rejected;
    ret->retry_after_ms = retry_after_ms(exporter->curl);
    (void)snprintf(ret->why, sizeof ret->why, "status %ld%s%.*s", status, size > 0 ? ": " : "", size,
                   size > 0 ? (const char *)answer.message.data : "");
}

static struct result send_request(struct exporter *exporter)
{
    const struct buffer *request = &exporter->request;
    struct result result = {.sending = LATER};
    CURLcode code = request->failed != STATUS_OK
                        ? CURLE_OUT_OF_MEMORY
                        : curl_easy_setopt(exporter->curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->size);
    exporter->answer_size = 0;
    if (code == CURLE_OK)
        code = curl_easy_setopt(exporter->curl, CURLOPT_POSTFIELDS, request->data);
    if (code == CURLE_OK)
        code = curl_easy_perform(exporter->curl);
    if (code == CURLE_OK)
        read_answer(exporter, &result);
    else if (code != CURLE_ABORTED_BY_CALLBACK)
        (void)snprintf(result.why, sizeof result.why, "%s", curl_easy_strerror(code));
    report(exporter, &result);
    return result;
}

/* --- the thread --- */

/* With the mutex held. retry_ms: pause after a request that failed; 0: it did not. False: the exporter stops, and
 * nothing waits or its time is over. */
static bool wait_for_spans(struct exporter *exporter, int64_t retry_ms)
{
    int64_t pause_ms = retry_ms > 0 ? retry_ms : GATHER_MS, until_ms = clock_monotonic_ms() + pause_ms;
    while (atomic_load(&exporter->stop_at_ms) == 0) {
        uint64_t waiting = exporter->next - exporter->first;
        int64_t left_ms = until_ms - clock_monotonic_ms();
        if (waiting > 0 && (left_ms <= 0 || (waiting >= REQUEST_SPANS && retry_ms == 0)))
            return true;
        wake_wait(&exporter->wake, waiting > 0 ? left_ms : -1);
        if (waiting == 0)
            until_ms = clock_monotonic_ms() + pause_ms; /* counts from the first one */
    }
    return exporter->next > exporter->first && clock_monotonic_ms() < atomic_load(&exporter->stop_at_ms);
}

/* With the mutex held. Spans that the queue has dropped during the request are counted already. */
static void count_spans(struct exporter *exporter, uint64_t end, const struct result *result)
{
    uint64_t count = remove_until(exporter, end);
    uint64_t refused = result->sending == REFUSED || result->rejected > count ? count : result->rejected;
    exporter->dropped += refused;
    exporter->sent += count - refused;
}

static void *run(void *arg)
{
    struct exporter *exporter = arg;
    int64_t backoff_ms = 0, retry_ms = 0;
    wake_lock(&exporter->wake);
    while (wait_for_spans(exporter, retry_ms)) {
        uint64_t end = write_request(exporter);
        wake_unlock(&exporter->wake);
        const struct result result = send_request(exporter);
        wake_lock(&exporter->wake);
        if (result.sending == LATER && atomic_load(&exporter->stop_at_ms) != 0)
            break;
        if (result.sending == LATER) {
            backoff_ms = backoff_ms == 0 ? RETRY_MS : 2 * backoff_ms < RETRY_MS_MAX ? 2 * backoff_ms : RETRY_MS_MAX;
            retry_ms = result.retry_after_ms > backoff_ms ? result.retry_after_ms : backoff_ms;
            continue;
        }
        backoff_ms = retry_ms = 0;
        count_spans(exporter, end, &result);
    }
    uint64_t left = exporter->next - exporter->first;
    wake_unlock(&exporter->wake);
    if (left > 0)
        LOG_WARN("the node stops, and the collector has not accepted all spans", LOG_STRING("url", exporter->url),
                 LOG_U64("spans", left));
    return NULL;
}

static char *traces_url(const char *endpoint)
{
    static const char path[] = "/v1/traces";
    size_t size = strlen(endpoint), path_size = sizeof path - 1;
    char *url = malloc(size + sizeof path);
    if (url == NULL)
        return NULL;
    memcpy(url, endpoint, size + 1);
    while (size > 0 && url[size - 1] == '/')
        url[--size] = '\0';
    if (size < path_size || strcmp(url + size - path_size, path) != 0)
        memcpy(url + size, path, sizeof path);
    return url;
}

static void exporter_free(struct exporter *exporter)
{
    (void)remove_until(exporter, exporter->next);
    curl_slist_free_all(exporter->headers);
    curl_easy_cleanup(exporter->curl);
    curl_global_cleanup();
    wake_deinit(&exporter->wake);
    buffer_deinit(&exporter->resource);
    buffer_deinit(&exporter->request);
    free(exporter->url);
    free(exporter);
}

enum status exporter_start(const char *endpoint, const char *node_id, struct exporter **ret, struct error *err)
{
    struct exporter *exporter = calloc(1, sizeof *exporter);
    if (exporter == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        free(exporter);
        return error_set(err, STATUS_NO_MEMORY, "out of memory for traces");
    }
    wake_init(&exporter->wake);
    buffer_init(&exporter->resource, 4096);
    buffer_init(&exporter->request, REQUEST_BYTES_MAX);
    otlp_resource_write(node_id, &exporter->resource);
    exporter->url = traces_url(endpoint);
    int failed = -1;
    if (exporter->url != NULL && exporter->resource.failed == STATUS_OK && set_up(exporter))
        failed = pthread_create(&exporter->thread, NULL, run, exporter);
    if (failed != 0) {
        exporter_free(exporter);
        return error_set(err, STATUS_NO_MEMORY, "the thread for traces cannot start");
    }
    *ret = exporter;
    return STATUS_OK;
}

void exporter_stop(struct exporter *exporter)
{
    if (exporter == NULL)
        return;
    wake_lock(&exporter->wake);
    atomic_store(&exporter->stop_at_ms, clock_monotonic_ms() + EXPORTER_STOP_MS);
    wake_signal(&exporter->wake);
    wake_unlock(&exporter->wake);
    (void)pthread_join(exporter->thread, NULL); /* fails only for a thread that was joined */
    exporter_free(exporter);
}
