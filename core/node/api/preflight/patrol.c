/* Decides when this node checks which job. A pass visits all jobs once an hour, and appointments visit single ones in
 * between. Each tick does a fixed amount of work, which limits the CPU time with any number of jobs and hosts. All of
 * this is in memory: after a restart, the first pass finds the same results again. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/timer.h"
#include "model/document.h"
#include "node/api/preflight/findings.h"
#include "node/api/preflight/preflight.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "state/preflight/preflight.h"

enum {
    HOUR_MS = 3600 * 1000,
    FIRST_PASS_MS = 2 * 60 * 1000, /* agents have connected by then */
    SETTLE_MS = 30 * 1000,         /* after an edit, and between the two checks; a deployment may be under way */
    WATCH_MS = 5 * 60 * 1000,      /* while a warning is open */
    TICK_MS = 200,

    /* The work of a tick, and the price of each step. */
    TICK_WORK = 512,
    WORK_OF_JOB = 24,
    WORK_OF_HOST_CHECK = 32,
    WORK_OF_NODE_CHECK = TICK_WORK,

    OPEN_CHECKS_MAX = 64,
    APPOINTMENTS_MAX = 1024, /* the second half is for confirmations, which no pass can replace */
    DIGESTS_MAX = 8192,
    GAPS_COMPARED = 8,
    ANCESTORS_MAX = 16,
};

enum purpose { FOR_PASS, FOR_EDIT, FOR_CONFIRMATION, FOR_WATCH, FOR_FAILURE };

struct appointment {
    uint64_t job;
    uint32_t host; /* unless it is for all places; 0: this node */
    enum purpose purpose;
    uint64_t due_ms;
};

struct open_check {
    struct patrol *patrol; /* NULL: free */
    struct finding finding;
    enum purpose purpose;
    uint64_t digest;
};

struct patrol {
    struct api *api;
    uv_timer_t timer;
    uint64_t wakes_ms, ticked_ms;
    int work_left;

    uint64_t pass_ms;              /* when the next pass begins */
    uint64_t next_job;             /* of the present pass; 0: there is none */
    uint64_t healthy[DIGESTS_MAX]; /* check_job_digest of what this pass has found in order */
    struct appointment appointments[APPOINTMENTS_MAX];
    uint32_t appointment_count;

    /* The present visit, if `checked` has a job: */
    struct checked_job checked;
    struct appointment visit;
    struct job_place cursor;
    bool has_nothing_local; /* a check on a node could find nothing */

    struct open_check checks[OPEN_CHECKS_MAX];
    uint32_t open_count;
    bool checks_node;
};

static void on_timer(uv_timer_t *timer);

static uint64_t now_of(const struct patrol *patrol)
{
    return timer_now_ms(patrol->api->config.loop);
}

static void wake_by(struct patrol *patrol, uint64_t at_ms)
{
    if (at_ms < patrol->ticked_ms + TICK_MS)
        at_ms = patrol->ticked_ms + TICK_MS;
    if (at_ms >= patrol->wakes_ms)
        return;

    patrol->wakes_ms = at_ms;
    timer_start(&patrol->timer, on_timer, at_ms > now_of(patrol) ? at_ms - now_of(patrol) : 0, 0);
}

/* --- appointments --- */

static void begin_pass_soon(struct patrol *patrol)
{
    if (patrol->pass_ms > now_of(patrol) + WATCH_MS)
        patrol->pass_ms = now_of(patrol) + WATCH_MS;
    wake_by(patrol, patrol->pass_ms);
}

static void appoint(struct patrol *patrol, uint64_t job, uint32_t host, enum purpose purpose, uint64_t after_ms)
{
    if (patrol->appointment_count >= (purpose == FOR_CONFIRMATION ? APPOINTMENTS_MAX : APPOINTMENTS_MAX / 2)) {
        if (purpose == FOR_EDIT)
            begin_pass_soon(patrol);
        return;
    }

    for (uint32_t i = 0; i < patrol->appointment_count; i++) {
        const struct appointment *other = &patrol->appointments[i];
        const bool is_same_place = other->host == host || purpose == FOR_FAILURE;
        const bool is_same_errand = other->job == job && other->purpose == purpose;
        if (is_same_errand && is_same_place)
            return;
    }
    const uint64_t due_ms = now_of(patrol) + after_ms;
    patrol->appointments[patrol->appointment_count++] = (struct appointment){job, host, purpose, due_ms};
    wake_by(patrol, due_ms);
}

