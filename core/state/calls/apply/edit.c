/* What an edit of a job means for its calls. */
#include "state/calls/apply_internal.h"

enum { REVIEWED_MAX = 512 }; /* groups of one entry */

int64_t calls_interval_us(const struct job_rules *rules)
{
    const int64_t rate = rules->calls_group_rate;
    return rate > 0 ? (rules->calls_group_period_ms * 1000 + rate - 1) / rate : 0;
}

static bool takes_calls(const struct job_spec *spec)
{
    return calls_obstacle(&spec->rules, spec->placement == PLACEMENT_ALL) == NULL;
}

enum status calls_judge_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    struct call_queue q;
    if (takes_calls(after) || !takes_calls(before))
        return STATUS_OK;
    TRY(queue_open(a, before, &q));
    if ((q.counts.of[CALL_WAITING] | q.counts.of[CALL_RUNNING] | q.counts.of[CALL_FAILED]) == 0)
        return STATUS_OK;
    return apply_refuse(a, STATUS_STALE);
}

enum status calls_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    struct call_queue q;
    if (before->max_concurrent == after->max_concurrent && before->rules.hook_in_order == after->rules.hook_in_order &&
        before->rules.calls_group_max_concurrent == after->rules.calls_group_max_concurrent &&
        calls_interval_us(&before->rules) == calls_interval_us(&after->rules))
        return STATUS_OK;
    TRY(queue_open(a, after, &q));
    if (q.counts.tickets == 0) /* it has no groups */
        return STATUS_OK;
    q.counts.is_reviewing = 1;
    q.counts.review_from[0] = '\0';
    q.has_new_turns = true;
    return queue_close(&q, STATUS_OK);
}

/* A lowered limit needs nothing: each start checks it. */
static enum status review_group(struct call_queue *q, const char *name, int64_t interval_us)
{
    const int64_t latest_us = interval_us > 0 ? calls_now_us(q->a) + interval_us : 0;
    struct call_group group;
    const enum status status = group_load(q, name, &group);
    if (status || (group.turn_ms != 0 && group.ready_us <= latest_us))
        return status;
    if (group.ready_us > latest_us)
        group.ready_us = latest_us;
    return group_save(q, name, &group);
}

enum status queue_review(struct call_queue *q, const struct job_rules *rules)
{
    char *from = q->counts.review_from;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; !status && q->counts.is_reviewing && i < REVIEWED_MAX; i++) {
        struct rows groups = rows_from(&q->a->view, KEY(&call_groups_table, q->serial),
                                       KEY(&call_groups_table, q->serial, from), q->a->err);
        q->has_new_turns = true;
        memset(from, 0, sizeof q->counts.review_from);
        status = rows_first_key(&groups);
        if (status)
            break;
        const char *name = key_text(&groups.key, 1);
        const size_t size = strlen(name);
        memcpy(from, name, size);
        status = review_group(q, from, calls_interval_us(rules));
        from[size] = '\1'; /* behind the calls of this group */
    }
    if (status == STATUS_NOT_FOUND)
        q->counts.is_reviewing = 0;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
