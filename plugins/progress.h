/* For executors that deliver a notification in parts, such as requests or recipients: the next attempt, on any node,
 * sends only the parts that are still open. The progress begins the error of an attempt, as in
 * "[progress: delivered 1-50,52 of 100; refused 51] ...", and the host gives it back (chronos/plugin_context.h). All
 * attempts have the same message and config, so a position means the same part. The config of a job can change between
 * attempts, so its progress also has a number for the list of parts, as in "; list 4711". Pure. */
#ifndef PLUGINS_PROGRESS_H
#define PLUGINS_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>

#include <chronos/executor.h>

enum {
    PROGRESS_PARTS_MAX = 128, /* the longest text for so many parts fits into the 512 bytes of an error */
    PROGRESS_LIST_MAX = 99999999,
    PROGRESS_MESSAGE_SIZE = 640
};

enum part_state {
    PART_OPEN,
    PART_DELIVERED,
    PART_REFUSED /* permanently: only another node can help */
};

struct progress {
    size_t count;
    size_t list;                             /* 0: none */
    unsigned char parts[PROGRESS_PARTS_MAX]; /* enum part_state */
};

/* Starts with the progress of the earlier attempts. At least one part is open afterwards. `count`: 1 to
 * PROGRESS_PARTS_MAX. */
void progress_of_run_init(struct progress *progress, const struct chronos_run *run, size_t count);
/* The same, but ignores the progress of another list. `list`: at most PROGRESS_LIST_MAX. */
void progress_of_list_init(struct progress *progress, const struct chronos_run *run, size_t count, size_t list);
/* The index of the first part in this state at or after `from`; `count` if there is none. */
size_t progress_find(const struct progress *progress, enum part_state state, size_t from);
bool progress_has(const struct progress *progress, enum part_state state);
/* Puts the progress before the message of a result that is no success, which then points to `out`. Forbids another
 * attempt if no part is open. */
void progress_report(const struct progress *progress, struct chronos_result *result, char out[PROGRESS_MESSAGE_SIZE]);

#endif
