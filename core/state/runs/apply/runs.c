/* ASSIGN, CANCEL, CLOSE, NODE_UP: runs get a node, lose it, and end. */
#include <stdio.h>
#include <string.h>

#include "lib/base/messages/released.h"
#include "lib/base/time_order.h"
#include "state/calls/apply_internal.h"
#include "state/homes/apply/homes_internal.h"
#include "state/homes/failover.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/read.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/nodes/maintenance.h"
#include "state/nodes/replacement.h"
#include "state/notices/notices.h"
#include "state/notices/overlaps.h"
#include "state/ping/apply/ping_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/retention/apply_internal.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rounds/apply/holds.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/detach.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/binding.h"
#include "state/runs/leases.h"
#include "state/runs/recall.h"
#include "state/sets/apply/sets_internal.h"
#include "state/trends/apply_internal.h"
#include "state/trials/names.h"
#include "state/unusual/apply_internal.h"
#include "state/warnings/apply_internal.h"

/* --- ends of runs --- */

struct run_end plain_end(const struct apply *a, enum run_status status, enum reason reason)
{
    return (struct run_end){.status = status, .reason = reason, .completed_ms = a->wall_ms, .duration_ms = -1};
}

enum run_status run_last_outcome(const struct open_run *run)
{
    if (run->history_count == 0)
        return RUN_PENDING;
    const enum run_status outcome = run->history[run->history_count - 1].outcome;
    return outcome == RUN_FAILED || outcome == RUN_TIMEOUT ? outcome : RUN_LOST;
}

struct run_end cancelled_end(const struct apply *a, const struct open_run *run, enum reason reason)
{
    const struct run_result result = level_cancel(a->level, run_last_outcome(run), reason);
    return plain_end(a, result.status, result.reason);
}

/* Up to level 2, each run counts for the job. */
static void count_end(struct job_marks *marks, const struct open_run *run, enum run_status status)
{
    if (status == RUN_SKIPPED)
        return;
    if (run->scheduled_ms >= marks->last_run_ms || marks->last_status == RUN_PENDING) {
        marks->last_run_ms = run->scheduled_ms;
        marks->last_status = status;
    }
    if (status == RUN_SUCCESS) {
        marks->failures = 0;
        marks->flags &= (uint16_t)~MARKS_IS_UNTOLD;
    } else if (status != RUN_CANCELLED && marks->failures < UINT16_MAX) {
        marks->failures++;
    }
}

/* For the metrics of the job. */
static void note_times(const struct apply *a, struct job_marks *marks, const struct open_run *run,
                       const struct run_end *end)
{
    int64_t duration_ms = end->duration_ms >= 0 ? end->duration_ms : end->completed_ms - run->started_ms;
    if (end->status == RUN_SUCCESS && !has_rule(a, RULE_ROUNDS))
        marks->success_ms = later(marks->success_ms, end->completed_ms);
    if (run->started_ms != 0)
        marks->duration_ms = later(duration_ms, 1);
}

/* Moves the mark of @after, by the leader's clock: that of a node or host may be wrong. The wait for absent hosts after
 * the end of the last attempt does not count, so that the other hosts keep their interval. */
static enum status count_from_end(struct apply *a, const struct open_run *run, struct job_marks *marks)
{
    struct rollout_row row = {.last_work_ms = 0};
    const enum status status =
        run->extras.on_hosts == ON_ALL_HOSTS ? state_get_rollout(&a->view, &run->execution, &row, a->err) : STATUS_OK;
    const int64_t waited_until_ms = row.absent_until_ms < a->now_ms ? row.absent_until_ms : a->now_ms;
    const int64_t idle_ms = row.last_work_ms != 0 ? later(waited_until_ms - row.last_work_ms, 0) : 0;
    marks->mark_ms = later(marks->mark_ms, a->wall_ms - idle_ms);
    return or_absent(status);
}

