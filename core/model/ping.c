#include "model/ping.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "model/values.h"

enum { PING_GRACE_MS = 5 * 60 * 1000, PING_KEY_MIN = 20 };

static const char every[] = "@every ";

static bool is_interval(const char *schedule)
{
    return schedule != NULL && strncasecmp(schedule + strspn(schedule, " \t"), every, sizeof every - 1) == 0;
}

static struct fields fields_of_ping(const struct fields *document)
{
    return (struct fields){.object = field_get(document, "ping"), .prefix = "/ping", .errors = document->errors};
}

/* --- the document --- */

/* A client that edits `ping.every` sends the old "@every" back, so that is no error. */
bool ping_set_schedule(cJSON *input, const struct fields *document, struct warnings *warnings)
{
    const struct fields ping = fields_of_ping(document);
    char schedule[sizeof every + DURATION_TEXT_SIZE];
    if (!cJSON_IsObject(ping.object) || field_get(&ping, "every") == NULL)
        return true;
    duration_format(field_duration(&ping, "every", PING_GRACE_MS), stpcpy(schedule, every));
    const cJSON *given = field_get(document, "schedule");
    if (given != NULL && !is_interval(cJSON_GetStringValue(given)))
        field_refuse(document, "schedule", "cannot be combined with ping.every, which says when a ping is due");
    else if (given != NULL && strcmp(given->valuestring, schedule) != 0)
        warnings_add(warnings, "value_implied", "/schedule", "is \"%s\", as ping.every says", schedule);
    cJSON_DeleteItemFromObjectCaseSensitive(input, "schedule");
    return cJSON_AddStringToObject(input, "schedule", schedule) != NULL;
}

static void check_every(const struct fields *document)
{
    static const char *const keys[] = {"start_at", "max_runs"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (field_get(document, keys[i]) != NULL)
            field_refuse(document, keys[i], "cannot be combined with ping.every; write a schedule instead");
}

/* With start_at the sender can know the times. */
static void warn_of_interval(const struct fields *document, struct job_document *job)
{
    for (uint32_t i = 0; i < job->spec.schedule_count && field_get(document, "start_at") == NULL; i++)
        if (is_interval(job->spec.schedules[i]))
            warnings_add(&job->warnings, "ping_may_be_missed", "/schedule",
                         "@every counts from the creation of the job, so a punctual sender can miss each time; use "
                         "ping.every (--ping-every), which counts from the last ping");
}

void ping_read(const struct fields *document, const struct job_defaults *defaults, struct job_document *job,
               struct json_writer *out)
{
    struct fields ping;
    struct field_errors reported = {.count = 0}; /* by ping_set_schedule */
    struct job_rules *rules = &job->spec.rules;
    if (!job_group_open(document, "/ping", &ping))
        return;
    rules->ping_grace_ms = PING_GRACE_MS;
    rules->ping_every_ms =
        field_duration(&(struct fields){.object = ping.object, .prefix = ping.prefix, .errors = &reported}, "every", 0);
    job->given_url = cJSON_GetStringValue(field_get(document, "ping_url"));
    if (field_get(&ping, "every") != NULL)
        check_every(document);
    else
        warn_of_interval(document, job);
    json_key(out, "ping");
    json_object_begin(out);
    if (rules->ping_every_ms > 0)
        json_member_duration(out, "every", rules->ping_every_ms);
    if (field_get(&ping, "grace") == NULL)
        json_member_duration(out, "grace", PING_GRACE_MS);
    (void)job_group_copy(&ping, &(struct job_target){defaults->feature_level, &job->spec, out});
    json_object_end(out);
}

void ping_drop_replaced(cJSON *base, const cJSON *patch)
{
    cJSON *ping = json_get(base, "ping");
    const cJSON *schedule = json_get(base, "schedule");
    if (json_get_given(json_get(patch, "ping"), "every") != NULL)
        cJSON_DeleteItemFromObjectCaseSensitive(base, "schedule");
    else if (json_get_given(patch, "schedule") != NULL && !cJSON_Compare(schedule, json_get(patch, "schedule"), true))
        cJSON_DeleteItemFromObjectCaseSensitive(ping, "every");
}

/* --- the key --- */

/* NULL: it is no URL with this path. */
static const char *key_of(const char *url, const char *path)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    const char *slash = strrchr(url, '/'), *key = slash != NULL ? slash + 1 : url;
    size_t size = strlen(key), path_size = strlen(path);
    bool has_path = (size_t)(key - url) >= path_size && strncmp(key - path_size, path, path_size) == 0;
    return has_path && size >= PING_KEY_MIN && size <= PING_KEY_MAX && strspn(key, allowed) == size ? key : NULL;
}

