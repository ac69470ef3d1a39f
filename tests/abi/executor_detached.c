/* An executor with CHRONOS_DETACH. Its work is a folder, in which the test plays the engine:
 *
 *   calls     the plugin appends a line for each call: "NODE attach 1"
 *   output    what the work has written
 *   result    "EXIT_CODE [CAUSE]": the work has ended
 *   waits     why it waits
 *   hold      while it exists, no handle is committed
 *   stubborn  while it exists, a cancel does not end the work
 *   refuse    while it exists, attach() fails
 *   missing   the work is gone
 *
 * Without a folder the work succeeds at once, or stays until it is cancelled. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_values.h>

enum { LOOK_MS = 20, HANDLE_VERSION = 7, FOLDER_SIZE = 512, TEXT_SIZE = 1024 };
static const char NO_FOLDER[] = "/dev/null"; /* no file is in it */

struct detached {
    const struct chronos_host *host;
    const struct chronos_loop *loop;
    const struct chronos_detach_host *handles;
    struct run *runs;
};

struct run {
    struct run *next;
    struct detached *owner;
    uint64_t token, timer;
    off_t passed;
    int stays, has_handle, is_running, is_cancelled;
    char folder[FOLDER_SIZE], node[256];
};

/* --- files --- */

static int open_in(const char *folder, const char *name, int flags)
{
    char path[FOLDER_SIZE + 32];
    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    return open(path, flags | O_CLOEXEC, 0600);
}

/* -1: there is no such file. */
static ssize_t read_in(const char *folder, const char *name, off_t offset, char out[TEXT_SIZE])
{
    const int fd = open_in(folder, name, O_RDONLY);
    const ssize_t size = fd >= 0 ? pread(fd, out, TEXT_SIZE - 1, offset) : -1;
    out[size > 0 ? size : 0] = '\0';
    if (fd >= 0)
        (void)close(fd);
    return size;
}

static int exists(const char *folder, const char *name)
{
    char text[TEXT_SIZE];
    return read_in(folder, name, 0, text) >= 0;
}

__attribute__((format(printf, 2, 3))) static void note(const char *folder, const char *format, ...)
{
    const int fd = open_in(folder, "calls", O_WRONLY | O_APPEND | O_CREAT);
    va_list arguments;
    if (fd < 0)
        return;
    va_start(arguments, format);
    (void)vdprintf(fd, format, arguments);
    va_end(arguments);
    (void)close(fd);
}

/* --- runs --- */

static struct run *find(void *self, uint64_t token)
{
    struct run *run = ((struct detached *)self)->runs;
    while (run != NULL && run->token != token)
        run = run->next;
    return run;
}

static void forget(struct run *run)
{
    struct run **at = &run->owner->runs;
    while (*at != run)
        at = &(*at)->next;
    *at = run->next;
    (void)run->owner->loop->stop_timer(run->owner->host, run->timer);
    free(run);
}

static void end(struct run *run, int32_t outcome, int32_t exit_code, const char *cause)
{
    const struct chronos_result result = {.struct_size = sizeof result,
                                          .outcome = outcome,
                                          .exit_code = exit_code,
                                          .cause = cause,
                                          .flags = cause != NULL ? CHRONOS_RESULT_OUTPUT_LOST : 0};
    (void)run->owner->host->ops->complete(run->owner->host, run->token, &result);
    forget(run);
}

static void pass(const struct run *run, const char *text)
{
    (void)run->owner->host->ops->output(run->owner->host, run->token, CHRONOS_STREAM_STDOUT, text, strlen(text));
}

/* True: the run has ended. */
static int follow(struct run *run)
{
    char result[TEXT_SIZE], text[TEXT_SIZE];
    const int has_result = read_in(run->folder, "result", 0, result) > 0;
    for (ssize_t size; (size = read_in(run->folder, "output", run->passed, text)) > 0; run->passed += size)
        pass(run, text);
    if (!has_result && (run->stays || strcmp(run->folder, NO_FOLDER) != 0))
        return 0;
    const char *cause = strchr(result, ' ');
    end(run, atoi(result) == 0 ? CHRONOS_OUTCOME_SUCCESS : CHRONOS_OUTCOME_FAILED, atoi(result),
        cause != NULL ? cause + 1 : NULL);
    return 1;
}

static void look(void *arg)
{
    struct run *run = arg;
    const struct detached *self = run->owner;
    const struct chronos_bytes handle = {run->folder, strlen(run->folder) + 1};
    char why[TEXT_SIZE];
    if (run->is_running && follow(run))
        return;
    if (exists(run->folder, "missing")) {
        end(run, CHRONOS_OUTCOME_LOST, -1, "job_missing");
        return;
    }
    if (run->is_cancelled && !exists(run->folder, "stubborn")) {
        end(run, CHRONOS_OUTCOME_CANCELLED, -1, NULL);
        return;
    }
    if (!run->has_handle && !exists(run->folder, "hold"))
        run->has_handle = self->handles->commit(self->host, run->token, HANDLE_VERSION, &handle) == CHRONOS_OK;
    (void)self->handles->waits(self->host, run->token, read_in(run->folder, "waits", 0, why) > 0 ? why : NULL);
    if (self->loop->start_timer(self->host, LOOK_MS, look, run, &run->timer) != CHRONOS_OK)
        end(run, CHRONOS_OUTCOME_LOST, -1, NULL);
}

static const char *param(const struct chronos_run *run, const char *name, const char *missing)
{
    for (uint32_t i = 0; i < run->n_params; i++)
        if (strcmp(run->params[i].name, name) == 0)
            return run->params[i].value.data;
    return missing;
}

