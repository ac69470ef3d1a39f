#include "transfer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

#include "../../curl_multi.h"
#include "inside.h"
#include "login.h"
#include "text.h"

enum {
    CONNECT_MS = 15000,
    KEEPALIVE_S = 10,
    SILENT_PEER_MS = 30000, /* the kernel closes a connection whose peer acknowledges nothing for so long */
    IDLE_CONNECTION_S = 30,
    /* A server that starts answers 403 until it has read its roles. So long after an outage, a 403 is not final. */
    SERVER_STARTS_MS = 30000,
};

#define SET(option, value) (curl_easy_setopt(transfer->easy, option, value) == CURLE_OK)

bool transfer_is_good(const struct transfer *transfer)
{
    return transfer->status >= 200 && transfer->status < 300;
}

static void report(struct transfer *transfer)
{
    timer_start(transfer->client, &transfer->progress, 0, transfer->options.on_progress, transfer->options.arg);
}

/* ---- Callbacks of libcurl ---- */

static size_t on_header(char *data, size_t one, size_t size, void *arg)
{
    struct transfer *transfer = arg;
    long status = 0;

    (void)one;
    if (size <= 2 && size > 0 && data[size - 1] == '\n') { /* the end of the headers */
        (void)curl_easy_getinfo(transfer->easy, CURLINFO_RESPONSE_CODE, &status);
        transfer->status = status >= 200 ? (int)status : 0;
        if (transfer->options.is_stream && transfer_is_good(transfer)) {
            report(transfer);
        }
    }
    return size;
}

static size_t on_data(char *data, size_t one, size_t size, void *arg)
{
    struct transfer *transfer = arg;

    (void)one;
    if (size > REQUEST_ANSWER_MAX - transfer->size) {
        transfer->is_too_large = true;
        return 0;
    }
    if (transfer->size + size >= transfer->capacity) {
        size_t capacity = (transfer->size + size) * 3 / 2 + 1;
        char *larger = realloc(transfer->data, capacity);

        if (larger == NULL) {
            return 0;
        }
        transfer->data = larger;
        transfer->capacity = capacity;
    }
    memcpy(transfer->data + transfer->size, data, size);
    transfer->size += size;
    transfer->data[transfer->size] = '\0';
    if (transfer->options.is_stream && transfer_is_good(transfer)) {
        report(transfer);
    }
    return size;
}

static int on_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    unsigned timeout_ms = SILENT_PEER_MS;

    (void)arg;
    (void)purpose;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
    return CURL_SOCKOPT_OK;
}

/* libcurl's trace is the one place in which all its versions show each sending. */
static int on_trace(CURL *easy, curl_infotype type, char *data, size_t size, void *arg)
{
    struct transfer *transfer = arg;

    (void)easy;
    if (type == CURLINFO_HEADER_OUT && memmem(data, size, " HTTP/1.1\r\n", 11) != NULL &&
        memcmp(data, "CONNECT ", 8) != 0) {
        transfer->was_resent = ++transfer->send_count > 1;
    }
    return 0;
}

/* ---- Start and stop ---- */

static bool set_method(struct transfer *transfer)
{
    static const struct {
        const char *name, *type;
    } methods[] = {
        [REQUEST_GET] = {"GET", "Content-Type:"},
        [REQUEST_POST] = {"POST", "Content-Type: application/json"},
        [REQUEST_DELETE] = {"DELETE", "Content-Type: application/json"},
        [REQUEST_MERGE_PATCH] = {"PATCH", "Content-Type: application/merge-patch+json"},
        [REQUEST_STRATEGIC_PATCH] = {"PATCH", "Content-Type: application/strategic-merge-patch+json"},
    };
    const struct transfer_options *options = &transfer->options;

    transfer->headers = curl_slist_append(NULL, methods[options->method].type);
    return transfer->headers != NULL && curl_slist_append(transfer->headers, "Expect:") != NULL &&
           curl_slist_append(transfer->headers, "Accept: application/json, */*") != NULL &&
           SET(CURLOPT_HTTPHEADER, transfer->headers) && SET(CURLOPT_USERAGENT, "chronos") &&
           SET(CURLOPT_CUSTOMREQUEST, methods[options->method].name) &&
           (options->body == NULL || SET(CURLOPT_POSTFIELDS, options->body));
}

