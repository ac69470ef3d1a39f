/* Converts a checked config to the parameters of a plugin: text in the order of the schema, with converted units and
 * resolved secrets. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/options/schema_internal.h"
#include "lib/options/abi_status.h"

enum { USUAL_SIZE = 1000 };

/* Holds offsets into the text instead of pointers, because the text moves when it grows. */
struct draft {
    size_t name, key, value, value_size;
    int32_t type;
    bool has_key, holds_secret;
};

struct builder {
    const struct plugin_schema *schema;
    const cJSON *config;
    const struct plugin_secret_resolver *resolver;
    struct buffer text;     /* names, keys and values, each with its NUL */
    struct buffer drafts;   /* elements are struct draft */
    struct buffer spans;    /* elements are struct chronos_span */
    bool is_content_secret; /* the caller has put secrets into content that is JSON */
    struct error *err;
};

static uint32_t secret_count(const struct builder *b)
{
    return b->resolver && b->resolver->secret_count ? *b->resolver->secret_count : 0;
}

static size_t add_text(struct builder *b, const char *text)
{
    size_t at = b->text.size;
    buffer_append(&b->text, text, strlen(text) + 1);
    return at;
}

/* -- values -------------------------------------------------------------------------------------------------------- */

enum status schema_resolve(const struct plugin_secret_resolver *resolver, const struct secret_piece *piece,
                           struct buffer *out, struct error *err)
{
    char name[PLUGIN_REFERENCE_MAX + 1];
    memcpy(name, piece->text, piece->size);
    name[piece->size] = '\0';
    size_t before = out->size;
    enum status status = resolver->resolve(resolver->arg, piece->reference, name, out, err);
    if (status != STATUS_OK)
        return status;
    const char *secret = out->data ? out->data + before : "";
    if (memchr(secret, '\0', out->size - before))
        return error_set(err, STATUS_INVALID, "the secret holds a NUL byte");
    if (!utf8_valid(secret, out->size - before, NULL))
        return error_set(err, STATUS_INVALID, "the secret is not UTF-8 text");
    return STATUS_OK;
}

static enum status write_with_secrets(struct builder *b, const struct value_text *text)
{
    const size_t begin = b->text.size;
    const char *at = text->item->valuestring;
    for (struct secret_piece piece = secret_next(&at); piece.kind != SECRET_END; piece = secret_next(&at)) {
        enum status status = STATUS_OK;
        if (piece.kind == SECRET_LITERAL)
            buffer_append(&b->text, piece.text, piece.size);
        else
            status = value_text_add_secret(text, &piece, begin, false, &b->text, b->err);
        if (status != STATUS_OK)
            return status;
    }
    return STATUS_OK;
}

static enum status write_string(struct builder *b, const struct schema_option *option, const cJSON *item)
{
    size_t begin = b->text.size;
    if (!b->resolver) {
        buffer_append_string(&b->text, item->valuestring);
        return STATUS_OK;
    }
    const struct value_text text = {.schema = b->schema,
                                    .config = b->config,
                                    .option = option,
                                    .item = item,
                                    .resolver = b->resolver,
                                    .param = (uint32_t)(b->drafts.size / sizeof(struct draft)),
                                    .spans = &b->spans};
    enum status status = b->resolver->find_value != NULL && item != option->default_value
                             ? value_text_write(&text, &b->text, b->err)
                             : write_with_secrets(b, &text);
    if (status != STATUS_OK)
        return status;
    char message[128];
    if (!schema_string_fits(option, b->text.size - begin, message, sizeof message))
        return error_set(b->err, STATUS_INVALID, "%s", message);
    return STATUS_OK;
}

