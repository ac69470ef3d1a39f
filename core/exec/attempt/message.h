/* The content of a notification, as executors get it: `context` of struct chronos_run. */
#ifndef CHRONOS_EXEC_ATTEMPT_MESSAGE_H
#define CHRONOS_EXEC_ATTEMPT_MESSAGE_H

#include <chronos/abi.h>

#include "lib/base/buffer.h"
#include "lib/base/json.h"

struct attempt;

struct run_message {
    struct chronos_kv *items; /* they point to memory of the other members */
    uint64_t count;
    cJSON *tree;
    struct buffer subject, text, json;
};

/* Empty for a run that is not a notification. An error: the context in the state is invalid, or no memory. */
must_use enum status run_message_init(struct run_message *message, const struct attempt *attempt,
                                      struct bytes public_url, struct error *err);
void run_message_deinit(struct run_message *message); /* accepts a zeroed one */

#endif
