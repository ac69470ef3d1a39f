/* The names of converted jobs. A repeated conversion must give the same ones. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_FROZEN_JOB_NAME_H
#define CHRONOS_LIB_CRONTAB_FROZEN_JOB_NAME_H

#include <cjson/cJSON.h>

#include "lib/base/map.h"

/* Gives the job a valid name that is based on `words`, and that is not in `names` yet. `identity` distinguishes jobs
 * with the same words, so that their names do not depend on other lines. `names` then points into the job. False: out
 * of memory. */
must_use bool job_name_add(struct map *names, cJSON *job, const char *words, const char *identity);

#endif
