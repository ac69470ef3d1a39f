/* Collects the WARNINGs that the server sends during a run, for the run's warning. */
#ifndef EXECUTOR_SQL_NOTICES_H
#define EXECUTOR_SQL_NOTICES_H

#include <stddef.h>
#include <stdint.h>

#include <libpq-fe.h>

enum { NOTICES_DISTINCT_MAX = 256, NOTICES_QUOTED_MAX = 160, NOTICES_TEXT_SIZE = 256 };

/* Begins zeroed. Warnings that differ only in their digits count as one, as they do for the ids of warnings. */
struct notices {
    size_t count;
    uint32_t hashes[NOTICES_DISTINCT_MAX];
    uint32_t sum; /* of the hashes, also of those that have no room */
    char first[NOTICES_QUOTED_MAX + 1];
};

/* Ignores other severities than WARNING. */
void notices_take(struct notices *notices, const PGresult *notice);
/* Writes the run's warning, or "". The text differs for each set of warnings, so that a person who accepts one set
 * still learns of another. */
void notices_describe(const struct notices *notices, char ret[NOTICES_TEXT_SIZE]);

#endif
