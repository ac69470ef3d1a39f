/* Parses a dotenv file; docs/reference/jobs.md has the syntax. Pure; any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_DOTENV_H
#define CHRONOS_EXEC_ATTEMPT_DOTENV_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum {
    DOTENV_VARIABLES_MAX = 1024,
    DOTENV_NAME_MAX = 255,
    DOTENV_BYTES_MAX = 256 << 10, /* of all names and values, after $NAME is replaced */
};

struct dotenv_variable {
    const char *name, *value;
};

/* Each name occurs once, with its last value. */
struct dotenv {
    struct dotenv_variable variables[DOTENV_VARIABLES_MAX];
    uint16_t by_name[DOTENV_VARIABLES_MAX]; /* their indexes, sorted by name */
    uint32_t count;
    size_t size;
    char doubt[256];             /* about the first line that Compose or a shell would read differently; "": none */
    char text[DOTENV_BYTES_MAX]; /* never moves, so that no copy of a secret stays in freed memory */
};

struct dotenv_lookup {
    /* Gives the value for $NAME if no earlier line sets NAME. NULL: the variable is unknown. */
    const char *(*value)(void *arg, const char *name);
    /* True: an error must not quote any part of this variable's value. */
    bool (*is_secret)(void *arg, const char *name);
};

/* `lookup` may be NULL. INVALID names the line, and an unknown variable unless it may be a part of a password.
 * NO_MEMORY. */
must_use enum status dotenv_parse(struct bytes text, const struct dotenv_lookup *lookup, void *arg, struct dotenv **ret,
                                  struct error *err);
const char *dotenv_get(const struct dotenv *file, const char *name); /* NULL: the file does not set it */
void dotenv_free(struct dotenv *file);                               /* wipes the values; accepts NULL */

#endif
