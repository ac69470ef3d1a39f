#include "node/runner/detach.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "node/runner/runner_internal.h"

enum { WAITS_SPACING_MS = 1000 };
static_assert((int)CHRONOS_HANDLE_MAX == (int)RUN_HANDLE_MAX, "the state holds each handle");
static_assert((int)CHRONOS_CAUSE_MAX == (int)RUN_CAUSE_MAX, "the state holds each cause");

static void take_stored(struct detaching *d, const struct run_attachment *attachment)
{
    if (attachment->handle.size == 0 || attachment->handle.size > sizeof d->stored.data)
        return;
    d->stored.version = (uint32_t)attachment->handle_version;
    d->stored.size = (uint32_t)attachment->handle.size;
    memcpy(d->stored.data, attachment->handle.data, attachment->handle.size);
}

/* --- the start --- */

bool detach_is_takeover(const struct open_run *run)
{
    return run->extras.attachment.number > 0;
}

bool detach_prepare(struct runner *runner, struct attempt *attempt, const struct open_run *run)
{
    const struct run_attachment *attachment = &run->extras.attachment;
    const int64_t now_ms = cluster_wall_ms(runner->cluster);
    struct detaching *d = attempt->detaching != NULL ? NULL : calloc(1, sizeof *d);
    if (d == NULL)
        return attempt->detaching != NULL;
    attempt->detaching = d;
    d->number = (uint32_t)attachment->number;
    d->session = run->session;
    d->told.waits[0] = attachment->waiting_for.size > 0 ? '?' : '\0'; /* so that it is replaced */
    take_stored(d, attachment);
    d->attaches = d->stored.size > 0;
    if (!d->attaches)
        return true;
    d->before_ms =
        run->attempt_started_ms != 0 && run->attempt_started_ms < now_ms ? now_ms - run->attempt_started_ms : 0;
    attempt->found_started_ms = run->attempt_started_ms;
    attempt->found_version = d->stored.version;
    buffer_init(&attempt->found, CHRONOS_HANDLE_MAX + 1);
    buffer_append(&attempt->found, d->stored.data, d->stored.size);
    return attempt->found.failed == STATUS_OK;
}

/* --- while it runs --- */

static void tell(struct runner *runner, struct attempt *attempt, enum report_kind kind)
{
    struct detaching *d = attempt->detaching;
    struct run_report *report = &attempt->report;
    report->kind = kind;
    report->duration_ms = kind == REPORT_HANDLE ? attempt->timeout_ms : 0;
    report->handle_version = kind == REPORT_HANDLE ? d->told.handle.version : 0;
    report->handle = (struct bytes){d->told.handle.data, kind == REPORT_HANDLE ? d->told.handle.size : 0};
    report->error = (struct bytes){d->told.waits, kind == REPORT_WAITING_FOR ? strlen(d->told.waits) : 0};
    d->is_telling = true;
    report_queue(runner, attempt);
}

static void tell_waits(struct runner *runner, struct attempt *attempt, const struct detach_news *news)
{
    struct detaching *d = attempt->detaching;
    const int64_t now_ms = runner_now_ms(runner);
    if (now_ms < d->next_waits_ms) {
        runner->has_held_waits = true;
        instances_watch(runner);
        return;
    }
    d->next_waits_ms = now_ms + WAITS_SPACING_MS;
    memcpy(d->told.waits, news->waits, sizeof d->told.waits);
    tell(runner, attempt, REPORT_WAITING_FOR);
}

void detach_follow(struct runner *runner, struct attempt *attempt)
{
    struct detaching *d = attempt->detaching;
    if (attempt->phase != ATTEMPT_RUNNING || d->is_telling)
        return;
    const struct detach_news news = attempts_detach_news(&runner->attempts, attempt);
    if (!d->is_start_told) {
        d->is_start_told = true;
        tell(runner, attempt, REPORT_STARTED);
    } else if (news.commits != d->told.commits) {
        d->told.commits = news.commits;
        d->told.handle = news.handle;
        tell(runner, attempt, REPORT_HANDLE);
    } else if (strcmp(news.waits, d->told.waits) != 0) {
        tell_waits(runner, attempt, &news);
    }
}

void detach_tell_held(struct runner *runner)
{
    if (!runner->has_held_waits)
        return;
    runner->has_held_waits = false;
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL && runner->attempts.slots[i]->detaching != NULL)
            detach_follow(runner, runner->attempts.slots[i]);
}

