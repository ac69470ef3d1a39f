#include "ctl/migrate/source.h"

#include <string.h>

#include "ctl/migrate/jobs.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/yaml/shown.h"

enum { MARK_SHIFT = 12, MARK_BITS = 0xf << MARK_SHIFT }; /* cJSON uses the lowest 10 bits of `type` */

static enum source_mark mark_of(const cJSON *value)
{
    return (enum source_mark)((value->type & MARK_BITS) >> MARK_SHIFT);
}

void source_mark(const cJSON *value, enum source_mark mark)
{
    if (value != NULL)
        ((cJSON *)(uintptr_t)value)->type = (value->type & ~MARK_BITS) | (int)mark << MARK_SHIFT;
}

const cJSON *source_peek(const cJSON *object, const char *name)
{
    const cJSON *value = cJSON_IsObject(object) ? json_get(object, name) : NULL;
    return cJSON_IsNull(value) ? NULL : value;
}

void source_mark_members(const cJSON *object, const char *const *names, enum source_mark mark)
{
    for (; *names != NULL; names++) {
        const cJSON *value = source_peek(object, *names);
        if (value != NULL && mark_of(value) == SOURCE_UNREAD)
            source_mark(value, mark);
    }
}

void source_default(const cJSON *object, const char *name, const char *json)
{
    const cJSON *value = source_peek(object, name);
    struct buffer text;
    if (value == NULL)
        return;
    buffer_init(&text, strlen(json) + 1);
    json_print(&text, value);
    if (text.failed == STATUS_OK && strcmp(text.data, json) == 0)
        source_mark(value, SOURCE_TAKEN);
    buffer_deinit(&text);
}

bool source_is_empty(const cJSON *value)
{
    const cJSON *child;
    if (cJSON_IsString(value))
        return value->valuestring[0] == '\0';
    cJSON_ArrayForEach(child, value)
        if (cJSON_IsString(child) || !source_is_empty(child))
            return false;
    return !cJSON_IsBool(value) && !cJSON_IsNumber(value) && !cJSON_IsRaw(value);
}

/* --- values --- */

static const cJSON *expect(const cJSON *value, bool fits, enum source_mark mark, enum source_mark otherwise)
{
    if (value == NULL || cJSON_IsNull(value))
        return NULL;
    source_mark(value, fits ? mark : otherwise);
    return fits ? value : NULL;
}

const char *source_as_text(const cJSON *value)
{
    return cJSON_GetStringValue(expect(value, cJSON_IsString(value), SOURCE_TAKEN, SOURCE_NOT_TEXT));
}

const cJSON *source_as_object(const cJSON *value)
{
    return expect(value, cJSON_IsObject(value), SOURCE_OPENED, SOURCE_NOT_OBJECT);
}

const char *source_text(const cJSON *object, const char *name)
{
    return source_as_text(source_peek(object, name));
}

const cJSON *source_object(const cJSON *object, const char *name)
{
    return source_as_object(source_peek(object, name));
}

const cJSON *source_list(const cJSON *object, const char *name)
{
    const cJSON *value = source_peek(object, name);
    return expect(value, cJSON_IsArray(value), SOURCE_OPENED, SOURCE_NOT_LIST);
}

bool source_bool(const cJSON *object, const char *name, bool missing)
{
    const cJSON *value = source_peek(object, name);
    return expect(value, cJSON_IsBool(value), SOURCE_TAKEN, SOURCE_NOT_BOOL) != NULL ? cJSON_IsTrue(value) : missing;
}

int64_t source_number(const cJSON *object, const char *name, int64_t least, int64_t most, int64_t missing)
{
    const cJSON *value = source_peek(object, name);
    if (expect(value, cJSON_IsNumber(value), SOURCE_TAKEN, SOURCE_NOT_NUMBER) == NULL)
        return missing;
    const double number = value->valuedouble;
    if (number == (double)most) /* INT64_MAX is rounded up, beyond what can be converted back */
        return most;
    if (number >= (double)least && number < (double)most && number == (double)(int64_t)number)
        return (int64_t)number;
    source_mark(value, SOURCE_NOT_ALLOWED);
    return missing;
}

