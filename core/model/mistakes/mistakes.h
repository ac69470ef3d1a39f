/* Points out the classic mistakes in a valid job. Each one becomes a warning that is marked as advice, with a code, the
 * consequence and a corrected text. mistakes.c has the table of checks, and docs/guides/preflight.md describes them.
 *
 * A check belongs in the table only if nine of ten hits are worth acting on. If it can prove that a job cannot be
 * right, it refuses a job in which that mistake is new. A false refusal is worse than a warning. Pure; any thread. */
#ifndef CHRONOS_MODEL_MISTAKES_MISTAKES_H
#define CHRONOS_MODEL_MISTAKES_MISTAKES_H

#include <cjson/cJSON.h>

#include "lib/base/messages/warnings.h"
#include "state/rows/record.h"

/* A crontab has no settings, and each of its commands is one line. */
enum mistakes_source {
    MISTAKES_IN_JOB,
    MISTAKES_IN_CRONTAB,
    MISTAKES_IN_ESCAPED_CRONTAB, /* % needs a backslash */
};

enum mistakes_answer { MISTAKES_UNKNOWN, MISTAKES_NO, MISTAKES_YES };

struct field_errors;
struct job_defaults;
struct mistakes_job {
    enum mistakes_source source;
    const cJSON *input;  /* with its short forms expanded */
    const cJSON *stored; /* the document that the input replaces; or NULL */
    const struct job_spec *spec;
    const struct job_defaults *defaults; /* NULL for a crontab */
    struct field_errors *errors;         /* NULL: no mistake is refused */
    int64_t default_timeout_ms;          /* of the jobs that have one by default */
    bool is_blind;                       /* the advice must not depend on stored secrets */
    /* For a crontab: the value that its commands get from the node, or NULL. Optional. */
    const char *(*inherited)(const char *name);
    /* Whether the job, or a job before it, declares this parameter. Optional. */
    enum mistakes_answer (*has_parameter)(void *arg, const char *name);
    void *arg;
};

/* Whether the log shows the text without escapes, so that it can be pasted from there. */
bool mistakes_fits_log(const char *text);

/* Adds at most one warning or error for each check, and removes from the list the advice that the job ignores. */
void mistakes_warn(const struct mistakes_job *job, struct warnings *warnings);

#endif
