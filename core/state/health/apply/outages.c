/* OUTAGE: adds a row to `outages`, and deletes the oldest one beyond the limit. */
#include "state/apply/apply_internal.h"
#include "state/health/outages.h"

enum status apply_outage(struct apply *a)
{
    struct cluster_outage outage = {.from_ms = take_i64(&a->body)};
    outage.to_ms = take_i64(&a->body);
    if (!reader_done(&a->body) || !outages_table.is_possible(&outage))
        return apply_malformed(a);

    uint32_t count = 0;
    TRY(rows_count(&a->view, KEY(&outages_table), OUTAGES_KEPT, &count, a->err));
    if (count >= OUTAGES_KEPT) {
        struct row_key oldest;
        TRY(apply_first_key(a, KEY(&outages_table), &oldest));
        TRY(apply_delete(a, &oldest));
    }
    return apply_put(a, KEY(&outages_table, a->result->index), &outage);
}
