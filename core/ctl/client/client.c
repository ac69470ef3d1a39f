#include "ctl/client/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include <curl/curl.h>
#include <openssl/x509_vfy.h>

#include "ctl/client/servers.h"
#include "lib/auth/owner_token.h"
#include "ctl/terminal/problem.h"
#include "lib/base/clock.h"
#include "lib/base/id.h"
#include "lib/base/system_clock.h"
#include "lib/base/messages/cause.h"

static const char key_name[] = "Idempotency-Key: ";
enum { KEY_RANDOM_SIZE = 16, KEY_HEADER_SIZE = sizeof key_name + 2 * KEY_RANDOM_SIZE };
enum {
    URL_MAX = 32 * 1024,
    AUTHORIZATION_MAX = 1024,
    WITHHELD_SIZE = 1024,
    RETRY_DEFAULT_MS = 1000,
    RETRY_MIN_MS = 100,
    RETRY_MAX_MS = 10000,
    LEADER_LOST_MS = 5000,          /* as on the web page */
    LONG_WAIT_MAX_MS = 3600 * 1000, /* behind a load balancer, another node may report its health */
    LIMITED_MAX = 5                 /* tries of a request that a limit refuses: some limits do not end by waiting */
};

struct client {
    CURL *curl;
    struct server servers[CLIENT_SERVERS_MAX];
    unsigned server_count, current;
    unsigned tried; /* number of servers tried for the current request */
    int64_t timeout_ms;
    bool sent;                        /* the last attempt has sent a part of the request */
    char key_header[KEY_HEADER_SIZE]; /* for the current request; "": no key */
    bool was_reached;                 /* a server has answered an earlier request */
    bool is_leaderless;               /* the node of the last response */
    bool is_doubtful;                 /* an earlier attempt may still take effect */
    unsigned limited;                 /* number of answers 429 to the current request */
    struct buffer authorization;      /* the complete header line; empty: no token */
    bool is_session;                  /* the token is that of a session */
    bool is_for_owner;                /* only servers that run as `owner` get it */
    uid_t owner;
    char withheld[WITHHELD_SIZE]; /* "": nothing */
    char *ca_file;                /* NULL: the system's authorities */
    char *cert_file;              /* NULL: no certificate of the client */
    char curl_error[CURL_ERROR_SIZE];
    struct error save_error; /* code OK: no error */
};

static void sleep_ms(int64_t ms)
{
    struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    (void)nanosleep(&time, NULL); /* an early wake-up only sends the request early */
}

enum status client_new(const char *servers, int64_t timeout_ms, struct client **ret, struct error *err)
{
    struct client *client = calloc(1, sizeof *client);
    if (client == NULL)
        return error_no_memory(err);
    client->timeout_ms = timeout_ms;
    enum status status = servers_parse(servers, client->servers, &client->server_count, err);
    if (status == STATUS_OK &&
        (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || (client->curl = curl_easy_init()) == NULL))
        status = error_set(err, STATUS_NO_MEMORY, "libcurl cannot be started");
    if (status == STATUS_OK)
        *ret = client;
    else
        free(client);
    return status;
}

void client_free(struct client *client)
{
    if (client == NULL)
        return;
    curl_easy_cleanup(client->curl);
    curl_global_cleanup();
    if (client->authorization.data != NULL)
        explicit_bzero(client->authorization.data, client->authorization.size);
    buffer_deinit(&client->authorization);
    free(client->ca_file);
    free(client->cert_file);
    free(client);
}

static enum status keep_path(const char *flag, const char *path, char **ret, struct error *err)
{
    if (path == NULL)
        return STATUS_OK;
    if (access(path, R_OK) != 0)
        return error_set_errno(err, STATUS_INVALID, errno, "%s %s", flag, path);
    *ret = strdup(path);
    return *ret != NULL ? STATUS_OK : error_no_memory(err);
}

enum status client_set_tls(struct client *client, const char *ca_file, const char *cert_file, struct error *err)
{
    enum status status = keep_path("--ca-file or CHRONOSCTL_CA_FILE:", ca_file, &client->ca_file, err);
    return status == STATUS_OK ? keep_path("--cert-file or CHRONOSCTL_CERT_FILE:", cert_file, &client->cert_file, err)
                               : status;
}

