/* cron list and get. */
#include <inttypes.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/cron/cron.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { TWINS_SHOWN_MAX = 10, TWIN_HOSTS_WIDTH = 40, FAILURES_SHOWN_MAX = 10 };

/* --- list --- */

static const char *result_of(const cJSON *group)
{
    return json_get_string(json_get(group, "last_result"), "status");
}

static enum cell_style style_of(const cJSON *group)
{
    const char *result = json_get_text(json_get(group, "last_result"), "status");
    if (strcmp(result, "declined") == 0 || strncmp(result, "left_to_", strlen("left_to_")) == 0)
        return CELL_PLAIN;
    if (result_of(group) != NULL)
        return strcmp(result_of(group), "success") == 0 ? CELL_GOOD : CELL_BAD;
    return cron_status_style(json_get_text(group, "status"));
}

/* The result of a watched group, and the reason of a blocked, edited or unknown one, say more than the status. */
static const char *word_of(const cJSON *group)
{
    if (result_of(group) != NULL)
        return result_of(group);
    const bool has_reason = json_has_string(group, "status", "blocked") ||
                            json_has_string(group, "reason", "unknown") || cron_group_is_edited(group);
    return json_get_text(group, has_reason ? "reason" : "status");
}

static int64_t count_word(const cJSON *from, const cJSON *end, const char *word)
{
    int64_t count = 0;
    for (const cJSON *group = from; group != end; group = group->next)
        count += strcmp(word_of(group), word) == 0 ? json_get_int(group, "count", 0) : 0;
    return count;
}

/* "adopted", or "19 adopted, 1 failed" */
static void cell_entry_status(struct cell *cell)
{
    const cJSON *entry = cell->object, *groups = json_get(entry, "groups"), *group;
    cJSON_ArrayForEach(group, groups) {
        const char *word = word_of(group);
        const int64_t count = count_word(group, NULL, word);
        const enum cell_style own = json_has_string(group, "reason", "edited") ? CELL_BAD : style_of(group);
        if (count_word(groups->child, group, word) > 0)
            continue;
        if (cell->text->size == 0 || own == CELL_BAD)
            cell->style = own;
        else if (cell->style != CELL_BAD)
            cell->style = CELL_PLAIN;
        if (count < json_get_int(entry, "count", 0))
            buffer_appendf(cell->text, "%s%" PRId64 " ", cell->text->size > 0 ? ", " : "", count);
        buffer_append_string(cell->text, word);
    }
}

static void cell_first_time(struct cell *cell)
{
    cell_put_time(cell, cJSON_GetStringValue(cJSON_GetArrayItem(cell_value(cell), 0)));
}

static void cell_entry(struct cell *cell)
{
    char id[CRON_SHORT_ID_SIZE];
    buffer_append_string(cell->text, cron_short_id(json_get_text(cell->object, "id"), id));
    if (cJSON_HasObjectItem(cell->object, "differs"))
        cell_put(cell, CELL_BUSY, "*");
}

static const char *job_of(const cJSON *entry)
{
    const char *adopted = json_get_string(json_get(entry, "job"), "name");
    return adopted != NULL ? adopted : json_get_string(entry, "watched_job");
}

static void cell_job(struct cell *cell)
{
    buffer_append_string(cell->text, job_of(cell->object) != NULL ? job_of(cell->object) : "");
}

/* Appends the command that shows the output of the group's first host. False: it has not failed, or has no run. */
static bool append_output_command(const cJSON *group, struct buffer *out)
{
    const char *run = json_get_string(json_get(group, "last_result"), "execution");
    const char *host = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(group, "hosts"), 0));
    if (run == NULL || host == NULL || style_of(group) != CELL_BAD)
        return false;
    buffer_appendf(out, "chronosctl run output %s --host %s", run, host);
    return out->failed == STATUS_OK;
}

