#include "exec/isolation/isolated.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "exec/isolation/confinement.h"
#include "exec/isolation/plugin_process.h"
#include "exec/isolation/pool.h"
#include "exec/isolation/process_note.h"
#include "exec/isolation/remote.h"
#include "lib/base/clock.h"
#include "lib/base/system_clock.h"

enum { NS_PER_MS = 1000000 };

struct isolated_file {
    char *sha256; /* NULL: any content */
    struct isolated_component *components;
    size_t count;
    int fd; /* -1: not open */
    atomic_int outdated_count;
};

/* --- one question to a new process --- */

struct question {
    enum wire_kind kind;
    const struct wire_file *file;
    const struct plugin_params *options;                 /* NULL: none */
    bool (*answer)(void *arg, struct wire_frame *frame); /* a frame before the return; false: invalid */
    void *arg;
    bool has_returned;
    enum status status;
    struct error *err;
    char printed[PRINTED_LINE_MAX + 1]; /* the last line, which may say why the process has ended */
};

static bool take_frame(void *arg, struct wire_frame *frame)
{
    struct question *question = arg;
    enum log_level level;
    struct log_field fields[WIRE_LOG_FIELDS_MAX + 1];
    if (frame->kind == WIRE_LOG) {
        bool is_valid = wire_take_log(&frame->body, &level, fields);
        if (is_valid && log_enabled(level))
            log_write(level, fields);
        return is_valid;
    }
    if (frame->kind != WIRE_RETURNED)
        return question->answer(question->arg, frame);
    if (take_u8(&frame->body) != question->kind)
        return false;
    const struct wire_return returned = wire_take_return(&frame->body);
    if (!reader_done(&frame->body) || returned.code < STATUS_OK || returned.code >= STATUS_COUNT)
        return false;
    question->has_returned = true;
    question->status = (enum status)returned.code;
    if (question->status != STATUS_OK)
        (void)error_set(question->err, question->status, "%s", returned.message);
    return true;
}

static void take_line(void *arg, const char *text)
{
    struct question *question = arg;
    if (strncmp(text, PROCESS_NOTE, strlen(PROCESS_NOTE)) != 0)
        memcpy(question->printed, text, strlen(text) + 1);
}

static enum status say_why(const struct question *question, enum process_state state, int ended, struct error *err)
{
    char how[96];
    const char *separator = question->printed[0] != '\0' ? ": " : "";
    process_status_write(ended, how, sizeof how);
    if (state == PROCESS_RUNS)
        return error_set(err, STATUS_INVALID, "loading it takes longer than %d s%s%s", REMOTE_CALL_MS / 1000, separator,
                         question->printed);
    if (state == PROCESS_BROKE_PROTOCOL)
        return error_set(err, STATUS_INVALID, "its process sent an invalid message%s%s", separator, question->printed);
    return error_set(err, STATUS_INVALID, "loading it ended a process with %s; is the file complete?%s%s", how,
                     separator, question->printed);
}

static enum status start_confined(const char *name, const struct question *question, struct plugin_process *ret)
{
    const struct wire_file *file = question->file;
    struct confinement *confinement = NULL;
    TRY(confinement_new(file->directory, file->path, question->options, &confinement, question->err));

    const struct process_grants grants = {.ruleset = confinement_ruleset(confinement), .file = -1};
    const enum status status = plugin_process_start(name, grants, ret, question->err);
    confinement_free(confinement);
    return status;
}

/* `frame` is complete. */
static enum status ask(const char *name, const struct buffer *frame, struct question *question)
{
    struct plugin_process process;
    const struct process_watcher watcher = {.frame = take_frame, .line = take_line, .arg = question};
    enum status status = start_confined(name, question, &process);
    if (status != STATUS_OK)
        return status;
    uint64_t now_ns = clock_monotonic_ns(), until_ns = now_ns + (uint64_t)REMOTE_CALL_MS * NS_PER_MS;
    enum process_state state =
        plugin_process_send(process.socket, frame, REMOTE_CALL_MS) ? PROCESS_RUNS : PROCESS_ENDED;
    while (state == PROCESS_RUNS && !question->has_returned && (now_ns = clock_monotonic_ns()) < until_ns)
        state = plugin_process_watch(&process, (int64_t)((until_ns - now_ns) / NS_PER_MS) + 1, &watcher);
    int ended = plugin_process_end(&process, &watcher);
    plugin_process_deinit(&process);
    return question->has_returned ? question->status : say_why(question, state, ended, question->err);
}

/* --- check() --- */

struct refusals {
    chronos_refuse refuse;
    void *arg;
};

static bool take_refusal(void *arg, struct wire_frame *frame)
{
    const struct refusals *refusals = arg;
    const char *option = wire_need_text(&frame->body), *sentence = wire_need_text(&frame->body);
    if (frame->kind != WIRE_REFUSAL || !reader_done(&frame->body))
        return false;
    refusals->refuse(refusals->arg, option, sentence);
    return true;
}

static void remote_check(const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    const struct plugin_host_view view = plugin_host_view(host);
    const struct isolated_component *isolated = view.component->isolated;
    struct refusals refusals = {refuse, arg};
    struct error err;
    const struct wire_instance instance = {
        .file = {.path = view.component->path, .sha256 = isolated_file_sha256(isolated->file)},
        .kind = view.component->kind,
        .id = view.component->id,
        .label = view.label,
        .checksum = isolated->checksum,
        .process_start = *process_start_get(),
        .log_level = log_lowest(),
    };
    struct question question = {.kind = WIRE_CHECK,
                                .file = &instance.file,
                                .options = view.params,
                                .answer = take_refusal,
                                .arg = &refusals,
                                .err = &err};
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_CHECK);
    wire_put_instance(&frame, &instance);
    wire_put_params(&frame, view.params->items, view.params->count);
    if (!wire_end(&frame))
        refuse(arg, "", "out of memory");
    else if (ask(view.component->id, &frame, &question) != STATUS_OK)
        refuse(arg, "", err.message);
    buffer_deinit(&frame);
}

