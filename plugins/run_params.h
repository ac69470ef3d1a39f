/* For executors: the parameters of a job, and copies of its texts. */
#ifndef PLUGINS_RUN_PARAMS_H
#define PLUGINS_RUN_PARAMS_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <chronos/executor.h>
#include <chronos/plugin_error.h>

static inline const char *param_text(const struct chronos_param *param)
{
    return (const char *)param->value.data;
}

/* Compares the first letter first, because the names of an executor's parameters rarely share it. */
static inline bool param_is(const struct chronos_param *param, const char *name)
{
    return param->name[0] == name[0] && strcmp(param->name, name) == 0;
}

/* The bundled executors of commands get variables such as CHRONOS_TIMEZONE behind the job's options
 * (core/exec/attempt/run_variables.h). `key` is the name. A variable of the job with the same name overrides it. */
static inline bool param_is_run_variable(const struct chronos_param *param)
{
    return param_is(param, "$variable");
}

/* Refuses a value that a C string cannot hold. */
static inline int32_t param_check_text(const struct chronos_param *param, struct chronos_error *err)
{
    return strlen(param_text(param)) == param->value.size
               ? CHRONOS_OK
               : plugin_error(err, CHRONOS_INVALID, 0, "%s: a zero byte is not allowed here", param->name);
}

/* The first parameter with this name; NULL: not set. */
static inline const struct chronos_param *run_param(const struct chronos_run *run, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], name)) {
            return &run->params[i];
        }
    }
    return NULL;
}

static inline const char *run_param_text(const struct chronos_run *run, const char *name)
{
    const struct chronos_param *param = run_param(run, name);

    return param != NULL ? param_text(param) : NULL;
}

/* The period that the run covers. All bundled executors get it as variables, but only where the job may read it. */
enum { PERIOD_VALUE_COUNT = 4 };

/* Returns the original date, the original time, the previous date or the previous time; "" if the run has none. */
static inline const char *run_period_text(const struct chronos_run *run, int which)
{
    static const char *const names[PERIOD_VALUE_COUNT] = {"CHRONOS_ORIGINAL_DATE", "CHRONOS_ORIGINAL_TIME",
                                                          "CHRONOS_PREVIOUS_DATE", "CHRONOS_PREVIOUS_TIME"};

    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is_run_variable(&run->params[i]) && strcmp(run->params[i].key, names[which]) == 0) {
            return param_text(&run->params[i]);
        }
    }
    return "";
}

/* Whether a text of the host, in which a blank follows each word, has this word in any case. `words` may be NULL. */
static inline bool words_have(const char *words, const char *word)
{
    const size_t size = strlen(word);

    for (const char *end; words != NULL && (end = strchr(words, ' ')) != NULL; words = end + 1) {
        if ((size_t)(end - words) == size && strncasecmp(words, word, size) == 0) {
            return true;
        }
    }
    return false;
}

enum { FENCING_TEXT_SIZE = 24 };

/* Returns `out`, with the fencing number in decimal; "" if the attempt holds no lock. */
static inline const char *run_fencing_text(const struct chronos_run *run, char out[FENCING_TEXT_SIZE])
{
    out[0] = '\0';
    if (CHRONOS_HAS(run, struct chronos_run, fencing_number) && run->fencing_number != 0) {
        (void)snprintf(out, FENCING_TEXT_SIZE, "%llu", (unsigned long long)run->fencing_number);
    }
    return out;
}

/* Copies `text`, which may be NULL. False: out of memory. */
static inline bool text_copy(char **ret, const char *text)
{
    *ret = text != NULL ? strdup(text) : NULL;
    return text == NULL || *ret != NULL;
}

/* Overwrites the text before its memory is used again. Accepts NULL. */
static inline void text_free_secret(char *text)
{
    if (text != NULL) {
        explicit_bzero(text, strlen(text));
        free(text);
    }
}

/* The cause of a run that its timeout has cancelled, if the message says where the run hung. */
#define CAUSE_HUNG "hung"
/* The cause of a cancelled run whose work may continue elsewhere, as the message says. It gets no further attempt. */
#define CAUSE_STILL_RUNNING "still_running"
/* Likewise, for a run that has committed a part of its work. */
#define CAUSE_PARTLY_COMMITTED "partly_committed"
/* The cause of a command that has not started because its directory or its program does not exist. */
#define CAUSE_MISSING_PATH "missing_path"
/* The cause of a failed command whose message names a limit that the run has reached. */
#define CAUSE_LIMIT "limit"

#endif
