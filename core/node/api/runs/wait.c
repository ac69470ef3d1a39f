#include "node/api/runs/wait.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/timer.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

enum { LOOK_MS = 1000 }; /* for clients that have left, revoked tokens, and a state that was replaced */

struct waiting {
    struct waiting *next;
    struct operation *operation;
    void (*done)(struct operation *operation);
    struct id run;
    struct bearer bearer;
    struct share_hold hold;
    uint64_t look_ms, until_ms; /* of the loop */
};

struct run_waits {
    struct api *api;
    struct waiting *first;
    uv_timer_t timer;
};

enum status run_wait_read(const struct api *api, const struct http_request *request, struct api_wait *ret,
                          struct error *err)
{
    char text[DURATION_TEXT_SIZE];
    int64_t ms = 0;
    enum status status = STATUS_OK;
    if (http_query_get(request, "wait", text, sizeof text, &status) &&
        (status || duration_parse(text, strlen(text), &ms, err) || ms > RUN_WAIT_MAX_MS))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "wait"),
                               "query parameter wait is a duration of at most %dm, such as 30s",
                               RUN_WAIT_MAX_MS / 60000);
    ret->ms = ms;
    if (ms > 0)
        bearer_keep(api, request, &ret->bearer);
    return STATUS_OK;
}

/* --- looking --- */

enum verdict { KEEP_WAITING, ANSWER, IS_REVOKED, IS_HIDDEN };

static enum verdict judge(const struct waiting *waiting, uint64_t now_ms)
{
    const struct api *api = waiting->operation->api;
    const struct scope *scope = &waiting->operation->caller.scope;
    struct state_view view;
    struct error ignored; /* the answer reads the run too */
    if (!bearer_holds(api, &waiting->bearer, scope))
        return IS_REVOKED;
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return KEEP_WAITING;
    const bool is_visible = scope_has_run(&view, &waiting->run, scope);
    const bool is_open = row_find(&view, KEY(&open_table, &waiting->run), &ignored) == STATUS_OK;
    state_view_end(&view);
    return !is_visible ? IS_HIDDEN : is_open && now_ms < waiting->until_ms && !api->draining ? KEEP_WAITING : ANSWER;
}

/* True: the operation has ended. */
static bool look(struct waiting *waiting, uint64_t now_ms)
{
    struct operation *operation = waiting->operation;
    if (!http_token_live(operation->api->server, operation->token)) {
        operation_end(operation);
        return true;
    }
    const enum verdict verdict = judge(waiting, now_ms);
    if (verdict == ANSWER)
        waiting->done(operation);
    else if (verdict == IS_REVOKED)
        operation_refuse_as(operation, STATUS_UNAUTHENTICATED,
                            "the token has ended while the request waited; the run continues");
    else if (verdict == IS_HIDDEN)
        operation_refuse_as(operation, STATUS_NOT_FOUND,
                            "the run has left the scope of your token while the request waited");
    waiting->look_ms =
        now_ms < waiting->until_ms && waiting->until_ms < now_ms + LOOK_MS ? waiting->until_ms : now_ms + LOOK_MS;
    return verdict != KEEP_WAITING;
}

static void drop(struct waiting **at)
{
    struct waiting *waiting = *at;
    *at = waiting->next;
    share_release(&waiting->hold);
    free(waiting);
}

static void on_timer(uv_timer_t *timer)
{
    struct run_waits *waits = timer->data;
    const uint64_t now_ms = timer_now_ms(waits->api->config.loop);
    uint64_t next_ms = UINT64_MAX;
    for (struct waiting **at = &waits->first; *at != NULL && waits->api->server != NULL;) {
        if (((*at)->look_ms <= now_ms || waits->api->draining) && look(*at, now_ms)) {
            drop(at);
            continue;
        }
        next_ms = (*at)->look_ms < next_ms ? (*at)->look_ms : next_ms;
        at = &(*at)->next;
    }
    if (next_ms != UINT64_MAX)
        timer_start(timer, on_timer, next_ms - now_ms, 0);
}

static void look_soon(struct run_waits *waits, struct waiting *waiting)
{
    waiting->look_ms = 0;
    timer_start(&waits->timer, on_timer, 0, 0);
}

enum status run_wait_start(struct operation *operation, const struct api_wait *wait, const struct id *run,
                           void (*done)(struct operation *operation), struct error *err)
{
    struct api *api = operation->api;
    struct waiting *waiting = malloc(sizeof *waiting);
    if (waiting == NULL)
        return error_no_memory(err);
    *waiting = (struct waiting){.next = api->run_waits->first,
                                .operation = operation,
                                .done = done,
                                .run = *run,
                                .bearer = wait->bearer,
                                .until_ms = timer_now_ms(api->config.loop) + (uint64_t)wait->ms};
    const enum status status = share_take(api, &operation->caller, SHARE_FOLLOWERS, 1, &waiting->hold, err);
    if (status) {
        free(waiting);
        return status;
    }
    idempotency_release(operation); /* the change is made, so a retry finds its key in the state */
    api->run_waits->first = waiting;
    look_soon(api->run_waits, waiting);
    return STATUS_OK;
}

void run_waits_changes(struct run_waits *waits, const struct state_changes *changes)
{
    for (uint32_t i = 0; waits->first != NULL && i < changes->count; i++)
        for (struct waiting *at = waits->first; at != NULL && changes->items[i].kind == CHANGE_CLOSED; at = at->next)
            if (id_compare(&at->run, &changes->items[i].execution) == 0)
                look_soon(waits, at);
}

/* --- life --- */

struct run_waits *run_waits_new(struct api *api)
{
    struct run_waits *waits = calloc(1, sizeof *waits);
    if (waits == NULL)
        return NULL;
    waits->api = api;
    (void)uv_timer_init(api->config.loop, &waits->timer); /* cannot fail */
    waits->timer.data = waits;
    return waits;
}

void run_waits_drain(struct run_waits *waits)
{
    if (waits->first != NULL)
        look_soon(waits, waits->first);
}

void run_waits_close(struct run_waits *waits)
{
    if (!uv_is_closing((uv_handle_t *)&waits->timer))
        uv_close((uv_handle_t *)&waits->timer, NULL);
}

void run_waits_free(struct run_waits *waits)
{
    while (waits->first != NULL)
        drop(&waits->first);
    free(waits);
}
