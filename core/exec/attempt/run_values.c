#include "exec/attempt/run_values.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include <openssl/evp.h>

#include "exec/attempt/expectation.h"
#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "state/rounds/values.h"
#include "state/sets/items.h"
#include "state/values/list.h"

static_assert(CHRONOS_OUTPUTS_MAX == RUN_OUTPUTS_BYTES_MAX, "plugins know the limit");
static_assert(CHRONOS_LIST_MAX == RUN_LISTS_BYTES_MAX, "plugins know the limit");

/* --- encoding --- */

static bool is_optional(const struct value *declared)
{
    return declared->text[0] == '?';
}

/* Agents of 0.3.0 would take "?" for a part of the pointer. Returns whether an output is optional. */
static bool put_as_required(struct bytes declared, struct buffer *out)
{
    uint32_t marks = 0;
    for (struct value value = {.name = NULL}; values_next(declared, &value);)
        marks += is_optional(&value);
    put_u32(out, (uint32_t)declared.size - marks); /* a blob */
    for (struct value value = {.name = NULL}; values_next(declared, &value);) {
        const char *source = value.text + is_optional(&value);
        buffer_append(out, value.name, (size_t)(value.text - value.name));
        buffer_append(out, source, strlen(source) + 1);
    }
    return marks > 0;
}

static void put_words(struct buffer *out, const char *words)
{
    put_blob(out, words, words != NULL ? strlen(words) + 1 : 0);
}

void run_values_encode(const struct run_values *values, struct buffer *out)
{
    put_blob(out, values->params.data, values->params.size);
    if (out->failed == STATUS_OK) { /* agents of 0.3.0 refuse the marks */
        const struct bytes copy = {out->data + out->size - values->params.size, values->params.size};
        for (struct value value = {.name = NULL}; values_next(copy, &value);)
            values_set_distinct(out, &value, false);
    }
    put_blob(out, values->used.data, values->used.size);
    const bool has_words = values->accepted_warnings != NULL || values->lists != NULL || values->apart_size > 0;
    const bool has_guards = values->is_guarded || values->observes_guards;
    const bool has_more = put_as_required(values->declared, out) || has_guards || has_words;
    put_blob(out, values->skip_exit_codes.data, values->skip_exit_codes.size);
    put_u8(out, values->are_references_live);
    if (values->params_digest != 0 || values->expect.size > 0 || has_more)
        put_u64(out, values->params_digest);
    if (values->expect.size > 0 || has_more)
        put_blob(out, values->expect.data, values->expect.size);
    if (has_more)
        put_blob(out, values->declared.data, values->declared.size);
    if (has_guards || has_words)
        put_u8(out, values->is_guarded);
    if (values->observes_guards || has_words)
        put_u8(out, values->observes_guards);
    if (has_words) {
        put_words(out, values->accepted_warnings);
        put_words(out, values->lists);
        put_u8(out, values->takes_long_lists);
        put_u8(out, values->repeats_lists);
    }
    if (values->apart_size > 0)
        put_u32(out, values->apart_size);
}

static const char *take_words(struct reader *r)
{
    const struct bytes blob = reader_done(r) ? (struct bytes){NULL, 0} : take_blob(r);
    const char *words = blob.data;
    return blob.size > 0 && words[blob.size - 1] == '\0' ? words : NULL;
}

