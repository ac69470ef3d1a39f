/* Words the notifier that replaces ofelia's keys for mail or Slack. The advice has no password and no URL of Slack,
 * because it goes into logs and alerts. */
#include "model/ofelia/job.h"

#define PLAIN_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@._+-"

enum { VALUE_MAX = 60, RECIPIENTS_MAX = 90 }; /* so that the advice fits into the message of a problem */

/* Returns the value of a key if YAML reads it unchanged, or else the placeholder. */
static const char *plain_value(const cJSON *keys, const char *key, const char *placeholder)
{
    const bool is_list = strcmp(key, "email-to") == 0;
    const char *value = ofelia_value(keys, key);
    const size_t size = strspn(value, is_list ? PLAIN_CHARACTERS ", " : PLAIN_CHARACTERS);
    const bool fits = size > 0 && size <= (is_list ? RECIPIENTS_MAX : VALUE_MAX);
    return fits && value[size] == '\0' ? value : placeholder;
}

static void append_mail(const cJSON *keys, struct buffer *out)
{
    const char *port = plain_value(keys, "smtp-port", "587");
    buffer_appendf(out, "{name: mail, executor: smtp, config: {host: %s, port: %s, from: %s, to: [%s]",
                   plain_value(keys, "smtp-host", "HOST"), port, plain_value(keys, "email-from", "SENDER"),
                   plain_value(keys, "email-to", "RECIPIENT"));

    const bool has_login = ofelia_value(keys, "smtp-user")[0] != '\0';
    if (strcmp(port, "465") == 0)
        buffer_append_string(out, ", tls: implicit");
    else if (strcmp(port, "587") != 0 && !has_login)
        buffer_append_string(out, ", tls: none");
    if (has_login)
        buffer_appendf(out, ", user: %s, password: '${env:SMTP_PASSWORD}'", plain_value(keys, "smtp-user", "USER"));
    buffer_append_string(out, "}}");
}

bool ofelia_advise_notifier(const cJSON *keys, enum ofelia_channel channel, struct buffer *out)
{
    const bool has_mail = ofelia_value(keys, "smtp-host")[0] != '\0' || ofelia_value(keys, "email-to")[0] != '\0';
    const bool has_slack = ofelia_value(keys, "slack-webhook")[0] != '\0';
    if (channel == OFELIA_MAIL ? !has_mail : !has_slack)
        return false;

    buffer_appendf(out, "ofelia's keys for %s send nothing; add a job file with `notifiers: [",
                   channel == OFELIA_MAIL ? "mail" : "Slack");
    if (channel == OFELIA_MAIL)
        append_mail(keys, out);
    else
        buffer_append_string(out, "{name: chat, form: slack, webhook: '${env:SLACK_URL}'}");
    buffer_append_string(out, "]`");
    return true;
}