static void say_failures(struct invocation *invocation, const cJSON *entries)
{
    const cJSON *entry, *group;
    char id[CRON_SHORT_ID_SIZE];
    struct buffer command;
    int count = 0;
    buffer_init(&command, OUT_BYTES_MAX);
    cJSON_ArrayForEach(entry, entries)
        FOR_EACH_IN(group, entry, "groups") {
            buffer_clear(&command);
            if (!append_output_command(group, &command))
                continue;
            if (count++ == 0)
                buffer_append_char(&invocation->out, '\n');
            if (count <= FAILURES_SHOWN_MAX)
                cron_say(invocation, CELL_BAD, "%s: %s", cron_short_id(json_get_text(entry, "id"), id), command.data);
        }
    if (count > FAILURES_SHOWN_MAX)
        cron_say(invocation, CELL_BAD, "chronosctl cron get ENTRY leads to the output of the others");
    if (count > 0)
        cron_say(invocation, CELL_PLAIN, "Output that stays on a host: run chronos agent output ENTRY there, as root");
    buffer_deinit(&command);
}

static void cell_first_place(struct cell *cell)
{
    cron_append_place(cJSON_GetArrayItem(cell_value(cell), 0), cell->text);
}

static void say_twin(struct invocation *invocation, const cJSON *entry, const cJSON *twin)
{
    char own[CRON_SHORT_ID_SIZE], other[CRON_SHORT_ID_SIZE];
    const cJSON *item;
    struct host_set hosts;
    struct buffer text;
    host_set_init(&hosts);
    buffer_init(&text, OUT_BYTES_MAX);
    FOR_EACH_IN(item, entry, "groups")
        host_set_add_group(&hosts, item);
    host_set_append(&hosts, json_get_int(entry, "count", 0), TWIN_HOSTS_WIDTH, &text);
    buffer_appendf(&text, " differs from %s on %" PRId64 " hosts in its",
                   cron_short_id(json_get_text(twin, "from"), other), json_get_int(twin, "hosts", 0));
    FOR_EACH_IN(item, twin, "in")
        buffer_appendf(&text, " %s%s", cJSON_IsString(item) ? item->valuestring : "?",
                       item->next == NULL         ? ""
                       : item->next->next == NULL ? " and"
                                                  : ",");
    cron_say(invocation, CELL_BUSY, "* %s on %s", cron_short_id(json_get_text(entry, "id"), own),
             text.size > 0 ? text.data : "");
    buffer_deinit(&text);
    host_set_deinit(&hosts);
}

static void say_twins(struct invocation *invocation, const cJSON *entries)
{
    const cJSON *entry;
    int count = 0;
    cJSON_ArrayForEach(entry, entries) {
        const cJSON *twin = json_get(entry, "differs");
        if (twin != NULL && count++ == 0)
            buffer_append_char(&invocation->out, '\n');
        if (twin != NULL && (count <= TWINS_SHOWN_MAX || arguments_has(&invocation->arguments, "wide")))
            say_twin(invocation, entry, twin);
        else if (twin != NULL && count == TWINS_SHOWN_MAX + 1)
            cron_say(invocation, CELL_BUSY, "* --wide explains the others");
    }
}

static int entry_table(struct invocation *invocation, const cJSON *entries)
{
    static const struct column columns[] = {
        {"ENTRY", .write = cell_entry},
        {"HOSTS", .write = cell_cron_hosts},
        {"USER", .member = "user"},
        {"SCHEDULE", .member = "schedule"},
        {"NEXT", .member = "next", .write = cell_first_time},
        {"STATUS", .write = cell_entry_status},
        {"JOB", .write = cell_job, .shown = SHOWN_IF_WANTED},
        {"TIMEZONE", .member = "timezone", .shown = SHOWN_IF_WIDE},
        {"FILE", .member = "groups", .write = cell_first_place, .shown = SHOWN_IF_WIDE},
        {"COMMAND", .write = cell_cron_command},
        END_OF_COLUMNS,
    };
    struct layout layout = {.columns = columns, .cell_width_max = CRON_CELL_WIDTH_MAX};
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries)
        layout.wants_optional |= job_of(entry) != NULL;
    int code = listing_show(invocation, layout, entries);
    say_twins(invocation, entries);
    say_failures(invocation, entries);
    cron_say_edits(invocation, entries);
    cron_say_unknown(invocation, entries);
    cron_say_replaced(invocation, entries);
    cron_say_doubles(invocation, entries);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    if (entries->child == NULL && invocation->out_is_terminal)
        complain(NULL, "no host has such an entry; chronosctl host list shows the hosts");
    return code != EXIT_CODE_OK ? code : cron_show_notes(invocation, true);
}

