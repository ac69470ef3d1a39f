#include "state/values/list.h"

#include <stdlib.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "state/sets/items.h"
#include "state/values/values_internal.h"

#define BLANKS " \t\r\n"

struct reading {
    const struct params *params;
    bool is_literal;
    struct buffer *sets;
    struct error *err;
    uint32_t count;
    uint64_t works[ITEMS_MAX]; /* values_key of each item, without the values that equal their defaults */
};

/* NULL: no parameter is the obvious one. */
static const char *find_sole_param(const struct params *params)
{
    const char *name = NULL;
    for (uint32_t i = 0; i < params->count; i++) {
        if (params->count > 1 && params->items[i].default_text != NULL)
            continue;
        if (name != NULL)
            return NULL;
        name = params->items[i].name;
    }
    return name;
}

static enum status add_member(cJSON *object, const char *name, const cJSON *value, struct error *err)
{
    cJSON *copy = cJSON_Duplicate(value, true);
    if (cJSON_AddItemToObject(object, name, copy))
        return STATUS_OK;
    cJSON_Delete(copy);
    return error_no_memory(err);
}

/* Whether the names are equal without their case, "_" and "-", as db_name and dbName are. */
static bool is_same_word(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "_-");
        b += strspn(b, "_-");
        if (*a == '\0' || strncasecmp(a, b, 1) != 0)
            return *a == '\0' && *b == '\0';
    }
}

/* Returns the parameter that the field of an item spells otherwise, if no other field fills it. NULL: there is none. */
static const char *find_respelled(const struct params *params, const cJSON *item, const cJSON *given, const char *field)
{
    for (uint32_t i = 0; i < params->count; i++) {
        const char *name = params->items[i].name;
        if (is_same_word(name, field) && !cJSON_HasObjectItem(item, name) && !cJSON_HasObjectItem(given, name))
            return name;
    }
    return NULL;
}

/* Fills the empty object `given` with the item's value for each parameter. */
static enum status find_given(const struct reading *r, const cJSON *item, cJSON *given)
{
    if (!cJSON_IsObject(item)) {
        const char *name = find_sole_param(r->params);
        if (name == NULL)
            return error_set(r->err, STATUS_INVALID, "must be an object, because the job has several parameters");
        return add_member(given, name, item, r->err);
    }

    for (const cJSON *member = item->child; member != NULL; member = member->next) {
        const char *name = member->string;
        if (!r->is_literal && !params_declare(r->params, name))
            name = find_respelled(r->params, item, given, name);
        if (name != NULL)
            TRY(add_member(given, name, member, r->err));
    }
    return STATUS_OK;
}

static bool has_only_empty_values(struct bytes values)
{
    for (struct value value = {.name = NULL}; values_next(values, &value);)
        if (value.text[0] != '\0')
            return false;
    return true;
}

static enum status read_values(const struct reading *r, const cJSON *item, struct buffer *values)
{
    auto_json cJSON *given = cJSON_CreateObject();
    if (given == NULL)
        return error_no_memory(r->err);
    TRY(find_given(r, item, given));

    const enum status status = params_read(r->params, given, false, values, r->err);
    const char *name = strrchr(r->err->field, '/');
    if (status == STATUS_INVALID && name != NULL && name != r->err->field)
        return error_wrap(r->err, "parameter \"%s\"", name + 1);
    TRY(status);

    /* A row of nulls or an object with other names would silently run with the defaults, and "" for nobody. */
    if (has_only_empty_values(buffer_bytes(values)) && !r->is_literal)
        return error_set(r->err, STATUS_INVALID, "has no value for any parameter of the job");
    return STATUS_OK;
}

static enum status add_item(struct reading *r, const cJSON *item)
{
    if (r->count == ITEMS_MAX)
        return error_set(r->err, STATUS_INVALID, "the list has more than %d items", ITEMS_MAX);

    auto_buffer struct buffer values = {.limit = RUN_PARAMS_BYTES_MAX};
    if (read_values(r, item, &values) != STATUS_OK)
        return error_wrap(r->err, "item %u of the list", r->count + 1);

