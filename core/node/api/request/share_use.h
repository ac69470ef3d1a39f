/* Counts how much of a limit of state/resources/shares.h the state has: of one scope, and of all. Any thread. */
#ifndef CHRONOS_NODE_API_REQUEST_SHARE_USE_H
#define CHRONOS_NODE_API_REQUEST_SHARE_USE_H

#include "lib/base/scope.h"
#include "state/resources/shares.h"
#include "state/state.h"

enum {
    CALL_ROW_BYTES = 256,                                     /* that a call counts beside its parameters */
    AUDIT_ENTRY_BYTES_MIN = AUDIT_BYTES_MAX / AUDIT_ROWS_MAX, /* that an audit entry counts */
};

typedef char share_principal[TOKEN_NAME_MAX + 1];
struct share_query {
    enum share_kind kind;
    const struct scope *scope;
    share_principal *principals; /* the scope's tokens and people; the count sorts them */
    uint32_t principal_count;
    int64_t exact_from; /* while all together use less, it does not matter whose it is */
};
struct share_tally {
    struct share_use use;
    bool is_exact; /* otherwise use.own is use.all */
    uint32_t rows; /* that were read */
};
must_use enum status share_use_count(struct state_view *view, const struct share_query *query, struct share_tally *ret,
                                     struct error *err);

/* The share that an audit entry uses: programs start and end runs far more often than anybody changes a job. */
enum share_kind share_of_audit_action(struct bytes action);

#endif
