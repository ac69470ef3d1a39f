/* `chronos store convert`: moves the data of a stopped node to another storage backend. */
#ifndef CHRONOS_NODE_DAEMON_STORE_CONVERT_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_CONVERT_COMMAND_H

#include "node/config/config.h"

/* `config` names the directory and its present backend; `to` is the id of the other one. Prints what it did, and
 * errors to standard error. False: nothing has changed. */
bool store_convert_directory(const struct config *config, const char *to, config_report report);
/* INVALID: the directory belongs to another user, whose node could not open the files that `command` makes. */
must_use enum status store_owner_check(const char *data_dir, const char *command, struct error *err);

#endif
