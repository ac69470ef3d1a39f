/* SWEEP: deletes old runs, failed calls, dropped ranges, idempotency keys, rows of `audit` and trends, oldest first, in
 * limited steps. walks.c has the other tables. */
#include <string.h>

#include "lib/base/time_order.h"
#include "state/audit/apply_internal.h"
#include "state/calls/apply_internal.h"
#include "state/deadlines/apply_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/idempotency/apply_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/problems.h"
#include "state/resources/team.h"
#include "state/retention/apply_internal.h"
#include "state/retention/excess.h"
#include "state/retention/history.h"
#include "state/retention/own.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"
#include "state/sets/items.h"
#include "state/trends/apply_internal.h"
#include "state/unusual/apply_internal.h"

static bool is_beyond_bytes(const struct apply *a, const struct sweep *sweep)
{
    return sweep->max_bytes > 0 && a->state->work.executions_bytes > sweep->max_bytes;
}

/* Empty: the size limit takes the runs of any job. */
static struct bytes owner_field(const struct apply *a)
{
    return has_rule(a, RULE_HISTORY_SHARES) ? a->own.values[COMMAND_FIELD_OWNER - COMMAND_FIELD_OWN] : NO_BYTES;
}

/* --- the limits of one job --- */

/* *ret_ms 0: the job has none. `reads` counts the rows of the search. */
static enum status find_own_retention(struct apply *a, struct own_retention_cache *known, uint64_t serial,
                                      uint32_t *reads, int64_t *ret_ms)
{
    struct own_retention own = {.reads = 1};
    if (has_rule(a, RULE_OWN_RETENTION))
        TRY(own_retention_find_cached(&a->view, known, serial, &own, a->err));

    *reads += own.reads - 1;
    *ret_ms = own.ms;
    return STATUS_OK;
}

/* With `executions_kept: 0`, the administrator wants nothing to outlive the age limit. */
static struct sweep limits_of_job(const struct apply *a, const struct sweep *sweep, int64_t retention_ms)
{
    struct sweep limits = *sweep;
    if (retention_ms == 0)
        return limits;

    limits.per_job = 0;
    limits.before_ms = a->wall_ms - retention_ms;
    if (sweep_kept_per_job(a) == 0)
        limits.before_ms = later(limits.before_ms, sweep->before_ms);
    return limits;
}

static enum status must_free_bytes(struct apply *a, const struct sweep *sweep, const struct teams *teams,
                                   uint64_t serial, bool has_own_retention, bool *ret)
{
    struct history_owner owner;
    *ret = is_beyond_bytes(a, sweep);
    if (!*ret || owner_field(a).size == 0)
        return STATUS_OK;
    const enum status status = history_owner_find(&a->view, teams, serial, has_own_retention, &owner, a->err);
    *ret = !status && sweep_owner_is(owner_field(a), &owner.scope);
    return status;
}

static bool is_beyond_count(const struct sweep *sweep, uint64_t count)
{
    return sweep->per_job > 0 && count > sweep->per_job;
}

/* What counts with the run for the limit of its job. From level 4 on, these are the runs of its history_class. */
struct peers {
    uint64_t count;
    struct id floor; /* none is older; zero: unknown */
};

static enum status count_peers(struct apply *a, const struct sweep *sweep, const struct execution_row *run,
                               const struct job_marks *marks, struct peers *ret)
{
    struct history_row history;
    *ret = (struct peers){.count = marks->executions};
    if (!has_rule(a, RULE_FAILURES_KEPT_APART) || !is_beyond_count(sweep, marks->executions))
        return STATUS_OK;
    const enum status status = apply_get(a, KEY(&histories_table, run->serial), &history);
    if (status)
        return or_absent(status);
    const uint64_t failures = history.failures < marks->executions ? (uint64_t)history.failures : marks->executions;
    const uint64_t others = marks->executions - failures;
    const uint64_t skips = (uint64_t)history.skips < others ? (uint64_t)history.skips : others;
    const struct peers of_class[] = {[HISTORY_ORDINARY] = {others - skips, history.floor},
                                     [HISTORY_FAILURE] = {.count = failures},
                                     [HISTORY_SKIP] = {skips, history.skips_floor}};
    *ret = of_class[history_class_of(run)];
    return STATUS_OK;
}

