/* Keys and small rows of the tables about hosts, for readers, apply and the check. Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_HOSTS_KEYS_INTERNAL_H
#define CHRONOS_STATE_HOSTS_KEYS_INTERNAL_H

#include "state/hosts/read.h"
#include "state/state_internal.h"

/* Table `fleet`, key = u8 kind and the parts below. A number row is the format byte and a u32. */
enum fleet_kind {
    FLEET_CENSUS = 1,
    FLEET_NAME,  /* name; number row: the host */
    FLEET_KEY,   /* public key; number row: the host */
    FLEET_TOKEN, /* digest */
    FLEET_CLUSTER_KEY,
    FLEET_ADDRESSES, /* name of a node; the format byte and texts */
    FLEET_JOB,       /* job */
    FLEET_LANE,      /* host, job, run: the host run has not ended; number row: enum lane_entry */
    FLEET_VISIT,     /* host, job (0: all): these host runs must be looked at; the format byte, job and run seen last */
    FLEET_SELECTING, /* job, run: rounds get their hosts in this order; number row: 0, as in the next four */
    FLEET_WANTS_PLACE, /* job, run: only `at_once` keeps it from starting a host */
    FLEET_DUE,         /* run: its rollout has a due_ms */
    FLEET_ROUND,       /* run: its rollout has `all` */
    FLEET_SINGLE,      /* host, run: its rollout has this one host */
    FLEET_HEALTH,      /* job, host: struct host_health */
    FLEET_LEDGER,      /* job, host: struct ledger. This one and the following: state/results */
    FLEET_BEHIND,      /* job, host: it has announced further results; number row: 0 */
    FLEET_RECHECK,     /* job, host: these rounds must follow the ledger */
    FLEET_BACKLOG,     /* job: struct backlog */
    FLEET_DUE_RUN,     /* job, run: its rollout has `has_copies`; number row: 0, as in the next one */
    FLEET_LATE,        /* job, run: its rollout is late, and has not ended */
    FLEET_KIND_END
};
enum lane_entry { LANE_COMING, LANE_WAITING, LANE_ADMITTED, LANE_UNKNOWN, LANE_AWAITED };

/* Table `rollouts`, key = execution id, u8 kind and the parts below. */
enum rollout_part {
    PART_HEAD = 1,
    PART_PLAN,   /* the job's row of `sched` when the run was created */
    PART_RUN,    /* the last row of `open`, if a late result may correct the ended run */
    PART_TIMER,  /* stamp (8), host; number row: 0 */
    PART_READY,  /* enum ready_class (8), host; number row: 0 */
    PART_DIGEST, /* 8 bytes of the digest of a result; number row: its group */
    PART_COUNT,  /* group; number row: its count */
    PART_GROUP,  /* group; struct output_group without the count */
    PART_PACKED, /* last host; the format byte and struct packed_range, ascending */
    PART_END
};
enum ready_class { READY_WITH_PLACE, READY_BEGUN, READY_SUSPECT, READY_OTHER };

/* Hosts, groups and the like take 4 bytes; jobs 8. */
struct fleet_key {
    uint8_t bytes[1 + HOST_NAME_BYTES_MAX + 1];
    size_t size;
};
#define FLEET_BYTES(key) ((struct bytes){(key).bytes, (key).size})
void key_add_bytes(struct fleet_key *key, const void *data, size_t size);
void key_add_number(struct fleet_key *key, uint64_t number, size_t size);
uint64_t key_number(const void *at, size_t size);
struct fleet_key host_key(uint32_t host);
struct fleet_key host_run_key(const struct id *execution, uint32_t host);
struct fleet_key fleet_key(enum fleet_kind kind, const void *data, size_t size);
/* Parts that are 0 or NULL are left out, so that the key can be the front of others. */
struct fleet_key fleet_key_of(enum fleet_kind kind, uint32_t host, uint64_t job, const struct id *execution);
struct fleet_key part_key(const struct id *execution, enum rollout_part part, uint32_t number); /* likewise */

enum { NUMBER_ROW_SIZE = 5, VISIT_ROW_SIZE = 1 + SERIAL_KEY_SIZE + ID_SIZE };
must_use enum status number_row_decode(struct bytes row, uint32_t *ret, struct error *err);

/* What the rounds of a job share. A job with nothing but zeros has no row. */
struct fleet_job {
    int64_t places, open_runs;
    struct id stopped;                     /* the newest round that was stopped, until a later one gets through */
    struct id newest[ROLLOUT_ROUNDS_KEPT]; /* ended rounds that are not packed, the newest first */
};
void fleet_job_encode(const struct fleet_job *job, struct buffer *out);
must_use enum status fleet_job_decode(struct bytes row, struct fleet_job *ret, struct error *err);

/* What a job with `all` last did on a host. Times are due times; 0: none. */
struct host_health {
    unsigned status; /* of the newest host run that had an attempt; PENDING: none */
    int64_t ran_ms;
    int64_t missed_ms; /* the newest run that the host missed; it counts while it is later than ran_ms */
    enum reason missed_for;
};
void host_health_encode(const struct host_health *health, struct buffer *out);
must_use enum status host_health_decode(struct bytes row, struct host_health *ret, struct error *err);

void output_group_encode(const struct output_group *group, struct buffer *out);
must_use enum status output_group_decode(struct bytes row, struct output_group *ret, struct error *err);

/* Consecutive hosts with the same end. */
struct packed_range {
    uint32_t first;
    uint16_t count;
    uint8_t outcome, reason, group;
};
void put_packed_range(struct buffer *out, const struct packed_range *range);
struct packed_range take_packed_range(struct reader *r);

/* The bodies of the commands: each item is a blob. Damage fails the reader. */
void put_item(struct buffer *out, const void *item, const struct member_field *table, size_t count);
void take_item(struct reader *r, void *ret, size_t size, const struct member_field *table, size_t count);
void end_command(struct buffer *out); /* after put_tagged_header and the body */
void take_host_join(struct reader *r, struct host_join *ret);
void take_host_presence(struct reader *r, struct host_presence *ret);
void take_host_edit(struct reader *r, struct host_edit *ret);
void take_rollout_control(struct reader *r, struct rollout_control *ret);
void take_host_report(struct reader *r, struct host_report *ret);

/* read.c. The first row from `from` on, or the last one up to it, whose key begins as `from` does for `front` bytes.
 * The row is a copy of at most VISIT_ROW_SIZE bytes. NOT_FOUND: there is none. */
struct found_row {
    struct fleet_key key;
    uint8_t row[VISIT_ROW_SIZE];
};
must_use enum status fleet_seek(struct state_view *view, enum state_table table, const struct fleet_key *from,
                                size_t front, bool descending, struct found_row *ret, struct error *err);
must_use enum status fleet_get(struct state_view *view, enum state_table table, const struct fleet_key *key,
                               struct bytes *ret, struct error *err);
must_use enum status fleet_get_number(struct state_view *view, enum state_table table, const struct fleet_key *key,
                                      uint32_t *ret, struct error *err);

/* check.c: as state_check_row, for the four tables. */
must_use enum status hosts_check_row(enum state_table table, struct bytes key, struct bytes row, struct error *err);
/* The row that a valid row needs. False: none. */
bool hosts_row_needs(enum state_table table, struct bytes key, struct bytes row, enum state_table *ret_table,
                     struct fleet_key *ret_key);

#endif
