#include "state/deadlines/outlook.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/map.h"
#include "lib/base/time_order.h"
#include "state/copies/read.h"
#include "state/hosts/rollout.h"
#include "state/problems/counting.h"
#include "state/problems/problems.h"
#include "state/rounds/read.h"
#include "state/runs/ended.h"
#include "state/runs/excluded_hours.h"
#include "state/runs/typical.h"
#include "state/sets/items.h"
#include "state/trends/trends.h"
#include "state/tables.h"
#include "state/problems/identity.h"
#include "state/problems/classes.h"

enum {
    THOROUGH_STEPS = 200, /* further steps are expected to take as long as their last run */
    COVER_READ_MAX = 200, /* runs among which a success can make up for a step */
};

/* --- usual times; -1: unknown --- */

static enum status last_time(struct outlook_reader *r, uint64_t serial, struct typical *ret)
{
    struct job_marks marks;
    const enum status status = state_get_marks(r->view, serial, &marks, r->err);
    *ret = (struct typical){.ms = !status && marks.last_status == RUN_SUCCESS ? marks.duration_ms : -1};
    return or_absent(status);
}

/* Runs with other values count only if none with these values has succeeded. */
static enum status thorough_time(struct outlook_reader *r, uint64_t serial, uint64_t values, int64_t due_ms,
                                 struct typical *ret)
{
    const enum status status = typical_duration_of(r->view, serial, values, due_ms, ret, r->err);
    if (status || ret->ms >= 0)
        return status;
    r->work += ret->work;
    return typical_duration(r->view, serial, due_ms, ret, r->err);
}

static enum status usual_time(struct outlook_reader *r, uint64_t serial, uint64_t values, int64_t due_ms,
                              bool is_thorough, int64_t *ret_ms)
{
    struct usual_time *known = &r->known[serial % OUTLOOK_KNOWN_JOBS];
    const uint32_t day = trend_day_of(due_ms);
    struct typical typical;
    *ret_ms = known->ms;
    if (known->serial == serial && known->values == values && known->day == day)
        return STATUS_OK;
    const enum status status =
        is_thorough ? thorough_time(r, serial, values, due_ms, &typical) : last_time(r, serial, &typical);
    r->work += typical.work;
    *known = (struct usual_time){serial, values, day, typical.ms};
    *ret_ms = typical.ms;
    return status;
}

/* --- one run --- */

/* Work that takes longer than usual can end at any time. */
static void expect_end(const struct outlook_reader *r, int64_t start_ms, int64_t usual_ms, struct outlook *outlook)
{
    outlook->kind = OUTLOOK_OPEN;
    outlook->is_guess |= usual_ms < 0;
    outlook->end_ms = later(start_ms + later(usual_ms, 0), r->now_ms);
}

static enum status expect_run(struct outlook_reader *r, const struct open_run *run, bool is_thorough,
                              struct outlook *ret)
{
    const uint64_t values = values_key(run->extras.params);
    int64_t start_ms = r->now_ms, behind_ms = 0, usual_ms = -1;
    enum status status = STATUS_OK;
    if (run->phase == PHASE_RUNNING && run->started_ms != 0) {
        start_ms = later(run->started_ms, run->attempt_started_ms);
    } else if (run->phase == PHASE_BACKOFF && run->reason != REASON_PING) {
        status = state_get_clock_behind(r->view, &behind_ms, r->err);
        start_ms = later(start_ms, run->next_attempt_ms - behind_ms);
    }
    const bool is_held = run->phase != PHASE_RUNNING && run_shown_reason(run) == REASON_EXCLUDED_HOURS;
    if (is_held && run->extras.hours.until_ms != INT64_MAX)
        start_ms = later(start_ms, run->extras.hours.until_ms);
    *ret = (struct outlook){.is_guess = run->phase == PHASE_APPROVAL || run->reason == REASON_PING};
    ret->is_guess |= run->extras.wait.node.size > 0 || run->reason == REASON_NODE_ABSENT;
    ret->culprit = run->phase == PHASE_APPROVAL ? run->serial : 0;
    if (!status)
        status = usual_time(r, run->serial, values, run->scheduled_ms, is_thorough, &usual_ms);
    expect_end(r, start_ms, usual_ms, ret);
    return status;
}

