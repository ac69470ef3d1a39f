#include "node/views/dropped_work.h"

#include <inttypes.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "node/views/private_params.h"
#include "state/hosts/match.h"
#include "state/hosts/missing.h"
#include "state/hosts/tracking_jobs.h"
#include "state/policy/policy.h"
#include "state/problems/problems.h"
#include "state/rounds/conditions.h"
#include "state/runs/recall.h"
#include "state/runs/waiting_retry.h"
#include "state/tables.h"

enum { READS_MAX = 20000, PATTERN_BYTES_PER_READ = 256 };

static void add_more(struct warnings *warnings, const char *code, const char *what)
{
    warnings_add(warnings, code, "", "further %s may be affected, and are not listed", what);
}

/* --- runs --- */

static enum status name_run(const struct dropping *d, const struct id *execution, bool cancels_running, uint32_t *named)
{
    struct open_run run;
    struct rollout_row rollout;
    TRY(state_get_open(d->view, execution, &run, d->err));
    const bool is_sent = run.phase == PHASE_RUNNING || (run.phase == PHASE_ASSIGNED && !open_run_is_deferred(&run));
    TRY(row_get_or_zeros(d->view, KEY(&rollouts_table, execution), &rollout, d->err));

    const bool goes_on = is_sent && !cancels_running;
    if (goes_on && rollout.counts[RUN_PENDING] == 0)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    char due[TIME_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, id);
    time_format(run.scheduled_ms, due);
    warnings_add_about(d->warnings, "deletes_open_runs", "", SUBJECT("run", id), "the run %s, due %s, %s", id, due,
                       goes_on ? "starts on no further host" : "is cancelled");
    ++*named;
    return STATUS_OK;
}

static enum status name_runs(const struct dropping *d, uint64_t serial, bool cancels_running)
{
    struct rows rows = rows_of(d->view, KEY(&open_by_job_table, serial), d->err);
    enum status status = STATUS_OK;
    for (uint32_t named = 0; !status && rows_next_key(&rows);) {
        if (named == DROPPED_NAMED_MAX) {
            add_more(d->warnings, "deletes_open_runs", "runs");
            break;
        }
        const struct id execution = key_id(&rows.key, 1);
        status = name_run(d, &execution, cancels_running, &named);
    }
    return rows_end(&rows, status);
}

static enum status name_dependent(const struct dropping *d, uint64_t serial)
{
    struct job_spec spec;
    TRY(state_get_spec(d->view, serial, &spec, d->err));
    const bool needs_this_parent = spec.enabled && !spec.rules.depends_any;
    if (needs_this_parent && scope_has_job(d->view, serial, d->scope))
        warnings_add_about(d->warnings, "dependents_not_started", "", SUBJECT("job", spec.name),
                           "%s needs this run, so it does not start, nor do the steps that need its success",
                           spec.name);
    return STATUS_OK;
}

enum status dropped_with_run(const struct dropping *d, const struct id *execution)
{
    struct open_run run;
    enum status status = state_get_open(d->view, execution, &run, d->err);
    if (status || run.extras.no_dependents)
        return or_absent(status);

    struct link_walk walk;
    link_walk_init(&walk, d->view, &children_table, run.serial, d->err);
    for (uint32_t seen = 0; !status && link_walk_next(&walk) && walk.from == run.serial; seen++) {
        if (seen == DROPPED_NAMED_MAX) {
            add_more(d->warnings, "dependents_not_started", "jobs");
            break;
        }
        if (walk.on == LINK_ON_SUCCESS)
            status = name_dependent(d, walk.to);
    }
    return link_walk_end(&walk, status);
}

/* --- backfills and calls --- */

enum status dropped_with_backfill(const struct dropping *d, uint64_t serial, const struct id *backfill)
{
    struct backfill_row row;
    TRY(row_get_or_zeros(d->view, KEY(&backfills_table, serial, backfill), &row, d->err));

