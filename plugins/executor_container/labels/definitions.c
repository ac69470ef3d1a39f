/* The labels PREFIX.TYPE.NAME.KEY with the same type and name define one job. Such a job is trusted if the user has put
 * each of its labels on the node's own container. Any other job can only execute in the container that has the labels.
 */
#include "definitions.h"

#include <ctype.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/shell/command_uses.h"
#include "model/ofelia/job.h"
#include "model/ofelia/schedule.h"

struct reading {
    const struct container *container;
    const struct label_settings *settings;
    struct report *report;
    cJSON *jobs;   /* "TYPE.NAME": an object with `keys`, and perhaps `is_inherited` and `has_schedule_of_ofelia` */
    cJSON *global; /* the keys of labels that name no job, without those of the image */
    cJSON *names;  /* of the reported jobs */
    cJSON *readings;
    const char *other_scheduler;
    char subject[TARGET_NAME_SIZE + sizeof "container "];
};

/* --- the labels --- */

static cJSON *object_at(cJSON *parent, const char *key)
{
    cJSON *object = json_get(parent, key);
    return object != NULL ? object : cJSON_AddObjectToObject(parent, key);
}

/* Of several labels for one key, the one with the highest rank counts. */
enum label_rank { RANK_OFELIA_OF_IMAGE, RANK_CHRONOS_OF_IMAGE, RANK_OFELIA_OF_USER, RANK_CHRONOS_OF_USER, RANK_COUNT };

static bool is_of_ofelia(const cJSON *label)
{
    return strncmp(label->string, "ofelia.", strlen("ofelia.")) == 0;
}

static enum label_rank rank_of(const struct container *container, const cJSON *label)
{
    if (container_inherits(container, label))
        return is_of_ofelia(label) ? RANK_OFELIA_OF_IMAGE : RANK_CHRONOS_OF_IMAGE;
    return is_of_ofelia(label) ? RANK_OFELIA_OF_USER : RANK_CHRONOS_OF_USER;
}

/* Changes `key` to lower case, and sets it unless it is set. Returns whether it has. */
static bool put_key(cJSON *keys, char *key, const cJSON *label)
{
    for (char *at = key; *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);

    if (json_get(keys, key) != NULL)
        return false;
    (void)cJSON_AddStringToObject(keys, key, cJSON_IsString(label) ? label->valuestring : "");
    return true;
}

/* Whether the label only marks its container for the filter, as ofelia.group=shop does. */
static bool is_for_filter(const struct reading *r, const cJSON *label, const char *rest)
{
    const bool has_meaning = strcmp(rest, "enabled") == 0 || strncmp(rest, "job-", strlen("job-")) == 0;
    return !has_meaning && filter_has_key(r->settings->filter, label->string);
}

static void take_label(struct reading *r, const cJSON *label)
{
    const bool is_inherited = container_inherits(r->container, label);
    if (!is_inherited && r->other_scheduler == NULL)
        r->other_scheduler = label_other_scheduler(label->string);
    const char *rest = label_without_prefix(label->string);
    if (rest == NULL || is_for_filter(r, label, rest))
        return;

    auto_json cJSON *copy = cJSON_CreateString(rest);
    char *path = copy->valuestring, *last_dot = strrchr(path, '.');
    const bool names_job = last_dot != NULL && last_dot != strchr(path, '.');
    if (!names_job) {
        if (!is_inherited)
            (void)put_key(r->global, path, label);
        return;
    }

    *last_dot = '\0';
    cJSON *job = object_at(r->jobs, path);
    if (!put_key(object_at(job, "keys"), last_dot + 1, label))
        return;
    if (is_inherited && json_get(job, "is_inherited") == NULL)
        (void)cJSON_AddTrueToObject(job, "is_inherited");
    if (is_of_ofelia(label) && strcmp(last_dot + 1, "schedule") == 0)
        (void)cJSON_AddTrueToObject(job, "has_schedule_of_ofelia");
}