static bool decode(struct bytes encoded, struct run_values *ret)
{
    *ret = (struct run_values){.are_references_live = false};
    if (encoded.size == 0)
        return true;
    struct reader r = reader_of(encoded.data, encoded.size);
    ret->params = take_blob(&r);
    ret->used = take_blob(&r);
    ret->declared = take_blob(&r);
    ret->skip_exit_codes = take_blob(&r);
    ret->are_references_live = take_u8(&r) != 0;
    ret->params_digest = reader_done(&r) ? 0 : take_u64(&r);
    if (!reader_done(&r))
        ret->expect = take_blob(&r);
    if (!reader_done(&r))
        ret->declared = take_blob(&r);
    ret->is_guarded = !reader_done(&r) && take_u8(&r) != 0;
    ret->observes_guards = !reader_done(&r) && take_u8(&r) != 0;
    ret->accepted_warnings = take_words(&r);
    ret->lists = take_words(&r);
    ret->takes_long_lists = !reader_done(&r) && take_u8(&r) != 0;
    ret->repeats_lists = !reader_done(&r) && take_u8(&r) != 0;
    ret->apart_size = reader_done(&r) ? 0 : take_u32(&r);
    return !r.failed;
}

bool run_values_are_valid(struct bytes encoded)
{
    struct run_values v;
    return encoded.size <= RUN_VALUES_MAX && decode(encoded, &v) && values_are_valid(v.params) &&
           values_are_valid(v.used) && values_are_valid(v.declared) && expectation_is_valid(v.expect);
}

struct run_values run_values_of(struct bytes encoded)
{
    struct run_values values;
    (void)decode(encoded, &values); /* they are valid */
    return values;
}

/* Receivers store the result, so the hashed bytes must never change. */
bool run_values_digest(struct bytes params, struct bytes defaults, uint64_t *ret)
{
    uint8_t digest[EVP_MAX_MD_SIZE] = {0};
    struct buffer text;
    buffer_init(&text, RUN_VALUES_MAX);
    for (struct value value = {.name = NULL}, usual; values_next(params, &value);) {
        if (values_find(defaults, value.name, &usual) && strcmp(value.text, usual.text) == 0)
            continue;
        for (const char *at = value.name; *at != '\0'; at++)
            buffer_append_char(&text, (char)tolower((unsigned char)*at));
        buffer_append_char(&text, '=');
        buffer_append(&text, value.text, strlen(value.text) + 1);
    }
    const bool is_done = text.failed == STATUS_OK &&
                         (text.size == 0 || EVP_Digest(text.data, text.size, digest, NULL, EVP_sha256(), NULL) == 1);
    buffer_deinit(&text);
    *ret = load_be64(digest);
    return is_done;
}

/* --- to the executor --- */

void run_values_default_key(const struct value_reference *reference, char ret[RUN_VALUE_KEY_SIZE])
{
    (void)snprintf(ret, RUN_VALUE_KEY_SIZE, "default.d%016" PRIx64,
                   hash64(0, reference->fallback.data, reference->fallback.size));
}

static bool find_value(const struct run_values *values, const struct value_reference *reference, struct value *ret)
{
    char key[RUN_VALUE_KEY_SIZE];
    (void)snprintf(key, sizeof key, "%.*s", (int)reference->key.size, (const char *)reference->key.data); /* fits */
    const bool is_found = values_find(reference->job.size > 0 ? values->used : values->params, key, ret);
    if (reference->fallback.data == NULL || (is_found && ret->text[0] != '\0'))
        return is_found;
    run_values_default_key(reference, key);
    return values_find(values->used, key, ret);
}

void run_values_drop_defaults(const struct run_values *values, struct bytes json, struct buffer *out)
{
    struct value_reference reference;
    struct value value;
    for (struct bytes rest = json; values->are_references_live && value_reference_next(&rest, &reference);) {
        if (reference.fallback.data == NULL || !find_value(values, &reference, &value))
            continue;
        buffer_append(out, json.data, (size_t)((const char *)reference.key.data - (const char *)json.data));
        buffer_appendf(out, "%s}", value.name);
        json = rest;
    }
    buffer_append(out, json.data, json.size);
}

const char *run_values_find(const struct run_values *values, const struct value_reference *reference, bool *ret_is_json)
{
    struct value value;
    if (!find_value(values, reference, &value))
        return NULL;
    *ret_is_json = value.kind == VALUE_JSON;
    return value.text;
}

