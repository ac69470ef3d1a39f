/* Checks values against the declarations. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/names.h"
#include "lib/base/scalar.h"
#include "state/rows/members.h"
#include "state/values/pattern.h"
#include "state/values/values_internal.h"

enum { LISTED_SIZE = 200 };

/* --- one value --- */

static bool is_within_depth(const cJSON *value, int depth)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, value)
        if (depth == 0 || !is_within_depth(member, depth - 1))
            return false;
    return true;
}

bool value_is_shallow(const cJSON *value)
{
    return is_within_depth(value, VALUE_DEPTH_MAX);
}

static bool is_date(const char *text)
{
    static const int days[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    for (int i = 0; i < DATE_SIZE; i++)
        if (i == 4 || i == 7 ? text[i] != '-' : text[i] < '0' || text[i] > '9')
            return false;
    const long year = strtol(text, NULL, 10), month = strtol(text + 5, NULL, 10), day = strtol(text + 8, NULL, 10);
    const bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return text[DATE_SIZE] == '\0' && month >= 1 && month <= 12 && day >= 1 &&
           day <= days[month - 1] - (month == 2 && !is_leap);
}

/* False: the value has another type. */
static bool print_typed(enum param_type type, const cJSON *value, struct buffer *text)
{
    const bool fits = type == PARAM_JSON     ? !cJSON_IsString(value) && !cJSON_IsNull(value) && value_is_shallow(value)
                      : type == PARAM_NUMBER ? cJSON_IsNumber(value)
                      : type == PARAM_TEXT   ? cJSON_IsNumber(value) || cJSON_IsBool(value)
                                             : type == PARAM_BOOLEAN && cJSON_IsBool(value);
    if (fits)
        json_print(text, value);
    return fits;
}

/* Command lines and forms have only text. False: it is no value of the type. */
static bool read_typed(enum param_type type, const char *given, struct buffer *text)
{
    struct json_writer w = json_writer_on(text);
    struct error ignored;
    cJSON *parsed = NULL;
    double number;
    bool truth, fits = true;
    if (type == PARAM_TEXT || (type == PARAM_DATE && is_date(given)))
        buffer_append_string(text, given);
    else if (type == PARAM_BOOLEAN && scalar_read_bool(given, &truth))
        json_bool(&w, truth);
    else if (json_parse_request(given, strlen(given), &parsed, &ignored) == STATUS_OK)
        fits = print_typed(type, parsed, text);
    else if (type == PARAM_NUMBER && scalar_read_number(given, &number))
        json_number(&w, number);
    else
        fits = false;
    cJSON_Delete(parsed);
    return fits;
}

static int compare(enum param_type type, const char *a, const char *b)
{
    if (type != PARAM_NUMBER)
        return strcmp(a, b);
    const long double x = strtold(a, NULL),
                      y = strtold(b, NULL); /* ids of 64 bits need more digits than a double has */
    return (x > y) - (x < y);
}

static enum status take_choice(const struct param *param, struct buffer *text, struct error *err)
{
    const struct bytes choices = texts_of(&param->choices);
    char listed[LISTED_SIZE];
    struct names names;
    for (const char *choice = NULL; (choice = texts_next(choices, choice)) != NULL;) {
        if (compare(param->type, choice, text->data) != 0)
            continue;
        buffer_clear(text);
        buffer_append_string(text, choice); /* 1 for 1.0 */
        return STATUS_OK;
    }
    names_init(&names);
    for (const char *choice = NULL; (choice = texts_next(choices, choice)) != NULL;)
        names_add(&names, choice, strlen(choice));
    names_list(&names, ", ", listed, sizeof listed);
    return error_set(err, STATUS_INVALID, "must be one of %s", listed);
}

static enum status check_rules(const struct param *param, struct buffer *text, struct error *err)
{
    if (param->least.size > 0 && compare(param->type, text->data, param->least.data) < 0)
        return error_set(err, STATUS_INVALID, "must be at least %s", param->least.data);
    if (param->most.size > 0 && compare(param->type, text->data, param->most.data) > 0)
        return error_set(err, STATUS_INVALID, "must be at most %s", param->most.data);
    if (param->pattern != NULL && !pattern_matches(param->pattern, buffer_bytes(text)))
        return error_set(err, STATUS_INVALID, "must match the pattern %s", param->pattern_text);
    return param->choices.size > 0 ? take_choice(param, text, err) : STATUS_OK;
}

static enum status refuse_size(enum status failed, struct error *err)
{
    if (failed == STATUS_NO_MEMORY)
        return error_set(err, failed, "out of memory");
    return error_set(err, STATUS_INVALID, "is too large: all parameters together may have %d KiB",
                     RUN_PARAMS_BYTES_MAX / 1024);
}

enum status param_convert(const struct param *param, const cJSON *value, struct buffer *text, struct error *err)
{
    static const char *const forms[] = {[PARAM_TEXT] = "a text",
                                        [PARAM_NUMBER] = "a number, such as 42 or 1.5",
                                        [PARAM_BOOLEAN] = "true or false",
                                        [PARAM_DATE] = "a date, such as 2027-01-31",
                                        [PARAM_JSON] = "JSON with at most 16 levels, such as {\"a\": [1, 2]}"};
    buffer_clear(text);
    if (cJSON_IsString(value) ? !read_typed(param->type, value->valuestring, text)
                              : !print_typed(param->type, value, text))
        return error_set(err, STATUS_INVALID, "must be %s", forms[param->type]);
    buffer_append_char(text, '\0'); /* so that an empty text has memory, too */
    if (text->failed != STATUS_OK)
        return refuse_size(text->failed, err);
    text->size--;
    return check_rules(param, text, err);
}

/* --- lists --- */

enum status param_blame(struct error *err, const char *name, const char *member)
{
    const bool is_plain = strpbrk(name, "/~") == NULL; /* a pointer would have to escape them */
    (void)snprintf(err->field, sizeof err->field, "/params%s%.*s%s%s", is_plain ? "/" : "",
                   is_plain ? (int)utf8_cut(name, strlen(name), QUOTED_MAX) : 0, name, member != NULL ? "/" : "",
                   member != NULL ? member : "");
    return err->code;
}

static const struct param *find(const struct params *params, const char *name)
{
    for (uint32_t i = 0; params != NULL && i < params->count; i++)
        if (value_names_compare(params->items[i].name, name) == 0)
            return &params->items[i];
    return NULL;
}

static enum status refuse_unknown(const struct params *params, struct error *err)
{
    char listed[LISTED_SIZE];
    struct names names;
    if (params == NULL)
        return error_set(err, STATUS_INVALID, "the job has no parameters");
    names_init(&names);
    for (uint32_t i = 0; i < params->count; i++)
        names_add(&names, params->items[i].name, strlen(params->items[i].name));
    names_list(&names, ", ", listed, sizeof listed);
    return error_set(err, STATUS_INVALID, "unknown parameter; the job has %s", listed);
}

static enum status add(struct buffer *out, const char *name, enum value_kind kind, const char *text, struct error *err)
{
    values_add(out, name, kind, text);
    return out->failed == STATUS_OK && out->size <= RUN_PARAMS_BYTES_MAX ? STATUS_OK : refuse_size(out->failed, err);
}

static enum status add_checked(const struct param *param, const cJSON *value, struct buffer *out, struct error *err)
{
    struct buffer text;
    buffer_init(&text, RUN_PARAMS_BYTES_MAX);
    enum status status = param_convert(param, value, &text, err);
    if (status == STATUS_OK)
        status = add(out, param->name, param_kind(param), text.data, err);
    buffer_deinit(&text);
    return status;
}

const char *params_missing(const struct params *params, struct bytes values)
{
    struct value ignored;
    for (uint32_t i = 0; params != NULL && i < params->count; i++)
        if (!params->items[i].has_default && !values_find(values, params->items[i].name, &ignored))
            return params->items[i].name;
    return NULL;
}

/* Apply adds the defaults, and the sum must fit. */
static size_t size_with_defaults(const struct params *params, struct bytes values)
{
    size_t size = values.size;
    struct value value = {.name = NULL}, ignored;
    if (size + params_defaults(params).size <= RUN_PARAMS_BYTES_MAX)
        return size;
    while (values_next(params_defaults(params), &value))
        size += values_find(values, value.name, &ignored) ? 0 : strlen(value.name) + strlen(value.text) + 3;
    return size;
}

enum status params_read(const struct params *params, const cJSON *given, bool needs_all, struct buffer *out,
                        struct error *err)
{
    const cJSON *member;
    buffer_clear(out);
    if (given != NULL && !cJSON_IsNull(given) && !cJSON_IsObject(given))
        return error_set_field(err, STATUS_INVALID, "/params", "must be an object: {\"NAME\": VALUE}");
    cJSON_ArrayForEach(member, given) {
        const struct param *param = find(params, member->string);
        const enum status status = param == NULL          ? refuse_unknown(params, err)
                                   : cJSON_IsNull(member) ? STATUS_OK
                                                          : add_checked(param, member, out, err);
        if (status != STATUS_OK)
            return param_blame(err, member->string, NULL);
    }
    if (size_with_defaults(params, buffer_bytes(out)) > RUN_PARAMS_BYTES_MAX) {
        (void)refuse_size(STATUS_TOO_LARGE, err); /* returned below */
        return param_blame(err, "/", NULL);
    }
    const char *missing = needs_all ? params_missing(params, buffer_bytes(out)) : NULL;
    if (missing == NULL)
        return STATUS_OK;
    (void)error_set(err, STATUS_INVALID, "is required, because it has no default"); /* returned below */
    return param_blame(err, missing, NULL);
}

void params_mark_distinct(const struct params *params, struct buffer *values)
{
    for (struct value value = {.name = NULL}, standard; values_next(buffer_bytes(values), &value);) {
        const bool is_default =
            values_find(params_defaults(params), value.name, &standard) && strcmp(standard.text, value.text) == 0;
        values_set_distinct(values, &value, !is_default && !find(params, value.name)->is_indistinct);
    }
}

void params_mark_set(const struct params *params, struct buffer *values)
{
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(values), &value);)
        values_set_distinct(values, &value, !find(params, value.name)->is_indistinct);
}

enum status params_accept(const struct params *params, struct bytes values, struct buffer *out, struct error *err)
{
    struct value value = {.name = NULL}, ignored;
    enum status status = STATUS_OK;
    const char *missing = params_missing(params, values);
    if (missing != NULL)
        return error_set(err, STATUS_INVALID, "parameter \"%s\" has no value", missing);
    buffer_clear(out);
    while (status == STATUS_OK && values_next(values, &value)) {
        const struct param *param = find(params, value.name);
        const cJSON text = {.type = cJSON_String, .valuestring = (char *)(uintptr_t)value.text};
        status =
            param != NULL ? add_checked(param, &text, out, err) : add(out, value.name, value.kind, value.text, err);
    }
    if (status == STATUS_OK)
        value = (struct value){.name = NULL};
    while (status == STATUS_OK && values_next(params_defaults(params), &value))
        if (!values_find(values, value.name, &ignored))
            status = add(out, value.name, value.kind, value.text, err);
    return status == STATUS_OK ? status : error_wrap(err, "parameter \"%s\"", value.name);
}
