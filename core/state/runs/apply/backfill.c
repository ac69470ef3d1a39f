/* BACKFILL: runs for past due times, a few at a time. The leader finds the due times; a cursor records the progress.
 */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/homes/apply/homes_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/retention/apply_internal.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rounds/apply/pairs.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/backfill_times.h"
#include "state/sets/apply/sets_internal.h"

static enum status save(struct apply *a, const struct row_key *key, const struct backfill_row *backfill)
{
    return apply_put_published(a, CHANGE_BACKFILL, key, backfill);
}

static enum status drop(struct apply *a, const struct row_key *key)
{
    const struct id id = key_id(key, 1);
    TRY(problems_follow_backfill(a, key_number(key, 0), &id, NULL));
    return apply_delete_published(a, CHANGE_BACKFILL, key);
}

/* The last run has ended, and no due time is left. One that a restore has stopped stays until somebody has seen to it.
 */
static bool is_done(const struct backfill_row *backfill)
{
    return backfill->active == 0 && backfill->position >= backfill->total && backfill->stopped_ms == 0;
}

/* How many of the `left` due times that follow have this time: the runs on the other nodes. */
static uint32_t count_siblings(struct reader due_times, uint32_t left, uint32_t node_count, int64_t scheduled_ms)
{
    uint32_t count = 0;
    while (count < left && take_backfill_due_time(&due_times, node_count).scheduled_ms == scheduled_ms &&
           !due_times.failed)
        count++;
    return count;
}

/* `joined` is NULL, except for the first run of an item in the backfill of a join. */
static enum status begin_one(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                             struct set_time *time, const struct joined_run *joined)
{
    struct open_run run = *time->model;
    enum status status = STATUS_OK;
    if (run.pinned && has_rule(a, RULE_ROUNDS))
        status = round_join(a, spec, marks, &run, time->siblings, time->following);
    if (!status && joined != NULL)
        status = round_begin_joined(a, spec->serial, joined, &run);
    if (!status)
        status = begin_run(a, spec, marks, &run, false, NULL);
    time->begun = run.phase != 0;
    time->skipped = run.phase == 0;
    return status;
}

static enum status find_left_out_nodes(struct apply *a, const struct backfill *command, struct reader due_times,
                                       const struct job_spec *spec, struct bytes *ret)
{
    char nodes[NODE_LIST_SIZE] = "";
    for (uint32_t i = 0; i < command->due_time_count && spec->placement == PLACEMENT_ALL; i++) {
        const uint8_t home = take_backfill_due_time(&due_times, command->node_count).home;
        if (home != 0 && !due_times.failed)
            node_list_add(nodes, command->nodes[home - 1].name);
    }
    return nodes[0] != '\0' ? left_out_find(a, spec, nodes, ret) : STATUS_OK;
}

static enum status begin_runs(struct apply *a, const struct backfill *command, struct reader *due_times,
                              struct job_spec *spec, struct backfill_row *backfill)
{
    struct bytes left_out = NO_BYTES;
    TRY(find_left_out_nodes(a, command, *due_times, spec, &left_out));

    struct job_marks marks;
    struct siblings siblings = {.left = 0};
    struct joined_run joined = {.params = backfill->params};
    const bool is_joined = backfill->joined.size > 0; /* the command has the runs of one item */
    if (is_joined && !joined_run_at(backfill->joined, backfill->position - 1, &joined))
        return apply_refuse(a, STATUS_STALE);
    enum status status = need_marks(a, spec->serial, &marks);
    if (!status && (marks.flags & MARKS_IS_QUARANTINED) != 0)
        return apply_refuse(a, STATUS_STALE);
    begin_runs_of_job(a);
    for (uint32_t i = 0; i < command->due_time_count && !status; i++) {
        struct backfill_due_time due_time = take_backfill_due_time(due_times, command->node_count);
        if (due_times->failed)
            return apply_malformed(a);
        struct open_run run = {.execution = due_time.execution,
                               .trigger = TRIGGER_BACKFILL,
                               .scheduled_ms = due_time.scheduled_ms,
                               .extras = {.backfill = {command->id.bytes, sizeof command->id.bytes},
                                          .no_dependents = backfill->no_dependents,
                                          .params = joined.params,
                                          .absent_nodes = left_out,
                                          .triggered_by = backfill->asked_by,
                                          .round_flags = backfill->with_done ? STEP_REPEATS_DONE : 0}};
        run.extras.moved_from_ms = backfill_time_moved_from(backfill->times, due_time.scheduled_ms);
        if ((due_time.home != 0) != (spec->placement == PLACEMENT_ALL))
            return apply_refuse(a, STATUS_STALE); /* the placement has changed; no run has begun yet */
        run.pinned = due_time.home != 0;
        if (run.pinned)
            memcpy(run.node, command->nodes[due_time.home - 1].name, sizeof run.node);
        struct set_time time = {.model = &run, .done_sets = backfill->done_sets, .siblings = &siblings};
        if (run.pinned)
            time.following =
                count_siblings(*due_times, command->due_time_count - i - 1, command->node_count, due_time.scheduled_ms);
        status = spec->rules.set_count > 0 && !is_joined
                     ? sets_begin_runs(a, spec, &marks, &time)
                     : begin_one(a, spec, &marks, &time, is_joined && i == 0 ? &joined : NULL);
        backfill->active += time.begun;
        backfill->ended += time.skipped; /* at once; end_backfill_run has changed the row that is replaced */
        backfill->failed += time.skipped;
    }
    return status ? status : save_marks(a, spec->serial, &marks);
}

