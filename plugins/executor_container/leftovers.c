#include "leftovers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cjson/cJSON.h>

#include <chronos/plugin_log.h>

#include "../plugin_thread.h"
#include "engine.h"
#include "owner.h"

enum { ANSWER_MS = 10000 };

struct leftovers {
    struct leftovers *next;
    const struct chronos_host *host;
    char owner[OWNER_SIZE];
    pthread_t thread;
    struct engine engine;
};

/* False: the engine has not answered, or has failed. */
static bool ask(struct leftovers *l, const char *method, const char *id, const char *action)
{
    struct engine_call call = {.easy = NULL};
    char path[256];

    (void)snprintf(path, sizeof(path), "/containers/%s%s", id, action);
    bool is_done = engine_begin(&l->engine, &call, method, path, NULL) && engine_finish(&l->engine, &call, ANSWER_MS) &&
                   call.status < 500;
    engine_end(&l->engine, &call);
    return is_done;
}

/* In spite of `force`, Podman 5 gives a running container 10 s to stop. */
static void remove_one(struct leftovers *l, const char *id)
{
    (void)ask(l, "POST", id, "/kill"); /* refused if the container does not run */
    bool is_done = ask(l, "DELETE", id, "?force=1&v=1");
    plugin_log(l->host, is_done ? CHRONOS_LOG_INFO : CHRONOS_LOG_WARN, "%s container %.12s of a process that has ended",
               is_done ? "removed" : "could not remove", id);
}

/* The restart of the machine has stopped it. The host's clocks do not know the time of the boot. */
static bool is_of_earlier_boot(const cJSON *container, const char *owner)
{
    const cJSON *created = cJSON_GetObjectItemCaseSensitive(container, "Created");
    const char *state = engine_text(container, "State");
    struct timespec up;

    return (strcmp(state, "exited") == 0 || strcmp(state, "created") == 0) && !owner_is_of_this_boot(owner) &&
           cJSON_IsNumber(created) && clock_gettime(CLOCK_BOOTTIME, &up) == 0 &&
           created->valuedouble < (double)(time(NULL) - up.tv_sec);
}

static bool is_left(const struct leftovers *l, const cJSON *container, const char *owner)
{
    if (owner[0] == '\0') {
        return false;
    }
    bool is_seen = owner_has_ended(owner) || is_of_earlier_boot(container, owner);
    return l->owner[0] == '\0' ? is_seen : !is_seen && strcmp(owner, l->owner) == 0;
}

static void remove_listed(struct leftovers *l, const char *body)
{
    cJSON *list = cJSON_Parse(body);
    const cJSON *container;

    cJSON_ArrayForEach(container, list) {
        const char *id = engine_text(container, "Id");
        const char *owner = engine_text(cJSON_GetObjectItemCaseSensitive(container, "Labels"), OWNER_LABEL);
        if (id[0] != '\0' && is_left(l, container, owner)) {
            remove_one(l, id);
        } else if (l->owner[0] == '\0' && owner_is_old(owner)) {
            plugin_log(l->host, CHRONOS_LOG_WARN,
                       "container %.12s of Chronos 0.2 may be left over; remove it unless such a node uses this engine",
                       id);
        }
    }
    cJSON_Delete(list);
}

static bool look(struct leftovers *l, struct engine_call *call)
{
    /* {"label":["chronos.owner"]} */
    static const char path[] = "/containers/json?all=1&filters=%7B%22label%22%3A%5B%22" OWNER_LABEL "%22%5D%7D";

    if (!engine_begin_ping(&l->engine, call) || !engine_finish(&l->engine, call, ANSWER_MS)) {
        return false;
    }
    engine_end(&l->engine, call);
    if (!engine_begin(&l->engine, call, "GET", path, NULL) || !engine_finish(&l->engine, call, ANSWER_MS) ||
        call->status != 200 || call->body == NULL) {
        return false;
    }
    remove_listed(l, call->body);
    return true;
}

static void *thread_main(void *arg)
{
    struct leftovers *l = arg;
    struct engine_call call = {.easy = NULL};

    if (engine_init(&l->engine, engine_socket(l->host))) {
        if (!look(l, &call) && l->owner[0] != '\0') {
            plugin_log(l->host, CHRONOS_LOG_WARN,
                       "no answer of %s; containers with the label " OWNER_LABEL "=%s may still run", l->engine.socket,
                       l->owner);
        }
        engine_end(&l->engine, &call);
    }
    engine_deinit(&l->engine);
    return NULL;
}

bool leftovers_start(struct leftovers **list, const struct chronos_host *host, const char *owner)
{
    for (const struct leftovers *l = *list; l != NULL; l = l->next) {
        if (strcmp(l->owner, owner) == 0) {
            return true;
        }
    }
    struct leftovers *l = calloc(1, sizeof(*l));
    if (l == NULL) {
        return false;
    }
    l->next = *list;
    l->host = host;
    (void)snprintf(l->owner, sizeof(l->owner), "%s", owner);
    if (plugin_thread_start(&l->thread, thread_main, l) != 0) {
        free(l);
        return false;
    }
    *list = l;
    return true;
}

void leftovers_free(struct leftovers *list)
{
    for (struct leftovers *next; list != NULL; list = next) {
        next = list->next;
        (void)pthread_join(list->thread, NULL);
        free(list);
    }
}