/* NULL: no memory. */
static struct run *add(struct detached *self, const struct chronos_run *given, const char *folder)
{
    struct run *run = calloc(1, sizeof *run);
    if (run == NULL || self->loop->start_timer(self->host, 0, look, run, &run->timer) != CHRONOS_OK) {
        free(run);
        return NULL;
    }
    run->next = self->runs;
    run->owner = self;
    run->token = given->run_token;
    run->stays = strcmp(param(given, "stays", ""), "true") == 0;
    (void)snprintf(run->folder, sizeof run->folder, "%s", folder);
    (void)snprintf(run->node, sizeof run->node, "%s", given->node_id);
    self->runs = run;
    return run;
}

static void note_facts(const struct run *run, const struct chronos_run *given, const char *function)
{
    unsigned secrets = 0;
    if (!CHRONOS_HAS(given, struct chronos_run, cluster_id))
        return;
    for (uint32_t i = 0; i < given->n_params; i++)
        secrets |= (unsigned)plugin_param_holds_secret(given, i) << i;
    note(run->folder, "%s %s attempt=%u fencing=%llu left_ms=%llu cluster=%s secrets=%u\n", run->node, function,
         given->attempt, (unsigned long long)given->fencing_number, (unsigned long long)given->timeout_ns / 1000000,
         given->cluster_id != NULL ? given->cluster_id : "", secrets);
}

static int32_t detached_start(void *self, const struct chronos_run *given, struct chronos_error *err)
{
    const struct run *run = add(self, given, param(given, "folder", NO_FOLDER));
    if (run == NULL)
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    note_facts(run, given, "start");
    return CHRONOS_OK;
}

static void begin(struct run *run)
{
    run->has_handle = run->is_running = 1;
    pass(run, "begun\n");
}

static int32_t detached_attach(void *self, const struct chronos_run *given, uint32_t version,
                               const struct chronos_bytes *handle, struct chronos_error *err)
{
    if (version != HANDLE_VERSION || exists(handle->data, "refuse"))
        return plugin_error(err, CHRONOS_IO, 0, "the engine refuses this node");
    struct run *run = add(self, given, handle->data);
    if (run == NULL)
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    note_facts(run, given, "attach");
    begin(run);
    return CHRONOS_OK;
}

static void detached_committed(void *self, uint64_t token)
{
    struct run *run = find(self, token);
    if (run == NULL)
        return;
    note(run->folder, "%s committed\n", run->node);
    begin(run);
}

static void detached_detach(void *self, uint64_t token)
{
    struct run *run = find(self, token);
    if (run == NULL)
        return;
    note(run->folder, "%s detach\n", run->node);
    end(run, CHRONOS_OUTCOME_SUCCESS, 0, NULL); /* the host must ignore it */
}

static void detached_release(void *self, uint32_t version, const struct chronos_bytes *handle)
{
    (void)self;
    note(handle->data, "- release version=%u\n", version);
}

static void detached_cancel(void *self, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    struct run *run = find(self, token);
    (void)grace_ms;
    if (run == NULL)
        return;
    note(run->folder, "%s cancel reason=%d\n", run->node, (int)reason);
    run->is_cancelled = 1;
}

/* --- the instance --- */

static int32_t detached_create(const struct chronos_host *host, void **ret, struct chronos_error *err)
{
    struct detached *self = calloc(1, sizeof *self);
    if (self == NULL)
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the instance");
    self->host = host;
    self->loop = host->ops->get_extension(host, CHRONOS_LOOP);
    self->handles = host->ops->get_extension(host, CHRONOS_DETACH);
    if (self->loop == NULL || self->handles == NULL) {
        free(self);
        return plugin_error(err, CHRONOS_UNSUPPORTED, 0, "this host lacks an extension");
    }
    *ret = self;
    return CHRONOS_OK;
}

static void detached_destroy(void *arg)
{
    struct detached *self = arg;
    while (self->runs != NULL)
        forget(self->runs);
    free(self);
}

static const void *detached_get_extension(void *self, const char *id)
{
    static const struct chronos_detach table = {.struct_size = sizeof table,
                                                .committed = detached_committed,
                                                .attach = detached_attach,
                                                .detach = detached_detach,
                                                .release = detached_release};
    (void)self;
    return strcmp(id, CHRONOS_DETACH) == 0 ? &table : NULL;
}

static const struct chronos_option options[] = {
    {"folder", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB, NULL, "1..500", "The work."},
    {"text", CHRONOS_OPTION_STRING, CHRONOS_OPTION_PER_JOB, NULL, NULL, "May hold a secret."},
    {"stays", CHRONOS_OPTION_BOOL, CHRONOS_OPTION_PER_JOB, NULL, NULL, "Work without a folder does not end."},
};

static const struct chronos_executor_ops ops = {
    .struct_size = sizeof ops, .start = detached_start, .cancel = detached_cancel};

static const struct chronos_component component = {
    .struct_size = sizeof component,
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "detached",
    .summary = "Follows work that outlives the node",
    .options = options,
    .n_options = sizeof options / sizeof options[0],
    .option_stride = sizeof options[0],
    .ops = &ops,
    .create = detached_create,
    .destroy = detached_destroy,
    .get_extension = detached_get_extension,
};

static const struct chronos_component *const components[] = {&component, NULL};

static const struct chronos_plugin plugin = {
    .magic = CHRONOS_PLUGIN_MAGIC,
    .struct_size = sizeof plugin,
    .abi_major = CHRONOS_ABI_MAJOR,
    .abi_minor = CHRONOS_ABI_MINOR,
    .host_minor_min = 1,
    .features = CHRONOS_FEATURES_THIS,
    .name = "executor_detached",
    .version = "1",
    .vendor = "Chronos",
    .build_info = "",
    .components = components,
};

const struct chronos_plugin *chronos_plugin_v1(void)
{
    return &plugin;
}