enum status client_set_token(struct client *client, struct bytes token, struct error *err)
{
    buffer_deinit(&client->authorization);
    buffer_init(&client->authorization, AUTHORIZATION_MAX);
    buffer_append_string(&client->authorization, "Authorization: Bearer ");
    buffer_append(&client->authorization, token.data, token.size);
    return client->authorization.failed == STATUS_OK ? STATUS_OK
                                                     : error_set(err, client->authorization.failed, "out of memory");
}

enum status client_set_session(struct client *client, struct bytes token, struct error *err)
{
    client->is_session = true;
    return client_set_token(client, token, err);
}

enum status client_set_token_of(struct client *client, struct bytes token, uid_t owner, struct error *err)
{
    client->is_for_owner = true;
    client->owner = owner;
    return client_set_token(client, token, err);
}

void client_set_withheld(struct client *client, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(client->withheld, sizeof client->withheld, format, args); /* a name and a server fit */
    va_end(args);
}

bool client_take_leaderless(struct client *client)
{
    const bool is_leaderless = client->is_leaderless;
    client->is_leaderless = false;
    return is_leaderless;
}

unsigned client_server_count(const struct client *client)
{
    return client->server_count;
}

const char *client_server_at(const struct client *client, unsigned index)
{
    return client->servers[index].shown;
}

const char *client_open_server(const struct client *client)
{
    for (unsigned i = 0; i < client->server_count; i++)
        if (!client->servers[i].is_loopback && strncmp(client->servers[i].base, "http://", 7) == 0)
            return client->servers[i].shown;
    return NULL;
}

const char *client_server(const struct client *client)
{
    return client->servers[client->current].shown;
}

void response_deinit(struct response *response)
{
    buffer_deinit(&response->body);
    *response = (struct response){.status = 0};
}

/* --- callbacks of curl --- */

struct receiving {
    struct client *client;
    struct response *response;
    const struct request *request;
    const struct server *server;
    /* A request with `more_ms` waits for half of its time, and leaves the other half to a health check. */
    int64_t half_ms, check_at_ms;
};

static bool save(struct receiving *receiving, const char *data, size_t size)
{
    if (file_draft_write(receiving->request->save, data, size, &receiving->client->save_error) != STATUS_OK)
        return false;
    receiving->response->saved += size;
    if (receiving->request->saved != NULL)
        receiving->request->saved(receiving->request->saved_arg, receiving->response->saved);
    return true;
}

static size_t on_body(char *data, size_t one, size_t size, void *arg)
{
    struct receiving *receiving = arg;
    struct response *response = receiving->response;
    long status = 0;
    (void)one; /* always 1 */
    (void)curl_easy_getinfo(receiving->client->curl, CURLINFO_RESPONSE_CODE, &status);
    bool is_good = status >= 200 && status <= 299;
    if (receiving->request->save != NULL && is_good)
        return save(receiving, data, size) ? size : 0;
    if (receiving->request->piece != NULL && is_good) {
        response->saved += size;
        return receiving->request->piece(receiving->request->piece_arg, data, size) ? size : 0;
    }
    buffer_append(&response->body, data, size);
    return response->body.failed == STATUS_OK ? size : 0;
}

static CURLcode try_server(struct client *client, const struct server *server, const struct request *request,
                           int64_t left_ms, struct response *response);

/* Asks on a second connection, because the first one waits for a response. */
static bool is_healthy(const struct client *client, const struct server *server, int64_t left_ms)
{
    struct client second = *client;
    second.curl = curl_easy_init();
    if (second.curl == NULL)
        return false;

    const struct request request = {.method = "GET", .path = "/health"};
    struct response response = {.status = 0};
    const CURLcode code = try_server(&second, server, &request, left_ms, &response);
    const bool is_well = code == CURLE_OK && response.status == 200;
    response_deinit(&response);
    curl_easy_cleanup(second.curl);
    return is_well;
}

/* A healthy node answers each request in the end, so it is still working. */
static bool is_overdue(struct receiving *receiving)
{
    if (clock_monotonic_ms() < receiving->check_at_ms)
        return false;
    if (!is_healthy(receiving->client, receiving->server, receiving->half_ms))
        return true;

    receiving->check_at_ms = clock_monotonic_ms() + receiving->half_ms;
    return false;
}

