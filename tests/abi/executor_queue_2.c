/* The next version of executor_queue_1.c. */
#define VERSION 2
#include "executor_queue_1.c" /* NOLINT(bugprone-suspicious-include) */
