/* Decides the shown state of a job. A list calls this for each job, so a quick, healthy job costs only a few lookups,
 * and every walk has a limit. */
#include "node/views/shown_state.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/scope.h"
#include "node/views/private_params.h"
#include "node/views/problems.h"
#include "node/views/run_json.h"
#include "state/preflight/preflight.h"
#include "state/problems/system.h"
#include "state/retention/history.h"
#include "state/rounds/zone.h"
#include "state/runs/ended.h"
#include "state/unusual/unusual.h"
#include "state/warnings/warnings.h"
#include "state/runs/excluded_hours.h"
#include "state/words/result.h"

enum {
    OPEN_RUNS_READ_MAX = 256,
    HISTORY_READ_MAX = 100,
    PARENTS_READ_MAX = 32,
    OVERRUNS_MIN = 3,       /* so many runs in a row have each caused a skip */
    INTERVAL_MIN_MS = 1000, /* of any schedule */
};

static const struct {
    const char *name, *tone;
    bool needs_attention;
} states[] = {
    [SHOWN_CANNOT_START] = {"cannot_start", "bad", true},
    [SHOWN_LATE] = {"late", "warning", true},
    [SHOWN_ALWAYS_SLOW] = {"slow", "warning", true},
    [SHOWN_SKIPPING] = {"skipping", "warning", false},
    [SHOWN_RUNNING] = {"running", "busy", false},
    [SHOWN_WAITING] = {"waiting", "busy", false},
    [SHOWN_UNUSUAL] = {"unusual", "warning", false},
    [SHOWN_CANCELLED] = {"cancelled", "neutral", false},
    [SHOWN_NO_RUNS] = {"no_runs", "neutral", false},
    [SHOWN_WARNING] = {"warning", "warning", false},
    [SHOWN_ENDED] = {"ended", "warning", true},
    [SHOWN_AT_RISK] = {"at_risk", "warning", true},
    [SHOWN_PARENT_DISABLED] = {"parent_disabled", "neutral", false},
};

const char *shown_name(enum shown_state state)
{
    return states[state].name;
}

struct verdict {
    const struct health_reader *reader;
    struct state_view *view;
    uint64_t serial;
    const struct problem_owner *owner; /* during the walk over problems */
    struct error *err;

    enum shown_state state;
    char reason[HEALTH_REASON_SIZE];
    uint32_t problems; /* that change no health */
    bool is_running, is_waiting, lacks_machine;
    enum reason wait;                  /* of the oldest run that waits */
    char awaited[NODE_TEXT_SIZE + 32]; /* words in place of that reason, or "" */
};

/* Returns whether `state` has replaced a less important one. */
static bool offer(struct verdict *v, enum shown_state state)
{
    if (v->state != SHOWN_AS_HEALTH && v->state <= state)
        return false;
    v->state = state;
    v->reason[0] = '\0';
    return true;
}

/* --- troubles that change no health --- */

static enum status judge_warnings(struct verdict *v)
{
    struct rows rows = rows_of(v->view, KEY(&early_warnings_table, v->serial), v->err);
    struct early_warning warning;
    while (rows_next(&rows, &warning)) {
        struct job_spec job;
        const enum status status = state_get_spec(v->view, v->serial, &job, v->err);
        if (status != STATUS_OK)
            return rows_end(&rows, status);

        const bool is_current = job.enabled && job.version == warning.job_version;
        if (!is_current)
            continue;
        if (warning.kind == EARLY_WARNING_CANNOT_START && offer(v, SHOWN_CANNOT_START))
            (void)snprintf(v->reason, sizeof v->reason, "on %s: %s", warning.place, warning.cause);
        if (warning.kind == EARLY_WARNING_ENDED && offer(v, SHOWN_ENDED))
            (void)snprintf(v->reason, sizeof v->reason, "%s", warning.cause);
    }
    return rows_end(&rows, STATUS_OK);
}

