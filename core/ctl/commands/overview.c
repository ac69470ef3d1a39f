#include "ctl/commands/overview.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/commands/node/disk_faults.h"
#include "ctl/commands/problem/causes.h"
#include "ctl/commands/resources.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"
#include "lib/base/system_clock.h"
#include "ctl/client/rest.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"

enum { WAITING_MAX = 1000, LINE_MAX = 4096, UNUSUAL_SHOWN = 5, LABEL_WIDTH = 10 };
#define MINUTE_MS INT64_C(60000)

/* --- reading --- */

static int get_quietly(struct invocation *invocation, const char *path, cJSON **ret, char *message)
{
    struct response response;
    struct error err;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path}, &response, &err) !=
        STATUS_OK) {
        (void)snprintf(message, OVERVIEW_MESSAGE_SIZE, "%s", err.message);
        return EXIT_CODE_UNREACHABLE;
    }
    *ret = cJSON_ParseWithLength(response.body.data, response.body.size);
    bool is_good = response.status == 200 && cJSON_IsObject(*ret);
    if (!is_good) {
        const char *detail = json_get_string(*ret, "detail");
        (void)snprintf(message, OVERVIEW_MESSAGE_SIZE, "%s answered %d%s%s", client_server(invocation->client),
                       response.status, detail != NULL ? ": " : "", detail != NULL ? detail : "");
        cJSON_Delete(*ret);
        *ret = NULL;
    }
    response_deinit(&response);
    return is_good ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

static int get(struct invocation *invocation, const char *path, cJSON **ret, char *message)
{
    *ret = NULL;
    return message != NULL ? get_quietly(invocation, path, ret, message)
                           : rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, ret, NULL);
}

/* These reasons are no delay: the job asks for them, or the run has had its turn. */
bool overview_is_late(const cJSON *run, int64_t now_ms)
{
    static const char *const planned[] = {"retry",        "paused",   "jitter",         "ping",
                                          "not_reported", "approval", "excluded_hours", NULL};
    const char *reason = json_get_string(run, "reason");
    int64_t scheduled_ms;
    for (size_t i = 0; reason != NULL && planned[i] != NULL; i++)
        if (strcmp(reason, planned[i]) == 0)
            return false;
    return json_get_time(run, "scheduled_time", &scheduled_ms) && now_ms - scheduled_ms > LATE_MS;
}

static void count_late(struct overview *overview, const char *job)
{
    static const char more[] = ", ...";
    char *names = overview->late_jobs;
    const size_t size = strlen(names);
    overview->late++;
    if (job == NULL || strstr(names, more) != NULL)
        return;
    for (const char *at = names; *at != '\0'; at += strcspn(at, ","), at += strspn(at, ", "))
        if (strcspn(at, ",") == strlen(job) && strncmp(at, job, strlen(job)) == 0)
            return;
    if (size + strlen(job) + 2 * sizeof more < sizeof overview->late_jobs)
        (void)snprintf(names + size, sizeof overview->late_jobs - size, "%s%s", size > 0 ? ", " : "", job);
    else
        (void)snprintf(names + size, sizeof overview->late_jobs - size, "%s", more);
}

static int read_late(struct invocation *invocation, struct overview *overview, char *message)
{
    const int64_t now_ms = clock_wall_ms();
    char path[96];
    const cJSON *run;
    cJSON *answer;
    (void)snprintf(path, sizeof path, "/api/v1/executions?status=pending&limit=%d", WAITING_MAX);
    int code = get(invocation, path, &answer, message);
    cJSON_ArrayForEach(run, json_get(answer, "executions"))
        if (overview_is_late(run, now_ms))
            count_late(overview, json_get_string(run, "job_name"));
    cJSON_Delete(answer);
    return code;
}

/* Returns the starts per second of the runs that were due in the last whole minute, or -1. A node refuses that minute
 * if its clock differs by days, which must not hide its problems. */
