#include "ctl/migrate_kubernetes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/secret_reference.h"
#include "ctl/migrate_container.h"
#include "ctl/migrate_kube_schedule.h"
#include "ctl/migrate_manifests.h"
#include "ctl/show.h"
#include "ctl/yaml_to_json.h"

enum {
    TEXT_MAX = 1 << 20,
    BACKOFF_LIMIT = 6 /* default of Kubernetes */,
    ATTEMPTS_LIMIT = 100,
    WINDOW_SECONDS_MIN = 10,
    DAY_SECONDS = 24 * 60 * 60,
    TIMEOUT_DAYS_MAX = 365, /* limit of a job */
    WINDOW_DAYS_MAX = 3650,
    LABEL_KEY_MAX = 63,
    LABELS_MAX = 64
};

struct cron_job {
    struct migration *migration;
    const cJSON *metadata, *spec, *job, *pod, *container; /* parts of the manifest */
    const char *timezone;                                 /* for a CronJob that names none */
    unsigned line;
    struct kube_schedule schedule;
    struct buffer remarks; /* remarks, each after a newline */
    bool no_command;
};

static const cJSON *member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

/* Scalars of manifests are text. */
static long number(const cJSON *object, const char *name, long otherwise)
{
    const char *text = member_string(object, name);
    return text != NULL && *text >= '0' && *text <= '9' ? strtol(text, NULL, 10) : otherwise;
}

static bool is(const cJSON *object, const char *name, const char *value)
{
    const char *text = member_string(object, name);
    return text != NULL && strcmp(text, value) == 0;
}

static void remark(struct cron_job *from, bool condition, const char *sentence)
{
    if (condition)
        buffer_appendf(&from->remarks, "\n%s", sentence);
}

/* --- parts of the job --- */

static void add_seconds(cJSON *json, const char *name, long seconds, long days_max)
{
    char text[DURATION_TEXT_SIZE];
    long most = days_max * DAY_SECONDS;
    duration_format((int64_t)(seconds < most ? seconds : most) * 1000, text);
    (void)cJSON_AddStringToObject(json, name, text);
}

static void add_schedule(struct cron_job *from, cJSON *json)
{
    const char *zone = member_string(from->spec, "timeZone"), *prefix = from->schedule.timezone.data;
    (void)cJSON_AddStringToObject(json, "schedule", from->schedule.schedule.data);
    (void)cJSON_AddStringToObject(json, "timezone", zone != NULL ? zone : prefix != NULL ? prefix : from->timezone);
    remark(from, zone == NULL && prefix == NULL && strcmp(from->timezone, "UTC") == 0,
           "without timeZone Kubernetes uses the clock of its control plane; this assumes UTC, which is usual");
    (void)cJSON_AddStringToObject(json, "dst_gap", "skip");
    (void)cJSON_AddStringToObject(json, "dst_overlap", "both");
    if (from->schedule.has_reading && from->schedule.reading.either_day) /* without it the server would warn */
        (void)cJSON_AddStringToObject(json, "day_match", "any");
}

static void add_command(struct cron_job *from, cJSON *json)
{
    const char *folder = member_string(from->container, "workingDir");
    struct buffer command, escaped;
    struct object_index variables;
    buffer_init(&command, MIGRATED_BYTES_MAX);
    buffer_init(&escaped, 2 * MIGRATED_BYTES_MAX);
    container_add_environment(from->migration, from->container, json, &variables, &from->remarks);
    from->no_command = !container_append_command(from->container, &variables, &command);
    object_index_deinit(&variables);
    if (command.failed != STATUS_OK)
        (void)migration_spend(from->migration, MIGRATE_BYTES, MIGRATED_BYTES_MAX + 1);
    if (from->no_command)
        buffer_append_string(&command, "echo 'write the command of the image here' >&2; exit 1");
    cJSON *env = cJSON_DetachItemFromObjectCaseSensitive(json, "env"); /* moves it behind the command */
    secret_text_escape(&escaped, command.data != NULL ? command.data : "");
    (void)cJSON_AddStringToObject(json, "command", escaped.data != NULL ? escaped.data : "");
    if (env != NULL)
        (void)cJSON_AddItemToObject(json, "env", env);
    if (folder != NULL)
        (void)cJSON_AddStringToObject(json, "cwd", folder);
    buffer_deinit(&command);
    buffer_deinit(&escaped);
}

static void add_retries(const struct cron_job *from, cJSON *json)
{
    long retries = number(from->job, "backoffLimit", BACKOFF_LIMIT);
    long attempts = retries < ATTEMPTS_LIMIT ? retries + 1 : ATTEMPTS_LIMIT;
    cJSON *policy = cJSON_AddObjectToObject(json, "retry_policy");
    (void)cJSON_AddNumberToObject(policy, "max_attempts", (double)attempts);
    if (attempts > 1) {
        (void)cJSON_AddStringToObject(policy, "initial_interval", "10s");
        (void)cJSON_AddStringToObject(policy, "max_interval", "6m");
    }
}

