#include "exec/attempt/config_files.h"

#include <pthread.h>
#include <stdlib.h>

#include "exec/attempt/team_files.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/base/wake.h"
#include "lib/options/schema.h"
#include "lib/options/secret_file.h"

enum {
    MOMENT_MS = 2,
    /* While an access has taken this long, no further one to its path begins, so hung threads do not pile up. */
    HUNG_AFTER_MS = 1000,
    LOG_AFTER_MS = 5000,
    THREADS_MAX = 1024,
};

enum access_kind { ACCESS_READ, ACCESS_CHECK, ACCESS_CHECK_SECRET };
enum access_stage { ACCESS_WAITS, ACCESS_RUNS, ACCESS_DONE };

struct file_access {
    struct file_access *next; /* of its attempt */
    enum access_kind kind;
    const char *team_users; /* behind `path`; "": none */

    /* Under the lock. */
    enum access_stage stage;
    bool is_abandoned; /* its thread frees it */
    int64_t began_ms;
    struct file_access *next_running;

    /* The thread writes these before ACCESS_DONE. */
    enum status status;
    struct error err;
    struct buffer content;

    char path[];
};

/* For the whole process, because a thread can outlive its dispatcher. */
static struct {
    struct wake wake;
    struct file_access *running;
    uint32_t count;
} all;

static void init_all(void)
{
    wake_init(&all.wake);
}

static void lock(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, init_all);
    wake_lock(&all.wake);
}

static void free_access(struct file_access *access)
{
    buffer_wipe(&access->content);
    free(access);
}

/* --- the thread of an access --- */

static void perform(struct file_access *access)
{
    const struct plugin_secret_resolver *resolver = &plugin_secret_resolver_jobs;
    const struct secret_file_rule rule = {.check = team_file_check, .arg = access->team_users};
    if (access->kind == ACCESS_READ && access->team_users[0] != '\0')
        access->status = secret_file_read(access->path, &rule, &access->content, &access->err);
    else if (access->kind == ACCESS_READ)
        access->status = resolver->resolve(resolver->arg, "file", access->path, &access->content, &access->err);
    else
        access->status = plugin_check_file(access->path, access->kind == ACCESS_CHECK_SECRET, &access->err);
}

static void *run_thread(void *arg)
{
    struct file_access *access = arg;
    perform(access);

    lock();
    struct file_access **link = &all.running;
    while (*link != access)
        link = &(*link)->next_running;
    *link = access->next_running;
    all.count--;

    access->stage = ACCESS_DONE;
    if (access->is_abandoned)
        free_access(access);
    wake_signal_all(&all.wake);
    wake_unlock(&all.wake);
    return NULL;
}

static bool is_hung(const char *path)
{
    const int64_t now_ms = clock_monotonic_ms();
    for (const struct file_access *access = all.running; access != NULL; access = access->next_running)
        if (now_ms - access->began_ms >= HUNG_AFTER_MS && strcmp(access->path, path) == 0)
            return true;
    return false;
}

/* Call it with the lock held. If no thread can start now, the access stays ACCESS_WAITS. */
static void begin(struct file_access *access)
{
    if (all.count == THREADS_MAX || is_hung(access->path))
        return;

    pthread_t thread;
    if (pthread_create(&thread, NULL, run_thread, access) != 0)
        return;
    (void)pthread_detach(thread); /* cannot fail for a new thread */

    access->stage = ACCESS_RUNS;
    access->began_ms = clock_monotonic_ms();
    access->next_running = all.running;
    all.running = access;
    all.count++;
}

/* Begins the access if it has not begun, and then waits a moment for it. True: it is done. */
static bool advance(struct file_access *access)
{
    lock();
    if (access->stage == ACCESS_WAITS) {
        begin(access);
        if (access->stage == ACCESS_RUNS)
            wake_wait(&all.wake, MOMENT_MS);
    }
    const bool is_done = access->stage == ACCESS_DONE;
    wake_unlock(&all.wake);
    return is_done;
}

/* --- the accesses of an attempt --- */

/* NULL: out of memory. */
static struct file_access *find_or_add(struct config_files *files, enum access_kind kind, const char *path)
{
    for (struct file_access *access = files->first; access != NULL; access = access->next)
        if (access->kind == kind && strcmp(access->path, path) == 0)
            return access;

    const size_t size = strlen(path) + 1;
    const char *users = files->team_users != NULL ? files->team_users : "";
    struct file_access *access = calloc(1, sizeof *access + size + strlen(users) + 1);
    if (access == NULL)
        return NULL;
    memcpy(access->path, path, size);
    access->team_users = memcpy(access->path + size, users, strlen(users) + 1);
    access->kind = kind;
    buffer_init(&access->content, PLUGIN_PARAMS_BYTES_MAX);
    access->next = files->first;
    files->first = access;
    return access;
}

static enum status access_file(struct config_files *files, enum access_kind kind, const char *path,
                               const struct file_access **ret, struct error *err)
{
    if (files->awaited != NULL)
        return error_set(err, STATUS_BUSY, "an earlier file is being read");

    struct file_access *access = find_or_add(files, kind, path);
    if (access == NULL)
        return error_no_memory(err);
    if (!advance(access)) {
        files->awaited = access;
        if (files->since_ms == 0)
            files->since_ms = clock_monotonic_ms();
        return error_set(err, STATUS_BUSY, "the file is being read");
    }

    if (access->status != STATUS_OK)
        *err = access->err;
    *ret = access;
    return access->status;
}

enum status config_files_read(struct config_files *files, const char *path, struct buffer *out, struct error *err)
{
    const struct file_access *access = NULL;
    const enum status status = access_file(files, ACCESS_READ, path, &access, err);
    if (access == NULL || status != STATUS_OK)
        return status;

    buffer_append(out, access->content.data, access->content.size);
    if (out->failed != STATUS_OK)
        return error_set(err, out->failed, "secret file %.200s: the secret does not fit", path);
    return STATUS_OK;
}

enum status config_files_check(void *files, const char *path, bool is_secret, struct error *err)
{
    const struct file_access *access = NULL;
    return access_file(files, is_secret ? ACCESS_CHECK_SECRET : ACCESS_CHECK, path, &access, err);
}

enum status config_files_poll(struct config_files *files, const char *job_name, int64_t patience_ms, struct error *err)
{
    if (files->awaited == NULL || advance(files->awaited)) {
        files->awaited = NULL;
        return STATUS_OK;
    }

    const char *path = files->awaited->path;
    const int64_t waited_ms = clock_monotonic_ms() - files->since_ms;
    if (waited_ms >= LOG_AFTER_MS && !files->has_logged_wait) {
        files->has_logged_wait = true;
        LOG_WARN("a run waits for a file whose file system does not respond", LOG_STRING("job", job_name),
                 LOG_STRING("path", path));
    }
    if (waited_ms < patience_ms)
        return STATUS_BUSY;
    return error_set(err, STATUS_TIMEOUT, "cannot read %.200s: its file system does not respond", path);
}

const char *config_files_unread(const struct config_files *files, int *ret_errno)
{
    const struct file_access *access = files->first;
    if (access == NULL || access->kind != ACCESS_READ || access->status == STATUS_OK)
        return NULL;

    *ret_errno = access->err.sys_errno;
    return access->path;
}

void config_files_deinit(struct config_files *files)
{
    for (struct file_access *access = files->first, *next; access != NULL; access = next) {
        next = access->next;
        lock();
        access->is_abandoned = true;
        if (access->stage != ACCESS_RUNS)
            free_access(access);
        wake_unlock(&all.wake);
    }
    *files = (struct config_files){.first = NULL};
}
