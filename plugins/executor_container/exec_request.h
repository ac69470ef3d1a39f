/* The requests that execute a command in a running container, and the script of the shell that supervises it. Pure.
 *
 * An engine cannot signal such a command, and lets it continue if its client leaves. So a shell in the container starts
 * it, and reads the run's connection as its input: a line means SIGTERM, and the end of the input means SIGKILL. The
 * kernel ends that input also if the node crashes. The shell's first line of output is its process id.
 *
 * A socket proxy passes no input, and cuts a silent connection. So over TCP, a second command sends the signals, and
 * the shell writes a zero byte to its standard error each second. */
#ifndef EXECUTOR_CONTAINER_EXEC_REQUEST_H
#define EXECUTOR_CONTAINER_EXEC_REQUEST_H

#include <stdbool.h>

#include <cjson/cJSON.h>

/* `direct` is the request that runs the command without a shell. The caller frees the results, which may have secrets.
 * NULL: out of memory. */

/* `variables` is the container's own list of NAME=VALUE, or NULL. */
char *exec_request_supervised(const char *direct, const cJSON *variables, bool has_heartbeat);
/* Sends SIGTERM or SIGKILL to the command that the shell with this process id supervises. */
char *exec_request_signal(const char *direct, long supervisor, bool kills);

#endif
