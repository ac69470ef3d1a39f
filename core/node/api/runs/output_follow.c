/* ?follow=true on output: the answer stays open until the run has ended, retries included.
 *
 * A timer looks at each run and reads the next piece, from this node or from the one that runs it. The run's state is
 * read before the output, so that the last piece of an ended run is included. */
#include "node/api/runs/output.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/job_scope.h"

enum {
    LOOK_MS = 200,
    UNREADABLE_MS = 30000, /* after that the connection is cut */
};

struct follower {
    struct follower *next, *previous;
    struct followers *all;
    struct http_token token;
    struct bearer bearer;
    struct share_hold hold;
    struct scope scope; /* of the caller */
    uint64_t number;    /* for answers of other nodes, which may come after the end of the follower */
    struct id execution;
    char host[HOST_NAME_TEXT_SIZE];
    uint32_t attempt;
    bool is_only_attempt;
    /* Position in the attempt. Until the first byte is sent, it may lie behind the end, and counts on into the next
     * attempt. */
    uint64_t at;
    bool has_sent; /* bytes of this attempt or an earlier one */
    struct reading reading;
    char passed[NODE_TEXT_SIZE]; /* of an unplaced output: the members up to this one have not given it */
    bool has_missed;             /* one of them did not answer */
    bool is_asking;              /* another node */
    uint64_t failed_ms;          /* since when the output cannot be read; 0: it can */
};

struct followers {
    struct api *api;
    struct follower *first;
    uint32_t count;
    uint64_t numbers;
    uv_timer_t timer; /* runs only with followers */
    bool is_closed;
};

static void leave(struct follower *follower)
{
    struct followers *all = follower->all;
    if (follower->previous != NULL)
        follower->previous->next = follower->next;
    else
        all->first = follower->next;
    if (follower->next != NULL)
        follower->next->previous = follower->previous;
    share_release(&follower->hold);
    reading_deinit(&follower->reading);
    free(follower);
    if (--all->count == 0 && !all->is_closed)
        (void)uv_timer_stop(&all->timer); /* always 0 */
}

static void on_closed(void *arg)
{
    leave(arg);
}

static void end(struct follower *follower)
{
    struct http_server *server = follower->all->api->server;
    if (server != NULL && http_stream_end(server, follower->token)) /* otherwise on_closed follows */
        leave(follower);
}

/* `size`: bytes of the attempt that ends here. */
static void next_attempt(struct follower *follower, uint64_t size)
{
    follower->attempt++;
    follower->at -= follower->has_sent || follower->at < size ? follower->at : size;
    follower->failed_ms = 0;
}

static void on_failure(struct follower *follower)
{
    struct followers *all = follower->all;
    uint64_t now = timer_now_ms(all->api->config.loop);
    bool is_over = follower->reading.newest > follower->attempt;
    if (is_over && !follower->is_only_attempt) { /* the node that ran it is lost: continue with the next attempt */
        next_attempt(follower, 0);
    } else if (follower->failed_ms == 0 || follower->reading.can_move) {
        follower->failed_ms = now;
    } else if ((is_over || now - follower->failed_ms > UNREADABLE_MS) && all->api->server != NULL) {
        http_stream_cut(all->api->server, follower->token);
    }
}

/* Sends the piece, and decides what follows. True: more can be read now. */
static bool take_piece(struct follower *follower)
{
    struct reading *reading = &follower->reading;
    bool is_over = !reading->is_open || reading->newest > follower->attempt;
    bool is_last = !reading->is_open && reading->newest <= follower->attempt;
    follower->failed_ms = 0;
    if (reading->out.size > 0) {
        http_stream_send(follower->all->api->server, follower->token, buffer_bytes(&reading->out));
        follower->at += reading->out.size;
        follower->has_sent = true;
        return true;
    }
    if (!is_over && !(follower->is_only_attempt && reading->is_complete))
        return false;
    if (is_last || follower->is_only_attempt) {
        end(follower);
        return false;
    }
    next_attempt(follower, reading->total);
    return true;
}

static void arm(struct followers *all, uint64_t delay_ms);

/* True: the output is unplaced, and the next look asks the next member. */
static bool pass_node(struct follower *follower, enum status status)
{
    if (status == STATUS_OK || !follower->reading.is_unplaced)
        return false;
    memcpy(follower->passed, follower->reading.node, sizeof follower->passed);
    follower->has_missed |= status != STATUS_NOT_FOUND;
    return true;
}

static void on_piece(void *arg, uint64_t number, const struct outcome *outcome)
{
    struct followers *all = arg;
    struct follower *follower = all->first;
    while (follower != NULL && follower->number != number)
        follower = follower->next;
    if (follower == NULL || all->api->server == NULL)
        return; /* the client has disconnected */
    struct reading *reading = &follower->reading;
    follower->is_asking = false;
    if (pass_node(follower, outcome->status)) {
        arm(all, 0);
        return;
    }
    buffer_clear(&reading->out);
    if (outcome->status == STATUS_OK) {
        buffer_append(&reading->out, outcome->output->piece.data, outcome->output->piece.size);
        reading->total = outcome->output->total;
        reading->is_complete = outcome->output->is_complete && !reading->can_move;
    } else if (outcome->status == STATUS_NOT_FOUND) {
        output_take_record(reading);
    }
    if ((outcome->status != STATUS_OK && outcome->status != STATUS_NOT_FOUND) || reading->out.failed != STATUS_OK)
        on_failure(follower);
    else if (take_piece(follower))
        arm(all, 0);
}