/* Only the state shows that a report had an effect. */
static void confirm(struct runner *runner, struct attempt *attempt)
{
    struct detaching *d = attempt->detaching;
    const struct run_handle *told = &d->told.handle;
    if (attempt->phase != ATTEMPT_RUNNING || d->confirmed == d->told.commits || told->version != d->stored.version ||
        told->size != d->stored.size || memcmp(told->data, d->stored.data, told->size) != 0)
        return;
    d->confirmed = d->told.commits;
    dispatcher_committed(attempt->dispatcher, attempt->token);
    instances_watch(runner);
}

void detach_row_changed(struct runner *runner, struct attempt *attempt, const struct open_run *run)
{
    take_stored(attempt->detaching, &run->extras.attachment);
    confirm(runner, attempt);
}

void detach_reported(struct runner *runner, struct attempt *attempt)
{
    attempt->detaching->is_telling = false;
    confirm(runner, attempt); /* the same handle again changes no row */
    detach_follow(runner, attempt);
}

/* --- giving it back --- */

bool detach_if_unwatched(struct runner *runner, struct attempt *attempt)
{
    const struct detach_news news = attempts_detach_news(&runner->attempts, attempt);
    const bool cannot_attach = news.is_refused && attempt->detaching->attaches;
    if (!news.is_orphaned && !cannot_attach)
        return false;
    attempt_report_detached(runner, attempt, REASON_EXECUTOR_FAILED, attempt->message);
    return true;
}

void attempt_detach(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (attempt->phase > ATTEMPT_RUNNING)
        return;
    if (dispatcher_take_back(attempt->dispatcher, attempt)) {
        attempt_give_back(runner, attempt, reason);
    } else if (attempts_write_off(&runner->attempts, attempt)) {
        dispatcher_detach(attempt->dispatcher, attempt->token);
        instances_watch(runner);
        attempt_report_detached(runner, attempt, reason, "");
    }
}

void detach_all(struct runner *runner, enum reason reason)
{
    const uint32_t before = runner->active;
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL && runner->attempts.slots[i]->detaching != NULL)
            attempt_detach(runner, runner->attempts.slots[i], reason);
    if (runner->active < before)
        LOG_INFO("detached runs: their work continues, and a node will attach",
                 LOG_U64("count", before - runner->active), LOG_STRING("reason", reason_name(reason)));
}

/* --- the end --- */

static void release_handle(struct runner *runner, const struct attempt *attempt)
{
    if (attempt->detaching->stored.size == 0 || attempt->dispatcher == NULL ||
        !dispatcher_detaches(attempt->dispatcher))
        return;
    dispatcher_release(attempt->dispatcher, &attempt->detaching->stored);
    instances_watch(runner);
}

void detach_forget(struct runner *runner, struct attempt *attempt)
{
    struct open_run run;
    const struct detaching *d = attempt->detaching;
    struct state_view view;
    struct error ignored; /* the work is not released, which its executor must expect */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK) {
        attempts_forget(&runner->attempts, attempt);
        return;
    }
    const enum status status = state_get_open(&view, &attempt->execution, &run, &ignored);
    const bool is_same = status == STATUS_OK && run.attempt == attempt->number;
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && (!is_same || run.extras.attachment.handle.size == 0)))
        release_handle(runner, attempt);
    /* The node did not take it while this attempt was in the way. */
    const bool is_back = attempt->phase == ATTEMPT_FINISHED && is_same &&
                         (run.extras.attachment.number != d->number || run.session != d->session);
    attempts_forget(&runner->attempts, attempt);
    if (is_back)
        starts_follow(runner, &run);
    state_view_end(&view);
}

/* --- the node --- */

static bool is_drained(const struct runner *runner)
{
    uint64_t ids[COMMAND_NODES_MAX];
    uint32_t count = 0;
    struct state_view view;
    struct cluster_status cluster;
    struct error ignored; /* the drain then waits for the attempts */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;
    if (state_get_draining(&view, ids, &count, &ignored) != STATUS_OK)
        count = 0;
    state_view_end(&view);
    cluster_status_get(runner->cluster, &cluster);
    for (uint32_t i = 0; i < count; i++)
        if (ids[i] == cluster.raft_id)
            return true;
    return false;
}

void detach_follow_state(struct runner *runner, const struct state_changes *changes)
{
    if ((changes == NULL || changes->draining) && is_drained(runner))
        detach_all(runner, REASON_SHUTDOWN);
}
