/* round retry. */
#include <stdio.h>

#include "ctl/client/listing.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/choice.h"
#include "ctl/commands/round/items.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/round/steps.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { BODY_MAX = 1 << 20 };

/* The NAME of "JOB.NAME=VALUE" if it is about `job`; size 0 otherwise. Names of jobs can have dots. */
static struct bytes output_name(const char *text, const char *job)
{
    const size_t size = strlen(job);
    if (strncmp(text, job, size) != 0 || text[size] != '.')
        return (struct bytes){NULL, 0};
    const char *name = text + size + 1;
    const size_t name_size = strcspn(name, ".=");
    return (struct bytes){name, name[name_size] == '=' ? name_size : 0};
}

static bool is_of_mark(const struct arguments *arguments, const char *text)
{
    const char *job;
    for (size_t at = 0; (job = arguments_next(arguments, "mark-done", &at)) != NULL;)
        if (output_name(text, job).size > 0)
            return true;
    return false;
}

static int check_outputs(const struct arguments *arguments)
{
    const char *text;
    for (size_t cursor = 0; (text = arguments_next(arguments, "with-output", &cursor)) != NULL;) {
        const size_t size = strcspn(text, "=");
        if (text[size] != '=' || memchr(text, '.', size) == NULL)
            return complain_usage("--with-output \"%.*s\": write JOB.NAME=VALUE", (int)strcspn(text, "="), text);
        if (!utf8_valid(text, strlen(text), NULL))
            return complain_usage("--with-output \"%.*s\": the value is not UTF-8", (int)strcspn(text, "="), text);
    }
    return EXIT_CODE_OK;
}

/* `job` NULL: those of the steps that are not marked, with the names of their jobs. */
static void write_outputs(const struct arguments *arguments, const char *job, struct json_writer *w)
{
    char key[2 * REFERENCE_SIZE];
    const char *text;
    json_key(w, "outputs");
    json_object_begin(w);
    for (size_t cursor = 0; (text = arguments_next(arguments, "with-output", &cursor)) != NULL;) {
        const struct bytes name = job != NULL ? output_name(text, job) : (struct bytes){text, strcspn(text, "=")};
        if (name.size == 0 || (job == NULL && is_of_mark(arguments, text)))
            continue;
        (void)snprintf(key, sizeof key, "%.*s", (int)name.size, (const char *)name.data);
        json_member_string(w, key, (const char *)name.data + name.size + 1);
    }
    json_object_end(w);
}

/* Writes the values of the flag as the member `key`, if there are any. */
static int write_jobs(struct invocation *invocation, const char *flag, const char *key, struct json_writer *w)
{
    const struct arguments *arguments = &invocation->arguments;
    char reference[REFERENCE_SIZE];
    const char *job;
    if (!arguments_has(arguments, flag))
        return EXIT_CODE_OK;
    json_key(w, key);
    json_array_begin(w);
    for (size_t cursor = 0; (job = arguments_next(arguments, flag, &cursor)) != NULL;) {
        const int code = resolve_job(invocation, job, reference);
        if (code != EXIT_CODE_OK)
            return code;
        if (strcmp(flag, "from") == 0) {
            json_string(w, reference);
            continue;
        }
        json_object_begin(w);
        json_member_string(w, "job", reference);
        write_outputs(arguments, job, w);
        json_object_end(w);
    }
    json_array_end(w);
    return EXIT_CODE_OK;
}

static int write_body(struct invocation *invocation, struct buffer *body)
{
    struct json_writer w = json_writer_on(body);
    json_object_begin(&w);
    int code = write_jobs(invocation, "from", "from", &w);
    if (code == EXIT_CODE_OK)
        code = write_jobs(invocation, "mark-done", "mark_done", &w);
    if (code != EXIT_CODE_OK)
        return code;
    const bool is_for_list =
        arguments_has(&invocation->arguments, "from") && !arguments_has(&invocation->arguments, "param");
    if (is_for_list && arguments_switch(&invocation->arguments, "all", false))
        json_member_bool(&w, "all_items", true);
    if (arguments_switch(&invocation->arguments, "include-lost", false))
        json_member_bool(&w, "include_lost", true);
    if (arguments_has(&invocation->arguments, "with-output"))
        write_outputs(&invocation->arguments, NULL, &w);
    if (arguments_has(&invocation->arguments, "comment"))
        json_member_string(&w, "comment", arguments_text(&invocation->arguments, "comment"));
    json_object_end(&w);
    return body->failed == STATUS_OK ? EXIT_CODE_OK : complain_usage("the flags are too large");
}

