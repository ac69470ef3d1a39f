/* Converts a crontab to jobs of CRON_WAY_IMPORTED, for import-cron, `migrate crontab` and a pasted crontab. The result
 * follows from the text and the options: it reads no file but time zones, and asks for no user. No message quotes a
 * command or a value. Any thread. */
#ifndef CHRONOS_LIB_CRONTAB_CONVERT_H
#define CHRONOS_LIB_CRONTAB_CONVERT_H

#include <cjson/cJSON.h>

#include "lib/crontab/syntax.h"

/* Pointers are valid during the call of the visitor. */
struct converted_line {
    uint32_t number;   /* from 1 */
    struct bytes text; /* without its newline */
    const struct cron_syntax *syntax;
    bool is_adopted;       /* an agent has marked it, so it is a comment, whatever `syntax` says */
    struct buffer remarks; /* warnings, each after a newline */

    /* For an entry: */
    const struct cron_entry *entry; /* with its secrets; otherwise NULL */
    enum cron_obstacle obstacle;    /* why no job can replace the line on the machine */
    struct buffer doubts;           /* for an unknown cron: why the job could do other work, each after a newline */
    cJSON *job;                     /* the visitor may take it, and then sets this to NULL */
    struct buffer words, identity;  /* for job_name_add */
    struct buffer reason;           /* why an entry or a refused line has no job */
};

struct cron_conversion {
    const struct cron_system *system; /* the cron that runs the file; NULL: unknown */
    const char *zone;                 /* of an unknown cron; must exist */
    const char *owner;                /* of the crontab; "": unknown; NULL: each line names its user */
    bool lacks_locale;                /* cron is known to give its lines no LANG */
    bool (*visit)(void *arg, struct converted_line *line); /* gets each line; false stops */
    void *arg;
};

/* Fails only with NO_MEMORY. */
must_use enum status cron_convert(const struct cron_conversion *conversion, struct bytes text);

/* --- column.c --- */

/* SYSTEM: a user follows each schedule, as in /etc/crontab. */
enum crontab_format { CRONTAB_GUESS, CRONTAB_USER, CRONTAB_SYSTEM, CRONTAB_OF_ANACRON };

/* Gets a word that may be the user or the program of its line. `path`: PATH of the crontab, or "". */
typedef void crontab_word_visitor(void *arg, uint32_t line, const char *word, const char *path);
/* Returns what the text alone says about its format; GUESS if it does not decide. `visit` may be NULL. */
enum crontab_format crontab_read_format(struct bytes text, crontab_word_visitor *visit, void *arg);
/* True if the text may be a user that a command follows, and then writes that word. */
bool crontab_may_begin_with_user(const char *text, char ret[CRON_USER_MAX + 1]);

#endif
