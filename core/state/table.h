/* Typed tables (docs/internals/recipes.md, "Add a table"). A `struct row_table` describes a key space within a table of
 * the store: its keys, its rows, and what limits it. Readers, apply and the check all work from that description.
 *
 *   status = row_get(view, KEY(&marks_table, serial), &marks, err);
 *
 *   struct rows rows = rows_of(view, KEY(&backfills_table, serial), err);
 *   while (!status && rows_next(&rows, &backfill))
 *       status = show(key_id(&rows.key, 1), &backfill);
 *   return rows_end(&rows, status);
 *
 * NOT_FOUND leaves `err` and the row unchanged. Any other error names table and key, and leaves the row in any state.
 * state/apply/apply_internal.h has the writes.
 *
 * The rows of a table with `owns_bytes`, such as specs, job rows, open runs and hosts, own their texts. These are valid
 * until the variable that got the row leaves its scope or gets another row, and at most until the view or the log entry
 * ends. The view holds one copy for each such variable, so the caller frees nothing, and a loop reuses the memory. An
 * assigned struct borrows from the original. Any other row borrows from the store until the next read or write. */
#ifndef CHRONOS_STATE_TABLE_H
#define CHRONOS_STATE_TABLE_H

#include "state/rows/members.h"
#include "state/state.h"

/* --- the description --- */

enum key_part_type { PART_NONE, PART_CONSTANT, PART_NUMBER, PART_FIXED, PART_OPTIONAL, PART_TEXT, PART_NAME };
struct key_part {
    uint8_t type;      /* enum key_part_type */
    uint8_t size;      /* 0: it varies */
    uint32_t min, max; /* the value of a number (max 0: any), or the size of a text */
};
/* Numbers are big-endian, so that keys sort by them. */
/* clang-format off */
#define KEY_CONSTANT(size, value) {PART_CONSTANT, size, value, value}
#define KEY_KIND(value)           KEY_CONSTANT(1, value) /* tells the key spaces of one table of the store apart */
#define KEY_RANGE(size, min, max) {PART_NUMBER, size, min, max}
#define KEY_U32                   KEY_RANGE(4, 0, 0)
#define KEY_U64                   KEY_RANGE(8, 0, 0)
#define KEY_FIXED(size)           {PART_FIXED, size, 0, 0}
#define KEY_ID                    KEY_FIXED(16)
#define KEY_OPTIONAL_ID           {PART_OPTIONAL, 16, 0, 0} /* only as the last part */
#define KEY_TEXT(min, max)        {PART_TEXT, 0, min, max}  /* with its NUL */
#define KEY_NAME(min, max)        {PART_NAME, 0, min, max}  /* without its NUL; only as the last part */
/* clang-format on */

/* What keeps a table from growing for ever; one or several. unit.state_tables checks the rules in these comments. */
enum row_limit {
    LIMIT_AGE = 1, /* state/retention/walks.c lists the table */
    LIMIT_BYTES = 2,
    LIMIT_COUNT = 4,
    /* A row is deleted with its row of `owner`, at the latest. Alone, that limits a table only if its key has no more
     * values than the key of `owner`: any number of rows could belong to one job. */
    LIMIT_OWNER = 8,
    LIMIT_INDEX = 16, /* with LIMIT_OWNER: one row for each row of `owner`, under a longer key */
    LIMIT_WORK = 32,  /* a queue, which the leader empties without help */
};

enum { KEY_PARTS_MAX = 5, ROW_KEY_MAX = 255, ROW_STRUCT_MAX = 16384 };

struct row_key;
/* For rows that leave a part to another row. Each read of a view completes them, so readers see no difference. */
struct partial_rows {
    bool (*is_partial)(const void *row);
    /* Appends the part to `out`, which has space for `size_max` more bytes, and lets the row borrow it. */
    enum status (*complete)(struct state_view *view, const struct row_key *key, void *row, struct buffer *out,
                            struct error *err);
    size_t size_max;
};

struct row_table {
    const char *name;
    enum state_table store;
    struct key_part key[KEY_PARTS_MAX + 1];
    struct {
        unsigned by; /* enum row_limit */
        const char *how;
        const struct row_table *owner;
    } limit;

    /* The row: one of the ROW_ macros sets these. */
    size_t row_size; /* of the struct; at most ROW_STRUCT_MAX */
    const struct member_field *fields;
    size_t field_count;
    void (*encode)(const void *row, struct buffer *out);
    enum status (*decode)(const struct row_key *key, struct bytes bytes, void *ret, struct error *err);
    bool owns_bytes;

    /* The following ones are optional. The first two are for ROW_FIELDS. */
    void (*take_key)(const struct row_key *key, void *row); /* sets the members that only the key has */
    bool (*is_possible)(const void *row);                   /* false: the row is damaged */
    const struct partial_rows *partial;
    /* A further rule, only for rows that others wrote: in snapshots, and for `chronos store check`. */
    bool (*is_valid)(const struct row_key *key, const void *row);
    /* `chronos store check` reports a row without this other one. The key of that one has these values of this key. */
    struct {
        const struct row_table *table;
        uint8_t values[KEY_PARTS_MAX];
        const char *problem; /* NULL: a general sentence */
    } needs;
};

