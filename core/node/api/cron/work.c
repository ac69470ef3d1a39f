/* The memory of a request about the inventory, and its pass over the state. */
#include <stddef.h>

#include "node/api/cron/cron_internal.h"
#include "node/api/request/answer.h"

#define AT(member) offsetof(struct cron_request, member)
static const uint16_t buffers[] = {AT(patterns),    AT(names),       AT(host_names),   AT(lines),
                                   AT(line_texts),  AT(entry_bytes), AT(listed),       AT(orders),
                                   AT(order_lines), AT(order_texts), AT(refused_jobs), AT(out)};
enum { BUFFER_COUNT = sizeof buffers / sizeof *buffers };

static struct buffer *buffer_at(struct cron_request *r, size_t index)
{
    return (struct buffer *)(void *)((char *)r + buffers[index]);
}

void cron_work_init(struct cron_request *r, struct api *api, const struct cron_route *route)
{
    *r = (struct cron_request){.route = route,
                               .loader = scheduler_zone_loader(api->config.scheduler),
                               .now_ms = cluster_wall_ms(api->config.cluster)};
    for (size_t i = 0; i < BUFFER_COUNT; i++)
        buffer_init(buffer_at(r, i), CRON_WORK_BYTES_MAX);
    r->out.limit = API_ANSWER_MAX;
}

void cron_work_deinit(struct cron_request *r)
{
    for (size_t i = 0; i < BUFFER_COUNT; i++)
        buffer_deinit(buffer_at(r, i));
}

enum status cron_work_read(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct cron_request *r = data;
    (void)unused; /* it ends with the scan */
    r->view = view;
    r->err = err;
    buffer_clear(&r->out);
    buffer_clear(&r->listed);
    buffer_clear(&r->host_names);
    map_init(&r->hosts);
    r->w = json_writer_on(&r->out);
    json_object_begin(&r->w);
    enum status status = zone_table_new(r->loader, &r->zones, err);
    if (status == STATUS_OK)
        status = cron_select_hosts(r);
    if (status == STATUS_OK)
        status = r->route->read(r);
    cron_free_hosts(r);
    zone_table_free(r->zones);
    r->zones = NULL;
    for (size_t i = 0; i < BUFFER_COUNT; i++)
        if (buffer_at(r, i)->failed != STATUS_OK)
            return error_set(err, buffer_at(r, i)->failed,
                             "the inventory is too large for one answer; name fewer hosts");
    if (status == STATUS_OK)
        json_object_end(&r->w);
    return status;
}
