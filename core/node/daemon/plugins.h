/* Finds and loads the plugins that the configuration needs. */
#ifndef CHRONOS_NODE_DAEMON_PLUGINS_H
#define CHRONOS_NODE_DAEMON_PLUGINS_H

#include "exec/isolation/isolated.h"
#include "lib/base/limits.h"
#include "lib/plugin/registry.h"
#include "node/config/config.h"

enum { EXECUTORS_MAX = 32, ISOLATED_MAX = CONFIG_LIST_MAX + EXECUTORS_MAX };

enum { BROKEN_PLUGINS_MAX = 16, BROKEN_NAME_SIZE = 96, VALIDATION_SIZE = 256 };

/* A third-party executor without which the node has started. */
struct broken_plugin {
    char name[BROKEN_NAME_SIZE];    /* of its file, without the directory */
    char cause[ERROR_MESSAGE_SIZE]; /* with the path */
};

struct plugins {
    struct plugin_registry *registry;
    const struct plugin_component *backend;
    const struct plugin_component *executors[EXECUTORS_MAX];
    const cJSON *executor_options[EXECUTORS_MAX]; /* borrowed from the configuration */
    uint32_t executor_count;
    struct isolated_file *isolated[ISOLATED_MAX]; /* own the components of isolated plugins */
    uint32_t isolated_count;
    struct plugin_registry *hidden; /* has the shell executor if only programs need it; otherwise NULL */
    struct broken_plugin broken[BROKEN_PLUGINS_MAX]; /* only the log names further ones */
    uint32_t broken_count;
    struct plugin_files *files;       /* of third parties; NULL: there are none */
    char validation[VALIDATION_SIZE]; /* the command that shows the faults of plugins; "": none fits */
    uint64_t failed_entries;          /* a bit for each entry of plugins.load */
};

/* Loads plugins.load, then storage_<backend>.so, then executor_<id>.so for each member of `executors` that no loaded
 * plugin provides. Executors that are not part of Chronos run in processes of their own, unless plugins.load says
 * otherwise. A third-party file is mapped only after a separate process has loaded it safely. Checks the options
 * against the schemas. Reports every problem, with file, line and key if known. Returns the code of the first one, with
 * its text in *err. An error without a report means out of memory.
 *
 * A fault in a third-party executor is no such problem: the executor is left out, and goes to the log and `broken`. */
must_use enum status plugins_load(const struct config *config, config_report report, void *arg, struct plugins *ret,
                                  struct error *err);
/* Loads the same plugins, and unloads them. Here, each fault is a problem. */
must_use enum status plugins_validate(const struct config *config, config_report report, void *arg, struct error *err);
/* The same for a command on the data of a stopped node. False: `report` has got the reason, with a counter as `arg`. */
must_use bool plugins_load_for_command(const struct config *config, config_report report, struct plugins *ret);
/* Loads a second storage backend for a conversion, and checks its options. */
must_use enum status plugins_add_backend(const struct config *config, struct plugins *plugins, const char *id,
                                         const struct plugin_component **ret, struct error *err);
/* For a file of plugins.load. Returns advice if the configuration looks like that of the packaged service, and the
 * sandbox of that service hides the file by default. Otherwise NULL. */
const char *plugins_explain_hidden(const struct config *config, const char *path);
void plugins_unload(struct plugins *plugins);

#endif
