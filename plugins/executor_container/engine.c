#include "engine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <cjson/cJSON.h>

#include "../curl_multi.h"

/* For an engine that names no version, and the newest that these requests are known to fit (Docker 29.0). */
enum { VERSION_USUAL = 40, VERSION_NEWEST = 52 };
enum { CONNECT_MS = 30000, NS_PER_S = 1000000000, HTTP_FORBIDDEN = 403, HTTP_GATEWAY_TIMEOUT = 504 };

const char *engine_default_socket(void)
{
    static const char podman[] = "/run/podman/podman.sock", docker[] = DOCKER_SOCKET;

    return access(podman, F_OK) != 0 && access(docker, F_OK) == 0 ? docker : podman;
}

const char *engine_socket(const struct chronos_host *host)
{
    const char *chosen;

    if (host->ops->config_string(host, "socket", &chosen) == CHRONOS_OK) {
        return chosen;
    }
    return engine_default_socket();
}

bool engine_init(struct engine *engine, const char *path)
{
    *engine = (struct engine){.multi = curl_multi_new(), .socket = path, .version = VERSION_USUAL};
    (void)engine_address_parse(path, &engine->tcp); /* otherwise it is a path */
    return engine->multi != NULL;
}

bool engine_socket_is_valid(const char *socket)
{
    struct engine_address address;

    return !engine_address_has_scheme(socket) || engine_address_parse(socket, &address);
}

bool engine_is_over_tcp(const struct engine *engine)
{
    return engine->tcp.port != 0;
}

const char *engine_format_time(int64_t ns, char out[ENGINE_TIME_SIZE])
{
    (void)snprintf(out, ENGINE_TIME_SIZE, "%lld.%09d", (long long)(ns / NS_PER_S), (int)(ns % NS_PER_S));
    return out;
}

void engine_deinit(struct engine *engine)
{
    (void)curl_multi_cleanup(engine->multi);
}

/* ---- Callbacks of libcurl ---- */

static size_t on_data(char *data, size_t one, size_t size, void *arg)
{
    struct engine_call *call = arg;

    long status = 0;

    (void)one; /* always 1 */
    (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &status);
    if (call->on_data != NULL && status == 200) {
        call->on_data(call->arg, data, size);
        return size;
    }
    if (size > ENGINE_BODY_MAX - call->size) {
        return 0; /* libcurl then ends the request */
    }
    char *body = realloc(call->body, call->size + size + 1);
    if (body == NULL) {
        return 0;
    }
    call->body = body;
    memcpy(body + call->size, data, size);
    call->size += size;
    body[call->size] = '\0';
    return size;
}

static size_t on_ping_header(char *data, size_t one, size_t size, void *arg)
{
    static const char name[] = "api-version:", podman[] = "libpod-api-version:";
    struct engine *engine = arg;
    char line[32] = "";
    int minor;

    (void)one; /* always 1 */
    memcpy(line, data, size < sizeof(line) ? size : sizeof(line) - 1);
    if (strncasecmp(line, name, strlen(name)) == 0 && sscanf(line + strlen(name), " 1.%4d", &minor) == 1 && minor > 0) {
        engine->version = minor < VERSION_NEWEST ? minor : VERSION_NEWEST;
    }
    engine->is_podman |= strncasecmp(line, podman, strlen(podman)) == 0;
    return size;
}

/* ---- Requests ---- */

#define SET(option, value) (ok = ok && curl_easy_setopt(call->easy, option, value) == CURLE_OK)

static const char ping[] = "/_ping";

static bool set_up(struct engine *engine, struct engine_call *call, const char *method, const char *path,
                   const char *json)
{
    char host[ENGINE_HOST_SIZE + 24] = "engine", url[ENGINE_PATH_SIZE + sizeof(host) + 32];
    bool ok = true;

    if (engine_is_over_tcp(engine)) {
        (void)snprintf(host, sizeof(host), "%s:%ld", engine->tcp.host, engine->tcp.port);
        SET(CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
        SET(CURLOPT_FORBID_REUSE, 1L); /* libcurl repeats a request if a proxy closes a reused connection */
    } else {
        SET(CURLOPT_UNIX_SOCKET_PATH, engine->socket);
    }
    if (path == ping) { /* without a version, which the engine might refuse */
        (void)snprintf(url, sizeof(url), "http://%s%s", host, ping);
        SET(CURLOPT_HEADERFUNCTION, on_ping_header);
        SET(CURLOPT_HEADERDATA, engine);
    } else {
        ok &= snprintf(url, sizeof(url), "http://%s/v1.%d%s", host, engine->version, path) < (int)sizeof(url);
    }
    call->headers = curl_slist_append(
        NULL, call->archive_size > 0 ? "Content-Type: application/x-tar" : "Content-Type: application/json");
    ok =
        ok && call->headers != NULL && (call->header == NULL || curl_slist_append(call->headers, call->header) != NULL);
    SET(CURLOPT_URL, url);
    SET(CURLOPT_OPENSOCKETFUNCTION, curl_open_socket);
    SET(CURLOPT_PROXY, ""); /* whatever the environment says */
    SET(CURLOPT_NOSIGNAL, 1L);
    SET(CURLOPT_CUSTOMREQUEST, method);
    SET(CURLOPT_HTTPHEADER, call->headers);
    SET(CURLOPT_WRITEFUNCTION, on_data);
    SET(CURLOPT_WRITEDATA, call);
    SET(CURLOPT_PRIVATE, call);
    SET(CURLOPT_NOBODY, (long)(strcmp(method, "HEAD") == 0));
    if (call->archive_size > 0) {
        SET(CURLOPT_POSTFIELDSIZE, (long)call->archive_size);
    }
    if (strcmp(method, "POST") == 0 || call->archive_size > 0) {
        SET(CURLOPT_POSTFIELDS, json != NULL ? json : "");
    }
    return ok;
}

#undef SET

bool engine_begin(struct engine *engine, struct engine_call *call, const char *method, const char *path,
                  const char *json)
{
    *call = (struct engine_call){.easy = curl_easy_init(),
                                 .header = call->header,
                                 .archive_size = call->archive_size,
                                 .on_data = call->on_data,
                                 .arg = call->arg};
    if (call->easy != NULL && set_up(engine, call, method, path, json) &&
        curl_multi_add_handle(engine->multi, call->easy) == CURLM_OK) {
        return true;
    }
    curl_easy_cleanup(call->easy);
    curl_slist_free_all(call->headers);
    *call = (struct engine_call){.easy = NULL};
    return false;
}

bool engine_begin_ping(struct engine *engine, struct engine_call *call)
{
    return engine_begin(engine, call, "GET", ping, NULL);
}

void engine_turn(struct engine *engine)
{
    int ignored;

    (void)curl_multi_perform(engine->multi, &ignored);
    for (CURLMsg *m = curl_multi_info_read(engine->multi, &ignored); m != NULL;
         m = curl_multi_info_read(engine->multi, &ignored)) {
        struct engine_call *call = NULL;
        CURLcode failed = m->data.result;
        if (m->msg == CURLMSG_DONE && curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, (char **)&call) == CURLE_OK) {
            call->is_over = true;
            call->failed = failed;
            (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &call->status);
        }
    }
}

