#include "pod_watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/watch.h"
#include "follow.h"

enum { UNUSED_WATCH_MS = 5 * 60 * 1000 };

struct pod_watch {
    struct pod_watch **all, *next;
    char space[NAMESPACE_SIZE];
    struct watch *watch;
    struct attempt *attempts;
    struct timer unused_timer;
};

static void on_object(void *arg, const cJSON *pod, bool is_deleted)
{
    const char *owner = json_text_at(cJSON_GetArrayItem(json_at(pod, "metadata.ownerReferences"), 0), "uid");
    const char *uid = json_text_at(pod, "metadata.uid");

    for (struct attempt *attempt = ((struct pod_watch *)arg)->attempts; attempt != NULL;
         attempt = attempt->next_of_watch) {
        /* The two comparisons only save time. */
        if ((strcmp(attempt->handle.uid, owner) == 0 || strcmp(attempt->pod_uid, uid) == 0) &&
            follow_owns(attempt, pod)) {
            follow_pod(attempt, pod, is_deleted);
            return;
        }
    }
}

static void on_list_begin(void *arg)
{
    for (struct attempt *attempt = ((struct pod_watch *)arg)->attempts; attempt != NULL;
         attempt = attempt->next_of_watch) {
        attempt->is_pod_listed = false;
    }
}

static void on_list_end(void *arg)
{
    for (struct attempt *attempt = ((struct pod_watch *)arg)->attempts; attempt != NULL;
         attempt = attempt->next_of_watch) {
        if (!attempt->is_pod_listed) {
            follow_pod_unlisted(attempt);
        }
    }
}

static void on_trouble(void *arg, int status, const char *why)
{
    (void)status; /* `why` has the server's words */
    for (struct attempt *attempt = ((struct pod_watch *)arg)->attempts; attempt != NULL;
         attempt = attempt->next_of_watch) {
        follow_trouble(attempt, why);
    }
}

static struct pod_watch *pod_watch_new(struct pod_watch **all, const struct attempt *attempt)
{
    struct pod_watch *watch = calloc(1, sizeof(*watch));
    char path[API_PATH_SIZE];
    const struct watch_options options = {.path = path,
                                          .labels = LABEL_RUN,
                                          .on_object = on_object,
                                          .on_list_begin = on_list_begin,
                                          .on_list_end = on_list_end,
                                          .on_trouble = on_trouble,
                                          .arg = watch};

    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/pods", attempt->handle.space);
    if (watch == NULL || (watch->watch = watch_start(attempt->site->client, &options)) == NULL) {
        free(watch);
        return NULL;
    }
    memcpy(watch->space, attempt->handle.space, sizeof(watch->space));
    watch->all = all;
    watch->next = *all;
    *all = watch;
    return watch;
}

static void pod_watch_free(struct pod_watch *watch)
{
    watch_stop(watch->watch);
    timer_stop(&watch->unused_timer);
    free(watch);
}

static void on_unused(void *arg)
{
    struct pod_watch *watch = arg, **link = watch->all;

    while (*link != watch) {
        link = &(*link)->next;
    }
    *link = watch->next;
    pod_watch_free(watch);
}

bool pod_watch_join(struct pod_watch **all, struct attempt *attempt)
{
    struct pod_watch *watch = *all;

    while (watch != NULL && strcmp(watch->space, attempt->handle.space) != 0) {
        watch = watch->next;
    }
    if (watch == NULL && (watch = pod_watch_new(all, attempt)) == NULL) {
        return false;
    }
    timer_stop(&watch->unused_timer);
    attempt->watch = watch;
    attempt->next_of_watch = watch->attempts;
    watch->attempts = attempt;
    attempt->site->attempt_count++;
    return true;
}

void pod_watch_leave(struct attempt *attempt)
{
    struct pod_watch *watch = attempt->watch;

    if (watch == NULL) {
        return;
    }
    struct attempt **link = &watch->attempts;
    while (*link != attempt) {
        link = &(*link)->next_of_watch;
    }
    *link = attempt->next_of_watch;
    attempt->site->attempt_count--;
    if (watch->attempts == NULL) {
        timer_start(attempt->site->client, &watch->unused_timer, UNUSED_WATCH_MS, on_unused, watch);
    }
}

void pod_watch_stop_all(struct pod_watch **all)
{
    while (*all != NULL) {
        struct pod_watch *watch = *all;
        *all = watch->next;
        pod_watch_free(watch);
    }
}
