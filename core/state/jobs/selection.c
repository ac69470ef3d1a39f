#include "state/jobs/selection.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/text/json_scan.h"
#include "lib/base/scalar.h"
#include "state/health/cluster_tag.h"
#include "state/rows/members.h"
#include "state/problems/system.h"
#include "state/sources/record.h"
#include "state/tables.h"

/* --- members of a stored document --- */

/* The value of the member from `at` to `end`; NULL: it has another key. */
static inline const char *value_of_key(const char *at, const char *end, const char *key)
{
    const bool begins_differently = end - at > 1 && at[1] != key[0] && key[0] != '\0';
    if (begins_differently)
        return NULL; /* Most keys end here, before the cost of strlen. */

    const size_t size = strlen(key);
    const bool is_it = (size_t)(end - at) > size + 3 && at[0] == '"' && at[size + 1] == '"';
    return is_it && memcmp(at + 1, key, size) == 0 ? at + size + 3 : NULL;
}

struct bytes document_member(struct bytes document, const char *key)
{
    if (document.size == 0)
        return (struct bytes){"", 0};
    const char *end = (const char *)document.data + document.size;
    for (const char *at = document.data, *next; at < end && (*at == '{' || *at == ','); at = next) {
        next = json_scan_item(++at, end);
        const char *value = value_of_key(at, next, key);
        if (value != NULL)
            return *value == 'n' ? (struct bytes){"", 0} : (struct bytes){value, (size_t)(next - value)};
    }
    return (struct bytes){"", 0};
}

enum status document_parse_members(struct bytes document, const char *const *keys, cJSON **ret, struct error *err)
{
    struct buffer kept;
    const char *end = (const char *)document.data + document.size;
    buffer_init(&kept, document.size + sizeof "{}");
    buffer_append(&kept, "{", 1);

    bool begins_a_key[UINT8_MAX + 1] = {false};
    for (const char *const *key = keys; *key != NULL; key++)
        begins_a_key[(uint8_t)(*key)[0]] = true;

    for (const char *at = document.data, *next; at < end && (*at == '{' || *at == ','); at = next) {
        const char *const *key = keys, *value = NULL;
        next = json_scan_item(++at, end);
        if (next - at < 2 || !begins_a_key[(uint8_t)at[1]])
            continue;
        while (value == NULL && *key != NULL)
            value = value_of_key(at, next, *key++);
        if (value == NULL || *value == 'n')
            continue;
        buffer_append(&kept, ",", kept.size > 1);
        buffer_append(&kept, at, (size_t)(next - at));
    }
    buffer_append(&kept, "}", 1);
    const enum status status = kept.failed ? error_no_memory(err) : json_parse(kept.data, kept.size, ret, err);
    buffer_deinit(&kept);
    return status;
}

cJSON *document_member_parse(struct bytes document, const char *key)
{
    const struct bytes value = document_member(document, key);
    cJSON *tree = value.size > 0 ? cJSON_ParseWithLength(value.data, value.size) : NULL;
    if (tree == NULL || scalar_keep_numbers(tree, value.data, value.size))
        return tree;

    cJSON_Delete(tree);
    return NULL;
}

struct bytes document_member_text(struct bytes document, const char *key)
{
    const struct bytes value = document_member(document, key);
    const char *at = value.data;
    return value.size >= 2 && at[0] == '"' ? (struct bytes){at + 1, value.size - 2} : (struct bytes){"", 0};
}

bool document_is_watched(struct bytes document)
{
    const struct bytes rest = document.size > 0 ? document_behind_name(document) : document;
    return rest.size >= strlen(WATCHED_MEMBER) && memcmp(rest.data, WATCHED_MEMBER, strlen(WATCHED_MEMBER)) == 0;
}

static bool is_named_in(struct bytes member, const char *const *names)
{
    const char *key = (const char *)member.data + 1;
    for (; *names != NULL; names++)
        if (member.size > strlen(*names) + 2 && strncmp(key, *names, strlen(*names)) == 0 && key[strlen(*names)] == '"')
            return true;
    return false;
}

/* Each with a comma before it. */
static void append_members(struct bytes document, const char *const *names, bool are_named, struct buffer *out)
{
    const char *end = (const char *)document.data + document.size;
    for (const char *at = document.data, *next; at < end && (*at == '{' || *at == ','); at = next) {
        next = json_scan_item(++at, end);
        if (is_named_in((struct bytes){at, (size_t)(next - at)}, names) == are_named)
            buffer_appendf(out, ",%.*s", (int)(next - at), at);
    }
}

void document_take_members(struct bytes own, struct bytes source, const char *const *names, struct buffer *out)
{
    const size_t begin = out->size;
    append_members(own, names, false, out);
    append_members(source, names, true, out);
    if (out->size > begin)
        out->data[begin] = '{';
    buffer_append_char(out, '}');
}

/* --- labels --- */

static void take_name(struct bytes document, struct job_label *ret)
{
    const struct bytes name = document_member_text(document, "name");
    (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)name.size, (const char *)name.data); /* a name fits */
    ret->is_watched = document_is_watched(document);
}

void job_label_of_document(struct bytes document, struct job_label *ret)
{
    take_name(document, ret);
    ret->tags = document_member_parse(document, "tags");
}

void deleted_job_name(uint64_t serial, char out[JOB_NAME_TEXT_SIZE])
{
    (void)snprintf(out, JOB_NAME_TEXT_SIZE, "%" PRIu64, serial); /* fits */
}

static enum status read_tags(struct bytes document, struct job_label *ret, struct error *err)
{
    const struct bytes tags = document_member(document, "tags");
    return tags.size > 0 ? json_parse(tags.data, tags.size, &ret->tags, err) : STATUS_OK;
}

