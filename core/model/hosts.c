#include "model/hosts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/unit.h"
#include "lib/base/json_get.h"
#include "model/fields.h"
#include "model/tags.h"
#include "model/values.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"

static const char *const nothing[] = {NULL};

bool job_has_hosts(const cJSON *document)
{
    const struct fields placement = {.object = json_get(document, "placement")};
    return field_get(&placement, "hosts") != NULL;
}

/* --- placement --- */

static bool add_pattern(const cJSON *item, struct buffer *out)
{
    if (!cJSON_IsString(item) || !host_pattern_is_valid(item->valuestring))
        return false;
    if (!texts_have(texts_of(out), item->valuestring))
        texts_add(out, item->valuestring);
    return true;
}

void hosts_read_patterns(const struct fields *object, const char *key, struct buffer *out)
{
    const cJSON *value = field_get(object, key), *item;
    const int count = cJSON_IsArray(value) ? cJSON_GetArraySize(value) : 0;
    bool is_valid = count > 0 ? count <= HOST_PATTERNS_MAX : value == NULL || add_pattern(value, out);
    cJSON_ArrayForEach(item, value)
        is_valid = is_valid && add_pattern(item, out);
    if (!is_valid)
        field_refuse(
            object, key,
            "must be a list of 1 to %d names or patterns, such as [\"db-1\", \"web-*\"], with letters, digits, "
            "\".\", \"-\", \"_\", \"*\" and \"?\"; \"!web-3\" leaves hosts out",
            HOST_PATTERNS_MAX);
}

static void write_placement(const struct job_spec *spec, struct bytes tags, struct json_writer *out)
{
    json_key(out, "placement");
    json_object_begin(out);
    texts_write(out, "hosts", spec->rules.hosts);
    if (spec->rules.on_all_hosts)
        json_member_bool(out, "all", true);
    if (tags.size > 0)
        tag_texts_write(out, "tags", tags);
    if (spec->rules.hosts_for.size > 0)
        tag_texts_write(out, "for", spec->rules.hosts_for);
    json_object_end(out);
}

/* The scheduler sends no messages about a job with this tag, so it must not be copied to an ordinary one. */
static void check_silencing_tag(const struct fields *document, const struct job_spec *spec)
{
    const struct fields tags = {.object = field_get(document, "tags"), .prefix = "/tags", .errors = document->errors};
    const char *value = cJSON_GetStringValue(field_get(&tags, "chronosctl"));
    const bool is_temporary = strstr(spec->name, "host-run-") != NULL && spec->schedule_count == 1 &&
                              strcmp(spec->schedules[0], "@manually") == 0;
    if (value != NULL && strcmp(value, "host-run") == 0 && !is_temporary)
        field_refuse(
            &tags, "chronosctl",
            "\"host-run\" is for the jobs of chronosctl host run, which send no notifications; remove the tag");
}

void hosts_read_placement(const struct fields *document, const struct job_defaults *defaults, struct job_document *job,
                          struct json_writer *out)
{
    static const char *const known[] = {"hosts", "tags", "all", "for", NULL};
    const struct fields placement = {
        .object = field_get(document, "placement"), .prefix = "/placement", .errors = document->errors};
    struct buffer *patterns = &job->hosts[0], *tags = &job->hosts[1], *scope = &job->hosts[2];
    struct job_spec *spec = &job->spec;
    for (int i = 0; i < JOB_HOST_LISTS; i++)
        buffer_init(&job->hosts[i], JOB_DOCUMENT_MAX);
    fields_check_known(&placement, known, nothing);
    check_silencing_tag(document, spec);
    hosts_read_patterns(&placement, "hosts", patterns);
    tag_texts_read(&placement, "tags", NODE_TAGS_MAX, tags);
    scope_texts_read(&placement, scope);
    if (scope->size == 0 && defaults->scope != NULL && !spec->rules.watched)
        buffer_append(scope, defaults->scope->tags, defaults->scope->tags_size);
    if (patterns->failed != STATUS_OK || tags->failed != STATUS_OK || scope->failed != STATUS_OK)
        job->text.failed = STATUS_NO_MEMORY;
    spec->rules.hosts = texts_of(patterns);
    spec->rules.hosts_for = texts_of(scope);
    spec->rules.on_all_hosts = field_bool(&placement, "all", false);
    spec->rules.wait_for_absent_ms = ROLLOUT_WAIT_FOR_ABSENT_MS;
    for (const char *tag = NULL; (tag = texts_next(texts_of(tags), tag)) != NULL;)
        spec->node_tags[spec->node_tag_count++] = tag;
    write_placement(spec, texts_of(tags), out);
}

