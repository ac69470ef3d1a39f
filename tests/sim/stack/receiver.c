/* The receiver of the notifier's messages, and the rules for what it gets. It is down for long
 * periods, refuses messages about one job, and loses answers. In the end it works. */
#include "stack_internal.h"

#include <string.h>

#include <chronos/executor.h>

#include "lib/base/json.h"
#include "state/health/rows.h"

enum { HTTP_OK = 200, HTTP_BAD_REQUEST = 400, HTTP_UNAVAILABLE = 503, NO_RESPONSE = -1 };

struct told_event {
    struct model_job *job;
    enum job_event kind;
    const struct model_run *run; /* NULL: it names none */
};

struct model_message {
    uint32_t count;
    struct told_event events[];
};

/* Each result of such a job is the end of one run. */
static bool has_single_runs(const struct model_job *job)
{
    return !job->on_all && job->parent_count == 0;
}

/* --- messages are made and end --- */

static const char *text_of(const cJSON *object, const char *key)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, key));
    return text != NULL ? text : "";
}

static struct told_event read_event(struct sim *sim, const cJSON *item)
{
    struct told_event event = {.job = model_job_named(sim, text_of(item, "job")), .kind = EVENT_COUNT - 1};
    const char *execution = text_of(item, "execution");
    struct id id;
    struct model_run *run = id_parse("exec_", execution, strlen(execution), &id) ? model_find(sim, &id) : NULL;
    while (event.kind > EVENT_NONE && strcmp(job_event_name(event.kind), text_of(item, "event")) != 0)
        event.kind--;
    if (run != NULL && event.kind == EVENT_FAILED)
        run->is_untold = false;
    if (event.kind == EVENT_UNUSUAL)
        notices_told(event.job, run, reason_parse(text_of(item, "reason")));
    event.run = run;
    return event;
}

static void excuse_failures(struct sim *sim, const struct model_job *job)
{
    for (struct model_run *run = sim->model->first_run; run != NULL; run = run->next)
        run->is_untold &= run->serial != job->serial;
}

void receiver_open(struct sim *sim, struct model_run *run, const struct open_run *open)
{
    const cJSON *item;
    cJSON *context = NULL;
    STACK_OK(sim, json_parse(open->extras.context.data, open->extras.context.size, &context, &stack_error));
    const cJSON *events = cJSON_GetObjectItemCaseSensitive(context, "events");
    const size_t count = (size_t)cJSON_GetArraySize(events);
    struct model_message *message = sim_alloc(sim, sizeof *message + count * sizeof message->events[0]);
    cJSON_ArrayForEach(item, events) {
        struct told_event event = read_event(sim, item);
        if (event.kind == EVENT_UNUSUAL) /* an interrupted run opens no alert */
            continue;
        message->events[message->count++] = event;
        event.job->heard.is_open = true;
    }
    cJSON_Delete(context);
    run->message = message;
}

/* After a message that was given up, the notifier owes the present state, and not each failure. */
static void end_message(struct sim *sim, const struct model_run *run)
{
    const struct model_message *message = run->message;
    for (uint32_t i = 0; i < message->count; i++) {
        const struct told_event *event = &message->events[i];
        if (run->status == RUN_SUCCESS)
            event->job->heard.is_open = event->kind != EVENT_RECOVERED;
        else
            excuse_failures(sim, event->job);
    }
}

/* Where results come out of the order of their times, the model has no opinion on the job. */
static void end_run(struct sim *sim, struct model_job *job, struct model_run *run)
{
    const struct duties *duties = &sim->model->duties;
    const bool is_newest = run->due_time_ms > job->newest_ms && run->status != RUN_CANCELLED;
    if (run->status == RUN_SKIPPED || !has_single_runs(job))
        return;
    job->newest_ms = run->due_time_ms > job->newest_ms ? run->due_time_ms : job->newest_ms;
    job->result = is_newest ? run->status : RUN_PENDING;
    run->is_untold =
        run_status_is_failure(job->result) && duties->notifier != 0 && duties->tells_repeats && !duties->has_pauses;
}

void receiver_closed(struct sim *sim, struct model_run *run)
{
    run->end_number = ++sim->model->receiver.ends;
    if (run->message != NULL)
        end_message(sim, run);
    else if (run->trigger != TRIGGER_NOTIFICATION)
        end_run(sim, model_job_of(sim, run->serial), run);
}

/* --- the receiver --- */

/* The reminder of an open problem names the failure with the latest due time, even if an older run has failed since. */
static bool is_reminder(const struct heard *heard, const struct told_event *event)
{
    const bool is_open = (heard->troubles & INT64_C(1) << EVENT_FAILED) != 0;
    return event->kind == EVENT_FAILED && is_open && event->run->due_time_ms > heard->due_time_ms;
}

