/* What a plan (node/api/plans/) adds to the request that it makes for one document, and what it learns from it. The
 * plan outlives the request. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_PLAN_PART_H
#define CHRONOS_NODE_API_REQUEST_PLAN_PART_H

#include "model/document.h"
#include "state/resources/team.h"
#include "state/sources/record.h"

#define PLAN_LOST_LOCK "another deployment of the source has taken over"

/* A new job as its check has left it (node/api/plans/prepared.c). One allocation. */
struct prepared_job {
    struct bytes spec; /* encoded */
    size_t document_size;
    char document[];
};

struct plan_part {
    const struct job_set *set;
    struct source_row source;            /* `source` "": none */
    bool is_by_hand;                     /* the plan says nothing about sources */
    const struct deployment *deployment; /* NULL: the plan is none */
    bool resets_tags;                    /* a resource without `tags` gets those of a new one */
    bool has_team_credit;                /* the plan prunes a job of the team to make space for this one */
    struct prepared_job *prepared; /* replaces the body, and the answer has only id, version and next_run; or NULL */

    /* Only while the plan checks. The request is then a dry run, also a DELETE. */
    struct draft *draft;       /* the state after the documents before this one; NULL: the plan writes */
    const struct teams *teams; /* of the draft; NULL: those of the node */
    const int64_t *planned;    /* for each share, what those documents use */
    bool rechecks;             /* a job that does not change gets all checks and warnings */
    bool takes_described;      /* see job_defaults; the member that has the executor checks the config at the write */
    bool is_small;             /* an executor may ask its target, which takes too long for many jobs */

    /* Results of a check: */
    struct id job;
    char home[NODE_TEXT_SIZE];             /* on which a new job will run; "": none */
    struct buffer document, spec, depends; /* as they would be stored; empty: another node has checked the job */
    int64_t uses[SHARE_COUNT];
    bool is_read_only;
    bool gets_tags; /* the plan must check that the jobs that name the resource have them */
    struct {
        char name[JOB_NAME_TEXT_SIZE]; /* "": the job enters no team with max_jobs */
        uint32_t count, max_jobs;
    } team;
};

/* `spec` NULL: a resource other than a notifier. The plan looks for a lack of memory. */
void plan_part_keep(struct plan_part *part, struct bytes document, const struct job_spec *spec, struct bytes depends);

#endif
