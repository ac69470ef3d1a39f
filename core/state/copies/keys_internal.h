/* Small rows of the tables about copies, and the bodies of their commands. Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_COPIES_KEYS_INTERNAL_H
#define CHRONOS_STATE_COPIES_KEYS_INTERNAL_H

#include "state/copies/read.h"
#include "state/hosts/keys_internal.h"

/* A group is the SHA-256 of a text: the name of a host, "" for `all`, or an entry. */
enum { COPIES_GROUP_SIZE = 32 };
/* The key of a group, or the prefix of its jobs. */
struct row_key copies_group_key(const struct row_table *table, const char *text);

enum host_walk_part { WALK_ITS_COPIES, WALK_NAMED_JOBS, WALK_JOBS_FOR_ALL, WALK_END };
struct host_walk_row {
    int64_t changed_ms; /* new copies start after it */
    int64_t part;
    struct id job; /* that was last */
};

/* The bodies of the commands. Damage fails the reader. */
void take_copy_adoption(struct reader *r, struct copy_adoption *ret);
void take_copy_drop(struct reader *r, struct copy_drop *ret);
void take_copy_confirmation(struct reader *r, struct copy_confirmation *ret);

#endif