static struct appointment *earliest(struct patrol *patrol)
{
    struct appointment *first = NULL;
    for (uint32_t i = 0; i < patrol->appointment_count; i++)
        if (first == NULL || patrol->appointments[i].due_ms < first->due_ms)
            first = &patrol->appointments[i];
    return first;
}

static bool is_failure_here(const struct patrol *patrol, const struct state_change *change)
{
    if (change->status != RUN_FAILED && change->status != RUN_TIMEOUT)
        return false;
    if (change->kind != CHANGE_CLOSED)
        return change->kind == CHANGE_HOST_RUN && change->is_new_status;

    const char *node = cluster_node_id(patrol->api->config.cluster);
    return texts_equal(change->row, (struct bytes){node, strlen(node)});
}

void patrol_changes(struct patrol *patrol, const struct state_changes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind == CHANGE_JOB)
            appoint(patrol, change->serial, 0, FOR_EDIT, SETTLE_MS);
        else if (is_failure_here(patrol, change))
            appoint(patrol, change->serial, change->host, FOR_FAILURE, 0);
    }
}

/* --- which jobs --- */

/* A frequent job shows a fault by itself, about as soon as a check would. */
static bool is_due_rarely(const struct api *api, const struct job_spec *spec)
{
    int64_t due_ms, until_ms;
    if (!scheduler_job_next(api->config.scheduler, spec->serial, &due_ms))
        return false;
    if (scheduler_job_is_paused(api->config.scheduler, spec->serial, due_ms, &until_ms))
        return false;

    struct schedule *schedule = NULL;
    struct error ignored; /* the scheduler holds such a job, which is a problem of its own */
    if (job_spec_compile(spec, api->config.scheduler, &schedule, &ignored) != STATUS_OK)
        return false;

    int64_t last_ms = due_ms;
    int gaps = 0;
    while (gaps < GAPS_COMPARED && schedule_next(schedule, last_ms, &last_ms))
        gaps++;
    schedule_free(schedule);
    return gaps < GAPS_COMPARED || last_ms - due_ms >= (int64_t)GAPS_COMPARED * HOUR_MS;
}

/* A step is as frequent as the job above it that has a schedule. NOT_FOUND: the job gets no checks. */
static enum status find_rare_schedule(const struct api *api, struct state_view *view, struct job_spec spec,
                                      struct error *err)
{
    for (int depth = 0; depth < ANCESTORS_MAX && spec.enabled; depth++) {
        if (spec_has_schedule(&spec))
            return is_due_rarely(api, &spec) ? STATUS_OK : STATUS_NOT_FOUND;

        struct rows parents = rows_of(view, KEY(&parents_table, spec.serial), err);
        TRY(rows_first_key(&parents));
        TRY(state_get_spec(view, key_number(&parents.key, 1), &spec, err));
    }
    return STATUS_NOT_FOUND;
}

