#include "node/index/host_table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "node/index/indexes.h"
#include "state/hosts/match.h"
#include "state/tables.h"

const char *const host_state_names[HOST_STATE_COUNT + 1] = {"up", "lost", "draining", "paused", "away", NULL};

enum host_state host_state_of(const struct host_row *host)
{
    return !host->is_up            ? HOST_STATE_LOST
           : host->is_draining     ? HOST_STATE_DRAINING
           : host->facts.is_paused ? HOST_STATE_PAUSED
           : host->is_away         ? HOST_STATE_AWAY
                                   : HOST_STATE_UP;
}

bool scope_sees_host(const struct scope *scope, struct bytes host_scopes)
{
    return scope_is_all(scope) || host_serves_scope(host_scopes, (struct bytes){scope->tags, scope->tags_size});
}

void host_table_count(const struct host_table *table, const struct scope *scope, struct host_counts *ret)
{
    const struct host_entry *host;
    *ret = (struct host_counts){.all = 0};
    for (uint32_t cursor = 0; (host = map_next(&table->entries, &cursor)) != NULL;) {
        if (!scope_sees_host(scope, host->scopes))
            continue;
        ret->all++;
        ret->of[host->state]++;
        ret->signature += host->change * host->change;
    }
}

void host_counts_write(const struct host_counts *counts, struct json_writer *w)
{
    json_member_int(w, "all", counts->all);
    for (int i = 0; i < HOST_STATE_COUNT; i++)
        json_member_int(w, host_state_names[i], counts->of[i]);
}

/* --- following the state --- */

static struct bytes keep(char **at, struct bytes from)
{
    const struct bytes copy = {*at, from.size};
    if (from.size > 0)
        memcpy(*at, from.data, from.size);
    *at += from.size;
    return copy;
}

static void add_host(struct host_table *table, const struct host_row *host)
{
    const struct bytes name = {host->name, strlen(host->name) + 1}, token = {host->token, strlen(host->token) + 1};
    struct host_entry *entry = malloc(sizeof *entry + name.size + token.size + host->tags.size + host->scopes.size +
                                      host->facts.executors.size + host->facts.users.size + host->facts.units.size);
    if (entry != NULL) {
        char *at = (char *)(entry + 1);
        *entry = (struct host_entry){.serial = host->serial,
                                     .state = host_state_of(host),
                                     .is_draining = host->is_draining != 0,
                                     .is_absent = !host->is_up || host->is_away,
                                     .exposes_data = host->facts.exposes_data != 0,
                                     .feature_level = (uint32_t)host->facts.feature_level,
                                     .since_ms = host->since_ms,
                                     .change = ++table->changes};
        entry->name = keep(&at, name).data;
        entry->token = keep(&at, token).data;
        entry->tags = keep(&at, host->tags);
        entry->scopes = keep(&at, host->scopes);
        entry->executors = keep(&at, host->facts.executors);
        entry->users = keep(&at, host->facts.users);
        entry->units = keep(&at, host->facts.units);
        if (map_put(&table->entries, &entry->serial, sizeof entry->serial, entry, NULL) == STATUS_OK)
            return;
    }
    free(entry);
    LOG_ERROR("out of memory; counts of hosts miss this one", LOG_STRING("host", host->name));
}

static enum status add_hosts(struct host_table *table, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    for (struct host_row host; rows_next(&rows, &host);)
        add_host(table, &host);
    return rows_end(&rows, STATUS_OK);
}

static void hosts_free(struct indexes *indexes)
{
    void *entry;
    for (uint32_t cursor = 0; (entry = map_next(&indexes->hosts.entries, &cursor)) != NULL;)
        free(entry);
    map_deinit(&indexes->hosts.entries);
}

static bool hosts_open(struct indexes *indexes)
{
    struct state_view view = {.state = NULL};
    struct error err;
    map_init(&indexes->hosts.entries);
    indexes->hosts.changes++;
    if (state_view_begin(cluster_state(indexes->cluster), &view, &err) != STATUS_OK ||
        add_hosts(&indexes->hosts, &view, &err) != STATUS_OK)
        LOG_ERROR("counts of hosts are wrong until the next start", LOG_ERROR_FIELD(&err));
    state_view_end(&view);
    return true;
}

static void hosts_reload(struct indexes *indexes)
{
    hosts_free(indexes);
    (void)hosts_open(indexes); /* always true */
}

static void hosts_change(struct indexes *indexes, const struct state_change *change, struct turn_slice slice)
{
    struct host_row host;
    struct error ignored; /* apply has just encoded the row */
    (void)slice;
    if (change->kind != CHANGE_HOST)
        return;
    indexes->hosts.changes++;
    free(map_remove(&indexes->hosts.entries, &change->host, sizeof change->host));
    if (change->row.size > 0 &&
        row_decode_at(KEY(&hosts_table, change->host), change->row, &host, &ignored) == STATUS_OK)
        (void)add_host(&indexes->hosts, &host); /* always true */
}

const struct index_ops host_table_ops = {hosts_open, hosts_change, hosts_reload, NULL, hosts_free};
