/* The checked parameters of a job, borrowed from the run. */
#ifndef EXECUTOR_HTTP_JOB_VIEW_H
#define EXECUTOR_HTTP_JOB_VIEW_H

#include "../run_params.h"
#include "http_job.h"

enum auth_type { AUTH_NONE, AUTH_BASIC, AUTH_BEARER, AUTH_API_KEY, AUTH_TYPE_COUNT };

struct job_view {
    const struct chronos_run *run;
    bool saving; /* secret references are not resolved yet */
    const char *url, *auth_header;
    const char *username, *password, *token, *key;
    const char *ca_file, *client_cert, *client_key;
    const struct chronos_param *body;
    const char *content_type; /* NULL: not set */
    enum form form;
    const char *routing_key;
    const char *signing_secrets, *contains; /* NULL: not set */
    enum http_method method;
    enum auth_type auth;
    struct status_set success;
    bool success_given, follow_redirects, skip_verify;
    bool has_user_agent, has_authorization, has_signature, has_assertion, has_oauth;
    int64_t timeout_ms; /* 0: not set */
    int64_t connect_timeout_ms;
};

/* INVALID with a message. `saving`: the job is being saved and not run. */
int32_t job_view_init(struct job_view *view, const struct chronos_run *run, bool saving, struct chronos_error *err);

#endif
