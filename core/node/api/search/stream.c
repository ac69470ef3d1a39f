/* GET /search. The loop only moves bytes: the steps of a search and its parts run on the pool or on other nodes. The
 * next step begins when the client has taken the text of the one before. */
#include <stdlib.h>

#include "lib/base/timer.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/search/search.h"

enum {
    RETRY_MS = 100, /* while the pool or the requests to other nodes have no free place */
    REQUEST_MAX = 8192,
};

/* A step may be reading the search, so the answer of a node waits here. */
struct asked {
    bool is_waiting, has_come;
    struct buffer answer; /* empty: the node has failed */
};

struct stream {
    struct searches *all;
    uint64_t number; /* for answers, which may come after the end of the stream */
    struct http_token token;
    struct bearer bearer;
    struct share_hold hold;
    struct scope scope;
    struct search *search;
    enum search_state state;
    bool is_stepping, has_stepped, is_closed;
    struct buffer text; /* of the step */
    struct asked asked[SEARCH_NODES_MAX];
};

struct searches {
    struct api *api;
    struct stream *streams[SEARCHES_MAX]; /* NULL: free */
    uint64_t numbers;
    uv_timer_t timer;
    bool is_closed;
};

static void free_stream(struct stream *stream)
{
    stream->all->streams[stream->number % SEARCHES_MAX] = NULL;
    for (int i = 0; i < SEARCH_NODES_MAX; i++)
        buffer_deinit(&stream->asked[i].answer);
    share_release(&stream->hold);
    buffer_deinit(&stream->text);
    search_free(stream->search);
    free(stream);
}

static void on_closed(void *arg)
{
    struct stream *stream = arg;
    stream->is_closed = true;
    if (!stream->is_stepping)
        free_stream(stream);
}

static void go_on(void *arg);

static void on_timer(uv_timer_t *timer)
{
    struct searches *all = timer->data;
    for (int i = 0; i < SEARCHES_MAX; i++)
        if (all->streams[i] != NULL)
            go_on(all->streams[i]);
}

static void retry_later(struct searches *all)
{
    if (!uv_is_active((uv_handle_t *)&all->timer))
        timer_start(&all->timer, on_timer, RETRY_MS, 0);
}

/* --- nodes --- */

static void on_answer(void *arg, uint64_t token, const struct outcome *outcome)
{
    const struct searches *all = arg;
    const uint64_t number = token / SEARCH_NODES_MAX;
    struct stream *stream = all->streams[number % SEARCHES_MAX];
    if (stream == NULL || stream->number != number)
        return;
    struct asked *asked = &stream->asked[token % SEARCH_NODES_MAX];
    asked->has_come = true;
    if (outcome->status == STATUS_OK)
        buffer_append(&asked->answer, outcome->output->piece.data, outcome->output->piece.size);
    go_on(stream);
}

/* BUSY: try again later. */
static enum status send_part(struct api *api, const char *node, const struct search_part *part, struct waiter waiter)
{
    struct buffer request;
    struct error ignored; /* the last item names the node */
    if (strcmp(node, cluster_node_id(api->config.cluster)) == 0)
        return search_part_start(api, part, waiter) ? STATUS_OK : STATUS_BUSY;
    buffer_init(&request, REQUEST_MAX);
    search_part_encode(part, &request);
    const enum status status = request.failed == STATUS_OK
                                   ? cluster_pass(api->config.cluster, node, buffer_bytes(&request), waiter, &ignored)
                                   : STATUS_BUSY;
    buffer_deinit(&request);
    return status;
}

static void look_at_node(struct stream *stream, uint32_t index)
{
    struct asked *asked = &stream->asked[index];
    struct search_part part;
    if (asked->has_come) {
        if (asked->answer.size > 0)
            search_answered(stream->search, index, buffer_bytes(&asked->answer));
        else
            search_failed(stream->search, index);
        buffer_clear(&asked->answer);
        asked->has_come = asked->is_waiting = false;
        stream->state = SEARCH_GOES_ON;
    }
    const char *node = asked->is_waiting ? NULL : search_wanted(stream->search, index, &part);
    if (node == NULL)
        return;
    const struct waiter waiter = {on_answer, stream->all, stream->number * SEARCH_NODES_MAX + index};
    const enum status status = send_part(stream->all->api, node, &part, waiter);
    asked->is_waiting = status == STATUS_OK;
    if (status == STATUS_BUSY) {
        retry_later(stream->all);
    } else if (status != STATUS_OK) {
        search_failed(stream->search, index);
        stream->state = SEARCH_GOES_ON;
    }
}

/* --- steps --- */