static int show_entries(struct invocation *invocation, struct row_list *entries)
{
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, entries, "id");

    /* The remarks below the table compare entries with each other. */
    auto_json cJSON *all = NULL;
    const int code = row_list_to_json(entries, &all);
    if (code != EXIT_CODE_OK)
        return code;
    return entry_table(invocation, json_get(all, "entries"));
}

static int run_cron_list(struct invocation *invocation)
{
    static const char *const filters[] = {"user", "kind", "search", "reason"};
    const struct arguments *arguments = &invocation->arguments;
    struct buffer path;
    auto_row_list struct row_list entries = {.member = "entries"};
    if (arguments_switch(arguments, "notes", false) || arguments_switch(arguments, "refusals", false))
        return cron_show_notes(invocation, false);
    int code = cron_path(invocation, "entries", &path);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        if (arguments_has(arguments, filters[i]))
            query_append(&path, filters[i], arguments_text(arguments, filters[i]));
    if (arguments_has(arguments, "adoptable"))
        query_append(&path, "adoptable", arguments_switch(arguments, "adoptable", true) ? "true" : "false");
    if (arguments_switch(arguments, "failed", false))
        query_append(&path, "failing", "true");
    if (code == EXIT_CODE_OK)
        code = path.failed != STATUS_OK
                   ? complain_usage("the filters are too long")
                   : row_list_read(invocation, path.data, arguments_number(arguments, "limit", 0), &entries);
    if (code == EXIT_CODE_OK)
        code = show_entries(invocation, &entries);
    buffer_deinit(&path);
    return code;
}

/* --- get --- */

static void say_member(struct invocation *invocation, const char *label, const char *text)
{
    if (text != NULL && text[0] != '\0')
        cron_say(invocation, CELL_PLAIN, "%-10s %s", label, text);
}

static void say_lists(struct invocation *invocation, const cJSON *entry)
{
    const cJSON *item;
    const char *label = "env:";
    struct buffer text;
    FOR_EACH_IN(item, entry, "env") {
        cron_say(invocation, CELL_PLAIN, "%-10s %s=%s", label, item->string != NULL ? item->string : "",
                 cJSON_IsString(item) ? item->valuestring : "");
        label = "";
    }
    buffer_init(&text, OUT_BYTES_MAX);
    label = "next:";
    FOR_EACH_IN(item, entry, "next") {
        buffer_clear(&text);
        append_exact_time(invocation, cJSON_GetStringValue(item), &text);
        say_member(invocation, label, text.data);
        label = "";
    }
    buffer_deinit(&text);
}