enum status outlook_of_run(struct outlook_reader *r, const struct open_run *run, struct outlook *ret)
{
    return expect_run(r, run, true, ret);
}

/* --- links --- */

enum status outlook_next_link(struct state_view *view, const struct row_table *table, uint64_t serial, uint64_t *other,
                              struct error *err)
{
    struct rows rows = rows_after(view, KEY(table, serial), KEY(table, serial, *other), err);
    struct link_row link;
    while (rows_next(&rows, &link) && link.on == LINK_ON_FAILED)
        continue;
    *other = rows.status ? 0 : key_number(&rows.key, 1);
    return rows_end(&rows, rows.status);
}

/* --- the steps of a round --- */

struct step_outlook {
    uint64_t serial;
    struct outlook outlook;
    uint64_t followed; /* its result is still to arrive at the children with a higher serial */
    bool is_stored;
    bool is_uncertain; /* it waits for a join with parents in other rounds, and may run in one of those */
    bool is_covered;
    bool waits_for_pause;
    bool is_waived; /* see find_waiver */
    struct step_outlook *next_covered;
};

struct survey {
    struct outlook_reader *r;
    struct round round;
    uint64_t top;    /* the job that has the deadline */
    uint64_t values; /* of the round's first step */
    bool accepts_later;
    bool is_missed;      /* the deadline is a problem already */
    bool is_listed;      /* as in struct deadline_row */
    bool is_on_time;     /* the leader has found no risk */
    bool outlasts_pause; /* a pause has dropped the work of `top`, which keeps its deadline */
    struct map by_serial;
    uint32_t count, links;
    struct step_outlook steps[DEADLINE_STEPS_MAX];
};

/* Any other reason of a success says why hosts missed the run. */
static bool is_done(const struct step_end *end)
{
    return end->status == RUN_SUCCESS &&
           (end->reason == REASON_NONE || end->reason == REASON_SKIPS_REST || end->reason == REASON_MARKED_DONE);
}

/* Whether a host that has the line of this job says that its cron is stopped. */
static bool has_stopped_cron(struct state_view *view, const struct id *job)
{
    struct error ignored; /* the list of problems reports it */
    struct rows problems = rows_of(view, KEY(&problems_table, HOSTS_SERIAL, 0, PROBLEM_CRON_DAEMON), &ignored);
    struct problem problem;
    struct copy_row copy;
    bool has = false;
    while (!has && rows_next(&problems, &problem)) {
        if (strcmp(problem.values, "stopped") != 0)
            continue;
        struct rows hosts = rows_of(view, KEY(&differing_hosts_table, HOSTS_SERIAL, problem.key.variant), &ignored);
        while (!has && rows_next_key(&hosts))
            has =
                !state_get_copy(view, job, (uint32_t)key_number(&hosts.key, 2), &copy, &ignored) && copy_is_live(&copy);
        has |= rows_end(&hosts, STATUS_OK) != STATUS_OK;
    }
    return rows_end(&problems, STATUS_OK) != STATUS_OK || has;
}

/* The real cron has run this time of a watched line, and tells nobody the result. */
static bool has_run_unseen(const struct survey *s, uint64_t serial)
{
    struct job_spec spec;
    struct error ignored; /* the deadline stands */
    return !state_get_spec(s->r->view, serial, &spec, &ignored) && spec.rules.watched &&
           !has_stopped_cron(s->r->view, &spec.id);
}

static bool is_paused_due_time(const struct survey *s)
{
    const struct step_row *only = &s->round.single;
    return s->round.is_single && id_is_zero(&only->execution) && only->end.reason == REASON_PAUSED;
}

/* A job that has disabled itself keeps its deadline, and so does a due time that a pause has dropped. */
static bool is_left_out(const struct survey *s, uint64_t serial, const struct step_end *end)
{
    const bool is_off = end->reason == REASON_DISABLED || end->reason == REASON_PAUSED;
    struct error ignored; /* the list of problems reports it */
    if (end->status != RUN_SKIPPED || end->is_planned)
        return end->status == RUN_SKIPPED;
    if (end->reason == REASON_WITH_CRON)
        return has_run_unseen(s, serial);
    return is_off && serial == s->top && !is_paused_due_time(s) && !s->outlasts_pause &&
           row_find(s->r->view, KEY(&problems_table, serial, 0, PROBLEM_STOPPED, 0), &ignored) != STATUS_OK;
}