/* Whether the run is past the age limit, and its job has more than `kept` runs. Skipped runs do not take the places of
 * other runs among these. `marks` may be NULL if `kept` is 0. */
static enum status is_past_age(struct apply *a, const struct sweep *sweep, const struct execution_row *run,
                               const struct job_marks *marks, uint32_t kept, bool *ret)
{
    *ret = run->completed_ms < sweep->before_ms && (kept == 0 || marks->executions > kept);
    if (!*ret || kept == 0 || run->status == RUN_SKIPPED)
        return STATUS_OK;

    struct history_row history;
    TRY(apply_get_or_zeros(a, KEY(&histories_table, run->serial), &history));
    *ret = marks->executions - history.skips > kept;
    return STATUS_OK;
}

/* Moves *at back to the nearest run that is not open, and *next to the run that names it as `previous`. */
static enum status pass_open_runs(struct apply *a, struct id *next, struct id *at)
{
    if (!has_rule(a, RULE_SKIPS_KEPT_APART))
        return STATUS_OK;

    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX; i++) {
        struct open_run open;
        const enum status status = load_open(a, at, &open);
        if (status)
            return or_absent(status);
        a->result->sweep_examined++;
        *next = *at;
        *at = open.previous;
    }
    return STATUS_OK;
}

/* A run leaves after the one before it: lists of a job's runs end at the first one that is missing. A step of a sweep
 * begins in the middle of the table, where runs are not the oldest. At feature level 1 they leave all the same. */
static enum status look_for_older(struct apply *a, const struct execution_row *execution, bool with_open, bool *ret)
{
    *ret = false;
    if (!has_rule(a, RULE_TAGGED_ROWS) || id_is_zero(&execution->previous))
        return STATUS_OK;
    TRY(apply_exists(a, KEY(&executions_table, &execution->previous), ret));
    if (*ret || !with_open)
        return STATUS_OK;
    return apply_exists(a, KEY(&open_table, &execution->previous), ret);
}

static const struct id *round_of(const struct id *id, const struct execution_row *execution)
{
    return id_is_zero(&execution->round) ? id : &execution->round;
}

static enum status delete_execution(struct apply *a, const struct id *id, const struct execution_row *execution,
                                    uint64_t size, struct job_marks *marks)
{
    struct state_meta *work = &a->state->work;
    if (work->executions_count == 0 || work->executions_bytes < size || (marks && marks->executions == 0))
        return error_set(a->err, STATUS_CORRUPT, "table executions holds more than is counted");
    work->executions_count--;
    work->executions_bytes -= size;
    a->result->sweep_deleted++;
    bool failed = run_status_is_failure(execution->status);
    uint64_t serial = execution->serial; /* copied, because the first delete invalidates the row */
    enum status status = apply_delete(a, KEY(&executions_table, id));
    if (!status && failed)
        status = apply_delete(a, KEY(&failed_table, id));
    if (!status)
        status = rollout_expire(a, id);
    if (!status && has_rule(a, RULE_TRENDS) && (marks == NULL || (marks->flags & MARKS_HAS_USUAL) != 0))
        status = unusual_forget_run(a, id);
    if (!status && execution->shared.number != 0)
        status = round_count_sharing(a, round_of(id, execution), -1);
    if (!status && has_rule(a, RULE_ROUNDS))
        status = round_expire(a, round_of(id, execution), marks != NULL && !marks->deleted);
    if (status || !marks)
        return status ? status : deleted_job_lose_run(a, serial);
    marks->executions--;
    return save_marks(a, serial, marks);
}

/* --- level 3: runs that stay at any age --- */

enum status relink_run(struct apply *a, const struct id *next, const struct id *previous)
{
    struct execution_row ended;
    struct open_run open;
    enum status status = apply_get(a, KEY(&executions_table, next), &ended);
    if (status == STATUS_NOT_FOUND) {
        status = need_open(a, next, &open);
        open.previous = *previous;
        return status ? status : save_open(a, &open);
    }
    if (status)
        return status;
    ended.previous = *previous;
    return apply_put(a, KEY(&executions_table, next), &ended);
}

