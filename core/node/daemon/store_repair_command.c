#include "node/daemon/store_repair_command.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "node/daemon/daemon.h"
#include "node/daemon/plugins.h"
#include "node/daemon/store_convert_command.h"
#include "replication/cluster/store_repair.h"

static void print_damage(void *arg, const char *problem)
{
    (void)arg;
    (void)printf("%-10s%s\n", "damaged", problem);
}

static void print_time(const char *before, int64_t ms)
{
    char text[TIME_TEXT_SIZE];
    time_format(ms, text);
    if (ms != 0)
        (void)printf("%s%s", before, text);
}

static void print_saved(const struct store_repaired *r)
{
    (void)printf("%-10s", "source");
    if (r->source[0] != '\0')
        (void)printf("%s (entry %" PRIu64 ")%s", r->source, r->source_index,
                     r->index > r->source_index ? ", then " : "");
    if (r->index > r->source_index)
        (void)printf("the log from entry %" PRIu64, r->source_index + 1);
    (void)printf("\n%-10severything up to entry %" PRIu64, "saved", r->index);
    print_time(" of ", r->stamp_ms);
    (void)printf("; jobs: %" PRIu64 "\n", r->jobs);
}

static void print_lost_entries(const struct store_repaired *r)
{
    static const char *const kinds[TOPIC_COUNT] = {
        [TOPIC_JOBS] = "changes of jobs",
        [TOPIC_SETTINGS] = "changes of variables, tokens, notifiers and the like",
        [TOPIC_RUN_STARTS] = "due times, triggers and starts of runs",
        [TOPIC_RUN_REPORTS] = "reports, pings and cancels of runs",
        [TOPIC_INTERNAL] = "internal",
    };
    uint64_t unread = r->lost_until - r->index;
    (void)printf("%-10sentries %" PRIu64 " to %" PRIu64, "lost", r->index + 1, r->lost_until);
    print_time(", after ", r->stamp_ms);
    print_time(", at least until ", r->lost_until_ms);
    (void)printf("\n");
    for (int kind = 0; kind < TOPIC_COUNT; unread -= r->lost[kind++])
        if (r->lost[kind] > 0)
            (void)printf("%-10s%" PRIu64 " %s\n", "", r->lost[kind], kinds[kind]);
    if (unread > 0)
        (void)printf("%-10s%" PRIu64 " unreadable\n", "", unread);
}

static void print_lost(const struct store_repaired *r)
{
    if (r->lost_until > r->index)
        print_lost_entries(r);
    if (!r->is_end_known)
        (void)printf("%-10sany entries after %" PRIu64 ": the end of the log is damaged or missing\n", "lost",
                     r->lost_until);
    else if (r->lost_until == r->index)
        (void)printf("%-10snothing%s\n", "lost", r->members > 1 ? " of what this node had" : "");
}

static void print_next(const struct config *config, const char *to, const struct store_repaired *r)
{
    if (r->members > 1)
        (void)printf(
            "\nThis node is one of %" PRIu32 ". If a majority of them works, replace this node instead: they have "
            "everything\n(docs/operation/cluster.md#replace-a-lost-machine).\nOtherwise stop all nodes before you continue.\n",
            r->members);
    (void)printf(r->is_restored ? "\n%s begins a new cluster, as a restore does: no due time before now runs.\n"
                                : "\nWith %s the node continues as after a restart.\n",
                 to);
    (void)printf("Move all files out of %s, move those of %s there, and start the node.\n", config->cluster.data_dir,
                 to);
    if (daemon_log_dir(config) != NULL)
        (void)printf("Before the start, also move all files out of %s, and move the new folder log there.\n",
                     daemon_log_dir(config));
}

static enum status repair(const struct config *config, const struct plugins *plugins, const char *to, bool as_restore,
                          struct store_repaired *ret, struct error *err)
{
    const struct store_repair_config repairing = {.from = {.data_dir = config->cluster.data_dir,
                                                           .log_dir = daemon_log_dir(config),
                                                           .backend = plugins->backend,
                                                           .backend_options = config->storage.options,
                                                           .clock = &clock_system},
                                                  .to = to,
                                                  .as_restore = as_restore,
                                                  .node_id = config->cluster.node_id};
    enum status status = store_owner_check(config, as_restore ? "repair --as-restore" : "repair", to, err);
    return status == STATUS_OK ? store_repair(&repairing, print_damage, NULL, ret, err) : status;
}

int store_repair_directory(const struct config *config, const char *to, bool as_restore, config_report report)
{
    struct plugins plugins;
    struct store_repaired repaired;
    struct error err;
    int told = 0;
    if (!plugins_load_for_command(config, report, &plugins))
        return EXIT_FAILURE;
    enum status status = repair(config, &plugins, to, as_restore, &repaired, &err);
    if (status == STATUS_OK) {
        print_saved(&repaired);
        print_lost(&repaired);
        print_next(config, to, &repaired);
    } else {
        report(&told, err.message);
    }
    plugins_unload(&plugins);
    if (status != STATUS_OK)
        return EXIT_FAILURE;

    const bool has_loss = repaired.lost_until > repaired.index || !repaired.is_end_known;
    return has_loss && !as_restore ? EXIT_REPAIRED_WITH_LOSS : EXIT_SUCCESS;
}
