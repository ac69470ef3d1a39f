/* The attempts that the journal has open: from their assignment until a node has stored their result. held_start.c
 * decides whether one starts; held.c follows its supervisor and reports. */
#ifndef CHRONOS_AGENT_HELD_H
#define CHRONOS_AGENT_HELD_H

#include <poll.h>

#include "agent/journal.h"
#include "agent/supervisor/supervisor.h"
#include "exec/agent_protocol/message.h"

struct keeper;

struct held {
    struct held *next;
    struct journal_record record;
    int index;           /* in the journal; -1: it could not be written, and the attempt did not start */
    int watch;           /* of the supervisor; -1: it has ended */
    int64_t reported_ms; /* when its result was first sent; 0: not yet */
    /* On this link: */
    bool is_start_sent, is_result_sent;
    uint64_t sent_bytes, wanted_bytes; /* of the output stream */
    int64_t look_ms, look_every_ms;
};

struct held_list {
    struct held *first; /* the oldest */
    uint32_t count;     /* at most LINK_OPEN_MAX */
    int folder;         /* of the slots */
    uint32_t prepared;  /* slots that are known to have their files */
    bool needs_upkeep;  /* an attempt has started */
};

/* Takes up the open records of the journal. */
must_use enum status held_open(struct keeper *keeper, struct error *err);
void held_close(struct held_list *list); /* supervisors continue */

uint32_t held_running(const struct held_list *list);
bool held_has_lease(const struct held_list *list);
void held_list_open(const struct held_list *list, struct buffer *open); /* for link_hello */
void held_relink(struct held_list *list);                               /* a new link: report everything again */

/* The messages of a node. */
void held_assign(struct keeper *keeper, const struct link_assign *assign);
void held_extend(const struct held_list *list, int64_t until_ms);
void held_cancel(const struct held_list *list, const struct link_cancel *cancel);
void held_resend(const struct held_list *list, const struct link_output *from);
void held_probe(struct keeper *keeper, const struct link_attempt *attempt); /* reports it lost unless it is held */
void held_acknowledge(struct keeper *keeper, const struct link_attempt *attempt);

/* Fills one entry for each running attempt. Pass them to held_handle before the list changes. */
uint32_t held_pollfds(const struct held_list *list, struct pollfd *fds);
void held_handle(struct keeper *keeper, const struct pollfd *fds, uint32_t count);
/* Sends what is due and fits, and returns when more will be due. */
int64_t held_work(struct keeper *keeper);

/* Sets outcome and exit code of an open record: RUN_RUNNING, or its result. */
void held_describe(const struct held_list *list, struct journal_record *record);

/* As supervisor_start, with what agent.yaml allows; for all attempts. CONFLICT: cron has the job's line. */
must_use enum status held_launch(struct keeper *keeper, struct supervisor_slot slot,
                                 const struct run_assignment *assignment, int64_t lease_ms, int *ret_watch,
                                 struct error *err);

/* For held_start.c. */
struct held *held_find(const struct held_list *list, const struct link_attempt *attempt);
struct held *held_append(struct held_list *list); /* NULL: the list is full, or no memory */
void held_prepare_slots(struct held_list *list);

#endif
