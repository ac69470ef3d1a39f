/* The audit log over a real state: what each change leaves in it, without secrets, and how it is read. */
#include <stdio.h>
#include <string.h>

#include "state/audit/rows.h"
#include "../world.h"
#include "node/api/request/operation.h"
#include "node/api/request/refusals.h"
#include "node/api/request/route.h"
#include "node/api/routes.h"
#include "state/nodes/requester.h"

/* The log is read on the thread pool. */
static void read_log(const char *path)
{
    send_request(METHOD_GET, path, NULL, NULL);
    play();
    while (world.answer.count == 0)
        (void)uv_run(&world.loop, UV_RUN_ONCE);
}

/* The newest row has these words. */
static void expect_row(const char *words)
{
    read_log("/api/v1/audit?limit=1");
    expect(200, words);
}

static uint32_t count_entries(const char *path)
{
    uint32_t count = 0;
    read_log(path);
    expect(200, "{\"entries\":[");
    for (const char *at = world.answer.body; (at = strstr(at, "\"request_id\":")) != NULL; at++)
        count++;
    return count;
}

#define CONFIG "\"executor\":\"shell\",\"config\":{\"command\":\"true\",\"env\":{\"API_TOKEN\":\"s3cret\"}}"

static void changes_of_jobs(void **state)
{
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"a\",\"schedule\":\"@manually\"," CONFIG "}");
    expect(201, NULL);
    expect_row("\"principal\":null,\"address\":\"unix\",\"request_id\":\"req\",\"node_id\":\"node-1\",\"action\":"
               "\"job.create\",\"target\":{\"type\":\"job\",\"id\":\"job_");
    expect_row("\"before\":null,\"after\":{\"name\":\"a\"");
    expect_row("\"env\":{\"API_TOKEN\":\"********\"}");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"config\":{\"env\":{\"API_TOKEN\":\"other\"}},\"timeout\":\"5s\"}");
    expect(200, NULL);
    expect_row("\"action\":\"job.update\"");
    expect_row("\"config\":{\"env\":{\"API_TOKEN\":\"********\"}}"); /* what stays the same is left out */
    expect_row("\"timeout\":\"5s\"");
    assert_null(strstr(world.answer.body, "other"));
    assert_null(strstr(world.answer.body, "command"));
    ask(METHOD_POST, "/api/v1/jobs/a/disable", NULL, NULL);
    expect_row("\"action\":\"job.disable\"");
    expect_row("\"before\":{\"enabled\":true},\"after\":{\"enabled\":false}");
    ask(METHOD_POST, "/api/v1/jobs/a/rollback/1", NULL, NULL);
    expect_row("\"action\":\"job.rollback\"");
    ask(METHOD_DELETE, "/api/v1/jobs/a", NULL, NULL);
    expect(204, NULL);
    expect_row("\"action\":\"job.delete\"");
    expect_row("\"after\":null");
    assert_null(strstr(world.answer.body, "s3cret"));
}

static void changes_of_runs(void **state)
{
    char path[128], *id;
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL, "{\"name\":\"a\",\"schedule\":\"@manually\"," CONFIG "}");
    ask(METHOD_POST, "/api/v1/jobs/a/trigger", NULL,
        "{\"force\":true,\"config\":{\"env\":{\"DB_PASSWORD\":\"s3cret\"}}}");
    expect(202, NULL);
    id = strstr(world.answer.body, "exec_");
    assert_non_null(id);
    (void)snprintf(path, sizeof path, "/api/v1/executions/%.31s/cancel", id);
    expect_row("\"action\":\"job.trigger\",\"target\":{\"type\":\"execution\",\"id\":\"exec_");
    expect_row("\"job_name\":\"a\"},\"before\":null,\"after\":{\"executor\":\"shell\",\"config\":{\"env\":{"
               "\"DB_PASSWORD\":\"********\"}},\"force\":true}");
    ask(METHOD_POST, path, NULL, NULL);
    expect(202, NULL);
    expect_row("\"action\":\"execution.cancel\"");
    expect_row("\"job_name\":\"a\"},\"before\":null,\"after\":null");
}

