/* Writes and finds the kept output of failed lines. Several supervisors may write at once. */
#include "agent/supervisor/failed_output.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"

struct matches {
    uint32_t count;
    char oldest[FILE_PATH_SIZE]; /* its path */
};

static struct matches find_files(const char *directory, const char *prefix)
{
    struct matches found = {.count = 0};
    DIR *list = opendir(directory);
    if (list == NULL)
        return found;

    time_t oldest_s = 0;
    for (const struct dirent *entry = readdir(list); entry != NULL; entry = readdir(list)) {
        char path[FILE_PATH_SIZE];
        struct stat file;
        struct error ignored; /* No such file can have been written. */
        if (entry->d_name[0] == '.' || strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
            continue;
        if (path_join(path, sizeof path, directory, entry->d_name, &ignored) != STATUS_OK)
            continue;
        if (lstat(path, &file) != 0)
            continue;

        if (found.count++ == 0 || file.st_mtime < oldest_s) {
            oldest_s = file.st_mtime;
            TEXT_COPY(found.oldest, path);
        }
    }
    (void)closedir(list);
    return found;
}

static enum status write_file(const char *directory, const struct id *line, const struct buffer *text,
                              struct error *err)
{
    char name[ID_TEXT_SIZE], path[FILE_PATH_SIZE];
    if (text->failed != STATUS_OK)
        return error_no_memory(err);

    id_format("", line, name);
    TRY(directory_make(directory, 0700, err));
    TRY(path_join(path, sizeof path, directory, name, err));
    TRY(file_write_atomic(path, text->data, text->size, 0600, err));

    for (uint32_t tries = 0; tries < FAILED_OUTPUT_FILES_MAX; tries++) {
        const struct matches all = find_files(directory, "");
        if (all.count <= FAILED_OUTPUT_FILES_MAX)
            break;
        (void)unlink(all.oldest); /* Another supervisor may have been faster. */
    }
    return STATUS_OK;
}

void failed_output_keep(const char *directory, const struct id *line, const struct run_report *report,
                        struct bytes output)
{
    char time[TIME_TEXT_SIZE];
    auto_buffer struct buffer text = {.limit = (size_t)2 * FAILED_OUTPUT_BYTES_MAX};
    time_format(clock_wall_ms(), time);
    buffer_appendf(&text, "[failed at %.19sZ: ", time);
    buffer_append(&text, report->error.data, report->error.size);

    if (output.size == 0)
        buffer_append_string(&text, "; it had no output");
    if (output.size > FAILED_OUTPUT_BYTES_MAX) {
        buffer_append_string(&text, "; only the end of its output is kept");
        output = utf8_last(output, FAILED_OUTPUT_BYTES_MAX);
    }
    buffer_append_string(&text, "]\n");
    buffer_append(&text, output.data, output.size);

    struct error err;
    if (write_file(directory, line, &text, &err) != STATUS_OK)
        LOG_ERROR("cannot keep the output of a failed line", LOG_ERROR_FIELD(&err));
}

enum status failed_output_read(const char *directory, const char *digits, struct buffer *out, struct error *err)
{
    const struct matches found = find_files(directory, digits);
    if (found.count != 1)
        return error_set(err, STATUS_NOT_FOUND, "this host keeps no output of a failure of that line");
    return file_read(found.oldest, out, err);
}
