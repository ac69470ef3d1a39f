/* The keys of the table `copies`, for readers, apply and the check. Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_COPIES_KEYS_INTERNAL_H
#define CHRONOS_STATE_COPIES_KEYS_INTERNAL_H

#include "state/copies/read.h"
#include "state/hosts/keys_internal.h"

/* Key = u8 kind and the parts below. A job is its id, a host 4 bytes. */
enum copies_kind {
    COPIES_CENSUS = 1,
    COPIES_JOB,       /* job: struct job_copies */
    COPIES_COPY,      /* job, host: struct copy_row */
    COPIES_BY_HOST,   /* host, job; number row: 0 */
    COPIES_HOST,      /* host; number row: its live copies, never 0 */
    COPIES_PLACED,    /* group, job; number row: 0. Autonomous jobs that are not adopted */
    COPIES_GROUP,     /* group; number row: how many it has, never 0 */
    COPIES_ENTRY,     /* group of a `cron_entry`, job; number row: 0 */
    COPIES_JOB_WALK,  /* job: its copies must be looked at; number row: the host that was last */
    COPIES_HOST_WALK, /* host: likewise; struct host_walk_row */
    COPIES_TOMBSTONE, /* public key; number row: its number */
    COPIES_GRAVE,     /* that number (4), public key; number row: 0 */
    COPIES_DOCUMENT,  /* job, host: struct copy_document */
    COPIES_KIND_END,
};

/* A group is the SHA-256 of a text: the name of a host, "" for `all`, or an entry. */
enum { COPIES_GROUP_SIZE = 32 };
/* Parts that are NULL or 0 are left out, so that the key can be the front of others. */
struct fleet_key copies_key(enum copies_kind kind, const struct id *job, uint32_t host);
struct fleet_key copies_host_key(enum copies_kind kind, uint32_t host, const struct id *job);
struct fleet_key copies_group_key(enum copies_kind kind, const char *text, const struct id *job);

enum host_walk_part { WALK_ITS_COPIES, WALK_NAMED_JOBS, WALK_JOBS_FOR_ALL, WALK_END };
struct host_walk_row {
    int64_t changed_ms; /* new copies start after it */
    int64_t part;
    struct id job; /* that was last */
};
void host_walk_row_encode(const struct host_walk_row *row, struct buffer *out);
must_use enum status host_walk_row_decode(struct bytes row, struct host_walk_row *ret, struct error *err);

/* The bodies of the commands. Damage fails the reader. */
void take_copy_adoption(struct reader *r, struct copy_adoption *ret);
void take_copy_drop(struct reader *r, struct copy_drop *ret);
void take_copy_confirmation(struct reader *r, struct copy_confirmation *ret);

/* check.c: as hosts_check_row and hosts_row_needs. */
must_use enum status copies_check_row(struct bytes key, struct bytes row, struct error *err);
bool copies_row_needs(struct bytes key, struct bytes row, enum state_table *ret_table, struct fleet_key *ret_key);

#endif
