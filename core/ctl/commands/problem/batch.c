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

/* Appends the names of the jobs that --tag selects, each with its NUL. */
static int read_tagged_names(struct invocation *invocation, struct buffer *names)
{
    auto_buffer struct buffer path = {.limit = 0};
    auto_row_list struct row_list jobs = {.member = "jobs"};
    api_path(&path, "jobs", NULL, "?fields=name");
    int code = append_tag_filters(invocation, &path);
    if (code == EXIT_CODE_OK && path.failed)
        code = complain_usage("the filters are too long");
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, 0, &jobs);
    if (code != EXIT_CODE_OK)
        return code;
    if (jobs.count == 0) {
        complain(NULL, "no job has these tags");
        return EXIT_CODE_NOT_FOUND;
    }

    const cJSON *job;
    ROW_LIST_EACH(job, &jobs) {
        const char *name = json_get_text(job, "name");
        buffer_append(names, name, strlen(name) + 1);
    }
    return names->failed == STATUS_OK ? jobs.code : complain_no_memory();
}

static bool is_of_tagged_job(const void *names, const cJSON *problem)
{
    const char *name = json_get_text(problem, "job_name");
    return map_get(names, name, strlen(name)) != NULL;
}

int problems_keep_tagged(struct invocation *invocation, struct row_list *problems, int64_t limit)
{
    if (!arguments_has(&invocation->arguments, "tag"))
        return EXIT_CODE_OK;

    auto_buffer struct buffer names = {.limit = OUT_BYTES_MAX};
    int code = read_tagged_names(invocation, &names);
    if (code != EXIT_CODE_OK)
        return code;

    struct map tagged;
    bool is_whole = true;
    map_init(&tagged);
    for (char *name = names.data; name < names.data + names.size; name += strlen(name) + 1)
        is_whole &= map_put(&tagged, name, strlen(name), name, NULL) == STATUS_OK;

    code = is_whole ? row_list_keep(problems, "job_name", is_of_tagged_job, &tagged, limit) : complain_no_memory();
    map_deinit(&tagged);
    return code;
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

    auto_row_list struct row_list problems = {.member = "problems"};
    auto_json cJSON *answer = NULL;
    int code = problems_read_tagged(invocation, NULL, 0, &problems);
    if (code == EXIT_CODE_OK)
        code = row_list_to_json(&problems, &answer);
    *ret = cJSON_DetachItemFromObjectCaseSensitive(answer, "problems");
    return code;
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
