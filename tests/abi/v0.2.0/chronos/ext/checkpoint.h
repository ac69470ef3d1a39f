/* An extension of storage plugins: copies of an open store. */
#ifndef CHRONOS_EXT_CHECKPOINT_H
#define CHRONOS_EXT_CHECKPOINT_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

#define CHRONOS_CHECKPOINT "chronos.storage.checkpoint/1"
struct chronos_checkpoint {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [readers] Role LOG: [writer], when no transaction is open. One call at a time. Copies the store as of its last
     * commit to `dir`, an empty directory, while other transactions go on. OK: the copy is durable, and open() accepts
     * it. After an error the host deletes what is in `dir`; the store is unharmed. BUSY: try later. */
    int32_t (*copy)(void *self, const char *dir, struct chronos_error *err);
};

#ifdef __cplusplus
}
#endif

#endif
