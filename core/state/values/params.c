/* Compiles the declarations. check.c has the other functions of the header. */
#include "state/values/params.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/values/pattern.h"
#include "state/values/values_internal.h"

static const char *const type_names[] = {"text", "number", "boolean", "date", "json", NULL}; /* enum param_type */

/* One declaration while it is read. The rules are set one after another, so each value must keep the earlier ones. */
struct declaring {
    struct params *params;
    struct param *param;
    struct json_writer *w;
    struct buffer text; /* the value that was converted last */
    struct error *err;
};

static enum status fail_invalid(const struct declaring *d, const char *message)
{
    return error_set(d->err, STATUS_INVALID, "%s", message);
}

static enum status check_memory(const struct declaring *d, const struct buffer *buffer)
{
    if (buffer->failed == STATUS_OK)
        return STATUS_OK;
    return buffer->failed == STATUS_TOO_LARGE ? fail_invalid(d, "is too large") : error_no_memory(d->err);
}

/* Converts the value, and writes it in the form of its type. */
static enum status take_value(struct declaring *d, const cJSON *value)
{
    const enum status status = param_convert(d->param, value, &d->text, d->err);
    if (status == STATUS_OK && param_kind(d->param) == VALUE_TEXT)
        json_string(d->w, d->text.data);
    else if (status == STATUS_OK)
        json_raw(d->w, d->text.data, d->text.size);
    return status;
}

static enum status read_type(struct declaring *d, const cJSON *value)
{
    for (int type = 0; type_names[type] != NULL; type++) {
        if (value != NULL && (!cJSON_IsString(value) || strcmp(value->valuestring, type_names[type]) != 0))
            continue;
        d->param->type = (enum param_type)type;
        json_string(d->w, type_names[type]);
        return STATUS_OK;
    }
    return fail_invalid(d, "must be text, number, boolean, date or json");
}

static enum status read_limit(struct declaring *d, const cJSON *value, struct comparable *limit)
{
    if (d->param->type != PARAM_NUMBER && d->param->type != PARAM_DATE)
        return fail_invalid(
            d, "needs type: number or type: date; for the length of a text, use a pattern such as .{1,20}");
    const enum status status = take_value(d, value);
    if (status != STATUS_OK)
        return status;
    *limit = comparable_of(d->param->type, d->text.data);
    limit->text = strdup(limit->text);
    return limit->text != NULL ? STATUS_OK : error_no_memory(d->err);
}

static enum status read_min(struct declaring *d, const cJSON *value)
{
    return read_limit(d, value, &d->param->least);
}

static enum status read_max(struct declaring *d, const cJSON *value)
{
    return read_limit(d, value, &d->param->most);
}

static enum status read_pattern(struct declaring *d, const cJSON *value)
{
    if (d->param->type == PARAM_BOOLEAN || d->param->type == PARAM_JSON)
        return fail_invalid(d, "needs the type text, number or date");
    if (!cJSON_IsString(value))
        return fail_invalid(d, "must be a regular expression; in YAML, put it in single quotes");
    json_string(d->w, value->valuestring);
    if ((d->param->pattern_text = strdup(value->valuestring)) == NULL)
        return error_no_memory(d->err);
    return pattern_compile(value->valuestring, &d->param->pattern, d->err);
}

/* Of equal numbers, such as 1 and 1.0, the first one counts. */
static enum status sort_choices(struct declaring *d)
{
    struct param *param = d->param;
    const struct bytes choices = texts_of(&param->choices);
    if (!ARRAY_RESIZE(&param->sorted, texts_count(choices)))
        return error_no_memory(d->err);
    for (const char *text = NULL; (text = texts_next(choices, text)) != NULL;) {
        const struct comparable choice = comparable_of(param->type, text);
        uint32_t at;
        BINARY_SEARCH(at, 0, param->choice_count, comparable_compare(param->type, &param->sorted[at], &choice) > 0);
        if (at > 0 && strcmp(param->sorted[at - 1].text, text) == 0)
            return fail_invalid(d, "has a value twice");
        if (at > 0 && comparable_compare(param->type, &param->sorted[at - 1], &choice) == 0)
            continue;
        memmove(&param->sorted[at + 1], &param->sorted[at], (param->choice_count++ - at) * sizeof choice);
        param->sorted[at] = choice;
    }
    return STATUS_OK;
}

