/* Each node with --jobs applies its own file, once after each change and whenever the cluster has another one. The lock
 * of the source serializes the nodes, and a second plan finds nothing to do. So leadership plays no part.
 *
 * The pool looks at the files, because a mount may hang. `content` changes only between looks and between plans. */
#include "node/daemon/jobs_file/watch.h"

#include <malloc.h>
#include <signal.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "model/jobs_file/labels.h"
#include "node/api/plans/of_file.h"
#include "node/daemon/jobs_file/advice.h"
#include "node/daemon/jobs_file/agreement.h"
#include "node/daemon/jobs_file/job_log.h"
#include "node/daemon/jobs_file/label_problems.h"
#include "node/daemon/jobs_file/line_names.h"
#include "node/daemon/node_internal.h"
#include "node/runner/jobs_file/held.h"
#include "node/runner/jobs_file/hooks.h"
#include "replication/cluster/members.h"
#include "state/level.h"

enum {
    START_STEP_MS = 5,
    LOOK_MS = 250,
    STABLE_MS = 2000,
    RETRY_MS = 5000,
    LINKS_MS = 5000,        /* a node that has just started gets so long to connect and to announce its file */
    LASTING_MS = 180 * 1000 /* the kubelets of a cluster update a ConfigMap up to two minutes apart */
};

static uint64_t now_of(const struct jobs_watch *watch)
{
    return timer_now_ms(&watch->node->loop);
}

static void set_loading(struct jobs_watch *watch, bool is_loading)
{
    watch->is_loading = is_loading;
    api_set_loading_jobs(watch->node->api, is_loading);
    watch->node->leader.awaits_jobs = is_loading;
}

/* --- the files --- */

static void look(uv_work_t *work)
{
    struct jobs_watch *watch = work->data;
#ifdef __GLIBC__
    if (watch->has_planned)
        (void)malloc_trim(0); /* a plan needs more memory than a small node does afterwards */
#endif
    watch->has_planned = false;

    watch->found_stamp = jobs_content_stamp(&watch->settings, &watch->content);
    watch->reads &= watch->is_forced || watch->found_stamp == watch->seen_stamp;
    if (!watch->reads) {
        jobs_content_tell_skipped(&watch->settings, &watch->content);
        return;
    }

    /* The second stamp shows a write during the reading. */
    jobs_content_read(&watch->settings, &watch->content, &watch->next);
    watch->found_stamp = jobs_content_stamp(&watch->settings, &watch->next);
}

static void log_kept(const struct error *why)
{
    LOG_ERROR("the jobs file is not applied; the present jobs stay", LOG_STRING("reason", why->message));
}

static void take_next(struct jobs_watch *watch)
{
    jobs_content_deinit(&watch->content);
    watch->content = watch->next;
    watch->next = (struct jobs_content){.stamp = 0};
    watch->is_wanted = true;
    watch->is_checked = false;
    watch->retry_ms = 0;
    watch->failure.code = STATUS_OK;
    if (watch->content.mistake.code != STATUS_OK) {
        log_kept(&watch->content.mistake);
        return;
    }

    watch->may_revert |= strcmp(watch->digest, watch->content.digest) != 0;
    memcpy(watch->digest, watch->content.digest, sizeof watch->digest);
}

static void on_looked(uv_work_t *work, int cancelled)
{
    struct jobs_watch *watch = work->data;
    (void)cancelled; /* nothing cancels it */
    watch->is_busy = false;

    if (watch->reads && watch->found_stamp == watch->next.stamp)
        take_next(watch);
    jobs_content_deinit(&watch->next);

    if (watch->found_stamp != watch->seen_stamp)
        watch->seen_ms = now_of(watch);
    watch->seen_stamp = watch->found_stamp;
}

static void begin_look(struct jobs_watch *watch)
{
    const bool is_stable = now_of(watch) - watch->seen_ms >= STABLE_MS;
    watch->is_forced = watch->has_signal;
    watch->may_revert |= watch->has_signal;
    watch->has_signal = false;
    watch->reads = watch->is_forced || (is_stable && watch->seen_stamp != watch->content.stamp);
    watch->is_busy = true;
    (void)uv_queue_work(&watch->node->loop, &watch->work, look, on_looked); /* fails only without a function */
}

