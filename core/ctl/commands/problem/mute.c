/* mute create, list and delete. */
#include "ctl/commands/problem/mute.h"

#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/problem/batch.h"
#include "ctl/commands/time_flags.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

static void append_safe(struct invocation *invocation, const char *before, const cJSON *mute, const char *member)
{
    const char *text = json_get_text(mute, member);
    buffer_append_string(&invocation->out, before);
    text_append_safe(&invocation->out, text, strlen(text), TEXT_ONE_LINE);
}

/* "job backup; ends in 2h; the disk is being replaced (mute_...)" */
static void append_mute(struct invocation *invocation, const char *label, const cJSON *mute)
{
    char end[RELATIVE_TEXT_SIZE] = "?";
    int64_t until_ms = 0;
    if (json_get_time(mute, "until", &until_ms))
        show_relative(until_ms, invocation->now_ms, end);

    append_safe(invocation, label, mute, "subject");
    buffer_appendf(&invocation->out, "; ends %s", end);
    append_safe(invocation, "; ", mute, "comment");
    append_safe(invocation, " (", mute, "id");
    buffer_append_string(&invocation->out, ")\n");
}

static cJSON *drop_ended(cJSON *answer)
{
    cJSON *mutes = json_get(answer, "mutes");
    for (cJSON *mute = cJSON_GetArrayItem(mutes, 0), *next; mute != NULL; mute = next) {
        next = mute->next;
        if (json_has_string(mute, "state", "ended"))
            cJSON_Delete(cJSON_DetachItemViaPointer(mutes, mute));
    }
    return mutes;
}

void mutes_append(struct invocation *invocation, const char *job)
{
    enum { SHOWN_MAX = 10 };
    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "jobs", job, "/mutes");

    struct response response;
    struct error ignored;
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored))
        return;
    auto_json cJSON *answer = cJSON_ParseWithLength(response.body.data, response.body.size);
    response_deinit(&response);

    const cJSON *mutes = drop_ended(answer), *mute;
    int count = 0;
    cJSON_ArrayForEach(mute, mutes)
        if (count++ < SHOWN_MAX)
            append_mute(invocation, "muted:             ", mute);
    if (count > SHOWN_MAX)
        buffer_appendf(&invocation->out, "and %d more; see chronosctl mute list\n", count - SHOWN_MAX);
}

/* --- create --- */

static int read_selection(const struct arguments *arguments, cJSON *mute)
{
    struct error err;
    if (job_flags_tags(arguments, mute, &err) != STATUS_OK)
        return complain_usage("%s", err.message);

    const char *host = arguments_text(arguments, "host");
    if (host != NULL && cJSON_AddStringToObject(mute, "host", host) == NULL)
        return complain_no_memory();
    return EXIT_CODE_OK;
}

/* `job` may be NULL. */
static int create_one(struct invocation *invocation, cJSON *mute, const char *job)
{
    if (job != NULL) {
        char reference[REFERENCE_SIZE];
        const int found = resolve_job(invocation, job, reference);
        if (found != EXIT_CODE_OK)
            return found;
        cJSON_DeleteItemFromObjectCaseSensitive(mute, "job");
        if (cJSON_AddStringToObject(mute, "job", reference) == NULL)
            return complain_no_memory();
    }

    const struct request request = {.method = "POST", .path = "/api/v1/mutes", .once = true};
    auto_json cJSON *answer = NULL;
    const int code = send_job(invocation, NULL, &request, mute, &answer, NULL);
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->format == FORMAT_TABLE)
        append_mute(invocation, "muted ", answer);
    else if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", json_get_text(answer, "id"));
    else
        return invocation_show(invocation, answer);
    return EXIT_CODE_OK;
}

static bool selects_something(const struct arguments *arguments)
{
    return arguments->operand_count > 0 || arguments_has(arguments, "tag") || arguments_has(arguments, "host");
}

static int run_create(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    if (!selects_something(arguments))
        return complain_usage("mute create needs the names of jobs, --tag KEY=VALUE or --host HOST");
    if (!arguments_has(arguments, "until") && !arguments_has(arguments, "for"))
        return complain_usage("a mute needs an end: give --for DURATION or --until TIME");
    if (!arguments_has(arguments, "comment"))
        return complain_usage("mute create needs --comment: say why nobody needs the messages");

    auto_json cJSON *mute = cJSON_CreateObject();
    if (cJSON_AddStringToObject(mute, "comment", arguments_text(arguments, "comment")) == NULL)
        return complain_no_memory();
    int code = read_selection(arguments, mute);
    if (code == EXIT_CODE_OK)
        code = time_flags_put_end(arguments, invocation->now_ms, mute);
    if (code != EXIT_CODE_OK)
        return code;

    /* This warns of a mistyped tag. The mute is still created, because its jobs may come later. */
    auto_row_list struct row_list none = {.member = "problems"};
    code = problems_keep_tagged(invocation, &none, 0);
    if (code != EXIT_CODE_OK && code != EXIT_CODE_NOT_FOUND)
        return code;
    code = EXIT_CODE_OK;

    if (arguments->operand_count == 0)
        return create_one(invocation, mute, NULL);

    for (size_t i = 0; i < arguments->operand_count; i++) {
        const int one = create_one(invocation, mute, arguments->operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- list --- */

static int run_list(struct invocation *invocation)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"MUTED", .member = "subject"},
        {"ENDS", .member = "until", .write = cell_time},
        {"BY", .member = "updated_by"},
        {"COMMENT", .member = "comment"},
        END_OF_COLUMNS,
    };
    auto_json cJSON *answer = NULL;
    const int code = rest_list(invocation, "/api/v1/mutes", "mutes", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *mutes = drop_ended(answer), *mute;
    if (invocation->format == FORMAT_TABLE)
        return listing_show(invocation, (struct layout){.columns = columns}, mutes);
    if (invocation->format != FORMAT_NAME)
        return invocation_show(invocation, answer);
    cJSON_ArrayForEach(mute, mutes)
        buffer_appendf(&invocation->out, "%s\n", json_get_text(mute, "id"));
    return EXIT_CODE_OK;
}

/* --- delete --- */

static int delete_one(struct invocation *invocation, const cJSON *mute)
{
    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "mutes", json_get_text(mute, "id"), NULL);

    struct response response;
    const struct request request = {.method = "DELETE", .path = path.data, .once = true};
    const int code = rest_call(invocation, NULL, &request, &response);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);

    if (invocation->format == FORMAT_TABLE) {
        append_safe(invocation, "ended the mute of ", mute, "subject");
        buffer_append_char(&invocation->out, '\n');
    }
    return EXIT_CODE_OK;
}

