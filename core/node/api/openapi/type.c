#include "node/api/openapi/type.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/options/json_schema.h"
#include "model/fields.h"

enum { HELP_SIZE = 1024 };

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static void write_range(struct json_writer *w, const struct type_range *range, const char *least, const char *most)
{
    if (range->has_least)
        json_member_int(w, least, range->least);
    if (range->has_most)
        json_member_int(w, most, range->most);
}

/* --- one type --- */

static void write_part(struct openapi *o, struct bytes part, const char *field, bool is_nullable);

static void write_kind(struct json_writer *w, const char *kind, bool is_nullable)
{
    json_key(w, "type");
    if (!is_nullable) {
        json_string(w, kind);
        return;
    }
    json_array_begin(w);
    json_string(w, kind);
    json_string(w, "null");
    json_array_end(w);
}

static void begin_words(struct json_writer *w, bool is_nullable)
{
    write_kind(w, "string", is_nullable);
    json_key(w, "enum");
    json_array_begin(w);
}

static void end_words(struct json_writer *w, bool is_nullable)
{
    if (is_nullable)
        json_null(w);
    json_array_end(w);
}

/* Words with "|" between them. */
static void write_words(struct json_writer *w, struct bytes text, bool is_nullable)
{
    begin_words(w, is_nullable);
    for (;;) {
        const char *bar = memchr(text.data, '|', text.size);
        size_t size = bar != NULL ? (size_t)(bar - (const char *)text.data) : text.size;
        json_string_bytes(w, text.data, size);
        if (bar == NULL)
            break;
        text = (struct bytes){bar + 1, text.size - size - 1};
    }
    end_words(w, is_nullable);
}

/* An id, or one of some words. A reference to it could be null only with anyOf, which generators make a union. */
static bool is_named_text(const struct openapi *o, struct bytes name)
{
    const struct tree *type = openapi_find(o, "types", name);
    uint32_t cursor = 0;
    return openapi_word(name, &cursor) != NULL ||
           (type != NULL && type->text != NULL && strncmp(type->text, "text matching ", strlen("text matching ")) == 0);
}

/* Generated clients refuse other words than those of `enum`. x-extensible-enum is a usual extension for the rest. */
static void write_words_of_type(struct json_writer *w, struct bytes type, bool grows, bool is_nullable)
{
    uint32_t cursor = 0;
    write_kind(w, "string", is_nullable);
    json_key(w, grows ? "x-extensible-enum" : "enum");
    json_array_begin(w);
    for (const char *word; (word = openapi_word(type, &cursor)) != NULL;)
        json_string(w, word);
    end_words(w, is_nullable);
}

static void write_nullable_text(struct json_writer *w, struct bytes name)
{
    const char *type;
    bool grows = false;
    uint32_t index = 0;
    do
        type = openapi_word_type(index++, &grows);
    while (type != NULL && (strlen(type) != name.size || memcmp(type, name.data, name.size) != 0));
    if (type == NULL || grows)
        write_kind(w, "string", true);
    else
        write_words_of_type(w, name, false, true);
}

/* The parts of one type; `null` makes the others nullable. */
static void write_parts(struct openapi *o, struct bytes text, const char *field, bool is_nullable)
{
    struct json_writer *w = &o->w;
    struct bytes left = text, part, only = {"", 0};
    uint32_t count = 0;
    while (type_take_part(&left, &part)) {
        if (part.size == 4 && memcmp(part.data, "null", 4) == 0) {
            is_nullable = true;
            continue;
        }
        only = part;
        count++;
    }
    bool is_named = only.size > 0 && *(const char *)only.data >= 'A' && *(const char *)only.data <= 'Z' &&
                    memchr(only.data, '|', only.size) == NULL;
    if (count == 1 && is_named && is_nullable && is_named_text(o, only)) {
        write_nullable_text(w, only);
        json_key(w, "x-type");
        json_string_bytes(w, only.data, only.size);
        return;
    }
    if (count == 1 && !(is_named && is_nullable)) {
        write_part(o, only, field, is_nullable);
        return;
    }
    json_key(w, "anyOf");
    json_array_begin(w);
    for (left = text; type_take_part(&left, &part);) {
        if (part.size == 4 && memcmp(part.data, "null", 4) == 0)
            continue;
        json_object_begin(w);
        write_part(o, part, field, false);
        json_object_end(w);
    }
    if (is_nullable) {
        json_object_begin(w);
        json_member_string(w, "type", "null");
        json_object_end(w);
    }
    json_array_end(w);
}