/* --- the plan --- */

static void log_changes(const struct jobs_watch *watch, const cJSON *plan)
{
    const cJSON *change, *summary = json_get(plan, "summary");
    cJSON_ArrayForEach(change, json_get(plan, "changes"))
        if (json_get_int(change, "index", 0) != PLAN_DOCUMENTS_MAX) /* the placeholder of a removed job */
            jobs_advice_log(&watch->content, watch->settings.dialect, change);

    jobs_advice_check_notifiers(&watch->content);
    job_log_list(watch);
    LOG_INFO("jobs file applied", LOG_INT("created", json_get_int(summary, "create", 0)),
             LOG_INT("updated", json_get_int(summary, "update", 0)),
             LOG_INT("deleted", json_get_int(summary, "delete", 0)),
             LOG_INT("unchanged", json_get_int(summary, "unchanged", 0)));
}

/* A refusal may depend on the state, such as a variable that somebody sets later. So each failure is tried again. */
static void take_failure(struct jobs_watch *watch, const struct error *failure)
{
    if (watch->failure.code == STATUS_OK || strcmp(watch->failure.message, failure->message) != 0)
        log_kept(failure);
    watch->failure = *failure;
    watch->retry_ms = now_of(watch) + RETRY_MS;
    watch->is_checked = false;
}

static void on_planned(void *arg, const struct http_response *response)
{
    struct jobs_watch *watch = arg;
    auto_json cJSON *body = cJSON_ParseWithLength(response->body.data, response->body.size);
    const cJSON *plan = response->status == 200 ? body : json_get(body, "plan");
    const cJSON *refused = cJSON_GetArrayItem(json_get(plan, "refused"), 0);
    watch->is_busy = false;
    watch->has_planned = true;
    if (watch->node->stopping)
        return;

    /* The next step plans again without these jobs, so one bad label spoils only its own job. */
    if (jobs_labels_drop_refused(&watch->settings, &watch->content, json_get(plan, "refused")))
        return;

    struct error failure;
    if (refused != NULL) {
        const bool is_in_file = jobs_content_explain(&watch->content, refused, &failure);
        if (is_in_file && watch->is_loading) {
            watch->fatal = failure;
            return;
        }
        take_failure(watch, &failure);
    } else if (response->status != 200) {
        (void)error_set(&failure, STATUS_NOT_READY, "%s", json_get_text(body, "detail"));
        take_failure(watch, &failure);
    } else {
        watch->failure.code = STATUS_OK;
        watch->is_checked = true;
    }

    if (watch->failure.code == STATUS_OK && watch->applies) {
        watch->is_wanted = watch->may_revert = false;
        watch->retry_ms = now_of(watch) + RETRY_MS; /* on a full disk, the state does not record a deployment */
        log_changes(watch, plan);
        line_edits_log_missed(&watch->edits, cluster_state(watch->node->cluster));
        reboot_take_file(watch, watch->is_alone);
        watch->wants_checks = true;
    }
    set_loading(watch, false);
}

static enum status name_lines(struct jobs_watch *watch, struct error *err)
{
    cJSON_Delete(watch->renames);
    cJSON *renames = watch->renames = cJSON_CreateObject();
    if (renames == NULL)
        return error_no_memory(err);

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(cluster_state(watch->node->cluster), &view, err));
    TRY(line_names_find(&view, &watch->content.manifest, renames, err));

    /* Otherwise the leader decides the due times of the old lines until the plan replaces them. */
    struct scheduler *waiting = watch->is_loading && watch->is_alone ? watch->node->scheduler : NULL;
    TRY(line_edits_find(&watch->edits, &view, &watch->content.manifest, renames, waiting, err));
    return jobs_content_write_request(&watch->content, renames, err);
}