/* An old run of a job that has more than `kept`. If it leaves, an older one that stays remains in the chain. */
static enum status thin_out(struct apply *a, const struct id *id, const struct execution_row *execution,
                            const struct job_marks *marks, uint32_t kept, bool has_older, bool *ret_leaves)
{
    struct history_place place;
    *ret_leaves = !has_older;
    if (has_older && marks->executions > 2 * HISTORY_SEARCH_MAX)
        return STATUS_OK; /* the search would not reach it; see sweep_previous */
    enum status status = history_find(&a->view, &marks->newest, id, execution->status, !has_older, &place, a->err);
    if (status)
        return status;
    a->result->sweep_examined += place.reads;
    if (place.is_found)
        *ret_leaves = place.newer >= kept && !place.is_newest_of_kind;
    return *ret_leaves && has_older ? relink_run(a, &place.next, &execution->previous) : STATUS_OK;
}

uint32_t sweep_kept_per_job(const struct apply *a)
{
    struct bytes count = a->own.values[COMMAND_FIELD_KEPT - COMMAND_FIELD_OWN];
    return count.size == 4 ? load_le32(count.data) : 0;
}

/* Whether the round has the step's last list before its newest one. */
static enum status has_previous_list(struct apply *a, const struct id *round, uint64_t step, bool *ret)
{
    enum { ROUNDS_READ_MAX = 8 };
    struct job_tally tally;
    TRY(load_tally(a, step, &tally));

    struct round older = {.id = tally.newest_list};
    for (int i = 0; i < ROUNDS_READ_MAX && id_compare(&older.id, round) > 0; i++) {
        const struct id newer = older.id;
        struct fan_out_row list;
        TRY(state_previous_round(&a->view, step, &newer, &older, a->err));
        TRY(apply_get_or_zeros(a, KEY(&fan_outs_table, &older.id, step), &list));
        if (list.total > 0) {
            *ret = id_compare(&older.id, round) == 0;
            break;
        }
    }
    return STATUS_OK;
}

/* So a monthly round does not take last month's items with it as soon as it begins. */
static enum status has_any_previous_list(struct apply *a, const struct id *round, bool *ret)
{
    struct rows lists = apply_rows(a, KEY(&fan_outs_table, round));
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next_key(&lists))
        status = or_absent(has_previous_list(a, round, key_number(&lists.key, 1), ret));
    return rows_end(&lists, status);
}

/* A parent round and its items stay together: while the parent is open, has one of the two newest lists, or a problem
 * needs it or one of the items. */
static enum status is_kept_with_items(struct apply *a, const struct id *parent, bool may_stay, bool *ret)
{
    struct round_row row;
    TRY(need_round(a, parent, &row));
    *ret = row.active > 0;
    if (!*ret && may_stay)
        TRY(state_round_has_problem(&a->view, parent, ret, a->err));
    if (!*ret && may_stay)
        TRY(state_has_newest_list(&a->view, parent, ret, a->err));
    if (!*ret && may_stay && has_rule(a, RULE_OWN_RETENTION))
        TRY(has_any_previous_list(a, parent, ret));
    return STATUS_OK;
}

/* Whether its round keeps the run: it is open, has the newest failure of a job, or a problem names it. Without `kept`,
 * only an open one stays beyond its age. */
static enum status is_spared(struct apply *a, const struct sweep *sweep, const struct id *id,
                             const struct execution_row *execution, bool *ret)
{
    struct round_row round = {.active = 0};
    enum status status = has_rule(a, RULE_ROUNDS) ? load_round(a, round_of(id, execution), &round) : STATUS_OK;
    const bool may_stay = sweep_kept_per_job(a) > 0 || execution->completed_ms >= sweep->before_ms;
    *ret = round.active > 0 || (round.failures > 0 && may_stay);
    if (!*ret && (round_is_item(&round) || round.has_summaries))
        TRY(is_kept_with_items(a, round_is_item(&round) ? &round.parent : round_of(id, execution), may_stay, ret));
    if (or_absent(status) || *ret || !may_stay || !has_rule(a, RULE_PROBLEMS))
        return or_absent(status);
    return state_round_has_problem(&a->view, round_of(id, execution), ret, a->err);
}

