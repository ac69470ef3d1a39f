/* The rows of a list of the API, however many there are. Their JSON texts wait in a spool, and a loop has only one row
 * as a tree. A command reads all pages before it prints anything, so a failed request never leaves half a list, and a
 * slow reader of the output keeps no request open.
 *
 *   auto_row_list struct row_list jobs = {.member = "jobs"};
 *   const int code = row_list_read(invocation, "/api/v1/jobs", 0, &jobs);
 *   ...
 *   const cJSON *job;
 *   ROW_LIST_EACH(job, &jobs)
 *       ...
 *
 * Functions that return an int report their error and return an exit code. */
#ifndef CHRONOS_CTL_CLIENT_ROW_LIST_H
#define CHRONOS_CTL_CLIENT_ROW_LIST_H

#include "ctl/client/invocation.h"

struct row_list {
    const char *member;          /* the field of a page that has the rows */
    const char *const *left_out; /* NULL-terminated: fields that row_list_read drops from each row. NULL: none */
    int64_t count;
    cJSON *summary; /* the fields complete_since, deleted and next_cursor of the last page */
    /* A loop that fails reports it, sets this, and ends. All later loops are empty, and the list cannot be printed. */
    int code;
    void (*edit)(void *arg, cJSON *row); /* NULL: not used. Changes each whole row before a loop gets it */
    void *edit_arg;
    struct spool texts;
};
void row_list_deinit(struct row_list *list);
#define auto_row_list __attribute__((cleanup(row_list_deinit)))

/* Appends the rows of all pages, at most `limit` (0: all). `path` must have no limit and no cursor. */
int row_list_read(struct invocation *invocation, const char *path, int64_t limit, struct row_list *list);
void row_list_add(struct row_list *list, const cJSON *row); /* appends a copy */
/* Keeps the first `limit` rows (0: all) for which `is_kept` is true. It gets only `field` of a row. */
int row_list_keep(struct row_list *list, const char *field, bool (*is_kept)(const void *arg, const cJSON *row),
                  const void *arg, int64_t limit);

const char *row_list_cursor(const struct row_list *list); /* of the row after the last one; NULL: there is none */
bool row_list_has_field(struct row_list *list, const char *name); /* in any row */

/* Prints the list for -o json or -o yaml, or for -o name the field `name` of each row, or else its id. */
int row_list_print(struct invocation *invocation, struct row_list *list, const char *name);
/* Builds the whole response in memory, as rest_list does. */
int row_list_to_json(struct row_list *list, cJSON **ret);

/* --- loops --- */

/* Start with `{.list = list}`. */
struct row_walk {
    struct row_list *list;
    const char *const *fields; /* NULL-terminated: a row has only these, which is much faster. NULL: all */
    uint64_t position;         /* of the last row that the walk has returned */
    cJSON *row;
    struct spool_reader reader;
    struct buffer chosen;
};
void row_walk_deinit(struct row_walk *walk);
/* The row belongs to the walk, and is valid until the next call. NULL: the list has ended, or has failed. */
cJSON *row_walk_next(struct row_walk *walk);
cJSON *row_walk_take(struct row_walk *walk);                  /* gives the last row to the caller, who deletes it */
void row_walk_seek(struct row_walk *walk, uint64_t position); /* the next row is the one with this position */
#define auto_row_walk __attribute__((cleanup(row_walk_deinit)))

#define ROW_LIST_EACH(row, rows) ROW_LIST_EACH_WITH(row, rows, NULL)
#define ROW_LIST_EACH_WITH(row, rows, only)                                                                            \
    for (auto_row_walk struct row_walk row##_walk = {.list = (rows), .fields = (only)};                                \
         ((row) = row_walk_next(&row##_walk)) != NULL;)
#define FIELD_NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

#endif