/* --- reading a file --- */

static bool is_word(const char *text)
{
    size_t size = strlen(text);
    return size > 0 && size <= 63 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_-") == size;
}

static void set_functions(struct plugin_component *component, uint32_t flags)
{
    component->create = pool_create;
    component->destroy = pool_destroy;
    component->get_extension = pool_get_extension;
    component->check = (flags & WIRE_HAS_CHECK) != 0 ? remote_check : NULL;
    component->ops.executor = (struct chronos_executor_ops){
        .struct_size = sizeof component->ops.executor,
        .validate = (flags & WIRE_HAS_VALIDATE) != 0 ? pool_validate : NULL,
        .start = pool_start,
        .cancel = pool_cancel,
        .drain = (flags & WIRE_HAS_DRAIN) != 0 ? pool_drain : NULL,
    };
}

/* A storage component gets no functions, because storage never runs in a host process. */
static bool read_component(struct isolated_file *file, const struct bytes body, struct isolated_component *ret)
{
    struct error ignored;
    struct wire_component *given = malloc(sizeof *given);
    void *copy = calloc(1, body.size + 1);
    if (copy != NULL)
        memcpy(copy, body.data, body.size);
    struct reader reader = reader_of(copy, copy != NULL ? body.size : 0);
    bool is_valid = given != NULL && copy != NULL && wire_take_component(&reader, given) &&
                    is_word(given->component.id) && is_word(given->component.plugin_name) &&
                    (given->component.shorthand == NULL || is_word(given->component.shorthand)) &&
                    plugin_schema_new(given->options, given->option_count, sizeof given->options[0],
                                      &given->component.schema, &ignored) == STATUS_OK;
    if (is_valid) {
        *ret = (struct isolated_component){
            .component = given->component, .file = file, .checksum = crc32c(0, body.data, body.size), .memory = copy};
        if (given->component.kind == CHRONOS_KIND_EXECUTOR)
            set_functions(&ret->component, given->flags);
    } else {
        free(copy);
    }
    free(given);
    return is_valid;
}

static bool take_component(void *arg, struct wire_frame *frame)
{
    struct isolated_file *file = arg;
    const struct bytes body = {frame->body.at, (size_t)(frame->body.end - frame->body.at)};
    if (frame->kind != WIRE_COMPONENT || file->count == PLUGIN_COMPONENTS_MAX ||
        !read_component(file, body, &file->components[file->count]))
        return false;
    file->count++;
    return true;
}

static enum status describe(struct isolated_file *file, const struct wire_file *given, struct error *err)
{
    const char *slash = strrchr(given->path, '/');
    struct question question = {
        .kind = WIRE_DESCRIBE, .file = given, .answer = take_component, .arg = file, .err = err};
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_DESCRIBE);
    wire_put_file(&frame, given);
    enum status status =
        wire_end(&frame) ? ask(slash != NULL ? slash + 1 : given->path, &frame, &question) : error_no_memory(err);
    buffer_deinit(&frame);
    return status == STATUS_OK || question.has_returned ? status : error_wrap(err, "plugin %.200s", given->path);
}

/* Opens the file that a process has just checked and described. Each later process compares the description again. */
static enum status keep_open(struct isolated_file *file, struct error *err)
{
    if (file->count == 0)
        return STATUS_OK;

    const char *path = file->components[0].component.path;
    file->fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (file->fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open the plugin %.200s", path);
    return STATUS_OK;
}

enum status isolated_file_read(const char *directory, const char *path, const char *sha256, struct isolated_file **ret,
                               struct error *err)
{
    const struct wire_file given = {directory, path, sha256};
    struct isolated_file *file = calloc(1, sizeof *file);
    if (file != NULL) {
        file->fd = -1;
        file->components = calloc(PLUGIN_COMPONENTS_MAX, sizeof *file->components);
        file->sha256 = sha256 != NULL ? strdup(sha256) : NULL;
    }
    if (file == NULL || file->components == NULL || (sha256 != NULL && file->sha256 == NULL)) {
        isolated_file_free(file);
        return error_no_memory(err);
    }
    enum status status = describe(file, &given, err);
    if (status == STATUS_OK)
        status = keep_open(file, err);
    if (status != STATUS_OK) {
        isolated_file_free(file);
        return status;
    }
    for (size_t i = 0; i < file->count; i++)
        file->components[i].component.isolated = &file->components[i];
    *ret = file;
    return STATUS_OK;
}

void isolated_file_free(struct isolated_file *file)
{
    if (file == NULL)
        return;
    for (size_t i = 0; i < file->count; i++) {
        plugin_schema_free(file->components[i].component.schema);
        free(file->components[i].memory);
    }
    if (file->fd >= 0)
        (void)close(file->fd);
    free(file->components);
    free(file->sha256);
    free(file);
}

size_t isolated_file_count(const struct isolated_file *file)
{
    return file->count;
}

struct plugin_component *isolated_file_component(struct isolated_file *file, size_t index)
{
    return &file->components[index].component;
}

const char *isolated_file_sha256(const struct isolated_file *file)
{
    return file->sha256;
}

int isolated_file_fd(const struct isolated_file *file)
{
    return file->fd;
}

bool isolated_file_has_outdated_process(const struct isolated_file *file)
{
    return atomic_load(&file->outdated_count) > 0;
}

void isolated_file_count_outdated(struct isolated_file *file, int change)
{
    atomic_fetch_add(&file->outdated_count, change);
}
