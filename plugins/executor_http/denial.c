#include "denial.h"

#include <string.h>
#include <strings.h>

static bool member_denies(struct denial *d)
{
    if (d->size == sizeof d->member) {
        return false;
    }
    d->member[d->size] = '\0';
    return strcasecmp(d->member, "\"ok\":false") == 0 || strcasecmp(d->member, "\"success\":false") == 0;
}

static void keep(struct denial *d, char c)
{
    if (d->size < sizeof d->member) {
        d->member[d->size++] = c;
    }
}

static bool is_of_byte_order_mark(char c)
{
    return c == '\xef' || c == '\xbb' || c == '\xbf';
}

static void read_byte(struct denial *d, char c)
{
    if (d->is_in_string) {
        d->is_in_string = d->is_escaped || c != '"';
        d->is_escaped = !d->is_escaped && c == '\\';
        keep(d, c);
        return;
    }
    if ((unsigned char)c <= ' ') {
        return;
    }

    if (d->depth == 0) {
        d->depth = c == '{';
        d->is_over = c != '{' && !is_of_byte_order_mark(c);
    } else if (d->depth == 1 && (c == ',' || c == '}' || c == ']')) {
        d->is_found = member_denies(d);
        d->is_over = d->is_found || c != ',';
        d->size = 0;
    } else {
        d->depth += c == '{' || c == '[';
        d->depth -= c == '}' || c == ']';
        d->is_in_string = c == '"';
        keep(d, c);
    }
}

/* Returns how many bytes at the front change nothing: the text of a string, in a member that is too long to deny. */
static size_t skippable_size(const struct denial *d, const char *data, size_t size)
{
    const bool is_in_long_text = d->is_in_string && !d->is_escaped && d->size == sizeof d->member;
    if (!is_in_long_text) {
        return 0;
    }

    const char *quote = memchr(data, '"', size);
    const size_t end = quote != NULL ? (size_t)(quote - data) : size;
    size_t backslashes = 0;
    while (backslashes < end && data[end - 1 - backslashes] == '\\') {
        backslashes++;
    }
    return end - backslashes % 2; /* An odd backslash escapes the next byte. */
}

void denial_read(struct denial *denial, const char *data, size_t size)
{
    for (size_t i = 0; i < size && !denial->is_over; i++) {
        read_byte(denial, data[i]);
        i += skippable_size(denial, data + i + 1, size - i - 1);
    }
}
