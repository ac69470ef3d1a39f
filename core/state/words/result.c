/* Puts the status, reason and error of a run into words.
 *
 * The status decides the label, and a reason adds a detail, because most reasons occur with several statuses: a
 * replaced run can be cancelled, but it can also have failed. The label differs only where the status would mislead:
 * for an open run that makes no progress, and for a run that a host may have performed. */
#include "state/words/result.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { HOLDERS_SHOWN = 3, SIGNAL_EXIT_BASE = 128, SIGNAL_COUNT = 32, DETAIL_BYTES_MAX = 1 << 16 };

const char *const result_fields[] = {"status",    "outcome",     "reason",    "cause",       "error",        "hosts",
                                     "exit_code", "status_code", "waits_for", "waiting_for", "awaited_node", NULL};

static const struct status_words {
    const char *status, *label, *verb;
    bool is_failure;
} statuses[] = {
    {"pending", "waits", "", false},
    {"running", "running", "is", false},
    {"success", "succeeded", "", false},
    {"failed", "failed", "", true},
    {"timeout", "timed out", "", true},
    {"lost", "lost", "was", true},
    {"cancelled", "cancelled", "was", false},
    {"skipped", "skipped", "was", false},
    {"unknown", "unknown", "is", false},         /* only host runs */
    {"waiting", "waits", "", false},             /* only steps */
    {"not_planned", "not planned", "is", false}, /* only steps */
};

