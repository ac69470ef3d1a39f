/* The program sends a message after each poll, so its silence shows that it hangs. */
#include "node/daemon/jobs_file/label_helper.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/isolation/plugin_process.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "model/jobs_file/labels.h"
#include "node/config/config.h"

enum { RESTART_MS = 5000, LASTING_MS = 30 * 1000, HANGS_AFTER_MS = 120 * 1000 };

/* --- the process --- */

static void kill_process(struct label_helper *helper)
{
    if (helper->pid == 0 || helper->is_killed)
        return;
    (void)kill(helper->pid, SIGKILL); /* it is a child that is not reaped, so it exists */
    (void)close(helper->socket);
    helper->is_killed = true;
}

static enum status start_process(struct label_helper *helper, struct error *err)
{
    helper->is_killed = false;
    helper->message_size = 0;
    return helper_process_start(LABELS_PROGRAM, helper->argument, STDERR_FILENO, &helper->pid, &helper->socket, err);
}

static void take_message(struct label_helper *helper)
{
    const char status = helper->message[0];
    if (status == LABELS_CURRENT) {
        helper->failure.code = STATUS_OK;
        return;
    }

    if (helper->failure.code == STATUS_OK)
        LOG_WARN("cannot read the labels", LOG_STRING("reason", helper->message + 1));
    (void)error_set(&helper->failure, status == LABELS_SILENT ? STATUS_NOT_READY : STATUS_INVALID, "%s",
                    helper->message + 1);
}

/* Reads what has arrived. Returns whether that includes the end of a message, or the end of the program. */
static bool receive(struct label_helper *helper)
{
    char bytes[ERROR_MESSAGE_SIZE];
    const ssize_t size = recv(helper->socket, bytes, sizeof bytes, MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return false;
    if (size <= 0) {
        (void)error_set(&helper->failure, STATUS_INTERNAL, LABELS_PROGRAM " has ended");
        kill_process(helper);
        return true;
    }

    bool has_message = false;
    for (ssize_t i = 0; i < size; i++) {
        if (bytes[i] != '\n' && helper->message_size < sizeof helper->message - 1)
            helper->message[helper->message_size++] = bytes[i];
        if (bytes[i] != '\n' || helper->message_size == 0)
            continue;

        helper->message[helper->message_size] = '\0';
        helper->message_size = 0;
        take_message(helper);
        has_message = true;
    }
    return has_message;
}

/* --- the start --- */

static enum status write_argument(struct label_helper *helper, const struct config *config,
                                  const struct jobs_settings *settings, struct error *err)
{
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    struct json_writer w = json_writer_on(&text);
    json_object_begin(&w);
    json_member_string(&w, "file", helper->file);
    json_member_string(&w, "filter", settings->labels + strlen(JOBS_LABELS_PREFIX));
    json_member_string(&w, "zone", settings->zone);
    json_member_string(&w, "socket", json_get_string(json_get(config->executors.options, "container"), "socket"));
    json_object_end(&w);

    helper->argument = buffer_steal(&text, NULL);
    return helper->argument != NULL ? STATUS_OK : error_no_memory(err);
}

static enum status await_first_poll(struct label_helper *helper, struct error *err)
{
    (void)error_set(&helper->failure, STATUS_NOT_READY, LABELS_PROGRAM " does not respond");
    const int64_t end_ms = clock_monotonic_ms() + HANGS_AFTER_MS;
    for (int64_t left_ms = HANGS_AFTER_MS; left_ms > 0 && !receive(helper); left_ms = end_ms - clock_monotonic_ms())
        (void)clock_poll(&(struct pollfd){.fd = helper->socket, .events = POLLIN}, 1, left_ms); /* the loop checks */

    /* When the engine restarts, it starts this container before it responds. */
    const bool can_wait = helper->failure.code == STATUS_NOT_READY && access(helper->file, F_OK) == 0;
    if (helper->failure.code == STATUS_OK || can_wait)
        return STATUS_OK;
    *err = helper->failure;
    return error_wrap(err, "--jobs " JOBS_LABELS_PREFIX);
}

enum status label_helper_start(struct label_helper *helper, const struct config *config, struct jobs_settings *settings,
                               struct error *err)
{
    if (config->cluster_raft.peer_count > 0)
        return error_set(err, STATUS_INVALID, JOBS_LABELS_NEED_ONE_NODE);

    TRY(directory_make(config->cluster.data_dir, 0700, err));
    TRY(path_join(helper->file, sizeof helper->file, config->cluster.data_dir, LABELS_FILE, err));
    settings->labels_file = helper->file;

    TRY(write_argument(helper, config, settings, err));
    if (start_process(helper, err) != STATUS_OK)
        return error_wrap(err, "--jobs " JOBS_LABELS_PREFIX " needs the package chronos-executor-container");
    return await_first_poll(helper, err);
}

/* --- while the node runs --- */

static void restart_process(struct label_helper *helper, uint64_t now_ms)
{
    if (helper->pid != 0 && waitpid(helper->pid, NULL, WNOHANG) == 0)
        return;
    helper->pid = 0;
    if (now_ms - helper->heard_ms < RESTART_MS)
        return;

    struct error err;
    helper->heard_ms = now_ms;
    if (start_process(helper, &err) != STATUS_OK) {
        helper->pid = 0;
        helper->failure = err;
    }
}

void label_helper_step(struct label_helper *helper, uint64_t now_ms)
{
    if (helper->argument == NULL)
        return;
    if (helper->heard_ms == 0)
        helper->heard_ms = helper->current_ms = now_ms;

    if (helper->pid == 0 || helper->is_killed) {
        restart_process(helper, now_ms);
    } else if (receive(helper)) {
        helper->heard_ms = now_ms;
    } else if (now_ms - helper->heard_ms >= HANGS_AFTER_MS) {
        (void)error_set(&helper->failure, STATUS_INTERNAL, LABELS_PROGRAM " does not respond");
        kill_process(helper);
    }

    if (helper->failure.code == STATUS_OK)
        helper->current_ms = now_ms;
}

void label_helper_wake(const struct label_helper *helper)
{
    if (helper->pid != 0 && !helper->is_killed)
        (void)send(helper->socket, "\n", 1, MSG_DONTWAIT | MSG_NOSIGNAL); /* otherwise it polls five seconds later */
}

const char *label_helper_lasting_failure(const struct label_helper *helper, uint64_t now_ms)
{
    const bool lasts = helper->failure.code != STATUS_OK && now_ms - helper->current_ms >= LASTING_MS;
    return lasts ? helper->failure.message : NULL;
}

void label_helper_deinit(struct label_helper *helper)
{
    kill_process(helper);
    if (helper->pid != 0)
        (void)waitpid(helper->pid, NULL, 0); /* so the next node finds its lock free */
    free(helper->argument);
    *helper = (struct label_helper){.pid = 0};
}
