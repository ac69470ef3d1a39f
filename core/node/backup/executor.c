#include "node/backup/executor.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin_error.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/system_clock.h"
#include "lib/base/wake.h"
#include "lib/options/schema.h"
#include "lib/shell/strict.h"
#include "node/backup/command.h"
#include "node/backup/drill.h"
#include "node/backup/folder.h"
#include "replication/cluster/members.h"

enum { LINE_SIZE = 1024 };

enum wish { WISH_NONE, WISH_WANTED, WISH_TAKING, WISH_DONE };

struct run {
    uint64_t token;
    int64_t named_ms; /* time in the name of the backup */
};

/* The daemon has one, because a component's functions get no pointer of their owner. */
static struct executor {
    const struct backup_config *config;
    struct cluster *cluster;
    struct plugin_component component;
    struct plugin_schema *schema;
    const struct chronos_host *host;
    uv_async_t ask; /* the thread of a run wants something from the loop */
    bool is_open;
    struct wake wake; /* protects the members below */
    bool is_busy, is_closed;
    struct run run;
    struct backup_stop stop;
    enum wish wish;
    uint64_t wish_number; /* an answer to an older wish counts for nothing */
    enum status status;   /* WISH_DONE: the result, a path or a message */
    char path[CLUSTER_PATH_SIZE];
    char message[ERROR_MESSAGE_SIZE];
} executor;

/* --- the snapshot, which only the loop can order --- */

static void grant(uint64_t number, enum status status, const char *path, const char *message)
{
    wake_lock(&executor.wake);
    if (number == executor.wish_number) {
        executor.wish = WISH_DONE;
        executor.status = status;
        (void)snprintf(executor.path, sizeof executor.path, "%s", path);
        (void)snprintf(executor.message, sizeof executor.message, "%s", message);
        wake_signal(&executor.wake);
    }
    wake_unlock(&executor.wake);
}

static void on_taken(void *arg, uint64_t number, const struct outcome *outcome)
{
    char path[CLUSTER_PATH_SIZE] = "";
    (void)arg;
    if (outcome->status == STATUS_OK)
        cluster_snapshot_path(executor.cluster, outcome->result.index, path);
    grant(number, outcome->status, path, outcome->message);
}

static void on_ask(uv_async_t *async)
{
    struct error err;
    (void)async;
    wake_lock(&executor.wake);
    bool is_wanted = executor.wish == WISH_WANTED;
    uint64_t number = executor.wish_number;
    if (is_wanted)
        executor.wish = WISH_TAKING;
    wake_unlock(&executor.wake);
    if (is_wanted &&
        cluster_take_snapshot(executor.cluster, (struct waiter){on_taken, NULL, number}, &err) != STATUS_OK)
        grant(number, err.code, "", err.message);
}

static enum status take_snapshot(char path[CLUSTER_PATH_SIZE], struct error *err)
{
    enum status status;
    wake_lock(&executor.wake);
    executor.wish_number++;
    executor.wish = WISH_WANTED;
    if (!executor.is_closed)
        (void)uv_async_send(&executor.ask); /* fails only on a closed handle */
    while (executor.wish != WISH_DONE && !executor.is_closed && !atomic_load(&executor.stop.is_wanted))
        wake_wait(&executor.wake, -1);
    if (executor.wish != WISH_DONE)
        status = error_set(err, STATUS_CANCELLED, "cancelled");
    else if (executor.status != STATUS_OK)
        status = error_set(err, executor.status, "no snapshot was written: %s", executor.message);
    else
        status = STATUS_OK;
    memcpy(path, executor.path, sizeof executor.path);
    executor.wish = WISH_NONE;
    wake_unlock(&executor.wake);
    return status;
}

/* --- one run --- */

static void on_output(void *arg, const char *data, size_t size)
{
    const struct run *run = arg;
    /* The host counts what it does not keep. */
    (void)executor.host->ops->output(executor.host, run->token, CHRONOS_STREAM_STDOUT, data, size);
}