static void write_list(struct openapi *o, struct bytes rest, const char *field, bool is_map, bool is_nullable)
{
    struct json_writer *w = &o->w;
    struct type_range range = type_take_range(o, &rest);
    if (!type_take(&rest, "of"))
        openapi_wrong(o, "the type of %s lacks \"of\"", field);
    write_kind(w, is_map ? "object" : "array", is_nullable);
    write_range(w, &range, is_map ? "minProperties" : "minItems", is_map ? "maxProperties" : "maxItems");
    json_key(w, is_map ? "additionalProperties" : "items");
    json_object_begin(w);
    write_part(o, rest, field, false);
    json_object_end(w);
}

static void write_duration(struct json_writer *w, enum job_value value, bool is_nullable)
{
    const char *pattern = "^(0|" OPTIONS_DURATION_PATTERN ")$";
    if (value == JOB_VALUE_DURATION_OR_UNLIMITED)
        pattern = "^(unlimited|" OPTIONS_DURATION_PATTERN ")$";
    else if (value == JOB_VALUE_DURATION_OR_NEVER)
        pattern = "^(never|0|" OPTIONS_DURATION_PATTERN ")$";

    write_kind(w, "string", is_nullable);
    json_member_int(w, "minLength", 1);
    json_member_string(w, "pattern", pattern);
}

static void write_text(struct openapi *o, struct bytes rest, bool is_nullable)
{
    struct type_range range = type_take_range(o, &rest);
    write_kind(&o->w, "string", is_nullable);
    write_range(&o->w, &range, "minLength", "maxLength");
    if (type_take(&rest, "matching")) {
        json_key(&o->w, "pattern");
        json_string_bytes(&o->w, rest.data, rest.size);
    }
}

static void write_number(struct openapi *o, const char *kind, struct bytes rest, bool is_nullable)
{
    struct type_range range = type_take_range(o, &rest);
    write_kind(&o->w, kind, is_nullable);
    write_range(&o->w, &range, "minimum", "maximum");
}

static void write_reference(struct openapi *o, struct bytes name)
{
    char target[OPENAPI_NAME_SIZE + 32];
    uint32_t cursor = 0;
    (void)snprintf(target, sizeof target, "#/components/schemas/%.*s", (int)name.size, (const char *)name.data);
    if (openapi_word(name, &cursor) == NULL && openapi_find(o, "types", name) == NULL)
        openapi_wrong(o, "there is no type \"%s\"", target + sizeof "#/components/schemas");
    json_member_string(&o->w, "$ref", target);
}

static void write_job_field(struct openapi *o, const struct job_field *field, bool is_nullable, bool is_answer);

/* Members of a schema object. */
static void write_part(struct openapi *o, struct bytes part, const char *field, bool is_nullable)
{
    struct json_writer *w = &o->w;
    struct bytes rest = part;
    if (type_take(&rest, "list") || type_take(&rest, "map"))
        write_list(o, rest, field, *(const char *)part.data == 'm', is_nullable);
    else if (type_take(&rest, "text"))
        write_text(o, rest, is_nullable);
    else if (type_take(&rest, "integer"))
        write_number(o, "integer", rest, is_nullable);
    else if (type_take(&rest, "number"))
        write_number(o, "number", rest, is_nullable);
    else if (type_take(&rest, "boolean"))
        write_kind(w, "boolean", is_nullable);
    else if (type_take(&rest, "time")) {
        write_kind(w, "string", is_nullable);
        json_member_string(w, "format", "date-time");
    } else if (type_take(&rest, "duration"))
        write_duration(w, JOB_VALUE_DURATION, is_nullable);
    else if (type_take(&rest, "only"))
        write_words(w, rest, is_nullable);
    else if (type_take(&rest, "job") && type_take(&rest, "field"))
        write_job_field(o, job_field_find("", field), is_nullable, false);
    else if (memchr(part.data, '|', part.size) != NULL)
        write_words(w, part, is_nullable);
    else if (!type_take(&rest, "any"))
        write_reference(o, part);
}

static void write_about(struct json_writer *w, const char *about)
{
    if (about[0] != '\0')
        json_member_string(w, "description", about);
}

void openapi_schema(struct openapi *o, const char *text, const char *field)
{
    const char *about;
    struct bytes type = type_split(text, &about);
    json_object_begin(&o->w);
    write_parts(o, type, field, false);
    write_about(&o->w, about);
    json_object_end(&o->w);
}

/* --- fields of jobs --- */