/* Takes the user's labels first, so their jobs also get a name that a job of the image would have. False: the labels
 * exceed the limits. */
static bool take_labels(struct reading *r)
{
    size_t count = 0, size = 0;
    const cJSON *label;
    cJSON_ArrayForEach(label, r->container->labels) {
        if (label_without_prefix(label->string) != NULL) {
            count++;
            size += strlen(label->string) + (cJSON_IsString(label) ? strlen(label->valuestring) : 0);
        }
        if (count > CONTAINER_LABELS_MAX || size > CONTAINER_LABELS_BYTES_MAX)
            return false;
    }

    for (int rank = RANK_COUNT - 1; rank >= 0; rank--) {
        cJSON_ArrayForEach(label, r->container->labels) {
            const bool matters =
                label_without_prefix(label->string) != NULL || label_other_scheduler(label->string) != NULL;
            if (matters && (int)rank_of(r->container, label) == rank)
                take_label(r, label);
        }
    }
    return true;
}

/* Returns whether the user has given the container a job-exec. Other types belong on a scheduler's container, which
 * needs no `enabled`. */
static bool has_exec_of_user(const struct reading *r)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, r->jobs)
        if (strncmp(job->string, "job-exec.", strlen("job-exec.")) == 0 && !json_has_true(job, "is_inherited"))
            return true;
    return false;
}

/* Returns whether the user has enabled the container. Reports jobs that do not run, unless the user has said so. */
static bool check_enabled(const struct reading *r)
{
    const struct container *container = r->container;
    const bool has_jobs = r->jobs->child != NULL;
    if (container->is_own)
        return true;

    bool is_enabled = false;
    const char *given = json_get_string(r->global, "enabled");
    if (given != NULL && ofelia_read_bool(given, &is_enabled))
        return is_enabled;

    const bool is_enabled_by_image = json_has_string(container->labels, "ofelia.enabled", "true") ||
                                     json_has_string(container->labels, "chronos.enabled", "true");
    if (has_jobs && given != NULL)
        report_problem(r->report, r->subject, "its jobs do not run, because its label `enabled` is not true or false");
    else if (has_jobs && is_enabled_by_image)
        report_problem(r->report, r->subject,
                       "its jobs do not run, because its image sets the label `enabled`, and any image could; "
                       "give the container the label `chronos.enabled=yes` or `chronos.enabled=no`");
    else if (has_exec_of_user(r) && container_reader(container) == READER_NONE)
        report_problem(r->report, r->subject,
                       "its jobs do not run, because it lacks the label `ofelia.enabled=true`; if you want that, give "
                       "it `ofelia.enabled=false`");
    else if (has_jobs)
        report_note(r->report, "%s: its jobs do not run, because it lacks the label ofelia.enabled=true", r->subject);
    return false;
}

static void advise_notifiers(const struct reading *r, const cJSON *keys)
{
    for (enum ofelia_channel channel = 0; channel < OFELIA_CHANNELS; channel++) {
        auto_buffer struct buffer advice = {.limit = JOB_DOCUMENT_MAX};
        if (!ofelia_advise_notifier(keys, channel, &advice) || advice.failed)
            continue;

        cJSON *problem =
            report_problem(r->report, channel == OFELIA_MAIL ? "keys for mail" : "keys for Slack", "%s", advice.data);
        if (problem != NULL)
            (void)cJSON_AddTrueToObject(problem, "needs_notifier");
    }
}

static void check_global_keys(const struct reading *r)
{
    const cJSON *key;
    cJSON_ArrayForEach(key, r->global) {
        if (strcmp(key->string, "save-folder") == 0)
            report_note(r->report, "%s: save-folder has no effect; Chronos keeps the output with each run", r->subject);
        const char *known = r->container->is_own ? " enabled service default-user " : " enabled service ";
        if (!command_is_among(key->string, known) && !ofelia_is_report_key(key->string))
            report_problem(r->report, r->subject,
                           "Chronos does not know its label \"%s\"; a job has labels such as "
                           "chronos.job-exec.NAME.schedule",
                           key->string);
    }
    advise_notifiers(r, r->global);
}

