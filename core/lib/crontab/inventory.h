/* The inventory of one host as bytes: its notes, and its entries with their places. The same files give the same bytes.
 * No bytes at all are an empty inventory. All readers are safe for bytes from the network, and their results point into
 * these bytes. Pure; any thread. */
#ifndef CHRONOS_LIB_CRONTAB_INVENTORY_H
#define CHRONOS_LIB_CRONTAB_INVENTORY_H

#include "lib/base/codec.h"
#include "lib/crontab/entry.h"
#include "lib/crontab/obstacle.h"

enum {
    CRON_INVENTORY_ENTRIES_MAX = 10000,
    CRON_INVENTORY_SIZE_MAX = 8 << 20,
    CRON_NOTES_MAX = 100,
    CRON_NOTES_SIZE_MAX = 16 << 10,
    CRON_PATH_MAX = 400,
    CRON_PLACE_SIZE_MAX = CRON_PATH_MAX + 38,
    CRON_DIGEST_SIZE = 16, /* of a file */
};

/* Where a host has an entry. */
struct cron_place {
    const char *path;                      /* absolute on the host; UTF-8 */
    uint32_t line;                         /* from 1; 0: the whole file */
    uint8_t file_digest[CRON_DIGEST_SIZE]; /* cron_table_digest; zeros for other kinds than CRONTAB */
    enum cron_obstacle obstacle;
    struct id job; /* of the line's marker; zero: not adopted. With a job, the obstacle is NONE */
};
/* Cuts a long path, and replaces its control characters and its bytes that are not UTF-8. */
void cron_place_encode(const struct cron_place *place, struct buffer *out);
must_use bool cron_place_decode(struct bytes bytes, struct cron_place *ret);

/* A REFUSAL has its cause in `path`. It travels as UNREADABLE with this line, because old nodes refuse new kinds. */
#define CRON_REFUSAL_LINE UINT32_MAX

struct cron_note {
    enum cron_note_kind kind;
    const char *path;
    uint32_t line; /* 0: the whole file */
};
/* `notes` is a reader_of the encoded notes. False at the end, or with notes->failed. */
bool cron_note_next(struct reader *notes, struct cron_note *ret);
bool cron_notes_say_stopped(struct bytes encoded); /* the host has lines in crontabs, and cron is not running */

/* An id can occur several times on a host; the places that cron runs come first. */
struct cron_item {
    struct bytes entry_bytes, place_bytes;
    struct cron_entry entry;
    struct cron_place place;
};

struct cron_inventory_reader {
    struct bytes notes; /* encoded, and checked */
    struct reader items;
    uint32_t count;
    bool failed; /* malformed, or beyond a limit */
};
/* The reader is a value: a copy of it continues at the same item. */
struct cron_inventory_reader cron_inventory_reader_of(struct bytes inventory);
/* False at the end, or with `failed`. */
bool cron_inventory_next(struct cron_inventory_reader *reader, struct cron_item *ret);

/* At a limit the writer adds the note LIMIT instead, once. */
struct cron_inventory_writer {
    struct buffer notes, items;
    uint32_t note_count, count;
    bool is_full, has_last_note; /* is_full: it takes no more entries */
};
void cron_inventory_writer_init(struct cron_inventory_writer *writer);
void cron_inventory_add(struct cron_inventory_writer *writer, struct bytes entry, const struct cron_place *place);
void cron_inventory_add_note(struct cron_inventory_writer *writer, const struct cron_note *note);
/* Appends the inventory, and frees the writer. False: out of memory. */
must_use bool cron_inventory_finish(struct cron_inventory_writer *writer, struct buffer *out);

#endif