/* Returns their number; `pairs` NULL: only counts. */
static size_t write_pairs(struct bytes list, struct chronos_kv *pairs)
{
    size_t count = 0;
    for (struct value value = {.name = NULL}; values_next(list, &value); count++)
        if (pairs != NULL)
            pairs[count] = (struct chronos_kv){{value.name, strlen(value.name)}, {value.text, strlen(value.text)}};
    return count;
}

bool run_values_give(const struct run_values *values, struct chronos_run *run, struct chronos_kv **ret_memory)
{
    const size_t count = write_pairs(values->params, NULL) + write_pairs(values->declared, NULL);
    struct chronos_kv *pairs = *ret_memory = count > 0 ? calloc(count, sizeof *pairs) : NULL;
    if (pairs == NULL)
        return count == 0;
    run->parameters = pairs;
    run->n_parameters = write_pairs(values->params, pairs);
    run->outputs = pairs + run->n_parameters;
    run->n_outputs = write_pairs(values->declared, pairs + run->n_parameters);
    return true;
}

/* --- from the executor --- */

static const struct chronos_bytes *find_attribute(const struct chronos_result *result, const char *name)
{
    for (uint64_t i = result->n_attributes; i-- > 0;) {
        const struct chronos_kv *pair = &result->attributes[i];
        if (pair->key.size > 0 && pair->key.size == strlen(name) && memcmp(pair->key.data, name, strlen(name)) == 0)
            return &pair->value;
    }
    return NULL;
}

static bool is_near(size_t amount, size_t limit)
{
    return amount * 5 >= limit * 4;
}

enum { REPEATED_INLINE_MAX = 256 }; /* bytes; a stub would save little */

struct taking {
    const struct run_values *values;
    struct masker *masker;
    struct taken_outputs *taken;
    bool stores_lists; /* they do not fit the outputs, and become long values */
    size_t list_bytes; /* so far */
};

static bool may_be_long(const struct run_values *values, const char *name)
{
    for (const char *at = values->lists; values->takes_long_lists && at != NULL && *at != '\0';) {
        const size_t size = strcspn(at, " ");
        if (size == strlen(name) && strncasecmp(at, name, size) == 0)
            return true;
        at += size + (at[size] != '\0');
    }
    return false;
}

static size_t size_as_value(const char *name, size_t text_size)
{
    return strlen(name) + text_size + 3;
}

/* Returns the text as the list has it. NULL: out of memory. */
static const char *append_text(struct buffer *list, const char *name, struct bytes text)
{
    buffer_append(list, name, strlen(name) + 1);
    buffer_append_char(list, VALUE_TEXT);
    buffer_append(list, text.data, text.size);
    buffer_append_char(list, '\0');
    return list->failed ? NULL : list->data + list->size - text.size - 1;
}

/* The texts have no present numbers, so that a person can accept the warning once. */
static void warn_of_list(struct taking *t, const char *list)
{
    uint32_t count = 0;
    struct list_cursor cursor = list_cursor_of(list);
    for (struct bytes item; count < ITEMS_MAX && list_next(&cursor, &item);)
        count++;

    if (is_near(count, ITEMS_MAX))
        t->taken->warning = "the list has 8,000 items or more, and no item runs if it exceeds 10,000; split the list";
    else if (is_near(t->list_bytes, RUN_LISTS_BYTES_MAX))
        t->taken->warning = "the list has 80 % of its limit of 4 MiB or more; give its items fewer fields, or split it";
}

/* Puts the stub among the outputs, and the text beside them. Returns the latter; NULL: out of memory. */
static const char *add_long_list(struct taken_outputs *taken, const char *name, struct bytes text)
{
    struct long_value value;
    if (!long_value_of_text(0, text, &value)) {
        taken->long_values.failed = STATUS_NO_MEMORY;
        return NULL;
    }

    char stub[LONG_STUB_SIZE];
    long_value_write_stub(&value, stub);
    values_append(&taken->outputs, name, VALUE_TEXT, stub);
    return append_text(&taken->long_values, name, text);
}

