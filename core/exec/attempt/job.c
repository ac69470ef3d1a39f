#include "exec/attempt/job.h"

#include <stdlib.h>

#include "state/values/params.h"

void job_unref(struct job *job)
{
    if (job == NULL || --job->references > 0)
        return;
    cJSON_Delete(job->document);
    buffer_deinit(&job->variables);
    buffer_deinit(&job->outputs);
    buffer_deinit(&job->skip_exit_codes);
    buffer_deinit(&job->expect);
    buffer_deinit(&job->accepted_warnings);
    params_free(job->params);
    free(job);
}
