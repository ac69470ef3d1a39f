#include "node/api/plans/of_file.h"

#include "node/api/request/consistent_read.h"
#include "node/api/request/context.h"
#include "node/api/request/file_rights.h"

bool api_deploy_jobs_file(struct api *api, struct bytes plan, bool applies, subrequest_answered answered, void *arg)
{
    const char *path = applies ? "/api/v1/plans:apply" : "/api/v1/plans";
    struct http_request request = {
        .method = METHOD_POST, .path = {path, strlen(path)}, .query = {"", 0}, .body = plan, .request_id = "jobs-file"};
    if (!subrequest_expect(&api->subrequests, answered, arg, &request.token))
        return false;

    api_ask(api, &(struct caller){.name = JOBS_FILE_CALLER, .role = ROLE_ADMINISTRATOR}, &request);
    return true;
}

void api_set_loading_jobs(struct api *api, bool is_loading)
{
    api->is_loading_jobs = is_loading;
}
