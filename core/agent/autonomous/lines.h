/* Copies of crontab lines, for an agent that replaces cron (agent/takeover/takeover.h). They are a second list of
 * copies with its own folder, so no order of a node can reach them. The crontabs take the place of the orders, and the
 * minutes that the agent is given take the place of the clock. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_LINES_H
#define CHRONOS_AGENT_AUTONOMOUS_LINES_H

#include "agent/autonomous/copies.h"

/* All are the start of a minute on the wall clock. */
struct minutes {
    int64_t after_ms; /* the due times up to this one are not the agent's */
    int64_t
        jumped_ms;    /* likewise for lines without a fixed time: the clock has jumped, and cron would leave them out */
    int64_t until_ms; /* the newest minute */
};

struct line_of_file {
    struct id id;
    struct bytes entry; /* encoded and valid; borrowed */
    uint64_t place;     /* a hash of its path and line number */
    uint64_t file;      /* a hash of its path */
};

/* A former line that they lack may only be unreadable. It then stays active and does not run, until a new line replaces
 * it or the doubt ends. */
struct crontabs {
    const struct line_of_file *lines;
    uint32_t count;
    const uint64_t *ignored; /* the files in which cron ignores some or all lines */
    uint32_t ignored_count;
    bool is_partial; /* cron may run lines that the agent could not read */
};

/* As copies_open. `jobs` are the other copies, with which they share the link; close the lines first. Nothing runs
 * before lines_put. */
must_use enum status lines_open(const struct copies_host *host, struct copies *jobs, struct copies **ret,
                                struct error *err);
/* Makes these the active lines. An id may occur several times, and then runs so often. A new line has the due times
 * after `after_ms` that are not decided yet. After an error the lines are as before. */
must_use enum status lines_put(struct copies *copies, const struct crontabs *files, int64_t after_ms,
                               struct error *err);
void lines_drop_all(struct copies *copies); /* cron has them again */
bool lines_are_active(const struct copies *copies);

/* Stores that the agent accepts this minute; 0: none. If the machine restarts before the minute is decided, its due
 * times are `missed`. False: the disk does not have it. */
bool lines_accept(struct copies *copies, int64_t minute_ms);
/* The next calls of copies_work decide these minutes. Repeating the last call runs nothing twice, also after a restart.
 */
void lines_give(struct copies *copies, const struct minutes *minutes);
bool lines_have_started(const struct copies *copies);     /* all that was given is on the disk, and no run waits */
bool lines_have_room(const struct copies *copies);        /* for the runs of another minute */
uint32_t lines_count_broken(const struct copies *copies); /* runs that have failed by a fault of the agent */
/* Writes the member "list" of `status --json`: up to 100 lines, first those that run or have failed. */
void lines_describe(const struct copies *copies, struct json_writer *w);

/* The second pass of the local times that the end of daylight saving time repeats. */
struct second_pass {
    int64_t begin_ms, end_ms; /* 0: none */
};
/* One that begins within three hours of `at_ms`, if a line has a fixed time in it. */
struct second_pass lines_second_pass(const struct copies *copies, int64_t at_ms);
/* Its part in which a cron that starts would repeat a fixed time that was due until `minute_ms`. */
struct second_pass lines_repeats(const struct copies *copies, int64_t minute_ms);

#endif
