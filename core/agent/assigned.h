/* The attempts that the journal has open: from their assignment until a node has stored their result. assigned_start.c
 * decides whether one starts; assigned.c follows its supervisor and reports; assigned_recall.c adds closed ones after a
 * restore. */
#ifndef CHRONOS_AGENT_ASSIGNED_H
#define CHRONOS_AGENT_ASSIGNED_H

#include <poll.h>

#include "agent/journal.h"
#include "agent/supervisor/supervisor.h"
#include "exec/agent_protocol/message.h"
#include "exec/attempt/recent_pace.h"

struct keeper;

struct assigned {
    struct assigned *next;
    struct journal_record record;
    int index;           /* in the journal; -1: it is recalled, or could not be written and did not start */
    int watch;           /* of the supervisor; -1: it has ended */
    int64_t reported_ms; /* when its result was first sent; 0: not yet */
    bool is_plain;       /* it does the same work as a due time of its job; unknown after a restart */
    /* On this link: */
    bool is_start_sent, is_result_sent;
    uint64_t sent_bytes, wanted_bytes; /* of the output stream */
    uint64_t sent_position;            /* in the recent output */
    int64_t look_ms, look_every_ms;
};

struct assigned_list {
    struct assigned *first; /* the oldest */
    uint32_t count;         /* at most PROTOCOL_OPEN_MAX */
    int folder;             /* of the slots */
    uint32_t prepared;      /* slots that are known to have their files */
    bool needs_upkeep;      /* an attempt has started */
    struct recent_pace pace;
};

/* Takes up the open records of the journal. */
must_use enum status assigned_open(struct keeper *keeper, struct error *err);
void assigned_close(struct assigned_list *list); /* supervisors continue */

uint32_t assigned_running(const struct assigned_list *list);
bool assigned_has_lease(const struct assigned_list *list);
void assigned_list_open(const struct assigned_list *list, struct buffer *open); /* for protocol_hello */
void assigned_relink(struct assigned_list *list); /* a new link: report everything again */

/* The messages of a node. */
void assigned_recall(struct keeper *keeper, const struct protocol_welcome *welcome);
void assigned_assign(struct keeper *keeper, const struct protocol_assign *assign);
void assigned_extend(const struct assigned_list *list, int64_t until_ms);
void assigned_cancel(const struct assigned_list *list, const struct protocol_cancel *cancel);
void assigned_resend(const struct assigned_list *list, const struct protocol_output *from);
void assigned_probe(struct keeper *keeper,
                    const struct protocol_attempt *attempt); /* reports it lost unless it is held */
void assigned_acknowledge(struct keeper *keeper, const struct protocol_attempt *attempt);

/* Fills one entry for each running attempt. Pass them to assigned_handle before the list changes. */
uint32_t assigned_pollfds(const struct assigned_list *list, struct pollfd *fds);
void assigned_handle(struct keeper *keeper, const struct pollfd *fds, uint32_t count);
/* Sends what is due and fits, and returns when more will be due. */
int64_t assigned_work(struct keeper *keeper);

/* Sets outcome and exit code of an open record: RUN_RUNNING, or its result. */
void assigned_describe(const struct assigned_list *list, struct journal_record *record);

/* As supervisor_start, with what agent.yaml allows; for all attempts. CONFLICT: cron has the job's line. */
must_use enum status assigned_launch(struct keeper *keeper, struct supervisor_slot slot,
                                     const struct run_assignment *assignment, int64_t lease_ms, int *ret_watch,
                                     struct error *err);

/* For the other files. */
struct assigned *assigned_find(const struct assigned_list *list, const struct protocol_attempt *attempt);
struct assigned *assigned_append(struct assigned_list *list); /* NULL: the list is full, or no memory */
void assigned_prepare_slots(struct assigned_list *list);

#endif
