#include "model/files/command_file.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "model/files/yaml_to_json.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"

static enum status check_key(const cJSON *job, struct error *err)
{
    if (json_get_text(job, "command_file")[0] == '\0')
        return error_set(err, STATUS_INVALID, "must be the path of a script, such as backup.sh");
    if (json_get(job, "command") != NULL || json_get(json_get(job, "config"), "command") != NULL)
        return error_set(err, STATUS_INVALID, "cannot be combined with \"command\"; remove one of the two");
    return STATUS_OK;
}

/* Both paths are resolved. */
static bool is_below(const char *path, const char *directory)
{
    const size_t size = strlen(directory);
    if (strcmp(directory, "/") == 0)
        return true;
    return strncmp(path, directory, size) == 0 && path[size] == '/';
}

/* The caller frees *ret_path, also after an error. */
static enum status resolve(const struct command_files *files, const char *name, char **ret_path, struct error *err)
{
    auto_free char *job_file = strdup(files->job_file);
    if (job_file == NULL)
        return error_no_memory(err);
    const char *base = dirname(job_file);

    auto_buffer struct buffer path = {.limit = FILE_PATH_SIZE};
    if (name[0] != '/')
        buffer_appendf(&path, "%s/", base);
    buffer_append_string(&path, name);
    if (path.failed != STATUS_OK)
        return error_set(err, STATUS_INVALID, "the path is too long");

    *ret_path = realpath(path.data, NULL);
    if (*ret_path == NULL)
        return error_set_errno(err, STATUS_INVALID, errno, "%s", path.data);

    const char *directory = files->directory != NULL ? files->directory : base;
    auto_free char *root = realpath(directory, NULL);
    if (root == NULL)
        return error_set_errno(err, STATUS_INVALID, errno, "%s", directory);
    if (!is_below(*ret_path, root))
        return error_set(err, STATUS_INVALID, "%s is outside the directory %s; move it there", name, root);
    return STATUS_OK;
}

static enum status read_text(const char *path, const char *name, struct buffer *out, struct error *err)
{
    struct stat facts;
    if (stat(path, &facts) != 0)
        return error_set_errno(err, STATUS_INVALID, errno, "%s", name);
    if (!S_ISREG(facts.st_mode))
        return error_set(err, STATUS_INVALID, "%s is not a regular file", name);
    if ((uint64_t)facts.st_size >= out->limit)
        return error_set(err, STATUS_TOO_LARGE, "%s has more than %zu bytes", name, out->limit - 1);

    TRY(file_read(path, out, err));
    if (out->size == 0)
        return error_set(err, STATUS_INVALID, "%s is empty", name);
    if (memchr(out->data, '\0', out->size) != NULL || !utf8_valid(out->data, out->size, NULL))
        return error_set(err, STATUS_INVALID, "%s is not UTF-8 text", name);
    return STATUS_OK;
}

enum status command_files_read(struct command_files *files, const char *name, struct buffer *out, struct error *err)
{
    if (strcmp(files->job_file, "-") == 0)
        return error_set(err, STATUS_INVALID, "standard input has no directory; name the job file with -f");

    auto_free char *path = NULL;
    TRY(resolve(files, name, &path, err));
    TRY(read_text(path, name, out, err));

    files->total_size += out->size;
    if (files->total_size > COMMAND_FILES_BYTES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "the scripts and holidays of all jobs have more than %d MiB",
                         COMMAND_FILES_BYTES_MAX >> 20);
    return STATUS_OK;
}

enum status command_file_inline(struct command_files *files, cJSON *job, struct error *err)
{
    const cJSON *key = json_get(job, "command_file");
    if (key == NULL)
        return STATUS_OK;
    TRY(check_key(job, err));

    auto_buffer struct buffer script = {.limit = COMMAND_FILE_BYTES_MAX + 1};
    TRY(command_files_read(files, key->valuestring, &script, err));

    cJSON *command = cJSON_AddStringToObject(job, "command", script.data);
    if (command == NULL)
        return error_no_memory(err);
    yaml_set_line(command, (uint32_t)key->valueint); /* findings about the script name the line of the key */
    cJSON_DeleteItemFromObjectCaseSensitive(job, "command_file");
    return STATUS_OK;
}
