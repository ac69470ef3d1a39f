/* Reads the file of another scheduler as text, and reports what an editor has added to it. */
#ifndef CHRONOS_CTL_MIGRATE_TEXT_H
#define CHRONOS_CTL_MIGRATE_TEXT_H

#include <stdbool.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct migrate_text {
    struct buffer text;    /* without NUL bytes; lines end in "\n" */
    bool mark;             /* it began with a UTF-8 byte order mark */
    bool carriage_returns; /* a line that is no comment ended in CR */
    bool cut;              /* the last line has no line end */
};

enum {
    MIGRATE_FILE_MAX = 4 << 20,
    MIGRATE_TEXT_MAX = MIGRATE_FILE_MAX + 1, /* with a last line end */
};

enum migrate_form {
    MIGRATE_DOCUMENT, /* all of it must be UTF-8 */
    MIGRATE_LINES, /* a crontab or unit: a comment line may have any byte, and the caller checks the rest for UTF-8 */
};

/* `path` "-" is standard input. Free *ret with migrate_text_deinit, which accepts a zeroed struct. */
must_use enum status migrate_text_read(const char *path, enum migrate_form form, struct migrate_text *ret,
                                       struct error *err);
/* The same for data in memory. MALFORMED if it has another encoding. `label` is for messages. */
must_use enum status migrate_text_decode(const void *data, size_t size, const char *label, enum migrate_form form,
                                         struct migrate_text *ret, struct error *err);
void migrate_text_deinit(struct migrate_text *text);

#endif
