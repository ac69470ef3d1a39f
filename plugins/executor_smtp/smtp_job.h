/* The checked parameters of a job or notifier that sends e-mail, and the mail of one run. */
#ifndef EXECUTOR_SMTP_SMTP_JOB_H
#define EXECUTOR_SMTP_SMTP_JOB_H

#include <stdbool.h>

#include <chronos/plugin.h>
#include <curl/curl.h>

#include "../oauth.h"
#include "../progress.h"
#include "helo.h"

enum { SERVER_SIZE = 280, TEAM_SIZE = 256 };

struct smtp_job {
    char server[SERVER_SIZE];               /* "mail.example.com:587" */
    char url[SERVER_SIZE + HELO_SIZE + 16]; /* its path is the name for EHLO */
    bool starttls;
    bool is_notification;
    char team[TEAM_SIZE];                   /* "": none */
    char *from, *user, *password, *ca_file; /* the last three may be NULL */
    struct oauth_client *oauth;             /* NULL: not set */
    struct curl_slist *to;                  /* "<address>" */
    struct progress progress;               /* a part for each address of `to` */
    struct curl_slist *recipients;          /* those of `to` whose part is open */
    char *mail;
    size_t mail_size;
};

/* Checks the parameters when a job or notifier is saved. INVALID with a message. */
int32_t smtp_job_check(const struct chronos_run *run, struct chronos_error *err);
/* Prepares one attempt; free it with smtp_job_deinit. `helo_name` NULL: the host name. */
int32_t smtp_job_init(struct smtp_job *job, const struct chronos_run *run, const char *helo_name, int64_t now_s,
                      struct chronos_error *err);
void smtp_job_deinit(struct smtp_job *job); /* accepts a zeroed one */

#endif
