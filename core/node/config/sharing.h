/* The settings that belong to the cluster (docs/reference/configuration.md, "Settings of the cluster"). Pure functions.
 *
 * Each node publishes a statement, a JSON object with these members, each of which maps keys to texts:
 *
 *   file      what its file sets
 *   local     what its environment or command line sets
 *   kept      what the file of an earlier machine with its name had set
 *   ignored   what its file set when it joined, and the cluster does not use; the node inherits these keys
 *   upgraded  `file` at the upgrade to level 6, if it shared jobs with other nodes then; their defaults must not change
 *   backup    "schedule" and "timezone" of its backups
 *   sign_in   who may sign in there, and with which rights
 *
 * `statements` maps the names of nodes to these. Their reader adds "is_member", and the cluster's own defaults. */
#ifndef CHRONOS_NODE_CONFIG_SHARING_H
#define CHRONOS_NODE_CONFIG_SHARING_H

#include "lib/base/json.h"
#include "node/config/config.h"

struct statement_facts {
    const cJSON *statements; /* with the last one under this node's name, if there is one */
    const char *machine;     /* differs for each data directory and restore */
    uint32_t member_count;
    bool was_upgraded;
    bool is_established; /* the cluster had jobs before this process, so a new machine must not change their settings */
};
must_use enum status config_make_statement(const struct config *own, const struct statement_facts *facts, cJSON **ret,
                                           struct error *err);
/* Gives the key another default in this cluster. */
must_use enum status statements_set_default(cJSON *statements, const char *key, const char *value, struct error *err);
bool statement_is_former(const cJSON *statement); /* of a node that has left the cluster */
bool statement_has_settings(const cJSON *statement);
/* Whether the files of the members set all that this statement does. */
bool statement_is_redundant(const cJSON *statements, const cJSON *statement);
bool statement_had_backup(const cJSON *statement);
const cJSON *statements_find_backup(const cJSON *statements); /* "backup" of a member; NULL: none has one */

/* Makes what config_in_force returns. Free it with config_free. `has_all` false: only retention comes from other
 * nodes, for a node that cannot use their other values. */
must_use enum status config_merge_statements(const struct config *own, const cJSON *statements, bool has_all,
                                             struct config **ret, struct error *err);
bool config_shares_same(const struct config *a, const struct config *b);
bool config_inherits(const struct config *own, const char *key); /* it belongs to the cluster, and `own` omits it */

/* Writes an array with each setting of this node, its class and its source. */
must_use enum status config_write_settings(const struct config *own, const cJSON *statements, struct json_writer *w,
                                           struct error *err);

/* `former`: a node that has left and takes part in the difference; NULL: none. */
typedef void (*config_difference)(void *arg, const char *key, const char *values, const char *former);
must_use enum status config_find_differences(const cJSON *statements, config_difference report, void *arg,
                                             struct error *err);

#endif
