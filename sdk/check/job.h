/* The configs of --job, checked and converted as the daemon does. */
#ifndef CHECK_JOB_H
#define CHECK_JOB_H

#include "kit.h"
#include "lib/options/schema.h"

struct job {
    bool is_given;              /* false: the config is {}, because there is no --job */
    bool is_notification;       /* the executor takes only notifications, as smtp does */
    struct plugin_params saved; /* for validate(): with references to secrets */
    struct plugin_params real;  /* for start() */
};

/* Reads the config at `place`. Fails the case if it has a mistake. False: there is none, and `why` gets a sentence. */
bool job_read(struct kit *kit, enum kit_job place, struct job *ret, char why[KIT_MESSAGE_SIZE]);
void job_free(struct job *job); /* accepts a zeroed struct */

/* The arguments of start(). The result is valid as long as the job. */
struct chronos_run job_run(const struct job *job, uint64_t token, uint64_t output_limit);
/* The arguments of validate(), which have less. */
struct chronos_run job_draft(const struct job *job);

#endif
