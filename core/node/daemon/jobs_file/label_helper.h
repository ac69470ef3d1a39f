/* Runs the program that turns the labels of containers into a file of jobs (model/jobs_file/labels.h), and starts it
 * again if it ends or hangs. The program ends when the node closes its socket. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_LABEL_HELPER_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_LABEL_HELPER_H

#include <sys/types.h>

#include "lib/base/file.h"
#include "model/jobs_file/content.h"

struct config;

/* Begins zeroed. Without label_helper_start, the other functions do nothing. */
struct label_helper {
    char *argument; /* JSON with `file`, `filter`, `zone` and perhaps `socket`; NULL: not used */
    char file[FILE_PATH_SIZE];
    pid_t pid; /* 0: none */
    int socket;
    bool is_killed; /* and not yet reaped */
    char message[ERROR_MESSAGE_SIZE];
    size_t message_size;           /* of the part that has arrived */
    struct error failure;          /* `code` OK: the last poll has succeeded. INVALID: it needs a person */
    uint64_t heard_ms, current_ms; /* the last message or start; the last time without a failure */
};

/* Starts the program, waits for its first poll, and sets `labels_file` of the settings. If the engine is silent, the
 * file of an earlier start is enough. Blocks. */
must_use enum status label_helper_start(struct label_helper *helper, const struct config *config,
                                        struct jobs_settings *settings, struct error *err);
void label_helper_step(struct label_helper *helper, uint64_t now_ms); /* does not block */
void label_helper_wake(const struct label_helper *helper);            /* makes it poll at once */
/* Returns why the file has been out of date for longer than a restart of the engine takes, or NULL. */
const char *label_helper_lasting_failure(const struct label_helper *helper, uint64_t now_ms);
void label_helper_deinit(struct label_helper *helper);

#endif
