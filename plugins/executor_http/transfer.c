#include "transfer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "../curl_multi.h"
#include "headers.h"
#include "outcome.h"
#include "signature.h"
#include "stale_connection.h"
#include "doubts.h"
#include "token_requests.h"

enum {
    STATUS_BAD_REQUEST = 400,
    SHARED_REPEATS = 2,   /* later repeats open a connection, whose first request a working server accepts */
    KEEPALIVE_S = 60,     /* detects a receiver that is gone, and keeps a firewall from dropping a long request */
    DRAIN_BYTES = 8 << 20 /* read beyond the output limit, so that the connection can be reused */
};
#define RETRY_AFTER_MAX_MS (INT64_C(24) * 3600 * 1000)

/* ---- Life ---- */

int64_t transfer_now_ns(const struct transfer *t)
{
    return t->settings->host->ops->now(t->settings->host, CHRONOS_CLOCK_MONOTONIC);
}

static void take_owner(struct transfer *t, const struct chronos_run *run)
{
    (void)snprintf(t->job_id, sizeof(t->job_id), "%s", run->job_id);
    t->is_notification = strcmp(run->trigger, "notification") == 0;
    t->is_check = strcmp(run->trigger, "check") == 0;
    if (!CHRONOS_HAS(run, struct chronos_run, places)) {
        return;
    }
    t->places = (size_t)run->places;
    t->has_teams = run->team != NULL;
    (void)snprintf(t->team, sizeof(t->team), "%s", t->has_teams ? run->team : "");
    if (CHRONOS_HAS(run, struct chronos_run, group) && run->group != NULL) {
        (void)snprintf(t->call_group, sizeof(t->call_group), "%s", run->group);
    }
}

const char *transfer_breaker_name(const struct transfer *t, enum breaker_scope scope, char out[BREAKER_NAME_SIZE])
{
    if (scope == SCOPE_JOB) {
        (void)snprintf(out, BREAKER_NAME_SIZE, "%s (%s%s%s)", t->origin, t->job_id,
                       t->call_group[0] == '\0' ? "" : ", group ", t->call_group);
        return out;
    }
    (void)snprintf(out, BREAKER_NAME_SIZE, t->team[0] == '\0' ? "%s%s" : "%s (team %s)", t->origin, t->team);
    return out;
}

struct transfer *transfer_new(const struct transfer_settings *settings, const struct chronos_run *run,
                              struct http_job *job)
{
    struct transfer *t = calloc(1, sizeof(*t));

    if (t == NULL) {
        return NULL;
    }
    t->token = run->run_token;
    t->output_limit = run->output_limit;
    t->settings = settings;
    take_owner(t, run);
    t->job = *job;
    t->method = job->method;
    t->with_body = job->body != NULL;
    memcpy(t->origin, job->origin, sizeof(t->origin));
    *job = (struct http_job){0};
    return t;
}

void transfer_free(struct transfer *t)
{
    http_job_deinit(&t->job);
    free(t->url);
    if (t->answer != NULL) {
        explicit_bzero(t->answer, t->answer_size); /* it may have a token */
    }
    free(t->answer);
    free(t);
}

/* ---- Callbacks of libcurl ---- */