/* Apply checks it again. */
static bool is_free(const struct state *state, const char *key)
{
    struct state_view view;
    struct error ignored; /* the edit's next read or write reports it */
    uint64_t serial;
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return true;
    enum status status = state_find_ping(&view, (struct bytes){key, strlen(key)}, &serial, &ignored);
    state_view_end(&view);
    return status != STATUS_OK;
}

bool ping_key_stays(const struct job_spec *before, const struct job_spec *after)
{
    return before != NULL && before->rules.ping_key.size > 0 &&
           (before->rules.has_hook ? after->rules.has_hook != 0 : after->rules.ping_grace_ms > 0);
}

void ping_key_find(const struct state *state, const struct job_spec *before, const struct job_document *job,
                   char out[PING_KEY_MAX + 1], struct warnings *warnings)
{
    const bool is_hook = job->spec.rules.has_hook != 0;
    const char *field = is_hook ? "/hook_url" : "/ping_url", *path = is_hook ? "/hook/" : "/ping/";
    const char *brought = job->given_url != NULL ? key_of(job->given_url, path) : NULL;
    bool has_key = ping_key_stays(before, &job->spec);
    (void)snprintf(out, PING_KEY_MAX + 1, "%s", has_key ? (const char *)before->rules.ping_key.data : "");
    if (before != NULL && before->rules.has_hook && !is_hook)
        warnings_add(warnings, "url_removed", "/hook",
                     "is removed, so its URL stops working for good; a rollback makes a new URL");
    if (before != NULL && is_hook && !has_key && job->given_url == NULL)
        warnings_add(warnings, "url_changes", "/hook", "gets a new URL; give it to each sender of events");
    if (job->given_url == NULL || (brought != NULL && strcmp(brought, out) == 0))
        return;
    if (has_key)
        warnings_add(warnings, "url_ignored", field, "is ignored: the job keeps the URL that it has");
    else if (brought == NULL)
        warnings_add(warnings, "url_changes", field,
                     "must end in %s and %d to %d letters, digits, \"_\" and \"-\"; the job gets a new URL", path,
                     PING_KEY_MIN, PING_KEY_MAX);
    else if (!is_free(state, brought))
        warnings_add(warnings, "url_changes", field, "belongs to another job; this one gets a new URL");
    else
        (void)snprintf(out, PING_KEY_MAX + 1, "%s", brought);
}

void ping_warn_of_move(const struct teams *teams, const cJSON *stored, const struct team *team,
                       struct warnings *warnings)
{
    const char *name = json_get_string(stored, "name");
    const struct team *before = teams_find(teams, name != NULL ? name : "", json_get(stored, "tags"));
    const bool is_hook = json_get(stored, "hook") != NULL;
    if (before != NULL && before != team)
        warnings_add_about(warnings, "url_known_to_team", is_hook ? "/hook_url" : "/ping_url",
                           SUBJECT("team", before->name),
                           "stays the same, and the team \"%s\" knows it; chronosctl job renew-%s-url replaces it",
                           before->name, is_hook ? "hook" : "ping");
}

void ping_key_make(char out[PING_KEY_MAX + 1])
{
    struct id key;
    random_bytes_secure(key.bytes, sizeof key.bytes);
    id_format("", &key, out);
}
