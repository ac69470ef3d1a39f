/* The caller only adds to the front of the list, and only the thread removes from it. So the thread follows the links
 * without the lock. */
#include "exec/supervisor/program/saver.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "exec/supervisor/run_files.h"
#include "exec/supervisor/spool.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/system_clock.h"
#include "lib/base/wake.h"

enum {
    SAVE_EVERY_MS = 100,
    STATE_EVERY_MS = 1000, /* of long output, the end is written as a whole each time */
    IDENTITY_MAX = 1024,
};

struct saved_run {
    struct saved_run *next;
    struct run_file_name name;
    struct buffer identity;

    /* Under the lock. The first two are set once. */
    struct capture *capture;
    struct buffer result;
    bool is_forgotten;

    /* Of the thread. */
    struct spool spool;
    bool has_state, is_result_saved;
    uint64_t state_bytes; /* the size of the output when the state was written */
    int64_t state_ms;
};

struct saver {
    int folder, lock;
    struct run_file_name name;
    char lock_path[FILE_PATH_SIZE];
    int64_t min_free_bytes;
    void (*notify)(void *arg);
    void *arg;
    pthread_t thread;
    struct wake wake;

    /* Under the lock. */
    struct saved_run *runs;
    uint32_t unsaved_results;
    bool is_alone, wants_listener, is_stopping;
    bool has_news; /* for the thread */
    bool is_folder_gone;
    int listener;
};

/* --- the files of an attempt --- */

static bool has_room(const struct saver *saver)
{
    struct statvfs disk;
    if (fstatvfs(saver->folder, &disk) != 0)
        return true;
    return disk.f_bavail * disk.f_frsize >= (uint64_t)saver->min_free_bytes;
}

/* Returns the size of the text that the file should have. */
static uint64_t save_output(const struct saver *saver, struct saved_run *run, struct capture *capture, bool is_durable)
{
    auto_buffer struct buffer nothing = {.size = 0};
    const uint64_t text_bytes = capture_read(capture, 0, 0, &nothing);
    const bool is_behind = run->spool.offset < text_bytes || run->spool.pending.size > 0;
    if (!is_behind && !is_durable)
        return text_bytes;
    if (!has_room(saver))
        return text_bytes;

    run->spool.fd = run_file_open(saver->folder, &run->name, RUN_FILE_OUTPUT, O_WRONLY | O_CREAT | O_APPEND);
    if (run->spool.fd < 0)
        return text_bytes;
    (void)spool_write(&run->spool, capture); /* the next call tries again */
    if (is_durable)
        (void)fdatasync(run->spool.fd); /* the node notices a short file */
    (void)close(run->spool.fd);
    return text_bytes;
}

static void note_saved_result(struct saver *saver, struct saved_run *run)
{
    run->is_result_saved = true;
    wake_lock(&saver->wake);
    saver->unsaved_results--;
    wake_unlock(&saver->wake);
    saver->notify(saver->arg);
}

static void save(struct saver *saver, struct saved_run *run, struct capture *capture, struct bytes result, bool is_last)
{
    auto_buffer struct buffer rest = {.limit = RUN_STATE_REST_MAX};
    struct run_state state = {.identity = buffer_bytes(&run->identity), .result = result};
    if (capture != NULL)
        state.text_bytes = save_output(saver, run, capture, result.size > 0);

    const bool is_first_or_last = !run->has_state || result.size > 0 || is_last;
    if (!is_first_or_last && clock_monotonic_ms() - run->state_ms < STATE_EVERY_MS)
        return;
    if (capture != NULL)
        state.output_bytes = capture_read_rest(capture, RUN_STATE_REST_MAX, &rest);
    state.rest = buffer_bytes(&rest);
    run->state_ms = clock_monotonic_ms();

    const bool has_new_rest = rest.size > 0 && state.output_bytes != run->state_bytes;
    if (!is_first_or_last && !has_new_rest)
        return;
    if (!run_state_write(saver->folder, &run->name, &state))
        return;

    run->has_state = true;
    run->state_bytes = state.output_bytes;
    if (result.size > 0)
        note_saved_result(saver, run);
}

