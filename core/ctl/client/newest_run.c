#include "ctl/client/newest_run.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/terminal/show.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

#define ENDED "success,failed,timeout,cancelled,lost"

enum { RUNS_READ = 100 /* of those that wait, or that share a round */ };

struct search {
    struct invocation *invocation;
    char job[REFERENCE_SIZE];
    cJSON *run;                      /* the best so far; NULL: none */
    char of_problem[REFERENCE_SIZE]; /* the id of a run that replaces it; "": none */
};

bool run_is_id(const char *text)
{
    return strncmp(text, "exec_", strlen("exec_")) == 0;
}

bool run_awaits_ping(const cJSON *run)
{
    return json_has_string(run, "status", "pending") &&
           (json_has_string(run, "reason", "ping") || json_has_string(run, "reason", "not_reported"));
}

/* --- problems and due times --- */

bool problem_has_run(const cJSON *problem, enum run_choice choice)
{
    const bool has_started =
        json_has_string(problem, "health", "failing") || json_get_int(problem, "host_count", 0) > 0;
    const bool is_work = json_has_string(problem, "kind", "work") || json_has_string(problem, "kind", "times") ||
                         json_has_string(problem, "kind", "calls");
    return is_work && json_get_string(problem, "execution") != NULL && (has_started || choice == RUN_CHOICE_NEWEST);
}

cJSON *open_problem_get(struct invocation *invocation, const char *job, enum run_choice choice)
{
    struct response response;
    struct buffer path;
    struct error ignored; /* the next request reports it */
    cJSON *answer = NULL;
    api_path(&path, "problems", NULL, NULL);
    query_append(&path, "job", job);
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored) ==
        STATUS_OK) {
        if (response.status == 200)
            (void)rest_parse(invocation, NULL, &response, &answer); /* it reports its error */
        response_deinit(&response);
    }
    buffer_deinit(&path);
    cJSON *problems = json_get(answer, "problems"), *problem = cJSON_GetArrayItem(problems, 0);
    while (problem != NULL && !problem_has_run(problem, choice))
        problem = problem->next;
    problem = problem != NULL ? cJSON_DetachItemViaPointer(problems, problem) : NULL;
    cJSON_Delete(answer);
    return problem;
}

bool run_serves_problem(const cJSON *run, const cJSON *problem)
{
    const cJSON *value;
    cJSON_ArrayForEach(value, json_get(problem, "params"))
        if (!cJSON_Compare(value, json_get(json_get(run, "params"), value->string), true))
            return false;
    return true;
}

bool run_is_for_its_time(const cJSON *run)
{
    return json_has_string(run, "trigger", "schedule") || json_has_string(run, "trigger", "manual") ||
           json_has_string(run, "trigger", "call");
}

/* The API writes all times in one form, which sorts as text. */
cJSON *run_latest_due(const cJSON *runs)
{
    cJSON *run, *latest = NULL;
    cJSON_ArrayForEach(run, runs)
        if (latest == NULL || strcmp(json_get_text(run, "scheduled_time"), json_get_text(latest, "scheduled_time")) > 0)
            latest = run;
    return latest;
}

/* --- runs --- */