/* NULL, or what is wrong with it. The names come in order. */
static const char *add_output(struct taking *t, const char *name, const struct chronos_bytes *given)
{
    if (given == NULL)
        return "is missing: the job declares it, but the run has not set it";

    const struct bytes text = {given->size > 0 ? given->data : "", (size_t)given->size};
    const bool is_list = may_be_long(t->values, name);
    const bool is_long = is_list && t->stores_lists && text.size >= LONG_STUB_SIZE;
    t->list_bytes += is_list ? text.size : 0;
    if (is_list && t->list_bytes > RUN_LISTS_BYTES_MAX)
        return "is a list of more than 4 MiB; give its items fewer fields, or split it";
    if (t->taken->outputs.size + size_as_value(name, is_long ? LONG_STUB_SIZE : text.size) > RUN_OUTPUTS_BYTES_MAX)
        return "makes the outputs larger than 16 KiB together; pass the name of a file instead";
    if (memchr(text.data, '\0', text.size) != NULL || !utf8_valid(text.data, text.size, NULL))
        return "is not UTF-8 text, or has a NUL byte";
    if (masker_finds(t->masker, text))
        return "contains a secret of this run, and every viewer could read it; give the secret to the next job itself";

    const char *added = is_long ? add_long_list(t->taken, name, text) : append_text(&t->taken->outputs, name, text);
    if (is_list && added != NULL)
        warn_of_list(t, added);
    return NULL;
}

static size_t sum_outputs(struct bytes declared, const struct chronos_result *result)
{
    size_t size = 0;
    for (struct value wanted = {.name = NULL}; values_next(declared, &wanted);) {
        const struct chronos_bytes *given = find_attribute(result, wanted.name);
        size += given != NULL ? size_as_value(wanted.name, (size_t)given->size) : 0;
    }
    return size;
}

enum status run_values_take_outputs(const struct run_values *values, const struct chronos_result *result,
                                    struct masker *masker, struct taken_outputs *ret, struct error *err)
{
    *ret = (struct taken_outputs){.outputs = {.limit = RUN_VALUES_MAX}, .long_values = {.limit = RUN_VALUES_MAX}};
    const size_t inline_max = values->repeats_lists ? REPEATED_INLINE_MAX : RUN_OUTPUTS_BYTES_MAX;
    struct taking t = {.values = values,
                       .masker = masker,
                       .taken = ret,
                       .stores_lists = sum_outputs(values->declared, result) > inline_max};

    enum status status = STATUS_OK;
    for (struct value wanted = {.name = NULL}; values_next(values->declared, &wanted);) {
        const struct chronos_bytes *given = find_attribute(result, wanted.name);
        const char *problem = given == NULL && is_optional(&wanted) ? NULL : add_output(&t, wanted.name, given);
        if (problem != NULL && status == STATUS_OK)
            status = error_set(err, STATUS_INVALID, "the output %s %s", wanted.name, problem);
    }
    if (ret->outputs.failed || ret->long_values.failed) {
        status = error_set(err, STATUS_NO_MEMORY, "out of memory for the outputs");
        taken_outputs_deinit(ret);
    }
    if (status != STATUS_OK && result->retry == CHRONOS_RETRY_NO) {
        const struct error cause = *err;
        return error_set(err, status, "the work is committed, so the run is not retried: %s", cause.message);
    }
    return status;
}

void taken_outputs_deinit(struct taken_outputs *taken)
{
    buffer_deinit(&taken->outputs);
    buffer_deinit(&taken->long_values);
}

const char *run_values_warn_of_inputs(const struct run_values *values)
{
    if (!is_near(values->used.size + values->apart_size, RUN_INPUTS_BYTES_MAX))
        return NULL;
    return "the outputs that this job reads have 80 % of their limit of 16 MiB or more; pass large results in files";
}
