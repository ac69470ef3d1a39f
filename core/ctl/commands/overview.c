#include "ctl/commands/overview.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/node/disk_faults.h"
#include "ctl/commands/problem/causes.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/text.h"
#include "ctl/terminal/wrap.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"

enum { WAITING_MAX = 1000, LINE_MAX = 4096, LABEL_WIDTH = 10 };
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

cJSON *overview_details(const struct overview *overview, const char *kind)
{
    cJSON *all = cJSON_CreateArray();
    const cJSON *finding;
    cJSON_ArrayForEach(finding, json_get(overview->attention, "findings"))
        if (json_has_string(finding, "kind", kind))
            (void)cJSON_AddItemReferenceToArray(all, json_get(finding, "details"));
    return all;
}

/* A node of 0.9.0 gives no verdict, so only its problems, its leader and its disks are known. */
static bool add_verdict_of_old_node(struct overview *overview)
{
    const cJSON *total = json_get(overview->problems, "total");
    const bool is_known_well = cJSON_IsNumber(total) && total->valuedouble == 0 &&
                               json_get_string(overview->cluster, "leader_id") != NULL &&
                               !status_has_disk_fault(overview->cluster);

    cJSON *verdict = cJSON_AddObjectToObject(overview->attention, "verdict");
    bool is_whole = cJSON_AddStringToObject(verdict, "severity", is_known_well ? "warning" : "problem") != NULL;
    is_whole &= cJSON_AddStringToObject(
                    verdict, "headline",
                    is_known_well ? "The node is older than chronosctl" : "The cluster needs attention") != NULL;

    cJSON *findings = cJSON_Parse(
        "[{\"kind\":\"cluster\",\"severity\":\"warning\",\"text\":\"this node runs an older version, so its warnings "
        "and notes are unknown\",\"advice\":\"see chronosctl cluster status, or use the chronosctl of that node\"}]");
    return cJSON_AddItemToObject(overview->attention, "findings", findings) && is_whole;
}

/* Whether the node says that its problems, runs and hosts are those of an earlier time. */
static bool is_outdated(const struct overview *overview)
{
    return json_has_true(overview->attention, "outdated");
}

/* Sets `problems`. Returns false without memory. */
static bool take_problems(struct overview *overview)
{
    if (json_get(overview->attention, "verdict") == NULL) {
        overview->problems = cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "worst");
        return add_verdict_of_old_node(overview);
    }

    const cJSON *counts = json_get(overview->attention, "counts");
    const int64_t total = is_outdated(overview) ? 0 : json_get_int(counts, "problems", 0);
    overview->problems = cJSON_CreateObject();
    return cJSON_AddNumberToObject(overview->problems, "total", (double)total) != NULL &&
           cJSON_AddItemToObject(overview->problems, "problems", overview_details(overview, "problem"));
}

bool overview_has_problem(const struct overview *overview)
{
    return json_has_string(json_get(overview->attention, "verdict"), "severity", "problem");
}

int overview_read(struct invocation *invocation, int64_t limit, struct overview *ret, char *message)
{
    char path[64];
    *ret = (struct overview){.starts_per_second = -1};
    (void)snprintf(path, sizeof path, "/api/v1/attention?limit=%" PRId64, limit);
    int code = get(invocation, "/api/v1/cluster/status", &ret->cluster, message);
    if (code == EXIT_CODE_OK)
        code = get(invocation, path, &ret->attention, message);
    if (code == EXIT_CODE_OK && !take_problems(ret))
        code = complain_no_memory();
    if (code == EXIT_CODE_OK && !is_outdated(ret))
        code = read_late(invocation, ret, message);
    if (code == EXIT_CODE_OK && !is_outdated(ret))
        ret->starts_per_second = read_starts(invocation, message == NULL);
    if (code != EXIT_CODE_OK)
        overview_deinit(ret);
    return code;
}