static int send_resume(struct invocation *invocation, const char *id, bool is_dry, cJSON **ret)
{
    struct buffer path, body;
    const char *action = is_dry ? "/resume?dry_run=true" : "/resume";
    api_path(&path, "rounds", id, arguments_switch(&invocation->arguments, "skip", false) ? "/skip" : action);
    buffer_init(&body, BODY_MAX);
    int code = write_body(invocation, &body);
    const struct request request = {
        .method = "POST", .path = path.data, .body = body.data, .repeatable = is_dry, .once = !is_dry};
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &request, ret, NULL);
    buffer_deinit(&body);
    buffer_deinit(&path);
    return code;
}

static const char *action_words(const cJSON *step)
{
    if (step_is_deleted(step) && !json_has_string(step, "action", "keep"))
        return "is left out";
    if (json_has_string(step, "action", "run"))
        return "runs now";
    if (json_has_string(step, "action", "items"))
        return "resumes for its items";
    if (json_has_string(step, "action", "mark_done"))
        return "is marked as done";
    return json_has_string(step, "action", "follow") ? "follows its parents" : "keeps its result";
}

static void cell_action(struct cell *cell)
{
    cell_put(cell, json_has_string(cell->object, "action", "keep") ? CELL_FAINT : CELL_PLAIN,
             action_words(cell->object));
}

static void add_remark(struct cell *cell, const char *remark)
{
    buffer_appendf(cell->text, "%s%s", cell->text->size > 0 ? "; " : "", remark);
}

static void cell_remarks(struct cell *cell)
{
    const cJSON *step = cell->object, *name;
    if (step_is_deleted(step))
        add_remark(cell, "deleted");
    if (json_get(step, "items") != NULL) {
        add_remark(cell, "items: ");
        buffer_appendf(cell->text, "%d", json_get(step, "items")->valueint);
    }
    if (json_has_true(step, "changed"))
        add_remark(cell, "changed since its run");
    if (json_has_true(step, "has_newer_success"))
        add_remark(cell, "has succeeded for a later time");
    cJSON_ArrayForEach(name, json_get(step, "missing_outputs")) {
        add_remark(cell, "would fail without --with-output");
        buffer_appendf(cell->text, " %s=VALUE", cJSON_IsString(name) ? name->valuestring : "?");
    }
}

static int show_preview(struct invocation *invocation, const cJSON *answer)
{
    static const struct column columns[] = {
        {"STEP", .write = cell_step_name},
        {"ACTION", .write = cell_action},
        {"JOB", .write = cell_remarks},
        END_OF_COLUMNS,
    };
    const cJSON *steps = json_get(answer, "steps"), *step;
    const bool is_large = cJSON_GetArraySize(steps) > STEPS_SHOWN_MAX;
    struct listing listing;
    bool names_hosts = false;
    int left_out = 0;
    if (invocation->format != FORMAT_TABLE)
        return invocation->format == FORMAT_NAME ? EXIT_CODE_OK : invocation_show(invocation, answer);
    listing_init(&listing, invocation, (struct layout){.columns = columns});
    cJSON_ArrayForEach(step, steps) {
        names_hosts |= json_has_true(step, "only_missing");
        if (is_large && json_has_string(step, "action", "keep"))
            left_out++;
        else
            listing_add(&listing, step);
    }
    const int code = invocation_table(invocation, &listing.table);
    if (left_out > 0)
        buffer_appendf(&invocation->out, "other steps that keep their results: %d\n", left_out);
    if (names_hosts)
        round_show_plan(invocation, answer);
    return code;
}

static int resume_one(struct invocation *invocation, const char *id, bool is_one_of_several)
{
    const bool is_dry = arguments_switch(&invocation->arguments, "dry-run", false);
    const bool waits = arguments_switch(&invocation->arguments, "wait", false);
    cJSON *answer;
    int code = send_resume(invocation, id, is_dry, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    if (is_dry && invocation->format == FORMAT_TABLE && is_one_of_several)
        buffer_appendf(&invocation->out, "round %s:\n", id);
    if (is_dry)
        code = show_preview(invocation, answer);
    else if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "round %s resumed\n", json_get_text(answer, "id"));
    else if (!waits)
        code = round_show(invocation, answer, false);
    if (!is_dry)
        round_show_plan(invocation, answer);
    show_warnings(NULL, json_get(answer, "warnings"));
    cJSON_Delete(answer);
    return waits ? round_follow(invocation, id) : code;
}

/* With --wait, it follows the parent round, because the steps that gather are there. */
static int skip_one(struct invocation *invocation, const char *id, bool is_last)
{
    auto_json cJSON *answer = NULL;
    int code = send_resume(invocation, id, false, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *item = json_get(answer, "item");
    const bool waits = is_last && arguments_switch(&invocation->arguments, "wait", false);
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "item %s of round %s (due %s) skipped\n", json_get_text(item, "name"),
                       json_get_text(item, "parent"), json_get_text(answer, "scheduled_time"));
    else if (!waits)
        code = round_show(invocation, answer, false);
    return waits ? round_follow(invocation, json_get_text(item, "parent")) : code;
}