static const struct reason_words {
    const char *clause;  /* follows any label */
    const char *awaited; /* follows "waits"; NULL: the clause does */
    const char *skipped; /* follows "skipped"; NULL: the clause does */
} reasons[REASON_COUNT] = {
    [REASON_OVERLAP] = {.clause = "the previous run was still running"},
    [REASON_MAX_CONCURRENT] = {.clause = "too many runs at once"},
    [REASON_SUPERSEDED] = {.clause = "superseded by a newer run", .awaited = "for a newer run"},
    [REASON_REPLACED] = {.clause = "replaced by a newer run"},
    [REASON_WAITING] = {.clause = "earlier runs of the job come first", .awaited = "for an earlier run"},
    [REASON_CAPACITY] = {.clause = "no node has a free slot",
                         .skipped = "the previous run still waited for a free node"},
    [REASON_NO_NODE] = {.clause = "no node matches its placement",
                        .skipped = "the previous run still waited for a node"},
    [REASON_NODE_ABSENT] = {.clause = "its node is stopped or does not respond", .awaited = "for its node"},
    [REASON_RETRY] = {.clause = "an attempt has failed", .awaited = "for the next attempt"},
    [REASON_NODE_LOSS] = {.clause = "its node went away"},
    [REASON_NODE_RESTART] = {.clause = "its node restarted"},
    [REASON_USER] = {.clause = "a person cancelled it"},
    [REASON_JOB_DELETED] = {.clause = "the job was deleted"},
    [REASON_SHUTDOWN] = {.clause = "its node was stopped"},
    [REASON_TIMEOUT] = {.clause = "it took longer than its timeout"},
    [REASON_MISSED] = {.clause = "its due time was missed"},
    [REASON_CATCHUP_WINDOW] = {.clause = "it could not start within catchup_window"},
    [REASON_CATCHUP_LIMIT] = {.clause = "more times were missed than catchup_limit allows"},
    [REASON_IGNORED] = {.clause = "the job ignores missed runs"},
    [REASON_QUEUE_FULL] = {.clause = "too many runs waited"},
    [REASON_EXECUTOR_FAILED] = {.clause = "the plugin that ran it stopped"},
    [REASON_RESTORED] = {.clause = "the cluster was restored from a backup"},
    [REASON_PAUSED] = {.clause = "the job was paused", .awaited = "for the end of a pause"},
    [REASON_CALENDAR] = {.clause = "a calendar excludes its due time"},
    [REASON_MAX_RUNS] = {.clause = "the job has reached max_runs"},
    [REASON_LOCK] = {.clause = "other runs hold its lock", .awaited = "for a lock"},
    [REASON_JITTER] = {.clause = "jitter delays its start", .awaited = "for its jitter"},
    [REASON_FAILURES] = {.clause = "the job was disabled after its failures"},
    [REASON_NO_PING] = {.clause = "no ping came in time"},
    [REASON_PING] = {.clause = "no ping has come yet", .awaited = "for a ping"},
    [REASON_QUARANTINED] = {.clause = "the job crashed its executor"},
    [REASON_PARENT] = {.clause = "because of a parent job", .awaited = "for parent jobs"},
    [REASON_DISABLED] = {.clause = "the job was disabled"},
    [REASON_CONNECTION] = {.clause = "no connection is free, or the circuit breaker is open",
                           .awaited = "for a free connection or the circuit breaker's probe"},
    [REASON_TEAM_LIMIT] = {.clause = "its team has too many runs at once",
                           .skipped = "the previous run still waited for other runs of its team"},
    [REASON_TEAM_NODES] = {.clause = "no node of its team matches",
                           .skipped = "the previous run still waited for a node of its team"},
    [REASON_NO_HOST] = {.clause = "no host matches its placement"},
    [REASON_HOST_ABSENT] = {.clause = "the host is not connected"},
    [REASON_HOST_DRAINING] = {.clause = "the host is draining"},
    [REASON_HOST_PAUSED] = {.clause = "the agent is paused"},
    [REASON_HOST_LOST] = {.clause = "the host did not report its end"},
    [REASON_HOST_REMOVED] = {.clause = "the host was removed"},
    [REASON_SPREAD] = {.clause = "the host starts at its own offset"},
    [REASON_ROLLOUT] = {.clause = "the rollout has not reached this host"},
    [REASON_ROLLOUT_STOPPED] = {.clause = "other hosts failed, so the rollout stopped"},
    [REASON_NOT_REPORTED] = {.clause = "a host that is away may have run it"},
    [REASON_HANDOVER] = {.clause = "its old hosts have not handed the job over"},
    [REASON_STOOD_DOWN] = {.clause = "its line is back with cron"},
    [REASON_HOST_RESTART] = {.clause = "the host restarted"},
    [REASON_APPROVAL] = {.clause = "it needs approval", .awaited = "for approval"},
    [REASON_REFUSED] = {.clause = "the approval was refused"},
    [REASON_APPROVAL_TIMEOUT] = {.clause = "nobody approved it in time"},
    [REASON_DECLINED] = {.clause = "its guard declined"},
    [REASON_SKIPS_REST] = {.clause = "it skips the steps below"},
    [REASON_ROUND_CANCELLED] = {.clause = "its round was cancelled"},
    [REASON_MARKED_DONE] = {.clause = "marked as done"},
    [REASON_DETACHED] = {.clause = "no node has attached to it", .awaited = "for a node to attach"},
    [REASON_NOT_ATTACHED] = {.clause = "no node could attach to it"},
    [REASON_VALUES_DIFFER] = {.clause = "its parents have different values"},
    [REASON_MERGED] = {.clause = "it has moved onto another due time"},
    [REASON_NO_BUSINESS_DAY] = {.clause = "the month has too few business days"},
    [REASON_REBOOTING] = {.clause = "the host is not back from its reboot yet"},
    [REASON_BOOTING] = {.clause = "its machine is still booting", .awaited = "for its machine to finish booting"},
    [REASON_EXCLUDED_HOURS] = {.clause = "a calendar excludes this hour",
                               .awaited = "for the end of the excluded hours"},
    [REASON_LATE_ORDER] = {.clause = "earlier late commands come first", .awaited = "for earlier late commands"},
    [REASON_NO_LINE] = {.clause = "no host has the line"},
    [REASON_CLOCK_AHEAD] = {.clause = "a clock was ahead"},
    [REASON_WITH_CRON] = {.clause = "cron was responsible for this time"},
    [REASON_HOST_SILENT] = {.clause = "the host has reported no result"},
    [REASON_LINE_IGNORED] = {.clause = "cron ignores the line"},
};

struct description {
    const cJSON *run;
    struct status_words status;
    enum reason reason;
    struct buffer *detail;
    bool continues_label; /* the detail follows without a colon, as in "waits for a lock" */
};

static struct status_words find_status(const cJSON *run)
{
    const char *name = json_get_string(run, "status");
    if (name == NULL)
        name = json_get_string(run, "outcome");
    if (name == NULL)
        name = "running"; /* An open attempt has no outcome. */

    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
        if (strcmp(statuses[i].status, name) == 0)
            return statuses[i];
    return (struct status_words){name, name, "is", false};
}

static bool has_status(const struct description *d, const char *name)
{
    return strcmp(d->status.status, name) == 0;
}

static void continue_label(struct description *d, const char *text)
{
    d->continues_label = true;
    buffer_append_string(d->detail, text);
}

static void relabel(struct description *d, const char *label, const char *verb)
{
    d->status.label = label;
    d->status.verb = verb;
}

