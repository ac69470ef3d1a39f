/* Checks values against the declarations. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/loop/budget.h"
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

struct comparable comparable_of(enum param_type type, const char *text)
{
    return (struct comparable){(char *)(uintptr_t)text, type == PARAM_NUMBER ? strtold(text, NULL) : 0};
}

int comparable_compare(enum param_type type, const struct comparable *a, const struct comparable *b)
{
    return type == PARAM_NUMBER ? (a->number > b->number) - (a->number < b->number) : strcmp(a->text, b->text);
}

enum verdict { BELOW_LEAST = -4, ABOVE_MOST, AGAINST_PATTERN, NO_CHOICE };

/* The first rule that the text breaks. Otherwise its index in `sorted`, or 0 if the parameter has no choices. */
static int judge(const void *arg, struct bytes text)
{
    const struct param *param = arg;
    const struct comparable value = comparable_of(param->type, text.data);
    uint32_t at;
    if (param->least.text != NULL && comparable_compare(param->type, &value, &param->least) < 0)
        return BELOW_LEAST;
    if (param->most.text != NULL && comparable_compare(param->type, &value, &param->most) > 0)
        return ABOVE_MOST;
    if (param->pattern != NULL && !pattern_matches(param->pattern, text))
        return AGAINST_PATTERN;
    if (param->choice_count == 0)
        return 0;
    BINARY_SEARCH(at, 0, param->choice_count - 1, comparable_compare(param->type, &param->sorted[at], &value) >= 0);
    return comparable_compare(param->type, &param->sorted[at], &value) == 0 ? (int)at : NO_CHOICE;
}

static enum status refuse_choice(const struct param *param, struct error *err)
{
    char listed[LISTED_SIZE];
    struct names names;
    names_init(&names);
    for (const char *choice = NULL; (choice = texts_next(texts_of(&param->choices), choice)) != NULL;)
        names_add(&names, choice, strlen(choice));
    names_list(&names, ", ", listed, sizeof listed);
    return error_set(err, STATUS_INVALID, "must be one of %s", listed);
}

