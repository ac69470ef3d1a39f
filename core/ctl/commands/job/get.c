/* `job get`. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/commands/job/shown.h"
#include "ctl/commands/job/view.h"
#include "ctl/commands/overview.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/describe/defaults.h"
#include "model/fields.h"
#include "state/rows/record.h"

/* A line for each: "limit            number; min 1; default 10; Rows to load" */
static void append_params(struct invocation *invocation, const cJSON *params)
{
    const cJSON *param, *rule;
    struct buffer line;
    buffer_init(&line, OUT_BYTES_MAX);
    cJSON_ArrayForEach(param, params) {
        buffer_clear(&line);
        buffer_appendf(&line, "%-*s %s", MEMBER_NAME_WIDTH - 2, param->string,
                       cJSON_HasObjectItem(param, "default") ? "" : "required ");
        cJSON_ArrayForEach(rule, param) {
            const bool has_label = strcmp(rule->string, "type") != 0 && strcmp(rule->string, "description") != 0;
            buffer_appendf(&line, "%s%s%s", rule != param->child ? "; " : "", has_label ? rule->string : "",
                           has_label ? " " : "");
            if (cJSON_IsString(rule) && strcmp(rule->string, "default") != 0)
                buffer_append_string(&line, rule->valuestring);
            else
                json_print(&line, rule);
        }
        card_add(invocation, param == params->child ? "params" : "", CELL_PLAIN, line.data);
    }
    buffer_deinit(&line);
}

static void append_sets(struct invocation *invocation, const cJSON *sets)
{
    enum { SETS_SHOWN = 20 };
    const int count = cJSON_GetArraySize(sets);
    const cJSON *set = sets->child;
    struct buffer line;
    buffer_init(&line, OUT_BYTES_MAX);
    buffer_appendf(&line, "%d set%s", count, count == 1 ? "" : "s");
    append_member_line(invocation, (char[]){"each"}, true, line.data);
    for (int i = 0; i < SETS_SHOWN && set != NULL; i++, set = set->next) {
        buffer_clear(&line);
        buffer_append_string(&line, set->child != NULL ? "" : "the defaults");
        step_values_append(set, &line);
        card_add(invocation, "", CELL_PLAIN, line.data);
    }
    if (count > SETS_SHOWN) {
        buffer_clear(&line);
        buffer_appendf(&line, "... and %d more; -o yaml shows all", count - SETS_SHOWN);
        card_add(invocation, "", CELL_PLAIN, line.data);
    }
    buffer_deinit(&line);
}

/* A script keeps its lines. */
static void add_text_to_card(const struct invocation *invocation, const cJSON *member)
{
    auto_free char *copy = strdup(member->valuestring);
    for (char *rest = copy; rest != NULL && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        card_add(invocation, line == copy ? member->string : "", CELL_PLAIN, *line != '\0' ? line : " ");
    }
}

/* `non_default` is a list of JSON pointers; NULL: all fields are shown. `group` is NULL for a field of the job itself.
 */
static bool is_default(const cJSON *non_default, const char *group, const char *name)
{
    char pointer[ERROR_FIELD_SIZE];
    if (group != NULL)
        (void)snprintf(pointer, sizeof pointer, "/%s/%s", group, name);
    else
        (void)snprintf(pointer, sizeof pointer, "/%s", name);

    const cJSON *listed;
    cJSON_ArrayForEach(listed, non_default)
        if (cJSON_IsString(listed) && strcmp(listed->valuestring, pointer) == 0)
            return false;
    return non_default != NULL;
}

/* A line for each item of a list, and "name=value" for each field of a map that is no default. */
static void append_items(struct invocation *invocation, const cJSON *member, const cJSON *non_default)
{
    const cJSON *item;
    bool is_first = true;
    struct buffer text;
    buffer_init(&text, OUT_BYTES_MAX);
    cJSON_ArrayForEach(item, member) {
        if (item->string != NULL && is_default(non_default, member->string, item->string))
            continue;
        buffer_clear(&text);
        if (item->string != NULL)
            step_value_append(item, &text);
        else if (cJSON_IsObject(item))
            step_values_append(item, &text);
        else if (cJSON_IsString(item))
            buffer_append_string(&text, item->valuestring);
        else
            json_print(&text, item);
        append_member_line(invocation, member->string, is_first, text.data);
        is_first = false;
    }
    buffer_deinit(&text);
}

