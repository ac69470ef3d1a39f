/* node drain: prepares a node for a restart that interrupts no run. */
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/node/failover.h"
#include "ctl/terminal/problem.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/sources/jobs_file.h"

/* The leader keeps its role if the other nodes have a full disk or a wrong clock, which this program cannot see. */
enum { HANDOVER_WAIT_MS = 15000 };

static int get(struct invocation *invocation, const char *path, cJSON **ret)
{
    return rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path}, ret, NULL);
}

static const cJSON *find_node(const cJSON *page, const char *name)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(page, "nodes"))
        if (json_has_string(node, "node_id", name))
            return node;
    return NULL;
}

static bool takes_runs(const cJSON *node)
{
    return json_has_true(node, "reachable") && json_has_true(node, "voter") && json_get_int(node, "capacity", 0) > 0 &&
           json_get_string(node, "drained_at") == NULL;
}

static bool some_node_takes_runs(const cJSON *page)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(page, "nodes"))
        if (takes_runs(node))
            return true;
    return false;
}

static bool has_jobs_file(const cJSON *node)
{
    return json_get(json_get(node, "tags"), JOBS_FILE_TAG_KEY) != NULL;
}

static bool strands_jobs_file(const cJSON *page, const cJSON *drained)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(page, "nodes"))
        if (takes_runs(node) && has_jobs_file(node))
            return false;
    return has_jobs_file(drained);
}

static bool has_successor(const cJSON *page)
{
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(page, "nodes"))
        if (takes_runs(node) && json_has_string(node, "state", "Leader"))
            return true;
    return false;
}

/* A lone node has its own warning. */
static bool is_needed_for_quorum(const cJSON *page, const cJSON *drained)
{
    int voters = 0, others_up = 0;
    const cJSON *node;
    cJSON_ArrayForEach(node, json_get(page, "nodes")) {
        if (!json_has_true(node, "voter"))
            continue;
        voters++;
        others_up += node != drained && json_has_true(node, "reachable");
    }
    return voters > 1 && 2 * others_up <= voters;
}

static int show_runs(struct invocation *invocation, const char *name, int64_t count)
{
    auto_buffer struct buffer path = {.size = 0};
    auto_json cJSON *page = NULL;
    api_path(&path, "executions", NULL, "?status=running,pending&limit=10");
    query_append(&path, "node", name);
    const int code = get(invocation, path.data, &page);

    const cJSON *run;
    complain(NULL, "waiting for %lld %s on %s", (long long)count, count == 1 ? "run" : "runs", name);
    cJSON_ArrayForEach(run, json_get(page, "executions"))
        complain(NULL, "  %s  %s", json_get_text(run, "id"), json_get_text(run, "job_name"));
    return code;
}

/* An agent that has joined through the node's socket is on the same machine, so a reboot ends its runs too. Adds the
 * names of such hosts to an array. */
static int find_local_hosts(struct invocation *invocation, const char *node, cJSON *names)
{
    auto_json cJSON *page = NULL;
    const int code = rest_list(invocation, "/api/v1/hosts?status=up", "hosts", 0, &page);

    const cJSON *host;
    cJSON_ArrayForEach(host, json_get(page, "hosts"))
        if (json_get_string(host, "token") == NULL && json_has_string(host, "node_id", node))
            (void)cJSON_AddItemToArray(names, cJSON_CreateString(json_get_text(host, "name")));
    return code;
}

static int count_local_runs(struct invocation *invocation, const cJSON *hosts, int64_t *ret)
{
    const cJSON *name;
    *ret = 0;
    cJSON_ArrayForEach(name, hosts) {
        auto_buffer struct buffer path = {.size = 0};
        auto_json cJSON *host = NULL;
        api_path(&path, "hosts", name->valuestring, NULL);
        const int code = get(invocation, path.data, &host);
        if (code != EXIT_CODE_OK)
            return code;
        *ret += json_get_int(host, "running", 0);
    }
    return EXIT_CODE_OK;
}

struct waiting {
    const char *name;
    const cJSON *local_hosts;
    int64_t shown;       /* the number of runs that was printed last */
    int64_t shown_local; /* the same for the agent on its machine */
    int64_t waited_ms;
    bool is_over;
};

static int look(struct invocation *invocation, struct waiting *waiting)
{
    auto_json cJSON *page = NULL;
    const int code = get(invocation, "/api/v1/cluster/nodes", &page);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *node = find_node(page, waiting->name);
    if (json_get_string(node, "drained_at") == NULL) {
        complain(NULL, "node \"%s\" is not drained any more: somebody has ended the drain or removed the node",
                 waiting->name);
        return EXIT_CODE_REFUSED;
    }

    const int64_t running = json_get_int(node, "running", 0);
    if (running > 0 && !json_has_true(node, "reachable")) {
        complain(NULL, "node \"%s\" is unreachable, and its commands may still run", waiting->name);
        return EXIT_CODE_REFUSED;
    }

    int64_t local = 0;
    const int local_code = running == 0 ? count_local_runs(invocation, waiting->local_hosts, &local) : EXIT_CODE_OK;
    if (local_code != EXIT_CODE_OK)
        return local_code;
    if (local > 0 && local != waiting->shown_local)
        complain(NULL,
                 "waiting for %lld %s of the agent on the same machine; chronosctl host drain keeps new ones away",
                 (long long)local, local == 1 ? "run" : "runs");
    waiting->shown_local = local;

    const bool awaits_handover = some_node_takes_runs(page) && !has_successor(page);
    waiting->is_over = running + local == 0 && (!awaits_handover || waiting->waited_ms >= HANDOVER_WAIT_MS);
    if (waiting->is_over && awaits_handover)
        warn_user(NULL, "no other node has become the leader; see chronosctl status");
    if (running == 0 || running == waiting->shown)
        return EXIT_CODE_OK;

    waiting->shown = running;
    return show_runs(invocation, waiting->name, running);
}