/* The config was checked, so types and forms are right. */
static enum status write_value(struct builder *b, const struct schema_option *option, const cJSON *value)
{
    int64_t number = 0;
    enum status status = STATUS_OK;
    switch (option->type) {
    case CHRONOS_OPTION_STRING:
        return write_string(b, option, value);
    case CHRONOS_OPTION_ENUM:
        buffer_append_string(&b->text, value->valuestring);
        break;
    case CHRONOS_OPTION_BOOL:
        buffer_append_string(&b->text, cJSON_IsTrue(value) ? "true" : "false");
        break;
    case CHRONOS_OPTION_INT:
        buffer_append_int(&b->text, (int64_t)value->valuedouble);
        break;
    case CHRONOS_OPTION_DURATION:
        status = duration_parse(value->valuestring, strlen(value->valuestring), &number, b->err);
        buffer_append_int(&b->text, number);
        break;
    case CHRONOS_OPTION_SIZE:
        if (cJSON_IsNumber(value))
            number = (int64_t)value->valuedouble;
        else
            status = size_parse(value->valuestring, strlen(value->valuestring), &number, b->err);
        buffer_append_int(&b->text, number);
        break;
    default: /* NUMBER, JSON */
        json_print(&b->text, value);
        break;
    }
    return status;
}

/* -- parameters ---------------------------------------------------------------------------------------------------- */

static enum status add_param(struct builder *b, const struct schema_option *option, size_t name, const char *key,
                             const cJSON *value)
{
    struct draft draft = {.name = name, .type = option->type, .has_key = key != NULL};
    if (key)
        draft.key = add_text(b, key);
    draft.value = b->text.size;
    const uint32_t secrets_before = secret_count(b);
    enum status status = write_value(b, option, value);
    if (status != STATUS_OK)
        return status;
    draft.holds_secret = secret_count(b) > secrets_before || (option->flags & CHRONOS_OPTION_SECRET) ||
                         (b->is_content_secret && (option->flags & CHRONOS_OPTION_CONTENT));
    draft.value_size = b->text.size - draft.value;
    buffer_append_char(&b->text, '\0');
    buffer_append(&b->drafts, &draft, sizeof draft);
    if (b->text.failed == STATUS_TOO_LARGE)
        return error_set(b->err, STATUS_TOO_LARGE, "the parameters are larger than %zu bytes", b->text.limit);
    if (b->text.failed || b->drafts.failed)
        return error_no_memory(b->err);
    return STATUS_OK;
}

/* Names the place of an error. `element` NULL: the option as a whole. */
static void name_place(struct error *err, const struct schema_option *option, const cJSON *element, int index)
{
    struct schema_pointer at = schema_pointer_of(option->name);
    if (element && (option->flags & CHRONOS_OPTION_MAP))
        (void)schema_pointer_push(&at, element->string, strlen(element->string));
    else if (element)
        (void)schema_pointer_push_index(&at, index);
    size_t kept = utf8_cut(at.text, at.size, sizeof err->field - 1);
    memcpy(err->field, at.text, kept);
    err->field[kept] = '\0';
}

static enum status add_option(struct builder *b, const struct schema_option *option, const cJSON *value)
{
    size_t name = add_text(b, option->name);
    if (!schema_is_many(option)) {
        enum status status = add_param(b, option, name, NULL, value);
        if (status != STATUS_OK)
            name_place(b->err, option, NULL, 0);
        return status;
    }
    const bool map = option->flags & CHRONOS_OPTION_MAP;
    int index = 0;
    const cJSON *element;
    cJSON_ArrayForEach(element, value) {
        enum status status = add_param(b, option, name, map ? element->string : NULL, element);
        if (status != STATUS_OK) {
            name_place(b->err, option, element, index);
            return status;
        }
        index++;
    }
    return STATUS_OK;
}

static enum status add_all(struct builder *b, const struct plugin_schema *schema, enum plugin_scope scope,
                           const cJSON *config)
{
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        if (!schema_in_scope(option, scope))
            continue;
        const cJSON *value = schema_lookup(config, option->name);
        if (!value)
            value = option->default_value;
        enum status status = value ? add_option(b, option, value) : STATUS_OK;
        if (status != STATUS_OK)
            return error_wrap(b->err, "%s", option->name);
    }
    return STATUS_OK;
}

/* Appends one byte for each parameter to the text. False: none holds a secret, or nobody asks. */
static bool add_secret_marks(struct builder *b, size_t count)
{
    bool has_any = false;
    for (size_t i = 0; b->resolver && b->resolver->secret_count && i < count; i++) {
        const char mark = b->drafts.data[i * sizeof(struct draft) + offsetof(struct draft, holds_secret)];
        buffer_append_char(&b->text, mark);
        has_any |= mark != 0;
    }
    return has_any;
}