/* --- a success that makes up for a step --- */

struct cover {
    uint64_t values;
    int64_t due_ms, after_ms; /* the success has ended after `after_ms` */
    int64_t until_ms;         /* the job's newest success; a later run is only a part of one */
    bool is_overlap, needs_own_time;
    bool takes_any_values; /* the work had the defaults, and now the job has sets in their place */
    bool takes_narrowed;   /* only some hosts lacked the work */
};

/* A call, a run with a config of its own and a run that lacks hosts cannot. A narrowed run can if it has left no
 * problem. */
static bool can_stand_in(const struct cover *c, const struct execution_row *run)
{
    const bool is_whole = run->is_narrowed ? c->takes_narrowed : run->completed_ms <= c->until_ms;
    if (run->status != RUN_SUCCESS || run->completed_ms <= c->after_ms || !is_whole || run->trigger == TRIGGER_CALL ||
        execution_has_own_work(run) || (values_key(run->params) != c->values && !c->takes_any_values))
        return false;
    const enum reason reason = ended_reason(run);
    const bool is_in_time = c->needs_own_time ? run->scheduled_ms == c->due_ms : run->scheduled_ms >= c->due_ms;
    const bool is_own = c->is_overlap || run->scheduled_ms == c->due_ms;
    return (c->is_overlap || is_in_time) && (reason == REASON_NONE || (reason == REASON_SKIPS_REST && is_own));
}

struct stand_in {
    int64_t end_ms; /* 0: there is none */
    struct id round;
};

/* The newest such run. */
static struct stand_in find_stand_in(struct outlook_reader *r, const struct cover *c, struct id at)
{
    struct error ignored; /* lists of the runs report it */
    for (int i = 0; i < COVER_READ_MAX && !id_is_zero(&at); i++, r->work++) {
        struct execution_row ended;
        struct open_run open;
        if (state_get_execution(r->view, &at, &ended, &ignored) != STATUS_OK)
            at = state_get_open(r->view, &at, &open, &ignored) == STATUS_OK ? open.previous : (struct id){{0}};
        else if (can_stand_in(c, &ended))
            return (struct stand_in){ended.completed_ms, id_is_zero(&ended.round) ? at : ended.round};
        else
            at = ended.previous;
    }
    return (struct stand_in){.end_ms = 0};
}

/* Sets *ret if a later success with the same values has done the work of the step. */
static enum status find_cover(struct survey *s, const struct step_row *row, uint64_t serial, bool is_overlap,
                              struct stand_in *ret)
{
    struct outlook_reader *r = s->r;
    struct cover cover = {
        .due_ms = row->scheduled_ms, .after_ms = later(row->completed_ms, row->scheduled_ms), .is_overlap = is_overlap};
    struct bytes params = {NULL, 0};
    struct job_marks marks;
    struct job_spec spec;
    struct problem work;
    struct rollout_row rollout;
    enum status status = row_get_or_zeros(r->view, KEY(&rollouts_table, &row->execution), &rollout, r->err);
    cover.takes_narrowed = !status && rollout.is_all && rollout_total(&rollout) > 0 && !is_overlap;
    if (status || (status = state_get_marks(r->view, serial, &marks, r->err)) ||
        (marks.success_ms <= cover.after_ms && !cover.takes_narrowed) ||
        (status = state_get_spec(r->view, serial, &spec, r->err)))
        return status;
    cover.until_ms = marks.success_ms;
    cover.needs_own_time = spec.rules.every_run_counts != 0;
    const bool has_sets = spec.rules.set_count > 0, has_defaults = sets_find(spec.rules.sets, 0, NULL);
    status = or_absent(state_get_step_params(r->view, &s->round, serial, &params, r->err));
    cover.values = s->round.is_single || id_is_zero(&row->execution) ? s->values : values_key(params);
    cover.takes_any_values = has_sets && cover.values == 0 && !has_defaults;
    struct set_result of_set = {.due_ms = 0}; /* the runs of other sets may hide its newest one from the search */
    if (!status && has_sets)
        status = row_get_or_zeros(r->view, KEY(&set_results_table, serial, cover.values), &of_set, r->err);
    if (!status) /* under `placement: all` one run says nothing about the other nodes */
        status = row_get_or_zeros(r->view, KEY(&problems_table, serial, cover.values, PROBLEM_WORK, 0), &work, r->err);
    if (!status && (work.troubles == 0 || work.since_ms > cover.due_ms))
        *ret = find_stand_in(r, &cover, id_is_zero(&of_set.execution) ? marks.newest : of_set.execution);
    return status;
}

