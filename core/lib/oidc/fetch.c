#include "lib/oidc/fetch.h"

#include <stdio.h>
#include <string.h>

#include <curl/curl.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { CONNECT_MS = 5000, TOTAL_MS = 10000 };

void fetch_escape(struct buffer *out, const char *text)
{
    static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";
    for (; *text != '\0'; text++)
        if (strchr(plain, *text) != NULL)
            buffer_append_char(out, *text);
        else
            buffer_appendf(out, "%%%02X", (unsigned)(unsigned char)*text);
}

static size_t on_body(char *data, size_t one, size_t size, void *arg)
{
    struct buffer *out = arg;
    buffer_append(out, data, one * size);
    return out->failed == STATUS_OK ? one * size : 0;
}

static int on_progress(void *arg, curl_off_t total, curl_off_t now, curl_off_t upload_total, curl_off_t upload_now)
{
    const atomic_bool *is_cancelled = arg;
    (void)total;
    (void)now;
    (void)upload_total;
    (void)upload_now;
    return is_cancelled != NULL && atomic_load(is_cancelled);
}

/* The options fail only when out of memory; then curl_easy_perform fails too. */
static void prepare(CURL *curl, const struct fetch *request, struct curl_slist *headers, struct buffer *out, char *why)
{
#if LIBCURL_VERSION_NUM >= 0x075500
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    (void)curl_easy_setopt(curl, CURLOPT_QUICK_EXIT,
                           1L); /* a DNS server that does not respond must not delay the stop */
#endif
    (void)curl_easy_setopt(curl, CURLOPT_URL, request->url);
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 0L);
    (void)curl_easy_setopt(curl, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    (void)curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)TOTAL_MS);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, out);
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, why);
    (void)curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    (void)curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
    (void)curl_easy_setopt(curl, CURLOPT_XFERINFODATA, request->is_cancelled);
    if (request->form != NULL)
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->form);
    if (request->username != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC);
        (void)curl_easy_setopt(curl, CURLOPT_USERNAME, request->username);
        (void)curl_easy_setopt(curl, CURLOPT_PASSWORD, request->password);
    }
}

/* Names the OAuth error of the answer (RFC 6749 5.2). */
static enum status explain(long http_status, struct bytes body, struct error *err)
{
    cJSON *document = NULL;
    struct error ignored; /* not every error has a JSON body */
    if (body.size == 0 || json_parse(body.data, body.size, &document, &ignored) != STATUS_OK)
        document = NULL;
    const cJSON *code = json_get(document, "error");
    const cJSON *words = json_get(document, "error_description");
    bool is_refusal = http_status >= 400 && http_status <= 403;
    enum status status = error_set(err, is_refusal ? STATUS_UNAUTHENTICATED : STATUS_PROVIDER_FAILED,
                                   "the identity provider answered with status %ld%s%.80s%s%.200s", http_status,
                                   cJSON_IsString(code) ? ": " : "", cJSON_IsString(code) ? code->valuestring : "",
                                   cJSON_IsString(words) ? ": " : "", cJSON_IsString(words) ? words->valuestring : "");
    cJSON_Delete(document);
    return status;
}

static struct curl_slist *make_headers(const struct fetch *request)
{
    struct buffer line;
    struct curl_slist *headers = curl_slist_append(NULL, "Accept: application/json");
    buffer_init(&line, PROVIDER_ANSWER_MAX);
    if (request->bearer != NULL && headers != NULL) {
        buffer_append_string(&line, "Authorization: Bearer ");
        buffer_append_string(&line, request->bearer);
        struct curl_slist *more = line.failed == STATUS_OK ? curl_slist_append(headers, line.data) : NULL;
        if (more == NULL)
            curl_slist_free_all(headers);
        headers = more;
    }
    buffer_deinit(&line);
    return headers;
}

enum status fetch(const struct fetch *request, struct buffer *out, struct error *err)
{
    char why[CURL_ERROR_SIZE] = "";
    long http_status = 0;
    CURL *curl = curl_easy_init();
    struct curl_slist *headers = make_headers(request);
    enum status status = STATUS_OK;
    if (curl == NULL || headers == NULL) {
        status = error_no_memory(err);
    } else {
        prepare(curl, request, headers, out, why);
        CURLcode code = curl_easy_perform(curl);
        (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &http_status); /* stays 0 if it fails */
        if (out->failed != STATUS_OK)
            status = error_set(err, STATUS_PROVIDER_FAILED, "the identity provider answered with more than %d KiB",
                               PROVIDER_ANSWER_MAX / 1024);
        else if (code != CURLE_OK)
            status = error_set(err, STATUS_PROVIDER_FAILED, "the identity provider cannot be reached: %s",
                               why[0] != '\0' ? why : curl_easy_strerror(code));
        else if (http_status != 200)
            status = explain(http_status, buffer_bytes(out), err);
    }
    curl_slist_free_all(headers);
    curl_easy_cleanup(curl);
    return status;
}
