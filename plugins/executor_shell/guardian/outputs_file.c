#include "outputs_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../run_outputs.h"
#include "command_file.h"

int outputs_file_make(struct outputs_file *file, const char *name, int copy)
{
    unsigned long long secret[2];
    char unique[160];

    if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret)) {
        return errno;
    }
    (void)snprintf(unique, sizeof(unique), "%.100s-outputs-%016llx%016llx", name, secret[0], secret[1]);
    int failed = command_file_make_private(unique, &file->path);
    if (failed != 0) {
        return failed;
    }
    file->copy = fcntl(copy, F_DUPFD_CLOEXEC, 0);
    if (file->copy < 0) {
        return errno;
    }
    if (asprintf(&file->variable, OUTPUTS_VARIABLE "=%s", file->path) < 0) {
        file->variable = NULL;
        return ENOMEM;
    }
    return 0;
}

/* On a file system without access control lists, only the random name keeps other users out. */
int outputs_file_grant(const char *path, uid_t uid)
{
    if (command_file_grant(path, uid, S_IROTH | S_IWOTH)) {
        return 0;
    }
    return chmod(path, 0666) == 0 ? 0 : errno;
}

static bool copy_file(int from, int to)
{
    static char piece[64 * 1024];

    for (size_t left = OUTPUTS_FILE_MAX + 1; left > 0;) {
        const ssize_t size = read(from, piece, left < sizeof(piece) ? left : sizeof(piece));
        if (size <= 0) {
            return size == 0;
        }
        if (write(to, piece, (size_t)size) != size) {
            return false;
        }
        left -= (size_t)size;
    }
    return true;
}

void outputs_file_end(struct outputs_file *file)
{
    if (file->path == NULL) {
        return;
    }
    int fd = open(file->path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd >= 0 && !copy_file(fd, file->copy)) {
        int failed = ftruncate(file->copy, 0); /* missing outputs fail the attempt; a cut one might not */
        (void)failed;
    }
    (void)close(fd); /* closing -1 does no harm */
    (void)close(file->copy);
    command_file_remove(file->path);
    free(file->variable);
    *file = (struct outputs_file){.path = NULL};
}