    const uint8_t *left_out = row.left_out.data;
    int64_t count = 0;
    for (size_t at = (size_t)row.position; at < (size_t)row.total; at++)
        count += at / 8 >= row.left_out.size || (left_out[at / 8] >> at % 8 & 1) == 0;
    if (count == 0)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    char from[TIME_TEXT_SIZE];
    char to[TIME_TEXT_SIZE];
    id_format("backfill_", backfill, id);
    time_format(row.cursor_ms < row.from_ms ? row.from_ms : row.cursor_ms, from);
    time_format(row.to_ms, to);
    warnings_add_about(d->warnings, "work_left_out", "", SUBJECT("backfill", id),
                       "%s leaves %" PRId64 " due time%s between %s and %s without a run", id, count,
                       count == 1 ? "" : "s", from, to);
    return STATUS_OK;
}

static enum status name_backfills(const struct dropping *d, uint64_t serial)
{
    struct rows rows = rows_of(d->view, KEY(&backfills_table, serial), d->err);
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id id = key_id(&rows.key, 1);
        status = dropped_with_backfill(d, serial, &id);
    }
    return rows_end(&rows, status);
}

void dropped_call_add(struct warnings *warnings, const struct call *call)
{
    if (warnings->count == DROPPED_NAMED_MAX)
        add_more(warnings, "deletes_calls", "calls");
    if (warnings->count > DROPPED_NAMED_MAX)
        return;

    char due[TIME_TEXT_SIZE];
    time_format(call->due_ms != 0 ? call->due_ms : call->at_ms, due);
    warnings_add_about(warnings, "deletes_calls", "", SUBJECT("call", call->key), "the call %s, due %s, is deleted",
                       call->key, due);
}

static bool name_call(void *arg, const struct call *call)
{
    struct warnings *warnings = arg;
    dropped_call_add(warnings, call);
    return warnings->count <= DROPPED_NAMED_MAX;
}

enum status dropped_with_key(const struct dropping *d, uint64_t serial, const char *key)
{
    struct call_query waiting = {.serial = serial, .status = CALL_WAITING, .key = key};
    struct call_query failed = {.serial = serial, .status = CALL_FAILED, .key = key};
    TRY(state_list_calls(d->view, &waiting, name_call, d->warnings, d->err));
    return state_list_calls(d->view, &failed, name_call, d->warnings, d->err);
}

/* --- problems --- */

struct closing {
    const struct dropping *d;
    uint32_t named;
    int64_t reads;
    struct job_spec before;           /* the job of the problem */
    const struct job_spec *job_after; /* NULL: the job stays as it is, and hosts change */
    const struct host_row *host_before, *host_after;
    const uint32_t *removed; /* serials of hosts, in place of these two */
    size_t removed_count;
    uint64_t job_without_hosts; /* the last such serial, whose further problems need no read */
};

static bool is_at_limit(const struct closing *c)
{
    const bool is_over = c->named == DROPPED_NAMED_MAX || c->reads >= READS_MAX;
    if (is_over)
        add_more(c->d->warnings, "closes_problem", "problems");
    return is_over;
}

/* `hosts` "": all its work. */
static void name_problem(struct closing *c, const struct problem *problem, const char *hosts)
{
    char id[ID_TEXT_SIZE];
    char about[PROBLEM_ABOUT_SIZE];
    auto_buffer struct buffer subject = {.limit = ENTRY_SIZE_MAX};
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    problem_about(problem, problem_newest_ms(problem), true, about);
    private_params_cut_list((struct param_reader){c->d->view, c->d->scope, problem->key.serial}, about);
    problem_subject(c->before.name, about, hosts, &subject);

    warnings_add_about(c->d->warnings, "closes_problem", "", SUBJECT("problem", id),
                       "this drops unfinished work of the problem %s: %s", id,
                       subject.failed ? c->before.name : subject.data);
    c->named++;
}

static bool name_if_unfinished(void *arg, const struct problem *problem)
{
    struct closing *c = arg;
    if (!problem_is_work(problem->key.kind))
        return true;
    if (is_at_limit(c))
        return false;
    name_problem(c, problem, "");
    return true;
}

static enum status name_problems(const struct dropping *d, uint64_t serial)
{
    struct closing c = {.d = d};
    TRY(state_get_spec(d->view, serial, &c.before, d->err));
    return state_walk_problems(d->view, serial, name_if_unfinished, &c, d->err);
}

enum status dropped_with_job(const struct dropping *d, uint64_t serial, bool cancels_running)
{
    TRY(name_runs(d, serial, cancels_running));
    TRY(name_backfills(d, serial));

