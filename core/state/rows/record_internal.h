/* Shared by the encoding of rows and commands: ids, enumerations, the format byte, and the JSON of a run. */
#ifndef CHRONOS_STATE_ROWS_RECORD_INTERNAL_H
#define CHRONOS_STATE_ROWS_RECORD_INTERNAL_H

#include <assert.h>

#include "lib/base/codec.h"
#include "state/rows/members.h"
#include "state/rows/record.h"

enum { ROW_FORMAT = 1, ROW_FORMAT_TAGGED = 2 /* feature level 2: ends in tagged fields */, ID_SIZE = 16 };
static_assert(sizeof(struct id) == ID_SIZE, "an id is its 16 bytes, in rows, keys and commands");

void put_id(struct buffer *b, const struct id *id);
struct id take_id(struct reader *r);
bool take_bool(struct reader *r);                    /* other values than 0 and 1 fail the reader */
uint8_t take_enum(struct reader *r, unsigned count); /* a value of `count` or more fails the reader */

/* Reads the format byte. CORRUPT: missing or unknown. `what` names the table in the message. */
must_use enum status row_open(struct reader *r, const char *what, struct error *err);
/* The same for a row that may have either format. *ret_fields: its tagged fields; empty with format 1. */
must_use enum status row_open_tagged(struct reader *r, const char *what, struct reader *ret_fields, struct error *err);
/* CORRUPT: the reader failed, or did not reach the end of the row. */
must_use enum status row_close(const struct reader *r, const char *what, struct error *err);

/* Rows that are a format byte and tagged fields, and the lines of their tables. */
void put_fields_row(struct buffer *out, const void *from, const struct member_field *table, size_t count);
must_use enum status take_fields_row(struct bytes row, const char *what, void *ret, const struct member_field *table,
                                     size_t count, struct error *err);
#define MEMBER(tag, type, member, kind)                                                                                \
    {                                                                                                                  \
        tag, offsetof(struct type, member), sizeof((struct type *)NULL)->member, kind                                  \
    }
#define INT(tag, type, member) MEMBER(tag, type, member, MEMBER_INT64)
#define TEXTS(tag, type, member) MEMBER(tag, type, member, MEMBER_TEXTS)
#define BYTES(tag, type, member) MEMBER(tag, type, member, MEMBER_BYTES)
#define ID(tag, type, member) MEMBER(tag, type, member, MEMBER_ID)
#define STRING(tag, type, member) MEMBER(tag, type, member, MEMBER_STRING)
#define COUNT(table) (sizeof(table) / sizeof(table)[0])
bool step_end_is_possible(const struct step_end *end);

/* rules.c: the fields of a row of `sched`, and of one of `open` */
void put_job_rules(struct buffer *out, const struct job_rules *rules);
void take_job_rules(struct reader *fields, struct job_rules *ret);
void put_run_extras(struct buffer *out, const struct run_extras *extras);
void take_run_extras(struct reader *fields, struct run_extras *ret);

/* Adds an ended attempt, and clears the attachment. A full history keeps the first one and the newest ones. */
void open_run_add_attempt(struct open_run *run, const struct attempt_record *attempt);

/* How a run ended, in addition to its open row. */
struct run_end {
    enum run_status status;
    enum reason reason;
    int64_t completed_ms;
    int64_t duration_ms; /* -1: it never started */
    struct bytes output_head, output_tail;
    uint64_t output_bytes;
    bool output_truncated;
    struct output_hashes hashes;
    const char *error;    /* of a run without an attempt; NULL: none */
    bool names_round;     /* feature level 3 */
    struct bytes outputs; /* feature level 3, of a success: values (values.h) */
    const char *warning;  /* feature level 4, of a run without an attempt; NULL: none */
    const char *unusual;  /* feature level 3, of a success: the note (state/unusual/); NULL: none */
};
const char *run_error(const struct open_run *run, const struct run_end *end); /* "": none */
/* Writes an ended run as the API returns it. `scratch` is a buffer for the output's text. */
void execution_json(const struct open_run *run, const struct run_end *end, struct buffer *scratch, struct buffer *out);

enum { SERIAL_KEY_SIZE = 8, RANGE_KEY_SIZE = 16 };

#endif