static void write_job_field(struct openapi *o, const struct job_field *field, bool is_nullable, bool is_answer)
{
    struct json_writer *w = &o->w;
    const struct type_range range = {true, true, field->least, field->most};
    const struct tree *own = is_answer ? openapi_find(o, "job_answers", bytes_of(field->name)) : NULL;
    char list[128];
    switch (field->value) {
    case JOB_VALUE_CHOICE:
        begin_words(w, is_nullable);
        for (const char *const *word = field->words; *word != NULL; word++)
            json_string(w, *word);
        end_words(w, is_nullable);
        break;
    case JOB_VALUE_NUMBER:
        write_kind(w, "integer", is_nullable);
        write_range(w, &range, "minimum", "maximum");
        break;
    case JOB_VALUE_DECIMAL:
        write_kind(w, "number", is_nullable);
        json_key(w, "minimum");
        json_thousandths(w, (uint32_t)field->least);
        json_key(w, "maximum");
        json_thousandths(w, (uint32_t)field->most);
        break;
    case JOB_VALUE_DURATION:
    case JOB_VALUE_DURATION_OR_UNLIMITED:
    case JOB_VALUE_DURATION_OR_NEVER:
        write_duration(w, field->value, is_nullable);
        break;
    case JOB_VALUE_TIME:
        write_parts(o, bytes_of("time"), field->name, is_nullable);
        break;
    case JOB_VALUE_BOOLEAN:
        write_parts(o, bytes_of("boolean"), field->name, is_nullable);
        break;
    case JOB_VALUE_SHARE:
        (void)snprintf(list, sizeof list, "integer 1..%d or text matching ^(100|[1-9][0-9]?)%%$", (int)field->most);
        write_parts(o, bytes_of(list), field->name, is_nullable);
        break;
    case JOB_VALUE_TEXTS:
        (void)snprintf(list, sizeof list, "text 1..%u or list 0..%d of text 1..%u", field->text_max, (int)field->most,
                       field->text_max);
        write_parts(o, bytes_of(list), field->name, is_nullable);
        break;
    case JOB_VALUE_MAP:
        (void)snprintf(list, sizeof list, "map 0..%d of any", (int)field->most);
        write_parts(o, bytes_of(list), field->name, is_nullable);
        break;
    case JOB_VALUE_NAMES:
        (void)snprintf(list, sizeof list, "list 0..%d of text", (int)field->most);
        write_parts(o, bytes_of(list), field->name, is_nullable);
        break;
    default:
        own = own != NULL ? own : openapi_find(o, "job_fields", bytes_of(field->name));
        if (own == NULL || own->text == NULL)
            openapi_wrong(o, "%s has no type for %s", is_answer ? "job_answers" : "job_fields", field->name);
        else
            write_parts(o, bytes_of(own->text), field->name, is_nullable);
    }
}

/* Adds what JSON Schema cannot say: the limits of a duration. The default stands in the text, too: with the keyword
 * `default`, openapi-typescript makes the field required. */
static void write_help(struct json_writer *w, const struct job_field *field, bool is_request)
{
    char text[HELP_SIZE], least[DURATION_TEXT_SIZE], most[DURATION_TEXT_SIZE];
    int size = snprintf(text, sizeof text, "%s", field->help); /* all texts together fit */
    if (is_request && job_value_is_duration(field->value)) {
        duration_format(field->least, least);
        duration_format(field->most, most);
        size += snprintf(text + size, sizeof text - (size_t)size, " `%s` to `%s`.", least, most);
    }
    if (is_request && field->standard != NULL)
        (void)snprintf(text + size, sizeof text - (size_t)size, " Default: `%s`.", field->standard);
    write_about(w, text);
}

/* `table`: "answer", "request" or "patch" for a job, or the parent of the fields. */
static void write_job_fields(struct openapi *o, const char *table)
{
    struct json_writer *w = &o->w;
    const char *parent = table[0] == '/' ? table : "";
    bool is_answer = strcmp(table, "answer") == 0, is_patch = strcmp(table, "patch") == 0;
    for (uint32_t i = 0; i < job_field_count; i++) {
        const struct job_field *field = &job_fields[i];
        if (!job_field_is_in(field, parent) || (field->value == JOB_VALUE_ANSWER && !is_answer))
            continue;
        json_key(w, field->name);
        json_object_begin(w);
        write_job_field(o, field, is_patch, is_answer);
        if (!is_patch)
            write_help(w, field, !is_answer);
        json_object_end(w);
    }
}