/* A further attempt repeats all events of its message. */
static void hear(struct sim *sim, const struct model_run *message, const struct told_event *event, bool is_repeated)
{
    struct heard *heard = &event->job->heard;
    const uint64_t end_number = event->run != NULL && has_single_runs(event->job) ? event->run->end_number : 0;
    const bool is_result = end_number != 0 && (event->kind == EVENT_FAILED || event->kind == EVENT_RECOVERED);
    const bool is_outdated = is_result && !is_repeated && end_number < heard->end_number && !is_reminder(heard, event);
    if (message->created_at < heard->message_at || is_outdated)
        sim_fail(sim, "order of messages: `%s` about %s comes after a later `%s`", job_event_name(event->kind),
                 event->job->name, job_event_name(heard->last));
    if (is_result && end_number > heard->end_number) {
        heard->end_number = end_number;
        heard->due_time_ms = event->run->due_time_ms;
    }
    heard->message_at = message->created_at;
    heard->last = event->kind;
    heard->troubles = event->kind == EVENT_RECOVERED ? 0 : heard->troubles | INT64_C(1) << event->kind;
    TRACE(sim, NULL, "the receiver gets `%s` about %s", job_event_name(event->kind), event->job->name);
}

static int32_t answer(struct sim *sim, const struct model_message *message)
{
    const struct receiver *receiver = &sim->model->receiver;
    if (sim->calm)
        return HTTP_OK;
    if (sim->now < receiver->down_until || sim_below(sim, 5) == 0)
        return HTTP_UNAVAILABLE;
    for (uint32_t i = 0; i < message->count; i++)
        if (message->events[i].job == receiver->refused)
            return HTTP_BAD_REQUEST;
    return HTTP_OK;
}

/* A node that is far behind may start an attempt that is over. Its lease prevents that, which is not simulated. */
void receiver_request(struct sim *sim, struct attempt *attempt)
{
    struct model_run *run = model_find(sim, &attempt->execution);
    if (run->message == NULL)
        return;
    bool has_lease = run->status == RUN_PENDING && run->attempt == attempt->attempt && run->phase == PHASE_ASSIGNED;
    attempt->status_code = has_lease ? answer(sim, run->message) : NO_RESPONSE;
    for (uint32_t i = 0; i < run->message->count && attempt->status_code == HTTP_OK; i++)
        hear(sim, run, &run->message->events[i], run->was_received);
    run->was_received |= attempt->status_code == HTTP_OK;
    if (!sim->calm && sim_below(sim, 10) == 0)
        attempt->status_code = NO_RESPONSE;
    attempt->outcome = attempt->status_code == HTTP_OK ? RUN_SUCCESS : RUN_FAILED;
    attempt->retry = attempt->status_code == HTTP_BAD_REQUEST ? CHRONOS_RETRY_NO : CHRONOS_RETRY_BY_OUTCOME;
}

void receiver_disturb(struct sim *sim)
{
    struct model *model = sim->model;
    if (model->duties.notifier == 0 || sim_below(sim, 30) > 0)
        return;
    if (sim_below(sim, 2) == 0)
        model->receiver.down_until = sim->now + sim_below(sim, 3 * ALERT_RETRY_MS / WAIT_DIVISOR);
    else
        model->receiver.refused = &model->jobs[sim_below(sim, model->job_count)];
}

/* --- when all is quiet --- */

static int64_t troubles_of(struct sim *sim, struct state_view *view, const struct model_job *job)
{
    struct health_row health = {.troubles = 0};
    enum status status = state_get_health(view, job->serial, &health, &stack_error);
    sim_require(sim, status == STATUS_OK || status == STATUS_NOT_FOUND, "stack: health can be read", NULL);
    bool is_failing = (health.troubles & TROUBLE_FAILED) != 0;
    if (job->result != RUN_PENDING && is_failing != run_status_is_failure(job->result))
        sim_fail(sim, "health: the newest run of %s has ended as %s, and the job is %s (troubles %#llx)", job->name,
                 run_status_name(job->result), is_failing ? "failing" : "not failing",
                 (unsigned long long)health.troubles);
    return health.troubles;
}

/* The trouble that gives a job its health. */
static int64_t most_serious(int64_t troubles)
{
    static const int64_t order[] = {TROUBLE_HELD, TROUBLE_FAILED, TROUBLE_BLOCKED};
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++)
        if ((troubles & order[i]) != 0)
            return order[i];
    return troubles;
}

/* An alert stays open while the job has a trouble that the notifier does not report. A disabled job opens none. */
static void check_last(struct sim *sim, const struct model_job *job, int64_t troubles)
{
    const struct heard *heard = &job->heard;
    const int64_t reported = troubles & sim->model->duties.tells;
    bool is_right = troubles != 0 || heard->troubles == 0;
    if (reported != 0 && (job->enabled || heard->is_open))
        is_right = (reported >> heard->last & 1) != 0 && (most_serious(reported) & heard->troubles) != 0;
    if (!is_right)
        sim_fail(sim, "last message: it is `%s`, and %s has the troubles %#llx", job_event_name(heard->last), job->name,
                 (unsigned long long)troubles);
}

void receiver_end(struct sim *sim, struct state_view *view)
{
    const struct model *model = sim->model;
    for (const struct model_job *job = model->jobs; job < model->jobs + model->job_count; job++) {
        int64_t troubles = troubles_of(sim, view, job);
        if (model->duties.notifier != 0 && job->serial != model->duties.notifier)
            check_last(sim, job, troubles);
    }
    for (const struct model_run *run = model->first_run; run != NULL; run = run->next)
        if (run->is_untold)
            sim_fail(sim, "messages: not all failures of %s were told", model_job_of(sim, run->serial)->name);
    notices_end(sim);
}