static void begin_plan(struct jobs_watch *watch, bool applies)
{
    struct error failure;
    if (name_lines(watch, &failure) != STATUS_OK) {
        take_failure(watch, &failure);
        return;
    }

    struct node *node = watch->node;
    api_offer_first_sign_in(node->api, node->page_url); /* before the file adds variables */
    watch->applies = applies;
    watch->is_busy = true;
    if (!api_deploy_jobs_file(node->api, buffer_bytes(&watch->content.request), applies, on_planned, watch))
        watch->is_busy = false;
}

static void plan_if_needed(struct jobs_watch *watch, const struct jobs_agreement *agreement)
{
    const uint64_t now_ms = now_of(watch);
    const bool is_outdated = agreement->newer[0] != '\0' && !watch->may_revert;
    const bool is_agreed = agreement->differing[0] == '\0' && !is_outdated;
    if (!is_agreed)
        watch->agreed_ms = now_ms;
    if (watch->content.mistake.code != STATUS_OK || now_ms < watch->retry_ms)
        return;

    /* A dry run writes no log entry, so a file that stays wrong fills no disk. */
    const bool is_settled = !agreement->is_uncertain || now_ms - watch->agreed_ms >= LINKS_MS;
    const bool may_apply = is_agreed && is_settled && watch->failure.code != STATUS_INVALID;
    if (may_apply && (watch->is_wanted || !agreement->is_applied))
        begin_plan(watch, true);
    else if (!watch->is_checked)
        begin_plan(watch, false);
}

/* --- the problem --- */

static void on_reported(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct jobs_watch *watch = arg;
    (void)token;
    (void)outcome; /* after a refusal, the next step finds the same difference */
    watch->is_reporting = false;
}

/* False: it is too early to tell, so the problem stays as it is. An empty message means that all is well. */
static bool find_cause(struct jobs_watch *watch, const struct jobs_agreement *agreement, struct error *ret)
{
    *ret = watch->content.mistake.code != STATUS_OK ? watch->content.mistake : watch->failure;
    if (ret->code == STATUS_OK && agreement->is_applied) {
        ret->message[0] = '\0';
        watch->well_ms = now_of(watch);
        return watch->is_checked;
    }
    if (ret->code != STATUS_OK && ret->code != STATUS_NOT_READY)
        return true;

    if (agreement->differing[0] != '\0')
        (void)error_set(ret, STATUS_CONFLICT, "it differs from the file of node %s; give all nodes the same file",
                        agreement->differing);
    else if (agreement->newer[0] != '\0')
        (void)error_set(ret, STATUS_CONFLICT,
                        "a newer file has replaced it, and node %s is unreachable; update it, or apply it with SIGHUP",
                        agreement->newer);
    return ret->code != STATUS_OK && now_of(watch) - watch->well_ms >= LASTING_MS;
}

static enum status follow_problem(struct jobs_watch *watch, struct state_view *view, const char *suffix,
                                  struct error cause, const char *remedy, struct error *err)
{
    if (watch->is_reporting)
        return STATUS_OK;

    char subject[FINDING_SUBJECT_SIZE];
    (void)snprintf(subject, sizeof subject, "node %.*s%s", NODE_NAME_MAX, cluster_node_id(watch->node->cluster),
                   suffix);
    struct problem stored;
    const enum status status = state_get_system_problem(view, SYSTEM_JOBS_FILE, subject, &stored, err);
    TRY(or_absent(status));
    cause.message[utf8_cut(cause.message, strlen(cause.message), sizeof stored.failed.error - 1)] = '\0';
    if (strcmp(status == STATUS_OK ? stored.failed.error : "", cause.message) == 0)
        return STATUS_OK;

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    system_problem_encode(&(struct system_problem){SYSTEM_JOBS_FILE, subject, cause.message, remedy}, &command);
    if (command.failed)
        return error_no_memory(err);
    TRY(cluster_propose(watch->node->cluster, PROPOSE_REPORT, buffer_bytes(&command),
                        (struct waiter){on_reported, watch, 0}, err));
    watch->is_reporting = true;
    return STATUS_OK;
}

