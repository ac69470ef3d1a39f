/* For executors: placeholders in the texts of a job. {{.JobID}} {{.JobName}} {{.ExecutionID}} {{.ScheduledTime}}
 * {{.OriginalDate}} {{.OriginalTime}} {{.PreviousDate}} {{.PreviousTime}}
 * {{.Attempt}}, {{.FencingNumber}} (empty without a lock), and {{.Event}} and its like for notifications, which are
 * empty in other runs. {{'{{'}} (any quotation mark) gives "{{". Every other
 * {{...}} stays unchanged for the receiver. */
#ifndef PLUGINS_TEMPLATE_H
#define PLUGINS_TEMPLATE_H

#include <stddef.h>

#include <chronos/plugin.h>

/* How to escape the values, so that none changes the structure of the text around it. */
enum template_escape {
    ESCAPE_NONE,
    ESCAPE_JSON,   /* for a JSON string */
    ESCAPE_URL,    /* for a path, a query or a form */
    ESCAPE_HEADER, /* control characters become blanks */
    ESCAPE_TOPIC   /* of MQTT: control characters, wildcards and "/" become "_" */
};

/* For a text without a content type: JSON if it is JSON, otherwise none. */
enum template_escape template_escape_for(const char *text);

/* INVALID for a mistyped placeholder such as {{.JobId}} or {{JobID}}; the message begins with `option`. */
int32_t template_check(const char *option, const char *text, size_t size, struct chronos_error *err);
/* Replaces the placeholders by their values; the result is NUL-terminated, release it with free(). Texts that
 * template_check refuses stay unchanged, because they may come from a secret or from a job of an older version.
 * If `text` is the value of one of run->params, the parameters and outputs in it stay unchanged. NOMEM. */
int32_t template_expand(const char *text, size_t size, const struct chronos_run *run, enum template_escape escape,
                        char **ret, size_t *ret_size, struct chronos_error *err);

#endif
