/* Lists the files that match a pattern. A listing is whole, or it fails: a step with `only_new` forgets each file that
 * a list lacks. */
#ifndef PLUGINS_EXECUTOR_FILES_LISTING_H
#define PLUGINS_EXECUTOR_FILES_LISTING_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct listing {
    struct buffer json;    /* an array of {path, size, modified}, the oldest file first */
    struct buffer warning; /* one line about the names that are left out; empty: none is */
};

/* Appends to both buffers. TOO_MANY: more than `files_max` files match. Blocks. */
must_use enum status listing_make(const char *pattern, uint32_t files_max, struct listing *out, struct error *err);

#endif
