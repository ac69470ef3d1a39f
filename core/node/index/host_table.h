/* What the loop needs of all hosts, for counts and warnings. Lists read the state instead. Loop thread, unless noted.
 */
#ifndef CHRONOS_NODE_INDEX_HOST_TABLE_H
#define CHRONOS_NODE_INDEX_HOST_TABLE_H

#include "lib/base/map.h"
#include "lib/base/scope.h"
#include "state/hosts/read.h"

/* The status that users see. These three work on any thread. */
enum host_state {
    HOST_STATE_UP,
    HOST_STATE_LOST,
    HOST_STATE_DRAINING,
    HOST_STATE_PAUSED,
    HOST_STATE_AWAY,
    HOST_STATE_COUNT
};
extern const char *const host_state_names[HOST_STATE_COUNT + 1]; /* NULL-terminated */
enum host_state host_state_of(const struct host_row *host);
bool scope_sees_host(const struct scope *scope, struct bytes host_scopes);

struct host_entry {
    uint32_t serial;
    enum host_state state;
    bool is_draining, is_absent;
    bool exposes_data;      /* as in struct host_facts */
    uint32_t feature_level; /* of its agent */
    int64_t since_ms;
    uint64_t change; /* number of its newest change */
    const char *name, *token;
    struct bytes tags, scopes, executors, users, units; /* texts */
};
struct host_table {
    struct map entries; /* by serial */
    uint64_t changes;
};

struct host_counts {
    uint32_t all, of[HOST_STATE_COUNT];
    uint64_t signature; /* differs after a change of one of these hosts */
};
/* Of the hosts that the scope sees. */
void host_table_count(const struct host_table *table, const struct scope *scope, struct host_counts *ret);
/* Writes the members "all", "up" and so on into an open object. Any thread. */
void host_counts_write(const struct host_counts *counts, struct json_writer *w);

#endif
