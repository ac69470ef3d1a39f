/* Copies what a service writes to systemd's journal into the output of its run. Each function waits for journalctl. */
#ifndef CHRONOS_AGENT_UNIT_OUTPUT_H
#define CHRONOS_AGENT_UNIT_OUTPUT_H

#include "agent/unit/service.h"

enum { JOURNAL_CURSOR_SIZE = 256 };

struct unit_output {
    const struct chronos_host *host;
    uint64_t token;
    char cursor[JOURNAL_CURSOR_SIZE]; /* of the last entry that was read, or that is older than the run; "": none */
    int64_t interval_us;              /* when journald's present rate interval began */
    uint32_t in_interval, most_in_interval; /* entries */
    bool is_lost;                           /* the journal could not be read */
    bool has_seen_stop;                     /* systemd has logged a request to stop the run's invocation */
};

/* Whose entries belong to the run. */
struct unit_invocations {
    const char *earlier; /* the last one before the run; its programs may still write */
    const char *own;     /* the run's newest */
    const char *later;   /* somebody else's, after the run's; "": none is known */
    bool has_restarts;   /* Restart= has made further ones, whose ids may be unknown */
};

/* Call it before the start. */
void unit_output_begin(struct unit_output *output, const struct service *service);
/* The new entries, until `stop_fd` is readable. The next call makes up for a failure. */
void unit_output_continue(struct unit_output *output, const struct service *service,
                          const struct unit_invocations *invocations, int stop_fd);
/* All the rest, after the end of the service. */
void unit_output_end(struct unit_output *output, const struct service *service,
                     const struct unit_invocations *invocations);
/* After unit_output_end: systemd's own warnings and errors about the service's last invocation, to standard error. */
void unit_output_explain(const struct unit_output *output, const struct service *service);
void unit_output_say(const struct unit_output *output, const char *line); /* to standard error */

#endif
