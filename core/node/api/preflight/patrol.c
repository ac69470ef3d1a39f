/* Decides when this node checks which job. A pass visits all jobs once an hour, and appointments visit single jobs in
 * between. Each tick does a fixed amount of work, and ticks come faster only if the pass would miss its hour. Agents
 * check their watched lines by themselves, so the node only follows up their faults. All of this is in memory: after a
 * restart, the first pass finds the same results again. */
#include <stdio.h>
#include <string.h>

#include "exec/attempt/check/sightings.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "lib/schedule/rare.h"
#include "model/document.h"
#include "node/agent_server/checks.h"
#include "model/lineage.h"
#include "node/api/preflight/findings.h"
#include "node/api/preflight/fitness.h"
#include "node/api/preflight/groups.h"
#include "node/api/preflight/preflight.h"
#include "node/api/preflight/stored_options.h"
#include "state/copies/read.h"
#include "state/homes/homes.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "state/preflight/preflight.h"
#include "state/sources/jobs_file.h"

enum {
    HOUR_MS = 3600 * 1000,
    FIRST_PASS_MS = 2 * 60 * 1000, /* agents have connected by then */
    SETTLE_MS = 30 * 1000,         /* after an edit, and between the two checks; a deployment may be under way */
    WATCH_MS = 5 * 60 * 1000,      /* while a warning is open */
    TICK_MS = 200,
    HURRIED_TICK_MS = 10,
    PASS_AIM_MS = 45 * 60 * 1000, /* leaves a reserve, because the last jobs may be the most work */

    /* The work of a tick, and the price of each step. */
    TICK_WORK = 512,
    WORK_OF_JOB = 24,
    WORK_OF_HOST_CHECK = 32,
    WORK_OF_NODE_CHECK = TICK_WORK,

    OPEN_CHECKS_MAX = 64,
    APPOINTMENTS_MAX = 1024,       /* the second half is for what a pass has found */
    FITNESS_APPOINTMENTS_MAX = 64, /* beyond them, the check after SETTLE_MS is soon enough */
    WATCHES_MAX = 256,             /* open warnings that are checked in each WATCH_MS */
    LOGGED_PASS_JOBS = 500,
    ANCESTORS_MAX = 16,
};

enum purpose { FOR_PASS, FOR_EDIT, FOR_SUSPICION, FOR_CONFIRMATION, FOR_WATCH, FOR_FAILURE, FOR_FITNESS, FOR_PIPELINE };

struct appointment {
    uint64_t job;
    uint32_t host; /* unless it is for all places; 0: this node */
    enum purpose purpose;
    uint64_t due_ms;
};

struct open_check {
    struct patrol *patrol; /* NULL: free */
    struct finding finding;
    uint64_t command_hash;
    enum purpose purpose;
    struct group_members members;
    struct check_uses uses;
    struct job *validated; /* a reference to the job if its options are checked too; otherwise NULL */
};

struct pass {
    bool is_under_way;
    bool is_for_fitness; /* it opens no early warnings by itself */
    bool is_for_file;    /* the file of --jobs was applied before it */
    uint64_t began_ms;
    uint64_t next_job;
    uint64_t job_count, check_count; /* so far */
    struct check_groups groups;
};

struct patrol {
    struct api *api;
    uv_timer_t timer;
    uint64_t wakes_ms, next_tick_ms;
    int work_left;

    uint64_t pass_ms; /* when the next pass begins */
    struct pass pass;
    uint64_t watch_ms, next_watched; /* when it looks at the open warnings, and from which job on */
    uint64_t next_unfit;             /* likewise, at the jobs that this node cannot start */
    uint32_t member_count;           /* 0: placement uses no checks */
    bool wants_fitness_pass;
    uint64_t users_hash; /* of the users that this node has announced; 0: none yet */
    bool wants_extra_pass, wants_file_pass;
    struct appointment appointments[APPOINTMENTS_MAX];
    uint32_t appointment_count;
    uint64_t highest_appointed; /* serial of a job; a new job needs no search for a duplicate */