static void add_limits(struct cron_job *from, cJSON *json)
{
    long seconds = number(from->job, "activeDeadlineSeconds", number(from->pod, "activeDeadlineSeconds", 0));
    long window = number(from->spec, "startingDeadlineSeconds", 0);
    if (seconds > 0)
        add_seconds(json, "timeout", seconds, TIMEOUT_DAYS_MAX);
    else
        (void)cJSON_AddStringToObject(json, "timeout", "365d");
    (void)cJSON_AddStringToObject(json, "concurrency",
                                  is(from->spec, "concurrencyPolicy", "Forbid")    ? "forbid"
                                  : is(from->spec, "concurrencyPolicy", "Replace") ? "replace"
                                                                                   : "allow");
    remark(from, is(from->spec, "concurrencyPolicy", "Forbid"),
           "under Forbid Kubernetes starts a run that it held back when the earlier one has ended; Chronos records it "
           "as skipped");
    (void)cJSON_AddStringToObject(json, "missed_run_policy", "execute_one");
    if (window > 0)
        add_seconds(json, "catchup_window", window > WINDOW_SECONDS_MIN ? window : WINDOW_SECONDS_MIN, WINDOW_DAYS_MAX);
    remark(from, window > 0 && window < WINDOW_SECONDS_MIN,
           "startingDeadlineSeconds is below 10, the least that catchup_window can be");
}

static void add_tags(const struct cron_job *from, cJSON *json)
{
    const cJSON *label;
    cJSON *tags = NULL;
    int count = 0;
    cJSON_ArrayForEach(label, member(from->metadata, "labels")) {
        if (!cJSON_IsString(label) || strlen(label->string) > LABEL_KEY_MAX ||
            strchr(label->valuestring, '\n') != NULL || count++ == LABELS_MAX)
            continue;
        tags = tags != NULL ? tags : cJSON_AddObjectToObject(json, "tags");
        (void)cJSON_AddStringToObject(tags, label->string, label->valuestring);
    }
}

/* --- differences --- */

/* Uses the container with the name of the CronJob, or the first one. */
static const cJSON *choose_container(struct cron_job *from)
{
    const cJSON *containers = member(from->pod, "containers"), *chosen = containers != NULL ? containers->child : NULL,
                *one;
    const char *name = member_string(from->metadata, "name");
    cJSON_ArrayForEach(one, containers)
        if (name != NULL && is(one, "name", name))
            chosen = one;
    cJSON_ArrayForEach(one, containers)
        if (one != chosen)
            buffer_appendf(&from->remarks, "\nthe container %s runs beside this one in Kubernetes, and is left out",
                           member_string(one, "name") != NULL ? member_string(one, "name") : "without a name");
    cJSON_ArrayForEach(one, member(from->pod, "initContainers"))
        buffer_appendf(&from->remarks, "\nthe container %s runs before this one in Kubernetes, and is left out",
                       member_string(one, "name") != NULL ? member_string(one, "name") : "without a name");
    return chosen;
}

static void remark_missing(struct cron_job *from)
{
    static const char *const of_pod[] = {
        "volumes", "nodeSelector", "affinity", "securityContext", "serviceAccountName", "hostNetwork", NULL};
    static const char *const of_container[] = {"resources", "securityContext", "lifecycle", NULL};
    const char *before = "\nleft out: ";
    for (const char *const *name = of_pod; *name != NULL; name++)
        if (member(from->pod, *name) != NULL) {
            buffer_appendf(&from->remarks, "%s%s", before, *name);
            before = ", ";
        }
    for (const char *const *name = of_container; *name != NULL; name++)
        if (member(from->container, *name) != NULL) {
            buffer_appendf(&from->remarks, "%s%s of the container", before, *name);
            before = ", ";
        }
}

static void remark_differences(struct cron_job *from)
{
    const char *image = member_string(from->container, "image");
    if (from->no_command)
        buffer_appendf(&from->remarks,
                       "\nthe manifest does not say what the image %s runs: write its command, then enable the job",
                       image != NULL ? image : "");
    else
        buffer_appendf(&from->remarks, "\nthe job runs on the nodes themselves, which need the program of the image %s",
                       image != NULL ? image : "");
    remark(from, number(from->job, "completions", 1) > 1 || number(from->job, "parallelism", 1) > 1,
           "Kubernetes runs several pods (completions, parallelism), Chronos one command");
    remark_missing(from);
}

/* --- a CronJob --- */

static void leave_out(struct cron_job *from, const char *why)
{
    const char *name = member_string(from->metadata, "name");
    migration_warn(from->migration, NULL, from->line, "left out: %s: %s",
                   name != NULL ? name : "a CronJob without a name", why);
    from->migration->left_out++;
}

static cJSON *make_job(struct cron_job *from)
{
    cJSON *json = cJSON_CreateObject();
    add_schedule(from, json);
    add_command(from, json);
    add_limits(from, json);
    add_retries(from, json);
    add_tags(from, json);
    if (from->no_command || is(from->spec, "suspend", "true"))
        (void)cJSON_AddFalseToObject(json, "enabled");
    return json;
}