/* NOT_FOUND: an earlier failure has had its look at the script, or there is no success to compare with. */
static enum status find_first_failure(struct state_view *view, const struct job_spec *spec, struct error *err)
{
    struct job_marks marks;
    TRY(state_get_marks(view, spec->serial, &marks, err));
    const bool follows_success = marks.success_ms != 0 && marks.failures <= 1;
    return follows_success && strcmp(spec->executor, "shell") == 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

static bool contains(struct bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* NOT_FOUND: the job gets no check. */
static enum status load_job(struct patrol *patrol, struct state_view *view, struct error *err)
{
    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    struct job_spec spec;
    TRY(row_load(view, KEY(&sched_table, patrol->visit.job), &kept, &spec, err));
    if (job_name_is_hidden(spec.name) || spec.rules.ping_grace_ms > 0)
        return STATUS_NOT_FOUND;
    if (patrol->visit.purpose == FOR_FAILURE)
        TRY(find_first_failure(view, &spec, err));
    else
        TRY(find_rare_schedule(patrol->api, view, spec, err));

    struct job_row row;
    TRY(state_get_job(view, &spec.id, &row, err));
    if (contains(document_member(row.document, "preflight"), "false"))
        return STATUS_NOT_FOUND;
    patrol->has_nothing_local = strcmp(spec.executor, "shell") != 0 && !contains(row.document, "${");
    return checked_job_init(&patrol->checked, spec.serial, buffer_bytes(&kept), row.document, err);
}

/* --- checks --- */

static enum status take_result(const struct open_check *check, const struct check_result *result, struct error *err)
{
    struct patrol *patrol = check->patrol;
    const struct finding *finding = &check->finding;
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(cluster_state(patrol->api->config.cluster), &view, err));
    if (check->purpose == FOR_FAILURE)
        return finding_note_script(patrol->api, &view, finding->job, result->text, err);

    if (result->verdict == CHECK_OK)
        patrol->healthy[check->digest % DIGESTS_MAX] = check->digest;
    enum finding_sequel sequel = SEQUEL_NONE;
    const enum status status = finding_settle(patrol->api, &view, finding, result, &sequel, err);
    if (sequel == SEQUEL_CONFIRM)
        appoint(patrol, finding->job, finding->place.host, FOR_CONFIRMATION, SETTLE_MS);
    else if (sequel == SEQUEL_WATCH)
        appoint(patrol, finding->job, finding->place.host, FOR_WATCH, WATCH_MS);
    return status;
}

static void on_checked(void *arg, const struct check_result *result)
{
    struct open_check *check = arg;
    struct patrol *patrol = check->patrol;
    struct error ignored; /* the next check comes to the same result */
    if (!patrol->api->draining)
        (void)!take_result(check, result, &ignored);

    patrol->checks_node &= check->finding.place.host != 0;
    patrol->open_count--;
    check->patrol = NULL;
}

/* Many jobs call one program with different arguments, so a pass checks that once. */
static bool is_known_healthy(const struct patrol *patrol, struct open_check *check)
{
    if (patrol->has_nothing_local || check->purpose != FOR_PASS)
        return patrol->has_nothing_local;

    const struct job *job = patrol->checked.job;
    const struct team *team = teams_find(&patrol->api->indexes.teams, job->name, job->tags);
    check->digest = check_job_digest(job, team != NULL ? team->name : "");
    return check->digest != 0 && patrol->healthy[check->digest % DIGESTS_MAX] == check->digest;
}

static void start_check(struct patrol *patrol, const struct job_place *place)
{
    const enum purpose purpose = patrol->visit.purpose;
    struct open_check *check = patrol->checks;
    while (check->patrol != NULL)
        check++;
    *check = (struct open_check){.patrol = patrol,
                                 .purpose = purpose,
                                 .finding = {.job = patrol->visit.job,
                                             .job_version = patrol->checked.spec.version,
                                             .place = *place,
                                             .is_second = purpose == FOR_CONFIRMATION}};
    patrol->open_count++;
    if (place->host == 0 && is_known_healthy(patrol, check)) {
        on_checked(check, &(struct check_result){.verdict = CHECK_OK});
        return;
    }

    struct error ignored; /* such as an older agent */
    const uint32_t flags = purpose == FOR_FAILURE ? CHECK_SCRIPT_TIME : 0;
    patrol->checks_node = place->host == 0;
    patrol->work_left -= place->host == 0 ? WORK_OF_NODE_CHECK : WORK_OF_HOST_CHECK;
    if (place_check(patrol->api, &patrol->checked, place, flags, on_checked, check, &ignored) != STATUS_OK)
        on_checked(check, &(struct check_result){.verdict = CHECK_UNANSWERED});
}

/* --- visits --- */

/* NOT_FOUND: the visit is over. */
static enum status visit_next_place(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct job_place *place = &patrol->cursor;
    const bool is_for_all = patrol->visit.purpose == FOR_PASS || patrol->visit.purpose == FOR_EDIT;
    const bool walks = is_for_all && job_runs_on_hosts(&patrol->checked.spec.rules);
    patrol->work_left--;
    if (walks) {
        TRY(place_next(patrol->api, view, &patrol->checked, place, err));
    } else {
        place->host = patrol->visit.host;
        (void)snprintf(place->name, sizeof place->name, "%s", cluster_node_id(patrol->api->config.cluster));
        TRY(place_read(patrol->api, view, &patrol->checked, place, err));
    }

    if (place->may_get_job && place_is_here(patrol->api, place))
        start_check(patrol, place);
    return walks ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status begin_visit(struct patrol *patrol, struct state_view *view, struct error *err)
{
    patrol->work_left -= WORK_OF_JOB;
    patrol->cursor = (struct job_place){.host = 0};
    const enum status status = load_job(patrol, view, err);
    TRY(or_absent(status));

    if (patrol->visit.purpose != FOR_FAILURE)
        TRY(findings_prune(patrol->api, view, patrol->visit.job, status == STATUS_OK ? &patrol->checked : NULL, err));
    return status;
}

/* False: nothing is due. */
static bool choose_visit(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct appointment *first = earliest(patrol);
    if (first != NULL && first->due_ms <= now_of(patrol)) {
        patrol->visit = *first;
        *first = patrol->appointments[--patrol->appointment_count];
        return true;
    }

    if (patrol->next_job == 0 && now_of(patrol) >= patrol->pass_ms) {
        patrol->next_job = 1;
        patrol->pass_ms = now_of(patrol) + HOUR_MS;
        memset(patrol->healthy, 0, sizeof patrol->healthy);
    }
    if (patrol->next_job == 0 || patrol->appointment_count + OPEN_CHECKS_MAX >= APPOINTMENTS_MAX)
        return false;

    struct rows jobs = rows_from(view, KEY(&sched_table), KEY(&sched_table, patrol->next_job), err);
    patrol->next_job = 0;
    if (rows_first_key(&jobs) != STATUS_OK)
        return false;
    patrol->visit = (struct appointment){.job = key_number(&jobs.key, 0), .purpose = FOR_PASS};
    patrol->next_job = patrol->visit.job + 1;
    return true;
}

static bool may_go_on(const struct patrol *patrol)
{
    return patrol->work_left > 0 && !patrol->checks_node && patrol->open_count < OPEN_CHECKS_MAX;
}

static void work(struct patrol *patrol)
{
    struct state_view view;
    struct error ignored; /* the next pass tries again, and other readers report a damaged row */
    if (state_view_begin(cluster_state(patrol->api->config.cluster), &view, &ignored) != STATUS_OK)
        return;

    for (patrol->work_left = TICK_WORK; may_go_on(patrol);) {
        enum status status;
        if (patrol->checked.job != NULL)
            status = visit_next_place(patrol, &view, &ignored);
        else if (choose_visit(patrol, &view, &ignored))
            status = begin_visit(patrol, &view, &ignored);
        else
            break;
        if (status != STATUS_OK)
            checked_job_deinit(&patrol->checked);
    }
    state_view_end(&view);
}

static bool may_check(const struct api *api)
{
    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    const bool runs_jobs = api->config.runner != NULL && !api->draining && !api->config.is_drill && !cluster.is_held;
    return runs_jobs && cluster_feature_level(api->config.cluster) >= LEVEL_EVERYDAY;
}

static void on_timer(uv_timer_t *timer)
{
    struct patrol *patrol = timer->data;
    patrol->wakes_ms = UINT64_MAX;
    patrol->ticked_ms = now_of(patrol);
    if (!may_check(patrol->api)) {
        wake_by(patrol, now_of(patrol) + SETTLE_MS);
        return;
    }

    const char *before = turn_switch("preflight");
    work(patrol);
    turn_switch(before);

    const bool is_under_way = patrol->checked.job != NULL || patrol->next_job != 0;
    const struct appointment *first = earliest(patrol);
    wake_by(patrol, is_under_way ? 0 : patrol->pass_ms);
    if (first != NULL)
        wake_by(patrol, first->due_ms);
}

/* --- life --- */

struct patrol *patrol_new(struct api *api)
{
    struct patrol *patrol = calloc(1, sizeof *patrol);
    if (patrol == NULL)
        return NULL;

    patrol->api = api;
    (void)uv_timer_init(api->config.loop, &patrol->timer);
    patrol->timer.data = patrol;
    uv_unref((uv_handle_t *)&patrol->timer); /* it is always set, and must not keep the loop alive */
    patrol->wakes_ms = UINT64_MAX;
    patrol->pass_ms = now_of(patrol) + FIRST_PASS_MS;
    wake_by(patrol, patrol->pass_ms);
    return patrol;
}

void patrol_close(struct patrol *patrol)
{
    uv_close((uv_handle_t *)&patrol->timer, NULL);
}

void patrol_free(struct patrol *patrol)
{
    checked_job_deinit(&patrol->checked);
    free(patrol);
}
