/* Shared by the commands about jobs. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_JOBS_H
#define CHRONOS_CTL_COMMANDS_JOB_JOBS_H

#include <cjson/cJSON.h>

#include "ctl/client/invocation.h"
#include "ctl/client/listing.h"
#include "ctl/manifest/manifest.h"

/* Reports the result for a job in the chosen format: `job "x" created (job_...), next run ...`, its document, or its
 * name. */
int show_job_done(struct invocation *invocation, const cJSON *job, const char *what);
/* The same for an object of another kind. */
int show_item_done(struct invocation *invocation, enum kind kind, const cJSON *item, const char *what);

/* Prints the "warnings" of an answer about a job (NULL: none), each on a line of standard error; `prefix` as in
 * ctl/terminal/problem.h. */
void show_warnings(const char *prefix, const cJSON *warnings);
/* The same for the field `warnings` of a job that was saved, which people know as advice. */
void show_advice(const char *prefix, const cJSON *sentences);

/* Reads the files of -f, as manifest_read does; returns an exit code. */
int read_manifest(struct invocation *invocation, enum kind plain, bool names, struct manifest *ret);
int complain_input(const struct error *err); /* an error of a manifest; returns an exit code */
/* Sends `job` as the body of a request like `like`; returns the answer's JSON and its ETag (NULL: not wanted). The
 * answer to a dry run has the job's ETag if nothing would change, secrets included. */
int send_job(struct invocation *invocation, const char *prefix, const struct request *like, const cJSON *job,
             cJSON **ret, char ret_etag[128]);

/* Adds each --tag to the query; returns an exit code. */
int append_tag_filters(struct invocation *invocation, struct buffer *path);
/* Writes "/api/v1/jobs" with the filters of the command line; EXIT_CODE_USAGE if they are invalid. Deinitialise `path`
 * in any case. */
int job_list_path(struct invocation *invocation, struct buffer *path);

/* Appends "2027-01-01T00:00:00.000Z (in 3m)"; "-" for NULL. */
void append_exact_time(struct invocation *invocation, const char *text, struct buffer *out);
/* Joins a list of schedules with "; "; `out` must be empty. */
void append_schedule(const cJSON *schedule, struct buffer *out);
/* One line, "name:  value", of a job or a run: strings as they are, other values as JSON. */
enum { MEMBER_NAME_WIDTH = 18 };
void append_member(struct invocation *invocation, const cJSON *member);
/* A line of a member that has several. Only the first one shows the name. */
void append_member_line(struct invocation *invocation, char *name, bool is_first, char *text);
/* `open_runs` of a job or of all: "4 running, 186 waiting (180 for capacity)". */
void append_open_runs(const cJSON *counts, struct buffer *out);
/* `waits_for` of a run: "lock db, held by backup". */
void append_lock_wait(const cJSON *wait, struct buffer *out);
/* "0 2 * * *", "after extract, load", or both, for a job. */
void cell_causes(struct cell *cell);
/* "role=web,dc=2"; `out` must be empty. */
void append_tags(const cJSON *tags, struct buffer *out);
/* The list placement.hosts of a job as the server shows it; NULL: the job runs on nodes. */
const cJSON *job_hosts(const cJSON *job);
bool job_is_of_crontab(const cJSON *job); /* it was adopted from a line, or watches one */
void cell_tags(struct cell *cell);        /* the column's member as "role=web,dc=2" */

bool member_is_time(const char *name); /* by the name of a field of the API */

#endif
