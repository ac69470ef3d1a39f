/* Keeps the mark of tokens_mark.h. A node without tokens never runs with it. */
#include "node/daemon/tokens_mark.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool tokens_mark_update(bool needs_tokens)
{
    const char *path = getenv("SERVICE_TOKENS_MARK");
    if (path == NULL)
        return true;

    if (needs_tokens) {
        const int result = mknod(path, S_IFREG | S_IRUSR, 0);
        if (result != 0 && errno != EEXIST)
            (void)fprintf(stderr, "chronos: no command can leave the sandbox: create %s: %s\n", path, strerror(errno));
        return true;
    }

    const int result = unlink(path);
    if (result == 0 || errno == ENOENT)
        return true;
    (void)fprintf(stderr, "chronos: cannot start: delete %s: %s\n", path, strerror(errno));
    return false;
}