static void discard(struct saver *saver, struct saved_run *run)
{
    wake_lock(&saver->wake);
    struct saved_run **link = &saver->runs;
    while (*link != run)
        link = &(*link)->next;
    *link = run->next;
    if (run->result.size > 0 && !run->is_result_saved)
        saver->unsaved_results--;
    wake_unlock(&saver->wake);

    run_files_remove(saver->folder, &run->name);
    capture_unref(run->capture);
    buffer_deinit(&run->identity);
    buffer_deinit(&run->result);
    buffer_deinit(&run->spool.pending);
    free(run);
}

static void save_all(struct saver *saver, struct saved_run *first, bool is_last)
{
    for (struct saved_run *run = first, *next; run != NULL; run = next) {
        next = run->next;
        wake_lock(&saver->wake);
        const bool is_forgotten = run->is_forgotten;
        struct capture *capture = run->capture;
        const struct bytes result = buffer_bytes(&run->result);
        wake_unlock(&saver->wake);

        if (is_forgotten)
            discard(saver, run);
        else if (!run->is_result_saved)
            save(saver, run, capture, result, is_last);
    }
}

/* --- without a node --- */

/* -1: the next pass tries again. */
static int listen_for_node(const struct saver *saver)
{
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;

    const struct sockaddr_un address = run_file_socket(saver->folder, &saver->name);
    run_file_remove(saver->folder, &saver->name, RUN_FILE_SOCKET);
    int failed = bind(fd, (const struct sockaddr *)&address, sizeof address);
    if (failed == 0)
        failed = listen(fd, 1);
    if (failed == 0)
        return fd;

    (void)close(fd);
    return -1;
}

static bool is_lock_gone(const struct saver *saver)
{
    struct stat held, named;
    if (stat(saver->lock_path, &named) != 0)
        return errno == ENOENT || errno == ENOTDIR;
    if (fstat(saver->lock, &held) != 0)
        return false;
    return held.st_ino != named.st_ino || held.st_dev != named.st_dev;
}

static void serve_alone(struct saver *saver, bool wants_listener)
{
    const bool is_gone = is_lock_gone(saver);
    const int listener = wants_listener && !is_gone ? listen_for_node(saver) : -1;
    if (!is_gone && listener < 0)
        return;

    wake_lock(&saver->wake);
    saver->is_folder_gone = is_gone;
    if (listener >= 0) {
        saver->listener = listener;
        saver->wants_listener = false;
    }
    wake_unlock(&saver->wake);
    saver->notify(saver->arg);
}

/* --- the thread --- */

static void *run_thread(void *arg)
{
    struct saver *saver = arg;
    (void)pthread_setname_np(pthread_self(), "saver"); /* a name for debugging tools */
    for (bool is_last = false; !is_last;) {
        wake_lock(&saver->wake);
        if (!saver->has_news)
            wake_wait(&saver->wake, saver->runs != NULL || saver->is_alone ? SAVE_EVERY_MS : -1);
        saver->has_news = false;
        is_last = saver->is_stopping;
        const bool is_alone = saver->is_alone, wants_listener = saver->wants_listener;
        struct saved_run *first = saver->runs;
        wake_unlock(&saver->wake);

        if (is_alone && !is_last)
            serve_alone(saver, wants_listener);
        save_all(saver, first, is_last);
    }
    return NULL;
}

/* Call it with the lock held. */
static void wake_thread(struct saver *saver)
{
    saver->has_news = true;
    wake_signal(&saver->wake);
}

/* The shell executor passes the file to each guardian. No other thread runs yet, so the environment may change. */
static enum status offer_guard_file(const struct saver *saver, struct error *err)
{
    const int fd = run_file_open(saver->folder, &saver->name, RUN_FILE_GUARD, O_RDONLY | O_CREAT);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "create a file beside %s", saver->lock_path);

    char number[16];
    (void)snprintf(number, sizeof number, "%d", fd);
    return setenv("JOBS_GUARD_FILE", number, 1) == 0 ? STATUS_OK : error_no_memory(err);
}

