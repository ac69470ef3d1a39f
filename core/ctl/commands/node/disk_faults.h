/* Reads the faults of disks from the cluster's status. They are no problems, because a node cannot store them. */
#ifndef CHRONOS_CTL_COMMANDS_NODE_DISK_FAULTS_H
#define CHRONOS_CTL_COMMANDS_NODE_DISK_FAULTS_H

#include "lib/base/json_get.h"

/* Whether a node's disk hangs or is too slow, or its data directory has vanished. */
bool status_has_disk_fault(const cJSON *cluster);

#endif
