/* The files that the config of a job names. They may be on a mount that hangs, and the dispatcher serves all runs of
 * its executor. So each access runs on a thread of its own. If that takes longer than a moment, the dispatcher puts the
 * attempt aside, and later prepares it again with the results so far. Dispatcher thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_CONFIG_FILES_H
#define CHRONOS_EXEC_ATTEMPT_CONFIG_FILES_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* The accesses of one attempt. Zeroed: none. */
struct config_files {
    struct file_access *first;   /* the newest */
    struct file_access *awaited; /* NULL: all have ended. Otherwise each further one fails with BUSY. */
    int64_t since_ms;            /* monotonic: the beginning of the first wait */
    bool has_logged_wait;
    const char *team_users; /* borrowed; see team_files.h. NULL: that rule does not apply. */
};

/* As the resolver of ${file:PATH}, and as plugin_check_file. */
must_use enum status config_files_read(struct config_files *files, const char *path, struct buffer *out,
                                       struct error *err);
must_use enum status config_files_check(void *files, const char *path, bool is_secret, struct error *err);

/* OK: the attempt can be prepared again. BUSY: it still waits, and err is unchanged. TIMEOUT: it has waited for
 * patience_ms. Logs a long wait once. */
must_use enum status config_files_poll(struct config_files *files, const char *job_name, int64_t patience_ms,
                                       struct error *err);
/* Returns the path that the newest access could not read, or NULL. *ret_errno 0: no system call has failed. */
const char *config_files_unread(const struct config_files *files, int *ret_errno);
/* Wipes what was read. A thread that hangs frees its access later. [any] */
void config_files_deinit(struct config_files *files);

#endif
