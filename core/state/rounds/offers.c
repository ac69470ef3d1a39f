#include "state/rounds/offers.h"

#include "lib/base/codec.h"

void offers_encode(const struct offer_list *offers, struct buffer *out)
{
    struct buffer field;
    buffer_init(&field, ENTRY_SIZE_MAX);
    put_u64(&field, offers->index);
    for (uint32_t i = 0; i < offers->count; i++) {
        const struct offer *offer = &offers->items[i];
        put_u64(&field, offer->serial);
        put_u32(&field, offer->job_version);
        put_i64(&field, offer->scheduled_ms);
        buffer_append(&field, offer->execution.bytes, sizeof offer->execution.bytes);
        put_u8(&field, (uint8_t)offer->reason);
        put_string(&field, offer->node.name);
        put_u64(&field, offer->node.session);
    }
    follow_encode(NULL, 0, out);
    command_add_field(out, COMMAND_FIELD_OFFERS, buffer_bytes(&field));
    if (field.failed && !out->failed)
        out->failed = field.failed;
    buffer_deinit(&field);
}

bool offers_decode(struct bytes field, struct offer_list *ret)
{
    struct reader r = reader_of(field.data, field.size);
    ret->index = take_u64(&r);
    for (ret->count = 0; r.at < r.end && !r.failed && ret->count < OFFERS_MAX; ret->count++) {
        struct offer *offer = &ret->items[ret->count];
        *offer = (struct offer){.serial = take_u64(&r)};
        offer->job_version = take_u32(&r);
        offer->scheduled_ms = take_i64(&r);
        take_raw(&r, offer->execution.bytes, sizeof offer->execution.bytes);
        offer->reason = (enum reason)take_u8(&r);
        take_string(&r, offer->node.name, sizeof offer->node.name);
        offer->node.session = take_u64(&r);
        r.failed |=
            id_is_zero(&offer->execution) ||
            (offer->reason != REASON_NONE && offer->reason != REASON_CALENDAR && offer->reason != REASON_PAUSED);
    }
    return reader_done(&r);
}
