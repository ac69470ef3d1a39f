#include "node/search/text.h"

#include "lib/base/escape.h"

enum { STRIPES = 16, CASE_BIT = 0x20 };
#define ELLIPSIS "\xe2\x80\xa6"

typedef uint8_t stripes __attribute__((vector_size(STRIPES)));

/* --- the two passes over all bytes --- */

static uint32_t count_newlines(const char *at, const char *end)
{
    uint32_t count = 0;
    while (end - at >= 2 * STRIPES) {
        stripes sums = {0}, a, b;
        for (int i = 0; i < UINT8_MAX / 2 && end - at >= 2 * STRIPES; i++, at += 2 * STRIPES) {
            memcpy(&a, at, STRIPES);
            memcpy(&b, at + STRIPES, STRIPES);
            sums -= (stripes)(a == '\n') + (stripes)(b == '\n');
        }
        for (int i = 0; i < STRIPES; i++)
            count += sums[i];
    }
    for (; at < end; at++)
        count += *at == '\n';
    return count;
}

/* The lower case of a Latin, Greek or Cyrillic letter. Both cases have the same size in UTF-8. */
static uint32_t lower(uint32_t point)
{
    static const struct {
        uint16_t first, last, step, distance;
    } capitals[] = {{'A', 'Z', 1, 32},      {0xc0, 0xd6, 1, 32},   {0xd8, 0xde, 1, 32},   {0x100, 0x12e, 2, 1},
                    {0x132, 0x136, 2, 1},   {0x139, 0x147, 2, 1},  {0x14a, 0x176, 2, 1},  {0x179, 0x17d, 2, 1},
                    {0x1a0, 0x1a4, 2, 1},   {0x1af, 0x1af, 1, 1},  {0x1cd, 0x1db, 2, 1},  {0x1f8, 0x21e, 2, 1},
                    {0x386, 0x386, 1, 38},  {0x388, 0x38a, 1, 37}, {0x38c, 0x38c, 1, 64}, {0x38e, 0x38f, 1, 63},
                    {0x391, 0x3ab, 1, 32},  {0x3c2, 0x3c2, 1, 1},  {0x400, 0x40f, 1, 80}, {0x410, 0x42f, 1, 32},
                    {0x460, 0x480, 2, 1},   {0x48a, 0x4be, 2, 1},  {0x4c1, 0x4cd, 2, 1},  {0x4d0, 0x52e, 2, 1},
                    {0x1e00, 0x1e94, 2, 1}, {0x1ea0, 0x1efe, 2, 1}};
    for (size_t i = 0; i < sizeof capitals / sizeof *capitals && point >= capitals[i].first; i++)
        if (point <= capitals[i].last && (point - capitals[i].first) % capitals[i].step == 0)
            return point + capitals[i].distance;
    return point == 0x178 ? 0xff : point;
}

/* `size` is that of a valid sequence. */
static uint32_t point_at(const char *at, size_t size)
{
    uint32_t point = size == 1 ? (uint8_t)*at : (uint8_t)*at & (0x7fu >> size);
    for (size_t i = 1; i < size; i++)
        point = point << 6 | ((uint8_t)at[i] & 0x3fu);
    return point;
}

static bool is_at(const struct search_text *text, const char *at)
{
    if (!text->ignores_case)
        return memcmp(at, text->bytes, text->size) == 0;
    for (size_t i = 0, size; i < text->size; i += size) {
        size = utf8_sequence_size(text->bytes + i, text->size - i);
        if (size == 0 || utf8_sequence_size(at + i, size) != size ||
            lower(point_at(at + i, size)) != lower(point_at(text->bytes + i, size)))
            return false;
    }
    return true;
}

/* The bits of this byte of the text that can differ in a match. */
static stripes free_bits(const struct search_text *text, uint32_t index)
{
    const bool is_ascii = (uint8_t)text->bytes[index] < 0x80;
    return (stripes){0} | (uint8_t)(!text->ignores_case ? 0 : is_ascii ? CASE_BIT : 0x7f);
}

/* Compares the first, the middle and the last byte of the text at 16 places at once, and the rest only where these
 * fit. */
