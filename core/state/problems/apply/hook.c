/* HOOK_REPORT: the refused events of a job become its problem of the kind HOOK (state/calls/refused_events.h). */
#include <inttypes.h>
#include <stdio.h>

#include "state/calls/refused_events.h"
#include "state/problems/apply/problems_internal.h"

static void merge(struct refused_events *events, const struct hook_report *report)
{
    if (report->has_valid_event)
        events->signature[0] = '\0';
    for (const char *id = report->redelivered; *id != '\0'; id += REFUSED_ID_DIGITS)
        refused_ids_remove(events->ids, id);

    for (const char *id = report->refused.ids; *id != '\0'; id += REFUSED_ID_DIGITS)
        refused_events_add(events, id);
    events->unnamed += report->refused.unnamed;
    if (refused_events_count(&report->refused) > 0)
        memcpy(events->cause, report->refused.cause, sizeof events->cause);
    if (report->refused.signature[0] != '\0')
        memcpy(events->signature, report->refused.signature, sizeof events->signature);
}

static struct problem_part describe(const struct refused_events *events, int64_t now_ms)
{
    const int64_t lost = refused_events_count(events);
    struct problem_part part = {.count = lost > 0 ? lost : 1, .due_ms = now_ms, .status = RUN_FAILED};
    if (lost == 0) {
        (void)snprintf(part.error, sizeof part.error, "its hook refuses events for their signature: %s",
                       events->signature);
        return part;
    }

    (void)snprintf(part.error, sizeof part.error,
                   "its hook has refused %" PRId64 " %s%s; redeliver, or dismiss this problem; the newest: %s", lost,
                   lost == 1 ? "event" : "events",
                   events->signature[0] != '\0' ? ", and others for their signature" : "", events->cause);
    return part;
}

static enum status follow_report(struct job_problems *p, const struct hook_report *report)
{
    const struct problem_key key = {.serial = p->serial, .kind = PROBLEM_HOOK};
    struct apply *a = p->a;
    struct refused_events events;
    struct problem problem;
    TRY(apply_get_or_zeros(a, KEY(&refused_events_table, p->serial), &events));
    TRY(problem_load(p, &key, &problem));

    const int64_t lost_before = refused_events_count(&events);
    merge(&events, report);
    const int64_t lost = refused_events_count(&events);
    if (lost == 0 && events.signature[0] == '\0') {
        p->recovery.problem = problem.id;
        p->recovery.error = texts_one("its hook accepts events again");
        return problem_delete(p, &key);
    }

    const bool is_new = problem_is_new(&problem);
    const struct problem_part details = describe(&events, a->wall_ms);
    TRY(apply_put(a, KEY(&refused_events_table, p->serial), &events));
    TRY(condition_set(p, &key, TROUBLE_FAILED, a->wall_ms, &details, &problem));
    if (!is_new && lost <= lost_before)
        return STATUS_OK;
    return problem_tell(p, &problem, EVENT_FAILED, is_new ? GROWTH_NEW : GROWTH_NONE);
}

enum status apply_hook_report(struct apply *a)
{
    const uint64_t serial = take_u64(&a->body);
    struct hook_report report = {.has_valid_event = take_u8(&a->body) != 0};
    take_string(&a->body, report.redelivered, sizeof report.redelivered);
    take_string(&a->body, report.refused.ids, sizeof report.refused.ids);
    report.refused.unnamed = take_u32(&a->body);
    take_string(&a->body, report.refused.cause, sizeof report.refused.cause);
    take_string(&a->body, report.refused.signature, sizeof report.refused.signature);
    const bool has_whole_ids =
        strlen(report.redelivered) % REFUSED_ID_DIGITS == 0 && strlen(report.refused.ids) % REFUSED_ID_DIGITS == 0;
    if (!reader_done(&a->body) || !has_whole_ids)
        return apply_malformed(a);

    const enum status status = apply_find(a, KEY(&sched_table, serial));
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);

    struct job_problems p;
    TRY(job_problems_open(a, serial, &p));
    return job_problems_close(&p, follow_report(&p, &report));
}

static bool add_troubles(void *arg, const struct problem *problem)
{
    if (problem->key.kind != PROBLEM_HOOK)
        *(int64_t *)arg |= problem->troubles;
    return true;
}

enum status troubles_leave_out_hook(struct apply *a, uint64_t serial, int64_t *troubles)
{
    if (*troubles == 0)
        return STATUS_OK;
    const enum status status = apply_find(a, KEY(&refused_events_table, serial));
    if (status != STATUS_OK)
        return or_absent(status);

    *troubles = 0;
    return state_walk_problems(&a->view, serial, add_troubles, troubles, a->err);
}
