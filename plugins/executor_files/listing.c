/* Whoever uploads a file chooses its name, so a name reaches the list only as a JSON string, and a message only with
 * escapes. */
#include "listing.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json.h"
#include "lib/base/text/safe.h"

enum { SHOWN_NAME_MAX = 40 };

struct file {
    char *path;
    int64_t size;
    struct timespec modified;
};

struct scan {
    struct file_pattern pattern;
    const char *directory;
    uint32_t files_max;
    struct file *files;
    uint32_t count, capacity;
    uint32_t left_out;
    char first_left_out[NAME_MAX + 1]; /* in the order of names, so that the warning stays the same */
    struct error *err;
};

/* --- the directory --- */

static bool is_printable(const char *name)
{
    for (const char *c = name; *c != '\0'; c++)
        if ((unsigned char)*c < ' ' || *c == '\x7f')
            return false;
    return utf8_valid(name, strlen(name), NULL);
}

static void leave_out(struct scan *scan, const char *name)
{
    if (scan->left_out++ == 0 || strcmp(name, scan->first_left_out) < 0)
        (void)snprintf(scan->first_left_out, sizeof scan->first_left_out, "%s", name);
}

static enum status add_file(struct scan *scan, const char *name, const struct stat *facts)
{
    if (scan->count == scan->files_max)
        return error_set(scan->err, STATUS_TOO_MANY,
                         "more than %u files match in %.120s; move finished files away, or narrow the pattern",
                         scan->files_max, scan->directory);
    if (!ARRAY_RESERVE(&scan->files, &scan->capacity, scan->count + 1))
        return error_no_memory(scan->err);

    struct file *file = &scan->files[scan->count];
    *file = (struct file){.size = facts->st_size, .modified = facts->st_mtim};
    if (asprintf(&file->path, "%s%s", scan->directory, name) < 0)
        return error_no_memory(scan->err);
    scan->count++;
    return STATUS_OK;
}

static enum status read_entry(struct scan *scan, int directory, const char *name)
{
    if (name[0] == '.' || fnmatch(scan->pattern.names, name, 0) == FNM_NOMATCH)
        return STATUS_OK;

    struct stat facts;
    if (fstatat(directory, name, &facts, AT_SYMLINK_NOFOLLOW) != 0) {
        if (errno == ENOENT)
            return STATUS_OK; /* It was moved away a moment ago. */
        return error_set_errno(scan->err, STATUS_IO, errno, "cannot examine the files in %.160s", scan->directory);
    }

    if (!S_ISREG(facts.st_mode))
        return STATUS_OK;
    if (is_printable(name))
        return add_file(scan, name, &facts);
    leave_out(scan, name);
    return STATUS_OK;
}

static enum status read_entries(struct scan *scan, DIR *directory)
{
    const int fd = dirfd(directory);
    if (fd < 0)
        return error_set_errno(scan->err, STATUS_IO, errno, "cannot list %.160s", scan->directory);

    for (;;) {
        errno = 0;
        const struct dirent *entry = readdir(directory);
        if (entry == NULL && errno != 0)
            return error_set_errno(scan->err, STATUS_IO, errno, "cannot list %.160s", scan->directory);
        if (entry == NULL)
            return STATUS_OK;
        TRY(read_entry(scan, fd, entry->d_name));
    }
}

static enum status read_directory(struct scan *scan)
{
    DIR *directory = opendir(scan->directory);
    if (directory == NULL)
        return error_set_errno(scan->err, STATUS_IO, errno, "cannot list %.160s", scan->directory);

    const enum status status = read_entries(scan, directory);
    (void)closedir(directory);
    return status;
}

/* --- the result --- */

static int compare_files(const void *left, const void *right)
{
    const struct file *a = left, *b = right;
    if (a->modified.tv_sec != b->modified.tv_sec)
        return a->modified.tv_sec < b->modified.tv_sec ? -1 : 1;
    if (a->modified.tv_nsec != b->modified.tv_nsec)
        return a->modified.tv_nsec < b->modified.tv_nsec ? -1 : 1;
    return strcmp(a->path, b->path);
}

/* The time has nanoseconds, so that a correction within the same second is a new item. */
static void write_file(struct json_writer *w, const struct file *file)
{
    char seconds[48] = "", modified[80];
    struct tm utc;
    if (gmtime_r(&file->modified.tv_sec, &utc) != NULL)
        (void)strftime(seconds, sizeof seconds, "%Y-%m-%dT%H:%M:%S", &utc);
    (void)snprintf(modified, sizeof modified, "%s.%09ldZ", seconds, (long)file->modified.tv_nsec);

    json_object_begin(w);
    json_member_string(w, "path", file->path);
    json_member_int(w, "size", file->size);
    json_member_string(w, "modified", modified);
    json_object_end(w);
}

static void write_warning(const struct scan *scan, struct buffer *out)
{
    const char *name = scan->first_left_out;
    buffer_append_char(out, '"');
    text_append_safe(out, name, utf8_cut(name, strlen(name), SHOWN_NAME_MAX), TEXT_ONE_LINE);
    if (scan->left_out == 1)
        buffer_append_string(out, "\" is not listed");
    else
        buffer_appendf(out, "\" and %u more are not listed", scan->left_out - 1);
    buffer_append_string(out, "; a name must be UTF-8 without control characters");
}

static enum status write_listing(const struct scan *scan, struct listing *out)
{
    if (scan->count > 0)
        qsort(scan->files, scan->count, sizeof *scan->files, compare_files);

    struct json_writer w = json_writer_on(&out->json);
    json_array_begin(&w);
    for (uint32_t i = 0; i < scan->count; i++)
        write_file(&w, &scan->files[i]);
    json_array_end(&w);
    if (scan->left_out > 0)
        write_warning(scan, &out->warning);

    if (out->json.failed == STATUS_TOO_LARGE)
        return error_set(scan->err, STATUS_TOO_LARGE,
                         "the list of %.120s is larger than %zu MiB; move finished files away, or narrow the pattern",
                         scan->directory, out->json.limit >> 20);
    return out->json.failed || out->warning.failed ? error_no_memory(scan->err) : STATUS_OK;
}

enum status listing_make(const char *pattern, uint32_t files_max, struct listing *out, struct error *err)
{
    struct scan scan = {.files_max = files_max, .err = err};
    const char *fault = file_pattern_split(pattern, &scan.pattern);
    if (fault != NULL)
        return error_set(err, STATUS_INVALID, "the pattern %s", fault);

    struct stat facts;
    const bool is_one_name = strpbrk(scan.pattern.names, "*?") == NULL;
    if (is_one_name && stat(pattern, &facts) == 0 && S_ISDIR(facts.st_mode))
        return error_set(err, STATUS_INVALID, "%.100s is a directory; to list its files, write %.100s/*", pattern,
                         pattern);

    auto_free char *directory = strndup(scan.pattern.directory.data, scan.pattern.directory.size);
    if (directory == NULL)
        return error_no_memory(err);
    scan.directory = directory;

    enum status status = read_directory(&scan);
    if (status == STATUS_OK)
        status = write_listing(&scan, out);

    for (uint32_t i = 0; i < scan.count; i++)
        free(scan.files[i].path);
    free(scan.files);
    return status;
}
