/* Keeps the marks of tokens_mark.h. A node that strangers can use never runs with the mark of the tokens. */
#include "node/daemon/tokens_mark.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Creates or deletes the file that the variable names. False: it cannot be deleted. */
static bool set_mark(const char *variable, bool is_wanted)
{
    const char *path = getenv(variable);
    if (path == NULL)
        return true;

    if (is_wanted) {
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

bool tokens_mark_update(bool needs_tokens, bool has_plain_port)
{
    if (!set_mark("SERVICE_PLAIN_PORT_MARK", has_plain_port))
        return false;
    return set_mark("SERVICE_TOKENS_MARK", needs_tokens && !has_plain_port);
}
