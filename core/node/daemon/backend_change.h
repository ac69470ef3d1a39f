/* A change of storage.backend. The node converts its data at the start, as `chronos store convert` does, and
 * `chronos config validate` says beforehand whether it can. All functions block. */
#ifndef CHRONOS_NODE_DAEMON_BACKEND_CHANGE_H
#define CHRONOS_NODE_DAEMON_BACKEND_CHANGE_H

#include "node/daemon/plugins.h"
#include "node/daemon/starting.h"

/* Changes nothing, so the node may be running. `note` gets a sentence if the next start converts the data, or if the
 * caller cannot read it. An error says why the start would fail. */
must_use enum status backend_change_check(const struct config *config, config_report note, void *arg,
                                          struct error *err);

/* Converts the data if it is of another backend than `plugins->backend`. Call it before the stores are opened. */
must_use enum status backend_change_run(const struct config *config, struct plugins *plugins, struct starting *starting,
                                        struct error *err);

/* Logs where the data from before the last conversion is, and how to delete it. Silent once it is deleted. */
void backend_change_log_old(const struct config *config);

#endif
