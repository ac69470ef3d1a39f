#include "ctl/terminal/name_ranges.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DIGITS_MAX = 18, NAME_SIZE = 512, NUMBERS_TRIED = 4 };

static const char digits[] = "0123456789";

/* --- fold --- */

/* A name, split around one of its numbers. */
struct split {
    const char *name, *suffix;
    size_t prefix_size, digit_count; /* digit_count 0: the name is all prefix */
    uint64_t number;
};

/* Splits at number `wanted` of the name, counted from 0, or else at its last one. */
static struct split split_name(const char *name, unsigned wanted)
{
    struct split split = {.name = name, .suffix = "", .prefix_size = strlen(name)};
    const char *at = name + strcspn(name, digits);
    for (unsigned i = 0; i <= wanted && *at != '\0'; i++) {
        const size_t count = strspn(at, digits);
        if (count <= DIGITS_MAX)
            split = (struct split){name, at + count, (size_t)(at - name), count, strtoull(at, NULL, 10)};
        at += count;
        at += strcspn(at, digits);
    }
    return split;
}

/* 0: the names differ only in their number. */
static int compare_frames(const struct split *a, const struct split *b)
{
    int order = memcmp(a->name, b->name, a->prefix_size < b->prefix_size ? a->prefix_size : b->prefix_size);
    if (order == 0)
        order = (a->prefix_size > b->prefix_size) - (a->prefix_size < b->prefix_size);
    if (order == 0)
        order = (a->digit_count > 0) - (b->digit_count > 0);
    return order != 0 ? order : strcmp(a->suffix, b->suffix);
}

