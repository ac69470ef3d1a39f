/* Passes the output of a run to the host, with labels if the job separates its streams, and on request line by line to
 * syslog. Supervisor thread. */
#ifndef EXECUTOR_SHELL_RUN_OUTPUT_H
#define EXECUTOR_SHELL_RUN_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <chronos/plugin.h>

#include "syslog_writer.h"

/* Comes before each line of standard error if the streams are separate. */
#define STDERR_LABEL "stderr: "

/* The incomplete line of one stream. */
struct line_rest {
    char *text; /* NULL: nothing yet */
    size_t size;
};

struct run_output {
    const struct chronos_host *host;
    struct syslog_writer *syslog; /* NULL: the job does not use syslog */
    uint64_t token;
    bool is_separate;
    char name[SYSLOG_NAME_SIZE];
    struct line_rest rests[2]; /* standard output, standard error */
    /* The stream of the incomplete line at the end of the stored text; -1: there is none. */
    int begun;
};

/* `stream`: enum chronos_stream. `leader`: id of the run's first process, 0 if unknown. */
void run_output_write(struct run_output *output, int32_t stream, pid_t leader, const char *data, size_t size);
/* Call it at the end of the output: passes on incomplete lines. */
void run_output_end(struct run_output *output, pid_t leader, bool is_whole);
void run_output_deinit(struct run_output *output); /* accepts a zeroed one */

#endif
