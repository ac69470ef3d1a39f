#include "model/advice.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <strings.h>

#define NOT_LOADED(executor)                                                                                           \
    "executor", "this node does not have that executor; add \"" executor ": {}\" to executors in chronos.yaml"

#define OPPOSITE_OF_ENABLED                                                                                            \
    "enabled", "write \"enabled\" with the opposite value: \"enabled\": false stops the schedule"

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
    {"suspend", OPPOSITE_OF_ENABLED},
    {"suspended", OPPOSITE_OF_ENABLED},
    {"paused", OPPOSITE_OF_ENABLED},
    {"disable", OPPOSITE_OF_ENABLED},
    {"disabled", OPPOSITE_OF_ENABLED},
    {"container", NOT_LOADED("container")},
    {"kubernetes", NOT_LOADED("kubernetes")},
    {"mqtt", NOT_LOADED("mqtt")},
    {"sql", NOT_LOADED("sql")},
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