/* NOT_FOUND: the run is open or deleted. `ret_size`: as executions_bytes counts it. */
static enum status read_older(struct apply *a, const struct sweep *sweep, const struct id *id,
                              struct execution_row *ret, uint64_t *ret_size, bool *ret_is_spared)
{
    struct bytes row;
    a->result->sweep_examined++;
    const struct row_key *key = KEY(&executions_table, id);
    enum status status = row_get_bytes(&a->view, key, &row, a->err);
    if (status)
        return status;
    if (row_decode_at(key, row, ret, a->err))
        return key_wrap_error(key, a->err);
    *ret_size = ID_SIZE + row.size;
    return is_spared(a, sweep, id, ret, ret_is_spared);
}

/* The runs before one in its chain. */
struct elders {
    bool stay;       /* there are some, and none of them leaves before it */
    uint32_t spared; /* of its peers */
};

static enum status read_elders(struct apply *a, const struct sweep *sweep, const struct execution_row *of,
                               const struct peers *peers, bool has_open, struct elders *ret)
{
    const bool is_apart = has_rule(a, RULE_FAILURES_KEPT_APART);
    struct id at = of->previous;
    *ret = (struct elders){.stay = false};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX; i++) {
        struct execution_row run;
        uint64_t size;
        bool stays = false;
        struct id open = {{0}};
        if (has_open)
            TRY(pass_open_runs(a, &open, &at));
        ret->stay |= !id_is_zero(&open);
        const enum status status = read_older(a, sweep, &at, &run, &size, &stays);
        if (status)
            return or_absent(status);
        const bool is_peer = !is_apart || history_class_of(&run) == history_class_of(of);
        ret->stay = stays || !is_peer;
        ret->spared += is_peer;
        if (!ret->stay || id_compare(&at, &peers->floor) < 0)
            break;
        at = run.previous;
    }
    return STATUS_OK;
}

/* A run behind ones that stay leaves when the sweep is at its successor `next`, which keeps those in the chain. Spared
 * runs do not count for the limit of the job. */
static enum status sweep_previous(struct apply *a, const struct sweep *sweep, struct id next, struct id id,
                                  struct job_marks *marks)
{
    const uint32_t young = sweep_kept_per_job(a) > 0 ? HISTORY_SEARCH_MAX : 0; /* thin_out decides about these */
    struct execution_row run;
    struct elders elders;
    struct peers peers;
    uint64_t size = 0;
    bool stays = false;
    if (!is_beyond_count(sweep, marks->executions) &&
        (marks->executions <= young || id_time_ms(&id) >= sweep->before_ms))
        return STATUS_OK;
    if (marks->active > 0)
        TRY(pass_open_runs(a, &next, &id));
    enum status status = read_older(a, sweep, &id, &run, &size, &stays);
    if (status || stays || (status = count_peers(a, sweep, &run, marks, &peers)))
        return or_absent(status);
    const bool is_old = run.completed_ms < sweep->before_ms;
    if (has_rule(a, RULE_FAILURES_KEPT_APART) && !is_old && !is_beyond_count(sweep, peers.count))
        return STATUS_OK;
    status = read_elders(a, sweep, &run, &peers, marks->active > 0, &elders);
    if (status || !elders.stay)
        return status;
    const bool is_too_much = peers.count > elders.spared && is_beyond_count(sweep, peers.count - elders.spared);
    if (!is_too_much && (marks->executions - elders.spared <= young || !is_old))
        return STATUS_OK;
    const bool is_floor = elders.spared == 0 && !run_status_is_failure(run.status);
    status = history_note_deletion(a, &id, &run, &marks->newest, is_floor ? &id : NULL);
    if (!status)
        status = relink_run(a, &next, &run.previous);
    return status ? status : delete_execution(a, &id, &run, size, marks);
}

/* --- executions --- */