/* Only two kinds of problems leave a job's health OK: see problem_health. */
static enum shown_state state_of_problem(const struct problem *problem)
{
    if (problem->key.kind != PROBLEM_DEADLINE)
        return SHOWN_ALWAYS_SLOW;
    return (problem->troubles & TROUBLE_LATE) != 0 ? SHOWN_LATE : SHOWN_AT_RISK;
}

static bool judge_problem(void *arg, const struct problem *problem)
{
    struct verdict *v = arg;
    v->problems++;
    if (offer(v, state_of_problem(problem))) {
        problem_cause(v->view, v->owner, problem, v->reason);
        private_params_cut_text((struct param_reader){v->view, v->reader->scope, v->serial}, v->reason);
    }
    return true;
}

static enum status judge_troubles(struct verdict *v)
{
    TRY(judge_warnings(v));

    bool has_problems = false;
    TRY(row_exists(v->view, KEY(&health_table, v->serial), &has_problems, v->err));
    if (!has_problems)
        return STATUS_OK;

    struct problem_owner owner;
    TRY(problem_owner_read(v->reader, v->view, v->serial, &owner, v->err));
    v->owner = &owner;
    const enum status status = problems_walk(v->reader, v->view, &owner, judge_problem, v, v->err);
    v->owner = NULL;
    return status;
}

enum status shown_trouble_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                               enum shown_state *ret, struct error *err)
{
    struct verdict v = {.reader = reader, .view = view, .serial = serial, .err = err};
    TRY(judge_troubles(&v));
    *ret = v.state;
    return STATUS_OK;
}

/* --- open runs --- */

static bool is_at_work(const struct open_run *run)
{
    const bool is_held_up = run_is_detached(run) || run->extras.attachment.waiting_for.size > 0;
    if (run->phase != PHASE_RUNNING || is_held_up)
        return false;

    /* A rollout keeps its phase while it only waits for further hosts. */
    const struct bytes counts = run->extras.host_counts;
    const size_t at = sizeof(uint32_t) * RUN_RUNNING;
    return counts.size < at + sizeof(uint32_t) || load_le32((const uint8_t *)counts.data + at) > 0;
}

static enum status read_node_down(const struct verdict *v, const char *node, bool *ret)
{
    char subject[sizeof "node " + NODE_TEXT_SIZE];
    (void)snprintf(subject, sizeof subject, "node %s", node);

