/* System problems (feature level 5): problems that belong to no job and no host, such as a node that is down.
 *
 * A kind and a subject identify one. It is a row of problems_table under a serial that no job has, so it has its own
 * summary and its own alert, and the code for jobs lists, dismisses and reports it. Only tokens without a scope see it.
 * Notifiers without tags get it as `held` and `recovered`, if they report `held` or `failed`.
 * The conflict of a source also reaches the scopes and notifiers of its documents (state/sources/record.h).
 * The problem of an imported crontab also reaches the notifiers of one of its jobs, which is in `failed.culprit`. */
#ifndef CHRONOS_STATE_PROBLEMS_SYSTEM_H
#define CHRONOS_STATE_PROBLEMS_SYSTEM_H

#include "state/problems/problems.h"

enum { SYSTEM_PROBLEMS_MAX = 100 }; /* open ones of a kind; further ones are not stored */

/* In a subject of the kind JOBS_FILE, this follows the node if the problem is about labels. */
#define LABELS_SUBJECT_MARK " (labels: "

enum system_end {
    ENDS_WITH_CAUSE,    /* its reporter ends it; a dismissal hides it until then */
    ENDS_WITH_DISMISSAL /* it reports something that has happened, so a dismissal deletes it */
};

/* The name in the API, the words that follow the subject in a message, and the end. On disk: append only. */
/* clang-format off */
#define SYSTEM_KIND_TABLE(X) \
    X(NODE_DOWN,      "node_down",      "is down",                       ENDS_WITH_CAUSE) \
    X(NODE_BEHIND,    "node_behind",    "is far behind",                 ENDS_WITH_CAUSE) \
    X(NODE_DISK,      "node_disk",      "is low on disk space",          ENDS_WITH_CAUSE) \
    X(NODE_CLOCK,     "node_clock",     "has clock skew",                ENDS_WITH_CAUSE) \
    X(CERTIFICATE,    "certificate",    "needs a new certificate",       ENDS_WITH_CAUSE) \
    X(SECRETS_KEY,    "secrets_key",    "has different secret keys",     ENDS_WITH_CAUSE) \
    X(BACKUP,         "backup",         "has an overdue backup",         ENDS_WITH_CAUSE) \
    X(UPGRADE,        "upgrade",        "has an unfinished upgrade",     ENDS_WITH_CAUSE) \
    X(AGENT_FAILOVER, "agent_failover", "has no failover for its hosts", ENDS_WITH_CAUSE) \
    X(NODE_DRAINED,   "node_drained",   "is still drained",              ENDS_WITH_CAUSE) \
    X(SOURCE,         "source",         "has a conflict",                ENDS_WITH_DISMISSAL) \
    X(RESTORE,        "restore",        "needs a review",                ENDS_WITH_DISMISSAL) \
    X(JOBS_FILE,      "jobs_file",      "cannot apply its jobs file",    ENDS_WITH_CAUSE) \
    X(NODE_OUTPUT,    "node_output",    "deletes output to free space",  ENDS_WITH_CAUSE) /* level 6 */ \
    X(SETTING,        "setting",        "differs between nodes",         ENDS_WITH_CAUSE) \
    X(NODE_CLONE,     "node_clone",     "has a clone",                   ENDS_WITH_CAUSE) \
    X(NODE_FLAPPING,  "node_flapping",  "keeps failing",                 ENDS_WITH_CAUSE) \
    X(NODE_RETURNED,  "node_returned",  "runs an old cluster",           ENDS_WITH_CAUSE) \
    X(TOKEN,          "token",          "needs renewal",                 ENDS_WITH_CAUSE) /* level 8 */ \
    X(CRONTAB,        "crontab",        "was edited after its import",   ENDS_WITH_CAUSE) /* level 9 */ \
    X(PLUGIN,         "plugin",         "is not loaded",                 ENDS_WITH_CAUSE)
/* clang-format on */
#define X(symbol, ...) SYSTEM_##symbol,
enum system_kind { SYSTEM_KIND_TABLE(X) SYSTEM_KIND_COUNT };
#undef X
const char *system_kind_name(enum system_kind kind);
enum system_end system_kind_end(enum system_kind kind);
enum system_kind system_kind_of(uint64_t serial); /* for a serial with problem_serial_is_system */

/* Longer texts are cut to the sizes of `values`, `failed.error` and `remedy` of struct problem, which store them. */
struct system_problem {
    enum system_kind kind;
    const char *subject; /* "node cedar" */
    const char *cause;   /* without a capital and a full stop. NULL or "": the problem has ended */
    const char *command; /* that helps; may be NULL */
};

struct problem_key system_problem_key(enum system_kind kind, const char *subject);
/* "node cedar is down". It stands in the place of a job's name in events, and is the key of the alert. */
void system_problem_title(enum system_kind kind, const char *subject, char ret[JOB_NAME_TEXT_SIZE]);
/* As notifier_events, for the alert of this serial. */
int64_t notifier_events_for(const struct job_rules *rules, uint64_t serial);

/* --- reading; both include dismissed problems --- */

/* NOT_FOUND. */
must_use enum status state_get_system_problem(struct state_view *view, enum system_kind kind, const char *subject,
                                              struct problem *ret, struct error *err);
/* In the order of their serials. */
must_use enum status state_walk_system_problems(struct state_view *view, problem_visit visit, void *arg,
                                                struct error *err);

/* --- writing: opens, changes or ends a problem. A new cause sends no further message --- */

/* The command SYSTEM_PROBLEM. Compare with the state first, so that an idle cluster writes nothing. */
void system_problem_encode(const struct system_problem *problem, struct buffer *out);

/* The same for the kind CRONTAB, whose subject ends with CRONTAB_SUBJECT_NODE and the name of a node. `job` is the
 * serial of a job that the edit concerns, or 0. */
#define CRONTAB_SUBJECT_NODE " on node "
void crontab_problem_encode(const struct system_problem *problem, uint64_t job, struct buffer *out);

struct apply;
struct job_problems;
/* The same within another command. It does nothing below feature level 5. */
must_use enum status system_problem_set(struct apply *a, const struct system_problem *problem);
must_use enum status system_problem_dismiss(struct job_problems *p, struct problem *problem);

#endif
