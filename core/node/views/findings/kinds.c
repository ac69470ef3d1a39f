/* docs/reference/codes.md#findings has a row for each kind, and tests/world/test_findings.py a case. */
#include "node/views/findings/kinds.h"

#include <inttypes.h>

/* clang-format off */
const struct finding_kind_row finding_kinds[FINDING_KIND_COUNT] = {
    [FINDING_NO_LEADER] = {
        .name = "no_leader", .severity = SEVERITY_PROBLEM, .headline = "This node has no leader",
        .link = "#/cluster"},
    [FINDING_DISK_FAULT] = {
        .name = "disk_fault", .severity = SEVERITY_PROBLEM, .headline = "A disk needs attention",
        .link = "#/cluster"},
    [FINDING_PROBLEM] = {
        .name = "problem", .severity = SEVERITY_PROBLEM,
        .one = "problem needs attention", .many = "problems need attention",
        .advice = "see chronosctl problem list", .section = SECTION_OPEN},

    [FINDING_DISK_FULL] = {
        .name = "disk_full", .severity = SEVERITY_WARNING, .headline = "A disk is full",
        .link = "#/cluster"},
    [FINDING_NODE_UNREACHABLE] = {
        .name = "node_unreachable", .severity = SEVERITY_WARNING, .words = "cannot be reached",
        .one = "node cannot be reached", .many = "nodes cannot be reached",
        .advice = "see chronosctl node list", .link = "#/cluster"},
    [FINDING_ALL_PAUSED] = {
        .name = "all_paused", .severity = SEVERITY_WARNING, .headline = "All jobs are paused",
        .advice = "see chronosctl pause list", .link = "#/settings/pauses"},
    [FINDING_CANNOT_START] = {
        .name = "cannot_start", .severity = SEVERITY_WARNING,
        .one = "job cannot start", .many = "jobs cannot start", .counts_jobs = true,
        .advice = "see chronosctl job list", .link = "#/jobs?state=attention",
        .view = "early_warnings", .section = SECTION_WARNED, .find = find_early_warnings},
    [FINDING_ENDED] = {
        .name = "ended", .severity = SEVERITY_WARNING,
        .one = "job has ended", .many = "jobs have ended", .counts_jobs = true,
        .advice = "see chronosctl job list", .link = "#/jobs?state=attention",
        .view = "early_warnings", .section = SECTION_WARNED},
    [FINDING_APPROVAL] = {
        .name = "approval", .severity = SEVERITY_WARNING, .words = "waits for approval", .time_label = "asked",
        .one = "run waits for approval", .many = "runs wait for approval",
        .advice = "see chronosctl run approvals", .link = "#/runs?status=pending",
        .section = SECTION_APPROVAL, .find = find_approvals},
    [FINDING_DEADLINE_AT_RISK] = {
        .name = "deadline_at_risk", .severity = SEVERITY_WARNING, .words = "may miss its deadline", .time_label = "due",
        .one = "deadline is at risk", .many = "deadlines are at risk",
        .advice = "see chronosctl round list", .link = "#/pipelines",
        .section = SECTION_AT_RISK, .find = find_deadlines},
    [FINDING_NOTIFIER_UNFIT] = {
        .name = "notifier_unfit", .severity = SEVERITY_WARNING, .words = "cannot send",
        .one = "notifier cannot send", .many = "notifiers cannot send",
        .advice = "see chronosctl notifier list", .link = "#/settings/notifiers", .find = find_unfit_notifiers},
    [FINDING_STRAY_COPIES] = {
        .name = "stray_copies", .severity = SEVERITY_WARNING, .headline = "Copies on hosts differ from the jobs",
        .one = "copy of an autonomous job is unknown to the cluster, or newer than its job",
        .many = "copies of autonomous jobs are unknown to the cluster, or newer than their jobs",
        .advice = "see chronosctl host jobs", .link = "#/host-jobs?stage=unknown,newer"},
    [FINDING_FAILED_COPIES] = {
        .name = "failed_copies", .severity = SEVERITY_WARNING, .headline = "Copies on hosts do not run",
        .one = "copy of an autonomous job has failed or stood down",
        .many = "copies of autonomous jobs have failed or stood down",
        .advice = "see chronosctl host jobs", .link = "#/host-jobs?stage=failed,stood_down"},
    [FINDING_HANDOVERS] = {
        .name = "handovers", .severity = SEVERITY_WARNING,
        .one = "job waits for a handover", .many = "jobs wait for a handover",
        .advice = "see chronosctl host jobs", .link = "#/host-jobs?lagging=true"},
    [FINDING_PAUSED_ROLLOUT] = {
        .name = "paused_rollout", .severity = SEVERITY_WARNING,
        .one = "rollout is paused", .many = "rollouts are paused",
        .advice = "see chronosctl run list --status running", .link = "#/runs?status=running",
        .find = find_paused_rollouts},
    [FINDING_RUN_WARNING] = {
        .name = "run_warning", .severity = SEVERITY_WARNING, .words = "succeeded with a warning", .time_label = "ended",
        .one = "job has a warning", .many = "jobs have warnings", .counts_jobs = true,
        .advice = "see chronosctl job list", .link = "#/jobs",
        .view = "run_warnings", .section = SECTION_RUN_WARNINGS, .find = find_run_warnings},
    [FINDING_CALENDAR_ENDS] = {
        .name = "calendar_ends", .severity = SEVERITY_WARNING,
        .one = "calendar runs out", .many = "calendars run out",
        .advice = "see chronosctl calendar list", .link = "#/settings/calendars",
        .view = "early_warnings", .section = SECTION_WARNED},
    [FINDING_DRIFT] = {
        .name = "drift", .severity = SEVERITY_WARNING, .words = "differs from its source",
        .one = "document differs from its source", .many = "documents differ from their sources",
        .advice = "see chronosctl status -o json"},
    [FINDING_CLUSTER] = {
        .name = "cluster", .severity = SEVERITY_WARNING,
        .one = "warning about the cluster", .many = "warnings about the cluster", .link = "#/cluster"},

    [FINDING_PAUSE] = {
        .name = "pause", .severity = SEVERITY_NOTE,
        .advice = "see chronosctl pause list", .link = "#/settings/pauses"},
    [FINDING_MUTE] = {
        .name = "mute", .severity = SEVERITY_NOTE, .words = "is muted", .time_label = "ends",
        .advice = "see chronosctl mute list", .link = "#/settings/mutes",
        .section = SECTION_MUTED, .find = find_mutes},
    [FINDING_LOST_HOSTS] = {
        .name = "lost_hosts", .severity = SEVERITY_NOTE, .one = "host is lost", .many = "hosts are lost",
        .advice = "see chronosctl host list --status lost", .link = "#/hosts?status=lost"},
    [FINDING_PAUSED_HOSTS] = {
        .name = "paused_hosts", .severity = SEVERITY_NOTE, .one = "host is paused", .many = "hosts are paused",
        .advice = "on the host: sudo chronos agent resume", .link = "#/hosts?status=paused"},
    [FINDING_LAGGING_COPIES] = {
        .name = "lagging_copies", .severity = SEVERITY_NOTE,
        .one = "copy of an autonomous job lacks the newest change",
        .many = "copies of autonomous jobs lack the newest change",
        .advice = "see chronosctl host jobs", .link = "#/host-jobs?lagging=true"},
    [FINDING_LATE_WORK] = {
        .name = "late_work", .severity = SEVERITY_NOTE, .time_label = "done",
        .advice = "see chronosctl round list", .link = "#/pipelines"},
    [FINDING_LEFT_OUT] = {
        .name = "left_out", .severity = SEVERITY_NOTE, .time_label = "last run",
        .advice = "see chronosctl node list", .link = "#/cluster",
        .section = SECTION_LEFT_OUT, .find = find_placement_notes},
    [FINDING_NOTICE] = {
        .name = "notice", .severity = SEVERITY_NOTE, .time_label = "noticed",
        .advice = "see chronosctl status -o json", .link = "#/runs", .view = "notices", .find = find_notices},
    [FINDING_OVERLAP] = {
        .name = "overlap", .severity = SEVERITY_NOTE, .time_label = "most recently",
        .words = "skipped a due time because an earlier run was still going",
        .advice = "see chronosctl run list --status skipped", .link = "#/runs?status=skipped", .find = find_overlaps},
    [FINDING_UNUSUAL] = {
        .name = "unusual", .severity = SEVERITY_NOTE, .words = "had an unusual run", .time_label = "ended",
        .advice = "see chronosctl run list --unusual", .link = "#/runs?unusual=true",
        .section = SECTION_UNUSUAL, .find = find_unusual_runs},
    [FINDING_ALERTS_NOBODY] = {
        .name = "alerts_nobody", .severity = SEVERITY_NOTE, .one = "job alerts nobody", .many = "jobs alert nobody",
        .advice = "see chronosctl job list --alerts-nobody", .link = "#/settings/notifiers"},

    [FINDING_NO_MACHINE] = {.name = "no_machine", .severity = SEVERITY_WARNING, .section = SECTION_STRANDED},
    [FINDING_FAILED_RUNS] = {.name = "failed_runs", .severity = SEVERITY_NOTE, .section = SECTION_FAILED},
    [FINDING_MISSED_DEADLINE] = {.name = "missed_deadline", .severity = SEVERITY_NOTE, .section = SECTION_LATE},
    [FINDING_MISSED_RUNS] = {.name = "missed_runs", .severity = SEVERITY_NOTE, .section = SECTION_MISSED},
    [FINDING_SKIPPING] = {.name = "skipping", .severity = SEVERITY_NOTE, .section = SECTION_SKIPPING},
    [FINDING_ENDLESS_PAUSE] = {.name = "endless_pause", .severity = SEVERITY_NOTE, .section = SECTION_PAUSED},
    [FINDING_SLOWER] = {.name = "slower", .severity = SEVERITY_NOTE, .section = SECTION_SLOWER},
    [FINDING_MOVED] = {.name = "moved", .severity = SEVERITY_NOTE, .section = SECTION_MOVED},
};

