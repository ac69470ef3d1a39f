/* Finds a variable that a script expects from outside. Pure. */
#ifndef CHRONOS_LIB_SHELL_UNSET_H
#define CHRONOS_LIB_SHELL_UNSET_H

#include "lib/base/buffer.h"

/* Where a script ran. */
struct script_origin {
    bool (*sets)(const void *arg, const char *name); /* whether the script gets this variable with a known value */
    const void *arg;
    bool lacks_loaded_files; /* the files of variables that the script loads do not count */
};

enum unset { UNSET_NONE, UNSET_FOUND, UNSET_UNREAD /* a part of the script is behind a limit */ };

/* Appends the name of the first variable that the script reads, and that neither it, the shell nor `origin` sets. Does
 * not look into single quotes, or behind a command that loads a file of variables. Check out->failed. */
enum unset script_find_unset(const char *script, const struct script_origin *origin, struct buffer *out);

bool shell_sets_variable(const char *name, size_t size);

#endif
