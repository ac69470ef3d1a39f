#include "state/values/list.h"

#include <stdlib.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "state/sets/items.h"
#include "state/values/identity.h"
#include "state/values/values_internal.h"

#define BLANKS " \t\r\n"

enum { WORK_SLOTS = 16384, FIELDS_NAMED_MAX = 3 };
static_assert((int)WORK_SLOTS > (int)ITEMS_MAX, "the table has a free slot");

struct list_work {
    uint64_t key;    /* values_key of an item, without the values that equal their defaults */
    uint32_t number; /* of that item, from 1; 0: the slot is free */
};

/* --- the texts of the items --- */

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, BLANKS);
}

/* Returns the comma or bracket after the JSON value at `at`, or the end of the text. The parser checks the value. */
static const char *find_end_of_value(const char *at)
{
    for (size_t depth = 0; *at != '\0'; at++) {
        const bool closes = *at == ']' || *at == '}';
        if (depth == 0 && (closes || *at == ','))
            break;
        depth += *at == '[' || *at == '{';
        depth -= closes;
        if (*at != '"')
            continue;

        for (at++; *at != '"'; at += at[0] == '\\' && at[1] != '\0' ? 2 : 1)
            if (*at == '\0')
                return at;
    }
    return at;
}

static void end_array(struct list_cursor *cursor, const char *end)
{
    cursor->at = NULL;
    cursor->is_broken = *end != ']' || *skip_blanks(end + 1) != '\0';
}

struct list_cursor list_cursor_of(const char *text)
{
    struct list_cursor cursor = {.at = skip_blanks(string_without_mark(text))};
    cursor.is_array = *cursor.at == '[';
    if (!cursor.is_array)
        return cursor;

    cursor.at = skip_blanks(cursor.at + 1);
    if (*cursor.at == ']')
        end_array(&cursor, cursor.at);
    return cursor;
}

bool list_next(struct list_cursor *cursor, struct bytes *ret)
{
    if (cursor->at == NULL)
        return false;

    const char *begin = skip_blanks(cursor->at);
    const char *end = cursor->is_array ? find_end_of_value(begin) : begin + strcspn(begin, "\n");
    if (cursor->is_array && *end != ',')
        end_array(cursor, end);
    else
        cursor->at = *end != '\0' ? end + 1 : NULL;

    while (end > begin && strchr(BLANKS, end[-1]) != NULL)
        end--;
    *ret = (struct bytes){begin, (size_t)(end - begin)};
    return cursor->is_array ? !cursor->is_broken : ret->size > 0;
}

/* --- the values of an item --- */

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
static enum status find_given(const struct list_reader *r, const cJSON *item, cJSON *given, struct error *err)
{
    if (!cJSON_IsObject(item)) {
        const char *name = find_sole_param(r->params);
        if (name == NULL)
            return error_set(err, STATUS_INVALID, "must be an object, because the job has several parameters");
        return add_member(given, name, item, err);
    }

