#include "state/rounds/apply/rounds_internal.h"

#include <string.h>

#include "state/runs/apply/runs_internal.h"

/* The first event from *key on that the same entry has written. NOT_FOUND: there is none. */
static enum status seek_event(struct apply *a, struct event_key *key)
{
    const struct row_key *entry = KEY(&events_table, load_be64(key->bytes));
    const struct row_key from = key_extended(KEY(&events_table), (struct bytes){key->bytes, sizeof key->bytes});
    struct rows rows = rows_from(&a->view, entry, &from, a->err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    memcpy(key->bytes, rows.key.bytes, sizeof key->bytes);
    return STATUS_OK;
}

static struct event_key key_after(const struct event_key *key)
{
    return event_key(load_be64(key->bytes), (uint32_t)load_be64(key->bytes + sizeof key->bytes - 8) + 1);
}

static enum status follow_entry(struct apply *a, uint64_t index)
{
    uint32_t budget = FOLLOW_LINKS_MAX;
    struct event_row event;
    enum status status = STATUS_OK;
    for (struct event_key key = event_key(index, 0); !status && budget > 0; key = key_after(&key)) {
        status = seek_event(a, &key);
        if (status)
            return status == STATUS_NOT_FOUND ? STATUS_OK : status;
        status = load_event(a, &key, &event);
        if (!status && event.kind == EVENT_DEPENDENTS && !id_is_zero(&event.round))
            status = follow_step(a, &key, &event, SOURCE_TIMES_UNKNOWN, &budget);
    }
    return status;
}

/* Each offer answers only the first start of its job, so that no later one overtakes an earlier one. */
static enum status answer_start(struct apply *a, const struct event_key *key, struct offer_list *offers)
{
    struct event_row event;
    enum status status = load_event(a, key, &event);
    if (status || event.kind != EVENT_START)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    for (uint32_t i = 0; i < offers->count; i++) {
        const struct offer offer = offers->items[i];
        if (offer.serial != (uint64_t)event.serial)
            continue;
        offers->items[i].serial = 0;
        return offer.scheduled_ms == event.scheduled_ms ? trigger_by_offer(a, key, &offer) : STATUS_OK;
    }
    return STATUS_OK;
}

enum status follow_with_offers(struct apply *a, struct bytes field)
{
    struct offer_list offers;
    if (!has_rule(a, RULE_ROUNDS) || !offers_decode(field, &offers))
        return apply_malformed(a);
    enum status status = follow_entry(a, offers.index);
    for (uint32_t i = 0, count = a->event_count; i < count && !status; i++) {
        const struct event_key key = event_key(a->result->index, i);
        status = answer_start(a, &key, &offers);
    }
    return status;
}
