/* Whether the agent can run all that the machine's cron runs, and the lines with their secrets. */
#ifndef CHRONOS_AGENT_TAKEOVER_SURVEY_H
#define CHRONOS_AGENT_TAKEOVER_SURVEY_H

#include <sys/types.h>

#include "lib/base/codec.h"
#include "lib/crontab/entry.h"
#include "lib/crontab/obstacle.h"
#include "state/differences/differences.h"

/* Why the real cron must run. Hosts with the same word share a problem. */
struct cause {
    char word[16]; /* "": there is none */
    char text[DIFFERENCE_TEXT_SIZE];
};
#define CAUSE_STOPPED "stopped"
/* No effect if it has a cause already. */
void cause_set(struct cause *cause, const char *word, const char *format, ...) __attribute__((format(printf, 3, 4)));

enum { SURVEY_SIZE_MAX = 48 << 20, SURVEY_IGNORED_MAX = 32 };
enum { TAKEOVER_FREE_BYTES_MIN = 16 << 20 }; /* for the slots of all runs of a minute */

/* A crontab with lines that cron ignores. */
struct ignored_file {
    char path[104]; /* cut, and printable */
    uint32_t line;  /* that causes it, or 0 */
    enum cron_obstacle obstacle;
    bool is_whole; /* false: cron runs the other lines */
};
void ignored_file_describe(const struct ignored_file *file, char out[DIFFERENCE_TEXT_SIZE]);

struct survey {
    struct cause cause;
    pid_t cron;       /* 0: it does not run */
    bool has_drop_in; /* the one that its unit needs */
    bool is_unsure;   /* the result can change without a change of a file */
    bool is_partial;  /* cron may run further lines; `cause` says why */
    uint32_t ignored_count;
    struct ignored_file ignored[SURVEY_IGNORED_MAX];
    uint64_t ignored_hashes[SURVEY_IGNORED_MAX]; /* as `file` of their lines */
};

struct surveyed_line {
    struct id id;
    uint64_t place, file, file_stamp;
    bool is_system_line, is_quiet, mails_only_failures;
    struct bytes entry, secrets; /* `secrets`: as the values of struct cron_masks */
    struct bytes script;         /* as in struct cron_timed_line */
};
/* `lines` is a reader_of the lines. False at their end. */
bool survey_next(struct reader *lines, struct surveyed_line *ret);

struct survey_order {
    const char *root;     /* as in struct cron_system; with one, there is no service */
    const char *program;  /* of the agent */
    const char *plugins;  /* its folder of plugins */
    struct bytes earlier; /* the lines of the last survey */
};
/* A number that changes with the files that a survey reads. */
uint64_t survey_stamp(const struct survey_order *order);
/* Appends the lines that the agent can run, also with a cause. False: out of memory. Blocks, and changes nothing. */
must_use bool survey_make(const struct survey_order *order, struct survey *ret, struct buffer *lines);

#endif
