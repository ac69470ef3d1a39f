#include "copy_cases.h"

struct job_spec autonomous_job(const char *name, const char *pattern, bool on_all)
{
    struct job_spec spec = host_job(name, pattern, on_all);
    spec.schedules[0] = "* * * * *";
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    spec.missed_policy = MISSED_POLICY_EXECUTE_ALL;
    spec.catchup_limit = 100;
    spec.rules.is_autonomous = 1;
    return spec;
}

struct job_row job_of(struct world *w, const struct id *job)
{
    struct job_row row = {.version = 0};
    READ(w, or_absent(state_get_job(&view, job, &row, &failure)));
    return row;
}

enum status put_spec(struct world *w, struct job_spec spec)
{
    const struct job_row row = job_of(w, &spec.id);
    struct buffer command = command_buffer();
    struct decision due;
    bool has_due = false;
    if (row.version != 0)
        OK(scheduler_due(w->scheduler, row.serial, w->f->now_ms, &due, &has_due));
    const bool is_known = row.version != 0 && row.serial < JOBS_KNOWN;
    job_put_encode(
        &(struct job_put){.id = spec.id,
                          .resets_mark = is_known && strcmp(w->jobs[row.serial].schedules[0], spec.schedules[0]) != 0,
                          .expected_version = row.version,
                          .due = has_due ? &due : NULL,
                          .spec = spec,
                          .document = {"{\"name\":\"x\"}", 12}},
        &command);
    const enum status status = world_apply(w, &command).status;
    spec.serial = job_of(w, &spec.id).serial;
    if (!status && spec.serial < JOBS_KNOWN)
        w->jobs[spec.serial] = spec;
    return status;
}

struct copy_row copy_of(struct world *w, const struct id *job, uint32_t host)
{
    struct copy_row copy = {.stage = NO_COPY};
    READ(w, or_absent(state_get_copy(&view, job, host, &copy, &failure)));
    return copy;
}

struct job_copies copies_of(struct world *w, const struct id *job)
{
    struct job_copies all;
    READ(w, state_get_job_copies(&view, job, &all, &failure));
    return all;
}

enum copy_order order_of(struct world *w, const struct copy_row *copy, int64_t *ret_start_after_ms)
{
    enum copy_order order = COPY_ORDER_NONE;
    if (copy->stage != NO_COPY)
        READ(w, state_get_copy_order(&view, copy, &order, ret_start_after_ms, &failure));
    return order;
}

enum status confirm(struct world *w, struct copy_confirmation item)
{
    struct buffer command = command_buffer();
    item.link = item.link != 0 ? item.link : 1;
    item.epoch = item.epoch != 0 ? item.epoch : copy_of(w, &item.job, (uint32_t)item.host).epoch;
    copy_confirm_encode(&item, 1, &command);
    return world_apply(w, &command).status;
}