static enum status check_rules(const struct param *param, struct buffer *text, struct error *err)
{
    int verdict = 0;
    if (param->rules != 0 && !budget_ask(param->rules, buffer_bytes(text), judge, param, &verdict))
        return budget_refusal(err);
    if (verdict == BELOW_LEAST)
        return error_set(err, STATUS_INVALID, "must be at least %s", param->least.text);
    if (verdict == ABOVE_MOST)
        return error_set(err, STATUS_INVALID, "must be at most %s", param->most.text);
    if (verdict == AGAINST_PATTERN)
        return error_set(err, STATUS_INVALID, "must match the pattern %s", param->pattern_text);
    if (verdict == NO_CHOICE)
        return refuse_choice(param, err);
    if ((uint32_t)verdict < param->choice_count) {
        buffer_clear(text);
        buffer_append_string(text, param->sorted[verdict].text); /* 1 for 1.0 */
    }
    return STATUS_OK;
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

uint32_t params_rank(const struct params *params, const char *name)
{
    uint32_t rank;
    BINARY_SEARCH(rank, 0, params->count, value_names_compare(params->by_name[rank]->name, name) >= 0);
    return rank;
}

static const struct param *find(const struct params *params, const char *name)
{
    if (params == NULL)
        return NULL;
    const uint32_t rank = params_rank(params, name);
    const struct param *param = rank < params->count ? params->by_name[rank] : NULL;
    return param != NULL && value_names_compare(param->name, name) == 0 ? param : NULL;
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

static enum status check_size(const struct buffer *out, struct error *err)
{
    return out->failed == STATUS_OK && out->size <= RUN_PARAMS_BYTES_MAX ? STATUS_OK : refuse_size(out->failed, err);
}

static enum status append_checked(const struct param *param, const cJSON *value, struct buffer *out, struct error *err)
{
    struct buffer text;
    buffer_init(&text, RUN_PARAMS_BYTES_MAX);
    const enum status status = param_convert(param, value, &text, err);
    if (status == STATUS_OK)
        values_append(out, param->name, param_kind(param), text.data);
    buffer_deinit(&text);
    return status ? status : check_size(out, err);
}

/* Both lists are sorted by name, so one pass does it. */
const char *params_missing(const struct params *params, struct bytes values)
{
    const struct param *first = NULL;
    struct value value = {.name = NULL};
    bool has_value = values_next(values, &value);
    for (uint32_t rank = 0; params != NULL && rank < params->count; rank++) {
        const struct param *param = params->by_name[rank];
        int order = 1;
        if (param->default_text != NULL)
            continue;
        while (has_value && (order = value_names_compare(value.name, param->name)) < 0)
            has_value = values_next(values, &value);
        if (order != 0 && (first == NULL || param < first))
            first = param;
    }
    return first != NULL ? first->name : NULL;
}

/* `members`: the given one for each of `items`, or NULL. Apply adds the defaults, and the sum must fit. */
static enum status read_members(const struct params *params, const cJSON *const *members, struct buffer *out,
                                struct error *err)
{
    size_t defaults_size = params->defaults.size;
    for (uint32_t rank = 0; rank < params->count; rank++) {
        const struct param *param = params->by_name[rank];
        const cJSON *member = members[param - params->items];
        if (member == NULL)
            continue;
        if (append_checked(param, member, out, err) != STATUS_OK)
            return param_blame(err, member->string, NULL);
        defaults_size -= param->default_size;
    }
    if (out->size + defaults_size <= RUN_PARAMS_BYTES_MAX)
        return STATUS_OK;
    (void)refuse_size(STATUS_TOO_LARGE, err); /* returned below */
    return param_blame(err, "/", NULL);
}

static enum status read_object(const struct params *params, const cJSON *given, struct buffer *out, struct error *err)
{
    const cJSON *member, **members = calloc(params != NULL ? params->count : 1, sizeof *members);
    enum status status = members != NULL ? STATUS_OK : error_no_memory(err);
    for (member = given->child; member != NULL && status == STATUS_OK; member = member->next) {
        const struct param *param = find(params, member->string);
        if (param == NULL && refuse_unknown(params, err))
            status = param_blame(err, member->string, NULL);
        else if (!cJSON_IsNull(member))
            members[param - params->items] = member;
    }
    if (status == STATUS_OK && params != NULL)
        status = read_members(params, members, out, err);
    free(members);
    return status;
}

enum status params_read(const struct params *params, const cJSON *given, bool needs_all, struct buffer *out,
                        struct error *err)
{
    buffer_clear(out);
    if (given != NULL && !cJSON_IsNull(given) && !cJSON_IsObject(given))
        return error_set_field(err, STATUS_INVALID, "/params", "must be an object: {\"NAME\": VALUE}");
    const enum status status = given != NULL ? read_object(params, given, out, err) : STATUS_OK;
    const char *missing = !status && needs_all ? params_missing(params, buffer_bytes(out)) : NULL;
    if (missing == NULL)
        return status;
    (void)error_set(err, STATUS_INVALID, "is required, because it has no default"); /* returned below */
    return param_blame(err, missing, NULL);
}

void params_mark_distinct(const struct params *params, struct buffer *values)
{
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(values), &value);) {
        const struct param *param = find(params, value.name);
        const bool is_default = param->default_text != NULL && strcmp(param->default_text, value.text) == 0;
        values_set_distinct(values, &value, !is_default && !param->is_indistinct);
    }
}

void params_mark_set(const struct params *params, struct buffer *values)
{
    for (struct value value = {.name = NULL}; values_next(buffer_bytes(values), &value);)
        values_set_distinct(values, &value, !find(params, value.name)->is_indistinct);
}

bool params_declare(const struct params *params, const char *name)
{
    return find(params, name) != NULL;
}

enum status params_check(const struct params *params, const struct value *value, struct error *err)
{
    const struct param *param = find(params, value->name);
    const cJSON text = {.type = cJSON_String, .valuestring = (char *)(uintptr_t)value->text};
    struct buffer checked;
    if (param == NULL)
        return STATUS_NOT_FOUND;
    buffer_init(&checked, 2 * RUN_PARAMS_BYTES_MAX);
    const enum status status = append_checked(param, &text, &checked, err);
    buffer_deinit(&checked);
    return status == STATUS_OK ? status : error_wrap(err, "parameter \"%s\"", value->name);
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
        if (param == NULL)
            values_append(out, value.name, value.kind, value.text);
        status = param != NULL ? append_checked(param, &text, out, err) : check_size(out, err);
    }
    if (status == STATUS_OK)
        value = (struct value){.name = NULL};
    while (status == STATUS_OK && values_next(params_defaults(params), &value)) {
        if (!values_find(values, value.name, &ignored))
            values_add(out, value.name, value.kind, value.text);
        status = check_size(out, err);
    }
    return status == STATUS_OK ? status : error_wrap(err, "parameter \"%s\"", value.name);
}
