/* Founds a cluster, or replays the log, at the start of a node. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

/* Founds a cluster whose only member is this node. The configuration is the first entry of the log, so that a replay
 * knows the members at every index. */
enum status boot_found(const struct consensus_config *config, struct error *err)
{
    struct log *log = config->log;
    struct log_hard_state hard = *log_hard(log);
    struct raft_conf conf = {.count = 1, .members[0] = {.id = hard.node, .role = RAFT_VOTER}};
    struct raft_member *self = &conf.members[0];
    struct buffer encoded;
    /* The configuration's check has limited the lengths. */
    (void)snprintf(self->name, sizeof self->name, "%s", config->node_id);
    (void)snprintf(self->address, sizeof self->address, "%s", config->address != NULL ? config->address : "");
    buffer_init(&encoded, sizeof conf);
    raft_conf_encode(&conf, &encoded);
    hard.term = 1;
    random_bytes_secure(&hard.cluster_id, sizeof hard.cluster_id);
    struct log_entry entry = {.index = 1, .term = hard.term, .type = LOG_ENTRY_CONF, .data = buffer_bytes(&encoded)};
    enum status status = encoded.failed == STATUS_OK ? log_settle(log, &hard, &entry, err)
                                                     : error_set(err, encoded.failed, "out of memory");
    buffer_deinit(&encoded);
    if (status != STATUS_OK)
        return error_wrap(err, "found the cluster");
    LOG_INFO("founded a cluster of one");
    return STATUS_OK;
}

/* Write term and vote again before relying on them: what was read may only have been in the page cache. */
static enum status settle_log(struct consensus *consensus, struct error *err)
{
    const struct consensus_config *config = &consensus->config;
    struct log *log = config->log;
    bool is_blank = log_last(log)->index == 0 && id_is_zero(&log_hard(log)->cluster_id);
    if (is_blank && !config->has_others)
        return boot_found(config, err);
    consensus->founds = is_blank && config->bootstrap; /* consensus_found does it, after waiting for other nodes */
    enum status status = log_settle(log, log_hard(log), NULL, err);
    return status == STATUS_OK ? status : error_wrap(err, "write the hard state");
}

/* The node's name identifies its open runs. Under another name, they would never end. */
static enum status check_name(const struct consensus_config *config, const struct raft_member *self, struct error *err)
{
    if (self == NULL || strcmp(self->name, config->node_id) == 0)
        return STATUS_OK;
    bool may_join =
        config
            ->has_others; /* the package's service founds a cluster of one at installation, perhaps with another name */
    return error_set(
        err, STATUS_INVALID,
        "cluster.node_id is \"%s\", but %s belongs to the node \"%s\": a node keeps its name, so set "
        "cluster.node_id to \"%s\"%s",
        config->node_id, config->dirs->data.path, self->name, self->name,
        may_join
            ? "; a node that was just installed, and is to join others, has nothing to keep: empty the directory instead"
            : "");
}

static bool is_only(const struct raft_conf *conf, uint64_t id)
{
    return conf->count == 1 && raft_conf_is_voter(conf, id);
}

/* If no entry names another member since the newest that is known to be committed, the whole log is committed and can
 * be replayed to its end. A state that was rebuilt can be much older. */
static enum status look_at_members(struct consensus *consensus, struct error *err)
{
    const struct consensus_config *config = &consensus->config;
    uint64_t self = log_hard(config->log)->node;
    const uint64_t applied = state_applied(applier_state(config->applier)).index,
                   committed = log_committed(config->log);
    struct raft_boot boot;
    enum status status = log_boot(config->log, committed > applied ? committed : applied, &boot, err);
    if (status != STATUS_OK)
        return status;
    struct raft_conf conf = boot.conf;
    bool has_others = conf.count > 0 && !is_only(&conf, self); /* count 0: before the first entry */
    for (uint32_t i = 0; i < boot.conf_entry_count; i++) {
        status = raft_conf_decode((struct bytes){boot.conf_entries[i].data, boot.conf_entries[i].size}, &conf);
        assert(status == STATUS_OK); /* the log has verified the configuration */
        has_others |= !is_only(&conf, self);
    }
    consensus->is_alone = conf.count > 0 && !has_others;
    if (has_others && !config->has_others)
        return error_set(
            err, STATUS_INVALID,
            "%s belongs to a cluster of several nodes, but cluster.raft.address is missing: set it, so that they "
            "can reach this node",
            config->dirs->data.path);
    return check_name(config, raft_conf_find(&conf, self), err);
}

enum status boot_replay(struct consensus *consensus, struct error *err)
{
    struct log *log = consensus->config.log;
    enum status status = look_at_members(consensus, err);
    if (status != STATUS_OK)
        return status;
    /* The other members know what else is committed. */
    uint64_t until = consensus->is_alone ? log_last(log)->index : log_committed(log);
    return applier_replay(consensus->config.applier, log, until, err);
}

enum status boot_settle(struct consensus *consensus, struct error *err)
{
    enum status status = settle_log(consensus, err);
    return status == STATUS_OK ? boot_replay(consensus, err) : status;
}
