/* Findings: all that needs a person's attention, in one list with one verdict (docs/reference/codes.md#findings).
 * GET /attention and the reports fill such a list. chronosctl and the page show its words, and have none of their own.
 *
 * A new kind takes a row in kinds.c, and a call of finding_add. That call applies the reader's scope, and hides private
 * parameters. Nothing here is stored. One thread at a time may use a list. */
#ifndef CHRONOS_NODE_VIEWS_FINDINGS_FINDINGS_H
#define CHRONOS_NODE_VIEWS_FINDINGS_FINDINGS_H

#include "node/views/problems.h"

/* The list has this order, so the kinds of a severity stay together, and the worst come first. */
enum finding_kind {
    FINDING_NO_LEADER,
    FINDING_DISK_FAULT,
    FINDING_PROBLEM,

    FINDING_DISK_FULL,
    FINDING_NODE_UNREACHABLE,
    FINDING_ALL_PAUSED,
    FINDING_CANNOT_START,
    FINDING_ENDED,
    FINDING_APPROVAL,
    FINDING_DEADLINE_AT_RISK,
    FINDING_NOTIFIER_UNFIT,
    FINDING_STRAY_COPIES,
    FINDING_FAILED_COPIES,
    FINDING_HANDOVERS,
    FINDING_PAUSED_ROLLOUT,
    FINDING_RUN_WARNING,
    FINDING_CALENDAR_ENDS,
    FINDING_DRIFT,
    FINDING_CLUSTER,

    FINDING_PAUSE,
    FINDING_MUTE,
    FINDING_LOST_HOSTS,
    FINDING_PAUSED_HOSTS,
    FINDING_LAGGING_COPIES,
    FINDING_LATE_WORK,
    FINDING_LEFT_OUT,
    FINDING_NOTICE,
    FINDING_OVERLAP,
    FINDING_UNUSUAL,
    FINDING_ALERTS_NOBODY,

    /* Only reports have these, because finding them reads each job. */
    FINDING_NO_MACHINE,
    FINDING_FAILED_RUNS,
    FINDING_MISSED_DEADLINE,
    FINDING_MISSED_RUNS,
    FINDING_SKIPPING,
    FINDING_ENDLESS_PAUSE,
    FINDING_SLOWER,
    FINDING_MOVED,
    FINDING_KIND_COUNT
};

/* What a finder has found. Its text is "SUBJECT WORDS: QUOTE SUFFIX". Only `kind` is required. */
struct finding {
    enum finding_kind kind;
    uint64_t job;        /* the serial that decides who sees it; 0: the finder has checked that */
    struct id run;       /* zero: none */
    struct bytes params; /* of that run; they may borrow from the view */
    int64_t at_ms;       /* 0: none */
    uint32_t count;      /* it stands for so many things, such as hosts; 0: for one */

    const char *job_name; /* without `job` */
    const char *subject;  /* NULL: the job with its parameters, or else `count` with the kind's words for it */
    const char *words;    /* NULL: those of the kind */
    const char *sentence; /* replaces the subject and the words, and begins with that subject */
    const char *quote;    /* a stored text, which may name private parameters */
    const char *suffix;
};

/* A finding as its reader may see it. Its finder may append to the last five buffers. */
struct listed_finding {
    enum finding_kind kind;
    char job_name[JOB_NAME_TEXT_SIZE];
    struct id run;
    int64_t at_ms;
    bool is_muted;
    struct buffer subject, values, quote, text;

    struct buffer remark;          /* further facts, which reports leave out */
    struct buffer advice;          /* a command, or words around commands */
    struct buffer link;            /* a view of the page; empty: that of the run, the job or the kind */
    struct buffer details;         /* a JSON object */
    struct buffer further_details; /* more items for the kind's view, each after a comma */
};

struct finding_tally {
    uint32_t found;    /* findings, even if they are not listed */
    uint64_t count;    /* the things that they stand for */
    uint64_t last_job; /* of the newest finding */
    bool is_cut;       /* the finder has stopped, so the numbers are lower bounds */
};

enum { FINDINGS_OF_KIND = 100 }; /* the usual `capacity_of_kind` */

/* Set the fields up to `covers`, and leave the others zero. */
struct finding_list {
    struct state_view *view;
    const struct health_reader *reader; /* with the scope and the time */
    struct error *err;
    uint32_t capacity_of_kind; /* it lists so many findings of each kind */
    uint64_t only_job;         /* 0: all jobs */
    int64_t period_from_ms;    /* not 0: the list is for a report, so it counts all findings, and has no details */
    /* If set, it replaces the scope in choosing the jobs. NOT_FOUND: the list leaves this job out. */
    enum status (*covers)(const void *arg, uint64_t job);
    const void *covers_arg;

    struct listed_finding *items; /* in the order of their calls */
    uint32_t count, capacity;
    struct finding_tally tallies[FINDING_KIND_COUNT];
    enum status status; /* the first error of a function that cannot return it */
};
void finding_list_deinit(struct finding_list *list);
/* Returns the first error of any call, including those that appended to a listed finding. */
must_use enum status finding_list_check(const struct finding_list *list);

/* --- for finders --- */

/* Counts the finding if the reader may see it, and lists it if its kind has space. Returns the listed finding, which is
 * valid until the next call, or NULL. */
struct listed_finding *finding_add(struct finding_list *list, const struct finding *finding);
/* Whether the reader sees findings of this job. A finder asks first only to save work. */
bool finding_list_has_job(struct finding_list *list, uint64_t job);
bool finding_list_has_space(const struct finding_list *list, enum finding_kind kind);
/* Whether a finder should continue. If not, the kind is shown as having more findings. */
bool finding_list_wants_more(struct finding_list *list, enum finding_kind kind);
/* For a finder that knows the number of all its findings without adding them. */
void finding_list_set_total(struct finding_list *list, enum finding_kind kind, uint32_t total);

/* Adds a problem that the reader may see. */
must_use enum status finding_add_problem(struct finding_list *list, enum finding_kind kind,
                                         const struct problem *problem);

/* --- for readers --- */

/* Calls the finder of each kind that has one in its row. */
must_use enum status findings_find(struct finding_list *list);
/* Finds the early warnings of `only_job`, and all warnings of its newest successes. */
must_use enum status findings_find_of_job(struct finding_list *list);

/* json.c. Writes the field `verdict`. */
void findings_write_verdict(const struct finding_list *list, struct json_writer *w);
/* Writes the field `findings` with at most `limit` of each kind, and the views of the list that are not empty. */
void findings_write(const struct finding_list *list, uint32_t limit, struct json_writer *w);

#endif
