#include "node/daemon/condition/calendars.h"

#include "lib/base/cleanup.h"
#include "state/scheduler/index/calendar_warnings.h"

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct calendar_watch *watch = arg;
    (void)token;
    (void)outcome; /* after a refusal, the next search finds the same difference */
    watch->in_flight--;
}

static void propose(void *arg, struct bytes command)
{
    struct calendar_watch *watch = arg;
    struct error ignored; /* the next search finds the same difference */
    const enum status status =
        cluster_propose(watch->cluster, PROPOSE_CLIENT, command, (struct waiter){on_proposed, watch, 0}, &ignored);
    watch->in_flight += status == STATUS_OK;
}

enum status calendar_watch_look(struct calendar_watch *watch, struct cluster *cluster,
                                const struct condition_facts *facts, struct error *err)
{
    const bool leads = facts->cluster->is_leader && facts->cluster->is_ready && !facts->cluster->is_held;
    if (!leads || watch->in_flight > 0)
        return STATUS_OK;
    if (watch->pause_looks > 0) {
        watch->pause_looks--;
        return STATUS_OK;
    }

    watch->cluster = cluster;
    struct calendar_warning_search search = {.view = facts->view,
                                             .now_ms = facts->now_ms,
                                             .propose = propose,
                                             .arg = watch,
                                             .job_cursor = watch->job_cursor};
    TRY(calendar_warnings_search(facts->scheduler, &search, err));
    watch->job_cursor = search.job_cursor;
    watch->pause_looks = search.work / CALENDAR_WARNING_WORK_MAX;
    return STATUS_OK;
}
