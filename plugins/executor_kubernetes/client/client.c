#include "client.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "../../curl_multi.h"
#include "../../plugin_thread.h"
#include "inside.h"
#include "pod_log.h"
#include "request.h"
#include "transfer.h"

enum { WAIT_MAX_MS = 60000 };

static pthread_once_t curl_once = PTHREAD_ONCE_INIT;
static CURLcode curl_ready;

static void start_curl(void)
{
    curl_ready = curl_global_init(CURL_GLOBAL_DEFAULT);
}

static void wait_for_work(struct client *client)
{
    struct curl_waitfd wake = {.fd = client->wake_fd, .events = CURL_WAIT_POLLIN};
    int64_t now_ms = client_now_ms(), wait_ms = client->next_due_ms > now_ms ? client->next_due_ms - now_ms : 0;
    eventfd_t count;

    (void)curl_multi_poll(client->multi, &wake, 1, wait_ms < WAIT_MAX_MS ? (int)wait_ms : WAIT_MAX_MS, NULL);
    if (wake.revents != 0) {
        (void)eventfd_read(client->wake_fd, &count);
    }
}

static void *run(void *arg)
{
    struct client *client = arg;

    for (;;) {
        bool is_stopping = atomic_load(&client->is_stopping); /* first, so that no wake before the stop is missed */

        if (atomic_exchange(&client->is_woken, false) && client->options.on_wake != NULL) {
            client->options.on_wake(client->options.arg);
        }
        if (is_stopping) {
            break;
        }
        transfers_turn(client);
        timers_run(client);
        wait_for_work(client);
    }
    if (client->options.on_stop != NULL) {
        client->options.on_stop(client->options.arg);
    }
    requests_stop_all(client);
    return NULL;
}

static void client_free(struct client *client)
{
    (void)curl_multi_cleanup(client->multi);
    if (client->wake_fd >= 0) {
        (void)close(client->wake_fd);
    }
    if (client->authority_fd >= 0) {
        (void)close(client->authority_fd);
    }
    login_deinit(&client->login);
    free(client->kubeconfig);
    free(client->context);
    free(client->folder);
    free(client);
}

static bool keep_text(const char **text, char **copy)
{
    if (*text == NULL) {
        return true;
    }
    *text = *copy = strdup(*text);
    return *copy != NULL;
}

struct client *client_start(const struct client_options *options)
{
    (void)pthread_once(&curl_once, start_curl);
    struct client *client = curl_ready == CURLE_OK ? calloc(1, sizeof(*client)) : NULL;
    if (client == NULL) {
        return NULL;
    }
    client->options = *options;
    client->authority_fd = -1;
    client->next_due_ms = INT64_MAX;
    client->random = ((uint64_t)client_now_ms() << 24 ^ (uint64_t)getpid()) | 1;
    line_init(&client->login.waiting);
    line_init(&client->requests.urgent);
    line_init(&client->requests.ordinary);
    line_init(&client->requests.others);
    line_init(&client->followed.waiting);
    line_init(&client->fetched.waiting);
    client->followed.active_max = options->followed_logs_max > 0 ? options->followed_logs_max : POD_LOGS_FOLLOWED_MAX;
    client->fetched.active_max = POD_LOGS_FETCHED_MAX;
    client->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    client->multi = curl_multi_new();

    struct credentials_source *source = &client->options.source;
    long kept = REQUESTS_ACTIVE_MAX + (long)client->followed.active_max + POD_LOGS_FETCHED_MAX;
    if (client->wake_fd < 0 || client->multi == NULL ||
        curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS, kept) != CURLM_OK ||
        !keep_text(&source->kubeconfig, &client->kubeconfig) || !keep_text(&source->context, &client->context) ||
        !keep_text(&source->folder, &client->folder) || plugin_thread_start(&client->thread, run, client) != 0) {
        client_free(client);
        return NULL;
    }
    return client;
}

void client_wake(struct client *client)
{
    atomic_store(&client->is_woken, true);
    (void)eventfd_write(client->wake_fd, 1);
}

void client_stop(struct client *client)
{
    atomic_store(&client->is_stopping, true);
    (void)eventfd_write(client->wake_fd, 1);
    (void)pthread_join(client->thread, NULL);
    client_free(client);
}
