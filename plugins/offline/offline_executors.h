/* The bundled executors without a node, for chronosctl validate. */
#ifndef PLUGINS_OFFLINE_EXECUTORS_H
#define PLUGINS_OFFLINE_EXECUTORS_H

#include <chronos/plugin.h>

/* Each has its description and `ops->validate`, which needs no instance. That leaves out what depends on the node, such
 * as its users. The list ends with an `id` of NULL. */
extern const struct chronos_component offline_executors[];

#endif
