/* Copies of autonomous jobs (feature level 3; docs/internals/formats.md, "Copies"). The agent that has a copy decides
 * its due times. These structs borrow nothing. Times are wall-clock times. */
#ifndef CHRONOS_STATE_COPIES_ROWS_H
#define CHRONOS_STATE_COPIES_ROWS_H

#include "state/hosts/rows.h"

/* Users see these names. Numbers are on disk: append only. */
#define COPY_STAGE_TABLE(X)                                                                                            \
    X(PENDING, "pending")       /* to be sent, or to be adopted */                                                     \
    X(ACTIVE, "active")         /* the host lags if `stamp` is not the present one */                                  \
    X(DROPPING, "dropping")     /* the agent is to drop it */                                                          \
    X(DROPPED, "dropped")       /* it has. The row stays for late reports; lists leave it out */                       \
    X(STOOD_DOWN, "stood_down") /* the line of the crontab came back */                                                \
    X(FAILED, "failed")                                                                                                \
    X(UNKNOWN, "unknown") /* the cluster does not know the job, or not that this host has it */                        \
    X(NEWER, "newer")     /* the cluster knows the job in an older form */
#define X(symbol, text) COPY_##symbol,
enum copy_stage { COPY_STAGE_TABLE(X) COPY_STAGE_COUNT };
#undef X
const char *copy_stage_name(enum copy_stage stage);
bool copy_stage_parse(const char *text, enum copy_stage *ret);

enum { COPY_TEXT_SIZE = COPY_TEXT_MAX + 1, COPY_PATH_SIZE = COPY_PATH_MAX + 1, CRON_ENTRY_TEXT_SIZE = 72 };

/* The line that a host is to adopt, as its inventory showed it. */
struct copy_source {
    char path[COPY_PATH_SIZE];
    uint8_t digest[HOST_DIGEST_SIZE]; /* of the file; a shorter one is filled with zeros */
    int64_t line;
};

/* What an agent has of a job. */
struct copy_held {
    int64_t version, updated_ms; /* of the job (struct job_row); version 0: the agent has confirmed none */
    int64_t stamp;
};

/* One row for each job and host. It exists before the job is sent, and outlives a deleted job until the drop. */
struct copy_row {
    struct id job;
    uint32_t host;
    int64_t stage;
    int64_t since_ms;              /* of the stage */
    int64_t epoch;                 /* changes with each order to take or to drop the copy; never 0 */
    int64_t start_after_ms;        /* the copy has the due times after this one */
    int64_t last_due_ms;           /* DROPPED, STOOD_DOWN: and up to this one */
    struct copy_held held;         /* as confirmed */
    char name[JOB_NAME_TEXT_SIZE]; /* of the job; for UNKNOWN, NEWER and a deleted job */
    char text[COPY_TEXT_SIZE];     /* FAILED, STOOD_DOWN: why */
    int64_t is_adopted;
    struct copy_source source; /* if it is adopted; empty if the cluster learnt of the copy from the agent */
    int64_t keeps_line;        /* DROPPING: 1: the line stays a comment */
    int64_t is_forced;         /* DROPPING: 1: no other decider waits for it */
    int64_t is_refused;        /* FAILED: 1: the host has HOST_COPIES_MAX copies; the cluster decides for it */
    int64_t wants_document;    /* UNKNOWN, NEWER: 1: the agent is to send the document of the job */
    /* Level 4, of an adopted job: */
    int64_t has_left;          /* STOOD_DOWN: 1: the line or its user is deleted, so runs leave the host out */
    char zone[ZONE_TEXT_SIZE]; /* ACTIVE: the host's new time zone, which its due times follow; "": the job's */
    /* Level 4, of a watched job. Such a copy is ACTIVE or DROPPED, and has only its two times and `has_left`: */
    int64_t is_line;
    int64_t is_untried; /* 1: the host had the line when its agent replaced cron, and it has not succeeded since */
    /* For apply: */
    int64_t earlier_after_ms, earlier_last_ms; /* the due times of earlier copies on this host lie in between */
    int64_t was_unknown;                       /* 1: it was UNKNOWN, and no import has followed */
    int64_t ordered_ms;                        /* an order overrides what the agent has from before this time */
    int64_t is_unsent, unsent_link;            /* no node can have sent it while the host is lost with this link */
};
bool copy_is_live(const struct copy_row *copy);                /* the agent has it, or may have or get it */
bool copy_covers(const struct copy_row *copy, int64_t due_ms); /* the agent decides that time, or may have */
bool copy_may_report(const struct copy_row *copy);             /* false if only the agent says that it has the job */
bool copy_holds_line(const struct copy_row *copy);             /* its host can take a run of a job that runs once */
bool copy_takes_triggers(const struct copy_row *copy);         /* of an adopted job: the line is a comment there */
bool copy_left_time_to_cron(const struct copy_row *copy, int64_t due_ms); /* the line was not marked yet */
bool copy_is_in_other_zone(const struct copy_row *copy, const char *zone_of_job);

