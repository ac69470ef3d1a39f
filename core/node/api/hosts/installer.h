/* GET /host-installer: the shell command that installs an agent from the nodes. Loop thread. */
#ifndef CHRONOS_NODE_API_HOSTS_INSTALLER_H
#define CHRONOS_NODE_API_HOSTS_INSTALLER_H

#include "node/api/request/context.h"

enum { INSTALLER_MARK = 254 }; /* the first byte of such a passed request */

/* Tells another member what this node serves. */
void installer_serve(struct api *api, uint64_t node, uint64_t id);

#endif