/* --- one step --- */

/* The overlap of a job above has blocked the step. Sets *ret if the round that was in the way leaves it out by plan. */
static enum status find_left_out_instead(struct survey *s, uint64_t above, uint64_t serial, bool *ret)
{
    struct outlook_reader *r = s->r;
    struct stand_in other = {.end_ms = 0};
    struct step_row row;
    enum status status = state_get_step(r->view, &s->round.id, above, &row, r->err);
    if (status || (status = find_cover(s, &row, above, true, &other)) || other.end_ms == 0 ||
        (status = state_get_step(r->view, &other.round, serial, &row, r->err)))
        return status;
    *ret = step_has_result(&row) && is_left_out(s, serial, &row.end);
    return STATUS_OK;
}

/* Sets *is_owed if the job has a problem with the work of this step, or may still get one. */
static enum status find_debt(struct survey *s, uint64_t serial, const struct step_row *row, bool *is_owed)
{
    struct outlook_reader *r = s->r;
    struct job_marks marks;
    struct bytes params = {NULL, 0};
    TRY(state_get_marks(r->view, serial, &marks, r->err));
    TRY(or_absent(state_get_step_params(r->view, &s->round, serial, &params, r->err)));
    const struct work_key work = {serial, params.size > 0 ? values_key(params) : s->values,
                                  later(row->scheduled_ms, row->run_ms)};

    /* The late results of agents become a problem only when the runs of their backlog have ended. */
    const bool may_change = (marks.flags & MARKS_HAS_COPIES) != 0 || reason_is_overlap((enum reason)row->end.cause);
    *is_owed |= may_change && marks.active > 0;

    struct problem stop;
    TRY(row_get_or_zeros(r->view, KEY(&problems_table, serial, 0, PROBLEM_STOPPED, 0), &stop, r->err));
    *is_owed |= stop.troubles != 0;

    bool has_item_problem = false;
    TRY(state_items_have_problem(r->view, &s->round.id, serial, &has_item_problem, r->err));
    *is_owed |= has_item_problem;

    /* The problems of calls and corrections have other times or values than the step. */
    struct health_row health;
    TRY(state_get_health(r->view, serial, &health, r->err));
    if (s->round.row.trigger == TRIGGER_CALL || s->round.row.is_corrected)
        *is_owed |= (health.troubles & (TROUBLE_FAILED | TROUBLE_MISSED | TROUBLE_BLOCKED)) != 0;
    return *is_owed ? STATUS_OK : state_work_is_listed(r->view, &work, is_owed, r->err);
}

/* A step without a success is waived if the list of problems does not ask for its work: that was dismissed or
 * covered. A step that was switched off or dropped can miss the deadline, but leaves nothing to repair afterwards. */
static enum status find_waiver(struct survey *s, const struct step_row *row, struct step_outlook *step)
{
    const enum reason cause = (enum reason)row->end.cause;
    const bool is_switched_off = (cause == REASON_DISABLED || cause == REASON_PAUSED) && step->serial != s->top;
    bool was_listed = work_end_of(&row->end, true) != WORK_NOT_WANTED && row->end.reason != REASON_FAILURES;
    if (is_paused_due_time(s) || (s->outlasts_pause && step->serial == s->top))
        TRY(job_work_counts(s->r->view, step->serial, false, &was_listed, s->r->err));
    was_listed |= s->is_listed;
    const bool may_be_waived = was_listed || (s->is_missed && (is_switched_off || reason_is_overlap(cause)));
    if (!s->accepts_later || !may_be_waived)
        return STATUS_OK;

