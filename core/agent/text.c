#include "agent/text.h"

#include <string.h>

#include "lib/base/encoding.h"

void text_copy(char *out, size_t out_size, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), out_size - 1);
    memmove(out, text, size);
    out[size] = '\0';
}

void text_make_printable(char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            *text = ' ';
}