static int on_progress(void *arg, curl_off_t to_read, curl_off_t read, curl_off_t to_send, curl_off_t sent)
{
    const struct request *request = ((const struct receiving *)arg)->request;
    (void)to_read;
    (void)read;
    (void)to_send;
    (void)sent;
    return request->is_over != NULL ? request->is_over(request->piece_arg) : is_overdue(arg);
}

/* The value of "name: value\r\n"; NULL if the line has another name. */
static const char *header_value(const char *line, size_t size, const char *name, size_t *ret_size)
{
    size_t name_size = strlen(name);
    if (size <= name_size || line[name_size] != ':' || strncasecmp(line, name, name_size) != 0)
        return NULL;
    const char *at = line + name_size + 1, *end = line + size;
    while (at < end && (*at == ' ' || *at == '\t'))
        at++;
    while (end > at && (end[-1] == '\r' || end[-1] == '\n' || end[-1] == ' ' || end[-1] == '\t'))
        end--;
    *ret_size = (size_t)(end - at);
    return at;
}

static int64_t header_number(const char *text, size_t size)
{
    char digits[20];
    if (size == 0 || size >= sizeof digits - 1)
        return -1;
    memcpy(digits, text, size);
    digits[size] = '\0';
    return strspn(digits, "0123456789") == size ? strtoll(digits, NULL, 10) : -1;
}

static void read_header(struct response *response, const char *line, size_t line_size)
{
    static const char problem[] = "application/problem+json";
    size_t size;
    const char *value = header_value(line, line_size, "ETag", &size);
    if (value != NULL && size < sizeof response->etag) {
        memcpy(response->etag, value, size);
        response->etag[size] = '\0';
    }
    if ((value = header_value(line, line_size, "X-Chronos-Next-Cursor", &size)) != NULL &&
        size < sizeof response->next_cursor) {
        memcpy(response->next_cursor, value, size);
        response->next_cursor[size] = '\0';
    }
    if ((value = header_value(line, line_size, "Retry-After", &size)) != NULL) {
        int64_t seconds = header_number(value, size);
        response->retry_after_ms = seconds < 0 ? RETRY_DEFAULT_MS : (seconds < 3600 ? seconds : 3600) * 1000;
    }
    if ((value = header_value(line, line_size, "X-Chronos-Leader-Contact-Ms", &size)) != NULL)
        response->leader_contact_ms = header_number(value, size);
    response->is_of_node |= header_value(line, line_size, "X-Chronos-Applied-Index", &size) != NULL;
    if ((value = header_value(line, line_size, "X-Chronos-Output-Total", &size)) != NULL)
        response->output_total = header_number(value, size);
    if ((value = header_value(line, line_size, "X-Chronos-Output-Complete", &size)) != NULL)
        response->output_complete = size == 4 && strncmp(value, "true", 4) == 0;
    if ((value = header_value(line, line_size, "Content-Type", &size)) != NULL)
        response->is_problem = size >= strlen(problem) && strncasecmp(value, problem, strlen(problem)) == 0;
}

static size_t on_header(char *data, size_t one, size_t size, void *arg)
{
    (void)one; /* always 1 */
    read_header(arg, data, size);
    return size;
}

/* --- one attempt at one server --- */