static bool set_connection(struct transfer *transfer)
{
#if LIBCURL_VERSION_NUM >= 0x075700
    (void)SET(CURLOPT_QUICK_EXIT, 1L); /* a DNS server that does not respond must not delay other transfers */
#endif
    return SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) && SET(CURLOPT_NOSIGNAL, 1L) &&
           SET(CURLOPT_PATH_AS_IS, 1L) && SET(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L) &&
           SET(CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS) &&
           SET(CURLOPT_TIMEOUT_MS, (long)transfer->options.timeout_ms) && SET(CURLOPT_TCP_KEEPALIVE, 1L) &&
           SET(CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S) && SET(CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_S) &&
           SET(CURLOPT_MAXAGE_CONN, (long)IDLE_CONNECTION_S);
}

static bool set_callbacks(struct transfer *transfer)
{
    return SET(CURLOPT_PRIVATE, transfer) && SET(CURLOPT_ERRORBUFFER, transfer->curl_error) &&
           SET(CURLOPT_OPENSOCKETFUNCTION, curl_open_socket) && SET(CURLOPT_SOCKOPTFUNCTION, on_socket) &&
           SET(CURLOPT_HEADERFUNCTION, on_header) && SET(CURLOPT_HEADERDATA, transfer) &&
           SET(CURLOPT_WRITEFUNCTION, on_data) && SET(CURLOPT_WRITEDATA, transfer) &&
           (transfer->options.is_stream ||
            (SET(CURLOPT_DEBUGFUNCTION, on_trace) && SET(CURLOPT_DEBUGDATA, transfer) && SET(CURLOPT_VERBOSE, 1L)));
}

static void fail(struct transfer *transfer)
{
    transfer->is_over = true;
    report(transfer);
}

void transfer_send(struct transfer *transfer)
{
    if (!login_apply(transfer) || curl_multi_add_handle(transfer->client->multi, transfer->easy) != CURLM_OK) {
        fail(transfer);
    }
}

void transfer_start(struct client *client, struct transfer *transfer, const struct transfer_options *options)
{
    transfer_stop(transfer);
    transfer->client = client;
    transfer->options = *options;
    transfer->path = options->path != NULL ? strdup(options->path) : NULL;
    transfer->easy = curl_easy_init();
    (void)text_why(transfer->why, "out of memory");
    if (transfer->path == NULL || transfer->easy == NULL || !set_method(transfer) || !set_connection(transfer) ||
        !set_callbacks(transfer)) {
        fail(transfer);
    } else if (!login_holds(transfer)) {
        transfer_send(transfer);
    }
}

static void close_handle(struct transfer *transfer)
{
    if (transfer->easy != NULL) {
        (void)SET(CURLOPT_VERBOSE, 0L); /* libcurl would trace the end of the connection, without on_trace */
        (void)curl_multi_remove_handle(transfer->client->multi, transfer->easy);
        curl_easy_cleanup(transfer->easy);
        transfer->easy = NULL;
    }
}

void transfer_stop(struct transfer *transfer)
{
    close_handle(transfer);
    timer_stop(&transfer->progress);
    line_leave(&transfer->place);
    free(transfer->path);
    for (struct curl_slist *header = transfer->headers; header != NULL; header = header->next) {
        OPENSSL_cleanse(header->data, strlen(header->data));
    }
    curl_slist_free_all(transfer->headers);
    curl_slist_free_all(transfer->connect_to);
    if (transfer->data != NULL) {
        OPENSSL_cleanse(transfer->data, transfer->size); /* the answer to a new Secret repeats it */
    }
    free(transfer->data);
    *transfer = (struct transfer){.status = 0};
}

