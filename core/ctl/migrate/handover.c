/* Kubernetes starts the latest due time after status.lastScheduleTime, or after the creation of the CronJob, whenever
 * the CronJob is not suspended (pkg/controller/cronjob, mostRecentScheduleTime). */
#include "ctl/migrate/suspend_internal.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/kube_internal.h"
#include "ctl/migrate/kubectl.h"
#include "ctl/migrate/source.h"
#include "ctl/terminal/show.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum {
    START_MS = 20000,    /* Kubernetes has started a due time by then, or holds it back */
    DECISION_MS = 60000, /* likewise for Chronos */
    RUNS_READ = 100,
    PATCH_MAX = 4096,
};

struct time_text {
    char text[TIME_TEXT_SIZE];
};

static struct time_text time_text(int64_t ms)
{
    struct time_text result;
    time_format(ms / 1000 * 1000, result.text);
    return result;
}

static int64_t later(int64_t ms, const cJSON *object, const char *member)
{
    int64_t other_ms;
    return json_get_time(object, member, &other_ms) && other_ms > ms ? other_ms : ms;
}

static enum handover_result say(struct handover *h, enum handover_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static enum handover_result say(struct handover *h, enum handover_result result, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buffer_vappendf(h->said, format, args);
    va_end(args);
    return result;
}

/* --- the CronJob --- */

const char *handover_mark(const cJSON *cron_job)
{
    return json_get_string(source_peek(source_peek(cron_job, "metadata"), "annotations"), KUBE_SUSPENDED_FOR);
}

static bool is_suspended(const struct handover *h)
{
    return json_has_true(source_peek(h->cron_job, "spec"), "suspend");
}

static int64_t last_schedule_ms(const struct handover *h)
{
    return later(0, source_peek(h->cron_job, "status"), "lastScheduleTime");
}

/* The first due time of the CronJob after `ms`; INT64_MAX: none, or unknown. @every counts from `last_ms`. */
static int64_t due_after(const struct handover *h, int64_t last_ms, int64_t ms)
{
    const cJSON *spec = source_peek(h->cron_job, "spec");
    const char *text = json_get_string(spec, "schedule"), *name = json_get_string(spec, "timeZone");
    struct kube_schedule schedule;
    const struct zone *zone;
    struct error ignored;
    int64_t due_ms = INT64_MAX, found_ms;
    const bool is_read = kube_schedule_read(text != NULL ? text : "", &schedule);
    name = schedule.timezone.size > 0 ? schedule.timezone.data
           : name != NULL             ? name
                                      : json_get_string(h->job, "timezone");
    if (is_read && !schedule.has_reading) {
        const char *period = schedule.schedule.data + strlen("@every ");
        if (duration_parse(period, strlen(period), &found_ms, &ignored) == STATUS_OK && found_ms > 0)
            due_ms = last_ms + ((ms - last_ms) / found_ms + 1) * found_ms;
    } else if (is_read &&
               zone_table_get(h->migration->zones, name != NULL ? name : "UTC", &zone, &ignored) == STATUS_OK &&
               cron_reading_next(&schedule.reading, zone, ms, SCHEDULE_YEARS_MAX, &found_ms)) {
        due_ms = found_ms;
    }
    kube_schedule_deinit(&schedule);
    return due_ms;
}

/* `member` of the metadata is the precondition: "resourceVersion" or "uid". Leaves that object open. */
static struct json_writer begin_patch(const struct handover *h, const char *member, struct buffer *body)
{
    buffer_init(body, PATCH_MAX);
    struct json_writer w = json_writer_on(body);
    json_object_begin(&w);
    json_key(&w, "metadata");
    json_object_begin(&w);
    json_member_string(&w, member, json_get_string(source_peek(h->cron_job, "metadata"), member));
    return w;
}

/* Frees `body`. Reports a failure in `said`. */
static bool send_patch(struct handover *h, struct buffer *body, bool is_of_status, bool is_trial)
{
    struct error err;
    const char *const words[] = {"patch",
                                 "cronjobs.batch",
                                 h->name,
                                 "--namespace",
                                 h->space,
                                 "--type=merge",
                                 "--patch",
                                 body->failed == STATUS_OK ? body->data : "",
                                 is_trial ? "--dry-run=server" : "--dry-run=none",
                                 is_of_status ? "--subresource=status" : NULL,
                                 NULL};
    const enum status status =
        kubectl_call(arguments_text(&h->invocation->arguments, "kube-context"), words, NULL, &err);
    buffer_deinit(body);
    if (status != STATUS_OK)
        buffer_append_string(h->said, err.message);
    return status == STATUS_OK;
}

/* `job_id` NULL: resumes it. One write changes the mark and the field, so neither exists without the other. */
static bool set_suspended(struct handover *h, const char *job_id, bool is_trial)
{
    struct buffer body;
    struct json_writer w = begin_patch(h, job_id != NULL ? "resourceVersion" : "uid", &body);
    json_key(&w, "annotations");
    json_object_begin(&w);
    json_member_string(&w, KUBE_SUSPENDED_FOR, job_id);
    json_object_end(&w);
    json_object_end(&w);
    json_key(&w, "spec");
    json_object_begin(&w);
    json_member_bool(&w, "suspend", job_id != NULL);
    json_object_end(&w);
    json_object_end(&w);
    return send_patch(h, &body, false, is_trial);
}

static bool set_last_schedule(struct handover *h, int64_t ms, bool is_trial)
{
    struct buffer body;
    struct json_writer w = begin_patch(h, "uid", &body);
    json_object_end(&w);
    json_key(&w, "status");
    json_object_begin(&w);
    json_member_time(&w, "lastScheduleTime", ms / 1000 * 1000);
    json_object_end(&w);
    json_object_end(&w);
    return send_patch(h, &body, true, is_trial);
}

static bool is_dry_run(const struct handover *h)
{
    return arguments_switch(&h->invocation->arguments, "dry-run", false);
}

/* --- to Chronos --- */

/* NULL: the job takes the due times of this CronJob. */
static const char *find_obstacle(const struct handover *h)
{
    const cJSON *tags = source_peek(h->job, "tags"), *health = source_peek(h->job, "health");
    const char *uid = json_get_string(tags, KUBE_UID_TAG);
    if (uid != NULL && !json_has_string(source_peek(h->cron_job, "metadata"), "uid", uid))
        return "was made from a CronJob with another UID; check the context of kubectl, or migrate it again";
    if (!json_has_true(h->job, "enabled"))
        return "is disabled";
    if (json_has_string(tags, MIGRATE_TAG, MIGRATE_TAG_VALUE))
        return "has the tag " MIGRATE_TAG ": " MIGRATE_TAG_VALUE;
    if (json_has_string(health, "state", "paused") || source_peek(health, "pause") != NULL)
        return "is paused";
    return source_peek(h->job, "next_run") == NULL ? "has no next due time" : NULL;
}

static void say_what_is_inexact(struct handover *h, int64_t begin_ms, int64_t unstarted_ms)
{
    const int active = cJSON_GetArraySize(source_peek(source_peek(h->cron_job, "status"), "active"));
    if (last_schedule_ms(h) >= begin_ms)
        buffer_appendf(h->said, "; both have run the due times from %s to %s", time_text(begin_ms).text,
                       time_text(last_schedule_ms(h)).text);
    if (unstarted_ms < begin_ms)
        buffer_appendf(h->said, "; Kubernetes has not started the due time %s: trigger the job if it must run",
                       time_text(unstarted_ms).text);
    if (active > 0 && !json_has_string(h->job, "concurrency", "allow"))
        buffer_append_string(h->said, "; its Kubernetes Job still runs, and the job does not wait for it");
}

enum handover_result handover_suspend(struct handover *h)
{
    if (is_suspended(h) && handover_mark(h->cron_job) == NULL)
        return say(h, HANDOVER_NOTHING, "was suspended before");
    if (is_suspended(h) && !json_has_true(h->job, "enabled"))
        return say(h, HANDOVER_FAILED, "is suspended, but has no enabled job: nothing runs it");
    if (is_suspended(h))
        return say(h, HANDOVER_NOTHING, "is suspended already");
    if (h->job == NULL)
        return say(h, h->is_named ? HANDOVER_FAILED : HANDOVER_NOTHING, "stays: no job has the tag " KUBE_TAG "=%s/%s",
                   h->space, h->name);
    const char *obstacle = find_obstacle(h);
    if (obstacle != NULL)
        return say(h, HANDOVER_FAILED, "stays: the job %s", obstacle);

    /* The job may have been disabled, or had another schedule, until its last change. */
    const int64_t begin_ms = later(later(0, h->job, "updated_at"), h->job, "start_at");
    const int64_t last_ms = later(last_schedule_ms(h), source_peek(h->cron_job, "metadata"), "creationTimestamp");
    const int64_t owed_ms = due_after(h, last_ms, last_ms > h->now_ms - START_MS ? last_ms : h->now_ms - START_MS);
    if (due_after(h, last_ms, last_ms > h->deadline_ms ? last_ms : h->deadline_ms) < begin_ms)
        return say(h, HANDOVER_FAILED,
                   "stays: it has due times before the job starts at %s; repeat this shortly before, "
                   "or give a longer --wait-timeout",
                   time_text(begin_ms).text);
    h->wake_ms = owed_ms;
    if (owed_ms < begin_ms)
        return say(h, is_dry_run(h) ? HANDOVER_NOTHING : HANDOVER_WAITS,
                   "%s until Kubernetes has started the due times before %s", is_dry_run(h) ? "would wait" : "waits",
                   time_text(begin_ms).text);
    if (!set_suspended(h, json_get_string(h->job, "id"), is_dry_run(h)))
        return HANDOVER_REJECTED;
    buffer_append_string(h->said, is_dry_run(h) ? "would be suspended" : "suspended");
    say_what_is_inexact(h, begin_ms, due_after(h, last_ms, last_ms));
    return HANDOVER_DONE;
}

/* --- back to Kubernetes --- */

/* Disabling a job skips its waiting runs, so those are left to Kubernetes. */
static bool has_taken_due_time(const cJSON *run)
{
    return (json_has_string(run, "trigger", "schedule") || json_has_string(run, "trigger", "catchup")) &&
           !(json_has_string(run, "status", "skipped") && json_has_string(run, "reason", "disabled"));
}

/* Disables the job, and moves *ms to the time up to which Chronos has taken the due times. A due time just before the
 * change may have no run; Kubernetes then starts it. */
static int stop_job(struct handover *h, int64_t *ms)
{
    struct buffer path;
    cJSON *changed = NULL, *list = NULL;
    const cJSON *run;
    int code = EXIT_CODE_OK;
    const char *id = json_get_string(h->job, "id"), *name = json_get_string(h->job, "name");
    api_path(&path, "jobs", id, "/disable");
    if (json_has_true(h->job, "enabled"))
        code = rest_json(h->invocation, name,
                         &(struct request){.method = "POST", .path = path.data, .repeatable = true}, &changed, NULL);
    buffer_deinit(&path);
    api_path(&path, "jobs", id, "/executions");
    query_append(&path, "consistent", "true");
    if (code == EXIT_CODE_OK)
        code = rest_list(h->invocation, path.data, "executions", RUNS_READ, &list);
    buffer_deinit(&path);
    const int64_t decided_ms = later(0, changed != NULL ? changed : h->job, "updated_at") - DECISION_MS;
    *ms = decided_ms > *ms ? decided_ms : *ms;
    const cJSON *runs = source_peek(list, "executions");
    cJSON_ArrayForEach(run, runs)
        if (has_taken_due_time(run))
            *ms = later(*ms, run, "scheduled_time");
    cJSON_Delete(changed);
    cJSON_Delete(list);
    return code;
}

enum handover_result handover_undo(struct handover *h)
{
    const char *mark = handover_mark(h->cron_job);
    if (mark == NULL)
        return say(h, HANDOVER_NOTHING, "stays: migrate has not suspended it");
    if (h->job == NULL && !h->is_named)
        return say(h, HANDOVER_FAILED,
                   "stays: this server shows no job for it; if %s is deleted, name %s/%s as an operand", mark, h->space,
                   h->name);
    /* The job must not stop unless Kubernetes can take over. */
    if (!set_last_schedule(h, h->now_ms, true) || !set_suspended(h, NULL, true))
        return HANDOVER_FAILED;
    if (is_dry_run(h))
        return say(h, HANDOVER_DONE, "would be resumed%s", h->job != NULL ? ", and the job disabled" : "");
    int64_t taken_ms = h->job != NULL ? last_schedule_ms(h) : h->now_ms;
    if (h->job != NULL && stop_job(h, &taken_ms) != EXIT_CODE_OK)
        return say(h, HANDOVER_FAILED, "stays suspended: a request to Chronos has failed; repeat this");
    if ((is_suspended(h) && !set_last_schedule(h, taken_ms, false)) || !set_suspended(h, NULL, false))
        return say(h, HANDOVER_FAILED, "; nothing runs it until you repeat this");
    return say(h, HANDOVER_DONE, "resumed with the due times after %s%s", time_text(taken_ms).text,
               h->job != NULL ? "; the job is disabled" : "");
}
