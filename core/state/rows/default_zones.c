#include "state/rows/default_zones.h"

#include "state/state_internal.h"

/* Tags are on disk: append only. */
static const struct member_field zone_fields[] = {STRING(1, default_zones, first_node),
                                                  STRING(2, default_zones, before_upgrade)};

const struct row_table default_zones_table = {
    .name = "default_zones",
    .store = STATE_COPIES,
    .key = {KEY_KIND(253)},
    ROW_FIELDS(default_zones, zone_fields),
    .limit = {LIMIT_COUNT, "one row", NULL},
};

void default_zones_encode(const struct default_zones *zones, struct buffer *command)
{
    put_string(command, zones->first_node);
    put_string(command, zones->before_upgrade);
}

enum status state_get_default_zones(struct state_view *view, struct default_zones *ret, struct error *err)
{
    return row_get_or_zeros(view, KEY(&default_zones_table), ret, err);
}
