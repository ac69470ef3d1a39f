/* Opens and closes what holds the waiting requests: operations, scans and checks. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_PENDING_H
#define CHRONOS_NODE_API_REQUEST_PENDING_H

#include "node/api/request/context.h"

must_use bool pending_open(struct api *api); /* false: no memory */
void pending_close(struct api *api);
/* Discards the operations that still wait. Call it before anything is freed that they use. */
void pending_discard(struct api *api);
void pending_free(struct api *api);

#endif
