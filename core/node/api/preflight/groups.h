/* Gathers jobs that differ only in their commands, so that one screening (exec/attempt/check/check.h) serves them all.
 * A check costs a process or a message, and a further command in it costs a few system calls. */
#ifndef CHRONOS_NODE_API_PREFLIGHT_GROUPS_H
#define CHRONOS_NODE_API_PREFLIGHT_GROUPS_H

#include "node/api/preflight/places.h"

enum { CHECK_GROUPS_MAX = 64 };

struct group_members {
    uint32_t count; /* 0: a job that is checked alone */
    bool have_commands;
    uint64_t serials[CHECK_SCREENED_MAX], command_hashes[CHECK_SCREENED_MAX];
};

/* What the result of a check is used for. */
struct check_uses {
    bool warns, places;  /* findings.h, fitness.h */
    bool logs;           /* a fault of a job of --jobs, without waiting for a second check */
    bool has_other_node; /* that gets the run if this one cannot start it */
};

struct check_group {
    struct check_uses uses;   /* of the first job, whose check may come long after its visit */
    struct checked_job first; /* without a job: the group is empty */
    struct group_members members;
    uint64_t key;
    char team[JOB_NAME_TEXT_SIZE]; /* "": none */
};

/* Start with zeros. */
struct check_groups {
    struct check_group items[CHECK_GROUPS_MAX];
    uint32_t evictions;
};

/* The same for jobs that can share a check; 0: the job needs a check of its own. */
uint64_t check_group_key(const struct api *api, const struct checked_job *checked, struct bytes document);
/* Takes the job of *group, whose key is not 0. Afterwards *group is empty, or a group that must be checked now. */
void check_groups_add(struct check_groups *groups, struct check_group *group);
bool check_groups_take(struct check_groups *groups, struct check_group *ret); /* false: all are empty */
void check_group_deinit(struct check_group *group);

/* A bit for each member that needs a check of its own after this result. */
uint64_t check_group_suspects(const struct group_members *members, const struct check_result *result);

#endif