static double read_starts(struct invocation *invocation, bool warns)
{
    static const char *const started[] = {"success", "failed", "running"};
    const int64_t until_ms = clock_wall_ms() / MINUTE_MS * MINUTE_MS;
    char path[160], from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    int64_t count = 0;
    cJSON *answer;
    time_format(until_ms - MINUTE_MS, from);
    time_format(until_ms, until);
    (void)snprintf(path, sizeof path, "/api/v1/timeline?from=%s&until=%s&step_ms=60000", from, until);

    char failure[OVERVIEW_MESSAGE_SIZE];
    if (get(invocation, path, &answer, failure) != EXIT_CODE_OK) {
        if (warns)
            warn_user(NULL, "cannot count the starts until %s, the time of this machine: %s", until, failure);
        return -1;
    }

    const cJSON *bucket = cJSON_GetArrayItem(json_get(answer, "buckets"), 0);
    for (size_t i = 0; i < sizeof started / sizeof started[0]; i++)
        count += json_get_int(bucket, started[i], 0);
    cJSON_Delete(answer);
    return (double)count / 60;
}

static const cJSON *copy_counts_of(const cJSON *attention)
{
    return json_get(json_get(attention, "counts"), "copies");
}

/* The node reads the whole inventory for it, which is too much for each turn of `top`. */
static void read_lines(struct invocation *invocation, struct overview *overview)
{
    char ignored[OVERVIEW_MESSAGE_SIZE]; /* only administrators may read the inventory */
    if (copy_counts_of(overview->attention) != NULL && invocation->format == FORMAT_TABLE)
        (void)get_quietly(invocation, "/api/v1/cron/entries?reason=edited,comment&limit=100", &overview->lines,
                          ignored);
}

static int read_problems(struct invocation *invocation, int64_t limit, struct overview *overview, char *message)
{
    cJSON *worst = json_get(overview->attention, "worst");
    const int count = cJSON_GetArraySize(json_get(worst, "problems"));
    char path[64];
    (void)snprintf(path, sizeof path, "/api/v1/problems?limit=%" PRId64, limit);
    if (count < limit && count < json_get_int(worst, "total", 0))
        return get(invocation, path, &overview->problems, message);
    overview->problems = cJSON_DetachItemViaPointer(overview->attention, worst);
    return EXIT_CODE_OK;
}

int64_t overview_count_problems(const struct overview *overview)
{
    return json_get_int(overview->problems, "total", 0);
}

int overview_read(struct invocation *invocation, int64_t limit, struct overview *ret, char *message)
{
    char path[64];
    *ret = (struct overview){.starts_per_second = -1};
    (void)snprintf(path, sizeof path, "/api/v1/attention?limit=%" PRId64, limit);
    int code = get(invocation, "/api/v1/cluster/status", &ret->cluster, message);
    if (code == EXIT_CODE_OK)
        code = get(invocation, path, &ret->attention, message);
    if (code == EXIT_CODE_OK)
        code = read_problems(invocation, limit, ret, message);
    if (code == EXIT_CODE_OK)
        code = read_late(invocation, ret, message);
    if (code == EXIT_CODE_OK)
        ret->starts_per_second = read_starts(invocation, message == NULL);
    if (code == EXIT_CODE_OK && message == NULL)
        read_lines(invocation, ret);
    if (code != EXIT_CODE_OK)
        overview_deinit(ret);
    return code;
}

void overview_deinit(struct overview *overview)
{
    cJSON_Delete(overview->cluster);
    cJSON_Delete(overview->attention);
    cJSON_Delete(overview->problems);
    cJSON_Delete(overview->lines);
    *overview = (struct overview){.cluster = NULL};
}

/* --- writing --- */

