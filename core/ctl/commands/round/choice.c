/* Finds the rounds that an operand stands for; see choice.h. */
#include "ctl/commands/round/choice.h"

#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/round/steps.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/sets/sets.h"

enum {
    ROUNDS_LISTED_MAX = 20,
    SIBLINGS_READ_MAX = LATEST_DUE_READ_MAX + JOB_SETS_MAX, /* reaches all sets of the latest due time */
};

/* `job` is resolved. `statuses` may be NULL. *ret: the response, with the newest round first. */
static int list_rounds(struct invocation *invocation, const char *job, const char *statuses, int64_t limit, cJSON **ret)
{
    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "rounds", NULL, NULL);
    query_append(&path, "job", job);
    if (statuses != NULL)
        query_append(&path, "status", statuses);
    return rest_list(invocation, path.data, "rounds", limit, ret);
}

/* Returns the id of the problem's round, or of a run in it. For an item, it returns the parent round. */
static const char *round_of_problem(const cJSON *problem)
{
    const char *parent = json_get_string(problem, "parent_round");
    return parent != NULL ? parent : json_get_string(problem, "execution");
}

/* --- one round --- */

/* *ret: the id in `answer`; NULL: the job has no round. */
static int choose_round(struct invocation *invocation, const char *job, enum run_choice choice, cJSON **answer,
                        const char **ret)
{
    int code = list_rounds(invocation, job, NULL, 1, answer);
    const cJSON *round = cJSON_GetArrayItem(json_get(*answer, "rounds"), 0);
    *ret = json_get_string(round, "id");
    if (code != EXIT_CODE_OK || round == NULL || choice == RUN_CHOICE_OPEN)
        return code;

    const bool is_open = !is_terminal(round) && choice != RUN_CHOICE_ENDED;
    cJSON *problem = open_problem_get(invocation, job, RUN_CHOICE_NEWEST);
    const bool may_repair = json_get(problem, "parent_round") != NULL || run_serves_problem(round, problem);
    if (problem != NULL && !(is_open && may_repair)) {
        cJSON_Delete(*answer);
        *answer = problem;
        *ret = round_of_problem(problem);
        return EXIT_CODE_OK;
    }
    cJSON_Delete(problem);
    if (is_open || run_is_for_its_time(round))
        return EXIT_CODE_OK;

    cJSON_Delete(*answer);
    *answer = NULL;
    code = list_rounds(invocation, job, NULL, LATEST_DUE_READ_MAX, answer);
    *ret = json_get_string(run_latest_due(json_get(*answer, "rounds")), "id");
    return code;
}

int round_resolve(struct invocation *invocation, const char *text, enum run_choice choice, char ret[REFERENCE_SIZE])
{
    if (run_is_id(text))
        return resolve_execution(invocation, text, ret);

    char job[REFERENCE_SIZE];
    auto_json cJSON *answer = NULL;
    const char *id = NULL;
    int code = resolve_job(invocation, text, job);
    if (code == EXIT_CODE_OK)
        code = choose_round(invocation, job, choice, &answer, &id);
    if (code != EXIT_CODE_OK)
        return code;

    if (id != NULL)
        return resolve_execution(invocation, id, ret);
    complain(NULL, "job \"%s\" has no round; chronosctl job trigger begins one", text);
    return EXIT_CODE_NOT_FOUND;
}

/* --- the rounds that qualify --- */

struct candidates {
    struct invocation *invocation;
    const char *text, *verb;
    char job[REFERENCE_SIZE];
    cJSON *rounds;    /* an array, the preferred round first */
    bool is_for_item; /* only the problems of the item that --param names count */
};

/* The parameters of a round whose first job is outside the token's scope are unknown, so they count as different. */
static bool have_same_params(const cJSON *a, const cJSON *b)
{
    if (json_get_string(a, "job_name") == NULL || json_get_string(b, "job_name") == NULL)
        return false;

    const cJSON *x = json_get(a, "params"), *y = json_get(b, "params");
    return x == y || cJSON_Compare(x, y, true);
}

static bool have_same_due_time(const cJSON *a, const cJSON *b)
{
    return json_has_string(a, "scheduled_time", json_get_text(b, "scheduled_time"));
}

