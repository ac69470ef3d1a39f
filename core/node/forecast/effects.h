/* What the edits of a plan will do: the difference between the forecasts without and with them. */
#ifndef CHRONOS_NODE_FORECAST_EFFECTS_H
#define CHRONOS_NODE_FORECAST_EFFECTS_H

#include "node/forecast/forecast.h"

enum { FORECAST_EFFECTS_MAX = 12 /* of one edit */ };

/* Any thread, one at a time. Each call copies what it needs. Add only what is created, changed or deleted. `key` is
 * the caller's number for the edit. */
struct forecast_edits;
struct forecast_edits *forecast_edits_new(void);        /* NULL: out of memory */
void forecast_edits_free(struct forecast_edits *edits); /* accepts NULL */

struct forecast_job_edit {
    const char *stored_name;     /* NULL: a new job */
    const struct job_spec *spec; /* with `enabled` as it will be; serial, id and anchor are ignored. NULL: deleted */
    struct bytes document;       /* for its tags and `concurrency_covers` */
    const cJSON *depends_on;     /* as users write it; it may name jobs of other edits. NULL: none */
};
must_use enum status forecast_edit_job(struct forecast_edits *edits, uint32_t key,
                                       const struct forecast_job_edit *edit);
/* Ignores all kinds but calendars and locks. `document` empty: it is deleted. */
must_use enum status forecast_edit_resource(struct forecast_edits *edits, uint32_t key, enum resource_kind kind,
                                            const char *name, struct bytes document);

/* Once, and not on the loop. It looks only at the edited jobs, and at those that locks, dependencies or an edited
 * calendar tie to them. After about a second of work it leaves the other edits out. */
must_use enum status forecast_effects_find(struct forecast_edits *edits, struct state_view *view,
                                           const struct forecast_asker *asker, struct error *err);
uint32_t forecast_effects_left_out(const struct forecast_edits *edits);

struct forecast_effect {
    const char *kind; /* see Effect in openapi.yaml */
    bool is_warning;
    bool is_estimate; /* it rests on usual durations, and its text says so */
    const char *text; /* whole sentences in one line of plain text */
};
/* In the order in which to show them. Borrowed until forecast_edits_free. */
uint32_t forecast_effects_of(const struct forecast_edits *edits, uint32_t key, const struct forecast_effect **ret);
void forecast_effects_write(const struct forecast_edits *edits, uint32_t key, struct json_writer *w); /* an array */

#endif
