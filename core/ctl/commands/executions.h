/* Shared by the commands about runs. */
#ifndef CHRONOS_CTL_COMMANDS_EXECUTIONS_H
#define CHRONOS_CTL_COMMANDS_EXECUTIONS_H

#include "ctl/client/invocation.h"
#include "ctl/client/listing.h"

#define RUNS_IN_SERIES "runs_in_series" /* job history adds this number to a run that stands for several */

bool is_terminal(const cJSON *execution); /* also true for an unknown status, because waiting could never end */
int get_execution(struct invocation *invocation, const char *id, cJSON **ret);
int show_executions(struct invocation *invocation, struct row_list *rows); /* a table */
/* Writers for a run or a host run. */
void cell_elapsed(struct cell *cell); /* its duration so far */
void cell_result(struct cell *cell);  /* the most useful part of its result, such as "exit 3" */
void cell_trigger(struct cell *cell); /* with the key of a call */
void cell_machine(struct cell *cell); /* its host or its node */
/* Appends ", " and the error of a run, behind its status: without "cancelled: " if that is the status. */
void append_run_error(const char *error, const char *status, struct buffer *out);
/* Adds --host to the query, if it was given. */
void append_host_filter(const struct invocation *invocation, struct buffer *path);
/* Prints one line about a run: `run exec_... of job "x" <what>: failed (exit 3)`; in other formats the run
 * itself. */
int show_execution_done(struct invocation *invocation, const cJSON *execution, const char *what);
/* Reports the runs that a request has started; with --wait, waits until they have ended. Takes `answer`,
 * which is the first run and names the others in `executions`. */
int follow_runs(struct invocation *invocation, cJSON *answer, const char *what);
/* Waits for the first attempt of a test notification, and says whether it was sent. Takes `run`. */
int follow_first_attempt(struct invocation *invocation, cJSON *run);
/* Adds the time of this flag to the query, converted from the clock of this machine. *ret_ms stays unchanged if the
 * flag was not given. */
int append_time_filter(struct invocation *invocation, const char *flag, struct buffer *path, int64_t *ret_ms);
/* Waits at the server until the attempt has ended (0: the run), and passes on its output from `offset`,
 * with --host that of the host. OK: it has, and
 * all output was passed on. TIMEOUT: there was none for a while; ask again. Other: the server cannot do it, or the
 * connection was lost; poll instead. */
enum status follow_output(struct invocation *invocation, const char *id, int64_t attempt, int64_t offset,
                          bool (*piece)(void *arg, const char *data, size_t size), bool (*is_over)(void *arg),
                          void *arg);
/* Prints the output as it comes, until the run has ended. */
int print_live_output(struct invocation *invocation, const char *id);
/* The same for one attempt, and ends the last line. It reports failures, and returns the bytes that it has read. */
int64_t print_attempt_output(struct invocation *invocation, const char *id, int64_t attempt);
/* Prints the lines of an attempt (0: the newest) with their times. */
int print_output_lines(struct invocation *invocation, const char *execution, int64_t attempt);
/* Sleeps a little longer than the last time (`last_ms` 0: the first time); returns the duration. */
int64_t poll_pause(int64_t last_ms);

#endif
