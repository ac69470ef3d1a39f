/* The keeper: the process of `chronos agent run`. It owns the files, decides what starts, and speaks the protocol
 * (docs/internals/agents.md). One thread with poll(2); times are clock_boot_ms.
 *
 *   keeper.c       start, loop and stop
 *   connection.c   dials, greets and beats
 *   assigned.c         the attempts that the journal has open
 *   autonomous/    the jobs that it schedules by itself
 *   takeover/      the crontabs, if it replaces cron
 *   control.c      answers status, pause and resume */
#ifndef CHRONOS_AGENT_KEEPER_H
#define CHRONOS_AGENT_KEEPER_H

#include "agent/autonomous/autonomy.h"
#include "agent/checks.h"
#include "agent/connection.h"
#include "agent/control.h"
#include "agent/cron/adoptions.h"
#include "agent/cron/inventory.h"
#include "agent/cron/problems.h"
#include "agent/assigned.h"
#include "agent/journal.h"
#include "agent/machine.h"
#include "agent/paths.h"
#include "agent/takeover/takeover.h"
#include "lib/base/process/boot.h"
#include "state/differences/differences.h"

struct keeper {
    const struct paths *paths;
    struct settings settings;
    struct identity identity;
    char reload_error[ERROR_MESSAGE_SIZE]; /* of the start, or the last keeper_reload; "": none */
    uint8_t boot_id[BOOT_ID_SIZE];
    struct boot_wait boot;
    uint32_t umask; /* at the start, for jobs */
    int lock, signals;
    bool is_by_hand;    /* it only lends its settings to `chronos agent run-line` */
    bool restarts;      /* in a new process image; see image.h */
    int64_t restart_ms; /* the earliest time of the next try */
    struct journal journal;
    struct inventory inventory;
    struct adoptions *adoptions;
    struct cron_problems cron_problems;
    struct connection connection;
    struct assigned_list assigned;
    struct checks checks;
    struct autonomy autonomy;
    struct takeover takeover;
    struct control control;
    struct differences differences; /* that the agent sees; the connection reports them */
};

int keeper_main(const struct paths *paths);           /* returns the exit code */
uint32_t keeper_running(const struct keeper *keeper); /* attempts, assigned and autonomous */
/* Reads agent.yaml and the identity again. After an error, the previous content stays in use. */
void keeper_reload(struct keeper *keeper);

#endif