    for (const cJSON *member = item->child; member != NULL; member = member->next) {
        const char *name = member->string;
        if (!r->is_literal && !params_declare(r->params, name))
            name = find_respelled(r->params, item, given, name);
        if (name != NULL)
            TRY(add_member(given, name, member, err));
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

/* Fills the empty object `given`, and `values` from that. */
static enum status read_values(const struct list_reader *r, const cJSON *item, cJSON *given, struct buffer *values,
                               struct error *err)
{
    TRY(find_given(r, item, given, err));

    const enum status status = params_read(r->params, given, false, values, err);
    const char *name = strrchr(err->field, '/');
    if (status == STATUS_INVALID && name != NULL && name != err->field) {
        cJSON_DeleteItemFromObject(given, name + 1); /* no message quotes it */
        return error_wrap(err, "parameter \"%s\"", name + 1);
    }
    TRY(status);

    /* A row of nulls or an object with other names would silently run with the defaults, and "" for nobody. */
    if (has_only_empty_values(buffer_bytes(values)) && !r->is_literal)
        return error_set(err, STATUS_INVALID, "has no value for any parameter of the job");
    return STATUS_OK;
}

/* Adds the first texts and numbers of the object to a list of values. `left_out` NULL, or parameters to leave out. */
static void add_naming_fields(const cJSON *object, const struct params *left_out, struct buffer *out)
{
    uint32_t count = 0;
    for (const cJSON *field = object->child; field != NULL && count < FIELDS_NAMED_MAX; field = field->next) {
        bool is_left_out = field->string[0] == '\0';
        for (uint32_t i = 0; left_out != NULL && i < left_out->count; i++)
            is_left_out |= is_same_word(left_out->items[i].name, field->string);

        auto_free char *number = cJSON_IsNumber(field) ? cJSON_PrintUnformatted(field) : NULL;
        const char *text = number != NULL ? number : cJSON_GetStringValue(field);
        if (is_left_out || text == NULL || text[0] == '\0')
            continue;
        values_add(out, field->string, VALUE_TEXT, text);
        count++;
    }
}

/* Names an invalid item by its other parameters. Only if it has none, it uses fields that the job would never see. */
static enum status refuse_item(const struct list_reader *r, const cJSON *item, const cJSON *given, struct error *err)
{
    auto_buffer struct buffer fields = {.limit = RUN_PARAMS_BYTES_MAX};
    const bool is_row = cJSON_IsObject(item) && !r->is_literal;
    if (is_row)
        add_naming_fields(given, NULL, &fields);
    if (is_row && fields.size == 0)
        add_naming_fields(item, r->params, &fields);

    char name[ITEM_NAME_SIZE];
    values_describe(buffer_bytes(&fields), false, name, sizeof name);
    if (name[0] == '\0')
        return error_wrap(err, "item %u of the list", r->count + 1);
    return error_wrap(err, "item %u of the list (%s)", r->count + 1, name);
}

/* --- a list --- */

/* Counts the item. INVALID: an earlier one does the same work. */
static enum status add_work(struct list_reader *r, struct bytes values, struct error *err)
{
    const uint64_t key = values_key(values);
    size_t slot = (key >> 1) % WORK_SLOTS; /* the last bit is always set */
    while (r->works[slot].number != 0 && r->works[slot].key != key)
        slot = (slot + 1) % WORK_SLOTS;

    if (r->works[slot].number != 0)
        return error_set(err, STATUS_INVALID,
                         "item %u of the list has the same values as item %u, so its work would be done twice",
                         r->count + 1, r->works[slot].number);
    r->works[slot] = (struct list_work){key, ++r->count};
    return STATUS_OK;
}

static enum status add_item(struct list_reader *r, const cJSON *item, struct error *err)
{
    if (r->count == r->count_max)
        return error_set(err, STATUS_INVALID, "the list has more than %u items", r->count_max);

    auto_buffer struct buffer values = {.limit = RUN_PARAMS_BYTES_MAX};
    auto_json cJSON *given = cJSON_CreateObject();
    if (given == NULL)
        return error_no_memory(err);
    if (read_values(r, item, given, &values, err) != STATUS_OK)
        return refuse_item(r, item, given, err);

    params_mark_distinct(r->params, &values);
    TRY(add_work(r, buffer_bytes(&values), err));

    if (r->identities != NULL) {
        uint8_t identity[IDENTITY_SIZE];
        TRY(item_identify(item, identity, err));
        buffer_append(r->identities, identity, sizeof identity);
        if (r->identities->failed)
            return error_no_memory(err);
    }

    params_mark_set(r->params, &values);
    sets_add(r->sets, buffer_bytes(&values));
    if (r->sets->failed == STATUS_TOO_LARGE)
        return error_set(err, STATUS_INVALID, "the list is larger than %zu KiB", r->sets->limit / 1024);
    return r->sets->failed ? error_no_memory(err) : STATUS_OK;
}

/* Whether the line is what jq prints for an object or a missing member. A GUID in braces is a text. */
static bool looks_like_json(const char *line)
{
    if (line[0] != '{')
        return strcmp(line, "null") == 0;

    const char next = line[1 + strspn(line + 1, BLANKS)];
    return next == '"' || next == '}' || next == '\0';
}

static enum status refuse_array(struct error *err)
{
    return error_set(err, STATUS_INVALID, "the list begins with \"[\", but is not valid JSON");
}

static enum status add_text(struct list_reader *r, struct bytes text, struct error *err)
{
    auto_free char *copy = strndup(text.data, text.size);
    if (copy == NULL)
        return error_no_memory(err);
    if (!r->cursor.is_array && !looks_like_json(copy))
        return add_item(r, &(cJSON){.type = cJSON_String, .valuestring = copy}, err);

    auto_json cJSON *item = NULL;
    const enum status status = json_parse_request(copy, text.size, &item, err);
    if (status == STATUS_OK)
        return add_item(r, item, err);
    if (status == STATUS_NO_MEMORY)
        return status;
    if (r->cursor.is_array)
        return refuse_array(err);
    return error_set(err, STATUS_INVALID,
                     "item %u of the list begins with \"{\", but is not valid JSON; write each object on one line",
                     r->count + 1);
}

static enum status begin_reading(struct list_reader *r, bool is_possible, struct error *err)
{
    r->works = calloc(WORK_SLOTS, sizeof *r->works);
    if (r->works == NULL)
        return error_no_memory(err);

    if (r->params == NULL)
        return error_set(err, STATUS_INVALID, "needs a parameter for the items to fill, such as params: [customer]");
    if (!is_possible)
        return error_set(err, STATUS_INVALID, "the list is JSON, but no array");
    return STATUS_OK;
}

enum status list_reader_init(struct list_reader *reader, const struct params *params, const struct value *output,
                             struct buffer *sets, struct error *err)
{
    *reader = (struct list_reader){
        .params = params, .sets = sets, .cursor = list_cursor_of(output->text), .count_max = ITEMS_MAX};
    return begin_reading(reader, output->kind == VALUE_TEXT || reader->cursor.is_array, err);
}

enum status list_reader_read(struct list_reader *reader, uint32_t count, struct error *err)
{
    struct bytes text;
    for (uint32_t i = 0; i < count && list_next(&reader->cursor, &text); i++)
        TRY(add_text(reader, text, err));

    if (reader->cursor.is_broken)
        return refuse_array(err);
    return reader->cursor.at != NULL ? STATUS_BUSY : STATUS_OK;
}

void list_reader_deinit(struct list_reader *reader)
{
    free(reader->works);
    reader->works = NULL;
}

bool list_is_array(const struct value *output)
{
    return list_cursor_of(output->text).is_array;
}

enum status list_read_output(const struct params *params, const struct value *output, struct buffer *sets,
                             struct error *err)
{
    __attribute__((cleanup(list_reader_deinit))) struct list_reader reader = {.works = NULL};
    TRY(list_reader_init(&reader, params, output, sets, err));
    return list_reader_read(&reader, UINT32_MAX, err);
}

enum status list_read_literal(const struct params *params, const cJSON *list, struct buffer *sets, struct error *err)
{
    __attribute__((cleanup(list_reader_deinit))) struct list_reader reader = {
        .params = params, .sets = sets, .is_literal = true, .count_max = JOB_SETS_MAX};
    TRY(begin_reading(&reader, cJSON_IsArray(list), err));
    for (const cJSON *item = list->child; item != NULL; item = item->next)
        TRY(add_item(&reader, item, err));
    return STATUS_OK;
}

/* --- gathered arrays --- */

/* Returns the place after `word` and the value that follows it. NULL: the text does not begin with the word. */
static const char *skip_member(const char *at, const char *word)
{
    return at != NULL && strncmp(at, word, strlen(word)) == 0 ? find_end_of_value(at + strlen(word)) : NULL;
}

/* Finds the member "value" of the next item that has not succeeded. False: there is none. */
static bool next_failure(struct list_cursor *cursor, const char **ret_value, const char **ret_end)
{
    static const char success[] = ",\"status\":\"success\"";
    for (struct bytes item; cursor->is_array && list_next(cursor, &item);) {
        const char *status = skip_member(item.data, "{\"params\":");
        *ret_value = skip_member(status, ",\"status\":");
        *ret_end = skip_member(*ret_value, ",\"value\":");
        if (*ret_end != NULL && strncmp(status, success, strlen(success)) != 0)
            return true;
    }
    return false;
}

bool list_has_failures(const char *array)
{
    struct list_cursor cursor = list_cursor_of(array);
    const char *value, *end;
    return next_failure(&cursor, &value, &end);
}

void list_hide_failures(const char *array, struct buffer *out)
{
    const char *copied = array;
    struct list_cursor cursor = list_cursor_of(array);
    for (const char *value, *end; next_failure(&cursor, &value, &end); copied = end) {
        buffer_append(out, copied, (size_t)(value - copied));
        buffer_append_string(out, ",\"value\":null");
    }
    buffer_append_string(out, copied);
}