/* Returns a round of the array that has the same parameters, or NULL. */
static const cJSON *find_same_params(const cJSON *rounds, const cJSON *round)
{
    const cJSON *other;
    cJSON_ArrayForEach(other, rounds)
        if (have_same_params(other, round))
            return other;
    return NULL;
}

static bool are_ambiguous(const cJSON *rounds)
{
    const cJSON *round;
    cJSON_ArrayForEach(round, rounds)
        if (round != rounds->child && !have_same_params(rounds->child, round))
            return true;
    return false;
}

static int add_candidate(struct candidates *c, const cJSON *round)
{
    return cJSON_AddItemToArray(c->rounds, cJSON_Duplicate(round, true)) ? EXIT_CODE_OK : complain_no_memory();
}

static int refuse_to_choose(const struct candidates *c)
{
    const int count = cJSON_GetArraySize(c->rounds);
    complain(NULL, "\"%s\" stands for %d rounds with different parameters; name one by its id, or add --all to %s all:",
             c->text, count, c->verb);

    const cJSON *round;
    int listed = 0;
    bool has_items = false;
    cJSON_ArrayForEach(round, c->rounds) {
        has_items |= json_get(round, "items") != NULL;
        if (listed++ >= ROUNDS_LISTED_MAX)
            continue;
        auto_buffer struct buffer params = {.limit = CELL_TEXT_MAX};
        step_values_append(json_get(round, "params"), &params);
        complain(NULL, "  %s  %s  %s  %s", json_get_text(round, "id"), json_get_text(round, "scheduled_time"),
                 json_get_text(round, "status"), params.size > 0 ? params.data : "-");
    }
    if (count > ROUNDS_LISTED_MAX)
        complain(NULL, "  and %d more; see chronosctl round list --job %s", count - ROUNDS_LISTED_MAX, c->job);
    if (has_items && arguments_has(&c->invocation->arguments, "from"))
        complain(NULL, "with --from, --all also repeats the items that have succeeded");
    return EXIT_CODE_REFUSED;
}

static bool takes_all(const struct candidates *c)
{
    return arguments_switch(&c->invocation->arguments, "all", false);
}

/* Leaves only the preferred round, unless the command has --all. */
static int narrow_candidates(struct candidates *c)
{
    if (takes_all(c))
        return EXIT_CODE_OK;
    if (are_ambiguous(c->rounds))
        return refuse_to_choose(c);

    while (cJSON_GetArrayItem(c->rounds, 1) != NULL)
        cJSON_DeleteItemFromArray(c->rounds, 1);
    return EXIT_CODE_OK;
}

/* --- retry --- */

static bool has_step(const cJSON *graph, const char *job)
{
    const cJSON *step;
    cJSON_ArrayForEach(step, json_get(graph, "steps"))
        if (json_has_string(step, "job_name", job) || json_has_string(step, "job_id", job))
            return true;
    return false;
}

/* Whether the problem has each value of --param. */
static bool is_of_named_item(const struct candidates *c, const cJSON *problem)
{
    const char *param;
    for (size_t cursor = 0; (param = arguments_next(&c->invocation->arguments, "param", &cursor)) != NULL;) {
        char name[REFERENCE_SIZE];
        const size_t size = strcspn(param, "=");
        (void)snprintf(name, sizeof name, "%.*s", (int)size, param);
        if (param[size] != '=' || !json_has_string(json_get(problem, "params"), name, param + size + 1))
            return false;
    }
    return true;
}

/* Whether the problem has this due time. Times of the API sort as text. */
static bool has_due_time(const cJSON *problem, const char *due)
{
    const cJSON *range;
    cJSON_ArrayForEach(range, json_get(problem, "due_times"))
        if (strcmp(json_get_text(range, "from"), due) <= 0 && strcmp(due, json_get_text(range, "to")) <= 0)
            return true;
    return false;
}

/* Adds the other rounds of an item's problem. With `every_run_counts`, an item that has failed for several due times
 * has one problem, which names only the newest round. */
