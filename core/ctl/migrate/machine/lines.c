#include "ctl/migrate/machine/lines.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/codec.h"

#define OPENING "#moved:"

enum { OPENING_SIZE = sizeof OPENING - 1, MARKER_SIZE = OPENING_SIZE + MOVED_KEY_DIGITS + 1 };

/* --- reading --- */

static struct moved_line read_line(const char *text, size_t size)
{
    const struct moved_line unmarked = {.text = {text, size}};
    if (size < MARKER_SIZE || memcmp(text, OPENING, OPENING_SIZE) != 0 || text[MARKER_SIZE - 1] != ' ')
        return unmarked;

    struct moved_line marked = {
        .text = {text + MARKER_SIZE, size - MARKER_SIZE}, .is_marked = true, .wants_marker = true};
    memcpy(marked.key, text + OPENING_SIZE, MOVED_KEY_DIGITS);
    return strspn(marked.key, "0123456789abcdef") == MOVED_KEY_DIGITS ? marked : unmarked;
}

bool moved_lines_read(struct bytes text, struct moved_lines *ret)
{
    const char *first = text.data;
    size_t most = 1;
    for (size_t at = 0; at < text.size; at++)
        most += first[at] == '\n';

    *ret = (struct moved_lines){.all = calloc(most, sizeof *ret->all)};
    if (ret->all == NULL)
        return false;

    for (size_t at = 0; at < text.size;) {
        const char *newline = memchr(first + at, '\n', text.size - at);
        const size_t end = newline != NULL ? (size_t)(newline - first) + 1 : text.size;
        ret->all[ret->count++] = read_line(first + at, end - at);
        at = end;
    }
    return true;
}

/* --- keys --- */

static bool is_copy_of(const struct moved_line *line, const struct moved_line *marked)
{
    if (line->variables != marked->variables || line->text.size != marked->text.size)
        return false;
    return memcmp(line->text.data, marked->text.data, line->text.size) == 0;
}

static bool has_key(const struct moved_lines *lines, const char *key, bool with_marker)
{
    for (const struct moved_line *line = lines->all; line < lines->all + lines->count; line++)
        if (line->is_marked == with_marker && strcmp(line->key, key) == 0)
            return true;
    return false;
}

static void assign_key(const struct moved_lines *lines, struct moved_line *line, uint64_t seed)
{
    for (const struct moved_line *other = lines->all; other < lines->all + lines->count; other++) {
        const bool is_original = other->is_marked && is_copy_of(line, other);
        if (is_original && !has_key(lines, other->key, false)) {
            memcpy(line->key, other->key, sizeof line->key);
            return;
        }
    }

    char key[sizeof line->key];
    uint64_t hash = seed;
    do {
        hash = hash64(hash, line->text.data, line->text.size);
        (void)snprintf(key, sizeof key, "%012" PRIx64, hash >> 16);
    } while (has_key(lines, key, false) || has_key(lines, key, true));
    memcpy(line->key, key, sizeof key);
}

void moved_lines_assign_keys(struct moved_lines *lines, uint64_t seed)
{
    for (struct moved_line *line = lines->all; line < lines->all + lines->count; line++)
        if (line->is_entry && !line->is_marked)
            assign_key(lines, line, seed);
}

/* --- writing --- */

void moved_lines_write_plain(const struct moved_lines *lines, struct buffer *out)
{
    for (const struct moved_line *line = lines->all; line < lines->all + lines->count; line++)
        buffer_append(out, line->text.data, line->text.size);
}

/* Whether cron gets another line with this key. Of several marked copies it gets the last, which a tool wrote last. */
static bool has_active_copy(const struct moved_lines *lines, const struct moved_line *line)
{
    for (const struct moved_line *other = lines->all; other < lines->all + lines->count; other++) {
        const bool is_preferred = !other->is_marked || (other > line && is_copy_of(line, other));
        const bool is_active = is_preferred && !other->wants_marker;
        if (is_active && strcmp(other->key, line->key) == 0)
            return true;
    }
    return false;
}

void moved_lines_write(const struct moved_lines *lines, struct buffer *out)
{
    for (const struct moved_line *line = lines->all; line < lines->all + lines->count; line++) {
        const bool is_restored = line->is_marked && !line->wants_marker;
        if (is_restored && has_active_copy(lines, line))
            continue;

        if (line->wants_marker)
            buffer_appendf(out, OPENING "%s ", line->key);
        buffer_append(out, line->text.data, line->text.size);
    }
}
