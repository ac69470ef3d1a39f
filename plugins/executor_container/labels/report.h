/* Adds jobs, problems and notes to the file for the node (core/model/jobs_file/labels.h). Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_REPORT_H
#define EXECUTOR_CONTAINER_LABELS_REPORT_H

#include <cjson/cJSON.h>

#include "lib/base/error.h"

struct report {
    cJSON *file;
    cJSON *jobs, *problems, *commands, *notes; /* of the file */
    size_t job_count, job_bytes, problem_count, command_count, note_count;
};

struct report report_new(void);
/* Takes a job that has a name. CONFLICT: another job has that name. TOO_LARGE: there are too many jobs. */
must_use enum status report_job(struct report *report, cJSON *job, struct error *err);
/* Returns the problem, or NULL if there are too many. Only the first cause of a subject reaches a person. */
cJSON *report_problem(struct report *report, const char *subject, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Sets the command that helps if this subject has a problem, or gets one from the node. The first one counts. */
void report_command(struct report *report, const char *subject, const char *command);
void report_note(struct report *report, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
