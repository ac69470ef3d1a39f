#include "login.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "exec_credential.h"
#include "inside.h"
#include "text.h"

enum {
    CREDENTIALS_KEPT_MS = 60000,
    ISSUED_KEPT_MS = 24 * 3600 * 1000, /* if the plugin names no end */
    RENEWAL_PAUSE_MIN_MS = 1000
};

#define SET(option, value) (curl_easy_setopt(transfer->easy, option, value) == CURLE_OK)

/* --- the files and the plugin --- */

static void release_waiting(struct client *client)
{
    struct login *login = &client->login;

    for (struct transfer *transfer; (transfer = line_first(&login->waiting)) != NULL;) {
        line_leave(&transfer->place);
        transfer_send(transfer);
    }
}

/* If the files cannot be read, perhaps in the middle of a change, the old credentials stay. */
static bool read_files(struct client *client)
{
    struct login *login = &client->login;
    struct credentials fresh;
    char why[CLIENT_WHY_SIZE];

    if (!credentials_load(&client->options.source, &fresh, why, &login->is_misconfigured)) {
        return text_why(login->trouble, "%s", why);
    }
    if (fresh.exec != NULL && cJSON_Compare(fresh.exec, login->files.exec, true)) {
        json_wipe(fresh.exec);
        fresh.exec = login->files.exec; /* a running plugin borrows it */
        login->files.exec = NULL;
    } else {
        exec_plugin_stop(&login->plugin);
        timer_stop(&login->renewal);
        credentials_deinit(&login->issued);
        login->expires_ms = login->renews_ms = login->failures = 0;
        login->trouble[0] = '\0';
    }
    credentials_deinit(&login->files);
    login->files = fresh;
    login->files_until_ms = client_now_ms() + CREDENTIALS_KEPT_MS;
    return true;
}

static void refresh(void *arg);

/* After a failure, the timer tries again only while there is something to renew. Later, transfers do. */
static void renew_after(struct client *client, int64_t now_ms, int64_t pause_ms)
{
    struct login *login = &client->login;

    login->renews_ms = now_ms + pause_ms;
    if (login->renews_ms <= login->expires_ms && !login->is_refused) {
        timer_start(client, &login->renewal, pause_ms, refresh, client);
    } else {
        timer_stop(&login->renewal);
    }
}

static void back_off(struct client *client)
{
    renew_after(client, client_now_ms(), client_backoff_ms(client, ++client->login.failures));
}

/* A plugin with a cache gives the same token until shortly before its end, so each pause is a part of the rest. One
 * that seems expired may be good, if a clock is wrong; the API server decides. */
static void take_issued(struct client *client, const struct credentials *issued, int64_t expiry_ms)
{
    struct login *login = &client->login;
    struct timespec wall;

    (void)clock_gettime(CLOCK_REALTIME, &wall);
    const int64_t left_ms = expiry_ms - ((int64_t)wall.tv_sec * 1000 + wall.tv_nsec / 1000000);
    const int64_t life_ms = expiry_ms == 0 ? ISSUED_KEPT_MS : left_ms > 0 ? left_ms : CREDENTIALS_KEPT_MS;

    credentials_deinit(&login->issued);
    login->issued = *issued;
    login->generation++;
    login->is_refused = false;
    login->trouble[0] = '\0';

    /* The clock is read once, because a short token expires in the same millisecond in which its renewal is due. */
    const int64_t now_ms = client_now_ms();
    login->expires_ms = now_ms + (life_ms > RENEWAL_PAUSE_MIN_MS ? life_ms : RENEWAL_PAUSE_MIN_MS);
    renew_after(client, now_ms, life_ms * 3 / 4 > RENEWAL_PAUSE_MIN_MS ? life_ms * 3 / 4 : RENEWAL_PAUSE_MIN_MS);
}

static void on_plugin_end(struct client *client, char *output, const char *why)
{
    struct login *login = &client->login;
    struct credentials issued = {.server = NULL};
    char detail[CLIENT_WHY_SIZE];
    int64_t expiry_ms;

    if (output == NULL) {
        (void)text_why(login->trouble, "%s", why);
        back_off(client);
    } else if (exec_credential_read(output, json_text_at(login->files.exec, "apiVersion"), &issued, &expiry_ms,
                                    detail)) {
        take_issued(client, &issued, expiry_ms);
    } else {
        (void)text_why(login->trouble, "the credential plugin %s %s", json_text_at(login->files.exec, "command"),
                       detail);
        credentials_deinit(&issued);
        back_off(client);
    }
    text_wipe(output);
    release_waiting(client);
}