static void add_clause(struct description *d, const char *clause)
{
    if (clause[0] != '\0' && d->detail->size > 0)
        buffer_append_string(d->detail, "; ");
    buffer_append_string(d->detail, clause);
}

static void add_reason(struct description *d)
{
    const struct reason_words *words = &reasons[d->reason];
    if (words->skipped != NULL && has_status(d, "skipped"))
        add_clause(d, words->skipped);
    else if (words->clause != NULL)
        add_clause(d, words->clause);
    else
        add_clause(d, json_get_text(d->run, "reason"));
}

/* --- runs on many hosts --- */

/* "5,000". A cluster has fewer than a million hosts. */
static void append_count(int64_t count, struct buffer *out)
{
    if (count >= 1000)
        buffer_appendf(out, "%" PRId64 ",%03" PRId64, count / 1000, count % 1000);
    else
        buffer_append_int(out, count);
}

/* "3 of 5 hosts", or "5 hosts" for all of them. */
static void append_hosts(int64_t some, int64_t total, struct buffer *out)
{
    if (some < total) {
        append_count(some, out);
        buffer_append_string(out, " of ");
    }
    append_count(total, out);
    buffer_append_string(out, total == 1 ? " host" : " hosts");
}

/* False: the run has no counts, or they do not explain its status. */
static bool describe_hosts(struct description *d)
{
    const cJSON *counts = json_get(d->run, "hosts");
    const int64_t total = json_get_int(counts, "total", 0);
    if (total == 0)
        return false;

    const bool has_own_wait = reasons[d->reason].awaited != NULL || d->reason == REASON_NOT_REPORTED;
    const bool is_waiting_for_hosts = has_status(d, "pending") && !has_own_wait;
    if (is_waiting_for_hosts || has_status(d, "running")) {
        const int64_t open = json_get_int(counts, "pending", 0) + json_get_int(counts, "running", 0);
        append_hosts(total - open, total, d->detail);
        buffer_append_string(d->detail, " done");
        relabel(d, json_has_true(counts, "paused") ? "paused" : "running", "is");
        return true;
    }

    int64_t alike = 0;
    if (has_status(d, "success"))
        alike = json_get_int(counts, "success", 0);
    else if (has_status(d, "failed"))
        alike = json_get_int(counts, "failed", 0) + json_get_int(counts, "unknown", 0);
    if (alike == 0)
        return false;

    continue_label(d, "on ");
    append_hosts(alike, total, d->detail);
    if (d->reason == REASON_DECLINED || d->reason == REASON_SKIPS_REST || d->reason == REASON_NOT_REPORTED)
        add_reason(d);
    return true;
}

/* --- open runs --- */

static bool is_first_of_its_job(const cJSON *holders, const cJSON *holder)
{
    const char *job = json_get_text(holder, "job");
    for (const cJSON *other = holders->child; other != holder; other = other->next)
        if (json_has_string(other, "job", job))
            return false;
    return job[0] != '\0';
}

static void describe_lock(struct description *d, const cJSON *wait)
{
    continue_label(d, "for the lock ");
    buffer_append_string(d->detail, json_get_text(wait, "lock"));

    const cJSON *holders = json_get(wait, "holders");
    const cJSON *holder;
    int jobs = 0;
    cJSON_ArrayForEach(holder, holders) {
        if (!is_first_of_its_job(holders, holder))
            continue;
        if (jobs == HOLDERS_SHOWN) {
            buffer_append_string(d->detail, " and others");
            return;
        }
        buffer_append_string(d->detail, jobs == 0 ? ", held by " : ", ");
        buffer_append_string(d->detail, json_get_text(holder, "job"));
        jobs++;
    }
}

static void describe_pending(struct description *d)
{
    if (json_get_string(d->run, "awaited_node") != NULL) {
        continue_label(d, json_get_text(d->run, "waiting_for"));
        return;
    }

    const cJSON *wait = json_get_given(d->run, "waits_for");
    if (wait != NULL)
        describe_lock(d, wait);
    else if (reasons[d->reason].awaited != NULL)
        continue_label(d, reasons[d->reason].awaited);
    else
        add_reason(d);

    add_clause(d, json_get_text(d->run, "waiting_for"));
    if (d->detail->size == 0)
        continue_label(d, "for its start");
}

static void describe_running(struct description *d)
{
    if (d->reason != REASON_DETACHED && json_get_string(d->run, "waiting_for") == NULL) {
        add_reason(d);
        return;
    }

    relabel(d, "waits", "");
    describe_pending(d);
}