static enum status read_choices(struct declaring *d, const cJSON *list)
{
    if (d->param->type == PARAM_BOOLEAN || d->param->type == PARAM_JSON)
        return fail_invalid(d, "needs the type text, number or date");
    if (!cJSON_IsArray(list) || list->child == NULL || cJSON_GetArraySize(list) > PARAM_CHOICES_MAX)
        return error_set(d->err, STATUS_INVALID, "must be a list of 1 to %d values", PARAM_CHOICES_MAX);
    json_array_begin(d->w);
    for (const cJSON *item = list->child; item != NULL; item = item->next) {
        if (take_value(d, item) != STATUS_OK)
            return error_wrap(d->err, "a choice");
        buffer_append(&d->param->choices, d->text.data, d->text.size + 1);
    }
    json_array_end(d->w);
    const enum status status = check_memory(d, &d->param->choices);
    return status ? status : sort_choices(d);
}

static enum status read_default(struct declaring *d, const cJSON *value)
{
    const enum status status = take_value(d, value);
    if (status != STATUS_OK)
        return status;
    if ((d->param->default_text = strdup(d->text.data)) == NULL)
        return error_no_memory(d->err);
    const size_t before = d->params->defaults.size;
    values_add(&d->params->defaults, d->param->name, param_kind(d->param), d->text.data);
    d->param->default_size = d->params->defaults.size - before;
    return check_memory(d, &d->params->defaults);
}

static enum status read_description(struct declaring *d, const cJSON *value)
{
    if (!cJSON_IsString(value) || strlen(value->valuestring) > JOB_DESCRIPTION_MAX)
        return error_set(d->err, STATUS_INVALID, "must be a text of at most %d bytes", JOB_DESCRIPTION_MAX);
    json_string(d->w, value->valuestring);
    return STATUS_OK;
}

static enum status read_distinct(struct declaring *d, const cJSON *value)
{
    if (!cJSON_IsBool(value))
        return fail_invalid(d, "must be true or false");
    d->params->uses_distinct = true;
    d->param->is_indistinct = cJSON_IsFalse(value);
    json_bool(d->w, !d->param->is_indistinct);
    return STATUS_OK;
}

static const char *const member_names[] = {"type",    "min",         "max",      "pattern", "choices",
                                           "default", "description", "distinct", NULL};
static enum status (*const member_readers[])(struct declaring *d, const cJSON *value) = {
    read_type, read_min, read_max, read_pattern, read_choices, read_default, read_description, read_distinct};

enum { FIRST_RULE = 1, LAST_RULE = 4 }; /* min to choices */

static enum status check_members(const struct declaring *d, const cJSON *object)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, object) {
        const char *const *known = member_names;
        while (*known != NULL && strcmp(*known, member->string) != 0)
            known++;
        if (*known == NULL)
            return error_set(
                d->err, STATUS_INVALID,
                "unknown field \"%.*s\"; there are type, choices, pattern, min, max, default, description and distinct",
                (int)utf8_cut(member->string, strlen(member->string), QUOTED_MAX), member->string);
    }
    return STATUS_OK;
}

/* Further values must keep the rules that are written from `begin` on. After a failed write, declare_all fails. */
static void enforce_rules(struct declaring *d, size_t begin)
{
    const struct buffer *json = &d->params->json;
    d->param->rules = json->failed ? 1 : hash64(0, json->data + begin, json->size - begin) | 1;
}

/* `declaration`: an object; a single value, which is the default of a text; null or NULL, for a required text. */
static enum status read_members(struct declaring *d, const cJSON *declaration)
{
    const bool is_short = !cJSON_IsObject(declaration);
    if (cJSON_IsArray(declaration) ? fail_invalid(d, "must be an object; for a list of values, write {choices: [...]}")
                                   : check_members(d, declaration))
        return param_blame(d->err, d->param->name, NULL);
    const size_t begin = d->params->json.size;
    bool has_rules = false;
    json_key(d->w, d->param->name);
    json_object_begin(d->w);
    for (size_t i = 0; member_names[i] != NULL; i++) {
        const cJSON *value = !is_short                           ? json_get(declaration, member_names[i])
                             : member_readers[i] == read_default ? declaration
                                                                 : NULL;
        value = cJSON_IsNull(value) ? NULL : value;
        if (value == NULL && member_readers[i] != read_type)
            continue;
        json_key(d->w, member_names[i]);
        if (member_readers[i](d, value) != STATUS_OK)
            return param_blame(d->err, d->param->name, is_short ? NULL : member_names[i]);
        has_rules |= i >= FIRST_RULE && i <= LAST_RULE;
        if (has_rules && !d->params->is_stored && i <= LAST_RULE)
            enforce_rules(d, begin);
    }
    if (has_rules)
        enforce_rules(d, begin);
    json_object_end(d->w);
    return STATUS_OK;
}

static enum status check_name(const struct declaring *d, const char *name)
{
    if (!value_reference_is_name((struct bytes){name, strlen(name)}))
        return fail_invalid(d, "a name has 1 to 64 letters, digits and \"_\", and no digit first");
    const uint32_t rank = params_rank(d->params, name);
    if (rank < d->params->count && value_names_compare(d->params->by_name[rank]->name, name) == 0)
        return fail_invalid(d, "is given twice; case does not count");
    return STATUS_OK;
}

