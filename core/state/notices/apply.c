/* Stores notices, and adds their events. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/notices/notices.h"
#include "state/notices/overlaps.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/owing_nodes.h"
#include "state/rows/members.h"

#define DONE_TWICE "so a part of the work may be done twice"

static enum status save_notice(struct apply *a, uint64_t job, enum notice_kind kind, const struct notice *notice)
{
    bool has_job = false;
    TRY(apply_exists(a, KEY(&sched_table, job), &has_job));
    return has_job ? apply_put(a, KEY(&notices_table, job, (uint32_t)kind), notice) : STATUS_OK;
}

/* `home`: the node that a moved run has left; otherwise "". */
static enum status announce(struct apply *a, const struct open_run *run, enum reason reason, const char *home,
                            const char *text)
{
    if (a->state->work.notifier_count == 0)
        return STATUS_OK;

    char nodes[NODE_LIST_SIZE] = "";
    if (home[0] != '\0')
        node_list_add(nodes, home);
    return add_problem_event(a, &(struct event_row){.kind = EVENT_UNUSUAL,
                                                    .serial = (int64_t)run->serial,
                                                    .at_ms = a->wall_ms,
                                                    .status = RUN_PENDING,
                                                    .reason = reason,
                                                    .scheduled_ms = run->scheduled_ms,
                                                    .attempts = run->attempt,
                                                    .count = 1,
                                                    .job_name = texts_one(run->job_name),
                                                    .error = texts_one(text),
                                                    .nodes = texts_one(nodes),
                                                    .executions = ID_BYTES(run->execution)});
}

/* --- repeated starts --- */

enum { QUOTED_ERROR_MAX = 240 };

static enum status save_repetition(struct apply *a, const struct open_run *run, const char *cause)
{
    struct notice notice = {.at_ms = a->wall_ms, .execution = run->execution};
    (void)snprintf(notice.text, sizeof notice.text, "was interrupted and started again: %.400s", cause);
    return save_notice(a, run->serial, NOTICE_REPEATED, &notice);
}

static const char *words_of(const struct apply *a, enum reason reason)
{
    switch (reason) {
    case REASON_SHUTDOWN:
        return "was stopped";
    case REASON_NODE_RESTART:
        return "restarted";
    case REASON_EXECUTOR_FAILED:
        return has_rule(a, RULE_LOST_CONTACT) ? "lost contact with the run" : "lost the process that watched the run";
    default:
        return "or its executor was lost";
    }
}

static bool may_repeat_work(const struct apply *a, const struct open_run *run, enum reason reason, bool is_reported)
{
    const bool had_started = run->history_count > 0 && run->history[run->history_count - 1].started_ms != 0;
    if (!has_rule(a, RULE_NOTICES))
        return had_started && reason_is_interruption(reason);

    /* A node reports a start with a delay, so a silent node may have begun any attempt that it has got. */
    const bool may_have_started = had_started || !is_reported;
    return may_have_started && run->trigger != TRIGGER_NOTIFICATION;
}

/* Returns the error of the attempt that its executor has lost, such as the crash of a plugin, or "". */
static const char *executor_error(const struct apply *a, const struct open_run *run, enum reason reason)
{
    if (reason != REASON_EXECUTOR_FAILED || !has_rule(a, RULE_LOST_CONTACT))
        return "";

    const struct attempt_record *last = run->history_count > 0 ? &run->history[run->history_count - 1] : NULL;
    return last != NULL && last->attempt == run->attempt ? last->error : "";
}

enum status notice_repetition(struct apply *a, const struct open_run *run, enum reason reason, bool is_reported)
{
    if (!has_rule(a, RULE_INTERRUPTIONS) || strcmp(run->job_name, BACKUP_JOB) == 0)
        return STATUS_OK;
    if (!may_repeat_work(a, run, reason, is_reported))
        return STATUS_OK;

    char text[ERROR_TEXT_SIZE];
    const char *error = executor_error(a, run, reason);
    if (error[0] != '\0')
        (void)snprintf(text, sizeof text, "node %.64s lost the run (%.*s), " DONE_TWICE, run->node,
                       (int)utf8_cut(error, strlen(error), QUOTED_ERROR_MAX), error);
    else
        (void)snprintf(text, sizeof text, "node %s %s, " DONE_TWICE "%s", run->node, words_of(a, reason),
                       reason == REASON_SHUTDOWN ? "; use chronosctl node drain --wait before a stop" : "");
    if (has_rule(a, RULE_NOTICES))
        TRY(save_repetition(a, run, text));
    return announce(a, run, reason, "", text);
}

enum status notice_next_host(struct apply *a, const struct id *execution, uint32_t attempt, const char *host)
{
    if (!has_rule(a, RULE_NOTICES))
        return STATUS_OK;

    struct open_run run;
    const enum status status = load_open(a, execution, &run);
    if (status || run.history_count == 0)
        return or_absent(status);

    const struct attempt_record *last = &run.history[run.history_count - 1];
    if (last->attempt != attempt || last->outcome != RUN_LOST)
        return STATUS_OK;

    char text[ERROR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "host %.255s lost the run or its contact with the cluster, " DONE_TWICE, host);
    TRY(save_repetition(a, &run, text));
    return announce(a, &run, REASON_HOST_LOST, "", text);
}

/* --- moves --- */