static void limit_protocols(CURL *curl)
{
#if LIBCURL_VERSION_NUM >= 0x075500
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

/* These options fail only when out of memory; then curl_easy_perform fails too. */
static void set_options(struct client *client, const struct server *server, const struct request *request,
                        const char *url, struct curl_slist *headers, struct receiving *receiving, int64_t left_ms)
{
    CURL *curl = client->curl;
    long connect_ms = left_ms < CLIENT_CONNECT_MS ? (long)left_ms : (long)CLIENT_CONNECT_MS;
    curl_easy_reset(curl); /* keeps the connections open */
    limit_protocols(curl);
    (void)curl_easy_setopt(curl, CURLOPT_URL, url);
    (void)curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, client->curl_error);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "chronosctl/" CHRONOS_VERSION);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION,
                           0L); /* no redirects: only servers of the list may get the token */
    (void)curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERDATA, receiving->response);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, receiving);
    (void)curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "");
    if (request->is_over != NULL || request->more_ms > 0) {
        (void)curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
        (void)curl_easy_setopt(curl, CURLOPT_XFERINFODATA, receiving);
        (void)curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    }
    if (request->piece != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
        (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)CLIENT_QUIET_MS / 1000);
    } else if (request->more_ms > 0) {
        (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)(left_ms + LONG_WAIT_MAX_MS));
        (void)curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    } else if (request->save == NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)left_ms);
    } else {
        (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
        (void)curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)((left_ms + 999) / 1000));
    }
    (void)curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, connect_ms);
    if (server->socket[0] != '\0')
        (void)curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, server->socket);
    if (client->ca_file != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO, client->ca_file);
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    if (client->cert_file != NULL)
        (void)curl_easy_setopt(curl, CURLOPT_SSLCERT, client->cert_file); /* the key is in the same file */
    if (server->is_loopback)
        (void)curl_easy_setopt(curl, CURLOPT_PROXY, ""); /* ignores http_proxy */
    if (request->body != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)strlen(request->body));
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->body);
    } else if (strcmp(request->method, "POST") == 0) {
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)0);
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, "");
    }
    (void)curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method);
}

static bool add_header(struct curl_slist **headers, const char *line)
{
    struct curl_slist *longer = curl_slist_append(*headers, line);
    if (longer == NULL)
        return false;
    *headers = longer;
    return true;
}

/* A run or a pod is on its machine by chance, and many machines are called localhost. */
static bool add_machine(struct curl_slist **headers)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (getenv("CHRONOS_EXECUTION_ID") != NULL || getenv("KUBERNETES_SERVICE_HOST") != NULL)
        return true;

    char name[128] = "", line[160];
    (void)gethostname(name, sizeof name - 1); /* or it stays empty */
    const bool is_plain = name[0] != '\0' && name[strspn(name, plain)] == '\0';
    if (!is_plain || strncmp(name, "localhost", strlen("localhost")) == 0)
        return true;

    (void)snprintf(line, sizeof line, "X-Chronos-Machine: %s", name);
    return add_header(headers, line);
}

/* Also disables "Expect: 100-continue", which costs a round trip, and the content type of a form for a POST without a
 * body. */
static bool make_headers(const struct client *client, bool has_token, const struct request *request,
                         struct curl_slist **headers)
{
    char match[160], accept[160];
    (void)snprintf(accept, sizeof accept, "Accept: %s, application/problem+json, */*",
                   request->accept != NULL ? request->accept : "application/json");
    const char *authorization = request->authorization != NULL ? request->authorization : client->authorization.data;
    bool made = add_header(headers, request->body != NULL ? "Content-Type: application/json" : "Content-Type:") &&
                add_header(headers, accept) && add_header(headers, "Expect:") &&
                (!has_token || add_header(headers, authorization)) &&
                (client->key_header[0] == '\0' || add_header(headers, client->key_header));
    if (made && strcmp(request->method, "GET") != 0) /* a deletion or cancel then lists the work that it drops */
        made = add_header(headers, "Prefer: return=representation");
    if (made && request->names_machine)
        made = add_machine(headers);
    if (request->if_match == NULL)
        return made;
    (void)snprintf(match, sizeof match, "If-Match: %s", request->if_match);
    return made && add_header(headers, match);
}

static void response_begin(struct response *response)
{
    response_deinit(response);
    buffer_init(&response->body, CLIENT_ANSWER_MAX);
    response->retry_after_ms = -1;
    response->output_total = -1;
    response->leader_contact_ms = -1;
}

/* The server's TLS alert about the client's certificate, in OpenSSL's words and in ours; NULL: nothing. With TLS 1.3
 * the client learns it after it has sent its request, which the server has not read. */