static bool has_members(const cJSON *mute, const cJSON *wanted)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, wanted)
        if (!cJSON_Compare(member, json_get(mute, member->string), true))
            return false;
    return true;
}

static int want_operand(struct invocation *invocation, const cJSON *mutes, const char *operand, cJSON *wanted)
{
    const cJSON *mute;
    cJSON_ArrayForEach(mute, mutes)
        if (json_has_string(mute, "id", operand))
            return cJSON_AddStringToObject(wanted, "id", operand) != NULL ? EXIT_CODE_OK : complain_no_memory();

    auto_buffer struct buffer path = {.limit = 0};
    auto_json cJSON *job = NULL;
    api_path(&path, "jobs", operand, NULL);
    const struct request request = {.method = "GET", .path = path.data};
    const int code = rest_json(invocation, "no mute has this id", &request, &job, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    return cJSON_AddStringToObject(wanted, "job_id", json_get_text(job, "id")) != NULL ? EXIT_CODE_OK
                                                                                       : complain_no_memory();
}

/* `operand` may be NULL. */
static int delete_selected(struct invocation *invocation, const cJSON *mutes, const char *operand)
{
    auto_json cJSON *wanted = cJSON_CreateObject();
    if (wanted == NULL)
        return complain_no_memory();
    int code = read_selection(&invocation->arguments, wanted);
    if (code == EXIT_CODE_OK && operand != NULL)
        code = want_operand(invocation, mutes, operand, wanted);

    const cJSON *mute;
    int count = 0;
    cJSON_ArrayForEach(mute, mutes) {
        if (code != EXIT_CODE_OK || !has_members(mute, wanted))
            continue;
        code = delete_one(invocation, mute);
        count++;
    }
    if (code != EXIT_CODE_OK || count > 0)
        return code;

    complain(operand, "no mute matches; see chronosctl mute list");
    return EXIT_CODE_NOT_FOUND;
}

static int run_delete(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    if (!selects_something(arguments))
        return complain_usage("mute delete needs the ids of mutes, the names of jobs, --tag KEY=VALUE or --host HOST");

    auto_json cJSON *answer = NULL;
    int code = rest_list(invocation, "/api/v1/mutes", "mutes", 0, &answer);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *mutes = drop_ended(answer);
    if (arguments->operand_count == 0)
        return delete_selected(invocation, mutes, NULL);
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const int one = delete_selected(invocation, mutes, arguments->operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- flags and help --- */

static const struct flag create_flags[] = {
    JOB_TAG_FLAG,
    {"host", 0, FLAG_TEXT, "HOST", "only what happens on this host; a name, or a pattern such as 'web-*'"},
    {"until", 0, FLAG_TEXT, "TIME", "end, such as 18:00 or \"monday 06:00\", in this machine's time zone"},
    {"for", 0, FLAG_DURATION, "DURATION", "duration, instead of --until"},
    {"comment", 'm', FLAG_TEXT, "TEXT", "a comment that says why; required"},
    END_OF_FLAGS,
};

const struct command command_mute_create = {
    .group = "mute",
    .name = "create",
    .operands = "[JOB...]",
    .operands_max = ARGUMENTS_MAX,
    .flags = create_flags,
    .run = run_create,
    .summary = "Send no messages about jobs, a tag or a host for a time",
    .examples = "chronosctl mute create export --until \"monday 09:00\" --comment \"the vendor is down\"\n"
                "chronosctl mute create --host web-1 --for 2h --comment \"new disk\"\n",
    .details =
        "The jobs keep running, and their problems stay listed. If a problem is still open when the mute ends, the\n"
        "notifiers report it.\n",
};

const struct command command_mute_list = {
    .group = "mute",
    .name = "list",
    .operands = "",
    .flags = wide_flags,
    .run = run_list,
    .summary = "List the mutes that are in force",
    .examples = "chronosctl mute list\n",
};

static const struct flag delete_flags[] = {
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "end the mutes that were created with these tags; repeatable"},
    {"host", 0, FLAG_TEXT, "HOST", "end the mutes that were created with this host"},
    END_OF_FLAGS,
};

const struct command command_mute_delete = {
    .group = "mute",
    .name = "delete",
    .operands = "[MUTE|JOB]...",
    .operands_max = ARGUMENTS_MAX,
    .flags = delete_flags,
    .run = run_delete,
    .summary = "End mutes",
    .examples = "chronosctl mute delete export\n",
};