static enum status go_on(struct apply *a, const struct backfill *command, struct reader *due_times,
                         struct job_spec *spec, const struct row_key *key)
{
    struct backfill_row backfill;
    enum status status = apply_get(a, key, &backfill);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, STATUS_NOT_FOUND);
    if (status)
        return status;
    if (backfill.cursor_ms != command->from_cursor_ms || backfill.stopped_ms != 0 ||
        (backfill.joined.size > 0 &&
         command->row.position != backfill.position + 1)) /* a time can have several items */
        return apply_refuse(a, STATUS_STALE);
    backfill.cursor_ms = command->row.cursor_ms;
    backfill.position = command->row.position;
    TRY(begin_runs(a, command, due_times, spec, &backfill));
    if (a->result->status) /* a refused entry leaves the cursor */
        return STATUS_OK;
    return is_done(&backfill) ? drop(a, key) : save(a, key, &backfill);
}

static enum status has_room(struct apply *a, bool *ret)
{
    uint32_t count;
    enum status status = rows_count(&a->view, KEY(&backfills_table), BACKFILLS_MAX, &count, a->err);
    *ret = count < BACKFILLS_MAX;
    return status;
}

/* A new backfill takes the place of the stopped ones whose remaining times it covers. */
static enum status drop_continued(struct apply *a, uint64_t serial, const struct backfill_row *by)
{
    struct rows rows = apply_rows(a, KEY(&backfills_table, serial));
    struct backfill_row old;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &old))
        if (old.stopped_ms != 0 && by->from_ms <= old.resume_ms && by->to_ms >= old.to_ms)
            status = drop(a, &rows.key);
    return rows_end(&rows, status);
}

static enum status begin(struct apply *a, const struct backfill *command, uint64_t serial, const struct row_key *key)
{
    struct job_marks marks;
    bool fits = false;
    enum status status = need_marks(a, serial, &marks);
    if (!status && (marks.flags & MARKS_IS_QUARANTINED) != 0)
        return apply_refuse(a, STATUS_CONFLICT);
    int64_t number = 0;
    if (!status && command->row.number != 0)
        status = history_next_backfill(&a->view, serial, &number, a->err);
    if (!status && command->row.number != number)
        return apply_refuse(a, STATUS_STALE);
    if (!status)
        status = drop_continued(a, serial, &command->row); /* if it drops one, the new one fits */
    if (!status)
        status = has_room(a, &fits);
    if (status || !fits)
        return status ? status : apply_refuse(a, STATUS_TOO_MANY);
    if (number != 0)
        TRY(history_count_backfill(a, serial, marks.newest));
    struct backfill_row row = command->row;
    row.job = (struct bytes){command->job.bytes, sizeof command->job.bytes};
    row.created_ms = a->wall_ms;
    row.asked_by = texts_one(has_rule(a, RULE_APPROVAL) ? a->origin.principal : "");
    return save(a, key, &row);
}

/* Continues a backfill that a restore has stopped. Its runs that the restore has ended are problems of their own. */
static enum status resume(struct apply *a, const struct row_key *key, const struct id *id)
{
    if (!has_rule(a, RULE_DROPPED_WORK))
        return apply_malformed(a);

    struct backfill_row backfill;
    const enum status status = apply_get(a, key, &backfill);
    TRY(or_absent(status));
    if (status || backfill.stopped_ms == 0)
        return apply_refuse(a, STATUS_STALE);

    backfill.stopped_ms = backfill.resume_ms = 0;
    TRY(save(a, key, &backfill));
    return problems_follow_backfill(a, key_number(key, 0), id, NULL);
}

