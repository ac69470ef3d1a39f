/* Translates a job of ofelia into a job of Chronos, for labels and for ini files. Pure.
 *
 * Each text of the result is literal: no reference in it reads a secret. The parser of jobs still has to check the
 * result. No message quotes a command, a password or the value of a variable. */
#ifndef CHRONOS_MODEL_OFELIA_JOB_H
#define CHRONOS_MODEL_OFELIA_JOB_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct ofelia_job {
    const char *type; /* such as "job-exec" */
    /* The keys are in lower case. A value is a text, or an array of texts if an ini file repeats the key. */
    const cJSON *keys;
    const char *zone;      /* for a schedule that names no time zone */
    const char *container; /* for a job-exec that names no container; may be NULL */

    /* Both get lines that each follow a newline. */
    struct buffer *notes;   /* differences that do not change the work */
    struct buffer *ignored; /* keys that Chronos does not apply, so the job must not run */

    const char *default_user; /* from the global key default-user; NULL or "": root */
};

/* *ret has no name; free it with cJSON_Delete. INVALID: Chronos cannot run this job, and the message names the key. */
must_use enum status ofelia_translate(const struct ofelia_job *job, cJSON **ret, struct error *err);

/* Reads a value such as true, 1 or yes. False: it is no such value. */
bool ofelia_read_bool(const char *text, bool *ret);
/* Returns the value of a key, or the last one if there are several; "" if the key is missing. */
const char *ofelia_value(const cJSON *keys, const char *key);
/* Returns whether the key belongs to ofelia's messages or saved reports, which a job and all jobs together can have. */
bool ofelia_is_report_key(const char *key);

enum ofelia_channel { OFELIA_MAIL, OFELIA_SLACK, OFELIA_CHANNELS };
/* If the keys make ofelia send messages on this channel, appends the advice to add the same notifier, and returns
 * true. */
bool ofelia_advise_notifier(const cJSON *keys, enum ofelia_channel channel, struct buffer *out);

#endif