/* Takes the newest run that is better than the best so far. `statuses`, `round` and `is_better` may be NULL. */
static int look(struct search *search, const char *statuses, const char *round,
                bool (*is_better)(const cJSON *run, const cJSON *best))
{
    struct buffer path;
    cJSON *answer = NULL;
    api_path(&path, "executions", NULL, NULL);
    query_append(&path, "job", search->job);
    if (statuses != NULL)
        query_append(&path, "status", statuses);
    if (round != NULL)
        query_append(&path, "round", round);
    const int code = rest_list(search->invocation, path.data, "executions", is_better != NULL ? RUNS_READ : 1, &answer);
    cJSON *runs = json_get(answer, "executions"), *run = cJSON_GetArrayItem(runs, 0);
    while (run != NULL && is_better != NULL && !is_better(run, search->run))
        run = run->next;
    if (run != NULL) {
        cJSON_Delete(search->run);
        search->run = cJSON_DetachItemViaPointer(runs, run);
    }
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

static bool is_newer(const cJSON *run, const cJSON *best)
{
    return !run_awaits_ping(run) && strcmp(json_get_text(run, "id"), json_get_text(best, "id")) > 0;
}

static bool is_newer_retry(const cJSON *run, const cJSON *best)
{
    return is_newer(run, best) && cJSON_GetArraySize(json_get(run, "attempts")) > 0;
}

static bool is_on_other_node(const cJSON *run, const cJSON *best)
{
    return json_has_string(run, "trigger", json_get_text(best, "trigger")) &&
           json_has_string(run, "scheduled_time", json_get_text(best, "scheduled_time")) &&
           !json_has_string(run, "node_id", json_get_text(best, "node_id"));
}

static int look_for_latest_due(struct search *search)
{
    struct buffer path;
    cJSON *answer = NULL;
    api_path(&path, "executions", NULL, NULL);
    query_append(&path, "job", search->job);
    query_append(&path, "status", ENDED);
    const int code = rest_list(search->invocation, path.data, "executions", LATEST_DUE_READ_MAX, &answer);
    cJSON *runs = json_get(answer, "executions"), *run = run_latest_due(runs);
    if (run != NULL) {
        cJSON_Delete(search->run);
        search->run = cJSON_DetachItemViaPointer(runs, run);
    }
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

static bool is_open(const cJSON *run)
{
    return json_has_string(run, "status", "running") || json_has_string(run, "status", "pending");
}

/* An open run with the values of the problem is doing its work. False: the best run stays. */
static bool take_problem(struct search *search, enum run_choice choice)
{
    cJSON *problem = open_problem_get(search->invocation, search->job, choice);
    if (problem == NULL || (is_open(search->run) && run_serves_problem(search->run, problem))) {
        cJSON_Delete(problem);
        return false;
    }
    (void)snprintf(search->of_problem, sizeof search->of_problem, "%s", json_get_text(problem, "execution"));
    cJSON_Delete(problem);
    return true;
}

static int choose(struct search *search, enum run_choice choice)
{
    const char *statuses = choice == RUN_CHOICE_OPEN    ? "running"
                           : choice == RUN_CHOICE_ENDED ? ENDED
                                                        : "running," ENDED;
    int code = look(search, statuses, NULL, NULL);
    if (code == EXIT_CODE_OK && choice != RUN_CHOICE_ENDED && !json_has_string(search->run, "status", "running"))
        code = look(search, "pending", NULL, choice == RUN_CHOICE_BEGUN ? is_newer_retry : is_newer);
    if (code != EXIT_CODE_OK || (choice != RUN_CHOICE_OPEN && take_problem(search, choice)))
        return code;
    if (search->run != NULL && !is_open(search->run) && !run_is_for_its_time(search->run))
        code = look_for_latest_due(search);
    if (choice == RUN_CHOICE_NEWEST && search->run == NULL)
        return look(search, NULL, NULL, NULL);
    /* With `placement: all`, the failure on one node is the result of all. */
    const char *round = json_get_string(search->run, "round");
    if (code == EXIT_CODE_OK && round != NULL && json_has_string(search->run, "status", "success"))
        code = look(search, "failed,timeout,lost", round, is_on_other_node);
    return code;
}

static int finish(struct search *search, int code, const char *which, const char *detail, char ret[REFERENCE_SIZE])
{
    const char *id = search->of_problem[0] != '\0' ? search->of_problem : json_get_string(search->run, "id");
    if (code == EXIT_CODE_OK && id == NULL) {
        complain(NULL, "job \"%s\" has no run%s%s; see chronosctl run list --job %s", search->job, which, detail,
                 search->job);
        code = EXIT_CODE_NOT_FOUND;
    }
    if (code == EXIT_CODE_OK)
        (void)snprintf(ret, REFERENCE_SIZE, "%s", id);
    cJSON_Delete(search->run);
    return code;
}

int resolve_run(struct invocation *invocation, const char *text, enum run_choice choice, char ret[REFERENCE_SIZE])
{
    static const char *const which[] = {[RUN_CHOICE_NEWEST] = "",
                                        [RUN_CHOICE_BEGUN] = " that has started",
                                        [RUN_CHOICE_OPEN] = " that is running or waiting",
                                        [RUN_CHOICE_ENDED] = " that has ended"};
    struct search search = {.invocation = invocation};
    if (run_is_id(text))
        return resolve_run_id(invocation, text, ret);
    const int code = resolve_job(invocation, text, search.job);
    return finish(&search, code == EXIT_CODE_OK ? choose(&search, choice) : code, which[choice], "", ret);
}

int resolve_run_with(struct invocation *invocation, const char *job, const char *statuses, char ret[REFERENCE_SIZE])
{
    struct search search = {.invocation = invocation};
    const int code = resolve_job(invocation, job, search.job);
    return finish(&search, code == EXIT_CODE_OK ? look(&search, statuses, NULL, NULL) : code, " with the status ",
                  statuses, ret);
}

int resolve_execution(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE])
{
    return resolve_run(invocation, text, RUN_CHOICE_NEWEST, ret);
}