static void say(struct run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void say(struct run *run, const char *format, ...)
{
    char line[LINE_SIZE];
    va_list values;
    va_start(values, format);
    int size = vsnprintf(line, sizeof line - 1, format, values);
    va_end(values);
    size = size < (int)sizeof line - 1 ? size : (int)sizeof line - 2;
    line[size++] = '\n';
    on_output(run, line, (size_t)size);
}

static void on_deleted(void *arg, const char *name)
{
    say(arg, "deleted %s", name);
}

static bool go_on(void *arg, uint64_t bytes)
{
    (void)arg;
    (void)bytes;
    return !atomic_load(&executor.stop.is_wanted);
}

static const struct snapshot_watch watch = {go_on, NULL};

/* The results of a run so far. */
struct backup {
    char file[CLUSTER_PATH_SIZE]; /* the node's snapshot, and then its copy in the folder */
    char name[BACKUP_NAME_SIZE];
    struct snapshot_summary summary;
};

static enum status to_folder(struct run *run, struct backup *backup, struct error *err)
{
    const char *directory = executor.config->directory;
    char size[DURATION_TEXT_SIZE];
    enum status status = backup_store(directory, backup->name, backup->file, &watch, &backup->summary, err);
    if (status != STATUS_OK)
        return error_wrap(err, "backup.directory");
    size_round((int64_t)backup->summary.size, size);
    say(run, "written to %s/%s: %s", directory, backup->name, size);
    return path_join(backup->file, sizeof backup->file, directory, backup->name, err);
}

static enum status to_command(struct run *run, const struct backup *backup, int *ret_code, struct error *err)
{
    char name[BACKUP_NAME_SIZE + 16], size[40];
    (void)snprintf(name, sizeof name, "BACKUP_NAME=%s", backup->name); /* both fit */
    (void)snprintf(size, sizeof size, "BACKUP_SIZE=%llu", (unsigned long long)backup->summary.size);

    auto_buffer struct buffer strict = {.limit = JOB_DOCUMENT_MAX};
    const bool has_form = strict_write_argument(executor.config->command, STRICT_SILENT, &strict);
    if (strict.failed != STATUS_OK)
        return error_set(err, strict.failed, "backup.command is too long, or memory is short");
    const char *text = has_form ? strict.data : executor.config->command;

    const struct backup_command command = {.what = "backup.command",
                                           .words = (const char *[]){"/bin/sh", "-c", text, NULL},
                                           .variables = (const char *[]){name, size, NULL},
                                           .file = backup->file,
                                           .stop = &executor.stop,
                                           .output = on_output,
                                           .arg = run};
    return backup_command_run(&command, ret_code, err);
}

/* Older backups stay until the new one has passed its drill. */
static enum status check_and_prune(struct run *run, const struct backup *backup, struct error *err)
{
    const struct backup_config *config = executor.config;
    const struct backup_command drill = {.file = backup->file, .stop = &executor.stop, .output = on_output, .arg = run};
    enum status status = config->is_drilled ? backup_drill(config, &drill, &backup->summary, err) : STATUS_OK;
    if (status != STATUS_OK || config->directory == NULL)
        return status;
    status = backup_prune(config->directory, backup->name, config->keep, on_deleted, run, err);
    return status == STATUS_OK ? status : error_wrap(err, "the backup is written, but older ones cannot be deleted");
}

static void remind_of_key(struct run *run)
{
    char path[FILE_PATH_SIZE];
    struct error ignored; /* the node has opened longer paths */
    if (path_join(path, sizeof path, executor.config->data_dir, executor.config->generated_key, &ignored) != STATUS_OK)
        return;
    if (access(path, F_OK) == 0)
        say(run, "a restore also needs the key for secrets; keep a copy of %s apart from the backups", path);
}

static enum status make_backup(struct run *run, int *ret_code, struct error *err)
{
    struct backup backup;
    struct snapshot_info info;
    enum status status = take_snapshot(backup.file, err);
    if (status == STATUS_OK)
        status = snapshot_read_info(backup.file, &info, err);
    if (status != STATUS_OK)
        return status;
    remind_of_key(run);
    backup_name(&info.cluster_id, run->named_ms, backup.name);
    status = executor.config->directory != NULL ? to_folder(run, &backup, err)
                                                : snapshot_verify(backup.file, &watch, &info, &backup.summary, err);
    if (status == STATUS_OK && executor.config->command != NULL)
        status = to_command(run, &backup, ret_code, err);
    return status == STATUS_OK ? check_and_prune(run, &backup, err) : status;
}

static void *work(void *arg)
{
    struct run run = executor.run;
    struct chronos_result result = {.struct_size = sizeof result, .outcome = CHRONOS_OUTCOME_SUCCESS, .exit_code = -1};
    struct error err;
    (void)arg;
    (void)pthread_setname_np(pthread_self(), "backup"); /* a name for debugging tools */
    enum status status = make_backup(&run, &result.exit_code, &err);
    if (status != STATUS_OK) {
        result.outcome = status == STATUS_CANCELLED ? CHRONOS_OUTCOME_CANCELLED : CHRONOS_OUTCOME_FAILED;
        result.message = err.message;
        /* Only a person can create the folder, open it, or repair the data, so notifiers report it at once. */
        result.retry =
            status == STATUS_NOT_FOUND || status == STATUS_CORRUPT || err.sys_errno == EACCES || err.sys_errno == EROFS
                ? CHRONOS_RETRY_NO
                : CHRONOS_RETRY_BY_OUTCOME;
    }
    wake_lock(&executor.wake);
    executor.is_busy = false;
    wake_unlock(&executor.wake);
    (void)executor.host->ops->complete(executor.host, run.token, &result); /* refused only if the run was given up */
    return NULL;
}

/* --- the component --- */

static bool is_of_due_time(const char *trigger)
{
    return strcmp(trigger, "schedule") == 0 || strcmp(trigger, "catchup") == 0;
}

static int32_t start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    pthread_attr_t attributes;
    pthread_t thread;
    (void)self;
    wake_lock(&executor.wake);
    bool was_busy = executor.is_busy;
    if (!was_busy) {
        executor.is_busy = true;
        executor.run =
            (struct run){.token = run->run_token,
                         .named_ms = is_of_due_time(run->trigger) ? run->scheduled_unix_ns / 1000000 : clock_wall_ms()};
        atomic_store(&executor.stop.is_wanted, false);
    }
    wake_unlock(&executor.wake);
    if (was_busy) /* its disk may hang */
        return plugin_error_retryable(err, CHRONOS_BUSY, 0, "an earlier backup of this node has not ended yet");
    int code = pthread_attr_init(&attributes);
    code = code != 0 ? code : pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    code = code != 0 ? code : pthread_create(&thread, &attributes, work, NULL);
    (void)pthread_attr_destroy(&attributes);
    if (code == 0)
        return CHRONOS_OK;
    wake_lock(&executor.wake);
    executor.is_busy = false;
    wake_unlock(&executor.wake);
    return plugin_error_retryable(err, CHRONOS_NOMEM, code, "start a thread");
}

