/* The table of the kinds of findings, which has their severity and their words. */
#ifndef CHRONOS_NODE_VIEWS_FINDINGS_KINDS_H
#define CHRONOS_NODE_VIEWS_FINDINGS_KINDS_H

#include "node/views/findings/findings.h"

/* Only a problem makes `chronosctl status --check` fail. A note does not change the headline. */
enum severity { SEVERITY_PROBLEM, SEVERITY_WARNING, SEVERITY_NOTE };

/* A report has this order. */
enum report_section {
    SECTION_NONE,
    SECTION_OPEN,
    SECTION_AT_RISK,
    SECTION_WARNED,
    SECTION_STRANDED,
    SECTION_FAILED,
    SECTION_LATE,
    SECTION_MISSED,
    SECTION_RUN_WARNINGS,
    SECTION_SKIPPING,
    SECTION_UNUSUAL,
    SECTION_APPROVAL,
    SECTION_PAUSED,
    SECTION_MUTED,
    SECTION_SLOWER,
    SECTION_MOVED,
    SECTION_LEFT_OUT,
    SECTION_COUNT
};

struct report_section_row {
    const char *field; /* of the event, with the number of findings */
    const char *heading, *one, *many;
    bool has_whole_text;    /* otherwise the heading replaces the words, and a line has the subject and the quote */
    const char *time_label; /* NULL: a line has no time */
};
extern const struct report_section_row report_sections[SECTION_COUNT];

struct finding_kind_row {
    const char *name;
    enum severity severity;
    const char *words;      /* they follow the subject */
    const char *time_label; /* it precedes "3h ago" or "today 02:00" */

    const char *headline;   /* NULL: the count, with `one` or `many` */
    const char *one, *many; /* a note needs them only if it has no other subject */
    bool counts_jobs;       /* adjacent findings of one job count once */

    const char *advice, *link; /* lead to all findings of the kind; also for a finding without a job */
    const char *view;          /* the field of GET /attention that lists the details */
    enum report_section section;
    /* Finds them in the state. NULL: another kind's finder does, or the API, because it needs more than the state. */
    enum status (*find)(struct finding_list *list);
};
extern const struct finding_kind_row finding_kinds[FINDING_KIND_COUNT];

/* Appends "2 jobs cannot start". */
void finding_kind_append_count(enum finding_kind kind, uint64_t count, struct buffer *out);

/* --- the finders --- */

/* warnings.c */
must_use enum status find_early_warnings(struct finding_list *list);
must_use enum status find_run_warnings(struct finding_list *list);
/* recent.c */
must_use enum status find_placement_notes(struct finding_list *list);
must_use enum status find_notices(struct finding_list *list);
must_use enum status find_overlaps(struct finding_list *list);
must_use enum status find_unusual_runs(struct finding_list *list);
/* waiting.c */
must_use enum status find_approvals(struct finding_list *list);
must_use enum status find_paused_rollouts(struct finding_list *list);
must_use enum status find_deadlines(struct finding_list *list);
/* alerts.c */
must_use enum status find_unfit_notifiers(struct finding_list *list);
must_use enum status find_mutes(struct finding_list *list);

#endif