static void append_setting(struct invocation *invocation, const cJSON *member, const cJSON *non_default)
{
    if (cJSON_IsString(member) && strchr(member->valuestring, '\n') != NULL)
        add_text_to_card(invocation, member);
    else if (member->child != NULL)
        append_items(invocation, member, non_default);
    else
        append_member(invocation, member);
}

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

static bool says_nothing(const cJSON *job, const cJSON *member, const cJSON *non_default)
{
    const char *name = member->string;
    if (strcmp(name, "executor") == 0)
        return cJSON_IsString(member) && strcmp(member->valuestring, "shell") == 0; /* The line `command` says it. */
    if (strcmp(name, "max_concurrent") == 0 && json_get(job, "each") != NULL)
        return false; /* Even its default makes sets wait. */
    if (is_among(name, job_field_names(JOB_NAMES_WRITABLE)))
        return is_default(non_default, NULL, name);
    if (strcmp(name, "running") == 0)
        return cJSON_GetNumberValue(member) == 0;
    return is_among(name, (const char *const[]){"id", "created_at", NULL}) || cJSON_IsNull(member);
}

static int get_more(struct invocation *invocation, const char *reference, const char *tail, cJSON **ret)
{
    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, "jobs", reference, tail);
    return rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
}

static int get_non_default(struct invocation *invocation, const char *reference, cJSON **ret)
{
    auto_json cJSON *forms = NULL;
    const int code = get_more(invocation, reference, "/file", &forms);
    *ret = cJSON_DetachItemFromObjectCaseSensitive(forms, "non_default");
    return code;
}

/* A line with the node's own wording, if `text` has one. */
static void append_wording(struct invocation *invocation, char *name, const cJSON *text)
{
    if (cJSON_IsString(text))
        append_member_line(invocation, name, true, text->valuestring);
}

static void append_finding(struct invocation *invocation, const cJSON *finding)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    overview_describe_finding(invocation, finding, &text);
    if (text.size > 0)
        append_member_line(invocation, (char[]){"warning"}, true, text.data);
}

/* The node's text has the code of the reason. */
static void append_skips(struct invocation *invocation, const cJSON *skips)
{
    const enum reason reason = reason_parse(json_get_text(skips, "reason"));
    if (reason == REASON_NONE) {
        append_wording(invocation, (char[]){"skipped"}, json_get(skips, "text"));
        return;
    }

    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&text, "%d of the last %d runs", (int)json_get_int(skips, "skipped", 0),
                   (int)json_get_int(skips, "runs", 0));
    if (reason == REASON_NO_NODE)
        buffer_append_string(&text, ", mainly because no node could run the job");
    else if (reason == REASON_OVERLAP)
        buffer_append_string(&text, ". The main reason: Another run of the job, or its round, had not ended.");
    else
        buffer_appendf(&text, ". The main reason: %s", reason_sentence(reason));
    card_add(invocation, "skipped", CELL_PLAIN, text.data);
}

static void append_field(struct invocation *invocation, const cJSON *member, const cJSON *non_default)
{
    const char *name = member->string;
    const struct job_field *field = job_field_lookup("", name);
    const bool is_setting = field != NULL && field->value != JOB_VALUE_ANSWER;
    const bool has_one_line = strcmp(name, "schedule") == 0 || strcmp(name, "tags") == 0;

    if (strcmp(name, "params") == 0 && cJSON_IsObject(member)) {
        append_params(invocation, member);
    } else if (strcmp(name, "each") == 0 && cJSON_IsArray(member)) {
        append_sets(invocation, member);
    } else if (is_setting && !has_one_line) {
        const bool is_in_every_job = field->value == JOB_VALUE_GROUP && field->standard != NULL;
        append_setting(invocation, member, is_in_every_job ? non_default : NULL);
    } else {
        append_member(invocation, member);
    }
}

/* False: the policy has further settings, so it needs a line for each. */
static bool add_retries(const struct invocation *invocation, const cJSON *policy, const cJSON *non_default)
{
    const cJSON *setting;
    cJSON_ArrayForEach(setting, json_get(non_default, "retry_policy"))
        if (!is_among(setting->string, (const char *const[]){"max_attempts", "initial_interval", "max_interval", NULL}))
            return false;
    const int attempts = (int)json_get_int(policy, "max_attempts", 0);
    if (attempts < 2)
        return false;

    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&text, "up to %d attempts in all, %s", attempts, json_get_text(policy, "initial_interval"));
    if (attempts > 2 && !json_has_string(policy, "max_interval", json_get_text(policy, "initial_interval")))
        buffer_appendf(&text, " to %s", json_get_text(policy, "max_interval"));
    buffer_append_string(&text, " apart");
    card_add(invocation, "retries", CELL_PLAIN, text.data);
    return true;
}

