/* Which hosts lack a piece of work (feature level 4). The plan of a retry counts them, and apply selects them by the
 * same rule. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_HOSTS_MISSING_H
#define CHRONOS_STATE_HOSTS_MISSING_H

#include "state/hosts/read.h"

struct host_work {
    uint64_t serial, values; /* the job, and values_key of the parameters */
    int64_t due_ms;
    struct id run; /* the newest run that had hosts; zero: none */
    bool has_overrides;
    struct bytes only_hosts; /* texts: other hosts owe nothing; empty: any may */
};

enum host_need {
    HOST_HAS_DONE,
    HOST_OWES_NOTHING,
    HOST_LACKS_WORK,
    HOST_MAY_HAVE_DONE, /* its run was lost, or its result is unknown */
};
/* `is_named`: the job's `hosts` has its plain name. */
must_use enum status state_find_host_need(struct state_view *view, const struct host_work *work,
                                          const struct host_row *host, bool is_named, enum host_need *ret,
                                          struct error *err);

enum { HOSTS_NAMED_MAX = 5 };
struct counted_hosts {
    uint32_t count;
    char names[HOSTS_NAMED_MAX * (HOST_NAME_TEXT_SIZE + 2) + 4]; /* "web-1, web-2, ..." */
};
struct missing_hosts {
    struct counted_hosts lacking, lost;
    uint32_t done, absent; /* `absent`: of `lacking`, those that take no run now */
    bool has_lost_result;  /* of any host of the run, even if that host has left the job */
};
/* Of the hosts that match the job now. Reads each host, so it belongs on the thread pool. */
must_use enum status state_count_missing_hosts(struct state_view *view, const struct host_work *work,
                                               struct missing_hosts *ret, struct error *err);
/* Whether the host has succeeded in this run, or in one that it repeats. */
must_use enum status state_host_has_done(struct state_view *view, struct id run, uint32_t host, bool *ret,
                                         struct error *err);

#endif
