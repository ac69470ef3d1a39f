/* chronos-swarm: many hosts in one process, over the real protocol. They run nothing. */
#ifndef CHRONOS_TESTS_SWARM_H
#define CHRONOS_TESTS_SWARM_H

#include "exec/agent_protocol/message.h"
#include "exec/agent_protocol/session.h"
#include "lib/base/heap.h"

struct held_attempt {
    struct protocol_attempt attempt;
    bool is_movable, has_ended;
    uint32_t cancel_reason;
};

struct swarm_host {
    struct heap_node timer; /* first member; the next call, beat or timeout */
    char name[PROTOCOL_NAME_SIZE];
    struct protocol_keypair key;
    struct protocol_context *context;
    struct protocol_session *session, *earlier;
    struct buffer input, plain, wire;
    struct buffer attempts; /* struct held_attempt */
    struct buffer copies;   /* swarm_copies.c */
    struct buffer lines;    /* swarm_lines.c, as the next two */
    enum { CRON_IS_AGENT, CRON_IS_REAL, CRON_IS_SILENT } cron;
    bool sends_output;
    uint32_t unanswered, ranges; /* results of autonomous jobs without an ACK; the number of the last range */
    int fd;                      /* -1: none */
    uint32_t calls, failures;
    int64_t heard_ms;
    bool has_joined, has_greeted, is_up, is_writing, is_away;
};

struct swarm {
    struct protocol_token token;
    const char *socket, *address, *claimed_name, *machine, *boot, *journal, *version;
    uint32_t exit_code, started_ms;
    uint32_t entries, edition; /* of each inventory */
    bool holds, is_verbose, calls_once, is_deaf, gives_back, is_inventory_damaged, has_lines;
    enum protocol_type flood; /* PROTOCOL_UNKNOWN: none */
    int epoll_fd;
    struct heap timers; /* of hosts with a connection; they come first, so that a burst of calls delays no beat */
    struct heap calls;
    struct random random;
    struct swarm_counts {
        uint64_t up, links, resumed, assigned, acknowledged, cancelled, refused, closed, flooded, leases;
        uint64_t jobs, drops, forgotten, kept, results, pieces;
    } counts;
};

int64_t swarm_now_ms(void);
void swarm_host_timer(struct swarm *swarm, struct swarm_host *host);
void swarm_host_events(struct swarm *swarm, struct swarm_host *host, uint32_t events);
void swarm_host_flush(struct swarm *swarm, struct swarm_host *host);
void swarm_host_close(struct swarm *swarm, struct swarm_host *host);  /* and calls again */
void swarm_host_finish(struct swarm *swarm, struct swarm_host *host); /* ends all its attempts */
void swarm_host_forget(struct swarm_host *host);                      /* its attempts, and beats */
void swarm_host_report(const struct swarm *swarm, struct swarm_host *host, const struct held_attempt *held);

void swarm_copies_receive(struct swarm *swarm, struct swarm_host *host, const struct protocol_message *message);
void swarm_copies_flood(struct swarm *swarm, struct swarm_host *host, uint64_t number); /* one message */
bool swarm_copies_obey(struct swarm *swarm, struct swarm_host *host, const char *line); /* false: not such an order */
void swarm_offer_inventory(const struct swarm *swarm, struct swarm_host *host);

struct cron_inventory_writer;
void swarm_lines_list(struct swarm_host *host);
void swarm_lines_repeat_starts(struct swarm_host *host);
void swarm_lines_run(struct swarm_host *host); /* reports the due times up to now */
void swarm_lines_add_to_inventory(const struct swarm_host *host, struct cron_inventory_writer *writer);
void swarm_lines_receive(struct swarm_host *host, const struct protocol_message *message);
bool swarm_lines_obey(struct swarm *swarm, struct swarm_host *host, const char *order); /* as above */

#endif
