/* The limits that all scopes use together, and the share of each scope (docs/operation/access.md). A row here and a
 * measure in node/api/request/share_use.c give a limit its shares, its refusal, and its entry in `shares` of a team.
 *
 * No request adds output or history, so node/runner/output_shares.c and state/retention/excess.c measure those.
 *
 * Apply itself divides PAUSES_MAX, with PAUSES_ASSURED, PAUSES_SHARED_MAX and PAUSES_ENDED_MAX, and gives each token
 * IDEMPOTENCY_ROWS_OF_ONE_MAX: those results belong to released feature levels. */
#ifndef CHRONOS_STATE_RESOURCES_SHARES_H
#define CHRONOS_STATE_RESOURCES_SHARES_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/limits.h"

enum share_flags {
    SHARE_OF_NODE = 1,  /* requests hold it in the memory of one node; otherwise the state has it */
    SHARE_IN_BYTES = 2, /* otherwise it is a count */
    SHARE_OF_DISK = 4,  /* the limit is at most the free space, so it falls as the disk fills */
    SHARE_OF_LOG = 8,   /* new items replace old ones, so the default share binds only when half of the limit is used */
    SHARE_IS_URGENT = 16, /* triggers use it, so a request waits for a count only if its share may be used up */
};
#define SHARE_DISK_BYTES (SHARE_OF_DISK | SHARE_IN_BYTES)
#define SHARE_AUDIT (SHARE_DISK_BYTES | SHARE_OF_LOG | SHARE_IS_URGENT)
#define SHARE_MOST (INT64_C(1) << 50) /* of any share or limit; sums do not overflow */

/* Columns: SHARE_<symbol>, the name in `shares` of a team, the words in messages, the limit, the flags. The audit log
 * has AUDIT_ROWS_MAX too, so each entry counts at least as that part of its bytes. */
/* clang-format off */
#define SHARE_TABLE(X) \
    X(JOBS,            "jobs",             "jobs",                        JOBS_MAX,             0) \
    X(AUTONOMOUS_JOBS, "autonomous_jobs",  "autonomous jobs with `all`",  HOST_COPIES_MAX,      0) \
    X(JOBS_OF_HOST,    "jobs_of_host",     "autonomous jobs for one host", HOST_COPIES_MAX,     0) \
    X(COPIES,          "copies",           "copies of autonomous jobs",   COPIES_MAX,           0) \
    X(BACKFILLS,       "backfills",        "backfills",                   BACKFILLS_MAX,        0) \
    X(OPEN_RUNS,       "open_runs",        "open runs",                   OPEN_RUNS_SHARED_MAX, SHARE_IS_URGENT) \
    X(KEYS,            "idempotency_keys", "idempotency keys",            IDEMPOTENCY_ROWS_MAX, SHARE_IS_URGENT) \
    X(CALENDARS,       "calendars",        "calendars",                   CALENDARS_MAX,        0) \
    X(LOCKS,           "locks",            "locks",                       LOCKS_MAX,            0) \
    X(NOTIFIERS,       "notifiers",        "notifiers",                   NOTIFIERS_MAX,        0) \
    X(VARIABLES,       "variables",        "variables",                   VARIABLES_MAX,        0) \
    X(MUTES,           "mutes",            "mutes",                       MUTES_MAX,            0) \
    X(DOCUMENT_BYTES,  "document_bytes",   "of jobs and other documents", SHARE_MOST,           SHARE_DISK_BYTES) \
    X(CALL_BYTES,      "call_bytes",       "of calls",                    SHARE_MOST,           SHARE_DISK_BYTES) \
    X(RUN_BYTES,       "run_bytes",        "of open runs",                SHARE_MOST,           SHARE_DISK_BYTES | SHARE_IS_URGENT) \
    X(OUTPUT_BYTES,    "output_bytes",     "of output",                   SHARE_MOST,           SHARE_DISK_BYTES) \
    X(HISTORY_BYTES,   "history_bytes",    "of ended runs",               SHARE_MOST,           SHARE_DISK_BYTES) \
    X(AUDIT_BYTES,     "audit_bytes",      "of the audit log",            AUDIT_BYTES_MAX,      SHARE_AUDIT) \
    X(AUDIT_RUN_BYTES, "audit_run_bytes",  "of audit entries about runs", AUDIT_BYTES_MAX,      SHARE_AUDIT) \
    X(REQUESTS,        "requests",         "waiting requests",            API_OPERATIONS_MAX,   SHARE_OF_NODE) \
    X(REQUEST_BYTES,   "request_bytes",    "of waiting changes",          CHANGE_BYTES_MAX,     SHARE_OF_NODE | SHARE_IN_BYTES) \
    X(LISTS,           "lists",            "waiting lists",               SCANS_QUEUED_MAX,     SHARE_OF_NODE) \
    X(CHECKS,          "checks",           "waiting checks of jobs",      API_CHECKS_MAX,       SHARE_OF_NODE) \
    X(SEARCHES,        "searches",         "searches",                    SEARCHES_MAX,         SHARE_OF_NODE) \
    X(FOLLOWERS,       "followers",        "followers of output",         OUTPUT_FOLLOWERS_MAX, SHARE_OF_NODE) \
    X(LISTENERS,       "listeners",        "event listeners",             EVENT_LISTENERS_MAX,  SHARE_OF_NODE) \
    X(IMPORTS,         "imports",          "imports",                     JOB_IMPORTS_MAX,      SHARE_OF_NODE) \
    X(TESTS,           "tests",            "tests of configs",            TRIALS_MAX,           SHARE_OF_NODE)
/* clang-format on */

#define X(symbol, ...) SHARE_##symbol,
enum share_kind { SHARE_TABLE(X) SHARE_COUNT };
#undef X

struct share_type {
    const char *name, *words;
    int64_t limit;
    unsigned flags; /* enum share_flags */
};
extern const struct share_type share_types[SHARE_COUNT];

static inline bool share_has(enum share_kind kind, enum share_flags flag)
{
    return (share_types[kind].flags & flag) != 0;
}

/* What one scope may use. */
struct share {
    enum share_kind kind;
    int64_t limit;   /* of all together */
    int64_t most;    /* of the scope */
    int64_t reserve; /* the end of the limit, for callers without a scope */
    bool is_given;   /* `most` is not the default */
};
/* `given`: by the team; 0: the default. `free_bytes`: on the disk, above storage.min_free. */
struct share share_of(enum share_kind kind, int64_t given, int64_t free_bytes);
/* It binds only when half of the limit is used. */
static inline bool share_binds_late(const struct share *share)
{
    return share_has(share->kind, SHARE_OF_LOG) && !share->is_given;
}

struct share_use {
    int64_t own, all;
};
enum share_verdict { SHARE_FITS, SHARE_IS_USED_UP, SHARE_IS_RESERVED };
enum share_verdict share_judge(const struct share *share, struct share_use use, int64_t amount);

#endif
