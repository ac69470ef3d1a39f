/* The protocol by which each minute goes either to the agent or to the real cron.
 *
 * The stand-in runs in place of cron. From second 50 on it connects to the agent, which answers with one byte. Without
 * a yes by second 55 the stand-in ends, and the real cron starts. Cron never runs the minute in which it starts, so it
 * has the next one. With a yes, the stand-in writes the next minute into the file `minutes` when that begins, and
 * closes the connection. The agent runs only what it reads there. So a minute is the agent's exactly if the stand-in
 * was alive at its start, as it would be cron's.
 *
 * One exception: a host that sleeps across the end of daylight saving time still has its stand-in in the second pass. A
 * cron that starts there would repeat fixed times. So the stand-in gives the minutes of `repeats` also without a yes.
 * For the same reason, it stays for the minutes that come again after a small step back of the clock.
 */
#ifndef CHRONOS_AGENT_TAKEOVER_MINUTES_H
#define CHRONOS_AGENT_TAKEOVER_MINUTES_H

#include <sys/types.h>

#include "agent/autonomous/lines.h"
#include "agent/cron/handover.h"

#define MINUTES_FOLDER "/run/chronos-cron"
#define MINUTES_SOCKET MINUTES_FOLDER "/agent.sock"

enum {
    MINUTES_YES = 'y', /* any other byte is a no */
    /* Of a minute: */
    MINUTES_ASK_MS = 50 * 1000,
    MINUTES_LEAVE_MS = 55 * 1000,
    MINUTES_FINAL_MS = 58 * 1000, /* from here on a yes holds, also if the agent ends */
};

static inline int64_t minute_of(int64_t at_ms)
{
    return at_ms - at_ms % HANDOVER_MINUTE_MS;
}

/* A cron that starts in a second pass runs its fixed times again. So the agent leaves shortly before the pass, and one
 * process of cron sees the whole change. A stand-in that still runs in the pass stays, for the same reason. */
static inline bool cron_keeps_pass(const struct second_pass *pass, bool has_stand_in, int64_t wall_ms)
{
    enum { LEAD_MS = 2 * HANDOVER_MINUTE_MS };
    return wall_ms >= pass->begin_ms - LEAD_MS && wall_ms < (has_stand_in ? pass->begin_ms : pass->end_ms);
}

static inline bool cron_would_repeat(const struct second_pass *repeats, int64_t start_wall_ms)
{
    return start_wall_ms >= repeats->begin_ms && start_wall_ms < repeats->end_ms;
}

/* --- the stand-in's decisions: pure --- */

struct stand_in {
    struct minutes given; /* `until_ms` is also the minute of the start */
    enum stand_in_answer { ANSWER_NONE, ANSWER_AWAITED, ANSWER_YES, ANSWER_NO } answer;
    int64_t leave_boot_ms;      /* 0: it has not asked for the next minute yet */
    struct second_pass repeats; /* from the file; set it before each step */
    int64_t passed_ms;          /* the newest minute before a small step back of the clock; 0: none */
    bool is_bound;              /* it gives the next minute, whatever the agent answers */
};

enum stand_in_step {
    STAND_IN_WAIT,  /* for an answer, or for the time that stand_in_wait_ms returns */
    STAND_IN_ASK,   /* connect, and call stand_in_hear; then wait */
    STAND_IN_GIVE,  /* write `given`, and close the connection */
    STAND_IN_LEAVE, /* the real cron must start at once */
};

struct stand_in stand_in_begin(int64_t wall_ms);
enum stand_in_step stand_in_next(struct stand_in *stand_in, int64_t wall_ms, int64_t boot_ms);
/* NONE: there is no connection, or it has ended. AWAITED: it is connected. */
void stand_in_hear(struct stand_in *stand_in, enum stand_in_answer answer, int64_t wall_ms);
int64_t stand_in_wait_ms(const struct stand_in *stand_in, int64_t wall_ms);

/* --- the file: it is below /run, so it ends with the boot --- */

struct minutes_record {
    uint64_t number, taken; /* of the last write, and of the last one that the agent has on its disk; 0: none */
    struct minutes minutes;
};

enum minutes_role { MINUTES_STAND_IN, MINUTES_AGENT };

/* Makes the file with all its space. BUSY: another process has that role. The role ends when the process closes any
 * descriptor of the file. */
must_use enum status minutes_open(enum minutes_role role, int *ret_fd, struct error *err);
pid_t minutes_stand_in(int fd);    /* 0: none runs */
pid_t minutes_find_stand_in(void); /* the same for a process without a role */
/* False: the file cannot be read, or is being written. */
must_use bool minutes_read(int fd, struct minutes_record *ret);
must_use bool minutes_write(int fd, const struct minutes *minutes);
must_use bool minutes_take(int fd, uint64_t number);
/* The agent writes lines_repeats before it accepts or runs a minute. */
must_use bool minutes_write_repeats(int fd, struct second_pass repeats);
struct second_pass minutes_read_repeats(int fd); /* none after an error */
struct second_pass minutes_find_repeats(void);   /* the same for a process without a role; none without a stand-in */

#endif
