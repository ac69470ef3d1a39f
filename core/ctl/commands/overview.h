/* What `status` and `top` show: the node's verdict and findings, and the numbers of nodes, hosts and runs. */
#ifndef CHRONOS_CTL_COMMANDS_OVERVIEW_H
#define CHRONOS_CTL_COMMANDS_OVERVIEW_H

#include "ctl/client/invocation.h"

struct overview {
    cJSON *cluster, *attention; /* answers of the server */
    cJSON *problems;            /* the findings of that kind, as a page of the list of problems */
    int64_t late;               /* runs that wait for longer than LATE_MS */
    char late_jobs[160];        /* the names of the first ones, with commas */
    double starts_per_second;   /* below 0: unknown */

    /* If set, it is called before each line of a finding is appended to `out`. `run` may be NULL. */
    void (*on_run)(void *arg, const char *run, const struct buffer *out);
    void *on_run_arg;
};
enum { LATE_MS = 10000, OVERVIEW_MESSAGE_SIZE = 512 };

bool overview_is_late(const cJSON *run, int64_t now_ms); /* of a pending run */
/* Returns an exit code. `message` NULL: reports errors; otherwise it gets the text. */
int overview_read(struct invocation *invocation, int64_t limit, struct overview *ret, char *message);
bool overview_has_problem(const struct overview *overview); /* by the verdict */
/* Returns a new array that borrows the details of the findings of one kind. */
cJSON *overview_details(const struct overview *overview, const char *kind);
void overview_deinit(struct overview *overview); /* accepts a zeroed one */
/* Appends the text of a finding with its time, remark and advice. Escapes nothing. */
void overview_describe_finding(const struct invocation *invocation, const cJSON *finding, struct buffer *text);
/* Appends some lines, and the problems. */
void overview_append(struct invocation *invocation, const struct overview *overview, struct buffer *out);

#endif
