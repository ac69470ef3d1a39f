/* Private to this folder. */
#ifndef CHRONOS_NODE_API_REQUEST_REQUEST_INTERNAL_H
#define CHRONOS_NODE_API_REQUEST_REQUEST_INTERNAL_H

#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/refusals.h"

enum {
    AUDIT_TEXTS = 4,   /* target, before, after, action */
    CHECK_WORKERS = 2, /* executors that check jobs at the same time */
};

struct pending {
    struct buffer scratch;            /* for api_scratch */
    struct buffer signed_command;     /* of operation_propose */
    struct buffer audit[AUDIT_TEXTS]; /* of audit_describe */
    struct asker asker;               /* see answer_set_asker */
    bool has_logged_damage;           /* a CORRUPT answer was logged already */
    struct log_allowance {
        uint64_t second; /* monotonic */
        uint32_t shown;
        uint64_t left_out;
    } refusals, sign_ins; /* apart, so that a busy client does not hide why a person cannot sign in */
    uint64_t hook_events[HOOK_RESULT_COUNT];

    uint32_t free_count, waiting;
    struct operation *retries; /* operations that wait to be called again */
    uv_timer_t retry_timer;
    struct operation *yielded, **yielded_tail;      /* of operation_yield */
    struct kept_outcome *outcomes, **outcomes_tail; /* that came in a long turn */
    uv_idle_t yield_idle;

    uint32_t scans_running;
    struct scan *scans_queued, **scans_tail;
    uint32_t scans_queued_count;
    const struct share_account *scanned_last; /* only to compare */
    struct {
        uv_prepare_t turn; /* starts the waiting checks */
        struct check_worker {
            uv_work_t work;        /* first, because libuv passes it */
            struct check *running; /* all of one executor; NULL: the worker is free */
        } workers[CHECK_WORKERS];
        struct check *waiting, **tail;
    } checks;

    uint32_t free_slots[API_OPERATIONS_MAX];
    struct operation operations[API_OPERATIONS_MAX];
};

void checks_init(struct api *api);
void checks_close(struct api *api);

#endif
