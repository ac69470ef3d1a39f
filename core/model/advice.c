#include "model/advice.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <strings.h>

#define NOT_LOADED(executor)                                                                                           \
    "executor", "this node does not have that executor; add \"" executor ": {}\" to executors in chronos.yaml"

#define OPPOSITE_OF_ENABLED                                                                                            \
    "enabled", "write \"enabled\" with the opposite value: \"enabled\": false stops the schedule"

#define ON_FILE                                                                                                        \
    "each", "list the directory with \"files\", and give a step \"each\" and \"only_new\"; see docs/guides/new-files.md"
#define FOR_EACH                                                                                                       \
    "each", "to run once for each item of an earlier job's output, write \"params\": [\"customer\"] and "              \
            "\"each\": \"${output:JOB.NAME}\"; \"each\" also takes a list"
#define MAIL_JOB                                                                                                       \
    "write \"executor\": \"smtp\" and \"config\": {\"host\": \"mail.example.com\", \"from\": \"cron@example.com\", "   \
    "\"to\": [\"ops@example.com\"], \"subject\": \"Report\"}"
#define MAIL_OR_ALERT "notify", "for alerts, name a notifier in \"notify\"; for a job that sends a mail, " MAIL_JOB
#define TEAM_TAG "tags", "write \"tags\": {\"team\": \"billing\"}"
#define CALENDARS "exclude", "write \"exclude\": [\"holidays\"] to leave out its days, or \"only\" to run on no others"

#define STORE_SECRET "`chronosctl variable set TOKEN --secret`"
#define SECRET_IN(example) "store a secret with " STORE_SECRET ", and write " example

static const struct {
    const char *name, *field,
        *text; /* `field`: the hint holds only if the job can have this field; NULL: the hint names none */
} advice[] = {
    {"shell", "command", "name the interpreter in the first line of \"command\", as in #!/bin/bash"},
    {"command_file", NULL, "only chronosctl reads it, in a job file; send the script as \"command\""},
    {"mailto", NULL, "a notifier mails when a job fails"},
    {"hosts", "placement", "write \"placement\": {\"hosts\": [\"web-*\"]}"},
    {"node", "placement", "write \"placement\": {\"node\": \"NAME\"}"},
    {"retries", "retry_policy", "write \"retry_policy\": {\"max_attempts\": N}, where N includes the first attempt"},
    {"steps", "depends_on",
     "each step is a job of its own, as in a file with \"jobs\": [{\"name\": \"extract\", \"schedule\": \"@daily\", "
     "\"command\": \"echo one\"}, {\"name\": \"load\", \"depends_on\": [\"extract\"], \"command\": \"echo two\"}]"},
    {"needs", "depends_on", "to run after another job, write \"depends_on\": [\"extract\"]"},
    {"matrix", "each",
     "to run once for each value, write \"params\": {\"region\": {}} and "
     "\"each\": [{\"region\": \"eu\"}, {\"region\": \"us\"}]"},
    {"heartbeat", "ping",
     "for work that runs elsewhere and reports to Chronos, leave out the command, and write \"ping\": {\"grace\": \"10m\"}"},
    {"http", "webhook", "write \"webhook\": {\"url\": \"https://example.com/run\", \"method\": \"POST\"}"},
    {"smtp", "executor", MAIL_JOB},
    {"mail", MAIL_OR_ALERT},
    {"email", MAIL_OR_ALERT},
    {"watch", ON_FILE},
    {"on_file", ON_FILE},
    {"for_each", FOR_EACH},
    {"foreach", FOR_EACH},
    {"with_items", FOR_EACH},
    {"fan_out", FOR_EACH},
    {"fan_in", "gather", "to run once after all items, write \"gather\": true"},
    {"secrets", "env", SECRET_IN("\"env\": {\"TOKEN\": \"${var:TOKEN}\"}")},
    {"secrets", "environment", SECRET_IN("\"environment\": {\"TOKEN\": \"${var:TOKEN}\"}")},
    {"secrets", "headers", SECRET_IN("\"headers\": {\"Authorization\": \"Bearer ${var:TOKEN}\"}")},
    {"secrets", "password", SECRET_IN("\"password\": \"${var:TOKEN}\"")},
    {"secrets", NULL, "store a secret with " STORE_SECRET ", and use it in an option as ${var:TOKEN}"},
    {"owner", TEAM_TAG},
    {"team", TEAM_TAG},
    {"calendar", CALENDARS},
    {"calendars", CALENDARS},
    {"retry_delay", "retry_policy", "write \"retry_policy\": {\"max_attempts\": 3, \"initial_interval\": \"5m\"}"},
    {"max_parallel", "max_concurrent",
     "write \"max_concurrent\": N, which limits overlapping runs and the items of \"each\""},
    {"protected", "approval",
     "a job with \"user\" is protected by itself; to let a person approve each run, write \"approval\": true"},
    {"suspend", OPPOSITE_OF_ENABLED},
    {"suspended", OPPOSITE_OF_ENABLED},
    {"paused", OPPOSITE_OF_ENABLED},
    {"disable", OPPOSITE_OF_ENABLED},
    {"disabled", OPPOSITE_OF_ENABLED},
    {"container", NOT_LOADED("container")},
    {"kubernetes", NOT_LOADED("kubernetes")},
    {"mqtt", NOT_LOADED("mqtt")},
    {"sql", NOT_LOADED("sql")},
    {"ssh", NOT_LOADED("ssh")},
    {"user", "statement", "write the user into \"url\", as in postgresql://user@db.example.com/name"},
};

static bool is_among(const char *word, const char *const *words)
{
    while (*words != NULL && strcmp(word, *words) != 0)
        words++;
    return *words != NULL;
}

const char *job_advice(const char *name, const char *const *known, const char *const *more)
{
    for (size_t i = 0; i < sizeof advice / sizeof *advice; i++)
        if (strcasecmp(name, advice[i].name) == 0 &&
            (advice[i].field == NULL || is_among(advice[i].field, known) || is_among(advice[i].field, more)))
            return advice[i].text;
    return NULL;
}

bool job_advice_replaces_executor(const char *name)
{
    static const char *const names[] = {"steps", "heartbeat", "http", "smtp", NULL};
    return is_among(name, names);
}
