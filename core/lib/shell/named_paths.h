/* Decides which words of a command are paths, and whether it depends on its working directory. Pure. */
#ifndef CHRONOS_LIB_SHELL_NAMED_PATHS_H
#define CHRONOS_LIB_SHELL_NAMED_PATHS_H

#include "lib/base/limits.h"
#include "lib/shell/command_uses.h"

/* Begins zeroed. */
struct named_paths {
    char program[COMMAND_WORD_SIZE]; /* the newest one, without its directory */
    size_t argument_count;
    bool has_moved; /* by cd */
};

/* Takes the next use from a reader with `wants_relative`. Returns its path, or NULL if it is probably no path. A
 * program counts only if it depends on the directory, as ./run and make do. */
const char *named_paths_take(struct named_paths *found, const struct command_use *use);

/* Whether the text shows that the command depends on the directory in which it starts. */
bool command_needs_directory(const char *command);

#endif
