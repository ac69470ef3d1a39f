/* The client for test_client.py: driver KUBECONFIG, or driver --account FOLDER.
 *
 * Each line of the input is a JSON command with `do` and `id`. Each callback prints [id, name, text, number]. An item
 * with `stops_at` stops itself inside the callback of that name. */
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pod_log.h"
#include "request.h"
#include "watch.h"

static struct item {
    cJSON *command;
    struct request *request;
    struct watch *watch;
    struct pod_log *log;
} items[200];
static struct client *client;
static cJSON *_Atomic next_command;
static sem_t is_taken;

static void stop(struct item *item)
{
    request_stop(item->request);
    watch_stop(item->watch);
    pod_log_stop(item->log);
    cJSON_Delete(item->command);
    *item = (struct item){.command = NULL};
}

static void print(struct item *item, const char *name, const char *text, int number)
{
    cJSON *value = text != NULL ? cJSON_CreateString(text) : cJSON_CreateNull();
    char *quoted = cJSON_PrintUnformatted(value);

    printf("[%d, \"%s\", %s, %d]\n", (int)(item - items), name, quoted, number);
    (void)fflush(stdout);
    free(quoted);
    cJSON_Delete(value);
    if (strcmp(json_text_at(item->command, "stops_at"), name) == 0) {
        stop(item);
    }
}

static void on_answer(void *arg, const struct answer *answer)
{
    ((struct item *)arg)->request = NULL;
    print(arg, answer->was_repeated ? "repeated" : "answer",
          answer->status == 200 ? json_text_at(answer->json, "metadata.name") : answer->message, answer->status);
}

static void on_request_trouble(void *arg, const char *why)
{
    print(arg, "trouble", why, 0);
}

static void on_object(void *arg, const cJSON *object, bool is_deleted)
{
    print(arg, is_deleted ? "deleted" : "object", json_text_at(object, "metadata.name"), 0);
}

static void on_list_begin(void *arg)
{
    print(arg, "begin", "", 0);
}

static void on_list_end(void *arg)
{
    print(arg, "listed", "", 0);
}

static void on_watch_trouble(void *arg, int status, const char *why)
{
    print(arg, "trouble", why, status);
}

static void on_data(void *arg, const char *data, size_t size)
{
    char *text = strndup(data, size);

    print(arg, "data", text, 0);
    free(text);
}

static void on_gap(void *arg)
{
    print(arg, "gap", "", 0);
}

static void on_log_end(void *arg, const char *lost)
{
    ((struct item *)arg)->log = NULL;
    print(arg, "end", lost, 0);
}

static void start(struct item *item, const char *kind)
{
    const char *path = json_text_at(item->command, "path"), *body = json_text_at(item->command, "body");
    const struct request_options request = {
        .method = body[0] != '\0' ? REQUEST_MERGE_PATCH : REQUEST_GET,
        .path = path,
        .body = body[0] != '\0' ? body : NULL,
        .is_urgent = json_at(item->command, "urgent") != NULL,
        .on_answer = on_answer,
        .on_trouble = on_request_trouble,
        .arg = item,
    };
    const struct watch_options watch = {path,        "a/b=c d",        NULL, on_object, on_list_begin,
                                        on_list_end, on_watch_trouble, item};
    const struct pod_log_options log = {"n", path, "main", on_data, on_gap, on_log_end, item};

    item->request = strcmp(kind, "request") == 0 ? request_start(client, &request) : NULL;
    item->watch = strcmp(kind, "watch") == 0 ? watch_start(client, &watch) : NULL;
    item->log = strcmp(kind, "log") == 0 || strcmp(kind, "fetch") == 0 ? pod_log_start(client, &log) : NULL;
    if (strcmp(kind, "fetch") == 0) {
        pod_log_finish(item->log);
    }
}

static void on_wake(void *arg)
{
    cJSON *command = next_command;
    struct item *item = &items[json_at(command, "id")->valueint];
    const char *kind = json_text_at(command, "do");

    (void)arg;
    if (strcmp(kind, "finish") == 0) {
        pod_log_finish(item->log);
        cJSON_Delete(command);
    } else {
        stop(item);
        item->command = command;
        start(item, kind);
    }
    (void)sem_post(&is_taken);
}

static void on_stop(void *arg)
{
    (void)arg;
    for (size_t i = 0; i < sizeof(items) / sizeof(items[0]); i++) {
        items[i].request = NULL; /* left to the client */
        stop(&items[i]);
    }
}

int main(int count, char **words)
{
    struct client_options options = {.on_wake = on_wake, .on_stop = on_stop, .followed_logs_max = 4};
    const char *timeout = getenv("EXEC_TIMEOUT_MS");
    char line[1000];

    options.source.exec_timeout_ms = timeout != NULL ? strtoll(timeout, NULL, 10) : 120000;
    *(count == 3 ? &options.source.folder : &options.source.kubeconfig) = words[count - 1];
    if (sem_init(&is_taken, 0, 0) != 0 || (client = client_start(&options)) == NULL) {
        return 1;
    }
    while (fgets(line, sizeof(line), stdin) != NULL) {
        next_command = cJSON_Parse(line);
        client_wake(client);
        (void)sem_wait(&is_taken);
        puts("null");
        (void)fflush(stdout);
    }
    client_stop(client);
    return 0;
}