enum status apply_backfill(struct apply *a)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    struct backfill command;
    struct reader due_times;
    struct job_row job;
    struct job_spec spec;
    take_backfill(&a->body, &command, nodes, &due_times);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = command.id;
    enum status status = apply_get(a, KEY(&jobs_table, &command.job), &job);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, STATUS_NOT_FOUND) : status;
    const struct row_key *key = KEY(&backfills_table, job.serial, &command.id);
    status = need_spec(a, job.serial, &spec);
    if (status)
        return status;
    if (command.step == BACKFILL_RESUME)
        return resume(a, key, &command.id);
    if (command.step == BACKFILL_GO_ON)
        return go_on(a, &command, &due_times, &spec, key);
    status = apply_find(a, key);
    bool is_there = status == STATUS_OK;
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (command.step == BACKFILL_END)
        return is_there ? drop(a, key) : apply_refuse(a, STATUS_NOT_FOUND);
    return is_there ? apply_refuse(a, STATUS_EXISTS) : begin(a, &command, spec.serial, key);
}

enum status end_backfill_run(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    struct id id;
    struct backfill_row backfill;
    if (run->extras.backfill.size != sizeof id.bytes)
        return STATUS_OK;
    memcpy(id.bytes, run->extras.backfill.data, sizeof id.bytes);
    const struct row_key *key = KEY(&backfills_table, run->serial, &id);
    enum status status = apply_get(a, key, &backfill);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* it was ended before its runs */
    backfill.active -= backfill.active > 0;
    backfill.ended++;
    const struct step_end result = {.status = end->status, .reason = end->reason};
    backfill.failed += has_rule(a, RULE_RETRY) ? work_end_of(&result, true) != WORK_DONE : end->status != RUN_SUCCESS;
    if (backfill.stopped_ms != 0 && run->scheduled_ms < backfill.resume_ms)
        backfill.resume_ms = run->scheduled_ms;
    return is_done(&backfill) ? drop(a, key) : save(a, key, &backfill);
}

enum status hold_backfill(struct apply *a, uint64_t serial, const struct id *id, bool holds)
{
    const struct row_key *key = KEY(&backfills_table, serial, id);
    struct backfill_row backfill;
    enum status status = apply_get(a, key, &backfill);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    backfill.active += holds ? 1 : -(backfill.active > 0);
    return is_done(&backfill) ? drop(a, key) : save(a, key, &backfill);
}

enum status count_backfill_failure(struct apply *a, uint64_t serial, const struct id *id)
{
    const struct row_key *key = KEY(&backfills_table, serial, id);
    struct backfill_row backfill;
    const enum status status = apply_get(a, key, &backfill);
    if (status)
        return or_absent(status);
    backfill.failed++;
    return save(a, key, &backfill);
}

enum status forget_backfills(struct apply *a, uint64_t serial)
{
    struct rows rows = apply_rows(a, KEY(&backfills_table, serial));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = drop(a, &rows.key);
    return rows_end(&rows, status);
}

enum status forget_backfill(struct apply *a, uint64_t serial, const struct id *id)
{
    return drop(a, KEY(&backfills_table, serial, id));
}

static enum status keep_schedule(struct apply *a, const struct row_key *key, const struct job_spec *before)
{
    struct backfill_row backfill;
    TRY(apply_get(a, key, &backfill));
    if (backfill.schedule.size + backfill.joined.size > 0)
        return STATUS_OK;

    struct job_spec times = *before;
    times.rules = (struct job_rules){.start_ms = before->rules.start_ms, .end_ms = before->rules.end_ms};
    auto_buffer struct buffer encoded = {.limit = ENTRY_SIZE_MAX};
    job_spec_encode(&times, &encoded);
    if (encoded.failed)
        return apply_buffer_failed(a, &encoded, "the schedule of a backfill");

    backfill.schedule = buffer_bytes(&encoded);
    return save(a, key, &backfill);
}

enum status backfills_follow_schedule(struct apply *a, const struct job_spec *before)
{
    if (!has_rule(a, RULE_DROPPED_WORK))
        return forget_backfills(a, before->serial);

    struct rows rows = apply_rows(a, KEY(&backfills_table, before->serial));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = keep_schedule(a, &rows.key, before);
    return rows_end(&rows, status);
}

static enum status stop(struct apply *a, const struct row_key *key)
{
    struct backfill_row backfill;
    enum status status = apply_get(a, key, &backfill);
    if (status || backfill.stopped_ms != 0)
        return status;
    backfill.stopped_ms = a->wall_ms;
    backfill.resume_ms = backfill.cursor_ms + 1;
    TRY(save(a, key, &backfill));

    const struct id id = key_id(key, 1);
    return problems_follow_backfill(a, key_number(key, 0), &id, &backfill);
}

enum status stop_backfills(struct apply *a)
{
    return apply_each_key(a, &backfills_table, stop);
}