    struct call_counts calls;
    TRY(row_get_or_zeros(d->view, KEY(&call_counts_table, serial), &calls, d->err));
    if (calls.of[CALL_WAITING] + calls.of[CALL_FAILED] > 0)
        warnings_add(d->warnings, "deletes_calls", "",
                     "its calls are deleted with it: %" PRId64 " waiting, %" PRId64 " failed", calls.of[CALL_WAITING],
                     calls.of[CALL_FAILED]);
    return name_problems(d, serial);
}

enum status dropped_with_job_in_plan(const struct dropping *d, uint64_t serial)
{
    TRY(name_backfills(d, serial));
    return name_problems(d, serial);
}

/* --- hosts that leave a job --- */

/* `part` NULL: asks the job's rows of hosts, in place of a run. A drain excuses no host here. */
static enum status ask_host(struct closing *c, const struct problem_key *key, const struct problem_part *part,
                            uint32_t host, bool *lacks_work)
{
    struct host_work work = {.serial = key->serial, .values = key->values, .due_ms = INT64_MAX};
    if (part != NULL)
        work = (struct host_work){.serial = key->serial,
                                  .values = key->values,
                                  .due_ms = part->due_ms,
                                  .run = part->execution,
                                  .has_overrides = true};

    enum host_need need;
    TRY(state_find_host_need(c->d->view, &work, &(struct host_row){.serial = host}, false, &need, c->d->err));
    c->reads += 4;
    *lacks_work |= need >= HOST_LACKS_WORK;
    return STATUS_OK;
}

static enum status find_if_lacking(struct closing *c, const struct problem *problem, uint32_t host, bool *ret)
{
    const struct problem_key *key = &problem->key;
    if (key->kind == PROBLEM_WORK && key->variant == 0)
        return ask_host(c, key, NULL, host, ret);
    if (!c->before.rules.on_all_hosts)
        return STATUS_OK;
    if (key->kind == PROBLEM_WORK) {
        TRY(ask_host(c, key, &problem->failed, host, ret));
        return ask_host(c, key, &problem->missed, host, ret);
    }

    struct rows rows = rows_of(c->d->view, KEY(&problem_times_table, key->serial, key->values), c->d->err);
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && !*ret && rows_next(&rows, &time) && !is_at_limit(c))
        status = ask_host(c, key, &time.part, host, ret);
    return rows_end(&rows, status);
}

static enum status add_if_leaving(struct closing *c, const struct problem *problem, const struct host_row *before,
                                  const struct host_row *after, struct host_names *names)
{
    const struct job_spec *job = c->job_after != NULL ? c->job_after : &c->before;
    c->reads += 1 + (int64_t)((c->before.rules.hosts.size + job->rules.hosts.size) / PATTERN_BYTES_PER_READ);
    const bool keeps_problem = job_tracks_hosts(&job->rules) || problem->key.kind == PROBLEM_TIMES;
    const bool stays = keeps_problem && after != NULL && host_matches(after, job);
    if (stays || !host_matches(before, &c->before))
        return STATUS_OK;

    bool lacks_work = false;
    TRY(find_if_lacking(c, problem, before->serial, &lacks_work));
    if (lacks_work)
        host_names_add(names, before->name);
    return STATUS_OK;
}

static enum status find_removed_hosts(struct closing *c, const struct problem *problem, struct host_names *ret)
{
    for (size_t i = 0; i < c->removed_count && !ret->is_full && !is_at_limit(c); i++) {
        struct host_row host;
        const enum status status = row_get(c->d->view, KEY(&hosts_table, c->removed[i]), &host, c->d->err);
        TRY(status ? or_absent(status) : add_if_leaving(c, problem, &host, NULL, ret));
    }
    return STATUS_OK;
}

static enum status find_leaving_hosts(struct closing *c, const struct problem *problem, struct host_names *ret)
{
    if (c->removed != NULL)
        return find_removed_hosts(c, problem, ret);
    if (c->host_before != NULL)
        return add_if_leaving(c, problem, c->host_before, c->host_after, ret);
    if (specs_have_same_place(&c->before, c->job_after))
        return STATUS_OK;

    struct rows rows = rows_of(c->d->view, KEY(&hosts_table), c->d->err);
    struct host_row host;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &host) && !is_at_limit(c))
        status = add_if_leaving(c, problem, &host, &host, ret);
    return rows_end(&rows, status);
}