/* The answer to a dry run lacks the members that the node adds, such as `id`. */
static void require_answer_fields(struct json_writer *w)
{
    static const char *const names[] = {"name", "description", "schedule", "enabled", "timeout", "concurrency", "tags"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        json_string(w, names[i]);
}

static void require_job_fields(struct openapi *o)
{
    for (uint32_t i = 0; i < job_field_count; i++) {
        const struct tree *own = openapi_find(o, "job_fields", bytes_of(job_fields[i].name));
        if (job_fields[i].value == JOB_VALUE_OWN && job_fields[i].parent == NULL && own != NULL &&
            strchr(own->key, '?') == NULL)
            json_string(&o->w, job_fields[i].name);
    }
}

/* --- objects --- */

/* The other members of a type are its fields. */
static bool is_field(const struct tree *member)
{
    return strcmp(member->key, "like") != 0 && strcmp(member->key, "table") != 0 && strcmp(member->key, "...") != 0;
}

static const struct tree *model_of(const struct openapi *o, const struct tree *type)
{
    const struct tree *like = tree_member(type, "like");
    return like != NULL && like->text != NULL ? openapi_find(o, "types", bytes_of(like->text)) : NULL;
}

static void write_fields(struct openapi *o, const struct tree *type)
{
    const struct tree *table = tree_member(type, "table"), *model = model_of(o, type);
    char name[OPENAPI_NAME_SIZE], mark;
    if (model != NULL)
        write_fields(o, model);
    if (table != NULL)
        write_job_fields(o, table->text);
    for (const struct tree *member = type->first; member != NULL; member = member->next) {
        if (!is_field(member))
            continue;
        type_name(member->key, name, &mark);
        json_key(&o->w, name);
        openapi_schema(o, type_text(o, member), name);
    }
}

static void write_required(struct openapi *o, const struct tree *type)
{
    const struct tree *table = tree_member(type, "table"), *model = model_of(o, type);
    char name[OPENAPI_NAME_SIZE], mark;
    if (model != NULL)
        write_required(o, model);
    if (table != NULL && strcmp(table->text, "request") == 0)
        require_job_fields(o);
    else if (table != NULL && strcmp(table->text, "answer") == 0)
        require_answer_fields(&o->w);
    for (const struct tree *member = type->first; member != NULL; member = member->next) {
        type_name(member->key, name, &mark);
        if (is_field(member) && mark == '\0')
            json_string(&o->w, name);
    }
}

/* Requests with unknown fields are refused; answers can get new ones. */
static bool is_body(const struct openapi *o, const char *type)
{
    const struct tree *routes = tree_find(o->source, "routes");
    for (const struct tree *route = routes != NULL ? routes->first : NULL; route != NULL; route = route->next) {
        const struct tree *body = tree_member(route, "body");
        if (body == NULL)
            body = tree_member(route, "body?");
        if (body != NULL && strcmp(type_text(o, body), type) == 0)
            return true;
    }
    return false;
}

/* Generators of clients take `allOf` for inheritance, but ignore what is below `then`. */
static void write_rules(struct openapi *o, const struct tree *type, bool has_executor)
{
    struct json_writer *w = &o->w;
    const struct tree *rules = openapi_find(o, "rules", bytes_of(type->key));
    if (rules == NULL && !has_executor)
        return;
    json_key(w, "if");
    json_object_begin(w);
    json_member_string(w, "type", "object");
    json_object_end(w);
    json_key(w, "then");
    json_object_begin(w);
    json_key(w, "allOf");
    json_array_begin(w);
    if (has_executor)
        openapi_executor_rules(o, tree_member(type, "table") != NULL);
    for (const struct tree *rule = rules != NULL ? rules->first : NULL; rule != NULL; rule = rule->next)
        openapi_tree(w, rule);
    json_array_end(w);
    json_object_end(w);
}

static void write_object(struct openapi *o, const struct tree *type)
{
    struct json_writer *w = &o->w;
    const struct tree *more = tree_member(type, "...");
    const char *others = more != NULL ? type_text(o, more) : is_body(o, type->key) ? "none" : NULL;
    const bool has_executor = others != NULL && strcmp(others, "executor") == 0;
    json_object_begin(w);
    json_member_string(w, "type", "object");
    json_key(w, "properties");
    json_object_begin(w);
    write_fields(o, type);
    if (has_executor)
        openapi_shorthands(o);
    json_object_end(w);
    json_key(w, "required");
    json_array_begin(w);
    write_required(o, type);
    json_array_end(w);
    if (has_executor)
        openapi_other_members(o, tree_member(type, "table") != NULL);
    if (others != NULL)
        json_member_bool(w, "additionalProperties", strcmp(others, "any") == 0);
    write_rules(o, type, has_executor);
    json_key(w, "examples");
    json_array_begin(w);
    openapi_example(o, bytes_of(type->key), type->key);
    json_array_end(w);
    json_object_end(w);
}

void openapi_types(struct openapi *o)
{
    const struct tree *types = tree_find(o->source, "types");
    const char *type;
    bool grows;
    json_object_begin(&o->w);
    for (uint32_t i = 0; (type = openapi_word_type(i, &grows)) != NULL; i++) {
        json_key(&o->w, type);
        json_object_begin(&o->w);
        write_words_of_type(&o->w, bytes_of(type), grows, false);
        json_object_end(&o->w);
    }
    for (const struct tree *at = types != NULL ? types->first : NULL; at != NULL; at = at->next) {
        json_key(&o->w, at->key);
        if (at->kind == TREE_MAPPING)
            write_object(o, at);
        else
            openapi_schema(o, type_text(o, at), at->key);
    }
    openapi_configs(o);
    json_object_end(&o->w);
}
