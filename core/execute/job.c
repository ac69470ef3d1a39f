#include "execute/job.h"

#include <stdlib.h>

void job_unref(struct job *job)
{
    if (job == NULL || --job->references > 0)
        return;
    cJSON_Delete(job->document);
    buffer_deinit(&job->variables);
    free(job);
}