static enum status leave_open(struct apply *a, const struct open_run *run, struct job_marks *marks)
{
    const bool asked = run->phase == PHASE_APPROVAL, waited = asked || run->phase == PHASE_WAITING;
    if (marks->active == 0 || (waited && marks->waiting == 0) || (asked && marks->asking == 0)) {
        (void)error_set(a->err, STATUS_CORRUPT, "the row counts fewer open runs than there are"); /* returned below */
        return key_wrap_error(KEY(&marks_table, run->serial), a->err);
    }
    marks->active--;
    marks->waiting -= waited;
    if (id_compare(&marks->waiting_run, &run->execution) == 0)
        marks->waiting_run = (struct id){{0}};
    enum status status = (marks->flags & MARKS_COUNTS_FROM_END) != 0 ? count_from_end(a, run, marks) : STATUS_OK;
    if (!status && asked)
        status = approval_end_wait(a, run, marks);
    return status ? status : delete_open(a, run);
}

static enum status put_execution(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    struct state *state = a->state;
    buffer_clear(&state->json);
    execution_json(run, end, &state->scratch, &state->json);
    if (state->json.failed)
        return apply_buffer_failed(a, &state->json, "an execution's text");
    struct execution_row execution = {
        .status = end->status,
        .trigger = run->trigger,
        .serial = run->serial,
        .previous = run->previous,
        .scheduled_ms = run->scheduled_ms,
        .completed_ms = end->completed_ms,
        .json = buffer_bytes(&state->json),
        .overrides = has_rule(a, RULE_TAGGED_ROWS) ? run->overrides : (struct bytes){NULL, 0},
        .link = run->extras.link,
        .round = run->extras.round,
        .params = run->extras.params,
        .triggered_by = run->extras.triggered_by,
        .only_hosts = run->extras.only_hosts,
        .is_narrowed = (run->extras.round_flags & STEP_IS_NARROWED) != 0,
        .lacks_values = run->extras.lacks_values != 0,
        .is_counted_skip = end->status == RUN_SKIPPED && has_rule(a, RULE_SKIPS_KEPT_APART),
        .shared = run->extras.shared,
        .hashes = end->hashes,
    };
    enum status status = apply_insert(a, KEY(&executions_table, &run->execution), &execution);
    state->work.executions_count++;
    state->work.executions_bytes += ID_SIZE + apply_written(a).size;
    if (!status && execution.is_counted_skip)
        status = history_count_run(a, run, HISTORY_SKIP, +1);
    return status || execution.shared.number == 0 ? status : round_count_sharing(a, run_round(run), +1);
}

static enum status put_failed(struct apply *a, const struct open_run *run, enum run_status status)
{
    if (!run_status_is_failure(status))
        return STATUS_OK;
    const enum status put =
        apply_insert(a, KEY(&failed_table, &run->execution), &(struct failed_row){status, run->serial});
    return put ? put : history_count_run(a, run, HISTORY_FAILURE, +1);
}

/* The opposite of put_execution and put_failed. The run gets its present place in the history. */
static enum status take_execution(struct apply *a, struct open_run *run, enum run_status *ret_status)
{
    struct execution_row stored;
    struct bytes row;
    const struct row_key *key = KEY(&executions_table, &run->execution);
    enum status status = row_get_bytes(&a->view, key, &row, a->err);
    if (!status && row_decode_at(key, row, &stored, a->err))
        return key_wrap_error(key, a->err);
    if (status)
        return status;
    run->previous = stored.previous;
    *ret_status = stored.status;
    a->state->work.executions_count--;
    a->state->work.executions_bytes -= ID_SIZE + row.size;
    status = apply_delete(a, key);
    if (!status && stored.is_counted_skip)
        status = history_count_run(a, run, HISTORY_SKIP, -1);
    if (!status && stored.shared.number != 0)
        status = round_count_sharing(a, run_round(run), -1);
    if (status || !run_status_is_failure(stored.status))
        return status;
    status = apply_delete(a, KEY(&failed_table, &run->execution));
    return status ? status : history_count_run(a, run, HISTORY_FAILURE, -1);
}

static enum status put_other_end(struct apply *a, const struct open_run *run, struct run_end *end,
                                 enum run_status before)
{
    char unusual[ERROR_TEXT_SIZE];
    end->completed_ms = later(end->completed_ms, run->started_ms); /* the wall clock may have been set back */
    end->names_round = true;
    struct run_end noted = *end;
    enum status status = unusual_note_end(a, run, &noted, NULL, unusual);
    if (!status)
        status = put_execution(a, run, &noted);
    if (!status)
        status = trends_recount_run(a, run, &noted, before);
    return status ? status : put_failed(a, run, end->status);
}

