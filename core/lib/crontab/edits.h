/* Compares a crontab with the lines that Chronos has marked in it, for the agent and for import-cron. Both store
 * digests, each in its own way, so the caller chooses what a digest covers. A zero digest is unknown. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_EDITS_H
#define CHRONOS_LIB_CRONTAB_EDITS_H

#include <stddef.h>

#include "lib/base/id.h"

/* What two lines can have in common, from the surest sign. */
enum cron_digest {
    CRON_SAME_ENTRY,
    CRON_SAME_OLD_ENTRY, /* with the masks of 0.3.0 */
    CRON_SAME_TEXT,
    CRON_SAME_COMMAND,
    CRON_SAME_SCHEDULE,
    CRON_DIGEST_COUNT
};

/* A line with a marker or a schedule, as the crontab has it now. */
struct cron_present_line {
    struct id marker; /* zero: cron runs the line */
    struct id digests[CRON_DIGEST_COUNT];
    struct id variables; /* above it, unless the text covers them */
    bool was_of_cron;    /* cron had it before, so it succeeds no marked line */
    bool is_matched;     /* private */
};

/* A line as it was when it got its marker. */
struct cron_marked_line {
    struct id marker;
    struct id digests[CRON_DIGEST_COUNT];

    /* The results; NULL: there is no such line. */
    const struct cron_present_line *marked;    /* the first one with the marker */
    const struct cron_present_line *copy;      /* cron runs the line again */
    const struct cron_present_line *successor; /* both are missing, and cron has this new line */
    bool is_edited;                            /* the text of `marked` differs */
    bool is_marked_twice;
};

/* Sets the results of each of the `known` lines. A line of cron is the copy or the successor of at most one of them. */
void cron_find_edits(struct cron_marked_line *known, size_t known_count, struct cron_present_line *lines, size_t count);

#endif
