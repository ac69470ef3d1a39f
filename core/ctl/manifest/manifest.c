#include "ctl/manifest/manifest.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "model/files/command_file.h"
#include "model/files/folder.h"
#include "model/holidays/in_job_file.h"
#include "ctl/terminal/problem.h"
#include "ctl/terminal/show.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/map.h"
#include "lib/yaml/read.h"
#include "ctl/manifest/file_warnings.h"

static void print_warning(const struct file_text *file, const struct yaml_fault *warning)
{
    file_warnings_add(&(struct file_warning){.code = warning->warning,
                                             .message = warning->sentence,
                                             .file = file->label,
                                             .line = warning->line,
                                             .column = warning->column});
}

enum status yaml_to_json(const char *text, size_t size, const char *label, cJSON **ret, struct error *err)
{
    const struct file_text file = {text, size, label, YAML_JOBS, print_warning, NULL};
    return yaml_file_to_json(&file, ret, err);
}

enum status manifest_add(struct manifest *manifest, const char *text, size_t size, const char *label, struct error *err)
{
    const struct file_text file = {text, size, label, YAML_JOBS, print_warning, NULL};
    return manifest_parse(manifest, &file, err);
}

/* --- files --- */

static enum status read_input(struct buffer *out, struct error *err)
{
    const enum status status = fd_read_to_end(STDIN_FILENO, out);
    if (status == STATUS_IO)
        return error_set_errno(err, STATUS_MALFORMED, errno, "read standard input");
    return status == STATUS_NO_MEMORY ? error_no_memory(err) : status;
}

static enum status add_file(struct manifest *manifest, const char *file, struct error *err)
{
    struct buffer text;
    bool is_input = strcmp(file, "-") == 0;
    if (is_input && manifest->input != NULL)
        return error_set(err, STATUS_INVALID, "-f - is given twice");
    manifest->input = is_input ? file : manifest->input;
    buffer_init(&text, YAML_FILE_SIZE_MAX);
    enum status status = is_input ? read_input(&text, err) : file_read(file, &text, err);
    if (status == STATUS_TOO_LARGE)
        (void)error_set(err, status, "%s: larger than %d MiB", is_input ? "standard input" : file,
                        YAML_FILE_SIZE_MAX >> 20);
    if (status == STATUS_OK)
        status = manifest_add(manifest, text.data, text.size, is_input ? "standard input" : file, err);
    buffer_deinit(&text);
    return status;
}

static enum status report_error(const struct manifest *manifest, const char *file, enum status status,
                                const struct error *err)
{
    if (status == STATUS_OK || status == STATUS_NO_MEMORY || manifest->report == NULL)
        return status;
    manifest->report(manifest->arg, file, err);
    return STATUS_OK;
}

/* For the items from `first` on. Removes each item whose script or file of holidays has an error. */
static enum status inline_scripts(struct manifest *manifest, size_t first, struct command_files *scripts,
                                  struct error *err)
{
    enum status status = STATUS_OK;
    size_t kept = first;
    for (size_t i = first; i < manifest->count; i++) {
        const struct manifest_item item = manifest->items[i];
        enum status inlined = STATUS_OK;
        if (status == STATUS_OK && (item.kind == KIND_JOB || item.kind == KIND_NOTIFIER))
            inlined = command_file_inline(scripts, item.json, err);
        if (status == STATUS_OK && item.kind == KIND_CALENDAR)
            inlined = calendar_inline_files(scripts, HOLIDAYS_IN_COMMAND, item.json, err);
        if (inlined == STATUS_OK) {
            manifest->items[kept++] = item;
            continue;
        }

        if (item.kind != KIND_CALENDAR)
            (void)error_wrap(err, "command_file");
        status = report_error(manifest, item.file, error_wrap(err, "%s", item.label), err);
        free(item.label);
    }
    manifest->count = kept;
    return status;
}

static char last_empty[FILE_PATH_SIZE];

const char *manifest_last_empty_directory(void)
{
    return last_empty[0] != '\0' ? last_empty : NULL;
}

static void warn_of_skipped(const void *arg, const char *path, const char *typo)
{
    (void)arg;
    if (typo != NULL)
        file_warnings_add(&(struct file_warning){.code = "file_skipped", .message = typo, .file = path});
}

/* Reads a file, or the files of a directory. */
static enum status add_path(struct manifest *manifest, const char *path, struct command_files *scripts,
                            struct error *err)
{
    const struct folder_options options = {.skipped = warn_of_skipped, .last_empty = last_empty};
    struct stat facts;
    const bool is_directory = strcmp(path, "-") != 0 && stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
    const cJSON *last = manifest->paths->child != NULL ? manifest->paths->child->prev : NULL;
    if (is_directory)
        TRY(report_error(manifest, path, folder_list(path, &options, manifest->paths, err), err));
    else if (!cJSON_AddItemToArray(manifest->paths, cJSON_CreateString(path)))
        return error_no_memory(err);

