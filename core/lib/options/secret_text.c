#include "lib/options/secret_text.h"

#include <string.h>

#include "lib/options/schema.h"

static const char mask[] = PLUGIN_SECRET_MASK;
static const size_t mask_size = sizeof mask - 1;

bool secret_text_mask(const char *text, enum secret_form form, struct buffer *out)
{
    struct secret_spans spans;
    size_t at = 0;
    bool any = false;
    secret_spans_find(&spans, text, form);
    if (spans.too_many) {
        buffer_append(out, mask, mask_size);
        return true;
    }
    for (size_t i = 0; i < spans.count; i++) {
        if (spans.items[i].is_open)
            continue;
        buffer_append(out, text + at, spans.items[i].begin - at);
        buffer_append(out, mask, mask_size);
        at = spans.items[i].end;
        any = true;
    }
    buffer_append_string(out, text + at);
    return any;
}

/* --- restoring --- */

/* NULL: the name does not occur exactly once. */
static const struct secret_span *find_only(const struct secret_spans *spans, uint64_t name)
{
    const struct secret_span *found = NULL;
    for (size_t i = 0; i < spans->count; i++) {
        if (spans->items[i].name != name)
            continue;
        if (found != NULL)
            return NULL;
        found = &spans->items[i];
    }
    return found;
}

/* Counts masks that stand for a value: after "=", ":" or "/", perhaps in quotes. Stars in a comment do not count. */
static size_t count_masks(const char *text)
{
    size_t count = 0, run;
    for (const char *at = text; (at = strchr(at, '*')) != NULL; at += run) {
        const char *before = at;
        run = strspn(at, "*");
        while (run == mask_size && before > text && strchr("\"'\\ ", before[-1]) != NULL)
            before--;
        count += run == mask_size && before > text && strchr("=:/", before[-1]) != NULL;
    }
    return count;
}

/* True if masking the restored text hides the same places as in the new one. Otherwise a part of a secret could become
 * visible. */
static bool hides(const char *restored, enum secret_form form, const struct secret_spans *places)
{
    struct secret_spans found;
    secret_spans_find(&found, restored, form);
    bool same = !found.too_many && found.count == places->count;
    for (size_t i = 0; i < found.count && same; i++)
        same = found.items[i].begin == places->items[i].begin && found.items[i].end == places->items[i].end;
    return same;
}

/* Moves the spans of `wanted` to their places in `out`. */
static bool write_restored(struct secret_spans *wanted, const struct secret_spans *present, const char *text,
                           const char *stored, struct buffer *out)
{
    size_t at = 0;
    for (size_t i = 0; i < wanted->count; i++) {
        struct secret_span *span = &wanted->items[i];
        const struct secret_span *from = NULL;
        const size_t size = span->end - span->begin;
        const bool is_masked = memmem(text + span->begin, size, mask, mask_size) != NULL;
        if (is_masked && size == mask_size && find_only(wanted, span->name) != NULL)
            from = find_only(present, span->name);
        if (is_masked && from == NULL)
            return false;
        buffer_append(out, text + at, span->begin - at);
        at = span->end;
        const char *value = is_masked ? stored + from->begin : text + span->begin;
        span->begin = out->size;
        buffer_append(out, value, is_masked ? from->end - from->begin : size);
        span->end = out->size;
    }
    buffer_append_string(out, text + at);
    return true;
}

enum status secret_text_restore(const char *text, const char *stored, enum secret_form form, struct buffer *out,
                                struct error *err)
{
    struct secret_spans wanted, present = {.count = 0};
    secret_spans_find(&wanted, text, form);
    if (stored != NULL)
        secret_spans_find(&present, stored, form);
    bool done = !wanted.too_many && !present.too_many && write_restored(&wanted, &present, text, stored, out);
    if (out->failed != STATUS_OK)
        return error_set(err, out->failed, "out of memory");
    /* Refuses a mask that no longer stands for a secret, for example because of a new name. */
    if (done && present.count > 0)
        done = count_masks(out->data) <= count_masks(stored) && hides(out->data, form, &wanted);
    if (done)
        return STATUS_OK;
    return error_set(err, STATUS_INVALID,
                     "\"" PLUGIN_SECRET_MASK
                     "\" keeps a stored secret only if its name occurs once in the stored text and once in the new "
                     "one; write the values");
}

bool secret_url_has_masked_path(const char *text)
{
    const size_t size = sizeof mask, end = strcspn(text, "?#"); /* `size` counts the slash in place of the NUL */
    const bool is_url = strncmp(text + strcspn(text, ": "), "://", strlen("://")) == 0;
    return is_url && end > size && memcmp(text + end - size, "/" PLUGIN_SECRET_MASK, size) == 0;
}