    bool is_owed = false;
    TRY(find_debt(s, step->serial, row, &is_owed));
    if (!is_owed && row->end.reason == REASON_PARENT)
        TRY(or_absent(find_debt(s, (uint64_t)row->end.culprit, row, &is_owed)));
    step->is_waived = !is_owed;
    return STATUS_OK;
}

/* After an overlap, the run that was in the way does the work. */
static enum status take_result(struct survey *s, const struct step_row *row, struct step_outlook *step)
{
    const bool is_overlap = row->end.status == RUN_SKIPPED && reason_is_overlap((enum reason)row->end.cause);
    const uint64_t culprit = (uint64_t)row->end.culprit;
    struct stand_in cover = {.end_ms = 0};
    bool is_unwanted = false;
    step->outlook = (struct outlook){.kind = OUTLOOK_DONE, .end_ms = row->completed_ms};
    if (is_done(&row->end))
        return STATUS_OK;
    step->outlook.kind = OUTLOOK_NONE;
    if (is_left_out(s, step->serial, &row->end))
        return STATUS_OK;
    const bool accepts_later = s->accepts_later && s->round.row.trigger != TRIGGER_CALL;
    enum status status = accepts_later ? find_cover(s, row, step->serial, is_overlap, &cover) : STATUS_OK;
    if (!status && accepts_later && is_overlap && cover.end_ms == 0 && culprit != step->serial)
        status = find_left_out_instead(s, culprit, step->serial, &is_unwanted);
    if (!or_absent(status) && !is_unwanted && cover.end_ms == 0)
        status = find_waiver(s, row, step);
    if (is_unwanted || step->is_waived)
        return STATUS_OK;
    if (cover.end_ms != 0)
        step->outlook = (struct outlook){.kind = OUTLOOK_DONE, .end_ms = cover.end_ms};
    else if (is_overlap)
        step->outlook = (struct outlook){.kind = OUTLOOK_OPEN, .end_ms = s->r->now_ms, .is_guess = true};
    else
        step->outlook = (struct outlook){.kind = OUTLOOK_BROKEN, .culprit = step->serial, .end = row->end};
    return or_absent(status);
}

static enum status expect_step(struct survey *s, int64_t start_ms, struct step_outlook *step)
{
    int64_t usual_ms;
    const enum status status =
        usual_time(s->r, step->serial, s->values, s->round.row.scheduled_ms, s->count <= THOROUGH_STEPS, &usual_ms);
    expect_end(s->r, start_ms, usual_ms, &step->outlook);
    return status;
}

/* NOT_FOUND: the step has not begun. Not inlined, because its rows are large, and its caller is recursive. */
__attribute__((noinline)) static enum status take_stored(struct survey *s, struct step_outlook *step)
{
    struct outlook_reader *r = s->r;
    struct step_row row = s->round.single;
    struct open_run run;
    enum status status = !s->round.is_single ? state_get_step(r->view, &s->round.id, step->serial, &row, r->err)
                         : step->serial == (uint64_t)s->round.row.first ? STATUS_OK
                                                                        : STATUS_NOT_FOUND;
    step->is_stored = !status;
    if (status || (row.is_waiting && row.open == 0))
        return status ? status : STATUS_NOT_FOUND;
    step->followed = (row.flags & STEP_IS_ALONE) != 0 ? INT64_MAX : row.open > 0 ? 0 : (uint64_t)row.followed;
    if (row.open == 0)
        return take_result(s, &row, step);
    if (row.summary == SUMMARY_OPEN) { /* The usual time of one run says nothing about all items. */
        expect_end(r, r->now_ms, -1, &step->outlook);
        return STATUS_OK;
    }
    status = state_get_open(r->view, &row.newest_run, &run, r->err);
    if (status == STATUS_NOT_FOUND) /* its run is about to be created, or has ended on some nodes */
        return expect_step(s, row.started_ms != 0 ? row.started_ms : r->now_ms, step);
    step->waits_for_pause = !status && run.phase == PHASE_WAITING && run.reason == REASON_PAUSED;
    if (!status && run.extras.no_dependents)
        step->followed = INT64_MAX;
    return status ? status : expect_run(r, &run, s->count <= THOROUGH_STEPS, &step->outlook);
}

/* What the parents of a step that has not begun say together. */
struct parents {
    bool is_coming, is_guess;
    uint32_t count, certain;
    int64_t first_ms, last_ms; /* of the expected ends */
};