/* `marks` NULL: the job is deleted. */
static enum status must_leave(struct apply *a, const struct sweep *sweep, const struct id *id,
                              const struct execution_row *execution, const struct job_marks *marks, bool frees_bytes,
                              bool *ret, bool *ret_has_older)
{
    const bool has_job = marks && !marks->deleted;
    struct peers peers = {.count = 0};
    enum status status = has_job ? count_peers(a, sweep, execution, marks, &peers) : STATUS_OK;
    const bool is_too_much = frees_bytes || is_beyond_count(sweep, peers.count);
    const uint32_t kept = has_job ? sweep_kept_per_job(a) : 0;
    bool is_old = false, stays = false;
    *ret = false;
    if (!status)
        status = is_past_age(a, sweep, execution, marks, kept, &is_old);
    if (status || (!is_too_much && !is_old))
        return status;
    status = frees_bytes ? STATUS_OK : is_spared(a, sweep, id, execution, &stays);
    /* The history must stay connected to a run that hangs, and to the runs before that. The size limit comes first. */
    const bool with_open = has_job && marks->active > 0 && !frees_bytes && has_rule(a, RULE_SKIPS_KEPT_APART);
    if (status || stays || (status = look_for_older(a, execution, with_open, ret_has_older)))
        return status;
    const bool has_older = *ret_has_older;
    if (kept > 0 && (has_older ? is_old && !frees_bytes : !is_too_much))
        return thin_out(a, id, execution, marks, kept, has_older, ret);
    *ret = !has_older;
    return STATUS_OK;
}

static enum status sweep_execution(struct apply *a, const struct sweep *of_cluster, const struct teams *teams,
                                   struct own_retention_cache *known, struct rows *rows)
{
    const struct id id = key_id(&rows->key, 0);
    struct execution_row execution;
    struct job_marks marks;
    a->result->sweep_examined++;
    if (!rows_decode(rows, &execution))
        return rows->status;
    enum status status = load_marks(a, execution.serial, &marks);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    struct job_marks *of_job = status == STATUS_OK ? &marks : NULL;
    const uint64_t size = ID_SIZE + rows->bytes.size;

    int64_t retention_ms = 0;
    if (of_job != NULL && (marks.flags & MARKS_HAS_MORE) != 0)
        TRY(find_own_retention(a, known, execution.serial, &a->result->sweep_examined, &retention_ms));
    const struct sweep limits = limits_of_job(a, of_cluster, retention_ms), *sweep = &limits;

    bool frees_bytes, leaves = false, has_older = false;
    status = must_free_bytes(a, sweep, teams, execution.serial, retention_ms > 0, &frees_bytes);
    if (!status)
        status = must_leave(a, sweep, &id, &execution, of_job, frees_bytes, &leaves, &has_older);
    if (!status && leaves)
        status = history_note_deletion(a, &id, &execution, has_older && of_job ? &marks.newest : NULL, NULL);
    if (status || leaves)
        return status ? status : delete_execution(a, &id, &execution, size, of_job);
    return has_rule(a, RULE_KEPT_RUNS) && of_job && !marks.deleted
               ? sweep_previous(a, sweep, id, execution.previous, &marks)
               : STATUS_OK;
}

static enum status sweep_executions(struct apply *a, const struct sweep *sweep)
{
    struct rows rows = rows_from(&a->view, KEY(&executions_table), KEY(&executions_table, &sweep->from), a->err);
    struct apply_result *result = a->result;
    struct teams teams = {.items = NULL};
    struct own_retention_cache known = {0};
    enum status status = owner_field(a).size > 0 ? teams_load(&teams, &a->view, a->err) : STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        if (result->sweep_examined >= SWEEP_EXAMINE_MAX || result->sweep_deleted == SWEEP_DELETE_MAX) {
            result->sweep_next = key_id(&rows.key, 0);
            break;
        }
        status = sweep_execution(a, sweep, &teams, &known, &rows);
    }
    teams_deinit(&teams);
    if ((status == STATUS_NOT_FOUND || rows.status == STATUS_NOT_FOUND) && has_rule(a, RULE_TAGGED_ROWS) &&
        is_beyond_bytes(a, sweep) && owner_field(a).size == 0)
        result->sweep_next.bytes[ID_SIZE - 1] = 1; /* again from the beginning */
    return or_absent(rows_end(&rows, status));
}