static enum status declare(struct declaring *d, const char *name, const cJSON *declaration)
{
    if (name == NULL)
        return error_set_field(d->err, STATUS_INVALID, "/params",
                               "must be a map such as {region: {default: eu}}, or a list of names");
    if (check_name(d, name) != STATUS_OK)
        return param_blame(d->err, name, NULL);
    const uint32_t rank = params_rank(d->params, name);
    const struct param **by_name = d->params->by_name;
    memmove(&by_name[rank + 1], &by_name[rank], (d->params->count - rank) * sizeof *by_name);
    by_name[rank] = d->param = &d->params->items[d->params->count++];
    memcpy(d->param->name, name, strlen(name) + 1);
    buffer_init(&d->param->choices, JOB_DOCUMENT_MAX);
    return read_members(d, declaration);
}

static enum status declare_all(struct params *params, const cJSON *declarations, struct error *err)
{
    struct json_writer w = json_writer_on(&params->json);
    struct declaring d = {.params = params, .w = &w, .err = err};
    enum status status = STATUS_OK;
    const bool is_map = cJSON_IsObject(declarations);
    buffer_init(&d.text, RUN_PARAMS_BYTES_MAX);
    json_object_begin(&w);
    if (declarations->child == NULL)
        status = declare(&d, NULL, NULL);
    for (const cJSON *item = declarations->child; item != NULL && status == STATUS_OK; item = item->next)
        status = declare(&d, is_map ? item->string : cJSON_GetStringValue(item), is_map ? item : NULL);
    buffer_deinit(&d.text);
    if (status != STATUS_OK)
        return status;
    json_object_end(&w);
    return check_memory(&d, &params->json) == STATUS_OK ? STATUS_OK : param_blame(err, "/", NULL);
}

static enum status compile(const cJSON *declarations, bool is_stored, struct params **ret, struct error *err)
{
    const size_t count = (size_t)cJSON_GetArraySize(declarations);
    if (declarations == NULL || cJSON_IsNull(declarations) ||
        (count == 0 && (cJSON_IsObject(declarations) || cJSON_IsArray(declarations)))) {
        *ret = NULL;
        return STATUS_OK;
    }
    struct params *params = calloc(1, sizeof *params + count * sizeof *params->items);
    if (params == NULL)
        return error_no_memory(err);
    buffer_init(&params->json, JOB_DOCUMENT_MAX);
    buffer_init(&params->defaults, RUN_PARAMS_BYTES_MAX);
    params->is_stored = is_stored;
    params->by_name = calloc(count + 1, sizeof *params->by_name);
    const enum status status = params->by_name != NULL ? declare_all(params, declarations, err) : error_no_memory(err);
    if (status == STATUS_OK)
        *ret = params;
    else
        params_free(params);
    return status;
}

enum status params_compile(const cJSON *declarations, struct params **ret, struct error *err)
{
    return compile(declarations, false, ret, err);
}

enum status params_compile_stored(const cJSON *declarations, struct params **ret, struct error *err)
{
    return compile(declarations, true, ret, err);
}

enum status params_of_document(struct bytes document, struct params **ret, struct error *err)
{
    const struct bytes text = document_member(document, "params");
    cJSON *declarations = NULL;
    enum status status = text.size > 0 ? json_parse(text.data, text.size, &declarations, err) : STATUS_OK;
    if (status == STATUS_OK)
        status = params_compile_stored(declarations, ret, err);
    cJSON_Delete(declarations);
    return status;
}

void params_free(struct params *params)
{
    if (params == NULL)
        return;
    for (struct param *param = params->items; param < params->items + params->count; param++) {
        buffer_deinit(&param->choices);
        free(param->sorted);
        free(param->least.text);
        free(param->most.text);
        free(param->default_text);
        free(param->pattern_text);
        free(param->pattern);
    }
    buffer_deinit(&params->json);
    buffer_deinit(&params->defaults);
    free(params->by_name);
    free(params);
}

void params_write(const struct params *params, struct json_writer *w)
{
    json_raw(w, params != NULL ? params->json.data : "{}", params != NULL ? params->json.size : 2);
}

const char *params_name(const struct params *params, uint32_t index)
{
    return params != NULL && index < params->count ? params->items[index].name : NULL;
}

struct bytes params_defaults(const struct params *params)
{
    return params != NULL ? buffer_bytes(&params->defaults) : (struct bytes){NULL, 0};
}

bool params_use_distinct(const struct params *params)
{
    return params != NULL && params->uses_distinct;
}