static void append_line(const struct invocation *invocation, struct buffer *out, const char *name,
                        enum cell_style style, const struct buffer *text)
{
    struct buffer safe;
    buffer_init(&safe, LINE_MAX);
    text_append_safe(&safe, text->data, text->size, TEXT_ONE_LINE);
    if (invocation->for_people) {
        style_append(out, style, invocation->colour, name, strlen(name));
        buffer_appendf(out, "%*s", LABEL_WIDTH - (int)strlen(name), "");
        wrap_append(out, buffer_bytes(&safe), LABEL_WIDTH, LABEL_WIDTH, people_width());
    } else {
        buffer_appendf(out, "%-9s ", name);
        style_append(out, style, invocation->colour, safe.data != NULL ? safe.data : "", safe.size);
        buffer_append_char(out, '\n');
    }
    buffer_deinit(&safe);
}

/* The node's warning has only the id of a pause. False: the warning is about something else, or cannot be improved. */
static bool append_pause(struct invocation *invocation, const struct warning *warning, struct buffer *out)
{
    if (strcmp(warning->code, "pause_in_force") != 0 || warning->subject.name == NULL)
        return false;
    auto_json cJSON *pause = rest_peek(invocation, "pauses", warning->subject.name, NULL);
    auto_buffer struct buffer text = {.limit = LINE_MAX};
    pause_append_scope(&text, pause);
    if (pause == NULL || text.failed != STATUS_OK)
        return false;

    buffer_append_string(&text, strcmp(text.data, "all") == 0 ? " jobs, until " : ", until ");
    if (json_get_string(pause, "until") != NULL)
        append_exact_time(invocation, json_get_string(pause, "until"), &text);
    else
        buffer_appendf(&text, "you end the pause: chronosctl pause delete %s", warning->subject.name);
    append_line(invocation, out, "Paused:", CELL_BUSY, &text);
    return true;
}

static bool is_cluster_whole(const cJSON *cluster)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(cluster, "nodes"))
        if (!json_has_true(node, "reachable"))
            return false;
    return json_get_string(cluster, "leader_id") != NULL && !json_has_true(cluster, "removed");
}

static bool has_failing_disk(const cJSON *cluster)
{
    for (struct warning_reader reader = warnings_of(cluster); warnings_next(&reader);)
        if (strcmp(reader.warning.code, "node_disk_full") == 0)
            return true;
    return status_has_disk_fault(cluster);
}