static const char *find(const struct search_text *text, const char *at, const char *end)
{
    const uint32_t middle = text->size / 2, last = text->size - 1;
    const uint8_t *bytes = (const uint8_t *)text->bytes;
    const stripes fold_a = free_bits(text, 0), fold_b = free_bits(text, middle), fold_c = free_bits(text, last);
    const stripes firsts = fold_a | bytes[0], middles = fold_b | bytes[middle], lasts = fold_c | bytes[last];
    for (; end - at >= (ptrdiff_t)(last + STRIPES); at += STRIPES) {
        stripes a, b, c;
        uint64_t halves[2];
        memcpy(&a, at, STRIPES);
        memcpy(&b, at + middle, STRIPES);
        memcpy(&c, at + last, STRIPES);
        const stripes fits =
            (stripes)((a | fold_a) == firsts) & (stripes)((b | fold_b) == middles) & (stripes)((c | fold_c) == lasts);
        memcpy(halves, &fits, STRIPES);
        if ((halves[0] | halves[1]) == 0)
            continue;
        for (int i = 0; i < STRIPES; i++)
            if (fits[i] != 0 && is_at(text, at + i))
                return at + i;
    }
    for (; end - at > (ptrdiff_t)last; at++)
        if (is_at(text, at))
            return at;
    return NULL;
}

/* --- the text of a match --- */

struct excerpt {
    char text[SEARCH_LINE_MAX + 2 * sizeof ELLIPSIS];
    size_t size;
    uint16_t points;
};

static void excerpt_add(struct excerpt *excerpt, const char *at, const char *end)
{
    for (size_t size; at < end; at += size) {
        size = utf8_sequence_size(at, (size_t)(end - at));
        size += size == 0;
        const bool is_blank = *at == '\t' || *at == '\b'; /* the masker joins no text at these */
        if (((uint8_t)*at < ' ' && !is_blank) || *at == 0x7f)
            continue;
        memcpy(excerpt->text + excerpt->size, is_blank ? " " : at, size);
        excerpt->size += size;
        excerpt->points++;
    }
}

static void excerpt_add_ellipsis(struct excerpt *excerpt)
{
    memcpy(excerpt->text + excerpt->size, ELLIPSIS, strlen(ELLIPSIS));
    excerpt->size += strlen(ELLIPSIS);
    excerpt->points++;
}

/* `before`, `after`: the rest of the line. A long line keeps a third of the space for the part before the match. */
static struct search_match make_match(struct excerpt *excerpt, struct bytes before, size_t size, size_t after)
{
    const size_t space = SEARCH_LINE_MAX - size;
    const char *hit = (const char *)before.data + before.size, *behind = hit + size;
    const struct bytes shown = utf8_last(before, after < space - space / 3 ? space - after : space / 3);
    const size_t shown_after = utf8_cut(behind, after, space - shown.size);
    excerpt->size = excerpt->points = 0;
    if (shown.size < before.size)
        excerpt_add_ellipsis(excerpt);
    excerpt_add(excerpt, shown.data, hit);
    const uint16_t start = excerpt->points;
    excerpt_add(excerpt, hit, behind);
    const uint16_t length = (uint16_t)(excerpt->points - start);
    excerpt_add(excerpt, behind, behind + shown_after);
    if (shown_after < after)
        excerpt_add_ellipsis(excerpt);
    return (struct search_match){.text = {excerpt->text, excerpt->size}, .start = start, .length = length};
}

/* --- a window --- */

enum search_window_end search_window(const struct search_text *text, char *window, size_t size, bool is_last,
                                     struct search_position *position, search_found found, void *arg)
{
    const char *newline = is_last ? NULL : memrchr(window + size - SEARCH_OVERLAP, '\n', SEARCH_OVERLAP);
    if (newline != NULL)
        size = (size_t)(newline + 1 - window);
    enum escape_state escape = ESCAPE_NONE;
    const char *at = window, *end = window + escape_strip(&escape, window, size, window), *hit;
    uint32_t line = position->newlines + 1;
    while ((hit = find(text, at, end)) != NULL) {
        const char *begin = memrchr(at, '\n', (size_t)(hit - at)), *behind = hit + text->size;
        line += count_newlines(at, hit);
        begin = begin != NULL ? begin + 1 : at;
        at = memchr(behind, '\n', (size_t)(end - behind));
        at = at != NULL ? at : end;
        if (line <= position->found_line)
            continue;
        if (text->per_output > 0 && position->found >= text->per_output)
            return WINDOW_TOO_MANY;
        struct excerpt excerpt;
        struct search_match match =
            make_match(&excerpt, (struct bytes){begin, (size_t)(hit - begin)}, text->size, (size_t)(at - behind));
        match.line = line;
        if (!found(arg, &match))
            return WINDOW_FULL;
        position->found++;
        position->found_line = line;
    }
    position->newlines = line - 1 + count_newlines(at, end);
    position->offset += is_last || newline != NULL ? size : size - SEARCH_OVERLAP;
    return WINDOW_DONE;
}
