/* The rules of a job: bounds of its schedule, counts, calendars, locks, notifiers.
 */
#ifndef CHRONOS_MODEL_RULES_H
#define CHRONOS_MODEL_RULES_H

#include "model/document.h"
#include "model/read_member.h"

/* Reads them into job->spec.rules, with texts in job->lists, and writes those that are given. `stored`: the document
 * that is replaced; NULL: a new job. Reports errors. */
void rules_read(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                struct job_document *job, struct json_writer *out);
/* Refuses bounds and calendars that leave no due time of the schedule, unless they are as before. @after then counts
 * from now, and *schedule has the moves of `on_excluded`. */
void rules_check_due_times(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                           struct schedule **compiled, struct job_document *job);

/* The calendars of a job, as they are now. Borrowed from the scheduler and the rules. */
struct rules_calendars {
    const struct calendar *exclude[JOB_CALENDARS_MAX], *only[JOB_CALENDARS_MAX];
    const char *exclude_names[JOB_CALENDARS_MAX], *only_names[JOB_CALENDARS_MAX];
    uint32_t exclude_count, only_count;
};
void rules_find_calendars(const struct scheduler *scheduler, const struct job_rules *rules,
                          struct rules_calendars *ret);
/* The name of the calendar that excludes the due time; for `only`, of the first one. NULL: none does. The answer holds
 * until *ret_until_ms. */
const char *rules_refuse(const struct rules_calendars *calendars, const struct zone *zone, int64_t due_time_ms,
                         int64_t *ret_until_ms);

#endif
