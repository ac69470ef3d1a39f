/* For plugins that read text which an editor has saved. */
#ifndef PLUGINS_BYTE_ORDER_MARK_H
#define PLUGINS_BYTE_ORDER_MARK_H

#include <string.h>

/* Returns the text after its UTF-8 byte order mark, if it has one. The text ends after `size` bytes, or at a NUL. */
static inline const char *skip_byte_order_mark(const char *text, size_t size)
{
    return size >= 3 && strncmp(text, "\xEF\xBB\xBF", 3) == 0 ? text + 3 : text;
}

#endif