static void changes_of_resources(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/locks/disk", NULL, "{}");
    expect_row("\"action\":\"lock.create\",\"target\":{\"type\":\"lock\",\"name\":\"disk\"},\"before\":null,");
    ask(METHOD_PUT, "/api/v1/locks/disk", NULL, "{\"capacity\":3}");
    expect_row("\"action\":\"lock.update\"");
    expect_row("\"before\":{\"capacity\":1},\"after\":{\"capacity\":3}");
    ask(METHOD_DELETE, "/api/v1/locks/disk", NULL, NULL);
    expect_row("\"action\":\"lock.delete\"");
    expect_row("\"after\":null");
    ask(METHOD_PUT, "/api/v1/notifiers/ops", NULL, "{" CONFIG "}");
    expect(201, NULL);
    expect_row("\"action\":\"notifier.create\"");
    expect_row("\"API_TOKEN\":\"********\"");
    ask(METHOD_POST, "/api/v1/notifiers/ops/test", NULL, NULL);
    expect_row("\"action\":\"notifier.test\"");
}

static uint64_t newest_row(void)
{
    unsigned long long id = 0;
    read_log("/api/v1/audit?limit=1");
    (void)sscanf(world.answer.body, "{\"entries\":[{\"id\":%llu,", &id); /* without rows it stays 0 */
    return id;
}

#define A "/api/v1/jobs/a"
#define EVERY_HOUR "{\"name\":\"a\",\"schedule\":\"@hourly\",\"command\":\"true\"}"

