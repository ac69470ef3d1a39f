#include "node/api/plans/of_file.h"

#include <stdio.h>

#include "node/api/preflight/preflight.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/context.h"
#include "node/api/request/file_rights.h"

static bool post(struct api *api, const char *path, struct bytes body, const struct http_header *header,
                 subrequest_answered answered, void *arg)
{
    struct http_request request = {.method = METHOD_POST,
                                   .path = {path, strlen(path)},
                                   .query = {"", 0},
                                   .headers = header,
                                   .header_count = header != NULL,
                                   .body = body,
                                   .request_id = "jobs-file"};
    if (!subrequest_expect(&api->subrequests, answered, arg, &request.token))
        return false;

    api_ask(api, &(struct caller){.name = JOBS_FILE_CALLER, .role = ROLE_ADMINISTRATOR}, &request);
    return true;
}

bool api_deploy_jobs_file(struct api *api, struct bytes plan, bool applies, subrequest_answered answered, void *arg)
{
    return post(api, applies ? "/api/v1/plans:apply" : "/api/v1/plans", plan, NULL, answered, arg);
}

bool api_trigger_job_of_file(struct api *api, const char *job, const char *key, subrequest_answered answered, void *arg)
{
    char path[sizeof "/api/v1/jobs//trigger" + JOB_NAME_MAX];
    (void)snprintf(path, sizeof path, "/api/v1/jobs/%s/trigger", job);
    const struct http_header header = {{"Idempotency-Key", strlen("Idempotency-Key")}, {key, strlen(key)}};
    return post(api, path, (struct bytes){"", 0}, &header, answered, arg);
}

void api_check_jobs_file(struct api *api)
{
    patrol_check_jobs_file(api->patrol);
}

void api_set_loading_jobs(struct api *api, bool is_loading)
{
    api->is_loading_jobs = is_loading;
}
