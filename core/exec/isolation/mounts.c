/* Reads the table of mounts; see mounts.h. Two mounts show the same files if they have the same device, and the root of
 * one lies within the root of the other. */
#include "exec/isolation/mounts.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/file.h"

enum { MOUNTINFO_BYTES_MAX = 64 << 20 };
static const char mountinfo[] = "/proc/self/mountinfo";

/* The directory `root` of the file system on `device` appears at `point`. */
struct mount_entry {
    const char *device, *root, *point;
};

/* --- reading --- */

/* mountinfo writes space, tab, newline and backslash as octal numbers of three digits. */
static char *unescape(char *text)
{
    char *to = text;
    for (const char *at = text; *at != '\0'; to++) {
        if (at[0] == '\\' && strspn(at + 1, "01234567") >= 3) {
            *to = (char)((at[1] - '0') << 6 | (at[2] - '0') << 3 | (at[3] - '0'));
            at += 4;
        } else {
            *to = *at++;
        }
    }
    *to = '\0';
    return text;
}

/* A line begins with id, parent, device, root and mount point. False: out of memory. */
static bool add_line(struct mounts *mounts, char *line)
{
    char *fields[5];
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        fields[i] = strsep(&line, " ");
        if (fields[i] == NULL)
            return true;
    }

    if (!ARRAY_RESERVE(&mounts->items, &mounts->capacity, mounts->count + 1))
        return false;
    mounts->items[mounts->count++] = (struct mount_entry){fields[2], unescape(fields[3]), unescape(fields[4])};
    return true;
}

bool mounts_read(struct mounts *ret)
{
    *ret = (struct mounts){.text = {.limit = MOUNTINFO_BYTES_MAX}};
    struct error err;
    const enum status status = file_read(mountinfo, &ret->text, &err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND;

    for (char *rest = ret->text.data; rest != NULL;)
        if (!add_line(ret, strsep(&rest, "\n")))
            return false;
    return true;
}

void mounts_deinit(struct mounts *mounts)
{
    buffer_deinit(&mounts->text);
    free(mounts->items);
    *mounts = (struct mounts){.count = 0};
}

/* --- aliases --- */

/* Returns the part of `path` below `directory`, which is empty or begins with a slash. NULL: the path is elsewhere. */
static const char *part_below(const char *path, const char *directory)
{
    if (strcmp(path, directory) == 0)
        return "";

    const size_t size = strcmp(directory, "/") == 0 ? 0 : strlen(directory);
    return strncmp(path, directory, size) == 0 && path[size] == '/' ? path + size : NULL;
}

/* `part` is from part_below. False: the result is too long for a path. */
static bool join(const char *directory, const char *part, char out[PATH_MAX])
{
    const bool needs_directory = strcmp(directory, "/") != 0 || part[0] == '\0';
    return snprintf(out, PATH_MAX, "%s%s", needs_directory ? directory : "", part) < PATH_MAX;
}

/* Visits the aliases of `path`, which `own` shows, and of the parts of it that other mounts show. */
static void find_in_other_mounts(const struct mounts *mounts, const struct mount_entry *own, const char *path,
                                 alias_visitor *visit, void *arg)
{
    char on_device[PATH_MAX];
    if (!join(own->root, part_below(path, own->point), on_device))
        return;

    for (const struct mount_entry *other = mounts->items; other < mounts->items + mounts->count; other++) {
        if (other == own || strcmp(other->device, own->device) != 0)
            continue;

        char joined[PATH_MAX];
        const char *within_other = part_below(on_device, other->root);
        const char *within_path = part_below(other->root, on_device);
        if (within_other != NULL && join(other->point, within_other, joined))
            visit(arg, path, joined);
        else if (within_path != NULL && join(path, within_path, joined))
            visit(arg, joined, other->point);
    }
}

void mounts_find_aliases(const struct mounts *mounts, const char *path, alias_visitor *visit, void *arg)
{
    /* The table does not say which mount covers which, so each mount above the path is a candidate. */
    for (uint32_t i = 0; i < mounts->count; i++) {
        const struct mount_entry *mount = &mounts->items[i];
        if (part_below(path, mount->point) != NULL)
            find_in_other_mounts(mounts, mount, path, visit, arg);
        else if (part_below(mount->point, path) != NULL)
            find_in_other_mounts(mounts, mount, mount->point, visit, arg);
    }
}

/* --- changes --- */

int mounts_watch(void)
{
    return open(mountinfo, O_RDONLY | O_CLOEXEC);
}

bool mounts_have_changed(int watch)
{
    struct pollfd table = {.fd = watch, .events = POLLPRI};
    return poll(&table, 1, 0) > 0 && (table.revents & POLLPRI) != 0;
}