/* Until the content is applied, it is unknown which jobs of labels a plan refuses. */
static enum status follow_label_problems(struct jobs_watch *watch, struct state_view *view, struct error *err)
{

    const struct label_facts facts = {.node = cluster_node_id(watch->node->cluster),
                                      .problems = watch->content.label_problems,
                                      .commands = watch->content.label_commands,
                                      .has_problems = !watch->is_wanted,
                                      .failure = label_helper_lasting_failure(&watch->helper, now_of(watch)),
                                      .is_failing = watch->helper.failure.code != STATUS_OK,
                                      .is_in_cluster = watch->settings.labels != NULL && !watch->is_alone};
    struct label_change change;
    const enum status status = label_problems_find_change(view, &facts, &change, err);
    if (status == STATUS_NOT_FOUND)
        return STATUS_OK;
    TRY(status);

    if (change.cause.message[0] != '\0' && !watch->is_reporting)
        LOG_ERROR("check the labels", LOG_STRING("about", change.suffix + 1),
                  LOG_STRING("reason", change.cause.message));
    return follow_problem(watch, view, change.suffix, change.cause, change.command, err);
}

static enum status follow_problems(struct jobs_watch *watch, struct state_view *view,
                                   const struct jobs_agreement *agreement, struct error *err)
{
    struct error cause;
    if (find_cause(watch, agreement, &cause))
        TRY(follow_problem(watch, view, "", cause, NULL, err));
    TRY(follow_label_problems(watch, view, err));

    if (watch->reboot.waiting == NULL)
        return STATUS_OK;
    cause = watch->is_alone ? (struct error){.code = STATUS_OK} : watch->reboot.skipped;
    return follow_problem(watch, view, REBOOT_SUBJECT_SUFFIX, cause, NULL, err);
}

/* --- a step --- */

/* The first plan can come before the state has this session of the node, and its tag. */
static bool is_announced(const struct node *node, struct state_view *view)
{
    struct node_row own, stored;
    struct error ignored; /* the next step looks again */
    runner_node(node->runner, &own);
    if (state_get_node(view, own.name, &stored, &ignored) != STATUS_OK)
        return false;
    return stored.session == own.session;
}

static void follow_load(struct jobs_watch *watch)
{
    reboot_step(watch);
    if (watch->wants_checks)
        api_check_jobs_file(watch->node->api);
    watch->wants_checks = false;
}

static enum status follow_cluster(struct jobs_watch *watch, struct error *err)
{
    struct node *node = watch->node;
    struct cluster_status cluster;
    cluster_status_get(node->cluster, &cluster);
    const bool is_current = cluster.is_ready && !cluster.is_behind && !cluster.is_removed;

    /* The defaults of jobs depend on the level, so the file is applied again after a rise. */
    const uint32_t level = cluster_feature_level(node->cluster);

    /* A single node raises the level at once. Before that, a plan would drop the jobs of labels that need it. */
    const bool awaits_rise =
        watch->settings.labels != NULL && cluster.member_count <= 1 && level < feature_level_known();
    if (!is_current || level < LEVEL_FLOOR || awaits_rise) {
        watch->agreed_ms = now_of(watch);
        return STATUS_OK;
    }
    watch->is_wanted |= level != watch->level;
    watch->level = level;
    watch->is_alone = cluster.member_count <= 1;
    runner_announce_jobs(node->runner, watch->digest);

    struct state_view view;
    struct jobs_agreement agreement;
    TRY(state_view_begin(cluster_state(node->cluster), &view, err));
    enum status status =
        jobs_agreement_find(&view, &cluster, cluster_node_id(node->cluster), watch->digest, &agreement, err);
    if (status == STATUS_OK)
        status = follow_problems(watch, &view, &agreement, err);
    const bool takes_runs = is_announced(node, &view);
    state_view_end(&view);
    if (takes_runs)
        follow_load(watch);
    TRY(status);

    watch->may_revert &= !agreement.is_applied;
    plan_if_needed(watch, &agreement);
    return STATUS_OK;
}

