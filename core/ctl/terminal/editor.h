/* A text that a user changes in an editor. It stays in its file until editor_discard, so that no crash, signal or full
 * disk loses what was typed. */
#ifndef CHRONOS_CTL_TERMINAL_EDITOR_H
#define CHRONOS_CTL_TERMINAL_EDITOR_H

#include <stdbool.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

enum { EDITOR_QUICK_MS = 1000 }; /* a faster exit without a change means that the editor does not wait */

struct editor {
    char path[FILE_PATH_SIZE]; /* "/tmp/chronosctl-xxxxxx.yaml", readable by the user alone */
    bool is_kept;              /* a signal that ends the program tells where the text is */
};

/* Creates the empty file in $TMPDIR, or /tmp. */
must_use enum status editor_create(struct editor *ret, struct error *err);
void editor_discard(struct editor *editor);

enum editor_end {
    EDITOR_CHANGED,
    EDITOR_UNCHANGED,
    EDITOR_QUICK,  /* the same, and so soon that the editor may still be open: it does not wait */
    EDITOR_FAILED, /* it could not be started, or ended with an error, as vi does after :cq */
};

/* Writes `text`, runs $VISUAL, $EDITOR or vi, and reads the file back into `ret`, which must be empty. On failure the
 * file has the text that it had before. */
must_use enum status editor_run(struct editor *editor, const struct buffer *text, struct buffer *ret,
                                enum editor_end *ret_end, struct error *err);

#endif
