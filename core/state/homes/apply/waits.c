/* NODE_ABSENCE and AWAIT_NODE, and which steps do not wait (state/homes/failover.h). */
#include <stdio.h>

#include "state/homes/apply/homes_internal.h"
#include "state/homes/failover.h"
#include "state/rounds/rows.h"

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

/* A run that has had an attempt keeps the reason for its next one. */
static enum reason reason_of_wait(const struct open_run *run, const struct awaited_node *item)
{
    if (run->phase != PHASE_READY || run->attempt > 0)
        return run->reason;
    if (item->node[0] != '\0')
        return run->reason == REASON_NO_NODE ? REASON_NO_NODE : REASON_NODE_ABSENT;
    return reason_parse(item->why);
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
    const int size = snprintf(pair, sizeof pair, "%s%c%s", item->node, '\0', item->why);
    const bool waits = item->node[0] != '\0';
    run.extras.wait.node = waits ? (struct bytes){pair, (size_t)size + 1} : NO_BYTES;
    run.extras.wait.until_ms = item->until_ms;

    const bool is_new_work = run.attempt == 0 && trigger_is_automatic(run.trigger);
    if (waits && is_new_work)
        run.extras.wait.takes_turns = 1;
    run.reason = reason_of_wait(&run, item);
    return save_open(a, &run);
}

enum status apply_await_node(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        char node[NODE_TEXT_SIZE], why[NODE_TEXT_SIZE];
        struct awaited_node item = {.execution = take_id(&a->body), .node = node, .why = why};
        take_string(&a->body, node, sizeof node);
        take_string(&a->body, why, sizeof why);
        item.until_ms = take_i64(&a->body);
        if (!a->body.failed)
            TRY(await_node(a, &item));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- steps below frequent jobs --- */

struct ancestry {
    const struct id *round;
    int budget; /* A job beyond it counts as rare. */
};

static enum status starts_frequently(struct apply *a, struct ancestry *search, const struct job_spec *spec, bool *ret);

/* The parent's step in this round usually has the answer, so the cost of a step does not grow with its depth. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static enum status parent_is_frequent(struct apply *a, struct ancestry *search, uint64_t parent, bool *ret)
{
    struct step_row step;
    TRY(apply_get_or_zeros(a, KEY(&steps_table, search->round, parent), &step));
    *ret = step.frequency == FREQUENCY_HIGH;
    if (step.frequency != FREQUENCY_UNKNOWN)
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, parent, &spec));
    return starts_frequently(a, search, &spec, ret);
}

/* A join is as rare as its rarest parent, unless any parent starts it. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static enum status starts_frequently(struct apply *a, struct ancestry *search, const struct job_spec *spec, bool *ret)
{
    *ret = job_is_frequent(spec);
    if (*ret || spec->rules.depends_count == 0)
        return STATUS_OK;

    const bool needs_one = spec->rules.depends_any != 0;
    struct rows parents = apply_rows(a, KEY(&parents_table, spec->serial));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&parents)) {
        *ret = false;
        if (--search->budget < 0)
            break;
        status = parent_is_frequent(a, search, key_number(&parents.key, 1), ret);
        if (*ret == needs_one)
            break;
    }
    return rows_end(&parents, status);
}

enum status step_note_frequency(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    enum { JOBS_READ_MAX = 32 };
    const bool is_command_step = spec->rules.depends_count > 0 && job_waits_for_machine(spec);
    if (!is_command_step || !has_rule(a, RULE_FAILOVER))
        return STATUS_OK;

    struct ancestry search = {.round = run_round(run), .budget = JOBS_READ_MAX};
    bool is_frequent = false;
    TRY(or_absent(starts_frequently(a, &search, spec, &is_frequent)));
    run->extras.wait.frequency = is_frequent ? FREQUENCY_HIGH : FREQUENCY_LOW;
    return STATUS_OK;
}