/* An accepted request for each route that changes something. "$" stands for the last id that an answer began with. */
static const struct sample {
    const char *pattern;
    enum http_method method;
    const char *path, *body;
    const char *action; /* NULL: no row */
} samples[] = {
    {"/api/v1/jobs", METHOD_POST, "/api/v1/jobs", EVERY_HOUR, "job.create"},
    {"/api/v1/jobs/:job", METHOD_PUT, A, "{\"name\":\"a\",\"schedule\":\"@daily\",\"command\":\"true\"}", "job.update"},
    {"/api/v1/jobs/:job", METHOD_PATCH, A, "{\"timeout\":\"5s\"}", "job.update"},
    {"/api/v1/jobs/:job/disable", METHOD_POST, A "/disable", NULL, "job.disable"},
    {"/api/v1/jobs/:job/enable", METHOD_POST, A "/enable", NULL, "job.enable"},
    {"/api/v1/jobs", METHOD_POST, "/api/v1/jobs", "{\"name\":\"p\",\"schedule\":\"@daily\",\"ping\":{}}", "job.create"},
    {"/api/v1/jobs/:job/renew-ping-url", METHOD_POST, "/api/v1/jobs/p/renew-ping-url", NULL, "job.renew_ping_url"},
    {"/api/v1/jobs/:job/allow-sandbox", METHOD_POST, NULL, NULL, NULL}, /* level 7: world/test_consent.py */
    {"/api/v1/jobs/:job/rollback/:version", METHOD_POST, A "/rollback/1", NULL, "job.rollback"},
    {"/api/v1/jobs/:job/backfill", METHOD_POST, A "/backfill",
     "{\"from\":\"2026-01-01T00:00:00Z\",\"to\":\"2026-01-02T00:00:00Z\"}", "job.backfill"},
    {"/api/v1/jobs/:job/backfills/:backfill", METHOD_DELETE, A "/backfills/$", NULL, "backfill.delete"},
    {"/api/v1/jobs/:job/trigger", METHOD_POST, A "/trigger", NULL, "job.trigger"},
    {"/api/v1/executions/:execution/cancel", METHOD_POST, "/api/v1/executions/$/cancel", NULL, "execution.cancel"},
    {"/api/v1/executions/:execution/replay", METHOD_POST, "/api/v1/executions/$/replay", NULL, "execution.replay"},
    {"/api/v1/jobs/:job/executions/:execution/cancel", METHOD_POST, A "/executions/$/cancel", NULL, "execution.cancel"},
    {"/api/v1/jobs/:job", METHOD_DELETE, A, NULL, "job.delete"},
    {"/api/v1/calendars/:calendar", METHOD_PUT, "/api/v1/calendars/c", "{\"days\":[\"2026-12-25\"]}",
     "calendar.create"},
    {"/api/v1/calendars/:calendar", METHOD_DELETE, "/api/v1/calendars/c", NULL, "calendar.delete"},
    {"/api/v1/locks/:lock", METHOD_PUT, "/api/v1/locks/l", "{}", "lock.create"},
    {"/api/v1/locks/:lock", METHOD_DELETE, "/api/v1/locks/l", NULL, "lock.delete"},
    {"/api/v1/pauses", METHOD_POST, "/api/v1/pauses", "{}", "pause.create"},
    {"/api/v1/pauses/:pause", METHOD_DELETE, "/api/v1/pauses/$", NULL, "pause.delete"},
    {"/api/v1/notifiers/:notifier", METHOD_PUT, "/api/v1/notifiers/n", "{" CONFIG "}", "notifier.create"},
    {"/api/v1/notifiers/:notifier/test", METHOD_POST, "/api/v1/notifiers/n/test", NULL, "notifier.test"},
    {"/api/v1/notifiers/:notifier", METHOD_DELETE, "/api/v1/notifiers/n", NULL, "notifier.delete"},
    {"/api/v1/variables/:variable", METHOD_PUT, "/api/v1/variables/V", "{\"value\":\"x\"}", "variable.create"},
    {"/api/v1/variables/:variable", METHOD_DELETE, "/api/v1/variables/V", NULL, "variable.delete"},
    {"/api/v1/tokens", METHOD_POST, "/api/v1/tokens", "{\"name\":\"t\",\"role\":\"viewer\"}", "token.create"},
    {"/api/v1/tokens/:token/renew", METHOD_POST, "/api/v1/tokens/t/renew", NULL, "token.renew"},
    {"/api/v1/tokens/:token", METHOD_DELETE, "/api/v1/tokens/t", NULL, "token.delete"},
    {"/api/v1/teams/:team", METHOD_PUT, "/api/v1/teams/t", "{}", "team.create"},
    {"/api/v1/teams/:team", METHOD_DELETE, "/api/v1/teams/t", NULL, "team.delete"},
    {"/api/v1/schedules/validate", METHOD_POST, "/api/v1/schedules/validate", "{\"schedule\":\"@hourly\"}", NULL},
    {"/api/v1/jobs:format", METHOD_POST, "/api/v1/jobs:format", "{}", NULL},
    {"/api/v1/lines:read", METHOD_POST, "/api/v1/lines:read", "{\"kind\":\"tags\",\"lines\":[]}", NULL},
    {"/api/v1/files:read", METHOD_POST, "/api/v1/files:read", "{\"text\":\"name: a\"}", NULL},
    {"/api/v1/crontabs:convert", METHOD_POST, "/api/v1/crontabs:convert", "{\"text\":\"@daily a\"}", NULL},
    /* tests/integration/access/test_audit.py asks real nodes for these */
    {"/api/v1/jobs:import", METHOD_POST, NULL, NULL, NULL}, /* each line is a request of its own */
    {"/api/v1/plans", METHOD_POST, NULL, NULL, NULL},       /* these two: tests/world/test_plans.py */
    {"/api/v1/plans:apply", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/executors/:executor/test", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/join", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/transfer-leadership", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/snapshots", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/snapshot", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/nodes/:node", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/cluster/settings/:node", METHOD_DELETE, NULL, NULL,
     NULL},                                                          /* tests/integration/cluster/test_settings.py */
    {"/api/v1/cluster/nodes/:node", METHOD_PATCH, NULL, NULL, NULL}, /* tests/world/test_routes.py */
    /* world/test_routes.py for these */
    {"/api/v1/cluster/nodes/:node/crontabs", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs:check", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs:try", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/pause", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/resume", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/pauses/:pause/jobs/:job", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/mutes", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/mutes/:mute", METHOD_DELETE, NULL, NULL, NULL},
    /* world/test_routes.py and test_join.py for these */
    {"/api/v1/node-tokens", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/node-tokens/:node_token", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/node/join", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/nodes/:node/rotate-key", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cluster/secrets-key/rotate", METHOD_POST, NULL, NULL, NULL},
    /* test_hosts.py and world/test_hosts_rollout.py for these */
    {"/api/v1/hosts/:host", METHOD_PATCH, NULL, NULL, NULL},
    {"/api/v1/hosts/:host", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/hosts/:host/replace", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/host-tokens", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/host-tokens/:host_token", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/host-key/rotate", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/executions/:execution/pause", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/executions/:execution/resume", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/executions/:execution/hosts/:host/give-up", METHOD_POST, NULL, NULL, NULL},
    /* test_pipelines.py for these */
    {"/api/v1/rounds/:round/cancel", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/rounds/:round/resume", METHOD_POST, NULL, NULL, NULL},
    /* test_long_lists.py for this */
    {"/api/v1/rounds/:round/skip", METHOD_POST, NULL, NULL, NULL},
    /* test_calls.py for these */
    {"/api/v1/jobs/:job/calls", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/calls/:call", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/calls/repeat", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/calls/drop", METHOD_POST, NULL, NULL, NULL},
    /* world/test_problems.py for this one */
    {"/api/v1/problems/:problem/dismiss", METHOD_POST, NULL, NULL, NULL},
    /* world/test_routes.py for these */
    {"/api/v1/cluster/nodes/:node/crontabs", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/problems/:problem/retry", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/retry", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/jobs/:job/renew-hook-url", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/rounds/:round/retry", METHOD_POST, NULL, NULL, NULL},
    /* world/test_approval.py for these */
    {"/api/v1/executions/:execution/approve", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/executions/:execution/refuse", METHOD_POST, NULL, NULL, NULL},
    /* test_hosts_autonomous.py for these */
    {"/api/v1/jobs/:job/handover", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/host-jobs/import", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/host-jobs/drop", METHOD_POST, NULL, NULL, NULL},
    /* test_cron_fleet.py for these */
    {"/api/v1/cron/adopt", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/cron/release", METHOD_POST, NULL, NULL, NULL},
    /* test_quarantine.py for this one */
    {"/api/v1/executors/:executor/release", METHOD_POST, NULL, NULL, NULL},
    /* and tests/integration/access/test_sign_in.py for these */
    {"/api/v1/session", METHOD_POST, NULL, NULL, NULL},
    {"/api/v1/session", METHOD_PATCH, NULL, NULL, NULL},
    {"/api/v1/session", METHOD_DELETE, NULL, NULL, NULL},
    {"/api/v1/sessions/:session", METHOD_DELETE, NULL, NULL, NULL},
};
enum { SAMPLE_COUNT = sizeof samples / sizeof samples[0] };

/* Notes an id at the beginning of an answer. */
static void note_id(char id[ID_TEXT_SIZE])
{
    static const char front[] = "{\"id\":\"";
    if (strncmp(world.answer.body, front, sizeof front - 1) == 0)
        (void)snprintf(id, ID_TEXT_SIZE, "%.*s", (int)strcspn(world.answer.body + sizeof front - 1, "\""),
                       world.answer.body + sizeof front - 1);
}

static void ask_for(const struct sample *sample, char id[ID_TEXT_SIZE])
{
    char path[256];
    const char *place = strchr(sample->path, '$');
    int before = place != NULL ? (int)(place - sample->path) : (int)strlen(sample->path);
    (void)snprintf(path, sizeof path, "%.*s%s%s", before, sample->path, place != NULL ? id : "",
                   place != NULL ? place + 1 : "");
    send_request(sample->method, path, NULL, sample->body);
    for (play(); world.answer.count == 0; play()) /* some read on the thread pool first */
        (void)uv_run(&world.loop, UV_RUN_ONCE);
    if (world.answer.status >= 300)
        fail_msg("%s: %d %s", path, world.answer.status, world.answer.body);
    note_id(id);
}

/* The list of `action` takes this one, and its first part. */
static void expect_filter(const char *action)
{
    char path[128];
    (void)snprintf(path, sizeof path, "/api/v1/audit?action=%s", action);
    read_log(path);
    expect(200, NULL);
    *strchr(path, '.') = '\0';
    read_log(path);
    expect(200, NULL);
}

static void each_accepted_change_leaves_a_row(void **state)
{
    char id[ID_TEXT_SIZE] = "", action[64];
    (void)state;
    for (int i = 0; i < SAMPLE_COUNT; i++) {
        if (samples[i].path == NULL)
            continue;
        uint64_t before = newest_row();
        ask_for(&samples[i], id);
        uint64_t rows = newest_row() - before;
        if (rows != (samples[i].action != NULL))
            fail_msg("%s leaves %d rows", samples[i].path, (int)rows);
        (void)snprintf(action, sizeof action, "\"action\":\"%s\"", samples[i].action != NULL ? samples[i].action : "");
        if (samples[i].action != NULL)
            expect(200, action);
        assert_null(strstr(world.answer.body, "digest"));
        if (samples[i].action != NULL)
            expect_filter(samples[i].action);
    }
}

/* Whoever adds a route adds a sample, and sees whether it leaves a row. */
static void each_route_has_a_sample(void **state)
{
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const struct route *route = &api_routes()->items[i];
        int at = 0;
        if (!method_is_write(route->method) || (route->flags & ROUTE_SECRET_PATH) != 0)
            continue; /* pings leave no row */
        while (at < SAMPLE_COUNT &&
               (samples[at].method != route->method || strcmp(samples[at].pattern, route->pattern) != 0))
            at++;
        if (at == SAMPLE_COUNT)
            fail_msg("add a request for %s %s to `samples`", http_method_name(route->method), route->pattern);
    }
}

static void refused_requests_leave_nothing(void **state)
{
    (void)state;
    ask(METHOD_PUT, "/api/v1/locks/disk", "\"7\"", "{}");
    expect(404, NULL);
    ask(METHOD_PUT, "/api/v1/locks/disk?dry_run=true", NULL, "{}");
    expect(200, NULL);
    assert_int_equal(count_entries("/api/v1/audit"), 0);
    expect(200, "{\"entries\":[],\"next_cursor\":null}");
}

static struct waiter removal;

enum status __wrap_cluster_remove(struct cluster *cluster, const char *name, const struct requester *requester,
                                  struct waiter waiter, struct error *err);
enum status __wrap_cluster_remove(struct cluster *cluster, const char *name, const struct requester *requester,
                                  struct waiter waiter, struct error *err)
{
    (void)cluster;
    (void)err;
    assert_string_equal(name, "node-1");
    assert_string_equal(requester->node, "node-1");
    removal = waiter;
    return STATUS_OK;
}

/* The leader writes the row, and only if it accepts the removal. */
static void a_node_fails_to_remove_itself(void **state)
{
    (void)state;
    send_request(METHOD_DELETE, "/api/v1/cluster/nodes/node-1", NULL, NULL);
    play();
    assert_int_equal(world.answer.count, 0);
    waiter_tell(&removal, STATUS_CONFLICT, "another node is joining");
    play();
    expect(409, "another node is joining");
    assert_int_equal(count_entries("/api/v1/audit"), 0);
}

/* What the node's log says of them. */
static void refused_requests_are_described(void **state)
{
    static char path[2 * ASKED_SIZE];
    char text[ASKED_SIZE];
    struct http_request request = {.method = METHOD_PUT, .path = {"/api/v1/locks/disk", 18}};
    (void)state;
    refusals_describe(&request, text);
    assert_string_equal(text, "PUT /api/v1/locks/disk");
    request.path = (struct bytes){"/ping/s3cret/fail", 17};
    refusals_describe(&request, text);
    assert_string_equal(text, "PUT /ping/");
    memset(path, 'a', sizeof path);
    request.path = (struct bytes){path, sizeof path};
    refusals_describe(&request, text);
    assert_int_equal(strlen(text), ASKED_SIZE - 1);
}

static void large_values_are_hashed(void **state)
{
    static char body[2 * AUDIT_VALUE_MAX];
    (void)state;
    for (int over = 0; over < 2; over++) { /* with its quotes */
        (void)snprintf(body, sizeof body,
                       "{\"name\":\"a%d\",\"schedule\":\"@manually\",\"description\":\"%0*d\",\"command\":\"true\"}",
                       over, AUDIT_VALUE_MAX - 2 + over, 0);
        ask(METHOD_POST, "/api/v1/jobs", NULL, body);
        expect(201, NULL);
        read_log("/api/v1/audit?limit=1");
        assert_int_equal(strstr(world.answer.body, "\"description\":{\"bytes\":4097,\"sha256\":\"") != NULL, over);
    }
}

static void entries_are_filtered(void **state)
{
    char path[128], *id;
    (void)state;
    (void)make_job("a");
    (void)make_job("b");
    ask(METHOD_PUT, "/api/v1/locks/b", NULL, "{}");
    ask(METHOD_PATCH, "/api/v1/jobs/a", NULL, "{\"name\":\"c\"}");
    expect(200, NULL);
    ask(METHOD_POST, "/api/v1/jobs/c/trigger", NULL, NULL);
    expect(202, NULL);
    assert_int_equal(count_entries("/api/v1/audit"), 5);
    assert_int_equal(count_entries("/api/v1/audit?job=c"), 3); /* under both names, with its run */
    assert_int_equal(count_entries("/api/v1/audit?job=b"), 1);
    ask(METHOD_DELETE, "/api/v1/jobs/b", NULL, NULL);
    assert_int_equal(count_entries("/api/v1/audit?job=b"), 2); /* it is gone, its name is not; the lock is no job */
    assert_int_equal(count_entries("/api/v1/audit?action=job.update"), 1);
    assert_int_equal(count_entries("/api/v1/audit?action=job"), 5);
    read_log("/api/v1/audit?action=job.updat");
    expect(400, "there is no \\\"job.updat\\\"; did you mean \\\"job.update\\\"?");
    read_log("/api/v1/audit?action=changes-of-jobs");
    expect(400, "write job.update, say, or job");
    static const char *const of_nodes[] = {"notifier.update", "executor.test",   "node.join",      "node.remove",
                                           "leader.transfer", "snapshot.create", "session.create", "session.delete"};
    for (size_t i = 0; i < sizeof of_nodes / sizeof *of_nodes; i++)
        expect_filter(of_nodes[i]);
    assert_int_equal(count_entries("/api/v1/audit?principal=ana"), 0);
    assert_int_equal(count_entries("/api/v1/audit?principal=ul"), 0); /* `null` is no name */
    assert_int_equal(count_entries("/api/v1/audit?since=2999-01-01T00:00:00Z"), 0);
    assert_int_equal(count_entries("/api/v1/audit?since=2999-01-01T00:00:00Z&order=asc"), 0);
    assert_int_equal(count_entries("/api/v1/audit?since=2000-01-01T00:00:00Z&order=asc"), 6);
    assert_int_equal(count_entries("/api/v1/audit?until=2000-01-01T00:00:00Z"), 0);
    assert_int_equal(count_entries("/api/v1/audit?limit=4"), 4);
    id = strstr(world.answer.body, "\"next_cursor\":\"");
    assert_non_null(id);
    (void)snprintf(path, sizeof path, "/api/v1/audit?limit=4&cursor=%.*s", (int)strcspn(id + 15, "\""), id + 15);
    assert_int_equal(count_entries(path), 2);
    expect(200, "\"next_cursor\":null");
    read_log("/api/v1/audit?order=up");
    expect(400, "order is asc");
    read_log("/api/v1/audit?jobs=a");
    expect(400, "did you mean");
}

/* The check that docs/operation/access.md shows: each line ends in the hash of the one before. */
static void lines_form_a_chain(void **state)
{
    char hash[AUDIT_HASH_TEXT_SIZE];
    uint32_t count = 0;
    (void)state;
    for (int i = 0; i < 3; i++)
        ask(METHOD_PUT, "/api/v1/locks/a", NULL, i % 2 == 0 ? "{}" : "{\"capacity\":2}");
    world.accept = "application/x-ndjson";
    read_log("/api/v1/audit");
    for (char *line = world.answer.body, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        struct bytes json = {line, (size_t)(end - line)};
        assert_true(count == 0 || audit_follows(json, hash));
        OK(audit_hash(json, hash, &failure));
        count++;
    }
    assert_int_equal(count, 3);
    read_log("/api/v1/audit?limit=2");
    assert_non_null(strstr(world.answer.headers, "X-Chronos-Next-Cursor: "));
}

/* chronosctl parses and prints the entries, which must not change their text. */
static void entries_keep_their_text(void **state)
{
    struct buffer printed;
    cJSON *json = NULL;
    (void)state;
    ask(METHOD_POST, "/api/v1/jobs", NULL,
        "{\"name\":\"a\",\"schedule\":\"@manually\",\"command\":\"echo \\u00e9 \\u0001 \\\"x\\\" / \\\\ 1\"}");
    expect(201, NULL);
    world.accept = "application/x-ndjson";
    read_log("/api/v1/audit");
    OK(json_parse(world.answer.body, strlen(world.answer.body), &json, &failure));
    buffer_init(&printed, 1 << 20);
    json_print(&printed, json);
    buffer_append_char(&printed, '\n');
    assert_string_equal(printed.data, world.answer.body);
    buffer_deinit(&printed);
    cJSON_Delete(json);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(changes_of_jobs),
        TEST(changes_of_runs),
        TEST(changes_of_resources),
        TEST(each_accepted_change_leaves_a_row),
        TEST(each_route_has_a_sample),
        TEST(refused_requests_leave_nothing),
        TEST(a_node_fails_to_remove_itself),
        TEST(refused_requests_are_described),
        TEST(large_values_are_hashed),
        TEST(entries_are_filtered),
        TEST(lines_form_a_chain),
        TEST(entries_keep_their_text),
    };
    fixture_use("lmdb");
    return cmocka_run_group_tests_name("audit", tests, NULL, NULL);
}
