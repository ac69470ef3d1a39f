/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_SMTP_OPTIONS_H
#define EXECUTOR_SMTP_OPTIONS_H

#include "../bundled.h"

static const struct chronos_option smtp_options[] = {
    {"host", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED, NULL, "1..253",
     "Name or address of the mail server. It may have a port, as in mail.example.com:2525 or [::1]:2525."},
    {"port", CHRONOS_OPTION_INT, PER_JOB, NULL, "1..65535",
     "Its port. Default: 587 with starttls, 465 with implicit, 25 with none."},
    {"tls", CHRONOS_OPTION_ENUM, PER_JOB, "starttls", "starttls|implicit|none",
     "How the connection is encrypted. Chronos sends nothing if the server can't do it."},
    {"ca_file", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the CA certificates to trust, an absolute path. Default: those of the system."},
    {"user", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..256", "User name. Omit it if the server needs no login."},
    {"password", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_SECRET, NULL, NULL, "Password of that user."},
    {"helo_name", CHRONOS_OPTION_STRING, 0, NULL, "1..253",
     "Name with which the node greets the server (EHLO). Default: its host name, with the domain from /etc/hosts."},
    {"from", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED, NULL, "1..254", "Address of the sender."},
    {"to", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_VALUES_TEXT,
     NULL, "1..50", "Addresses that get the e-mail."},
    {"subject", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_VALUES_TEXT, NULL, "1..1000",
     "Only for a job, which needs it: the subject. The e-mail has its first 240 bytes."},
    {"body", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_TEXT, NULL, NULL,
     "Only for a job: the text of the e-mail."},
    {"oauth.token_url", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..2048",
     "HTTPS URL that gives out access tokens. With it, the user logs in with OAuth 2 instead of a password."},
    {"oauth.client_id", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..1024", "Id of the registered application."},
    {"oauth.client_secret", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_SECRET, NULL, NULL,
     "Secret of that application."},
    {"oauth.refresh_token", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_SECRET, NULL, NULL,
     "Refresh token of the user. Default: the application logs in with its own secret."},
    {"oauth.scope", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..1024", "Scope to ask for."},
};

#define SMTP_DESCRIPTION .id = "smtp", .summary = "Sends an e-mail", BUNDLED_OPTIONS(smtp_options)

#endif
