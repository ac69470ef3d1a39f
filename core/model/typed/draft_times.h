/* The next times of a job that is not saved yet: its schedule within its bounds and calendars. Loop thread. */
#ifndef CHRONOS_MODEL_TYPED_DRAFT_TIMES_H
#define CHRONOS_MODEL_TYPED_DRAFT_TIMES_H

#include "model/document.h"

/* The calendars are borrowed from the scheduler. */
struct draft_rules {
    int64_t start_ms, end_ms; /* 0: none */
    enum on_excluded on_excluded;
    const struct calendar *exclude[JOB_CALENDARS_MAX], *only[JOB_CALENDARS_MAX];
    uint32_t exclude_count, only_count;
};

/* Reads start_at, end_at, exclude, only and on_excluded, and reports their errors. A calendar outside of the caller's
 * scope counts as missing. The bounds in `draft` become instants. */
void draft_rules_read(cJSON *draft, const struct job_defaults *defaults, struct draft_rules *ret,
                      struct field_errors *errors);

/* Writes "next" and "next_local" with at most `count` due times after from_ms. It gives *schedule its moves, and may
 * replace it. False: out of memory. */
must_use bool draft_times_write(struct json_writer *w, struct schedule **schedule, const struct draft_rules *rules,
                                int64_t from_ms, int64_t count);

#endif
