/* Makes and removes the input files of a run; see input_files.h. */
#include "input_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "command_file.h"

static int make_one(struct input_file *file, const char *name, char **variable)
{
    const char *value = strchr(*variable, '=');
    if (value == NULL) {
        return EINVAL;
    }

    unsigned long long secret[2];
    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        return errno;
    }

    char unique[160];
    (void)snprintf(unique, sizeof(unique), "%.100s-input-%016llx%016llx", name, secret[0], secret[1]);
    const int failed = command_file_make(unique, value + 1, &file->path);
    if (failed != 0) {
        return failed;
    }

    if (asprintf(&file->variable, "%.*s=%s", (int)(value - *variable), *variable, file->path) < 0) {
        file->variable = NULL;
        return ENOMEM;
    }
    *variable = file->variable;
    return 0;
}

int input_files_make(struct input_files *files, const char *name, char **environment, uint32_t count)
{
    files->items = calloc(count, sizeof(*files->items));
    if (files->items == NULL) {
        return ENOMEM;
    }

    int failed = 0;
    for (uint32_t i = 0; i < count && failed == 0; i++) {
        failed = make_one(&files->items[files->count++], name, &environment[i]);
    }
    return failed;
}

/* On a file system without access control lists, only the random name keeps other users out. */
int input_files_grant(const struct input_files *files, uid_t uid)
{
    for (uint32_t i = 0; i < files->count; i++) {
        const char *path = files->items[i].path;
        if (!command_file_grant(path, uid, S_IROTH) && chmod(path, 0444) != 0) {
            return errno;
        }
    }
    return 0;
}

void input_files_end(struct input_files *files)
{
    for (uint32_t i = 0; i < files->count; i++) {
        command_file_remove(files->items[i].path);
        free(files->items[i].variable);
    }
    free(files->items);
    *files = (struct input_files){.count = 0};
}
