/* What `status` and `top` show: the leader, the nodes, the hosts, the runs, and the problems. */
#ifndef CHRONOS_CTL_COMMANDS_OVERVIEW_H
#define CHRONOS_CTL_COMMANDS_OVERVIEW_H

#include "ctl/client/invocation.h"

struct overview {
    cJSON *cluster, *attention; /* answers of the server */
    cJSON *problems;            /* likewise: the first page of the list; NULL: there is none */
    cJSON *lines;               /* likewise: entries whose marked line is not what runs; NULL: not known */
    int64_t late;               /* runs that wait for longer than LATE_MS */
    char late_jobs[160];        /* the names of the first ones, with commas */
    double starts_per_second;   /* below 0: unknown */
};
enum { LATE_MS = 10000, OVERVIEW_MESSAGE_SIZE = 512 };

bool overview_is_late(const cJSON *run, int64_t now_ms); /* of a pending run */
/* Returns an exit code. `message` NULL: reports errors; otherwise it gets the text. */
int overview_read(struct invocation *invocation, int64_t limit, struct overview *ret, char *message);
int64_t overview_count_problems(const struct overview *overview);
void overview_deinit(struct overview *overview); /* accepts a zeroed one */
/* Appends the sentences for an item of `run_warnings`. */
void overview_describe_warning(const cJSON *warning, struct buffer *text);
/* Appends some lines, and the problems. */
void overview_append(struct invocation *invocation, const struct overview *overview, struct buffer *out);

#endif