bool is_redirect_status(long status)
{
    return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

static long status_of(const struct transfer *t)
{
    long status = 0;

    (void)curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static bool will_redirect(const struct transfer *t, long status)
{
    return t->job.follow_redirects && t->has_location && is_redirect_status(status) && t->redirects < REDIRECTS_MAX;
}

static bool is_last_response(const struct transfer *t, long status)
{
    const bool will_renew = t->job.bearer != NULL && bearer_will_renew(t, status);
    return !will_renew && !will_redirect(t, status);
}

/* Keeps the beginning of the content for assertions and for outputs. */
static void keep_answer(struct transfer *t, const char *data, size_t size)
{
    size_t room = t->answer_room == 0 ? 4096 : t->answer_room;

    const size_t most = run_outputs_find_list(&t->job.outputs) != NULL ? ANSWER_WITH_LIST_MAX : ANSWER_CHECKED_MAX;
    size = size < most - t->answer_size ? size : most - t->answer_size;
    const bool is_needed = assertions_exist(&t->job.assertions) || t->job.outputs.count > 0;
    if (!is_needed || t->answer_lost) {
        return;
    }
    while (room <= t->answer_size + size) {
        room *= 2;
    }
    if (room > t->answer_room) {
        char *longer = realloc(t->answer, room);
        if (longer == NULL) {
            t->answer_lost = true;
            return;
        }
        t->answer = longer;
        t->answer_room = room;
    }
    memcpy(t->answer + t->answer_size, data, size);
    t->answer_size += size;
    t->answer[t->answer_size] = '\0';
}

static size_t on_body(char *data, size_t one, size_t size, void *arg)
{
    struct transfer *t = arg;
    const struct chronos_host *host = t->settings->host;

    (void)one; /* always 1 */
    t->received += size;
    if (t->received > t->output_limit && t->received - t->output_limit > DRAIN_BYTES) {
        t->cut = true;
        return 0;
    }
    if (is_last_response(t, status_of(t))) {
        if (t->job.bearer != NULL) {
            token_mask_write(&t->job.bearer->mask, data, size);
        } else { /* TOOBIG: the host only counts these bytes. */
            (void)host->ops->output(host, t->token, CHRONOS_STREAM_STDOUT, data, size);
        }
        keep_answer(t, data, size);
        if (!t->has_body && t->doubt == NULL) {
            t->doubt = doubt_of_body(data, size, t->doubt_room);
        }
        denial_read(&t->denial, data, size);
        body_end_add(&t->body_end, data, size);
        t->has_body = true;
    }
    return size;
}

/* Reads seconds or a date (RFC 9110 section 10.2.3) as milliseconds from now; 0 for other text or a past date. */
static int64_t parse_retry_after(const struct transfer *t, const char *text)
{
    const struct chronos_host *host = t->settings->host;
    size_t digits = strspn(text, "0123456789");
    int64_t ms = 0;

    if (digits > 0 && text[digits] == '\0') {
        ms = digits > 9 ? RETRY_AFTER_MAX_MS : strtoll(text, NULL, 10) * 1000;
    } else {
        time_t date = curl_getdate(text, NULL);
        ms = date < 0 ? 0 : (int64_t)date * 1000 - host->ops->now(host, CHRONOS_CLOCK_WALL) / 1000000;
    }
    return ms < 0 ? 0 : ms > RETRY_AFTER_MAX_MS ? RETRY_AFTER_MAX_MS : ms;
}

/* Copies the value of a header line with this name, trimmed and cut to `size`. */
static bool take_header(const char *line, size_t line_size, const char *name, char *out, size_t size)
{
    size_t at = strlen(name), end = line_size;

    if (line_size <= at || strncasecmp(line, name, at) != 0 || line[at] != ':') {
        return false;
    }
    for (at++; at < end && (line[at] == ' ' || line[at] == '\t'); at++) {
    }
    while (end > at && (unsigned char)line[end - 1] <= ' ') {
        end--;
    }
    size_t kept = end - at < size - 1 ? end - at : size - 1;
    memcpy(out, line + at, kept);
    out[kept] = '\0';
    return true;
}

static bool is_https(const char *origin)
{
    return strncmp(origin, "https://", 8) == 0;
}

/* Closes the connection after this response if single_use.h asks for that. */
static void limit_reuse(struct transfer *t, const char *status_line, size_t size)
{
    const bool is_http_1 = size >= 6 && status_line[5] == '1';
    if (!is_http_1 || !is_https(t->origin))
        return;
    if (single_use_take(t->settings->single_uses, transfer_now_ns(t)))
        (void)curl_easy_setopt(t->easy, CURLOPT_FORBID_REUSE, 1L); /* needs no memory */
}

static size_t on_header(char *data, size_t one, size_t size, void *arg)
{
    struct transfer *t = arg;
    char value[64];

    (void)one; /* always 1 */
    t->has_response = true;
    /* Another response begins: the one before was an interim response. */
    if (size >= 5 && memcmp(data, "HTTP/", 5) == 0) {
        t->has_location = false;
        t->doubt = t->url != NULL ? doubt_of_target(t->url) : NULL;
        t->retry_after_ms = 0;
        limit_reuse(t, data, size);
    } else if (take_header(data, size, "Retry-After", value, sizeof(value))) {
        t->retry_after_ms = parse_retry_after(t, value);
    } else if (take_header(data, size, "Location", value, sizeof(value))) {
        t->has_location = true;
    } else if (t->doubt == NULL && take_header(data, size, "Age", value, sizeof(value))) {
        t->doubt = doubt_of_age(value);
    } else if (t->job.bearer != NULL) {
        bearer_read_header(t->job.bearer, data, size);
    }
    return size;
}

/* libcurl calls this for each address that it is about to connect to: after each name lookup, and for a proxy. */
static curl_socket_t on_open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct transfer *t = arg;

    t->is_resolved = true;
    stream_leave_connection(&t->stream);
    if (networks_deny(&t->settings->networks, &address->addr, t->denied)) {
        return CURL_SOCKET_BAD;
    }

    const curl_socket_t fd = curl_open_socket(NULL, purpose, address);
    if (fd != CURL_SOCKET_BAD) {
        stale_connection_watch(t->settings->watch_fd, fd);
    }
    return fd;
}

#if LIBCURL_VERSION_NUM >= 0x075000
/* libcurl calls this before it sends a request. If a reused connection closes before the response, libcurl would send
 * the request again, although the receiver may have acted on it; this function refuses each repetition.
 * Only transfer_repeat sends a request again. */
static int on_send(void *arg, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
    struct transfer *t = arg;

    (void)remote_ip;
    (void)local_ip;
    /* Nothing is sent on a stale connection, so the hop is repeated. The other idle connections may be stale, too. */
    if (!t->sent && stale_connection_shut_down(t->settings->watch_fd, t->easy, local_port, remote_port)) {
        t->stream.is_unprocessed = true;
        t->needs_new_connection = true;
        return CURL_PREREQFUNC_ABORT;
    }

    t->repeat_refused = t->sent;
    t->sent = true;
    return t->repeat_refused ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}
#endif

bool transfer_was_sent(const struct transfer *t)
{
#if LIBCURL_VERSION_NUM >= 0x075000
    return t->sent;
#else
    curl_off_t us = 0; /* time until the request was about to be sent; 0: it never was */
    return curl_easy_getinfo(t->easy, CURLINFO_PRETRANSFER_TIME_T, &us) == CURLE_OK && us > 0;
#endif
}

bool transfer_is_unprocessed(const struct transfer *t)
{
    return t->stream.is_unprocessed && !t->has_response;
}

const char *transfer_phase(const struct transfer *t)
{
    if (transfer_was_sent(t)) {
        return "response";
    }
    if (t->has_begun_tls) {
        return "TLS";
    }
    return t->is_resolved ? "connect" : "DNS";
}

/* libcurl calls this between the TCP connection and the handshake. Some versions set CURLINFO_CONNECT_TIME only after
 * the handshake. */
static CURLcode on_tls(CURL *easy, void *context, void *arg)
{
    struct transfer *t = arg;

    (void)easy;
    (void)context;
    t->has_begun_tls = true;
    return CURLE_OK;
}

/* As on_tls, and gives the connection the CAs of the job's ca_file. They also complete the client's own chain. */
static CURLcode on_tls_with_ca_file(CURL *easy, void *context, void *arg)
{
    struct transfer *t = arg;

    X509_STORE *store = ca_files_get(t->settings->ca_files, t->job.ca_file, &t->ca_file_error);
    if (store == NULL) {
        return CURLE_SSL_CACERT_BADFILE;
    }
    if (SSL_CTX_set1_verify_cert_store(context, store) != 1 || SSL_CTX_set1_chain_cert_store(context, store) != 1) {
        return CURLE_OUT_OF_MEMORY;
    }
    return on_tls(easy, context, arg);
}

/* ---- Preparing a hop ---- */

#define SET(option, value) (ok = ok && curl_easy_setopt(t->easy, option, value) == CURLE_OK)

static bool set_protocol(struct transfer *t)
{
    bool ok = true;

#if LIBCURL_VERSION_NUM >= 0x075500
    SET(CURLOPT_PROTOCOLS_STR, "http,https");
#else
    SET(CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    SET(CURLOPT_QUICK_EXIT, 1L); /* a DNS server that does not respond must not delay other transfers */
#endif
    SET(CURLOPT_CONNECT_ONLY, (long)t->is_check);
    SET(CURLOPT_NOSIGNAL, 1L);
    /* transfer_finish follows redirects, because libcurl would send an API key to another host. */
    SET(CURLOPT_FOLLOWLOCATION, 0L);
    /* A server that asks for the certificate after the request then refuses HTTP/2, and the request would be sent
     * twice. */
    const bool avoids_http_2 = t->job.client_cert != NULL || t->needs_http_1_1;
    SET(CURLOPT_HTTP_VERSION, (long)(avoids_http_2 ? CURL_HTTP_VERSION_1_1 : CURL_HTTP_VERSION_2TLS));
    SET(CURLOPT_PROXY, t->settings->proxy); /* "": no proxy, whatever the environment says */
    SET(CURLOPT_NOPROXY, t->settings->no_proxy);
    SET(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    return ok;
}

/* Reuses only connections that were idle for less than 1 s. Servers close idle connections after whole seconds (5, 60),
 * and jobs run at whole seconds, so an older connection may close just when the request arrives. */
static bool set_reuse(struct transfer *t)
{
    bool ok = true;

#if LIBCURL_VERSION_NUM >= 0x075000
    /* 0 means "less than 1 s" up to libcurl 8.14, and "no limit" from 8.15, where 1 means 1000 ms instead of 1999
     * ms. */
    static _Thread_local unsigned version; /* curl_version_info asks each library that libcurl uses */
    version = version != 0 ? version : curl_version_info(CURLVERSION_NOW)->version_num;
    SET(CURLOPT_MAXAGE_CONN, version >= 0x080f00 ? 1L : 0L);
    SET(CURLOPT_FRESH_CONNECT, (long)t->needs_new_connection);
    SET(CURLOPT_PREREQFUNCTION, on_send);
    SET(CURLOPT_PREREQDATA, t);
#else
    SET(CURLOPT_FRESH_CONNECT, 1L); /* this version of libcurl has no other way to prevent a second sending */
    SET(CURLOPT_FORBID_REUSE, 1L);
#endif
    return ok;
}

static bool set_callbacks(struct transfer *t)
{
    bool ok = true;

    SET(CURLOPT_PRIVATE, t);
    SET(CURLOPT_WRITEFUNCTION, on_body);
    SET(CURLOPT_WRITEDATA, t);
    SET(CURLOPT_HEADERFUNCTION, on_header);
    SET(CURLOPT_HEADERDATA, t);
    SET(CURLOPT_ERRORBUFFER, t->curl_error);
    SET(CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
    SET(CURLOPT_OPENSOCKETDATA, t);
    (void)curl_easy_setopt(t->easy, CURLOPT_SSL_CTX_FUNCTION, on_tls); /* not each TLS library has it */
    (void)curl_easy_setopt(t->easy, CURLOPT_SSL_CTX_DATA, t);
    return ok;
}

static bool set_method(struct transfer *t)
{
    bool ok = true;

    switch (t->method) {
    case METHOD_GET:
        SET(CURLOPT_HTTPGET, 1L);
        return ok;
    case METHOD_HEAD:
        SET(CURLOPT_NOBODY, 1L);
        return ok;
    case METHOD_DELETE:
        if (!t->with_body) {
            SET(CURLOPT_CUSTOMREQUEST, "DELETE");
            return ok;
        }
        break;
    default:
        break;
    }
    SET(CURLOPT_POST, 1L);
    SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)(t->with_body ? t->job.body_size : 0));
    SET(CURLOPT_POSTFIELDS, t->with_body ? t->job.body : "");
    if (t->method != METHOD_POST) {
        SET(CURLOPT_CUSTOMREQUEST, request_method_name(t->method));
    }
    return ok;
}

/* libcurl caches the system's file of CAs only if it has no directory of CAs, and reading that file costs 30 ms for
 * each connection. So the directory is used only after the file has failed to verify the server. */
static bool set_system_cas(struct transfer *t)
{
    bool ok = true;

#if LIBCURL_VERSION_NUM >= 0x075700
    const char *file = NULL, *directory = NULL;
    (void)curl_easy_getinfo(t->easy, CURLINFO_CAINFO, &file);
    (void)curl_easy_getinfo(t->easy, CURLINFO_CAPATH, &directory);
    t->skips_ca_directory = file != NULL && directory != NULL && !t->needs_ca_directory;
    if (t->skips_ca_directory) {
        SET(CURLOPT_CAPATH, NULL);
    }
#endif
    curl_keep_authorities_briefly(t->easy);
    return ok;
}

/* Makes the job's ca_file replace the system's certificates, which libcurl may have as a file and as a directory. */
static bool set_own_cas(struct transfer *t, bool verifies)
{
    bool ok = true;

    if (verifies && t->settings->ca_files != NULL) {
        /* libcurl shares a connection only among requests with equal paths, so it must get the path. It reads nothing
         * from a "directory" that is a file, and the callback sets the CAs. */
        SET(CURLOPT_CAINFO, NULL);
        SET(CURLOPT_CAPATH, t->job.ca_file);
        SET(CURLOPT_SSL_CTX_FUNCTION, on_tls_with_ca_file);
        return ok;
    }

    SET(CURLOPT_CAINFO, t->job.ca_file);
    SET(CURLOPT_CAPATH, NULL);
#if LIBCURL_VERSION_NUM >= 0x075700
    SET(CURLOPT_CA_CACHE_TIMEOUT, 0L); /* the next run sees a changed file */
#endif
    return ok;
}

static bool set_tls(struct transfer *t, bool own_origin)
{
    bool ok = true;

    SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    /* A handle serves many jobs, and a resumed session skips the check of the certificate. */
    SET(CURLOPT_SSL_SESSIONID_CACHE, 0L);
    const bool verifies = !t->job.skip_verify || !own_origin;
    if (!verifies) {
        SET(CURLOPT_SSL_VERIFYPEER, 0L);
        SET(CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (t->job.ca_file == NULL) {
        ok = ok && set_system_cas(t);
    } else {
        ok = ok && set_own_cas(t, verifies);
    }
    if (t->job.client_cert != NULL && own_origin) {
        SET(CURLOPT_SSLCERT, t->job.client_cert);
        SET(CURLOPT_SSLKEY, t->job.client_key != NULL ? t->job.client_key : t->job.client_cert);
    }
    return ok;
}

/* Signs the request of this hop, and replaces the signature of an earlier one. */
static bool sign(struct transfer *t)
{
    const struct chronos_host *host = t->settings->host;
    char time[24], signature[SIGNATURE_SIZE];

    header_drop(&t->job.headers, "webhook-id");
    header_drop(&t->job.headers, "webhook-timestamp");
    header_drop(&t->job.headers, "webhook-signature");
    (void)snprintf(time, sizeof(time), "%lld",
                   (long long)(host->ops->now(host, CHRONOS_CLOCK_WALL) / INT64_C(1000000000)));
    return signature_write(t->job.signing_secrets, t->job.message_id, time, t->job.body,
                           t->with_body ? t->job.body_size : 0, signature) &&
           header_add(&t->job.headers, "webhook-id", t->job.message_id) &&
           header_add(&t->job.headers, "webhook-timestamp", time) &&
           header_add(&t->job.headers, "webhook-signature", signature);
}

static bool set_request(struct transfer *t)
{
    bool own_origin = strcmp(t->origin, t->job.origin) == 0;
    bool ok = !own_origin || t->job.signing_secrets == NULL || sign(t);

    if (ok && own_origin && t->job.bearer != NULL) {
        ok = bearer_set_header(t);
    }
    SET(CURLOPT_URL, t->url == NULL ? t->job.url : t->url);
    if (ok && t->token_request != NULL) { /* replaces the URL, the body and the reader of the response */
        ok = oauth_request_prepare(&t->token_request->request, t->token_request->client, t->easy);
    }
    SET(CURLOPT_HTTPHEADER, own_origin ? t->job.headers : t->job.foreign_headers);
    if (t->job.username != NULL && own_origin) {
        SET(CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC);
        SET(CURLOPT_USERNAME, t->job.username);
        SET(CURLOPT_PASSWORD, t->job.password);
    }
    return ok && set_tls(t, own_origin);
}

static bool set_limits(struct transfer *t)
{
    int64_t left_ms = (t->deadline_ns - t->begun_ns) / 1000000;
    bool ok = true;

    left_ms = left_ms < 1 ? 1 : left_ms;
    if (transfer_has_timer(t)) {
        SET(CURLOPT_TIMEOUT_MS, (long)left_ms);
    }
    SET(CURLOPT_CONNECTTIMEOUT_MS, (long)t->job.connect_timeout_ms);
    SET(CURLOPT_TCP_KEEPALIVE, 1L);
    SET(CURLOPT_TCP_KEEPIDLE, (long)KEEPALIVE_S);
    SET(CURLOPT_TCP_KEEPINTVL, (long)KEEPALIVE_S);
    return ok;
}

/* Only TLS connections use HTTP/2. Before 7.80, nothing keeps libcurl from repeating a refused request itself. */
static void watch_stream(struct transfer *t)
{
    t->stream = (struct stream){.watched = NULL};
    if (LIBCURL_VERSION_NUM >= 0x075000 && is_https(t->origin)) {
        stream_watch(&t->stream, t->settings->streams, t->easy);
    }
}

bool transfer_prepare(struct transfer *t)
{
    if (t->begun_ns != 0) { /* the handle has the options of the hop before */
        curl_easy_reset(t->easy);
    }
    t->begun_ns = transfer_now_ns(t);
    t->is_resolved = t->has_begun_tls = t->has_location = t->sent = t->repeat_refused = false;
    t->retry_after_ms = 0;
    t->curl_error[0] = t->denied[0] = '\0';
    t->ca_file_error = NULL;
    t->answer_size = 0;
    t->denial = (struct denial){.is_found = false};
    t->answer_lost = t->has_response = t->is_handle_clean = false;
    watch_stream(t);
    return set_limits(t) && set_protocol(t) && set_reuse(t) && set_callbacks(t) && set_method(t) && set_request(t);
}

#undef SET

bool transfer_is_denied(struct transfer *t)
{
    return networks_deny_origin(&t->settings->networks, t->origin, t->denied);
}

/* ---- Redirects ---- */

/* RFC 9110 section 15.4: 303 means GET; after 301 and 302 a POST becomes GET, as in every client. */
static void change_method(struct transfer *t, long status)
{
    if ((status == 303 && t->method != METHOD_HEAD) || ((status == 301 || status == 302) && t->method == METHOD_POST)) {
        /* 303 says that the server has processed the request. */
        if (status != 303) {
            t->post_lost_to = status;
        }
        t->method = METHOD_GET;
        t->with_body = false;
        header_drop(&t->job.headers, "Content-Type");
        header_drop(&t->job.foreign_headers, "Content-Type");
    }
}

/* The target of a redirect without user and password; NULL if it is not allowed or libcurl cannot parse it. */
static char *clean_target(const char *location, char *origin, size_t origin_size)
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};
    CURLU *parsed = curl_url();
    char *target = NULL, *copied = NULL;

    if (parsed != NULL && curl_url_set(parsed, CURLUPART_URL, location, 0) == CURLUE_OK &&
        curl_url_set(parsed, CURLUPART_USER, NULL, 0) == CURLUE_OK &&
        curl_url_set(parsed, CURLUPART_PASSWORD, NULL, 0) == CURLUE_OK &&
        curl_url_get(parsed, CURLUPART_URL, &target, 0) == CURLUE_OK &&
        url_origin(target, origin, origin_size, &ignored) == CHRONOS_OK) {
        copied = strdup(target);
    }
    curl_free(target);
    curl_url_cleanup(parsed);
    return copied;
}

/* True: the next hop is set up. False: `message` has the reason. */
static bool redirect(struct transfer *t, long status, char *message)
{
    char *location = NULL, origin[300];

    (void)curl_easy_getinfo(t->easy, CURLINFO_REDIRECT_URL, &location);
    char *target = location == NULL ? NULL : clean_target(location, origin, sizeof(origin));
    if (target == NULL) {
        (void)snprintf(message, MESSAGE_SIZE, "%s answered %ld with a target that is not an http or https URL",
                       t->origin, status);
        return false;
    }
    if (is_https(t->origin) && !is_https(origin)) {
        free(target);
        (void)snprintf(message, MESSAGE_SIZE, "%s answered %ld and points to plain http, which is not followed",
                       t->origin, status);
        return false;
    }
    free(t->url);
    t->url = target;
    memcpy(t->origin, origin, sizeof(t->origin));
    t->redirects++;
    change_method(t, status);
    return true;
}

/* ---- End of a hop ---- */

bool transfer_repeat(struct transfer *t, CURLcode code)
{
    stream_unwatch(&t->stream);
    t->is_handle_clean = code == CURLE_OK;

    const bool tries_ca_directory = code == CURLE_PEER_FAILED_VERIFICATION && t->skips_ca_directory && !t->sent;
    t->needs_ca_directory |= tries_ca_directory;

    const bool has_failed = code != CURLE_OK && code != CURLE_OPERATION_TIMEDOUT;
    const bool may_repeat = has_failed && t->repeats < REPEATS_MAX;
    const bool is_unprocessed = tries_ca_directory || transfer_is_unprocessed(t);
    if (!may_repeat || !is_unprocessed) {
        t->repeats = 0;
        t->needs_new_connection = false;
        return false;
    }

    t->repeats++;
    t->needs_http_1_1 |= t->stream.needs_http_1_1;
    t->needs_new_connection |= t->stream.needs_http_1_1 || t->repeats > SHARED_REPEATS;
    curl_easy_cleanup(t->easy);
    t->easy = NULL;
    return true;
}

/* True: another request of the message follows. The answer 400 is about one event, and must not hold up the others. */
static bool finish_part(struct transfer *t, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    bool is_delivered = result->outcome == CHRONOS_OUTCOME_SUCCESS;

    if (!is_delivered && result->status_code != STATUS_BAD_REQUEST) {
        return false;
    }
    t->job.progress->parts[t->job.part] = is_delivered ? PART_DELIVERED : PART_REFUSED;
    if (http_job_next_body(&t->job)) {
        return true;
    }
    if (progress_has(t->job.progress, PART_REFUSED)) {
        result->status_code = STATUS_BAD_REQUEST;
        result->outcome = CHRONOS_OUTCOME_FAILED;
        result->message = message;
        (void)snprintf(message, MESSAGE_SIZE, "%s %s answered %d", request_method_name(t->method), t->origin,
                       STATUS_BAD_REQUEST);
    }
    return false;
}

static void show_caveat(const struct transfer *t, const struct chronos_result *result)
{
    const struct chronos_host *host = t->settings->host;

    if (t->job.caveat != NULL && result->outcome == CHRONOS_OUTCOME_SUCCESS) {
        (void)host->ops->output(host, t->token, CHRONOS_STREAM_STDERR, t->job.caveat, strlen(t->job.caveat));
    }
}

bool transfer_finish(struct transfer *t, CURLcode code, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    long status = status_of(t);

    *result = (struct chronos_result){.struct_size = sizeof(*result),
                                      .exit_code = -1,
                                      .status_code = status > 0 ? (int32_t)status : -1,
                                      .message = message};
    if (code != CURLE_OK && !t->cut) {
        outcome_of_error(t, code, result, message);
        if (t->is_check && outcome_is_unreachable(code)) {
            result->retry = CHRONOS_RETRY_NO;
        }
        return false;
    }
    if (t->is_check) {
        result->outcome = CHRONOS_OUTCOME_SUCCESS;
        result->message = NULL;
        return false;
    }
    if (t->job.bearer != NULL && bearer_note_status(t, status)) {
        return true;
    }
    if (!will_redirect(t, status)) {
        outcome_of_status(t, status, result, message);
        outcome_of_content(t, status, result, message);
        outcome_add_warning(t, result, message);
        if (t->job.bearer != NULL) {
            bearer_amend_result(t, result, message);
        }
        result->flags = t->cut ? CHRONOS_RESULT_OUTPUT_LOST : 0;
        show_caveat(t, result);
        return t->job.progress != NULL && finish_part(t, result, message);
    }
    if (!redirect(t, status, message)) {
        result->outcome = CHRONOS_OUTCOME_FAILED;
        result->retry = CHRONOS_RETRY_NO;
        return false;
    }
    return true;
}

static int64_t token_wait_ms(const struct transfer *t)
{
    return t->job.bearer != NULL ? t->job.bearer->waited_ms : 0;
}

void transfer_start_timeout(struct transfer *t)
{
    if (t->deadline_ns == 0) {
        const int64_t left_ms = t->job.limit_ms - token_wait_ms(t);
        t->deadline_ns = t->job.limit_ms > 0 ? transfer_now_ns(t) + left_ms * 1000000 : INT64_MAX;
    }
}

bool transfer_has_timer(const struct transfer *t)
{
    return t->job.timeout_ms > 0 || (t->job.limit_ms > 0 && token_wait_ms(t) > 0);
}

void transfer_wait(struct transfer *t)
{
    t->queued_ns = transfer_now_ns(t);
    if (t->is_check) { /* a person may wait for its result */
        transfer_start_timeout(t);
    }
    t->wait_until_ns = t->deadline_ns == 0 ? INT64_MAX : t->queued_ns + (t->deadline_ns - t->queued_ns) / 2;
}
