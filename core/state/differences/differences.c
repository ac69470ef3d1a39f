#include "state/differences/differences.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"

/* --- sets --- */

/* Texts reach terminals and logs. 0xc2 0x80 to 0xc2 0x9f are the C1 controls. */
static void copy_text(char out[DIFFERENCE_TEXT_SIZE], const char *text)
{
    const size_t size = text != NULL ? utf8_cut(text, strlen(text), DIFFERENCE_TEXT_SIZE - 1) : 0;
    const bool is_utf8 = size == 0 || utf8_valid(text, size, NULL);
    for (size_t i = 0; i < size; i++) {
        const uint8_t *at = (const uint8_t *)text + i;
        const bool is_c1 = (at[0] == 0xc2 && at[1] < 0xa0) || (i > 0 && at[-1] == 0xc2 && at[0] < 0xa0);
        out[i] = *at < ' ' || *at == 0x7f ? ' ' : *at >= 0x80 && (!is_utf8 || is_c1) ? '?' : text[i];
    }
    out[size] = '\0';
}

static struct difference key_of(enum difference_kind kind, const struct id *job, const char *file)
{
    struct difference key = {.kind = kind};
    if (job != NULL)
        key.job = *job;
    copy_text(key.file, file);
    return key;
}

int difference_compare(const struct difference *a, const struct difference *b)
{
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    const int order = id_compare(&a->job, &b->job);
    return order != 0 ? order : strcmp(a->file, b->file);
}

/* *ret_at: its place, also if it is not there. */
static bool find(const struct differences *set, const struct difference *key, uint32_t *ret_at)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, set->count, difference_compare(set->items[at], key) >= 0);
    *ret_at = at;
    return at < set->count && difference_compare(set->items[at], key) == 0;
}

static void note_check(struct differences *set, enum difference_kind kind)
{
    set->changed |= ~set->checked & 1u << kind;
    set->checked |= 1u << kind;
}

static bool insert_at(struct differences *set, uint32_t at)
{
    const bool has_space = set->count < DIFFERENCES_MAX && ARRAY_RESERVE(&set->items, &set->capacity, set->count + 1);
    struct difference *item = has_space ? calloc(1, sizeof *item) : NULL;
    if (item == NULL)
        return false;
    memmove(set->items + at + 1, set->items + at, (set->count++ - at) * sizeof(struct difference *));
    set->items[at] = item;
    return true;
}

static void remove_at(struct differences *set, uint32_t at)
{
    set->changed |= 1u << set->items[at]->kind;
    free(set->items[at]);
    memmove(set->items + at, set->items + at + 1, (--set->count - at) * sizeof(struct difference *));
}

void differences_put(struct differences *set, enum difference_kind kind, const struct id *job, const char *file,
                     const char *remedy, const char *format, ...)
{
    struct difference item = key_of(kind, job, file);
    char text[2 * DIFFERENCE_TEXT_SIZE];
    uint32_t at;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args); /* copy_text cuts it between characters */
    va_end(args);
    copy_text(item.text, text);
    copy_text(item.remedy, remedy);
    note_check(set, kind);
    const bool is_there = find(set, &item, &at);
    if (is_there ? memcmp(set->items[at], &item, sizeof item) == 0 : !insert_at(set, at))
        return;
    *set->items[at] = item;
    set->changed |= 1u << kind;
}

void differences_end(struct differences *set, enum difference_kind kind, const struct id *job, const char *file)
{
    uint32_t at;
    note_check(set, kind);
    if (set->count == 0)
        return;
    const struct difference key = key_of(kind, job, file);
    if (find(set, &key, &at))
        remove_at(set, at);
}

void differences_clear(struct differences *set, enum difference_kind kind)
{
    note_check(set, kind);
    for (uint32_t at = set->count; at > 0; at--)
        if (set->items[at - 1]->kind == kind)
            remove_at(set, at - 1);
}

void differences_deinit(struct differences *set)
{
    for (uint32_t i = 0; i < set->count; i++)
        free(set->items[i]);
    free(set->items);
    *set = (struct differences){.items = NULL};
}

/* --- lists --- */

static void put_difference(struct buffer *out, const struct difference *item)
{
    buffer_append(out, &item->job, sizeof item->job);
    put_string(out, item->file);
    put_string(out, item->text);
    put_string(out, item->remedy);
}

void differences_encode(const struct differences *set, enum difference_kind kind, struct buffer *out)
{
    struct difference rest = {.kind = kind};
    uint32_t first, end;
    (void)find(set, &rest, &first);
    (void)find(set, &(struct difference){.kind = kind + 1}, &end);
    const uint32_t listed = end - first > DIFFERENCES_OF_KIND_MAX ? DIFFERENCES_OF_KIND_MAX - 1 : end - first;
    for (uint32_t i = 0; i < listed; i++)
        put_difference(out, set->items[first + i]);
    if (first + listed == end)
        return;
    memset(&rest.job, 0xff, sizeof rest.job); /* no job has this id, and it sorts last */
    (void)snprintf(rest.text, sizeof rest.text,
                   "%u more of this kind, beyond the limit of the list; the first: ", end - first - listed);
    const char *example = set->items[first + listed]->text;
    (void)strncat(rest.text, example, utf8_cut(example, strlen(example), sizeof rest.text - 1 - strlen(rest.text)));
    put_difference(out, &rest);
}

bool difference_take(struct reader *list, enum difference_kind kind, struct difference *ret)
{
    if (list->failed || reader_done(list))
        return false;
    *ret = (struct difference){.kind = kind};
    take_raw(list, &ret->job, sizeof ret->job);
    take_string(list, ret->file, sizeof ret->file);
    take_string(list, ret->text, sizeof ret->text);
    take_string(list, ret->remedy, sizeof ret->remedy);
    return !list->failed;
}
