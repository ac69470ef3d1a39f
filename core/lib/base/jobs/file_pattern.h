/* The names of the executor `files`, and the form of its pattern (docs/guides/new-files.md). Pure. */
#ifndef CHRONOS_LIB_BASE_JOBS_FILE_PATTERN_H
#define CHRONOS_LIB_BASE_JOBS_FILE_PATTERN_H

#include "lib/base/buffer.h"

#define FILES_EXECUTOR "files"
#define FILES_PLUGIN "executor_files" /* tells it from a third-party executor that has the same id */
#define FILES_OUTPUT "list"

enum { FILES_LISTED_MAX = 10000 };
enum { LEVEL_FILES = 10 }; /* from this feature level on, a host that has "shell" gets its runs */

struct file_pattern {
    struct bytes directory; /* with its last slash */
    const char *names;      /* for fnmatch */
};

/* Splits the text, from which *ret borrows. Returns what is wrong with it, or NULL. */
const char *file_pattern_split(const char *text, struct file_pattern *ret);

#endif