/* Two CronJobs with the same name have different namespaces. */
static void choose_name(const struct cron_job *from, struct buffer *name, struct buffer *identity)
{
    const char *own = member_string(from->metadata, "name"), *space = member_string(from->metadata, "namespace");
    own = own != NULL ? own : member_string(from->metadata, "generateName");
    buffer_append_string(name, own != NULL ? own : "cronjob");
    if (space != NULL && map_get(&from->migration->names, name->data, name->size) != NULL) {
        buffer_clear(name);
        buffer_appendf(name, "%s-%s", space, own != NULL ? own : "cronjob");
    }
    buffer_appendf(identity, "%s/%s/%s", space != NULL ? space : "", own != NULL ? own : "",
                   from->schedule.schedule.data);
}

static void add_job(struct cron_job *from)
{
    struct buffer name, identity;
    struct schedule *schedule;
    struct error err;
    cJSON *json = make_job(from);
    if (migration_schedule(from->migration, json, &schedule, &err) != STATUS_OK) {
        leave_out(from, err.message);
        cJSON_Delete(json);
        return;
    }
    schedule_free(schedule);
    remark_differences(from);
    buffer_init(&name, TEXT_MAX);
    buffer_init(&identity, TEXT_MAX);
    choose_name(from, &name, &identity);
    struct migrated_job *job = migration_add(from->migration, json, name.data != NULL ? name.data : "",
                                             identity.data != NULL ? identity.data : "");
    if (job != NULL) {
        job->reading = from->schedule.reading;
        job->has_reading = from->schedule.has_reading;
        migration_warn_lines(from->migration, job, from->line, &from->remarks);
    }
    buffer_deinit(&name);
    buffer_deinit(&identity);
}

static void take_schedule(struct cron_job *from, const char *schedule)
{
    char why[128];
    if (!kube_schedule_read(schedule, &from->schedule)) {
        (void)snprintf(why, sizeof why, "Kubernetes refuses the %s of \"%.60s\"", from->schedule.refused, schedule);
        leave_out(from, why);
    } else if (from->schedule.has_reading && !cron_reading_ever_starts(&from->schedule.reading)) {
        leave_out(from, "its schedule has no slots");
    } else {
        add_job(from);
    }
    kube_schedule_deinit(&from->schedule);
}

static void take_cron_job(struct migration *migration, const cJSON *manifest, const char *timezone, unsigned line)
{
    const cJSON *spec = member(manifest, "spec"), *job = member(member(spec, "jobTemplate"), "spec");
    struct cron_job from = {.migration = migration,
                            .metadata = member(manifest, "metadata"),
                            .spec = spec,
                            .job = job,
                            .pod = member(member(job, "template"), "spec"),
                            .timezone = timezone,
                            .line = yaml_line_of(manifest) > 0 ? yaml_line_of(manifest) : line};
    const char *schedule = member_string(spec, "schedule");
    buffer_init(&from.remarks, TEXT_MAX);
    from.container = choose_container(&from);
    if (schedule == NULL)
        leave_out(&from, "it has no schedule");
    else if (strstr(schedule, "{{") != NULL)
        leave_out(
            &from,
            "its schedule is a template: render it first, as with `helm template . | chronosctl migrate kubernetes -`");
    else if (from.container == NULL)
        leave_out(&from, "it has no container");
    else
        take_schedule(&from, schedule);
    buffer_deinit(&from.remarks);
}

/* Handles a CronJob, or a list of resources. Items of a CronJobList may omit their kind. */
static void take_resource(struct migration *migration, const cJSON *manifest, const char *timezone, unsigned line,
                          bool in_list, int *others)
{
    const cJSON *items = member(manifest, "items"), *item;
    const char *kind = member_string(manifest, "kind");
    if (migration->failed != STATUS_OK)
        return;
    if (cJSON_IsArray(items) && kind != NULL && strlen(kind) >= 4 && strcmp(kind + strlen(kind) - 4, "List") == 0) {
        cJSON_ArrayForEach(item, items)
            take_resource(migration, item, timezone, line, strcmp(kind, "CronJobList") == 0, others);
    } else if (cJSON_IsArray(manifest)) {
        cJSON_ArrayForEach(item, manifest)
            take_resource(migration, item, timezone, line, false, others);
    } else if (kind != NULL ? strcmp(kind, "CronJob") == 0 : in_list) {
        take_cron_job(migration, manifest, timezone, line);
    } else {
        ++*others;
    }
}

void migrate_kubernetes(struct migration *migration, const struct migrate_text *text, const char *timezone)
{
    const char *at = text->text.data != NULL ? text->text.data : "";
    unsigned line = 1;
    int others = 0;
    while (*at != '\0' && migration->failed == STATUS_OK) {
        unsigned first = line;
        cJSON *manifest = manifest_next(migration, &at, &line);
        if (manifest != NULL && !cJSON_IsNull(manifest))
            take_resource(migration, manifest, timezone, first, false, &others);
        cJSON_Delete(manifest);
    }
    if (others > 0)
        migration_warn(migration, NULL, 0, "ignored %d resource%s other than CronJobs", others, others == 1 ? "" : "s");
}