static void on_timer(uv_timer_t *timer)
{
    struct jobs_watch *watch = timer->data;
    if (watch->node->stopping)
        return;
    if (watch->fatal.code != STATUS_OK) {
        watch->stop(watch->node);
        return;
    }

    /* After a stall of this node, the others only seem to be unreachable. */
    if (now_of(watch) - watch->step_ms > STABLE_MS)
        watch->agreed_ms = now_of(watch);
    watch->step_ms = now_of(watch);

    const bool is_starting = watch->is_loading && now_of(watch) - watch->seen_ms < STABLE_MS;
    timer_start(timer, on_timer, is_starting ? START_STEP_MS : LOOK_MS, 0);
    if (watch->edits.count > 0)
        held_review(watch->node->runner);
    label_helper_step(&watch->helper, now_of(watch));
    if (watch->is_busy)
        return;

    struct error err;
    if (follow_cluster(watch, &err) != STATUS_OK)
        LOG_DEBUG("the jobs file waits", LOG_ERROR_FIELD(&err));
    if (!watch->is_busy && !watch->is_loading)
        begin_look(watch);
}

/* --- runs --- */

static bool holds_run(void *arg, const struct open_run *run)
{
    struct jobs_watch *watch = arg;
    if (watch->node->stopping) /* see last_alerts.c */
        return run->trigger != TRIGGER_NOTIFICATION;
    if (!line_edits_hold(&watch->edits, cluster_state(watch->node->cluster), run))
        return false;

    held_report(watch->node->runner, run, REASON_OVERLAP);
    return true;
}

static void on_run_ended(void *arg, const struct state_change *change)
{
    job_log_end(arg, change);
}

/* --- life --- */

static void on_signal(uv_signal_t *handle, int number)
{
    struct jobs_watch *watch = handle->data;
    (void)number;
    watch->has_signal = true;
    label_helper_wake(&watch->helper);
}

enum status jobs_watch_start(struct jobs_watch *watch, struct node *node, void (*stop)(struct node *node),
                             struct error *err)
{
    static const int numbers[JOBS_WATCH_SIGNALS] = {SIGHUP, SIGUSR2}; /* supercronic has the second */
    for (size_t i = 0; i < JOBS_WATCH_SIGNALS; i++) {
        int failed = uv_signal_init(&node->loop, &watch->signals[i]);
        watch->signals[i].data = watch;
        if (failed == 0)
            failed = uv_signal_start(&watch->signals[i], on_signal, numbers[i]);
        if (failed != 0)
            return error_set(err, STATUS_INTERNAL, "install signal handlers");
    }

    watch->node = node;
    watch->stop = stop;
    watch->is_wanted = true;
    watch->seen_stamp = watch->content.stamp;
    watch->seen_ms = watch->agreed_ms = watch->well_ms = now_of(watch);
    memcpy(watch->digest, watch->content.digest, sizeof watch->digest);
    set_loading(watch, true);
    runner_set_hooks(node->runner, (struct runner_hooks){holds_run, on_run_ended, watch});

    (void)uv_timer_init(&node->loop, &watch->timer); /* cannot fail */
    watch->timer.data = watch->work.data = watch;
    timer_start(&watch->timer, on_timer, 0, 0);
    return STATUS_OK;
}

void jobs_watch_close(struct jobs_watch *watch)
{
    if (watch->node == NULL || uv_is_closing((uv_handle_t *)&watch->timer))
        return;
    uv_close((uv_handle_t *)&watch->timer, NULL);
    for (size_t i = 0; i < JOBS_WATCH_SIGNALS; i++)
        uv_close((uv_handle_t *)&watch->signals[i], NULL);
}

void jobs_watch_deinit(struct jobs_watch *watch)
{
    jobs_content_deinit(&watch->content);
    cJSON_Delete(watch->renames);
    cJSON_Delete(watch->reboot.waiting);
    line_edits_deinit(&watch->edits);
    label_helper_deinit(&watch->helper);
}