/* False: the field needs no other form. `non_default` NULL: all settings are shown. */
static bool add_to_card(const struct invocation *invocation, const cJSON *member, const cJSON *overview,
                        const cJSON *non_default)
{
    if (strcmp(member->string, "retry_policy") == 0)
        return non_default != NULL && add_retries(invocation, member, non_default);

    const bool has_limits = json_has_string(overview, "concurrency", "forbid") &&
                            json_get_given(overview, "ping") == NULL &&
                            cJSON_GetArraySize(json_get(overview, "summary")) > 2;
    if (strcmp(member->string, "timeout") == 0)
        return has_limits; /* The summary has the line "Timeout". */

    const bool is_one_node = strcmp(member->string, "placement") == 0 && cJSON_GetArraySize(member) == 1 &&
                             json_get_string(member, "node") != NULL;
    return is_one_node && json_get(overview, "summary") != NULL; /* The summary names the node. */
}

static int describe_job(struct invocation *invocation, cJSON *job, const char *reference)
{
    const bool is_wide = arguments_switch(&invocation->arguments, "wide", false);
    auto_json cJSON *overview = NULL;
    auto_json cJSON *attention = NULL;
    auto_json cJSON *non_default = NULL;
    int code = get_more(invocation, reference, "?overview=true", &overview);
    if (code == EXIT_CODE_OK)
        code = get_more(invocation, reference, "/attention", &attention);
    if (code == EXIT_CODE_OK && !is_wide)
        code = get_non_default(invocation, reference, &non_default);
    if (code != EXIT_CODE_OK)
        return code;

    const bool has_placement_map = cJSON_IsObject(json_get(job, "placement"));
    const bool has_waiting = cJSON_HasObjectItem(job, "open_runs"); /* `running` includes some of them */
    const cJSON *member;
    struct card card;
    job_view_begin(invocation, &card, job);
    cJSON_ArrayForEach(member, json_get(job, "config"))
        append_setting(invocation, member, NULL);
    job_view_add_overview(invocation, job, overview);
    cJSON_ArrayForEach(member, job) {
        if (job_view_covers(member->string, is_wide))
            continue;
        if (!is_wide && says_nothing(job, member, non_default))
            continue;
        if (!is_wide && strcmp(member->string, "stays_on") == 0)
            continue; /* The summary says it. */
        if (has_waiting && strcmp(member->string, "running") == 0)
            continue;
        if (add_to_card(invocation, member, overview, non_default))
            continue;

        append_field(invocation, member, non_default);
        if (strcmp(member->string, "placement") == 0 && has_placement_map)
            append_wording(invocation, (char[]){"runs_on"}, json_get(overview, "placement_description"));
    }
    if (!has_placement_map && json_get(overview, "home") != NULL)
        append_wording(invocation, (char[]){"runs_on"}, json_get(overview, "placement_description"));
    append_skips(invocation, json_get(overview, "recent_skips"));
    cJSON_ArrayForEach(member, json_get(attention, "findings"))
        append_finding(invocation, member);

    card_end(invocation);
    return EXIT_CODE_OK;
}

static int get_job(struct invocation *invocation, const char *text)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *job = NULL;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, NULL);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    secret_urls_prepare(invocation, job, SHOWS_ALL_URLS);
    if (invocation->format == FORMAT_TABLE)
        code = describe_job(invocation, job, reference);
    else
        code = show_job_done_with_urls(invocation, job, "", SHOWS_ALL_URLS);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        problems_append_of_job(invocation, reference, shown_health_of(json_get(job, "health")).reason);
    cJSON_Delete(job);
    return code;
}

static int run_job_get(struct invocation *invocation)
{
    return get_job(invocation, invocation->arguments.operands[0]);
}

static const struct flag get_flags[] = {
    {"wide", 0, FLAG_SWITCH, NULL, "also show the defaults and the id"},
    END_OF_FLAGS,
};

const struct command command_job_get = {
    .group = "job",
    .name = "get",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = get_flags,
    .run = run_job_get,
    .summary = "Show a job and its next due times",
    .examples = "chronosctl job get nightly\n"
                "chronosctl job get nightly -o yaml > nightly.yaml\n",
};
