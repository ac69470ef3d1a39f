/* What the hosts of an autonomous job have reported about a due time, also where it has no run. */
#include "node/views/explain_verdict.h"
#include "node/views/host_runs.h"
#include "state/copies/read.h"
#include "state/results/ledger.h"

/* Only in these stages has the agent confirmed which due times its copies have. */
static bool has_left_undecided(const struct copy_row *copy, int64_t due_ms)
{
    const bool is_confirmed = copy->stage == COPY_ACTIVE || copy->stage == COPY_DROPPED;
    const bool is_from_crontab = copy->is_line || copy->is_adopted;
    return is_confirmed && !is_from_crontab && !copy_covers(copy, due_ms);
}

static void say_away(const struct explain_context *e, const struct host_row *host, int64_t due_ms,
                     struct verdict *verdict)
{
    char since[VERDICT_WHEN_SIZE];
    struct copy_row copy;
    struct error ignored; /* the presence of the host is an answer, too */
    const bool has_copy =
        state_get_copy(e->timetable.view, &e->timetable.spec.id, host->serial, &copy, &ignored) == STATUS_OK;
    if (has_copy && copy.stage == COPY_NEWER)
        verdict_say(verdict,
                    "Not reported: the host %s keeps a newer version of the job, from before a restore. "
                    "`chronosctl host import` takes it, and `host drop` replaces it.",
                    host->name);
    else if (has_copy && has_left_undecided(&copy, due_ms))
        verdict_say(verdict,
                    "No report will come: the host %s gave up its copy of the job before it had handled this due time.",
                    host->name);
    else if (host->is_up && !host->is_away)
        verdict_say(verdict, "Not reported yet: the host %s is connected; see `chronos agent status` there.",
                    host->name);
    else if (host->is_up)
        verdict_say(verdict, "Not reported yet: the host %s has just lost its link.", host->name);
    else
        verdict_say(verdict, "Not reported yet: the host %s is away since %s.", host->name,
                    verdict_when(e, host->since_ms, since));
}

static void judge_range(const struct explain_context *e, const char *host, const struct result_range *range,
                        int64_t due_ms, struct verdict *verdict)
{
    char first[VERDICT_WHEN_SIZE], last[VERDICT_WHEN_SIZE];
    const enum run_status outcome = result_range_outcome(range, due_ms);
    if (due_ms < range->first_ms) {
        verdict_judge(verdict, EXPLAIN_SKIPPED, reason_name(REASON_NOT_REPORTED));
        verdict_say(verdict, "The copy of the job on %s was not due then: an edit had not reached the host.", host);
    } else if (outcome == RUN_PENDING && range->outcome != RUN_PENDING) {
        verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
        verdict_say(verdict, "An edit had not reached the host %s, which followed the old schedule until %s.", host,
                    verdict_when(e, range->last_ms, last));
    } else if (outcome == RUN_PENDING) {
        verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
        verdict_say(verdict,
                    "Only counts are kept: of %lld due times on %s from %s to %s, %lld failed and %lld were skipped.",
                    (long long)range->count, host, verdict_when(e, range->first_ms, first),
                    verdict_when(e, range->last_ms, last), (long long)range->failed, (long long)range->skipped);
    } else {
        verdict_say(verdict, "The host %s has reported the status %s.", host, run_status_name(outcome));
        verdict_judge_reason(verdict, outcome == RUN_SKIPPED ? EXPLAIN_SKIPPED : EXPLAIN_RAN, range->reason);
    }
}

