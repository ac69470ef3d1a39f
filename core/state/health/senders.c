#include "state/health/senders.h"

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/nodes/match.h"
#include "state/resources/team.h"
#include "state/state_internal.h"

static const struct member_field senders_fields[] = {
    INT(1, senders_row, destination),
    STRING(2, senders_row, working),
    STRING(3, senders_row, failing),
    INT(4, senders_row, informed_ms),
};

const struct row_table senders_table = {
    .name = "senders",
    .store = STATE_COPIES,
    .key = {KEY_KIND(196), KEY_U64},
    ROW_FIELDS(senders_row, senders_fields),
    .limit = {LIMIT_OWNER, "its notifier", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

enum status senders_read(struct state_view *view, uint64_t notifier, struct senders_row *ret, struct error *err)
{
    struct job_row job;
    TRY(row_get_or_zeros(view, KEY(&senders_table, notifier), ret, err));
    TRY(state_get_job_by_serial(view, notifier, &job, err));

    const struct bytes config = document_member(job.document, "config");
    const int64_t destination = (int64_t)(hash64(0, config.data, config.size) >> 1);
    if (ret->destination != destination)
        ret->working[0] = ret->failing[0] = '\0';
    ret->destination = destination;

    if (ret->informed_ms == 0)
        ret->informed_ms = job.created_ms;
    return STATUS_OK;
}

enum status permitted_nodes_find(struct state_view *view, const char *executor, const struct team *team,
                                 struct permitted_nodes *ret, struct error *err)
{
    static const struct job_spec without_placement;
    ret->count = ret->member_count = 0;

    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    while (ret->count < COMMAND_NODES_MAX && rows_next(&rows, &node)) {
        bool is_removed = false;
        const enum status status = state_was_removed(view, node.name, &is_removed, err);
        if (status)
            return rows_end(&rows, status);
        if (is_removed)
            continue;

        ret->member_count++;
        if (!node_is_selected(&node, &without_placement, team) || !node_has_executor(&node, executor))
            continue;

        struct permitted_node *item = &ret->items[ret->count++];
        memcpy(item->name, node.name, sizeof item->name);
        item->is_away = node.capacity == 0 || node.absent_ms != 0;
    }
    return rows_end(&rows, STATUS_OK);
}

enum status permitted_nodes_of(struct state_view *view, uint64_t notifier, struct permitted_nodes *ret,
                               struct error *err)
{
    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    TRY(teams_load(&teams, view, err));

    struct job_spec spec;
    struct job_row job;
    auto_json cJSON *document = NULL;
    TRY(state_get_spec(view, notifier, &spec, err));
    TRY(state_get_job(view, &spec.id, &job, err));
    TRY(document_parse_members(job.document, (const char *const[]){"tags", NULL}, &document, err));

    const struct team *team = teams_find(&teams, spec.name, json_get(document, "tags"));
    return permitted_nodes_find(view, spec.executor, team, ret, err);
}