enum status rewrite_execution(struct apply *a, struct open_run *run, struct run_end *end, bool *ret_had_failed)
{
    enum run_status before = RUN_PENDING;
    const enum status status = take_execution(a, run, &before);
    *ret_had_failed = run_status_is_failure(before);
    return status ? status : put_other_end(a, run, end, before);
}

static enum status publish_closed(struct apply *a, const struct open_run *run, bool was_open, const struct run_end *end)
{
    struct state_change *change = state_changes_add(a->changes, CHANGE_CLOSED, run->serial);
    if (!change)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->execution = run->execution;
    change->status = end->status;
    change->trigger = run->trigger;
    change->reason = end->reason;
    change->scheduled_ms = run->scheduled_ms;
    change->started_ms = run->started_ms;
    change->completed_ms = end->completed_ms;
    change->was_open = was_open;
    change->is_trial = job_name_is_trial(run->job_name);
    state_changes_row(a->changes, change, (struct bytes){run->node, strlen(run->node)});
    return STATUS_OK;
}

enum status finish_run(struct apply *a, const struct open_run *run, bool was_open, struct job_marks *marks,
                       const struct run_end *given)
{
    struct run_end ended = *given;
    const struct run_end *end = &ended;
    enum status status = was_open ? leave_open(a, run, marks) : STATUS_OK;
    ended.completed_ms = later(given->completed_ms, run->started_ms);
    ended.names_round = has_rule(a, RULE_ROUNDS);
    if (!status && run->extras.on_hosts)
        status = rollout_follow_end(a, &run->execution, end->reason);
    char unusual[ERROR_TEXT_SIZE], moved[ERROR_TEXT_SIZE], warning[ERROR_TEXT_SIZE];
    if (!status)
        status = warnings_follow_end(a, run, &ended, warning);
    if (!status)
        status = home_explain_failure(a, run, &ended, moved);
    if (!status && has_rule(a, RULE_TRENDS))
        status = unusual_note_end(a, run, &ended, marks, unusual);
    if (!status)
        status = put_execution(a, run, end);
    if (!status)
        status = put_failed(a, run, end->status);
    if (!status && !marks->deleted)
        status = trends_count_run(a, run, end);
    if (!status && !marks->deleted)
        status = or_absent(home_follow_end(a, run, end));
    if (!status && !marks->deleted && (run->extras.round_flags & RUN_IS_SET) != 0)
        status = set_note_end(a, run, end);
    if (!status && end->status == RUN_SKIPPED)
        status = overlaps_note_skip(a, run->serial, &run->execution, run->trigger, end->reason);
    if (status)
        return status;
    marks->executions++;
    if (has_rule(a, RULE_TAGGED_ROWS))
        note_times(a, marks, run, end);
    status = publish_closed(a, run, was_open, end);
    if (!status && run->trigger == TRIGGER_CALL)
        return call_end_run(a, run, marks, end);
    TRY(status);
    if (has_rule(a, RULE_ROUNDS)) {
        TRY(round_end_run(a, run, marks, end));
        return blocking_follow_end(a, run, marks, end);
    }
    uint32_t failures = marks->failures;
    count_end(marks, run, end->status);
    status = note_end(a, run, end, marks, failures);
    return status ? status : settle_end(a, run, marks, end);
}

/* --- an ended run whose command goes on --- */

/* Its round has ended and may be deleted, so the run needs no row of that. */
enum status run_reopen(struct apply *a, struct open_run *run, struct job_marks *marks, enum run_status *ret_before)
{
    const enum status status = take_execution(a, run, ret_before);
    if (status)
        return status;
    run->extras.shared = (struct shared_params){.number = 0};
    run->extras.round_flags &= ~(int64_t)STEP_HAS_ROW;
    run->extras.locks = NO_BYTES;
    run->extras.is_warned = 0;
    if (run->phase != PHASE_RUNNING)
        run_move(run, PHASE_ASSIGNED, REASON_NONE);
    marks->active++;
    marks->executions--;
    marks->flags |= MARKS_HAS_USUAL;
    return insert_open(a, run);
}