/* --- ranges --- */

/* Moves *at to the range at which the next sweep continues. NOT_FOUND: this one has reached the end. */
static enum status walk_ranges(struct apply *a, const struct sweep *sweep, struct row_key *at)
{
    struct rows rows = rows_from(&a->view, KEY(&ranges_table), at, a->err);
    struct dropped_range range;
    struct own_retention_cache known = {0};
    enum status status = STATUS_OK;
    uint32_t examined = 0, deleted = 0;
    while (!status && rows_next(&rows, &range) && examined++ < SWEEP_EXAMINE_MAX && deleted < SWEEP_DELETE_MAX) {
        if (range.decided_ms >= sweep->before_ms)
            continue;

        int64_t retention_ms = 0;
        status = find_own_retention(a, &known, key_number(&rows.key, 0), &examined, &retention_ms);
        if (status || range.decided_ms >= limits_of_job(a, sweep, retention_ms).before_ms)
            continue;
        deleted++;
        status = apply_delete(a, &rows.key);
    }
    *at = rows.key;
    return rows_end(&rows, status ? status : rows.status);
}

/* The ranges are in the order of jobs, not of time: a row of `meta` has the position where the last sweep stopped. */
static enum status sweep_ranges(struct apply *a, const struct sweep *sweep)
{
    const struct row_key *cursor = META_KEY(META_RANGES_CURSOR);
    struct row_key at = *KEY(&ranges_table);
    struct bytes row;
    enum status status = apply_get(a, cursor, &row);
    if (or_absent(status))
        return status;
    const bool resumes = status == STATUS_OK && key_parse(&ranges_table, row, &at);
    status = walk_ranges(a, sweep, &at);
    if (status == STATUS_NOT_FOUND)
        return resumes ? apply_delete(a, cursor) : STATUS_OK;
    if (status)
        return status;
    return apply_put(a, cursor, &(struct bytes){at.bytes, at.size});
}

static enum status sweep_audit(struct apply *a, bool *ret_more)
{
    struct bytes before = a->own.values[COMMAND_FIELD_AUDIT - COMMAND_FIELD_OWN];
    *ret_more = false;
    if (before.data == NULL)
        return STATUS_OK;
    if (before.size != 8)
        return apply_malformed(a);
    return audit_expire(a, (int64_t)load_le64(before.data), SWEEP_DELETE_MAX, ret_more);
}

/* After the last execution, the sweep continues while there are expired keys, rows of deleted rounds, or rows of
 * `audit` or trends that are too old, or while a walk goes on. */
static enum status sweep_rest(struct apply *a, const struct sweep *sweep)
{
    bool more_keys, more_audit = false, more_rounds = false, more_trends = false, more_walks = false;
    struct id *next = &a->result->sweep_next;
    enum status status = idempotency_expire(a, SWEEP_DELETE_MAX, &more_keys);
    if (!status)
        status = sweep_audit(a, &more_audit);
    if (!status && has_rule(a, RULE_ROUNDS))
        status = rounds_sweep(a, &more_rounds);
    if (!status)
        status = trends_sweep(a, &more_trends);
    if (!status && has_rule(a, RULE_ALL_EXPIRES))
        status = usual_follow_limit(a);
    if (!status && has_rule(a, RULE_ALL_EXPIRES) && id_is_zero(next))
        status = sweep_walks(a, sweep, &more_walks);
    if (!status && (more_keys || more_audit || more_rounds || more_trends || more_walks) && id_is_zero(next))
        memset(next->bytes, 0xff, sizeof next->bytes);
    return status;
}

enum status apply_sweep(struct apply *a)
{
    struct sweep sweep = take_sweep(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = sweep_executions(a, &sweep);
    if (!status && has_rule(a, RULE_ALL_EXPIRES))
        status = calls_sweep(a, &sweep, &a->result->sweep_next);
    if (!status)
        status = deadlines_sweep(a, &sweep.from, &a->result->sweep_next);
    if (!status)
        status = sweep_ranges(a, &sweep);
    return status ? status : sweep_rest(a, &sweep);
}
