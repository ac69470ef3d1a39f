/* A simulated host for the copies: clocks, supervisors, a disk that loses what is not synced, and a node. */
#ifndef CHRONOS_TESTS_AGENT_MACHINE_H
#define CHRONOS_TESTS_AGENT_MACHINE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/autonomous/copies.h"
#include "agent/supervisor/slot.h"

#define SECOND INT64_C(1000)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define START INT64_C(1798761600000) /* 2027-01-01T00:00:00Z, a Friday */

enum { NOTED_MAX = 12000 };

struct started {
    uint32_t job, attempt;
    int64_t due_ms, at_ms;
    enum run_trigger trigger;
};

/* A result or a range, as the node got it. */
struct heard {
    uint32_t job, attempt; /* attempt 0: a range */
    int64_t first_ms, last_ms, after_ms;
    uint64_t count, failed, skipped, stream_bytes;
    enum run_status outcome;
    enum reason reason;
    bool is_backlog, has_more, has_output;
    struct protocol_attempt name;
};

struct command_run {
    struct slot_files files;
    struct run_report report;
    int64_t end_boot_ms;
};

extern struct simulated {
    struct copies *copies;
    struct copies *jobs; /* not NULL: `copies` are lines, and these are the others */
    char folder[64];
    int64_t wall_ms, boot_ms;
    uint8_t boot;
    /* Set by tests: */
    bool is_paused, is_linked, withholds_acks, sync_fails, forgets_disk, shares_output;
    uint32_t places, assigned;
    int64_t duration_ms, crontab_changed_ms;
    int64_t start_boot_ms; /* of a container, at its next reboot */
    size_t output_bytes;
    struct bytes cause;                                       /* of each report */
    enum run_status (*outcome_of)(const struct started *run); /* NULL: success */
    const char *zone;                                         /* whose rules each zone name has; NULL: its own */
    uint32_t kill_in; /* the keeper is killed at this sync or launch from now; 0: never */
    uint32_t fail_in; /* this allocation, write or open of the keeper from now fails; 0: none */
    /* What has happened: */
    struct started started[NOTED_MAX];
    struct heard heard[NOTED_MAX];
    uint32_t started_count, heard_count, acknowledged, syncs, most_running, most_unacknowledged;
    uint64_t output_received;
    struct protocol_copy told;   /* the last COPY */
    struct protocol_piece piece; /* the last PIECE, without its data */
    struct command_run running[COPIES_RUNNING_MAX];
    uint32_t running_count;
} machine;

int machine_set_up(void **state);
int machine_set_up_lines(void **state);
int machine_tear_down(void **state);
#define TEST(name) cmocka_unit_test_setup_teardown(name, machine_set_up, machine_tear_down)

struct id job_id(uint32_t job);
struct job_copy job_of(uint32_t job, const char *schedule); /* allows overlaps; execute_one; from now on */
void send_message(const struct protocol_message *message);
void send_job(const struct job_copy *copy);
void send_order(enum protocol_type type, uint32_t job);

void turn(void);            /* until nothing is left to do now */
void pass(int64_t ms);      /* the keeper runs for so long */
void sleep_for(int64_t ms); /* a suspend: both clocks continue, and nothing runs */
void set_link(bool is_up);
void restart(int64_t down_ms);                       /* kills the keeper */
void reboot(int64_t down_ms, struct random *random); /* a power cut; NULL: all unsynced writes are lost */

const struct heard *heard_of(uint32_t job, int64_t due_ms); /* what ended that due time; NULL: nothing */
uint32_t starts_of(uint32_t job, int64_t due_ms);

#endif