enum status explain_report(struct explain_context *e, uint32_t serial, int64_t due_ms, struct verdict *verdict)
{
    struct state_view *view = e->timetable.view;
    struct ledger ledger;
    struct host_row host;
    enum status status = state_get_ledger(view, e->timetable.job.serial, serial, &ledger, e->err);
    if (status == STATUS_OK)
        status = state_get_host(view, serial, &host, e->err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    const struct result_range *range = ledger_find(&ledger, due_ms);
    if (range != NULL)
        judge_range(e, host.name, range, due_ms, verdict);
    else
        say_away(e, &host, due_ms, verdict);
    return STATUS_OK;
}

static bool find_unreported(void *arg, const struct host_run *run)
{
    *(uint32_t *)arg = run->reason == REASON_NOT_REPORTED ? run->host : 0;
    return run->reason != REASON_NOT_REPORTED;
}

enum status explain_unreported(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    struct rollout_row rollout;
    uint32_t host = 0;
    enum status status = state_get_rollout(e->timetable.view, &run->execution, &rollout, e->err);
    if (status == STATUS_OK && rollout.has_copies)
        status = state_walk_host_runs(e->timetable.view, &run->execution, 0, find_unreported, &host, e->err);
    if (status != STATUS_OK || host == 0)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (run->status == RUN_SKIPPED)
        verdict->result = EXPLAIN_UNKNOWN; /* it may have run */
    struct verdict whole = *verdict;
    status = explain_report(e, host, run->scheduled_ms, verdict);
    if (rollout.is_all)
        verdict_judge(verdict, whole.result, whole.reason);
    return status;
}

/* --- a due time without a run --- */

struct tally {
    uint32_t counts[RUN_STATUS_COUNT]; /* PENDING: not known */
    uint32_t hosts, ran;
    uint32_t example; /* the host that says most */
    int rank;
};

static enum status count_host(struct explain_context *e, const struct copy_row *copy, int64_t due_ms, struct tally *t)
{
    struct ledger ledger;
    enum status status = state_get_ledger(e->timetable.view, e->timetable.job.serial, copy->host, &ledger, e->err);
    const enum run_status outcome = result_range_outcome(status ? NULL : ledger_find(&ledger, due_ms), due_ms);
    if (status != STATUS_OK || (outcome == RUN_PENDING && !copy_covers(copy, due_ms)))
        return status;
    const int rank = run_status_is_failure(outcome) ? 4 : outcome == RUN_PENDING ? 3 : outcome == RUN_SKIPPED ? 2 : 1;
    t->counts[outcome]++;
    t->hosts++;
    t->ran += outcome != RUN_PENDING && outcome != RUN_SKIPPED;
    if (rank > t->rank) {
        t->rank = rank;
        t->example = copy->host;
    }
    return STATUS_OK;
}

static enum status count_hosts(struct explain_context *e, int64_t due_ms, struct tally *t)
{
    struct state_view *view = e->timetable.view;
    struct host_row asked = {.serial = 0};
    struct copy_row copy;
    enum status status = e->host != NULL ? state_find_host(view, e->host, &asked, e->err) : STATUS_OK;
    for (copy.host = asked.serial != 0 ? asked.serial - 1 : 0; status == STATUS_OK;) {
        status = state_next_copy_of_job(view, &e->timetable.spec.id, copy.host, &copy, e->err);
        if (status != STATUS_OK || (asked.serial != 0 && copy.host != asked.serial))
            break;
        status = count_host(e, &copy, due_ms, t);
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status explain_reports(struct explain_context *e, int64_t due_ms, bool is_dropped, struct verdict *verdict)
{
    struct tally t = {.hosts = 0};
    enum status status = count_hosts(e, due_ms, &t);
    if (status != STATUS_OK || t.hosts == 0 || (is_dropped && t.ran == 0))
        return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    verdict_judge(verdict, EXPLAIN_UNKNOWN, reason_name(REASON_NOT_REPORTED));
    if (t.hosts > 1)
        verdict_say(verdict, "Of %u hosts, %u succeeded, %u failed, %u skipped it, and %u have no known result.",
                    t.hosts, t.counts[RUN_SUCCESS], t.ran - t.counts[RUN_SUCCESS] - t.counts[RUN_CANCELLED],
                    t.counts[RUN_SKIPPED], t.counts[RUN_PENDING]);
    if (t.hosts == 1 || t.rank > 1)
        status = explain_report(e, t.example, due_ms, verdict);
    if (t.ran > 0)
        verdict_judge(verdict, EXPLAIN_RAN, t.rank > 1 ? verdict->reason : NULL);
    return status;
}