    struct problem problem;
    const enum status status = state_get_system_problem(v->view, SYSTEM_NODE_DOWN, subject, &problem, v->err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

static bool is_wait_for_machine(enum reason reason)
{
    const bool is_for_node = reason == REASON_NO_NODE || reason == REASON_NODE_ABSENT || reason == REASON_TEAM_NODES;
    return is_for_node || reason == REASON_NO_HOST || reason == REASON_HOST_ABSENT;
}

static enum status judge_open_run(struct verdict *v, struct id execution)
{
    struct open_run run;
    TRY(state_get_open(v->view, &execution, &run, v->err));
    const bool has_started = is_at_work(&run);

    /* Nobody knows whether a command on such a node still runs. */
    bool is_node_down = false;
    if (has_started && run.node[0] != '\0')
        TRY(read_node_down(v, run.node, &is_node_down));
    if (!is_node_down) /* the problem opens later, and never for a drained node */
        TRY(run_read_node_away(v->view, &run, &is_node_down, v->err));

    v->is_running = has_started && !is_node_down;
    if (v->is_running || v->is_waiting)
        return STATUS_OK;

    v->is_waiting = true;
    v->wait = run_shown_reason(&run);
    v->lacks_machine = is_node_down || is_wait_for_machine(v->wait);
    if (run.extras.on_hosts == ON_ALL_HOSTS && v->wait == REASON_NONE)
        (void)snprintf(v->awaited, sizeof v->awaited, "for its hosts");
    if (is_node_down)
        (void)snprintf(v->awaited, sizeof v->awaited, "for %s, which is down", run.node);
    return STATUS_OK;
}

/* The oldest runs come first, and they start first. */
static enum status read_activity(struct verdict *v)
{
    struct rows rows = rows_of(v->view, KEY(&open_by_job_table, v->serial), v->err);
    enum status status = STATUS_OK;
    for (int i = 0; i < OPEN_RUNS_READ_MAX && rows_next_key(&rows); i++) {
        status = judge_open_run(v, key_id(&rows.key, 1));
        if (status != STATUS_OK || v->is_running)
            break;
    }
    return rows_end(&rows, status);
}

enum status shown_is_running(struct state_view *view, uint64_t serial, bool *ret, struct error *err)
{
    struct verdict v = {.view = view, .serial = serial, .err = err};
    TRY(read_activity(&v));
    *ret = v.is_running;
    return STATUS_OK;
}

/* Uses the words that the run itself has in lists. */
static enum status describe_wait(struct verdict *v)
{
    if (v->awaited[0] != '\0') {
        (void)snprintf(v->reason, sizeof v->reason, "%s", v->awaited);
        return STATUS_OK;
    }

    auto_json cJSON *run = cJSON_CreateObject();
    bool is_whole = cJSON_AddStringToObject(run, "status", "pending") != NULL;
    is_whole &= cJSON_AddStringToObject(run, "reason", reason_name(v->wait)) != NULL;
    if (!is_whole)
        return error_no_memory(v->err);

    struct result_words words;
    result_describe(run, &words);
    (void)snprintf(v->reason, sizeof v->reason, "%s", words.detail);
    return STATUS_OK;
}

/* --- ended runs --- */

/* NOT_FOUND: the history is too short. */
static enum status judge_skips(struct verdict *v, const struct job_marks *marks)
{
    if (marks->duration_ms < INTERVAL_MIN_MS)
        return STATUS_OK;

    struct execution_row run = {.previous = marks->newest};
    int overruns = 0, skips = 0;
    for (int i = 0; i < HISTORY_READ_MAX && overruns < OVERRUNS_MIN; i++) {
        const struct id at = run.previous;
        TRY(history_read_run(v->view, &at, &run, v->err));

        if (run.status == RUN_SKIPPED) {
            skips += run.trigger == TRIGGER_SCHEDULE && reason_is_overlap(ended_reason(&run));
        } else if (skips > 0) {
            overruns++;
            skips = 0;
        } else if (run.status != RUN_PENDING) { /* an open run can still cause a skip */
            return STATUS_OK;
        }
    }

    if (overruns == OVERRUNS_MIN && offer(v, SHOWN_SKIPPING))
        (void)snprintf(v->reason, sizeof v->reason, "its runs take longer than the time between them");
    return STATUS_OK;
}

/* NOT_FOUND: the newest successes have no warning. */
static enum status judge_run_warning(struct verdict *v)
{
    struct run_warning warning;
    TRY(run_warning_find(v->view, v->serial, &warning, NULL, v->err));
    if (!offer(v, SHOWN_WARNING))
        return STATUS_OK;

    if (warning.is_on_host)
        (void)snprintf(v->reason, sizeof v->reason, "on %s: %s", warning.place, warning.text);
    else
        (void)snprintf(v->reason, sizeof v->reason, "%s", warning.text);
    private_params_cut_text((struct param_reader){v->view, v->reader->scope, v->serial}, v->reason);
    return STATUS_OK;
}

/* NOT_FOUND: no run is unusual. */
static enum status judge_unusual(struct verdict *v, const struct job_marks *marks)
{
    struct unusual_note note;
    TRY(unusual_find(v->view, &marks->newest, &note, v->err));
    if (id_compare(&note.execution, &marks->newest) == 0 && offer(v, SHOWN_UNUSUAL))
        (void)snprintf(v->reason, sizeof v->reason, "%s", note.text);
    return STATUS_OK;
}

/* --- the jobs above a step --- */

/* A job that has reached its end has started its steps for all its due times. */
static enum status read_is_stopped(const struct verdict *v, const struct job_spec *job, bool *ret)
{
    *ret = false;
    if (job->enabled)
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(v->view, &job->id, &row, v->err));
    *ret = row.disabled_reason != DISABLED_ENDED && row.disabled_reason != DISABLED_MAX_RUNS;
    return STATUS_OK;
}

/* Reads the link to the parent after *parent, which starts at 0. NOT_FOUND: there is none. TOO_MANY: `budget`, the
 * number of links that the search may still read, is used up. */
static enum status next_parent(const struct verdict *v, uint64_t serial, int *budget, uint64_t *parent,
                               struct link_row *ret)
{
    if (--*budget < 0)
        return STATUS_TOO_MANY;