enum status run_end_again(struct apply *a, struct open_run *run, struct run_end *end, enum run_status before)
{
    struct job_marks marks;
    enum status status = need_marks(a, run->serial, &marks);
    if (status || (status = leave_open(a, run, &marks)) || (status = put_other_end(a, run, end, before)) ||
        (status = publish_closed(a, run, true, end)) || (status = free_locks(a, run)))
        return status;
    marks.executions++;
    if (run->extras.is_warned == WARNED_AS_SLOW && !marks.deleted)
        status = health_end_slow(a, run, end);
    return status ? status : save_marks(a, run->serial, &marks);
}

/* --- nodes --- */

enum status node_is_current(struct apply *a, const struct placement_node *node, bool *ret)
{
    *ret = false;
    if (node->name[0] == '\0')
        return STATUS_OK;
    struct node_row known;
    enum status status = apply_get(a, KEY(&nodes_table, node->name), &known);
    if (status)
        return or_absent(status);
    *ret = known.session == node->session;
    return STATUS_OK;
}

/* Read once per command, because no session changes within one. */
enum status take_current_nodes(struct apply *a, struct placement_node nodes[COMMAND_NODES_MAX], uint32_t *ret_count)
{
    uint32_t count = take_nodes(&a->body, nodes);
    for (uint32_t i = 0; i < count; i++) {
        bool current;
        if (nodes[i].session == 0 && nodes[i].name[0] != '\0')
            node_list_add(a->down_nodes, nodes[i].name);
        if (nodes[i].session == SESSION_OF_UNREADY_NODE && has_rule(a, RULE_FAILOVER))
            node_list_add(a->unready_nodes, nodes[i].name);
        enum status status = node_is_current(a, &nodes[i], &current);
        if (status)
            return status;
        if (!current)
            nodes[i].session = 0;
    }
    *ret_count = count;
    return STATUS_OK;
}

/* The session that the node has in the state; 0: none. */
static enum status session_of(struct apply *a, const char *name, uint64_t *ret)
{
    struct node_row known;
    enum status status = apply_get(a, KEY(&nodes_table, name), &known);
    *ret = status ? 0 : known.session;
    return or_absent(status);
}

/* An attempt that the node still has moves to its new session. Its report follows this entry, so one that was written
 * off is reinstated: otherwise the leader would repeat the run first. */
static enum status keep_attempt(struct apply *a, struct open_run *run, uint32_t attempt, uint64_t before,
                                const struct node_row *node)
{
    if (strcmp(run->node, node->name) != 0)
        return STATUS_OK;

    const bool is_new_session = node->session != before && node->session != run->session;
    if (is_new_session && run_awaits_result(run, attempt))
        run_reinstate(run);
    else if (!attempt_fits(run, attempt, before))
        return STATUS_OK;

    run->session = node->session;
    return save_open(a, run);
}

static enum status keep_found(struct apply *a, struct reader found, const struct node_row *node)
{
    uint64_t before;
    TRY(session_of(a, node->name, &before));
    while (found.at < found.end) {
        const struct id execution = take_id(&found);
        const uint32_t attempt = take_u32(&found);
        struct open_run run;
        const enum status status = load_open(a, &execution, &run);
        TRY(or_absent(status));
        if (status == STATUS_OK)
            TRY(keep_attempt(a, &run, attempt, before, node));
    }
    return STATUS_OK;
}

enum status apply_node_up(struct apply *a)
{
    struct node_row node;
    struct bytes found = a->own.values[COMMAND_FIELD_FOUND - COMMAND_FIELD_OWN];
    take_node(&a->body, &node);
    if (!reader_done(&a->body) || found.size % (ID_SIZE + sizeof(uint32_t)) != 0)
        return apply_malformed(a);
    if (node.name[0] == '\0')
        return apply_refuse(a, STATUS_INVALID);
    enum status status = found.size > 0 ? keep_found(a, reader_of(found.data, found.size), &node) : STATUS_OK;
    if (status)
        return status;
    TRY(node_keep_drain(a, &node));
    if (has_rule(a, RULE_HOMES)) {
        TRY(replacement_inherit(a, &node));
        TRY(homes_follow_node(a, node.name));
    }
    node.since_ms = a->wall_ms;
    status = apply_put(a, KEY(&nodes_table, node.name), &node);
    if (status)
        return status;
    return apply_add_change(a, CHANGE_NODE, 0, apply_written(a)) ? STATUS_OK : STATUS_NO_MEMORY;
}

