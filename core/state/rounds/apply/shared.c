/* Chooses the list of state/rounds/shared.h for some parameters, and keeps the round for the runs that need it. */
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"

enum {
    UNSHARED_BYTES_MAX = 512, /* smaller lists are not worth a second read */
    SHARED_LISTS_MAX = 8,     /* of one round */
    GOOD_FIT_PARTS = 8,       /* a list fits well if the row keeps at most an eighth of the bytes */
};

/* *ret_size: what the row would store with that list. NOT_FOUND: the round has no such list. */
static enum status try_list(struct apply *a, const struct id *round, int64_t number, struct bytes params,
                            struct buffer *own, size_t *ret_size)
{
    struct values_row base;
    const enum status status = apply_get(a, KEY(&shared_params_table, round, number), &base);
    if (status)
        return status;
    buffer_clear(own);
    *ret_size = values_subtract(params, base.list, own) ? own->size : params.size;
    return own->failed ? apply_buffer_failed(a, own, "the parameters of a step") : STATUS_OK;
}

enum status round_share_params(struct apply *a, const struct id *round, struct bytes params, struct buffer *own,
                               struct shared_params *ret)
{
    size_t size = 0, least = params.size;
    *ret = (struct shared_params){.number = 0};
    if (!has_rule(a, RULE_INPUTS) || params.size <= UNSHARED_BYTES_MAX || params.size > RUN_PARAMS_BYTES_MAX)
        return STATUS_OK;
    for (int64_t number = 1; number <= SHARED_LISTS_MAX && least > params.size / GOOD_FIT_PARTS; number++) {
        const enum status status = try_list(a, round, number, params, own, &size);
        if (status == STATUS_NOT_FOUND) {
            ret->number = number;
            return round_put_values(a, &shared_params_table, round, (uint64_t)number,
                                    &(struct values_row){.list = params});
        }
        if (status)
            return status;
        if (size < least) {
            least = size;
            ret->number = number;
        }
    }
    if (ret->number == 0)
        return STATUS_OK;
    const enum status status = try_list(a, round, ret->number, params, own, &size);
    ret->own = buffer_bytes(own);
    return status;
}

enum status round_count_sharing(struct apply *a, const struct id *round, int64_t change)
{
    struct round_row row;
    const enum status status = need_round(a, round, &row);
    row.sharing_runs += change;
    return status ? status : save_round(a, round, &row);
}