/* --- ended runs --- */

/* Appends the most specific fact that the executor has reported about a failed attempt, if there is one. */
static void append_fault(const cJSON *run, struct buffer *out)
{
    const char *cause = json_get_text(run, "cause");
    const char *error = json_get_text(run, "error");
    const int64_t status_code = json_get_int(run, "status_code", 0);
    const int64_t exit_code = json_get_int(run, "exit_code", 0);

    if (strcmp(cause, "expectation") == 0 && error[0] != '\0') {
        buffer_append_string(out, error);
    } else if (cause[0] != '\0') {
        for (const char *at = cause; *at != '\0'; at++)
            buffer_append(out, *at == '_' ? " " : at, 1);
    } else if (status_code > 0) {
        buffer_appendf(out, "the server answered %" PRId64, status_code);
    } else if (exit_code > 0) {
        buffer_appendf(out, "exit code %" PRId64, exit_code);
        if (exit_code > SIGNAL_EXIT_BASE && exit_code < SIGNAL_EXIT_BASE + SIGNAL_COUNT)
            buffer_appendf(out, ", killed (signal %" PRId64 ")", exit_code - SIGNAL_EXIT_BASE);
    }
}

static void describe_failure(struct description *d)
{
    const bool has_other_reason = d->reason != REASON_NONE && d->reason != REASON_TIMEOUT;
    if (has_status(d, "timeout") && !has_other_reason) {
        /* If the command has succeeded, the error says what else took too long, such as a reboot. */
        if (json_get_int(d->run, "exit_code", -1) == 0)
            add_clause(d, json_get_text(d->run, "error"));
        return;
    }

    /* After a timeout or a loss, the exit code only shows that Chronos has ended the process. */
    if (has_status(d, "failed") || json_get_string(d->run, "cause") != NULL)
        append_fault(d->run, d->detail);

    /* These reasons say why no further attempt came, and not why the last attempt failed. */
    const bool only_ends_retries = d->reason == REASON_REPLACED || d->reason == REASON_CATCHUP_WINDOW;
    const bool lacks_explanation = d->reason == REASON_NONE || only_ends_retries;
    if (d->detail->size == 0 && lacks_explanation)
        add_clause(d, json_get_text(d->run, "error"));
    add_reason(d);
}

static void describe_detail(struct description *d)
{
    if (d->reason == REASON_DECLINED && has_status(d, "success"))
        relabel(d, "declined", "was");
    if (describe_hosts(d))
        return;

    const bool lacks_report = d->reason == REASON_NOT_REPORTED || d->reason == REASON_HOST_SILENT;
    if (lacks_report && has_status(d, "skipped"))
        relabel(d, "not reported", "is");
    else if (d->reason == REASON_NOT_REPORTED && has_status(d, "pending"))
        relabel(d, "not reported yet", "is");

    const char *error = json_get_string(d->run, "error");
    if (has_status(d, "pending"))
        describe_pending(d);
    else if (has_status(d, "running"))
        describe_running(d);
    else if (d->status.is_failure)
        describe_failure(d);
    else if (has_status(d, "waiting"))
        continue_label(d, "for the steps before it");
    else if (has_status(d, "not_planned"))
        continue_label(d, "in this round");
    else if (has_status(d, "unknown") && d->reason != REASON_RESTORED)
        add_clause(d, "the host was lost during the run");
    else if (has_status(d, "cancelled") && d->reason == REASON_USER)
        continue_label(d, "by a person");
    else if ((d->reason == REASON_PARENT || d->reason == REASON_OVERLAP) && error != NULL)
        add_clause(d, error); /* The error names the parent, or what the run in front was waiting for. */
    else
        add_reason(d);
}

void result_describe(const cJSON *run, struct result_words *ret)
{
    auto_buffer struct buffer detail = {.limit = DETAIL_BYTES_MAX};
    struct description d = {.run = run,
                            .status = find_status(run),
                            .reason = reason_parse(json_get_string(run, "reason")),
                            .detail = &detail};
    describe_detail(&d);

    ret->label = d.status.label;
    ret->verb = d.status.verb;
    (void)snprintf(ret->detail, sizeof ret->detail, "%s", detail.size > 0 ? detail.data : "");

    const char *separator = d.continues_label ? " " : ": ";
    if (detail.size == 0)
        separator = "";
    (void)snprintf(ret->text, sizeof ret->text, "%.32s%s%s", ret->label, separator, ret->detail);
}
