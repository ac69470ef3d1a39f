/* The output of a run that reports by ping: the first and the last PING_OUTPUT_MAX bytes of all bodies. */
#include "state/ping/apply/ping_internal.h"

static void append(struct ping_text *text, struct run_extras *extras, struct bytes more)
{
    const char *at = more.data;
    if (more.size == 0)
        return;
    bool is_all_in_head = extras->reported_bytes == (int64_t)text->head.size;
    size_t first = is_all_in_head ? utf8_cut(at, more.size, PING_OUTPUT_MAX - text->head.size) : 0;
    buffer_append(&text->head, at, first);
    buffer_append(&text->tail, at + first, more.size - first);
    extras->reported_bytes += (int64_t)more.size;
}

/* Each body begins a line. */
static void end_line(struct ping_text *text, struct run_extras *extras)
{
    const struct buffer *last = text->tail.size > 0 ? &text->tail : &text->head;
    if (last->size > 0 && last->data[last->size - 1] != '\n')
        append(text, extras, (struct bytes){"\n", 1});
}

enum status ping_text_add(struct apply *a, const struct ping *ping, struct ping_text *text, struct run_extras *extras)
{
    uint64_t left_out = ping->output_bytes - ping->output.size - ping->tail.size;
    if (ping->output_bytes == 0)
        return STATUS_OK;
    buffer_init(&text->head, PING_OUTPUT_MAX + 1);
    buffer_init(&text->tail, 4 * PING_OUTPUT_MAX); /* the old tail, a newline and both parts of the body */
    buffer_append(&text->head, extras->reported.data, extras->reported.size);
    buffer_append(&text->tail, extras->reported_tail.data, extras->reported_tail.size);
    end_line(text, extras);
    append(text, extras, ping->output);
    if (left_out > 0 && !text->tail.failed)
        buffer_clear(&text->tail); /* only one part can be missing */
    extras->reported_bytes += (int64_t)left_out;
    append(text, extras, ping->tail);
    if (text->head.failed || text->tail.failed)
        return apply_buffer_failed(a, text->head.failed ? &text->head : &text->tail, "the output of a run");
    extras->reported = buffer_bytes(&text->head);
    extras->reported_tail = utf8_last(buffer_bytes(&text->tail), PING_OUTPUT_MAX);
    return STATUS_OK;
}

void ping_text_deinit(struct ping_text *text)
{
    buffer_deinit(&text->head);
    buffer_deinit(&text->tail);
}
