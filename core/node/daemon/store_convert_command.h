/* `chronos store convert`: moves the data of a stopped node to another storage backend. */
#ifndef CHRONOS_NODE_DAEMON_STORE_CONVERT_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_CONVERT_COMMAND_H

#include "node/config/config.h"
#include "replication/cluster/store_convert.h"

/* `config` names the directory and its present backend; `to` is the id of the other one. Prints what it did, and
 * errors to standard error. False: nothing has changed. */
bool store_convert_directory(const struct config *config, const char *to, config_report report);
/* Describes the conversion of this node's data, with the options that `config` has for the two backends. */
struct store_convert_config store_convert_describe(const struct config *config, const struct plugin_component *from,
                                                   const struct plugin_component *to);
/* INVALID: the data directory belongs to another user, whose node could not open the files that `command` makes. The
 * error has the whole command line for that user; `to` is the value of --to. */
must_use enum status store_owner_check(const struct config *config, const char *command, const char *to,
                                       struct error *err);

#endif
