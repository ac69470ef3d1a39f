#include "ctl/commands/live/live.h"

#include <limits.h>
#include <string.h>

#include "ctl/terminal/output.h"
#include "lib/base/clock.h"

enum { OWN_LINES = 2, SIDE_STEP = 20, LEFT_MAX = 100000, FAR = INT_MAX / 4, SCREEN_MAX = 1 << 20 };

void pager_init(struct pager *pager)
{
    *pager = (struct pager){.marked = PAGER_NO_MARK};
    buffer_init(&pager->text, OUT_BYTES_MAX);
}

int pager_height(void)
{
    unsigned rows, columns;
    screen_measure(&rows, &columns);
    return rows > OWN_LINES ? (int)rows - OWN_LINES : 1;
}

static size_t line_size(const struct buffer *text, size_t at)
{
    const char *end = memchr(text->data + at, '\n', text->size - at);
    return end != NULL ? (size_t)(end - text->data) - at : text->size - at;
}

int pager_count_lines(const struct buffer *text)
{
    int count = 0;
    for (size_t at = 0; at < text->size; at += line_size(text, at) + 1)
        count++;
    return count;
}

int pager_step(enum screen_key key)
{
    switch ((int)key) {
    case SCREEN_KEY_UP:
    case 'k':
        return -1;
    case SCREEN_KEY_DOWN:
    case 'j':
        return 1;
    case SCREEN_KEY_PAGE_UP:
        return -pager_height();
    case SCREEN_KEY_PAGE_DOWN:
    case ' ':
        return pager_height();
    case SCREEN_KEY_HOME:
    case 'g':
        return -FAR;
    case SCREEN_KEY_END:
    case 'G':
        return FAR;
    default:
        return 0;
    }
}

void pager_scroll(struct pager *pager, enum screen_key key)
{
    const int step = pager_step(key);
    pager->top += step; /* pager_draw keeps it within the text */
    if (step < 0 || step == FAR)
        pager->follows_end = step == FAR;
    if (key == SCREEN_KEY_RIGHT && pager->left < LEFT_MAX)
        pager->left += SIDE_STEP;
    if (key == SCREEN_KEY_LEFT && pager->left > 0)
        pager->left -= SIDE_STEP;
}

static void place(struct pager *pager, int count, int height)
{
    if (pager->marked != PAGER_NO_MARK && pager->marked < pager->top)
        pager->top = pager->marked < height ? 0 : pager->marked;
    if (pager->marked >= pager->top + height)
        pager->top = pager->marked - height + 1;
    if (pager->follows_end || pager->top > count - height)
        pager->top = count - height;
    if (pager->top < 0)
        pager->top = 0;
}

static void append_line(const struct pager *pager, struct bytes line, bool is_marked, bool colour, struct buffer *out)
{
    struct buffer plain;
    unsigned rows, columns;
    screen_measure(&rows, &columns);
    buffer_init(&plain, SCREEN_MAX);
    if (is_marked) {
        output_append(&plain, line.data, line.size, false);
        line = buffer_bytes(&plain);
    }
    if (pager->marked != PAGER_NO_MARK)
        buffer_append_string(out, !is_marked ? "  " : colour ? "\x1b[7m> " : "> ");
    screen_append_cut(out, line, (unsigned)pager->left, columns);
    buffer_append_string(out, is_marked && colour ? "\x1b[0m\n" : "\n");
    buffer_deinit(&plain);
}

void pager_draw(struct pager *pager, const struct invocation *invocation, const char *title, const char *keys)
{
    const int count = pager_count_lines(&pager->text), height = pager_height();
    char now[TIME_TEXT_SIZE];
    struct buffer out;
    size_t at = 0;
    place(pager, count, height);
    buffer_init(&out, SCREEN_MAX);
    time_format(invocation->now_ms, now);
    buffer_appendf(&out, "%.19sZ  %s  %s\n", now, client_server(invocation->client), title);
    style_make_safe(&out, false);
    for (int line = 0; line < pager->top + height; line++) {
        const struct bytes text = {line < count ? pager->text.data + at : "",
                                   line < count ? line_size(&pager->text, at) : 0};
        if (line >= pager->top)
            append_line(pager, text, line == pager->marked, invocation->colour, &out);
        at += text.size + 1;
    }
    if (count > height)
        buffer_appendf(&out, "%d-%d of %d  ", pager->top + 1, pager->top + height, count);
    style_append(&out, CELL_FAINT, invocation->colour, keys, strlen(keys));
    screen_draw(&out);
    buffer_deinit(&out);
}