/* A struct as tagged fields (state/rows/members.h). New tables use this one. */
#define ROW_FIELDS(type, members)                                                                                      \
    .row_size = sizeof(struct type), .fields = members, .field_count = sizeof members / sizeof *members
/* A layout of its own, with the functions <codec>_write and <codec>_read. */
#define ROW_CODEC(type, codec) .row_size = sizeof(type), .encode = codec##_write, .decode = codec##_read
/* The format byte, then: nothing; a u32; at least one byte. */
#define ROW_EMPTY .encode = empty_row_write, .decode = empty_row_read
#define ROW_NUMBER ROW_CODEC(uint32_t, number_row)
#define ROW_TEXT ROW_CODEC(struct bytes, text_row)
#define DECLARE_CODEC(codec)                                                                                           \
    void codec##_write(const void *row, struct buffer *out);                                                           \
    must_use enum status codec##_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
DECLARE_CODEC(empty_row);
DECLARE_CODEC(number_row);
DECLARE_CODEC(text_row);
/* Defines the two functions for a struct that has <type>_encode and <type>_decode. */
#define CODEC_OF(type)                                                                                                 \
    static void type##_write(const void *row, struct buffer *out)                                                      \
    {                                                                                                                  \
        type##_encode(row, out);                                                                                       \
    }                                                                                                                  \
    static enum status type##_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)        \
    {                                                                                                                  \
        (void)key;                                                                                                     \
        return type##_decode(bytes, ret, err);                                                                         \
    }                                                                                                                  \
    enum { type##_has_codec }

/* --- keys --- */

/* A key, or a prefix of keys. The parts that are no constants are its values, numbered from 0. */
struct row_key {
    const struct row_table *table;
    uint16_t size;
    uint8_t parts;                  /* that it has so far */
    uint8_t bytes[ROW_KEY_MAX + 8]; /* a number is always stored with 8 bytes */
};

/* KEY(&table, values...) is a `struct row_key *` that lives to the end of its block. With fewer values than the table
 * has, it is a prefix. A value is a number, a `struct id *`, a text, a `uint8_t *` for KEY_FIXED, or `struct bytes`.
 * The caller checks the size of a text that users give. */
#define KEY(...) KEY_SELECT(__VA_ARGS__, KEY_4, KEY_3, KEY_2, KEY_1, KEY_0, )(__VA_ARGS__)
/* Adds the next value to a prefix, and returns it. */
#define key_add(key, value)                                                                                            \
    _Generic((value), struct id *: key_add_id, const struct id *: key_add_id, char *: key_add_text, const char *: key_add_text, uint8_t *: key_add_fixed, const uint8_t *: key_add_fixed, struct bytes: key_add_bytes, default: key_add_number)(key, value)

static inline struct bytes key_bytes(const struct row_key *key)
{
    return (struct bytes){key->bytes, key->size};
}
/* The prefix and any further bytes, such as the cursor of a list: a place for rows_from. What does not fit is cut. */
struct row_key key_extended(const struct row_key *prefix, struct bytes rest);
/* False: the table has no such key. */
bool key_parse(const struct row_table *table, struct bytes bytes, struct row_key *ret);
/* The value with this number, of a complete key. Bytes and texts are borrowed from it. */
struct bytes key_value(const struct row_key *key, unsigned index);
uint64_t key_number(const struct row_key *key, unsigned index);
struct id key_id(const struct row_key *key, unsigned index);
const char *key_text(const struct row_key *key, unsigned index);
/* Puts the table's name and the key in front of the message; returns err->code. */
enum status key_wrap_error(const struct row_key *key, struct error *err);

/* --- single rows. `ret` points to the table's struct; each call asserts its size --- */

#define row_get(view, key, ret, err) row_get_sized(view, key, ret, sizeof *(ret), err)
/* The row borrows from a copy in `kept`, so it outlives further reads and writes, and also the view. Not for
 * tables with partial rows. */
#define row_load(view, key, kept, ret, err) row_load_sized(view, key, kept, ret, sizeof *(ret), err)
/* Zeros where there is no row. */
#define row_get_or_zeros(view, key, ret, err) row_get_or_zeros_sized(view, key, ret, sizeof *(ret), err)
must_use enum status row_get_bytes(struct state_view *view, const struct row_key *key, struct bytes *ret,
                                   struct error *err);
/* Whether the row is there: as OK or NOT_FOUND, or in *ret. */
must_use enum status row_find(struct state_view *view, const struct row_key *key, struct error *err);
must_use enum status row_exists(struct state_view *view, const struct row_key *key, bool *ret, struct error *err);

/* For rows in changes and commands. Without the key, the members that only the key has are zero. */
#define row_decode(table, bytes, ret, err) row_decode_sized(table, NULL, bytes, ret, sizeof *(ret), err)
#define row_decode_at(key, bytes, ret, err) row_decode_sized(NULL, key, bytes, ret, sizeof *(ret), err)
#define row_encode(table, row, out) row_encode_sized(table, row, sizeof *(row), out)

/* --- the rows with a prefix, in the order of their keys --- */

/* It skips the rows of other tables with the same prefix. The caller may read and write between two rows. */
struct rows {
    struct row_key key; /* of the present row; a copy, which stays after the end */
    struct bytes bytes; /* the present row, encoded; borrowed until the next row or write */
    /* The caller may set this before the first row, to get the rows of other tables too; see `key.table`. */
    bool has_all_tables;

    const struct row_table *table;
    struct state_view *view;
    struct store_cursor cursor;
    struct buffer completed;
    uint16_t prefix_size;
    int32_t move;       /* enum chronos_cursor_op: the next one */
    enum status status; /* NOT_FOUND: there is no further row */
    struct error *err;
};
/* These read nothing yet. `from` and `after` begin with the prefix, and need not be complete keys. */
struct rows rows_of(struct state_view *view, const struct row_key *prefix, struct error *err);
struct rows rows_from(struct state_view *view, const struct row_key *prefix, const struct row_key *from,
                      struct error *err);
struct rows rows_after(struct state_view *view, const struct row_key *prefix, const struct row_key *after,
                       struct error *err);
/* Descending, from the last key up to `from`; NULL: from the last one. */
struct rows rows_backward(struct state_view *view, const struct row_key *prefix, const struct row_key *from,
                          struct error *err);

/* False: there is no further row, or an error, which rows_end returns. */
#define rows_next(rows, ret) (rows_next_key(rows) && rows_decode(rows, ret))
bool rows_next_key(struct rows *rows);
#define rows_decode(rows, ret) rows_decode_sized(rows, false, ret, sizeof *(ret))
/* For long scans. These save the copy of a row that would own its texts: they are borrowed as `bytes` is. */
#define rows_next_borrowed(rows, ret) (rows_next_key(rows) && rows_decode_borrowed(rows, ret))
#define rows_decode_borrowed(rows, ret) rows_decode_sized(rows, true, ret, sizeof *(ret))
/* Call it before the view ends. Returns `status`, or if that is OK, the error that has ended the rows. */
must_use enum status rows_end(struct rows *rows, enum status status);

/* rows_next and rows_end in one. NOT_FOUND: there is none. The texts that the row borrows from the store are gone. */
#define rows_first(rows, ret) rows_end(rows, rows_next(rows, ret) ? STATUS_OK : (rows)->status)
must_use enum status rows_first_key(struct rows *rows);
/* Counts up to `max` rows. */
must_use enum status rows_count(struct state_view *view, const struct row_key *prefix, uint32_t max, uint32_t *ret,
                                struct error *err);
must_use enum status rows_exist(struct state_view *view, const struct row_key *prefix, bool *ret, struct error *err);

/* --- for views and apply --- */

/* Ends the life of all rows that own their texts. The first function keeps the memory of small rows for further reads.
 */
void row_copies_clear(struct state_view *view);
void row_copies_free(struct row_copy **copies);

/* --- for the macros --- */

#define KEY_SELECT(table, a, b, c, d, macro, ...) macro
#define KEY_0(table) key_add_constants((struct row_key[]){key_blank(table)})
#define KEY_1(table, a) key_add(KEY_0(table), a)
#define KEY_2(table, a, b) key_add(KEY_1(table, a), b)
#define KEY_3(table, a, b, c) key_add(KEY_2(table, a, b), c)
#define KEY_4(table, a, b, c, d) key_add(KEY_3(table, a, b, c), d)
struct row_key key_blank(const struct row_table *table);
struct row_key *key_add_constants(struct row_key *key);
struct row_key *key_add_number(struct row_key *key, uint64_t number);
struct row_key *key_add_id(struct row_key *key, const struct id *id);
struct row_key *key_add_fixed(struct row_key *key, const uint8_t *bytes);
struct row_key *key_add_text(struct row_key *key, const char *text);
struct row_key *key_add_bytes(struct row_key *key, struct bytes value);
must_use enum status row_get_sized(struct state_view *view, const struct row_key *key, void *ret, size_t size,
                                   struct error *err);
must_use enum status row_load_sized(struct state_view *view, const struct row_key *key, struct buffer *kept, void *ret,
                                    size_t size, struct error *err);
must_use enum status row_get_or_zeros_sized(struct state_view *view, const struct row_key *key, void *ret, size_t size,
                                            struct error *err);
must_use enum status row_decode_sized(const struct row_table *table, const struct row_key *key, struct bytes bytes,
                                      void *ret, size_t size, struct error *err);
void row_encode_sized(const struct row_table *table, const void *row, size_t size, struct buffer *out);
bool rows_decode_sized(struct rows *rows, bool borrows, void *ret, size_t size);

#endif
