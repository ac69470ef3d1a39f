/* Finds a job, run, pause or problem by its name, its id, or a unique prefix of an id. */
#ifndef CHRONOS_CTL_CLIENT_RESOLVE_H
#define CHRONOS_CTL_CLIENT_RESOLVE_H

#include "ctl/client/invocation.h"

enum {
    REFERENCE_SIZE = 256,
    RESOLVE_ROWS_MAX = 100000, /* rows that a search for a prefix may read */
    CANDIDATES_MAX = 8,        /* matches that a message names */
};

/* Return exit codes. *ret is the text for a path: a name, or a complete id. */
int resolve_job(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE]);
int resolve_run_id(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE]);
/* Also takes a job for one of its runs: see newest_run.h. */
int resolve_execution(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE]);
int resolve_pause(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE]);
int resolve_problem(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE]);
/* Whether the text is the id of a problem, or a prefix of one. A job with this name comes before a prefix. */
bool names_a_problem(struct invocation *invocation, const char *text);

/* Replaces the short ids in the arguments by whole ones, which the object `kept` owns. Returns an exit code. */
int resolve_short_ids(struct invocation *invocation, cJSON *kept);

#endif