enum status apply_node_gone(struct apply *a)
{
    struct node_gone gone = take_node_gone(&a->body);
    struct placement_node node = {.session = gone.session};
    bool is_current;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    memcpy(node.name, gone.name, sizeof node.name);
    enum status status = node_is_current(a, &node, &is_current);
    if (status)
        return status;
    if (!is_current)
        return apply_refuse(a, STATUS_STALE);
    struct bytes key = {gone.name, strlen(gone.name)};
    if (apply_add_change(a, CHANGE_NODE_GONE, 0, key) == NULL)
        return STATUS_NO_MEMORY;
    status = apply_delete(a, KEY(&nodes_table, key));
    return status ? status : forget_node_addresses(a, key);
}

/* --- ASSIGN --- */

/* Whether skip_waiting_runs has left the end of this run to a CLOSE. */
static bool is_to_be_skipped(const struct apply *a, const struct open_run *run)
{
    return run->phase == PHASE_WAITING && run->cancel != REASON_NONE && has_rule(a, RULE_LONG_LISTS);
}

/* The run waits only for a node. */
static enum status awaits_node(struct apply *a, const struct open_run *run, const struct job_marks *marks, bool *ret)
{
    *ret = run->phase == PHASE_READY || (run->phase == PHASE_BACKOFF && run->next_attempt_ms <= a->now_ms);
    if (run->phase != PHASE_WAITING || is_to_be_skipped(a, run))
        return STATUS_OK;

    /* Only the leader knows which runs of sets wait for a retry, and have no place meanwhile. */
    const bool is_counted_by_leader = run_is_of_set(run) && has_rule(a, RULE_RETRY_FREES_PLACE);
    *ret = is_counted_by_leader && !marks->deleted;
    return is_counted_by_leader ? STATUS_OK : lane_is_free(a, run, marks, ret);
}

static bool may_be_on(const struct open_run *run, const struct placement_node *node)
{
    if (run->extras.on_hosts)
        return true;
    return node->session != 0 && (!run->pinned || run->node[0] == '\0' || strcmp(run->node, node->name) == 0);
}

static enum status assign(struct apply *a, struct open_run *run, struct job_marks *marks,
                          const struct placement_node *node)
{
    if (run_awaits_result(run, run->attempt)) /* until now, a late result could have prevented the repetition */
        TRY(notice_repetition(a, run, run->reason == REASON_NODE_RESTART ? run->reason : REASON_NODE_LOSS, false));

    bool waited = run->phase == PHASE_WAITING;
    /* Until it starts: the overlap policy needs this reason. */
    run_move(run, PHASE_ASSIGNED, waited && has_rule(a, RULE_LATE_TIMES_WAIT) ? REASON_WAITING : REASON_NONE);
    run->attempt++;
    if (waited && has_rule(a, RULE_LATE_TIMES_WAIT))
        run->created_ms = a->now_ms; /* its turn starts here: the overlap policy uses this time */
    run->attempt_started_ms = 0;
    run->next_attempt_ms = 0;
    run->extras.hours.waits = 0;
    if (!run->extras.on_hosts) {
        run->extras.hours.is_lifted = 0;
        bool is_away;
        TRY(home_note_assignment(a, run, node->name, &is_away));
        TRY(left_out_note_assignment(a, run, node->name));
        memcpy(run->node, node->name, sizeof run->node);
        run->session = node->session;
        run->extras.claim = a->claim;
        TRY(run_bind(a, run));
        TRY(run_grant_lease(a, run, is_away));
        TRY(notice_assignment(a, run));
    }
    enum status status = run->extras.on_hosts ? rollout_begin(a, run, false) : save_open(a, run);
    if (status || !waited)
        return status;
    marks->waiting--;
    if (id_compare(&marks->waiting_run, &run->execution) == 0)
        marks->waiting_run = (struct id){{0}};
    return save_marks(a, run->serial, marks);
}

