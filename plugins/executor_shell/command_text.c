#include "command_text.h"

#include <string.h>

#include "../byte_order_mark.h"

bool command_interpreter_find(const char *text, struct command_interpreter *ret)
{
    const char *at = skip_byte_order_mark(text, strlen(text)), *end;

    if (strncmp(at, "#!", 2) != 0) {
        return false;
    }
    end = at + strcspn(at, "\n");
    while (strchr(" \t\r", end[-1]) != NULL) {
        end--;
    }
    at += 2;
    at += strspn(at, " \t");
    if (at >= end) {
        return false; /* the kernel would not run such a file, and shells read the line as a comment */
    }
    ret->path = at;
    ret->path_size = strcspn(at, " \t\n");
    if (ret->path_size > (size_t)(end - at)) { /* removes the CR at the end of the line */
        ret->path_size = (size_t)(end - at);
    }
    at += ret->path_size;
    at += strspn(at, " \t");
    ret->argument = at;
    ret->argument_size = at < end ? (size_t)(end - at) : 0;
    return true;
}

size_t command_text_write(const char *text, char *out)
{
    size_t size = 0;

    for (const char *at = skip_byte_order_mark(text, strlen(text)); *at != '\0';) {
        size_t plain = strcspn(at, "\r");
        bool ends_line = at[plain] == '\r' && (at[plain + 1] == '\n' || at[plain + 1] == '\0');
        size_t kept = plain + (at[plain] == '\r' && !ends_line);
        if (out != NULL) {
            memcpy(out + size, at, kept);
        }
        size += kept;
        at += plain + (at[plain] == '\r');
    }
    if (out != NULL) {
        out[size] = '\0';
    }
    return size + 1;
}