    /* The present visit, if `group` has a job: */
    struct check_group group;
    struct appointment visit;
    struct job_place cursor;
    bool has_nothing_local; /* a check on a node could find no missing file or variable */
    bool validates;         /* this node's version of the plugin may refuse the job's options */
    bool is_exempt;         /* a watched line whose agents are told not to check it */

    struct open_check checks[OPEN_CHECKS_MAX];
    uint32_t open_count;
    bool checks_node;
    struct sightings sightings;
};

static const struct check_result no_fault = {.verdict = CHECK_OK};

static void on_timer(uv_timer_t *timer);

static uint64_t now_of(const struct patrol *patrol)
{
    return timer_now_ms(patrol->api->config.loop);
}

static void wake_by(struct patrol *patrol, uint64_t at_ms)
{
    if (at_ms < patrol->next_tick_ms)
        at_ms = patrol->next_tick_ms;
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
    const bool follows_fault = purpose == FOR_SUSPICION || purpose == FOR_CONFIRMATION;
    if (patrol->appointment_count >= (follows_fault ? APPOINTMENTS_MAX : APPOINTMENTS_MAX / 2)) {
        if (purpose == FOR_EDIT)
            begin_pass_soon(patrol);
        return;
    }

    const bool is_new_job = job > patrol->highest_appointed;
    if (is_new_job)
        patrol->highest_appointed = job;
    for (uint32_t i = 0; !is_new_job && i < patrol->appointment_count; i++) {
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

static void appoint_for_fitness(struct patrol *patrol, uint64_t job)
{
    if (patrol->member_count > 1 && patrol->appointment_count < FITNESS_APPOINTMENTS_MAX)
        appoint(patrol, job, 0, FOR_FITNESS, 0);
}

/* No run shows that a plugin refuses a notifier until an alert is lost, so even a single node records its fitness. */
static bool is_notifier_of_plugin(const struct job_spec *spec)
{
    return spec->rules.tells != 0 && stored_options_may_expire(spec->executor);
}

/* Checks the notifiers without waiting for a pass: after a start, which may bring other versions of plugins. */
static enum status appoint_notifiers(struct patrol *patrol, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(cluster_state(patrol->api->config.cluster), &view, err));

    struct rows rows = rows_of(&view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    for (struct id id; status == STATUS_OK && rows_next(&rows, &id);) {
        struct job_spec spec;
        status = state_get_spec_by_id(&view, &id, &spec, err);
        if (status == STATUS_OK && is_notifier_of_plugin(&spec))
            appoint(patrol, spec.serial, 0, FOR_FITNESS, 0);
    }
    return rows_end(&rows, status);
}

/* An edit or a delivered message may have ended the fault of a notifier, which is shown as failing until its check. */
static enum status appoint_if_unfit(struct patrol *patrol, uint64_t notifier, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    bool is_unfit = false;
    TRY(state_view_begin(cluster_state(patrol->api->config.cluster), &view, err));
    TRY(row_exists(&view, KEY(&unfit_nodes_table, notifier), &is_unfit, err));
    if (is_unfit)
        appoint(patrol, notifier, 0, FOR_FITNESS, 0);
    return STATUS_OK;
}

static bool may_repair_notifier(const struct patrol *patrol, const struct state_change *change)
{
    if (change->kind == CHANGE_CLOSED)
        return change->trigger == TRIGGER_NOTIFICATION && change->status == RUN_SUCCESS;

    const bool is_edit = change->kind == CHANGE_JOB && !change->is_new;
    return is_edit && last_runs_find(&patrol->api->indexes.jobs, change->serial) == NULL; /* It has no notifiers. */
}

/* The fitness for a step depends on the check of its home, and the fitness for the jobs above it depends on both. */
static void appoint_pipeline(struct patrol *patrol, struct state_view *view, uint64_t step)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage above;
    lineage_init(&above, view, &parents_table);
    lineage_add_links(&above, step);
    if (above.first != NULL)
        appoint_for_fitness(patrol, step);
    for (const struct relative *at = lineage_next(&above, NULL); at != NULL; at = lineage_next(&above, at))
        appoint_for_fitness(patrol, at->serial);
}

static void follow_members(struct patrol *patrol)
{
    struct cluster_status cluster;
    cluster_status_get(patrol->api->config.cluster, &cluster);
    patrol->wants_fitness_pass |= patrol->member_count <= 1 && cluster.member_count > 1;
    patrol->member_count = cluster.member_count;
}

static void follow_users(struct patrol *patrol, const char *users)
{
    const uint64_t hash = users[0] != '\0' ? hash64(0, users, strlen(users)) : 0;
    patrol->wants_extra_pass |= patrol->users_hash != 0 && patrol->users_hash != hash;
    patrol->users_hash = hash;
}

static bool wants_pass(const struct patrol *patrol)
{
    return patrol->wants_fitness_pass || patrol->wants_extra_pass || patrol->wants_file_pass;
}

/* A node checks all jobs when it starts or joins, when it gets its first peer, and when its allowed users change.
 * It also does when another node goes away, because the jobs of that node may move here. */
static void follow_node(struct patrol *patrol, struct bytes row)
{
    struct node_row node;
    struct error ignored; /* the scheduler reports a damaged row */
    if (node_row_decode(row, &node, &ignored) != STATUS_OK)
        return;

    const bool is_own = strcmp(node.name, cluster_node_id(patrol->api->config.cluster)) == 0;
    follow_members(patrol);
    const bool is_away = node.absent_ms != 0 || node.drained_ms != 0;
    patrol->wants_fitness_pass |= (is_own || is_away) && patrol->member_count > 1;
    if (is_own)
        follow_users(patrol, node.users);
    if (is_own && patrol->member_count > 0)
        (void)!appoint_notifiers(patrol, &ignored);
    if (wants_pass(patrol))
        wake_by(patrol, now_of(patrol));
}

void patrol_check_jobs_file(struct patrol *patrol)
{
    patrol->wants_file_pass = true;
    wake_by(patrol, now_of(patrol));
}

void patrol_changes(struct patrol *patrol, const struct state_changes *changes)
{
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        struct error ignored; /* the next check comes within WATCH_MS */
        if (may_repair_notifier(patrol, change))
            (void)!appoint_if_unfit(patrol, change->serial, &ignored);

        if (change->kind == CHANGE_NODE) {
            follow_node(patrol, change->row);
        } else if (change->kind == CHANGE_JOB) {
            appoint(patrol, change->serial, 0, FOR_EDIT, SETTLE_MS);
            appoint_for_fitness(patrol, change->serial);
        } else if (change->kind == CHANGE_UNFIT_NODES || change->kind == CHANGE_HOME) {
            if (patrol->member_count > 1)
                appoint(patrol, change->serial, 0, FOR_PIPELINE, 0);
        } else if (is_failure_here(patrol, change)) {
            appoint(patrol, change->serial, change->host, FOR_FAILURE, 0);
            appoint_for_fitness(patrol, change->serial);
        }
    }
}