__attribute__((noinline)) static enum status take_coming(struct survey *s, const struct parents *parents,
                                                         struct step_outlook *step)
{
    struct job_spec spec;
    const enum status status = state_get_spec(s->r->view, step->serial, &spec, s->r->err);
    if (status || !(parents->is_coming || step->is_stored))
        return or_absent(status);
    const bool is_any = spec.rules.depends_any != 0;
    step->is_uncertain = !step->is_stored && parents->certain < (is_any ? 1 : parents->count);
    if (!spec.enabled) { /* it takes no time, and is open until it is skipped */
        expect_end(s->r, parents->last_ms, 0, &step->outlook);
        return STATUS_OK;
    }
    step->outlook.is_guess = parents->is_guess || spec.rules.approval_role != 0;
    step->followed = 0;
    return expect_step(s, is_any && parents->is_coming ? parents->first_ms : parents->last_ms, step);
}

static void add_parent(const struct survey *s, const struct step_outlook *parent, uint64_t child, struct parents *sum)
{
    const bool is_coming = parent->followed < child, is_open = parent->outlook.kind == OUTLOOK_OPEN;
    const int64_t end_ms = is_open ? parent->outlook.end_ms : s->r->now_ms;
    sum->count++;
    sum->certain += (parent->is_stored || is_coming) && !parent->is_uncertain;
    if (!is_coming)
        return;
    sum->first_ms = sum->is_coming && sum->first_ms < end_ms ? sum->first_ms : end_ms;
    sum->last_ms = later(sum->last_ms, end_ms);
    sum->is_guess |= is_open && parent->outlook.is_guess;
    sum->is_coming = true;
}

/* TOO_MANY, without a message: the survey has reached its limit. */
static enum status next_linked(struct survey *s, const struct row_table *table, uint64_t serial, uint64_t *other)
{
    s->r->work++;
    return ++s->links > 10 * DEADLINE_STEPS_MAX ? STATUS_TOO_MANY
                                                : outlook_next_link(s->r->view, table, serial, other, s->r->err);
}

/* The recursion is at most DEADLINE_STEPS_MAX deep. TOO_MANY as above. */
static enum status look_at(struct survey *s, uint64_t serial, struct step_outlook **ret)
{
    struct parents parents = {.last_ms = s->r->now_ms};
    struct step_outlook *step = *ret = map_get(&s->by_serial, &serial, sizeof serial), *parent;
    if (step != NULL || s->count == DEADLINE_STEPS_MAX)
        return step != NULL ? STATUS_OK : STATUS_TOO_MANY;
    step = *ret = &s->steps[s->count++];
    *step = (struct step_outlook){.serial = serial, .followed = INT64_MAX};
    if (map_put(&s->by_serial, &step->serial, sizeof serial, step, NULL) != STATUS_OK)
        return error_no_memory(s->r->err);
    enum status status = take_stored(s, step);
    if (status != STATUS_NOT_FOUND || s->round.row.active == 0)
        return or_absent(status);
    for (uint64_t other = 0;
         !(status = next_linked(s, &parents_table, serial, &other)) && !(status = look_at(s, other, &parent));)
        add_parent(s, parent, serial, &parents);
    return status == STATUS_NOT_FOUND ? take_coming(s, &parents, step) : status;
}

/* --- steps that a person has switched off --- */

static bool was_paused_at_begin(const struct survey *s, uint64_t serial)
{
    const struct outlook_reader *r = s->r;
    if (r->is_paused == NULL)
        return s->is_on_time;

    int64_t behind_ms = 0;
    struct error ignored; /* the deadline stands */
    if (state_get_clock_behind(r->view, &behind_ms, &ignored) != STATUS_OK)
        return false;
    return r->is_paused(r->arg, serial, id_time_ms(&s->round.id) - behind_ms);
}

/* A job that has disabled itself still owes its work. */
static bool was_disabled_at_begin(const struct survey *s, uint64_t serial)
{
    struct outlook_reader *r = s->r;
    struct error ignored; /* the deadline stands */
    if (row_find(r->view, KEY(&problems_table, serial, 0, PROBLEM_STOPPED, 0), &ignored) == STATUS_OK)
        return false;

    /* A step that was disabled later has a skipped run. */
    struct step_row row;
    return state_get_step(r->view, &s->round.id, serial, &row, &ignored) == STATUS_OK && id_is_zero(&row.execution);
}

