#include "lib/yaml/shown.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/buffer.h"

/* Appends at most `room` bytes of `text` without splitting a UTF-8 sequence; returns their number. */
static size_t copy_shown(char *out, size_t room, const char *text, size_t size, bool is_raw, bool *ret_cut)
{
    size_t used = 0, at = 0;
    while (at < size) {
        size_t sequence = utf8_sequence_size(text + at, size - at);
        unsigned char first = (unsigned char)text[at];
        bool plain = sequence > 1 || (sequence == 1 && (is_raw ? first != 0 : first >= 0x20 && first != 0x7f));
        size_t step = plain ? sequence : 1;
        if (step > room - used) {
            *ret_cut = true;
            return used;
        }
        if (plain)
            memcpy(out + used, text + at, step);
        else
            out[used] = '?';
        used += step;
        at += sequence ? sequence : 1;
    }
    *ret_cut = false;
    return used;
}

static struct shown show(const char *text, size_t size, bool is_raw)
{
    static const char ellipsis[] = "...";
    struct shown shown;
    bool cut;
    size_t used = copy_shown(shown.text, SHOWN_SIZE - sizeof ellipsis, text, size, is_raw, &cut);
    if (cut)
        memcpy(shown.text + used, ellipsis, sizeof ellipsis);
    else
        shown.text[used] = '\0';
    return shown;
}

struct shown text_shown(const char *text, size_t size)
{
    return show(text, size, false);
}

struct shown text_cut(const char *text, size_t size)
{
    return show(text, size, true);
}

static size_t push(struct key_path *path, const char *part)
{
    size_t before = path->size;
    int size = snprintf(path->text + before, KEY_PATH_SIZE - before, "%s%s", before > 0 ? "." : "", part);
    if (size > 0 && (size_t)size < KEY_PATH_SIZE - before)
        path->size += (size_t)size;
    else /* too deep for a message: it shows the parents alone */
        path->text[before] = '\0';
    return before;
}

size_t key_path_push(struct key_path *path, const char *key)
{
    struct shown shown = text_shown(key, strlen(key));
    return push(path, shown.text);
}

size_t key_path_push_index(struct key_path *path, uint32_t index)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%u", index); /* ten digits always fit */
    return push(path, text);
}

void key_path_cut(struct key_path *path, size_t size)
{
    path->size = size;
    path->text[size] = '\0';
}