static enum status recheck(struct patrol *patrol, const char *name, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct id id;
    struct job_row job;
    TRY(state_view_begin(cluster_state(patrol->api->config.cluster), &view, err));
    TRY(state_find_job(&view, name, strlen(name), &id, err));
    TRY(state_get_job(&view, &id, &job, err));

    appoint(patrol, job.serial, 0, FOR_FITNESS, 0);
    return STATUS_OK;
}

void patrol_recheck(struct patrol *patrol, const char *job)
{
    struct error ignored; /* the job need not be saved */
    if (patrol->member_count > 1)
        (void)!recheck(patrol, job, &ignored);
}

static enum status take_line_fault(struct patrol *patrol, const struct id *line, uint32_t host, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct copy_row copy;
    struct job_row job;
    TRY(state_view_begin(cluster_state(patrol->api->config.cluster), &view, err));
    TRY(state_get_copy(&view, line, host, &copy, err));
    TRY(state_get_job(&view, line, &job, err));
    TRY(finding_find_room(&view, job.serial, host, err));

    appoint(patrol, job.serial, host, FOR_CONFIRMATION, SETTLE_MS);
    return STATUS_OK;
}

static void on_line_fault(void *arg, const struct id *line, uint32_t host)
{
    struct patrol *patrol = arg;
    struct error ignored; /* the agent reports the fault again */
    if (patrol->appointment_count < APPOINTMENTS_MAX / 2)
        (void)!take_line_fault(patrol, line, host, &ignored);
}

