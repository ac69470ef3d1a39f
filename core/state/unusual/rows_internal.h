/* Keys and rows about unusual runs, which share the table `copies`. Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_UNUSUAL_ROWS_INTERNAL_H
#define CHRONOS_STATE_UNUSUAL_ROWS_INTERNAL_H

#include "state/hosts/keys_internal.h"
#include "state/unusual/judge.h"
#include "state/unusual/unusual.h"

#define STATE_UNUSUAL STATE_COPIES

/* Key = u8 kind and the parts below. Each row begins with the format byte. */
enum unusual_kind {
    UNUSUAL_HISTORY = 48, /* job, host (0: the job as a whole), u8 hour: struct usual_hour, or see HOUR_OF_HISTORY */
    UNUSUAL_BY_HOST,      /* host, job: the host has a history of the job; number row: 0 */
    UNUSUAL_NOTE,         /* run: struct unusual_note */
    UNUSUAL_HOSTS,        /* run: struct unusual_hosts */
    UNUSUAL_TOLD,         /* job; number row: the minute (by the stamps) of its newest event */
    UNUSUAL_KIND_END
};
enum { HOUR_OF_HISTORY = 24 }; /* the row is the struct usual_history */

static inline bool is_unusual_key(enum state_table table, struct bytes key)
{
    return table == STATE_UNUSUAL && key.size > 0 && *(const uint8_t *)key.data >= UNUSUAL_HISTORY &&
           *(const uint8_t *)key.data < UNUSUAL_KIND_END;
}

struct fleet_key unusual_run_key(enum unusual_kind kind, const struct id *execution);
struct fleet_key usual_key(uint64_t job, uint32_t host, unsigned hour);

/* The hosts on which a run was unusual so far. */
struct unusual_hosts {
    int64_t count;
    char names[200];                                   /* the first ones, with commas */
    char first[HOST_NAME_TEXT_SIZE + USUAL_NOTE_SIZE]; /* the note of the first one; with `all`, after its name */
};

/* A struct of 16-bit words; `size` in bytes. */
void usual_words_encode(const void *words, size_t size, struct buffer *out);
must_use enum status usual_words_decode(struct bytes row, void *ret, size_t size, struct error *err);
void unusual_note_encode(const struct unusual_note *note, struct buffer *out);
must_use enum status unusual_note_decode(struct bytes row, struct unusual_note *ret, struct error *err); /* no id */
void unusual_hosts_encode(const struct unusual_hosts *hosts, struct buffer *out);
must_use enum status unusual_hosts_decode(struct bytes row, struct unusual_hosts *ret, struct error *err);
must_use enum status unusual_check_row(struct bytes key, struct bytes row, struct error *err); /* as state_check_row */

#endif
