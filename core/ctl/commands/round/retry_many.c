/* retry for several problems. It plans all of them before it starts the first, and a refusal stops no other. */
#include "ctl/commands/problem/batch.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/retry.h"
#include "ctl/commands/round/round.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

struct batch {
    struct invocation *invocation;
    const cJSON *body;
    cJSON *problems; /* each gets the node's newest response as `retry`, unless that was a refusal */
    int total;       /* with unfinished work */
    int code;        /* of the first failure */
    bool is_unreachable;
};

/* Returns whether the step has succeeded. */
static bool note_result(struct batch *b, int code)
{
    if (b->code == EXIT_CODE_OK)
        b->code = code;
    b->is_unreachable |= code == EXIT_CODE_UNREACHABLE;
    return code == EXIT_CODE_OK;
}

static bool send_one(struct batch *b, cJSON *problem, bool is_dry)
{
    cJSON *answer = NULL;
    cJSON_DeleteItemFromObjectCaseSensitive(problem, "retry");
    if (b->is_unreachable)
        return false;

    const int code = retry_send(b->invocation, json_get_text(problem, "id"), is_dry, b->body, &answer);
    if (!note_result(b, code)) {
        complain(json_get_text(problem, "subject"), "not retried");
        return false;
    }
    return cJSON_AddItemToObjectCS(problem, "retry", answer);
}

static int plan_all(struct batch *b)
{
    cJSON *problem;
    int count = 0;
    cJSON_ArrayForEach(problem, b->problems) {
        if (!json_has_true(problem, "can_retry")) {
            complain(json_get_text(problem, "subject"), "a retry does not help; try: %s",
                     json_get_text(problem, "command"));
            continue;
        }
        b->total++;
        if (!send_one(b, problem, true))
            continue;

        count++;
        batch_show_problem(b->invocation, problem);
        round_show_plan(b->invocation, json_get(problem, "retry"));
    }
    return count;
}

static int start_all(struct batch *b)
{
    cJSON *problem;
    int count = 0;
    cJSON_ArrayForEach(problem, b->problems) {
        if (json_get(problem, "retry") == NULL)
            continue;
        count += send_one(b, problem, false);
        show_warnings(NULL, json_get(json_get(problem, "retry"), "warnings"));
    }
    return count;
}

static int wait_for_all(struct batch *b)
{
    const cJSON *problem;
    int count = 0;
    cJSON_ArrayForEach(problem, b->problems)
        if (json_get(problem, "retry") != NULL && !b->is_unreachable)
            count += note_result(b, retry_wait(b->invocation, json_get(problem, "retry")));
    return count;
}

static int show_result(struct batch *b, int count, bool is_dry)
{
    struct invocation *invocation = b->invocation;
    batch_show_totals(invocation, count, b->total, is_dry ? "would be retried" : "retried");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        (void)note_result(b, invocation_show(invocation, b->problems));
    if (invocation->format != FORMAT_NAME || is_dry)
        return b->code;

    const cJSON *problem, *round;
    cJSON_ArrayForEach(problem, b->problems)
        cJSON_ArrayForEach(round, json_get(json_get(problem, "retry"), "rounds"))
            buffer_appendf(&invocation->out, "%s\n", cJSON_IsString(round) ? round->valuestring : "?");
    return b->code;
}

int retry_many(struct invocation *invocation, const cJSON *body)
{
    const struct arguments *arguments = &invocation->arguments;
    if (arguments_has(arguments, "param"))
        return complain_usage("--param corrects the values of one problem; retry that problem alone");

    auto_json cJSON *problems = NULL;
    int code = batch_select(invocation, &problems);
    if (code != EXIT_CODE_OK)
        return code;

    struct batch b = {.invocation = invocation, .body = body, .problems = problems};
    const int planned = plan_all(&b);
    if (arguments_switch(arguments, "dry-run", false))
        return show_result(&b, planned, true);

    code = batch_confirm(invocation, planned);
    if (code != EXIT_CODE_OK)
        return code;

    const int started = start_all(&b);
    if (!arguments_switch(arguments, "wait", false))
        return show_result(&b, started, false);

    const int solved = wait_for_all(&b);
    batch_show_totals(invocation, started, b.total, "retried");
    batch_show_totals(invocation, solved, b.total, "solved");
    return b.code;
}
