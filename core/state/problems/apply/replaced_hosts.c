#include "state/problems/apply/replaced_hosts.h"

#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/read.h"

struct judging {
    struct apply *a;
    struct problem_key key;
    int64_t due_ms;
    enum narrowed_work work;
    enum status status;
};

static bool judge_host(void *arg, const struct host_run *run)
{
    struct judging *j = arg;
    j->work = NARROWED_DONE;
    if (host_run_status(run) != RUN_SUCCESS)
        j->status = owing_host_judge(j->a, &j->key, run->host, j->due_ms, &j->work);
    return j->status == STATUS_OK && j->work == NARROWED_DONE;
}

enum status replaced_run_is_done(struct apply *a, const struct work *work, const struct problem_part *part, bool *ret)
{
    *ret = false;
    const bool is_replaced = part->count > 0 && part->reason == REASON_REPLACED && work->has_hosts;
    if (!is_replaced || !has_rule(a, RULE_HOSTS_END_REPLACED))
        return STATUS_OK;

    struct rollout_row rollout;
    TRY(apply_get_or_zeros(a, KEY(&rollouts_table, &part->execution), &rollout));
    const bool had_all_hosts = rollout.is_all && !rollout.has_only_hosts && id_is_zero(&rollout.failed_of);
    if (!had_all_hosts || rollout.has_overrides)
        return STATUS_OK;

    struct judging j = {.a = a,
                        .key = {.serial = work->serial, .values = work->values},
                        .due_ms = part->due_ms,
                        .work = NARROWED_UNKNOWN};
    TRY(or_absent(state_walk_host_runs(&a->view, &part->execution, 0, judge_host, &j, a->err)));
    *ret = j.work == NARROWED_DONE;
    return j.status;
}
