/* Writes the body of a notification in the form that the receiving service expects. */
#ifndef EXECUTOR_HTTP_FORM_H
#define EXECUTOR_HTTP_FORM_H

#include <stdbool.h>
#include <stdio.h>
#include <stddef.h>

#include <chronos/plugin.h>

/* X(symbol, name, writer in form.c, caveat). core/lib/options/forms.c has the flag and the label of a service. */
#define FORM_TABLE(X)                                                                                                  \
    X(JSON, "json", write_json, NULL)                                                                                  \
    X(SLACK, "slack", write_slack, NULL)                                                                               \
    X(TEAMS, "teams", write_teams, TEAMS_CAVEAT)                                                                       \
    X(PAGERDUTY, "pagerduty", write_pagerduty, NULL)                                                                   \
    X(NTFY, "ntfy", form_write_ntfy, NULL)                                                                             \
    X(DISCORD, "discord", form_write_discord, NULL)                                                                    \
    X(TELEGRAM, "telegram", form_write_telegram, NULL)

#define FORM_SYMBOL(symbol, name, writer, caveat) FORM_##symbol,
enum form { FORM_NONE, FORM_TABLE(FORM_SYMBOL) FORM_COUNT };
/* The choices of the option `form`. */
#define FORM_CHOICE(symbol, name, writer, caveat) "|" name
#define FORM_CHOICES "none" FORM_TABLE(FORM_CHOICE)

/* The input of a form's writer. A writer ends each body with a NUL. */
struct notification {
    const struct chronos_run *run;
    const char *subject, *text, *json;
    const char *address;
};

void form_put_text(FILE *out, const char *text, size_t size); /* the inside of a JSON string */

/* False: there is no such form. */
bool form_read(const char *name, enum form *ret);

/* Writes one body or, for PagerDuty, one for each job; each is followed by a NUL. Release it with free().
 * `address`: PagerDuty's routing key, or else the URL. INVALID for a run that is no notification; NOMEM. */
int32_t form_write(enum form form, const struct chronos_run *run, const char *address, char **ret, size_t *ret_size,
                   struct chronos_error *err);
/* A line for the output of a successful run, if the service answers before it has checked the message; else NULL. */
const char *form_caveat(enum form form);

#endif