static int compare_splits(const void *left, const void *right)
{
    const struct split *a = left, *b = right;
    int order = compare_frames(a, b);
    if (order == 0)
        order = (a->digit_count > b->digit_count) - (a->digit_count < b->digit_count);
    return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

/* The numbers of a range have at least as many digits as its first one: 8-10, 008-010. */
static bool continues(const struct split *first, const struct split *last, const struct split *next)
{
    return next->number == last->number + 1 &&
           (next->digit_count == first->digit_count || next->name[next->prefix_size] != '0');
}

static void append_digits(const struct split *split, struct buffer *out)
{
    buffer_append(out, split->name + split->prefix_size, split->digit_count);
}

/* The names from `first` to before `end` differ only in their number. */
static void append_frame(const struct split *first, const struct split *end, struct buffer *out)
{
    if (end - first == 1 || first->digit_count == 0) {
        buffer_append_string(out, first->name);
        return;
    }
    buffer_append(out, first->name, first->prefix_size);
    for (const struct split *from = first, *to; from < end; from = to + 1) {
        for (to = from; to + 1 < end && continues(from, to, to + 1);)
            to++;
        buffer_append_char(out, from == first ? '[' : ',');
        append_digits(from, out);
        if (to > from) {
            buffer_append_char(out, '-');
            append_digits(to, out);
        }
    }
    buffer_appendf(out, "]%s", first->suffix);
}

static void fold_at(const cJSON *names, unsigned wanted, struct split *splits, struct buffer *out)
{
    const cJSON *name;
    struct split *end = splits;
    cJSON_ArrayForEach(name, names)
        if (cJSON_IsString(name))
            *end++ = split_name(name->valuestring, wanted);
    qsort(splits, (size_t)(end - splits), sizeof *splits, compare_splits);
    for (const struct split *first = splits, *next; first < end; first = next) {
        for (next = first + 1; next < end && compare_frames(first, next) == 0;)
            next++;
        buffer_append_string(out, first > splits ? "," : "");
        append_frame(first, next, out);
    }
}

/* Only a trial shows which number counts the machines: the first in web-01.dc2, the second in dc2-web-01. */
void name_ranges_fold(const cJSON *names, struct buffer *out)
{
    struct split *splits = calloc((size_t)cJSON_GetArraySize(names) + 1, sizeof *splits);
    struct buffer best = {.failed = STATUS_NO_MEMORY};
    for (unsigned wanted = 0; wanted < NUMBERS_TRIED && splits != NULL; wanted++) {
        struct buffer text;
        buffer_init(&text, out->limit);
        fold_at(names, wanted, splits, &text);
        if (best.failed != STATUS_OK || (text.failed == STATUS_OK && text.size < best.size)) {
            buffer_deinit(&best);
            best = text;
        } else {
            buffer_deinit(&text);
        }
    }
    if (best.size > 0)
        buffer_append(out, best.data, best.size);
    if (out->failed == STATUS_OK)
        out->failed = best.failed;
    buffer_deinit(&best);
    free(splits);
}

/* --- expand --- */

struct expansion {
    cJSON *names;
    size_t count;
    struct error *err;
};

static enum status add_name(struct expansion *expansion, const char *name)
{
    if (++expansion->count > NAME_RANGES_NAMES_MAX)
        return error_set(expansion->err, STATUS_INVALID, "more than %d names", NAME_RANGES_NAMES_MAX);
    if (!cJSON_AddItemToArray(expansion->names, cJSON_CreateString(name)))
        return error_no_memory(expansion->err);
    return STATUS_OK;
}

/* Returns the number of digits, and moves *at behind them; 0: there is no number. */
static int read_number(const char **at, uint64_t *ret)
{
    const size_t count = strspn(*at, digits);
    if (count == 0 || count > DIGITS_MAX)
        return 0;
    *ret = strtoull(*at, NULL, 10);
    *at += count;
    return (int)count;
}

static enum status expand_item(struct expansion *expansion, const char *item)
{
    const char *open = strchr(item, '['), *close = strchr(item, ']'), *at = open;
    enum status status = STATUS_OK;
    if (open == NULL && close == NULL)
        return add_name(expansion, item);
    bool is_valid = open != NULL && close != NULL && close > open && strpbrk(close + 1, "[]") == NULL;
    while (is_valid && at < close && status == STATUS_OK) {
        uint64_t from = 0, to;
        at++;
        const int width = read_number(&at, &from);
        to = from;
        is_valid = width > 0;
        if (is_valid && *at == '-') {
            at++;
            is_valid = read_number(&at, &to) > 0 && to >= from;
        }
        is_valid = is_valid && (*at == ',' || at == close);
        for (uint64_t number = from; is_valid && number <= to && status == STATUS_OK; number++) {
            char name[NAME_SIZE + DIGITS_MAX];
            if (snprintf(name, sizeof name, "%.*s%0*" PRIu64 "%s", (int)(open - item), item, width, number, close + 1) >
                0)
                status = add_name(expansion, name);
        }
    }
    return is_valid ? status
                    : error_set(expansion->err, STATUS_INVALID, "\"%s\": write a range as web-[01-20,25]", item);
}

/* Up to the first comma outside of brackets. */
static size_t item_size(const char *text)
{
    size_t size = 0;
    for (bool is_inside = false; text[size] != '\0' && (is_inside || text[size] != ','); size++)
        is_inside = text[size] == '[' || (is_inside && text[size] != ']');
    return size;
}

enum status name_ranges_expand(const char *text, cJSON *names, struct error *err)
{
    struct expansion expansion = {names, (size_t)cJSON_GetArraySize(names), err};
    enum status status = STATUS_OK;
    if (!utf8_valid(text, strlen(text), NULL))
        return error_set(err, STATUS_INVALID, "a name is not UTF-8");
    for (const char *at = text; status == STATUS_OK; at++) {
        at += strspn(at, " ");
        const size_t size = item_size(at);
        if (size == 0)
            return error_set(err, STATUS_INVALID, "\"%s\" has an empty name", text);
        char *item = strndup(at, size);
        if (item == NULL)
            return error_no_memory(err);
        if (strcspn(item, "[") + strlen(strchrnul(item, ']')) >= NAME_SIZE)
            status = error_set(err, STATUS_INVALID, "\"%.40s...\" is longer than any name", item);
        else
            status = expand_item(&expansion, item);
        free(item);
        at += size;
        if (*at == '\0')
            break;
    }
    return status;
}
