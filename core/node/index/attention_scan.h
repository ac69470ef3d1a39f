/* Counts the jobs by health, and finds those that need attention. It reads only the candidates that the index names;
 * all other jobs are ok, disabled or paused. */
#ifndef CHRONOS_NODE_INDEX_ATTENTION_SCAN_H
#define CHRONOS_NODE_INDEX_ATTENTION_SCAN_H

#include "node/index/indexes.h"
#include "node/index/problem_list.h"
#include "node/views/attention.h"

struct attention_candidate {
    uint64_t serial;
    uint32_t urgency;
};

struct attention_scan {
    struct attention_reader reader;
    struct caller caller;
    struct job_entry *entries; /* a copy, if the scope is not all jobs; once read, others have serial 0 */
    uint32_t entry_count;
    uint64_t *copied_bytes; /* by all scans; NULL: this one has no copy */
    bool is_of_list;
    uint64_t hidden; /* the job that lists leave out; 0: none */
    struct {
        uint32_t jobs, enabled, running_jobs, attention;
        uint64_t running; /* runs */
        uint32_t health[HEALTH_COUNT];
        /* By the shown state (node/views/shown_state.h). `at_work` is counted only with `is_of_list`. */
        uint32_t warned, cannot_start, ended, at_risk, at_work;
    } counts;
    /* After attention_scan_read: those that need attention, the most urgent first. */
    struct attention_candidate *candidates;
    uint32_t count, capacity;
    uint64_t *running; /* serials of jobs with runs under way, ascending; running_count of them */
    uint32_t running_count, running_capacity;
    bool keeps_shown;             /* set it before the read: `candidates` and `running` then follow the shown state */
    struct problem_list problems; /* not sorted; empty with `is_of_list` */
};
/* Loop thread. `is_of_list`: counts what a list of jobs has, and so
 * not the job of the backups. The scan must stay where it is. False: no memory; deinitialise it anyway. */
must_use bool attention_scan_begin(struct attention_scan *scan, struct indexes *indexes, const struct caller *caller,
                                   bool is_of_list);
/* Any thread: completes counts and candidates. */
must_use enum status attention_scan_read(struct attention_scan *scan, struct state_view *view, struct error *err);
/* In its place: finds only the problems. */
must_use enum status attention_scan_problems(struct attention_scan *scan, struct state_view *view, struct error *err);
void attention_scan_append_health(const struct attention_scan *scan, struct buffer *out); /* fields, after a comma */
void attention_scan_deinit(struct attention_scan *scan); /* loop thread; accepts a zeroed one */

#endif
