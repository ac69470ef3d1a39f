#include "node/daemon/condition/calendars.h"

#include "lib/base/cleanup.h"
#include "state/level.h"
#include "state/scheduler/index/calendar_warnings.h"

enum { JOBS_PER_LOOK = 1000 }; /* more jobs with calendars are searched less often */

static void on_proposed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct calendar_watch *watch = arg;
    (void)token;
    (void)outcome; /* after a refusal, the next search finds the same difference */
    watch->in_flight--;
}

static void propose(void *arg, uint64_t job, const struct early_warning *warning)
{
    struct calendar_watch *watch = arg;
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    early_warning_encode(job, warning, &command);
    if (command.failed != STATUS_OK)
        return;

    struct error ignored; /* the next search finds the same difference */
    const enum status status = cluster_propose(watch->cluster, PROPOSE_CLIENT, buffer_bytes(&command),
                                               (struct waiter){on_proposed, watch, 0}, &ignored);
    watch->in_flight += status == STATUS_OK;
}

enum status calendar_watch_look(struct calendar_watch *watch, struct cluster *cluster,
                                const struct condition_facts *facts, struct error *err)
{
    const bool leads = facts->cluster->is_leader && facts->cluster->is_ready && !facts->cluster->is_held;
    if (!leads || watch->in_flight > 0 || cluster_feature_level(cluster) < LEVEL_ALERTS)
        return STATUS_OK;
    if (watch->pause_looks > 0) {
        watch->pause_looks--;
        return STATUS_OK;
    }

    watch->cluster = cluster;
    struct calendar_warning_search search = {
        .view = facts->view, .now_ms = facts->now_ms, .propose = propose, .arg = watch};
    TRY(calendar_warnings_search(facts->scheduler, &search, err));
    watch->pause_looks = search.job_count / JOBS_PER_LOOK;
    return STATUS_OK;
}
