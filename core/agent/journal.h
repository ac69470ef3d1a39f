/* The journal: a file of fixed size with the attempts that this host has taken, so that none starts twice.
 *
 * An attempt is bound to the journal's id and the boot id. If either changes, the cluster does not send it again. The
 * record of an attempt without a lease is synced before the start, so after a reboot the cluster can tell that such an
 * attempt never began, and assigns a new one. The journal takes a new id whenever it may lack a record: after damage,
 * and when anything but this module has changed the file.
 *
 * Blocks of 512 bytes, each with a CRC-32C: the header, then JOURNAL_RECORDS records. The file "<path>.mark" has the
 * inode and change time of the journal after its last write. No write needs free space. */
#ifndef CHRONOS_AGENT_JOURNAL_H
#define CHRONOS_AGENT_JOURNAL_H

#include "lib/base/error.h"
#include "lib/base/id.h"

enum {
    JOURNAL_BLOCK_SIZE = 512,
    JOURNAL_RECORDS = 1024,
    JOURNAL_JOB_SIZE = 144,
    JOURNAL_REFUSAL_SIZE = 256,
};

struct journal_record {
    struct id execution;
    uint32_t attempt;
    bool is_open; /* no node has stored the result */
    bool has_lease;
    uint32_t slot;           /* of the supervisor; unused after a refusal */
    int64_t taken_ms;        /* wall clock */
    uint8_t outcome, reason; /* enum run_status, enum reason; of a refusal, and once the record is closed */
    int32_t exit_code;
    char job[JOURNAL_JOB_SIZE];
    char refusal[JOURNAL_REFUSAL_SIZE]; /* why the attempt did not start; "": it did */
    uint64_t work;                      /* stray_work_digest; 0: an agent of 0.3.0 has written the record */
    int64_t due_ms;                     /* 0: likewise, or no schedule has caused the run */
    int64_t closed_ms, duration_ms;     /* the first by the cluster's clock; 0: likewise, or it is open */
    struct id counts_for; /* the job whose `concurrency` it counts for; zero: an older agent has written the record */
};

struct journal_entry {
    uint64_t sequence; /* grows with each new record; 0: unused */
    struct id execution;
    uint32_t attempt;
    bool is_open;
};

struct journal {
    int fd, mark_fd;
    struct id id;
    struct id whole_id; /* under which it has each synced record: `id`, the one before a power cut, or zero */
    bool is_paused;
    const char *renewal; /* why journal_open gave an existing journal a new id; NULL: it did not */
    uint64_t last_sequence;
    struct journal_entry entries[JOURNAL_RECORDS];
};

/* Makes the journal if it is missing. CORRUPT: a newer version wrote it. The caller holds the agent's lock. */
must_use enum status journal_open(const char *path, struct journal *journal, struct error *err);
void journal_close(struct journal *journal);
/* The index of the attempt's record, open or closed; -1: none. */
int journal_find(const struct journal *journal, const struct id *execution, uint32_t attempt);
must_use bool journal_read(const struct journal *journal, int index, struct journal_record *ret);
/* Writes over the oldest closed record. TOO_MANY: all are open. After any error, do not start the attempt. */
must_use enum status journal_add(struct journal *journal, const struct journal_record *record, int *ret_index,
                                 struct error *err);
must_use enum status journal_update(struct journal *journal, int index, const struct journal_record *record,
                                    struct error *err);
/* The index of the newest record that is older than the one at `index`; -1 begins and ends the list. */
int journal_older(const struct journal *journal, int index);
/* Durable when it returns. */
must_use enum status journal_set_paused(struct journal *journal, bool is_paused, struct error *err);
must_use enum status journal_sync(const struct journal *journal, struct error *err);
/* Starts to write the changes to the disk, and does not wait. */
void journal_flush(const struct journal *journal);

#endif
