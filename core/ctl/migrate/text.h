/* Reads a file of any usual encoding as UTF-8 text: accepts a byte order mark, UTF-16 and Latin-1, and reports them. */
#ifndef CHRONOS_CTL_MIGRATE_TEXT_H
#define CHRONOS_CTL_MIGRATE_TEXT_H

#include <stdbool.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct migrate_text {
    struct buffer text;   /* UTF-8, lines end in "\n" */
    const char *encoding; /* encoding of the lines that were not UTF-8; NULL: all were UTF-8 */
    bool mark;            /* it began with a UTF-8 byte order mark */
    bool carriage_returns;
    bool cut; /* the last line has no line end */
};

enum {
    MIGRATE_FILE_MAX = 4 << 20,
    MIGRATE_TEXT_MAX = 2 * MIGRATE_FILE_MAX + 1, /* as UTF-8, with a last line end */
};

/* `path` "-" is standard input. Free *ret with migrate_text_deinit, which accepts a zeroed struct. */
must_use enum status migrate_text_read(const char *path, struct migrate_text *ret, struct error *err);
/* The same for data in memory. MALFORMED if it is no text, because it contains zero bytes. `label` is for messages. */
must_use enum status migrate_text_decode(const void *data, size_t size, const char *label, struct migrate_text *ret,
                                         struct error *err);
void migrate_text_deinit(struct migrate_text *text);

#endif
