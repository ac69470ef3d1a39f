/* `command_file` in a job file: the content of that file becomes `command`.
 *
 * A job file may come from a pull request, and a plan prints the command. So the script must be below the directory
 * that the user has named, after all links are resolved. */
#ifndef CHRONOS_MODEL_FILES_COMMAND_FILE_H
#define CHRONOS_MODEL_FILES_COMMAND_FILE_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum {
    COMMAND_FILE_BYTES_MAX = 131071, /* the limit of `command` */
    COMMAND_FILES_BYTES_MAX = 64 << 20,
};

struct command_files {
    const char *job_file;  /* paths are relative to its directory; "-" is standard input */
    const char *directory; /* that the user has named; NULL: the user has named the job file */
    size_t total_size;     /* of all files that were read */
};

/* Reads a text file that the job file names, such as a file of holidays. It must be shorter than out->limit. */
must_use enum status command_files_read(struct command_files *files, const char *name, struct buffer *out,
                                        struct error *err);

/* Replaces `command_file` by `command`, if the job has that key. The job stays unchanged after an error. */
must_use enum status command_file_inline(struct command_files *files, cJSON *job, struct error *err);

#endif
