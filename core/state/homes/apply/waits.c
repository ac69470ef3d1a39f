/* NODE_ABSENCE and AWAIT_NODE (state/homes/failover.h). */
#include <stdio.h>
#include <string.h>

#include "state/homes/apply/homes_internal.h"
#include "state/homes/failover.h"

enum status apply_node_absence(struct apply *a)
{
    char name[NODE_TEXT_SIZE];
    take_string(&a->body, name, sizeof name);
    const uint64_t session = take_u64(&a->body);
    const int64_t absent_ms = take_i64(&a->body);
    const int64_t setting_ms = take_i64(&a->body);
    if (!reader_done(&a->body) || name[0] == '\0')
        return apply_malformed(a);

    struct node_row node;
    const enum status status = apply_get(a, KEY(&nodes_table, name), &node);
    TRY(or_absent(status));
    if (status == STATUS_NOT_FOUND || node.session != session)
        return apply_refuse(a, STATUS_STALE);

    node.absent_ms = absent_ms > 0 ? absent_ms : 0;
    node.failover_after = (struct failover_after){.is_set = setting_ms >= 0, .ms = setting_ms};
    TRY(apply_put(a, KEY(&nodes_table, name), &node));
    return apply_add_change(a, CHANGE_NODE, 0, apply_written(a)) != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

static enum status await_node(struct apply *a, const struct awaited_node *item)
{
    struct open_run run;
    const enum status status = load_open(a, &item->execution, &run);
    TRY(or_absent(status));
    if (status == STATUS_NOT_FOUND || run.phase == PHASE_ASSIGNED || run.phase == PHASE_RUNNING) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }

    char pair[2 * NODE_TEXT_SIZE];
    const int size =
        snprintf(pair, sizeof pair, "%s%c%s", item->node, '\0', item->is_drained ? ABSENT_DRAINED : ABSENT_DOWN);
    run.extras.wait.node = item->node[0] != '\0' ? (struct bytes){pair, (size_t)size + 1} : NO_BYTES;
    run.extras.wait.until_ms = item->until_ms;
    return save_open(a, &run);
}

enum status apply_await_node(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        char node[NODE_TEXT_SIZE];
        struct awaited_node item = {.execution = take_id(&a->body), .node = node};
        take_string(&a->body, node, sizeof node);
        item.is_drained = take_u8(&a->body) != 0;
        item.until_ms = take_i64(&a->body);
        if (!a->body.failed)
            TRY(await_node(a, &item));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
