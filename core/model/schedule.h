/* Reads, checks and compiles the schedule fields of a job's document. */
#ifndef CHRONOS_MODEL_SCHEDULE_H
#define CHRONOS_MODEL_SCHEDULE_H

#include "model/document.h"
#include "model/read_member.h"
#include "lib/base/messages/warnings.h"

struct schedule_fields {
    const char *texts[JOB_SCHEDULES_MAX]; /* NULL: an error was reported */
    uint32_t count;
    const char *timezone;
    struct schedule_options options;
    bool has_day_match; /* the member is present */
    int64_t start_ms;   /* start_at, from which @every counts; 0: none */
};

/* `default_zone` applies if the object has no zone. Texts are borrowed. Reports errors, and fills *ret in any case. */
void schedule_fields_read(const struct fields *fields, const char *default_zone, struct schedule_fields *ret);
/* `reachable`: refuse a schedule that has no future run; otherwise only one that never had any. NULL with errors. */
struct schedule *schedule_fields_compile(const struct fields *fields, const struct schedule_fields *from,
                                         const struct job_defaults *defaults, bool reachable);

/* Warns of schedules that are valid but often not intended. `schedule` was compiled from these fields. */
void schedule_warn(const struct schedule *schedule, const struct schedule_fields *from, int64_t now_ms,
                   struct warnings *warnings);

/* Writes "<key>" with these times, and "<key>_local" with the same in the schedule's zone. */
void schedule_write_times(struct json_writer *w, const char *key, const struct schedule *schedule,
                          const int64_t *instants, uint32_t count);

/* Refuses the fields that a job with @after cannot have. */
void schedule_check_after(const struct fields *document, const struct job_spec *spec);

#endif