/* Each node looks at each warning, because the node that opened it may be down. */
static enum status watch_warnings(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct rows rows =
        rows_from(view, KEY(&early_warnings_table), KEY(&early_warnings_table, patrol->next_watched), err);
    struct early_warning warning;
    patrol->next_watched = 0;
    for (int count = 0; rows_next(&rows, &warning); count++) {
        if (count == WATCHES_MAX) {
            patrol->next_watched = key_number(&rows.key, 0);
            break;
        }
        if (warning.kind == EARLY_WARNING_CANNOT_START)
            appoint(patrol, key_number(&rows.key, 0), (uint32_t)warning.host, FOR_WATCH, 0);
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status watch_unfit_jobs(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct rows rows = rows_from(view, KEY(&unfit_nodes_table), KEY(&unfit_nodes_table, patrol->next_unfit), err);
    struct unfit_nodes unfit;
    patrol->next_unfit = 0;
    for (int count = 0; rows_next(&rows, &unfit); count++) {
        if (count == WATCHES_MAX) {
            patrol->next_unfit = key_number(&rows.key, 0);
            break;
        }
        if (node_pairs_find(unfit.causes, cluster_node_id(patrol->api->config.cluster)) != NULL)
            appoint(patrol, key_number(&rows.key, 0), 0, FOR_WATCH, 0);
    }
    return rows_end(&rows, STATUS_OK);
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

    const bool is_rare = schedule_is_rare(schedule, due_ms);
    schedule_free(schedule);
    return is_rare;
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

static bool is_only_for_fitness(const struct patrol *patrol)
{
    const bool is_in_short_pass = patrol->visit.purpose == FOR_PASS && patrol->pass.is_for_fitness;
    return patrol->visit.purpose == FOR_FITNESS || is_in_short_pass;
}

static enum status find_use_for_log(struct patrol *patrol, struct state_view *view, const struct job_spec *spec,
                                    struct error *err)
{
    const bool follows_load = patrol->visit.purpose == FOR_PASS && patrol->pass.is_for_file;
    const bool may_log = follows_load || patrol->visit.purpose == FOR_SUSPICION;
    if (!may_log || !spec->enabled)
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(view, &spec->id, &row, err));
    patrol->group.uses.logs = jobs_file_has_placed(row.document);
    return STATUS_OK;
}

/* NOT_FOUND: the result would have no use. */
static enum status find_uses(struct patrol *patrol, struct state_view *view, const struct job_spec *spec,
                             struct error *err)
{
    const bool may_warn = !job_name_is_hidden(spec->name) && spec->rules.ping_grace_ms == 0;
    if (patrol->visit.purpose == FOR_FAILURE)
        return may_warn ? find_first_failure(view, spec, err) : STATUS_NOT_FOUND;

    enum status status = STATUS_NOT_FOUND;
    if (may_warn && !is_only_for_fitness(patrol))
        status = find_rare_schedule(patrol->api, view, *spec, err);
    TRY(or_absent(status));

    patrol->group.uses.warns = status == STATUS_OK;
    const bool records_fitness = patrol->member_count > 1 || (patrol->member_count == 1 && is_notifier_of_plugin(spec));
    patrol->group.uses.places = records_fitness && job_is_checked_on_nodes(spec);
    if (may_warn)
        TRY(find_use_for_log(patrol, view, spec, err));
    return patrol->group.uses.places || patrol->group.uses.logs ? STATUS_OK : status;
}

/* NOT_FOUND: the job gets no check. */
static enum status load_job(struct patrol *patrol, struct state_view *view, struct error *err)
{
    auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
    struct job_spec spec;
    TRY(row_load(view, KEY(&sched_table, patrol->visit.job), &kept, &spec, err));
    TRY(find_uses(patrol, view, &spec, err));

    struct job_row row;
    TRY(state_get_job(view, &spec.id, &row, err));
    patrol->is_exempt = check_is_turned_off(row.document);
    if (patrol->is_exempt && !spec.rules.watched)
        return STATUS_NOT_FOUND;

    TRY(checked_job_init(&patrol->group.first, spec.serial, buffer_bytes(&kept), row.document, err));
    patrol->has_nothing_local = strcmp(spec.executor, "shell") != 0 && !contains(row.document, "${");
    patrol->has_nothing_local &= spec.rules.program == 0; /* its file may be missing on a node */
    patrol->has_nothing_local &= !job_runs_on_hosts(&spec.rules);
    patrol->validates = stored_options_may_expire(spec.executor) && !job_runs_on_hosts(&spec.rules);

    const bool may_join_group = !patrol->has_nothing_local && !patrol->validates;
    if (patrol->visit.purpose == FOR_PASS && may_join_group)
        patrol->group.key = check_group_key(patrol->api, &patrol->group.first, row.document);

    const struct job *job = patrol->group.first.job;
    const struct team *team = teams_find(&patrol->api->indexes.teams, job->name, job->tags);
    (void)stpcpy(patrol->group.team, team != NULL ? team->name : "");
    return STATUS_OK;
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
    if (check->uses.logs)
        TRY(finding_log(&view, finding, result, err));

    /* An open warning proves that a check before the restart of this node has found the program. */
    const uint64_t key = check->command_hash + finding->place.host;
    const bool may_be_supplied = result->verdict == CHECK_LACKS_PROGRAM;
    bool was_found = false;
    if (may_be_supplied)
        TRY(finding_is_open(&view, finding, result, &was_found, err));
    if (was_found)
        sightings_add(&patrol->sightings, key);
    struct check_result judged = *result;
    sightings_judge(&patrol->sightings, key, &judged);

    /* After an uncertain fault, the run may still come here. */
    if (check->uses.places)
        TRY(fitness_settle(patrol->api, &view, finding->job, result, err));
    if (!check->uses.warns)
        return STATUS_OK;
    result = check->uses.has_other_node && !may_be_supplied ? &no_fault : &judged;

    enum finding_sequel sequel = SEQUEL_NONE;
    const enum status status = finding_settle(patrol->api, &view, finding, result, &sequel, err);
    if (sequel == SEQUEL_CONFIRM)
        appoint(patrol, finding->job, finding->place.host, FOR_CONFIRMATION, SETTLE_MS);
    else if (sequel == SEQUEL_WATCH)
        appoint(patrol, finding->job, finding->place.host, FOR_WATCH, WATCH_MS);
    return status;
}

static void take_suspects(const struct open_check *check, const struct check_result *result)
{
    const uint64_t suspects = check_group_suspects(&check->members, result);
    for (uint32_t i = 0; i < check->members.count; i++)
        if ((suspects >> i & 1) != 0)
            appoint(check->patrol, check->members.serials[i], check->finding.place.host, FOR_SUSPICION, 0);
        else if (result->verdict == CHECK_HAS_PROGRAMS)
            sightings_add(&check->patrol->sightings, check->members.command_hashes[i] + check->finding.place.host);
}

static void end_check(struct open_check *check)
{
    check->patrol->checks_node &= check->finding.place.host != 0;
    check->patrol->open_count--;
    check->patrol = NULL;
    job_unref(check->validated);
}

static void on_result(void *arg, const struct check_result *result)
{
    struct open_check *check = arg;
    struct error ignored; /* the next check comes to the same result */
    const bool is_wanted = !check->patrol->api->draining;
    if (is_wanted && check->members.count > 0)
        take_suspects(check, result);
    else if (is_wanted)
        (void)!take_result(check, result, &ignored);
    end_check(check);
}

static void on_checked(void *arg, const struct check_result *result)
{
    struct open_check *check = arg;
    if (check->validated == NULL || check->patrol->api->draining) {
        on_result(check, result);
        return;
    }

    check->patrol->checks_node = true; /* one at a time, because requests need the same threads */
    stored_options_check(check->patrol->api, check->validated, result, on_result, check);
}

static void start_check(struct patrol *patrol, const struct job_place *place)
{
    const enum purpose purpose = patrol->visit.purpose;
    struct open_check *check = patrol->checks;
    while (check->patrol != NULL)
        check++;
    *check = (struct open_check){.patrol = patrol,
                                 .purpose = purpose,
                                 .command_hash = patrol->group.first.command_hash,
                                 .members = patrol->group.members,
                                 .uses = patrol->group.uses,
                                 .finding = {.job = patrol->group.first.spec.serial,
                                             .job_version = patrol->group.first.spec.version,
                                             .place = *place,
                                             .is_second = purpose == FOR_CONFIRMATION}};
    patrol->open_count++;
    if (patrol->validates) {
        check->validated = patrol->group.first.job;
        check->validated->references++;
    }
    if (patrol->has_nothing_local) {
        on_checked(check, &no_fault);
        return;
    }

    struct error ignored; /* such as an older agent */
    const uint32_t flags = purpose == FOR_FAILURE ? CHECK_SCRIPT_TIME : 0;
    patrol->pass.check_count += purpose == FOR_PASS;
    patrol->checks_node = place->host == 0;
    patrol->work_left -= place->host == 0 ? WORK_OF_NODE_CHECK : WORK_OF_HOST_CHECK;
    if (place_check(patrol->api, &patrol->group.first, place, flags, on_checked, check, &ignored) != STATUS_OK)
        end_check(check);
}

/* --- visits --- */

/* NOT_FOUND: the visit is over. */
static enum status visit_next_place(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct job_place *place = &patrol->cursor;
    const bool is_for_all = patrol->visit.purpose == FOR_PASS || patrol->visit.purpose == FOR_EDIT;
    const bool walks = is_for_all && job_runs_on_hosts(&patrol->group.first.spec.rules);
    patrol->work_left--;
    if (walks) {
        TRY(place_next(patrol->api, view, &patrol->group.first, place, err));
    } else {
        place->host = patrol->visit.host;
        (void)snprintf(place->name, sizeof place->name, "%s", cluster_node_id(patrol->api->config.cluster));
        TRY(place_read(patrol->api, view, &patrol->group.first, place, err));
    }

    const bool is_own = place->may_get_job && place_is_here(patrol->api, place);
    const bool may_find_fault = !patrol->has_nothing_local || patrol->validates;
    if (patrol->group.uses.warns && patrol->group.uses.places && may_find_fault)
        TRY(fitness_find_other_node(patrol->api, view, &patrol->group.first, &patrol->group.uses.has_other_node, err));
    if (is_own && patrol->is_exempt)
        agent_server_exempt_line(patrol->api->config.agent_server, place->host, &patrol->group.first.spec.id);
    else if (is_own)
        start_check(patrol, place);
    return walks ? STATUS_OK : STATUS_NOT_FOUND;
}

/* An edit of a line's settings hides its warnings, and may end its exemption. */
static bool is_left_to_agents(const struct patrol *patrol)
{
    const struct job_spec *spec = &patrol->group.first.spec;
    if (!spec->rules.watched || patrol->is_exempt)
        return false;

    const bool is_new = patrol->visit.purpose == FOR_EDIT && spec->version == 1;
    return is_new || patrol->visit.purpose == FOR_PASS;
}

/* NOT_FOUND: the visit is over. */
static enum status begin_visit(struct patrol *patrol, struct state_view *view, struct error *err)
{
    patrol->work_left -= WORK_OF_JOB;
    if (patrol->visit.purpose == FOR_PIPELINE) {
        appoint_pipeline(patrol, view, patrol->visit.job);
        return STATUS_NOT_FOUND;
    }

    const enum status status = load_job(patrol, view, err);
    TRY(or_absent(status));

    bool is_unfit = false;
    TRY(fitness_is_denied(patrol->api, view, patrol->visit.job, &is_unfit, err));
    const bool checks_fitness = status == STATUS_OK && patrol->group.uses.places;
    if (is_unfit && !checks_fitness && patrol->visit.purpose != FOR_FAILURE)
        TRY(fitness_settle(patrol->api, view, patrol->visit.job, &no_fault, err));

    const bool is_checked = status == STATUS_OK && patrol->group.uses.warns && !patrol->is_exempt;
    const bool judges_warnings = patrol->visit.purpose != FOR_FAILURE && !is_only_for_fitness(patrol);
    bool has_warnings = false;
    TRY(rows_exist(view, KEY(&early_warnings_table, patrol->visit.job), &has_warnings, err));
    if (has_warnings && judges_warnings)
        TRY(findings_prune(patrol->api, view, patrol->visit.job, is_checked ? &patrol->group.first : NULL, err));
    if (status != STATUS_OK || is_left_to_agents(patrol))
        return STATUS_NOT_FOUND;

    const bool has_known_fault = has_warnings || is_unfit;
    if (patrol->group.key != 0 && !has_known_fault)
        check_groups_add(&patrol->pass.groups, &patrol->group);
    return STATUS_OK;
}

/* --- the pass --- */

static void end_pass(struct patrol *patrol)
{
    struct pass *pass = &patrol->pass;
    const uint64_t took_ms = now_of(patrol) - pass->began_ms;
    pass->is_under_way = false;
    if (took_ms > HOUR_MS)
        LOG_WARN("preflight took more than an hour; set `preflight: false` on jobs that match many hosts",
                 LOG_U64("checks", pass->check_count), LOG_U64("seconds", took_ms / 1000));
    else if (pass->job_count >= LOGGED_PASS_JOBS && !pass->is_for_fitness)
        LOG_INFO("preflight has visited all jobs", LOG_U64("jobs", pass->job_count),
                 LOG_U64("checks", pass->check_count), LOG_U64("seconds", took_ms / 1000));
}

static enum status continue_pass(struct patrol *patrol, struct state_view *view, struct error *err)
{
    struct pass *pass = &patrol->pass;
    struct rows jobs = rows_from(view, KEY(&sched_table), KEY(&sched_table, pass->next_job), err);
    patrol->visit = (struct appointment){.purpose = FOR_PASS};
    if (rows_first_key(&jobs) != STATUS_OK) {
        if (!check_groups_take(&pass->groups, &patrol->group))
            end_pass(patrol);
        return STATUS_OK;
    }

    patrol->visit.job = key_number(&jobs.key, 0);
    pass->next_job = patrol->visit.job + 1;
    pass->job_count++;
    return begin_visit(patrol, view, err);
}

static bool is_behind(const struct patrol *patrol)
{
    const uint64_t spent_ms = now_of(patrol) - patrol->pass.began_ms;
    if (!patrol->pass.is_under_way || spent_ms < WATCH_MS)
        return false;
    return spent_ms > PASS_AIM_MS || spent_ms * patrol->api->indexes.jobs.count > patrol->pass.job_count * PASS_AIM_MS;
}

/* --- ticks --- */

static enum status begin_next_visit(struct patrol *patrol, struct state_view *view, struct error *err)
{
    patrol->cursor = (struct job_place){.host = 0};
    patrol->has_nothing_local = patrol->validates = patrol->is_exempt = false;
    patrol->group.uses = (struct check_uses){.warns = false};
    if (wants_pass(patrol) && !patrol->pass.is_under_way) {
        patrol->pass = (struct pass){.is_under_way = true,
                                     .is_for_fitness = !patrol->wants_extra_pass,
                                     .is_for_file = patrol->wants_file_pass,
                                     .began_ms = now_of(patrol)};
        patrol->wants_fitness_pass = patrol->wants_extra_pass = patrol->wants_file_pass = false;
    }
    if (!patrol->pass.is_under_way && now_of(patrol) >= patrol->pass_ms) {
        patrol->pass = (struct pass){.is_under_way = true, .began_ms = now_of(patrol)};
        patrol->pass_ms = now_of(patrol) + HOUR_MS;
    }

    struct appointment *first = earliest(patrol);
    if (first != NULL && first->due_ms <= now_of(patrol)) {
        patrol->visit = *first;
        *first = patrol->appointments[--patrol->appointment_count];
        if (patrol->visit.purpose != FOR_EDIT || now_of(patrol) - patrol->visit.due_ms < WATCH_MS)
            return begin_visit(patrol, view, err);

        begin_pass_soon(patrol); /* the edits pile up, and a pass checks their jobs in groups */
        return STATUS_OK;
    }

    if (patrol->pass.is_under_way && patrol->appointment_count + OPEN_CHECKS_MAX < APPOINTMENTS_MAX)
        return continue_pass(patrol, view, err);

    patrol->work_left = 0;
    return STATUS_OK;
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

    if (now_of(patrol) >= patrol->watch_ms) {
        patrol->watch_ms = now_of(patrol) + WATCH_MS;
        (void)!watch_warnings(patrol, &view, &ignored);
        (void)!watch_unfit_jobs(patrol, &view, &ignored);
    }

    for (patrol->work_left = TICK_WORK; may_go_on(patrol);) {
        enum status status;
        if (patrol->group.first.job != NULL)
            status = visit_next_place(patrol, &view, &ignored);
        else
            status = begin_next_visit(patrol, &view, &ignored);
        if (status != STATUS_OK)
            check_group_deinit(&patrol->group);
    }
    state_view_end(&view);
}

static bool may_check(const struct api *api)
{
    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    const bool runs_jobs = api->config.runner != NULL && !api->draining && !api->config.is_drill && !cluster.is_held;
    return runs_jobs && cluster_feature_level(api->config.cluster) >= LEVEL_FLOOR;
}

static void on_timer(uv_timer_t *timer)
{
    struct patrol *patrol = timer->data;
    patrol->wakes_ms = UINT64_MAX;
    patrol->next_tick_ms = now_of(patrol) + (is_behind(patrol) ? HURRIED_TICK_MS : TICK_MS);
    if (!may_check(patrol->api)) {
        wake_by(patrol, now_of(patrol) + SETTLE_MS);
        return;
    }

    const char *before = turn_switch("preflight");
    follow_members(patrol);
    work(patrol);
    turn_switch(before);

    const bool is_under_way = patrol->group.first.job != NULL || patrol->pass.is_under_way;
    const struct appointment *first = earliest(patrol);
    wake_by(patrol, is_under_way || wants_pass(patrol) ? 0 : patrol->pass_ms);
    wake_by(patrol, patrol->watch_ms);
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
    patrol->watch_ms = now_of(patrol) + WATCH_MS;
    if (api->config.agent_server != NULL)
        agent_server_listen_for_faults(api->config.agent_server, on_line_fault, patrol);
    wake_by(patrol, patrol->pass_ms);
    return patrol;
}

struct sightings *patrol_sightings(struct patrol *patrol)
{
    return &patrol->sightings;
}

void patrol_close(struct patrol *patrol)
{
    if (patrol->api->config.agent_server != NULL)
        agent_server_listen_for_faults(patrol->api->config.agent_server, NULL, NULL);
    uv_close((uv_handle_t *)&patrol->timer, NULL);
}

void patrol_free(struct patrol *patrol)
{
    do
        check_group_deinit(&patrol->group);
    while (check_groups_take(&patrol->pass.groups, &patrol->group));
    sightings_deinit(&patrol->sightings);
    free(patrol);
}
