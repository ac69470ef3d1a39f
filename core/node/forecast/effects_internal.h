/* effects.c simulates each group without and with the edits. The files effect_*.c put the differences into words. */
#ifndef CHRONOS_NODE_FORECAST_EFFECTS_INTERNAL_H
#define CHRONOS_NODE_FORECAST_EFFECTS_INTERNAL_H

#include "node/forecast/forecast_internal.h"

struct forecast_comparison {
    struct forecast_model model;
    struct forecast_edits *edits;
    int64_t now_ms;
    uint64_t days;                    /* that were simulated of this group; whole weeks */
    struct forecast_edit *group_edit; /* one that concerns this group */
    struct forecast_hosts hosts;
    bool has_hosts; /* they are loaded */
};

/* A job without and with the edits. */
struct forecast_pair {
    struct forecast_job *before, *after;
};

/* Of an edited job. */
void forecast_tell_runs(struct forecast_comparison *c, struct forecast_pair job, bool has_new_times);
void forecast_tell_clock_changes(struct forecast_comparison *c, struct forecast_pair job);
must_use enum status forecast_tell_hosts(struct forecast_comparison *c, const struct forecast_member *member);

/* Of any job: the effects go to the edits that cause them. */
void forecast_tell_items(struct forecast_comparison *c, struct forecast_pair job);
void forecast_tell_deadline(struct forecast_comparison *c, struct forecast_pair job);
void forecast_tell_lock(struct forecast_comparison *c, struct forecast_pair job);
void forecast_tell_overlap(struct forecast_comparison *c, struct forecast_pair job);
void forecast_tell_alert_delay(struct forecast_comparison *c, struct forecast_pair job);

/* Adds a job without an edit of its own to the `reach` of the edit that changes its due times. */
void forecast_note_reach(struct forecast_comparison *c, struct forecast_pair job);
void forecast_tell_reach(struct forecast_comparison *c, struct forecast_edit *edit);

/* "5 runs a week", for so many within c->days. */
const char *words_rate(struct forecast_words *out, const struct forecast_comparison *c, uint64_t count,
                       const char *noun);
/* words_time in the job's zone. */
const char *words_when(struct forecast_words *out, const struct forecast_comparison *c, const struct forecast_job *job,
                       int64_t at_ms);

#endif
