/* The output that hosts are sending to this node; see runner_host_output_append. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_HOST_OUTPUTS_H
#define CHRONOS_NODE_RUNNER_HOST_OUTPUTS_H

#include "exec/attempt/capture.h"
#include "lib/base/map.h"
#include "node/runner/local_store.h"

enum { HOST_OUTPUTS_MAX = 32768 }; /* open, or waiting to be stored */

struct host_output;
struct host_outputs {
    struct map by_key;
    struct host_output *first;
    uint32_t count;
    struct capture_budget budget; /* their own, so that hosts cannot shorten the output of this node's runs */
};

void host_outputs_init(struct host_outputs *outputs);
void host_outputs_deinit(struct host_outputs *outputs);
/* An open output, with a reference; NULL: none. */
struct capture *host_outputs_find(struct host_outputs *outputs, const struct local_key *key);

#endif
