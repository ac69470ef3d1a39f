/* Small helpers for the tables about hosts. */
#include "state/hosts/apply/hosts_internal.h"

enum status follow_index(struct apply *a, const struct row_key *key, bool was_in, bool is_in)
{
    if (was_in == is_in)
        return STATUS_OK;
    return is_in ? apply_put_key(a, key) : apply_delete(a, key);
}

enum status load_census(struct apply *a, struct host_census *ret)
{
    return state_get_census(&a->view, ret, a->err);
}

enum status save_census(struct apply *a, const struct host_census *census)
{
    enum status status = apply_put(a, KEY(&host_census_table), census);
    if (status)
        return status;
    return apply_add_change(a, CHANGE_CENSUS, 0, apply_written(a)) ? STATUS_OK : STATUS_NO_MEMORY;
}

struct row_key lanes_of(uint32_t host, uint64_t job)
{
    return job != 0 ? *KEY(&lanes_table, host, job) : *KEY(&lanes_table, host);
}

enum status ask_for_visit(struct apply *a, uint32_t host, uint64_t job)
{
    const struct row_key lanes = lanes_of(host, job);
    bool has_runs;
    enum status status = rows_exist(&a->view, &lanes, &has_runs, a->err);
    if (status || !has_runs)
        return status;
    status = apply_put_key(a, KEY(&visits_table, host, job));
    if (status)
        return status;
    return ask_for_census_step(a);
}

enum status ask_for_census_step(struct apply *a)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    if (status || census.visit_ms != 0)
        return status;
    census.visit_ms = a->now_ms;
    return save_census(a, &census);
}
