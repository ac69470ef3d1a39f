/* A progress bar: "fetching [######..............]  30%  3.6 of 12 MiB". Writes
 * nothing if standard error is no terminal. */
#ifndef CHRONOS_LIB_BASE_PROGRESS_H
#define CHRONOS_LIB_BASE_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

enum progress_unit { PROGRESS_BYTES, PROGRESS_ITEMS };

struct progress {
    const char *what; /* "fetching"; borrowed */
    uint64_t total;   /* 0: not known */
    enum progress_unit unit;
    bool is_wanted, is_shown;
    int64_t shown_ms; /* monotonic */
};

void progress_init(struct progress *progress, const char *what, uint64_t total, enum progress_unit unit);
/* Redraws the line, at most ten times a second. */
void progress_show(struct progress *progress, uint64_t at);
/* Removes the line. Call it at the end, and before other output to the terminal. */
void progress_clear(struct progress *progress);

#endif