    manifest->is_in_directory = is_directory;
    scripts->directory = is_directory ? path : NULL;
    for (const cJSON *file = last != NULL ? last->next : manifest->paths->child; file != NULL; file = file->next) {
        const size_t first_item = manifest->count;
        scripts->job_file = file->valuestring;
        TRY(report_error(manifest, file->valuestring, add_file(manifest, file->valuestring, err), err));
        TRY(inline_scripts(manifest, first_item, scripts, err));
    }
    return STATUS_OK;
}

/* The mistyped member for the name or the list of jobs; NULL if none is similar. */
static const char *meant_as(const cJSON *item, const char **ret_near)
{
    static const char *const known[] = {"name", "jobs", NULL};
    const cJSON *member;
    cJSON_ArrayForEach(member, item) {
        *ret_near = nearest_word(member->string, known);
        if (*ret_near != NULL)
            return member->string;
    }
    return NULL;
}

static enum status no_name(const struct manifest_item *item, struct error *err)
{
    const char *near = NULL, *member = meant_as(item->json, &near), *noun = kinds[item->kind].noun;
    if (member == NULL || strcmp(member, near) == 0)
        return error_set(err, STATUS_INVALID, "%s: the %s has no name", item->label, noun);
    return error_set(err, STATUS_INVALID, "%s: the %s has no name; did you mean \"%s\" instead of \"%.40s\"?",
                     item->label, noun, near, member);
}

/* The server would refuse a second job with the same name only after the first was created. */
static enum status index_name(struct manifest *manifest, struct manifest_item *item, struct error *err)
{
    struct map *names = &manifest->names[item->kind];
    const char *name = json_get_string(item->json, "name");
    if (name == NULL || *name == '\0')
        return no_name(item, err);
    const struct manifest_item *earlier = map_get(names, name, strlen(name));
    if (earlier != NULL)
        return error_set(err, STATUS_INVALID, "%s: the same name as %s", item->label, earlier->label);
    return map_put(names, name, strlen(name), item, NULL) == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

enum status manifest_index_names(struct manifest *manifest, struct error *err)
{
    enum status status = STATUS_OK;
    size_t kept = 0;
    for (int kind = 0; kind < KIND_IN_FILES; kind++)
        map_init(&manifest->names[kind]);
    for (size_t i = 0; i < manifest->count; i++) {
        struct manifest_item *item = &manifest->items[kept];
        *item = manifest->items[i];
        if (status == STATUS_OK && index_name(manifest, item, err) == STATUS_OK) {
            kept++;
            continue;
        }
        status = status != STATUS_OK ? status : report_error(manifest, item->file, err->code, err);
        free(item->label);
    }
    manifest->count = kept;
    return status == STATUS_OK ? manifest_sort(manifest, NULL, NULL, err) : status;
}

enum status manifest_read_as(const struct arguments *arguments, struct manifest manifest, bool names,
                             struct manifest *ret, struct error *err)
{
    size_t cursor = 0;
    const char *path;
    struct command_files scripts = {.total_size = 0};
    manifest.paths = cJSON_CreateArray();
    enum status status = manifest.paths != NULL ? STATUS_OK : error_no_memory(err);
    while (status == STATUS_OK && (path = arguments_next(arguments, "file", &cursor)) != NULL)
        status = add_path(&manifest, path, &scripts, err);
    const bool needs_item = !manifest.may_be_empty && manifest.report == NULL && manifest.is_in_directory;
    if (status == STATUS_OK && manifest.count == 0 && needs_item)
        status =
            error_set(err, STATUS_MALFORMED, "%s: there is no %s in it", scripts.directory, kinds[manifest.plain].noun);
    if (status == STATUS_OK && names)
        status = manifest_index_names(&manifest, err);
    if (status == STATUS_OK)
        *ret = manifest;
    else
        manifest_deinit(&manifest);
    return status;
}

enum status manifest_read(const struct arguments *arguments, enum kind plain, bool names, struct manifest *ret,
                          struct error *err)
{
    /* A source that has lost its last job must still be deployed. */
    const struct manifest empty = {.plain = plain, .may_be_empty = arguments_has(arguments, "source")};
    return manifest_read_as(arguments, empty, names, ret, err);
}

enum status manifest_read_export(const struct arguments *arguments, struct manifest *ret, struct error *err)
{
    return manifest_read_as(arguments, (struct manifest){.plain = KIND_JOB, .may_be_empty = true}, true, ret, err);
}