static const char *certificate_verdict(const struct client *client)
{
    static const char unknown[] =
        "the server does not trust the CA of your certificate (--cert-file); add the CA to its client_ca_file";
    static const struct {
        const char *alert, *verdict;
    } verdicts[] = {
        {"alert certificate required",
         "the server accepts only clients with a certificate; name yours with --cert-file "
         "or CHRONOSCTL_CERT_FILE"},
        {"alert unknown ca", unknown},
        {"alert decrypt error", unknown}, /* the authority has the name of a known one, but another key */
        {"alert certificate expired", "your certificate (--cert-file) has expired"},
        {"alert unsupported certificate", "your certificate (--cert-file) is not for clients: its extendedKeyUsage "
                                          "lacks clientAuth"},
        {"alert bad certificate", "the server refuses your certificate (--cert-file)"},
    };
    for (size_t i = 0; i < sizeof verdicts / sizeof verdicts[0]; i++)
        if (strstr(client->curl_error, verdicts[i].alert) != NULL)
            return verdicts[i].verdict;
    return NULL;
}

enum { OWNER_HEADER_SIZE = sizeof "Authorization: Bearer " + TOKEN_TEXT_SIZE };

/* Returns the request, with the token of lib/auth/owner_token.h if the server has written one for this user. `header`
 * gets the text. Of the addresses of "localhost" only the first counts, because try_server must connect to just that
 * one. */
static struct request with_owner_token(const struct server *server, const struct request *request,
                                       char header[OWNER_HEADER_SIZE])
{
    char *token = stpcpy(header, "Authorization: Bearer ");
    struct request result = *request;
    if (server->address_count > 0 && owner_token_read(&server->addresses[0], server->port, token))
        result.authorization = header;
    return result;
}

static CURLcode try_server(struct client *client, const struct server *server, const struct request *request,
                           int64_t left_ms, struct response *response)
{
    struct curl_slist *headers = NULL;
    struct buffer url;
    buffer_init(&url, URL_MAX);
    buffer_appendf(&url, "%s%s", server->base, request->path);
    response_begin(response);
    client->curl_error[0] = '\0';
    client->sent = false;
    client->save_error.code = STATUS_OK;
    CURLcode code = CURLE_OUT_OF_MEMORY;
    const bool knows_token = client->authorization.size > 0 || request->authorization != NULL;
    bool has_token = knows_token && (!client->is_for_owner || server_is_of(server, client->owner));
    char owner_header[OWNER_HEADER_SIZE];
    const struct request sent_request = has_token ? *request : with_owner_token(server, request, owner_header);
    const bool has_owner_token = sent_request.authorization == owner_header;
    response->is_untold = !has_token && server->is_loopback;
    response->is_not_of_owner = client->is_for_owner && !server->is_loopback;
    response->withheld = !has_token && client->withheld[0] != '\0' ? client->withheld : NULL;
    response->is_of_session = has_token && client->is_session;
    response->is_told_for_owner = has_token && client->is_for_owner;
    if (url.failed == STATUS_OK && make_headers(client, has_token || has_owner_token, &sent_request, &headers)) {
        long status = 0, sent = 0;
        struct receiving receiving = {.client = client,
                                      .response = response,
                                      .request = request,
                                      .server = server,
                                      .half_ms = (left_ms + 1) / 2,
                                      .check_at_ms = clock_monotonic_ms() + left_ms / 2};
        set_options(client, server, request, url.data, headers, &receiving, left_ms);
        if (has_owner_token && server->address_count > 1)
            (void)curl_easy_setopt(client->curl, CURLOPT_IPRESOLVE, CURL_IPRESOLVE_V4);
        code = curl_easy_perform(client->curl);
        if (code == CURLE_ABORTED_BY_CALLBACK && request->is_over == NULL) {
            code = CURLE_OPERATION_TIMEDOUT;
            (void)stpcpy(client->curl_error, "no response in time, and the health check has failed");
        }
        (void)curl_easy_getinfo(client->curl, CURLINFO_RESPONSE_CODE, &status);
        (void)curl_easy_getinfo(client->curl, CURLINFO_REQUEST_SIZE, &sent);
        response->status = (int)status;
        client->sent = sent > 0 && certificate_verdict(client) == NULL;
    } else if (url.failed == STATUS_TOO_LARGE) {
        code = CURLE_URL_MALFORMAT;
    }
    curl_slist_free_all(headers);
    buffer_deinit(&url);
    return code;
}

/* --- over all servers --- */

