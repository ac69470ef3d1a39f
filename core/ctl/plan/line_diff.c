/* Compares two texts line by line, by their longest common subsequence. If the table for that would be too large, all
 * lines between the first and the last difference count as changed. */
#include "ctl/plan/plan.h"
#include "lib/base/array.h"
#include "lib/base/cleanup.h"

enum { CELLS_MAX = 32 << 20 }; /* about 5,800 lines on each side, so each length fits 16 bits */

struct comparison {
    const struct bytes *from, *to;
    size_t from_count, to_count;
    size_t skipped;   /* equal lines before both */
    uint16_t *common; /* for each pair of positions, the length of the subsequence from there on; may be NULL */
};

static bool split(struct bytes text, struct bytes **lines, size_t *count)
{
    uint32_t capacity = 0;
    if (!ARRAY_RESERVE(lines, &capacity, 1))
        return false;
    for (struct bytes line; plan_take_line(&text, &line);) {
        if (!ARRAY_RESERVE(lines, &capacity, *count + 1))
            return false;
        (*lines)[(*count)++] = line;
    }
    return true;
}

static bool are_equal(const struct comparison *c, size_t i, size_t k)
{
    if (i >= c->from_count || k >= c->to_count)
        return false;
    return c->from[i].size == c->to[k].size && memcmp(c->from[i].data, c->to[k].data, c->to[k].size) == 0;
}

static void trim_equal_ends(struct comparison *c)
{
    for (; are_equal(c, 0, 0); c->skipped++) {
        c->from++;
        c->to++;
        c->from_count--;
        c->to_count--;
    }
    while (are_equal(c, c->from_count - 1, c->to_count - 1)) {
        c->from_count--;
        c->to_count--;
    }
}

static uint16_t common_from(const struct comparison *c, size_t i, size_t k)
{
    const bool is_known = c->common != NULL && i < c->from_count && k < c->to_count;
    return is_known ? c->common[i * c->to_count + k] : 0;
}

static void fill_table(struct comparison *c)
{
    for (size_t i = c->from_count; i-- > 0;) {
        for (size_t k = c->to_count; k-- > 0;) {
            const uint16_t below = common_from(c, i + 1, k), beside = common_from(c, i, k + 1);
            uint16_t length = below > beside ? below : beside;
            if (are_equal(c, i, k))
                length = (uint16_t)(common_from(c, i + 1, k + 1) + 1);
            c->common[i * c->to_count + k] = length;
        }
    }
}

static void write_lines(const struct comparison *c, struct buffer *out)
{
    bool has_gap = false;
    for (size_t i = 0, k = 0; i < c->from_count || k < c->to_count;) {
        if (are_equal(c, i, k)) {
            has_gap = true;
            i++;
            k++;
            continue;
        }
        if (has_gap)
            buffer_appendf(out, "@@ line %zu @@\n", c->skipped + k + 1);
        has_gap = false;

        const bool removes = i < c->from_count && common_from(c, i + 1, k) >= common_from(c, i, k + 1);
        const struct bytes line = removes ? c->from[i++] : c->to[k++];
        buffer_appendf(out, "%c %.*s\n", removes ? '-' : '+', (int)line.size, (const char *)line.data);
    }
}

void plan_diff_lines(struct bytes from, struct bytes to, struct buffer *out)
{
    auto_free struct bytes *from_lines = NULL;
    auto_free struct bytes *to_lines = NULL;
    struct comparison c = {.common = NULL};
    const bool has_from = split(from, &from_lines, &c.from_count);
    const bool has_to = split(to, &to_lines, &c.to_count);
    if (!has_from || !has_to) {
        buffer_append_string(out, "@@ out of memory @@\n");
        return;
    }

    c.from = from_lines;
    c.to = to_lines;
    trim_equal_ends(&c);
    if (c.from_count + c.to_count == 0)
        buffer_append_string(out, "@@ only the line break at the end differs @@\n");

    if ((uint64_t)c.from_count * c.to_count <= CELLS_MAX)
        c.common = calloc(c.from_count * c.to_count + 1, sizeof *c.common);
    if (c.common != NULL)
        fill_table(&c);
    write_lines(&c, out);
    free(c.common);
}