static void say_group(struct invocation *invocation, const cJSON *group)
{
    const char *status = json_get_text(group, "status");
    struct host_set hosts;
    struct buffer text;
    host_set_init(&hosts);
    buffer_init(&text, OUT_BYTES_MAX);
    host_set_add_group(&hosts, group);
    host_set_append(&hosts, json_get_int(group, "count", 0), 0, &text);
    buffer_appendf(&text, ": %s", json_get_text(group, "path"));
    if (json_get_int(group, "line", 0) > 0)
        buffer_appendf(&text, ":%" PRId64, json_get_int(group, "line", 0));
    buffer_append_char(&invocation->out, '\n');
    cron_say(invocation, style_of(group), "%s on %s", status, text.size > 0 ? text.data : "");
    buffer_clear(&text);
    if (result_of(group) != NULL) {
        append_exact_time(invocation, json_get_string(json_get(group, "last_result"), "scheduled_time"), &text);
        cron_say(invocation, CELL_PLAIN, "  result: %s, due %s", result_of(group), text.size > 0 ? text.data : "");
    }
    buffer_clear(&text);
    if (append_output_command(group, &text))
        cron_say(invocation, CELL_PLAIN, "  output: %s", text.data);
    if (json_get_string(group, "detail") != NULL)
        cron_say(invocation, CELL_PLAIN, "  reason: %s", json_get_string(group, "detail"));
    if (json_get_string(group, "remedy") != NULL)
        cron_say(invocation, CELL_PLAIN, "  remedy: %s", json_get_string(group, "remedy"));
    buffer_deinit(&text);
    host_set_deinit(&hosts);
}

static void say_entry(struct invocation *invocation, const cJSON *entry)
{
    static const char *const members[][2] = {{"id:", "id"},
                                             {"kind:", "kind"},
                                             {"cron:", "cron"},
                                             {"schedule:", "schedule"},
                                             {"timezone:", "timezone"},
                                             {"user:", "user"},
                                             {"command:", "command"},
                                             {"input:", "input"}};
    const cJSON *group;
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        say_member(invocation, members[i][0], json_get_string(entry, members[i][1]));
    say_lists(invocation, entry);
    say_member(invocation, "job:", job_of(entry));
    FOR_EACH_IN(group, entry, "groups")
        say_group(invocation, group);
}

static int run_cron_get(struct invocation *invocation)
{
    cJSON *entry = NULL;
    int code = host_call(invocation, "GET", "cron/entries", invocation->arguments.operands[0], NULL, NULL, &entry);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        say_entry(invocation, entry);
    else if (code == EXIT_CODE_OK && invocation->format == FORMAT_NAME)
        cron_say(invocation, CELL_PLAIN, "%s", json_get_text(entry, "id"));
    else if (code == EXIT_CODE_OK)
        code = invocation_show(invocation, entry);
    cJSON_Delete(entry);
    return code;
}

/* --- flags and help --- */

static const struct flag cron_list_flags[] = {
    CRON_FILTER_FLAGS,
    {"kind", 0, FLAG_TEXT, "KIND", "only entries of this kind: crontab, timer, anacron or script"},
    {"adoptable", 0, FLAG_SWITCH, NULL, "only entries that some host can adopt"},
    {"failed", 0, FLAG_SWITCH, NULL, "only watched lines whose last run did not succeed on some host"},
    {"reason", 0, FLAG_TEXT, "REASONS", "only entries with one of these reasons on some host, such as edited,comment"},
    {"refusals", 0, FLAG_SWITCH, NULL, "list the hosts whose agent would refuse to replace cron, and why"},
    {"notes", 0, FLAG_SWITCH, NULL, "list the files that were not read, and the hosts without an inventory"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N entries (default: all)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_cron_list = {
    .group = "cron",
    .name = "list",
    .operands = "",
    .flags = cron_list_flags,
    .run = run_cron_list,
    .summary = "List the crontab lines and timers of all hosts",
    .examples = "chronosctl cron list --adoptable\n"
                "chronosctl cron list --hosts 'web-*' --search backup --wide\n",
    .details = "Equal entries of many hosts are one row. A * marks an entry that differs from a more common variant\n"
               "on other hosts. Where an agent replaces cron, the status is the last result of the line. Secrets\n"
               "stay on the hosts; ${cron:...} stands for them.\n",
};

const struct command command_cron_get = {
    .group = "cron",
    .name = "get",
    .operands = "ENTRY",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_cron_get,
    .summary = "Show an entry: its variables, next times, hosts and files",
    .examples = "chronosctl cron get 3f09c2a1\n",
};