static bool is_plugin_due(const struct login *login)
{
    return login->files.exec != NULL && login->plugin.exec == NULL && client_now_ms() >= login->renews_ms;
}

/* The plugin starts only after a reading that has just checked who can change it. */
static void refresh(void *arg)
{
    struct client *client = arg;
    struct login *login = &client->login;

    if (client_now_ms() < login->files_until_ms && !is_plugin_due(login)) {
        return;
    }
    const bool is_read = read_files(client);
    if (is_plugin_due(login) &&
        !(is_read && exec_plugin_start(client, &login->plugin, login->files.exec, on_plugin_end, login->trouble))) {
        back_off(client);
    }
    if (login->plugin.exec == NULL) { /* the kubeconfig may have lost its plugin */
        release_waiting(client);
    }
}

bool login_holds(struct transfer *transfer)
{
    struct login *login = &transfer->client->login;

    refresh(transfer->client);
    if (login->plugin.exec == NULL || (client_now_ms() < login->expires_ms && !login->is_refused)) {
        return false;
    }
    line_join(&login->waiting, &transfer->place, transfer);
    return true;
}

void login_learn(const struct transfer *transfer)
{
    struct client *client = transfer->client;
    struct login *login = &client->login;

    if (transfer->status == 0 || transfer->status == 401) {
        login->files_until_ms = 0;
    } else if (login->trouble[0] == '\0') {
        login->failures = 0;
    }
    if (transfer->status == 401 && login->expires_ms != 0 && transfer->generation == login->generation &&
        !login->is_refused) {
        login->is_refused = true;
        renew_after(client, client_now_ms(), login->failures > 0 ? client_backoff_ms(client, login->failures) : 0);
        login->failures++;
    }
}

bool client_is_misconfigured(struct client *client, char why[CLIENT_WHY_SIZE])
{
    struct login *login = &client->login;

    refresh(client);
    (void)text_why(why, "%s", login->trouble);
    return login->files.server == NULL && login->is_misconfigured;
}

void login_deinit(struct login *login)
{
    exec_plugin_stop(&login->plugin);
    credentials_deinit(&login->files);
    credentials_deinit(&login->issued);
}

/* --- a transfer --- */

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

static bool set_tls(struct transfer *transfer, char *authority, const struct credentials *user)
{
    return SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           (authority == NULL || (SET(CURLOPT_CAPATH, NULL) && set_authority(transfer, authority))) &&
           (user->certificate == NULL || (set_pem(transfer, CURLOPT_SSLCERT_BLOB, user->certificate) &&
                                          set_pem(transfer, CURLOPT_SSLKEY_BLOB, user->key) &&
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

/* As in Go, a SOCKS proxy resolves the name, and an HTTP proxy has port 80 unless it names one. The proxy of the
 * node's environment is not used. */
static bool set_proxy(struct transfer *transfer, const char *proxy)
{
    static const char socks[] = "socks5://", http[] = "http://";
    char *url =
        strncasecmp(proxy, socks, strlen(socks)) == 0 ? text_new("socks5h://%s", proxy + strlen(socks)) : strdup(proxy);
    const bool ok = url != NULL && SET(CURLOPT_PROXY, url) && SET(CURLOPT_NOPROXY, "") &&
                    (strncasecmp(proxy, http, strlen(http)) != 0 || SET(CURLOPT_PROXYPORT, 80L));

    text_wipe(url);
    return ok;
}

bool login_apply(struct transfer *transfer)
{
    const struct login *login = &transfer->client->login;
    const struct credentials *files = &login->files, *user = files->exec != NULL ? &login->issued : files;

    if (files->server == NULL || (files->exec != NULL && client_now_ms() >= login->expires_ms)) {
        return text_why(transfer->why, "%s",
                        login->trouble[0] != '\0' ? login->trouble : "the credentials have expired");
    }
    transfer->generation = login->generation;
    bool ok = set_url(transfer, files, transfer->path) && set_tls(transfer, files->authority, user) &&
              set_proxy(transfer, files->proxy != NULL ? files->proxy : "") &&
              (user->token == NULL || set_token(transfer, user->token));
    return ok || text_why(transfer->why, "libcurl does not accept the credentials for %s", files->server);
}