    struct rows rows = rows_after(v->view, KEY(&parents_table, serial), KEY(&parents_table, serial, *parent), v->err);
    if (rows_next(&rows, ret))
        *parent = key_number(&rows.key, 1);
    return rows_end(&rows, rows.status);
}

/* Finds a disabled first job if neither this job nor one above it can begin a round. Otherwise *ret is 0. */
static enum status find_disabled_first(const struct verdict *v, uint64_t serial, int *budget, uint64_t *ret)
{
    struct job_spec job;
    bool is_stopped = false;
    TRY(state_get_spec(v->view, serial, &job, v->err));
    TRY(read_is_stopped(v, &job, &is_stopped));
    *ret = is_stopped || spec_is_step(&job) ? serial : 0;

    struct link_row link = {};
    uint64_t parent = 0;
    for (int64_t i = 0; i < job.rules.depends_count && *ret != 0; i++) {
        TRY(next_parent(v, serial, budget, &parent, &link));
        TRY(find_disabled_first(v, parent, budget, ret));
    }
    return STATUS_OK;
}

/* Finds a disabled job, this one or one above it, that keeps this job from running. *ret 0: there is none. */
static enum status find_disabled(const struct verdict *v, uint64_t serial, int *budget, uint64_t *ret)
{
    *ret = 0;
    struct job_spec job;
    bool is_stopped = false;
    TRY(state_get_spec(v->view, serial, &job, v->err));
    TRY(read_is_stopped(v, &job, &is_stopped));
    if (is_stopped)
        *ret = serial;
    if (is_stopped || !spec_is_step(&job))
        return STATUS_OK;

    /* One disabled parent stops a join, and one working parent starts a job with `any`. */
    struct link_row link = {};
    uint64_t parent = 0;
    for (int64_t i = 0; i < job.rules.depends_count; i++) {
        TRY(next_parent(v, serial, budget, &parent, &link));
        if (link.on == LINK_ON_ALWAYS)
            continue;

        TRY(find_disabled(v, parent, budget, ret));
        const bool is_decided = job.rules.depends_any ? *ret == 0 : *ret != 0;
        if (is_decided)
            return STATUS_OK;
    }

    /* A cleanup also runs after a skipped parent, if any job above it has started. */
    return job.rules.is_cleanup ? find_disabled_first(v, serial, budget, ret) : STATUS_OK;
}

static enum status judge_parents(struct verdict *v)
{
    int budget = PARENTS_READ_MAX;
    uint64_t disabled = 0;
    const enum status status = find_disabled(v, v->serial, &budget, &disabled);
    if (status == STATUS_TOO_MANY)
        return STATUS_OK;
    TRY(status);
    if (disabled == 0)
        return STATUS_OK;