static int wait_until_idle(struct invocation *invocation, const char *name, const cJSON *local_hosts)
{
    struct waiting waiting = {.name = name, .local_hosts = local_hosts};
    for (int64_t pause_ms = 0;; pause_ms = poll_pause(pause_ms)) {
        waiting.waited_ms += pause_ms;
        const int code = look(invocation, &waiting);
        if (code != EXIT_CODE_OK || waiting.is_over)
            return code;
    }
}

/* The drain itself reports an error. */
static void warn_of_dropped_work(struct invocation *invocation, const char *name)
{
    auto_buffer struct buffer path = {.size = 0};
    api_path(&path, "cluster/nodes", name, "?dry_run=true");
    const struct request request = {.method = "PATCH", .path = path.data, .body = "{\"drained\":true}"};

    struct response response;
    struct error ignored;
    if (client_call(invocation->client, &request, &response, &ignored) != STATUS_OK)
        return;

    auto_json cJSON *answer = NULL;
    if (response.status == 200)
        (void)rest_parse(invocation, NULL, &response, &answer); /* it reports its error */
    show_warnings(NULL, json_get(answer, "warnings"));
    response_deinit(&response);
}

static int set_drained(struct invocation *invocation, const char *name, bool is_drained)
{
    if (is_drained)
        warn_of_dropped_work(invocation, name);
    auto_buffer struct buffer path = {.size = 0};
    api_path(&path, "cluster/nodes", name, NULL);
    const struct request request = {.method = "PATCH",
                                    .path = path.data,
                                    .body = is_drained ? "{\"drained\":true}" : "{\"drained\":false}",
                                    .once = true};

    struct response response;
    struct error err;
    if (client_call(invocation->client, &request, &response, &err) != STATUS_OK)
        return complain_error(NULL, &err);

    int code = EXIT_CODE_OK;
    if (response.status != 204)
        code = problem_report(&invocation->arguments, NULL, client_server(invocation->client), &response);
    response_deinit(&response);
    return code;
}

/* The server has accepted the name, so it is safe to print. */
static int show_result(struct invocation *invocation, const char *name, const cJSON *local_hosts)
{
    auto_json cJSON *page = NULL;
    const int code = get(invocation, "/api/v1/cluster/nodes", &page);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *node = find_node(page, name);
    const bool is_drained = json_get_string(node, "drained_at") != NULL;
    if (is_drained && !some_node_takes_runs(page))
        warn_user(NULL, "no other node takes runs, so they wait until node drain --undo");
    else if (is_drained && strands_jobs_file(page, node))
        warn_user(NULL, "no other node with --jobs takes runs, so the file's jobs wait until node drain --undo");
    if (is_drained && is_needed_for_quorum(page, node))
        warn_user(NULL,
                  "if you stop node \"%s\" now, the cluster has no quorum and starts no runs; see chronosctl node list",
                  name);

    int64_t local = 0;
    const int local_code = count_local_runs(invocation, local_hosts, &local);
    if (local_code != EXIT_CODE_OK)
        return local_code;

    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else if (invocation->format != FORMAT_TABLE)
        return node != NULL ? invocation_show(invocation, node) : EXIT_CODE_OK;
    else if (is_drained)
        buffer_appendf(&invocation->out,
                       "node \"%s\" will get no new runs until node drain --undo; %lld still running\n"
                       "jobs with placement all skip this node if the drain outlasts their failover_after\n",
                       name, (long long)json_get_int(node, "running", 0) + local);
    else
        buffer_appendf(&invocation->out, "node \"%s\" will get new runs again\n", name);
    return EXIT_CODE_OK;
}

static int run_node_drain(struct invocation *invocation)
{
    const char *name = invocation->arguments.operands[0];
    const bool is_undone = arguments_switch(&invocation->arguments, "undo", false);
    const bool waits = arguments_switch(&invocation->arguments, "wait", false);
    if (is_undone && waits)
        return complain_usage("--undo and --wait exclude each other");

    int code = set_drained(invocation, name, !is_undone);
    auto_json cJSON *local_hosts = cJSON_CreateArray();
    if (code == EXIT_CODE_OK && !is_undone)
        failover_tell_before_drain(invocation, name);
    if (code == EXIT_CODE_OK && !is_undone)
        code = find_local_hosts(invocation, name, local_hosts);
    if (code == EXIT_CODE_OK && waits)
        code = wait_until_idle(invocation, name, local_hosts);
    if (code != EXIT_CODE_OK)
        return code;
    return show_result(invocation, name, local_hosts);
}

static const struct flag drain_flags[] = {
    {"undo", 0, FLAG_SWITCH, NULL, "let the node get new runs again"},
    {"wait", 0, FLAG_SWITCH, NULL,
     "wait until its runs and those of its local agent have ended, and another node leads"},
    END_OF_FLAGS,
};

const struct command command_node_drain = {
    .group = "node",
    .name = "drain",
    .operands = "NODE",
    .operands_min = 1,
    .operands_max = 1,
    .flags = drain_flags,
    .run = run_node_drain,
    .summary = "Stop new runs on a node and hand over leadership, for maintenance",
    .examples = "chronosctl node drain chronos-2 --wait\n"
                "chronosctl node drain chronos-2 --undo\n",
    .details = "Running commands continue. The node stays drained after a restart. A lone node stays the leader.\n",
};