static enum status take_lock(struct saver *saver, const struct supervisor_setup *setup, struct error *err)
{
    (void)snprintf(saver->name.text, sizeof saver->name.text, "%s", setup->name);
    (void)snprintf(saver->lock_path, sizeof saver->lock_path, "%s/%s" RUN_FILE_LOCK, setup->folder, setup->name);
    saver->folder = open(setup->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (saver->folder < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", setup->folder);

    saver->lock = run_file_open(saver->folder, &saver->name, RUN_FILE_LOCK, O_RDWR | O_CREAT | O_EXCL);
    if (saver->lock < 0)
        return error_set_errno(err, STATUS_IO, errno, "create a file in %s", setup->folder);
    if (fcntl(saver->lock, F_SETLK, &(struct flock){.l_type = F_WRLCK}) != 0)
        return error_set_errno(err, STATUS_IO, errno, "lock a file in %s", setup->folder);
    TRY(offer_guard_file(saver, err));

    /* A file system without sockets must show now, while the node can still run the commands itself. */
    const int listener = listen_for_node(saver);
    if (listener < 0)
        return error_set(err, STATUS_IO, "cannot create a socket in %s", setup->folder);
    (void)close(listener);
    run_file_remove(saver->folder, &saver->name, RUN_FILE_SOCKET);
    return STATUS_OK;
}

enum status saver_start(const struct supervisor_setup *setup, void (*wake)(void *arg), void *arg, struct saver **ret,
                        struct error *err)
{
    static struct saver saver; /* a process has one */
    saver = (struct saver){.min_free_bytes = setup->min_free_bytes, .notify = wake, .arg = arg, .listener = -1};
    TRY(take_lock(&saver, setup, err));

    wake_init(&saver.wake);
    const int failed = pthread_create(&saver.thread, NULL, run_thread, &saver);
    if (failed != 0)
        return error_set_errno(err, STATUS_NO_MEMORY, failed, "start a thread");
    *ret = &saver;
    return STATUS_OK;
}

void saver_stop(struct saver *saver)
{
    wake_lock(&saver->wake);
    saver->is_stopping = true;
    wake_thread(saver);
    wake_unlock(&saver->wake);
    (void)pthread_join(saver->thread, NULL); /* cannot fail: the thread is joined only here */
    run_file_remove(saver->folder, &saver->name, RUN_FILE_SOCKET);
}

/* --- calls of the supervisor --- */

static struct saved_run *new_run(const struct attempt *attempt)
{
    struct saved_run *run = calloc(1, sizeof *run);
    if (run == NULL)
        return NULL;

    run->name = run_file_name_of(attempt);
    spool_init(&run->spool, -1);
    buffer_init(&run->result, RUN_STATE_MAX);
    buffer_init(&run->identity, IDENTITY_MAX);
    identity_put(&run->identity, attempt, attempt->found_started_ms);
    if (run->identity.failed == STATUS_OK)
        return run;

    buffer_deinit(&run->identity);
    free(run);
    return NULL;
}

void saver_keep(struct saver *saver, struct saved_run **saved, const struct attempt *attempt, struct capture *capture,
                struct bytes result)
{
    const bool is_new = *saved == NULL;
    if (is_new)
        *saved = new_run(attempt);
    struct saved_run *run = *saved;
    if (run == NULL)
        return;

    wake_lock(&saver->wake);
    if (is_new) {
        run->next = saver->runs;
        saver->runs = run;
    }
    if (run->capture == NULL && capture != NULL)
        run->capture = capture_ref(capture);

    const bool has_new_result = run->result.size == 0 && result.size > 0;
    if (has_new_result) {
        buffer_append(&run->result, result.data, result.size);
        saver->unsaved_results += run->result.size > 0;
    }
    if (is_new || has_new_result)
        wake_thread(saver);
    wake_unlock(&saver->wake);
}

void saver_forget(struct saver *saver, struct saved_run *saved)
{
    if (saved == NULL)
        return;

    wake_lock(&saver->wake);
    saved->is_forgotten = true;
    wake_unlock(&saver->wake);
}

void saver_set_alone(struct saver *saver, bool is_alone)
{
    wake_lock(&saver->wake);
    saver->is_alone = is_alone;
    saver->wants_listener = is_alone;
    wake_thread(saver);
    wake_unlock(&saver->wake);
}

struct saver_news saver_look(struct saver *saver)
{
    wake_lock(&saver->wake);
    const struct saver_news news = {.listener = saver->listener,
                                    .has_results = saver->unsaved_results == 0,
                                    .is_folder_gone = saver->is_folder_gone};
    saver->listener = -1;
    wake_unlock(&saver->wake);
    return news;
}
