#include "model/teams/document.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "model/resource_document.h"
#include "model/tags.h"

static void copy_limit(const struct fields *fields, const char *key, int most, struct json_writer *w)
{
    cJSON *value = json_get(fields->object, key);
    if (value == NULL || cJSON_IsNull(value)) {
        json_member_null(w, key);
        return;
    }
    scalar_make_number(value);
    const double number = cJSON_IsNumber(value) ? value->valuedouble : 0;
    if (number >= 1 && number <= most && number == (double)(int64_t)number)
        json_member_int(w, key, (int64_t)number);
    else
        field_refuse(fields, key, "must be a whole number from 1 to %d; leave it out for no limit", most);
}

static void copy_interval(const struct fields *fields, struct json_writer *w)
{
    const char *text = field_string(fields, "min_interval", NULL);
    struct error ignored; /* the message below says more */
    int64_t ms = 0;
    if (text == NULL)
        json_member_null(w, "min_interval");
    else if (duration_parse(text, strlen(text), &ms, &ignored) == STATUS_OK && ms >= SCHEDULE_EVERY_MS_MIN)
        json_member_duration(w, "min_interval", ms);
    else
        field_refuse(fields, "min_interval", "must be a duration of at least 1s, such as \"5m\"");
}

static void copy_user(const struct fields *fields, struct json_writer *w)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@$\\";
    const char *user = field_string(fields, "user", NULL);
    if (user != NULL && (user[0] == '\0' || strlen(user) >= TEAM_USER_SIZE || user[strspn(user, allowed)] != '\0'))
        field_refuse(fields, "user", "must be the name of a system user: 1 to %d letters, digits and \"._-@$\\\"",
                     TEAM_USER_SIZE - 1);
    json_member_string(w, "user", user);
}

/* 0: it is no share of this kind. */
static int64_t read_share(enum share_kind kind, cJSON *value)
{
    struct error ignored; /* the caller says more */
    int64_t amount = 0;
    scalar_make_number(value);
    if (cJSON_IsNumber(value) && value->valuedouble >= 1 && value->valuedouble <= (double)SHARE_MOST &&
        value->valuedouble == (double)(int64_t)value->valuedouble)
        amount = (int64_t)value->valuedouble;
    else if (!cJSON_IsString(value) || !share_has(kind, SHARE_IN_BYTES) ||
             size_parse(value->valuestring, strlen(value->valuestring), &amount, &ignored) != STATUS_OK)
        return 0;
    return amount > 0 && amount <= share_types[kind].limit ? amount : 0;
}

static void copy_shares(const struct fields *team, struct json_writer *w)
{
#define X(symbol, name, ...) name,
    static const char *const known[] = {SHARE_TABLE(X) NULL}, *const nothing[] = {NULL};
#undef X
    const struct fields shares = {
        .object = json_get_given(team->object, "shares"), .prefix = "/shares", .errors = team->errors};
    if (shares.object != NULL && !cJSON_IsObject(shares.object))
        field_refuse(team, "shares", "must be an object, such as {\"backfills\": 200}");
    if (!cJSON_IsObject(shares.object) || shares.object->child == NULL)
        return;
    fields_check_known(&shares, known, nothing);
    json_key(w, "shares");
    json_object_begin(w);
    for (enum share_kind kind = 0; kind < SHARE_COUNT; kind++) {
        cJSON *value = json_get(shares.object, known[kind]);
        if (value == NULL || cJSON_IsNull(value))
            continue;
        const int64_t amount = read_share(kind, value);
        if (amount == 0)
            field_refuse(
                &shares, known[kind], "must be %s from 1 to %lld",
                share_has(kind, SHARE_IN_BYTES) ? "a size such as \"100MiB\", or a number of bytes" : "a whole number",
                (long long)share_types[kind].limit);
        json_member_int(w, known[kind], amount);
    }
    json_object_end(w);
}

/* Without a scope, the team has the jobs with the tag team=NAME. False: out of memory. */
static bool complete(cJSON *input, const char *name)
{
    const cJSON *prefix = json_get(input, "name_prefix");
    cJSON *tags = json_get(input, "tags"), *tag;
    bool is_good = true;
    cJSON_ArrayForEach(tag, tags)
        is_good = is_good && scalar_make_text(tag);
    cJSON_ArrayForEach(tag, json_get(input, "node_tags"))
        is_good = is_good && scalar_make_text(tag);
    const bool has_tags = tags != NULL && !cJSON_IsNull(tags) && !(cJSON_IsObject(tags) && tags->child == NULL);
    if (!is_good || has_tags || (cJSON_IsString(prefix) && prefix->valuestring[0] != '\0'))
        return is_good;
    cJSON_DeleteItemFromObjectCaseSensitive(input, "tags");
    return cJSON_AddStringToObject(cJSON_AddObjectToObject(input, "tags"), "team", name) != NULL;
}

/* Of two teams with one scope, only the first would have jobs. */
static void check_distinct(const struct teams *teams, const char *name, const struct scope *scope,
                           struct field_errors *errors)
{
    const struct team *other = teams_of_scope(teams, scope);
    if (other != NULL && scope_is_within(&other->scope, scope) && strcmp(other->name, name) != 0)
        field_errors_add(errors, "/tags", "the team \"%s\" has the same jobs", other->name);
}

void team_document(cJSON *input, const char *name, const struct teams *teams, struct buffer *out,
                   struct field_errors *errors)
{
    static const char *const known[] = {"description",  "tags", "name_prefix", "max_jobs", "max_running", "max_pauses",
                                        "min_interval", "user", "node_tags",   "shares",   NULL};
    static const char *const nothing[] = {NULL};
    const struct fields fields = {.object = input, .prefix = "", .errors = errors};
    const char *description = field_string(&fields, "description", "");
    struct json_writer w = json_writer_on(out);
    struct scope scope;
    if (!complete(input, name))
        field_errors_add(errors, "", "out of memory");
    resource_check_name(&fields, name);
    fields_check_names(&fields,
                       &(struct field_names){.known = known, .more = nothing, .silent = resource_answer_names});
    if (strlen(description) > JOB_DESCRIPTION_MAX)
        field_refuse(&fields, "description", "is longer than %d bytes", JOB_DESCRIPTION_MAX);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "description", description);
    if (scope_fields_read(&fields, &scope, &w))
        check_distinct(teams, name, &scope, errors);
    copy_limit(&fields, "max_jobs", JOBS_MAX, &w);
    copy_limit(&fields, "max_running", JOBS_MAX, &w);
    copy_limit(&fields, "max_pauses", PAUSES_MAX, &w);
    copy_interval(&fields, &w);
    copy_user(&fields, &w);
    node_tags_read(&fields, &w);
    copy_shares(&fields, &w);
    json_object_end(&w);
}
