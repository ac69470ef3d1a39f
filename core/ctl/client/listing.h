/* Tables of the JSON objects of an answer. A command declares its columns:
 *
 *   static const struct column columns[] = {
 *       {"NAME", .member = "name"},
 *       {"SINCE", .member = "since", .write = cell_time},
 *       {"NODE", .member = "node_id", .shown = SHOWN_IF_WIDE},
 *       END_OF_COLUMNS,
 *   }; */
#ifndef CHRONOS_CTL_CLIENT_LISTING_H
#define CHRONOS_CTL_CLIENT_LISTING_H

#include "ctl/client/invocation.h"
#include "ctl/client/row_list.h"

/* The argument of a column's writer, which sets `text` and perhaps `style`. The table escapes the text. */
struct cell {
    const struct invocation *invocation;
    const cJSON *object; /* the row, or the column's `within`; may be NULL */
    const char *member;  /* of the column */
    const void *arg;     /* of the layout */
    bool is_wide;        /* --wide is given */
    struct buffer *text; /* empty at first */
    enum cell_style style;
};

struct column {
    const char *header;
    const char *header_for_people; /* NULL: the same */
    const char *within;            /* the member of the row that has `member`; NULL: the row has it */
    const char *member;
    void (*write)(struct cell *cell); /* NULL: cell_string */
    const char *if_empty;             /* NULL: "-" */
    const char *usual;                /* people do not get the column if each row has this text; may be NULL */
    enum { SHOWN_ALWAYS, SHOWN_IF_WIDE, SHOWN_IF_WANTED } shown;
};
/* clang-format off */
#define END_OF_COLUMNS {.header = NULL}
/* clang-format on */

struct layout {
    const struct column *columns;
    size_t cell_width_max; /* without --wide; 0: no limit */
    bool wants_optional;   /* the columns with SHOWN_IF_WANTED */
    const void *arg;       /* for the writers */
};

/* Prints a row for each element of `rows`, which may be NULL. */
int listing_show(struct invocation *invocation, struct layout layout, const cJSON *rows);
/* The same for a list of any length. */
int listing_show_list(struct invocation *invocation, struct layout layout, struct row_list *rows);

/* For a command that selects the rows, or prints the table itself. The caller frees `table`. Do not copy it. */
struct listing {
    const struct invocation *invocation;
    struct layout layout;
    bool is_wide;
    const char *headers[TABLE_COLUMNS_MAX + 1];
    struct table table;
};
void listing_init(struct listing *listing, const struct invocation *invocation, struct layout layout);
void listing_add(struct listing *listing, const cJSON *row);

/* --- writers of the column's member; they write nothing if it is missing --- */

void cell_string(struct cell *cell);
void cell_status(struct cell *cell);   /* in the colour of a run's status or of a state of health */
void cell_validity(struct cell *cell); /* green for "valid", otherwise faint */
void cell_time(struct cell *cell);     /* relative, or exact with --wide */
void cell_duration(struct cell *cell); /* of milliseconds */
void cell_size(struct cell *cell);     /* of bytes */
void cell_number(struct cell *cell);   /* nothing for a negative one */
void cell_positive(struct cell *cell); /* nothing for 0, too */

/* --- writers for which a missing member is 0, false or empty --- */

void cell_count(struct cell *cell);
void cell_length(struct cell *cell); /* of a list */
void cell_yes_no(struct cell *cell);

/* --- for other writers --- */

void cell_put(struct cell *cell, enum cell_style style, const char *text); /* `text` may be NULL */
void cell_put_time(struct cell *cell, const char *time);                   /* as cell_time; `time` may be NULL */
const cJSON *cell_value(const struct cell *cell);                          /* the column's member, or NULL */

#endif
