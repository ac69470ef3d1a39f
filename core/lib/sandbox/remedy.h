/* The one remedy for a job that the sandbox or a file permission blocks: root allows a user, and the job names that
 * user. Pure. */
#ifndef CHRONOS_LIB_SANDBOX_REMEDY_H
#define CHRONOS_LIB_SANDBOX_REMEDY_H

#include <stdbool.h>

#include "lib/base/buffer.h"

#define REMEDY_COMMAND "sudo chronos-setup allow-user"

enum { REMEDY_USER_SIZE = 64 };

/* The texts are borrowed. */
struct remedy {
    char user[REMEDY_USER_SIZE];
    const char *machine;   /* NULL: its service cannot let a command out, so the remedy points to the manual */
    const char *job;       /* NULL: no stored job can be updated */
    bool is_allowed;       /* root has allowed the user already */
    bool is_named;         /* the job names the user already */
    bool is_jobs_user;     /* jobs without a user get it */
    bool needs_cwd;        /* the job could not start in the home of the user */
    bool lacks_permission; /* the job keeps its user, although a file belongs to another user */
    bool has_left_sandbox; /* so the job only needs another user */
    bool is_of_program;    /* so the option for the user has another name */
    const char *jobs_user; /* as JOBS_USER of the node; may be NULL */
};

/* Whether root can paste the name into a shell. Names come from jobs and crontabs. */
bool remedy_can_name(const char *name);
/* Appends "; " and the steps that are still missing. The commands come last, for copying. */
void remedy_append(const struct remedy *remedy, struct buffer *out);

#endif
