/* A service of systemd: its properties, and the claim of one run on it. Each function waits for systemd. */
#ifndef CHRONOS_AGENT_UNIT_SERVICE_H
#define CHRONOS_AGENT_UNIT_SERVICE_H

#include "agent/unit/tool.h"
#include "exec/attempt/unit.h"

enum { SERVICE_WORD_SIZE = 40 };

/* As `systemctl show` prints them; "": this version of systemd lacks the property. */
struct service {
    char id[UNIT_NAME_SIZE]; /* its own name, also if it was asked for by an alias */
    char log_namespace[UNIT_NAME_SIZE];
    char load_state[SERVICE_WORD_SIZE], active_state[SERVICE_WORD_SIZE], sub_state[SERVICE_WORD_SIZE];
    char job[SERVICE_WORD_SIZE];        /* not "": a start or stop is queued */
    char invocation[SERVICE_WORD_SIZE]; /* new at each start, also by Restart= */
    char restarts[SERVICE_WORD_SIZE];   /* by Restart=, since the last other start */
    char condition_result[SERVICE_WORD_SIZE], condition_time[SERVICE_WORD_SIZE];
    char result[SERVICE_WORD_SIZE];
    char main_code[SERVICE_WORD_SIZE], main_status[SERVICE_WORD_SIZE]; /* si_code and si_status of the main process */
    char output[SERVICE_WORD_SIZE], errors[SERVICE_WORD_SIZE];         /* such as "journal" or "append" */
    char stops_unneeded[SERVICE_WORD_SIZE], remains[SERVICE_WORD_SIZE];
    char kill_signal[SERVICE_WORD_SIZE];
    char cpu_ns[SERVICE_WORD_SIZE];
};

must_use enum status service_read(const char *unit, struct service *ret, struct error *err);
bool service_is_stopped(const struct service *service);
bool service_remains(const struct service *service); /* RemainAfterExit= keeps it active after its end */

/* Keeps other runs of this host from the unit, and keeps the unit loaded: systemd forgets the result of a unit that has
 * ended and that nothing refers to. A claim ends with its process, too. */
struct service_claim {
    int lock;
    struct tool holder;
};
/* BUSY: another run has the unit. */
must_use enum status service_claim(const char *unit, struct service_claim *ret, struct error *err);
void service_release(struct service_claim *claim);

#endif
