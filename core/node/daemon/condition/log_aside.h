/* Writes log lines from a thread of their own, for a caller that must not wait if the log is on a disk that hangs. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_LOG_ASIDE_H
#define CHRONOS_NODE_DAEMON_CONDITION_LOG_ASIDE_H

#include "lib/base/logging.h"

/* `event` is a string literal. `reason` is copied; "": none. Without memory the line is dropped. Any thread. */
void log_aside(enum log_level level, const char *event, const char *reason);

#endif