/* On disk. A move is announced if it is heavier than the earlier ones of its outage. So a manual run, which moves at
 * once, does not use up the message about the nightly run. */
enum move_weight { MOVE_IN_DRAIN, MOVE_AT_ONCE, MOVE_AFTER_WAIT };

static enum status weigh_move(struct apply *a, const struct open_run *run, const struct node_row *home,
                              enum move_weight *ret)
{
    struct node_pair absent = {NULL, NULL};
    const bool is_drained =
        node_pairs_next(run->extras.absent_nodes, &absent) && strcmp(absent.text, ABSENT_DRAINED) == 0;

    struct job_spec spec;
    TRY(load_spec(a, run->serial, &spec));
    if (failover_wait_ms(&spec, run, home) > 0)
        *ret = MOVE_AFTER_WAIT;
    else
        *ret = is_drained ? MOVE_IN_DRAIN : MOVE_AT_ONCE;
    return STATUS_OK;
}

static enum status describe_move(struct apply *a, const struct open_run *run, bool has_ended, char ret[ERROR_TEXT_SIZE])
{
    auto_buffer struct buffer words = {.limit = ENTRY_SIZE_MAX};
    const struct placement_note note = placement_note_of_run(run);
    placement_note_describe(&note, has_ended, &words);
    if (words.failed)
        return apply_buffer_failed(a, &words, "a notice");

    (void)snprintf(ret, ERROR_TEXT_SIZE, "%s%s", has_ended ? "" : "it ", words.data);
    return STATUS_OK;
}

static enum status notice_move(struct apply *a, const struct open_run *run, const struct notice *before)
{
    struct notice notice = {.at_ms = a->wall_ms, .execution = run->execution};
    (void)snprintf(notice.home, sizeof notice.home, "%s", texts_next(run->extras.absent_nodes, NULL));
    TRY(describe_move(a, run, true, notice.text));

    struct node_row home;
    TRY(apply_get_or_zeros(a, KEY(&nodes_table, notice.home), &home));
    notice.outage = home.drained_ms != 0 ? home.drained_ms : (int64_t)(home.session & INT64_MAX);
    if (notice.outage == before->outage && strcmp(notice.home, before->home) == 0)
        notice.told = before->told;

    enum move_weight weight = MOVE_AT_ONCE;
    TRY(or_absent(weigh_move(a, run, &home, &weight)));
    if (weight > notice.told) {
        char text[ERROR_TEXT_SIZE];
        TRY(describe_move(a, run, false, text));
        TRY(announce(a, run, REASON_NODE_ABSENT, notice.home, text));
        notice.told = weight;
    }
    return save_notice(a, run->serial, NOTICE_MOVED, &notice);
}

enum status notice_assignment(struct apply *a, const struct open_run *run)
{
    const bool may_have_home = !run->pinned && run_uses_node_files(run);
    if (!has_rule(a, RULE_NOTICES) || !may_have_home)
        return STATUS_OK;

    struct notice before;
    TRY(apply_get_or_zeros(a, KEY(&notices_table, run->serial, (uint32_t)NOTICE_MOVED), &before));
    if (run->extras.absent_nodes.size > 0)
        return notice_move(a, run, &before);
    if (strcmp(before.home, run->node) != 0)
        return STATUS_OK;

    /* A short outage leaves the home its session, so only this run shows that the outage is over. */
    before.home[0] = '\0';
    return save_notice(a, run->serial, NOTICE_MOVED, &before);
}

/* --- late results --- */

enum status notice_late_result(struct apply *a, uint64_t job, const struct id *execution, const char *note)
{
    struct notice notice = {.at_ms = a->wall_ms, .execution = *execution};
    (void)snprintf(notice.text, sizeof notice.text, "has a run that counts as lost, but %.400s", note);
    return save_notice(a, job, NOTICE_LATE_RESULT, &notice);
}

/* --- overlaps --- */

enum status overlaps_delete_job(struct apply *a, uint64_t job)
{
    struct overlap overlap;
    const enum status status = apply_get(a, KEY(&overlaps_table, job), &overlap);
    if (status != STATUS_OK)
        return or_absent(status);

    TRY(apply_delete(a, KEY(&overlaps_by_age_table, overlap_rank(overlap.at_ms), job)));
    return apply_delete(a, KEY(&overlaps_table, job));
}

enum status overlaps_note_skip(struct apply *a, uint64_t job, const struct id *execution, enum run_trigger trigger,
                               enum reason reason)
{
    const bool is_overlap = reason == REASON_OVERLAP || reason == REASON_MAX_CONCURRENT;
    if (!has_rule(a, RULE_OVERLAP_NOTICES) || !is_overlap || trigger != TRIGGER_SCHEDULE)
        return STATUS_OK;

    bool has_job = false;
    struct overlap before;
    TRY(apply_exists(a, KEY(&sched_table, job), &has_job));
    TRY(apply_get_or_zeros(a, KEY(&overlaps_table, job), &before));
    if (!has_job || id_compare(&before.execution, execution) == 0)
        return STATUS_OK; /* Each host of a run can skip it. */

    TRY(overlaps_delete_job(a, job));
    TRY(apply_put(a, KEY(&overlaps_table, job), &(struct overlap){.at_ms = a->wall_ms, .execution = *execution}));
    return apply_put_key(a, KEY(&overlaps_by_age_table, overlap_rank(a->wall_ms), job));
}
