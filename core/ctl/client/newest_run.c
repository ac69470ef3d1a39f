#include "ctl/client/newest_run.h"

#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

#define ENDED "success,failed,timeout,cancelled,lost"

enum { RUNS_READ = 100 /* of those that wait, or that share a round */ };

struct search {
    struct invocation *invocation;
    char job[REFERENCE_SIZE];
    cJSON *run; /* the best so far; NULL: none */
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

static int choose(struct search *search, enum run_choice choice)
{
    const char *statuses = choice == RUN_CHOICE_OPEN    ? "running"
                           : choice == RUN_CHOICE_ENDED ? ENDED
                                                        : "running," ENDED;
    int code = look(search, statuses, NULL, NULL);
    if (code == EXIT_CODE_OK && choice != RUN_CHOICE_ENDED && !json_has_string(search->run, "status", "running"))
        code = look(search, "pending", NULL, choice == RUN_CHOICE_BEGUN ? is_newer_retry : is_newer);
    if (code == EXIT_CODE_OK && choice == RUN_CHOICE_NEWEST && search->run == NULL)
        return look(search, NULL, NULL, NULL);
    /* With `placement: all`, the failure on one node is the result of all. */
    const char *round = json_get_string(search->run, "round");
    if (code == EXIT_CODE_OK && round != NULL && json_has_string(search->run, "status", "success"))
        code = look(search, "failed,timeout,lost", round, is_on_other_node);
    return code;
}

static int finish(struct search *search, int code, const char *which, const char *detail, char ret[REFERENCE_SIZE])
{
    if (code == EXIT_CODE_OK && search->run == NULL) {
        complain(NULL, "job \"%s\" has no run%s%s; see chronosctl run list --job %s", search->job, which, detail,
                 search->job);
        code = EXIT_CODE_NOT_FOUND;
    }
    if (code == EXIT_CODE_OK)
        (void)snprintf(ret, REFERENCE_SIZE, "%s", json_get_text(search->run, "id"));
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
