#include "ctl/commands/problem/batch.h"

#include <string.h>
#include <unistd.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/terminal.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/map.h"

/* --- the selection --- */

int problems_keep_tagged(struct invocation *invocation, cJSON *problems)
{
    if (!arguments_has(&invocation->arguments, "tag"))
        return EXIT_CODE_OK;

    auto_buffer struct buffer path = {.limit = 0};
    auto_json cJSON *answer = NULL;
    api_path(&path, "jobs", NULL, "?fields=name");
    int code = append_tag_filters(invocation, &path);
    if (code == EXIT_CODE_OK && path.failed)
        code = complain_usage("the filters are too long");
    if (code == EXIT_CODE_OK)
        code = rest_list(invocation, path.data, "jobs", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    if (cJSON_GetArraySize(json_get(answer, "jobs")) == 0) {
        complain(NULL, "no job has these tags");
        return EXIT_CODE_NOT_FOUND;
    }

    struct map names;
    cJSON *job;
    bool is_whole = true;
    map_init(&names);
    cJSON_ArrayForEach(job, json_get(answer, "jobs")) {
        const char *name = json_get_text(job, "name");
        is_whole &= map_put(&names, name, strlen(name), job, NULL) == STATUS_OK;
    }

    for (cJSON *problem = cJSON_GetArrayItem(problems, 0), *next; problem != NULL; problem = next) {
        const char *name = json_get_text(problem, "job_name");
        next = problem->next;
        if (map_get(&names, name, strlen(name)) == NULL)
            cJSON_Delete(cJSON_DetachItemViaPointer(problems, problem));
    }
    map_deinit(&names);
    return is_whole ? EXIT_CODE_OK : complain_no_memory();
}

/* Takes `problem`. */
static void add_once(cJSON *selected, cJSON *problem)
{
    const cJSON *other;
    cJSON_ArrayForEach(other, selected) {
        if (json_has_string(other, "id", json_get_text(problem, "id"))) {
            cJSON_Delete(problem);
            return;
        }
    }
    (void)cJSON_AddItemToArray(selected, problem); /* fails only for NULL */
}

static int add_problem(struct invocation *invocation, const char *text, cJSON *selected)
{
    char id[REFERENCE_SIZE];
    int code = resolve_problem(invocation, text, id);
    if (code != EXIT_CODE_OK)
        return code;

    auto_buffer struct buffer path = {.limit = 0};
    cJSON *problem = NULL;
    api_path(&path, "problems", id, NULL);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &problem, NULL);
    if (code == EXIT_CODE_OK)
        add_once(selected, problem);
    return code;
}

static int add_operand(struct invocation *invocation, const char *text, cJSON *selected)
{
    if (names_a_problem(invocation, text))
        return add_problem(invocation, text, selected);

    auto_json cJSON *answer = NULL;
    const int code = problems_get(invocation, text, 0, &answer);
    cJSON *problems = json_get(answer, "problems");
    if (code == EXIT_CODE_OK && cJSON_GetArraySize(problems) == 0)
        complain(NULL, "job \"%s\" has no problem", text);
    while (cJSON_GetArrayItem(problems, 0) != NULL)
        add_once(selected, cJSON_DetachItemFromArray(problems, 0));
    return code;
}

static bool is_blocked_by_one_of(const cJSON *problem, const cJSON *selected)
{
    const cJSON *cause, *name;
    if (!json_has_string(problem, "health", "blocked"))
        return false;
    cJSON_ArrayForEach(cause, selected)
        cJSON_ArrayForEach(name, json_get(cause, "blocks"))
            if (cJSON_IsString(name) && json_has_string(problem, "job_name", name->valuestring))
                return true;
    return false;
}

static int select_operands(struct invocation *invocation, cJSON *selected)
{
    const struct arguments *arguments = &invocation->arguments;
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const int code = add_operand(invocation, arguments->operands[i], selected);
        if (code != EXIT_CODE_OK) {
            complain(NULL, "nothing was changed");
            return code;
        }
    }

    /* What happens to a problem also happens to the jobs that it blocks. */
    for (cJSON *problem = selected->child, *next; problem != NULL; problem = next) {
        next = problem->next;
        if (is_blocked_by_one_of(problem, selected))
            cJSON_Delete(cJSON_DetachItemViaPointer(selected, problem));
    }
    return EXIT_CODE_OK;
}

int batch_select(struct invocation *invocation, cJSON **ret)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool has_tags = arguments_has(arguments, "tag");
    if (arguments->operand_count > 0) {
        if (has_tags)
            return complain_usage("give either jobs and problems, or --tag");
        *ret = cJSON_CreateArray();
        return *ret != NULL ? select_operands(invocation, *ret) : complain_no_memory();
    }
    if (!has_tags && !arguments_switch(arguments, "all", false))
        return complain_usage("%s needs jobs or problems, --tag KEY=VALUE or --all", arguments->command->name);

    auto_json cJSON *answer = NULL;
    const int code = problems_get(invocation, NULL, 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    *ret = cJSON_DetachItemFromObjectCaseSensitive(answer, "problems");
    return problems_keep_tagged(invocation, *ret);
}

/* --- plan and totals --- */

void batch_show_problem(struct invocation *invocation, const cJSON *problem)
{
    if (invocation->format != FORMAT_TABLE)
        return;

    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const char *subject = problem_words(invocation, problem, "subject", &room);
    text_append_safe(&invocation->out, subject, strlen(subject), TEXT_ONE_LINE);
    buffer_append_string(&invocation->out, ": ");
    const char *cause = problem_words(invocation, problem, "cause", &room);
    text_append_safe(&invocation->out, cause, strlen(cause), TEXT_ONE_LINE);
    if (json_get_string(problem, "job_state") != NULL)
        buffer_appendf(&invocation->out, " (the job is %s)",
                       json_has_string(problem, "job_state", "paused") ? "paused" : "disabled");
    buffer_append_char(&invocation->out, '\n');
}

int batch_confirm(struct invocation *invocation, int count)
{
    const struct arguments *arguments = &invocation->arguments;
    const int code = invocation_print(invocation);
    const bool is_agreed = arguments->operand_count > 0 || arguments_switch(arguments, "yes", false);
    const bool needs_answer = !is_agreed && count > 0;
    if (code != EXIT_CODE_OK || !needs_answer)
        return code;

    const char *verb = arguments->command->name, *noun = count == 1 ? "problem" : "problems";
    if (isatty(STDIN_FILENO) != 1)
        return complain_usage("nothing was changed; add --yes to %s %d %s", verb, count, noun);
    if (prompt_confirm("Do you want to %s %d %s?", verb, count, noun))
        return EXIT_CODE_OK;

    complain(NULL, "nothing was changed");
    return EXIT_CODE_REFUSED;
}

void batch_show_totals(struct invocation *invocation, int done, int total, const char *what)
{
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "%d of %d %s %s\n", done, total, total == 1 ? "problem" : "problems", what);
}
