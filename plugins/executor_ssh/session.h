/* Logs in, starts the wrapper, and follows the protocol of README.md until the result is known. */
#ifndef EXECUTOR_SSH_SESSION_H
#define EXECUTOR_SSH_SESSION_H

#include <cjson/cJSON.h>

#include "client.h"

enum session_outcome {
    SESSION_EXITED,  /* the command has ended; of a check: it could start */
    SESSION_FAILED,  /* it has not started */
    SESSION_REFUSED, /* likewise, and no retry can help */
    SESSION_LOST,
    SESSION_UNCONFIRMED, /* it was to be stopped, and may still run */
};

struct session_request {
    struct target target;
    const cJSON *options;
    bool is_check;    /* ends after the login */
    int64_t grace_ms; /* from SIGTERM until this program is killed */
};

struct session_result {
    enum session_outcome outcome;
    int exit_code;
    bool has_open_line; /* the output does not end with a line break */
    struct error error; /* of a check that has succeeded: a remark, or "" */
};

/* Copies the command's output to the standard output. SIGTERM, which must be blocked, stops the command. */
struct session_result session_run(const struct session_request *request);

#endif