static int add_older_rounds(struct candidates *c, const cJSON *problem, const cJSON *newest, cJSON *seen)
{
    const char *first_job = json_get_string(newest, "job_name");
    const bool has_several = json_has_string(problem, "kind", "times") && json_get_int(problem, "count", 0) > 1;
    if (!has_several || first_job == NULL)
        return EXIT_CODE_OK;

    auto_json cJSON *answer = NULL;
    int code = list_rounds(c->invocation, first_job, "failed,running", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *round;
    cJSON_ArrayForEach(round, json_get(answer, "rounds")) {
        const bool is_new = json_get(seen, json_get_text(round, "id")) == NULL;
        if (!is_new || !have_same_params(round, newest))
            continue;
        if (!has_due_time(problem, json_get_text(round, "scheduled_time")))
            continue;

        if (cJSON_AddTrueToObject(seen, json_get_text(round, "id")) == NULL)
            return complain_no_memory();
        code = add_candidate(c, round);
        if (code != EXIT_CODE_OK)
            return code;
    }
    return EXIT_CODE_OK;
}

/* Adds the rounds of these problems that have a step of the job. `seen`: a set of ids. */
static int add_problem_rounds(struct candidates *c, const cJSON *problems, const cJSON *pipeline, cJSON *seen)
{
    const cJSON *problem;
    cJSON_ArrayForEach(problem, problems) {
        if (!problem_has_run(problem, RUN_CHOICE_NEWEST) || (c->is_for_item && !is_of_named_item(c, problem)))
            continue;
        if (pipeline != NULL && !has_step(pipeline, json_get_text(problem, "job_id")))
            continue;

        const bool takes_older = c->is_for_item && takes_all(c);
        if (!takes_older && json_get(seen, round_of_problem(problem)) != NULL)
            continue;

        auto_json cJSON *round = NULL;
        int code = round_get(c->invocation, round_of_problem(problem), &round);
        if (code != EXIT_CODE_OK)
            return code;

        const bool is_new = json_get(seen, json_get_text(round, "id")) == NULL;
        if (cJSON_AddTrueToObject(seen, json_get_text(round, "id")) == NULL)
            return complain_no_memory();
        if (is_new && has_step(round, c->job))
            code = add_candidate(c, round);
        if (code == EXIT_CODE_OK && takes_older && has_step(round, c->job))
            code = add_older_rounds(c, problem, round, seen);
        if (code != EXIT_CODE_OK)
            return code;
    }
    return EXIT_CODE_OK;
}

/* Adds the rounds of the problems of `job`. With `job` NULL, it adds those of all steps of `pipeline`. */
static int read_problem_rounds(struct candidates *c, const char *job, const cJSON *pipeline, cJSON *seen)
{
    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "problems", NULL, NULL);
    if (job != NULL)
        query_append(&path, "job", job);

    auto_json cJSON *answer = NULL;
    const int code = rest_list(c->invocation, path.data, "problems", 0, &answer);
    return code != EXIT_CODE_OK ? code : add_problem_rounds(c, json_get(answer, "problems"), pipeline, seen);
}

/* Adds the rounds with an open problem in any step, first those in which the named job has the problem. */
static int find_problem_rounds(struct candidates *c)
{
    auto_json cJSON *seen = cJSON_CreateObject();
    int code = read_problem_rounds(c, c->job, NULL, seen);
    if (code != EXIT_CODE_OK)
        return code;

    auto_buffer struct buffer path = {.limit = 0};
    auto_json cJSON *pipeline = NULL;
    api_path(&path, "jobs", c->job, "/pipeline");
    code = rest_json(c->invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &pipeline, NULL);
    if (code != EXIT_CODE_OK || cJSON_GetArraySize(json_get(pipeline, "steps")) < 2)
        return code;
    return read_problem_rounds(c, NULL, pipeline, seen);
}

