/* Writes a command of another scheduler into a job, and finds its dependencies on the old environment. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_SHELL_H
#define CHRONOS_CTL_MIGRATE_SHELL_H

#include "ctl/manifest/object_index.h"
#include "lib/base/buffer.h"

/* A JSON string in which nothing is a reference to a secret. NULL: out of memory. */
cJSON *shell_literal(const char *text);

/* Adds `command`, and `strict: false`, so that /bin/sh runs it as the other scheduler has. False: out of memory. */
bool shell_add_command(cJSON *job, const char *script);

/* Adds `command`, or `argv` if `command` would give the shell other arguments. False: out of memory. */
bool shell_add_script(cJSON *job, const char *shell, const char *script);

bool shell_sets_variable(const char *name, size_t size);

/* Where a command ran. */
struct shell_origin {
    const char *scheduler;
    const struct object_index *env;
    const char *const *same; /* variables that a job has with the same value; NULL at the end */
    const char *cwd;         /* NULL: not known */
    bool is_pod;
};

/* Appends a remark that disables the job if the script reads a variable that neither it, the shell nor `origin` sets.
 * Does not look into single quotes, or behind a command that reads a file of variables which the nodes have too. */
void shell_check_variables(const char *script, const struct shell_origin *origin, struct buffer *remarks);

/* Both append remarks that disable the job if the command depends on variables from outside, on an unknown working
 * directory, or on its pod. In the second case `job` gets MIGRATE_NO_FOLDER. `words` are strings, at least one. */
void shell_check_script(const char *script, const struct shell_origin *origin, cJSON *job, struct buffer *remarks);
void shell_check_words(const cJSON *words, const struct shell_origin *origin, cJSON *job, struct buffer *remarks);

#endif