const struct report_section_row report_sections[SECTION_COUNT] = {
    [SECTION_OPEN] = {
        .field = "open_problems", .heading = "Still open", .one = "open problem", .many = "open problems"},
    [SECTION_AT_RISK] = {
        .field = "endangered_deadlines", .heading = "Deadlines that a failure puts at risk",
        .one = "deadline at risk", .many = "deadlines at risk"},
    [SECTION_WARNED] = {
        .field = "early_warnings", .heading = "Will not start",
        .one = "early warning", .many = "early warnings", .has_whole_text = true},
    [SECTION_STRANDED] = {
        .field = "waiting_for_machine", .heading = "Waiting for a machine",
        .one = "waits for a machine", .many = "wait for a machine", .has_whole_text = true},
    [SECTION_FAILED] = {
        .field = "failed_jobs", .heading = "Failed", .one = "job failed", .many = "jobs failed"},
    [SECTION_LATE] = {
        .field = "late_jobs", .heading = "Missed a deadline",
        .one = "job missed its deadline", .many = "jobs missed their deadlines", .time_label = "last at"},
    [SECTION_MISSED] = {
        .field = "missed_jobs", .heading = "Missed runs",
        .one = "job missed runs", .many = "jobs missed runs", .time_label = "last at"},
    [SECTION_RUN_WARNINGS] = {
        .field = "jobs_with_warnings", .heading = "Succeeded with a warning",
        .one = "job has a warning", .many = "jobs have warnings"},
    [SECTION_SKIPPING] = {
        .field = "skipping_jobs", .heading = "Skipping runs", .one = "job skips runs", .many = "jobs skip runs"},
    [SECTION_UNUSUAL] = {
        .field = "unusual_jobs", .heading = "Unusual newest run", .one = "unusual run", .many = "unusual runs"},
    [SECTION_APPROVAL] = {
        .field = "approvals", .heading = "Waiting for approval",
        .one = "run waits for approval", .many = "runs wait for approval", .time_label = "since"},
    [SECTION_PAUSED] = {
        .field = "paused_jobs", .heading = "Paused without an end",
        .one = "job is paused", .many = "jobs are paused", .time_label = "since"},
    [SECTION_MUTED] = {
        .field = "mutes", .heading = "Muted", .one = "mute", .many = "mutes", .time_label = "until"},
    [SECTION_SLOWER] = {
        .field = "slower_jobs", .heading = "Slower",
        .one = "job got slower", .many = "jobs got slower", .has_whole_text = true},
    [SECTION_MOVED] = {
        .field = "moved_jobs", .heading = "Moved", .one = "job moved", .many = "jobs moved", .has_whole_text = true},
    [SECTION_LEFT_OUT] = {
        .field = "partial_jobs", .heading = "Not on all nodes",
        .one = "job left out a node", .many = "jobs left out a node", .has_whole_text = true},
};
/* clang-format on */

void finding_kind_append_count(enum finding_kind kind, uint64_t count, struct buffer *out)
{
    const struct finding_kind_row *row = &finding_kinds[kind];
    buffer_appendf(out, "%" PRIu64 " %s", count, count == 1 ? row->one : row->many);
}

enum status findings_find(struct finding_list *list)
{
    for (int kind = 0; kind < FINDING_KIND_COUNT; kind++)
        if (finding_kinds[kind].find != NULL)
            TRY(finding_kinds[kind].find(list));
    return finding_list_check(list);
}

enum status findings_find_of_job(struct finding_list *list)
{
    TRY(find_early_warnings(list));
    TRY(find_run_warnings(list));
    return finding_list_check(list);
}
