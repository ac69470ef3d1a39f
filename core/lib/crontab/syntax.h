/* The reader of crontab lines. It says what one line means for a machine's cron, or in the dialect of another program.
 * No message quotes a command or a value, because these may contain secrets. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_SYNTAX_H
#define CHRONOS_LIB_CRONTAB_SYNTAX_H

#include "lib/crontab/fields.h"
#include "lib/crontab/system.h"

enum cron_dialect {
    CRON_DIALECT_UNNAMED, /* accepts a line that only one of the next two can mean, or that both read alike */
    CRON_DIALECT_CRON,
    CRON_DIALECT_SUPERCRONIC,
    CRON_DIALECT_BUSYBOX, /* reads a single line as supercronic does */
    CRON_DIALECT_LENIENT, /* for the text of an unknown cron: it also reads lines that cron refuses or never starts */
    CRON_DIALECT_MACHINE, /* exactly as the cron of a struct cron_system */
};
static inline bool cron_dialect_has_supercronic_lines(enum cron_dialect dialect)
{
    return dialect == CRON_DIALECT_SUPERCRONIC || dialect == CRON_DIALECT_BUSYBOX;
}
#define CRON_DIALECT_ADVICE                                                                                            \
    "; choose with --dialect cron or --dialect supercronic; for BusyBox's crond, use --dialect busybox"

enum { CRON_DEBIAN_LINE_MAX = 998 }; /* of a command, and of the line of a variable */
enum { CRON_YEAR_FIRST = 1970, CRON_YEAR_LAST = 2099, CRON_YEAR_COUNT = CRON_YEAR_LAST - CRON_YEAR_FIRST + 1 };

struct cron_syntax {
    enum { CRON_SYNTAX_NOTHING, CRON_SYNTAX_VARIABLE, CRON_SYNTAX_ENTRY, CRON_SYNTAX_REFUSED } kind;
    enum cron_dialect dialect;
    bool is_cronie;
    struct buffer text;        /* the line */
    struct buffer name, value; /* VARIABLE */
    struct error error;        /* REFUSED: why; not for a machine's cron */

    /* ENTRY: */
    struct cron_fields fields; /* only `schedule` is set if the rules of supercronic have read it */
    struct buffer written, user;
    const char *command; /* in `text`; with its "%". Only a machine's cron refuses an empty one */
    enum cron_obstacle obstacle;
    bool is_quiet;            /* it begins with cronie's "-" */
    bool mails_only_failures; /* see cron_emulation_apply */

    /* ENTRY, but not for a machine's cron: */
    uint32_t field_count;    /* 5 also for a form such as @daily */
    bool lacks_due_time;     /* a job with this schedule would never run, as on 31 February */
    bool had_no_break_space; /* LENIENT has read one before the command as a blank */
    bool has_years;          /* otherwise each year counts */
    bool years[CRON_YEAR_COUNT];
};
#define auto_cron_syntax __attribute__((cleanup(cron_syntax_deinit)))

/* `system` is only for MACHINE, where NULL means a file with settings. `owner`: of the crontab; "": unknown; NULL: the
 * line names its user. `line` has no newline. False: out of memory. Deinit *ret in any case. */
must_use bool cron_syntax_read(enum cron_dialect dialect, const struct cron_system *system, const char *owner,
                               struct bytes line, struct cron_syntax *ret);
void cron_syntax_deinit(struct cron_syntax *syntax); /* erases the texts */

/* Moves the first word of the command to `user`, for a caller that learns of the user column from the line. */
void cron_syntax_take_user(struct cron_syntax *syntax);
/* Appends what the shell gets as its script and as its input. True: a "%" has ended the command. */
bool cron_syntax_split(const struct cron_syntax *syntax, struct buffer *command, struct buffer *input);
/* Whether the command begins with a word such as "*" or "MON", so that the schedule seems to have a further field. */
bool cron_command_begins_with_field(const char *command);

#endif
