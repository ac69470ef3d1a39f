/* Follows a collection: lists it in pages, then watches it with bookmarks. It resumes after a broken connection, lists
 * again after 410, and never gives up. It keeps no objects. Thread: see client.h. */
#ifndef EXECUTOR_KUBERNETES_WATCH_H
#define EXECUTOR_KUBERNETES_WATCH_H

#include <cjson/cJSON.h>

#include "client.h"

enum { WATCH_PAGE_SIZE = 250, WATCH_EVENT_MAX = 4 << 20 };

struct watch_options {
    const char *path;   /* of the collection, without a query: "/api/v1/namespaces/a/pods"; copied */
    const char *labels; /* labelSelector, not escaped; copied; NULL: none */
    const char *fields; /* fieldSelector, likewise */
    /* An object of a list, or one that was added, changed or deleted (then in its last state). The same state may come
     * twice. Valid during the callback. */
    void (*on_object)(void *arg, const cJSON *object, bool is_deleted);
    /* A list begins. It is a consistent read, newer than every answer so far. It may begin again before it ends. */
    void (*on_list_begin)(void *arg);
    /* An object that existed at the last on_list_begin, and has not come since, is deleted: no event will say so. */
    void (*on_list_end)(void *arg);
    /* The watch does not work. `status` is that of HTTP, such as 403; 0: no answer. `why` NULL: it works again. */
    void (*on_trouble)(void *arg, int status, const char *why);
    void *arg; /* each callback but on_object may be NULL */
};

struct watch;

struct watch *watch_start(struct client *client, const struct watch_options *options); /* NULL: out of memory */
void watch_stop(struct watch *watch); /* no callback follows; NULL is allowed */

#endif