int source_choice(const cJSON *object, const char *name, const char *const *words, int missing)
{
    const char *text = source_text(object, name);
    if (text == NULL || *text == '\0')
        return missing;
    for (int i = 0; words[i] != NULL; i++)
        if (strcmp(text, words[i]) == 0)
            return i;
    source_mark(source_peek(object, name), SOURCE_NOT_ALLOWED);
    return missing;
}

/* --- the report --- */

struct report {
    const char *where;
    struct key_path path;
    struct buffer *remarks;
    struct buffer unread, left_out; /* lists of paths */
};

static void append_value(struct buffer *out, const cJSON *value)
{
    if (cJSON_IsString(value))
        buffer_appendf(out, "\"%s\"", text_shown(value->valuestring, strlen(value->valuestring)).text);
    else if (value->valuestring != NULL) /* as it was written */
        buffer_append_string(out, text_shown(value->valuestring, strlen(value->valuestring)).text);
    else if (cJSON_IsNumber(value))
        buffer_appendf(out, "%.15g", value->valuedouble);
    else if (cJSON_IsBool(value))
        buffer_append_string(out, cJSON_IsTrue(value) ? "true" : "false");
    else
        buffer_append_string(out, cJSON_IsArray(value) ? "a list" : cJSON_IsObject(value) ? "an object" : "null");
}

static void report_wrong(struct report *report, const cJSON *value)
{
    static const char *const expected[] = {
        [SOURCE_NOT_TEXT] = "text",       [SOURCE_NOT_BOOL] = "true or false",
        [SOURCE_NOT_NUMBER] = "a number", [SOURCE_NOT_OBJECT] = "an object",
        [SOURCE_NOT_LIST] = "a list",     [SOURCE_NOT_ALLOWED] = "an allowed value",
    };
    buffer_appendf(report->remarks, MIGRATE_DISABLED "%s%s is ", report->path.text, report->where);
    append_value(report->remarks, value);
    buffer_appendf(report->remarks, ", which is not %s", expected[mark_of(value)]);
}

static void report_children(struct report *report, const cJSON *parent);

static void report_value(struct report *report, const cJSON *value)
{
    const enum source_mark mark = mark_of(value);
    struct buffer *list = mark == SOURCE_UNREAD ? &report->unread : &report->left_out;
    if (mark == SOURCE_OPENED)
        report_children(report, value);
    else if (mark >= SOURCE_NOT_TEXT)
        report_wrong(report, value);
    else if (!source_is_empty(value))
        buffer_appendf(list, "%s%s", list->size > 0 ? ", " : "", report->path.text);
}

static void report_children(struct report *report, const cJSON *parent)
{
    const cJSON *child;
    uint32_t index = 0;
    cJSON_ArrayForEach(child, parent) {
        if (mark_of(child) != SOURCE_TAKEN) {
            const size_t before = cJSON_IsObject(parent) ? key_path_push(&report->path, child->string)
                                                         : key_path_push_index(&report->path, index);
            report_value(report, child);
            key_path_cut(&report->path, before);
        }
        index++;
    }
}

void source_report(const cJSON *root, const char *where, struct buffer *remarks)
{
    struct report report = {.where = where, .remarks = remarks};
    buffer_init(&report.unread, remarks->limit);
    buffer_init(&report.left_out, remarks->limit);
    report_children(&report, root);
    source_mark(root, SOURCE_TAKEN);
    if (report.unread.size > 0)
        buffer_appendf(remarks, MIGRATE_DISABLED "the command may depend on what is left out%s: %s", where,
                       report.unread.data);
    if (report.left_out.size > 0)
        buffer_appendf(remarks, "\nleft out%s: %s", where, report.left_out.data);
    if (report.unread.failed != STATUS_OK || report.left_out.failed != STATUS_OK)
        remarks->failed = STATUS_TOO_LARGE;
    buffer_deinit(&report.unread);
    buffer_deinit(&report.left_out);
}
