/* Counters and event listeners, which follow the changes of the state. Loop thread. */
#ifndef CHRONOS_NODE_API_MONITORING_MONITORING_H
#define CHRONOS_NODE_API_MONITORING_MONITORING_H

#include "node/api/request/context.h"

must_use bool monitoring_open(struct api *api); /* false: no memory */
void monitoring_close(struct api *api);
void monitoring_free(struct api *api);
/* Call it for each batch, after the indexes have followed it. */
void monitoring_changes(struct api *api, const struct state_changes *changes);
void monitoring_reloaded(struct api *api); /* the whole state was replaced */
/* Ends the event streams whose token has ended, or has another role or scope. */
void monitoring_check_callers(struct api *api);

#endif
