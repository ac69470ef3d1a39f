/* The reader of crontab lines for `migrate crontab` and for `chronos --jobs`. It says what a line means in a dialect,
 * and what its author may not expect. The callers decide about users, names and the settings of the job.
 *
 * A line has no leading blanks and no line end. No message quotes a command or a value, because these may contain
 * secrets. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_READER_LINE_H
#define CHRONOS_LIB_CRONTAB_READER_LINE_H

#include "lib/base/buffer.h"
#include "lib/crontab/reader/timing.h"

/* Appends the name and the value; false if the line sets no variable. */
bool crontab_read_variable(const char *line, enum cron_dialect dialect, struct buffer *name, struct buffer *value);

/* A line with a schedule. It borrows from the line. */
struct crontab_entry {
    enum cron_dialect dialect;
    const char *line;
    struct cron_timing timing;
    struct buffer user;           /* empty without a user column */
    const char *text;             /* the command as it is written; may be "" */
    struct buffer command, input; /* what the shell gets */
    bool has_input;               /* a "%" has ended the command */
    bool has_backslashes;         /* two backslashes have become one */
};
#define auto_crontab_entry __attribute__((cleanup(crontab_entry_deinit)))

/* INVALID: the schedule is wrong; or NO_MEMORY. Deinit *ret in any case. */
must_use enum status crontab_read_entry(const char *line, enum cron_dialect dialect, bool has_user_column,
                                        struct crontab_entry *ret, struct error *err);
void crontab_entry_deinit(struct crontab_entry *entry); /* accepts a zeroed one */

/* INVALID: the text cannot be a command. */
must_use enum status crontab_check_command(const char *text, struct error *err);
/* The same for the command of the entry, which must also have only one meaning in its dialect. */
must_use enum status crontab_check_entry(const struct crontab_entry *entry, struct error *err);

/* --- remarks.c: both functions append warnings, each after a newline --- */

void crontab_remark_on_variable(const char *name, const char *value, struct buffer *out);
void crontab_remark_on_entry(const struct crontab_entry *entry, struct buffer *out);

#endif