static void cancel(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    (void)self;
    (void)reason;
    wake_lock(&executor.wake);
    if (executor.is_busy && executor.run.token == token) {
        atomic_store(&executor.stop.grace_ms, (int64_t)grace_ms);
        atomic_store(&executor.stop.is_wanted, true);
        wake_signal(&executor.wake);
    }
    wake_unlock(&executor.wake);
}

static int32_t create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    (void)err;
    executor.host = host;
    *self = &executor;
    return CHRONOS_OK;
}

/* A thread that hangs in a disk is left behind: the process ends soon. */
static void destroy(void *self)
{
    (void)self;
}

enum status backup_executor_new(const struct backup_config *config, uv_loop_t *loop, struct cluster *cluster,
                                const struct plugin_component **ret, struct error *err)
{
    executor = (struct executor){.config = config, .cluster = cluster};
    enum status status = plugin_schema_new(NULL, 0, sizeof(struct chronos_option), &executor.schema, err);
    if (status != STATUS_OK)
        return status;
    if (uv_async_init(loop, &executor.ask, on_ask) != 0)
        return error_set(err, STATUS_INTERNAL, "make the handle of the backups");
    wake_init(&executor.wake);
    executor.is_open = true;
    executor.component = (struct plugin_component){
        .id = BACKUP_EXECUTOR,
        .summary = "Makes the scheduled backups",
        .kind = CHRONOS_KIND_EXECUTOR,
        .plugin_name = BACKUP_EXECUTOR,
        .plugin_version = CHRONOS_VERSION,
        .path = "",
        .schema = executor.schema,
        .create = create,
        .destroy = destroy,
        .ops.executor = {.struct_size = sizeof(struct chronos_executor_ops), .start = start, .cancel = cancel}};
    *ret = &executor.component;
    return STATUS_OK;
}

void backup_executor_close(void)
{
    if (!executor.is_open)
        return;
    wake_lock(&executor.wake);
    executor.is_closed = true;
    wake_signal(&executor.wake);
    wake_unlock(&executor.wake);
    if (!uv_is_closing((uv_handle_t *)&executor.ask))
        uv_close((uv_handle_t *)&executor.ask, NULL);
}

void backup_executor_free(void)
{
    if (!executor.is_open)
        return;
    plugin_schema_free(executor.schema);
    executor.schema = NULL;
}
