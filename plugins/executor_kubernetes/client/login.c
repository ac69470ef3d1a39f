#include "login.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "inside.h"
#include "text.h"

enum { CREDENTIALS_KEPT_MS = 60000 };

#define SET(option, value) (curl_easy_setopt(transfer->easy, option, value) == CURLE_OK)

void login_doubt(struct client *client)
{
    client->credentials_until_ms = 0;
}

/* If the files cannot be read, perhaps in the middle of a change, the old credentials stay. */
static void refresh(struct client *client)
{
    struct credentials fresh;

    if (client_now_ms() < client->credentials_until_ms ||
        !credentials_load(&client->options.source, &fresh, client->credentials_trouble)) {
        return;
    }
    credentials_deinit(&client->credentials);
    client->credentials = fresh;
    client->credentials_trouble[0] = '\0';
    client->credentials_until_ms = client_now_ms() + CREDENTIALS_KEPT_MS;
}

static bool set_pem(struct transfer *transfer, CURLoption option, char *pem)
{
    struct curl_blob blob = {.data = pem, .len = strlen(pem), .flags = CURL_BLOB_COPY};

    return (curl_easy_setopt)(transfer->easy, option, &blob) == CURLE_OK;
}

#if LIBCURL_VERSION_NUM >= 0x074d00
static bool set_authority(struct transfer *transfer, char *pem)
{
    return SET(CURLOPT_CAINFO, NULL) && set_pem(transfer, CURLOPT_CAINFO_BLOB, pem);
}
#else
/* This libcurl reads authorities only from a file. */
static bool set_authority(struct transfer *transfer, char *pem)
{
    int *fd = &transfer->client->authority_fd;
    size_t size = strlen(pem);
    char path[32];

    *fd = *fd >= 0 ? *fd : memfd_create("authority", MFD_CLOEXEC);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", *fd);
    return pwrite(*fd, pem, size, 0) == (ssize_t)size && ftruncate(*fd, (off_t)size) == 0 && SET(CURLOPT_CAINFO, path);
}
#endif

static bool set_tls(struct transfer *transfer, const struct credentials *credentials)
{
    return SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           (credentials->authority == NULL ||
            (SET(CURLOPT_CAPATH, NULL) && set_authority(transfer, credentials->authority))) &&
           (credentials->certificate == NULL || (set_pem(transfer, CURLOPT_SSLCERT_BLOB, credentials->certificate) &&
                                                 set_pem(transfer, CURLOPT_SSLKEY_BLOB, credentials->key) &&
                                                 SET(CURLOPT_KEYPASSWD, ""))); /* never ask at a terminal */
}

/* libcurl checks the certificate against the host of the URL. So tls-server-name goes there, and CONNECT_TO has the
 * real host. */
static bool set_url(struct transfer *transfer, const struct credentials *credentials, const char *path)
{
    const char *host = credentials->server + strlen("https://");
    const char *rest = host[0] == '[' ? host + strcspn(host, "]") : host;
    char *url;

    rest += strcspn(rest, ":/");
    if (credentials->server_name == NULL) {
        url = text_new("%s%s", credentials->server, path);
    } else {
        char *target = text_new("::%.*s:", (int)(rest - host), host);

        transfer->connect_to = target != NULL ? curl_slist_append(NULL, target) : NULL;
        free(target);
        if (transfer->connect_to == NULL || !SET(CURLOPT_CONNECT_TO, transfer->connect_to)) {
            return false;
        }
        url = text_new("https://%s%s%s", credentials->server_name, rest, path);
    }
    bool ok = url != NULL && SET(CURLOPT_URL, url);
    free(url);
    return ok;
}

static bool set_token(struct transfer *transfer, const char *token)
{
    char *header = text_new("Authorization: Bearer %s", token);
    bool ok = header != NULL && curl_slist_append(transfer->headers, header) != NULL;

    text_wipe(header);
    return ok;
}

bool login_apply(struct transfer *transfer, const char *path)
{
    const struct credentials *credentials = &transfer->client->credentials;

    refresh(transfer->client);
    if (credentials->server == NULL) {
        return text_why(transfer->why, "%s", transfer->client->credentials_trouble);
    }
    bool ok = set_url(transfer, credentials, path) && set_tls(transfer, credentials) &&
              SET(CURLOPT_PROXY, credentials->proxy != NULL ? credentials->proxy : "") && /* not the environment's */
              SET(CURLOPT_NOPROXY, "") && (credentials->token == NULL || set_token(transfer, credentials->token));
    return ok || text_why(transfer->why, "libcurl does not accept the credentials for %s", credentials->server);
}