/* Whether the step lacks its work only because it, or a step between it and the job of the deadline, was disabled or
 * paused before the round began. */
static bool was_switched_off(const struct survey *s, const struct step_outlook *step)
{
    const struct outlook_reader *r = s->r;
    if (step->outlook.kind == OUTLOOK_OPEN) {
        const bool will_be_paused =
            !step->is_stored && r->is_paused != NULL && r->is_paused(r->arg, step->serial, r->now_ms);
        return (step->waits_for_pause || will_be_paused) && was_paused_at_begin(s, step->serial);
    }

    const struct step_end *end = &step->outlook.end;
    const bool is_blocked = end->reason == REASON_PARENT;
    const uint64_t culprit = is_blocked ? (uint64_t)end->culprit : step->serial;
    const int64_t cause = is_blocked ? end->cause : end->reason;
    if (step->outlook.kind != OUTLOOK_BROKEN || end->status != RUN_SKIPPED || culprit == s->top)
        return false;
    if (cause == REASON_PAUSED)
        return was_paused_at_begin(s, culprit);
    return cause == REASON_DISABLED && was_disabled_at_begin(s, culprit);
}

/* --- all steps --- */

/* A failure says more than the steps that it has blocked. */
static void add_step(const struct outlook *step, struct outlook *sum)
{
    const int64_t end_ms = step->kind != OUTLOOK_NONE ? later(sum->end_ms, step->end_ms) : sum->end_ms;
    const bool is_guess = sum->is_guess || step->is_guess;
    if (step->kind > sum->kind || (step->kind == sum->kind && (sum->culprit == 0 || sum->end.reason == REASON_PARENT)))
        *sum = *step;
    sum->end_ms = end_ms;
    sum->is_guess = is_guess;
}

static enum status sum_steps(struct survey *s, uint64_t serial, bool is_deadline, struct outlook *ret)
{
    struct step_outlook *top, *last, *child;
    enum status status = look_at(s, serial, &top);
    if (status || (top->outlook.kind == OUTLOOK_NONE && !top->is_waived))
        return status;
    const bool leaves_steps_out = is_deadline && top->outlook.kind != OUTLOOK_BROKEN && !top->is_waived;
    bool has_waived = false;
    for (struct step_outlook *step = last = top; step != NULL && !status; step = step->next_covered) {
        add_step(&step->outlook, ret);
        has_waived |= step->is_waived;
        for (uint64_t other = 0; !(status = next_linked(s, &children_table, step->serial, &other)) &&
                                 !(status = look_at(s, other, &child));) {
            if (child->is_covered || (!child->is_stored && child->outlook.kind == OUTLOOK_NONE) ||
                (child->is_uncertain && !top->is_uncertain))
                continue;
            if (leaves_steps_out && was_switched_off(s, child))
                continue;
            child->is_covered = true;
            last = last->next_covered = child;
        }
        status = or_absent(status);
    }
    if (has_waived && ret->kind == OUTLOOK_DONE) /* nobody can say that the deadline was met */
        *ret = (struct outlook){.kind = OUTLOOK_NONE};
    return status;
}

static struct outlook whole_round(const struct round_row *row, int64_t now_ms)
{
    if (row->active > 0)
        return (struct outlook){.kind = OUTLOOK_OPEN, .end_ms = now_ms, .is_guess = true};
    return (struct outlook){.kind = round_status(row) == RUN_SUCCESS ? OUTLOOK_DONE : OUTLOOK_BROKEN,
                            .end_ms = row->completed_ms};
}