void engine_wait(struct engine *engine, int wake_fd, int ms)
{
    struct curl_waitfd wake = {.fd = wake_fd, .events = CURL_WAIT_POLLIN};

    (void)curl_multi_poll(engine->multi, &wake, wake_fd >= 0 ? 1 : 0, ms, NULL);
}

bool engine_finish(struct engine *engine, struct engine_call *call, int timeout_ms)
{
    if (call->easy == NULL) {
        return false;
    }

    (void)curl_easy_setopt(call->easy, CURLOPT_TIMEOUT_MS, (long)timeout_ms); /* it needs no memory */
    for (engine_turn(engine); !call->is_over; engine_turn(engine)) {
        engine_wait(engine, -1, timeout_ms);
    }
    return call->failed == CURLE_OK;
}

void engine_end(struct engine *engine, struct engine_call *call)
{
    if (call->easy != NULL) {
        (void)curl_multi_remove_handle(engine->multi, call->easy);
        curl_easy_cleanup(call->easy);
    }
    curl_slist_free_all(call->headers);
    free(call->body);
    *call = (struct engine_call){.easy = NULL};
}

bool engine_was_accepted(const struct engine_call *call)
{
    if (call->status == 0) {
        return call->failed == CURLE_GOT_NOTHING || call->failed == CURLE_RECV_ERROR;
    }
    return call->status == 200 || call->status == HTTP_GATEWAY_TIMEOUT;
}

/* Names the request that a proxy has refused, without the version and the query. */
static void describe_refusal(const struct engine_call *call, char *out, size_t size)
{
    const char *url = NULL;

    (void)curl_easy_getinfo(call->easy, CURLINFO_EFFECTIVE_URL, &url);
    const char *path = url != NULL ? strchr(url + strlen("http://"), '/') : NULL;
    if (path != NULL && strncmp(path, "/v1.", strlen("/v1.")) == 0) {
        path = strchr(path + 1, '/');
    }
    path = path != NULL ? path : "this request";
    (void)snprintf(out, size, "it answered with status 403; a socket proxy must allow %.*s", (int)strcspn(path, "?"),
                   path);
}

char *engine_reason(const struct engine_call *call)
{
    cJSON *answer = call->body != NULL ? cJSON_Parse(call->body) : NULL;
    const char *message = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(answer, "message"));
    char own[200];
    long error = 0;

    if (call->failed == CURLE_COULDNT_CONNECT && curl_easy_getinfo(call->easy, CURLINFO_OS_ERRNO, &error) == CURLE_OK &&
        error != 0) {
        const char *address = NULL;
        (void)curl_easy_getinfo(call->easy, CURLINFO_EFFECTIVE_URL, &address);
        const bool is_path = address == NULL || strncmp(address, "http://engine/", strlen("http://engine/")) == 0;
        (void)snprintf(own, sizeof(own), "%s; does the %s?", strerror((int)error),
                       is_path ? "engine run, and may the node write to its socket" : "socket proxy run");
    } else if (call->failed == CURLE_WRITE_ERROR) { /* see on_data */
        (void)snprintf(own, sizeof(own), "the answer is too large");
    } else if (call->failed != CURLE_OK) {
        (void)snprintf(own, sizeof(own), "%s", curl_easy_strerror(call->failed));
    } else if (call->status == HTTP_FORBIDDEN) {
        describe_refusal(call, own, sizeof(own));
    } else {
        (void)snprintf(own, sizeof(own), "it answered with status %ld", call->status);
    }
    char *reason = strdup(message != NULL ? message : own);
    cJSON_Delete(answer);
    return reason;
}

const cJSON *engine_member(const cJSON *object, const char *member)
{
    return cJSON_GetObjectItemCaseSensitive(object, member);
}

const char *engine_text(const cJSON *object, const char *member)
{
    const char *text = cJSON_GetStringValue(engine_member(object, member));

    return text != NULL ? text : "";
}