static enum status step(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct stream *stream = data;
    (void)out;
    (void)err;
    stream->state = search_step(stream->search, view, &stream->text);
    stream->has_stepped = true;
    return STATUS_OK;
}

static void on_stepped(void *data)
{
    struct stream *stream = data;
    struct api *api = stream->all->api;
    stream->is_stepping = false;
    if (stream->is_closed) {
        free_stream(stream);
        return;
    }
    if (api->server == NULL)
        return;
    if (!stream->has_stepped || stream->text.failed != STATUS_OK ||
        !bearer_holds(api, &stream->bearer, &stream->scope)) {
        stream->state = SEARCH_ENDED;
        http_stream_cut(api->server, stream->token);
        return;
    }
    if (stream->text.size > 0)
        http_stream_send(api->server, stream->token, buffer_bytes(&stream->text));
    if (stream->state != SEARCH_ENDED)
        go_on(stream);
    else if (http_stream_end(api->server, stream->token)) /* otherwise on_closed follows */
        free_stream(stream);
}

static void go_on(void *arg)
{
    struct stream *stream = arg;
    struct api *api = stream->all->api;
    if (stream->is_stepping || api->server == NULL || stream->state == SEARCH_ENDED ||
        http_stream_unsent(api->server, stream->token) > 0)
        return;
    for (uint32_t i = 0; i < SEARCH_NODES_MAX; i++)
        look_at_node(stream, i);
    if (stream->state == SEARCH_WAITS)
        return;
    buffer_clear(&stream->text);
    stream->has_stepped = false;
    stream->is_stepping = scan_quietly(api, step, stream, on_stepped);
    if (!stream->is_stepping)
        retry_later(stream->all);
}

/* --- the request --- */

static enum status new_stream(struct api *api, const struct http_request *request, const struct search_query *query,
                              struct stream **ret, struct error *err)
{
    struct searches *all = api->searches;
    struct share_hold hold;
    uint32_t place = 0;
    const enum status status = share_take(api, &api->caller, SHARE_SEARCHES, 1, &hold, err);
    if (status)
        return status;
    while (all->streams[place] != NULL)
        place++;
    struct stream *stream = calloc(1, sizeof *stream);
    if (stream == NULL || (stream->search = search_new(query)) == NULL) {
        share_release(&hold);
        free(stream);
        return error_no_memory(err);
    }
    stream->all = all;
    stream->hold = hold;
    stream->number = ++all->numbers * SEARCHES_MAX + place;
    stream->token = request->token;
    stream->scope = query->scope;
    bearer_keep(api, request, &stream->bearer);
    buffer_init(&stream->text, SEARCH_STEP_MAX);
    for (int i = 0; i < SEARCH_NODES_MAX; i++)
        buffer_init(&stream->asked[i].answer, SEARCH_ANSWER_MAX);
    *ret = all->streams[place] = stream;
    return STATUS_OK;
}

static void handle_search(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char headers[] = "Cache-Control: no-store\r\nX-Accel-Buffering: no\r\n";
    const struct http_response head = {
        .status = 200, .content_type = "text/event-stream", .headers = {headers, sizeof headers - 1}};
    struct api *api = arg;
    struct search_query query;
    struct stream *stream = NULL;
    struct error err;
    (void)match;
    if (search_query_parse(api, request, &query, &err) != STATUS_OK ||
        new_stream(api, request, &query, &stream, &err) != STATUS_OK || stream == NULL) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    const struct http_stream callbacks = {.drained = go_on,
                                          .closed = on_closed,
                                          .arg = stream,
                                          .unsent_max = SEARCH_STEP_MAX * 2,
                                          .is_cut_by_drain = true};
    if (http_stream_begin(api->server, request->token, &head, &callbacks))
        go_on(stream);
    else
        free_stream(stream);
}

const struct route search_routes[] = {
    {METHOD_GET, "/api/v1/search", handle_search, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};

struct searches *searches_new(struct api *api)
{
    struct searches *all = calloc(1, sizeof *all);
    if (all == NULL)
        return NULL;
    all->api = api;
    (void)uv_timer_init(api->config.loop, &all->timer); /* cannot fail */
    all->timer.data = all;
    return all;
}

void searches_close(struct searches *searches)
{
    if (searches == NULL || searches->is_closed)
        return;
    searches->is_closed = true;
    uv_close((uv_handle_t *)&searches->timer, NULL);
}

void searches_free(struct searches *searches)
{
    for (int i = 0; searches != NULL && i < SEARCHES_MAX; i++)
        if (searches->streams[i] != NULL)
            free_stream(searches->streams[i]);
    free(searches);
}
