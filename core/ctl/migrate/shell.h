/* Finds the dependencies of another scheduler's command on its old environment. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_SHELL_H
#define CHRONOS_CTL_MIGRATE_SHELL_H

#include "ctl/manifest/object_index.h"
#include "lib/base/buffer.h"
#include "lib/crontab/job.h"
#include "lib/shell/unset.h"

/* Where a command ran. */
struct shell_origin {
    const char *scheduler;
    const struct object_index *env;
    const char *const *same; /* variables that a job has with the same value; NULL at the end */
    const char *cwd;         /* NULL: not known */
    bool is_pod;
};

/* Both append remarks that disable the job if the command depends on variables from outside, on an unknown working
 * directory, or on its pod. In the second case `job` gets MIGRATE_NO_FOLDER. `words` are strings, at least one. */
void shell_check_script(const char *script, const struct shell_origin *origin, cJSON *job, struct buffer *remarks);
void shell_check_words(const cJSON *words, const struct shell_origin *origin, cJSON *job, struct buffer *remarks);

#endif