/* The caller's token holds, and his scope has the job. */
static bool may_go_on(const struct follower *follower)
{
    const struct api *api = follower->all->api;
    struct state_view view;
    struct error ignored; /* the output cannot be read either */
    if (!bearer_holds(api, &follower->bearer, &follower->scope))
        return false;
    if (scope_sees_all(&follower->scope) ||
        state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return true;
    bool is_in_scope = scope_has_run(&view, &follower->execution, &follower->scope);
    state_view_end(&view);
    return is_in_scope;
}

/* True: more can be read now. */
static bool look(struct follower *follower)
{
    struct api *api = follower->all->api;
    struct reading *reading = &follower->reading;
    struct error err;
    if (!may_go_on(follower)) {
        http_stream_cut(api->server, follower->token); /* an end would say that the run has ended */
        return false;
    }
    if (follower->is_asking || http_stream_unsent(api->server, follower->token) > 0)
        return false;
    reading_deinit(reading);
    *reading = (struct reading){.execution = follower->execution,
                                .attempt = follower->attempt,
                                .offset = follower->at,
                                .limit = OUTPUT_PIECE_MAX};
    memcpy(reading->host, follower->host, sizeof reading->host);
    reading_init(reading);
    enum status status = output_find(api, reading, &err);
    if (status == STATUS_NOT_FOUND) {
        end(follower); /* retention has deleted the run */
        return false;
    }
    if (reading->is_unplaced)
        memcpy(reading->node, follower->passed, sizeof reading->node);
    if (status == STATUS_OK)
        status = output_read_here(api, reading, &err);
    if (status == STATUS_OK && follower->has_missed) { /* the record must not stand in for a member that is away */
        follower->passed[0] = '\0';
        follower->has_missed = false;
        status = STATUS_OUTPUT_UNAVAILABLE;
    }
    if (status == STATUS_OK)
        return take_piece(follower);
    if (status == STATUS_NOT_FOUND) {
        struct output_range range = output_next_range(reading);
        struct waiter waiter = {on_piece, follower->all, follower->number};
        status = cluster_ask_output(api->config.cluster, reading->node, &range, waiter, &err);
        follower->is_asking = status == STATUS_OK;
        if (pass_node(follower, status))
            return true;
    }
    if (status == STATUS_NOT_FOUND) {
        output_take_record(reading);
        return take_piece(follower);
    }
    if (status != STATUS_OK)
        on_failure(follower);
    return false;
}

static void on_timer(uv_timer_t *timer)
{
    struct followers *all = timer->data;
    bool has_more = false;
    if (all->api->server == NULL)
        return;
    for (struct follower *at = all->first, *next; at != NULL; at = next) {
        next = at->next;
        has_more = look(at) || has_more;
    }
    if (all->first != NULL)
        arm(all, has_more ? 0 : LOOK_MS);
}

static void arm(struct followers *all, uint64_t delay_ms)
{
    if (!all->is_closed)
        timer_start(&all->timer, on_timer, delay_ms, 0);
}

static void on_drained(void *arg)
{
    const struct follower *follower = arg;
    arm(follower->all, 0);
}

void followers_changes(struct followers *all, const struct state_changes *changes)
{
    for (uint32_t i = 0; all->first != NULL && i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind != CHANGE_CLOSED || !change->was_open || change->row.size > 0)
            continue;
        for (const struct follower *at = all->first; at != NULL; at = at->next)
            if (id_compare(&at->execution, &change->execution) == 0) {
                arm(all, 0);
                return;
            }
    }
}

static void join(struct followers *all, struct follower *follower)
{
    follower->next = all->first;
    if (all->first != NULL)
        all->first->previous = follower;
    all->first = follower;
    all->count++;
}

void output_follow(struct api *api, const struct http_request *request, const struct reading *asked)
{
    static const char headers[] = "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n"
                                  "Content-Security-Policy: sandbox\r\nX-Content-Type-Options: nosniff\r\n";
    struct followers *all = api->followers;
    struct http_response head = {
        .status = 200, .content_type = "text/plain; charset=utf-8", .headers = {headers, sizeof headers - 1}};
    struct share_hold hold;
    struct error err;
    if (share_take(api, &api->caller, SHARE_FOLLOWERS, 1, &hold, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct follower *follower = calloc(1, sizeof *follower);
    if (follower == NULL) {
        share_release(&hold);
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *follower = (struct follower){.all = all,
                                  .hold = hold,
                                  .token = request->token,
                                  .scope = api->caller.scope,
                                  .number = ++all->numbers,
                                  .execution = asked->execution,
                                  .attempt = asked->attempt > 0 ? asked->attempt : 1,
                                  .is_only_attempt = asked->attempt > 0,
                                  .at = asked->offset};
    memcpy(follower->host, asked->host, sizeof follower->host);
    bearer_keep(api, request, &follower->bearer);
    struct http_stream stream = {.drained = on_drained,
                                 .closed = on_closed,
                                 .arg = follower,
                                 .unsent_max = OUTPUT_PIECE_MAX,
                                 .is_cut_by_drain = true};
    join(all, follower);
    if (http_stream_begin(api->server, request->token, &head, &stream))
        arm(all, 0);
    else
        leave(follower);
}

struct followers *followers_new(struct api *api)
{
    struct followers *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    all->api = api;
    (void)uv_timer_init(api->config.loop, &all->timer); /* cannot fail */
    all->timer.data = all;
    return all;
}

void followers_close(struct followers *followers)
{
    if (followers == NULL || followers->is_closed)
        return;
    followers->is_closed = true;
    uv_close((uv_handle_t *)&followers->timer, NULL);
}

void followers_free(struct followers *followers)
{
    while (followers != NULL && followers->first != NULL)
        leave(followers->first);
    free(followers);
}
