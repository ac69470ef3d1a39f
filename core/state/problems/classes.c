#include "state/problems/classes.h"

/* The switch has no default, so a reason without a class does not compile. */
#pragma GCC diagnostic error "-Wswitch"
enum reason_class reason_class(enum reason reason)
{
    switch (reason) {
    case REASON_SKIPS_REST:
    case REASON_DECLINED:
    case REASON_MARKED_DONE:
        return CLASS_DONE;

    case REASON_PARENT:
        return CLASS_OF_CAUSE;

    /* Settings of the job. Apply drops a run for `concurrency` only beside a run with equal values. */
    case REASON_CALENDAR:
    case REASON_MAX_RUNS:
    case REASON_OVERLAP:
    case REASON_MAX_CONCURRENT:
    case REASON_SUPERSEDED:
    case REASON_REPLACED:
    /* Actions of a person. */
    case REASON_USER:
    case REASON_REFUSED:
    case REASON_ROUND_CANCELLED:
    case REASON_JOB_DELETED:
    case REASON_PAUSED:
    case REASON_DISABLED:
    case REASON_HOST_DRAINING:
    case REASON_NODE_ABSENT:
    case REASON_STOOD_DOWN:
    case REASON_NO_LINE:
    case REASON_WITH_CRON:
    /* The problem of the host stands for all its watched lines. */
    case REASON_HOST_SILENT:
    case REASON_LINE_IGNORED:
    /* The early result has a run of its own, or the time is still to come. */
    case REASON_CLOCK_AHEAD:
        return CLASS_NOT_WANTED;

    /* The work began and failed, or its result is unknown. */
    case REASON_NONE:
    case REASON_TIMEOUT:
    case REASON_NODE_LOSS:
    case REASON_NODE_RESTART:
    case REASON_SHUTDOWN:
    case REASON_HOST_LOST:
    case REASON_HOST_RESTART:
    case REASON_NOT_ATTACHED:
    case REASON_NOT_REPORTED:
    case REASON_NO_PING:
    case REASON_RESTORED:
    /* The work did not begin. */
    case REASON_MISSED:
    case REASON_CATCHUP_WINDOW:
    case REASON_CATCHUP_LIMIT:
    case REASON_IGNORED:
    case REASON_QUEUE_FULL:
    case REASON_CAPACITY:
    case REASON_NO_NODE:
    case REASON_EXECUTOR_FAILED:
    case REASON_FAILURES:
    case REASON_QUARANTINED:
    case REASON_TEAM_LIMIT:
    case REASON_TEAM_NODES:
    case REASON_NO_HOST:
    case REASON_HOST_ABSENT:
    case REASON_HOST_PAUSED:
    case REASON_HOST_REMOVED:
    case REASON_ROLLOUT:
    case REASON_ROLLOUT_STOPPED:
    case REASON_HANDOVER:
    case REASON_APPROVAL_TIMEOUT:
    case REASON_VALUES_DIFFER:
    case REASON_MERGED:
    case REASON_NO_BUSINESS_DAY:
    /* Runs wait for these, and do not end with them. */
    case REASON_WAITING:
    case REASON_RETRY:
    case REASON_LOCK:
    case REASON_JITTER:
    case REASON_PING:
    case REASON_CONNECTION:
    case REASON_BOOTING:
    case REASON_LATE_ORDER:
    case REASON_EXCLUDED_HOURS:
    case REASON_SPREAD:
    case REASON_REBOOTING:
    case REASON_APPROVAL:
    case REASON_DETACHED:
    case REASON_COUNT:
        break;
    }
    return CLASS_PROBLEM;
}

const char *reason_class_name(enum reason_class class)
{
    static const char *const names[] = {"problem", "not wanted", "done", "as its cause"};
    return names[class];
}

/* The owner of a crontab line has not stopped the steps below its job, and cron does not start them. */
static bool stops_steps_too(enum reason cause)
{
    return reason_class(cause) == CLASS_NOT_WANTED && cause != REASON_STOOD_DOWN && cause != REASON_NO_LINE;
}

enum work_end work_end_of(const struct step_end *end, bool has_started)
{
    const enum reason_class class = reason_class((enum reason)end->reason);
    if (run_status_is_failure((enum run_status)end->status))
        return WORK_FAILED;
    if (end->status == RUN_SUCCESS)
        return end->reason != REASON_NONE && class == CLASS_PROBLEM ? WORK_MISSED : WORK_DONE;
    if (class == CLASS_OF_CAUSE) {
        const bool is_wanted = !end->is_planned && !stops_steps_too((enum reason)end->cause);
        return is_wanted ? WORK_BLOCKED : WORK_NOT_WANTED;
    }
    if (class != CLASS_PROBLEM)
        return WORK_NOT_WANTED;
    return end->status == RUN_CANCELLED && has_started ? WORK_FAILED : WORK_MISSED;
}