    params_mark_distinct(r->params, &values);
    r->works[r->count] = values_key(buffer_bytes(&values));
    for (uint32_t i = 0; i < r->count; i++)
        if (r->works[i] == r->works[r->count])
            return error_set(r->err, STATUS_INVALID,
                             "item %u of the list has the same values as item %u, so its work would be done twice",
                             r->count + 1, i + 1);
    r->count++;

    params_mark_set(r->params, &values);
    sets_add(r->sets, buffer_bytes(&values));
    if (r->sets->failed == STATUS_TOO_LARGE)
        return error_set(r->err, STATUS_INVALID, "the list is larger than %zu KiB", r->sets->limit / 1024);
    return r->sets->failed ? error_no_memory(r->err) : STATUS_OK;
}

static enum status read_array(struct reading *r, const cJSON *list)
{
    if (!cJSON_IsArray(list))
        return error_set(r->err, STATUS_INVALID, "the list is JSON, but no array");
    for (const cJSON *item = list->child; item != NULL; item = item->next)
        TRY(add_item(r, item));
    return STATUS_OK;
}

/* Whether the line is what jq prints for an object or a missing member. A GUID in braces is a text. */
static bool looks_like_json(const char *line)
{
    if (line[0] != '{')
        return strcmp(line, "null") == 0;

    const char next = line[1 + strspn(line + 1, BLANKS)];
    return next == '"' || next == '}' || next == '\0';
}

static enum status add_line(struct reading *r, char *line)
{
    if (!looks_like_json(line))
        return add_item(r, &(cJSON){.type = cJSON_String, .valuestring = line});

    auto_json cJSON *item = NULL;
    const enum status status = json_parse_request(line, strlen(line), &item, r->err);
    if (status == STATUS_OK)
        return add_item(r, item);
    if (status == STATUS_NO_MEMORY)
        return status;
    return error_set(r->err, STATUS_INVALID,
                     "item %u of the list begins with \"{\", but is not valid JSON; write each object on one line",
                     r->count + 1);
}

static enum status read_lines(struct reading *r, const char *text)
{
    auto_free char *copy = strdup(text);
    if (copy == NULL)
        return error_no_memory(r->err);

    char *rest = NULL;
    for (char *line = strtok_r(copy, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        line += strspn(line, BLANKS);
        size_t size = strlen(line);
        while (size > 0 && strchr(BLANKS, line[size - 1]) != NULL)
            line[--size] = '\0';
        if (size > 0)
            TRY(add_line(r, line));
    }
    return STATUS_OK;
}

static enum status refuse_without_params(struct error *err)
{
    return error_set(err, STATUS_INVALID, "needs a parameter for the items to fill, such as params: [customer]");
}

bool list_is_array(const struct value *output)
{
    const char *text = string_without_mark(output->text);
    return text[strspn(text, BLANKS)] == '[';
}

enum status list_read_output(const struct params *params, const struct value *output, struct buffer *sets,
                             struct error *err)
{
    struct reading r = {.params = params, .sets = sets, .err = err};
    if (params == NULL)
        return refuse_without_params(err);

    const char *text = string_without_mark(output->text);
    if (output->kind == VALUE_TEXT && !list_is_array(output))
        return read_lines(&r, text);

    auto_json cJSON *list = NULL;
    const enum status status = json_parse_request(text, strlen(text), &list, err);
    if (status == STATUS_NO_MEMORY)
        return status;
    if (status != STATUS_OK)
        return error_set(err, STATUS_INVALID, "the list begins with \"[\", but is not valid JSON");
    return read_array(&r, list);
}

enum status list_read_literal(const struct params *params, const cJSON *list, struct buffer *sets, struct error *err)
{
    struct reading r = {.params = params, .is_literal = true, .sets = sets, .err = err};
    return params != NULL ? read_array(&r, list) : refuse_without_params(err);
}
