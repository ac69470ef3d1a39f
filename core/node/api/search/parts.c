/* Searches output that this node keeps, for itself and for other members. */
#include <stdlib.h>

#include "node/api/request/scan.h"
#include "node/api/search/search.h"
#include "node/runner/output_source.h"

struct work {
    struct api *api;
    struct waiter waiter; /* no callback: the answer goes to `node` */
    uint64_t node, id;
    struct search_part part;
    struct output_source sources[SEARCH_PART_OUTPUTS_MAX];
    struct buffer answer; /* empty: the work was not done */
};

static enum status read_output(void *arg, uint32_t index, uint64_t offset, size_t max, struct buffer *out,
                               bool *ret_is_cut)
{
    const struct work *work = arg;
    struct error ignored; /* the last item of the search counts it */
    return output_source_read(&work->sources[index], offset, max, out, ret_is_cut, &ignored);
}

static enum status run_work(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct work *work = data;
    (void)out;
    (void)err;
    state_view_end(view);
    search_part_run(&work->part, read_output, work, work->api->config.clock, &work->answer);
    return STATUS_OK;
}

static void free_work(struct work *work)
{
    for (uint32_t i = 0; i < work->part.count; i++)
        output_source_deinit(&work->sources[i]);
    buffer_deinit(&work->answer);
    free(work);
}

static void on_done(void *data)
{
    struct work *work = data;
    const struct output_part answer = {.piece = buffer_bytes(&work->answer)};
    if (work->waiter.done != NULL)
        waiter_answer(&work->waiter, &(struct outcome){.status = STATUS_OK, .output = &answer});
    else if (work->api->server != NULL)
        cluster_answer_passed(work->api->config.cluster, work->node, work->id, answer.piece);
    free_work(work);
}

static bool start(struct api *api, const struct search_part *part, struct waiter waiter, uint64_t node, uint64_t id)
{
    struct work *work = api->server != NULL ? calloc(1, sizeof *work) : NULL;
    if (work == NULL)
        return false;
    work->api = api;
    work->waiter = waiter;
    work->node = node;
    work->id = id;
    work->part = *part;
    buffer_init(&work->answer, SEARCH_ANSWER_MAX);
    for (uint32_t i = 0; i < part->count; i++)
        output_source_init(&work->sources[i], api->config.runner, &part->outputs[i].id, part->outputs[i].attempt);
    if (scan_quietly(api, run_work, work, on_done))
        return true;
    free_work(work);
    return false;
}

bool search_part_start(struct api *api, const struct search_part *part, struct waiter waiter)
{
    return start(api, part, waiter, 0, 0);
}

void search_part_serve(struct api *api, uint64_t node, uint64_t id, struct bytes request)
{
    struct search_part part;
    if (!search_part_decode(request, &part) || !start(api, &part, NO_WAITER, node, id))
        cluster_answer_passed(api->config.cluster, node, id, (struct bytes){"", 0});
}
