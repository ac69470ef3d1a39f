/* The file `adoptions` of the data directory: one record for each adopted job. It has no secret. Blocks.
 *
 * Little-endian: a u32 CRC-32C of the rest, then each record as a blob, to which later versions may append fields. */
#ifndef CHRONOS_AGENT_CRON_LEDGER_H
#define CHRONOS_AGENT_CRON_LEDGER_H

#include "agent/cron/adoptions.h"
#include "lib/base/file.h"
#include "lib/crontab/inventory.h"

enum { LEDGER_RECORDS_MAX = 4096 };

struct adoption {
    struct id job, entry;
    uint8_t digest[CRON_DIGEST_SIZE];
    char path[CRON_PATH_MAX + 1];
    struct adoption_state state;
    int64_t intent_ms;       /* PENDING: a rename may have happened in the minute of this time; 0: none has */
    int64_t restored_ms;     /* RELEASED: when cron got the line back; 0: its comment stays */
    struct id shape;         /* of the line as it was adopted; zero: not known */
    struct id wording, work; /* of the line when it was last that of its job (lib/crontab/work.h); zero: not known */
    char agreed_zone[CRON_ZONE_MAX + 1]; /* that line and job last had in common; "": not known */
    struct id back_wording;              /* STOOD_DOWN: of the line that cron has, */
    uint32_t back_count;                 /* and the number of cron's lines in its file; 0: cron has none */
    int64_t lost_ms;                     /* LOST: since when */
    bool is_to_give_back;                /* STOOD_DOWN: the edited line still has its marker; not stored */
    int64_t started_ms;                  /* of its newest attempt, or of the agent; not stored */
    uint64_t users_stamp;                /* when its user was last looked up; not stored */
    bool lacks_user;                     /* not stored */
    bool is_forgotten;                   /* the copy is erased */
    int64_t failed_ms;                   /* of the last try to release it; not stored */
    bool is_missing;                     /* the last search of all files has not found the line; not stored */
    bool has_old_masks;                  /* 0.3.0 has adopted it, so the job has the masks of that version */
};

struct ledger {
    char path[FILE_PATH_SIZE];
    struct buffer memory;
    bool is_dirty; /* the caller sets it after a change of a record */
};

/* A missing or damaged file gives an empty ledger. Call cron_ledger_deinit in any case. */
must_use enum status cron_ledger_load(struct ledger *ledger, const char *data_dir, struct error *err);
void cron_ledger_deinit(struct ledger *ledger);
/* Makes the records durable, if they have changed. */
must_use enum status cron_ledger_sync(struct ledger *ledger, struct error *err);
/* INVALID: below `root`, a line that the agent runs has no marker. */
must_use enum status cron_ledger_check_markers(const char *data_dir, const char *root, struct error *err);

/* Adding and removing move the records. */
size_t cron_ledger_count(const struct ledger *ledger);
struct adoption *cron_ledger_at(const struct ledger *ledger, size_t index);
struct adoption *cron_ledger_find(const struct ledger *ledger, const struct id *job); /* NULL: none */
/* If the ledger is full, a forgotten record of a released job makes way. NULL: there is none, or no memory. */
struct adoption *cron_ledger_add(struct ledger *ledger, const struct id *job);
void cron_ledger_remove(struct ledger *ledger, struct adoption *adoption); /* the last record takes its place */

#endif