enum status run_stop_waiting(struct apply *a, struct open_run *run, struct job_marks *marks)
{
    enum status status = STATUS_OK;
    if (run->phase == PHASE_APPROVAL) {
        status = approval_end_wait(a, run, marks);
        run_move(run, PHASE_WAITING, REASON_WAITING);
    }
    return status ? status : assign(a, run, marks, NULL);
}

static enum status assign_one(struct apply *a, const struct assignment *item, const struct placement_node *node)
{
    struct open_run run;
    struct job_marks marks;
    enum status status = load_open(a, &item->execution, &run);
    bool fits = !status && run.attempt == item->attempt && may_be_on(&run, node) && !run_is_held_by_round(&run);
    if (fits && run_is_detached(&run))
        return attach_attempt(a, &run, node);
    if (fits && (run.extras.round_flags & RUN_FOLLOWED_EDIT) != 0 && !run.extras.on_hosts)
        status = run_fits_node(a, &run, node->name, &fits);
    if (fits && !status)
        status = need_marks(a, run.serial, &marks);
    if (fits && !status)
        status = awaits_node(a, &run, &marks, &fits);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    status = STATUS_OK;
    struct job_spec spec;          /* the run borrows from it what it locks */
    run.extras.fencing_number = 0; /* an edit may have taken the locks away */
    if (fits && has_rule(a, RULE_JOB_RULES) && (marks.flags & MARKS_HAS_RULES) != 0) {
        status = marks.deleted ? STATUS_OK : need_spec(a, run.serial, &spec);
        if (!status && !marks.deleted)
            status = gate_pass(a, &spec, &run, &fits);
    }
    if (status)
        return status;
    if (!fits) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    TRY(assign(a, &run, &marks, node));
    return round_hold_take(a, &run);
}

enum status apply_assign(struct apply *a)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    uint32_t node_count;
    enum status status = take_current_nodes(a, nodes, &node_count);
    if (status)
        return status;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct assignment item = take_assignment(&a->body, node_count);
        if (a->body.failed)
            break;
        status = assign_one(a, &item, &nodes[item.node]);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- CANCEL --- */

enum status cancel_open_run(struct apply *a, struct open_run *run, enum reason reason)
{
    if ((run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING) &&
        (run->node[0] != '\0' || run->extras.on_hosts)) {
        if (run->cancel != REASON_NONE)
            return STATUS_OK; /* the first reason stays */
        run->cancel = reason;
        enum status status = save_open(a, run);
        return status || !run->extras.on_hosts ? status : rollout_halt(a, &run->execution, reason, true);
    }
    struct job_marks marks;
    enum status status = need_marks(a, run->serial, &marks);
    if (status)
        return status;
    struct run_end end = cancelled_end(a, run, reason);
    status = finish_run(a, run, true, &marks, &end);
    return status ? status : save_marks(a, run->serial, &marks);
}

static enum status cancel_one(struct apply *a, const struct cancel_run *item)
{
    struct open_run run;
    a->result->id = item->execution;
    enum status status = load_open(a, &item->execution, &run);
    if (!status)
        return cancel_open_run(a, &run, item->reason);
    if (status == STATUS_NOT_FOUND)
        status = apply_find(a, KEY(&executions_table, &item->execution));
    const bool has_ended = status == STATUS_OK;
    if (has_ended)
        status = item->reason == REASON_USER ? rollout_cancel_unknown(a, &item->execution) : STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status;
    apply_void_item(a, has_ended ? STATUS_CONFLICT : STATUS_NOT_FOUND);
    return STATUS_OK;
}