void overview_deinit(struct overview *overview)
{
    cJSON_Delete(overview->cluster);
    cJSON_Delete(overview->problems);
    cJSON_Delete(overview->attention);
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

/* People get this line only while a node is missing. */
static void append_cluster(const struct invocation *invocation, const cJSON *cluster, struct buffer *out)
{
    const cJSON *nodes = json_get(cluster, "nodes"), *node;
    int reachable = 0;
    cJSON_ArrayForEach(node, nodes)
        reachable += json_has_true(node, "reachable");

    const char *leader = json_get_string(cluster, "leader_id");
    const bool is_whole = leader != NULL && reachable == cJSON_GetArraySize(nodes);
    if (invocation->for_people && is_whole)
        return;

    auto_buffer struct buffer text = {.limit = LINE_MAX};
    if (leader != NULL)
        buffer_appendf(&text, "%s leads", leader);
    else
        buffer_append_string(&text, "no leader");
    buffer_appendf(&text, "; %d of %d nodes reachable", reachable, cJSON_GetArraySize(nodes));
    append_line(invocation, out, "Cluster:", is_whole ? CELL_PLAIN : CELL_BAD, &text);
}

static void append_hosts(const struct invocation *invocation, const cJSON *counts, struct buffer *out)
{
    static const char *const states[] = {"up", "away", "lost", "draining", "paused"};
    if (json_get_int(counts, "all", 0) == 0)
        return;

    auto_buffer struct buffer text = {.limit = LINE_MAX};
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        if (i == 0 || json_get_int(counts, states[i], 0) > 0)
            buffer_appendf(&text, "%s%" PRId64 " %s", i > 0 ? ", " : "", json_get_int(counts, states[i], 0), states[i]);
    append_line(invocation, out, "Hosts:", CELL_PLAIN, &text);
}

static void append_copies(const struct invocation *invocation, const cJSON *counts, struct buffer *out)
{
    if (counts == NULL)
        return;

    auto_buffer struct buffer text = {.limit = LINE_MAX};
    copies_append_counts(counts, &text);
    append_line(invocation, out, "Copies:", CELL_PLAIN, &text);
}

void overview_describe_finding(const struct invocation *invocation, const cJSON *finding, struct buffer *text)
{
    /* The text of a run's finding can quote its output, whose times must stay. */
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const char *sentence = json_get_text(finding, "text");
    if (json_get(finding, "execution_id") == NULL)
        sentence = sentence_reword(invocation, sentence, sentence_zone_of(finding), &room);
    buffer_append_string(text, sentence);

    int64_t at_ms = 0;
    if (json_get_time(finding, "time", &at_ms)) {
        const char *label = json_get_text(finding, "time_label");
        buffer_appendf(text, " (%s%s", label, label[0] != '\0' ? " " : "");
        people_append_distance(text, at_ms, invocation->now_ms);
        buffer_append_char(text, ')');
    }

    if (json_get_string(finding, "remark") != NULL)
        buffer_appendf(text, "; %s", json_get_text(finding, "remark"));
    if (json_get_string(finding, "advice") != NULL)
        buffer_appendf(text, "; %s", json_get_text(finding, "advice"));
}

static void append_finding(const struct invocation *invocation, const cJSON *finding, struct buffer *out)
{
    const char *label = "Note:";
    enum cell_style style = CELL_PLAIN;
    if (json_has_string(finding, "severity", "problem")) {
        label = "Problem:";
        style = CELL_BAD;
    } else if (json_has_string(finding, "severity", "warning")) {
        label = "Warning:";
        style = CELL_BUSY;
    }

    auto_buffer struct buffer text = {.limit = LINE_MAX};
    overview_describe_finding(invocation, finding, &text);
    append_line(invocation, out, label, style, &text);
    if (json_get(finding, "more") == NULL)
        return;

    buffer_clear(&text);
    overview_describe_finding(invocation, json_get(finding, "more"), &text);
    append_line(invocation, out, label, style, &text);
}

/* Leaves out the kind `problem`, which gets several lines, as in the list of problems. */
static void append_findings(const struct invocation *invocation, const struct overview *overview, struct buffer *out)
{
    const cJSON *finding;
    cJSON_ArrayForEach(finding, json_get(overview->attention, "findings")) {
        if (json_has_string(finding, "kind", "problem"))
            continue;
        if (overview->on_run != NULL)
            overview->on_run(overview->on_run_arg, json_get_string(finding, "execution_id"), out);
        append_finding(invocation, finding, out);
    }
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
    const int64_t jobs = json_get_int(counts, "jobs", 0);
    const int64_t running = json_get_int(open_runs != NULL ? open_runs : counts, "running", 0);
    const int nodes = cJSON_GetArraySize(json_get(overview->cluster, "nodes"));
    const size_t begin = out->size;

    /* "No problems" is not green, because notes may follow. */
    const cJSON *verdict = json_get(overview->attention, "verdict");
    enum cell_style style = overview_has_problem(overview) ? CELL_BAD : CELL_PLAIN;
    if (json_has_string(verdict, "severity", "warning"))
        style = CELL_BUSY;

    auto_buffer struct buffer headline = {.limit = LINE_MAX};
    const char *words = json_get_text(verdict, "headline");
    text_append_safe(&headline, words, strlen(words), TEXT_ONE_LINE);
    style_append(out, style, invocation->colour, headline.size > 0 ? headline.data : "", headline.size);
    if (is_outdated(overview)) {
        buffer_append_char(out, '\n');
        return;
    }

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
    const cJSON *counts = json_get(overview->attention, "counts");
    append_headline(invocation, overview, out);
    append_cluster(invocation, overview->cluster, out);
    if (!is_outdated(overview)) {
        append_hosts(invocation, json_get(counts, "hosts"), out);
        append_copies(invocation, json_get(counts, "copies"), out);
        append_counts(invocation, overview, out);
    }
    append_findings(invocation, overview, out);
    problems_append_by_cause(invocation, overview->problems, out);
}