/* Replaces offsets by pointers when the text is complete. */
static enum status finish(struct builder *b, struct plugin_params *ret)
{
    size_t count = b->drafts.size / sizeof(struct draft);
    const size_t marks_at = b->text.size;
    const bool has_secrets = add_secret_marks(b, count);
    if (b->text.failed)
        return error_set(b->err, b->text.failed, "the parameters are too large");
    struct chronos_param *items = count ? calloc(count, sizeof *items) : NULL;
    if (count && !items)
        return error_no_memory(b->err);
    char *memory = count ? buffer_steal(&b->text, NULL) : NULL;
    for (size_t i = 0; i < count; i++) {
        struct draft draft;
        memcpy(&draft, b->drafts.data + i * sizeof draft, sizeof draft);
        items[i] = (struct chronos_param){.name = memory + draft.name,
                                          .key = draft.has_key ? memory + draft.key : NULL,
                                          .type = draft.type,
                                          .value = {.data = memory + draft.value, .size = draft.value_size}};
    }
    *ret = (struct plugin_params){.items = items, .count = (uint32_t)count, .memory = memory};
    ret->holds_secret = has_secrets ? (const uint8_t *)memory + marks_at : NULL;
    ret->inserted_count = (uint32_t)(b->spans.size / sizeof(struct chronos_span));
    ret->inserted = ret->inserted_count > 0 ? (void *)buffer_steal(&b->spans, NULL) : NULL;
    return STATUS_OK;
}

struct first_problem {
    struct error *err;
    size_t count;
};

static void keep_first(void *arg, const char *field, const char *message)
{
    struct first_problem *first = arg;
    if (first->count++ == 0)
        (void)error_set_field(first->err, STATUS_INVALID, field, "%s%s%s", field, field[0] ? ": " : "", message);
}

enum status plugin_schema_params(const struct plugin_schema *schema, enum plugin_scope scope, const cJSON *config,
                                 const struct plugin_secret_resolver *resolver, struct plugin_params *ret,
                                 struct error *err)
{
    struct first_problem first = {.err = err};
    if (plugin_schema_check(schema, scope, config, keep_first, &first) > 0)
        return STATUS_INVALID;
    return plugin_schema_params_checked(schema, scope, config, resolver, ret, err);
}

enum status plugin_schema_params_checked(const struct plugin_schema *schema, enum plugin_scope scope,
                                         const cJSON *config, const struct plugin_secret_resolver *resolver,
                                         struct plugin_params *ret, struct error *err)
{
    struct builder b = {.schema = schema, .config = config, .resolver = resolver, .err = err};
    b.is_content_secret = secret_count(&b) > 0;
    buffer_init(&b.spans, PLUGIN_PARAMS_BYTES_MAX);
    const bool has_values = b.resolver != NULL && b.resolver->find_value != NULL;
    buffer_init(&b.text, has_values ? PLUGIN_FILLED_BYTES_MAX : PLUGIN_PARAMS_BYTES_MAX);
    buffer_init(&b.drafts, PLUGIN_PARAMS_BYTES_MAX);
    buffer_expect(&b.text, USUAL_SIZE);
    buffer_expect(&b.drafts, USUAL_SIZE);
    enum status status = add_all(&b, schema, scope, config);
    if (status == STATUS_OK)
        status = finish(&b, ret);
    if (b.text.data != NULL)
        explicit_bzero(b.text.data, b.text.size);
    buffer_deinit(&b.text);
    buffer_deinit(&b.drafts);
    buffer_deinit(&b.spans);
    return status;
}

void plugin_params_deinit(struct plugin_params *params)
{
    if (params->memory != NULL && params->count > 0) {
        const struct chronos_bytes *last = &params->items[params->count - 1].value;
        explicit_bzero(params->memory, (size_t)((const char *)last->data + last->size - (char *)params->memory));
    }
    free(params->items);
    free(params->memory);
    free(params->inserted);
    *params = (struct plugin_params){0};
}
