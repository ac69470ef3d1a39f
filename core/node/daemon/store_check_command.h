/* `chronos store check`: prints its result and returns whether everything is correct. */
#ifndef CHRONOS_NODE_DAEMON_STORE_CHECK_COMMAND_H
#define CHRONOS_NODE_DAEMON_STORE_CHECK_COMMAND_H

#include "lib/base/data_dir.h"
#include "node/config/config.h"

enum { STORE_CHECK_BACKEND_SIZE = DATA_DIR_BACKEND_SIZE };

/* Finds out whether `path` is a data directory, then with its backend, or a file. */
must_use enum status store_check_look(const char *path, bool *ret_is_directory,
                                      char ret_backend[STORE_CHECK_BACKEND_SIZE], struct error *err);
/* Both print the findings to stdout and each problem to stderr. False: there are problems, or it could not be read. */
bool store_check_snapshot(const char *path);
bool store_check_directory(const struct config *config, config_report report);

#endif