/* --- rollout --- */

static bool has_values(const cJSON *object)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, object)
        if (!cJSON_IsNull(member))
            return true;
    return false;
}

static void warn_without_turns(struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    if (rules->at_once + rules->at_once_percent > 0)
        return;
    if (rules->stop_after + rules->stop_after_percent > 0 && rules->spread_ms == 0)
        warnings_add(&job->warnings, "no_effect", "/rollout/stop_after",
                     "has little effect, because all hosts start together; set at_once or spread");
    if (rules->wait_between_ms > 0 && rules->first + rules->spread_ms == 0)
        warnings_add(&job->warnings, "no_effect", "/rollout/wait_between",
                     "has no effect, because all hosts start together; set at_once");
}

static void check_rollout(const struct fields *rollout, struct job_document *job)
{
    static const char *const of_rounds[] = {"at_once", "first", "stop_after", "spread", "wait_between", "reboots"};
    const struct job_rules *rules = &job->spec.rules;
    for (size_t i = 0; i < sizeof of_rounds / sizeof *of_rounds && !rules->on_all_hosts; i++)
        if (field_get(rollout, of_rounds[i]) != NULL)
            field_refuse(rollout, of_rounds[i], "needs \"all\": true in placement; without it one host runs the job");
    warn_without_turns(job);
}

void hosts_read_rollout(const struct fields *document, struct job_document *job, const struct job_target *to)
{
    const cJSON *given = field_get(document, "rollout");
    const bool is_empty = given == NULL || (cJSON_IsObject(given) && !has_values(given));
    struct fields rollout;
    if (is_empty || !job_group_open(document, "/rollout", &rollout))
        return;
    if (!job_has_hosts(document->object)) {
        field_refuse(document, "rollout", "needs hosts: \"placement\": {\"hosts\": [\"web-*\"], \"all\": true}");
        return;
    }

    const struct job_group_start start = job_group_begin(&rollout, to->out);
    const bool has_any = job_group_copy(&rollout, to);
    job_group_end(&start, has_any, to->out);

    check_rollout(&rollout, job);
}

/* --- the executor's check --- */

void hosts_check_unit(const struct fields *document, const cJSON *config)
{
    const struct fields options = {.object = config, .prefix = "/config", .errors = document->errors};
    const char *unit = json_get_string(config, "unit");
    if (!job_has_hosts(document->object))
        field_refuse(document, "executor",
                     "\"" UNIT_EXECUTOR "\" is only for jobs on hosts; add placement.hosts (--hosts). A node's machine "
                     "becomes a host with chronos agent join --local");
    if (unit != NULL && !unit_name_is_valid(unit))
        field_refuse(&options, "unit", UNIT_NAME_RULE);
    if (field_get(document, "outputs") != NULL || field_get(document, "each") != NULL)
        field_refuse(document, field_get(document, "each") != NULL ? "each" : "outputs",
                     "a unit gets no values and gives none; use a command");
}

static bool is_of_machine(const char *option)
{
    return strcmp(option, "user") == 0 || strcmp(option, "group") == 0 || strcmp(option, "nice") == 0 ||
           strncmp(option, "limits.", strlen("limits.")) == 0;
}

void hosts_drop_machine_options(const struct plugin_component *executor, struct plugin_params *params)
{
    uint32_t count = 0;
    if (strcmp(executor->id, "shell") != 0)
        return;
    for (uint32_t i = 0; i < params->count; i++)
        if (!is_of_machine(params->items[i].name))
            params->items[count++] = params->items[i];
    params->count = count;
}