/* The job of an UNKNOWN or NEWER copy, for its import. It is deleted when the copy changes. */
struct copy_document {
    int64_t anchor_ms, enabled;
    struct bytes document; /* as in struct job_row; borrowed. An agent wrote it, so check it as a user's */
};

/* A job of `cron adopt --once`. The cluster decides its due times, and its copies only hold the lines. */
static inline bool job_runs_once(const struct job_rules *rules)
{
    return rules->cron_entry.size > 0 && !rules->is_autonomous;
}

/* What the copies of one job share. */
struct job_copies {
    int64_t counts[COPY_STAGE_COUNT];
    int64_t serial;      /* of the job; 0: it is deleted or unknown */
    int64_t handover_ms; /* since when the new decider waits for old copies; 0: it does not */
    /* For apply: */
    int64_t live, awaited;  /* copy_is_live; those of them that a handover waits for */
    int64_t start_after_ms; /* of a new copy: the cluster may have assigned due times up to it */
    int64_t reset_ms;       /* the schedule has changed or the job was enabled: earlier times are not due */
    int64_t last_due_ms;    /* the newest of the dropped copies */
    int64_t in_own_zone;    /* copies with a `zone` */
    int64_t left;           /* copies with `has_left` */
    int64_t dropped_epoch;  /* copies with an earlier epoch are to be dropped: the job is deleted or released */
    int64_t keeps_line;     /* how */
    int64_t is_forcing;     /* 1: the present walk sets is_forced */
    int64_t is_single;      /* level 4: 1: one host has had the job, so the next decider begins where its copy ends */
    int64_t rewound_ms;     /* level 4: the mark before the cluster took over such times; they may have runs */
    int64_t is_released;    /* 1: the job is deleted with its last copy */
    /* Level 4, during the handover from cron to a job that runs once: */
    int64_t last_host;       /* it keeps its line until all others are marked; 0: not named yet */
    int64_t is_last_ordered; /* 1: they are */
    /* Level 4, of a watched job: */
    struct id former, successor; /* the job of its line before and after a change; zero: none */
    int64_t deleted_lines;       /* copies with `has_left` */
    int64_t tidied_ms;           /* when retention last looked for old copies */
};

/* The host that an autonomous job names; "": it has `all`. NULL, also for NULL: its copies do not follow from a
 * placement. */
const char *copies_group_of(const struct job_spec *spec);
/* The prefix in placed_jobs_table of the autonomous jobs with `all`. */
struct row_key copies_key_of_jobs_for_all(void);

/* Counts over all copies. */
struct copy_census {
    int64_t counts[COPY_STAGE_COUNT];
    int64_t handovers, left;
    int64_t tombstones, newest_tombstone;
    int64_t epoch;               /* the newest */
    int64_t watched_jobs, lines; /* level 4; `counts` lacks the lines */
};

#endif