void transfer_consume(struct transfer *transfer, size_t size)
{
    if (size > 0) {
        transfer->size -= size;
        memmove(transfer->data, transfer->data + size, transfer->size + 1);
    }
}

/* ---- The end ---- */

/* libcurl's own details hold times, so each try would have a new reason. Only those of TLS are worth that. */
static void explain_code(struct transfer *transfer, CURLcode code)
{
    const char *detail = curl_easy_strerror(code);
    bool is_tls = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CERTPROBLEM ||
                  strstr(transfer->curl_error, "alert") != NULL;

    (void)text_why(transfer->why, "%s the API server %s: %s",
                   transfer->status == 0 ? "cannot reach" : "lost the connection to",
                   transfer->client->login.files.server,
                   is_tls && transfer->curl_error[0] != '\0' ? transfer->curl_error : detail);
}

static void end(struct transfer *transfer, CURLcode code)
{
    curl_off_t seconds = 0;

    (void)curl_easy_getinfo(transfer->easy, CURLINFO_RETRY_AFTER, &seconds);
    seconds = seconds > 0 ? seconds : 0;
    transfer->retry_after_ms = seconds < RETRY_AFTER_MAX_MS / 1000 ? seconds * 1000 : RETRY_AFTER_MAX_MS;
    transfer->is_over = true;
    transfer->is_complete = code == CURLE_OK && transfer->status != 0;
    if (!transfer->is_complete) {
        explain_code(transfer, code);
    }
    login_learn(transfer);
    if (transfer->status == 0 || transfer->status == 502 || transfer->status == 503) {
        transfer->client->starting_until_ms = client_now_ms() + SERVER_STARTS_MS;
    }
    close_handle(transfer);
    report(transfer);
}

void transfers_turn(struct client *client)
{
    int count;

    (void)curl_multi_perform(client->multi, &count);
    for (CURLMsg *message; (message = curl_multi_info_read(client->multi, &count)) != NULL;) {
        char *transfer = NULL;

        if (message->msg == CURLMSG_DONE &&
            curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer) == CURLE_OK) {
            end((struct transfer *)(void *)transfer, message->data.result);
        }
    }
}

static bool has_status_object(const struct transfer *transfer)
{
    cJSON *json = cJSON_Parse(transfer->data);
    bool has = strcmp(json_text_at(json, "kind"), "Status") == 0;

    cJSON_Delete(json);
    return has;
}

bool transfer_met_outage(const struct transfer *transfer)
{
    switch (transfer->status) {
    case 401:
    case 429:
        return true;
    case 403:
        return !transfer->is_complete || client_now_ms() < transfer->client->starting_until_ms;
    case 404: /* that of a proxy must not pass for a missing object */
    case 502:
    case 503:
    case 504:
        return !has_status_object(transfer);
    default:
        return !transfer->is_complete && !transfer->is_too_large;
    }
}

void transfer_explain(const struct transfer *transfer, char why[CLIENT_WHY_SIZE])
{
    const char *login = transfer->client->login.trouble;

    if (!transfer->is_complete) {
        (void)text_why(why, "%s", transfer->why);
    } else if (transfer->status == 401) {
        (void)text_why(why, "the API server refuses the credentials (401)%s%s", login[0] != '\0' ? "; " : "", login);
    } else {
        cJSON *json = cJSON_Parse(transfer->data);
        const char *message = json_text_at(json, "message");

        (void)text_why(why, "the API server answers %d%s%s", transfer->status, message[0] != '\0' ? ": " : "", message);
        cJSON_Delete(json);
    }
    size_t size = strlen(why);
    if (size > 0 && why[size - 1] == '.') {
        why[size - 1] = '\0';
    }
}

int64_t transfer_pause_ms(const struct transfer *transfer, unsigned failures)
{
    int64_t backoff_ms = client_backoff_ms(transfer->client, failures);

    return backoff_ms > transfer->retry_after_ms ? backoff_ms : transfer->retry_after_ms;
}
