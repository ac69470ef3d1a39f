/* A local agent connects only through the socket of a node, so both are on one machine. Any thread. */
#ifndef CHRONOS_STATE_HOSTS_LOCAL_H
#define CHRONOS_STATE_HOSTS_LOCAL_H

#include "state/hosts/commands.h"
#include "state/state.h"

#define HOST_LOCAL_ADDRESS "local" /* in host_row.address */

const char *host_local_node(const struct host_row *host); /* NULL: it has no local agent */
/* The host whose place a local join takes: the absent local agent of the same name, unless that belongs to another node
 * of the cluster. So a reinstalled or replaced machine gets its jobs back without a token. 0: there is none. */
must_use enum status state_find_replaced_agent(struct state_view *view, const struct host_join *join, uint32_t level,
                                               int64_t *ret_serial, struct error *err);

#endif
