#include "model/describe/implied.h"

#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "model/describe/earlier_defaults.h"

#define FORM_TYPE "application/x-www-form-urlencoded"
#define TEXT_TYPE "text/plain; charset=utf-8"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define COVERS "concurrency_covers"

/* A file may spell a boolean as text, such as "yes". */
static bool has_boolean(const cJSON *object, const char *name, bool wanted)
{
    const cJSON *given = json_get(object, name);
    bool value = cJSON_IsTrue(given);
    const bool is_boolean = cJSON_IsString(given) ? scalar_read_bool(given->valuestring, &value) : cJSON_IsBool(given);
    return is_boolean && value == wanted;
}

/* --- where the fields apply --- */

static const char *body_of(const cJSON *job)
{
    return json_has_string(job, "executor", "http") ? json_get_text(json_get(job, "config"), "body") : "";
}

/* Returns the first space or newline outside of placeholders such as {{ .Text }}, or NULL. */
static const char *find_blank(const char *body)
{
    for (const char *at = body; *at != '\0'; at++) {
        const char *end = strncmp(at, "{{", 2) == 0 ? strstr(at, "}}") : NULL;
        if (end != NULL)
            at = end;
        else if (*at == ' ' || *at == '\n')
            return at;
    }
    return NULL;
}

/* Whether the only "=" signs are the padding of base64. Without a capital, "day=" is more likely an empty field. */
static bool is_base64(const char *body)
{
    const size_t size = strspn(body, CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789+/-_");
    const size_t padding = strspn(body + size, "=");
    const char *rest = body + size + padding;
    if (rest[strspn(rest, "\r\n")] != '\0' || (size + padding) % 4 != 0)
        return false;
    return padding == 2 || strpbrk(body, CAPITALS) != NULL;
}

/* Whether the body is such as a=1&b=2. Log lines and metrics have "=" too, but spaces or newlines separate their pairs,
 * and they quote their values. */
static bool sends_form(const cJSON *job)
{
    const char *body = body_of(job);
    const size_t name_size = strcspn(body, "= \t\n{<\",");
    if (name_size == 0 || body[0] == '[' || body[name_size] != '=' || is_base64(body))
        return false;
    if (strchr(body, '&') != NULL)
        return true;
    if (body[name_size + 1] == '"')
        return false;

    const char *blank = find_blank(body);
    return blank == NULL || strchr(blank, '=') == NULL;
}

static bool reboots_hosts(const cJSON *job)
{
    if (!has_boolean(json_get(job, "rollout"), "reboots", true))
        return false;
    return has_boolean(json_get(job, "placement"), "all", true) && !has_boolean(job, "autonomous", true);
}

/* Whether the cluster starts the job's runs, and keeps them from overlapping. The job may get its steps later. */
static bool forbids_overlaps(const cJSON *job)
{
    const bool starts_elsewhere = json_get_given(job, "ping") != NULL || has_boolean(job, "autonomous", true);
    if (starts_elsewhere || json_has_true(job, "watched"))
        return false;
    return strcasecmp(json_get_text(job, "concurrency"), "allow") != 0;
}

static const struct implied_field {
    const char *group, *map; /* the way to the field; NULL: none */
    const char *name;
    bool (*applies)(const cJSON *job);
    const char *values[2]; /* JSON, by enum defaults_era */
} implied_fields[] = {
    {"config", "headers", "Content-Type", sends_form, {"\"" FORM_TYPE "\"", "\"" TEXT_TYPE "\""}},
    {"rollout", NULL, "at_once", reboots_hosts, {"1", "\"100%\""}},
    {"rollout", NULL, "stop_after", reboots_hosts, {"1", "\"100%\""}},
    {NULL, NULL, COVERS, forbids_overlaps, {"\"round\"", "\"run\""}},
};
enum { IMPLIED_COUNT = sizeof implied_fields / sizeof *implied_fields };
static const struct implied_field *const content_type = &implied_fields[0];
static const struct implied_field *const covers = &implied_fields[IMPLIED_COUNT - 1];

/* --- one field --- */

static cJSON *parent_of(const cJSON *job, const struct implied_field *field)
{
    cJSON *group = field->group != NULL ? json_get(job, field->group) : (cJSON *)job;
    return field->map != NULL ? json_get(group, field->map) : group;
}

static cJSON *value_of(const cJSON *job, const struct implied_field *field)
{
    const cJSON *parent = parent_of(job, field);
    if (field->map != NULL && cJSON_IsObject(parent))
        return cJSON_GetObjectItem(parent, field->name); /* A header may have any case of letters. */
    return json_get(parent, field->name);
}

static bool omits(const cJSON *job, const struct implied_field *field)
{
    if (!field->applies(job))
        return false;
    const cJSON *value = value_of(job, field);
    return value == NULL || cJSON_IsNull(value);
}

static void delete_value(cJSON *job, const struct implied_field *field)
{
    cJSON *value = value_of(job, field);
    if (value != NULL)
        cJSON_Delete(cJSON_DetachItemViaPointer(parent_of(job, field), value));
}

/* False: out of memory. */
static bool set_value(cJSON *job, const struct implied_field *field, enum defaults_era era)
{
    cJSON *parent = parent_of(job, field);
    if (parent == NULL || cJSON_IsNull(parent)) {
        cJSON *group = json_get(job, field->group);
        cJSON_DeleteItemFromObjectCaseSensitive(group, field->map);
        parent = cJSON_AddObjectToObject(group, field->map);
    }
    if (!cJSON_IsObject(parent))
        return parent != NULL; /* The parser refuses the value. */

    delete_value(job, field);
    return cJSON_AddItemToObjectCS(parent, field->name, cJSON_Parse(field->values[era]));
}

/* --- a job --- */

/* Deletes the type that the stored form has got from this file, if an edit has replaced the form by another body. */
static void drop_type_of_former_body(cJSON *input, const cJSON *stored)
{
    const bool may_be_form = sends_form(input) || strncmp(body_of(input), "${", 2) == 0;
    if (may_be_form || !sends_form(stored))
        return;

    const char *type = cJSON_GetStringValue(value_of(stored, content_type));
    const bool is_implied = type != NULL && (strcmp(type, FORM_TYPE) == 0 || strcmp(type, TEXT_TYPE) == 0);
    if (!is_implied || !cJSON_Compare(value_of(input, content_type), value_of(stored, content_type), true))
        return;

    delete_value(input, content_type);
    if (cJSON_GetArraySize(parent_of(input, content_type)) == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(json_get(input, content_type->group), content_type->map);
}

/* Whether the input is an export or an earlier version that has had this field's earlier default. A client that reads
 * a job and writes it back can make the field apply for the first time, or drop it from a job of this release. */
static bool is_from_earlier(const cJSON *input, const struct implied_context *context,
                            const struct implied_field *field)
{
    if (context->origin != ORIGIN_EXPORT)
        return false;
    if (context->stored == NULL)
        return true;

    const bool is_of_this_release =
        json_has_string(input, "on_node_loss", "retry_policy") || json_has_string(input, COVERS, "round");
    return field->applies(context->stored) && !is_of_this_release;
}

static bool add_field(cJSON *input, const struct implied_context *context, const struct implied_field *field)
{
    if (!omits(input, field))
        return true;

    /* An edit changes no more than it was asked to. Nearly each file omits `concurrency_covers`, so for that field an
     * unchanged file counts as such an edit too. */
    const bool keeps_stored = context->origin != ORIGIN_FILE || field == covers;
    if (keeps_stored && context->stored != NULL && omits(context->stored, field))
        return true;

    return set_value(input, field, is_from_earlier(input, context, field) ? DEFAULTS_EARLIER : DEFAULTS_CURRENT);
}

bool implied_add(cJSON *input, const struct implied_context *context)
{
    if (context->origin != ORIGIN_FILE && context->stored != NULL)
        drop_type_of_former_body(input, context->stored);

    for (const struct implied_field *field = implied_fields; field < implied_fields + IMPLIED_COUNT; field++) {
        const bool is_known = field != covers || context->has_rounds;
        if (is_known && !add_field(input, context, field))
            return false;
    }

    if (!context->has_rounds && json_has_string(input, COVERS, "run"))
        delete_value(input, covers);

    /* That has always meant that rounds may overlap. */
    if (has_boolean(input, "one_round_at_a_time", false) && json_has_string(input, COVERS, "round"))
        return set_value(input, covers, DEFAULTS_EARLIER);
    return true;
}

/* A new job must have this field, so it has no default (model/start_when.h). */
static bool omits_start_when(const cJSON *job)
{
    const bool has_schedule = json_get_given(job, "schedule") != NULL && !json_has_string(job, "schedule", "@manually");
    const bool has_parents = cJSON_GetArraySize(json_get(job, "depends_on")) > 0;
    return has_schedule && has_parents && json_get_given(job, "ping") == NULL && json_get(job, "start_when") == NULL;
}

bool implied_spell_out(cJSON *job)
{
    for (const struct implied_field *field = implied_fields; field < implied_fields + IMPLIED_COUNT; field++)
        if (omits(job, field) && !set_value(job, field, DEFAULTS_EARLIER))
            return false;
    return !omits_start_when(job) || cJSON_AddStringToObject(job, "start_when", "either") != NULL;
}
