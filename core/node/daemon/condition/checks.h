/* Judges the condition of the cluster from what this node knows. The checks only count outages, and write nothing. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_CHECKS_H
#define CHRONOS_NODE_DAEMON_CONDITION_CHECKS_H

#include "lib/tls/tls.h"
#include "node/daemon/condition/outages.h"
#include "node/daemon/plugins.h"
#include "node/runner/runner.h"
#include "replication/cluster/cluster.h"
#include "state/problems/system.h"
#include "state/scheduler/scheduler.h"

enum {
    CONDITION_LOOK_MS = 5000,
    /* Waits count looks and not time, so that a stall of this node or a step of its clock reports nothing. */
    LOOKS_BRIEFLY = 2,
    LOOKS_PER_MINUTE = 60 * 1000 / CONDITION_LOOK_MS,
    LOOKS_PER_HOUR = 60 * LOOKS_PER_MINUTE,
    FINDING_SUBJECT_SIZE = PROBLEM_VALUES_SIZE,
    /* At most ten of each member, 40 of settings and users, six others, and those of tokens and plugins. */
    FINDINGS_MAX = 14 * CLUSTER_MEMBERS_MAX + SYSTEM_PROBLEMS_MAX + BROKEN_PLUGINS_MAX,
};

#define CLUSTER_SUBJECT "the cluster"

struct finding {
    enum system_kind kind;
    char subject[FINDING_SUBJECT_SIZE];
    /* It has no measured number, because each change is a log entry. "": this node cannot judge it now, so an open
     * problem stays open. */
    char cause[ERROR_TEXT_SIZE];
    char command[PROBLEM_REMEDY_SIZE];
    uint32_t patience; /* it is a problem once more looks have found it, with no good one in between */
    uint32_t looks;    /* for the caller */
};

struct findings {
    struct finding items[FINDINGS_MAX];
    uint32_t count;
};

struct condition_facts {
    const char *node; /* this one */
    const struct cluster_status *cluster;
    const struct cluster *links;
    struct outages *outages;
    struct state_view *view;
    struct scheduler *scheduler;
    int64_t now_ms, clock_tolerance_ms;
    enum output_pressure output_pressure;
    struct certificate_life link_certificate, link_ca, http_certificate;
    bool blocks_consent;  /* root has allowed a user, but the port for node links has no TLS */
    bool bypasses_tokens; /* the node requires tokens, but that port is open to the network */
};

/* Each node judges its own certificates, its output, its callers and the versions. A follower judges whether the leader
 * has a clone or keeps failing. Only the leader judges the rest. */
must_use enum status condition_check(const struct condition_facts *facts, struct findings *ret, struct error *err);
/* Whether this node opens and ends such a problem. */
bool condition_is_judged(const struct condition_facts *facts, enum system_kind kind, const char *subject);

#define FULL_DISK_ADVICE                                                                                               \
    "delete files there, or start a job that does so with `chronosctl job trigger JOB --on-full-disk`"

#endif
