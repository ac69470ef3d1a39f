/* Watched jobs (feature level 4): the crontab lines of hosts whose agent replaces cron. The files are the only truth.
 *
 * Such a job is autonomous, has `cron_entry`, and its id is that of the entry. Its copies (state/copies/rows.h, with
 * `is_line`) follow from what agents list, and get no orders. It is enabled while a host has its line; afterwards it is
 * retired, and retention deletes it. Its settings belong to user and command, which `rules.watched` stands for.
 *
 *   watched_jobs_table   rules.watched, id of a job
 *   watched_edits_table  rules.watched: a person has edited one of these jobs, and steps give its settings to the
 * others host_lines_table     host: how many copies with `is_line` it has failing_lines_table  serial of a job whose
 * problem has `is_of_takeover` */
#ifndef CHRONOS_STATE_WATCHED_WATCHED_H
#define CHRONOS_STATE_WATCHED_WATCHED_H

#include "lib/base/codec.h"
#include "state/copies/rows.h"
#include "state/state.h"

/* The value in watched_jobs_table. Before level 5, a node set `guarded` by the text of the command. */
enum { GUARDS_GUESSED, GUARDS_OBSERVED };

/* The members of the document that are settings. The list ends with NULL. */
extern const char *const watched_settings[];

struct watched_edit {
    struct id job;
    struct id last; /* the job that a step has looked at last */
};

/* HOST_LINES: what an agent says about a line. An item is void unless its host has `link`. Neighbouring items of one
 * job are fastest. */
struct line_report {
    struct id job;
    int64_t host, link;
    int64_t is_gone;
    int64_t start_after_ms, last_due_ms; /* as in copy_confirmation */
    int64_t has_left, is_from_takeover;  /* as in protocol_copy, like the next one */
    struct id former;
    int64_t has_results;     /* a line that is gone still needs its copy */
    int64_t is_in_inventory; /* the item only says that the line is not deleted any more; the real cron may have it */
    /* They create the job if there is none. Empty: the state or an earlier item has it. */
    struct bytes spec, document;
};
void host_lines_encode(const struct line_report *items, uint32_t count, struct buffer *out);
void take_line_report(struct reader *r, struct line_report *ret); /* borrows; damage fails the reader */

/* Whether the item changes the state, if there is room for it. `copy` NULL: there is none. */
bool line_report_is_news(const struct copy_row *copy, const struct line_report *item);
/* TOO_MANY: a limit allows no further line on this host. `has_job`: the job of the line exists. */
must_use enum status state_find_room_for_line(struct state_view *view, const struct copy_census *census, uint32_t host,
                                              bool has_job, struct error *err);

/* The newest due time of a line on one host that has run, or was missed. */
struct line_result {
    unsigned status; /* as host_run_status; SKIPPED: it was missed */
    int64_t due_ms;
    bool is_declined;
};
/* `job`: its serial. NOT_FOUND: there is none. */
must_use enum status state_get_line_result(struct state_view *view, uint64_t job, uint32_t host,
                                           struct line_result *ret, struct error *err);

#endif