/* --- one job --- */

/* Writes PROJECT.SERVICE.NAME or CONTAINER.NAME. Each run of characters that a name cannot have becomes one "-". */
static void write_name(const struct container *container, const char *own_name, struct buffer *out)
{
    const char *const parts[] = {container->target, "/", own_name};
    bool is_after_other = false;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        for (const char *at = parts[i]; *at != '\0'; at++) {
            const bool is_plain = isalnum((unsigned char)*at) || strchr("._-", *at) != NULL;
            if (is_plain)
                buffer_append_char(out, *at);
            else if (*at == '/')
                buffer_append_char(out, '.');
            else if (!is_after_other)
                buffer_append_char(out, '-');
            is_after_other = !is_plain && *at != '/';
        }
    }
}

static bool names_itself(const struct container *container, const char *name)
{
    const char *slash = strchr(container->target, '/');
    const bool is_service = slash != NULL && strcmp(name, slash + 1) == 0;
    return is_service || strcmp(name, container->target) == 0 || strcmp(name, container_name(container)) == 0;
}

/* Makes an untrusted job execute in its own container, or refuses it. */
static enum status confine(const struct container *container, const char *type, cJSON *job, struct error *err)
{
    const bool is_inherited = json_has_true(job, "is_inherited");
    if (container->is_own && !is_inherited)
        return STATUS_OK;

    const char *remedy = is_inherited ? "it comes from the image, and only labels that you put on the container of "
                                        "Chronos may"
                                      : "only labels on the container of Chronos may";
    if (command_is_among(type, " job-run job-local "))
        return error_set(err, STATUS_INVALID, "%s define %s", remedy, type);

    /* A command in the node's own container could read the node's secrets. */
    if (container->is_own)
        return error_set(err, STATUS_INVALID, "%s define a job there", remedy);

    cJSON *keys = json_get(job, "keys");
    if (json_get(keys, "env-file") != NULL)
        return error_set(err, STATUS_INVALID, "%s have env-file, which reads a file there", remedy);
    if (json_get(keys, "volumes-from") != NULL)
        return error_set(err, STATUS_INVALID, "%s have volumes-from", remedy);

    const char *named = ofelia_value(keys, "container");
    if (named[0] != '\0' && !names_itself(container, named))
        return error_set(err, STATUS_INVALID, "%s name another container", remedy);
    cJSON_DeleteItemFromObjectCaseSensitive(keys, "container");
    return STATUS_OK;
}

static enum status add_job(const struct reading *r, const struct ofelia_job *from, const char *name, struct error *err)
{
    if (strlen(name) > JOB_NAME_MAX)
        return error_set(err, STATUS_INVALID, "its name has more than %d bytes", JOB_NAME_MAX);
    const cJSON *key;
    cJSON_ArrayForEach(key, from->keys)
        if (strstr(key->valuestring, JSON_REPLACEMENT) != NULL)
            return error_set(err, STATUS_INVALID, "%s: this is not UTF-8 text", key->string);

    cJSON *job = NULL;
    TRY(ofelia_translate(from, &job, err));
    if (from->ignored->size > 0) {
        cJSON_Delete(job);
        return error_set(err, STATUS_INVALID, "a key could change its work");
    }

    (void)cJSON_AddStringToObject(job, "name", name);
    TRY(report_job(r->report, job, err));
    (void)cJSON_AddItemToArray(r->names, cJSON_CreateString(name));
    return STATUS_OK;
}