enum status state_read_label(struct state_view *view, uint64_t serial, struct job_label *ret, struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    *ret = (struct job_label){.tags = NULL};
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status)
        return status;
    memcpy(ret->name, spec.name, sizeof ret->name);
    ret->is_watched = spec.rules.watched != 0;
    status = state_get_job(view, &spec.id, &job, err);
    return status ? status : read_tags(job.document, ret, err);
}

enum status state_read_last_label(struct state_view *view, uint64_t serial, struct job_label *ret, struct error *err)
{
    char name[JOB_NAME_TEXT_SIZE];
    struct resource_row deleted;
    enum status status = state_read_label(view, serial, ret, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    deleted_job_name(serial, name);
    if ((status = state_get_resource(view, RESOURCE_DELETED_JOB, name, &deleted, err)))
        return status;
    take_name(deleted.document, ret);
    return read_tags(deleted.document, ret, err);
}

void state_get_label(struct state_view *view, uint64_t serial, struct job_label *ret)
{
    struct error ignored; /* a damaged row is reported by whoever needs it */
    if (state_read_last_label(view, serial, ret, &ignored))
        ret->tags = NULL;
}

void job_label_deinit(struct job_label *label)
{
    cJSON_Delete(label->tags);
    label->tags = NULL;
}

/* --- tags as texts --- */

bool state_document_has_tags(struct bytes document, struct bytes tags)
{
    cJSON *own = document_member_parse(document, "tags");
    const cJSON *tag;
    uint32_t found = 0;
    cJSON_ArrayForEach(tag, own)
        for (const char *wanted = NULL; (wanted = texts_next(tags, wanted)) != NULL;) {
            size_t size = strlen(tag->string);
            found += cJSON_IsString(tag) && strncmp(wanted, tag->string, size) == 0 && wanted[size] == '=' &&
                     strcmp(wanted + size + 1, tag->valuestring) == 0;
        }
    cJSON_Delete(own);
    return found == texts_count(tags);
}

/* Finds the job that stands for the problem of an imported crontab. NOT_FOUND: the problem has ended, or has no job. */
static enum status find_job_of_crontab(struct state_view *view, uint64_t serial, uint64_t *ret, struct error *err)
{
    struct problem problem;
    struct rows rows = rows_of(view, KEY(&problems_table, serial), err);
    const bool is_open = rows_next(&rows, &problem);
    TRY(rows_end(&rows, STATUS_OK));
    if (!is_open || problem.failed.culprit == 0)
        return STATUS_NOT_FOUND;

    *ret = (uint64_t)problem.failed.culprit;
    return STATUS_OK;
}

enum status state_find_selected(struct state_view *view, uint64_t serial, struct bytes names, struct bytes tags,
                                struct error *err)
{
    struct job_spec spec;
    struct job_row row;
    const bool has_only_tags = names.size == 0 && tags.size > 0;
    if (problem_serial_is_system(serial) && has_only_tags && tags_select_cluster(tags))
        return STATUS_OK;
    if (problem_serial_is_system(serial) && system_kind_of(serial) == SYSTEM_CRONTAB && names.size == 0)
        TRY(find_job_of_crontab(view, serial, &serial, err));
    if (problem_serial_is_system(serial) && names.size == 0) {
        struct source_conflict conflict;
        TRY(row_get(view, KEY(&conflicts_table, serial), &conflict, err));
        return state_document_has_tags(conflict.label, tags) ? STATUS_OK : STATUS_NOT_FOUND;
    }
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status || (names.size > 0 && !texts_have(names, spec.name)))
        return status ? status : STATUS_NOT_FOUND;
    if (tags.size == 0 || (status = state_get_job(view, &spec.id, &row, err)))
        return status;
    return state_document_has_tags(row.document, tags) ? STATUS_OK : STATUS_NOT_FOUND;
}

bool state_selects_job(struct state_view *view, uint64_t serial, struct bytes names, struct bytes tags)
{
    struct error ignored; /* a damaged row is reported by whoever needs it */
    return state_find_selected(view, serial, names, tags, &ignored) == STATUS_OK;
}

struct bytes document_behind_name(struct bytes document)
{
    const char *comma = memchr(document.data, ',', document.size);
    return comma != NULL ? (struct bytes){comma, document.size - (size_t)(comma - (const char *)document.data)}
                         : document;
}

bool spec_has_schedule(const struct job_spec *spec)
{
    return spec->schedule_count > 0 && strcmp(spec->schedules[0], "@manually") != 0;
}

static bool has_macro(const char *schedule, const char *macro)
{
    return strncasecmp(schedule + strspn(schedule, " \t"), macro, strlen(macro)) == 0;
}

bool spec_counts_from_end(const struct job_spec *spec)
{
    return spec->schedule_count == 1 && has_macro(spec->schedules[0], "@after");
}

bool spec_has_only_instants(const struct job_spec *spec)
{
    for (uint32_t i = 0; i < spec->schedule_count; i++) {
        if (!has_macro(spec->schedules[i], "@at"))
            return false;
    }
    return spec->schedule_count > 0;
}

bool specs_have_same_schedule(const struct job_spec *x, const struct job_spec *y)
{
    if (x->schedule_count != y->schedule_count || strcmp(x->timezone, y->timezone) != 0 || x->dst_gap != y->dst_gap ||
        x->dst_overlap != y->dst_overlap || x->day_match != y->day_match || x->rules.start_ms != y->rules.start_ms)
        return false;
    for (uint32_t i = 0; i < x->schedule_count; i++)
        if (strcmp(x->schedules[i], y->schedules[i]) != 0)
            return false;
    return true;
}