/* `rounds`: objects with "id". */
static int resume_all(struct invocation *invocation, const cJSON *rounds)
{
    const bool are_several = invocation->arguments.operand_count > 1 || cJSON_GetArraySize(rounds) > 1;
    const bool skips = arguments_switch(&invocation->arguments, "skip", false);
    int code = EXIT_CODE_OK;
    const cJSON *round;
    cJSON_ArrayForEach(round, rounds) {
        const char *id = json_get_text(round, "id");
        const int one = skips ? skip_one(invocation, id, round->next == NULL) : resume_one(invocation, id, are_several);
        if (one == EXIT_CODE_UNREACHABLE)
            return one;
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

static int resume_operand(struct invocation *invocation, const char *operand)
{
    auto_json cJSON *rounds = NULL;
    int code = rounds_choose_for_retry(invocation, operand, &rounds);
    if (code != EXIT_CODE_OK)
        return code;
    if (!arguments_has(&invocation->arguments, "param"))
        return resume_all(invocation, rounds);

    const cJSON *round;
    cJSON_ArrayForEach(round, rounds) {
        auto_json cJSON *items = NULL;
        int one = items_choose(invocation, json_get_text(round, "id"), &items);
        if (one == EXIT_CODE_OK)
            one = resume_all(invocation, items);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

static int check_skip(const struct arguments *arguments)
{
    static const char *const others[] = {"from", "include-lost", "mark-done", "with-output", "dry-run"};
    if (!arguments_switch(arguments, "skip", false))
        return EXIT_CODE_OK;

    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (arguments_has(arguments, others[i]))
            return complain_usage("--skip repeats nothing, so it cannot be combined with --%s", others[i]);
    if (!arguments_has(arguments, "comment"))
        return complain_usage("--skip needs --comment: say why the item is left out");
    return EXIT_CODE_OK;
}

static int run_round_retry(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_dry = arguments_switch(arguments, "dry-run", false);
    const bool waits = arguments_switch(arguments, "wait", false);
    if (is_dry && waits)
        return complain_usage("--dry-run starts nothing that --wait could wait for");
    int code = check_outputs(arguments);
    if (code == EXIT_CODE_OK)
        code = check_skip(arguments);
    if (code != EXIT_CODE_OK)
        return code;
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const int one = resume_operand(invocation, arguments->operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

static const struct flag resume_flags[] = {
    {"from", 0, FLAG_LIST, "JOB", "repeat this step, even if it succeeded, instead of the failed ones; repeatable"},
    {"all", 0, FLAG_SWITCH, NULL,
     "all rounds that the name stands for, or all items of --param; with --from, also the items that have succeeded"},
    {"include-lost", 0, FLAG_SWITCH, NULL,
     "also repeat steps whose result is unknown, although they may have done their work"},
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "only the item of the round's list that has this value; repeatable"},
    {"skip", 0, FLAG_SWITCH, NULL, "leave the item out instead, so that the round goes on without it; needs --comment"},
    {"mark-done", 0, FLAG_LIST, "JOB", "count this step as a success, without a run; repeatable"},
    {"with-output", 0, FLAG_LIST, "JOB.NAME=VALUE",
     "supply an output of a --mark-done step, or another missing output; repeatable"},
    {"comment", 0, FLAG_TEXT, "TEXT", "the reason, for the audit log"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "show what each step would do and which jobs have changed, start nothing"},
    {"wait", 0, FLAG_SWITCH, NULL, "follow the round to its end; exit code 4 if it does not succeed"},
    END_OF_FLAGS,
};

const struct command command_round_retry = {
    .group = "round",
    .name = "retry",
    .operands = "ROUND...",
    .operands_min = 1,
    .operands_max = ARGUMENTS_MAX,
    .flags = resume_flags,
    .run = run_round_retry,
    .summary = "Repeat the failed steps of a round, and the steps that depend on them",
    .examples = "chronosctl round retry extract --dry-run\n"
                "chronosctl round retry extract --wait\n"
                "chronosctl round retry exec_01k5 --from transform\n"
                "chronosctl round retry extract --mark-done extract --with-output extract.file=/srv/day.csv\n"
                "chronosctl round retry customers -p customer=shop13 --skip --comment 'billed by hand'\n",
    .details =
        "The steps get the round's parameters, outputs and due time, and use the jobs as they are now. A step for\n"
        "all hosts or nodes runs only where it has not succeeded, unless you name it with --from. Several rounds\n"
        "are retried in the given order. With --wait, each round starts when the previous round has ended.\n"
        "A job's name stands for the round with an open problem in any step, or else for the newest round. If rounds\n"
        "with different parameters qualify, the command lists them and fails, unless you add --all.\n",
};