static void append_cluster(struct invocation *invocation, const cJSON *cluster, struct buffer *out)
{
    const cJSON *nodes = json_get(cluster, "nodes"), *node;
    const char *leader = json_get_string(cluster, "leader_id");
    int reachable = 0;
    struct buffer text;
    buffer_init(&text, LINE_MAX);
    cJSON_ArrayForEach(node, nodes)
        reachable += json_has_true(node, "reachable");
    if (json_has_true(cluster, "removed"))
        buffer_append_string(&text, "this node was removed, so its data is outdated; ask a member");
    else if (leader != NULL)
        buffer_appendf(&text, "%s leads", leader);
    else
        buffer_append_string(&text, "no leader: no job is started, and nothing can be changed");
    buffer_appendf(&text, "; %d of %d nodes reachable", reachable, cJSON_GetArraySize(nodes));
    cJSON_ArrayForEach(node, nodes)
        if (!json_has_true(node, "reachable") && json_get_string(node, "node_id") != NULL)
            buffer_appendf(&text, ", not %s", json_get_string(node, "node_id"));
    if (!invocation->for_people || !is_cluster_whole(cluster))
        append_line(invocation, out,
                    "Cluster:", leader == NULL || reachable < cJSON_GetArraySize(nodes) ? CELL_BAD : CELL_PLAIN, &text);
    for (struct warning_reader reader = warnings_of(cluster); warnings_next(&reader);) {
        if (append_pause(invocation, &reader.warning, out))
            continue;
        buffer_clear(&text);
        auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
        buffer_append_string(&text, sentence_reword(invocation, reader.text, sentence_zone_of(NULL), &room));
        append_line(invocation, out, "Warning:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_hosts(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    static const char *const states[] = {"up", "away", "lost", "draining", "paused"};
    const cJSON *counts = json_get(json_get(attention, "counts"), "hosts");
    const cJSON *paused = json_get(attention, "paused_hosts");
    struct buffer text;
    if (json_get_int(counts, "all", 0) == 0)
        return;
    buffer_init(&text, LINE_MAX);
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        if (i == 0 || json_get_int(counts, states[i], 0) > 0)
            buffer_appendf(&text, "%s%" PRId64 " %s", i > 0 ? ", " : "", json_get_int(counts, states[i], 0), states[i]);
    append_line(invocation, out, "Hosts:", json_get_int(counts, "lost", 0) > 0 ? CELL_BAD : CELL_PLAIN, &text);
    if (cJSON_GetArraySize(paused) > 0) {
        buffer_clear(&text);
        name_ranges_fold(paused, &text);
        buffer_append_string(&text, json_get_int(counts, "paused", 0) > cJSON_GetArraySize(paused) ? " and more" : "");
        buffer_append_string(&text, "; on the host: sudo chronos agent resume");
        append_line(invocation, out, "Paused:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_copies(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *counts = copy_counts_of(attention), *stages = json_get(counts, "stages");
    struct buffer text;
    if (counts == NULL)
        return;
    buffer_init(&text, LINE_MAX);
    copies_append_counts(counts, &text);
    if (copies_need_attention(counts) || json_get_int(stages, "stood_down", 0) > 0)
        buffer_append_string(&text, "; see chronosctl host jobs");
    if (json_get_int(stages, "unknown", 0) > 0)
        buffer_append_string(&text, ". Their hosts continue to run unknown jobs");
    append_line(invocation, out, "Copies:", copies_need_attention(counts) ? CELL_BAD : CELL_PLAIN, &text);
    buffer_deinit(&text);
}

static void append_lines(const struct invocation *invocation, const cJSON *page, const char *reason, const char *what,
                         struct buffer *out)
{
    const cJSON *entry, *group;
    struct buffer text;
    int64_t count = 0;
    cJSON_ArrayForEach(entry, json_get(page, "entries"))
        cJSON_ArrayForEach(group, json_get(entry, "groups"))
            count += json_has_string(group, "reason", reason) ? json_get_int(group, "count", 0) : 0;
    if (count == 0)
        return;
    buffer_init(&text, LINE_MAX);
    buffer_appendf(&text, "%s%" PRId64 " marked %s %s; see chronosctl cron list --reason %s",
                   json_get_string(page, "next_cursor") != NULL ? "at least " : "", count,
                   count == 1 ? "line" : "lines", what, reason);
    append_line(invocation, out, "Cron:", CELL_BUSY, &text);
    buffer_deinit(&text);
}

static void append_paused_rollouts(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *rollout;
    struct buffer text;
    buffer_init(&text, LINE_MAX);
    cJSON_ArrayForEach(rollout, json_get(attention, "paused_rollouts")) {
        const char *job = json_get_string(rollout, "job_name"), *id = json_get_string(rollout, "execution");
        const int64_t pending = json_get_int(rollout, "pending", 0);
        buffer_clear(&text);
        buffer_appendf(&text, "rollout of %s, %" PRId64 " %s; chronosctl run resume %s", job != NULL ? job : "?",
                       pending, pending == 1 ? "host waits" : "hosts wait", id != NULL ? id : "RUN");
        append_line(invocation, out, "Paused:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_approvals(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *approval;
    struct buffer text;
    buffer_init(&text, LINE_MAX);
    cJSON_ArrayForEach(approval, json_get(attention, "approvals")) {
        const char *job = json_get_string(approval, "job_name"), *id = json_get_string(approval, "execution");
        char since[RELATIVE_TEXT_SIZE] = "?";
        int64_t since_ms;
        if (json_get_time(approval, "since", &since_ms))
            show_relative(since_ms, clock_wall_ms(), since);
        buffer_clear(&text);
        buffer_append_string(&text, job != NULL ? job : "?");
        if (json_get_string(approval, "values") != NULL)
            buffer_appendf(&text, " (%s)", json_get_text(approval, "values"));
        buffer_appendf(&text, " asked %s; chronosctl run approve %s", since, id != NULL ? id : "RUN");
        append_line(invocation, out, "Approval:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static const char *text_in(const cJSON *item, const char *name)
{
    return json_get_string(item, name) != NULL ? json_get_string(item, name) : "?";
}

/* ", due 3h ago", if the item has that time. */
static void append_when(struct buffer *text, const char *words, const cJSON *item, const char *name)
{
    char when[RELATIVE_TEXT_SIZE];
    int64_t at_ms;
    if (!json_get_time(item, name, &at_ms))
        return;
    show_relative(at_ms, clock_wall_ms(), when);
    buffer_appendf(text, ", %s %s", words, when);
}

/* Work that was done after its deadline is no problem any more, but people ask for it in the morning. */
static void append_late_work(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *deadline;
    struct buffer text;
    buffer_init(&text, LINE_MAX);
    cJSON_ArrayForEach(deadline, json_get(attention, "deadlines")) {
        if (json_get_string(deadline, "completed_at") == NULL)
            continue;
        buffer_clear(&text);
        buffer_appendf(&text, "%s missed it", text_in(deadline, "job_name"));
        append_when(&text, "due", deadline, "at");
        append_when(&text, "done", deadline, "completed_at");
        append_line(invocation, out, "Deadline:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static bool has_own_problem(const struct overview *overview, const cJSON *deadline)
{
    const cJSON *problem;
    cJSON_ArrayForEach(problem, json_get(overview->problems, "problems"))
        if (json_has_string(problem, "kind", "deadline") &&
            json_has_string(problem, "job_id", text_in(deadline, "job_id")))
            return true;
    return false;
}

/* If a failure puts a deadline at risk, the list of problems has only the failure. */
static void append_risks(const struct invocation *invocation, const struct overview *overview, struct buffer *out)
{
    const cJSON *deadline;
    struct buffer text = {.limit = LINE_MAX};
    cJSON_ArrayForEach(deadline, json_get(overview->attention, "deadlines")) {
        if (!json_has_string(deadline, "state", "at_risk") || has_own_problem(overview, deadline))
            continue;
        buffer_clear(&text);
        buffer_appendf(&text, "%s is at risk", text_in(deadline, "job_name"));
        append_when(&text, "due", deadline, "at");
        if (json_get_string(deadline, "cause") != NULL)
            buffer_appendf(&text, ": %s", text_in(deadline, "cause"));
        append_line(invocation, out, "Deadline:", CELL_BAD, &text);
    }
    buffer_deinit(&text);
}

/* Appends the following places with the same job and cause. Returns the warning after them, or NULL. */
static const cJSON *append_equal_warnings(const cJSON *first, struct buffer *text)
{
    const cJSON *other = first->next;
    for (; other != NULL; other = other->next) {
        const bool is_same_job = json_has_string(other, "job_id", json_get_text(first, "job_id"));
        if (!is_same_job || !json_has_string(other, "cause", json_get_text(first, "cause")))
            break;
        buffer_append_string(text, other == first->next ? " (also on " : ", ");
        buffer_append_string(text, json_get_text(other, json_get(other, "host") != NULL ? "host" : "node_id"));
    }

    if (other != first->next)
        buffer_append_char(text, ')');
    return other;
}

static void append_early_warnings(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    enum { SHOWN_MAX = 20 };
    const cJSON *warning = cJSON_GetArrayItem(json_get(attention, "early_warnings"), 0);
    struct buffer text = {.limit = LINE_MAX};
    for (int shown = 0; warning != NULL && shown <= SHOWN_MAX; shown++) {
        buffer_clear(&text);
        if (shown < SHOWN_MAX) {
            buffer_append_string(&text, text_in(warning, "summary"));
            const cJSON *alert = json_get(warning, "alert");
            warning = append_equal_warnings(warning, &text);
            if (alert != NULL)
                buffer_appendf(&text, "; alert: %s", text_in(alert, "summary"));
        } else {
            buffer_append_string(&text, "and more; see chronosctl status -o json");
        }
        append_line(invocation, out, "Warning:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

void overview_describe_warning(const cJSON *warning, struct buffer *text)
{
    const char *job = text_in(warning, "job_name");
    buffer_append_string(text, job);
    if (json_get_string(warning, "about") != NULL)
        buffer_appendf(text, " (%s)", text_in(warning, "about"));
    if (json_get_string(warning, "host") != NULL)
        buffer_appendf(text, " on %s", text_in(warning, "host"));
    if (json_get_int(warning, "others", 0) > 0)
        buffer_appendf(text, " and %" PRId64 " more", json_get_int(warning, "others", 0));
    append_when(text, "succeeded", warning, "completed_at");

    buffer_appendf(text, ": %s. See chronosctl run get %s", text_in(warning, "warning"),
                   text_in(warning, "execution_id"));
    buffer_appendf(text, "; if it is harmless: chronosctl job update %s --add-accepted-warning %s", job,
                   text_in(warning, "warning_id"));
    if (strcmp(text_in(warning, "warning_kind"), "error_word") == 0)
        buffer_appendf(text, "; if its text varies: chronosctl job update %s --add-accepted-warning error_word", job);
}

static void append_run_warnings(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    enum { SHOWN_MAX = 20 };
    const cJSON *warning = cJSON_GetArrayItem(json_get(attention, "run_warnings"), 0);
    auto_buffer struct buffer text = {.limit = LINE_MAX};
    for (int shown = 0; warning != NULL && shown <= SHOWN_MAX; shown++, warning = warning->next) {
        buffer_clear(&text);
        if (shown < SHOWN_MAX)
            overview_describe_warning(warning, &text);
        else
            buffer_append_string(&text, "and more; see chronosctl job list");
        append_line(invocation, out, "Warning:", CELL_BUSY, &text);
    }
}

static void append_left_out(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *job;
    struct buffer text = {.limit = LINE_MAX};
    cJSON_ArrayForEach(job, json_get(attention, "left_out")) {
        buffer_clear(&text);
        buffer_appendf(&text, "the last run of %s %s", text_in(job, "job_name"), text_in(job, "placement_note"));
        append_line(invocation, out, "Note:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_notices(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    enum { SHOWN_MAX = 20 };
    const cJSON *notice = cJSON_GetArrayItem(json_get(attention, "notices"), 0);
    struct buffer text = {.limit = LINE_MAX};
    for (int shown = 0; notice != NULL && shown <= SHOWN_MAX; shown++, notice = notice->next) {
        buffer_clear(&text);
        if (shown < SHOWN_MAX) {
            buffer_appendf(&text, "%s %s", text_in(notice, "job_name"), text_in(notice, "text"));
            append_when(&text, "noticed", notice, "time");
        } else {
            buffer_append_string(&text, "and more; see chronosctl status -o json");
        }
        append_line(invocation, out, "Note:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_overlaps(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    enum { SHOWN_MAX = 5 };
    const cJSON *overlap = cJSON_GetArrayItem(json_get(attention, "overlaps"), 0);
    struct buffer text = {.limit = LINE_MAX};
    for (int shown = 0; overlap != NULL && shown <= SHOWN_MAX; shown++, overlap = overlap->next) {
        buffer_clear(&text);
        if (shown < SHOWN_MAX) {
            buffer_appendf(&text, "%s skipped a due time because an earlier run was still going",
                           text_in(overlap, "job_name"));
            append_when(&text, "most recently", overlap, "time");
        } else {
            buffer_append_string(&text, "more jobs did that; see chronosctl run list --status skipped");
        }
        append_line(invocation, out, "Note:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

static void append_unusual(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    const cJSON *run;
    struct buffer text;
    int shown = 0;
    buffer_init(&text, LINE_MAX);
    cJSON_ArrayForEach(run, json_get(attention, "unusual")) {
        buffer_clear(&text);
        if (shown++ < UNUSUAL_SHOWN) {
            buffer_append_string(&text, text_in(run, "job_name"));
            append_when(&text, "ended", run, "completed_at");
            buffer_appendf(&text, ": %s", text_in(run, "unusual"));
        } else {
            buffer_append_string(&text, "and more; see chronosctl run list --unusual");
        }
        if (shown <= UNUSUAL_SHOWN + 1)
            append_line(invocation, out, "Unusual:", CELL_BUSY, &text);
    }
    buffer_deinit(&text);
}

/* A check finds such a fault before any message fails, so no problem names it. */
static bool cannot_start_notifier(const cJSON *notifier)
{
    const cJSON *health = json_get(notifier, "health");
    return json_has_string(health, "state", "failing") && json_get_string(health, "execution") == NULL;
}

static int count_notifiers_that_cannot_start(const cJSON *attention)
{
    int count = 0;
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, json_get(attention, "notifiers"))
        count += cannot_start_notifier(notifier);
    return count;
}

static void append_alerts(const struct invocation *invocation, const cJSON *attention, struct buffer *out)
{
    auto_buffer struct buffer text = {.limit = LINE_MAX};
    const cJSON *notifier;
    cJSON_ArrayForEach(notifier, json_get(attention, "notifiers")) {
        if (!cannot_start_notifier(notifier))
            continue;
        buffer_appendf(&text, "the notifier %s cannot send: %s", text_in(notifier, "name"),
                       text_in(json_get(notifier, "health"), "reason"));
        append_line(invocation, out, "Warning:", CELL_BAD, &text);
        buffer_clear(&text);
    }

    const int64_t jobs = json_get_int(json_get(attention, "counts"), "alerts_nobody", 0);
    if (jobs == 0)
        return;
    buffer_appendf(&text, "%" PRId64 " %s nobody; see chronosctl job list --alerts-nobody", jobs,
                   jobs == 1 ? "job alerts" : "jobs alert");
    append_line(invocation, out, "Alerts:", CELL_PLAIN, &text);
}

/* People get this line only while runs wait. */
static void append_counts(const struct invocation *invocation, const struct overview *overview, struct buffer *out)
{
    const cJSON *counts = json_get(overview->attention, "counts");
    struct buffer text;
    buffer_init(&text, LINE_MAX);
    if (overview->starts_per_second >= 0 && !invocation->for_people)
        buffer_appendf(&text, "%.1f starts/s, ", overview->starts_per_second);
    if (cJSON_HasObjectItem(counts, "open_runs"))
        append_open_runs(json_get(counts, "open_runs"), &text);
    else
        buffer_appendf(&text, "%" PRId64 " running", json_get_int(counts, "running", 0));
    if (!invocation->for_people || overview->late > 0)
        buffer_appendf(&text, "; %" PRId64 " late", overview->late);
    if (overview->late_jobs[0] != '\0')
        buffer_appendf(&text, ": %s", overview->late_jobs);
    const bool has_waiting_runs = cJSON_HasObjectItem(counts, "open_runs") || overview->late > 0;
    if (!invocation->for_people || has_waiting_runs)
        append_line(invocation, out, "Runs:", overview->late > 0 ? CELL_BAD : CELL_PLAIN, &text);
    buffer_deinit(&text);
}

/* "1 problem needs attention (3 jobs, none running, 1 node)" */
static void append_headline(const struct invocation *invocation, const struct overview *overview, struct buffer *out)
{
    static const char *const idle_states[] = {"disabled", "paused"};
    const cJSON *counts = json_get(overview->attention, "counts"), *open_runs = json_get(counts, "open_runs");
    const int64_t problems = overview_count_problems(overview), jobs = json_get_int(counts, "jobs", 0);
    const int64_t running = json_get_int(open_runs != NULL ? open_runs : counts, "running", 0);
    const int64_t cannot_start = json_get_int(json_get(counts, "shown"), "cannot_start", 0);
    const int nodes = cJSON_GetArraySize(json_get(overview->cluster, "nodes"));
    const size_t begin = out->size;

    auto_buffer struct buffer verdict = {.limit = LINE_MAX};
    if (problems > 0)
        buffer_appendf(&verdict, "%" PRId64 " %s attention", problems,
                       problems == 1 ? "problem needs" : "problems need");
    else if (!is_cluster_whole(overview->cluster) || has_failing_disk(overview->cluster))
        buffer_append_string(&verdict, "The cluster needs attention");
    if (cannot_start > 0)
        buffer_appendf(&verdict, "%s%" PRId64 " job%s cannot start", verdict.size > 0 ? "; " : "", cannot_start,
                       cannot_start == 1 ? "" : "s");
    const int64_t ended = json_get_int(json_get(counts, "shown"), "ended", 0);
    if (ended > 0)
        buffer_appendf(&verdict, "%s%" PRId64 " %s ended", verdict.size > 0 ? "; " : "", ended,
                       ended == 1 ? "job has" : "jobs have");
    const int notifiers = count_notifiers_that_cannot_start(overview->attention);
    if (notifiers > 0)
        buffer_appendf(&verdict, "%s%d notifier%s cannot send", verdict.size > 0 ? "; " : "", notifiers,
                       notifiers == 1 ? "" : "s");
    if (verdict.size > 0)
        style_append(out, CELL_BAD, invocation->colour, verdict.data, verdict.size);
    else
        buffer_append_string(out, "No problems"); /* not green, because warnings may follow */

    const int warned = cJSON_GetArraySize(json_get(overview->attention, "run_warnings"));
    if (warned > 0)
        buffer_appendf(out, "; %d %s", warned, warned == 1 ? "job has a warning" : "jobs have warnings");

    buffer_appendf(out, " (%" PRId64 " job%s, ", jobs, jobs == 1 ? "" : "s");
    for (size_t i = 0; i < sizeof idle_states / sizeof *idle_states; i++) {
        const int64_t count = json_get_int(json_get(counts, "health"), idle_states[i], 0);
        if (count > 0)
            buffer_appendf(out, "%" PRId64 " %s, ", count, idle_states[i]);
    }
    if (running > 0)
        buffer_append_int(out, running);
    else
        buffer_append_string(out, "none");
    buffer_appendf(out, " running, %d node%s)\n", nodes, nodes == 1 ? "" : "s");
    say_wrap(invocation, out, begin);
}

void overview_append(struct invocation *invocation, const struct overview *overview, struct buffer *out)
{
    append_headline(invocation, overview, out);
    append_cluster(invocation, overview->cluster, out);
    append_hosts(invocation, overview->attention, out);
    append_copies(invocation, overview->attention, out);
    append_lines(invocation, overview->lines, "edited", "edited by hand, which the jobs ignore", out);
    append_lines(invocation, overview->lines, "comment", "that neither cron nor a job runs", out);
    append_paused_rollouts(invocation, overview->attention, out);
    append_approvals(invocation, overview->attention, out);
    append_risks(invocation, overview, out);
    append_late_work(invocation, overview->attention, out);
    append_early_warnings(invocation, overview->attention, out);
    append_run_warnings(invocation, overview->attention, out);
    append_left_out(invocation, overview->attention, out);
    append_notices(invocation, overview->attention, out);
    append_overlaps(invocation, overview->attention, out);
    append_unusual(invocation, overview->attention, out);
    append_alerts(invocation, overview->attention, out);
    append_counts(invocation, overview, out);
    problems_append_by_cause(invocation, overview->problems, out);
}
