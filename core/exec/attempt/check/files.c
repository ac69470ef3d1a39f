/* The dispatcher reads the files of a config, and all runs of its executor wait meanwhile. A check must not lead it
 * onto a hung mount, so a thread of its own goes there first. While that thread hangs, no further one starts. */
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "exec/attempt/check/check.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "lib/sandbox/command_uses.h"
#include "state/rows/members.h"

enum { PATIENCE_MS = 1000 };

struct scout {
    struct buffer paths; /* texts */
    int done;            /* the thread closes this socket */
    atomic_int owners;
};

static atomic_int hung_count;

static void add_paths(const cJSON *value, const char *cwd, struct buffer *paths)
{
    static const char reference[] = "${file:";
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        add_paths(member, cwd, paths);
    const char *text = cJSON_GetStringValue(value);
    if (text == NULL)
        return;

    const char *name = value->string != NULL ? value->string : "-";
    if (strstr(name, "_file") != NULL || command_is_among(name, " client_cert client_key ")) {
        if (text[0] != '/')
            buffer_appendf(paths, "%s/", cwd);
        texts_add(paths, text);
    }
    for (const char *at = strstr(text, reference); at != NULL; at = strstr(at, reference)) {
        at += strlen(reference);
        buffer_append(paths, at, strcspn(at, "}"));
        buffer_append_char(paths, '\0');
    }
}

static void scout_free(struct scout *scout)
{
    buffer_deinit(&scout->paths);
    free(scout);
}

/* Unlike stat(2), statfs(2) gets no response from a cache. */
static void *visit_paths(void *arg)
{
    struct scout *scout = arg;
    for (size_t at = 0; at < scout->paths.size; at += strlen(scout->paths.data + at) + 1) {
        struct statfs ignored;
        (void)statfs(scout->paths.data + at, &ignored);
    }

    const int done = scout->done;
    if (atomic_fetch_sub(&scout->owners, 1) == 1) {
        atomic_fetch_sub(&hung_count, 1);
        scout_free(scout);
    }
    (void)close(done);
    return NULL;
}

/* Takes the scout. */
static bool send_scout(struct scout *scout)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        scout_free(scout);
        return false;
    }

    pthread_t thread;
    scout->done = ends[1];
    atomic_store(&scout->owners, 2);
    if (pthread_create(&thread, NULL, visit_paths, scout) != 0) {
        (void)close(ends[0]);
        (void)close(ends[1]);
        scout_free(scout);
        return false;
    }

    (void)pthread_detach(thread);
    (void)clock_poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, PATIENCE_MS);
    (void)close(ends[0]);
    if (atomic_fetch_sub(&scout->owners, 1) > 1) {
        atomic_fetch_add(&hung_count, 1);
        return false;
    }
    scout_free(scout);
    return true;
}

bool check_files_respond(const cJSON *config)
{
    auto_buffer struct buffer paths = {.limit = JOB_DOCUMENT_MAX};
    add_paths(config, json_get_text(config, "cwd"), &paths);
    if (paths.failed)
        return false;
    if (paths.size == 0)
        return true;
    if (atomic_load(&hung_count) > 0)
        return false;

    struct scout *scout = calloc(1, sizeof *scout);
    if (scout == NULL)
        return false;
    scout->paths = paths;
    paths = (struct buffer){.size = 0};
    return send_scout(scout);
}