/* All attempts of a request have the same key, so that only one of them takes effect. */
static void make_key(struct client *client)
{
    uint8_t random[KEY_RANDOM_SIZE];
    char *at = client->key_header + sizeof key_name - 1;
    random_bytes_secure(random, sizeof random);
    memcpy(client->key_header, key_name, sizeof key_name);
    for (size_t i = 0; i < sizeof random; i++)
        at += snprintf(at, 3, "%02x", random[i]);
}

static bool is_idempotent(const struct client *client, const struct request *request)
{
    return client->key_header[0] != '\0' || strcmp(request->method, "GET") == 0 ||
           strcmp(request->method, "PUT") == 0 || strcmp(request->method, "DELETE") == 0 || request->repeatable;
}

/* True if another server may get the request. Not if this one may have received it already, unless a repetition is
 * harmless. */
static bool may_try_next(const struct client *client, const struct request *request, const struct response *response,
                         CURLcode code)
{
    if (response->saved > 0)
        return false; /* the file already contains data, or the caller has read it */
    if (request->piece != NULL && code == CURLE_OPERATION_TIMEDOUT)
        return false; /* nothing to tell for a while, which is no failure of the server */
    switch (code) {
    case CURLE_COULDNT_CONNECT:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
        return true;
    case CURLE_OPERATION_TIMEDOUT:
    case CURLE_GOT_NOTHING:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
        return !client->sent || is_idempotent(client, request);
    default:
        return false;
    }
}

/* Explains the problem of the server's certificate, and the fix; `verdict` is from OpenSSL's verification. */
static enum status certificate_refused(const struct client *client, const struct server *server, long verdict,
                                       const char *why, struct error *err)
{
    char file[SERVER_TEXT_SIZE + 16] = "the authorities of this system";
    if (client->ca_file != NULL)
        (void)snprintf(file, sizeof file, "%s", client->ca_file);
    switch (verdict) {
    case X509_V_OK: /* only libcurl's comparison of the name has failed; versions before 8 leave UNSPECIFIED then */
    case X509_V_ERR_UNSPECIFIED:
        return error_set(err, STATUS_IO,
                         "%s: the certificate is for another name; use a name or address that it holds, or get a "
                         "certificate for this one (%s)",
                         server->shown, why);
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return error_set(err, STATUS_IO, "%s: the certificate has expired; renew it on the server", server->shown);
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return error_set(err, STATUS_IO,
                         "%s: the certificate is not valid yet; compare the clocks of this machine and of the server",
                         server->shown);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        return error_set(
            err, STATUS_IO,
            "%s: the certificate is from an unknown authority, not from %s; give its CA certificate with --ca-file or CHRONOSCTL_CA_FILE. If that is the right one, cert_file of the server lacks "
            "the intermediate certificates",
            server->shown, file);
    default:
        return error_set(err, STATUS_IO, "%s: the certificate is refused: %s", server->shown, why);
    }
}

/* libcurl names the port of a Unix socket as 80, and says twice that there is no connection. */
static const char *reason(const struct client *client, CURLcode code)
{
    long number = 0;
    if (code == CURLE_COULDNT_CONNECT && curl_easy_getinfo(client->curl, CURLINFO_OS_ERRNO, &number) == CURLE_OK &&
        number != 0)
        return strerror((int)number);
    return client->curl_error[0] != '\0' ? client->curl_error : curl_easy_strerror(code);
}

