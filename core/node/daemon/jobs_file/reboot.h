/* A line with @reboot is a job without a schedule, which a lone node triggers once after its start. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_REBOOT_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_REBOOT_H

#include "lib/base/id.h"
#include "model/files/items.h"

/* Follows the node in the subject of the problem, so that its dismissal hides no later mistake in the file. */
#define REBOOT_SUBJECT_SUFFIX " (@reboot)"

struct jobs_watch;

/* Begins zeroed. */
struct reboot_lines {
    cJSON *waiting; /* the names of jobs; NULL until the first file is applied */
    struct id key;  /* of the first one's request, so that a repetition starts no second run */
    uint64_t retry_ms;
    bool is_asking, has_warned;
    struct error skipped; /* for a cluster: names the first such line of the applied file; no message: it has none */
};

void reboot_take_file(struct jobs_watch *watch, bool is_alone); /* after each applied plan */
void reboot_step(struct jobs_watch *watch);                     /* once the node takes runs */

#endif
