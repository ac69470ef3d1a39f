/* The events that the hook of a job has refused (feature level 5). They are the job's problem of the kind HOOK, and the
 * job has a row in refused_events_table exactly as long as it has that problem.
 *
 * A lost event stays until its sender delivers it again, or a person dismisses the problem. Anybody who knows the URL
 * can send a bad signature, so those requests are not counted, and the next valid event clears them. */
#ifndef CHRONOS_STATE_CALLS_REFUSED_EVENTS_H
#define CHRONOS_STATE_CALLS_REFUSED_EVENTS_H

#include "state/state.h"

enum {
    REFUSED_IDS_MAX = 32, /* A redelivery of further lost events is not recognized. */
    REFUSED_ID_DIGITS = 16,
    REFUSED_IDS_SIZE = REFUSED_IDS_MAX * REFUSED_ID_DIGITS + 1,
    REFUSED_CAUSE_SIZE = 320,
};

struct refused_events {
    char ids[REFUSED_IDS_SIZE];         /* the first digits of the hash of each lost event's delivery id */
    int64_t unnamed;                    /* the number of lost events that are not in `ids` */
    char cause[REFUSED_CAUSE_SIZE];     /* of the newest lost event */
    char signature[REFUSED_CAUSE_SIZE]; /* what is wrong with the signatures; "": nothing */
};
int64_t refused_events_count(const struct refused_events *events); /* of the lost events */

/* `id` has at least REFUSED_ID_DIGITS digits, or is "" for an event without a delivery id. */
void refused_events_add(struct refused_events *events, const char *id);
bool refused_ids_have(const char *ids, const char *id);
bool refused_ids_add(char ids[REFUSED_IDS_SIZE], const char *id); /* false: the id is "", or the list is full */
void refused_ids_remove(char ids[REFUSED_IDS_SIZE], const char *id);

/* HOOK_REPORT: what one node has seen since its last report. NOT_FOUND: the job is deleted. */
struct hook_report {
    bool has_valid_event; /* Apply takes this field and the next before `refused`. */
    char redelivered[REFUSED_IDS_SIZE];
    struct refused_events refused;
};
void hook_report_encode(uint64_t serial, const struct hook_report *report, struct buffer *out);

/* Gives zeros for a job without the problem. */
must_use enum status state_get_refused_events(struct state_view *view, uint64_t serial, struct refused_events *ret,
                                              struct error *err);

#endif