    struct job_spec job;
    TRY(state_get_spec(v->view, disabled, &job, v->err));
    const bool is_visible = scope_has_job(v->view, disabled, v->reader->scope);
    if (offer(v, SHOWN_PARENT_DISABLED))
        (void)snprintf(v->reason, sizeof v->reason, "%s is disabled", is_visible ? job.name : "a job above it");
    return STATUS_OK;
}

/* --- the whole --- */

static enum status judge(struct verdict *v, enum health_state health)
{
    struct job_marks marks;
    TRY(state_get_marks(v->view, v->serial, &marks, v->err));
    if (marks.active > 0)
        TRY(read_activity(v));
    if (health != HEALTH_OK)
        return STATUS_OK;

    TRY(judge_troubles(v));
    TRY(or_absent(judge_run_warning(v)));
    TRY(or_absent(judge_skips(v, &marks)));
    if (v->is_running)
        (void)offer(v, SHOWN_RUNNING);
    if (v->is_waiting && offer(v, SHOWN_WAITING))
        return describe_wait(v);

    const bool may_be_step = (marks.flags & MARKS_HAS_MORE) != 0;
    if (may_be_step && v->state == SHOWN_AS_HEALTH)
        TRY(or_absent(judge_parents(v)));

    if (marks.last_status == RUN_SUCCESS)
        return or_absent(judge_unusual(v, &marks));
    if (marks.last_status == RUN_CANCELLED)
        (void)offer(v, SHOWN_CANCELLED);
    if (marks.last_status == RUN_PENDING)
        (void)offer(v, SHOWN_NO_RUNS);
    return STATUS_OK;
}

static void copy_verdict(const struct verdict *v, struct shown_job *ret)
{
    ret->state = v->state;
    ret->lacks_machine = v->lacks_machine && !v->is_running;
    (void)stpcpy(ret->reason, v->reason);
}

enum status shown_state_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                             enum health_state health, struct shown_job *ret, struct error *err)
{
    struct verdict v = {.reader = reader, .view = view, .serial = serial, .err = err};
    TRY(judge(&v, health));
    copy_verdict(&v, ret);
    return STATUS_OK;
}

enum status shown_wait_read(struct state_view *view, uint64_t serial, struct shown_job *ret, struct error *err)
{
    struct verdict v = {.view = view, .serial = serial, .err = err};
    TRY(read_activity(&v));
    if (v.is_waiting && !v.is_running) {
        v.state = SHOWN_WAITING;
        TRY(describe_wait(&v));
    }
    copy_verdict(&v, ret);
    return STATUS_OK;
}

static const char *tone_of(enum health_state health)
{
    if (health == HEALTH_OK)
        return "good";
    if (health == HEALTH_SLOW)
        return "warning";
    return health_needs_attention(health) ? "bad" : "neutral";
}

enum status shown_state_append(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                               const struct job_health *health, struct buffer *out, struct error *err)
{
    struct verdict v = {.reader = reader, .view = view, .serial = serial, .err = err};
    if (view == NULL)
        v.state = SHOWN_NO_RUNS;
    else
        TRY(judge(&v, health->state));

    buffer_append_string(out, ",\"shown\":");
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    if (v.state == SHOWN_AS_HEALTH) {
        json_member_string(&w, "state", health_name(health->state));
        json_member_string(&w, "reason", health->reason);
        json_member_string(&w, "tone", tone_of(health->state));
    } else {
        /* The released state `late` includes deadlines that are only at risk. */
        json_member_string(&w, "state", shown_name(v.state == SHOWN_AT_RISK ? SHOWN_LATE : v.state));
        json_member_string(&w, "reason", v.reason);
        json_member_string(&w, "tone", states[v.state].tone);
    }

    if (v.state == SHOWN_AT_RISK)
        json_member_bool(&w, "at_risk", true);
    if (states[v.state].needs_attention || health_needs_attention(health->state))
        json_member_bool(&w, "needs_attention", true);
    if (v.is_running || v.is_waiting)
        json_member_string(&w, "activity", v.is_running ? "running" : "waiting");
    if (v.problems > 0)
        json_member_int(&w, "problems", v.problems);
    json_object_end(&w);
    return STATUS_OK;
}