static void keep_other_reading(const struct reading *r, const cJSON *keys, const char *name)
{
    struct ofelia_schedule schedule;
    struct error ignored; /* The job has passed the same conversion. */
    if (ofelia_convert_schedule(ofelia_value(keys, "schedule"), &schedule, &ignored) != STATUS_OK)
        return;
    if (schedule.other_reading[0] == '\0')
        return;

    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    ofelia_describe_readings(&schedule, &text);
    cJSON *reading = cJSON_AddObjectToObject(r->readings, name);
    (void)cJSON_AddStringToObject(reading, "schedule", schedule.other_reading);
    (void)cJSON_AddStringToObject(reading, "text", text.size > 0 ? text.data : "");
}

static void report_definition(const struct reading *r, cJSON *job)
{
    auto_json cJSON *path = cJSON_CreateString(job->string);
    char *own_name = path->valuestring;
    const char *type = strsep(&own_name, ".");
    auto_buffer struct buffer name = {.limit = JOB_DOCUMENT_MAX};
    write_name(r->container, own_name, &name);
    if (name.failed)
        abort(); /* The limits of labels leave only a lack of memory. */

    auto_buffer struct buffer notes = {.limit = JOB_DOCUMENT_MAX};
    auto_buffer struct buffer ignored = {.limit = JOB_DOCUMENT_MAX};
    const struct ofelia_job from = {type,     json_get(job, "keys"),    r->settings->zone, r->container->target, &notes,
                                    &ignored, r->settings->default_user};
    struct error err;
    enum status status = confine(r->container, type, job, &err);
    if (status == STATUS_OK)
        status = add_job(r, &from, name.data, &err);
    if (status != STATUS_OK) {
        const char *hint = ignored.size > 0 ? ignored.data + 1 : "";
        report_problem(r->report, name.data, "the job %s does not run: %s%s%.*s", name.data, err.message,
                       hint[0] != '\0' ? "; " : "", (int)strcspn(hint, "\n"), hint);
        return;
    }

    if (json_has_true(job, "has_schedule_of_ofelia"))
        keep_other_reading(r, from.keys, name.data);
    for (char *rest = notes.size > 0 ? notes.data + 1 : NULL; rest != NULL;)
        report_note(r->report, "%s: %s", name.data, strsep(&rest, "\n"));
    if (!json_has_true(job, "is_inherited"))
        advise_notifiers(r, from.keys);
}

/* --- the container --- */

const char *definitions_default_user(const struct container *container)
{
    static const char *const keys[] = {"chronos.default-user", "ofelia.default-user"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const cJSON *label = json_get(container->labels, keys[i]);
        if (cJSON_IsString(label) && !container_inherits(container, label))
            return label->valuestring;
    }
    return NULL;
}

cJSON *definitions_report(const struct container *container, const struct label_settings *settings,
                          struct report *report)
{
    cJSON *source = cJSON_CreateObject();
    auto_json cJSON *jobs = cJSON_CreateObject();
    auto_json cJSON *global = cJSON_CreateObject();
    struct reading r = {.container = container,
                        .settings = settings,
                        .report = report,
                        .jobs = jobs,
                        .global = global,
                        .names = cJSON_AddArrayToObject(source, "jobs")};
    r.readings = cJSON_AddObjectToObject(source, "readings");
    (void)snprintf(r.subject, sizeof r.subject, "container %s", container->target);
    if (!take_labels(&r)) {
        report_problem(report, r.subject, "its jobs do not run, because it has more than %d labels or %d KiB for them",
                       CONTAINER_LABELS_MAX, CONTAINER_LABELS_BYTES_MAX >> 10);
        return source;
    }

    const bool is_enabled = check_enabled(&r);
    if (r.other_scheduler != NULL && (is_enabled || json_get(global, "enabled") == NULL))
        report_problem(report, r.subject,
                       "Chronos runs no jobs from the labels of %s; rewrite them, or give the container the label "
                       "`chronos.enabled=no`",
                       r.other_scheduler);
    if (!is_enabled)
        return source;

    check_global_keys(&r);
    cJSON *job;
    cJSON_ArrayForEach(job, jobs)
        report_definition(&r, job);
    return source;
}
