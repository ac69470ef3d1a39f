/* Converts codes and texts of the plugin ABI to those of the core. */
#ifndef CHRONOS_LIB_OPTIONS_ABI_STATUS_H
#define CHRONOS_LIB_OPTIONS_ABI_STATUS_H

#include <chronos/plugin.h>

#include "lib/base/error.h"

/* Converts a negative ABI code to a status; unknown ones become INTERNAL. Copies err->msg as valid UTF-8 and cuts it if
 * necessary. */
enum status plugin_status(int32_t code, const struct chronos_error *from, struct error *err);
/* Writes bytes from a plugin as one line of UTF-8 to `out`: drops escape sequences, replaces invalid bytes by U+FFFD
 * and control characters by blanks, and cuts at out_size - 1 without splitting a sequence. Returns the length. */
size_t plugin_text_clean(char *out, size_t out_size, const void *text, uint64_t size);
/* An error struct that can be passed to a plugin. */
struct chronos_error plugin_error_ready(void);
/* The same without clearing the whole text, for reads of rows: a start makes millions of them. */
static inline void plugin_error_prepare(struct chronos_error *error)
{
    error->struct_size = sizeof *error;
    error->code = error->sys_errno = 0;
    error->flags = 0;
    error->msg[0] = '\0';
}

#endif