/* Adds the rounds of the latest due time: the newest one for each set of values. */
static int find_latest_rounds(struct candidates *c)
{
    char id[REFERENCE_SIZE];
    auto_json cJSON *latest = NULL;
    auto_json cJSON *answer = NULL;
    int code = round_resolve(c->invocation, c->text, RUN_CHOICE_ENDED, id);
    if (code == EXIT_CODE_OK)
        code = round_get(c->invocation, id, &latest);

    const bool may_have_sets = json_get(latest, "params") != NULL || json_get_string(latest, "job_name") == NULL;
    if (code == EXIT_CODE_OK && may_have_sets)
        code = list_rounds(c->invocation, c->job, NULL, SIBLINGS_READ_MAX, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    /* Without --from, a successful round has nothing to repeat. */
    const bool takes_successes = arguments_has(&c->invocation->arguments, "from");
    const cJSON *round;
    cJSON_ArrayForEach(round, json_get(answer, "rounds")) {
        const bool has_work = takes_successes || !json_has_string(round, "status", "success");
        if (has_work && have_same_due_time(round, latest) && find_same_params(c->rounds, round) == NULL)
            code = add_candidate(c, round);
        if (code != EXIT_CODE_OK)
            return code;
    }
    return c->rounds->child == NULL ? add_candidate(c, latest) : EXIT_CODE_OK;
}

/* The oldest work runs first, so that the newest result is the one that stays. Times of the API sort as text. */
static void sort_oldest_first(cJSON *rounds)
{
    for (int left = cJSON_GetArraySize(rounds); left > 0; left--) {
        cJSON *oldest = rounds->child, *round = oldest;
        for (int i = 0; i < left; i++, round = round->next)
            if (strcmp(json_get_text(round, "scheduled_time"), json_get_text(oldest, "scheduled_time")) < 0)
                oldest = round;
        (void)cJSON_AddItemToArray(rounds, cJSON_DetachItemViaPointer(rounds, oldest)); /* neither is NULL */
    }
}

static int find_for_retry(struct candidates *c)
{
    /* The newest round with a problem may be one in which the named item has succeeded. */
    c->is_for_item = arguments_has(&c->invocation->arguments, "param");
    int code = find_problem_rounds(c);
    const bool item_has_no_problem = c->is_for_item && c->rounds->child == NULL;
    if (code == EXIT_CODE_OK && item_has_no_problem) {
        c->is_for_item = false;
        code = find_problem_rounds(c);
    }

    if (code == EXIT_CODE_OK && c->rounds->child == NULL)
        code = find_latest_rounds(c);
    if (code == EXIT_CODE_OK)
        code = narrow_candidates(c);
    sort_oldest_first(c->rounds);
    return code;
}

/* --- cancel --- */

/* Adds the open rounds. The newest comes first, so that no cancel makes room for a round that waits. */
static int find_for_cancel(struct candidates *c)
{
    auto_json cJSON *open = NULL;
    int code = list_rounds(c->invocation, c->job, "pending,running", 0, &open);
    const cJSON *round;
    cJSON_ArrayForEach(round, json_get(open, "rounds"))
        if (code == EXIT_CODE_OK)
            code = add_candidate(c, round);
    if (code == EXIT_CODE_OK)
        code = narrow_candidates(c);
    if (code != EXIT_CODE_OK || (takes_all(c) && c->rounds->child != NULL))
        return code;

    char id[REFERENCE_SIZE];
    auto_json cJSON *newest = NULL;
    code = round_resolve(c->invocation, c->text, RUN_CHOICE_OPEN, id);
    if (code == EXIT_CODE_OK)
        code = round_get(c->invocation, id, &newest);
    if (code != EXIT_CODE_OK || have_same_due_time(c->rounds->child, newest))
        return code;

    /* The name stands for the newest due time. If that has ended, the node says so. */
    cJSON_DeleteItemFromArray(c->rounds, 0);
    return add_candidate(c, newest);
}

/* --- both --- */

static int add_by_id(struct candidates *c)
{
    char id[REFERENCE_SIZE];
    const int code = resolve_execution(c->invocation, c->text, id);
    if (code != EXIT_CODE_OK)
        return code;

    auto_json cJSON *round = cJSON_CreateObject();
    return cJSON_AddStringToObject(round, "id", id) != NULL ? add_candidate(c, round) : complain_no_memory();
}

static int choose_rounds(struct candidates *c, int (*find)(struct candidates *c), cJSON **ret)
{
    *ret = c->rounds = cJSON_CreateArray();
    if (c->rounds == NULL)
        return complain_no_memory();
    if (run_is_id(c->text))
        return add_by_id(c);

    const int code = resolve_job(c->invocation, c->text, c->job);
    return code == EXIT_CODE_OK ? find(c) : code;
}

int rounds_choose_for_retry(struct invocation *invocation, const char *text, cJSON **ret)
{
    return choose_rounds(&(struct candidates){invocation, text, "retry", "", NULL, false}, find_for_retry, ret);
}

int rounds_choose_for_cancel(struct invocation *invocation, const char *text, cJSON **ret)
{
    return choose_rounds(&(struct candidates){invocation, text, "cancel", "", NULL, false}, find_for_cancel, ret);
}
