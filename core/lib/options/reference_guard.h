/* What ${file:...} and ${env:...} in a job may reach. The node resolves them as its own user, so without a guard every
 * editor could read the node's keys. Filled before the first job runs, and then read by any thread. */
#ifndef CHRONOS_LIB_OPTIONS_REFERENCE_GUARD_H
#define CHRONOS_LIB_OPTIONS_REFERENCE_GUARD_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* Each list has texts that end with NUL. */
struct reference_guard {
    struct buffer own_paths, own_names;         /* files and folders; variables */
    struct buffer allowed_paths, allowed_names; /* both empty: all others. A name may end with "*" */
};

void reference_guard_init(struct reference_guard *guard);
void reference_guard_add(struct buffer *list, const char *text); /* skips NULL; sets list->failed */
/* Adds the targets of all references in the text to the node's own. */
void reference_guard_add_referenced(struct reference_guard *guard, const char *text);

/* Whether the allowed lists have this path or name of a variable. Judges the text only. */
bool reference_guard_lists(const struct reference_guard *guard, const char *target);

/* FORBIDDEN, with the reason. */
must_use enum status reference_guard_check_name(const struct reference_guard *guard, const char *name,
                                                struct error *err);
/* Checks the open file, so that links and a changed path cannot mislead it. `fd` -1: the file cannot be opened, and
 * the caller must not learn why if `path` is outside the allowed folders. */
must_use enum status reference_guard_check_file(const struct reference_guard *guard, const char *path, int fd,
                                                struct error *err);
/* For a file that somebody else opens later. Only a secret must be in the allowed folders, and then `path` itself must
 * begin there: a job could change a link elsewhere after the check. */
must_use enum status reference_guard_check_path(const struct reference_guard *guard, const char *path, bool is_secret,
                                                struct error *err);

#endif