enum status apply_cancel(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct cancel_run item = take_cancel(&a->body);
        if (a->body.failed)
            break;
        enum status status = cancel_one(a, &item);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- CLOSE --- */

static bool is_under_way(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING;
}

bool attempt_fits(const struct open_run *run, uint32_t attempt, uint64_t session)
{
    return is_under_way(run) && run->attempt == attempt && run->session == session && !run->extras.on_hosts &&
           !run_is_detached(run);
}

/* Makes a run with a lost attempt wait for the next one, if its job asks for that. A deleted job does not. */
static enum status await_next_attempt(struct apply *a, struct open_run *run, const struct job_marks *marks,
                                      enum reason reason, bool *ret)
{
    *ret = false;
    if (marks->deleted || (marks->flags & MARKS_IS_QUARANTINED) != 0 || run->extras.is_call_withdrawn)
        return STATUS_OK;

    struct job_spec spec;
    TRY(need_spec(a, run->serial, &spec));
    if (policy_repeats_lost(spec.on_node_loss, TAKEOVERS_MAX - (int64_t)run->takeovers)) {
        run_move(run, PHASE_READY, reason);
    } else if (policy_retries_lost(&spec, run->failures + 1)) {
        run->failures++;
        run_move(run, PHASE_BACKOFF, reason);
        run->next_attempt_ms = a->now_ms + job_retry_delay_ms(&spec.retry, run->failures, &run->execution);
    } else {
        return STATUS_OK;
    }

    run->takeovers++;
    *ret = true;
    return STATUS_OK;
}

enum status lose_attempt(struct apply *a, struct open_run *run, struct job_marks *marks, enum reason reason, bool gone,
                         const struct run_report *report)
{
    bool again = false;
    if (run->cancel == REASON_NONE && open_run_is_deferred(run) && reason_skips_recalled(run->reason))
        run->cancel = run->reason; /* no other node starts it; not skipped, because it may have begun */
    bool cancelled = run->cancel != REASON_NONE;
    bool nowhere = run->pinned && gone; /* the other nodes have their own runs */
    enum status status = cancelled || nowhere ? STATUS_OK : await_next_attempt(a, run, marks, reason, &again);
    if (status)
        return status;
    if (again) {
        TRY(free_locks(a, run));
        TRY(save_open(a, run));
        if (run_awaits_result(run, run->attempt))
            return run_await_result(a, run);
        return notice_repetition(a, run, reason, report != NULL);
    }
    struct run_end end = plain_end(a, cancelled ? RUN_CANCELLED : RUN_LOST, cancelled ? run->cancel : reason);
    if (report != NULL && has_rule(a, RULE_LOST_OUTPUT)) {
        end.output_head = report->output_head;
        end.output_tail = report->output_tail;
        end.output_bytes = report->output_bytes;
        end.output_truncated = report->output_truncated;
    }
    status = finish_run(a, run, true, marks, &end);
    return status ? status : save_marks(a, run->serial, marks);
}

static enum status close_under_way(struct apply *a, const struct close_attempt *item, struct open_run *run,
                                   struct job_marks *marks)
{
    if (open_run_is_unclaimed(run))
        return release_attempt(a, run, marks, REASON_NODE_ABSENT);
    if (item->reason == REASON_NODE_ABSENT) { /* the node's claim came first */
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }

    struct attempt_record record = {.attempt = run->attempt,
                                    .started_ms = run->attempt_started_ms,
                                    .completed_ms = later(a->wall_ms, run->attempt_started_ms),
                                    .outcome = RUN_LOST,
                                    .exit_code = -1,
                                    .status_code = -1};
    const char *text = item->reason == REASON_NODE_RESTART ? "the node restarted" : NODE_WAS_LOST;
    enum reason reason = item->reason == REASON_NONE ? REASON_NODE_LOSS : item->reason;
    bool is_detached;
    enum status status =
        detach_attempt(a, run, marks, (struct bytes){NULL, 0}, reason == REASON_NODE_LOSS, &is_detached);
    if (status || is_detached)
        return status;
    memcpy(record.node, run->node, sizeof record.node);
    memcpy(record.error, text, strlen(text));
    open_run_add_attempt(run, &record);
    run_write_off(a, run);
    status = reason == REASON_NODE_LOSS ? suspect_loss(a, run, marks) : STATUS_OK;
    return status ? status : lose_attempt(a, run, marks, reason, reason == REASON_NODE_LOSS, NULL);
}

/* Without any attempt the run is skipped; otherwise it ends as its newest attempt did. */
static enum status expire(struct apply *a, const struct open_run *run, struct job_marks *marks)
{
    const struct run_result given_up = policy_give_up(run_last_outcome(run), REASON_CATCHUP_WINDOW);
    struct run_end end = plain_end(a, given_up.status, given_up.reason);

    char error[ERROR_TEXT_SIZE];
    struct node_pair absent = {.node = NULL};
    const bool has_waited = run->history_count == 0 && node_pairs_next(run->extras.wait.node, &absent);
    if (has_waited && strcmp(absent.text, ABSENT_DOWN) == 0 && has_rule(a, RULE_EXPIRY_NAMES_NODE)) {
        (void)snprintf(error, sizeof error, "node %s was down until the job's catchup_window had ended", absent.node);
        end.error = error;
    }

    enum status result = finish_run(a, run, true, marks, &end);
    return result ? result : save_marks(a, run->serial, marks);
}

/* The run waits for a node and is older than the job's window. */
static enum status has_expired(struct apply *a, const struct open_run *run, const struct job_marks *marks, bool *ret)
{
    struct job_spec spec;
    if (run->extras.approval.state != APPROVAL_NONE)
        return STATUS_OK;
    enum status status = marks->deleted ? STATUS_OK : awaits_node(a, run, marks, ret);
    if (status || marks->deleted)
        return status;
    status = need_spec(a, run->serial, &spec);
    bool is_queued = run->phase == PHASE_WAITING && spec.concurrency > CONCURRENCY_REPLACE;
    *ret = *ret || is_queued; /* a queue ends the wait for other runs, too */
    if (status || !*ret)
        return status;
    int64_t since_ms = run_waits_since(run->trigger, run->scheduled_ms, &run->execution);
    *ret = spec.catchup_window_ms > 0 && a->wall_ms - since_ms > spec.catchup_window_ms;
    return STATUS_OK;
}

static enum status close_waiting(struct apply *a, const struct close_attempt *item, struct open_run *run,
                                 struct job_marks *marks)
{
    bool expired = false;
    if (run_is_detached(run))
        return end_unattached(a, run, marks);
    const bool is_deleted = item->reason == REASON_JOB_DELETED && marks->deleted && has_rule(a, RULE_LONG_LISTS);
    if (is_deleted || is_to_be_skipped(a, run)) {
        const struct run_end end =
            is_deleted ? plain_end(a, RUN_CANCELLED, REASON_JOB_DELETED) : plain_end(a, RUN_SKIPPED, run->cancel);
        TRY(finish_run(a, run, true, marks, &end));
        return save_marks(a, run->serial, marks);
    }
    if (item->reason == REASON_APPROVAL_TIMEOUT && approval_is_overdue(a, run))
        return approval_time_out(a, run, marks);
    if (item->reason == REASON_NO_PING && run->phase == PHASE_BACKOFF && run->next_attempt_ms <= a->now_ms)
        return end_unreported(a, run, marks);
    if (item->reason == REASON_NODE_LOSS && run->pinned && run->node[0] != '\0') {
        bool is_skipped;
        TRY(left_out_skip_stopped(a, run, marks, &is_skipped));
        return is_skipped ? STATUS_OK : lose_attempt(a, run, marks, item->reason, true, NULL);
    }
    enum status status = item->reason == REASON_CATCHUP_WINDOW ? has_expired(a, run, marks, &expired) : STATUS_OK;
    if (status)
        return status;
    if (expired)
        return expire(a, run, marks);
    apply_void_item(a, STATUS_STALE);
    return STATUS_OK;
}

static enum status close_one(struct apply *a, const struct close_attempt *item)
{
    struct open_run run;
    struct job_marks marks;
    enum status status = load_open(a, &item->execution, &run);
    bool waits = !status && item->session == 0 && item->attempt == run.attempt &&
                 (!is_under_way(&run) || (item->reason == REASON_NOT_ATTACHED && run_is_detached(&run)));
    if (status == STATUS_NOT_FOUND || (!status && !waits && !attempt_fits(&run, item->attempt, item->session))) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (!status)
        status = need_marks(a, run.serial, &marks);
    if (status)
        return status;
    if (item->reason == REASON_NO_PING && !waits) /* it has started elsewhere, and its timeout is over */
        return run.next_attempt_ms <= a->now_ms ? end_unreported(a, &run, &marks) : STATUS_OK;
    return waits ? close_waiting(a, item, &run, &marks) : close_under_way(a, item, &run, &marks);
}

enum status apply_close(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct close_attempt item = take_close(&a->body);
        if (a->body.failed)
            break;
        enum status status = close_one(a, &item);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