static enum status not_reached(const struct client *client, const struct server *server, const struct request *request,
                               CURLcode code, struct error *err)
{
    const char *why = reason(client, code);
    const char *others = client->tried > 1 ? " (and none of those before it)" : "";
    if (client->save_error.code != STATUS_OK) {
        *err = client->save_error;
        return err->code;
    }
    if (code == CURLE_WRITE_ERROR)
        return error_set(err, STATUS_TOO_LARGE, "%s: the response is larger than %d MiB", server->shown,
                         CLIENT_ANSWER_MAX >> 20);
    if (code == CURLE_URL_MALFORMAT)
        return error_set(err, STATUS_INVALID, "%s: the request's address is too long or malformed", server->shown);
    if (code == CURLE_OUT_OF_MEMORY)
        return error_no_memory(err);
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        long verdict = X509_V_OK;
        (void)curl_easy_getinfo(client->curl, CURLINFO_SSL_VERIFYRESULT, &verdict); /* keeps the default */
        return certificate_refused(client, server, verdict, why, err);
    }
    if (certificate_verdict(client) != NULL)
        return error_set(err, STATUS_IO, "%s: %s%s%s", server->shown, certificate_verdict(client),
                         client->withheld[0] != '\0' ? "; " : "", client->withheld);
    if (code == CURLE_SSL_CERTPROBLEM)
        return error_set(err, STATUS_INVALID,
                         "--cert-file %s: needs a certificate and its key (PEM, without a passphrase): %s",
                         client->cert_file != NULL ? client->cert_file : "", why);
    if (code == CURLE_SSL_CACERT_BADFILE)
        return error_set(err, STATUS_INVALID, "%s: contains no CA certificate (PEM)",
                         client->ca_file != NULL ? client->ca_file : "the system's file of authorities");
    bool reads = strcmp(request->method, "GET") == 0;
    if (client->sent || (client->is_doubtful && !reads))
        return error_set_cause(err, code == CURLE_OPERATION_TIMEDOUT ? STATUS_TIMEOUT : STATUS_IO,
                               reads ? "" : "outcome_unknown", NO_SUBJECT, "%s%s: %s%s", server->shown, others, why,
                               reads ? "" : "; the request may have taken effect: check before you repeat it");
    if (server->socket[0] != '\0')
        return error_set(err, STATUS_IO, "cannot reach %s%s: %s; is chronos running, with server.http.unix_socket: %s?",
                         server->shown, others, why, server->socket);
    if (code == CURLE_SSL_CONNECT_ERROR)
        return error_set(err, STATUS_IO,
                         "cannot reach %s%s: %s; if it speaks HTTP only, write http:// instead of https://",
                         server->shown, others, why);
    return error_set(
        err, STATUS_IO,
        "cannot reach %s%s: %s; is chronos running there (`systemctl status chronos`)? --server or CHRONOSCTL_SERVER "
        "names another server",
        server->shown, others, why);
}

/* Tries the current server first, then each of the others once. */
static enum status send_once(struct client *client, const struct request *request, int64_t deadline_ms,
                             struct response *response, struct error *err)
{
    enum status status = STATUS_OK;
    unsigned first = request->server > 0 ? request->server - 1 : client->current;
    unsigned count = request->server > 0 ? 1 : client->server_count;
    for (unsigned i = 0; i < count; i++) {
        unsigned at = (first + i) % client->server_count;
        int64_t left_ms = deadline_ms - clock_monotonic_ms();
        if (i > 0 && left_ms <= 0)
            break;
        client->tried = i + 1;
        if (is_idempotent(client, request))
            left_ms /= count - i; /* a server that hangs must leave time for the others */
        CURLcode code = try_server(client, &client->servers[at], request, left_ms > 1 ? left_ms : 1, response);
        if (code == CURLE_OK) {
            client->current = at;
            client->was_reached = true;
            return STATUS_OK;
        }
        client->is_doubtful = client->is_doubtful || client->sent;
        status = not_reached(client, &client->servers[at], request, code, err);
        if (!may_try_next(client, request, response, code))
            break;
    }
    return status;
}

/* True for a 503, because nothing was done, and for a 429 that ends soon. With a key also for a 504 (the outcome is
 * unknown) and a 409 (an earlier attempt is still running). */
static bool may_be_repeated(const struct client *client, const struct request *request, const struct response *response)
{
    bool has_key = client->key_header[0] != '\0', says_when = response->retry_after_ms >= 0;
    if (response->status == 429)
        return says_when && response->retry_after_ms <= RETRY_MAX_MS && client->limited < LIMITED_MAX;
    return (response->status == 503 && says_when && is_idempotent(client, request)) ||
           (response->status == 504 && has_key) || (response->status == 409 && says_when && has_key);
}

/* Time to wait before a repetition; -1: do not repeat. */
static int64_t retry_wait(const struct client *client, const struct request *request, const struct response *response,
                          int64_t left_ms)
{
    if (!may_be_repeated(client, request, response))
        return -1;
    int64_t after_ms = response->retry_after_ms >= 0 ? response->retry_after_ms : RETRY_DEFAULT_MS;
    int64_t wait_ms = after_ms < RETRY_MAX_MS ? after_ms : RETRY_MAX_MS;
    wait_ms = wait_ms > RETRY_MIN_MS ? wait_ms : RETRY_MIN_MS;
    return wait_ms < left_ms ? wait_ms : -1;
}

