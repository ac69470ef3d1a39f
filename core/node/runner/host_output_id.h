/* The id under which a node keeps the output of a host: for runner_output and cluster_ask_output. Any thread. */
#ifndef CHRONOS_NODE_RUNNER_HOST_OUTPUT_ID_H
#define CHRONOS_NODE_RUNNER_HOST_OUTPUT_ID_H

#include <stdlib.h>

#include <openssl/evp.h>

#include "lib/base/codec.h"
#include "lib/base/id.h"

/* Returns the id for this host in that run. It is on disk, and keeps the time of the run's id. */
static inline struct id host_output_id(const struct id *run, uint32_t host)
{
    enum { TIME_SIZE = 6 };
    uint8_t both[sizeof *run + sizeof host], digest[EVP_MAX_MD_SIZE];
    memcpy(both, run, sizeof *run);
    store_le32(both + sizeof *run, host);
    if (EVP_Digest(both, sizeof both, digest, NULL, EVP_sha256(), NULL) != 1)
        abort(); /* A wrong id would show the output of another host. */

    struct id id = *run;
    memcpy(id.bytes + TIME_SIZE, digest, sizeof id - TIME_SIZE);
    return id;
}

#endif