static enum status name_if_left(struct closing *c, const struct row_key *key)
{
    const uint64_t serial = key_number(key, 0);
    if (!problem_serial_is_job(serial) || key_number(key, 2) > PROBLEM_TIMES)
        return STATUS_OK;

    if (serial == c->job_without_hosts)
        return STATUS_OK;

    TRY(state_get_spec(c->d->view, serial, &c->before, c->d->err));
    if (!job_tracks_hosts(&c->before.rules)) {
        c->job_without_hosts = serial;
        return STATUS_OK;
    }

    struct problem problem;
    struct host_names hosts = {.count = 0};
    TRY(row_get(c->d->view, key, &problem, c->d->err));
    TRY(find_leaving_hosts(c, &problem, &hosts));
    if (hosts.count > 0)
        name_problem(c, &problem, hosts.text);
    return STATUS_OK;
}

/* `job` 0: of all jobs. */
static enum status name_left_problems(struct closing *c, uint64_t job)
{
    const struct row_key *prefix = job != 0 ? KEY(&problems_table, job) : KEY(&problems_table);
    struct rows rows = rows_of(c->d->view, prefix, c->d->err);
    enum status status = STATUS_OK;
    for (; !status && rows_next_of_tracking_jobs(&rows, &job) && !is_at_limit(c); c->reads += 2)
        status = or_absent(name_if_left(c, &rows.key));
    return rows_end(&rows, status);
}

/* --- commands on hosts that are removed --- */

static enum status name_command(struct closing *c, uint64_t serial, const struct host_run *run)
{
    if (!host_run_is_sent(run) || !scope_has_job(c->d->view, serial, c->d->scope))
        return STATUS_OK;

    struct job_spec spec;
    char id[ID_TEXT_SIZE];
    TRY(state_get_spec(c->d->view, serial, &spec, c->d->err));
    id_format(EXECUTION_ID_PREFIX, &run->execution, id);

    const bool may_move =
        run->is_movable && (spec.on_node_loss == NODE_LOSS_RETRY || policy_retries_lost(&spec, run->failures + 1));
    const char *code = may_move ? "may_repeat_work" : "deletes_open_runs";
    const char *effect = may_move ? "another host may repeat it" : "its result is lost";
    warnings_add_about(c->d->warnings, code, "", SUBJECT("run", id), "the run %s of %s may continue on %s, and %s", id,
                       spec.name, run->name, effect);
    c->named++;
    return STATUS_OK;
}

static enum status name_commands(const struct dropping *d, const uint32_t *hosts, size_t count)
{
    struct closing c = {.d = d};
    struct open_host_cursor cursor = {.job = 0};
    for (size_t index = 0; index < count; c.reads++) {
        if (c.named == DROPPED_NAMED_MAX || c.reads >= READS_MAX) {
            add_more(d->warnings, "deletes_open_runs", "runs");
            break;
        }

        struct host_run run;
        const enum status status = state_next_open_host_run(d->view, hosts[index], &cursor, &run, d->err);
        if (status == STATUS_NOT_FOUND) {
            cursor = (struct open_host_cursor){.job = 0};
            index++;
            continue;
        }
        TRY(status);
        TRY(or_absent(name_command(&c, cursor.job, &run)));
    }
    return STATUS_OK;
}

enum status dropped_with_host(const struct dropping *d, uint32_t serial, const struct host_row *after)
{
    if (after == NULL)
        return dropped_with_hosts(d, &serial, 1);

    struct host_row before;
    TRY(state_get_host(d->view, serial, &before, d->err));
    return name_left_problems(&(struct closing){.d = d, .host_before = &before, .host_after = after}, 0);
}

enum status dropped_with_hosts(const struct dropping *d, const uint32_t *serials, size_t count)
{
    if (count == 0)
        return STATUS_OK;
    TRY(name_commands(d, serials, count));
    return name_left_problems(&(struct closing){.d = d, .removed = serials, .removed_count = count}, 0);
}

enum status dropped_with_placement(const struct dropping *d, uint64_t serial, const struct job_spec *after)
{
    return name_left_problems(&(struct closing){.d = d, .job_after = after}, serial);
}
