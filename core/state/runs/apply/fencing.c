/* Fencing numbers: one counter for all locks, so it does not depend on the life of a lock. It keeps up with the wall
 * clock, because a restored cluster cannot know how far the old one has counted since the snapshot. */

#include "state/runs/apply/runs_internal.h"

/* Numbers keep to 15 digits, which all JSON libraries print without an exponent. A wrong clock cannot move the counter
 * beyond the year 2255. */
enum { NUMBERS_PER_MS = 100 };
static const int64_t jump_max = INT64_C(900000000000000);

/* 0: none was used. */
static enum status load_newest(struct apply *a, int64_t *ret)
{
    struct bytes row;
    enum status status = apply_get(a, META_KEY(META_FENCING), &row);
    *ret = status ? 0 : (int64_t)load_le64(row.data);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status save_newest(struct apply *a, int64_t number)
{
    uint8_t row[META_FENCING_SIZE];
    store_le64(row, (uint64_t)number);
    return apply_put(a, META_KEY(META_FENCING), &(struct bytes){row, sizeof row});
}

/* `from` plus the numbers of this time, as far as jump_max allows. */
static int64_t jump(int64_t from, int64_t ms)
{
    if (ms <= 0 || from >= jump_max)
        return from;
    return ms < (jump_max - from) / NUMBERS_PER_MS ? from + ms * NUMBERS_PER_MS : jump_max;
}

enum status next_fencing_number(struct apply *a, int64_t *ret)
{
    int64_t newest, by_clock = jump(0, a->wall_ms);
    enum status status = load_newest(a, &newest);
    if (status)
        return status;
    *ret = by_clock > newest ? by_clock : newest + 1;
    return save_newest(a, *ret);
}

/* It matters if the counter is ahead of the clock, because a clock was once wrong. */
enum status skip_fencing_numbers(struct apply *a, int64_t elapsed_ms)
{
    int64_t newest;
    enum status status = load_newest(a, &newest);
    return status || newest == 0 ? status : save_newest(a, jump(newest, elapsed_ms));
}