/* A node that restarts in the middle of a command may return, or another one becomes the leader. A change whose
 * response was lost needs a key for that. */
static bool may_ask_again(const struct client *client, const struct request *request, const struct error *err,
                          int64_t left_ms)
{
    const bool is_plain_read =
        strcmp(request->method, "GET") == 0 && request->server == 0 && request->piece == NULL && request->save == NULL;
    const bool may_return =
        (client->is_doubtful && client->key_header[0] != '\0') || (client->was_reached && is_plain_read);
    return may_return && (err->code == STATUS_IO || err->code == STATUS_TIMEOUT) && left_ms > RETRY_DEFAULT_MS;
}

static bool has_code(const struct response *response, const char *quoted)
{
    return response->body.size > 0 && memmem(response->body.data, response->body.size, quoted, strlen(quoted)) != NULL;
}

/* The server stores no more keys, and has done nothing. */
static bool is_key_refused(const struct response *response)
{
    return response->status == 429 && has_code(response, "\"IDEMPOTENCY_KEYS_FULL\"");
}

bool response_lacks_output(const struct response *response)
{
    return response->status == 503 && has_code(response, "\"OUTPUT_UNAVAILABLE\"");
}

enum status client_call(struct client *client, const struct request *request, struct response *ret, struct error *err)
{
    struct response response = {.status = 0};
    int64_t deadline_ms = clock_monotonic_ms() + client->timeout_ms + request->more_ms, wait_ms;
    client->key_header[0] = '\0';
    client->is_doubtful = false;
    client->limited = 0;
    if (request->once)
        make_key(client);
    for (;;) {
        if (send_once(client, request, deadline_ms, &response, err) != STATUS_OK) {
            response_deinit(&response);
            if (!may_ask_again(client, request, err, deadline_ms - clock_monotonic_ms()))
                return err->code;
            sleep_ms(RETRY_DEFAULT_MS);
            continue;
        }
        if (is_key_refused(&response)) {
            if (client->key_header[0] == '\0' || client->is_doubtful)
                break;
            client->key_header[0] = '\0'; /* sends it once without a key */
            continue;
        }
        if (request->takes_unavailable_output && response_lacks_output(&response))
            break;
        client->limited += response.status == 429;
        wait_ms = retry_wait(client, request, &response, deadline_ms - clock_monotonic_ms());
        if (request->piece != NULL && response.status == 503) { /* the caller looks at the run before it asks again */
            client->current = (client->current + 1) % client->server_count;
            break;
        }
        if (wait_ms < 0)
            break;
        client->is_doubtful = client->is_doubtful || (response.status != 503 && response.status != 429);
        if (response.status == 503 && has_code(&response, "\"DISK_FULL\""))
            complain(NULL, "a node's disk is nearly full; trying again in %d s", (int)(wait_ms / 1000));
        sleep_ms(wait_ms);
        client->current = (client->current + 1) % client->server_count; /* another server may know the outcome */
    }
    const bool has_contact = response.leader_contact_ms >= 0 && response.leader_contact_ms <= LEADER_LOST_MS;
    client->is_leaderless = response.is_of_node && !has_contact;
    *ret = response;
    return STATUS_OK;
}

/* --- paths --- */

static void append_encoded(struct buffer *out, const char *text)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        bool plain = (*at >= 'a' && *at <= 'z') || (*at >= 'A' && *at <= 'Z') || (*at >= '0' && *at <= '9') ||
                     strchr("-_.~", *at) != NULL;
        if (plain)
            buffer_append_char(out, (char)*at);
        else
            buffer_appendf(out, "%%%02X", *at);
    }
}

void path_append(struct buffer *path, const char *segment)
{
    buffer_append_char(path, '/');
    append_encoded(path, segment);
}

void query_append(struct buffer *path, const char *name, const char *value)
{
    bool first = path->size == 0 || memchr(path->data, '?', path->size) == NULL;
    buffer_append_char(path, first ? '?' : '&');
    append_encoded(path, name);
    buffer_append_char(path, '=');
    append_encoded(path, value);
}
