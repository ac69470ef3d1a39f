/* The component of a program, and the checks of its two files. */
#include "lib/plugin/program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/fd.h"
#include "lib/base/jobs/user_option.h"
#include "lib/plugin/plugin_internal.h"

/* --- the component --- */

const struct chronos_option program_run_as_option = {
    .name = RUN_AS_OPTION,
    .type = CHRONOS_OPTION_STRING,
    .flags = CHRONOS_OPTION_PER_JOB | CHRONOS_OPTION_ADMINISTRATOR,
    .limits = "1..63",
    .help = "System user that the program runs as. The machine must allow that user."};

/* Nothing calls it. Its address marks the component of a program. */
static int32_t create_nothing(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    (void)host;
    (void)self;
    (void)err;
    return CHRONOS_MISUSE;
}

struct program *program_new(void)
{
    struct program *program = calloc(1, sizeof *program);
    if (program == NULL)
        return NULL;

    program->component = (struct plugin_component){.id = program->id,
                                                   .summary = program->summary,
                                                   .kind = CHRONOS_KIND_EXECUTOR,
                                                   .plugin_name = program->id,
                                                   .plugin_version = program->version,
                                                   .abi_major = CHRONOS_ABI_MAJOR,
                                                   .abi_minor = CHRONOS_ABI_MINOR,
                                                   .path = program->description_path,
                                                   .create = create_nothing};
    return program;
}

void program_free(struct program *program)
{
    if (program != NULL)
        plugin_component_free(&program->component);
}

/* A registry may show a copy of the component (descriptions.c), whose path still points into the program. */
const struct program *program_of(const struct plugin_component *component)
{
    if (component == NULL || component->create != create_nothing)
        return NULL;
    return (const void *)(component->path - offsetof(struct program, description_path));
}

/* --- files --- */

enum status program_read_description(const char *directory, const char *file, const char *sha256, struct buffer *out,
                                     char ret_path[FILE_PATH_SIZE], struct error *err)
{
    __attribute__((cleanup(plugin_file_close))) struct plugin_file opened = {.fd = -1};
    TRY(plugin_file_open(directory, file, sha256, &opened, err));
    (void)snprintf(ret_path, FILE_PATH_SIZE, "%s", opened.path); /* it has opened, so it fits */

    const enum status status = fd_read_to_end(opened.fd, out);
    if (status == STATUS_TOO_LARGE)
        return error_set(err, status, "the file is larger than %zu KiB", out->limit >> 10);
    if (status != STATUS_OK)
        return error_set_errno(err, status, errno, "cannot read the file");
    return STATUS_OK;
}

static enum status examine(const struct program *program, const char *sha256, struct stat *ret, struct error *err)
{
    __attribute__((cleanup(plugin_file_close))) struct plugin_file opened = {.fd = -1};
    TRY(plugin_file_open(NULL, program->path, sha256, &opened, err));

    if (fstat(opened.fd, ret) != 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot examine \"%.*s\"", PLUGIN_QUOTE_MAX, program->path);
    if ((ret->st_mode & S_IXUSR) == 0)
        return error_set(err, STATUS_FORBIDDEN, "the file is not executable: chmod +x %.*s", PLUGIN_QUOTE_MAX,
                         program->path);
    return STATUS_OK;
}

static bool is_unchanged(const struct stat *before, const struct stat *now)
{
    const bool is_same_file = before->st_dev == now->st_dev && before->st_ino == now->st_ino;
    const bool has_same_time =
        before->st_ctim.tv_sec == now->st_ctim.tv_sec && before->st_ctim.tv_nsec == now->st_ctim.tv_nsec;
    return is_same_file && has_same_time && before->st_size == now->st_size;
}

enum status program_verify(const struct program *program, struct stat *hashed, struct error *err)
{
    struct stat facts = {.st_ino = 0}, later;
    TRY(examine(program, NULL, &facts, err));
    if (program->sha256[0] == '\0' || is_unchanged(hashed, &facts))
        return STATUS_OK;

    TRY(examine(program, program->sha256, &later, err));
    *hashed = facts; /* from before the hash, so that a change during it causes another one */
    return STATUS_OK;
}

/* --- options of the node --- */

static enum status refuse_secret(void *arg, const char *kind, const char *name, struct buffer *out, struct error *err)
{
    (void)arg;
    (void)out;
    return error_set(err, STATUS_INVALID,
                     "a program gets no secret from the node's options, because other jobs may share its user; put "
                     "${%s:%.64s} into an option of the job",
                     kind, name);
}

enum status program_node_params(const struct program *program, const cJSON *options, struct plugin_params *ret,
                                struct error *err)
{
    const struct plugin_secret_resolver resolver = {.resolve = refuse_secret};
    return plugin_schema_params(program->component.schema, PLUGIN_SCOPE_NODE, options, &resolver, ret, err);
}
