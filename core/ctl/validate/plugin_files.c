#include "ctl/validate/plugin_files.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#include "exec/isolation/isolated.h"
#include "exec/isolation/plugin_process.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/plugin/instance.h"
#include "lib/program/description.h"

struct named_file {
    struct named_file *next;
    struct isolated_file *file;
};

/* An executor starts when the first job needs its validate(). */
struct started_executor {
    struct started_executor *next;
    const struct isolated_component *key;
    struct plugin_instance *instance; /* NULL: `failure` says why */
    struct error failure;
};

void plugin_files_stop(struct plugin_files *files)
{
    while (files->executors != NULL) {
        struct started_executor *started = files->executors;
        files->executors = started->next;
        plugin_instance_free(started->instance);
        free(started);
    }
}

void plugin_files_deinit(struct plugin_files *files)
{
    while (files->files != NULL) {
        struct named_file *named = files->files;
        files->files = named->next;
        isolated_file_free(named->file);
        free(named);
    }
}

/* --- loading --- */

/* The log of a plugin is no finding, and each failure also comes back as an error. */
static void drop_log_line(enum log_level level, const struct log_field *fields)
{
    (void)level;
    (void)fields;
}

static enum status add_executors(struct isolated_file *file, struct plugin_registry *registry, struct error *err)
{
    bool has_executor = false;
    for (size_t i = 0; i < isolated_file_count(file); i++) {
        struct plugin_component *component = isolated_file_component(file, i);
        if (component->kind != CHRONOS_KIND_EXECUTOR)
            continue;

        const struct plugin_component *known = plugin_find(registry, CHRONOS_KIND_EXECUTOR, component->id);
        if (known != NULL)
            return error_set(err, STATUS_EXISTS, "the executor \"%s\" is known already; leave this file out",
                             component->id);
        TRY(plugin_registry_add(registry, component, err));
        has_executor = true;
    }
    return has_executor ? STATUS_OK : error_set(err, STATUS_INVALID, "the plugin has no executor");
}

/* No code of a program runs here, so its file may be missing, and anybody may own the description. */
static enum status add_description(const char *path, struct plugin_registry *registry, struct error *err)
{
    auto_buffer struct buffer text = {.limit = PROGRAM_DESCRIPTION_MAX};
    TRY(file_read(path, &text, err));

    struct program *program = NULL;
    TRY(program_parse(path, buffer_bytes(&text), &program, err));

    const enum status status = plugin_registry_add(registry, &program->component, err);
    if (status != STATUS_OK)
        program_free(program);
    return status;
}

enum status plugin_files_add(struct plugin_files *files, const char *path, struct plugin_registry *registry,
                             struct error *err)
{
    char absolute[PATH_MAX];
    if (realpath(path, absolute) == NULL)
        return error_set_errno(err, STATUS_INVALID, errno, "--plugin %s", path);
    if (program_is_description(path))
        return add_description(absolute, registry, err);
    if (!plugin_process_is_installed())
        return error_set(err, STATUS_INVALID,
                         "--plugin needs chronos-plugin-host; install the package chronos-common, or use --executor");

    struct named_file *named = calloc(1, sizeof *named);
    if (named == NULL)
        return error_no_memory(err);
    named->next = files->files;
    files->files = named;

    log_pass_to(drop_log_line);
    TRY(isolated_file_read(NULL, absolute, NULL, &named->file, err));
    if (add_executors(named->file, registry, err) != STATUS_OK)
        return error_wrap(err, "--plugin %s", path);
    return STATUS_OK;
}

/* --- a host without runs --- */

static int32_t refuse_result(void *arg, uint64_t run_token, const struct chronos_result *result)
{
    (void)arg;
    (void)run_token;
    (void)result;
    return CHRONOS_NOTFOUND;
}

static int32_t refuse_output(void *arg, uint64_t run_token, int32_t stream, const void *data, uint64_t size)
{
    (void)stream;
    (void)data;
    (void)size;
    return refuse_result(arg, run_token, NULL);
}

/* The next call of validate() returns the reason. */
static void ignore_end(void *arg, const struct plugin_end *end)
{
    (void)arg;
    (void)end;
}

static void ignore_start(void *arg)
{
    (void)arg;
}

/* Returns the executor's entry, and starts it if it has none. NULL: out of memory. */
static const struct started_executor *start_once(struct plugin_files *files, const struct plugin_component *executor)
{
    static const struct plugin_sink sink = {
        .complete = refuse_result, .output = refuse_output, .ended = ignore_end, .resumed = ignore_start};
    for (const struct started_executor *started = files->executors; started != NULL; started = started->next)
        if (started->key == executor->isolated)
            return started;

    struct started_executor *started = calloc(1, sizeof *started);
    if (started == NULL)
        return NULL;
    started->key = executor->isolated;
    started->next = files->executors;
    files->executors = started;

    const enum status status =
        plugin_instance_new(executor, executor->id, NULL, &clock_system, &sink, &started->instance, &started->failure);
    if (status != STATUS_OK)
        started->instance = NULL;
    return started;
}

enum status plugin_files_validate(struct plugin_files *files, const struct plugin_component *executor,
                                  const struct chronos_run *run, struct error *err)
{
    const struct started_executor *started = start_once(files, executor);
    if (started == NULL)
        return error_set(err, STATUS_BUSY, "out of memory");
    if (started->instance == NULL)
        return error_set(err, STATUS_BUSY, "%s", started->failure.message);

    struct chronos_error refusal = {.struct_size = sizeof refusal};
    const int32_t code = executor->ops.executor.validate(started->instance->self, run, &refusal);
    const enum status status = plugin_status(code, &refusal, err);
    if (status == STATUS_OK)
        return STATUS_OK;
    return code == CHRONOS_INVALID ? STATUS_INVALID : STATUS_BUSY;
}
