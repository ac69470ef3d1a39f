/* The length of a wait. Apply uses it, so a change of any result here needs a feature level. */
#include "state/homes/failover.h"

#include "lib/schedule/interval.h"
#include "state/homes/homes.h"
#include "state/state_internal.h"

bool job_waits_for_machine(const struct job_spec *spec)
{
    const bool is_plain = spec->rules.tells == 0 && spec->rules.set_count == 0;
    const bool has_machine = spec->placement == PLACEMENT_ANY || spec->placement == PLACEMENT_ALL;
    if (!is_plain || !has_machine)
        return false;
    return job_uses_node_files(spec) && job_is_checked_on_nodes(spec);
}

bool job_is_frequent(const struct job_spec *spec)
{
    return schedule_texts_repeat_within(spec->schedules, spec->schedule_count, &spec->id, FAILOVER_DEFAULT_MS / 60000);
}

static int32_t limited(int64_t ms)
{
    return ms >= 0 && ms < FAILOVER_MAX_MS ? (int32_t)ms : FAILOVER_MAX_MS;
}

int32_t job_patience(const struct job_spec *spec)
{
    if (!job_waits_for_machine(spec))
        return 0;
    if (failover_is_never(spec->rules.failover_after))
        return PATIENCE_ENDLESS;
    if (spec->rules.failover_after.is_set)
        return limited(spec->rules.failover_after.ms);
    return job_is_frequent(spec) ? PATIENCE_SHORT : PATIENCE_USUAL;
}

bool run_is_in_hurry(const struct open_run *run)
{
    return run->trigger == TRIGGER_MANUAL || run->extras.wait.frequency == FREQUENCY_HIGH;
}

int64_t patience_wait_ms(int32_t patience, struct failover_after setting, int64_t lease_ms)
{
    if (patience >= 0)
        return patience;
    if (patience == PATIENCE_ENDLESS)
        return INT64_MAX;
    if (setting.is_set)
        return limited(setting.ms);

    const bool has_short_lease = lease_ms > 0 && lease_ms < FAILOVER_LEASE_MIN_MS; /* 0: it does not end */
    return patience == PATIENCE_SHORT || has_short_lease ? 0 : FAILOVER_DEFAULT_MS;
}

static bool is_call(const struct open_run *run)
{
    return run->trigger == TRIGGER_CALL || !id_is_zero(&run->extras.call_id);
}

int64_t failover_wait_ms(const struct job_spec *spec, const struct open_run *run, const struct node_row *home)
{
    if (run != NULL && is_call(run))
        return 0;

    int32_t patience = job_patience(spec);
    const bool is_in_hurry = run != NULL && run_is_in_hurry(run);
    if (patience == PATIENCE_USUAL && is_in_hurry)
        patience = PATIENCE_SHORT;
    return patience_wait_ms(patience, home->failover_after, home->lease_ms);
}

void node_absence_encode(const struct node_absence *absence, struct buffer *out)
{
    put_tagged_header(out, COMMAND_NODE_ABSENCE);
    put_string(out, absence->node);
    put_u64(out, absence->session);
    put_i64(out, absence->absent_ms);
    put_i64(out, absence->failover_after.is_set ? absence->failover_after.ms : -1);
    fields_end(out, fields_begin(out));
}

void await_node_encode(const struct awaited_node *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_AWAIT_NODE);
    put_u32(out, count);
    for (uint32_t i = 0; i < count; i++) {
        put_id(out, &items[i].execution);
        put_string(out, items[i].node);
        put_string(out, items[i].why);
        put_i64(out, items[i].until_ms);
    }
    fields_end(out, fields_begin(out));
}