/* A due time without a run counts as a round of one skipped step. */
static enum status find_round(struct survey *s, const struct deadline_key *key)
{
    struct outlook_reader *r = s->r;
    struct deadline_row row;
    struct bytes params;
    enum status status = state_find_round(r->view, &key->round, &s->round, r->err);
    if (!status &&
        !(status = state_get_step_params(r->view, &s->round, (uint64_t)s->round.row.first, &params, r->err))) {
        s->values = values_key(params);
        return STATUS_OK;
    }
    if (status != STATUS_NOT_FOUND || (status = state_get_deadline(r->view, &deadlines_table, key, &row, r->err)))
        return status;
    s->values = (uint64_t)row.set;
    s->round = (struct round){
        .id = key->round,
        .row = {.first = (int64_t)key->serial, .trigger = TRIGGER_SCHEDULE, .scheduled_ms = row.due_ms},
        .is_single = true,
        .single = {.scheduled_ms = row.due_ms, .end = {.status = RUN_SKIPPED, .reason = row.missed_for}}};
    return row.missed_for != REASON_NONE ? STATUS_OK : STATUS_NOT_FOUND;
}

/* A pause is the reason of a skipped step even if its parents would not have started it, so this asks the parents. */
static enum status read_paused_step(struct survey *s, const struct deadline_key *key)
{
    struct outlook_reader *r = s->r;
    struct step_row step;
    TRY(state_get_step(r->view, &key->round, key->serial, &step, r->err));
    if (step.end.cause != REASON_PAUSED)
        return STATUS_OK;

    for (uint64_t parent = 0; !s->outlasts_pause;) {
        TRY(outlook_next_link(r->view, &parents_table, key->serial, &parent, r->err));
        const enum status status = state_get_step(r->view, &key->round, parent, &step, r->err);
        TRY(or_absent(status));
        if (status == STATUS_OK)
            s->outlasts_pause = !step.end.is_planned && step.end.reason != REASON_SKIPS_REST;
    }
    return STATUS_OK;
}

static enum status read_deadline(struct survey *s, const struct deadline_key *key)
{
    TRY(or_absent(read_paused_step(s, key)));

    struct deadline_row row;
    const enum status status = state_get_deadline(s->r->view, &deadlines_table, key, &row, s->r->err);
    s->is_missed = !status && row.is_owed;
    s->is_listed = !status && row.is_listed;
    s->is_on_time = !status && row.state == DEADLINE_ON_TIME;
    return or_absent(status);
}

enum status outlook_of_steps(struct outlook_reader *r, const struct deadline_key *key, bool accepts_later,
                             struct outlook *ret)
{
    struct survey *s = malloc(sizeof *s);
    if (s == NULL)
        return error_no_memory(r->err);
    memset(s, 0, offsetof(struct survey, steps));
    s->r = r;
    s->accepts_later = accepts_later;
    map_init(&s->by_serial);
    *ret = (struct outlook){.kind = OUTLOOK_NONE};
    enum status status = find_round(s, key);
    if (!status && accepts_later && key->serial != 0)
        status = read_deadline(s, key);
    s->top = key->serial != 0 ? key->serial : (uint64_t)s->round.row.first;
    if (!status)
        status = sum_steps(s, s->top, key->serial != 0, ret);
    if (status == STATUS_TOO_MANY)
        *ret = whole_round(&s->round.row, r->now_ms);
    map_deinit(&s->by_serial);
    free(s);
    return status == STATUS_TOO_MANY ? STATUS_OK : or_absent(status);
}

const char *outlook_cause(const struct outlook *outlook)
{
    if (outlook->culprit == 0)
        return NULL;
    return outlook->kind == OUTLOOK_OPEN          ? "waits for approval"
           : outlook->end.status == RUN_SUCCESS   ? "did not run on all its hosts"
           : outlook->end.reason == REASON_PARENT ? "was blocked"
                                                  : step_end_words(&outlook->end);
}

enum deadline_state outlook_judge(const struct outlook *outlook, int64_t at_ms, bool has_passed)
{
    if (outlook->kind == OUTLOOK_NONE)
        return DEADLINE_VOID;
    if (outlook->kind == OUTLOOK_DONE)
        return outlook->end_ms <= at_ms ? DEADLINE_MET : DEADLINE_MISSED;
    if (has_passed)
        return DEADLINE_MISSED;
    if (outlook->kind == OUTLOOK_BROKEN)
        return DEADLINE_AT_RISK;
    const int64_t margin_ms = outlook->culprit != 0 ? APPROVAL_MARGIN_MS : 0;
    return outlook->end_ms + margin_ms > at_ms ? DEADLINE_AT_RISK : DEADLINE_ON_TIME;
}
